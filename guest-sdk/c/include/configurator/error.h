/* The error of a handler that cannot produce an output. */
#ifndef CONFIGURATOR_ERROR_H
#define CONFIGURATOR_ERROR_H

#include "compiler.h"

typedef struct cfgr_error {
    const char *message;
    /* If true, the phase fails immediately. The host retries any other error. */
    bool fatal;
    /* The delay before the retry, or 0 for the Configurator's backoff. It has no effect on a fatal error. */
    uint64_t retry_after_ms;
    /* The code that the Configurator's `errorCodes` can match, or NULL. A chain has no error codes and ignores it. */
    const char *code;
} cfgr_error;

/*
 * Creates a retryable error. After the backoff, the run starts again at the root phase with the newest version of the object.
 *
 *     return cfgr_retry("the account has no quota yet", .retry_after_ms = 30000, .code = "QUOTA");
 */
#define cfgr_retry(text, ...) cfgr_error_of((cfgr_error){.message = (text), .fatal = false __VA_OPT__(, ) __VA_ARGS__})

/*
 * Creates a fatal error, for a failure that the same input always causes. The phase fails immediately, and the host stops retrying the
 * object until its next change or resync.
 */
#define cfgr_fatal(text, ...) cfgr_error_of((cfgr_error){.message = (text), .fatal = true __VA_OPT__(, ) __VA_ARGS__})

/* Evaluates the call. If it returns an error, returns that error from the enclosing function. */
#define CFGR_TRY(call)                          \
    do {                                        \
        const cfgr_error *cfgr_error_ = (call); \
        if (cfgr_error_ != NULL) {              \
            return cfgr_error_;                 \
        }                                       \
    } while (0)

/* Used by the macros above. */
CFGR_MUST_USE const cfgr_error *cfgr_error_of(cfgr_error error);

#endif
