"""Kubernetes objects with shortcuts to their usual fields."""

from typing import Any

__all__ = ["Object"]


class Object(dict[str, Any]):
    """A Kubernetes object. It is an ordinary `dict`, whose shortcuts return an empty value for a missing field."""

    @property
    def metadata(self) -> dict[str, Any]:
        """The field `metadata`."""
        return self.get("metadata") or {}

    @property
    def spec(self) -> dict[str, Any]:
        """The field `spec`."""
        return self.get("spec") or {}

    @property
    def status(self) -> dict[str, Any]:
        """The field `status`."""
        return self.get("status") or {}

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
        return self.metadata.get("labels") or {}

    @property
    def annotations(self) -> dict[str, str]:
        """The field `metadata.annotations`."""
        return self.metadata.get("annotations") or {}
