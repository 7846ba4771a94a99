"""The input of a handler."""

from collections.abc import Iterable, Mapping
from typing import Any

from . import document, wire
from ._lazy import cached_property
from ._typed import typed
from .context import Context
from .document import Json
from .errors import HandlerError
from .outputs import Output
from .results import Result, Results, entries, missing
from .state import State
from .triggers import ARGUMENT, Trigger, from_argument, to_argument
from .wire import WatchEvent

__all__ = ["Input", "WatchEvent", "WatchedObject"]


class WatchedObject:
    """An object of the run."""

    def __init__(self, watched: wire.WatchedObject) -> None:
        self.event: WatchEvent = watched.event
        """The event that put the object in the run. Several changes since the last run count as one `MODIFIED`."""
        self.object_json = Json(watched.object)
        """The object as JSON text, as the watch delivered it."""

    @cached_property
    def object(self) -> Any:
        """The object."""
        return document.value(self.object_json)

    @cached_property
    def metadata(self) -> Any:
        """The object's metadata. Faster than `object` if you need nothing else, because the rest of the document is not parsed."""
        if "object" in self.__dict__:
            return self.object.get("metadata")
        return document.member(self.object_json, "metadata")


class Input:
    """The input of a handler. The same input must produce the same output.

    Documents are parsed on first access. Names that end in `_json` return the JSON text, which you can pass on unchanged.
    """

    def __init__(self, wired: wire.HandlerInput) -> None:
        self._wire = wired

    @cached_property
    def context(self) -> Context:
        """Information about this call."""
        return Context(self._wire.context)

    @property
    def is_batch(self) -> bool:
        """True if the run handles a batch."""
        return isinstance(self._wire.resource_object, wire.ResourceObject_Batch)

    @cached_property
    def objects(self) -> list[WatchedObject]:
        """All objects of the run: the single object, or the objects of the batch. Never empty."""
        resource = self._wire.resource_object
        watched = resource.value if isinstance(resource, wire.ResourceObject_Batch) else [resource.value]
        return [WatchedObject(one) for one in watched]

    @property
    def object(self) -> Any:
        """The object. For a batch, the first object."""
        return self.objects[0].object

    @property
    def object_json(self) -> Json:
        """The object as JSON text, as the watch delivered it. For a batch, the first object."""
        return self.objects[0].object_json

    @property
    def metadata(self) -> Any:
        """The object's metadata. Parses only the metadata, unless the object is already parsed. For a batch, uses the first object."""
        return self.objects[0].metadata

    @property
    def event(self) -> WatchEvent:
        """The event that caused the run. For a batch, the event of the first object."""
        return self.objects[0].event

    @property
    def trigger(self) -> Trigger:
        """The reason for the run. For a batch, the trigger of the first object."""
        return self.triggers[0]

    @cached_property
    def triggers(self) -> list[Trigger]:
        """The trigger for each of `objects`, in their order."""
        passed = _find(self._wire.pass_through_args, ARGUMENT)
        if passed is not None:
            return from_argument(passed)
        return [Trigger("resync" if one.event == WatchEvent.RESYNC else "change") for one in self.objects]

    @property
    def last_tick(self) -> str | None:
        """The latest time of `watch.schedule` that the object has lived through, whatever has started the run."""
        passed = _find(self._wire.pass_through_args, ARGUMENT)
        last: str | None = None if passed is None else document.value(passed)[0].get("lastTick")
        return last or self.trigger.time

    @cached_property
    def parameters(self) -> Any:
        """The Configurator's `spec.parameters`, overlaid with the parameters of the node. Missing parameters count as an empty object."""
        return document.value(self.parameters_json)

    @property
    def parameters_json(self) -> Json:
        """The parameters as text."""
        return Json(self._wire.context.parameters)

    @cached_property
    def results(self) -> Results:
        """The results of the previous phase's requests. Empty in the root phase."""
        return Results("the previous phase", self._wire.request_results)

    def result(self, name: str) -> Result:
        """Returns the result of the request with this name. Fails fatally if it is missing. The message lists the available results.

        A request that failed and was dropped has no result, so use `result_opt` for such requests.
        """
        return self.results.result(name)

    def result_opt(self, name: str) -> Result | None:
        """Returns the result of the request with this name, or `None`."""
        return self.results.result_opt(name)

    def group(self, key: str) -> list[Result]:
        """Returns the results of all requests with this `group_by`, in the order of the requests. Fails fatally if the group is missing."""
        return self.results.group(key)

    def group_opt(self, key: str) -> list[Result]:
        """Returns the results of all requests with this `group_by`, or an empty list if no request had it."""
        return self.results.group_opt(key)

    @property
    def args(self) -> list[str]:
        """The keys of the arguments that the previous phase passed on. Empty in the root phase."""
        return [key for key, _ in self._wire.pass_through_args if key != ARGUMENT]

    def arg(self, key: str) -> Any:
        """Returns the argument that the previous phase passed under this key. Fails fatally if it is missing."""
        found = self.arg_json(key)
        if found is None:
            known = [arg for arg in self._wire.pass_through_args if arg[0] != ARGUMENT]
            raise HandlerError(missing("the previous phase", "argument", key, known), fatal=True)
        return document.value(found)

    @typed
    def arg_json(self, key: str) -> Json | None:
        """Returns the argument that the previous phase passed under this key, as text, or `None`."""
        return _find(self._wire.pass_through_args, key)

    @cached_property
    def last(self) -> State | None:
        """In a machine: the state that the previous entry of this handler stored, if there was one."""
        return None if self._wire.last is None else State(self._wire.last)

    @typed
    def answer(self, name: str) -> Result | None:
        """In a machine: returns the result of the request with this name from the previous entry.

        Returns `None` in the first entry, if the request was not sent, or if the host no longer has the result. In that case, send the
        request again.
        """
        return None if self.last is None else self.last.results.result_opt(name)

    @typed
    def answers(self, key: str) -> list[Result]:
        """In a machine: returns the results of all requests with this `group_by` from the previous entry. The list is empty in the cases in
        which `answer` returns `None`.
        """
        return [] if self.last is None else self.last.results.group_opt(key)

    @property
    def notes(self) -> Any:
        """In a machine: the notes that this handler stored with `Output.data`, or `None`."""
        return None if self.last is None else self.last.data

    @property
    def outputs(self) -> list[str]:
        """In a machine: the paths of the steps that have stored an output."""
        return [path for path, _ in self._wire.outputs]

    def output_of(self, path: str) -> Any:
        """In a machine: returns the output that the step at this path stored with `Output.output`. Fails fatally if the step has no output.

        The path is relative to the flow. Outside a flow, it starts with the phase.
        """
        found = self.output_json(path)
        if found is None:
            known = self._wire.outputs
            raise HandlerError(missing("earlier steps", "output", path, known), fatal=True)
        return document.value(found)

    @typed
    def output_json(self, path: str) -> Json | None:
        """In a machine: returns the output that the step at this path stored, as text, or `None`."""
        return _find(self._wire.outputs, path)

    @property
    def plan(self) -> wire.Plan | None:
        """In a pipeline: the plan that earlier handlers and this handler have built. Otherwise `None`.

        Its requests and entries are in wire format. You can add them to an output unchanged, or changed with `dataclasses.replace`.
        `entry.content.value` holds an entry's object as text. Parse it with `document.value`, and create new content with
        `kubernetes.content`.
        """
        return self._wire.plan

    @classmethod
    @typed
    def of(
        cls,
        *objects: Any,
        batch: bool = False,
        event: WatchEvent = WatchEvent.MODIFIED,
        parameters: Any = None,
        results: Iterable[Result] = (),
        groups: Mapping[str, Iterable[Result]] | None = None,
        args: Mapping[str, Any] | None = None,
        args_of: Output | None = None,
        last: State | None = None,
        outputs: Mapping[str, Any] | None = None,
        plan_of: Output | None = None,
        trigger: Trigger | None = None,
        triggers: Iterable[Trigger] = (),
        **facts: Any,
    ) -> "Input":
        """Creates a test input for one object, or for a `batch` of all the objects.

        The defaults are the object `{}`, the root phase, the first entry, the first attempt, and the start of 2026. `args_of` is the output
        of the previous phase, which supplies the arguments. `plan_of` is an output whose requests and set are the plan. `facts` are fields
        of `Context`. `trigger` applies to all objects, and `triggers` has one for each.
        """
        watched = [wire.WatchedObject(document.text(one), event) for one in objects or ({},)]
        passed = [(key, document.text(one)) for key, one in (args or {}).items()]
        if args_of is not None:
            passed += args_of.to_wire().pass_through_args
        if trigger or triggers:
            passed.append(to_argument([trigger] * len(watched) if trigger else triggers))
        planned = None if plan_of is None else plan_of.to_wire()
        return cls(
            wire.HandlerInput(
                wire.ResourceObject_Batch(watched) if batch else wire.ResourceObject_One(watched[0]),
                entries(results, (groups or {}).items()),
                passed,
                None if last is None else last.to_wire(),
                [(path, document.text(one)) for path, one in (outputs or {}).items()],
                None if planned is None else wire.Plan(planned.requests, planned.desired),
                Context.wire_of(parameters, **facts),
            )
        )


def _find(documents: list[tuple[str, str]], key: str) -> Json | None:
    return next((Json(text) for known, text in documents if known == key), None)
