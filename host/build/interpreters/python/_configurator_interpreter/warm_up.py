"""Starts a sample program at build time, so that no instance has to specialize the code that top-level statements commonly run."""

import re
import sys

from configurator_sdk import _cached_reads, _warm_up, handlers

from . import compiler, loader

_NAME = "_configurator_sample"
_SAMPLE = """
import enum, re, typing, zoneinfo
from dataclasses import dataclass, field
from configurator_sdk import handler
from configurator_sdk.cluster import reconciler
from configurator_sdk.kubernetes import Resource

NAME = re.compile(r"^([a-z0-9-]+|\\d{2})(?:\\.(?P<rest>.*))?$")
ZONE = zoneinfo.ZoneInfo.no_cache("Europe/Berlin")

class Phase(enum.Enum):
    READY = "Ready"

class Port(typing.NamedTuple):
    number: int

@dataclass(frozen=True)
class Spec:
    image: str | None = None
    ports: list[Port] = field(default_factory=list)

@handler("root", capabilities={})
def root(input): ...

@reconciler
def reconcile(app, cluster): ...
"""


def run() -> None:
    """Starts the sample repeatedly, and removes what it declares."""
    program = compiler.translate([(f"{_NAME}.py", _SAMPLE)])
    for _ in range(_warm_up._ROUNDS):
        loader.run(program)
        del sys.modules[_NAME]
        handlers._HANDLERS.clear()
        re.purge()
    _cached_reads.is_needed = False
