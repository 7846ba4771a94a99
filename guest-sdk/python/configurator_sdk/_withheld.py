"""Recognizes the documents that the host has reduced to their identity, because no rule grants `get`."""

from typing import Any

from .errors import HandlerError
from .wire import RequestSink

_CONTENT = {"value", "spec", "status", "data", "binaryData"}
_IDENTITY = {"name", "namespace", "uid", "resourceVersion"}


def guard(name: str, sink: RequestSink, document: Any) -> Any:
    """Returns an equal document, in which each read of withheld content raises an error."""
    rule = isinstance(document, dict) and not name.startswith("read#") and _missing_rule(sink, document)
    if not rule:
        return document
    guarded = _Identity(document)
    guarded.message = (
        f"the content of the result `{name}` is withheld: "
        f"a write returns it only if spec.capabilities allows {rule}, verbs: [get]}}"
    )
    return guarded


class _Identity(dict[str, Any]):
    message = ""

    def __missing__(self, key: str) -> Any:
        raise HandlerError(self.message, fatal=True) if key in _CONTENT else KeyError(key)

    def get(self, key: str, default: Any = None) -> Any:
        return self[key] if key in self or key in _CONTENT else default


def _missing_rule(sink: RequestSink, document: dict[str, Any]) -> str | None:
    """Returns the start of the rule for a document that has only its identity."""
    if sink == RequestSink.SECRETSTORE and "name" in document and "value" not in document:
        return f"secretstore: {{names: [{document['name']}]"
    if sink == RequestSink.CONFIGSTORE and "key" in document and "value" not in document:
        return f"configstore: {{prefixes: [{document['key']}]"
    if sink == RequestSink.KUBERNETES and document.keys() == {"apiVersion", "kind", "metadata"}:
        kind, metadata = document["kind"], document["metadata"] or {}
        required = {"name"} if kind == "Secret" else {"name", "uid", "resourceVersion"}
        if required <= metadata.keys() <= _IDENTITY:
            group = document["apiVersion"].rpartition("/")[0]
            scope = f"namespaces: [{metadata['namespace']}], " if metadata.get("namespace") else ""
            plural = _plural(group, kind)
            return f'kubernetes: {{apiGroups: ["{group}"], resources: [{plural}], {scope}names: [{metadata["name"]}]'
    return None


def _plural(group: str, kind: str) -> str:
    """Returns the plural of a built-in kind. A CRD may choose any plural."""
    if "." in group and not group.endswith(".k8s.io"):
        return f"<plural of {kind}>"
    word = kind.lower()
    if word.endswith("s"):
        return word if word == "endpoints" else word + "es"
    return word[:-1] + "ies" if word.endswith("y") and not word.endswith("ay") else word + "s"
