"""Refuses a value that cannot cross to the host, while the traceback still shows the handler's line. The bindings would crash on it."""

import dataclasses
import enum
import types
import typing
from collections.abc import Callable, Iterable
from typing import Any, TypeVar

from . import wire

_Value = TypeVar("_Value")
_Check = Callable[[Any, str], None]
"""Raises a `TypeError` unless a value fits. The text names the value."""

_CHECKS: dict[Any, _Check] = {}


def checked(value: _Value, expected: Any = None, name: str = "the argument") -> _Value:
    """Returns a value after checking all its parts. By default, the value is a record of the contract."""
    _check_of(expected or type(value))(value, name)
    return value


def instance(value: _Value, expected: type, name: str) -> _Value:
    """Returns a record whose parts the function that created it has checked."""
    if not isinstance(value, expected):
        _refuse(value, name, f"the result of `{_MAKERS[expected]}`")
    return value


def flag(value: bool, name: str) -> bool:
    """Returns the value of an option that is true or false."""
    _flag(value, name)
    return value


def texts(values: Iterable[str]) -> list[str]:
    """Returns a list of texts. One text stands for itself, not for its letters."""
    return [values] if isinstance(values, str) and values else list(values)


_MAKERS: dict[type, str] = {wire.ResourceRequest: "request", wire.DesiredEntry: "desired_entry", wire.DesiredSet: "desired_set"}


def _refuse(value: object, name: str, expected: str) -> typing.NoReturn:
    # The value may be a secret.
    raise TypeError(f"{name} must be {expected}, not {type(value).__name__}")


def _check_of(hint: Any) -> _Check:
    if (check := _CHECKS.get(hint)) is None:
        check = _CHECKS[hint] = _compile(hint)
    return check


def _compile(hint: Any) -> _Check:
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin is typing.Union or origin is types.UnionType:
        return _union(arguments)
    if origin is list:
        return _list(_check_of(arguments[0]))
    if origin is tuple:
        return _tuple([_check_of(part) for part in arguments])
    if dataclasses.is_dataclass(hint):
        return _record(hint)
    if hint is int:
        return _number
    if hint is bool:
        return _flag
    if not isinstance(hint, type):
        return lambda _value, _name: None
    expected = f"a constant of {hint.__name__}" if issubclass(hint, enum.Enum) else hint.__name__

    def check(value: Any, name: str) -> None:
        if not isinstance(value, hint):
            _refuse(value, name, expected)

    return check


def _flag(value: Any, name: str) -> None:
    # The text "false" would count as true.
    if isinstance(value, str):
        _refuse(value, name, "True or False")


def _number(value: Any, name: str) -> None:
    if not isinstance(value, int):
        _refuse(value, name, "int")
    if not 0 <= value < 1 << 64:
        raise ValueError(f"{name} must not be negative or huge")


def _union(cases: tuple[Any, ...]) -> _Check:
    present = {case: _check_of(case) for case in cases if case is not type(None)}
    is_optional = len(present) < len(cases)
    only = next(iter(present.values())) if len(present) == 1 else None
    expected = " or ".join(getattr(case, "__name__", "") for case in present).replace("_", ".")

    def check(value: Any, name: str) -> None:
        if value is not None or not is_optional:
            (only or present.get(type(value)) or _refuse(value, name, expected))(value, name)

    return check


def _list(check_item: _Check) -> _Check:
    def check(value: Any, name: str) -> None:
        if not isinstance(value, list):
            _refuse(value, name, "a list")
        for item in value:
            check_item(item, f"an item of {name}")

    return check


def _tuple(checks: list[_Check]) -> _Check:
    def check(value: Any, name: str) -> None:
        if not isinstance(value, tuple) or len(value) != len(checks):
            _refuse(value, name, f"a tuple of {len(checks)}")
        for check_part, part in zip(checks, value, strict=True):
            check_part(part, f"a part of {name}")

    return check


def _record(kind: Any) -> _Check:
    """Accepts any value with the record's attributes, as the bindings do."""
    hints = typing.get_type_hints(kind)
    fields = [(field.name, _check_of(hints[field.name]), type(None) in typing.get_args(hints[field.name])) for field in dataclasses.fields(kind)]

    def check(value: Any, name: str) -> None:
        for field, check_field, is_optional in fields:
            try:
                part = getattr(value, field)
            except AttributeError:
                _refuse(value, name, kind.__name__)
            if part is not None or not is_optional:
                check_field(part, name if field == "value" else field)

    return check


# Compiling a check takes longer than a call, so a module has them all from its build.
for _hint in (wire.HandlerOutput, wire.HandlerDescription, wire.Level):
    _check_of(_hint)
