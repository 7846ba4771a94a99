"""Sends the output of `print` and `logging` to the host's log while a handler runs."""

import sys
from typing import TYPE_CHECKING, Any, TextIO

from . import log
from .wire import Level

if TYPE_CHECKING:
    import logging


class _Lines:
    """Stands in for a standard stream."""

    def __init__(self, level: Level, original: TextIO) -> None:
        self.level, self.original = level, original
        self.rest = ""

    def write(self, text: str) -> int:
        if not _is_open:
            return self.original.write(text)
        self.rest += text
        # `print` writes its line break separately, so a text stays one record, and the host sees a secret whole.
        if text.endswith("\n"):
            whole, self.rest = self.rest[:-1], ""
            log.line(self.level, whole)
        return len(text)

    def writelines(self, lines: list[str]) -> None:
        self.write("".join(lines))

    def __getattr__(self, name: str) -> Any:
        return getattr(self.original, name)


_STREAMS = (_Lines(Level.INFO, sys.stdout), _Lines(Level.WARN, sys.stderr))
_is_open = False
"""False while a build runs, when there is no host."""


def install() -> None:
    """Replaces the standard streams. Runs at build time, after the author's imports."""
    vars(sys).update(stdout=_STREAMS[0], stderr=_STREAMS[1])
    if "logging" in sys.modules:
        _route_logging()


def begin() -> None:
    """Starts a call."""
    global _is_open
    _is_open = True


def end() -> None:
    """Ends a call, and logs its unfinished lines."""
    global _is_open
    for stream in _STREAMS:
        if stream.rest:
            stream.write("\n")
    _is_open = False


def _route_logging() -> None:
    """Gives a record for a standard stream its own level. Adds no handler, so that `basicConfig` still works."""
    import logging

    standard = (*_STREAMS, *(stream.original for stream in _STREAMS))
    levels = ((logging.ERROR, Level.ERROR), (logging.WARNING, Level.WARN), (logging.INFO, Level.INFO))
    plain, original = logging.Formatter(), logging.StreamHandler.emit

    def emit(self: "logging.StreamHandler[Any]", record: logging.LogRecord) -> None:
        if not _is_open or self.stream not in standard:
            return original(self, record)
        level = next((level for least, level in levels if record.levelno >= least), Level.DEBUG)
        fields = {} if record.name == "root" else {"logger": record.name}
        return log.line(level, plain.format(record), **fields)

    logging.StreamHandler.emit = emit  # type: ignore[assignment, method-assign]
    # The host decides which levels appear, and Python's default would hide `info` from it.
    if not logging.root.handlers and logging.root.level == logging.WARNING:
        logging.root.setLevel(logging.INFO)
    if logging.lastResort is not None:
        logging.lastResort.setLevel(logging.NOTSET)
