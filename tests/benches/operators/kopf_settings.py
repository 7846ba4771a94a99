"""Turns off the Events that kopf makes from log lines, which would count as requests."""

import kopf


@kopf.on.startup()
def configure(settings, **_):
    settings.posting.enabled = False
