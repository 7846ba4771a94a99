"""Compares the arguments of a function with its annotations, where no check of a record would find a wrong one."""

import functools
import inspect
import types
import typing
from collections.abc import Callable, Iterable, Sequence
from typing import Any, TypeVar

_Function = TypeVar("_Function", bound=Callable[..., Any])
_Fits = Callable[[Any], bool]


def typed(function: _Function) -> _Function:
    """Returns a function that first raises a `TypeError` for an argument of the wrong type."""
    parameters = inspect.signature(function).parameters.values()
    checks = {one.name: _fits(one.annotation) for one in parameters}
    positional = [one.name for one in parameters if one.kind in (one.POSITIONAL_ONLY, one.POSITIONAL_OR_KEYWORD)]
    rest = next((one.name for one in parameters if one.kind is one.VAR_POSITIONAL), "")

    @functools.wraps(function)
    def call(*values: Any, **named: Any) -> Any:
        for name, value in (*zip(positional + [rest] * len(values), values, strict=False), *named.items()):
            if name in checks and not checks[name](value):
                expected = inspect.formatannotation(function.__annotations__[name])
                raise TypeError(f"{name} must be {expected}, not {type(value).__name__}")
        return function(*values, **named)

    return typing.cast(_Function, call)


def _fits(hint: Any) -> _Fits:
    origin, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
    if origin in (typing.Union, types.UnionType):
        cases = [_fits(case) for case in arguments]
        return lambda value: any(case(value) for case in cases)
    if origin in (Iterable, Sequence):
        item = _fits(arguments[0])
        # An iterator cannot be read twice.
        return lambda value: all(map(item, value)) if isinstance(value, Sequence) else isinstance(value, origin)
    if origin is bool:
        # The text "false" would count as true.
        return lambda value: not isinstance(value, str)
    if origin is Any or origin is inspect.Parameter.empty or not isinstance(origin, type):
        return lambda _value: True
    kind = {int: (int, float), float: (int, float), tuple: (tuple, list)}.get(origin, origin)
    return lambda value: isinstance(value, kind)
