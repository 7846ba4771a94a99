"""Imports the modules of a program."""

import binascii
import marshal
import sys

from _configurator_imports import Archive  # type: ignore[import-not-found]

from . import errors

Modules = dict[str, tuple[str, bytes]]
"""The file and the bytecode of each module, by its name. The first declares the handlers."""

_ARCHIVE = Archive(lambda bytecode, _: marshal.loads(bytecode))


def install() -> None:
    """Lets imports find the modules of the program that will run."""
    sys.meta_path.insert(0, _ARCHIVE)


def run(program: str) -> None:
    """Imports the entry of a program."""
    modules: Modules = marshal.loads(binascii.a2b_base64(program))
    _ARCHIVE.sources = modules
    try:
        __import__(next(iter(modules)))
    except BaseException as error:
        raise errors.of_top_level(error, [file for file, _ in modules.values()]) from error
    # A build keeps only the packages that top-level code imports.
    _ARCHIVE.sources = {name: module for name, module in modules.items() if name.partition(".")[0] in sys.modules}
