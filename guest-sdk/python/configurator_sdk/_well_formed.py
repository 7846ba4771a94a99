"""Makes the text that crosses to the host valid Unicode. A `str` can hold half a character, which UTF-8 cannot."""

from dataclasses import replace
from typing import Any

_PLAIN = frozenset({int, bool, float, bytes, type(None)})


def well_formed(value: Any) -> Any:
    """Returns a wire value in which U+FFFD replaces each half of a character. Copies only the parts that change."""
    kind = type(value)
    if kind in _PLAIN:
        return value
    if isinstance(value, str):
        return value if value.isascii() else _text(value)
    if kind is list or kind is tuple:
        parts = [well_formed(part) for part in value]
        return value if all(new is old for new, old in zip(parts, value, strict=True)) else kind(parts)
    changes = {}
    for name in getattr(kind, "__dataclass_fields__", ()):
        old = getattr(value, name)
        if old is not None and (new := well_formed(old)) is not old:
            changes[name] = new
    return replace(value, **changes) if changes else value


def _text(text: str) -> str:
    try:
        text.encode()
    except UnicodeEncodeError:
        return "".join(["\ufffd" if "\ud800" <= one <= "\udfff" else one for one in text])
    return text
