"""Mistakes in the author's text."""

import sys
import traceback
from collections.abc import Sequence

BUILD_ADVICE = "source can import only the SDK, yaml, jinja2 and most of the standard library: for other packages, use `configurator build`"


class SourceError(Exception):
    """A mistake, whose message starts with the file and the line."""

    def __init__(self, file: str, line: int | None, message: str) -> None:
        # A lone surrogate cannot cross to the host.
        super().__init__(f"{file}:{line or 1}: {message}".encode(errors="backslashreplace").decode())


def of_top_level(error: BaseException, files: Sequence[str]) -> SourceError:
    """Describes an exception at the last line of the author's files that it passed."""
    frames = [(frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(error.__traceback__)]
    file, line = next((frame for frame in reversed(frames) if frame[0] in files), (files[0], None))
    parts = traceback.TracebackException.from_exception(error, limit=0).format_exception_only()
    message = " ".join(part.strip() for part in parts)
    if isinstance(error, ModuleNotFoundError) and _may_build(error.name or ""):
        message += f"; {BUILD_ADVICE}"
    elif isinstance(error, FileNotFoundError):
        message += "; source has no data files: put the data in the text, or use `configurator build`"
    return SourceError(file, line, message)


def _may_build(module: str) -> bool:
    """Returns false for a module that a build lacks too: a part of a known package, or a native module such as `_ssl`."""
    return module.partition(".")[0] not in sys.modules and not module.startswith("_")
