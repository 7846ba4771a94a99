"""The stored summary of a Deployment."""

from typing import Any

from configurator_sdk import document

from .deployment import required

__all__ = ["summary"]

PREFIX = "config.configurator.dev/"
"""The key prefix of annotations that hold configuration."""


def summary(deployment: Any, *layers: dict[str, str] | None) -> str:
    """Builds the value of a Deployment's entry, with the configuration in these annotations. The same input gives the same text."""
    spec = required(deployment, "spec")
    pod = required(required(spec, "template"), "spec")
    config = {}
    for annotations in layers:
        for key, value in (annotations or {}).items():
            if key.startswith(PREFIX):
                config[key.removeprefix(PREFIX)] = value
    replicas = spec.get("replicas")
    account = pod.get("serviceAccountName")
    return document.text(
        {
            "replicas": 1 if replicas is None else replicas,
            "serviceAccount": "default" if account is None else account,
            "containers": [_container(one) for one in pod.get("containers", ())],
            "config": dict(sorted(config.items())),
        }
    )


def _container(container: Any) -> dict[str, Any]:
    """Keeps only the names of environment variables, because values may be secrets."""
    return {
        "name": required(container, "name"),
        "image": container.get("image") or "",
        "ports": [required(port, "containerPort") for port in container.get("ports") or ()],
        "env": [required(variable, "name") for variable in container.get("env") or ()],
    }
