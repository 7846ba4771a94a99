"""Commands in Pods, and their logs."""

import binascii
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from . import document, wire
from ._typed import typed
from .errors import HandlerError
from .extension import Extension
from .kubernetes import POD
from .results import Result

__all__ = ["ExecOutput", "Log", "exec", "logs"]

_EXEC = "configurator.dev/exec"


@typed
def exec(
    namespace: str,
    pod: str,
    command: Sequence[str],
    *,
    container: str | None = None,
    stdin: str | bytes | None = None,
    check: bool = True,
    limit_bytes: int | None = None,
    binary: bool = False,
    repeatable: bool = False,
    writes: bool = True,
) -> wire.Operation:
    """Runs a program with its arguments, without a shell. This is a write, and needs a rule in `capabilities.exec`.

    - `stdin`: the standard input. Pass secrets here, because the API server logs the arguments.
    - `check`: an exit code other than 0 fails the request.
    - `limit_bytes`: the most bytes to keep of each output stream. Without it, a standard output above 1 MiB fails the request.
    - `binary`: keeps the exact bytes of the standard output.
    - `repeatable`: the host may run the command again if its outcome is unknown.
    - `writes`: set it to false for a command that only reads, which is repeatable too.
    """
    if isinstance(command, str) or not isinstance(command, Sequence) or not command or not all(isinstance(one, str) for one in command):
        raise HandlerError('a command must be a list of strings, with the program first, such as ["ls", "-l"]', fatal=True)
    encoded = None
    if stdin is not None and not isinstance(stdin, str):
        try:
            stdin = stdin.decode()
        except UnicodeDecodeError as error:
            stdin, encoded = None, binascii.b2a_base64(error.object, newline=False).decode()
    body = _present(
        binary=binary or None,
        check=None if check else False,
        command=list(command),
        container=container,
        limitBytes=limit_bytes,
        repeatable=repeatable or None,
        stdin=stdin,
        stdinBase64=encoded,
        writes=None if writes else False,
    )
    return Extension(_EXEC).request_with("create", f"{namespace}/{pod}", body)


@dataclass(frozen=True)
class ExecOutput:
    """The result of a command."""

    exit_code: int
    stdout: str
    """The standard output, with U+FFFD in place of invalid UTF-8."""
    stdout_bytes: bytes
    """The exact standard output with `binary`, and otherwise the bytes of `stdout`."""
    stderr: str
    truncated: bool
    """True if the limit has cut a stream."""

    @classmethod
    @typed
    def of(cls, result: Result) -> "ExecOutput":
        """Reads the result of `exec`. Raises like `Result.object`."""
        found = result.object
        stdout = binascii.a2b_base64(found["stdoutBase64"]) if "stdoutBase64" in found else found["stdout"].encode()
        return cls(found["exitCode"], stdout.decode(errors="replace"), stdout, found["stderr"], found["truncated"])


@typed
def logs(
    namespace: str,
    pod: str,
    *,
    container: str | None = None,
    tail_lines: int | None = None,
    limit_bytes: int | None = None,
    since_seconds: int | None = None,
    previous: bool = False,
) -> wire.Operation:
    """Reads the log of a container, or with `previous`, its log before the last restart. Needs `get` on `pods/log`."""
    # The name of the read has a hash of the body, so all SDKs sort its keys.
    body = _present(
        container=container, limitBytes=limit_bytes, previous=previous or None, sinceSeconds=since_seconds, tailLines=tail_lines
    )
    return POD._operation(wire.KubernetesVerb.GET, namespace, pod, "log", body=document.text(body) if body else None)


@dataclass(frozen=True)
class Log:
    """The log of a container."""

    text: str
    truncated: bool
    """True if the limit has cut the log."""

    @classmethod
    @typed
    def of(cls, result: Result) -> "Log":
        """Reads the result of `logs`. Raises like `Result.object`."""
        return cls(result.object["log"], result.object["truncated"])


def _present(**fields: Any) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}
