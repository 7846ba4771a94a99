"""The error of a handler."""

from datetime import timedelta

from . import wire
from ._checks import checked, flag

__all__ = ["HandlerError"]


class HandlerError(Exception):
    """The error that a handler raises when it cannot produce an output.

    Unless the error is `fatal`, the host calls the handler again after `retry_after`, or the Configurator's backoff. A number counts as
    seconds. Use a fatal error for a failure that the same input always causes. The phase then fails immediately. In a machine, the host
    looks up `code` in the Configurator's `errorCodes`.

    Any other exception of a handler counts as a retryable error, with the exception's name and message.
    """

    def __init__(
        self,
        message: str,
        *,
        fatal: bool = False,
        retry_after: timedelta | float | None = None,
        code: str | None = None,
    ) -> None:
        super().__init__(message)
        self.message = str(message)
        self.fatal = flag(fatal, "fatal")
        self.retry_after = _duration(retry_after)
        self.code = None if code is None else checked(code, str, "code")

    @classmethod
    def of_wire(cls, error: wire.HandlerError) -> "HandlerError":
        """Converts from the wire format."""
        after = None if error.retry_after is None else timedelta(milliseconds=error.retry_after)
        return cls(error.message, fatal=error.fatal, retry_after=after, code=error.code)

    def to_wire(self) -> wire.HandlerError:
        """Converts to the wire format."""
        return wire.HandlerError(self.message, self.fatal, milliseconds(self.retry_after), self.code)


def _duration(span: timedelta | float | None) -> timedelta | None:
    if span is None or isinstance(span, timedelta):
        return span
    if isinstance(span, bool) or not isinstance(span, int | float):
        raise TypeError(f"a duration must be a number of seconds or a timedelta, not {type(span).__name__}")
    return timedelta(seconds=span)


def milliseconds(span: timedelta | float | None) -> int | None:
    """Converts a duration or a number of seconds to the contract's format: whole milliseconds, never negative."""
    span = _duration(span)
    return None if span is None else max(0, span // timedelta(milliseconds=1))
