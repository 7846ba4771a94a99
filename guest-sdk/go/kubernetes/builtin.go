package kubernetes

// Built-in kinds: begin. A test generates this list from the discovery of Kubernetes.

// APIService is the cluster-scoped kind APIService of `apiregistration.k8s.io/v1`.
var APIService = Resource{"apiregistration.k8s.io", "v1", "apiservices", "APIService"}

// Binding is the namespaced kind Binding of `v1`.
var Binding = Resource{"", "v1", "bindings", "Binding"}

// CSIDriver is the cluster-scoped kind CSIDriver of `storage.k8s.io/v1`.
var CSIDriver = Resource{"storage.k8s.io", "v1", "csidrivers", "CSIDriver"}

// CSINode is the cluster-scoped kind CSINode of `storage.k8s.io/v1`.
var CSINode = Resource{"storage.k8s.io", "v1", "csinodes", "CSINode"}

// CSIStorageCapacity is the namespaced kind CSIStorageCapacity of `storage.k8s.io/v1`.
var CSIStorageCapacity = Resource{"storage.k8s.io", "v1", "csistoragecapacities", "CSIStorageCapacity"}

// CertificateSigningRequest is the cluster-scoped kind CertificateSigningRequest of `certificates.k8s.io/v1`.
var CertificateSigningRequest = Resource{"certificates.k8s.io", "v1", "certificatesigningrequests", "CertificateSigningRequest"}

// ClusterRole is the cluster-scoped kind ClusterRole of `rbac.authorization.k8s.io/v1`.
var ClusterRole = Resource{"rbac.authorization.k8s.io", "v1", "clusterroles", "ClusterRole"}

// ClusterRoleBinding is the cluster-scoped kind ClusterRoleBinding of `rbac.authorization.k8s.io/v1`.
var ClusterRoleBinding = Resource{"rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding"}

// ComponentStatus is the cluster-scoped kind ComponentStatus of `v1`.
var ComponentStatus = Resource{"", "v1", "componentstatuses", "ComponentStatus"}

// ConfigMap is the namespaced kind ConfigMap of `v1`.
var ConfigMap = Resource{"", "v1", "configmaps", "ConfigMap"}

// ControllerRevision is the namespaced kind ControllerRevision of `apps/v1`.
var ControllerRevision = Resource{"apps", "v1", "controllerrevisions", "ControllerRevision"}

// CronJob is the namespaced kind CronJob of `batch/v1`.
var CronJob = Resource{"batch", "v1", "cronjobs", "CronJob"}

// CustomResourceDefinition is the cluster-scoped kind CustomResourceDefinition of `apiextensions.k8s.io/v1`.
var CustomResourceDefinition = Resource{"apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition"}

// DaemonSet is the namespaced kind DaemonSet of `apps/v1`.
var DaemonSet = Resource{"apps", "v1", "daemonsets", "DaemonSet"}

// Deployment is the namespaced kind Deployment of `apps/v1`.
var Deployment = Resource{"apps", "v1", "deployments", "Deployment"}

// DeviceClass is the cluster-scoped kind DeviceClass of `resource.k8s.io/v1`.
var DeviceClass = Resource{"resource.k8s.io", "v1", "deviceclasses", "DeviceClass"}

// EndpointSlice is the namespaced kind EndpointSlice of `discovery.k8s.io/v1`.
var EndpointSlice = Resource{"discovery.k8s.io", "v1", "endpointslices", "EndpointSlice"}

// Endpoints is the namespaced kind Endpoints of `v1`.
var Endpoints = Resource{"", "v1", "endpoints", "Endpoints"}

// Event is the namespaced kind Event of `v1`.
var Event = Resource{"", "v1", "events", "Event"}

// FlowSchema is the cluster-scoped kind FlowSchema of `flowcontrol.apiserver.k8s.io/v1`.
var FlowSchema = Resource{"flowcontrol.apiserver.k8s.io", "v1", "flowschemas", "FlowSchema"}

// HorizontalPodAutoscaler is the namespaced kind HorizontalPodAutoscaler of `autoscaling/v2`.
var HorizontalPodAutoscaler = Resource{"autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler"}

// IPAddress is the cluster-scoped kind IPAddress of `networking.k8s.io/v1`.
var IPAddress = Resource{"networking.k8s.io", "v1", "ipaddresses", "IPAddress"}

// Ingress is the namespaced kind Ingress of `networking.k8s.io/v1`.
var Ingress = Resource{"networking.k8s.io", "v1", "ingresses", "Ingress"}

// IngressClass is the cluster-scoped kind IngressClass of `networking.k8s.io/v1`.
var IngressClass = Resource{"networking.k8s.io", "v1", "ingressclasses", "IngressClass"}

// Job is the namespaced kind Job of `batch/v1`.
var Job = Resource{"batch", "v1", "jobs", "Job"}

// Lease is the namespaced kind Lease of `coordination.k8s.io/v1`.
var Lease = Resource{"coordination.k8s.io", "v1", "leases", "Lease"}

// LimitRange is the namespaced kind LimitRange of `v1`.
var LimitRange = Resource{"", "v1", "limitranges", "LimitRange"}

// LocalSubjectAccessReview is the namespaced kind LocalSubjectAccessReview of `authorization.k8s.io/v1`.
var LocalSubjectAccessReview = Resource{"authorization.k8s.io", "v1", "localsubjectaccessreviews", "LocalSubjectAccessReview"}

// MutatingAdmissionPolicy is the cluster-scoped kind MutatingAdmissionPolicy of `admissionregistration.k8s.io/v1`.
var MutatingAdmissionPolicy = Resource{"admissionregistration.k8s.io", "v1", "mutatingadmissionpolicies", "MutatingAdmissionPolicy"}

// MutatingAdmissionPolicyBinding is the cluster-scoped kind MutatingAdmissionPolicyBinding of `admissionregistration.k8s.io/v1`.
var MutatingAdmissionPolicyBinding = Resource{"admissionregistration.k8s.io", "v1", "mutatingadmissionpolicybindings", "MutatingAdmissionPolicyBinding"}

// MutatingWebhookConfiguration is the cluster-scoped kind MutatingWebhookConfiguration of `admissionregistration.k8s.io/v1`.
var MutatingWebhookConfiguration = Resource{"admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations", "MutatingWebhookConfiguration"}

// Namespace is the cluster-scoped kind Namespace of `v1`.
var Namespace = Resource{"", "v1", "namespaces", "Namespace"}

// NetworkPolicy is the namespaced kind NetworkPolicy of `networking.k8s.io/v1`.
var NetworkPolicy = Resource{"networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy"}

// Node is the cluster-scoped kind Node of `v1`.
var Node = Resource{"", "v1", "nodes", "Node"}

// PersistentVolume is the cluster-scoped kind PersistentVolume of `v1`.
var PersistentVolume = Resource{"", "v1", "persistentvolumes", "PersistentVolume"}

// PersistentVolumeClaim is the namespaced kind PersistentVolumeClaim of `v1`.
var PersistentVolumeClaim = Resource{"", "v1", "persistentvolumeclaims", "PersistentVolumeClaim"}

// Pod is the namespaced kind Pod of `v1`.
var Pod = Resource{"", "v1", "pods", "Pod"}

// PodDisruptionBudget is the namespaced kind PodDisruptionBudget of `policy/v1`.
var PodDisruptionBudget = Resource{"policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget"}

// PodTemplate is the namespaced kind PodTemplate of `v1`.
var PodTemplate = Resource{"", "v1", "podtemplates", "PodTemplate"}

// PriorityClass is the cluster-scoped kind PriorityClass of `scheduling.k8s.io/v1`.
var PriorityClass = Resource{"scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass"}

// PriorityLevelConfiguration is the cluster-scoped kind PriorityLevelConfiguration of `flowcontrol.apiserver.k8s.io/v1`.
var PriorityLevelConfiguration = Resource{"flowcontrol.apiserver.k8s.io", "v1", "prioritylevelconfigurations", "PriorityLevelConfiguration"}

// ReplicaSet is the namespaced kind ReplicaSet of `apps/v1`.
var ReplicaSet = Resource{"apps", "v1", "replicasets", "ReplicaSet"}

// ReplicationController is the namespaced kind ReplicationController of `v1`.
var ReplicationController = Resource{"", "v1", "replicationcontrollers", "ReplicationController"}

// ResourceClaim is the namespaced kind ResourceClaim of `resource.k8s.io/v1`.
var ResourceClaim = Resource{"resource.k8s.io", "v1", "resourceclaims", "ResourceClaim"}

// ResourceClaimTemplate is the namespaced kind ResourceClaimTemplate of `resource.k8s.io/v1`.
var ResourceClaimTemplate = Resource{"resource.k8s.io", "v1", "resourceclaimtemplates", "ResourceClaimTemplate"}

// ResourceQuota is the namespaced kind ResourceQuota of `v1`.
var ResourceQuota = Resource{"", "v1", "resourcequotas", "ResourceQuota"}

// ResourceSlice is the cluster-scoped kind ResourceSlice of `resource.k8s.io/v1`.
var ResourceSlice = Resource{"resource.k8s.io", "v1", "resourceslices", "ResourceSlice"}

// Role is the namespaced kind Role of `rbac.authorization.k8s.io/v1`.
var Role = Resource{"rbac.authorization.k8s.io", "v1", "roles", "Role"}

// RoleBinding is the namespaced kind RoleBinding of `rbac.authorization.k8s.io/v1`.
var RoleBinding = Resource{"rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding"}

// RuntimeClass is the cluster-scoped kind RuntimeClass of `node.k8s.io/v1`.
var RuntimeClass = Resource{"node.k8s.io", "v1", "runtimeclasses", "RuntimeClass"}

// Secret is the namespaced kind Secret of `v1`.
var Secret = Resource{"", "v1", "secrets", "Secret"}

// SelfSubjectAccessReview is the cluster-scoped kind SelfSubjectAccessReview of `authorization.k8s.io/v1`.
var SelfSubjectAccessReview = Resource{"authorization.k8s.io", "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview"}

// SelfSubjectReview is the cluster-scoped kind SelfSubjectReview of `authentication.k8s.io/v1`.
var SelfSubjectReview = Resource{"authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview"}

// SelfSubjectRulesReview is the cluster-scoped kind SelfSubjectRulesReview of `authorization.k8s.io/v1`.
var SelfSubjectRulesReview = Resource{"authorization.k8s.io", "v1", "selfsubjectrulesreviews", "SelfSubjectRulesReview"}

// Service is the namespaced kind Service of `v1`.
var Service = Resource{"", "v1", "services", "Service"}

// ServiceAccount is the namespaced kind ServiceAccount of `v1`.
var ServiceAccount = Resource{"", "v1", "serviceaccounts", "ServiceAccount"}

// ServiceCIDR is the cluster-scoped kind ServiceCIDR of `networking.k8s.io/v1`.
var ServiceCIDR = Resource{"networking.k8s.io", "v1", "servicecidrs", "ServiceCIDR"}

// StatefulSet is the namespaced kind StatefulSet of `apps/v1`.
var StatefulSet = Resource{"apps", "v1", "statefulsets", "StatefulSet"}

// StorageClass is the cluster-scoped kind StorageClass of `storage.k8s.io/v1`.
var StorageClass = Resource{"storage.k8s.io", "v1", "storageclasses", "StorageClass"}

// SubjectAccessReview is the cluster-scoped kind SubjectAccessReview of `authorization.k8s.io/v1`.
var SubjectAccessReview = Resource{"authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview"}

// TokenReview is the cluster-scoped kind TokenReview of `authentication.k8s.io/v1`.
var TokenReview = Resource{"authentication.k8s.io", "v1", "tokenreviews", "TokenReview"}

// ValidatingAdmissionPolicy is the cluster-scoped kind ValidatingAdmissionPolicy of `admissionregistration.k8s.io/v1`.
var ValidatingAdmissionPolicy = Resource{"admissionregistration.k8s.io", "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy"}

// ValidatingAdmissionPolicyBinding is the cluster-scoped kind ValidatingAdmissionPolicyBinding of `admissionregistration.k8s.io/v1`.
var ValidatingAdmissionPolicyBinding = Resource{"admissionregistration.k8s.io", "v1", "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding"}

// ValidatingWebhookConfiguration is the cluster-scoped kind ValidatingWebhookConfiguration of `admissionregistration.k8s.io/v1`.
var ValidatingWebhookConfiguration = Resource{"admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations", "ValidatingWebhookConfiguration"}

// VolumeAttachment is the cluster-scoped kind VolumeAttachment of `storage.k8s.io/v1`.
var VolumeAttachment = Resource{"storage.k8s.io", "v1", "volumeattachments", "VolumeAttachment"}

// VolumeAttributesClass is the cluster-scoped kind VolumeAttributesClass of `storage.k8s.io/v1`.
var VolumeAttributesClass = Resource{"storage.k8s.io", "v1", "volumeattributesclasses", "VolumeAttributesClass"}

// Built-in kinds: end.
