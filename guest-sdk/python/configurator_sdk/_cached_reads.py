"""Asks the host for the answers that it has at hand, without ending the call."""

from collections.abc import Callable

from . import wire

TryRead = Callable[[list[wire.ResourceRequest]], list[wire.RequestResult] | None]


def unavailable(reads: list[wire.ResourceRequest]) -> None:
    """Answers nothing, so the handler suspends."""


try_read: TryRead = unavailable
"""Returns one result for each read, or `None`. Tests and the build have no host, so `component.prepare` sets the import last."""

is_needed = False
"""True if the module has a straight-line handler."""
