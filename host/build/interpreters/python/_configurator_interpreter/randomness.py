"""Keeps top-level code away from the random numbers of the call that starts the instance.

Global variables are therefore equal in all instances, and a handler draws the same numbers as in a built module.
"""

import os
import posix
import random
from typing import Any

_real_urandom, _real_seed = os.urandom, random.Random.seed

_fixed_seed: int | None = None
"""The last seed that a generator received instead of a random one. `None` while random numbers are available."""


def install() -> None:
    """Wraps the sources of randomness. The wrappers stay, because top-level code may import them by name."""
    vars(os)["urandom"] = vars(posix)["urandom"] = vars(random)["_urandom"] = _urandom
    random.Random.seed = _seed  # type: ignore[method-assign]
    vars(random)["seed"] = vars(random)["_inst"].seed


def withhold() -> None:
    """Refuses secure numbers, and fixes all seeds, including the one that componentize-py sets before an instance's first export runs."""
    global _fixed_seed
    _fixed_seed = 0


def release() -> None:
    """Seeds `random` from the call, as componentize-py does in a built module."""
    global _fixed_seed
    _fixed_seed = None
    random.seed()


def _urandom(size: int, /) -> bytes:
    if _fixed_seed is not None:
        raise RuntimeError("top-level code cannot draw secure random numbers, because it runs again for each call: draw them in a handler")
    return _real_urandom(size)


def _seed(self: random.Random, a: Any = None, version: int = 2) -> None:
    global _fixed_seed
    if a is None and _fixed_seed is not None:
        a = _fixed_seed = _fixed_seed + 1
    _real_seed(self, a, version)
