"""`examples/reloader` with kopf. It misses changes while it is stopped."""

import hashlib
import json

import kopf
from kubernetes import client

digests = {}


@kopf.index("deployments.apps", labels={"example.com/reload": "true"})
def users(namespace, name, spec, **_):
    pod = spec["template"]["spec"]
    containers, volumes = pod.get("initContainers", []) + pod["containers"], pod.get("volumes", [])
    sources = volumes + [source for one in volumes for source in one.get("projected", {}).get("sources", [])]
    sources += [source.get("valueFrom", source) for one in containers for source in one.get("env", []) + one.get("envFrom", [])]
    fields = {kind + suffix: f"{kind.lower()}s" for kind in ("configMap", "secret") for suffix in ("", "Ref", "KeyRef")}
    used = [(fields[field], one) for source in sources for field, one in source.items() if field in fields]
    return {(plural, namespace, one.get("name") or one["secretName"]): name for plural, one in used}


@kopf.on.event("v1", "configmaps")
@kopf.on.event("v1", "secrets")
def reload(type, resource, namespace, name, uid, body, users, **_):
    key = (resource.plural, namespace, name)
    digest = hashlib.sha256(json.dumps([uid, body.get("data"), body.get("binaryData")]).encode()).hexdigest()
    if type in ("ADDED", "MODIFIED") and digests.get(key) != digest:
        template = {"metadata": {"annotations": {"example.com/config-digest": digest}}}
        for deployment in users.get(key, []):
            client.AppsV1Api().patch_namespaced_deployment(deployment, namespace, {"spec": {"template": template}})
    digests[key] = digest
