"""Requests to HTTP endpoints.

Any response counts as a success, regardless of its status. Only a transport error is a fault. The host does not follow redirects. It
refuses non-public addresses unless its operator lists the name.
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
    writes: bool = False,
) -> wire.Operation:
    """Creates a request with any method, written in upper case. The URL must not contain credentials. A `str` body is sent as UTF-8.

    The header `host` is refused, because the URL determines it. `content-length` must match the body. The host adds an `Idempotency-Key`
    header unless the request has one. The key is the same on every attempt, even after the host restarts.

    Set `repeatable` for a request that only reads, such as a query by POST. It gets no key, and a retry sends it again. Set `writes` for
    a GET that changes something. The host then guards it like a POST.
    """
    repeatable, writes = flag(repeatable, "repeatable"), flag(writes, "writes")
    sent = well_formed(body).encode() if isinstance(body, str) else body
    pairs = headers.items() if isinstance(headers, Mapping) else headers or ()
    mark = [("configurator-repeatable", "false" if writes else "true")] if repeatable or writes else []
    return wire.Operation_Http(wire.HttpRequest(method, url, [*pairs, *mark], sent))


def get(url: str, *, headers: Headers | None = None, writes: bool = False) -> wire.Operation:
    """Creates a GET request."""
    return send("GET", url, headers=headers, writes=writes)


def post(url: str, *, headers: Headers | None = None, body: bytes | str | None = None, repeatable: bool = False) -> wire.Operation:
    """Creates a POST request."""
    return send("POST", url, headers=headers, body=body, repeatable=repeatable)


@typed
def follow(endpoint: str, link: str) -> str:
    """Returns the URL that requests a link through a named endpoint.

    A relative link must come from `HttpResponse.link`. The host refuses it unless it is at or below the endpoint's base URL.
    """
    return f"endpoint://{endpoint}@{link}"
