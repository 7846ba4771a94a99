"""The JSON documents that a module exchanges with the host.

A handler's documents are written without whitespace, with keys in insertion order. Integers keep their digits in both directions, up to
Python's limit of 4,300 digits for an `int`. Other numbers are floats.
"""

import json
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any, NoReturn

__all__ = ["Json", "member", "text", "value"]


class Json(str):
    """A document that is already serialized as JSON. It is passed on byte for byte, alone or inside another document. Any other `str`
    becomes a JSON string.
    """

    __slots__ = ()


def text(document: Any) -> str:
    """Serializes the document as JSON text.

    A `datetime` with a time zone becomes a text in UTC. Raises `TypeError` or `ValueError` for values that JSON cannot represent, such as
    NaN, infinities and bytes.
    """
    if type(document) is Json:
        return str(document)
    written = _encode(document)
    encode = _encode
    if not written.isascii():
        try:
            written.encode()
        except UnicodeEncodeError:
            # UTF-8 cannot encode an unpaired surrogate, so it needs an escape.
            encode = _encode_ascii
            written = encode(document)
    return _serialize(document, encode) if _holds_json(document) else written


def value(document: str) -> Any:
    """Parses JSON text. Raises `ValueError` if it is invalid."""
    try:
        found, end = _decode_raw(document)
    except ValueError:
        end = -1
    # The other decoder handles surrounding whitespace and reports errors. Calling it every time costs as much as parsing a small document.
    return found if end == len(document) else _decode(document)


def member(document: str, name: str) -> Any:
    """Returns the member of a JSON object with this name, or `None`, without parsing the rest. The first duplicate wins."""
    if not isinstance(name, str):
        raise TypeError(f"name must be str, not {type(name).__name__}")
    try:
        at = 1 if document[0] == "{" else 0
        while at:
            key, end = _decode_raw(document, at)
            # The other decoder handles whitespace and errors.
            if document[end] != ":":
                break
            found, end = _decode_raw(document, end + 1)
            if key == name:
                return found
            at = end + 1 if document[end] == "," else 0
    except (ValueError, IndexError):
        pass
    return value(document).get(name)


def _holds_json(document: Any) -> bool:
    """Returns whether a part of the document is already JSON text, which the encoder would treat as an ordinary `str`."""
    parts = document.values() if isinstance(document, dict) else document if isinstance(document, (list, tuple)) else ()
    for part in parts:
        kind = type(part)
        if kind is Json or (kind not in _SIMPLE and _holds_json(part)):
            return True
    return False


def _serialize(document: Any, encode: Callable[[Any], str]) -> str:
    """Serializes an encodable document, and copies the parts that are already JSON text verbatim."""
    if type(document) is Json:
        return str(document)
    if isinstance(document, dict):
        # A key need not be a `str`, so the encoder converts it.
        members = (encode({key: 0})[1:-2] + _serialize(part, encode) for key, part in document.items())
        return "{" + ",".join(members) + "}"
    if isinstance(document, (list, tuple)):
        return "[" + ",".join([_serialize(part, encode) for part in document]) + "]"
    return encode(document)


def _refuse(constant: str) -> NoReturn:
    raise ValueError(f"{constant} is not valid JSON")


def _time(value: object) -> str:
    if not isinstance(value, datetime):
        raise TypeError(f"Object of type {type(value).__name__} is not JSON serializable")
    if value.utcoffset() is None:
        raise TypeError("a datetime needs a time zone; start from `cluster.now`")
    return value.astimezone(UTC).isoformat().replace("+00:00", "Z")


_SIMPLE = frozenset({str, int, float, bool, type(None)})
_encode = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"), default=_time).encode
_encode_ascii = json.JSONEncoder(allow_nan=False, separators=(",", ":"), default=_time).encode
_decoder = json.JSONDecoder(parse_constant=_refuse)
_decode, _decode_raw = _decoder.decode, _decoder.raw_decode
