"""The controllers of tests/modules/peers in kopf, for `cargo xtask bench peers`.

They read from indexes, and write only what differs. Event handlers store no progress in the objects.
The template controller reacts only to its inputs.
"""

import hashlib
import os
from dataclasses import dataclass
from typing import Any

import kopf
import kubernetes

ANNOTATION = "example.com/config-digest"
CONCURRENCY = int(os.environ["CONCURRENCY"])

Key = tuple[str, str]
Data = dict[str, str]

configuration = kubernetes.client.Configuration()
kubernetes.config.load_kube_config(client_configuration=configuration)
configuration.connection_pool_maxsize = CONCURRENCY
client = kubernetes.client.ApiClient(configuration)


@kopf.on.login()
def login(**arguments: Any) -> kopf.ConnectionInfo | None:
    return kopf.login_with_kubeconfig(**arguments)


@kopf.on.startup()
def configure(settings: kopf.OperatorSettings, **_: Any) -> None:
    settings.execution.max_workers = CONCURRENCY


@kopf.index("configmaps")
async def configs(namespace: str, name: str, body: kopf.Body, **_: Any) -> dict[Key, Data]:
    return {(namespace, name): dict(body.get("data", {}))}


def data_of(configs: kopf.Index[Key, Data], namespace: str, name: str) -> Data:
    return next(iter(configs.get((namespace, name), [])), {})


def render(type: str | None, namespace: str, name: str, uid: str, body: kopf.Body, configs: kopf.Index[Key, Data], **_: Any) -> None:
    template = data_of(configs, namespace, body["data"]["template"])
    data = {"text": template["text"].replace("{value}", body["data"]["value"])}
    output = f"{name}-output"
    if type == "DELETED" or data_of(configs, namespace, output) == data:
        return
    owner = {"apiVersion": "v1", "kind": "ConfigMap", "name": name, "uid": uid, "controller": True}
    metadata = {"name": output, "labels": {"role": "output"}, "ownerReferences": [owner]}
    kubernetes.client.CoreV1Api(client).patch_namespaced_config_map(
        output,
        namespace,
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data},
        field_manager="kopf",
        force=True,
        _content_type="application/apply-patch+yaml",
    )


@dataclass
class Deployment:
    namespace: str
    name: str
    mounts: list[str]
    digest: str | None

    @classmethod
    def of(cls, body: kopf.Body) -> "Deployment":
        template = body["spec"]["template"]
        mounts = [volume["configMap"]["name"] for volume in template["spec"].get("volumes", []) if "configMap" in volume]
        digest = template["metadata"].get("annotations", {}).get(ANNOTATION)
        return cls(body["metadata"]["namespace"], body["metadata"]["name"], mounts, digest)

    def reload(self, configs: kopf.Index[Key, Data]) -> None:
        lines = (f"{key}={value}\n" for name in self.mounts for key, value in sorted(data_of(configs, self.namespace, name).items()))
        digest = hashlib.sha256("".join(lines).encode()).hexdigest()
        if digest != self.digest:
            patch = {"spec": {"template": {"metadata": {"annotations": {ANNOTATION: digest}}}}}
            kubernetes.client.AppsV1Api(client).patch_namespaced_deployment(
                self.name, self.namespace, patch, _content_type="application/merge-patch+json"
            )


async def users(body: kopf.Body, **_: Any) -> dict[Key, Deployment]:
    deployment = Deployment.of(body)
    return {(deployment.namespace, name): deployment for name in deployment.mounts}


def on_deployment(type: str | None, body: kopf.Body, configs: kopf.Index[Key, Data], **_: Any) -> None:
    if type != "DELETED":
        Deployment.of(body).reload(configs)


def on_config(namespace: str, name: str, users: kopf.Index[Key, Deployment], configs: kopf.Index[Key, Data], **_: Any) -> None:
    for deployment in list(users.get((namespace, name), [])):
        deployment.reload(configs)


if os.environ["WORKLOAD"] == "template":
    kopf.on.event("configmaps", labels={"role": "input"})(render)
else:
    kopf.index("apps", "deployments")(users)
    kopf.on.event("apps", "deployments")(on_deployment)
    # Events of the first listing have no type, and on_deployment covers them.
    kopf.on.event("configmaps", when=lambda type, **_: type is not None)(on_config)
