"""Decorators that register functions as handlers for `spec.webhooks`. The functions are unchanged, so tests can call them.

A function gets its object as an `Object`.
"""

import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from . import log
from .cluster import Cluster
from .handlers import _check_name, _traceback, handler
from .inputs import Input
from .objects import Object, _Editable
from .outputs import Output

__all__ = ["Denied", "Request", "converter", "defaulter", "validator"]

_ARGUMENT = "configurator.dev/webhook"


class Denied(Exception):
    """Denies a write. Any other exception is a failure, to which `failurePolicy` applies."""


@dataclass
class Request:
    """The write that a handler reviews."""

    operation: str = "CREATE"
    """`CREATE`, `UPDATE` or `DELETE`."""
    old_object: Any = None
    """The stored `Object`, or `None` for a creation."""
    user_info: dict[str, Any] = field(default_factory=dict)
    """The client's `username` and `groups`."""
    dry_run: bool = False
    input: Input = field(default_factory=Input.of)
    """The parameters and the context."""
    warnings: list[str] = field(default_factory=list)
    sub_resource: str = ""
    """The subresource that the client writes, such as `scale`. Empty for the object itself."""
    cluster: Cluster = field(default_factory=lambda: Cluster(Input.of()), compare=False)
    """Reads Kubernetes and the stores. In a test, pass a `testing.FakeCluster`."""
    causes: list[dict[str, str]] = field(default_factory=list)
    """The `field` and the `message` of each call of `deny_field`."""

    def deny_field(self, field: str, message: str) -> None:
        """Denies the write because of a field, such as `spec.ports[0].name`. The handler continues, so it can report several."""
        self.causes.append({"field": str(field), "message": str(message)})

    def warn(self, message: str) -> None:
        """Adds a warning for the client."""
        self.warnings.append(str(message))


Review = Callable[[Any, Request], None]
Convert = Callable[[Any, str], None]


def validator(name: str) -> Callable[[Review], Review]:
    """Registers a function that allows a write, or raises `Denied`. For a deletion, it receives the stored object."""
    return _admission(name, is_mutating=False)


def defaulter(name: str) -> Callable[[Review], Review]:
    """Registers a function that changes an object in place."""
    return _admission(name, is_mutating=True)


def converter(name: str) -> Callable[[Convert], Convert]:
    """Registers a function that converts an object in place to the version in its second argument. The host then sets `apiVersion`."""
    _check_name(name)
    _teach_yaml()

    def register(convert: Convert) -> Convert:
        @handler(name)
        def run(input: Input) -> Output:
            converted = _Editable(input.object)
            _call(convert, converted, input.arg(_ARGUMENT)["desiredAPIVersion"])
            return Output().output({"object": converted._edited()})

        return convert

    return register


def _admission(name: str, *, is_mutating: bool) -> Callable[[Review], Review]:
    _check_name(name)
    _teach_yaml()

    def register(review: Review) -> Review:
        @handler(name)
        def run(input: Input) -> Output:
            given = input.arg(_ARGUMENT)
            cluster = Cluster(input)
            old = None if given["oldObject"] is None else Object(given["oldObject"])
            request = Request(given["operation"], old, given["userInfo"], given["dryRun"], input, cluster=cluster)
            request.sub_resource = given.get("subResource", "")
            verdict: dict[str, Any] = {}
            try:
                # `request.input.object` is the same object, so that a change through it counts too.
                reviewed = input.objects[0].object = (_Editable if is_mutating else Object)(input.object)
                _call(review, reviewed, request)
                if cluster.patches:
                    raise TypeError("a webhook cannot patch an object; a defaulter changes its own in place")
                verdict["object"] = reviewed._edited() if isinstance(reviewed, _Editable) and not request.causes else None
            except Denied as denial:
                verdict["denied"] = str(denial)
            except BaseException as error:
                if cluster._suspension is None:
                    if not request.causes:
                        raise
                    log.error(_traceback())
                    verdict["error"] = f"{type(error).__name__}: {error}"
            invalid = {"causes": request.causes} if request.causes else {}
            if cluster._suspension is not None:
                # The host does not call again after a failed read.
                return cluster._suspension.output(invalid) if invalid else cluster._suspension
            return Output().output({**verdict, **invalid, "warnings": request.warnings})

        return review

    return register


def _call(function: Callable[..., object], *arguments: object) -> None:
    # `return False` must not allow a write.
    if function(*arguments) is not None:
        raise TypeError("a webhook function must return None; change the object in place, or raise Denied")


def _teach_yaml() -> None:
    """PyYAML refuses a subclass of `dict`, or writes its name."""
    if (yaml := sys.modules.get("yaml")) and hasattr(yaml, "SafeDumper"):
        for dumper in (yaml.Dumper, yaml.SafeDumper):
            dumper.add_multi_representer(Object, dumper.represent_dict)
