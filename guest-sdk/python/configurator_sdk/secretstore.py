"""Requests to the secret store, and secrets as entries of a set."""

from typing import Any

from . import document, wire
from .wire import SecretVerb

__all__ = ["Secret"]


class Secret:
    """A secret, identified by name."""

    __slots__ = ("name",)

    def __init__(self, name: str) -> None:
        self.name = name

    def get(self) -> wire.Operation:
        """Reads the secret: `{"name", "version", "value"}`.

        Keep the value out of log lines, Events and statuses. The host redacts it there as a second line of defense.
        """
        return self._operation(SecretVerb.GET, None)

    def create(self) -> wire.Operation:
        """Creates the secret with a value that the host generates. The request also succeeds if it exists."""
        return self._operation(SecretVerb.CREATE, None)

    def create_with(self, value: Any) -> wire.Operation:
        """Creates the secret with this value. If the secret exists, the request succeeds and the secret keeps its value."""
        return self._operation(SecretVerb.CREATE, document.text(value))

    def update(self, version: int) -> wire.Operation:
        """Replaces this version with a value that the host generates. Use version 0 for an absent secret.

        A different stored version is a conflict.
        """
        return self._operation(SecretVerb.UPDATE, None, version)

    def update_with(self, version: int, value: Any) -> wire.Operation:
        """Replaces this version with this value. Use version 0 for an absent secret.

        A different stored version is a conflict, unless it already has this value.
        """
        return self._operation(SecretVerb.UPDATE, document.text(value), version)

    def delete(self) -> wire.Operation:
        """Deletes the secret. The request also succeeds if it is absent."""
        return self._operation(SecretVerb.DELETE, None)

    def content(self, *, partition: str | None = None) -> wire.Content:
        """Returns the content for an entry of a desired set, with a value that the host generates once. `partition`: as in `request`."""
        return wire.Content_Secret(wire.SecretContent(self.name, None, partition))

    def content_with(self, value: Any, *, partition: str | None = None) -> wire.Content:
        """Returns the content for an entry of a desired set, with this value. `partition`: as in `request`."""
        return wire.Content_Secret(wire.SecretContent(self.name, document.text(value), partition))

    def _operation(self, verb: SecretVerb, value: str | None, version: int | None = None) -> wire.Operation:
        return wire.Operation_Secret(wire.SecretRequest(self.name, verb, value, version))
