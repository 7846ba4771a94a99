"""The requests that a handler returns."""

from collections.abc import Iterable
from datetime import timedelta

from . import wire
from ._checks import checked, texts
from ._options import OnErrorOption, ReadinessOption, constant, readiness
from .errors import milliseconds
from .wire import ObjectRef, OnError

__all__ = ["ObjectRef", "OnError", "Readiness", "request"]


class Readiness:
    """The conditions that a request or an entry must meet before its dependents proceed."""

    EXISTS: wire.Readiness = wire.Readiness_Exists()
    """The object exists."""

    OBSERVED: wire.Readiness = wire.Readiness_Observed()
    """The object exists, and `status.observedGeneration`, if present, equals its generation. This is the default for requests."""

    HEALTHY: wire.Readiness = wire.Readiness_Healthy()
    """The object is observed, and healthy by the rules of its kind. For example, a Deployment has its replicas, a Job is complete, or a
    volume claim is bound.
    """

    @staticmethod
    def expression(cel: str) -> wire.Readiness:
        """This CEL expression over `object` is true."""
        return wire.Readiness_Expression(cel)


def request(
    name: str,
    operation: wire.Operation,
    *,
    declarative: bool = False,
    group_by: str | None = None,
    bootstrap_dep: bool = False,
    of: ObjectRef | None = None,
    on_error: OnErrorOption | None = None,
    depends_on: Iterable[str] = (),
    ready_when: ReadinessOption | None = None,
    once: bool = False,
    timeout: timedelta | float | None = None,
    partition: str | None = None,
) -> wire.ResourceRequest:
    """Creates a request with this name, which also names its result. The name must be unique within the output.

    - `declarative`: the phase does not wait for the request, and the host retries it until a later request for the same target replaces it.
      Only for requests that change something.
    - `group_by`: the results of all requests with this key arrive together.
    - `bootstrap_dep`: the host is not ready until this request has succeeded for every object that existed at startup.
    - `of`: in a batch, the object that the request is for. A failure then affects only that object.
    - `on_error`: how the host handles a failure of the request. By default, the phase fails. With `group_by`, the output's strategy applies
      by default. An outage of a server is neither caught nor dropped. The run waits instead.
    - `depends_on`, `ready_when`: only with `Output.graph`, and in `pre_terminate` of a `desired_set`.
    - `once`: the request is never sent twice, even if the response was lost. Refused in a chain.
    - `timeout`: how long one attempt may take. Default: 30 s, or 5 min for an HTTP write.
    - `partition`: the namespace that selects the partition of the config store or the secret store. A Configurator may name only its own
      namespace. A ClusterConfigurator may name the namespaces that a rule of its capabilities lists. Default: the Configurator's own
      partition.
    """
    created = wire.ResourceRequest(
        name,
        declarative,
        group_by,
        bootstrap_dep,
        of,
        constant("on_error", on_error, OnError),
        texts(depends_on),
        readiness(ready_when),
        once,
        milliseconds(timeout),
        partition,
        operation,
    )
    return checked(created)
