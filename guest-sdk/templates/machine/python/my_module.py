"""Stages a MyKind, waits for its approval, and publishes it."""

from configurator_sdk import Input, Output, handler, request
from configurator_sdk.kubernetes import CONFIG_MAP


@handler("stage", description="Deploys the version to staging.")
def stage(input: Input) -> Output:
    return deploy(input, "staging")


@handler("approve", description="Waits for an approval.")
def approve(input: Input) -> Output:
    # The host calls this handler again when the signal arrives.
    if input.context.cause.kind == "signal":
        return Output()
    return Output().wait(signals=["approved"])


@handler("publish", description="Makes the version live.")
def publish(input: Input) -> Output:
    return deploy(input, "live")


def deploy(input: Input, environment: str) -> Output:
    """Writes the version to the ConfigMap of an environment."""
    namespace = input.metadata["namespace"]
    name = f"{input.metadata['name']}-{environment}"
    body = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"namespace": namespace, "name": name},
        "data": {"version": input.object["spec"]["version"]},
    }
    return Output(request("deploy", CONFIG_MAP.apply(namespace, name, body)))
