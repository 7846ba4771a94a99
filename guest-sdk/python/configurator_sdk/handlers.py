"""The handlers of a module."""

import re
import sys
import traceback
from collections.abc import Callable
from typing import Any, NamedTuple, TypeVar

from . import document, log, wire
from ._checks import checked
from ._options import AcceptsOption, ViewOption, constant
from .errors import HandlerError
from .inputs import Input
from .outputs import Output
from .wire import Accepts, View

__all__ = ["Accepts", "View", "call", "describe", "handler"]

Run = Callable[[Input], Output]
Decorated = TypeVar("Decorated", bound=Run)


class _Handler(NamedTuple):
    run: Run
    description: wire.HandlerDescription


_HANDLERS: dict[str, _Handler] = {}


def _check_name(name: object) -> None:
    # Without parentheses, a decorator receives the function, and would register nothing.
    if callable(name):
        raise TypeError(f'a handler needs a name; add ("{getattr(name, "__name__", "NAME")}") to its decorator')


def handler(
    name: str,
    *,
    description: str = "",
    view: ViewOption = View.NONE,
    accepts: AcceptsOption = Accepts.ONE,
    parameters_schema: Any = None,
    capabilities: Any = None,
) -> Callable[[Decorated], Decorated]:
    """Registers a function as the handler with this name. The function is unchanged, so tests can call it.

    - `description`: one sentence for `configurator inspect`.
    - `view`: how its progress is displayed, in a machine.
    - `accepts`: whether the handler accepts one object, a batch, or both.
    - `parameters_schema`: the JSON Schema that the Configurator's `spec.parameters` must meet. `configurator inspect` shows it. The host
      does not validate the parameters against it, so the handler must.
    - `capabilities`: the maximum capabilities that the handler needs, in the form of the Configurator's `spec.capabilities`. The host
      refuses to run the module if a Configurator grants less. If omitted, the handler declares no capabilities.
    """
    _check_name(name)

    def register(run: Decorated) -> Decorated:
        if not name:
            raise ValueError("a handler needs a name")
        if name in _HANDLERS:
            raise ValueError(f"two handlers have the name {name!r}")
        schema = None if parameters_schema is None else document.text(parameters_schema)
        limits = None if capabilities is None else document.text(capabilities)
        shown, accepted = constant("view", view, View), constant("accepts", accepts, Accepts)
        described = checked(wire.HandlerDescription(name, description, shown, accepted, schema, limits))
        _HANDLERS[name] = _Handler(run, described)
        return run

    return register


def describe() -> wire.ModuleDescription:
    """The handlers, in the order of declaration."""
    return wire.ModuleDescription([one.description for one in _HANDLERS.values()])


def call(name: str, input: Input) -> Output:
    """Calls the handler with this name, as the host does. Anything that it raises becomes a `HandlerError`."""
    found = _HANDLERS.get(name)
    if found is None:
        known = ", ".join(_HANDLERS)
        raise HandlerError(f"this module has no handler `{name}`; it has: {known}", fatal=True)
    accepts = found.description.accepts
    if accepts == Accepts.ONE and input.is_batch:
        message = f"handler `{name}` takes one object, and got a batch: remove `chain.batch` from the Configurator"
        raise HandlerError(message, fatal=True)
    if accepts == Accepts.BATCH and not input.is_batch:
        message = f"handler `{name}` takes a batch, and got one object: add `chain.batch` to the Configurator"
        raise HandlerError(message, fatal=True)
    try:
        output = found.run(input)
        if not isinstance(output, Output):
            raise TypeError(f"handler `{name}` returned {type(output).__name__}, not an Output")
        return output
    except HandlerError:
        raise
    except Exception as error:
        if isinstance(error, ModuleNotFoundError):
            error.add_note("Import it at the top of your file, so that the build includes it.")
        log.error(_traceback())
        raise _Uncaught(f"{type(error).__name__}: {_summary(error)}") from error


def _summary(error: Exception) -> str:
    """Returns the text of an exception. The position of PyYAML's would be in a later line, which a status omits."""
    mark = getattr(error, "problem_mark", None)
    return f"{getattr(error, 'problem', '')} at line {mark.line + 1}, column {mark.column + 1} of the YAML" if mark else str(error)


class _Uncaught(HandlerError):
    """Stands for the exception that is its cause."""

    def with_place(self) -> HandlerError:
        """Adds the last line of the author's files that the exception passed. Those share their folder with the handler."""
        places = [
            (re.split(r"^(/\d+/)", frame.f_code.co_filename)[-2:], line)
            for frame, line in traceback.walk_tb(self.__cause__.__traceback__ if self.__cause__ else None)
            if frame.f_globals.get("__name__", "").partition(".")[0] not in _LIBRARIES
        ]
        own = [f"{path[-1]}:{line}" for path, line in places if path[:-1] == places[0][0][:-1]]
        return HandlerError(f"{self.message} ({own[-1]})") if own else self


_LIBRARIES = sys.stdlib_module_names | {"configurator_sdk", "_configurator_interpreter"}


def _traceback() -> str:
    # The build mounts each search path as a numbered folder.
    return re.sub(r'File "/\d+/', 'File "', traceback.format_exc())
