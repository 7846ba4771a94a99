"""Access reviews and token reviews: questions that the API server answers without storing an object."""

from dataclasses import dataclass
from typing import Any

from . import wire
from ._typed import typed
from .kubernetes import Resource
from .results import Result

__all__ = ["Review", "review"]


@typed
def review(kind: Resource, spec: Any = None, *, namespace: str = "") -> wire.Operation:
    """Creates a review, such as a `TOKEN_REVIEW`. Only a `LOCAL_SUBJECT_ACCESS_REVIEW` has a namespace."""
    return kind.create(namespace, "", {} if spec is None else {"spec": spec})


@dataclass(frozen=True)
class Review:
    """The answer to a review."""

    allowed: bool
    """True if an access review permits the action."""
    authenticated: bool
    """True if a token review accepts the token."""
    status: dict[str, Any]
    """The whole status, with fields such as `reason` and `user`."""

    @classmethod
    @typed
    def of(cls, result: Result) -> "Review":
        """Reads the result of `review`. Raises like `Result.object`."""
        status = result.object["status"]
        return cls(status.get("allowed") is True, status.get("authenticated") is True, status)

    def __bool__(self) -> bool:
        """Keeps `if cluster.review(…)` from taking a refusal for a permission."""
        return self.allowed or self.authenticated
