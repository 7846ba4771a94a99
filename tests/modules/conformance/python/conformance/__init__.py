"""The SDK conformance module. It must behave like the Rust module next to it."""

# The module lists its handlers in the order of these imports.
from . import kubernetes, stores, requests, documents, reading, outcomes, sets, runtime, batch, straight, workload, ecosystem, parity  # noqa: F401
