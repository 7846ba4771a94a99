"""Labels Pods with the zone of their Node, in batches."""

from configurator_sdk import Accepts, Input, ObjectRef, Output, handler, request
from configurator_sdk.kubernetes import NODE, POD


@handler("read-nodes", accepts=Accepts.BATCH, description="Reads each Node once.")
def read_nodes(input: Input) -> Output:
    names = sorted({pod.object["spec"]["nodeName"] for pod in input.objects})
    return Output(*(request(name, NODE.get("", name), group_by="nodes") for name in names))


@handler("label-pods", accepts=Accepts.BATCH, description="Labels each Pod.")
def label_pods(input: Input) -> Output:
    zones = {
        result.name: node["metadata"].get("labels", {}).get("topology.kubernetes.io/zone")
        for result in input.group("nodes")
        if (node := result.found)
    }
    output = Output()
    for pod in input.objects:
        if zone := zones.get(pod.object["spec"]["nodeName"]):
            namespace, name = pod.metadata["namespace"], pod.metadata["name"]
            patch = POD.patch(namespace, name, {"metadata": {"labels": {"example.org/zone": zone}}})
            # With `of`, a failure affects only this Pod.
            output.request(request(f"{namespace}/{name}", patch, of=ObjectRef(namespace, name)))
    return output
