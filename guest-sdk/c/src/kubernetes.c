#include "configurator/kubernetes.h"

#include "configurator/text.h"

// Built-in kinds: begin. A test generates this list from the discovery of Kubernetes.

const cfgr_resource CFGR_API_SERVICE = {"apiregistration.k8s.io", "v1", "apiservices", "APIService"};
const cfgr_resource CFGR_BINDING = {"", "v1", "bindings", "Binding"};
const cfgr_resource CFGR_CSI_DRIVER = {"storage.k8s.io", "v1", "csidrivers", "CSIDriver"};
const cfgr_resource CFGR_CSI_NODE = {"storage.k8s.io", "v1", "csinodes", "CSINode"};
const cfgr_resource CFGR_CSI_STORAGE_CAPACITY = {"storage.k8s.io", "v1", "csistoragecapacities", "CSIStorageCapacity"};
const cfgr_resource CFGR_CERTIFICATE_SIGNING_REQUEST = {"certificates.k8s.io", "v1", "certificatesigningrequests", "CertificateSigningRequest"};
const cfgr_resource CFGR_CLUSTER_ROLE = {"rbac.authorization.k8s.io", "v1", "clusterroles", "ClusterRole"};
const cfgr_resource CFGR_CLUSTER_ROLE_BINDING = {"rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding"};
const cfgr_resource CFGR_COMPONENT_STATUS = {"", "v1", "componentstatuses", "ComponentStatus"};
const cfgr_resource CFGR_CONFIG_MAP = {"", "v1", "configmaps", "ConfigMap"};
const cfgr_resource CFGR_CONTROLLER_REVISION = {"apps", "v1", "controllerrevisions", "ControllerRevision"};
const cfgr_resource CFGR_CRON_JOB = {"batch", "v1", "cronjobs", "CronJob"};
const cfgr_resource CFGR_CUSTOM_RESOURCE_DEFINITION = {"apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition"};
const cfgr_resource CFGR_DAEMON_SET = {"apps", "v1", "daemonsets", "DaemonSet"};
const cfgr_resource CFGR_DEPLOYMENT = {"apps", "v1", "deployments", "Deployment"};
const cfgr_resource CFGR_DEVICE_CLASS = {"resource.k8s.io", "v1", "deviceclasses", "DeviceClass"};
const cfgr_resource CFGR_ENDPOINT_SLICE = {"discovery.k8s.io", "v1", "endpointslices", "EndpointSlice"};
const cfgr_resource CFGR_ENDPOINTS = {"", "v1", "endpoints", "Endpoints"};
const cfgr_resource CFGR_EVENT = {"", "v1", "events", "Event"};
const cfgr_resource CFGR_FLOW_SCHEMA = {"flowcontrol.apiserver.k8s.io", "v1", "flowschemas", "FlowSchema"};
const cfgr_resource CFGR_HORIZONTAL_POD_AUTOSCALER = {"autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler"};
const cfgr_resource CFGR_IP_ADDRESS = {"networking.k8s.io", "v1", "ipaddresses", "IPAddress"};
const cfgr_resource CFGR_INGRESS = {"networking.k8s.io", "v1", "ingresses", "Ingress"};
const cfgr_resource CFGR_INGRESS_CLASS = {"networking.k8s.io", "v1", "ingressclasses", "IngressClass"};
const cfgr_resource CFGR_JOB = {"batch", "v1", "jobs", "Job"};
const cfgr_resource CFGR_LEASE = {"coordination.k8s.io", "v1", "leases", "Lease"};
const cfgr_resource CFGR_LIMIT_RANGE = {"", "v1", "limitranges", "LimitRange"};
const cfgr_resource CFGR_LOCAL_SUBJECT_ACCESS_REVIEW = {"authorization.k8s.io", "v1", "localsubjectaccessreviews", "LocalSubjectAccessReview"};
const cfgr_resource CFGR_MUTATING_ADMISSION_POLICY = {"admissionregistration.k8s.io", "v1", "mutatingadmissionpolicies", "MutatingAdmissionPolicy"};
const cfgr_resource CFGR_MUTATING_ADMISSION_POLICY_BINDING = {"admissionregistration.k8s.io", "v1", "mutatingadmissionpolicybindings", "MutatingAdmissionPolicyBinding"};
const cfgr_resource CFGR_MUTATING_WEBHOOK_CONFIGURATION = {"admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations", "MutatingWebhookConfiguration"};
const cfgr_resource CFGR_NAMESPACE = {"", "v1", "namespaces", "Namespace"};
const cfgr_resource CFGR_NETWORK_POLICY = {"networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy"};
const cfgr_resource CFGR_NODE = {"", "v1", "nodes", "Node"};
const cfgr_resource CFGR_PERSISTENT_VOLUME = {"", "v1", "persistentvolumes", "PersistentVolume"};
const cfgr_resource CFGR_PERSISTENT_VOLUME_CLAIM = {"", "v1", "persistentvolumeclaims", "PersistentVolumeClaim"};
const cfgr_resource CFGR_POD = {"", "v1", "pods", "Pod"};
const cfgr_resource CFGR_POD_DISRUPTION_BUDGET = {"policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget"};
const cfgr_resource CFGR_POD_TEMPLATE = {"", "v1", "podtemplates", "PodTemplate"};
const cfgr_resource CFGR_PRIORITY_CLASS = {"scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass"};
const cfgr_resource CFGR_PRIORITY_LEVEL_CONFIGURATION = {"flowcontrol.apiserver.k8s.io", "v1", "prioritylevelconfigurations", "PriorityLevelConfiguration"};
const cfgr_resource CFGR_REPLICA_SET = {"apps", "v1", "replicasets", "ReplicaSet"};
const cfgr_resource CFGR_REPLICATION_CONTROLLER = {"", "v1", "replicationcontrollers", "ReplicationController"};
const cfgr_resource CFGR_RESOURCE_CLAIM = {"resource.k8s.io", "v1", "resourceclaims", "ResourceClaim"};
const cfgr_resource CFGR_RESOURCE_CLAIM_TEMPLATE = {"resource.k8s.io", "v1", "resourceclaimtemplates", "ResourceClaimTemplate"};
const cfgr_resource CFGR_RESOURCE_QUOTA = {"", "v1", "resourcequotas", "ResourceQuota"};
const cfgr_resource CFGR_RESOURCE_SLICE = {"resource.k8s.io", "v1", "resourceslices", "ResourceSlice"};
const cfgr_resource CFGR_ROLE = {"rbac.authorization.k8s.io", "v1", "roles", "Role"};
const cfgr_resource CFGR_ROLE_BINDING = {"rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding"};
const cfgr_resource CFGR_RUNTIME_CLASS = {"node.k8s.io", "v1", "runtimeclasses", "RuntimeClass"};
const cfgr_resource CFGR_SECRET = {"", "v1", "secrets", "Secret"};
const cfgr_resource CFGR_SELF_SUBJECT_ACCESS_REVIEW = {"authorization.k8s.io", "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview"};
const cfgr_resource CFGR_SELF_SUBJECT_REVIEW = {"authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview"};
const cfgr_resource CFGR_SELF_SUBJECT_RULES_REVIEW = {"authorization.k8s.io", "v1", "selfsubjectrulesreviews", "SelfSubjectRulesReview"};
const cfgr_resource CFGR_SERVICE = {"", "v1", "services", "Service"};
const cfgr_resource CFGR_SERVICE_ACCOUNT = {"", "v1", "serviceaccounts", "ServiceAccount"};
const cfgr_resource CFGR_SERVICE_CIDR = {"networking.k8s.io", "v1", "servicecidrs", "ServiceCIDR"};
const cfgr_resource CFGR_STATEFUL_SET = {"apps", "v1", "statefulsets", "StatefulSet"};
const cfgr_resource CFGR_STORAGE_CLASS = {"storage.k8s.io", "v1", "storageclasses", "StorageClass"};
const cfgr_resource CFGR_SUBJECT_ACCESS_REVIEW = {"authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview"};
const cfgr_resource CFGR_TOKEN_REVIEW = {"authentication.k8s.io", "v1", "tokenreviews", "TokenReview"};
const cfgr_resource CFGR_VALIDATING_ADMISSION_POLICY = {"admissionregistration.k8s.io", "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy"};
const cfgr_resource CFGR_VALIDATING_ADMISSION_POLICY_BINDING = {"admissionregistration.k8s.io", "v1", "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding"};
const cfgr_resource CFGR_VALIDATING_WEBHOOK_CONFIGURATION = {"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations", "ValidatingWebhookConfiguration"};
const cfgr_resource CFGR_VOLUME_ATTACHMENT = {"storage.k8s.io", "v1", "volumeattachments", "VolumeAttachment"};
const cfgr_resource CFGR_VOLUME_ATTRIBUTES_CLASS = {"storage.k8s.io", "v1", "volumeattributesclasses", "VolumeAttributesClass"};

// Built-in kinds: end.

static const char *or_empty(const char *text) {
    return text == NULL ? "" : cfgr_copy(text);
}

const char *cfgr_api_version(cfgr_resource resource) {
    return *resource.group == '\0' ? cfgr_copy(resource.version) : cfgr_concat(resource.group, "/", resource.version);
}

cfgr_object_key cfgr_key(cfgr_resource resource, const char *namespace, const char *name) {
    return (cfgr_object_key){
        .group = resource.group,
        .version = resource.version,
        .plural = resource.plural,
        .namespace = or_empty(namespace),
        .name = or_empty(name),
    };
}

static cfgr_kubernetes request(cfgr_verb verb, cfgr_resource resource, const char *namespace, const char *name, const char *subresource) {
    return (cfgr_kubernetes){
        .verb = verb,
        .resource = resource,
        .namespace = or_empty(namespace),
        .name = or_empty(name),
        .subresource = cfgr_copy(subresource),
    };
}

/* Creates a request that changes or deletes the stored object, if it has this uid and version. */
static cfgr_kubernetes change(cfgr_kubernetes request, const char *uid, const char *resource_version) {
    request.uid = cfgr_copy(uid);
    request.resource_version = cfgr_copy(resource_version);
    return request;
}

cfgr_kubernetes cfgr_kubernetes_get_with(cfgr_resource resource, const char *namespace, const char *name, cfgr_get_options options) {
    cfgr_kubernetes get = request(CFGR_VERB_GET, resource, namespace, name, options.subresource);
    get.cached = options.cached;
    get.live = options.live;
    return get;
}

cfgr_kubernetes cfgr_kubernetes_list_with(cfgr_resource resource, const char *namespace, cfgr_list_options options) {
    cfgr_kubernetes list = request(CFGR_VERB_LIST, resource, namespace, NULL, options.subresource);
    list.label_selector = cfgr_copy(options.labels);
    list.field_selector = cfgr_copy(options.fields);
    list.cached = options.cached;
    list.live = options.live;
    return list;
}

cfgr_kubernetes cfgr_kubernetes_patch_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_json patch, cfgr_patch_options options) {
    cfgr_kubernetes result = request(CFGR_VERB_PATCH, resource, namespace, name, options.subresource);
    result.body = cfgr_json_text(patch);
    result.patch_type = options.type;
    return change(result, options.uid, options.resource_version);
}

cfgr_kubernetes cfgr_kubernetes_delete_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_delete_options options) {
    cfgr_kubernetes result = request(CFGR_VERB_DELETE, resource, namespace, name, options.subresource);
    result.propagation = options.propagation;
    return change(result, options.uid, options.resource_version);
}

cfgr_kubernetes cfgr_kubernetes_create_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_json object, cfgr_create_options options) {
    cfgr_kubernetes result = request(CFGR_VERB_CREATE, resource, namespace, name, options.subresource);
    result.body = cfgr_json_text(object);
    result.must_not_exist = options.must_not_exist;
    return result;
}

cfgr_kubernetes cfgr_kubernetes_replace_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_json object, cfgr_replace_options options) {
    cfgr_kubernetes result = request(CFGR_VERB_REPLACE, resource, namespace, name, options.subresource);
    result.body = cfgr_json_text(object);
    return change(result, options.uid, options.resource_version);
}

cfgr_kubernetes cfgr_kubernetes_apply_with(
    cfgr_resource resource, const char *namespace, const char *name, cfgr_json object, cfgr_apply_options options) {
    cfgr_kubernetes result = request(CFGR_VERB_APPLY, resource, namespace, name, options.subresource);
    result.body = cfgr_json_text(object);
    result.force = options.force;
    return change(result, options.uid, options.resource_version);
}
