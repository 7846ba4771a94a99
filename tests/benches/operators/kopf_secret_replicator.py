"""`examples/secret-replicator` with kopf. It supports only selectors of the form `a=b,c=d`, and does not repair copies at once."""

import kopf
from kubernetes import client

TARGETS, SOURCE = "example.com/replicate-to", "example.com/replicated-from"


@kopf.index("v1", "namespaces", field="status.phase", value="Active")
def namespaces(name, labels, **_):
    return {name: {f"{key}={value}" for key, value in labels.items()}}


@kopf.index("v1", "secrets")
def secrets(namespace, name, body, labels, annotations, **_):
    return {(namespace, name): ({"type": body["type"], "data": body.get("data")}, labels.get(SOURCE), annotations.get(TARGETS, ""))}


@kopf.on.event("v1", "namespaces")
@kopf.on.event("v1", "secrets", when=lambda namespace, **_: namespace == "shared")
def replicate(namespaces, secrets, **_):
    api, known = client.CoreV1Api(), {key: value for key, [value] in secrets.items()}
    wanted = {
        (target, name): content
        for (namespace, name), (content, _, selector) in known.items()
        for target, [labels] in namespaces.items()
        if namespace == "shared" and labels >= set(selector.split(","))
    }
    for (namespace, name), content in wanted.items():
        copy = {"metadata": {"name": name, "labels": {SOURCE: "shared"}}, **content}
        if (existing := known.get((namespace, name))) is None:
            api.create_namespaced_secret(namespace, copy)
        elif existing[1] and existing[0] != content:
            api.replace_namespaced_secret(name, namespace, copy)
    for (namespace, name), (_, source, _) in known.items():
        if source and (namespace, name) not in wanted:
            api.delete_namespaced_secret(name, namespace)
