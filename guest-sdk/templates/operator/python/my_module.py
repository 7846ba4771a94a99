"""Gives every MyKind a Deployment, and publishes its image in a ConfigMap of the namespace `default`."""

from typing import Any

from configurator_sdk import Output, conditions, request
from configurator_sdk.cluster import Cluster, Object, desired, reconciler
from configurator_sdk.kubernetes import CONFIG_MAP


@reconciler
def reconcile(myobject: Object, cluster: Cluster) -> Output:
    """Returns what should exist for a MyKind, and its status."""
    is_available = conditions.is_true(cluster.member("deployment"), "Available")
    available = conditions.for_object(myobject, cluster.input.context.now, "Available", is_available, "Running" if is_available else "Waiting")
    publish = request("publish", CONFIG_MAP.apply("default", entry_name(myobject), {"data": {"image": myobject.spec["image"]}}))
    return desired(deployment=deployment(myobject)).request(publish).status({"conditions": [available]})


@reconciler
def cleanup(myobject: Object, cluster: Cluster) -> Output:
    """Removes what is outside the desired set. The host deletes the Deployment."""
    return Output(request("unpublish", CONFIG_MAP.delete("default", entry_name(myobject))))


def entry_name(myobject: Object) -> str:
    return f"mykinds.{myobject.namespace}.{myobject.name}"


def deployment(myobject: Object) -> dict[str, Any]:
    labels = {"app": myobject.name}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": myobject.name},
        "spec": {
            "replicas": myobject.spec["replicas"],
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": myobject.spec["image"]}]}},
        },
    }
