/*
 * Log lines of a handler.
 *
 * The host adds the Configurator, the phase and the run's id to each line. It drops lines that exceed its limits: 1,000 lines and 64 KiB
 * per call, and 4 KiB per line. In native builds, lines go to standard error.
 */
#ifndef CONFIGURATOR_LOG_H
#define CONFIGURATOR_LOG_H

#include "compiler.h"

typedef enum cfgr_log_level {
    /* For detailed tracing. */
    CFGR_TRACE,
    /* For troubleshooting. */
    CFGR_DEBUG,
    /* Normal operation. */
    CFGR_INFO,
    /* Something unexpected but harmless so far. */
    CFGR_WARN,
    /* A failure. */
    CFGR_ERROR,
} cfgr_log_level;

/* A field, which stays separate from the message in structured logs. */
typedef struct cfgr_log_field {
    const char *key;
    const char *value;
} cfgr_log_field;

/* Logs a line with fields: `cfgr_log(CFGR_INFO, "composed", {"layers", "3"}, {"keys", "12"})`. */
#define cfgr_log(level, message, ...) \
    cfgr_log_line((level), (message), (const cfgr_log_field[]){__VA_ARGS__ __VA_OPT__(, ) {NULL, NULL}})

/* Used by the macro above. A field without a key terminates the list. */
void cfgr_log_line(cfgr_log_level level, const char *message, const cfgr_log_field *fields);

#endif
