"""The kinds and the version of the API server."""

from collections.abc import Sequence
from dataclasses import dataclass, fields
from itertools import takewhile

from . import wire
from ._typed import typed
from .kubernetes import Resource
from .results import Result

__all__ = ["Kind", "ServerVersion", "kinds", "server_version"]

_SERVER = Resource("", "", "", "")


def kinds() -> wire.Operation:
    """Reads all served kinds, in each of their versions."""
    return _SERVER.list()


def server_version() -> wire.Operation:
    """Reads the version of the API server."""
    return _SERVER.get("", "version")


@dataclass(frozen=True)
class Kind:
    """A served kind in one version."""

    group: str
    version: str
    plural: str
    kind: str
    namespaced: bool = True
    verbs: Sequence[str] = ()
    preferred: bool = True
    """True for the version of this kind that the server prefers."""
    unavailable: bool = False
    """True for an API whose kinds are unknown, because its server is down. Such an entry has only a group and a version."""

    @property
    def resource(self) -> Resource:
        """The `Resource` that creates requests for this kind."""
        return Resource(self.group, self.version, self.plural, self.kind)

    @classmethod
    @typed
    def all_of(cls, result: Result) -> list["Kind"]:
        """Reads the result of `kinds`. Raises like `Result.objects`."""
        names = [field.name for field in fields(cls)]
        return [cls(**{name: one[name] for name in names if name in one}) for one in result.objects]


@dataclass(frozen=True)
class ServerVersion:
    """The version of the API server."""

    major: int
    minor: int
    """The minor version, without the `+` that some providers append."""
    git_version: str
    """The full version, such as `v1.34.1`."""

    @classmethod
    @typed
    def of(cls, result: Result) -> "ServerVersion":
        """Reads the result of `server_version`. Raises like `Result.object`."""
        major, minor = (int("".join(takewhile(str.isdecimal, result.object[part])) or 0) for part in ("major", "minor"))
        return cls(major, minor, result.object["gitVersion"])
