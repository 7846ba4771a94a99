"""Options that take a constant, or its name as JavaScript and the status spell it, such as `"create-only"`."""

import enum
from collections.abc import Mapping
from typing import Any, Literal, TypeVar

from . import wire

_Constant = TypeVar("_Constant", bound=enum.Enum)

AcceptsOption = wire.Accepts | Literal["one", "batch", "either"]
BatchErrorOption = wire.BatchErrorStrategy | Literal["catch-error", "drop-error"]
EventTypeOption = wire.EventType | Literal["normal", "warning"]
OnConflictOption = wire.OnConflict | Literal["fail", "force"]
OnDeleteOption = wire.OnDelete | Literal["with-owner", "retain", "only-under-wipe-out"]
OnErrorOption = wire.OnError | Literal["fail", "catch-error", "drop-error"]
OnExistingOption = wire.OnExisting | Literal["refuse", "adopt", "create-only"]
OnImmutableOption = wire.OnImmutable | Literal["fail", "recreate"]
PatchTypeOption = wire.PatchType | Literal["merge", "json-patch", "strategic"]
PropagationOption = wire.PropagationPolicy | Literal["background", "foreground", "orphan"]
ReadinessOption = wire.Readiness | Literal["exists", "observed", "healthy"] | Mapping[Literal["expression"], str]
TerminationOption = wire.TerminationPolicy | Literal["do-not-terminate", "keep-volumes", "delete", "wipe-out"]
ViewOption = wire.View | Literal["none", "check-list", "object-detail"]

_STAGES = {"exists": wire.Readiness_Exists(), "observed": wire.Readiness_Observed(), "healthy": wire.Readiness_Healthy()}


def constant(name: str, value: object, kind: type[_Constant]) -> Any:
    """Returns the constant for the value of the option `name`. The check of the whole record refuses a value that is no text."""
    if not isinstance(value, str):
        return value
    return _chosen(name, value, {one.name.lower().replace("_", "-"): one for one in kind})


def readiness(value: object) -> Any:
    """Returns the value of `ready_when` in wire format."""
    if isinstance(value, Mapping) and value.keys() == {"expression"}:
        return wire.Readiness_Expression(value["expression"])
    return _chosen("ready_when", value, _STAGES, ', or {"expression": "…"}') if isinstance(value, str) else value


def _chosen(name: str, value: str, choices: Mapping[str, object], other: str = "") -> object:
    if value not in choices:
        raise ValueError(f"{name} must be one of {', '.join(map(repr, choices))}{other}")
    return choices[value]
