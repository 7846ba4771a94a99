"""Requests to HTTP endpoints.

A write fails unless the server responds with 2xx, a POST with 303, or a DELETE with 404 or 410. A read returns any status.
The host does not follow redirects. It refuses non-public addresses unless its operator lists the name.
"""

from collections.abc import Iterable, Mapping

from . import wire
from ._checks import flag
from ._typed import typed
from ._well_formed import well_formed

__all__ = ["Headers", "follow", "get", "post", "send"]

Headers = Mapping[str, str] | Iterable[tuple[str, str]]
"""Values by name, or name-value pairs, in which a name may repeat."""


def send(
    method: str,
    url: str,
    *,
    headers: Headers | None = None,
    body: bytes | str | None = None,
    repeatable: bool = False,
    writes: bool | None = None,
) -> wire.Operation:
    """Creates a request with any method, written in upper case. The URL must not contain credentials. A `str` body is sent as UTF-8.

    The header `host` is refused, because the URL determines it. `content-length` must match the body. The host adds an `Idempotency-Key`
    header unless the request has one. The key is the same on every attempt, even after the host restarts.

    Set `writes=False` for a request that only reads, such as a query by POST, and `writes=True` for a GET that changes something. Set
    `repeatable` for a write that may take effect twice. It gets no key, and a retry sends it again.
    """
    value = "true" if flag(repeatable, "repeatable") else None
    if writes is not None:
        value = "false" if flag(writes, "writes") else "read"
    sent = well_formed(body).encode() if isinstance(body, str) else body
    pairs = headers.items() if isinstance(headers, Mapping) else headers or ()
    mark = [("configurator-repeatable", value)] if value else []
    return wire.Operation_Http(wire.HttpRequest(method, url, [*pairs, *mark], sent))


def get(url: str, *, headers: Headers | None = None, writes: bool | None = None) -> wire.Operation:
    """Creates a GET request."""
    return send("GET", url, headers=headers, writes=writes)


def post(
    url: str, *, headers: Headers | None = None, body: bytes | str | None = None, repeatable: bool = False, writes: bool | None = None
) -> wire.Operation:
    """Creates a POST request."""
    return send("POST", url, headers=headers, body=body, repeatable=repeatable, writes=writes)


@typed
def follow(endpoint: str, link: str) -> str:
    """Returns the URL that requests a link through a named endpoint.

    A relative link must come from `HttpResponse.link`. The host refuses it unless it is at or below the endpoint's base URL.
    """
    return f"endpoint://{endpoint}@{link}"
