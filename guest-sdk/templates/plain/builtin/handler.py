"""Gives each Namespace that has a ConfigMap `team` a greeting for its owner."""

from configurator_sdk.cluster import Cluster, Object, Output, desired, kubernetes, reconciler


@reconciler
def reconcile(namespace: Object, cluster: Cluster) -> Output:
    team = cluster.get(kubernetes.CONFIG_MAP, namespace.name, "team")
    if team is None:
        return desired(allow_empty=True)
    data = {"greeting": f"hello, {team['data']['owner']}"}
    return desired(hello={"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "hello"}, "data": data})
