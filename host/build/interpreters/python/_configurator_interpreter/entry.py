"""The exports of the component. Importing this module prepares the memory that every instance starts with."""

import gzip
import importlib
import pkgutil
import zoneinfo

import _configurator_imports  # type: ignore[import-not-found]
import _configurator_stdlib  # type: ignore[import-not-found]
import configurator_sdk
from componentize_py_types import Err  # type: ignore[import-not-found]
from configurator_sdk import _cached_reads, component
from configurator_sdk.component import Handler
from wit_world import exports  # type: ignore[import-not-found]
from wit_world.imports.cached_reads import try_read  # type: ignore[import-not-found]

from . import compiler, loader, randomness, warm_up
from .errors import SourceError

# Importing these costs a call nothing. Any other standard module runs its top-level code in each instance that imports it.
_PRELOADED = (
    "__future__", "base64", "bisect", "calendar", "configparser", "csv", "decimal", "difflib", "email.utils", "fnmatch", "fractions",
    "graphlib", "gzip", "heapq", "html", "http", "ipaddress", "logging", "pathlib", "pprint", "secrets", "shlex", "statistics", "string",
    "struct", "textwrap", "tomllib", "unicodedata", "urllib.parse", "uuid", "xml.etree.ElementTree",
)  # fmt: skip
# These stay compressed until a program imports them, because loaded modules count toward the memory limit of every call.
_PACKAGES = ("jinja2", "markupsafe", "yaml")


class Program:
    """The interface through which the host passes the text."""

    def compile(self, files: list[tuple[str, str]]) -> str:
        """Translates the files to a program."""
        try:
            return compiler.translate(files)
        except SourceError as error:
            raise Err(str(error)) from None

    def start(self, program: str) -> None:
        """Runs a program's top-level code."""
        try:
            loader.run(program)
        except SourceError as error:
            raise Err(str(error)) from None
        randomness.release()
        if _cached_reads.is_needed:
            _cached_reads.try_read = try_read


def _keep_compression_level() -> None:
    """Keeps 9 as the default level of gzip. Python 3.15 has lowered it, which would change members when the host is upgraded."""
    for function in (gzip.compress, gzip.open, gzip.GzipFile.__init__):
        function.__defaults__ = tuple(9 if value == 6 else value for value in function.__defaults__ or ())


def _prepare() -> None:
    _keep_compression_level()
    exports.handler.guest(Handler)
    exports.program.guest(Program)
    randomness.install()
    _configurator_stdlib.add_pbkdf2()
    sdk = [f"configurator_sdk.{module.name}" for module in pkgutil.iter_modules(configurator_sdk.__path__) if module.name[0] != "_"]
    for name in (*_PRELOADED, *sdk):
        importlib.import_module(name)
    _configurator_stdlib.preload()
    if not zoneinfo.available_timezones():
        raise ImportError("the interpreter needs time zones: install tzdata in the environment of componentize-py")
    _configurator_imports.archive(as_bytecode=True, unloaded=_PACKAGES)
    loader.install()
    warm_up.run()
    # The preloaded modules have more objects than the SDK expects.
    component._PERMANENT *= 2
    component.prepare()
    randomness.withhold()


_prepare()
