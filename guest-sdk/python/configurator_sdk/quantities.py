"""Converts quantities, such as `500m` and `1.5Gi`, to integers and back."""

import re

from .errors import HandlerError

__all__ = ["format_binary", "format_milli", "milli_value", "value"]

_SYNTAX = re.compile(r"([+-]?)(?=\.?\d)(\d{0,99})(?:\.(\d{0,99}))?(?:([numkMGTPE])|([KMGTPE]i)|[eE]([+-]?\d{1,4}))?", re.ASCII)
_DECIMAL = ["n", "u", "m", "", "k", "M", "G", "T", "P", "E"]
_BINARY = ["", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei"]


def value(quantity: str | float) -> int:
    """Returns a quantity in whole units, such as bytes. Rounds away from zero.

    Raises a fatal `HandlerError` if the quantity is malformed, or the result needs more than 63 bits.
    """
    return _scaled(quantity, 0)


def milli_value(quantity: str | float) -> int:
    """Works like `value`, but returns thousandths, such as millicores."""
    return _scaled(quantity, 3)


def format_binary(units: int) -> str:
    """Writes whole units with the largest binary suffix that is exact, as in `1536Mi`."""
    suffix = ""
    for larger in _BINARY[1:]:
        if units and units % 1024 == 0:
            units, suffix = units // 1024, larger
    return f"{units}{suffix}"


def format_milli(thousandths: int) -> str:
    """Writes thousandths, as in `1500m` or `2`."""
    return f"{thousandths}m" if thousandths % 1000 else str(thousandths // 1000)


def _scaled(quantity: str | float, scale: int) -> int:
    if match := _SYNTAX.fullmatch(str(quantity)):
        sign, whole, fraction, decimal, binary, power = match.groups("")
        digits = int(whole + fraction) << 10 * _BINARY.index(binary)
        exponent = int(power or 3 * _DECIMAL.index(decimal) - 9) + scale - len(fraction)
        magnitude: int = -(-digits // 10**-exponent) if exponent < 0 else digits * 10**exponent
        if magnitude < 2**63:
            return -magnitude if sign == "-" else magnitude
    raise HandlerError(f"the quantity `{quantity}` is malformed or out of range; write it like 500m, 2 or 1.5Gi", fatal=True)
