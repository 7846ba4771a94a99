"""The conditions in the status of an object.

    available = conditions.for_object(app, cluster.now, "Available", True, "Running")
    return Output().status({"conditions": [available]})
"""

import re
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from . import document
from ._checks import checked
from .objects import Object

__all__ = ["find", "for_object", "is_true"]


def for_object(
    object: Mapping[str, Any], now: datetime | str, type: str, status: bool | None, reason: str, message: str = ""
) -> dict[str, Any]:
    """Returns a condition with the object's generation. The status `None` means `Unknown`.

    The time of the transition is `now`, unless the object already has this status.
    """
    if status not in (True, False, None):
        raise TypeError("status must be True, False or None")
    now = checked(document._time(now) if isinstance(now, datetime) else now, str, "now")
    text = {True: "True", False: "False", None: "Unknown"}[status]
    earlier = find(object, type) or {}
    # Typed clients drop fractions of a second, which would count as a change.
    since = (earlier.get("status") == text and earlier.get("lastTransitionTime")) or re.sub(r"\.\d+", "", now)
    checked(reason, str | None, "reason")
    checked(message, str | None, "message")
    condition = {"type": type, "status": text, "reason": reason, "message": message, "lastTransitionTime": since}
    if generation := Object(object).metadata.get("generation"):
        condition["observedGeneration"] = generation
    return condition


def find(object: Mapping[str, Any] | None, type: str) -> dict[str, Any] | None:
    """Returns the object's condition of this type, or `None`."""
    checked(type, str, "type")
    return next((one for one in Object(object or {}).status.get("conditions") or () if one.get("type") == type), None)


def is_true(object: Mapping[str, Any] | None, type: str) -> bool:
    """Returns whether the condition is `True`. It does not count if it, or else the status, has observed only an earlier generation."""
    whole, condition = Object(object or {}), find(object, type) or {}
    observed = condition.get("observedGeneration", whole.status.get("observedGeneration"))
    is_stale = isinstance(observed, int) and observed < whole.metadata.get("generation", 0)
    return condition.get("status") == "True" and not is_stale
