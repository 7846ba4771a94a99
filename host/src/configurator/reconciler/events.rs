//! Waits for the events of a reconciler and dispatches them.

use std::pin::pin;
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_modules::SourceError;
use configurator_tasks::clock::sleep_until;
use configurator_tasks::if_some;
use tokio::sync::watch;

use super::attempt::LoadResult;
use super::terminating::Checks;
use super::{Reconciler, StopReason};
use crate::configurator::status::Refusal;
use crate::configurator::status_reporter::StatusEvent;
use crate::shards::{ClaimFault, changed};
use crate::tenancy::permissions::ReviewOutcome;
use crate::watching::informers::RBAC_DELAY;
use crate::worker::{WorkerHandle, WorkerReport};

/// The delay between an RBAC change and the next check of a refused Configurator. RBAC changes often arrive in bursts.
const RBAC_DEBOUNCE: Duration = Duration::from_millis(500);

/// The next event for the reconciler.
pub(super) enum ReconcilerEvent {
    /// The resource has changed.
    Desired,
    /// Flow or ClusterFlow resources have changed.
    Flows,
    /// The policies for namespaces have changed.
    Policies,
    /// A source of the Configurator's parameters has changed.
    Parameters,
    /// The source code in a ConfigMap has changed.
    SourceCode,
    /// The registration of webhooks has changed.
    Registration,
    /// A fact that only the status needs has changed.
    Diagnosis,
    /// The quota usage in the Configurator's namespace has changed.
    Usage,
    /// The permissions of the Configurator's ServiceAccount may have changed.
    Rbac,
    /// A check of the grants of what runs is due.
    GrantsDue,
    /// That check has ended.
    GrantsChecked(Box<Result<(), Refusal>>),
    /// A permission review has ended.
    Reviewed(ReviewOutcome),
    /// The worker has sent a report.
    Report(Box<WorkerReport>),
    /// The shards of this host or the state of the claim have changed.
    Shards,
    /// A claim attempt has ended.
    Claimed(Result<(), ClaimFault>),
    /// The next claim attempt is due.
    ClaimDue,
    /// Another host has updated its entry in the status.
    HostStatuses,
    /// A write of the last good revision has ended.
    RevisionStored(Box<super::last_good::Outcome>),
    /// A status write is due.
    StatusDue,
    /// The next poll of the module's source is due.
    SourceDue,
    /// A decision about the rollout is due.
    RolloutDue,
    /// Plans of the rollout have ended.
    Planned(Box<super::rollout::Planned>),
    /// The source has responded to a poll.
    Version(Result<Option<String>, SourceError>),
    /// The host has fetched and checked a module.
    Loaded(Box<LoadResult>),
    /// A retry of the refused Configurator is due.
    RecheckDue,
    /// The deletion of a namespace has started or ended.
    Namespaces,
    /// A check of the namespaces that are being deleted is due.
    NamespacesDue,
    /// The check of this namespace has ended.
    NamespaceChecked(String, Checks),
}

impl Reconciler {
    /// Waits for the next event. Returns `None` when a deadline is reached or may have changed.
    pub(super) async fn next(
        &mut self,
        changes: &mut Option<watch::Receiver<()>>,
    ) -> Result<Option<ReconcilerEvent>, StopReason> {
        if let Some(denied) = self.take_policy_denial() {
            return Ok(Some(denied));
        }
        let due = pin!(sleep_until(self.host.clock.clone(), self.next_deadline()));
        // `select!` stores its futures twice, and a reconciler waits here nearly all the time. Passing references saves memory.
        let drained = pin!(self.tasks.drain_token().cancelled());
        let leaving = pin!(self.leaving.cancelled());
        let desired = pin!(self.desired.changed());
        let namespaces = pin!(self.terminating.next());
        let inputs = pin!(self.inputs.next());
        let admission = pin!(self.admission.next());
        let permissions = pin!(self.permissions.next());
        let report = pin!(next_report(self.worker.as_mut()));
        let shards = pin!(changed(changes.as_mut()));
        let status = pin!(self.status_reporter.next());
        let failures = self.webhooks.as_ref().map(|handlers| &handlers.failures);
        let failures = pin!(if_some(
            failures.map(|failures| Box::pin(failures.changed()))
        ));
        let event = tokio::select! {
            biased;
            () = drained => return Err(StopReason::Drained),
            () = leaving => return Err(StopReason::OutOfScope),
            checked = self.grants.next() => ReconcilerEvent::GrantsChecked(Box::new(checked)),
            changed = desired => match changed {
                Ok(()) => ReconcilerEvent::Desired,
                // The supervisor may cancel a token and drop the sender after this `select!` has polled the tokens.
                Err(_) if self.tasks.drain_token().is_cancelled() => return Err(StopReason::Drained),
                Err(_) if self.leaving.is_cancelled() => return Err(StopReason::OutOfScope),
                Err(_) => return Err(StopReason::Deleted),
            },
            event = inputs => event,
            event = namespaces => event,
            event = admission => event,
            reviewed = permissions => ReconcilerEvent::Reviewed(reviewed),
            report = report => ReconcilerEvent::Report(Box::new(report)),
            () = shards => ReconcilerEvent::Shards,
            claimed = self.claim.next() => ReconcilerEvent::Claimed(claimed),
            event = status => match event {
                StatusEvent::HostsChanged => ReconcilerEvent::HostStatuses,
                StatusEvent::Written => return Ok(None),
            },
            version = self.source.next() => ReconcilerEvent::Version(version),
            result = self.loads.next() => ReconcilerEvent::Loaded(Box::new(result)),
            outcome = self.last_good.next() => ReconcilerEvent::RevisionStored(Box::new(outcome)),
            planned = self.rollouts.next() => ReconcilerEvent::Planned(Box::new(planned)),
            () = due => return Ok(None),
            () = failures => ReconcilerEvent::Diagnosis,
        };
        Ok(Some(event))
    }

    /// Returns each timer's deadline and event. The order decides between equal deadlines.
    fn deadlines(&self) -> [(Option<Timestamp>, ReconcilerEvent); 9] {
        [
            (self.grants.next_deadline(), ReconcilerEvent::GrantsDue),
            (self.claim.next_deadline(), ReconcilerEvent::ClaimDue),
            (self.status_reporter.due(), ReconcilerEvent::StatusDue),
            (self.inputs.webhook_failure_end, ReconcilerEvent::StatusDue),
            (self.last_good.next_deadline(), ReconcilerEvent::StatusDue),
            (self.source.next_deadline(), ReconcilerEvent::SourceDue),
            (self.rollouts.next_deadline(), ReconcilerEvent::RolloutDue),
            (
                self.terminating.next_deadline(),
                ReconcilerEvent::NamespacesDue,
            ),
            (self.loads.next_deadline(), ReconcilerEvent::RecheckDue),
        ]
    }

    fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines().into_iter().filter_map(|(at, _)| at).min()
    }

    /// Returns the event that has been due for the longest time, so that a frequent timer cannot starve the others.
    pub(super) fn due(&self) -> Option<ReconcilerEvent> {
        let now = self.host.clock.now();
        let deadlines = self.deadlines().into_iter();
        let due = deadlines.filter(|(at, _)| at.is_some_and(|at| at <= now));
        due.min_by_key(|(at, _)| *at).map(|(_, event)| event)
    }

    pub(super) async fn handle(&mut self, event: ReconcilerEvent) {
        match event {
            ReconcilerEvent::Desired => {
                let resource = self.desired.borrow_and_update().clone();
                self.loads.reset_backoff();
                self.retry(&resource);
                let is_rollback = self.take_rollback_request(&resource);
                self.reconcile(&resource).await;
                // This replaces any load in progress that would start a canary.
                if is_rollback {
                    self.load(&resource);
                }
                self.publish_status_unless_loading().await;
            }
            ReconcilerEvent::Flows => {
                let resource = self.desired.borrow().clone();
                if self.take_flow_change(&resource) && self.needs_reload_for_flows(&resource) {
                    self.loads.cancel_recheck();
                    self.load(&resource);
                    self.publish_status_unless_loading().await;
                }
            }
            // The change may end the refusal that blocks a deletion.
            ReconcilerEvent::Policies
            | ReconcilerEvent::Parameters
            | ReconcilerEvent::SourceCode
                if self.desired.borrow().metadata.deletion_timestamp.is_some() =>
            {
                self.loads.advance_recheck(self.host.clock.now());
            }
            ReconcilerEvent::Policies => {
                let resource = self.desired.borrow().clone();
                let policy = self.host.tenancy.policies.of(&resource.key().namespace);
                if policy != *self.admission.policy() {
                    self.loads.reset_backoff();
                    self.load(&resource);
                    // New runs use the new policy, so failed objects may now succeed.
                    if let Some(worker) = &self.worker {
                        worker.retry();
                    }
                }
            }
            ReconcilerEvent::Parameters | ReconcilerEvent::SourceCode => {
                let resource = self.desired.borrow().clone();
                self.loads.reset_backoff();
                self.load(&resource);
            }
            ReconcilerEvent::Registration | ReconcilerEvent::Diagnosis => {
                self.status_reporter.schedule_write()
            }
            ReconcilerEvent::Usage => self.on_usage(),
            ReconcilerEvent::GrantsDue => self.check_grants(),
            ReconcilerEvent::GrantsChecked(result) => self.on_grants_checked(*result).await,
            ReconcilerEvent::Rbac => {
                self.permissions.schedule_review();
                // The missing permission may have been granted.
                let now = self.host.clock.now();
                self.loads.advance_recheck(now.after(RBAC_DEBOUNCE));
                self.grants.check_by(now.after(RBAC_DELAY));
            }
            ReconcilerEvent::Reviewed(reviewed) => {
                self.on_reviewed(reviewed);
                if self.permissions.is_watch_denied() {
                    self.grants.check_by(self.host.clock.now());
                }
                self.write_status().await;
            }
            ReconcilerEvent::Report(report) => {
                self.permissions.observe_report(&report);
                self.observed.report = *report;
                self.status_reporter.schedule_write();
                // Until the worker has listed the objects, the count from load time applies.
                if self.admission.policy().quotas.objects.is_some()
                    && self.observed.report.is_listed
                {
                    let resource = self.desired.borrow().clone();
                    let usage = &self.host.tenancy.quota_usage;
                    usage.set_objects(&resource.key(), &resource.metadata, self.objects());
                }
            }
            ReconcilerEvent::Shards => {
                self.claim_if_due();
                self.status_reporter.schedule_write();
            }
            ReconcilerEvent::Claimed(claimed) => self.on_claimed(claimed),
            ReconcilerEvent::Namespaces => self.follow_terminating_namespaces(),
            ReconcilerEvent::NamespacesDue => self.check_terminating_namespace(),
            ReconcilerEvent::NamespaceChecked(namespace, checks) => {
                self.terminating.on_checked(&namespace, checks)
            }
            ReconcilerEvent::ClaimDue => self.try_claim(),
            ReconcilerEvent::HostStatuses => {
                self.follow_other_hosts();
                self.status_reporter.schedule_write();
            }
            ReconcilerEvent::RevisionStored(outcome) => {
                let before = self.observed.unstored.clone();
                self.on_revision_stored(*outcome);
                // The revision may have changed during the write.
                self.store_revision().await;
                if self.observed.unstored != before {
                    self.status_reporter.schedule_write();
                }
            }
            ReconcilerEvent::StatusDue => self.write_status().await,
            ReconcilerEvent::SourceDue => self.poll_source(),
            ReconcilerEvent::RolloutDue => self.advance_rollout(),
            ReconcilerEvent::Planned(planned) => self.on_planned(*planned),
            ReconcilerEvent::Version(version) => self.on_version(version),
            ReconcilerEvent::Loaded(result) => {
                let was_running = self.worker.is_some();
                // This future is larger than all the others, so it gets its own box.
                Box::pin(self.on_loaded(*result)).await;
                // A newly started worker is about to report its objects, so one status write covers both the load and that report.
                match self.worker.is_some() && !was_running {
                    true => {
                        self.status_reporter.schedule_write();
                        self.store_revision().await;
                    }
                    false => self.write_status().await,
                }
            }
            ReconcilerEvent::RecheckDue => {
                let resource = self.desired.borrow().clone();
                self.reconcile(&resource).await;
                self.publish_status_unless_loading().await;
            }
        }
    }
}

async fn next_report(worker: Option<&mut WorkerHandle>) -> WorkerReport {
    if let Some(worker) = worker
        && worker.report.changed().await.is_ok()
    {
        return worker.report.borrow_and_update().clone();
    }
    std::future::pending().await
}
