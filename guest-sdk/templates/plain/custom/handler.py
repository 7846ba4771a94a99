"""Runs the image of each MyKind in a Deployment."""

from configurator_sdk.cluster import Cluster, Object, Output, desired, reconciler


@reconciler
def reconcile(myobject: Object, cluster: Cluster) -> Output:
    labels = {"app": myobject.name}
    container = {"name": "main", "image": myobject.spec["image"]}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    return desired(
        deployment={
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": {"name": myobject.name},
            "spec": {"selector": {"matchLabels": labels}, "template": template},
        }
    )
