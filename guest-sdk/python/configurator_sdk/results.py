"""The results of requests."""

import re
from collections.abc import Iterable
from typing import Any

from . import _withheld, document, wire
from ._checks import checked
from ._lazy import cached_property
from ._typed import typed
from .document import Json
from .errors import HandlerError
from .wire import ErrorKind, RequestError, RequestSink

__all__ = ["ErrorKind", "HttpResponse", "RequestError", "RequestSink", "Result", "Results"]


class HttpResponse:
    """The response of an HTTP endpoint."""

    def __init__(self, response: wire.HttpResponse) -> None:
        self.status: int = response.status
        """The HTTP status code, which can be any status."""
        self.headers: list[tuple[str, str]] = response.headers
        """Names are in lower case."""
        self.body: bytes = response.body
        """The body."""

    @typed
    def header(self, name: str) -> str | None:
        """Returns the value of the header with this name."""
        return next((value for known, value in self.headers if known == name.lower()), None)

    @typed
    def link(self, relation: str) -> str | None:
        """Returns the first link of the `Link` headers with this relation, such as `next`. See also `http.follow`."""
        links, target = ",".join(value for name, value in self.headers if name == "link"), None
        for part in map(str.strip, re.findall(r'(?:<[^>]*>?|"(?:[^"\\]|\\.)*"?|[^,;])+', links)):
            name, _, value = part.lower().partition("=")
            if part.startswith("<"):
                target = part.strip("<>")
            elif name.strip() == "rel":
                if target is not None and relation.lower() in value.replace('"', " ").split():
                    return target
                target = None
        return None

    def json(self) -> Any:
        """Parses the body. Invalid JSON is a fatal error, unless the status is 408, 429 or 5xx."""
        try:
            return document.value(self.body.decode())
        except ValueError as error:
            if self.status in (408, 429) or self.status >= 500:
                raise HandlerError(f"the endpoint responded with the status {self.status}, and without the expected JSON") from error
            raise HandlerError("the response body is not valid JSON", fatal=True) from error


class Result:
    """The response to a request, or the request's failure."""

    def __init__(self, result: wire.RequestResult) -> None:
        self._result = result

    @property
    def name(self) -> str:
        """The name of the request. It distinguishes the results of a group."""
        return self._result.request_name

    @property
    def sink(self) -> RequestSink:
        """The server that the request went to."""
        return self._result.request_sink

    @property
    def is_declarative(self) -> bool:
        """True if the request was declarative, so that the phase did not wait for it."""
        return self._result.is_declarative

    @property
    def created(self) -> str:
        """The time at which the request was made."""
        return self._result.created_timestamp

    @property
    def finished(self) -> str | None:
        """The time at which the request finished, or `None` for a pending declarative request."""
        return self._result.finished_timestamp

    @property
    def error(self) -> RequestError | None:
        """The caught failure of the request, if any, with `kind`, `message`, `retryable` and `status`."""
        return self._result.error

    def succeeded(self) -> "Result":
        """Returns this result. Raises an error with the request's name if it failed. The error is fatal unless a retry may help."""
        error = self.error
        if error is not None:
            message = f"the request `{self.name}` failed: {error.message}"
            raise HandlerError(message, fatal=not error.retryable)
        return self

    @cached_property
    def object(self) -> Any:
        """Returns the first document of the response. Raises like `succeeded`, or with a fatal error if the response has no document. See
        also `found`. If the host has withheld the content because no rule grants `get`, reading that content raises an error.
        """
        return _withheld.guard(self.name, self.sink, document.value(self.object_json))

    @property
    def object_json(self) -> Json:
        """Returns the first document of the response as text. Raises like `object`."""
        documents = self.succeeded()._result.query_objects
        if not documents:
            raise HandlerError(f"the result `{self.name}` has no object", fatal=True)
        return Json(documents[0])

    @cached_property
    def objects(self) -> list[Any]:
        """Returns all documents of the response: one for each item of a list. Raises like `succeeded`."""
        return [_withheld.guard(self.name, self.sink, document.value(one)) for one in self.objects_json]

    @property
    def objects_json(self) -> list[Json]:
        """Returns all documents of the response as text. Raises like `succeeded`."""
        return [Json(one) for one in self.succeeded()._result.query_objects]

    @property
    def found(self) -> Any:
        """Returns the first document, or `None` if the object does not exist. Raises like `succeeded` for any other failure."""
        error = self.error
        if error is not None and error.kind == ErrorKind.RESOURCE_NOT_FOUND:
            return None
        return self.object if self.succeeded()._result.query_objects else None

    @property
    def response(self) -> HttpResponse:
        """Returns the HTTP response, also that of a refused write whose error you catch. Without one, raises like `succeeded`, or with a
        fatal error if this was not an HTTP request.
        """
        response = self._result.http_response or self.succeeded()._result.http_response
        if response is None:
            raise HandlerError(f"the result `{self.name}` is not the result of an HTTP request", fatal=True)
        return HttpResponse(response)

    @classmethod
    @typed
    def answered(cls, name: str, *objects: Any, sink: RequestSink = RequestSink.KUBERNETES) -> "Result":
        """Creates a test result for a request that succeeded."""
        return cls(_result(name, sink, [document.text(one) for one in objects]))

    @classmethod
    @typed
    def responded(cls, name: str, status: int, body: Any = None, headers: Iterable[tuple[str, str]] = ()) -> "Result":
        """Creates a test result for an HTTP request. A body that is not `bytes` is written as JSON."""
        if not isinstance(body, bytes):
            body = b"" if body is None else document.text(body).encode()
        result = _result(name, RequestSink.HTTP, [])
        result.http_response = wire.HttpResponse(status, list(headers), body)
        return cls(result)

    @classmethod
    @typed
    def failed(
        cls,
        name: str,
        kind: ErrorKind,
        message: str = "",
        *,
        sink: RequestSink = RequestSink.KUBERNETES,
        status: int | None = None,
    ) -> "Result":
        """Creates a test result for a request that failed and was caught."""
        result = _result(name, sink, [])
        result.error = RequestError(kind, message, kind in _RETRYABLE, status)
        return cls(result)

    def to_wire(self) -> wire.RequestResult:
        """Converts to the wire format."""
        return self._result


class Results:
    """Results by the name of their request, and groups of them by their key, in the order of the requests."""

    def __init__(self, producer: str, entries: list[tuple[str, wire.ResultEntry]]) -> None:
        self._producer = producer
        self._entries = entries

    def result(self, name: str) -> Result:
        """Returns the result of the request with this name. Fails fatally if it is missing or the name refers to a group."""
        entry = self._entry(name)
        if isinstance(entry, wire.ResultEntry_One):
            return Result(entry.value)
        message = f"`{name}` is a group of results, not the result of one request: read it as a group"
        raise HandlerError(message, fatal=True)

    def result_opt(self, name: str) -> Result | None:
        """Returns the result of the request with this name, or `None` if it is missing or the name refers to a group."""
        entry = self._find(name)
        return Result(entry.value) if isinstance(entry, wire.ResultEntry_One) else None

    def group(self, key: str) -> list[Result]:
        """Returns the results of all requests with this `group_by`. Fails fatally if the group is missing or the name refers to a single
        request.
        """
        entry = self._entry(key)
        if isinstance(entry, wire.ResultEntry_Group):
            return [Result(one) for one in entry.value]
        message = f"`{key}` is the result of one request, not a group: read it as a result"
        raise HandlerError(message, fatal=True)

    def group_opt(self, key: str) -> list[Result]:
        """Returns the results of all requests with this `group_by`, or an empty list if no request had it."""
        entry = self._find(key)
        return [Result(one) for one in entry.value] if isinstance(entry, wire.ResultEntry_Group) else []

    def all(self) -> list[tuple[str, Result | list[Result]]]:
        """Every result by its name, and every group by its key."""
        return [
            (key, Result(entry.value) if isinstance(entry, wire.ResultEntry_One) else self.group(key))
            for key, entry in self._entries
        ]

    def _find(self, key: str) -> wire.ResultEntry | None:
        checked(key, str, "the name")
        return next((entry for known, entry in self._entries if known == key), None)

    def _entry(self, key: str) -> wire.ResultEntry:
        entry = self._find(key)
        if entry is None:
            raise HandlerError(missing(self._producer, "result", key, self._entries), fatal=True)
        return entry


def missing(producer: str, kind: str, key: str, known: list[tuple[str, Any]]) -> str:
    """Returns the error message for a missing key. `kind` is the kind of value, such as `result`."""
    names = ", ".join(name for name, _ in known) or f"no {kind}s"
    return f"no {kind} `{key}`: {producer} left {names}"


def entries(
    results: Iterable[Result], groups: Iterable[tuple[str, Iterable[Result]]]
) -> list[tuple[str, wire.ResultEntry]]:
    """Converts results and groups to the wire format."""
    one: list[tuple[str, wire.ResultEntry]] = [
        (result.name, wire.ResultEntry_One(result.to_wire())) for result in results
    ]
    return one + [(key, wire.ResultEntry_Group([result.to_wire() for result in group])) for key, group in groups]


def _result(name: str, sink: RequestSink, documents: list[str]) -> wire.RequestResult:
    now = "2026-01-01T00:00:00.000Z"
    return wire.RequestResult(name, sink, False, documents, now, now, None, None)


_RETRYABLE = {
    ErrorKind.RESOURCE_NOT_FOUND,
    ErrorKind.RESOURCE_CONFLICT,
    ErrorKind.RESOURCE_MUTATION,
    ErrorKind.API_SERVER_UNAVAILABLE,
    ErrorKind.CONFIGSTORE_UNAVAILABLE,
    ErrorKind.SECRETSTORE_UNAVAILABLE,
    ErrorKind.HTTP_UNAVAILABLE,
    ErrorKind.EXTENSION_UNAVAILABLE,
}
"""The error kinds that the contract defines as retryable."""
