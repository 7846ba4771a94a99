"""Configures Deployments in batches, like the Rust module in the parent folder. See its README."""

from . import root, write, cleanup  # noqa: F401, I001 - their imports declare the handlers, in this order
