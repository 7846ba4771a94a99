"""Copies a secret from Vault, AWS, Google or Azure into the namespace that asks for it. The host logs in as that namespace."""

import json
from base64 import b64encode
from typing import Any
from urllib.parse import quote

from configurator_sdk import HandlerError, Output, http
from configurator_sdk.cluster import Cluster, Object, desired, reconciler
from configurator_sdk.results import HttpResponse

# The values of a Secret, in base64.
Data = dict[str, str]


@reconciler
def reconcile(source: Object, cluster: Cluster) -> Output:
    fetch = {"vault": from_vault, "aws": from_aws, "google": from_google, "azure": from_azure}[source.spec["provider"]]
    data = fetch(cluster, source.spec["path"], source.spec.get("key", "value"))
    if not data:
        raise HandlerError(f"{source.spec['path']} has no value, so the Secret keeps its data")
    return desired(secret={"apiVersion": "v1", "kind": "Secret", "metadata": {"name": source.name}, "data": data})


def from_vault(cluster: Cluster, path: str, key: str) -> Data:
    """Each field of the secret becomes a key."""
    fields = body_of(cluster.fetch(f"endpoint://vault/{quote(path)}"), path)["data"]["data"]
    return {name: encoded(value) for name, value in fields.items() if value is not None}


def from_aws(cluster: Cluster, path: str, key: str) -> Data:
    headers = {"content-type": "application/x-amz-json-1.1", "x-amz-target": "secretsmanager.GetSecretValue"}
    query = http.post("endpoint://aws/", headers=headers, body=json.dumps({"SecretId": path}), writes=False)
    secret = body_of(cluster.send("get", query).response, path)
    return {key: secret["SecretBinary"] if "SecretBinary" in secret else encoded(secret["SecretString"])}


def from_google(cluster: Cluster, path: str, key: str) -> Data:
    project, _, name = path.partition("/")
    response = cluster.fetch(f"endpoint://google/{quote(project)}/secrets/{quote(name, safe='')}/versions/latest:access")
    value = body_of(response, path)["payload"].get("data")
    return {key: value} if value else {}


def from_azure(cluster: Cluster, path: str, key: str) -> Data:
    response = cluster.fetch(f"endpoint://azure/{quote(path, safe='')}?api-version=7.4")
    value = body_of(response, path).get("value")
    return {key: encoded(value)} if isinstance(value, str) else {}


def body_of(response: HttpResponse, path: str) -> Any:
    """After an error, the Secret keeps its data."""
    if response.status != 200:
        raise HandlerError(f"the provider responded with {response.status}; check that {path} exists, and that this namespace may read it")
    return response.json()


def encoded(value: Any) -> str:
    return b64encode((value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)).encode()).decode()
