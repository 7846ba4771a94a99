//! Chooses among the newest generation, the last good revision, a canary, a pin, a suspension and a restore.
//!
//! The *stable* revision is the one that handles the objects outside a canary. The *last good* revision is the copy in the config store
//! from which a new host can start. This module only classifies. The reconciler in `host/src/configurator/reconciler` gathers the facts and
//! acts.
//!
//! # Flow
//!
//! 1. The reconciler tries to load the newest generation (`attempt.rs`). If a restore has left a [`Doubt`] on the stored revision,
//!    [`Doubt::holds`] says whether the load must wait for a person.
//! 2. If the generation can run, [`Start::of`] says whether it replaces the stable revision at once, starts a rollout, or stays rolled back
//!    (`choose.rs`).
//! 3. If the host refuses the generation, [`Substitute::of`] says what runs in its place. It first answers [`Substitute::Read`] if it needs
//!    the store. The reconciler then reads the store, and asks again.
//! 4. A substitute is checked and loaded like a declared generation, and then passes step 2. It may therefore continue its own canary.
//!
//! # Guarantees
//!
//! - A restart does not change what runs, as long as the stored revision is usable. A new host chooses what a host that never restarted
//!   would still have.
//! - The stored revision never gets around a missing grant. After a denial, it can only serve its webhooks.
//! - A broken generation with `spec.suspend` suspends the stored revision that takes its place.
//! - A revision that was rolled back does not start again by itself. It takes a pin, a new attempt, or a spec without a rollout.
//! - If the spec asks for a rehearsal or a canary, and the stable revision cannot run beside the new one, the new one waits for an approval.
//!
//! # Assumptions
//!
//! - The caller passes [`Stored::Found`] only if no later revision may have run. `last_good::Stored::is_last` decides that from the status.
//! - Hosts do not vote on the choice. They agree because they read the same spec, status and stored revision.
//!
//! # Caveats
//!
//! - The first revision of a Configurator starts at once, because there is nothing to compare it with.
//! - A new host runs nothing if it refuses the newest generation and the stored revision is missing, outdated or held.
//! - The choice ends where a rollout begins. `stage` decides when a rollout advances.

use serde::{Deserialize, Serialize};

/// The reason why a restored revision does not run as before.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Doubt {
    /// New uids select other objects for the canary, and those that leave it would lose the members that only it returns.
    Canary,
    /// No storing host has seen the restored spec, so a later revision may have run.
    UnseenSpec,
    /// A host that stores no revision may have promoted another module of the same source, so no canary starts beside this one.
    Restored,
}

/// What a restored record says about the declared revision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Declared {
    /// It is the stable one.
    Stable,
    /// The hosts have rolled it back, or have only rehearsed it.
    Unpromoted,
    /// The record does not know what became of it.
    Unknown,
    /// It cannot run, so the stored revision would run alone.
    Refused,
}

impl Doubt {
    /// Returns whether a person must decide before the restored revision runs.
    #[must_use]
    pub const fn holds(self, declared: Declared) -> bool {
        !matches!(
            (self, declared),
            (_, Declared::Stable)
                | (Self::Canary | Self::Restored, Declared::Unpromoted)
                | (Self::Restored, Declared::Refused)
        )
    }
}

/// Why the host refuses the newest generation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refusal {
    /// It is invalid, or its module is broken, missing or unreachable.
    Broken,
    /// It lacks a grant, which stops all runs.
    Denied,
    /// A restore has left a doubt, which running the stored revision would end.
    Held,
}

/// A refused generation, and what the host has.
#[derive(Debug, Clone, Copy)]
pub struct Refused {
    /// The kind of refusal.
    pub refusal: Refusal,
    /// True if the newest generation has `spec.suspend`.
    pub suspends: bool,
    /// True if the newest generation has webhooks that this host does not serve.
    pub lacks_webhooks: bool,
    /// What this host runs.
    pub worker: Worker,
    /// What the store has.
    pub stored: Stored,
}

/// What a host runs of a Configurator.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Worker {
    /// Nothing.
    Stopped,
    /// An earlier generation.
    Running,
    /// An earlier generation, which starts no runs.
    Suspended,
}

/// The last good revision in the store.
#[derive(Debug, Clone, Copy)]
pub enum Stored {
    /// The host has not looked yet.
    Unread,
    /// There is none, or a later one may have run.
    Missing,
    /// There is one.
    Found {
        /// True if it belongs to an earlier generation, and has webhooks.
        has_earlier_webhooks: bool,
        /// The doubt that a restore has left.
        doubt: Option<Doubt>,
    },
}

/// What a host does about a refused generation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Substitute {
    /// It keeps what it has, because the stored revision could add nothing.
    Needless,
    /// It reads the store, and asks again.
    Read,
    /// It runs nothing, because it does not know what ran before.
    Missing,
    /// It runs nothing until a person decides. Without a doubt of the revision, the refusal says why.
    Held(Option<Doubt>),
    /// It loads the stored revision, and serves only its webhooks.
    Webhooks,
    /// It runs the stored revision, if that passes the checks of a declared one.
    Revision {
        /// True if it starts no runs.
        is_suspended: bool,
    },
}

impl Substitute {
    /// Chooses what a host that never restarted would still have.
    #[must_use]
    pub fn of(refused: Refused) -> Self {
        let is_denied = refused.refusal == Refusal::Denied;
        let is_needless = match refused.worker {
            _ if is_denied && !refused.lacks_webhooks => true,
            Worker::Stopped => false,
            // A suspension must stop the runs of any generation, so a running one starts again with it.
            Worker::Running => is_denied || !refused.suspends,
            Worker::Suspended => true,
        };
        match (refused.stored, refused.refusal) {
            _ if is_needless => Self::Needless,
            (Stored::Unread, _) => Self::Read,
            (Stored::Missing, _) => Self::Missing,
            (
                Stored::Found {
                    has_earlier_webhooks: true,
                    ..
                },
                Refusal::Denied,
            ) => Self::Webhooks,
            (Stored::Found { .. }, Refusal::Denied) => Self::Needless,
            (Stored::Found { .. }, Refusal::Held) => Self::Held(None),
            (
                Stored::Found {
                    doubt: Some(doubt), ..
                },
                _,
            ) if doubt.holds(Declared::Refused) => Self::Held(Some(doubt)),
            (Stored::Found { .. }, Refusal::Broken) => Self::Revision {
                is_suspended: refused.suspends,
            },
        }
    }
}

/// How a new revision reaches the objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Strategy {
    /// At once, because the spec has no rollout, or `configurator rollback` has pinned the revision.
    AtOnce,
    /// A new module starts as a canary.
    Canary {
        /// True if the spec approves this revision.
        is_approved: bool,
    },
    /// A new module or new parameters start with a rehearsal.
    Rehearsed {
        /// True if the spec approves this revision.
        is_approved: bool,
    },
}

/// The stable revision, as seen from a loaded one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stable {
    /// The Configurator has never run.
    None,
    /// The loaded revision is the stable one, or the status says that another host has promoted it.
    Same,
    /// It lacks a handler that the spec names, or asks for more than the spec allows.
    Unfit,
    /// It had other parameters, and those are not stored.
    Lost,
    /// It can run beside the loaded one.
    Other,
}

/// How a loaded revision starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// It runs for all objects.
    AtOnce,
    /// The stable revision runs, and the rollout begins or continues.
    Gradually,
    /// The stable revision runs, because the hosts have rolled this one back.
    Rejected,
    /// The host refuses it, because it was rolled back and no other revision can run.
    RejectedAlone,
    /// The host refuses it until the spec approves it, because it could only run for all objects at once.
    Unrehearsed,
}

impl Start {
    /// Chooses the start of a revision that can run.
    #[must_use]
    pub const fn of(strategy: Strategy, stable: Stable, is_rejected: bool) -> Self {
        match (strategy, stable, is_rejected) {
            (Strategy::AtOnce, ..) | (_, Stable::Same, _) => Self::AtOnce,
            (_, Stable::Other, true) => Self::Rejected,
            (_, Stable::Other, false) => Self::Gradually,
            (_, _, true) => Self::RejectedAlone,
            (
                Strategy::Rehearsed { is_approved: false }
                | Strategy::Canary { is_approved: false },
                Stable::Unfit | Stable::Lost,
                false,
            ) => Self::Unrehearsed,
            (_, Stable::None | Stable::Unfit | Stable::Lost, false) => Self::AtOnce,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn found(has_earlier_webhooks: bool, doubt: Option<Doubt>) -> Stored {
        Stored::Found {
            has_earlier_webhooks,
            doubt,
        }
    }

    const NEW_HOST: Refused = Refused {
        refusal: Refusal::Broken,
        suspends: false,
        lacks_webhooks: false,
        worker: Worker::Stopped,
        stored: found(false, None),
    };

    /// The table "The last good revision" of the reference. The rows on lost grants and sources are refusals of the substitute's own load.
    #[test]
    fn a_new_host_does_what_the_reference_says() {
        let runs = |is_suspended| Substitute::Revision { is_suspended };
        let denied = Refused {
            refusal: Refusal::Denied,
            lacks_webhooks: true,
            ..NEW_HOST
        };
        for (row, refused, expected) in [
            ("the newest generation is invalid", NEW_HOST, runs(false)),
            (
                "it is also suspended",
                Refused {
                    suspends: true,
                    ..NEW_HOST
                },
                runs(true),
            ),
            (
                "only it lacks a grant",
                Refused {
                    stored: found(true, None),
                    ..denied
                },
                Substitute::Webhooks,
            ),
            (
                "the revision lacks the grant too",
                denied,
                Substitute::Needless,
            ),
            (
                "access is denied",
                Refused {
                    lacks_webhooks: false,
                    stored: Stored::Unread,
                    ..denied
                },
                Substitute::Needless,
            ),
            (
                "a later one has run, or it was created again",
                Refused {
                    stored: Stored::Missing,
                    ..NEW_HOST
                },
                Substitute::Missing,
            ),
            (
                "it was restored",
                Refused {
                    stored: found(false, Some(Doubt::Restored)),
                    ..NEW_HOST
                },
                runs(false),
            ),
            (
                "during a canary",
                Refused {
                    stored: found(false, Some(Doubt::Canary)),
                    ..NEW_HOST
                },
                Substitute::Held(Some(Doubt::Canary)),
            ),
            (
                "its module is in doubt",
                Refused {
                    refusal: Refusal::Held,
                    ..NEW_HOST
                },
                Substitute::Held(None),
            ),
            (
                "the store is unread",
                Refused {
                    stored: Stored::Unread,
                    ..NEW_HOST
                },
                Substitute::Read,
            ),
        ] {
            assert_eq!(Substitute::of(refused), expected, "{row}");
        }
        assert_eq!(
            Start::of(
                Strategy::Canary { is_approved: false },
                Stable::Other,
                false
            ),
            Start::Gradually
        );
        assert_eq!(
            Start::of(Strategy::Canary { is_approved: false }, Stable::Other, true),
            Start::Rejected
        );
    }

    #[test]
    fn a_running_host_needs_the_store_only_to_suspend() {
        for (worker, suspends, expected) in [
            (Worker::Running, false, Substitute::Needless),
            (
                Worker::Running,
                true,
                Substitute::Revision { is_suspended: true },
            ),
            (Worker::Suspended, true, Substitute::Needless),
            (Worker::Suspended, false, Substitute::Needless),
        ] {
            assert_eq!(
                Substitute::of(Refused {
                    suspends,
                    worker,
                    ..NEW_HOST
                }),
                expected
            );
        }
    }

    #[test]
    fn only_a_pin_or_an_approval_skips_a_rehearsal_and_only_a_pin_a_rejection() {
        let [unapproved, approved] =
            [false, true].map(|is_approved| Strategy::Rehearsed { is_approved });
        for stable in [Stable::Unfit, Stable::Lost, Stable::Other] {
            assert_eq!(Start::of(Strategy::AtOnce, stable, true), Start::AtOnce);
            assert_ne!(Start::of(unapproved, stable, false), Start::AtOnce);
            for strategy in [
                Strategy::Canary { is_approved: false },
                unapproved,
                approved,
            ] {
                assert!(matches!(
                    Start::of(strategy, stable, true),
                    Start::Rejected | Start::RejectedAlone
                ));
            }
        }
        assert_eq!(Start::of(approved, Stable::Unfit, false), Start::AtOnce);
        assert_eq!(Start::of(approved, Stable::Other, false), Start::Gradually);
        assert_eq!(Start::of(unapproved, Stable::None, false), Start::AtOnce);
        assert_eq!(
            [false, true].map(|is_approved| Start::of(
                Strategy::Canary { is_approved },
                Stable::Unfit,
                false
            )),
            [Start::Unrehearsed, Start::AtOnce]
        );
    }

    #[test]
    fn a_doubt_never_holds_the_stable_revision_and_always_an_unknown_one() {
        for doubt in [Doubt::Canary, Doubt::UnseenSpec, Doubt::Restored] {
            assert!(!doubt.holds(Declared::Stable) && doubt.holds(Declared::Unknown));
            assert_eq!(
                doubt.holds(Declared::Unpromoted),
                doubt == Doubt::UnseenSpec
            );
        }
    }
}
