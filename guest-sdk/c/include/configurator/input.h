/* The input of a handler. */
#ifndef CONFIGURATOR_INPUT_H
#define CONFIGURATOR_INPUT_H

#include "compiler.h"
#include "error.h"
#include "json.h"
#include "kubernetes.h"
#include "plan.h"
#include "result.h"

/* The reason why an object is in the run. Several changes since the last run count as one `modified`. */
typedef enum cfgr_watch_event {
    CFGR_ADDED,
    CFGR_MODIFIED,
    CFGR_DELETED,
    CFGR_RESYNC,
} cfgr_watch_event;

typedef struct cfgr_watched {
    /* The object's JSON as the watch delivered it. */
    const char *object;
    cfgr_watch_event event;
} cfgr_watched;

/* Parses the object. */
cfgr_json cfgr_watched_object(const cfgr_watched *watched);

/* The value under one key of the results: the result of one request, or the results of a group. */
typedef struct cfgr_result_entry {
    const char *key;
    bool is_group;
    /* Exactly one result, unless this is a group. */
    cfgr_results results;
} cfgr_result_entry;

typedef struct cfgr_result_entries {
    const cfgr_result_entry *items;
    size_t count;
} cfgr_result_entries;

/* A named document. */
typedef struct cfgr_document {
    const char *name;
    const char *text;
} cfgr_document;

typedef struct cfgr_documents {
    const cfgr_document *items;
    size_t count;
} cfgr_documents;

/* The reason for this call. */
typedef enum cfgr_cause_kind {
    /* The first call in this phase. */
    CFGR_CAUSE_ENTERED,
    /* The previous call or one of its requests failed. */
    CFGR_CAUSE_RETRY,
    /* The previous call ended with cfgr_output_again. */
    CFGR_CAUSE_AGAIN,
    /* The time set in cfgr_output_wait has elapsed. */
    CFGR_CAUSE_TIMER,
    CFGR_CAUSE_SIGNAL,
    /* An object named in cfgr_output_wait has changed. */
    CFGR_CAUSE_CHANGED,
    /* The host restarted or another host took over. `last` is the stored state, without results. */
    CFGR_CAUSE_RECOVERED,
} cfgr_cause_kind;

typedef struct cfgr_cause {
    cfgr_cause_kind kind;
    /* For CFGR_CAUSE_SIGNAL: the signal's name, and its document or NULL. */
    const char *signal;
    const char *signal_data;
    /* For CFGR_CAUSE_CHANGED. */
    cfgr_object_key changed;
} cfgr_cause;

/* Information about this call. */
typedef struct cfgr_context {
    /* The name of the Configurator. */
    const char *configurator;
    const char *phase;
    /* The path of the handler's node in the phase's tree, such as `install/prepare/create-pods`. Without a tree, it is the phase's name. */
    const char *node;
    /* Counts from 1. `again` and the end of a `wait` increment it, but a retry does not. */
    uint32_t entry;
    /* Counts from 1 within an entry. A retry increments it. */
    uint32_t attempt;
    cfgr_cause cause;
    /* The time when this entry began, such as `2026-01-31T08:00:00.000Z`. It is the same on a retry. */
    const char *now;
    /* A random seed. It is the same on a retry. */
    uint64_t seed;
    /* The Configurator's `spec.parameters`, overlaid with the parameters of the node, as JSON text. */
    const char *parameters;
    /* Stable for one run of one object. Use it in names that must not change on a retry. */
    const char *run_id;
} cfgr_context;

/* The state that the previous entry of this handler stored. */
typedef struct cfgr_handler_state {
    /* NULL if the time is not set. */
    const char *start_time;
    const char *end_time;
    bool done;
    bool failed;
    bool fatal;
    /* NULL if the handler has not failed. */
    const cfgr_error *error;
    /* The handler's own notes as JSON text, or NULL. */
    const char *data;
    /* The results of the previous entry's requests. */
    cfgr_result_entries results;
} cfgr_handler_state;

/* The input of a handler. It does not change during the call. */
typedef struct cfgr_input {
    bool is_batch;
    /* The single object of the run, or the objects of the batch. Never empty. */
    const cfgr_watched *objects;
    size_t object_count;
    /* The results of the previous phase, in the order of the requests. Empty in the root phase. */
    cfgr_result_entries results;
    /* The arguments that the previous phase passed on. Empty in the root phase. */
    cfgr_documents arguments;
    /* NULL unless the handler is entered again. */
    const cfgr_handler_state *last;
    /* The outputs of earlier steps of the same flow, by path. */
    cfgr_documents outputs;
    /* The plan that earlier handlers and this handler have built. NULL outside a pipeline. */
    const cfgr_plan *plan;
    cfgr_context context;
} cfgr_input;

/* Parses the object. For a batch, parses the first object. */
cfgr_json cfgr_input_object(const cfgr_input *input);

/* Returns the event that caused the run. For a batch, returns the event of the first object. */
cfgr_watch_event cfgr_input_event(const cfgr_input *input);

/*
 * Returns the result of the request with this name. Fails fatally if the result is missing or the name refers to a group. The message lists
 * the available results. A request that failed with CFGR_DROP_ERROR has no result, so use cfgr_input_find_result for such requests.
 */
CFGR_MUST_USE const cfgr_error *cfgr_input_result(const cfgr_input *input, const char *request_name, const cfgr_result **result);

/* Returns the result of the request with this name, or NULL if it is missing or the name refers to a group. */
const cfgr_result *cfgr_input_find_result(const cfgr_input *input, const char *request_name);

/*
 * Returns the results of all requests with this `group_by`, in the order of the requests. Fails fatally if the group is missing or the name
 * refers to a single request.
 */
CFGR_MUST_USE const cfgr_error *cfgr_input_group(const cfgr_input *input, const char *group_by, cfgr_results *group);

/* Returns the results of all requests with this `group_by`, or an empty list if no request had it. */
cfgr_results cfgr_input_find_group(const cfgr_input *input, const char *group_by);

/* Returns the argument that the previous phase passed under this key. Fails fatally if it is missing. */
CFGR_MUST_USE const cfgr_error *cfgr_input_argument(const cfgr_input *input, const char *key, cfgr_json *value);

/* Returns the JSON text that the previous phase passed under this key, or NULL. */
const char *cfgr_input_find_argument(const cfgr_input *input, const char *key);

/* The Configurator's `spec.parameters`, overlaid with the parameters of the node. Missing parameters count as an empty object. */
cfgr_json cfgr_input_parameters(const cfgr_input *input);

/*
 * In a machine: returns the result of the request with this name from the previous entry. Returns NULL in the first entry, if the request
 * was not sent, or if the host no longer has the result. In that case, send the request again.
 */
const cfgr_result *cfgr_input_answer(const cfgr_input *input, const char *request_name);

/*
 * In a machine: returns the results of all requests with this `group_by` from the previous entry. The list is empty if no results are
 * available.
 */
cfgr_results cfgr_input_answers(const cfgr_input *input, const char *group_by);

/* In a machine: returns the notes that this handler stored in the field `data` of its output. The value is absent if it stored none. */
cfgr_json cfgr_input_notes(const cfgr_input *input);

/*
 * In a machine: returns the output that the step at this path stored in the field `output` of its output. The path is relative to the flow.
 * Outside a flow, it starts with the phase. Fails fatally if the step has no output. The message lists the steps that have one.
 */
CFGR_MUST_USE const cfgr_error *cfgr_input_output_of(const cfgr_input *input, const char *path, cfgr_json *output);

#endif
