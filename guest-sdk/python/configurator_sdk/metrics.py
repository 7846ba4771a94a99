"""Metrics that the host exports to Prometheus.

A sample is a request that needs no capability and has no result:

    Output(metrics.counter("backups", 1, tier="gold"))
"""

from collections.abc import Sequence

from . import wire
from .extension import Extension
from .requests import request

__all__ = ["counter", "gauge", "histogram", "remove"]


def counter(name: str, value: float, /, **labels: str) -> wire.ResourceRequest:
    """Increases a counter. The host appends `_total` to its name."""
    return _sample("add", name, value, [], labels)


def gauge(name: str, value: float, /, **labels: str) -> wire.ResourceRequest:
    """Sets a gauge."""
    return _sample("set", name, value, [], labels)


def histogram(name: str, value: float, buckets: Sequence[float], /, **labels: str) -> wire.ResourceRequest:
    """Adds a value to a histogram. `buckets` are its upper bounds, in increasing order."""
    return _sample("observe", name, value, buckets, labels)


def remove(name: str, /, **labels: str) -> wire.ResourceRequest:
    """Removes the series with exactly these labels."""
    return _sample("remove", name, 0, [], labels)


def _sample(verb: str, name: str, value: float, buckets: Sequence[float], labels: dict[str, str]) -> wire.ResourceRequest:
    extension = Extension("configurator.dev/metrics")
    name = str(name).encode(errors="replace").decode()
    try:
        return request("metric", extension.request_with(verb, name, {"buckets": list(buckets), "labels": labels, "value": value}))
    except (TypeError, ValueError, RecursionError):
        # JSON cannot hold the sample. The host drops and reports one without a body.
        return request("metric", extension.request_with(verb, name, None))
