"""The straight-line handlers of ../src/template.rs and ../src/set.rs in Python."""

from configurator_sdk import HandlerError, Output, request
from configurator_sdk.cluster import Cluster, Object, desired, reconciler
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


@reconciler
def app(app: Object, cluster: Cluster) -> Output:
    spec = app["spec"]
    template = cluster.get(CONFIG_MAP, app.namespace, spec["template"])
    if template is None:
        raise HandlerError(f"the template {spec['template']} does not exist")
    text = template["data"]["text"].replace("{value}", spec["value"])
    metadata = {"name": app.name}
    service = {"clusterIP": "None", "ports": [{"name": "http", "port": 80}]}
    return desired(
        config={"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"text": text}},
        service={"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": service},
        account={"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
    )
