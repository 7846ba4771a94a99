/* The identity of an object. */
#include "workload_config.h"

const cfgr_error *identity_of(cfgr_json object, identity *result) {
    CFGR_TRY(cfgr_need_string(object, "/metadata/namespace", &result->namespace));
    CFGR_TRY(cfgr_need_string(object, "/metadata/name", &result->name));
    return cfgr_need_string(object, "/metadata/uid", &result->uid);
}

cfgr_entry entry_of(identity id) {
    return cfgr_workload_entry(id.namespace, "Deployment", id.name, .uid = id.uid);
}

const char *request_name(const char *prefix, identity id) {
    return cfgr_concat(prefix, "/", id.namespace, "/", id.name);
}
