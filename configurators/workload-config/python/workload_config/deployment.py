"""The parts of a Deployment that matter here."""

from typing import Any

from configurator_sdk import HandlerError, ObjectRef
from configurator_sdk.configstore import Entry

__all__ = ["Identity", "required"]


def required(document: Any, name: str) -> Any:
    """Returns a field that every API object has. Fails fatally if it is missing, because a retry cannot help."""
    try:
        return document[name]
    except (KeyError, TypeError):
        raise HandlerError(f"the object has no `{name}`", fatal=True) from None


class Identity:
    """The metadata that every object has, even if only its identity is known."""

    def __init__(self, metadata: Any) -> None:
        self.name: str = required(metadata, "name")
        self.namespace: str = required(metadata, "namespace")
        self.uid: str = required(metadata, "uid")
        self.annotations: dict[str, str] | None = metadata.get("annotations")

    def object_ref(self) -> ObjectRef:
        """The reference that identifies the object in requests."""
        return ObjectRef(self.namespace, self.name)

    def entry(self) -> Entry:
        """Returns the object's entry in the config store."""
        return Entry.workload(self.namespace, "Deployment", self.name, uid=self.uid)

    def request_name(self, prefix: str) -> str:
        """Returns the name of a request about the object. It is unique in a batch, because no two objects share a namespace and a name."""
        return f"{prefix}/{self.namespace}/{self.name}"
