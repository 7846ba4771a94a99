"""Gives every MyKind a Deployment, and a Service when the Deployment is ready."""

from configurator_sdk import Input, Output, desired_entry, desired_set, handler


@handler("root", description="Returns the objects of a MyKind.")
def root(input: Input) -> Output:
    metadata = {"namespace": input.metadata["namespace"], "name": input.metadata["name"]}
    labels = {"app": metadata["name"]}
    container = {"name": "app", "image": input.object["spec"]["image"]}
    deployment = {
        "apiVersion": "apps/v1",
        "kind": "Deployment",
        "metadata": metadata,
        "spec": {
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
        },
    }
    service = {
        "apiVersion": "v1",
        "kind": "Service",
        "metadata": metadata,
        "spec": {"selector": labels, "ports": [{"port": 80}]},
    }
    return Output().desired(
        desired_set(
            desired_entry("deployment", deployment),
            desired_entry("service", service, depends_on=["deployment"]),
        )
    )
