"""Straight-line handlers: functions that read what they need, and return what should be.

    @reconciler
    def reconcile(app: Object, cluster: Cluster) -> Output:
        settings = cluster.get(kubernetes.CONFIG_MAP, app.namespace, app.spec["settings"])
        return desired(web=deployment(app, settings)).status({"ready": is_ready(cluster.member("web"))})

This module also has the names that such a function needs from the rest of the SDK, so one `import` is enough.
"""

import builtins
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from functools import wraps
from typing import Any, overload

from . import (
    _cached_reads,
    _patches,
    _read_name,
    conditions,
    discovery,
    http,
    kubernetes,
    pods,
    reviews,
    wire,
)
from ._checks import checked
from ._options import (
    OnConflictOption,
    OnDeleteOption,
    OnExistingOption,
    OnImmutableOption,
    PatchTypeOption,
    ReadinessOption,
)
from ._selectors import Selector
from ._well_formed import well_formed
from .configstore import Basic
from .desired import desired_entry, desired_set
from .errors import HandlerError
from .extension import Extension
from .handlers import handler
from .inputs import Input
from .kubernetes import Resource
from .objects import Object
from .outputs import Output
from .requests import request
from .results import HttpResponse, Result
from .secretstore import Secret
from .triggers import Trigger

__all__ = [
    "Cluster",
    "HandlerError",
    "Object",
    "Output",
    "Resource",
    "again",
    "conditions",
    "desired",
    "entry",
    "http",
    "kubernetes",
    "member",
    "reconciler",
    "request",
    "status",
]

# Inside `Cluster`, `list` names a method.
_Requests = list[wire.ResourceRequest]
_Results = list[Result]
_Kinds = list[discovery.Kind]


class _Suspended(BaseException):
    """Ends a call that lacks an answer. `except Exception` lets it pass."""


class Cluster:
    """The access of a straight-line handler to Kubernetes, the stores and HTTP endpoints.

    The host answers a read at once if it has the answer at hand. Any other method without an answer *suspends* the call with an exception.
    The host then executes the request and calls the function again from its start. If you catch the exception, the SDK discards the
    function's result.
    """

    def __init__(self, input: Input) -> None:
        self.input = _without_answers(input)
        """The input of the call, with the parameters and the time."""
        self.sent: _Requests = []
        """The requests of `send` so far, for tests."""
        self.patches: _Requests = []
        """The requests of `patch` so far, for tests."""
        self._kinds: _patches.Kinds = {}
        self._uses: dict[str, int] = {}
        self._failure: HandlerError | None = None
        self._suspension: Output | None = None
        self._answers = dict(input.last.results.all()) if input.last else {}

    @property
    def now(self) -> datetime:
        """The time of the run, in UTC. It is the same in every round."""
        return datetime.fromisoformat(self.input.context.now)

    @property
    def parameters(self) -> Any:
        """The Configurator's `spec.parameters`."""
        return self.input.parameters

    @property
    def trigger(self) -> Trigger:
        """The reason for the run."""
        return self.input.trigger

    @property
    def last_tick(self) -> str | None:
        """The latest time of `watch.schedule` that the object has lived through, whatever has started the run."""
        return self.input.last_tick

    def get(
        self,
        kind: Resource,
        namespace: str,
        name: str,
        *,
        cached: bool | None = None,
        follow: Sequence[str] | None = None,
        metadata_only: bool = False,
    ) -> Object | None:
        """Returns an object, or `None` if it does not exist. `Resource.get` explains the options."""
        return self._find(self._noted(kind).get(namespace, name, cached=cached, follow=follow, metadata_only=metadata_only))

    def list(
        self,
        kind: Resource,
        namespace: str = "",
        *,
        labels: Selector | None = None,
        fields: str | Mapping[str, str] | None = None,
        cached: bool | None = None,
        follow: Sequence[str] | None = None,
        metadata_only: bool = False,
    ) -> builtins.list[Object]:
        """Returns the objects of a namespace, or of the whole cluster, that match the selectors."""
        kind = self._noted(kind)
        operation = kind.list(namespace, labels=labels, fields=fields, cached=cached, follow=follow, metadata_only=metadata_only)
        return [Object(one) for one in self.read(operation).objects]

    def member(self, entry: str) -> Object | None:
        """Returns the object of an entry of the desired set as the host last saw it, or `None`."""
        return self._find(member(entry))

    def config(self, key: str, *, partition: str | None = None) -> str | None:
        """Returns the value of a basic key of the config store, or `None`."""
        return (self.read(Basic(key).get(), partition=partition).found or {}).get("value")

    def secret(self, name: str, *, partition: str | None = None) -> Any:
        """Returns the value of a secret of the secret store, or `None`."""
        return (self.read(Secret(name).get(), partition=partition).found or {}).get("value")

    def fetch(self, url: str, *, headers: http.Headers | None = None) -> HttpResponse:
        """Returns the response to a GET request, whatever its status."""
        return self.read(http.get(url, headers=headers)).response

    def logs(
        self,
        namespace: str,
        pod: str,
        *,
        container: str | None = None,
        tail_lines: int | None = None,
        limit_bytes: int | None = None,
        since_seconds: int | None = None,
        previous: bool = False,
    ) -> pods.Log | None:
        """Returns the log of a container, or `None` if the Pod does not exist."""
        operation = pods.logs(
            namespace,
            pod,
            container=container,
            tail_lines=tail_lines,
            limit_bytes=limit_bytes,
            since_seconds=since_seconds,
            previous=previous,
        )
        result = self.read(operation)
        return None if result.found is None else pods.Log.of(result)

    def kinds(self) -> _Kinds:
        """Returns all served kinds, in each of their versions."""
        return discovery.Kind.all_of(self.read(discovery.kinds()))

    def server_version(self) -> discovery.ServerVersion:
        """Returns the version of the API server."""
        return discovery.ServerVersion.of(self.read(discovery.server_version()))

    def read(self, operation: wire.Operation, **options: Any) -> Result:
        """Returns the result of any read. Takes the options of `request`."""
        return self.read_all([operation], **options)[0]

    def read_all(self, operations: Iterable[wire.Operation], **options: Any) -> _Results:
        """Returns the results of reads that the host executes together. Takes the options of `request`."""
        reads = [request("", operation, **options) for operation in operations]
        for read in reads:
            read.request_name = self._numbered(_read_name.of(read))
        return self._answer(reads, are_reads=True)

    def send(self, name: str, operation: wire.Operation, **options: Any) -> Result:
        """Executes a write now, and returns its result. Takes the options of `request`.

        The name must be unique within the function. A later run sends the write again, so check first whether it is needed.
        """
        if any(sent.request_name == name for sent in self.sent):
            raise HandlerError(f"two writes are named `{name}`; give each `send` its own name", fatal=True)
        write = request(name, operation, **options)
        self.sent.append(write)
        return self._answer([replace(write, request_name=f"send#{name}")], are_reads=False)[0]

    def patch(self, object: Mapping[str, Any], patch: Any, *, patch_type: PatchTypeOption | None = None) -> None:
        """Patches the watched object, or one that the function has read. In a merge patch, which is the default, `None` removes a field.

        The host sends the patch when the function has returned. It applies only to the version that was read.
        """
        added = _patches.request_for(object, patch, patch_type, self._kinds)
        if any(earlier.request_name == added.request_name for earlier in self.patches):
            raise ValueError("the object has a patch already; put both changes into one")
        self.patches.append(added)

    def exec(
        self,
        namespace: str,
        pod: str,
        command: Sequence[str],
        *,
        name: str | None = None,
        container: str | None = None,
        stdin: str | bytes | None = None,
        check: bool = True,
        limit_bytes: int | None = None,
        binary: bool = False,
        repeatable: bool = False,
        writes: bool = True,
        **options: Any,
    ) -> pods.ExecOutput:
        """Runs a command with `send`. Takes the options of `pods.exec` and of `request`, such as `timeout`.

        Without `name`, the SDK numbers the commands of each Pod, so they must have the same order in every round.
        """
        operation = pods.exec(
            namespace,
            pod,
            command,
            container=container,
            stdin=stdin,
            check=check,
            limit_bytes=limit_bytes,
            binary=binary,
            repeatable=repeatable,
            writes=writes,
        )
        name = name or self._numbered(f"exec {namespace}/{pod}"[: _read_name.MAX_LABEL])
        return pods.ExecOutput.of(self.send(name, operation, **options))

    def review(self, kind: Resource, spec: Any = None, *, namespace: str = "", name: str | None = None, **options: Any) -> reviews.Review:
        """Asks for a review with `send`. Without `name`, the SDK numbers the reviews of each kind, as in `exec`."""
        name = name or self._numbered(f"review {self._noted(kind).plural}")
        return reviews.Review.of(self.send(name, reviews.review(kind, spec, namespace=namespace), **options))

    def _noted(self, kind: Resource) -> Resource:
        self._kinds[checked(kind, Resource, "kind").api_version, kind.kind] = kind
        return kind

    def _numbered(self, name: str) -> str:
        count = self._uses[name] = self._uses.get(name, 0) + 1
        return name if count == 1 else f"{name}#{count}"

    def _find(self, operation: wire.Operation) -> Object | None:
        found = self.read(operation).found
        return None if found is None else Object(found)

    def _answer(self, requests: _Requests, *, are_reads: bool) -> _Results:
        # After a swallowed suspension, further requests rest on made-up values.
        if self._suspension is None:
            answers = [self._answer_to(one) for one in requests]
            unanswered = [one for one, answer in zip(requests, answers, strict=True) if answer is None]
            if not unanswered:
                return [answer for answer in answers if answer is not None]
            if are_reads and (cached := _cached_reads.try_read(well_formed(unanswered))) is not None:
                results = iter(cached)
                return [answer or Result(next(results)) for answer in answers]
            self._suspension = Output().read(*unanswered) if are_reads else Output(*unanswered).again()
        raise _Suspended

    def _answer_to(self, request: wire.ResourceRequest) -> Result | None:
        answer = self._answers.get(request.request_name)
        return answer if isinstance(answer, Result) else None


def _without_answers(input: Input) -> Input:
    """Returns the input of the first round, so that the function sees the same `last` in every round."""
    last = input._wire.last
    if last is None or not last.request_results:
        return input
    rest = [entry for entry in last.request_results if not entry[0].startswith(("read#", "send#"))]
    return Input(replace(input._wire, last=replace(last, request_results=rest) if rest or last.start_time else None))


Function = Callable[[Object, Cluster], Output | None]
Reconciler = Callable[[Mapping[str, Any], Cluster], Output]


@overload
def reconciler(name: Function, /) -> Reconciler: ...
@overload
def reconciler(name: str = "", /, **metadata: Any) -> Callable[[Function], Reconciler]: ...
def reconciler(name: Function | str = "", /, **metadata: Any) -> Reconciler | Callable[[Function], Reconciler]:
    """Registers a function of an `Object` and a `Cluster` as a handler. It may return `None` for an empty output.

    The handler has the function's name, unless you pass a name. The other arguments are those of `handler`. A test calls the result with
    a plain `dict` and a `testing.FakeCluster`.
    """
    if callable(name):
        return reconciler("", **metadata)(name)
    checked(name, str, "name")

    def register(function: Function) -> Reconciler:
        _cached_reads.is_needed = True

        @wraps(function)
        def call(watched: Mapping[str, Any], cluster: Cluster) -> Output:
            output = function(Object(watched), cluster)
            # A function must not pass its test by catching an error that a host would never show it.
            if isinstance(cluster, Cluster) and cluster._failure:
                raise cluster._failure
            output = Output() if output is None else output
            can_request = isinstance(output, Output) and not isinstance(output.to_wire().outcome, wire.Outcome_Failed)
            return output.request(*cluster.patches) if can_request and isinstance(cluster, Cluster) else output

        @handler(name or function.__name__, **metadata)
        def run(input: Input) -> Output:
            cluster = Cluster(input)
            try:
                output = call(input.object, cluster)
            except BaseException:
                if cluster._suspension is None:
                    raise
            return cluster._suspension or output

        return call

    return register


def desired(contents: Mapping[str, Any] | None = None, /, *, allow_empty: bool = False, **named: Any) -> Output:
    """Returns an output whose desired set has these members, by the names of their entries. For a member with options, use `entry`. For
    further options of the set, use `desired_set`.
    """
    entries = (_named(name, content) for name, content in {**(contents or {}), **named}.items())
    return Output().desired(desired_set(*entries, allow_empty=allow_empty))


def _named(name: str, content: Any) -> wire.DesiredEntry:
    if not isinstance(content, wire.DesiredEntry):
        return desired_entry(name, content)
    if content.name not in ("", name):
        raise ValueError(f"the member {name} is an entry with another name; write entry(content, …), which has none")
    return replace(content, name=checked(name, str, "the name of a member"))


def entry(
    content: Any,
    *,
    depends_on: Iterable[str] = (),
    ready_when: ReadinessOption | None = None,
    failed_when: str | None = None,
    timeout: timedelta | float | None = None,
    on_existing: OnExistingOption | None = None,
    on_conflict: OnConflictOption | None = None,
    on_immutable: OnImmutableOption | None = None,
    ignored_paths: Iterable[str] = (),
    on_delete: OnDeleteOption | None = None,
) -> wire.DesiredEntry:
    """Gives a member of `desired` options. `desired_entry` explains them."""
    return desired_entry(
        "",
        content,
        depends_on=depends_on,
        ready_when=ready_when,
        failed_when=failed_when,
        timeout=timeout,
        on_existing=on_existing,
        on_conflict=on_conflict,
        on_immutable=on_immutable,
        ignored_paths=ignored_paths,
        on_delete=on_delete,
    )


def status(status: Any) -> Output:
    """Returns an output that merges this document into the object's status."""
    return Output().status(status)


def again(after: timedelta | float) -> Output:
    """Returns an output that runs the object again after this delay. A number counts as seconds."""
    return Output().again(after)


def member(entry: str) -> wire.Operation:
    """Returns the read of a member, for `Cluster.read_all`."""
    return Extension("configurator.dev/member").request("get", entry)
