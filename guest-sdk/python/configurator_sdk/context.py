"""Information about a call and its cause."""

from datetime import datetime
from typing import Any

from . import document, wire
from ._lazy import cached_property
from .document import Json
from .wire import ObjectKey

__all__ = ["Cause", "Context", "ObjectKey", "Signal"]


class Signal:
    """A signal that a person or another program sent to the run."""

    def __init__(self, signal: wire.Signal) -> None:
        self.name: str = signal.name
        """The name of the signal."""
        self.data_json = None if signal.data is None else Json(signal.data)
        """The signal's payload as JSON text, or `None`."""

    @property
    def data(self) -> Any:
        """The signal's payload, or `None`."""
        return None if self.data_json is None else document.value(self.data_json)


class Cause:
    """The reason for this call."""

    def __init__(self, cause: wire.Cause) -> None:
        self.kind: str = _KINDS[type(cause)]
        """One of:

        - `entered`: the first call in this phase.
        - `retry`: the previous call or one of its requests failed.
        - `again`: the previous call ended with `Output.again`.
        - `timer`: the time set in `Output.wait` has elapsed.
        - `signal`: a signal arrived.
        - `changed`: an object named in `Output.wait` has changed.
        - `recovered`: the host restarted or another host took over. `Input.last` is the stored state, without results.
        """
        self.signal = Signal(cause.value) if isinstance(cause, wire.Cause_Signal) else None
        """The signal, for the kind `signal`."""
        self.changed: ObjectKey | None = cause.value if isinstance(cause, wire.Cause_Changed) else None
        """The changed object, for the kind `changed`."""


class Context:
    """Information about a call. It does not change during the call."""

    def __init__(self, context: wire.Context) -> None:
        self._context = context
        self.configurator: str = context.configurator
        """The name of the Configurator."""
        self.phase: str = context.phase
        """The phase."""
        self.node: str = context.node
        """The path of the handler's node in the phase's tree, such as `install/prepare/create-pods`. Without a tree, it is the phase's
        name.
        """
        self.entry: int = context.entry
        """Counts from 1. `again` and the end of a `wait` increment it, but a retry does not."""
        self.attempt: int = context.attempt
        """Counts from 1 within an entry. A retry increments it."""
        self.now: str = context.now
        """The time when this entry began, such as `2026-01-31T08:00:00.000Z`. It is the same on a retry."""
        self.seed: int = context.seed
        """A random seed below 2^53. It is derived from the run's id, the node and the entry, so it is the same on a retry."""
        self.run_id: str = context.run_id
        """Stable for one run of one object. Use it in names that must not change on a retry."""

    @property
    def time(self) -> datetime:
        """`now` as a `datetime` in UTC."""
        return datetime.fromisoformat(self.now)

    @cached_property
    def cause(self) -> Cause:
        """The reason for this call."""
        return Cause(self._context.cause)

    @staticmethod
    def wire_of(parameters: Any = None, **fields: Any) -> wire.Context:
        """Creates the wire form for a test. `fields` override the defaults. `cause` is the name of a kind, or a cause of the contract."""
        phase = fields.get("phase", "root")
        cause = fields.pop("cause", "entered")
        if isinstance(cause, str):
            cause = next(kind for kind, name in _KINDS.items() if name == cause)()
        defaults: dict[str, Any] = {
            "configurator": "test",
            "phase": phase,
            "node": phase,
            "entry": 1,
            "attempt": 1,
            "cause": cause,
            "now": "2026-01-01T00:00:00.000Z",
            "seed": 0,
            "parameters": document.text({} if parameters is None else parameters),
            "run_id": "run",
        }
        return wire.Context(**{**defaults, **fields})


_KINDS = {
    wire.Cause_Entered: "entered",
    wire.Cause_Retry: "retry",
    wire.Cause_Again: "again",
    wire.Cause_Timer: "timer",
    wire.Cause_Signal: "signal",
    wire.Cause_Changed: "changed",
    wire.Cause_Recovered: "recovered",
}
