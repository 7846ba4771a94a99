"""The request behind `Cluster.patch`."""

import re
from collections.abc import Mapping
from typing import Any

from . import document, wire
from ._options import PatchTypeOption
from .kubernetes import Resource
from .objects import Object
from .requests import request

Kinds = dict[tuple[str, str], Resource]
"""The kinds that a handler has read, by their `apiVersion` and `kind`."""


def request_for(target: Mapping[str, Any], patch: Any, patch_type: PatchTypeOption | None, kinds: Kinds) -> wire.ResourceRequest:
    """Returns the request that patches an object."""
    read = Object(target if isinstance(target, Mapping) else {})
    if not (read.get("apiVersion") and read.get("kind") and read.name):
        raise TypeError("object must be an object that the handler has read")
    fields = document.value(patch) if isinstance(patch, document.Json) else patch
    if not isinstance(fields, (dict, list)):
        raise TypeError(f"patch must be a dict, or a list of operations, not {type(patch).__name__}")
    if "status" in fields:
        raise ValueError('the server would ignore the status in a patch; return status(…), or patch with subresource="status" in a request')
    kind = kinds.get((read["apiVersion"], read["kind"])) or _regular(read["apiVersion"], read["kind"])
    # The handler has decided by this version, so the patch must not overwrite a later one.
    version = read.metadata.get("resourceVersion")
    label = "/".join(filter(None, (f"{kind.plural}.{kind.group}".rstrip("."), read.namespace, read.name)))
    operation = kind.patch(read.namespace, read.name, patch, patch_type=patch_type, uid=read.uid or None, resource_version=version)
    # With this prefix, the server refuses an unknown field.
    return request(f"patch#{label}", operation)


def _regular(api_version: str, kind: str) -> Resource:
    """Returns a kind with the plural that `spec.patches` assumes."""
    group, _, version = api_version.rpartition("/")
    word = kind.lower()
    stem = re.sub(r"([^aeiou])y$", r"\1ie", re.sub(r"(s|x|z|ch|sh)$", r"\1e", word))
    return Resource(group, version, word if word == "endpoints" else f"{stem}s", kind)
