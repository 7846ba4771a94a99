/*
 * Parsing and building JSON documents.
 *
 * A value is small, so you pass it by value. It is never NULL. A missing value has the type CFGR_TYPE_ABSENT and supports every query, so
 * you can follow a path without checking each step:
 *
 *     const char *image = cfgr_string_or(cfgr_at(pod, "/spec/containers/0/image"), "");
 *
 * A parsed value is written back byte for byte. This preserves numbers of any size, the order of members, and whitespace.
 */
#ifndef CONFIGURATOR_JSON_H
#define CONFIGURATOR_JSON_H

#include "compiler.h"
#include "error.h"

typedef enum cfgr_json_type {
    CFGR_TYPE_ABSENT,
    CFGR_TYPE_NULL,
    CFGR_TYPE_BOOL,
    CFGR_TYPE_NUMBER,
    CFGR_TYPE_STRING,
    CFGR_TYPE_ARRAY,
    CFGR_TYPE_OBJECT,
    /* Unparsed text, from cfgr_raw. */
    CFGR_TYPE_RAW,
    /* Terminates a list that a macro builds. */
    CFGR_TYPE_END,
} cfgr_json_type;

typedef struct cfgr_json cfgr_json;
typedef struct cfgr_member cfgr_member;

/* An immutable JSON value. */
struct cfgr_json {
    cfgr_json_type type;
    /* The number of items of an array, or of members of an object. Otherwise 0. */
    size_t count;
    union {
        bool is_true;
        const char *string;
        const cfgr_json *items;
        const cfgr_member *members;
    };
    /* The source text of the value, if it is known. */
    const char *source;
    size_t source_size;
};

/* A member of an object. */
struct cfgr_member {
    const char *key;
    cfgr_json value;
};

/* --- Reading --- */

/* The maximum nesting depth of a value. The host allows 100 levels in documents. */
#define CFGR_MAX_DEPTH 128

/*
 * Parses a document. The result is absent if the text is NULL, is invalid JSON, or is nested too deeply. An unpaired surrogate becomes
 * U+FFFD.
 */
cfgr_json cfgr_parse(const char *text);

/* Like cfgr_parse, but for this many bytes. The result is also absent if the bytes are invalid UTF-8. */
cfgr_json cfgr_parse_bytes(const void *bytes, size_t size);

/* Returns the member with this key. The last duplicate wins. The result is absent if the key is missing or the value is not an object. */
cfgr_json cfgr_get(cfgr_json object, const char *key);

/* Returns the value at a JSON pointer, such as "/spec/containers/0/image". In keys, `~1` stands for `/` and `~0` for `~`. */
cfgr_json cfgr_at(cfgr_json value, const char *pointer);

/* Returns the item at this zero-based index. */
cfgr_json cfgr_item(cfgr_json array, size_t index);

/* Returns the member at this zero-based index. Its key is NULL if the member does not exist. */
cfgr_member cfgr_member_at(cfgr_json object, size_t index);

static inline bool cfgr_is_absent(cfgr_json value) {
    return value.type == CFGR_TYPE_ABSENT;
}

/* Returns the string, or NULL for any other type. */
const char *cfgr_as_string(cfgr_json value);

/* Returns the string, or this default for any other type. */
const char *cfgr_string_or(cfgr_json value, const char *otherwise);

/*
 * These functions read a number or a boolean. If the value has another type or does not fit, they return false and leave `result`
 * unchanged, so set it to your default first. An integer is a number without a fraction or an exponent.
 */
bool cfgr_as_int64(cfgr_json value, int64_t *result);
bool cfgr_as_uint64(cfgr_json value, uint64_t *result);
bool cfgr_as_double(cfgr_json value, double *result);
bool cfgr_as_bool(cfgr_json value, bool *result);

/* Reads the string at the pointer. Fails fatally if it is missing. */
CFGR_MUST_USE const cfgr_error *cfgr_need_string(cfgr_json value, const char *pointer, const char **result);

/* --- Building --- */

cfgr_json cfgr_null(void);
cfgr_json cfgr_bool(bool value);
cfgr_json cfgr_integer(int64_t value);
cfgr_json cfgr_unsigned(uint64_t value);
/*
 * Uses the fewest digits that parse back to the same number. Returns null for a number that JSON cannot represent. This function adds about
 * 35 kB to a module.
 */
cfgr_json cfgr_double(double value);
/* Returns JSON null for NULL. */
cfgr_json cfgr_string(const char *text);
/* Wraps a document without parsing it. The host refuses an output that contains invalid JSON. Returns an absent value for NULL. */
cfgr_json cfgr_raw(const char *text);

/* An array: `CFGR_ARRAY(cfgr_integer(1), cfgr_null())`. Absent values become null. */
#define CFGR_ARRAY(...) cfgr_array_of((const cfgr_json[]){__VA_ARGS__ __VA_OPT__(, ) {.type = CFGR_TYPE_END}})

/* An object: `CFGR_OBJECT({"a", cfgr_integer(1)}, {"b", cfgr_null()})`. Absent values are omitted. */
#define CFGR_OBJECT(...) cfgr_object_of((const cfgr_member[]){__VA_ARGS__ __VA_OPT__(, ) {.value = {.type = CFGR_TYPE_END}}})

/* A growable list of array items. Start with `cfgr_items items = {0}`. */
typedef struct cfgr_items {
    cfgr_json *items;
    size_t count;
    size_t capacity;
} cfgr_items;

void cfgr_items_add(cfgr_items *items, cfgr_json value);

/* Returns an array of the items added so far. */
cfgr_json cfgr_array(const cfgr_items *items);

/* A growable list of object members. Start with `cfgr_members members = {0}`. */
typedef struct cfgr_members {
    cfgr_member *members;
    size_t count;
    size_t capacity;
} cfgr_members;

/* Adds a member, whose key must be new. */
void cfgr_members_add(cfgr_members *members, const char *key, cfgr_json value);

/* Adds a member, or changes the value of the one with this key. */
void cfgr_members_set(cfgr_members *members, const char *key, cfgr_json value);

/* Sorts the members by key, bytewise. */
void cfgr_members_sort(cfgr_members *members);

/* Returns an object of the members added so far. */
cfgr_json cfgr_object(const cfgr_members *members);

/* --- Writing --- */

/* Serializes the value without whitespace. Returns NULL for an absent value. */
const char *cfgr_json_text(cfgr_json value);

/* Used by the macros above. */
cfgr_json cfgr_array_of(const cfgr_json *items);
cfgr_json cfgr_object_of(const cfgr_member *members);

#endif
