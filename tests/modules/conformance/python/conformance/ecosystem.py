"""The libraries that Python authors expect. Each of these calls imports a module or reads a file."""

import hashlib
import importlib
from datetime import datetime
from zoneinfo import ZoneInfo

import jinja2
import yaml
from configurator_sdk import Input, Output, handler


@handler("ecosystem-libraries")
def libraries(input: Input) -> Output:
    import tomllib

    return Output().output(
        [
            datetime.strptime("1 Jul 2026", "%d %b %Y").replace(tzinfo=ZoneInfo("Europe/Berlin")).isoformat(),
            error_of(lambda: ZoneInfo("Europe/Atlantis")),
            ["bücher".encode(codec).decode("latin-1") for codec in ("idna", "unicode-escape", "cp1252")],
            hashlib.pbkdf2_hmac("sha1", b"password", b"salt", 2, 24).hex(),
            yaml.safe_dump(yaml.safe_load("a: [1]") | tomllib.loads("b = 2")),
            jinja2.Template("{{ 'web' | upper }} {{ ports | tojson }}").render(ports=[80]),
            error_of(lambda: jinja2.Template("{{ app.name }}").render()),
            error_of(lambda: importlib.import_module("mypy_extensions")),
        ]
    )


@handler("ecosystem-crash")
def crash(input: Input) -> Output:
    return input.object["missing"]  # The stack trace names this line.


def error_of(run):
    try:
        return run()
    except Exception as error:  # noqa: BLE001
        return f"{type(error).__name__}: {error}"
