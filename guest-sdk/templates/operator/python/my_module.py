"""Gives every App a Deployment, and publishes its image in the config store."""

from typing import Any

from configurator_sdk import Output, conditions, request
from configurator_sdk.cluster import Cluster, Object, desired, reconciler
from configurator_sdk.configstore import Basic


@reconciler
def reconcile(app: Object, cluster: Cluster) -> Output:
    """Returns what should exist for an App, and its status."""
    is_available = conditions.is_true(cluster.member("deployment"), "Available")
    available = conditions.for_object(app, cluster.input.context.now, "Available", is_available, "Running" if is_available else "Waiting")
    publish = request("publish", key(app).put(app.spec["image"]))
    return desired(deployment=deployment(app)).request(publish).status({"conditions": [available]})


@reconciler
def cleanup(app: Object, cluster: Cluster) -> Output:
    """Removes what is outside the desired set. The host deletes the Deployment."""
    return Output(request("unpublish", key(app).delete()))


def key(app: Object) -> Basic:
    return Basic(f"apps.{app.namespace}.{app.name}")


def deployment(app: Object) -> dict[str, Any]:
    labels = {"app": app.name}
    return {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": {"name": app.name},
        "spec": {
            "replicas": app.spec["replicas"],
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "app", "image": app.spec["image"]}]}},
        },
    }
