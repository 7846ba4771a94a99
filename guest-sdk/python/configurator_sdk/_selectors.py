"""Selectors, as text or as a `dict`."""

import re
from collections.abc import Mapping
from typing import Any

from ._checks import checked

Selector = str | Mapping[str, Any]

_STRUCTURED = {"matchLabels", "matchExpressions"}
_WORD = re.compile(r"[\w./-]*", re.ASCII)


def label_text(selector: Selector | None) -> str | None:
    """Returns a label selector as text."""
    if not isinstance(selector, Mapping):
        return selector
    if not selector.keys() & _STRUCTURED:
        selector = {"matchLabels": selector}
    if not selector.keys() <= _STRUCTURED:
        raise ValueError("labels must have no other fields beside matchLabels and matchExpressions")
    equal = sorted(f"{_key(key)}={_word(value)}" for key, value in (selector.get("matchLabels") or {}).items())
    return ",".join([*equal, *map(_expression, selector.get("matchExpressions") or ())]) or None


def field_text(selector: str | Mapping[str, str] | None) -> str | None:
    """Returns a field selector as text."""
    if not isinstance(selector, Mapping):
        return selector
    values = {_key(path): re.sub(r"[\\,=]", r"\\\g<0>", checked(value, str, "a value of fields")) for path, value in selector.items()}
    return ",".join(sorted(f"{path}={value}" for path, value in values.items())) or None


def _expression(expression: Mapping[str, Any]) -> str:
    key, values = _key(expression.get("key")), checked(expression.get("values") or [], list[str], "the values of an expression")
    match expression.get("operator"), bool(values):
        case "In" | "NotIn" as operator, True:
            return f"{key} {operator.lower()} ({','.join(map(_word, values))})"
        case "Exists", False:
            return key
        case "DoesNotExist", False:
            return f"!{key}"
    raise ValueError("an expression of labels must have the operator In or NotIn with values, or Exists or DoesNotExist without")


def _key(key: object) -> str:
    if not _word(key):
        raise ValueError("a key of a selector must not be empty")
    return str(key)


def _word(word: object) -> str:
    # Any other character would change the meaning of the selector.
    if not isinstance(word, str) or not _WORD.fullmatch(word):
        raise ValueError("a key or a value of a selector must be a str of letters, digits and -_./")
    return word
