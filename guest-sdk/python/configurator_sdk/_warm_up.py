"""Runs the SDK on sample input at build time, so that no call has to specialize its code or fill its caches."""

import copy
import gc
import json
import linecache
import random
import sys
from collections.abc import Callable
from dataclasses import fields, is_dataclass
from enum import EnumType
from importlib.machinery import SourceFileLoader

from . import _cached_reads, conditions, handlers, owners, wire
from .cluster import Cluster, Object, desired, reconciler
from .configstore import Entry
from .errors import HandlerError
from .inputs import Input
from .kubernetes import CONFIG_MAP
from .outputs import Output
from .requests import ObjectRef, OnError, request
from .results import Result
from .state import State

_ROUNDS = 64
"""Python writes to a class for each of its first 30 instances, and takes about 50 runs to revise a specialization."""

_SAMPLE = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"namespace": "shop", "name": "web", "uid": "6e2d", "annotations": {"a": "é"}, "finalizers": ["a"]},
}


def run(handle: Callable[[str, wire.HandlerInput], object]) -> None:
    """Passes the sample input to `handle`. The sample handlers replace the module's own meanwhile."""
    saved = handlers._HANDLERS, _cached_reads.try_read, _cached_reads.is_needed
    handlers._HANDLERS, _cached_reads.try_read = {}, _answer
    try:
        handlers.handler("phase")(_phase)
        reconciler("reconcile")(_reconcile)
        _assign_type_versions()
        first = Input.of(_SAMPLE, results=[Result.answered("map", _SAMPLE)])._wire
        later = Input.of(_SAMPLE, last=State.of(Result.answered("send#write", _SAMPLE)))._wire
        for _ in range(_ROUNDS):
            _imitate_bindings()
            _imitate_failure()
            handle("phase", first)
            handle("reconcile", first)
            handle("reconcile", later)
    finally:
        handlers._HANDLERS, _cached_reads.try_read, _cached_reads.is_needed = saved


def _assign_type_versions() -> None:
    """Python writes a version to a class at the first lookup in it."""
    for each in gc.get_objects():
        if issubclass(type(each), type):
            type.__getattribute__(each, "__subclasshook__")
    # Evicting an entry of this cache may free a name anywhere in the heap.
    getattr(sys, "_clear_internal_caches", sys._clear_type_cache)()


def _imitate_bindings() -> None:
    """Runs the Python code that componentize-py runs around a call."""
    random.seed()
    for kind in vars(wire).values():
        if isinstance(kind, EnumType) and len(kind):
            kind(kind(0).value)
        elif isinstance(kind, type) and is_dataclass(kind):
            kind(*fields(kind))


def _imitate_failure() -> None:
    """Formats the traceback of a file that is missing, as all files are during a call."""
    file = "/0/missing.py"
    scope = {"__name__": "missing", "__loader__": SourceFileLoader("missing", file), "report": handlers._traceback}
    exec(compile("try: {}[0]\nexcept KeyError: report()", file, "exec"), scope)  # noqa: S102
    linecache.cache.pop(file, None)
    HandlerError("failed").to_wire()


def _answer(reads: list[wire.ResourceRequest]) -> list[wire.RequestResult]:
    return [Result.answered(read.request_name, _SAMPLE).to_wire() for read in reads]


def _phase(input: Input) -> Output:
    namespace, name = input.metadata["namespace"], input.object["metadata"]["name"]
    entry = Entry.pod(namespace, name, uid=input.metadata["uid"])
    output = Output(request("map", CONFIG_MAP.get(namespace, name, cached=True), on_error=OnError.CATCH_ERROR))
    if input.result_opt(input.context.phase) is None and not input.group_opt("entries"):
        output.request(request("apply", CONFIG_MAP.apply(namespace, name, input.result("map").object)))
        output.request(request("entry", entry.get(), group_by="entries", of=ObjectRef(namespace, name)))
        output.request(request("write", entry.update(name)))
    return output.pass_on("uid", input.object_json).status(input.parameters).event(name, namespace)


def _reconcile(app: Object, cluster: Cluster) -> Output:
    seen = [
        cluster.get(CONFIG_MAP, app.namespace, app.name),
        cluster.list(CONFIG_MAP, app.namespace, labels="app=web"),
        conditions.is_true(cluster.member("web"), "Ready"),
        cluster.config("zone"),
        cluster.secret("token"),
        [app.spec, app.labels, app.annotations, owners.reference(app), cluster.trigger.kind],
    ]
    cluster.send("write", CONFIG_MAP.patch(app.namespace, app.name, json.loads(json.dumps(seen, sort_keys=True))))
    ready = conditions.for_object(app, cluster.input.context.now, "Ready", True, "Running")
    return desired(web=copy.deepcopy(_SAMPLE)).status({"conditions": [ready]})
