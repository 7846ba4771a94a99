"""The parts of the standard library that would need files or OpenSSL."""

import hashlib
import hmac
import importlib
import io
import os
import sys
import traceback
import zlib

# Modules that common calls import. Compiling one from the archive takes longer than a typical call.
_PRELOADED = ("_strptime", "encodings.ascii", "encodings.latin_1", "encodings.unicode_escape")


def add_pbkdf2() -> None:
    """Adds `hashlib.pbkdf2_hmac`. Runs before the author's imports."""
    vars(hashlib).setdefault("pbkdf2_hmac", _pbkdf2_hmac)


def _pbkdf2_hmac(hash_name: str, password: bytes, salt: bytes, iterations: int, dklen: int | None = None) -> bytes:
    """Derives a key, as specified by RFC 8018."""
    keyed = hmac.new(password, digestmod=hash_name)
    length = keyed.digest_size if dklen is None else dklen
    if iterations < 1 or length < 1:
        raise ValueError("iterations and dklen must be greater than 0")
    key = b""
    while len(key) < length:
        digest, block = bytes(salt) + (len(key) // keyed.digest_size + 1).to_bytes(4), 0
        for _ in range(iterations):
            step = keyed.copy()
            step.update(digest)
            digest = step.digest()
            block ^= int.from_bytes(digest)
        key += block.to_bytes(keyed.digest_size)
    return key[:length]


def preload() -> None:
    """Loads what the standard library would otherwise read during a call. Runs after the author's imports."""
    for name in _PRELOADED:
        importlib.import_module(name)
    # To explain a missing module, a traceback would search the folders of `sys.path`.
    vars(traceback)["_find_incompatible_extension_module"] = lambda module_name: None
    zones = _read_zones()
    if zones or "zoneinfo" in sys.modules:
        _serve_zones(zones)


def _read_zones() -> dict[str, bytes]:
    """Returns the compressed files of the package tzdata, if it is installed."""
    folders = (f"{folder}/tzdata" for folder in sys.path)
    folder = next((folder for folder in folders if os.path.isfile(f"{folder}/zones")), None)
    zones = {}
    if folder is not None:
        with open(f"{folder}/zones", encoding="utf-8") as keys:
            for key in keys.read().split():
                with open(f"{folder}/zoneinfo/{key}", "rb") as file:
                    zones[key] = zlib.compress(file.read())
    return zones


def _serve_zones(zones: dict[str, bytes]) -> None:
    import zoneinfo

    advice = "" if zones else "; run `.venv/bin/pip install tzdata`, and build again"
    if not zones:
        print(f"warning: zoneinfo has no time zones{advice}", file=sys.stderr)

    def load(key: str) -> io.BytesIO:
        if key not in zones:
            raise zoneinfo.ZoneInfoNotFoundError(f"No time zone found with key {key}{advice}")
        return io.BytesIO(zlib.decompress(zones[key]))

    zoneinfo.reset_tzpath(())
    vars(sys.modules["zoneinfo._common"])["load_tzdata"] = load
    # The author may have imported the function by name, so it changes in place.
    zoneinfo.available_timezones.__code__ = (lambda keys: set(keys)).__code__
    zoneinfo.available_timezones.__defaults__ = (zones,)
