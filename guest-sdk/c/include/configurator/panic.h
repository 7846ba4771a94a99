/* Aborts a handler that has a bug. */
#ifndef CONFIGURATOR_PANIC_H
#define CONFIGURATOR_PANIC_H

#include "compiler.h"

/*
 * Aborts the call. Logs the message and the source location as an error, and the module traps. The host treats the trap as a retryable
 * failure and reports the message. In a native build, the message goes to standard error and the program aborts. For invalid input, return
 * an error instead.
 */
#define cfgr_panic(message) cfgr_panic_at((message), __FILE__, __LINE__)

/* Aborts the call unless the condition holds. The standard `assert` does the same in a module. */
#define CFGR_ASSERT(condition) ((condition) ? (void)0 : cfgr_panic("expectation failed: " #condition))

/* Used by the macros above. Without a file, the location is omitted. */
CFGR_NO_RETURN void cfgr_panic_at(const char *message, const char *file, int line);

#endif
