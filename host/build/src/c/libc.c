/*
 * Replacements for parts of the C library: an allocator that uses the memory of the call, and `abort` and `assert` that report a reason.
 * This file is compiled first, because the linker uses the first definition that it finds.
 *
 * An instance lives for one call, so reusing freed memory is rarely worth the cost. Only the newest block grows in place or is
 * released.
 */
#include <errno.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <configurator_sdk.h>

/* Defined in the SDK: allocate an uninitialized block, and resize a block. The newest block is resized in place. */
void *cfgr_place(size_t size, size_t alignment);
void *cfgr_resize(void *block, size_t old_size, size_t new_size);

/* The header before a block, padded to keep the block aligned. */
typedef struct header {
    _Alignas(max_align_t) size_t size;
} header;

/* Larger than any available memory, and small enough that smaller sizes cannot overflow. */
#define MAX_SIZE ((size_t)1 << 31)

static void *place(size_t size, size_t alignment) {
    if (size >= MAX_SIZE || alignment >= MAX_SIZE) {
        errno = ENOMEM;
        return NULL;
    }
    if (alignment < sizeof(header)) {
        alignment = sizeof(header);
    }
    char *block = (char *)cfgr_place(alignment + size, alignment) + alignment;
    ((header *)block)[-1].size = size;
    return block;
}

void *malloc(size_t size) {
    return place(size, sizeof(header));
}

void *calloc(size_t count, size_t size) {
    size_t total;
    if (__builtin_mul_overflow(count, size, &total)) {
        errno = ENOMEM;
        return NULL;
    }
    void *block = malloc(total);
    return block == NULL ? NULL : memset(block, 0, total);
}

void *realloc(void *block, size_t size) {
    if (block == NULL) {
        return malloc(size);
    }
    if (size >= MAX_SIZE) {
        errno = ENOMEM;
        return NULL;
    }
    header *start = (header *)block - 1;
    header *moved = cfgr_resize(start, sizeof(header) + start->size, sizeof(header) + size);
    moved->size = size;
    return moved + 1;
}

void free(void *block) {
    if (block != NULL) {
        header *start = (header *)block - 1;
        cfgr_resize(start, sizeof(header) + start->size, 0);
    }
}

size_t malloc_usable_size(void *block) {
    return block == NULL ? 0 : ((header *)block)[-1].size;
}

void *aligned_alloc(size_t alignment, size_t size) {
    return place(size, alignment);
}

int posix_memalign(void **result, size_t alignment, size_t size) {
    void *block = place(size, alignment);
    if (block == NULL) {
        return ENOMEM;
    }
    *result = block;
    return 0;
}

void abort(void) {
    cfgr_panic_at("abort was called", NULL, 0);
}

/* Called by `assert`. The C library's version would link all of stdio. */
_Noreturn void __assert_fail(const char *expression, const char *file, int line, const char *function) {
    cfgr_panic_at(cfgr_concat("expectation failed in ", function == NULL ? "a function" : function, ": ", expression), file, line);
}
