"""The output of a handler."""

from collections.abc import Iterable
from datetime import timedelta
from typing import Any

from . import document, wire
from ._checks import checked, instance, texts
from ._options import BatchErrorOption, EventTypeOption, constant
from ._typed import typed
from .errors import HandlerError, milliseconds
from .wire import BatchErrorStrategy, EventType, ExecuteStrategy, ObjectKey, ObjectRef

__all__ = ["BatchErrorStrategy", "EventType", "Output"]


class Output:
    """The output of a handler: requests and related data. Each method returns the output itself, so you can chain calls.

    If an output uses an unsupported feature, the host executes none of it, and the run fails. In a chain, the host refuses `again()`, `wait`
    and `next_phase`. In a machine, it refuses `desired` from a node with `once`, and from all but one of several parallel nodes. Outside a
    pipeline, it refuses `stop`, `remove_from_plan` and `read`. With a delay, `again` requeues the object of a chain. In a chain, the host
    ignores `data`, `output`, `details` and `progress`.
    """

    def __init__(self, *requests: wire.ResourceRequest) -> None:
        self.requests: list[wire.ResourceRequest] = _requests(requests)
        """The requests. Each name must be unique within the output and must differ from every `group_by`."""
        self._wire = wire.HandlerOutput(
            wire.Requests(None, self.requests, None),
            [],
            wire.Outcome_Done(),
            None,
            [],
            None,
            [],
            None,
            None,
            None,
            None,
            [],
            [],
        )

    def request(self, *requests: wire.ResourceRequest) -> "Output":
        """Adds requests."""
        self.requests.extend(_requests(requests))
        return self

    def serial(self) -> "Output":
        """Sends the requests in order. The first uncaught failure stops the rest."""
        self._wire.requests.execute_strategy = ExecuteStrategy.SERIAL
        return self

    def parallel(self) -> "Output":
        """Sends the requests in parallel. This is the default."""
        self._wire.requests.execute_strategy = ExecuteStrategy.PARALLEL
        return self

    def graph(self) -> "Output":
        """Sends each request when its dependencies are ready."""
        self._wire.requests.execute_strategy = ExecuteStrategy.GRAPH
        return self

    def batch_error_strategy(self, strategy: BatchErrorOption) -> "Output":
        """Sets how the host handles failed requests that have a `group_by` and no `on_error`. Default: the failures are caught."""
        self._wire.requests.batch_error_strategy = checked(
            constant("strategy", strategy, BatchErrorStrategy), BatchErrorStrategy | None, "strategy"
        )
        return self

    def pass_on(self, key: str, value: Any) -> "Output":
        """Passes a document to the next phase, which reads it with `Input.arg`."""
        self._wire.pass_through_args.append((checked(key, str, "key"), document.text(value)))
        return self

    def status(self, status: Any, *, of: ObjectRef | None = None) -> "Output":
        """Merges this document into the object's status by server-side apply, at the end of the run. In a batch, `of` names the object."""
        self._wire.statuses.append(checked(wire.StatusUpdate(of, document.text(status))))
        return self

    def event(
        self,
        reason: str,
        message: str,
        *,
        type: EventTypeOption = EventType.NORMAL,
        of: ObjectRef | None = None,
    ) -> "Output":
        """Adds a Kubernetes Event about the object. The host publishes it once the requests of this phase have succeeded. In a batch, `of`
        names the object.
        """
        self._wire.events.append(checked(wire.Event(of, constant("type", type, EventType), reason, message)))
        return self

    def data(self, data: Any) -> "Output":
        """Stores the handler's own notes, which its next entry receives as `Input.notes`."""
        self._wire.data = document.text(data)
        return self

    def output(self, output: Any) -> "Output":
        """Stores a value for later steps of the same flow, which read it with `Input.output_of`."""
        self._wire.output = document.text(output)
        return self

    def details(self, details: Any) -> "Output":
        """Sets the details that the view `OBJECT_DETAIL` displays."""
        self._wire.details = document.text(details)
        return self

    def progress(self, percent: int, message: str) -> "Output":
        """Reports the handler's progress, from 0 to 100 percent."""
        self._wire.progress = checked(wire.Progress(max(0, min(100, percent)), message))
        return self

    def again(self, after: timedelta | float | None = None) -> "Output":
        """Requeues the object after this delay. In a machine: enters this handler again, with the results of the requests."""
        self._wire.outcome = wire.Outcome_Again(milliseconds(after))
        return self

    def wait(
        self,
        *,
        after: timedelta | float | None = None,
        signals: Iterable[str] = (),
        objects: Iterable[ObjectKey] = (),
    ) -> "Output":
        """In a machine: waits without occupying memory in the host. The host enters this handler again at the first of these events."""
        self._wire.outcome = wire.Outcome_Wait(checked(wire.Wake(milliseconds(after), texts(signals), list(objects))))
        return self

    @typed
    def failed(self, error: HandlerError) -> "Output":
        """Fails like raising the error, but keeps statuses, events, data and progress. Requests and reads are dropped, because the contract
        allows none in a failed output.
        """
        self.requests.clear()
        self._wire.reads.clear()
        self._wire.outcome = wire.Outcome_Failed(error.to_wire())
        return self

    def stop(self) -> "Output":
        """Stops a pipeline. The host skips the remaining handlers."""
        self._wire.outcome = wire.Outcome_Stop()
        return self

    def next_phase(self, phase: str) -> "Output":
        """In a machine: moves to this phase, regardless of the transitions."""
        self._wire.next = None if phase is None else checked(phase, str, "phase")
        return self

    def desired(self, desired: wire.DesiredSet) -> "Output":
        """Sets the complete desired set of the owner. The host deletes members that the set omits. In a pipeline, the entries are added to
        the plan.

        Takes a `desired_set`, or the set of `Input.plan`.
        """
        self._wire.desired = None if desired is None else instance(desired, wire.DesiredSet, "the set")
        return self

    def remove_from_plan(self, *names: str) -> "Output":
        """In a pipeline: removes from the plan the requests and entries with these names."""
        self._wire.remove_from_plan.extend(checked(name, str, "a name") for name in names)
        return self

    def read(self, *requests: wire.ResourceRequest) -> "Output":
        """In a pipeline: adds read-only requests. The host enters this handler again with the results, which `Input.answer` returns."""
        self._wire.reads.extend(_requests(requests))
        return self.again()

    def to_wire(self) -> wire.HandlerOutput:
        """Converts to the wire format, with every field. Useful in tests."""
        return self._wire


def _requests(requests: Iterable[wire.ResourceRequest]) -> list[wire.ResourceRequest]:
    return [instance(request, wire.ResourceRequest, "a request") for request in requests]
