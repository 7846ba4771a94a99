"""Gives every Namespace a ConfigMap that greets its owner."""

from configurator_sdk import Output
from configurator_sdk.cluster import Cluster, Object, desired, reconciler
from configurator_sdk.kubernetes import CONFIG_MAP


@reconciler
def reconcile(namespace: Object, cluster: Cluster) -> Output:
    """Returns the objects that should exist for a Namespace."""
    team = cluster.get(CONFIG_MAP, namespace.name, "team") or Object()
    owner = team.get("data", {}).get("owner", namespace.name)
    hello = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "hello"},
        "data": {"greeting": f"hello, {owner}"},
    }
    return desired(hello=hello)
