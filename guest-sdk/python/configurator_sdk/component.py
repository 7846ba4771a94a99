"""The interface through which the host calls the module. `configurator build` makes it the component's entry point."""

import gc
import os
from types import CodeType
from typing import Any

from componentize_py_types import Err  # type: ignore[import-not-found]

from . import _cached_reads, _streams, _warm_up, handlers, wire
from ._well_formed import well_formed
from .errors import HandlerError
from .inputs import Input

__all__ = ["Handler", "prepare"]

try:
    from wit_world.imports.cached_reads import try_read  # type: ignore[import-not-found]
except ImportError:
    try_read = _cached_reads.unavailable


class Handler:
    """The exports that the contract requires of a module."""

    def describe(self) -> wire.ModuleDescription:
        """Describes the module's handlers. A reserved handler declares the module's features."""
        name, listed = "configurator.dev/features", "fresh-random marks-seeding triggers last-tick snake-case"
        features = wire.HandlerDescription(name, listed, wire.View.NONE, wire.Accepts.ONE, None, None)
        return wire.ModuleDescription([*handlers.describe().handlers, features])

    def handle(self, handler: str, input: wire.HandlerInput) -> wire.HandlerOutput:
        """Calls a handler."""
        # One byte marks the end of the runtime's seeding, so that `random` stays stable when `secrets` is fresh.
        os.urandom(1)
        _streams.begin()
        try:
            output: wire.HandlerOutput = well_formed(handlers.call(handler, Input(input)).to_wire())
        except HandlerError as error:
            placed = error.with_place() if isinstance(error, handlers._Uncaught) else error
            raise Err(well_formed(placed.to_wire())) from error
        finally:
            _streams.end()
        return output


def prepare() -> None:
    """Makes calls fast. Runs at build time, after everything is imported.

    Every instance of the module starts with the memory that this function leaves, and pays for each page that it changes.
    """
    _streams.install()
    _warm_up.run(Handler().handle)
    if _cached_reads.is_needed:
        _cached_reads.try_read = try_read
        # Without this note, the build removes the import.
        _NOTES.append(b"configurator:cached-reads".upper())
    # The current objects never become garbage. An instance rarely lives long enough to collect any.
    gc.collect()
    _record_permanent_objects()
    gc.collect()
    gc.freeze()
    gc.set_threshold(100_000)
    _fill_holes()
    # Empties Python's free lists, whose objects are scattered.
    gc.collect()


_NOTES: list[bytes] = []
_PERMANENT: list[Any] = [None] * 131_072
# Converted to upper case, so that a search does not match this source text.
_FRAME = b"configurator:immortalize".upper()
_NOTE = bytearray(2 * len(_FRAME) + 16)


def _record_permanent_objects() -> None:
    """Stores a list of the addresses of all existing objects. `configurator build` finds the list and makes those objects immortal.
    Updating a reference count changes the object's page, and none of these objects is ever freed.
    """
    # Temporary objects are allocated after the permanent ones.
    seen: set[int] = set()
    count = 0
    rest = gc.get_objects()
    while rest and count < len(_PERMANENT):
        each = rest.pop()
        if id(each) in seen:
            continue
        seen.add(id(each))
        _PERMANENT[count] = each
        count += 1
        rest += gc.get_referents(each)
        # The collector does not always track names, or the objects that code refers to.
        if isinstance(each, dict):
            rest += each
        elif isinstance(each, CodeType):
            rest += (each.co_consts, each.co_names, each.co_filename, each.co_name, each.co_qualname)
    del _PERMANENT[count:]
    numbers = (count, id(_PERMANENT), id(_PERMANENT[0]), id(_PERMANENT[-1]))
    _NOTE[:] = b"".join([_FRAME, *(number.to_bytes(4, "little") for number in numbers), _FRAME])


_FILLING: list[Any] = [None] * 32_768
_BEYOND: list[Any] = [None] * 4_096


def _fill_holes() -> None:
    """Fills the free holes between retained objects, so that a call's allocations are contiguous and change few pages."""
    filling = beyond = end = 0
    # Few holes have this size, so the last of these blocks are at the end of the heap. They are freed again.
    for filling in range(6):
        _FILLING[filling] = bytes(1 << 20)
        end = max(end, id(_FILLING[filling]))
    for index in range(filling, -1, -1):
        if id(_FILLING[index]) > end - (4 << 20):
            _FILLING[index], _BEYOND[beyond] = None, _FILLING[index]
            beyond += 1
    for size in (1 << 18, 1 << 16, 1 << 14, 1 << 12, 2048, 1024, *range(512, 0, -16), 8, 0):
        # Once consecutive blocks land at the end of the heap, no hole of this size is left.
        ahead = 0
        while ahead < 8 and filling < len(_FILLING) - 1:
            block = bytes(size) if size else object()
            if id(block) > end:
                end = id(block)
                _BEYOND[beyond] = block
                beyond += 1
                ahead += 1
            else:
                filling += 1
                _FILLING[filling] = block
                ahead = 0
    del block
    for index in range(len(_BEYOND) - 1, -1, -1):
        _BEYOND[index] = None
