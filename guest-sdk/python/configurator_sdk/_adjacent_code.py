"""Moves the code that calls are likely to run to adjacent pages.

Python keeps counters inside its instructions, so running a function changes the function's page. The host resets a few ranges of pages
quickly, but scattered pages cost a page fault each. Assigning to `__code__` would stop Python from specializing calls of the function.
This file therefore copies only the instructions. It leaves a note, from which `configurator build` copies the headers and sets the pointers.
"""

import gc
import opcode
import os
import struct
import sys
import weakref
from array import array
from types import CodeType, FunctionType

_MAX_BYTES = 256 << 10
_HEADER = CodeType.__basicsize__
_POINTER = 4
_FUNCTION_CODE = 6 * _POINTER
"""The offset of `__code__` in a function. The build checks each pointer before it sets it."""
_LOAD_CONST = opcode.opmap["LOAD_CONST"]
# Converted to upper case, so that a search does not match this source text.
_FRAME = b"configurator:move-code".upper()
_KEPT: list[object] = []


def digests() -> dict[int, int]:
    """Returns a digest of the current instructions of each code object, by its address."""
    return {id(code): hash(_instructions(code)) for code in _pointers().values()}


def copy(before: dict[int, int]) -> None:
    """Copies the code that has run since `before`, and then other code from outside the standard library."""
    if sys.version_info[:2] != (3, 14):
        return
    pointers, stdlib = _pointers(), os.path.dirname(weakref.__file__)
    codes = {id(code): code for code in pointers.values() if not weakref.getweakrefcount(code)}
    hot = {address for address, digest in digests().items() if before.get(address) != digest}
    likely = [code for address, code in codes.items() if address in hot or not code.co_filename.startswith((stdlib, "<"))]
    # The build numbers the search paths, so the author's files precede those of packages.
    likely.sort(key=lambda code: (id(code) not in hot, code.co_filename, code.co_firstlineno))
    copies, offsets = array("B"), {}
    for code in likely:
        if len(copies) < _MAX_BYTES:
            offsets[id(code)] = len(copies)
            copies.frombytes(_without_header(code))
    moves = array("I")
    for pointer, code in pointers.items():
        if id(code) in offsets:
            moves.extend((pointer, id(code), copies.buffer_info()[0] + offsets[id(code)]))
    start, count = moves.buffer_info()
    note = b"".join([_FRAME, struct.pack("<3I", start, start + count * _POINTER, _HEADER), _FRAME])
    _KEPT.extend((copies, moves, note, _functions()))


def _functions() -> list[FunctionType]:
    return [each for each in gc.get_objects() if type(each) is FunctionType]


def _pointers() -> dict[int, CodeType]:
    """Returns the code of all functions and of their inner functions, by the address of each pointer to it."""
    pointers = {id(function) + _FUNCTION_CODE: function.__code__ for function in _functions()}
    rest = list(pointers.values())
    while rest:
        constants = rest.pop().co_consts
        for index, inner in enumerate(constants):
            if type(inner) is CodeType:
                pointers[id(constants) + tuple.__basicsize__ + index * _POINTER] = inner
                rest.append(inner)
    return pointers


def _instructions(code: CodeType) -> bytes:
    return code._co_code_adaptive  # type: ignore[attr-defined,no-any-return]


def _without_header(code: CodeType) -> bytes:
    """Returns a copy with a placeholder for its header. A snapshot omits zeros, so the placeholder has none."""
    instructions = bytearray(_instructions(code))
    # The specialized instruction would count references to a constant that is about to become immortal.
    for index, operation in enumerate(code.co_code[::2]):
        if operation == _LOAD_CONST:
            instructions[2 * index] = _LOAD_CONST
    return b"\xff" * _HEADER + instructions + bytes(-(_HEADER + len(instructions)) % 16)
