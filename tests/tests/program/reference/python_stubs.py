"""Prints the public part of the package in the folder `sys.argv[1]` as Markdown."""

import ast
import sys
import textwrap
from pathlib import Path

FIRST = ["cluster", "objects", "outputs", "desired", "requests", "kubernetes", "errors"]
INTERNAL = {"component", "wire"}


def is_public(name: str) -> bool:
    return not name.startswith("_") or name == "__init__"


def is_text(node: ast.stmt) -> bool:
    return isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant) and isinstance(node.value.value, str)


def name_of(node: ast.stmt) -> str:
    """Returns the name that a statement defines, or `_`."""
    match node:
        case ast.FunctionDef(decorator_list=[ast.Name("overload")]):
            return "_"
        case ast.FunctionDef(name=name) | ast.ClassDef(name=name):
            return name
        case ast.AnnAssign(target=target) | ast.Assign(targets=[target]):
            return ast.unparse(target).removeprefix("self.")
    return "_"


class Module:
    def __init__(self, file: Path) -> None:
        self.lines = file.read_text().splitlines()
        self.tree = ast.parse(file.read_text())

    def source(self, node: ast.stmt, end: int | None = None) -> list[str]:
        start = min(part.lineno for part in [node, *getattr(node, "decorator_list", [])])
        return self.lines[start - 1 : end or node.end_lineno]

    def stubs(self, body: list[ast.stmt]) -> list[str]:
        lines: list[str] = []
        for node, following in zip(body, [*body[1:], None], strict=True):
            if not is_public(name_of(node)):
                continue
            if isinstance(node, ast.FunctionDef | ast.ClassDef):
                lines += ["", *self.definition(node), ""]
            else:
                lines += self.source(node) + (self.source(following) if following and is_text(following) else [])
        return lines

    def definition(self, node: ast.FunctionDef | ast.ClassDef) -> list[str]:
        first = node.body[0]
        header = [line for line in self.source(node, first.lineno - 1) if not line.lstrip().startswith("#")]
        lines = self.source(first) if is_text(first) else []
        if isinstance(node, ast.ClassDef):
            lines += self.stubs(node.body)
        elif node.name == "__init__":
            for statement, following in zip(node.body, node.body[1:], strict=False):
                if is_public(name_of(statement)) and is_text(following):
                    kind = f": {ast.unparse(statement.annotation)}" if isinstance(statement, ast.AnnAssign) else ""
                    lines += [f"{' ' * statement.col_offset}self.{name_of(statement)}{kind}", *self.source(following)]
        return header + (lines or [" " * first.col_offset + "..."])

    def exports(self) -> list[str]:
        return next(ast.literal_eval(node.value) for node in self.tree.body if isinstance(node, ast.Assign) and name_of(node) == "__all__")

    def borrowed(self) -> list[str]:
        """Returns the exported names that the protocol defines."""
        imports = [node for node in self.tree.body if isinstance(node, ast.ImportFrom) and node.module == "wire"]
        return [alias.name for node in imports for alias in node.names if alias.name in self.exports()]


def section(file: Path, contract: Module) -> str:
    module = Module(file)
    lines = module.stubs(module.tree.body)
    for node in contract.tree.body:
        if isinstance(node, ast.ClassDef) and node.name in module.borrowed():
            is_enum = any("Enum" in ast.unparse(base) for base in node.bases)
            members = [f"    {name_of(one) if is_enum else ast.unparse(one)}" for one in node.body if is_public(name_of(one))]
            lines += ["", f"class {node.name}{'(Enum)' if is_enum else ''}:", *members]
    code = "\n".join(lines).strip()
    while "\n\n\n" in code:
        code = code.replace("\n\n\n", "\n\n")
    text = (ast.get_docstring(module.tree, clean=False) or "").strip()
    return f"\n## configurator_sdk.{file.stem}\n\n{text}\n\n```python\n{code}\n```\n"


def main() -> None:
    package = Path(sys.argv[1])
    others = sorted(file.stem for file in package.glob("[a-z]*.py") if file.stem not in {*FIRST, *INTERNAL})
    contract = Module(package / "_contract.py")
    names = ", ".join(f"`{name}`" for name in Module(package / "__init__.py").exports())
    print(textwrap.fill(f"\nYou can import these names from `configurator_sdk` itself: {names}.", 140, replace_whitespace=False))
    print("".join(section(package / f"{name}.py", contract) for name in FIRST + others))


main()
