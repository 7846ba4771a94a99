"""The inputs of a handler other than its object."""

from collections.abc import Callable
from typing import Any

from configurator_sdk import Accepts, HandlerError, Input, Output, RequestError, Result, View, handler

from .parameter import parameter


def kind(error: RequestError) -> str:
    """The kind in the contract's spelling."""
    return error.kind.name.lower().replace("_", "-")


def summarize(result: Result) -> dict[str, Any]:
    """Summarizes a result."""
    error = result.error
    return {
        "name": result.name,
        "declarative": result.is_declarative,
        "objects": [] if error else result.objects,
        "error": error
        and {
            "kind": kind(error),
            "message": error.message,
            "retryable": error.retryable,
            "status": error.status,
        },
        "response": summarize_response(result),
        "created": result.created,
        "finished": result.finished,
    }


def summarize_response(result: Result) -> dict[str, Any] | None:
    try:
        response = result.response
    except HandlerError:
        return None
    return {
        "status": response.status,
        "type": response.header("Content-Type"),
        "body": response.body.decode(errors="replace"),
    }


@handler("results", description="Reads results.")
def results(input: Input) -> Output:
    """Reports each result in order, whether the required result `wanted` was found, and that `absent` is missing."""
    summaries: list[dict[str, Any]] = []
    for _, entry in input.results.all():
        summaries += [summarize(one) for one in (entry if isinstance(entry, list) else [entry])]
    return (
        Output()
        .pass_on("all", summaries)
        .pass_on("found", input.result("wanted").found is not None)
        .pass_on("absent", input.result_opt("absent") is not None)
    )


@handler("groups", description="Reads groups of results.")
def groups(input: Input) -> Output:
    pods = input.group("pods")
    return (
        Output()
        .pass_on("pods", [one.name for one in pods])
        .pass_on("failed", sum(one.error is not None for one in pods))
        .pass_on("none", [one.name for one in input.group_opt("none")])
    )


@handler("reads", description="Reads in one of several ways.", accepts=Accepts.EITHER)
def reads(input: Input) -> Output:
    """Reads the result `asked`, the group `asked`, or the watch event, depending on the parameter `read`."""
    readers: dict[str, Callable[[], Any]] = {
        "succeeded": lambda: input.result("asked").succeeded() is not None,
        "object": lambda: input.result("asked").object,
        "objects": lambda: input.result("asked").objects,
        "json": lambda: input.result("asked").response.json(),
        "group": lambda: [one.name for one in input.group("asked")],
        "answers": lambda: [one.name for one in input.answers("asked")],
        "event": lambda: input.event.name.lower(),
    }
    return Output().pass_on("read", readers[parameter(input, "read")]())


@handler("nested-json", description="Puts a document into another.")
def nested_json(input: Input) -> Output:
    """Puts the argument `raw` into documents, unchanged."""
    raw = input.arg_json("raw")
    return Output().pass_on("object", {"a": raw}).pass_on("list", [1, (raw, raw), "é"])


@handler("arguments", description="Reads and passes on arguments.")
def arguments(input: Input) -> Output:
    """Reads one argument, and passes on another unchanged."""
    return Output().pass_on("count", input.arg("count") + 1).pass_on("raw", input.arg_json("raw"))


@handler("context", description="Reads the call context.")
def context(input: Input) -> Output:
    call_context = input.context
    cause = call_context.cause
    detail: Any = None
    if cause.signal is not None:
        detail = {"name": cause.signal.name, "data": cause.signal.data}
    elif cause.changed is not None:
        key = cause.changed
        detail = [key.group, key.version, key.plural, key.namespace, key.name]
    return Output().data(
        {
            "configurator": call_context.configurator,
            "phase": call_context.phase,
            "node": call_context.node,
            "entry": call_context.entry,
            "attempt": call_context.attempt,
            "cause": cause.kind,
            "detail": detail,
            "now": call_context.now,
            "seed": str(call_context.seed),
            "runId": call_context.run_id,
            "parameters": input.parameters,
        }
    )


@handler("state", description="Reads its stored state.", view=View.CHECK_LIST)
def state(input: Input) -> Output:
    """Increments its counter. Reports its last failure, the result of `ask`, and the step that the parameter `step` names."""
    count = (input.notes or {}).get("count", 0)
    last: dict[str, Any] = {}
    if input.last is not None:
        error = input.last.error
        last = {
            "failed": input.last.failed,
            "fatal": input.last.fatal,
            "error": error and error.message,
        }
    answered = input.answer("ask")
    answer = None if answered is None else answered.object
    step = input.output_of(parameter(input, "step"))
    return (
        Output()
        .data({"count": count + 1})
        .output({"answer": answer, "step": step})
        .details(last)
        .progress(50, "half")
        .again()
    )
