"""Requests to the Kubernetes API, and objects as entries of a set. A `Resource` selects the kind of object. Each verb accepts only the
options that apply to it.

A namespace and a name identify an object. The namespace is empty for a cluster-scoped object. `subresource` is, for example, `status` or
`scale`.
"""

from typing import Any

from . import document, wire
from .wire import KubernetesVerb, ObjectKey, PatchType, PropagationPolicy

__all__ = [
    "CONFIG_MAP",
    "CRON_JOB",
    "DAEMON_SET",
    "DEPLOYMENT",
    "JOB",
    "NAMESPACE",
    "NODE",
    "POD",
    "REPLICA_SET",
    "SECRET",
    "SERVICE",
    "STATEFUL_SET",
    "ObjectKey",
    "PatchType",
    "PropagationPolicy",
    "Resource",
    "content",
]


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

    def get(self, namespace: str, name: str, *, subresource: str | None = None, cached: bool = False) -> wire.Operation:
        """Reads one object. With `cached` the host may answer from its watch cache, which can be slightly stale."""
        request = self._request(KubernetesVerb.GET, namespace, name)
        request.subresource = subresource
        request.cached = cached or None
        return wire.Operation_Kubernetes(request)

    def list(
        self,
        namespace: str = "",
        *,
        labels: str | None = None,
        fields: str | None = None,
        subresource: str | None = None,
        cached: bool = False,
    ) -> wire.Operation:
        """Reads the objects of a namespace, or of the whole cluster, whose labels and fields match these selectors."""
        request = self._request(KubernetesVerb.LIST, namespace, "")
        request.label_selector = labels
        request.field_selector = fields
        request.subresource = subresource
        request.cached = cached or None
        return wire.Operation_Kubernetes(request)

    def patch(
        self,
        namespace: str,
        name: str,
        patch: Any,
        *,
        patch_type: PatchType | None = None,
        subresource: str | None = None,
        uid: str | None = None,
        resource_version: str | None = None,
    ) -> wire.Operation:
        """Patches an object. Uses a merge patch unless you set `patch_type`.

        If you set `uid` or `resource_version`, the stored object must match, or the request fails with a conflict.
        """
        request = self._request(KubernetesVerb.PATCH, namespace, name)
        request.resource_body = document.text(patch)
        request.patch_type = patch_type
        request.subresource = subresource
        request.precondition = _precondition(uid, resource_version)
        return wire.Operation_Kubernetes(request)

    def delete(
        self,
        namespace: str,
        name: str,
        *,
        propagation: PropagationPolicy | None = None,
        subresource: str | None = None,
        uid: str | None = None,
        resource_version: str | None = None,
    ) -> wire.Operation:
        """Deletes an object. The request also succeeds if it is absent. `propagation` determines what happens to its dependents.

        If you set `uid` or `resource_version`, the stored object must match, or the request fails with a conflict.
        """
        request = self._request(KubernetesVerb.DELETE, namespace, name)
        request.propagation_policy = propagation
        request.subresource = subresource
        request.precondition = _precondition(uid, resource_version)
        return wire.Operation_Kubernetes(request)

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
        request = self._request(KubernetesVerb.CREATE, namespace, name)
        request.resource_body = document.text(object)
        request.precheck_exist = False if must_not_exist else None
        request.subresource = subresource
        return wire.Operation_Kubernetes(request)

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
        request = self._request(KubernetesVerb.REPLACE, namespace, name)
        request.resource_body = document.text(object)
        request.subresource = subresource
        request.precondition = _precondition(uid, resource_version)
        return wire.Operation_Kubernetes(request)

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
        request = self._request(KubernetesVerb.APPLY, namespace, name)
        request.resource_body = document.text(object)
        request.force = force or None
        request.subresource = subresource
        request.precondition = _precondition(uid, resource_version)
        return wire.Operation_Kubernetes(request)

    def _request(self, verb: KubernetesVerb, namespace: str, name: str) -> wire.KubernetesResourceRequest:
        return wire.KubernetesResourceRequest(
            self.group,
            self.version,
            self.plural,
            self.kind,
            namespace,
            name,
            verb,
            None,
            None,
            None,
            None,
            None,
            None,
            None,
            None,
            None,
            None,
        )


def content(object: Any) -> wire.Content:
    """Returns the content for an entry of a desired set: this object, with `apiVersion`, `kind` and `metadata.name`."""
    return wire.Content_Kubernetes(document.text(object))


def _precondition(uid: str | None, resource_version: str | None) -> wire.Precondition | None:
    if uid is None and resource_version is None:
        return None
    return wire.Precondition(uid, resource_version)


POD = Resource("", "v1", "pods", "Pod")
NODE = Resource("", "v1", "nodes", "Node")
NAMESPACE = Resource("", "v1", "namespaces", "Namespace")
CONFIG_MAP = Resource("", "v1", "configmaps", "ConfigMap")
SECRET = Resource("", "v1", "secrets", "Secret")
SERVICE = Resource("", "v1", "services", "Service")
DEPLOYMENT = Resource("apps", "v1", "deployments", "Deployment")
REPLICA_SET = Resource("apps", "v1", "replicasets", "ReplicaSet")
STATEFUL_SET = Resource("apps", "v1", "statefulsets", "StatefulSet")
DAEMON_SET = Resource("apps", "v1", "daemonsets", "DaemonSet")
JOB = Resource("batch", "v1", "jobs", "Job")
CRON_JOB = Resource("batch", "v1", "cronjobs", "CronJob")
