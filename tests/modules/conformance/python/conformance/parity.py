"""Behavior that could differ between a built module and the same text as source."""

import dataclasses
import enum
import hashlib
import os
import random
import secrets
import typing
import uuid
from datetime import datetime
from os import urandom
from zoneinfo import ZoneInfo, available_timezones

from configurator_sdk import Input, Output, handler

# These must not change the numbers of a call.
random.seed(7)
SEEDED = random.random()
random.Random().random()


class Phase(enum.StrEnum):
    READY = enum.auto()


@dataclasses.dataclass(frozen=True)
class Spec:
    phase: "Phase" = Phase.READY
    ports: list[int] = dataclasses.field(default_factory=list)


@handler("ecosystem-numbers")
def numbers(input: Input) -> Output:
    return Output().output([SEEDED, random.random(), secrets.token_hex(), urandom(4).hex(), str(uuid.uuid4()), random.Random().random()])


@handler("ecosystem-sets")
def sets(input: Input) -> Output:
    # The numbers collide, so their order depends on the order of insertion.
    constants = [{"web", "db", "cache", "a-b", "c.d", "queue"}, {64, 0, 128, 32}]
    return Output().output([hash("web"), list({f"pod-{index}" for index in range(20)}), *map(list, constants)])


@handler("ecosystem-standard")
def standard(input: Input) -> Output:
    import colorsys

    values = [
        (__name__, Spec, dataclasses.asdict(Spec()), typing.get_type_hints(Spec), os.getenv("HOME")),
        (datetime.strptime("1 Jul 2026", "%d %b %Y").replace(tzinfo=ZoneInfo("Europe/Berlin")).isoformat(), len(available_timezones())),
        ("bücher".encode("cp1252"), hashlib.pbkdf2_hmac("sha1", b"a", b"b", 2), colorsys.rgb_to_hsv(1, 0, 0)),
        len(bytearray(24 << 20)),
    ]
    return Output().output(repr(values))


@handler("ecosystem-traceback")
def traceback(input: Input) -> Output:
    return Output().output(str(uuid.UUID("nonsense")))
