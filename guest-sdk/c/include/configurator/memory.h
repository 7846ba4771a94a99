/* The memory of a call. You never need to free it. */
#ifndef CONFIGURATOR_MEMORY_H
#define CONFIGURATOR_MEMORY_H

#include "compiler.h"

/*
 * Allocates a zeroed block, aligned for any type. It never returns NULL. If memory runs out, the call aborts. In a module, malloc uses the
 * same memory, and free does almost nothing, because an instance lives for only one call.
 */
void *cfgr_alloc(size_t size);

/* Like cfgr_alloc, but for this many items of this size. */
void *cfgr_alloc_items(size_t count, size_t size);

/*
 * Frees everything that the SDK has allocated. Use it in a test that makes many calls. In a module, it does nothing.
 */
void cfgr_free_all(void);

#endif
