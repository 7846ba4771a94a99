//! The record that a host keeps in memory for one watched object, and the decision what ends when the object leaves.
//!
//! To remember something about an object, give [`ObjectRecord`] a field. The compiler then asks for its fate in
//! [`leave`](ObjectRecord::leave). State that must lie in an index of its own needs an [`Ending`] instead.

use std::num::NonZeroU64;

use crate::canary::health::Symptom;

/// The types of the fields that only the host understands.
pub trait Parts {
    /// The failure of the last attempt.
    type Retrying;
    /// The phase and the waits of a machine, for metrics.
    type Position;
    /// The fields of the object that the Configurator has written.
    type OwnFields;
    /// The stored HTTP requests that are done, and the key of an unfinished run.
    type Effects;
    /// The reason to inspect a set that its handler leaves alone.
    type Inspection;
    /// The undelivered events of a machine.
    type Inbox;
    /// The state of a machine between two turns.
    type Memory;
}

/// Everything that a host remembers about one uid, apart from its place in the [queue](crate::queue).
pub struct ObjectRecord<P: Parts> {
    /// The runs and inspections that use the record.
    pub handles: Handles,
    /// The object's entry in the ledger.
    pub ledger: Option<LedgerEntry>,
    /// The state of the Configurator's finalizer.
    pub finalizer: FinalizerState,
    /// What the host has found out about the object's cleanup.
    pub cleanup: CleanupState,
    /// The hash of the object's identity mark.
    pub mark: Option<NonZeroU64>,
    /// True if the Configurator's entries in `managedFields` have another version than the watched one.
    pub has_stale_managers: bool,
    /// The facts about the object's set that its inventory lacks.
    pub set: SetFacts,
    /// The facts that the worker takes when the current attempt ends.
    pub attempt: AttemptFacts,
    /// The failure on the stable module. The same failure does not count against a canary.
    pub stable_failure: Option<Box<Symptom>>,
    /// See [`Parts::Retrying`].
    pub retrying: Option<P::Retrying>,
    /// See [`Parts::Position`].
    pub position: Option<P::Position>,
    /// See [`Parts::OwnFields`].
    pub own_fields: Option<P::OwnFields>,
    /// See [`Parts::Effects`].
    pub effects: Option<P::Effects>,
    /// See [`Parts::Inspection`].
    pub inspection: Option<P::Inspection>,
    /// See [`Parts::Inbox`].
    pub inbox: Option<P::Inbox>,
    /// See [`Parts::Memory`].
    pub memory: Option<P::Memory>,
}

/// An entry of the ledger, as this host knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LedgerEntry {
    /// The random number that tells the entry from a later one of the same uid.
    pub nonce: u64,
    /// False while an earlier holder of the shard may still remove the entry.
    pub is_stamped: bool,
}

/// The state of a Configurator's finalizer on one object.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FinalizerState {
    /// True if the object has the finalizer, or is about to get it.
    pub is_placed: bool,
    /// True if another client has removed the finalizer from the live object. The next run places it again.
    pub is_lost: bool,
    /// True if the host is about to release the finalizer. Watch events of the object may be stale.
    pub is_releasing: bool,
    /// True if the object had the finalizer when its cleanup became due.
    pub is_due: bool,
    /// True if the cleanup continues only after a read shows that nobody has released the object.
    pub is_doubted: bool,
}

impl FinalizerState {
    /// The state after the cleanup, until the finalizer is gone.
    pub const RELEASING: Self = Self {
        is_placed: false,
        is_lost: false,
        is_releasing: true,
        is_due: false,
        is_doubted: false,
    };
}

/// The state of an object's cleanup.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum CleanupState {
    /// The cleanup has not ended, or not begun.
    #[default]
    Open,
    /// The object still exists outside the watch, so its cleanup waits for its deletion.
    Untended,
    /// The phases have succeeded.
    Done,
}

/// The facts about the set of one owner.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SetFacts {
    /// True if the owner's deletion keeps the members. The garbage collector soon removes the finalizer that says so.
    pub is_orphaning: bool,
    /// True if an inspection has found no inventory. Only a run of this host can create one.
    pub lacks_inventory: bool,
    /// True if the owner is deleted and this host has deleted its inventory. No host creates another.
    pub has_ended: bool,
    /// True if a cleanup already removes the finalizer of such an owner, so that its disappearance needs no second one.
    pub is_cleaned: bool,
}

/// The facts about one attempt.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct AttemptFacts {
    /// True if the attempt has reported the object as failed or retrying.
    pub is_troubled: bool,
    /// True if the attempt has taken fields from another client, which may take them back.
    pub has_forced: bool,
}

/// The handles of a record. A run or an inspection has one from its start to its end.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Handles {
    count: u8,
    /// The reason why the object has left, although the record still has handles.
    expired_by: Option<Occasion>,
}

impl Handles {
    /// Adds a handle.
    pub fn take(&mut self) {
        self.count = self.count.saturating_add(1);
        self.renew();
    }

    /// Removes a handle. After the last expired one, returns the occasion for which the record must now [leave](ObjectRecord::leave).
    #[must_use]
    pub fn give_back(&mut self) -> Option<Occasion> {
        self.count = self.count.saturating_sub(1);
        self.expired_by.take_if(|_| self.count == 0)
    }

    /// Makes the handles valid again, because the object has come back.
    pub fn renew(&mut self) {
        self.expired_by = None;
    }

    /// Returns whether the object has left. Nothing that a run finds out may then reach a status or a metric.
    #[must_use]
    pub const fn have_expired(self) -> bool {
        self.expired_by.is_some()
    }
}

/// The reason why an object leaves a host.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Occasion {
    /// Its shard belongs to another host now.
    HandOver,
    /// It is deleted or no longer selected, and its deletion phases are done or have timed out.
    Deletion,
    /// Its cleanup has failed, and another client has removed the finalizer.
    LostFinalizer,
    /// A restore has given it another uid.
    Restore,
}

/// The user of an object's name when the object leaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Name {
    /// The queue has no object with the name.
    Free,
    /// The queue still has the object, because it awaits other finalizers or is selected again.
    Own,
    /// The queue has another object with the name.
    Taken,
}

/// The facts outside the record that decide what ends.
#[derive(Debug, Clone, Copy)]
pub struct Circumstances {
    /// The user of the object's name.
    pub name: Name,
    /// True if the Configurator places a finalizer.
    pub uses_finalizer: bool,
}

/// Something outside the record that ends. `I` is the inbox of a machine.
#[derive(Debug, PartialEq, Eq)]
pub enum Ending<I> {
    /// The object leaves the list of failures in the status.
    Failure,
    /// The host unloads the object's set. The members stay.
    Set,
    /// The host clears the name from what it follows for runs: dependencies, awaited objects and loops.
    Reads,
    /// The machine never gets these events, so their Commands need another answer.
    Undelivered(I),
    /// The host removes this entry of the ledger, then the other stored records, and then its finalizer.
    AllRecords(Option<LedgerEntry>),
    /// The object keeps its finalizer or its entry, and the host waits for its deletion.
    Untended,
    /// The host removes the stored state of the machine and the idempotency records.
    StoredState,
}

impl<P: Parts> ObjectRecord<P> {
    /// Ends the record, and returns what remains of it and what ends elsewhere.
    ///
    /// What the host reports about the object ends at once. What a run in progress relies on stays until it
    /// [gives its handle back](Handles::give_back). After a deletion, what the release of the finalizer needs stays until that succeeds.
    #[must_use]
    pub fn leave(
        self,
        occasion: Occasion,
        Circumstances {
            name,
            uses_finalizer,
        }: Circumstances,
    ) -> (Self, Vec<Ending<P::Inbox>>) {
        let Self {
            handles,
            mut ledger,
            mut finalizer,
            cleanup,
            mark,
            has_stale_managers: _,
            set,
            attempt,
            stable_failure,
            retrying,
            position: _,
            own_fields,
            effects,
            inspection: _,
            inbox,
            memory: _,
        } = self;
        let is_in_use = handles.count > 0;
        let (mut remains, mut endings) = (Self::default(), Vec::new());
        match occasion {
            Occasion::HandOver | Occasion::Restore => endings.push(Ending::Failure),
            Occasion::Deletion if cleanup == CleanupState::Untended => {
                finalizer = FinalizerState::default();
                if name == Name::Own {
                    finalizer.is_placed = uses_finalizer;
                } else {
                    endings.push(Ending::Untended);
                    remains.cleanup = cleanup;
                }
                (remains.ledger, remains.finalizer) = (ledger, finalizer);
                remains.set.is_orphaning = set.is_orphaning;
            }
            Occasion::Deletion if set.is_cleaned => {
                endings.push(Ending::AllRecords(ledger.take()));
                remains.retrying = retrying.filter(|_| finalizer.is_releasing);
                remains.finalizer.is_releasing = finalizer.is_releasing;
            }
            Occasion::Deletion => {
                endings.push(Ending::AllRecords(ledger.take()));
                if uses_finalizer {
                    // An object whose release keeps failing must stay in the status between the attempts.
                    remains.retrying = retrying.filter(|_| finalizer.is_releasing);
                    finalizer = FinalizerState::RELEASING;
                    (remains.finalizer, remains.cleanup) = (finalizer, cleanup);
                    // An owner that is only deselected keeps its members, and may be deleted later.
                    remains.set.is_orphaning = set.is_orphaning;
                    remains.set.has_ended = set.has_ended;
                    remains.set.is_cleaned = set.has_ended && name == Name::Own;
                }
            }
            Occasion::LostFinalizer => {
                endings.push(Ending::Failure);
                // While the ledger has the object, a host may repeat its deletion, and needs the same state and keys.
                endings.extend(ledger.is_none().then_some(Ending::StoredState));
            }
        }
        if is_in_use {
            let handles = Handles {
                expired_by: Some(occasion),
                ..handles
            };
            let remains = Self {
                handles,
                ledger,
                finalizer,
                cleanup,
                mark,
                set,
                attempt,
                stable_failure,
                own_fields,
                effects,
                inbox,
                ..remains
            };
            return (remains, endings);
        }
        endings.push(Ending::Set);
        // The next run of a successor replaces what its name refers to, and may have done so already.
        endings.extend((name != Name::Taken).then_some(Ending::Reads));
        match (occasion, name) {
            (Occasion::Deletion, Name::Own) => remains.inbox = inbox,
            (Occasion::Deletion, _) => endings.extend(inbox.map(Ending::Undelivered)),
            // The host that has the object next lists its Commands.
            _ => {}
        }
        (remains, endings)
    }

    /// Returns whether the object has, or has had, the finalizer or an entry in the ledger.
    #[must_use]
    pub fn is_claimed(&self) -> bool {
        let FinalizerState {
            is_placed,
            is_lost,
            is_releasing,
            is_due,
            is_doubted: _,
        } = self.finalizer;
        self.ledger.is_some()
            || self.cleanup == CleanupState::Untended
            || [is_placed, is_lost, is_releasing, is_due].contains(&true)
    }

    /// Returns whether the record says nothing, so that the host need not keep it.
    #[must_use]
    pub fn is_blank(&self) -> bool {
        matches!(
            self,
            Self {
                handles: Handles { count: 0, .. },
                ledger: None,
                finalizer: FinalizerState {
                    is_placed: false,
                    is_lost: false,
                    is_releasing: false,
                    is_due: false,
                    is_doubted: false,
                },
                cleanup: CleanupState::Open | CleanupState::Done,
                mark: None,
                has_stale_managers: false,
                set: SetFacts {
                    is_orphaning: false,
                    lacks_inventory: false,
                    has_ended: _,
                    is_cleaned: false,
                },
                attempt: _,
                stable_failure: None,
                retrying: None,
                position: None,
                own_fields: None,
                effects: None,
                inspection: None,
                inbox: None,
                memory: None,
            }
        )
    }
}

impl<P: Parts> Default for ObjectRecord<P> {
    fn default() -> Self {
        Self {
            handles: Handles::default(),
            ledger: None,
            finalizer: FinalizerState::default(),
            cleanup: CleanupState::Open,
            mark: None,
            has_stale_managers: false,
            set: SetFacts::default(),
            attempt: AttemptFacts::default(),
            stable_failure: None,
            retrying: None,
            position: None,
            own_fields: None,
            effects: None,
            inspection: None,
            inbox: None,
            memory: None,
        }
    }
}

#[cfg(test)]
mod tests;
