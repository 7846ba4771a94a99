/* Strings, in UTF-8 and zero-terminated. The strings that these functions return live until the call ends. */
#ifndef CONFIGURATOR_TEXT_H
#define CONFIGURATOR_TEXT_H

#include "compiler.h"

/* Copies a string. Returns NULL for NULL. */
const char *cfgr_copy(const char *text);

/* Copies this many bytes into a string. */
const char *cfgr_copy_bytes(const char *bytes, size_t size);

/* Concatenates strings: `cfgr_concat("entry/", namespace, "/", name)`. None of them may be NULL. */
#define cfgr_concat(...) cfgr_concat_all((const char *const[]){__VA_ARGS__, cfgr_end_of_texts})

/* Formats like snprintf. This function adds about 20 kB to a module. `cfgr_concat` and `cfgr_decimal` add nothing. */
const char *cfgr_format(const char *format, ...) CFGR_FORMAT(1, 2);

/* Formats a number in decimal. */
const char *cfgr_decimal(int64_t number);
const char *cfgr_decimal_unsigned(uint64_t number);

/* Returns whether two strings are equal. NULL equals only NULL. */
bool cfgr_equal(const char *one, const char *other);

/* Returns a pointer to the rest of the string after this prefix. Returns NULL if the string is NULL or lacks the prefix. */
const char *cfgr_after(const char *text, const char *prefix);

/* Used by `cfgr_concat`. */
const char *cfgr_concat_all(const char *const *texts);
extern const char cfgr_end_of_texts[];

#endif
