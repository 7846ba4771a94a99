"""Kubernetes objects with shortcuts to their usual fields."""

import binascii
from typing import Any

__all__ = ["Object"]


class Object(dict[str, Any]):
    """A Kubernetes object. It is an ordinary `dict`, whose shortcuts return an empty value for a missing field."""

    @property
    def metadata(self) -> dict[str, Any]:
        """The field `metadata`."""
        return self._part(self, "metadata")

    @property
    def spec(self) -> dict[str, Any]:
        """The field `spec`."""
        return self._part(self, "spec")

    @property
    def status(self) -> dict[str, Any]:
        """The field `status`."""
        return self._part(self, "status")

    @property
    def name(self) -> str:
        """The field `metadata.name`."""
        return self.metadata.get("name") or ""

    @property
    def namespace(self) -> str:
        """The field `metadata.namespace`."""
        return self.metadata.get("namespace") or ""

    @property
    def uid(self) -> str:
        """The field `metadata.uid`."""
        return self.metadata.get("uid") or ""

    @property
    def labels(self) -> dict[str, str]:
        """The field `metadata.labels`."""
        return self._part(self.metadata, "labels")

    @property
    def annotations(self) -> dict[str, str]:
        """The field `metadata.annotations`."""
        return self._part(self.metadata, "annotations")

    def decoded(self, key: str) -> str:
        """Returns a value of a Kubernetes Secret as text. Raises a `ValueError` if the key is missing."""
        if self.get("kind") != "Secret":
            raise TypeError("only a Secret has values to decode")
        data = self.get("data") or {}
        if not isinstance(key, str) or key not in data:
            raise ValueError(f"the Secret has no key {key}; it has: {', '.join(data) or 'none'}")
        try:
            return binascii.a2b_base64(data[key]).decode()
        except UnicodeDecodeError:
            # The original exception would show a part of the value.
            raise ValueError(f"the key {key} holds no text; pass its base64 on as it is") from None

    def _part(self, parent: dict[str, Any], name: str) -> dict[str, Any]:
        return parent.get(name) or {}


class _Editable(Object):
    """An object whose shortcuts add a missing field, so that a change of it is not lost."""

    def __init__(self, fields: dict[str, Any]) -> None:
        super().__init__(fields)
        self._added: list[tuple[dict[str, Any], str]] = []

    def _part(self, parent: dict[str, Any], name: str) -> dict[str, Any]:
        if parent.get(name) is None:
            parent[name] = {}
            self._added.append((parent, name))
        part: dict[str, Any] = parent[name]
        return part

    def _edited(self) -> dict[str, Any]:
        """Returns the fields, without those that were only looked at."""
        for parent, name in reversed(self._added):
            if parent.get(name) == {}:
                del parent[name]
        return dict(self)
