/*
 * Requests to HTTP endpoints.
 *
 * A write fails unless the server responds with 2xx, a POST with 303, or a DELETE with 404 or 410. A read returns any status.
 * The host does not follow redirects. It refuses non-public addresses unless its operator lists the name.
 *
 *     cfgr_http_post("https://hooks.example.com/deployed",
 *                    .headers = CFGR_HEADERS({"content-type", "application/json"}), .body = "{\"app\": \"web\"}")
 */
#ifndef CONFIGURATOR_HTTP_H
#define CONFIGURATOR_HTTP_H

#include "compiler.h"

typedef struct cfgr_header {
    /* Lower case in responses. */
    const char *name;
    const char *value;
} cfgr_header;

typedef struct cfgr_headers {
    const cfgr_header *items;
    size_t count;
} cfgr_headers;

/* Headers for the options of a request. `host` is refused, because the URL determines it. `content-length` must match the body. */
#define CFGR_HEADERS(...) \
    ((cfgr_headers){(const cfgr_header[]){__VA_ARGS__}, sizeof((const cfgr_header[]){__VA_ARGS__}) / sizeof(cfgr_header)})

/* Options of a request. */
typedef struct cfgr_http_options {
    cfgr_headers headers;
    /* A text body. */
    const char *body;
    /* A binary body and its size. */
    const void *bytes;
    size_t size;
} cfgr_http_options;

/* A request to an HTTP endpoint. The macros below create it. */
typedef struct cfgr_http_request {
    const char *method;
    const char *url;
    cfgr_headers headers;
    /* NULL if the request has no body. */
    const void *body;
    size_t body_size;
} cfgr_http_request;

/*
 * Creates a request with any method, written in upper case. The URL must not contain credentials. Its hostname must be in canonical form.
 *
 * The host adds an `Idempotency-Key` header unless the request has one. The key is the same on every attempt, even after the host restarts.
 */
#define cfgr_http(method, url, ...) cfgr_http_with((method), (url), (cfgr_http_options){__VA_ARGS__})
#define cfgr_http_get(url, ...) cfgr_http_with("GET", (url), (cfgr_http_options){__VA_ARGS__})
#define cfgr_http_post(url, ...) cfgr_http_with("POST", (url), (cfgr_http_options){__VA_ARGS__})

/* Used by the macros above. */
cfgr_http_request cfgr_http_with(const char *method, const char *url, cfgr_http_options options);

#endif
