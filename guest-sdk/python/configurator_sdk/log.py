"""Writes lines to the host's log.

The host adds the Configurator, the object, the phase and the run's id to each line. It drops lines that exceed its limits: 1,000 lines and
64 KiB per call, and 4 KiB per line. `print` and `logging` write to the same log. Outside a module, lines go to standard error.
"""

import sys

from ._checks import checked
from ._well_formed import well_formed
from .wire import Level

__all__ = ["Level", "debug", "error", "info", "line", "trace", "warn"]

try:
    from wit_world.imports.log import log as _send  # type: ignore[import-not-found]
except ImportError:

    def _send(level: Level, message: str, fields: list[tuple[str, str]]) -> None:
        pairs = "".join(f" {name}={value!r}" for name, value in fields)
        print(f"{level.name} {message}{pairs}", file=sys.stderr)


def line(level: Level, message: str, /, **fields: object) -> None:
    """Logs a line with fields, which stay separate from the message in structured logs."""
    _send(checked(level, Level, "level"), well_formed(str(message)), well_formed([(name, str(value)) for name, value in fields.items()]))


def trace(message: str, /, **fields: object) -> None:
    """Logs a line for detailed tracing."""
    line(Level.TRACE, message, **fields)


def debug(message: str, /, **fields: object) -> None:
    """Logs a line for troubleshooting."""
    line(Level.DEBUG, message, **fields)


def info(message: str, /, **fields: object) -> None:
    """Logs a line about normal operation."""
    line(Level.INFO, message, **fields)


def warn(message: str, /, **fields: object) -> None:
    """Logs a line about something unexpected but harmless so far."""
    line(Level.WARN, message, **fields)


def error(message: str, /, **fields: object) -> None:
    """Logs a line about a failure."""
    line(Level.ERROR, message, **fields)
