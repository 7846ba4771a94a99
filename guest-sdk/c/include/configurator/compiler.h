/* The compiler extensions that the SDK needs in addition to C11. Both clang and gcc support them. */
#ifndef CONFIGURATOR_COMPILER_H
#define CONFIGURATOR_COMPILER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The compiler warns if the return value is ignored. */
#define CFGR_MUST_USE __attribute__((warn_unused_result))
/* The function never returns. */
#define CFGR_NO_RETURN __attribute__((noreturn))
/* The compiler checks the arguments against the format. */
#define CFGR_FORMAT(format_index, first) __attribute__((format(printf, format_index, first)))

#endif
