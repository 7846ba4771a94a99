"""Requests to the Kubernetes API, and objects as entries of a set. A `Resource` selects the kind of object. Each verb accepts only the
options that apply to it.

A namespace and a name identify an object. The namespace is empty for a cluster-scoped object. `subresource` is, for example, `status` or
`scale`.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from . import document, wire
from ._checks import checked, flag, texts
from ._options import PatchTypeOption, PropagationOption, constant
from ._selectors import Selector, field_text, label_text
from .wire import KubernetesVerb, ObjectKey, PatchType, PropagationPolicy

__all__ = ["ObjectKey", "PatchType", "PropagationPolicy", "Resource", "content"]


class Resource:
    """A kind of object and its location in the API.

    - `group`: empty for the core group.
    - `version`: such as `v1`.
    - `plural`: the name in the path, such as `configmaps`.
    - `kind`: the name in the object, such as `ConfigMap`.
    """

    __slots__ = ("group", "kind", "plural", "version")

    def __init__(self, group: str, version: str, plural: str, kind: str) -> None:
        self.group = group
        self.version = version
        self.plural = plural
        self.kind = kind

    @property
    def api_version(self) -> str:
        """Returns the `apiVersion` of an object: `group/version`, or only the version in the core group."""
        return f"{self.group}/{self.version}" if self.group else self.version

    def key(self, namespace: str, name: str) -> ObjectKey:
        """Identifies an object, so that `Output.wait` can wait until it changes."""
        return ObjectKey(self.group, self.version, self.plural, namespace, name)

    def get(
        self,
        namespace: str,
        name: str,
        *,
        subresource: str | None = None,
        cached: bool | None = None,
        follow: Sequence[str] | None = None,
        metadata_only: bool = False,
    ) -> wire.Operation:
        """Reads one object. `cached` allows or forbids a slightly stale answer. The default is `spec.cache.reads`.

        With `follow`, the object runs again only if these fields change, such as `.status.phase`. With `[]`, the read is not a dependency.
        `metadata_only` returns only `apiVersion`, `kind` and `metadata`.
        """
        return self._operation(KubernetesVerb.GET, namespace, name, subresource, cached=cached, **_read_options(follow, metadata_only))

    def list(
        self,
        namespace: str = "",
        *,
        labels: Selector | None = None,
        fields: str | Mapping[str, str] | None = None,
        subresource: str | None = None,
        cached: bool | None = None,
        follow: Sequence[str] | None = None,
        metadata_only: bool = False,
    ) -> wire.Operation:
        """Reads the objects of a namespace, or of the whole cluster, whose labels and fields match these selectors.

        A selector is a text such as `"team=blue"`, or a `dict` such as `{"team": "blue"}`. `labels` also takes `matchLabels` and
        `matchExpressions`. An empty selector selects all objects.
        """
        labels, fields = label_text(labels), field_text(fields)
        options = _read_options(follow, metadata_only)
        return self._operation(KubernetesVerb.LIST, namespace, "", subresource, labels=labels, fields=fields, cached=cached, **options)

    def patch(
        self,
        namespace: str,
        name: str,
        patch: Any,
        *,
        patch_type: PatchTypeOption | None = None,
        subresource: str | None = None,
        uid: str | None = None,
        resource_version: str | None = None,
    ) -> wire.Operation:
        """Patches an object. Uses a merge patch unless you set `patch_type`.

        If you set `uid` or `resource_version`, the stored object must match, or the request fails with a conflict.
        """
        return self._operation(
            KubernetesVerb.PATCH, namespace, name, subresource, uid, resource_version, body=document.text(patch), patch_type=patch_type
        )

    def delete(
        self,
        namespace: str,
        name: str,
        *,
        propagation: PropagationOption | None = None,
        subresource: str | None = None,
        uid: str | None = None,
        resource_version: str | None = None,
    ) -> wire.Operation:
        """Deletes an object. The request also succeeds if it is absent. `propagation` determines what happens to its dependents.

        If you set `uid` or `resource_version`, the stored object must match, or the request fails with a conflict.
        """
        return self._operation(KubernetesVerb.DELETE, namespace, name, subresource, uid, resource_version, propagation=propagation)

    def create(
        self,
        namespace: str,
        name: str,
        object: Any,
        *,
        must_not_exist: bool = False,
        subresource: str | None = None,
    ) -> wire.Operation:
        """Creates an object. If it already exists, the request succeeds and returns it. With `must_not_exist`, that is a conflict instead.
        """
        return self._operation(
            KubernetesVerb.CREATE, namespace, name, subresource, body=document.text(object), must_not_exist=must_not_exist
        )

    def replace(
        self,
        namespace: str,
        name: str,
        object: Any,
        *,
        subresource: str | None = None,
        uid: str | None = None,
        resource_version: str | None = None,
    ) -> wire.Operation:
        """Replaces an entire object. A custom resource needs its resource version, either in the object or in `resource_version`.

        If you set `uid` or `resource_version`, the stored object must match, or the request fails with a conflict.
        """
        return self._operation(KubernetesVerb.REPLACE, namespace, name, subresource, uid, resource_version, body=document.text(object))

    def apply(
        self,
        namespace: str,
        name: str,
        object: Any,
        *,
        force: bool = False,
        subresource: str | None = None,
        uid: str | None = None,
        resource_version: str | None = None,
    ) -> wire.Operation:
        """Performs a server-side apply. Takes ownership of the fields in `object`, and removes previously applied fields that it omits.

        A field that another manager owns is a conflict, unless you set `force`. If you set `uid` or `resource_version`, a stored object
        that does not match is also a conflict.
        """
        return self._operation(
            KubernetesVerb.APPLY, namespace, name, subresource, uid, resource_version, body=document.text(object), force=force
        )

    def _operation(
        self,
        verb: KubernetesVerb,
        namespace: str,
        name: str,
        subresource: str | None,
        uid: str | None = None,
        resource_version: str | None = None,
        *,
        body: str | None = None,
        labels: str | None = None,
        fields: str | None = None,
        patch_type: PatchTypeOption | None = None,
        propagation: PropagationOption | None = None,
        must_not_exist: bool = False,
        force: bool = False,
        cached: bool | None = None,
    ) -> wire.Operation:
        # Keywords would make this call several times slower.
        request = wire.KubernetesResourceRequest(
            self.group,
            self.version,
            self.plural,
            self.kind,
            namespace,
            name,
            verb,
            subresource,
            fields,
            labels,
            body,
            constant("patch_type", patch_type, PatchType),
            False if flag(must_not_exist, "must_not_exist") else None,
            flag(force, "force") or None,
            cached,
            constant("propagation", propagation, PropagationPolicy),
            None if uid is None and resource_version is None else wire.Precondition(uid, resource_version),
        )
        return wire.Operation_Kubernetes(request)


def _read_options(follow: Sequence[str] | None, metadata_only: bool) -> dict[str, Any]:
    """Encodes the options that the contract has no fields for. The body holds them, and a precondition marks the body."""
    options: dict[str, Any] = {} if follow is None else {"follow": checked(texts(follow), list[str], "follow")}
    if flag(metadata_only, "metadata_only"):
        options["metadataOnly"] = True
    return {"body": document.text(options), "uid": "configurator.dev/read-options"} if options else {}


def content(object: Any) -> wire.Content:
    """Returns the content for an entry of a desired set: this object, with `apiVersion`, `kind` and `metadata.name`."""
    if not isinstance(object, (dict, document.Json)):
        raise TypeError(f"the content of a member must be a dict, not {type(object).__name__}")
    return wire.Content_Kubernetes(document.text(object))


# Built-in kinds: begin. A test generates this list from the discovery of Kubernetes.

API_SERVICE = Resource("apiregistration.k8s.io", "v1", "apiservices", "APIService")
BINDING = Resource("", "v1", "bindings", "Binding")
CSI_DRIVER = Resource("storage.k8s.io", "v1", "csidrivers", "CSIDriver")
CSI_NODE = Resource("storage.k8s.io", "v1", "csinodes", "CSINode")
CSI_STORAGE_CAPACITY = Resource("storage.k8s.io", "v1", "csistoragecapacities", "CSIStorageCapacity")
CERTIFICATE_SIGNING_REQUEST = Resource("certificates.k8s.io", "v1", "certificatesigningrequests", "CertificateSigningRequest")
CLUSTER_ROLE = Resource("rbac.authorization.k8s.io", "v1", "clusterroles", "ClusterRole")
CLUSTER_ROLE_BINDING = Resource("rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding")
COMPONENT_STATUS = Resource("", "v1", "componentstatuses", "ComponentStatus")
CONFIG_MAP = Resource("", "v1", "configmaps", "ConfigMap")
CONTROLLER_REVISION = Resource("apps", "v1", "controllerrevisions", "ControllerRevision")
CRON_JOB = Resource("batch", "v1", "cronjobs", "CronJob")
CUSTOM_RESOURCE_DEFINITION = Resource("apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition")
DAEMON_SET = Resource("apps", "v1", "daemonsets", "DaemonSet")
DEPLOYMENT = Resource("apps", "v1", "deployments", "Deployment")
DEVICE_CLASS = Resource("resource.k8s.io", "v1", "deviceclasses", "DeviceClass")
ENDPOINT_SLICE = Resource("discovery.k8s.io", "v1", "endpointslices", "EndpointSlice")
ENDPOINTS = Resource("", "v1", "endpoints", "Endpoints")
EVENT = Resource("", "v1", "events", "Event")
FLOW_SCHEMA = Resource("flowcontrol.apiserver.k8s.io", "v1", "flowschemas", "FlowSchema")
HORIZONTAL_POD_AUTOSCALER = Resource("autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler")
IP_ADDRESS = Resource("networking.k8s.io", "v1", "ipaddresses", "IPAddress")
INGRESS = Resource("networking.k8s.io", "v1", "ingresses", "Ingress")
INGRESS_CLASS = Resource("networking.k8s.io", "v1", "ingressclasses", "IngressClass")
JOB = Resource("batch", "v1", "jobs", "Job")
LEASE = Resource("coordination.k8s.io", "v1", "leases", "Lease")
LIMIT_RANGE = Resource("", "v1", "limitranges", "LimitRange")
LOCAL_SUBJECT_ACCESS_REVIEW = Resource("authorization.k8s.io", "v1", "localsubjectaccessreviews", "LocalSubjectAccessReview")
MUTATING_ADMISSION_POLICY = Resource("admissionregistration.k8s.io", "v1", "mutatingadmissionpolicies", "MutatingAdmissionPolicy")
MUTATING_ADMISSION_POLICY_BINDING = Resource("admissionregistration.k8s.io", "v1", "mutatingadmissionpolicybindings", "MutatingAdmissionPolicyBinding")
MUTATING_WEBHOOK_CONFIGURATION = Resource("admissionregistration.k8s.io", "v1", "mutatingwebhookconfigurations", "MutatingWebhookConfiguration")
NAMESPACE = Resource("", "v1", "namespaces", "Namespace")
NETWORK_POLICY = Resource("networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy")
NODE = Resource("", "v1", "nodes", "Node")
PERSISTENT_VOLUME = Resource("", "v1", "persistentvolumes", "PersistentVolume")
PERSISTENT_VOLUME_CLAIM = Resource("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim")
POD = Resource("", "v1", "pods", "Pod")
POD_DISRUPTION_BUDGET = Resource("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget")
POD_TEMPLATE = Resource("", "v1", "podtemplates", "PodTemplate")
PRIORITY_CLASS = Resource("scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass")
PRIORITY_LEVEL_CONFIGURATION = Resource("flowcontrol.apiserver.k8s.io", "v1", "prioritylevelconfigurations", "PriorityLevelConfiguration")
REPLICA_SET = Resource("apps", "v1", "replicasets", "ReplicaSet")
REPLICATION_CONTROLLER = Resource("", "v1", "replicationcontrollers", "ReplicationController")
RESOURCE_CLAIM = Resource("resource.k8s.io", "v1", "resourceclaims", "ResourceClaim")
RESOURCE_CLAIM_TEMPLATE = Resource("resource.k8s.io", "v1", "resourceclaimtemplates", "ResourceClaimTemplate")
RESOURCE_QUOTA = Resource("", "v1", "resourcequotas", "ResourceQuota")
RESOURCE_SLICE = Resource("resource.k8s.io", "v1", "resourceslices", "ResourceSlice")
ROLE = Resource("rbac.authorization.k8s.io", "v1", "roles", "Role")
ROLE_BINDING = Resource("rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding")
RUNTIME_CLASS = Resource("node.k8s.io", "v1", "runtimeclasses", "RuntimeClass")
SECRET = Resource("", "v1", "secrets", "Secret")
SELF_SUBJECT_ACCESS_REVIEW = Resource("authorization.k8s.io", "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview")
SELF_SUBJECT_REVIEW = Resource("authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview")
SELF_SUBJECT_RULES_REVIEW = Resource("authorization.k8s.io", "v1", "selfsubjectrulesreviews", "SelfSubjectRulesReview")
SERVICE = Resource("", "v1", "services", "Service")
SERVICE_ACCOUNT = Resource("", "v1", "serviceaccounts", "ServiceAccount")
SERVICE_CIDR = Resource("networking.k8s.io", "v1", "servicecidrs", "ServiceCIDR")
STATEFUL_SET = Resource("apps", "v1", "statefulsets", "StatefulSet")
STORAGE_CLASS = Resource("storage.k8s.io", "v1", "storageclasses", "StorageClass")
SUBJECT_ACCESS_REVIEW = Resource("authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview")
TOKEN_REVIEW = Resource("authentication.k8s.io", "v1", "tokenreviews", "TokenReview")
VALIDATING_ADMISSION_POLICY = Resource("admissionregistration.k8s.io", "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy")
VALIDATING_ADMISSION_POLICY_BINDING = Resource("admissionregistration.k8s.io", "v1", "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding")
VALIDATING_WEBHOOK_CONFIGURATION = Resource("admissionregistration.k8s.io", "v1", "validatingwebhookconfigurations", "ValidatingWebhookConfiguration")
VOLUME_ATTACHMENT = Resource("storage.k8s.io", "v1", "volumeattachments", "VolumeAttachment")
VOLUME_ATTRIBUTES_CLASS = Resource("storage.k8s.io", "v1", "volumeattributesclasses", "VolumeAttributesClass")

# Built-in kinds: end.

# The same test generates these names.
__all__ += [
    "API_SERVICE",
    "BINDING",
    "CSI_DRIVER",
    "CSI_NODE",
    "CSI_STORAGE_CAPACITY",
    "CERTIFICATE_SIGNING_REQUEST",
    "CLUSTER_ROLE",
    "CLUSTER_ROLE_BINDING",
    "COMPONENT_STATUS",
    "CONFIG_MAP",
    "CONTROLLER_REVISION",
    "CRON_JOB",
    "CUSTOM_RESOURCE_DEFINITION",
    "DAEMON_SET",
    "DEPLOYMENT",
    "DEVICE_CLASS",
    "ENDPOINT_SLICE",
    "ENDPOINTS",
    "EVENT",
    "FLOW_SCHEMA",
    "HORIZONTAL_POD_AUTOSCALER",
    "IP_ADDRESS",
    "INGRESS",
    "INGRESS_CLASS",
    "JOB",
    "LEASE",
    "LIMIT_RANGE",
    "LOCAL_SUBJECT_ACCESS_REVIEW",
    "MUTATING_ADMISSION_POLICY",
    "MUTATING_ADMISSION_POLICY_BINDING",
    "MUTATING_WEBHOOK_CONFIGURATION",
    "NAMESPACE",
    "NETWORK_POLICY",
    "NODE",
    "PERSISTENT_VOLUME",
    "PERSISTENT_VOLUME_CLAIM",
    "POD",
    "POD_DISRUPTION_BUDGET",
    "POD_TEMPLATE",
    "PRIORITY_CLASS",
    "PRIORITY_LEVEL_CONFIGURATION",
    "REPLICA_SET",
    "REPLICATION_CONTROLLER",
    "RESOURCE_CLAIM",
    "RESOURCE_CLAIM_TEMPLATE",
    "RESOURCE_QUOTA",
    "RESOURCE_SLICE",
    "ROLE",
    "ROLE_BINDING",
    "RUNTIME_CLASS",
    "SECRET",
    "SELF_SUBJECT_ACCESS_REVIEW",
    "SELF_SUBJECT_REVIEW",
    "SELF_SUBJECT_RULES_REVIEW",
    "SERVICE",
    "SERVICE_ACCOUNT",
    "SERVICE_CIDR",
    "STATEFUL_SET",
    "STORAGE_CLASS",
    "SUBJECT_ACCESS_REVIEW",
    "TOKEN_REVIEW",
    "VALIDATING_ADMISSION_POLICY",
    "VALIDATING_ADMISSION_POLICY_BINDING",
    "VALIDATING_WEBHOOK_CONFIGURATION",
    "VOLUME_ATTACHMENT",
    "VOLUME_ATTRIBUTES_CLASS",
]
