"""Desired sets: all the members that should exist for an owner.

    password = desired_entry("password", Secret("shop-db").content(), on_delete="retain")
    database = desired_entry("database", stateful_set, depends_on=["password"])
    output = Output().desired(desired_set(password, database))
"""

from collections.abc import Iterable
from datetime import timedelta
from typing import Any

from . import kubernetes, wire
from ._checks import checked, instance, texts
from ._options import (
    OnConflictOption,
    OnDeleteOption,
    OnExistingOption,
    OnImmutableOption,
    ReadinessOption,
    TerminationOption,
    constant,
    readiness,
)
from .errors import milliseconds
from .wire import OnConflict, OnDelete, OnExisting, OnImmutable, TerminationPolicy

__all__ = [
    "OnConflict",
    "OnDelete",
    "OnExisting",
    "OnImmutable",
    "TerminationPolicy",
    "desired_entry",
    "desired_set",
]


def desired_entry(
    name: str,
    content: Any,
    *,
    depends_on: Iterable[str] = (),
    ready_when: ReadinessOption | None = None,
    failed_when: str | None = None,
    timeout: timedelta | float | None = None,
    on_existing: OnExistingOption | None = None,
    on_conflict: OnConflictOption | None = None,
    on_immutable: OnImmutableOption | None = None,
    ignored_paths: Iterable[str] = (),
    on_delete: OnDeleteOption | None = None,
) -> wire.DesiredEntry:
    """Describes one member of a desired set. The name must be unique among the entries and requests of an output.

    - `content`: a Kubernetes object, or the result of `content` on a `Secret` or on a key of the config store.
    - `depends_on`: names of entries that must be ready first.
    - `ready_when`: when the entry is ready. Default: `"healthy"` for a Kubernetes object, `"exists"` for anything else.
    - `failed_when`: a CEL expression over `object`. The entry has failed while it is true.
    - `timeout`: how long the entry may take to become ready, counted from its write or from the last time it was ready. Default: no limit.
    - `on_existing`: the policy for a member that exists and belongs to no set. Default: `"refuse"`.
    - `on_conflict`: the policy for a field that another field manager owns. Default: `"fail"`.
    - `on_immutable`: the policy for a change of an immutable field. Default: `"fail"`.
    - `ignored_paths`: fields that the host ignores once the object exists, such as `.spec.replicas`.
    - `on_delete`: the policy for the member when the owner is deleted. Default: `"with-owner"`.
    """
    entry = wire.DesiredEntry(
        name,
        content if isinstance(content, _CONTENTS) else kubernetes.content(content),
        texts(depends_on),
        readiness(ready_when),
        failed_when,
        milliseconds(timeout),
        constant("on_existing", on_existing, OnExisting),
        constant("on_conflict", on_conflict, OnConflict),
        constant("on_immutable", on_immutable, OnImmutable),
        texts(ignored_paths),
        constant("on_delete", on_delete, OnDelete),
    )
    return checked(entry)


def desired_set(
    *entries: wire.DesiredEntry,
    allow_empty: bool = False,
    termination_policy: TerminationOption | None = None,
    termination_policy_at: str | None = None,
    provision: Iterable[list[str]] = (),
    update: Iterable[list[str]] = (),
    terminate: Iterable[list[str]] = (),
    pre_terminate: Iterable[wire.ResourceRequest] = (),
) -> wire.DesiredSet:
    """Describes the desired set of an owner, for `Output.desired`. The host deletes the members of an earlier set that this set omits.

    - `entries`: in any order. They can include entries of `Input.plan`.
    - `allow_empty`: deletes all members if the set is empty. Without it, a set without entries is an error.
    - `termination_policy`: the policy for the members when the owner is deleted. Default: `"delete"`.
    - `termination_policy_at`: the path of the owner's field that holds the policy, such as `.spec.terminationPolicy`. The host reads it
      when the owner is deleted.
    - `provision`, `update`: the orders of creation and of updates, if they differ from `depends_on`: groups of names, processed in
      sequence. An order replaces the dependencies between the entries that it names.
    - `terminate`: the order of deletion. The first group is deleted first.
    - `pre_terminate`: requests that the host executes when the owner is being deleted, before it deletes any member. Each request waits for
      its dependencies in `depends_on`.
    """
    if termination_policy is not None and termination_policy_at is not None:
        raise ValueError("set only one of termination_policy and termination_policy_at")
    termination: wire.Termination | None = None
    if termination_policy is not None:
        termination = wire.Termination_Policy(constant("termination_policy", termination_policy, TerminationPolicy))
    elif termination_policy_at is not None:
        termination = wire.Termination_Path(termination_policy_at)
    orders = checked(wire.Orders(list(provision), list(update), list(terminate)))
    has_orders = orders.provision or orders.update or orders.terminate
    return wire.DesiredSet(
        [instance(entry, wire.DesiredEntry, "an entry") for entry in entries],
        checked(allow_empty, bool, "allow_empty"),
        None if termination is None else checked(termination, name="the termination policy"),
        orders if has_orders else None,
        [instance(request, wire.ResourceRequest, "an item of pre_terminate") for request in pre_terminate],
    )


_CONTENTS = (wire.Content_Kubernetes, wire.Content_Config, wire.Content_Secret)
