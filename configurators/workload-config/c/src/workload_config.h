/* The handlers and their shared declarations. */
#ifndef WORKLOAD_CONFIG_H
#define WORKLOAD_CONFIG_H

#include <configurator_sdk.h>

/* The keys under which results arrive together: the Namespaces, each once, and the stored entries, one for each Deployment. */
#define NAMESPACES "namespaces"
#define ENTRIES "entries"

/* The name prefix of the request for a Namespace. */
#define NAMESPACE_REQUEST "namespace/"

cfgr_handle root, write_entries, cleanup;

/* The fields that every object has, even if only its identity is known. */
typedef struct identity {
    const char *namespace;
    const char *name;
    const char *uid;
} identity;

/* Fails fatally if the object is not a Kubernetes API object. */
CFGR_MUST_USE const cfgr_error *identity_of(cfgr_json object, identity *result);

/* Returns the object's entry in the config store. */
cfgr_entry entry_of(identity id);

/* Returns the name of a request about the object. It is unique in a batch, because no two objects share a namespace and a name. */
const char *request_name(const char *prefix, identity id);

/*
 * Builds the value of a Deployment's entry. The same Deployment and Namespace annotations give the same text. Fails fatally if the object
 * is not a Deployment.
 */
CFGR_MUST_USE const cfgr_error *summary_of(cfgr_json deployment, cfgr_json namespace_annotations, const char **result);

#endif
