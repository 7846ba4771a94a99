"""Write configurator handlers in Python.

A handler is a plain function. It reads an `Input` and returns an `Output`, which contains requests for the host to execute and arguments
for the next phase. It calls no server, reads no clock and keeps no state.

    from configurator_sdk import Input, Output, handler, request
    from configurator_sdk.kubernetes import CONFIG_MAP


    @handler("root", description="Gives every Namespace a ConfigMap.")
    def root(input: Input) -> Output:
        name = input.object["metadata"]["name"]
        about = {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "metadata": {"namespace": name, "name": "about"},
            "data": {"namespace": name},
        }
        return Output(request("about", CONFIG_MAP.apply(name, "about", about)))

A test calls it like any function:

    root(Input.of({"metadata": {"name": "shop"}}))

A handler receives `Input` and `Result`. It produces `Output`, `request` and `HandlerError`. It builds requests with `kubernetes`,
`configstore`, `secretstore`, `http` and `extension`, and sets with `desired_set`. `handler` adds it to a module.
"""

from . import (
    conditions,
    configstore,
    discovery,
    document,
    extension,
    http,
    kubernetes,
    log,
    metrics,
    owners,
    pods,
    quantities,
    reviews,
    secretstore,
    wire,
)
from .context import Cause, Context, ObjectKey, Signal
from .desired import (
    OnConflict,
    OnDelete,
    OnExisting,
    OnImmutable,
    TerminationPolicy,
    desired_entry,
    desired_set,
)
from .document import Json
from .errors import HandlerError
from .handlers import Accepts, View, call, handler
from .inputs import Input, WatchedObject, WatchEvent
from .outputs import BatchErrorStrategy, EventType, Output
from .requests import ObjectRef, OnError, Readiness, request
from .results import ErrorKind, HttpResponse, RequestError, RequestSink, Result, Results
from .state import State
from .triggers import Trigger

__version__ = "0.6.0"

__all__ = [
    "Accepts",
    "BatchErrorStrategy",
    "Cause",
    "Context",
    "ErrorKind",
    "EventType",
    "HandlerError",
    "HttpResponse",
    "Input",
    "Json",
    "ObjectKey",
    "ObjectRef",
    "OnConflict",
    "OnDelete",
    "OnError",
    "OnExisting",
    "OnImmutable",
    "Output",
    "Readiness",
    "RequestError",
    "RequestSink",
    "Result",
    "Results",
    "Signal",
    "State",
    "TerminationPolicy",
    "Trigger",
    "View",
    "WatchEvent",
    "WatchedObject",
    "call",
    "conditions",
    "configstore",
    "desired_entry",
    "desired_set",
    "discovery",
    "document",
    "extension",
    "handler",
    "http",
    "kubernetes",
    "log",
    "metrics",
    "owners",
    "pods",
    "quantities",
    "request",
    "reviews",
    "secretstore",
    "wire",
]
