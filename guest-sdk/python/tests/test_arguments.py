"""Calls every exported function with wrong values for each argument. The SDK must refuse one before it can reach the host."""

import collections.abc
import contextlib
import dataclasses
import enum
import importlib
import inspect
import io
import pkgutil
import types
import typing
import unittest
from datetime import UTC, datetime, timedelta

import configurator_sdk as sdk
from configurator_sdk import handlers, wire
from configurator_sdk.cluster import Cluster, Object
from configurator_sdk.testing import FakeCluster

# A log line, a sample and the text of an error must not fail a run, and a denial must stay one.
LENIENT = ("log.trace", "log.debug", "log.info", "log.warn", "log.error", "log.line message", "log.line fields", "metrics.")
LENIENT += ("errors.HandlerError message", "webhook.Request.", "document.Json")
# The SDK calls these with what the host has sent.
INTERNAL = ("component.", "wire.", "errors.HandlerError.of_wire", "triggers.", "context.")


def secret():
    return Object({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "a", "uid": "a"}, "data": {"a": ""}})


class Answering(FakeCluster):
    def _answer_to(self, request):
        return result(request.request_name)


def result(name="a"):
    document = {"status": {}, "log": "", "truncated": False, "exitCode": 0, "stdout": "", "stderr": "", "major": "1", "minor": "1"}
    document |= {"gitVersion": "", "group": "", "version": "", "plural": "", "kind": "", "namespaced": True, "verbs": [], "preferred": True}
    answered = sdk.Result.answered(name, document)
    answered.to_wire().http_response = wire.HttpResponse(200, [], b"")
    return answered


MADE = {
    Cluster: Answering,
    FakeCluster: Answering,
    Object: secret,
    datetime: lambda: datetime.now(UTC),
    timedelta: timedelta,
    sdk.HandlerError: lambda: sdk.HandlerError("a"),
    sdk.HttpResponse: lambda: result().response,
    sdk.Input: lambda: sdk.Input.of(results=[result()], groups={"a": []}, args={"a": 1}, outputs={"a": 1}),
    sdk.Output: sdk.Output,
    sdk.Result: result,
    sdk.Results: lambda: sdk.Input.of(results=[result()]).results,
    sdk.State: sdk.State.of,
    sdk.configstore.Entry: lambda: sdk.configstore.Entry.node("a"),
    wire.DesiredEntry: lambda: sdk.desired_entry("a", secret()),
    wire.DesiredSet: sdk.desired_set,
    wire.ResourceRequest: lambda: sdk.request("a", sdk.configstore.Basic("a").get()),
}
OPERATIONS = typing.get_args(wire.Operation)
SPECIAL = {"quantity": "1", "document": "{}", "command": ["a"]}


def cases_of(hint):
    is_union = typing.get_origin(hint) in (typing.Union, types.UnionType)
    return [case for case in (typing.get_args(hint) if is_union else [hint]) if case is not type(None)]


def sample(hint):
    case = cases_of(hint)[0]
    origin = typing.get_origin(case) or case
    if case in MADE:
        return MADE[case]()
    if case in OPERATIONS:
        return sdk.configstore.Basic("a").get()
    if origin is collections.abc.Callable:
        return lambda *_: None
    if case is typing.Any or origin is collections.abc.Mapping:
        return secret()
    if origin in (collections.abc.Iterable, collections.abc.Sequence):
        return [sample(typing.get_args(case)[0])]
    if issubclass(origin, enum.Enum):
        return next(iter(case))
    return {str: "a", int: 1, float: 1, bool: True, object: "a"}.get(case) or call(case)


def strangers(hint):
    """Returns values that the hint does not allow. A flag takes whatever is true or false, except a text."""
    origins = {typing.get_origin(case) or case for case in cases_of(hint)}
    if origins == {bool}:
        return ["false"]
    if origins & {typing.Any, object}:
        return [object()]
    lists = origins & {collections.abc.Iterable, collections.abc.Sequence, list}
    return [
        object(),
        [object()] if lists else ["a"],
        *([] if origins & {int, float} else [42]),
        *([] if str in origins or lists else ["wrong"]),
    ]


def parameters_of(function):
    hints = typing.get_type_hints(function.__init__ if inspect.isclass(function) else function)
    return [(one, hints[one.name]) for one in inspect.signature(function).parameters.values() if one.name in hints]


def call(function, **changed):
    positional, named = [], {}
    for one, hint in parameters_of(function):
        is_optional = one.default is not one.empty or one.kind in (one.VAR_POSITIONAL, one.VAR_KEYWORD)
        if one.name in changed or not is_optional:
            value = changed[one.name] if one.name in changed else SPECIAL.get(one.name) or sample(hint)
            if one.kind in (one.POSITIONAL_ONLY, one.VAR_POSITIONAL) or (one.kind is one.POSITIONAL_OR_KEYWORD and not is_optional):
                positional.append(value)
            else:
                named[one.name] = value
    return function(*positional, **named)


def deliver(value):
    """Takes a result as far as a handler would."""
    if isinstance(value, OPERATIONS):
        sdk.request("a", value)
    elif isinstance(value, typing.get_args(wire.Content)):
        sdk.desired_entry("a", value)
    elif isinstance(value, typing.get_args(wire.Readiness)):
        sdk.desired_entry("a", secret(), ready_when=value)
    elif isinstance(value, wire.ObjectKey):
        sdk.Output().wait(objects=[value])
    elif isinstance(value, sdk.HandlerError):
        sdk.Output().failed(value)
    elif inspect.isfunction(value) and not hasattr(value, "__wrapped__"):
        value(lambda *_: None)
    elif type(value).__module__.endswith((".configstore", ".secretstore", ".extension", ".kubernetes")):
        deliver(call(next(getattr(value, name) for name in ("get", "create", "request") if hasattr(value, name))))


def functions():
    """Yields the name of each exported function, and a function that returns it."""
    for found in pkgutil.iter_modules(sdk.__path__):
        if found.name.startswith("_") or f"{found.name}." in INTERNAL:
            continue
        module = importlib.import_module(f"configurator_sdk.{found.name}")
        for name in module.__all__:
            value = getattr(module, name)
            if getattr(value, "__module__", None) != module.__name__:
                continue
            if inspect.isfunction(value) or (inspect.isclass(value) and "__init__" in vars(value) and is_public_constructor(value)):
                yield f"{found.name}.{name}", lambda value=value: value
            for method, raw in vars(value).items() if inspect.isclass(value) else ():
                if not method.startswith("_") and isinstance(raw, (types.FunctionType, classmethod, staticmethod)):
                    owner = (lambda value=value: sample(value)) if inspect.isfunction(raw) else (lambda value=value: value)
                    yield f"{found.name}.{name}.{method}", lambda owner=owner, method=method: getattr(owner(), method)


def is_public_constructor(kind):
    """A record holds what it gets, and a wrapper gets its value from the host."""
    wraps = kind in (Cluster, sdk.HttpResponse, sdk.Input, sdk.Result, sdk.Results, sdk.State, sdk.WatchedObject, sdk.configstore.Entry)
    return not wraps and not dataclasses.is_dataclass(kind)


def outcome(function, **changed):
    saved, handlers._HANDLERS = handlers._HANDLERS, {}
    try:
        with contextlib.redirect_stderr(io.StringIO()):
            deliver(call(function, **changed))
    except Exception as error:  # noqa: BLE001
        return error
    finally:
        handlers._HANDLERS = saved
    return None


class Arguments(unittest.TestCase):
    def test_every_function_refuses_wrong_values(self):
        mistakes, names = [], []
        for name, function in functions():
            names.append(name)
            right = outcome(function())
            if right is not None and not isinstance(right, sdk.HandlerError):
                mistakes.append(f"{name} refuses right values: {right!r}")
            for parameter, hint in parameters_of(function()):
                place = f"{name} {parameter.name}"
                for value in [] if place.startswith(LENIENT + INTERNAL) else strangers(hint):
                    error = outcome(function(), **{parameter.name: value})
                    if not isinstance(error, (TypeError, ValueError, sdk.HandlerError)):
                        mistakes.append(f"{place} accepts a {type(value).__name__}: {error!r}")
        self.assertEqual("\n".join(mistakes), "")
        self.assertLessEqual({"desired.desired_entry", "cluster.Cluster.list", "configstore.Basic", "inputs.Input.of"}, set(names))

    def test_an_option_takes_the_name_of_each_of_its_constants(self):
        for option, kind in [("on_existing", sdk.OnExisting), ("on_delete", sdk.OnDelete), ("on_immutable", sdk.OnImmutable)]:
            for one in kind:
                text = one.name.lower().replace("_", "-")
                self.assertEqual(getattr(sdk.desired_entry("a", secret(), **{option: text}), option), one)
        self.assertEqual(sdk.desired_entry("a", secret(), ready_when={"expression": "true"}).ready_when, sdk.Readiness.expression("true"))
        with self.assertRaisesRegex(ValueError, "on_delete must be one of 'with-owner', 'retain', 'only-under-wipe-out'"):
            sdk.desired_entry("a", secret(), on_delete="Retain")
