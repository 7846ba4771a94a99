"""The state that a handler stored."""

from collections.abc import Iterable, Mapping
from typing import Any

from . import document, wire
from ._lazy import cached_property
from ._typed import typed
from .document import Json
from .errors import HandlerError
from .results import Result, Results, entries

__all__ = ["State"]


class State:
    """In a machine: the state that the previous entry of the same handler stored."""

    def __init__(self, state: wire.HandlerState) -> None:
        self._state = state
        self.start_time: str | None = state.start_time
        """The time at which the handler started."""
        self.end_time: str | None = state.end_time
        """The time at which the handler ended."""
        self.done: bool = state.done
        """True if the handler's work is complete."""
        self.failed: bool = state.failed
        """True if the handler failed."""
        self.fatal: bool = state.fatal
        """True if the failure was fatal."""
        self.error = None if state.error is None else HandlerError.of_wire(state.error)
        """The handler's failure, if any."""
        self.data_json = None if state.data is None else Json(state.data)
        """The handler's own notes as text, or `None`."""
        self.results = Results("the previous entry", state.request_results)
        """The results of the previous entry's requests."""

    @cached_property
    def data(self) -> Any:
        """The handler's own notes, or `None`."""
        return None if self.data_json is None else document.value(self.data_json)

    @classmethod
    @typed
    def of(
        cls,
        *results: Result,
        data: Any = None,
        error: HandlerError | None = None,
        groups: Mapping[str, Iterable[Result]] | None = None,
    ) -> "State":
        """Creates a test state for a handler that stored these notes, failed with this error, or requested these results."""
        return cls(
            wire.HandlerState(
                None,
                None,
                False,
                error is not None,
                error is not None and error.fatal,
                None if error is None else error.to_wire(),
                None if data is None else document.text(data),
                entries(results, (groups or {}).items()),
            )
        )

    def to_wire(self) -> wire.HandlerState:
        """Converts to the wire format."""
        return self._state
