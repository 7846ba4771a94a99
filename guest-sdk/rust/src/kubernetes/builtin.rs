//! The kinds that Kubernetes serves by default, each in its preferred version.

use super::Resource;

// Built-in kinds: begin. A test generates this list from the discovery of Kubernetes.

/// The cluster-scoped kind APIService of `apiregistration.k8s.io/v1`.
pub const API_SERVICE: Resource = Resource::new("apiregistration.k8s.io", "v1", "apiservices", "APIService");
/// The namespaced kind Binding of `v1`.
pub const BINDING: Resource = Resource::new("", "v1", "bindings", "Binding");
/// The cluster-scoped kind CSIDriver of `storage.k8s.io/v1`.
pub const CSI_DRIVER: Resource = Resource::new("storage.k8s.io", "v1", "csidrivers", "CSIDriver");
/// The cluster-scoped kind CSINode of `storage.k8s.io/v1`.
pub const CSI_NODE: Resource = Resource::new("storage.k8s.io", "v1", "csinodes", "CSINode");
/// The namespaced kind CSIStorageCapacity of `storage.k8s.io/v1`.
pub const CSI_STORAGE_CAPACITY: Resource = Resource::new("storage.k8s.io", "v1", "csistoragecapacities", "CSIStorageCapacity");
/// The cluster-scoped kind CertificateSigningRequest of `certificates.k8s.io/v1`.
pub const CERTIFICATE_SIGNING_REQUEST: Resource = Resource::new("certificates.k8s.io", "v1", "certificatesigningrequests", "CertificateSigningRequest");
/// The cluster-scoped kind ClusterRole of `rbac.authorization.k8s.io/v1`.
pub const CLUSTER_ROLE: Resource = Resource::new("rbac.authorization.k8s.io", "v1", "clusterroles", "ClusterRole");
/// The cluster-scoped kind ClusterRoleBinding of `rbac.authorization.k8s.io/v1`.
pub const CLUSTER_ROLE_BINDING: Resource = Resource::new("rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding");
/// The cluster-scoped kind ComponentStatus of `v1`.
pub const COMPONENT_STATUS: Resource = Resource::new("", "v1", "componentstatuses", "ComponentStatus");
/// The namespaced kind ConfigMap of `v1`.
pub const CONFIG_MAP: Resource = Resource::new("", "v1", "configmaps", "ConfigMap");
/// The namespaced kind ControllerRevision of `apps/v1`.
pub const CONTROLLER_REVISION: Resource = Resource::new("apps", "v1", "controllerrevisions", "ControllerRevision");
/// The namespaced kind CronJob of `batch/v1`.
pub const CRON_JOB: Resource = Resource::new("batch", "v1", "cronjobs", "CronJob");
/// The cluster-scoped kind CustomResourceDefinition of `apiextensions.k8s.io/v1`.
pub const CUSTOM_RESOURCE_DEFINITION: Resource = Resource::new("apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition");
/// The namespaced kind DaemonSet of `apps/v1`.
pub const DAEMON_SET: Resource = Resource::new("apps", "v1", "daemonsets", "DaemonSet");
/// The namespaced kind Deployment of `apps/v1`.
pub const DEPLOYMENT: Resource = Resource::new("apps", "v1", "deployments", "Deployment");
/// The cluster-scoped kind DeviceClass of `resource.k8s.io/v1`.
pub const DEVICE_CLASS: Resource = Resource::new("resource.k8s.io", "v1", "deviceclasses", "DeviceClass");
/// The namespaced kind EndpointSlice of `discovery.k8s.io/v1`.
pub const ENDPOINT_SLICE: Resource = Resource::new("discovery.k8s.io", "v1", "endpointslices", "EndpointSlice");
/// The namespaced kind Endpoints of `v1`.
pub const ENDPOINTS: Resource = Resource::new("", "v1", "endpoints", "Endpoints");
/// The namespaced kind Event of `v1`.
pub const EVENT: Resource = Resource::new("", "v1", "events", "Event");
/// The cluster-scoped kind FlowSchema of `flowcontrol.apiserver.k8s.io/v1`.
pub const FLOW_SCHEMA: Resource = Resource::new("flowcontrol.apiserver.k8s.io", "v1", "flowschemas", "FlowSchema");
/// The namespaced kind HorizontalPodAutoscaler of `autoscaling/v2`.
pub const HORIZONTAL_POD_AUTOSCALER: Resource = Resource::new("autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler");
/// The cluster-scoped kind IPAddress of `networking.k8s.io/v1`.
pub const IP_ADDRESS: Resource = Resource::new("networking.k8s.io", "v1", "ipaddresses", "IPAddress");
/// The namespaced kind Ingress of `networking.k8s.io/v1`.
pub const INGRESS: Resource = Resource::new("networking.k8s.io", "v1", "ingresses", "Ingress");
/// The cluster-scoped kind IngressClass of `networking.k8s.io/v1`.
pub const INGRESS_CLASS: Resource = Resource::new("networking.k8s.io", "v1", "ingressclasses", "IngressClass");
/// The namespaced kind Job of `batch/v1`.
pub const JOB: Resource = Resource::new("batch", "v1", "jobs", "Job");
/// The namespaced kind Lease of `coordination.k8s.io/v1`.
pub const LEASE: Resource = Resource::new("coordination.k8s.io", "v1", "leases", "Lease");
/// The namespaced kind LimitRange of `v1`.
pub const LIMIT_RANGE: Resource = Resource::new("", "v1", "limitranges", "LimitRange");
/// The namespaced kind LocalSubjectAccessReview of `authorization.k8s.io/v1`.
pub const LOCAL_SUBJECT_ACCESS_REVIEW: Resource = Resource::new("authorization.k8s.io", "v1", "localsubjectaccessreviews", "LocalSubjectAccessReview");
/// The cluster-scoped kind MutatingAdmissionPolicy of `admissionregistration.k8s.io/v1`.
pub const MUTATING_ADMISSION_POLICY: Resource = Resource::new("admissionregistration.k8s.io", "v1", "mutatingadmissionpolicies", "MutatingAdmissionPolicy");
/// The cluster-scoped kind MutatingAdmissionPolicyBinding of `admissionregistration.k8s.io/v1`.
pub const MUTATING_ADMISSION_POLICY_BINDING: Resource = Resource::new("admissionregistration.k8s.io", "v1", "mutatingadmissionpolicybindings", "MutatingAdmissionPolicyBinding");
/// The cluster-scoped kind MutatingWebhookConfiguration of `admissionregistration.k8s.io/v1`.
pub const MUTATING_WEBHOOK_CONFIGURATION: Resource = Resource::new("admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations", "MutatingWebhookConfiguration");
/// The cluster-scoped kind Namespace of `v1`.
pub const NAMESPACE: Resource = Resource::new("", "v1", "namespaces", "Namespace");
/// The namespaced kind NetworkPolicy of `networking.k8s.io/v1`.
pub const NETWORK_POLICY: Resource = Resource::new("networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy");
/// The cluster-scoped kind Node of `v1`.
pub const NODE: Resource = Resource::new("", "v1", "nodes", "Node");
/// The cluster-scoped kind PersistentVolume of `v1`.
pub const PERSISTENT_VOLUME: Resource = Resource::new("", "v1", "persistentvolumes", "PersistentVolume");
/// The namespaced kind PersistentVolumeClaim of `v1`.
pub const PERSISTENT_VOLUME_CLAIM: Resource = Resource::new("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim");
/// The namespaced kind Pod of `v1`.
pub const POD: Resource = Resource::new("", "v1", "pods", "Pod");
/// The namespaced kind PodDisruptionBudget of `policy/v1`.
pub const POD_DISRUPTION_BUDGET: Resource = Resource::new("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget");
/// The namespaced kind PodTemplate of `v1`.
pub const POD_TEMPLATE: Resource = Resource::new("", "v1", "podtemplates", "PodTemplate");
/// The cluster-scoped kind PriorityClass of `scheduling.k8s.io/v1`.
pub const PRIORITY_CLASS: Resource = Resource::new("scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass");
/// The cluster-scoped kind PriorityLevelConfiguration of `flowcontrol.apiserver.k8s.io/v1`.
pub const PRIORITY_LEVEL_CONFIGURATION: Resource = Resource::new("flowcontrol.apiserver.k8s.io", "v1", "prioritylevelconfigurations", "PriorityLevelConfiguration");
/// The namespaced kind ReplicaSet of `apps/v1`.
pub const REPLICA_SET: Resource = Resource::new("apps", "v1", "replicasets", "ReplicaSet");
/// The namespaced kind ReplicationController of `v1`.
pub const REPLICATION_CONTROLLER: Resource = Resource::new("", "v1", "replicationcontrollers", "ReplicationController");
/// The namespaced kind ResourceClaim of `resource.k8s.io/v1`.
pub const RESOURCE_CLAIM: Resource = Resource::new("resource.k8s.io", "v1", "resourceclaims", "ResourceClaim");
/// The namespaced kind ResourceClaimTemplate of `resource.k8s.io/v1`.
pub const RESOURCE_CLAIM_TEMPLATE: Resource = Resource::new("resource.k8s.io", "v1", "resourceclaimtemplates", "ResourceClaimTemplate");
/// The namespaced kind ResourceQuota of `v1`.
pub const RESOURCE_QUOTA: Resource = Resource::new("", "v1", "resourcequotas", "ResourceQuota");
/// The cluster-scoped kind ResourceSlice of `resource.k8s.io/v1`.
pub const RESOURCE_SLICE: Resource = Resource::new("resource.k8s.io", "v1", "resourceslices", "ResourceSlice");
/// The namespaced kind Role of `rbac.authorization.k8s.io/v1`.
pub const ROLE: Resource = Resource::new("rbac.authorization.k8s.io", "v1", "roles", "Role");
/// The namespaced kind RoleBinding of `rbac.authorization.k8s.io/v1`.
pub const ROLE_BINDING: Resource = Resource::new("rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding");
/// The cluster-scoped kind RuntimeClass of `node.k8s.io/v1`.
pub const RUNTIME_CLASS: Resource = Resource::new("node.k8s.io", "v1", "runtimeclasses", "RuntimeClass");
/// The namespaced kind Secret of `v1`.
pub const SECRET: Resource = Resource::new("", "v1", "secrets", "Secret");
/// The cluster-scoped kind SelfSubjectAccessReview of `authorization.k8s.io/v1`.
pub const SELF_SUBJECT_ACCESS_REVIEW: Resource = Resource::new("authorization.k8s.io", "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview");
/// The cluster-scoped kind SelfSubjectReview of `authentication.k8s.io/v1`.
pub const SELF_SUBJECT_REVIEW: Resource = Resource::new("authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview");
/// The cluster-scoped kind SelfSubjectRulesReview of `authorization.k8s.io/v1`.
pub const SELF_SUBJECT_RULES_REVIEW: Resource = Resource::new("authorization.k8s.io", "v1", "selfsubjectrulesreviews", "SelfSubjectRulesReview");
/// The namespaced kind Service of `v1`.
pub const SERVICE: Resource = Resource::new("", "v1", "services", "Service");
/// The namespaced kind ServiceAccount of `v1`.
pub const SERVICE_ACCOUNT: Resource = Resource::new("", "v1", "serviceaccounts", "ServiceAccount");
/// The cluster-scoped kind ServiceCIDR of `networking.k8s.io/v1`.
pub const SERVICE_CIDR: Resource = Resource::new("networking.k8s.io", "v1", "servicecidrs", "ServiceCIDR");
/// The namespaced kind StatefulSet of `apps/v1`.
pub const STATEFUL_SET: Resource = Resource::new("apps", "v1", "statefulsets", "StatefulSet");
/// The cluster-scoped kind StorageClass of `storage.k8s.io/v1`.
pub const STORAGE_CLASS: Resource = Resource::new("storage.k8s.io", "v1", "storageclasses", "StorageClass");
/// The cluster-scoped kind SubjectAccessReview of `authorization.k8s.io/v1`.
pub const SUBJECT_ACCESS_REVIEW: Resource = Resource::new("authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview");
/// The cluster-scoped kind TokenReview of `authentication.k8s.io/v1`.
pub const TOKEN_REVIEW: Resource = Resource::new("authentication.k8s.io", "v1", "tokenreviews", "TokenReview");
/// The cluster-scoped kind ValidatingAdmissionPolicy of `admissionregistration.k8s.io/v1`.
pub const VALIDATING_ADMISSION_POLICY: Resource = Resource::new("admissionregistration.k8s.io", "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy");
/// The cluster-scoped kind ValidatingAdmissionPolicyBinding of `admissionregistration.k8s.io/v1`.
pub const VALIDATING_ADMISSION_POLICY_BINDING: Resource = Resource::new("admissionregistration.k8s.io", "v1", "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding");
/// The cluster-scoped kind ValidatingWebhookConfiguration of `admissionregistration.k8s.io/v1`.
pub const VALIDATING_WEBHOOK_CONFIGURATION: Resource = Resource::new("admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations", "ValidatingWebhookConfiguration");
/// The cluster-scoped kind VolumeAttachment of `storage.k8s.io/v1`.
pub const VOLUME_ATTACHMENT: Resource = Resource::new("storage.k8s.io", "v1", "volumeattachments", "VolumeAttachment");
/// The cluster-scoped kind VolumeAttributesClass of `storage.k8s.io/v1`.
pub const VOLUME_ATTRIBUTES_CLASS: Resource = Resource::new("storage.k8s.io", "v1", "volumeattributesclasses", "VolumeAttributesClass");

// Built-in kinds: end.
