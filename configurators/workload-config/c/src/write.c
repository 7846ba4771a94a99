/* The write phase. Writes the entry of each Deployment of the batch whose summary differs from the stored one. */
#include <stdlib.h>
#include <string.h>

#include "workload_config.h"

/* A result with its name and its parsed content. */
typedef struct named_result {
    const char *name;
    const cfgr_result *result;
    cfgr_json annotations;
} named_result;

/* Results, sorted by name. */
typedef struct result_index {
    named_result *items;
    size_t count;
} result_index;

static int by_name(const void *one, const void *other) {
    return strcmp(((const named_result *)one)->name, ((const named_result *)other)->name);
}

static result_index sorted(cfgr_results results) {
    named_result *items = cfgr_alloc_items(results.count, sizeof *items);
    for (size_t i = 0; i < results.count; i++) {
        items[i] = (named_result){.name = results.items[i].request_name, .result = &results.items[i]};
    }
    if (results.count > 1) {
        qsort(items, results.count, sizeof *items, by_name);
    }
    return (result_index){items, results.count};
}

static const named_result *find(result_index index, const char *name) {
    named_result wanted = {.name = name};
    return index.count == 0 ? NULL : bsearch(&wanted, index.items, index.count, sizeof wanted, by_name);
}

/* Returns whether this value is already stored. An unreadable entry is written again. */
static bool is_stored(const named_result *entry, const char *value) {
    cfgr_json object;
    return entry != NULL && cfgr_result_object(entry->result, &object) == NULL &&
           cfgr_equal(cfgr_as_string(cfgr_get(object, "value")), value);
}

/* Fails if a Namespace could not be read, because its Deployments would lose a configuration layer. A retry may help. */
const cfgr_error *write_entries(const cfgr_input *input, cfgr_output *output) {
    result_index namespaces = sorted(cfgr_input_find_group(input, NAMESPACES));
    result_index entries = sorted(cfgr_input_find_group(input, ENTRIES));
    for (size_t i = 0; i < namespaces.count; i++) {
        cfgr_json namespace;
        CFGR_TRY(cfgr_result_found(namespaces.items[i].result, &namespace));
        namespaces.items[i].annotations = cfgr_at(namespace, "/metadata/annotations");
    }
    for (size_t i = 0; i < input->object_count; i++) {
        cfgr_json deployment = cfgr_watched_object(&input->objects[i]);
        identity id;
        CFGR_TRY(identity_of(deployment, &id));
        const named_result *namespace = find(namespaces, cfgr_concat(NAMESPACE_REQUEST, id.namespace));
        cfgr_json annotations = namespace == NULL ? cfgr_null() : namespace->annotations;
        const char *summary;
        CFGR_TRY(summary_of(deployment, annotations, &summary));
        if (!is_stored(find(entries, request_name("entry", id)), summary)) {
            cfgr_output_request(output, request_name("config", id), cfgr_entry_update(entry_of(id), summary),
                                .of = {id.namespace, id.name});
        }
    }
    return NULL;
}
