/*
 * Requests to the Kubernetes API. Each verb accepts only the options that apply to it.
 *
 *     cfgr_kubernetes_get(CFGR_NODE, NULL, "worker-1", .cached = true)
 *     cfgr_kubernetes_list(CFGR_POD, "shop", .labels = "app=web")
 *     cfgr_kubernetes_apply(CFGR_CONFIG_MAP, "shop", "web", body, .force = true)
 *
 * The namespace is NULL for a cluster-scoped object.
 */
#ifndef CONFIGURATOR_KUBERNETES_H
#define CONFIGURATOR_KUBERNETES_H

#include "compiler.h"
#include "json.h"

/* A kind of object and its location in the API. Its strings must live as long as the program, so make it a constant. */
typedef struct cfgr_resource {
    /* Empty for the core group. */
    const char *group;
    /* Such as `v1`. */
    const char *version;
    /* The name in the path, such as `configmaps`. */
    const char *plural;
    /* The name in the object, such as `ConfigMap`. */
    const char *kind;
} cfgr_resource;

// Built-in kinds: begin. A test generates this list from the discovery of Kubernetes.

extern const cfgr_resource CFGR_API_SERVICE;
extern const cfgr_resource CFGR_BINDING;
extern const cfgr_resource CFGR_CSI_DRIVER;
extern const cfgr_resource CFGR_CSI_NODE;
extern const cfgr_resource CFGR_CSI_STORAGE_CAPACITY;
extern const cfgr_resource CFGR_CERTIFICATE_SIGNING_REQUEST;
extern const cfgr_resource CFGR_CLUSTER_ROLE;
extern const cfgr_resource CFGR_CLUSTER_ROLE_BINDING;
extern const cfgr_resource CFGR_COMPONENT_STATUS;
extern const cfgr_resource CFGR_CONFIG_MAP;
extern const cfgr_resource CFGR_CONTROLLER_REVISION;
extern const cfgr_resource CFGR_CRON_JOB;
extern const cfgr_resource CFGR_CUSTOM_RESOURCE_DEFINITION;
extern const cfgr_resource CFGR_DAEMON_SET;
extern const cfgr_resource CFGR_DEPLOYMENT;
extern const cfgr_resource CFGR_DEVICE_CLASS;
extern const cfgr_resource CFGR_ENDPOINT_SLICE;
extern const cfgr_resource CFGR_ENDPOINTS;
extern const cfgr_resource CFGR_EVENT;
extern const cfgr_resource CFGR_FLOW_SCHEMA;
extern const cfgr_resource CFGR_HORIZONTAL_POD_AUTOSCALER;
extern const cfgr_resource CFGR_IP_ADDRESS;
extern const cfgr_resource CFGR_INGRESS;
extern const cfgr_resource CFGR_INGRESS_CLASS;
extern const cfgr_resource CFGR_JOB;
extern const cfgr_resource CFGR_LEASE;
extern const cfgr_resource CFGR_LIMIT_RANGE;
extern const cfgr_resource CFGR_LOCAL_SUBJECT_ACCESS_REVIEW;
extern const cfgr_resource CFGR_MUTATING_ADMISSION_POLICY;
extern const cfgr_resource CFGR_MUTATING_ADMISSION_POLICY_BINDING;
extern const cfgr_resource CFGR_MUTATING_WEBHOOK_CONFIGURATION;
extern const cfgr_resource CFGR_NAMESPACE;
extern const cfgr_resource CFGR_NETWORK_POLICY;
extern const cfgr_resource CFGR_NODE;
extern const cfgr_resource CFGR_PERSISTENT_VOLUME;
extern const cfgr_resource CFGR_PERSISTENT_VOLUME_CLAIM;
extern const cfgr_resource CFGR_POD;
extern const cfgr_resource CFGR_POD_DISRUPTION_BUDGET;
extern const cfgr_resource CFGR_POD_TEMPLATE;
extern const cfgr_resource CFGR_PRIORITY_CLASS;
extern const cfgr_resource CFGR_PRIORITY_LEVEL_CONFIGURATION;
extern const cfgr_resource CFGR_REPLICA_SET;
extern const cfgr_resource CFGR_REPLICATION_CONTROLLER;
extern const cfgr_resource CFGR_RESOURCE_CLAIM;
extern const cfgr_resource CFGR_RESOURCE_CLAIM_TEMPLATE;
extern const cfgr_resource CFGR_RESOURCE_QUOTA;
extern const cfgr_resource CFGR_RESOURCE_SLICE;
extern const cfgr_resource CFGR_ROLE;
extern const cfgr_resource CFGR_ROLE_BINDING;
extern const cfgr_resource CFGR_RUNTIME_CLASS;
extern const cfgr_resource CFGR_SECRET;
extern const cfgr_resource CFGR_SELF_SUBJECT_ACCESS_REVIEW;
extern const cfgr_resource CFGR_SELF_SUBJECT_REVIEW;
extern const cfgr_resource CFGR_SELF_SUBJECT_RULES_REVIEW;
extern const cfgr_resource CFGR_SERVICE;
extern const cfgr_resource CFGR_SERVICE_ACCOUNT;
extern const cfgr_resource CFGR_SERVICE_CIDR;
extern const cfgr_resource CFGR_STATEFUL_SET;
extern const cfgr_resource CFGR_STORAGE_CLASS;
extern const cfgr_resource CFGR_SUBJECT_ACCESS_REVIEW;
extern const cfgr_resource CFGR_TOKEN_REVIEW;
extern const cfgr_resource CFGR_VALIDATING_ADMISSION_POLICY;
extern const cfgr_resource CFGR_VALIDATING_ADMISSION_POLICY_BINDING;
extern const cfgr_resource CFGR_VALIDATING_WEBHOOK_CONFIGURATION;
extern const cfgr_resource CFGR_VOLUME_ATTACHMENT;
extern const cfgr_resource CFGR_VOLUME_ATTRIBUTES_CLASS;

// Built-in kinds: end.

/* Returns the `apiVersion` of an object: `group/version`, or only the version in the core group. */
const char *cfgr_api_version(cfgr_resource resource);

typedef enum cfgr_verb {
    CFGR_VERB_GET,
    CFGR_VERB_LIST,
    CFGR_VERB_PATCH,
    CFGR_VERB_DELETE,
    CFGR_VERB_CREATE,
    CFGR_VERB_REPLACE,
    CFGR_VERB_APPLY,
} cfgr_verb;

/* The format of a patch. Default: merge. */
typedef enum cfgr_patch_type {
    CFGR_PATCH_UNSET,
    CFGR_PATCH_MERGE,
    CFGR_PATCH_JSON,
    CFGR_PATCH_STRATEGIC,
} cfgr_patch_type;

/* The policy for the dependents of a deleted object. Default: deleted in the background. */
typedef enum cfgr_propagation {
    CFGR_PROPAGATION_UNSET,
    CFGR_PROPAGATION_BACKGROUND,
    CFGR_PROPAGATION_FOREGROUND,
    CFGR_PROPAGATION_ORPHAN,
} cfgr_propagation;

/* A request to the Kubernetes API. The functions below create it. Unset fields are NULL, 0 or false. */
typedef struct cfgr_kubernetes {
    cfgr_verb verb;
    cfgr_resource resource;
    const char *namespace;
    const char *name;
    const char *body;
    const char *subresource;
    const char *field_selector;
    const char *label_selector;
    const char *uid;
    const char *resource_version;
    cfgr_patch_type patch_type;
    cfgr_propagation propagation;
    bool must_not_exist;
    bool force;
    bool cached;
    bool live;
} cfgr_kubernetes;

/* Options of `get`. */
typedef struct cfgr_get_options {
    /* A subresource, such as `status` or `scale`. */
    const char *subresource;
    /* Lets the host answer from its watch cache, which can be slightly stale. `spec.cache.reads` makes this the default. */
    bool cached;
    /* Reads from the server, even if the Configurator sets `spec.cache.reads`. */
    bool live;
} cfgr_get_options;

/* Reads one object. */
#define cfgr_kubernetes_get(resource, in_namespace, named, ...) \
    cfgr_kubernetes_get_with((resource), (in_namespace), (named), (cfgr_get_options){__VA_ARGS__})

/* Options of `list`. */
typedef struct cfgr_list_options {
    /* Only objects whose labels match. */
    const char *labels;
    /* Only objects whose fields match. */
    const char *fields;
    const char *subresource;
    /* Same as for `get`. */
    bool cached;
    /* Same as for `get`. */
    bool live;
} cfgr_list_options;

/* Reads the objects of a namespace, or of the whole cluster if the namespace is NULL. */
#define cfgr_kubernetes_list(resource, in_namespace, ...) \
    cfgr_kubernetes_list_with((resource), (in_namespace), (cfgr_list_options){__VA_ARGS__})

/* Options of `patch`. */
typedef struct cfgr_patch_options {
    cfgr_patch_type type;
    const char *subresource;
    /* The request fails with a conflict unless the stored object has this uid. */
    const char *uid;
    /* The request fails with a conflict unless the stored object has this resource version. */
    const char *resource_version;
} cfgr_patch_options;

/* Patches an object. Uses a merge patch unless you set `type`. */
#define cfgr_kubernetes_patch(resource, in_namespace, named, patch, ...) \
    cfgr_kubernetes_patch_with((resource), (in_namespace), (named), (patch), (cfgr_patch_options){__VA_ARGS__})

/* Options of `delete`. */
typedef struct cfgr_delete_options {
    cfgr_propagation propagation;
    const char *subresource;
    /* Same as for `patch`. */
    const char *uid;
    const char *resource_version;
} cfgr_delete_options;

/* Deletes an object. The request also succeeds if it is absent. */
#define cfgr_kubernetes_delete(resource, in_namespace, named, ...) \
    cfgr_kubernetes_delete_with((resource), (in_namespace), (named), (cfgr_delete_options){__VA_ARGS__})

/* Options of `create`. */
typedef struct cfgr_create_options {
    /* Fails with a conflict if the object exists. By default, the request succeeds and returns the existing object. */
    bool must_not_exist;
    const char *subresource;
} cfgr_create_options;

/* Creates an object. The request also succeeds if the object exists, unless `must_not_exist` is set. */
#define cfgr_kubernetes_create(resource, in_namespace, named, object, ...) \
    cfgr_kubernetes_create_with((resource), (in_namespace), (named), (object), (cfgr_create_options){__VA_ARGS__})

/* Options of `replace`. */
typedef struct cfgr_replace_options {
    const char *subresource;
    /* Same as for `patch`. */
    const char *uid;
    const char *resource_version;
} cfgr_replace_options;

/* Replaces an entire object. A custom resource needs its resource version, either in the object or in `resource_version`. */
#define cfgr_kubernetes_replace(resource, in_namespace, named, object, ...) \
    cfgr_kubernetes_replace_with((resource), (in_namespace), (named), (object), (cfgr_replace_options){__VA_ARGS__})

/* Options of `apply`. */
typedef struct cfgr_apply_options {
    /* Takes ownership of fields from other managers. By default, a field that another manager owns is a conflict. */
    bool force;
    const char *subresource;
    /* Same as for `patch`. */
    const char *uid;
    const char *resource_version;
} cfgr_apply_options;

/* Performs a server-side apply. Takes ownership of the fields in `object`, and removes previously applied fields that it omits. */
#define cfgr_kubernetes_apply(resource, in_namespace, named, object, ...) \
    cfgr_kubernetes_apply_with((resource), (in_namespace), (named), (object), (cfgr_apply_options){__VA_ARGS__})

/* Identifies any object in the cluster. */
typedef struct cfgr_object_key {
    const char *group;
    const char *version;
    const char *plural;
    /* Empty for a cluster-scoped object. */
    const char *namespace;
    const char *name;
} cfgr_object_key;

/* Identifies an object, so that cfgr_output_wait can wait until it changes. */
cfgr_object_key cfgr_key(cfgr_resource resource, const char *namespace, const char *name);

/* Used by the macros above. */
cfgr_kubernetes cfgr_kubernetes_get_with(cfgr_resource resource, const char *namespace, const char *name, cfgr_get_options options);
cfgr_kubernetes cfgr_kubernetes_list_with(cfgr_resource resource, const char *namespace, cfgr_list_options options);
cfgr_kubernetes cfgr_kubernetes_patch_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_json patch, cfgr_patch_options options);
cfgr_kubernetes cfgr_kubernetes_delete_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_delete_options options);
cfgr_kubernetes cfgr_kubernetes_create_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_json object, cfgr_create_options options);
cfgr_kubernetes cfgr_kubernetes_replace_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_json object, cfgr_replace_options options);
cfgr_kubernetes cfgr_kubernetes_apply_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_json object, cfgr_apply_options options);

#endif
