//! The states in the status of a set. The resource keeps them as text, so that a host can read the states of a later release.
//!
//! A state is a report. The host derives it from the core's plan (`status`), or from an inspection if no handler maintains the set
//! (`findings`).
//!
//! # States of a set
//!
//! | state | meaning |
//! |---|---|
//! | `Progressing` | The host is writing or pruning members, or waits for them. |
//! | `Ready` | All entries are ready, and no prune is due. |
//! | `Failed` | A member has failed or cannot be deleted, or the host refuses the inventory. |
//! | `Unconfirmed` | A prune waits for a user's confirmation, for example because it is too large or would delete a Namespace. |
//! | `Suspended` | The owner's annotation suspends the set, so the host writes no member. |
//! | `Drifted` | Another client has changed or deleted a member, and the host has no current set from which to repair it. |
//! | `Untended` | The owner no longer matches `spec.watch`. The members stay without repairs until the owner is deleted. |
//! | `Deleting` | The owner is being deleted. The host sends the requests of `pre-terminate`, and then deletes the members. |
//! | `Kept` | The owner is being deleted, but the termination policy `DoNotTerminate` blocks that. |
//!
//! The condition `Ready` is true in the state `Ready`, and for a suspended set that would otherwise be in that state.
//!
//! # States of a member
//!
//! The status lists only members that are not ready.
//!
//! | state | meaning |
//! |---|---|
//! | `Unknown` | The host has not read the member, or cannot tell whether it is ready. |
//! | `Blocked` | Its write or its deletion waits for another member, or for a handler to return the set again. |
//! | `Writing` | A write is in flight or about to start. |
//! | `Waiting` | It is not ready yet, or it has drifted. The reason says what is missing. |
//! | `Failed` | It needs a manual fix or a change of its entry, or the server has rejected its deletion. |
//! | `Deferred` | It has no entry any more. Its prune waits for the entries, a confirmation or the promotion of a canary. |
//! | `Deleting` | Its deletion has begun or is about to begin, and it is not gone yet. |

/// Defines an enum whose variants are spelled as in the status.
macro_rules! states {
    ($(#[$doc:meta])* $name:ident: $($state:ident),+) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(super) enum $name {
            $($state),+
        }

        impl $name {
            pub(super) const fn name(self) -> &'static str {
                match self {
                    $(Self::$state => stringify!($state)),+
                }
            }

            pub(super) fn parse(name: &str) -> Option<Self> {
                [$(Self::$state),+].into_iter().find(|state| state.name() == name)
            }
        }
    };
}

states! {
    /// The state of a set.
    State: Progressing, Ready, Failed, Unconfirmed, Suspended, Drifted, Untended, Deleting, Kept
}

states! {
    /// The state of a member that is not ready.
    MemberState: Unknown, Blocked, Writing, Waiting, Failed, Deferred, Deleting
}

impl State {
    pub(super) fn of(status: &configurator_resource::object_set::ObjectSetStatus) -> Option<Self> {
        Self::parse(&status.state)
    }
}

impl MemberState {
    /// Ranks failures first, then the members that block others.
    pub(super) const fn rank(self) -> u8 {
        match self {
            Self::Failed => 0,
            Self::Waiting | Self::Writing | Self::Deleting | Self::Unknown => 1,
            Self::Blocked | Self::Deferred => 2,
        }
    }
}
