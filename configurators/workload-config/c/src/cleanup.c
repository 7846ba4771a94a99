/* The deletion phase. Deletes the entries. The entry of a newer Deployment with the same name has another uid, and is kept. */
#include "workload_config.h"

const cfgr_error *cleanup(const cfgr_input *input, cfgr_output *output) {
    for (size_t i = 0; i < input->object_count; i++) {
        identity id;
        CFGR_TRY(identity_of(cfgr_watched_object(&input->objects[i]), &id));
        cfgr_output_request(output, request_name("config", id), cfgr_entry_delete(entry_of(id)), .of = {id.namespace, id.name});
    }
    return NULL;
}
