"""Copies a Secret into the namespaces that its annotation selects."""

from configurator_sdk import EventType, Output, request
from configurator_sdk.cluster import Cluster, Object, reconciler
from configurator_sdk.kubernetes import NAMESPACE, SECRET

TARGETS, SOURCE = "example.com/replicate-to", "example.com/replicated-from"


@reconciler
def replicate(secret: Object, cluster: Cluster) -> Output:
    selector = None if "deletionTimestamp" in secret.metadata else secret.annotations.get(TARGETS)
    targets = {one.name for one in cluster.list(NAMESPACE, labels=selector, fields="status.phase=Active")} if selector else set()
    existing = {one.namespace: one for one in cluster.list(SECRET, fields=f"metadata.name={secret.name}")}
    copies = {namespace for namespace, one in existing.items() if one.labels.get(SOURCE) == secret.namespace}
    copy = {"metadata": {"labels": {SOURCE: secret.namespace}}, "type": secret["type"], "data": secret.get("data", {})}
    output = Output().parallel()
    for namespace in sorted((targets | copies) - {secret.namespace}):
        if namespace not in targets:
            output.request(request(namespace, SECRET.delete(namespace, secret.name, uid=existing[namespace].uid)))
        elif namespace in copies or namespace not in existing:
            output.request(request(namespace, SECRET.apply(namespace, secret.name, copy, force=namespace in copies)))
        else:
            output.event("NameTaken", f"{namespace} has its own Secret of this name", type=EventType.WARNING)
    return output
