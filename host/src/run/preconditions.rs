//! What must hold before a run starts: its objects have the finalizers that they lost, and no cleanup can undo work unnoticed.
//!
//! With a ledger, a name is free before its cleanup has ended, and its next object can belong to another host. The cleanup and the new
//! object therefore each write their own entry first, and then look for the other's. At least one of them finds it, and gives way.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::configurator::Configurator;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind, Reaction};
use configurator_core::plan::Failure;
use configurator_core::request::ObjectRef;
use configurator_core::retry::{self, Attempts, Decision, RetryVerdict};
use configurator_core::run::{Finish, RunEnd, RunMember, RunOutcome, host_failure};
use parking_lot::Mutex;

use super::driver::{PausedWork, RunContext, RunReport};
use super::progress::{HELD_BY_OTHERS, Progress};
use crate::records::ledger::Ledger;
use crate::shards::Permit;
use crate::telemetry::cleanup_events::CLEANUP_SKIPPED;
use crate::telemetry::events::{HostEvent, Subject};
use crate::telemetry::redaction::Redacted;

/// The longest time between two looks at a predecessor on another host.
const MAX_WAIT: Duration = Duration::from_secs(10);

/// The other objects with the name of an object in a run.
pub(crate) enum Namesakes {
    /// The uids of deleted objects whose cleanup may be pending.
    Earlier(Vec<String>),
    /// The object that may have taken the name of a deleted one.
    Later(Successor),
}

pub(crate) enum Successor {
    /// The queue has it, under this uid.
    Known(String),
    /// Another host may have one.
    Unknown,
}

/// The reason why a run does not start.
enum Obstacle {
    /// The predecessor with this uid still has its entry in the ledger, or its inventory.
    PendingCleanup(String),
    /// The successor with this uid has begun.
    Superseded(String),
    /// The host has never claimed the deleted object, so there is nothing to clean up.
    Unclaimed,
    /// The object is being deleted, and only the finalizers of other clients hold it.
    TooLate,
    Fault(Fault),
}

impl From<Fault> for Obstacle {
    fn from(fault: Fault) -> Self {
        Self::Fault(fault)
    }
}

pub(crate) struct Preconditions {
    pub(crate) context: Arc<RunContext>,
    pub(crate) configurator: Arc<Configurator>,
    pub(crate) members: Vec<RunMember>,
    /// One item for each member.
    pub(crate) namesakes: Vec<Option<Namesakes>>,
    /// The predecessors that the worker knows. The check removes those that are done.
    pub(crate) predecessors: Arc<Mutex<BTreeSet<(ObjectRef, String)>>>,
    pub(crate) is_cleanup: bool,
    /// True for the cleanup of a machine that may only have left the selection of a ledger.
    pub(crate) may_be_deselected: bool,
    /// True for a normal run of an object that is being deleted without the finalizer, so that no cleanup would undo its effects.
    pub(crate) is_too_late: bool,
    pub(crate) attempts: Attempts,
    pub(crate) jitter: u64,
    pub(crate) permit: Option<Arc<Permit>>,
}

/// Returns whether no watch of this worker has shown an object, so that an edit of the Configurator may have deselected it.
pub(super) fn follows_edit(configurator: &Configurator, member: &RunMember) -> bool {
    configurator.generation > 1 && member.is_stub()
}

/// Returns the status message of an object whose predecessor has this uid.
pub(crate) fn awaits_cleanup(predecessor: &str) -> String {
    format!(
        "the object waits for the cleanup of the deleted object with its name (uid {predecessor})"
    )
}

impl RunContext {
    /// Returns whether this host knows that an object needs its cleanup.
    pub(crate) fn is_claimed(&self, uid: &str) -> bool {
        self.objects.update(uid, |record| record.is_claimed()) == Some(true)
    }
}

impl Preconditions {
    /// Returns the report of a run that must not start.
    pub(crate) async fn check(self) -> Option<RunReport> {
        for (member, namesakes) in self.members.iter().zip(&self.namesakes) {
            if let Err(obstacle) = self.check_one(member, namesakes.as_ref()).await {
                let end = RunEnd::Finished(self.give_way(member, obstacle).await);
                let paused = PausedWork::Turn(self.attempts);
                return Some(RunReport {
                    outcome: RunOutcome::new(end, paused, self.members.clone()),
                    memory: None,
                    awaited: Vec::new(),
                });
            }
        }
        None
    }

    async fn check_one(
        &self,
        member: &RunMember,
        namesakes: Option<&Namesakes>,
    ) -> Result<(), Obstacle> {
        if self.is_too_late {
            return Err(Obstacle::TooLate);
        }
        if self.is_cleanup {
            self.check_claim(member).await?;
        }
        self.restore_finalizer(member).await?;
        if self.may_be_deselected && !follows_edit(&self.configurator, member) {
            self.end_machine(member).await?;
        }
        if self.context.has_stale_managers(&member.uid) {
            let renewing =
                self.context
                    .renew_managers(&self.configurator, member, self.permit.as_deref());
            if let Err(fault) = renewing.await {
                tracing::warn!(object = %member.key, %fault, "cannot renew the host's entries in managedFields; the host retries in the next run");
            }
        }
        match (&self.context.ledger, namesakes) {
            (ledger, Some(Namesakes::Earlier(earlier))) => {
                // An entry that the object wrote while it waits would cancel the cleanup.
                self.find_pending(&member.key, earlier).await?;
                if let Some(ledger) = ledger {
                    self.record(ledger, member).await?;
                    self.find_pending(&member.key, earlier).await?;
                }
                let mut known = self.predecessors.lock();
                for uid in earlier {
                    known.remove(&(member.key.clone(), uid.clone()));
                }
                Ok(())
            }
            (Some(ledger), Some(Namesakes::Later(successor))) => {
                let successor = match successor {
                    Successor::Known(uid) => Some(uid.clone()),
                    Successor::Unknown => {
                        self.record(ledger, member).await?;
                        let found = self.context.read_successor(&member.key, &member.uid);
                        found.await?.and_then(|found| found.metadata.uid)
                    }
                };
                match successor {
                    Some(uid) if ledger.find(&uid).await?.is_some() => {
                        Err(Obstacle::Superseded(uid))
                    }
                    _ => Ok(()),
                }
            }
            _ => Ok(()),
        }
    }

    async fn find_pending(&self, key: &ObjectRef, earlier: &[String]) -> Result<(), Obstacle> {
        for uid in earlier {
            let is_pending = match (&self.context.ledger, &self.context.sets) {
                (Some(ledger), _) => ledger.find(uid).await?.is_some(),
                (None, Some(sets)) => sets.has_inventory(key, uid).await?,
                (None, None) => false,
            };
            if is_pending {
                return Err(Obstacle::PendingCleanup(uid.clone()));
            }
        }
        Ok(())
    }

    /// Keeps a machine from continuing as if nothing had happened, if its object is selected again after this cleanup.
    async fn end_machine(&self, RunMember { key, uid, .. }: &RunMember) -> Result<(), Fault> {
        let Some(machine) = &self.context.machine else {
            return Ok(());
        };
        if matches!(self.context.read_watched(key, uid).await, Ok(None)) {
            return Ok(());
        }
        let fences = Permit::fences_of(self.permit.as_deref());
        machine.store.records().record_cleanup(uid, fences).await
    }

    /// Keeps a cleanup from undoing what another object has set up.
    async fn check_claim(&self, RunMember { key, uid, .. }: &RunMember) -> Result<(), Obstacle> {
        let is_claimed = match (&self.context.ledger, &self.context.sets) {
            _ if self.context.is_claimed(uid) => true,
            (Some(ledger), _) if ledger.find(uid).await?.is_some() => true,
            (_, Some(sets)) => sets.has_inventory(key, uid).await?,
            _ => false,
        };
        is_claimed.then_some(()).ok_or(Obstacle::Unclaimed)
    }

    async fn record(&self, ledger: &Ledger, member: &RunMember) -> Result<(), Fault> {
        let object = [(member.key.clone(), member.uid.clone())];
        let fences = Permit::fences_of(self.permit.as_deref());
        ledger.record(&object, fences).await
    }

    /// Places a lost finalizer now, because the run may have no effect that would place it.
    async fn restore_finalizer(&self, member: &RunMember) -> Result<(), Fault> {
        let finalizer = self.context.finalizer.as_ref();
        let Some(finalizer) = finalizer.filter(|finalizer| finalizer.is_lost(&member.uid)) else {
            return Ok(());
        };
        let is_needed = match &self.context.sets {
            _ if self.configurator.deletion.is_handled() => true,
            Some(sets) => sets.is_inspectable(&member.key, &member.uid).await?,
            None => true,
        };
        if is_needed {
            if let Some(permit) = &self.permit {
                permit.ready(None).await;
            }
            let observed = Document::null();
            (self.context.place_marked(finalizer, member, &observed)).await?;
        }
        Ok(())
    }

    async fn give_way(&self, member: &RunMember, obstacle: Obstacle) -> Finish {
        let not_sent = |message: String| Fault::new(FaultKind::NotSent, message);
        match obstacle {
            Obstacle::Fault(fault) => {
                let reaction = fault.kind.reaction();
                let finish = self.retry(host_failure(fault, reaction));
                let (end, attempts) =
                    (RunEnd::Finished(finish.clone()), self.attempts.failures + 1);
                if self.members.len() == 1 {
                    let progress = Progress::of(&end, attempts, &self.context, &member.uid);
                    let progress = Redacted::outside_run(progress);
                    (self.context).record_progress(&self.configurator, member, &progress);
                    self.report(member, &progress).await;
                }
                finish
            }
            _ if self.members.len() > 1 => {
                let fault =
                    not_sent("an object of the batch has a namesake, or no claim".to_owned());
                let failure = host_failure(fault, Reaction::Restart);
                Finish::Split { failure }
            }
            Obstacle::PendingCleanup(predecessor) => {
                let message = awaits_cleanup(&predecessor);
                let progress = Redacted::outside_run(Progress::Waiting(message.clone()));
                self.report(member, &progress).await;
                let mut finish = self.retry(host_failure(not_sent(message), Reaction::Park));
                if let Finish::Restart { after, .. } = &mut finish {
                    *after = MAX_WAIT.min(*after);
                }
                finish
            }
            Obstacle::Unclaimed => Finish::Succeeded,
            Obstacle::TooLate => {
                let progress = Progress::Waiting(HELD_BY_OTHERS.to_owned());
                self.report(member, &Redacted::outside_run(progress)).await;
                Finish::Succeeded
            }
            Obstacle::Superseded(successor) => {
                let message = format!(
                    "the host skips the cleanup, because it has already run for a new object with this name (uid {successor})"
                );
                tracing::warn!(configurator = %self.configurator.key, object = %member.key, "{message}");
                let subject = Subject::watched(&self.configurator, &member.key, &member.uid);
                let event = HostEvent::warning(subject, CLEANUP_SKIPPED, message);
                self.context.publisher.publish(event);
                Finish::Succeeded
            }
        }
    }

    /// Never pauses, because a paused run would keep the queue from cleaning up after a predecessor.
    fn retry(&self, failure: Failure) -> Finish {
        if self.members.len() > 1 && failure.reaction != Reaction::Park {
            return Finish::Split { failure };
        }
        let RetryVerdict {
            decision,
            failure,
            attempts,
        } = retry::decide(
            failure,
            self.attempts,
            &self.configurator.retry,
            self.jitter,
        );
        match decision {
            Decision::Resend { after } | Decision::Restart { after } | Decision::Park { after } => {
                Finish::Restart {
                    after,
                    failure,
                    attempts,
                }
            }
            Decision::Fail => Finish::Failed {
                failure,
                failures: attempts.failures,
            },
        }
    }

    async fn report(&self, member: &RunMember, progress: &Redacted<Progress>) {
        (self
            .context
            .report_outside_run(&self.configurator, member, progress))
        .await;
    }
}
