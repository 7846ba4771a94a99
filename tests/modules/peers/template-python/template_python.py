"""The straight-line handler of ../src/template.rs in Python."""

from configurator_sdk import HandlerError, Output, request
from configurator_sdk.cluster import Cluster, Object, reconciler
from configurator_sdk.kubernetes import CONFIG_MAP


@reconciler
def reconcile(source: Object, cluster: Cluster) -> Output:
    text, name = "", source["data"]["template"]
    while name:
        template = cluster.get(CONFIG_MAP, source.namespace, name)
        if template is None:
            raise HandlerError(f"the template {name} does not exist")
        text += template["data"]["text"]
        name = template["data"].get("template")
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": source.name, "uid": source.uid, "controller": True}
    output = {
        "metadata": {"labels": {"role": "output"}, "ownerReferences": [owner]},
        "data": {"text": text.replace("{value}", source["data"]["value"])},
    }
    return Output(request("output", CONFIG_MAP.apply(source.namespace, f"{source.name}-output", output, force=True)))
