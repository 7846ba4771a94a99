"""Imports in a module, which has files only while the build runs.

Libraries import inside functions, where their users cannot see it. The build therefore keeps the compressed sources of the standard
library, and of each imported package, in the module's memory. A call does not touch those pages unless it imports.
"""

import contextlib
import marshal
import os
import sys
import zlib
from collections.abc import Callable, Iterable, Iterator
from importlib.machinery import ModuleSpec, PathFinder
from types import CodeType, ModuleType
from typing import Any

_OMITTED = frozenset({"__init__", "__main__", "__pycache__", "test", "tests"})
# Large modules that duplicate built-in ones, or need a terminal, a process or a socket.
_OMITTED_STDLIB = frozenset({
    "_pydatetime", "_pyio", "_pyrepl", "bdb", "ctypes", "curses", "dbm", "doctest", "ensurepip", "ftplib", "idlelib", "imaplib", "mailbox",
    "multiprocessing", "pdb", "pickletools", "poplib", "pydoc", "pydoc_data", "smtplib", "sqlite3", "tkinter", "turtle", "turtledemo",
    "unittest", "venv", "webbrowser", "wsgiref", "xmlrpc",
})  # fmt: skip
# The archive counts toward the memory limit of each call.
_MAX_BYTES = 6 << 20


class Archive:
    """A finder and loader of modules in memory. `decode` turns the content and the name of a file into code."""

    def __init__(self, decode: Callable[[bytes, str], CodeType]) -> None:
        self.decode = decode
        self.sources: dict[str, tuple[str, bytes]] = {}

    def find_spec(self, name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        if name not in self.sources:
            return None
        file, _ = self.sources[name]
        spec = ModuleSpec(name, self, origin=file, is_package=file.endswith("/__init__.py"))  # type: ignore[arg-type]
        spec.has_location = True
        return spec

    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        file, source = self.sources[module.__name__]
        exec(self.decode(source, file), vars(module))  # noqa: S102


def fix_set_order() -> None:
    """Gives a set of constants the same order in a first build, a build from `__pycache__`, and the interpreter."""
    # Replacing a method of the loader instead would add the frames of importlib to each syntax error.
    vars(sys.modules["importlib._bootstrap_external"])["compile"] = _compile


def _compile(*arguments: Any, **options: Any) -> Any:
    """Compiles code as if it were stored and read again, which may reorder the constants of a set."""
    return marshal.loads(marshal.dumps(compile(*arguments, **options)))


def archive(*, as_bytecode: bool = False, unloaded: Iterable[str] = ()) -> None:
    """Keeps the sources that a call may import. Runs after all imports of the build. Bytecode imports faster, but slows the build.

    `unloaded` names further packages, which the build has not imported.
    """

    def decode(compressed: bytes, file: str) -> Any:
        content = zlib.decompress(compressed)
        return marshal.loads(content) if as_bytecode else _compile(content, file, "exec")

    stdlib = _sources([os.path.dirname(contextlib.__file__)], "", _OMITTED | _OMITTED_STDLIB)
    names = [name for name in sorted(sys.modules) if "." not in name and name not in sys.stdlib_module_names]
    packages = [list(_sources(getattr(sys.modules[name], "__path__", None) or (), f"{name}.", _OMITTED)) for name in names]
    for name in unloaded:
        spec = PathFinder.find_spec(name)
        if spec is None or spec.origin is None:
            raise ImportError(f"the package with the module {name} is not installed in the environment of componentize-py")
        # Jinja2 needs its module `tests`.
        packages.append([(name, spec.origin), *_sources(spec.submodule_search_locations or (), f"{name}.", _OMITTED - {"tests"})])
    found, size = Archive(decode), 0
    # One huge package must not displace the others.
    for sources in [stdlib, *sorted(packages, key=len)]:
        for name, path in sources:
            if name not in sys.modules and size < _MAX_BYTES:
                with open(path, "rb") as file:
                    source = zlib.compress(marshal.dumps(compile(file.read(), path, "exec")) if as_bytecode else file.read())
                found.sources[name] = path, source
                size += len(source)
    sys.meta_path.insert(sys.meta_path.index(PathFinder), found)


def _sources(folders: Iterable[str], prefix: str, omitted: frozenset[str]) -> Iterator[tuple[str, str]]:
    """Yields the name and the file of each Python module in or below the folders."""
    for folder in filter(os.path.isdir, folders):
        for entry in sorted(os.listdir(folder)):
            path, name = f"{folder}/{entry}", entry.removesuffix(".py")
            if name in omitted:
                continue
            if name != entry and os.path.isfile(path):
                yield prefix + name, path
            elif os.path.isfile(f"{path}/__init__.py"):
                yield prefix + name, f"{path}/__init__.py"
                yield from _sources([path], f"{prefix}{name}.", _OMITTED)


@contextlib.contextmanager
def naming_native_extensions() -> Iterator[None]:
    """Explains a failure that a native extension causes. A package that falls back to pure Python causes none."""
    try:
        yield
    except Exception as error:
        cause: BaseException | None = error
        while cause is not None:
            if isinstance(cause, ImportError) and (file := _native_file(f"{cause.name}.{getattr(cause, 'name_from', '')}")):
                raise ImportError(
                    f"{file} is a native extension, which cannot run in WebAssembly: "
                    "replace the package that needs it with one in pure Python"
                ) from error
            cause = cause.__context__
        raise


def _native_file(name: str) -> str | None:
    """Returns the native library that provides a module or one of its parents, relative to the search path."""
    parts = name.split(".")
    for root in sys.path:
        for depth, part in enumerate(parts):
            folder = os.path.join(root, *parts[:depth])
            entries = os.listdir(folder) if os.path.isdir(folder) else []
            for entry in entries:
                if entry.startswith(f"{part}.") and entry.endswith((".so", ".pyd")) and "wasm" not in entry and f"{part}.py" not in entries:
                    return os.path.join(*parts[:depth], entry)
    return None
