"""Owner references. Kubernetes deletes an object with its owner, which must be cluster-scoped or in the same namespace."""

from collections.abc import Mapping
from typing import Any

from ._typed import typed
from .errors import HandlerError
from .objects import Object

__all__ = ["is_owned_by", "reference"]


def reference(owner: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the item of `metadata.ownerReferences` that makes `owner` the controller of an object.

    It omits `blockOwnerDeletion`, which needs a further permission on some clusters. Raises a fatal `HandlerError` if the owner lacks its
    API version, kind, name or uid.
    """
    whole = Object(owner)
    fields = {"apiVersion": whole.get("apiVersion"), "kind": whole.get("kind"), "metadata.name": whole.name, "metadata.uid": whole.uid}
    for path, value in fields.items():
        if not value:
            raise HandlerError(f"the owner has no `{path}`; pass the whole object", fatal=True)
    return {path.removeprefix("metadata."): value for path, value in fields.items()} | {"controller": True}


@typed
def is_owned_by(object: Mapping[str, Any] | None, owner: Mapping[str, Any]) -> bool:
    """Returns whether an owner reference of the object has the uid of `owner`."""
    return any(one.get("uid") == Object(owner).uid for one in Object(object or {}).metadata.get("ownerReferences") or ())
