"""`examples/accounts` with kopf. It holds the API's token itself, and keeps the password only in the Secret."""

import os
from base64 import b64decode
from secrets import token_urlsafe

import kopf
import requests
from kubernetes import client


def call(method, name, **body):
    headers = {"Authorization": f"Bearer {os.environ['USERS_TOKEN']}"}
    response = requests.request(method, f"{os.environ['USERS_URL']}/{name}", json=body or None, headers=headers, timeout=10)
    if response.status_code != 404:
        response.raise_for_status()
    return response


@kopf.on.create("accounts")
@kopf.on.update("accounts")
def reconcile(namespace, name, spec, patch, **_):
    if (response := call("GET", name)).status_code == 404:
        kopf.adopt(secret := {"metadata": {"name": f"{name}-password"}, "stringData": {"password": token_urlsafe()}})
        try:
            stored = client.CoreV1Api().create_namespaced_secret(namespace, secret)
        except client.ApiException:
            stored = client.CoreV1Api().read_namespaced_secret(f"{name}-password", namespace)
        response = call("POST", name, role=spec["role"], password=b64decode(stored.data["password"]).decode())
    elif response.json()["role"] != spec["role"]:
        response = call("PATCH", name, role=spec["role"])
    patch.status["id"] = response.json()["id"]


@kopf.on.delete("accounts")
def cleanup(name, **_):
    call("DELETE", name)
