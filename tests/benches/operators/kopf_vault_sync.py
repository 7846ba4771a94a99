"""`examples/vault-sync` with kopf. It holds the Vault token itself."""

import json
import os
from base64 import b64encode
from datetime import UTC, datetime

import kopf
import requests
from kubernetes import client


@kopf.index("v1", "secrets")
def owned(namespace, name, body, meta, **_):
    return {(namespace, name): (body.get("data"), [one["uid"] for one in meta.get("ownerReferences", [])])}


@kopf.daemon("vaultsecrets")
def sync(namespace, name, uid, spec, status, patch, owned, **_):
    url = f"{os.environ['VAULT_ADDR']}/v1/kv/data/teams/{namespace}/{spec['path']}"
    response = requests.get(url, headers={"X-Vault-Token": os.environ["VAULT_TOKEN"]}, timeout=10)
    [(existing, owners)] = owned.get((namespace, name), [(None, [uid])])
    reason = "NotInVault" if response.status_code == 404 else "Synced" if uid in owners else "NameTaken"
    if reason == "Synced":
        values = response.json()["data"]["data"]
        data = {key: b64encode((value if isinstance(value, str) else json.dumps(value)).encode()).decode() for key, value in values.items()}
        kopf.adopt(secret := {"metadata": {"name": name}, "data": data})
        if existing is None:
            client.CoreV1Api().create_namespaced_secret(namespace, secret)
        elif existing != data:
            client.CoreV1Api().replace_namespaced_secret(name, namespace, secret)
    if [one["reason"] for one in status.get("conditions", [])] != [reason]:
        now = datetime.now(UTC).isoformat()
        patch.status["conditions"] = [{"type": "Ready", "status": str(reason == "Synced"), "reason": reason, "lastTransitionTime": now}]
    raise kopf.TemporaryError("refresh", delay=spec["refreshSeconds"])
