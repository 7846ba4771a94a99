//! Keeps one Configurator running. The reconciler loads its module, writes its status, and replaces its worker when the Configurator
//! changes.
//!
//! A *claim* is a Lease that records which group of hosts runs a Configurator. A *refusal* is the reason why the host does not run a
//! Configurator's newest generation.

mod account;
mod admission;
mod attempt;
mod check;
mod choose;
mod claim;
mod diagnosis;
mod events;
mod grants;
mod handlers;
mod inputs;
mod last_good;
mod load;
mod modules;
mod notices;
mod pin;
mod policy;
pub(crate) mod preview;
mod quotas;
mod release;
mod reload;
mod remaining_cleanups;
mod remaining_sets;
mod replace;
mod rollout;
mod source;
mod source_code;
mod terminating;
mod webhooks;

use std::sync::Arc;

use configurator_resource as resource;
use configurator_tasks::{TaskKind, Tasks};
use kube::ResourceExt as _;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use self::admission::Admission;
use self::claim::Claim;
use self::grants::Grants;
use self::inputs::Inputs;
use self::last_good::LastGood;
pub use self::load::check_memory;
pub use self::modules::check_module;
use self::release::Finalizers;
use self::reload::Loads;
use self::rollout::{Rollouts, StoredRollout};
use self::source::SourcePoll;
use self::terminating::Terminating;
pub use self::webhooks::check_webhook_handlers;
use super::status::ObservedState;
use super::status_reporter::{HostStatuses, StatusReporter};
use crate::deletion::sweep::{remove_records, retire_records};
use crate::host_context::HostContext;
use crate::shards::Shards;
use crate::telemetry::events::{HostEvent, Subject};
use crate::telemetry::metrics::Series;
use crate::telemetry::observer::Notice;
use crate::telemetry::report::Reporter;
use crate::tenancy::permissions::{
    PermissionReview, PermissionVerdict, ReviewOutcome, may_wait_for_permissions,
};
use crate::webhooks::handlers::WebhookHandlers;
use crate::worker::WorkerHandle;

/// The annotation that requests a retry. When its value changes, the host immediately retries every object that has failed permanently.
pub const RETRY_ANNOTATION: &str = "configurator.dev/retry";
/// The annotation with a [`Resend`](crate::worker::Resend) as JSON. The host acts when its value changes.
pub const RESEND_ANNOTATION: &str = "configurator.dev/resend";

/// The Configurator resource that a reconciler keeps running.
pub type ResourceReceiver = watch::Receiver<Arc<resource::Configurator>>;

/// A handle that shows whether a reconciler is still running.
#[derive(Debug)]
pub struct ReconcilerHandle(watch::Receiver<()>);

impl ReconcilerHandle {
    /// Returns whether the reconciler has ended.
    #[must_use]
    pub fn is_finished(&self) -> bool {
        self.0.has_changed().is_err()
    }

    /// Waits until the reconciler has ended.
    pub async fn join(mut self) {
        while self.0.changed().await.is_ok() {}
    }
}

pub(crate) struct Reconciler {
    host: Arc<HostContext>,
    tasks: Tasks,
    desired: ResourceReceiver,
    /// The signal that the resource has left the scope of the host.
    leaving: CancellationToken,
    reporter: Reporter,
    series: Series,
    worker: Option<WorkerHandle>,
    permissions: PermissionReview,
    observed: ObservedState,
    status_reporter: StatusReporter,
    inputs: Inputs,
    admission: Admission,
    grants: Grants,
    loads: Loads,
    last_good: LastGood,
    source: SourcePoll,
    rollouts: Rollouts,
    claim: Claim,
    finalizers: Finalizers,
    terminating: Terminating,
    webhooks: Option<Arc<WebhookHandlers>>,
}

/// The reason why a reconciler ends.
enum StopReason {
    /// The host is draining.
    Drained,
    /// The resource was deleted.
    Deleted,
    /// The resource is no longer in the scope of the host.
    OutOfScope,
}

impl Reconciler {
    pub(crate) fn new(
        host: Arc<HostContext>,
        tasks: Tasks,
        desired: ResourceReceiver,
        (host_statuses, stored_rollout): (HostStatuses, StoredRollout),
        reporter: Reporter,
        leaving: CancellationToken,
    ) -> Self {
        let observed = restore_observed_state(&desired.borrow());
        let permissions = PermissionReview::new(
            host.client.clone(),
            host.tenancy.reviews.clone(),
            host.clock.clone(),
            host.seed,
        );
        let claim = host.shards.as_ref().map(Shards::configurator_claim);
        let series = host.metrics.new_series();
        let status_reporter = StatusReporter::new(
            &host,
            &tasks,
            &desired.borrow(),
            host_statuses,
            claim.clone(),
            series.clone(),
        );
        let namespace = desired.borrow().key().namespace;
        Self {
            inputs: Inputs::new(&host),
            admission: Admission::new(&host, &namespace),
            terminating: Terminating::new(&host),
            claim: Claim::new(claim),
            host,
            tasks,
            desired,
            leaving,
            reporter,
            series,
            worker: None,
            webhooks: None,
            permissions,
            observed,
            status_reporter,
            grants: Grants::default(),
            loads: Loads::default(),
            last_good: LastGood::default(),
            source: SourcePoll::default(),
            rollouts: Rollouts::new(stored_rollout),
            finalizers: Finalizers::default(),
        }
    }

    /// Runs until the host drains, or until the Configurator is deleted or leaves the host's scope. The supervisor signals a deletion by
    /// dropping the sender of `desired`.
    ///
    /// The future that handles each event is boxed, so that an idle reconciler stays small.
    pub(crate) async fn run(mut self: Box<Self>) {
        let name = format!("the reconciler of {}", self.desired.borrow().key());
        let heartbeat = self.tasks.liveness().heartbeat(name);
        self.host
            .metrics
            .export(self.desired.borrow().key(), self.series.clone());
        heartbeat.step(self.initialize()).await;
        let shards = self.host.shards.as_ref();
        let mut changes = shards.map(|shards| shards.changes());
        let reason = loop {
            self.update_webhooks();
            self.update_first_readiness();
            let event = match self.next(&mut changes).await {
                Ok(event) => event.or_else(|| self.due()),
                Err(reason) => break reason,
            };
            if let Some(event) = event {
                heartbeat.step(self.handle(event)).await;
            }
        };
        if !matches!(reason, StopReason::Drained) {
            self.remove_webhooks();
            self.host.metrics.unexport(&self.desired.borrow().key());
        }
        if matches!(reason, StopReason::Drained) {
            Box::pin(self.store_revision()).await;
        }
        self.last_good.finish().await;
        (self.host.stable_parameters).set(&self.desired.borrow().uid().unwrap_or_default(), None);
        match reason {
            StopReason::Deleted => Box::pin(self.end()).await,
            StopReason::OutOfScope => Box::pin(self.leave()).await,
            StopReason::Drained => {
                if let Some(worker) = self.worker.take() {
                    worker.stop().await;
                }
                Box::pin(self.status_reporter.remove_host_entry()).await;
            }
        }
    }

    fn update_first_readiness(&self) {
        let is_denied = self
            .observed
            .refusal
            .as_ref()
            .is_some_and(|refusal| refusal.is_denial);
        let resource = self.desired.borrow();
        let is_stopped =
            self.worker.is_none() && !is_denied && resource.metadata.deletion_timestamp.is_none();
        self.host
            .first_readiness
            .set_stopped(|| resource.key(), is_stopped);
    }

    async fn initialize(&mut self) {
        let resource = self.desired.borrow_and_update().clone();
        self.mark_inputs_seen(&resource);
        self.claim_if_due();
        self.reconcile(&resource).await;
        self.publish_status_unless_loading().await;
    }

    /// Reports the permissions that the cluster denies. Once the cluster grants a missing permission, retries the objects that waited for
    /// it.
    fn on_reviewed(&mut self, reviewed: ReviewOutcome) {
        self.observed.permitted = self.permissions.verdict().cloned();
        self.observed.lacks_access = self.permissions.lacks_access();
        if reviewed.has_granted
            && may_wait_for_permissions(&self.observed.report)
            && let Some(worker) = &self.worker
        {
            worker.retry();
        }
        if let Some(verdict @ PermissionVerdict::Refused { .. }) = self.permissions.verdict()
            && reviewed.has_changed
        {
            let resource = self.desired.borrow().clone();
            let (_, _, message) = verdict.condition();
            tracing::warn!(configurator = %resource.key(), "{message}");
            self.publish_warning(&resource, "PermissionsDenied", message);
        }
    }

    /// Publishes a warning Event about the Configurator.
    fn publish_warning(&self, resource: &resource::Configurator, reason: &str, message: String) {
        let uid = resource.uid().unwrap_or_default();
        let subject = Subject::configurator(&resource.key(), &uid);
        let event = HostEvent::warning(subject, reason, message);
        self.host.outputs.publisher.publish(event);
    }

    /// Stops the worker of a deleted Configurator and removes its records, which are no longer needed.
    async fn end(mut self: Box<Self>) {
        let uid = self.desired.borrow().uid().unwrap_or_default();
        let key = self.desired.borrow().key();
        if let Some(worker) = self.worker.take() {
            worker.stop().await;
        }
        self.status_reporter.finish_write().await;
        let is_machine = self.desired.borrow().spec.machine.is_some();
        let removing = async {
            remove_records(&self.host, &uid).await?;
            match is_machine {
                true => retire_records(&self.host, &key).await,
                false => Ok(()),
            }
        };
        let removed = removing.await;
        let deleted = self.desired.borrow().clone();
        if deleted.spec.watch.schedule.is_some()
            && deleted.spec.deletion.sets != resource::SetsDeletionSpec::Keep
        {
            crate::declaration::schedule_past::forget(&*self.host.stores.config_store, &key).await;
        }
        self.release_claim(&uid).await;
        if let Err(fault) = removed {
            tracing::warn!(configurator = %key, %fault, "the records of the Configurator could not be removed; the host retries at its next start");
        }
        self.announce(&Notice::Stopped);
        tracing::info!(configurator = %key, "stopped");
    }

    async fn reconcile(&mut self, resource: &Arc<resource::Configurator>) {
        self.loads.cancel_recheck();
        let generation = resource.metadata.generation.unwrap_or_default();
        self.finalizers.restore(resource);
        // `kubectl replace` removes the finalizer.
        if let Some(kind) = self.finalized_kind() {
            self.guard(kind).await;
        } else if let Some(running) = self
            .worker
            .as_ref()
            .map(|worker| worker.configurator.clone())
        {
            self.guard_ledger(&running).await;
        }
        self.follow_terminating_namespaces();
        // A Configurator that is being deleted keeps running until its sets are gone, because the host deletes their members with their
        // owners. It also finishes the cleanups that are due.
        if resource.metadata.deletion_timestamp.is_some() && !self.is_blocked(resource).await {
            self.observed.generation = generation;
            self.loads.cancel();
            self.source.cancel();
            Box::pin(self.load_conversion(resource)).await;
            self.release(resource).await;
            return;
        }
        let is_same = |(running, _): &(i64, String)| *running == generation;
        let is_running =
            self.observed.running.as_ref().is_some_and(is_same) && self.worker.is_some();
        if is_running && self.observed.refusal.is_none() {
            // Any load in progress belongs to this generation, because a change at the source triggered it.
            self.observed.generation = generation;
        } else if resource.metadata.deletion_timestamp.is_none()
            || !self.loads.is_loading(generation)
        {
            // A blocked deletion polls its sets, which must not restart a slow load.
            self.load(resource);
        }
    }

    /// Writes the status, unless a load in progress is about to change it.
    async fn publish_status_unless_loading(&mut self) {
        if self.loads.is_idle() {
            self.write_status().await;
        }
    }

    /// Writes the status. A Configurator that is being deleted gets one only while something blocks its deletion.
    async fn write_status(&mut self) {
        Box::pin(self.store_revision()).await;
        let resource = self.desired.borrow().clone();
        self.observed.is_deleting = resource.metadata.deletion_timestamp.is_some();
        self.observe_webhooks();
        self.observed.release_command =
            release::has_own_finalizer(&resource).then(|| release::command(&resource.key()));
        let is_up_to_date =
            |other: &resource::HostStatus| other.observed_generation >= self.observed.generation;
        if self.observed.is_deleting {
            self.status_reporter.remove_host_entry().await;
            if self.observed.unreleased.is_none() {
                return;
            }
        } else if self.worker.is_some()
            && self.loads.is_idle()
            && self.observed.refusal.is_none()
            && self.observed.generation == resource.metadata.generation.unwrap_or_default()
            && self.status_reporter.is_status_writer()
            && self.status_reporter.other_hosts().iter().all(is_up_to_date)
        {
            Box::pin(self.release_stale_finalizers(self.finalized_kind())).await;
        }
        self.observed.secure_random = self.worker.as_ref().map(|worker| {
            let canary = self
                .rollouts
                .canary()
                .map(|canary| canary.candidate.clone());
            crate::records::random_keys::status(&worker.configurator, worker.stable(), canary)
        });
        self.observe_rollout();
        self.observe_diagnosis(&resource);
        self.status_reporter.publish(resource, &self.observed);
    }
}

/// Restores the state that another host, or this host before a restart, left in the status.
fn restore_observed_state(resource: &resource::Configurator) -> ObservedState {
    let status = resource.status.clone().unwrap_or_default();
    ObservedState {
        stable: status.module_digest,
        previous: status.previous_module_digest,
        rolled_back: status.rolled_back,
        revision: status.revision,
        previous_revision: status.previous_revision,
        ..ObservedState::default()
    }
}

/// Starts a reconciler once its predecessor has ended. When `leaving` is canceled, the reconciler ends its runs and releases the claim.
pub(crate) fn start(
    host: &Arc<HostContext>,
    tasks: &Tasks,
    desired: ResourceReceiver,
    status: (HostStatuses, StoredRollout),
    reporter: Reporter,
    leaving: CancellationToken,
    predecessor: Option<ReconcilerHandle>,
) -> ReconcilerHandle {
    let (alive, receiver) = watch::channel(());
    // A future stores its arguments twice, so pass a box.
    let reconciler = Box::new(Reconciler::new(
        host.clone(),
        tasks.clone(),
        desired,
        status,
        reporter,
        leaving,
    ));
    // The registry must have the entry before the supervisor reports the end of its listing.
    reconciler.publish_webhooks(true);
    tasks.spawn(TaskKind::Worker, async move {
        if let Some(predecessor) = predecessor {
            predecessor.join().await;
        }
        reconciler.run().await;
        drop(alive);
    });
    ReconcilerHandle(receiver)
}
