"""Translates the author's files to a program, without running them."""

import ast
import binascii
import marshal
import sys
from collections.abc import Iterator
from importlib.util import find_spec

from .errors import BUILD_ADVICE, SourceError
from .loader import Modules

# The name of an entry whose file has no importable name, such as `my-app.py` or `operator.py`.
_FALLBACK_NAME = "handler"


def translate(files: list[tuple[str, str]]) -> str:
    """Returns the modules of the files as text. The first is the entry."""
    names = [_module_name(file) for file, _ in files]
    names[0] = names[0] or _FALLBACK_NAME
    packages = {name.partition(".")[0] for name in names if name}
    modules: Modules = {}
    for name, (file, text) in zip(names, files, strict=True):
        # A package hides a file of the same name.
        if name and (name not in modules or file.endswith("/__init__.py")):
            modules[name] = file, _bytecode(file, text, packages)
    # A folder without `__init__.py` is a package too.
    for name in list(modules):
        while name := name.rpartition(".")[0]:
            file = f"{name.replace('.', '/')}/__init__.py"
            modules.setdefault(name, (file, _bytecode(file, "", packages)))
    return binascii.b2a_base64(marshal.dumps(modules), newline=False).decode()


def _module_name(file: str) -> str | None:
    """Returns the name that imports a file. As in a build, the standard library hides a file of the same name."""
    parts = file.removesuffix(".py").removesuffix("/__init__").split("/")
    return ".".join(parts) if all(map(str.isidentifier, parts)) and not _is_provided(parts[0]) else None


def _is_provided(package: str) -> bool:
    return package in sys.modules or find_spec(package) is not None


def _bytecode(file: str, text: str, packages: set[str]) -> bytes:
    try:
        # Python accepts a byte order mark only in bytes.
        source = text.encode()
        bytecode = marshal.dumps(compile(source, file, "exec"))
        imports = list(_deferred_imports(ast.parse(source), in_function=False))
    except SyntaxError as error:
        line = text.partition("\0")[0].count("\n") + 1 if "\0" in text else error.lineno
        raise SourceError(file, line, f"{type(error).__name__}: {error.msg}") from None
    except (MemoryError, RecursionError, ValueError) as error:
        raise SourceError(file, None, f"{type(error).__name__}: {error}") from None
    for name, line in imports:
        package = name.partition(".")[0]
        if package not in packages and not _is_provided(package):
            raise SourceError(file, line, f"ModuleNotFoundError: No module named {package!r}; {BUILD_ADVICE}")
    return bytecode


def _deferred_imports(node: ast.AST, *, in_function: bool) -> Iterator[tuple[str, int]]:
    """Yields the name and the line of each import that only a call would run, unless the author may expect it to fail."""
    match node:
        case ast.Import() if in_function:
            yield from ((alias.name, node.lineno) for alias in node.names)
        case ast.ImportFrom(module=str(module), level=0) if in_function:
            yield module, node.lineno
        case ast.If(test=test) if not in_function or ast.unparse(test).endswith("TYPE_CHECKING"):
            pass
        case ast.Try() | ast.TryStar() | ast.With() | ast.expr():
            pass
        case _:
            in_function |= isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef)
            for child in ast.iter_child_nodes(node):
                yield from _deferred_imports(child, in_function=in_function)
