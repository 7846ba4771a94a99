"""The scripted answers of a `FakeCluster`: commands, logs, reviews and discovery."""

import binascii
import codecs
from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, asdict, dataclass, field
from io import BytesIO
from typing import Any

from . import document, wire
from .discovery import Kind
from .errors import HandlerError
from .kubernetes import Resource
from .pods import _EXEC
from .results import ErrorKind, Result

_EXEC_LIMIT, _MAX_EXEC_LIMIT = 1 << 20, 16 << 20
_LOG_LIMIT, _MAX_LOG_LIMIT = 256 << 10, 4 << 20
_REVIEW_GROUPS = ("authentication.k8s.io", "authorization.k8s.io")


@dataclass(frozen=True)
class FakeExec:
    """The answer to the commands that start with `command`."""

    command: Sequence[str]
    _: KW_ONLY
    pod: str | None = None
    """Matches only in the Pod with this name."""
    stdin: str = ""
    """Matches only if the standard input contains this text."""
    once: bool = False
    """Matches only one command."""
    exit_code: int = 0
    stdout: str | bytes = ""
    stderr: str = ""
    lost: bool = False
    """Loses the response, so that the outcome is unknown."""


@dataclass(frozen=True)
class FakeReview:
    """The status for the reviews of a kind whose spec has the fields of `spec`."""

    kind: Resource
    status: Mapping[str, Any]
    spec: Mapping[str, Any] = field(default_factory=dict)


@dataclass(frozen=True)
class SentCommand:
    """A command that a handler has sent."""

    namespace: str
    pod: str
    container: str | None
    command: list[str]
    stdin: bytes


@dataclass
class Script:
    execs: list[FakeExec]
    logs: Mapping[str, str]
    reviews: list[FakeReview]
    kinds: list[Kind]
    version: str | None
    commands: list[SentCommand]

    def answer(self, request: wire.ResourceRequest) -> Result | None:
        """Returns `None` for other requests. Raises if a host would not call the handler again, or if the script has no answer."""
        name, call = request.request_name, request.operation.value
        match call:
            case wire.ExtensionRequest() if call.extension == _EXEC:
                result = self._exec(name, call)
                return result if request.on_error == wire.OnError.CATCH_ERROR else result.succeeded()
            case wire.KubernetesResourceRequest(verb=wire.KubernetesVerb.CREATE, name="") if call.group in _REVIEW_GROUPS:
                return self._review(name, call)
            case wire.KubernetesResourceRequest(plural="pods", subresource="log"):
                return self._log(name, call)
            case wire.KubernetesResourceRequest(plural="", kind="", name=""):
                return Result.answered(name, *map(asdict, self.kinds))
            case wire.KubernetesResourceRequest(plural="", kind="", name="version"):
                if self.version is None:
                    raise _refusal(name)
                major, minor, *_ = self.version.removeprefix("v").split(".")
                return Result.answered(name, {"major": major, "minor": minor, "gitVersion": self.version})
        return None

    def _exec(self, name: str, call: wire.ExtensionRequest) -> Result:
        body = document.value(call.body or "{}")
        program, *arguments = body["command"]
        if not name.startswith("send#") or (not arguments and program.split() != [program]):
            raise _refusal(name, "pass a command to `send`, and list the program and each argument separately")
        namespace, _, pod = call.target.partition("/")
        stdin = body.get("stdin", "").encode() or binascii.a2b_base64(body.get("stdinBase64", ""))
        self.commands.append(SentCommand(namespace, pod, body.get("container"), body["command"], stdin))
        for one in self.execs:
            if body["command"][: len(one.command)] == list(one.command) and one.pod in (None, pod) and one.stdin.encode() in stdin:
                if one.once:
                    self.execs.remove(one)
                return _respond(name, body, one)
        raise _refusal(name)

    def _review(self, name: str, call: wire.KubernetesResourceRequest) -> Result:
        spec = document.value(call.resource_body or "{}").get("spec", {})
        for one in self.reviews:
            if one.kind.kind == call.kind and one.spec.items() <= spec.items():
                return Result.answered(name, {"status": one.status})
        raise _refusal(name)

    def _log(self, name: str, call: wire.KubernetesResourceRequest) -> Result:
        body = document.value(call.resource_body or "{}")
        key = "/".join(filter(None, (call.namespace, call.name, body.get("container")))) + (" previous" if body.get("previous") else "")
        if key not in self.logs:
            return Result.failed(name, ErrorKind.RESOURCE_NOT_FOUND, f"the fake cluster has no log `{key}`")
        lines = BytesIO(self.logs[key].encode()).readlines()
        log = b"".join(lines[max(0, len(lines) - body.get("tailLines", len(lines))) :])
        limit = _limit(name, body.get("limitBytes", _LOG_LIMIT), _MAX_LOG_LIMIT)
        return Result.answered(name, {"log": _head(log, limit), "truncated": len(log) > limit})


def judged(request: wire.ResourceRequest, call: wire.HttpRequest, result: Result) -> Result:
    """Fails a write by the status of its response, as the host does."""
    status, mark = result.response.status, dict(call.headers).get("configurator-repeatable")
    only_reads = mark == "read" or (mark != "false" and call.method in ("GET", "HEAD", "OPTIONS", "TRACE"))
    if only_reads or 200 <= status < 300 or (call.method, status) in (("POST", 303), ("DELETE", 404), ("DELETE", 410)):
        return result
    kind = ErrorKind.HTTP_UNAVAILABLE if status in (302, 408, 429, 502, 504, 520, 524) else ErrorKind.RESOURCE_MUTATION
    result.to_wire().error = Result.failed(result.name, kind, f"the server responded with {status}", status=status).error
    return result if request.on_error == wire.OnError.CATCH_ERROR else result.succeeded()


def _respond(name: str, body: dict[str, Any], answer: FakeExec) -> Result:
    """Applies the options of a command to its answer, as the host does."""
    if answer.lost:
        return Result.failed(name, ErrorKind.OUTCOME_UNKNOWN, "the response was lost, so the command may have run")
    if answer.exit_code and body.get("check", True):
        return Result.failed(name, ErrorKind.RESOURCE_MUTATION, f"exit code {answer.exit_code}")
    stdout, stderr = answer.stdout.encode() if isinstance(answer.stdout, str) else answer.stdout, answer.stderr.encode()
    limit = _limit(name, body.get("limitBytes", _EXEC_LIMIT), _MAX_EXEC_LIMIT)
    if "limitBytes" not in body and len(stdout) > limit:
        return Result.failed(name, ErrorKind.RESOURCE_GENERIC, "the standard output exceeds 1 MiB; set `limit_bytes`")
    truncated = max(len(stdout), len(stderr)) > limit
    output = {"exitCode": answer.exit_code, "stderr": _head(stderr, limit), "truncated": truncated}
    if body.get("binary"):
        return Result.answered(name, {**output, "stdoutBase64": binascii.b2a_base64(stdout[:limit], newline=False).decode()})
    return Result.answered(name, {**output, "stdout": _head(stdout, limit)})


def _head(stream: bytes, limit: int) -> str:
    """Returns the start of a stream, without a character that the limit splits."""
    return codecs.getincrementaldecoder("utf-8")("replace").decode(stream[:limit], final=len(stream) <= limit)


def _limit(name: str, limit: int, most: int) -> int:
    if not 1 <= limit <= most:
        raise _refusal(name, f"set a limit between 1 and {most}")
    return limit


def _refusal(name: str, advice: str = "script one") -> HandlerError:
    return HandlerError(f"the fake cluster has no answer to `{name}`; {advice}", fatal=True)
