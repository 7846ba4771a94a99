/*
 * The output of a handler.
 *
 * If an output uses any of the following, the host executes none of it, and the run fails with `UnsupportedResourceOperation`:
 *
 * - in a chain: cfgr_output_wait, the field `next_phase`, and, except in a pipeline, cfgr_output_again;
 * - in a machine: cfgr_output_desired, cfgr_output_desired_entry and cfgr_output_pre_terminate from a node with `once`, and from all but
 *   one of several parallel nodes;
 * - outside a pipeline: cfgr_output_stop, cfgr_output_read, cfgr_output_remove_from_plan;
 * - outside a node with `once`: the field `once` of a request.
 *
 * `depends_on` and `ready_when` of a request need the strategy `graph`, and make any other output invalid.
 *
 * In a chain, the host validates and then ignores the fields `data`, `progress`, `output` and `details`.
 */
#ifndef CONFIGURATOR_OUTPUT_H
#define CONFIGURATOR_OUTPUT_H

#include "compiler.h"
#include "desired.h"
#include "error.h"
#include "input.h"
#include "json.h"
#include "request.h"

typedef enum cfgr_event_type {
    CFGR_EVENT_NORMAL,
    CFGR_EVENT_WARNING,
} cfgr_event_type;

/* A Kubernetes Event. */
typedef struct cfgr_event {
    cfgr_event_type type;
    const char *reason;
    const char *message;
    /* Names the object. Required in a batch. */
    cfgr_object_ref of;
} cfgr_event;

/* Merged into the object's status. */
typedef struct cfgr_status_update {
    const char *status;
    /* Names the object. Required in a batch. */
    cfgr_object_ref of;
} cfgr_status_update;

/* The progress of the handler. */
typedef struct cfgr_progress {
    /* 0 to 100. */
    uint8_t percent;
    const char *message;
} cfgr_progress;

typedef struct cfgr_object_keys {
    const cfgr_object_key *items;
    size_t count;
} cfgr_object_keys;

/* Objects to wait for: `.objects = CFGR_OBJECT_KEYS(cfgr_key(CFGR_POD, "shop", "web"))`. */
#define CFGR_OBJECT_KEYS(...)                                     \
    ((cfgr_object_keys){(const cfgr_object_key[]){__VA_ARGS__},   \
                        sizeof((const cfgr_object_key[]){__VA_ARGS__}) / sizeof(cfgr_object_key)})

/* The events to wait for. The first one wakes the handler. */
typedef struct cfgr_wake {
    /* 0 disables the timer, so only signals and objects apply. To be entered again immediately, use cfgr_output_again. */
    uint64_t after_ms;
    /* Names of signals. */
    cfgr_names signals;
    cfgr_object_keys objects;
} cfgr_wake;

typedef enum cfgr_outcome_kind {
    CFGR_DONE,
    CFGR_AGAIN,
    CFGR_WAIT,
    CFGR_FAILED,
    CFGR_STOP,
} cfgr_outcome_kind;

/* The outcome of the call. */
typedef struct cfgr_outcome {
    cfgr_outcome_kind kind;
    /* The delay for CFGR_AGAIN. 0 means immediately. */
    uint64_t again_after_ms;
    /* For CFGR_WAIT. */
    cfgr_wake wake;
    /* For CFGR_FAILED. */
    const cfgr_error *error;
} cfgr_outcome;

/*
 * The output of a handler. It starts as `{0}`, which has no requests and is done. Fill the lists with the functions below, and set the
 * other fields directly. A string that you set must live until the call ends, as literals and all strings from the SDK do.
 */
typedef struct cfgr_output {
    cfgr_requests requests;
    struct {
        cfgr_document *items;
        size_t count, capacity;
    } arguments;
    struct {
        cfgr_status_update *items;
        size_t count, capacity;
    } statuses;
    struct {
        cfgr_event *items;
        size_t count, capacity;
    } events;
    cfgr_desired_set desired;
    struct {
        const char **items;
        size_t count, capacity;
    } remove_from_plan;
    cfgr_requests reads;
    cfgr_outcome outcome;
    cfgr_execute_strategy execute_strategy;
    cfgr_batch_error_strategy batch_error_strategy;
    /* The phase to move to, regardless of the transitions. NULL follows the transitions. */
    const char *next_phase;
    /* The handler's own notes, which its next entry receives. */
    cfgr_json data;
    /* A value for later steps of the same flow. */
    cfgr_json output;
    /* The details that the view CFGR_VIEW_OBJECT_DETAIL displays. */
    cfgr_json details;
    /* No progress is reported if the message is NULL. */
    cfgr_progress progress;
} cfgr_output;

/*
 * Adds a request with this name and operation. Options: the fields of cfgr_request.
 *
 *     cfgr_output_request(output, "pods", cfgr_kubernetes_list(CFGR_POD, "shop"), .on_error = CFGR_CATCH_ERROR);
 */
#define cfgr_output_request(to, named, what, ...) \
    cfgr_output_add_request((to), (cfgr_request){.name = (named), .operation = CFGR_OPERATION(what) __VA_OPT__(, ) __VA_ARGS__})

/* Passes a value to the next phase, which reads it with cfgr_input_argument. */
void cfgr_output_pass(cfgr_output *output, const char *key, cfgr_json value);

/*
 * Merges `document` into the object's status with server-side apply, at the end of the run. The update takes effect only after the requests
 * of this phase have succeeded. In a batch, set `.of = {namespace, name}`.
 */
#define cfgr_output_status(to, document, ...) \
    cfgr_output_add_status((to), (cfgr_status_update){.status = cfgr_json_text(document) __VA_OPT__(, ) __VA_ARGS__})

/* Adds a Kubernetes Event about the object. The host publishes it once the requests of this phase have succeeded. In a batch, set `.of`. */
#define cfgr_output_event(to, of_type, why, text, ...) \
    cfgr_output_add_event(                             \
        (to), (cfgr_event){.type = (of_type), .reason = (why), .message = (text)__VA_OPT__(, ) __VA_ARGS__})

/*
 * Enters this handler again immediately, with the results of the requests. Refused in a chain phase without a pipeline, because the next
 * phase receives the results.
 */
void cfgr_output_again(cfgr_output *output);

/*
 * Enters this handler again after this delay, or immediately if it is 0. In a chain, a delay requeues the object.
 */
void cfgr_output_again_after(cfgr_output *output, uint64_t milliseconds);

/*
 * Waits without occupying memory in the host. The host enters this handler again at the first of these events. Refused in a chain.
 *
 *     cfgr_output_wait(output, .after_ms = 60000, .signals = CFGR_NAMES("go"));
 */
#define cfgr_output_wait(to, ...) cfgr_output_wait_for((to), (cfgr_wake){__VA_ARGS__})

/*
 * Fails, but keeps statuses, events, data and progress. Requests and reads are dropped, because the contract allows none in a failed
 * output. In a chain, this is a handler error whose statuses and events the host still publishes.
 */
void cfgr_output_failed(cfgr_output *output, const cfgr_error *error);

/* Stops a pipeline. The host skips the remaining handlers. */
void cfgr_output_stop(cfgr_output *output);

/*
 * Declares the entries of the output, even an empty list, as the complete desired set of the owner. The host deletes members that the
 * set omits. In a pipeline, the entries are added to the plan. Options: the fields of cfgr_desired_options. A later call replaces the
 * options.
 *
 *     cfgr_output_desired(output, .provision = CFGR_GROUPS(CFGR_NAMES("a"), CFGR_NAMES("b", "c")));
 */
#define cfgr_output_desired(to, ...) cfgr_output_desired_with((to), (cfgr_desired_options){__VA_ARGS__})

/*
 * Adds an entry with this name and content to the set. The content is a Kubernetes object, or the result of a macro in content.h. Options:
 * the fields of cfgr_desired_entry.
 *
 *     cfgr_output_desired_entry(output, "database", stateful_set, .depends_on = CFGR_NAMES("password"));
 */
#define cfgr_output_desired_entry(to, named, what, ...) \
    cfgr_output_add_desired_entry((to), (cfgr_desired_entry){.name = (named), .content = CFGR_CONTENT(what) __VA_OPT__(, ) __VA_ARGS__})

/*
 * Adds a request to the set. The host executes it when the owner is being deleted, before it deletes any member. Takes the same options as
 * cfgr_output_request.
 */
#define cfgr_output_pre_terminate(to, named, what, ...) \
    cfgr_output_add_pre_terminate((to), (cfgr_request){.name = (named), .operation = CFGR_OPERATION(what) __VA_OPT__(, ) __VA_ARGS__})

/* Removes the request or entry with this name from the plan of a pipeline. */
void cfgr_output_remove_from_plan(cfgr_output *output, const char *name);

/*
 * Adds a read-only request, in a pipeline. The host enters this handler again with the result, which cfgr_input_answer returns. Takes the
 * same options as cfgr_output_request.
 */
#define cfgr_output_read(to, named, what, ...) \
    cfgr_output_add_read((to), (cfgr_request){.name = (named), .operation = CFGR_OPERATION(what) __VA_OPT__(, ) __VA_ARGS__})

/* Used by the macros above. You can also use them to add the requests and entries of a plan. */
void cfgr_output_add_request(cfgr_output *output, cfgr_request request);
void cfgr_output_add_status(cfgr_output *output, cfgr_status_update update);
void cfgr_output_add_event(cfgr_output *output, cfgr_event event);
void cfgr_output_wait_for(cfgr_output *output, cfgr_wake wake);
void cfgr_output_desired_with(cfgr_output *output, cfgr_desired_options options);
void cfgr_output_add_desired_entry(cfgr_output *output, cfgr_desired_entry entry);
void cfgr_output_add_pre_terminate(cfgr_output *output, cfgr_request request);
void cfgr_output_add_read(cfgr_output *output, cfgr_request request);

#endif
