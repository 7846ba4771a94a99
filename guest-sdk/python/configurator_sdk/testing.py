"""The cluster of a unit test."""

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from . import _read_name, document, wire
from ._script import FakeExec, FakeReview, Script, SentCommand, judged
from ._typed import typed
from .cluster import Cluster
from .discovery import Kind
from .errors import HandlerError
from .inputs import Input
from .objects import Object
from .results import RequestSink, Result
from .triggers import Trigger

__all__ = ["FakeCluster", "FakeExec", "FakeReview", "SentCommand"]

_SINKS = {"config": RequestSink.CONFIGSTORE, "secret": RequestSink.SECRETSTORE, "member": RequestSink.KUBERNETES}


class FakeCluster(Cluster):
    """Plain objects that answer the reads of a unit test. A write changes nothing, and appears in `sent`.

    - `objects`: Kubernetes objects, which need `kind` and `metadata`.
    - `members`, `config`, `secrets`: objects and values by name.
    - `responses`: a status, a body and optional pairs of headers for each request, such as `GET https://example.org/users/ada`.
    - `trigger`: the reason for the run.
    - `write_only`: answers each write like a host without a rule that grants `get`, with only an identity.
    - `execs`, `reviews`: answers, of which the first match applies. A request without a match fails the test.
    - `logs`: texts by `NAMESPACE/POD`. Append `/CONTAINER` and ` previous` for a read with these options.
    - `kinds`, `server_version`: the served kinds, and a version such as `v1.34.1`.
    """

    @typed
    def __init__(
        self,
        objects: Iterable[Mapping[str, Any]] = (),
        *,
        members: Mapping[str, Any] | None = None,
        config: Mapping[str, str] | None = None,
        secrets: Mapping[str, Any] | None = None,
        responses: Mapping[str, tuple[int, Any] | tuple[int, Any, Iterable[tuple[str, str]]]] | None = None,
        input: Input | None = None,
        trigger: Trigger | None = None,
        write_only: bool = False,
        execs: Iterable[FakeExec] = (),
        logs: Mapping[str, str] | None = None,
        reviews: Iterable[FakeReview] = (),
        kinds: Iterable[Kind] = (),
        server_version: str | None = None,
    ) -> None:
        super().__init__(input or Input.of())
        if trigger:
            self.input = Input(self.input._wire)
            self.input.triggers = [trigger]
        self.commands: list[SentCommand] = []
        """The commands so far."""
        self._script = Script(list(execs), logs or {}, list(reviews), list(kinds), server_version, self.commands)
        self._objects = [Object(one) for one in objects]
        self._write_only = write_only
        self._responses = responses or {}
        self._documents = {
            **{f"member {entry}": one for entry, one in (members or {}).items()},
            **{f"config {key}": {"key": key, "value": value} for key, value in (config or {}).items()},
            **{f"secret {name}": {"name": name, "version": 1, "value": value} for name, value in (secrets or {}).items()},
        }

    def _answer_to(self, request: wire.ResourceRequest) -> Result:
        if self._failure:
            raise self._failure
        try:
            return self._script.answer(request) or self._look_up(request)
        except HandlerError as error:
            self._failure = error
            raise

    def _look_up(self, request: wire.ResourceRequest) -> Result:
        name, operation = request.request_name, request.operation.value
        if isinstance(operation, wire.HttpRequest):
            key = f"{operation.method} {operation.url}"
            if key not in self._responses:
                raise HandlerError(f"the fake cluster has no response to `{key}`", fatal=True)
            return judged(request, operation, Result.responded(name, *self._responses[key]))
        withholds = self._write_only and name.startswith("send#")
        if isinstance(operation, wire.KubernetesResourceRequest):
            if withholds:
                version = f"{operation.group}/{operation.version}".lstrip("/")
                metadata = {"name": operation.name, "namespace": operation.namespace, "uid": "uid", "resourceVersion": "1"}
                return Result.answered(name, {"apiVersion": version, "kind": operation.kind, "metadata": metadata})
            if operation.verb in (wire.KubernetesVerb.GET, wire.KubernetesVerb.LIST):
                return Result.answered(name, *(_reduced(operation, one) for one in self._objects if _matches(operation, one)))
            return Result.answered(name, *([document.Json(operation.resource_body)] if operation.resource_body else []))
        label, _ = _read_name.target(request.operation)
        found = [self._documents[label]] if label in self._documents else []
        store, _, key = label.partition(" ")
        if withholds and store != "member":
            found = [{"name": key, "version": 1} if store == "secret" else {"key": key}]
        return Result.answered(name, *found, sink=_SINKS[store])


def _reduced(read: wire.KubernetesResourceRequest, found: Object) -> Mapping[str, Any]:
    """Returns the part of an object that a read asks for."""
    if not document.value(read.resource_body or "{}").get("metadataOnly"):
        return found
    return {name: value for name, value in found.items() if name in ("apiVersion", "kind", "metadata")}


def _matches(read: wire.KubernetesResourceRequest, candidate: Object) -> bool:
    def field(path: str) -> str:
        value: Any = candidate
        for name in path.split("."):
            value = value.get(name, "") if isinstance(value, dict) else ""
        return value if isinstance(value, str) else document.text(value)

    is_list = read.verb == wire.KubernetesVerb.LIST
    return (
        field("kind") == read.kind
        and (candidate.namespace == read.namespace or (is_list and not read.namespace))
        and (is_list or candidate.name == read.name)
        and _selects(read.label_selector, candidate.labels.get)
        and _selects(read.field_selector, field)
    )


def _selects(selector: str | None, value_of: Callable[[str], str | None]) -> bool:
    """Evaluates a label selector or a field selector."""

    def holds(term: str) -> bool:
        key, *words = re.findall(r"[^ !=(),]+", term)
        value = value_of(key)
        if "(" in term:
            return (value in words[1:]) == (words[:1] == ["in"])
        return (value == "".join(words) if "=" in term else value is not None) != ("!" in term)

    return all(holds(term) for term in re.findall(r"[^,(]+(?:\([^)]*\))?", selector or "") if term.strip())
