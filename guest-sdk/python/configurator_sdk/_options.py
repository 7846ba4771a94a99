"""Refuses a text in place of an option's constant, while the traceback still shows the handler's line."""

from typing import TypeVar

_Option = TypeVar("_Option")


def constant(name: str, value: _Option, example: str) -> _Option:
    """Returns the value of the option `name`. `example` is one of its constants."""
    if isinstance(value, str):
        raise TypeError(f"{name} takes a constant such as {example}, not the text {value!r}")
    return value
