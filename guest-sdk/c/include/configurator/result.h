/* The result of one request. */
#ifndef CONFIGURATOR_RESULT_H
#define CONFIGURATOR_RESULT_H

#include "compiler.h"
#include "error.h"
#include "http.h"
#include "json.h"

/* The server that a request went to. */
typedef enum cfgr_sink {
    CFGR_SINK_KUBERNETES,
    CFGR_SINK_CONFIGSTORE,
    CFGR_SINK_SECRETSTORE,
    CFGR_SINK_HTTP,
    CFGR_SINK_EXTENSION,
} cfgr_sink;

/* The kind of a failure. All sinks use the same kinds. */
typedef enum cfgr_error_kind {
    CFGR_RETRY_EXCEED_LIMIT,
    CFGR_RESOURCE_GENERIC,
    CFGR_RESOURCE_NOT_FOUND,
    CFGR_RESOURCE_CONFLICT,
    CFGR_RESOURCE_MUTATION,
    CFGR_RESOURCE_PERMISSION,
    CFGR_UNSUPPORTED_RESOURCE_OPERATION,
    CFGR_API_SERVER_UNAVAILABLE,
    CFGR_CONFIGSTORE_UNAVAILABLE,
    CFGR_SECRETSTORE_UNAVAILABLE,
    CFGR_HTTP_UNAVAILABLE,
    CFGR_EXTENSION_UNAVAILABLE,
    CFGR_OUTCOME_UNKNOWN,
    CFGR_NOT_SENT,
} cfgr_error_kind;

typedef struct cfgr_request_error {
    cfgr_error_kind kind;
    const char *message;
    bool retryable;
    /* The server's HTTP status or gRPC code, or 0 if it sent neither. */
    uint16_t status;
} cfgr_request_error;

/* The response of an HTTP endpoint. */
typedef struct cfgr_http_response {
    uint16_t status;
    cfgr_headers headers;
    /* Followed by a zero byte, which is not counted. */
    const char *body;
    size_t body_size;
} cfgr_http_response;

/* Returns the value of the header with this name in any case, or NULL if it is missing. */
const char *cfgr_response_header(const cfgr_http_response *response, const char *name);

/* Parses the body. Invalid JSON is a fatal error, unless the status is 408, 429 or 5xx. */
CFGR_MUST_USE const cfgr_error *cfgr_response_json(const cfgr_http_response *response, cfgr_json *json);

typedef struct cfgr_result {
    /* The name of the request or set entry that this result belongs to. It distinguishes the results of a group. */
    const char *request_name;
    cfgr_sink sink;
    bool is_declarative;
    /* The documents that the server returned, as JSON text: one for a `get` or a write, one per item for a `list`, and none for HTTP. */
    const char *const *objects;
    size_t object_count;
    const char *created_timestamp;
    /* NULL for a declarative request that has not finished. */
    const char *finished_timestamp;
    /* NULL if the request succeeded. */
    const cfgr_request_error *error;
    /* NULL unless the request went to an HTTP endpoint. */
    const cfgr_http_response *response;
} cfgr_result;

/* Results of requests that share a `group_by`. */
typedef struct cfgr_results {
    const cfgr_result *items;
    size_t count;
} cfgr_results;

/* Returns NULL if the request succeeded. Otherwise returns an error with the request's name. The error is fatal unless a retry may help. */
CFGR_MUST_USE const cfgr_error *cfgr_result_succeeded(const cfgr_result *result);

/*
 * Reads the first document of the response. Fails like cfgr_result_succeeded if the request failed, and fatally if the response has no
 * document. If the object may be absent, use cfgr_result_found.
 */
CFGR_MUST_USE const cfgr_error *cfgr_result_object(const cfgr_result *result, cfgr_json *object);

/*
 * Reads all documents of the response as an array, one per item of a list. Fails like cfgr_result_object, except that a response without
 * documents gives an empty array.
 */
CFGR_MUST_USE const cfgr_error *cfgr_result_objects(const cfgr_result *result, cfgr_json *objects);

/*
 * Reads the first document of a `get`, which is absent if the object does not exist. Use it for requests with CFGR_CATCH_ERROR whose target
 * may be absent. Any other failure is an error.
 */
CFGR_MUST_USE const cfgr_error *cfgr_result_found(const cfgr_result *result, cfgr_json *object);

/* Reads the HTTP response, regardless of its status. Fails fatally if this was not an HTTP request. */
CFGR_MUST_USE const cfgr_error *cfgr_result_response(const cfgr_result *result, const cfgr_http_response **response);

#endif
