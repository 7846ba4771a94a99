/* Requests, and the options that every request has. */
#ifndef CONFIGURATOR_REQUEST_H
#define CONFIGURATOR_REQUEST_H

#include "compiler.h"
#include "configstore.h"
#include "extension.h"
#include "http.h"
#include "kubernetes.h"
#include "secretstore.h"

/* One object of a batch. */
typedef struct cfgr_object_ref {
    /* Empty or NULL for a cluster-scoped object. */
    const char *namespace;
    const char *name;
} cfgr_object_ref;

typedef struct cfgr_names {
    const char *const *items;
    size_t count;
} cfgr_names;

/* Names for a field: `.depends_on = CFGR_NAMES("a", "b")`. */
#define CFGR_NAMES(...) \
    ((cfgr_names){(const char *const[]){__VA_ARGS__}, sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *)})

/* The policy for a failed request. */
typedef enum cfgr_on_error {
    /* Like CFGR_FAIL. With `group_by`, the output's `batch_error_strategy` applies. */
    CFGR_ON_ERROR_UNSET,
    /* The phase fails. */
    CFGR_FAIL,
    /*
     * The next handler gets its result with `error` set. In the last phase, a caught failure fails the run. An outage of the Kubernetes API
     * or of a store is not caught, because the server sent no response. The run waits instead.
     */
    CFGR_CATCH_ERROR,
    /* The next handler gets no result. An outage of the Kubernetes API or of a store is not dropped. The run waits instead. */
    CFGR_DROP_ERROR,
} cfgr_on_error;

typedef enum cfgr_readiness_kind {
    CFGR_READINESS_UNSET,
    CFGR_READINESS_EXISTS,
    CFGR_READINESS_OBSERVED,
    CFGR_READINESS_HEALTHY,
    CFGR_READINESS_EXPRESSION,
} cfgr_readiness_kind;

/* The condition that a request or an entry must meet before its dependents proceed. The functions below create it. */
typedef struct cfgr_readiness {
    cfgr_readiness_kind kind;
    const char *expression;
} cfgr_readiness;

/* The object exists. */
cfgr_readiness cfgr_when_exists(void);
/* The object exists, and `status.observedGeneration`, if present, equals its generation. This is the default for requests. */
cfgr_readiness cfgr_when_observed(void);
/*
 * The object is observed, and healthy by the rules of its kind. For example, a Deployment has its replicas, a Job is complete, or a
 * volume claim is bound.
 */
cfgr_readiness cfgr_when_healthy(void);
/* A CEL expression over `object` is true. */
cfgr_readiness cfgr_when(const char *expression);

typedef enum cfgr_operation_kind {
    CFGR_OPERATION_KUBERNETES,
    CFGR_OPERATION_CONFIG,
    CFGR_OPERATION_TRANSACTION,
    CFGR_OPERATION_SECRET,
    CFGR_OPERATION_HTTP,
    CFGR_OPERATION_EXTENSION,
} cfgr_operation_kind;

typedef struct cfgr_operation {
    cfgr_operation_kind kind;
    union {
        cfgr_kubernetes kubernetes;
        cfgr_config config;
        cfgr_transaction transaction;
        cfgr_secret secret;
        cfgr_http_request http;
        cfgr_extension extension;
    };
} cfgr_operation;

/* A request. Add it to an output with cfgr_output_request. */
typedef struct cfgr_request {
    /*
     * Names the request and its result. It must be unique within the output and must differ from every `group_by`. Otherwise the host
     * refuses the output.
     */
    const char *name;
    cfgr_operation operation;
    /* The results of all requests with this key arrive together. */
    const char *group_by;
    /* In a batch, the object that the request is for. A failure then affects only that object. `.of = {namespace, name}`. */
    cfgr_object_ref of;
    cfgr_on_error on_error;
    /* Names of requests that must be ready first. Allowed only with the strategy `graph`, and in cfgr_output_pre_terminate. */
    cfgr_names depends_on;
    /* The condition under which dependent requests may proceed. Allowed only on requests that support `depends_on`. */
    cfgr_readiness ready_when;
    /* The timeout of one attempt. 0 selects 30 s, or 5 min for an HTTP write. */
    uint64_t timeout_ms;
    /*
     * For the config store and the secret store: the namespace that selects the partition, or NULL for the Configurator's own partition. A
     * Configurator may name only its own namespace. A ClusterConfigurator may name the namespaces that a rule of its capabilities lists.
     */
    const char *partition;
    /*
     * The phase does not wait for the request, and the host retries it until a later request for the same target replaces it. Only for
     * requests that change something.
     */
    bool is_declarative;
    /* The host is not ready until this request has succeeded for every object that existed at startup. */
    bool bootstrap_dep;
    /* The request is never sent twice, even if the response was lost. Refused in a chain: make the request safe to repeat instead. */
    bool once;
} cfgr_request;

/* A list of requests. */
typedef struct cfgr_requests {
    cfgr_request *items;
    size_t count, capacity;
} cfgr_requests;

typedef enum cfgr_execute_strategy {
    /* Same as CFGR_PARALLEL. */
    CFGR_EXECUTE_UNSET,
    /* Sends the requests in order. The first failure that `on_error` or `group_by` does not catch stops the rest. */
    CFGR_SERIAL,
    /* Sends the requests in parallel, within the Configurator's concurrency limit. */
    CFGR_PARALLEL,
    /* Sends each request when its dependencies in `depends_on` are ready. */
    CFGR_GRAPH,
} cfgr_execute_strategy;

/* The action to take on a failed request that has a `group_by` and no `on_error`. */
typedef enum cfgr_batch_error_strategy {
    /* Same as CFGR_BATCH_CATCH_ERROR. */
    CFGR_BATCH_UNSET,
    /* Its result is left out of the group. */
    CFGR_BATCH_DROP_ERROR,
    /* Its result joins the group with `error` set. */
    CFGR_BATCH_CATCH_ERROR,
} cfgr_batch_error_strategy;

/* Converts an operation for any sink into the operation of a request. */
#define CFGR_OPERATION(source)                           \
    _Generic((source),                                   \
        cfgr_kubernetes: cfgr_operation_of_kubernetes,   \
        cfgr_config: cfgr_operation_of_config,           \
        cfgr_transaction: cfgr_operation_of_transaction, \
        cfgr_secret: cfgr_operation_of_secret,           \
        cfgr_http_request: cfgr_operation_of_http,       \
        cfgr_extension: cfgr_operation_of_extension)(source)

/* Used by the macro above. */
cfgr_operation cfgr_operation_of_kubernetes(cfgr_kubernetes kubernetes);
cfgr_operation cfgr_operation_of_config(cfgr_config config);
cfgr_operation cfgr_operation_of_transaction(cfgr_transaction transaction);
cfgr_operation cfgr_operation_of_secret(cfgr_secret secret);
cfgr_operation cfgr_operation_of_http(cfgr_http_request http);
cfgr_operation cfgr_operation_of_extension(cfgr_extension extension);

#endif
