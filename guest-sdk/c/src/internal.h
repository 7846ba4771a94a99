/* Internal declarations that the files of the SDK share. */
#ifndef CONFIGURATOR_INTERNAL_H
#define CONFIGURATOR_INTERNAL_H

#include <string.h>

#include "configurator/compiler.h"
#include "configurator/json.h"
#include "configurator/request.h"

/* Allocates an uninitialized block. The alignment is a power of two, at most that of max_align_t. */
void *cfgr_place(size_t size, size_t alignment);

/* Resizes a block, in place if it is the newest. Added bytes are uninitialized. */
void *cfgr_resize(void *block, size_t old_size, size_t new_size);

/* Makes room for one more item at the end of a list, which grows by doubling. */
void *cfgr_room(void *items, size_t count, size_t *capacity, size_t size);

/* Returns the length of a string. Replaces strlen, which reads one byte at a time in some C libraries and then dominates a call. */
size_t cfgr_size(const char *text);

/* Returns the number of bytes before the first U+0000, whose encoding contains a byte that no other character uses. */
size_t cfgr_before_zero(const char *text, size_t size);

/* Returns how many of the next eight bytes need no escape in a JSON string: those before a quote, a backslash or a control character. */
static inline unsigned cfgr_plain(const char *bytes) {
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    const uint64_t each = 0x0101010101010101;
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    uint64_t quote = word ^ (each * '"');
    uint64_t backslash = word ^ (each * '\\');
    uint64_t found = ((quote - each) & ~quote) | ((backslash - each) & ~backslash) | ((word - each * ' ') & ~word);
    found &= each * 0x80;
    /* A borrow can only mark bytes after the first match. */
    return found == 0 ? 8 : (unsigned)__builtin_ctzll(found) / 8;
#else
    unsigned count = 0;
    while (count < 8 && (unsigned char)bytes[count] >= ' ' && bytes[count] != '"' && bytes[count] != '\\') {
        count++;
    }
    return count;
#endif
}

/* A growable string. */
typedef struct cfgr_buffer {
    char *text;
    size_t size;
    size_t capacity;
} cfgr_buffer;

void cfgr_buffer_add(cfgr_buffer *buffer, const char *bytes, size_t size);
void cfgr_buffer_text(cfgr_buffer *buffer, const char *text);
void cfgr_buffer_byte(cfgr_buffer *buffer, char byte);
/* Returns the string built so far. */
const char *cfgr_buffer_end(cfgr_buffer *buffer);

/* Parses a string without copying it. The string must live as long as the call. */
cfgr_json cfgr_parse_kept(const char *text);

bool cfgr_is_utf8(const unsigned char *bytes, size_t size);

/* Deep copies, which own their strings. */
cfgr_entry cfgr_copy_entry(cfgr_entry entry);
cfgr_app_conf cfgr_copy_app_conf(cfgr_app_conf key);
cfgr_names cfgr_copy_names(cfgr_names names);
cfgr_object_ref cfgr_copy_ref(cfgr_object_ref of);

/* Adds a copy of the request. */
void cfgr_requests_add(cfgr_requests *requests, cfgr_request request);

/* Serializes the value of this secret. Aborts the call if the value is absent. */
const char *cfgr_secret_value(const char *name, cfgr_json value);

#endif
