"""The reason for a run."""

from collections.abc import Iterable
from dataclasses import asdict, dataclass
from typing import Literal

from . import document
from .wire import ObjectKey

__all__ = ["Trigger"]

ARGUMENT = "configurator.dev/triggers"
"""The argument in which the host passes the trigger of each object."""


@dataclass(frozen=True)
class Trigger:
    """The reason for a run. It is the same in all phases, rounds and retries of the run."""

    kind: Literal["change", "tick", "dependency", "requeue", "resync"]
    """`dependency` includes related objects and members. `resync` is any reason without a kind of its own."""
    time: str | None = None
    """For `tick`: the scheduled time, such as `2026-01-31T08:00:00.000Z`."""
    object: ObjectKey | None = None
    """For `dependency`: the changed object, if the host knows it. Its name is empty if the host knows only the list."""


def from_argument(text: str) -> list[Trigger]:
    """Parses the argument."""
    passed = document.value(text)
    return [Trigger(one["kind"], one.get("time"), ObjectKey(**one["object"]) if one.get("object") else None) for one in passed]


def to_argument(triggers: Iterable[Trigger]) -> tuple[str, str]:
    """Returns the name and the text of the argument."""
    return ARGUMENT, document.text([asdict(one) for one in triggers])
