"""Keeps a Secret equal to a secret in Vault."""

import json
from base64 import b64encode
from datetime import timedelta

from configurator_sdk import Output, conditions, owners, request
from configurator_sdk.cluster import Cluster, Object, reconciler
from configurator_sdk.kubernetes import SECRET


@reconciler
def sync(source: Object, cluster: Cluster) -> Output:
    values = cluster.secret(f"apps/{source.spec['path']}")
    existing = cluster.get(SECRET, source.namespace, source.name)
    reason = "NotInVault" if values is None else "NameTaken" if existing and not owners.is_owned_by(existing, source) else "Synced"
    ready = conditions.for_object(source, cluster.input.context.now, "Ready", reason == "Synced", reason)
    output = Output().status({"conditions": [ready]}).again(timedelta(seconds=source.spec["refreshSeconds"]))
    if reason != "Synced":
        return output
    data = {key: b64encode((value if isinstance(value, str) else json.dumps(value)).encode()).decode() for key, value in values.items()}
    secret = {"metadata": {"ownerReferences": [owners.reference(source)]}, "data": data}
    return output.request(request("secret", SECRET.apply(source.namespace, source.name, secret, force=bool(existing))))
