//! Keeps one Configurator running: loads its module, replaces its worker when it changes, writes its status.

mod account;
mod check;
mod claim;
mod handlers;
mod load;
mod modules;
mod policy;
pub(crate) mod preview;
mod quotas;
mod release;
mod remaining_sets;
mod replace;
mod rollout;
mod source;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::backoff::jittered;
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use kube::ResourceExt as _;
use kube::api::ApiResource;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use self::check::check;
pub use self::load::check_memory;
use self::load::{Loaded, load};
pub use self::modules::check_module;
use self::quotas::QUOTA_EXCEEDED;
use super::canary::{Canary, ROLLBACK_ANNOTATION};
use super::namespace_changes::NamespaceReceiver;
use super::parameters::ParameterSources;
use super::policies::{NamespacePolicy, PolicyChanges};
use super::report::{ReconcilerReport, Reporter};
use super::rights::{Reviewed, RightsReview, Verdict, wait_for_rights};
use super::status::{ObservedState, Refusal};
use super::status_reporter::{HostStatuses, StatusReporter};
use super::sweep::{remove_records, retire_books};
use super::worker::{WorkerHandle, WorkerReport};
use crate::clock::until;
use crate::declaration::{self, FlowSet};
use crate::events::{HostEvent, Subject};
use crate::host::Shared;
use crate::module_source::SourceError;
use crate::observer::Notice;
use crate::resource::{self, ModeStatus, SetsDeletionSpec};
use crate::shards::{ClaimFault, ConfiguratorClaim, Shards, changed};
use crate::tasks::{TaskKind, Tasks, if_some};

/// The delay between an RBAC change and the next check for what is missing. RBAC changes often arrive in bursts.
const AFTER_RBAC: Duration = Duration::from_millis(500);
/// The longest delay before the next check for a missing module or kind.
const MAX_LOOK_AGAIN: Duration = Duration::from_secs(15);
/// Changing the value of this annotation immediately retries every object that has failed permanently.
pub const RETRY_ANNOTATION: &str = "configurator.dev/retry";

/// The Configurator resource that a reconciler keeps running.
pub type Desired = watch::Receiver<Arc<resource::Configurator>>;

/// A handle that shows whether a reconciler is still running.
#[derive(Debug)]
pub struct ReconcilerLife(watch::Receiver<()>);

impl ReconcilerLife {
    /// Returns whether the reconciler has ended.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.0.has_changed().is_err()
    }

    /// Waits until the reconciler has ended.
    pub async fn end(mut self) {
        while self.0.changed().await.is_ok() {}
    }
}

pub(crate) struct Reconciler {
    shared: Arc<Shared>,
    tasks: Tasks,
    desired: Desired,
    /// Canceled when the resource leaves the scope of the host.
    leaving: CancellationToken,
    reporter: Reporter,
    worker: Option<WorkerHandle>,
    rights: RightsReview,
    known: ObservedState,
    status_reporter: StatusReporter,
    look_again: Option<Timestamp>,
    canary: Option<Canary>,
    /// When the next decision about the canary is due.
    decide_at: Option<Timestamp>,
    /// The digest of the last canary that was promoted, and the module before it. Another host may still roll it back.
    promoted: Option<(String, Arc<Module>)>,
    /// The fetch and check of a module, if one is in progress. The current worker keeps running meanwhile.
    loading: Option<BoxFuture<'static, LoadResult>>,
    /// The version that the module's source reported at the last fetch. `ask_source` is the time of the next poll.
    source: Option<String>,
    ask_source: Option<Timestamp>,
    asking: Option<BoxFuture<'static, Result<Option<String>, SourceError>>>,
    failures: u32,
    retried: Option<String>,
    /// The digest of the last requested rollback, which applies to all objects at once.
    asked_back: Option<String>,
    /// The kind whose objects may have finalizers of an earlier generation, which the current one does not place.
    kind_to_release: Option<Box<ApiResource>>,
    /// The set deletion policy that was last reported in an Event while the Configurator is being deleted.
    told_of_sets: Option<SetsDeletionSpec>,
    flows: watch::Receiver<Option<Arc<FlowSet>>>,
    /// The change count of the flows at the last check.
    flow_changes: u64,
    /// Changes of the policies for its namespace; `None` for a ClusterConfigurator.
    policies: Option<PolicyChanges>,
    /// The namespace policy at the last load.
    policy: Arc<NamespacePolicy>,
    /// The external sources of the Configurator's parameters.
    parameters: Option<ParameterSources>,
    /// Changes of the rights of its ServiceAccount; `None` if it acts as the host.
    rbac: Option<NamespaceReceiver>,
    /// Changes of the quota usage of its namespace; `None` for a ClusterConfigurator.
    usage: Option<NamespaceReceiver>,
    /// The claim of this Configurator; `None` if no hosts share the objects.
    claim: Option<ConfiguratorClaim>,
    /// The claim attempt in progress.
    claiming: Option<BoxFuture<'static, Result<(), ClaimFault>>>,
    /// The time of the next claim attempt.
    claim_again: Option<Timestamp>,
    /// The error of the last claim attempt. A repeated error is logged only once.
    unclaimed: Option<String>,
    /// True if, at the last check, older Configurators had used up the quota of Configurators.
    is_over_quota: bool,
}

/// The next event for the reconciler.
enum ReconcilerEvent {
    /// The resource has changed.
    Desired,
    /// Flow or ClusterFlow resources have changed.
    Flows,
    /// The policies for namespaces have changed.
    Policies,
    /// A source of its parameters has changed.
    Parameters,
    /// The quota usage of its namespace has changed.
    Usage,
    /// The rights of its ServiceAccount may have changed.
    Rbac,
    /// Rights have been reviewed.
    Reviewed(Reviewed),
    /// The worker has reported.
    Report(WorkerReport),
    /// The shards of this host or the state of the claim have changed.
    Shards,
    /// A claim attempt has ended.
    Claimed(Result<(), ClaimFault>),
    /// The next claim attempt is due.
    ClaimDue,
    /// Another host has updated its entry in the status.
    Said,
    /// A status write is due.
    StatusDue,
    /// The next poll of the module's source is due.
    SourceDue,
    /// A decision about the canary is due.
    CanaryDecisionDue,
    /// The source has responded to a poll.
    Version(Result<Option<String>, SourceError>),
    /// A module has been fetched and checked.
    Loaded(Box<LoadResult>),
    /// A retry of the refused Configurator is due.
    LookAgain,
}

/// The reason why a reconciler ends.
enum End {
    /// The host is draining.
    Drained,
    /// The resource was deleted.
    Deleted,
    /// The resource is no longer in the scope of the host.
    OutOfScope,
}

/// The result of fetching and checking the module of a resource.
struct LoadResult {
    resource: Arc<resource::Configurator>,
    /// The version that the source reported before the fetch, so that a change during the fetch triggers another fetch.
    version: Result<Option<String>, SourceError>,
    loaded: Result<Loaded, Refusal>,
}

impl Reconciler {
    pub(crate) fn new(
        shared: Arc<Shared>,
        tasks: Tasks,
        desired: Desired,
        said: HostStatuses,
        reporter: Reporter,
        leaving: CancellationToken,
    ) -> Self {
        let known = known_before(&desired.borrow());
        let rights = RightsReview::new(
            shared.client.clone(),
            shared.reviews.clone(),
            shared.clock.clone(),
            shared.seed,
        );
        let claim = shared.shards.as_ref().map(Shards::configurator_claim);
        let status_reporter = StatusReporter::new(&shared, &desired.borrow(), said, claim.clone());
        let flows = shared.flows.subscribe();
        let namespace = desired.borrow().key().namespace;
        let is_namespaced = !namespace.is_empty();
        Self {
            policies: is_namespaced.then(|| shared.policies.changes()),
            policy: shared.policies.of(&namespace),
            rbac: is_namespaced.then(|| shared.rbac_changes.subscribe(&namespace)),
            usage: is_namespaced.then(|| shared.quota_usage.subscribe(&namespace)),
            is_over_quota: false,
            claim,
            claiming: None,
            claim_again: None,
            unclaimed: None,
            parameters: None,
            flows,
            flow_changes: 0,
            shared,
            tasks,
            desired,
            leaving,
            reporter,
            worker: None,
            rights,
            known,
            status_reporter,
            look_again: None,
            canary: None,
            decide_at: None,
            promoted: None,
            loading: None,
            source: None,
            ask_source: None,
            asking: None,
            failures: 0,
            retried: None,
            asked_back: None,
            kind_to_release: None,
            told_of_sets: None,
        }
    }

    /// Runs until the host drains or the Configurator is deleted (its sender is dropped).
    ///
    /// The future that handles each event is boxed, so that an idle reconciler stays small.
    pub(crate) async fn run(mut self: Box<Self>) {
        Box::pin(self.begin()).await;
        let shards = self.shared.shards.as_ref();
        let mut changes = shards.map(|shards| shards.changes());
        let end = loop {
            let news = match self.next(&mut changes).await {
                Ok(news) => news.or_else(|| self.due()),
                Err(end) => break end,
            };
            if let Some(news) = news {
                Box::pin(self.on(news)).await;
            }
        };
        match end {
            End::Deleted => Box::pin(self.end()).await,
            End::OutOfScope => Box::pin(self.leave()).await,
            End::Drained => {
                if let Some(worker) = self.worker.take() {
                    worker.stop().await;
                }
                Box::pin(self.status_reporter.remove_host_entry()).await;
            }
        }
    }

    async fn begin(&mut self) {
        let resource = self.desired.borrow_and_update().clone();
        self.flows.mark_unchanged();
        self.has_other_flows(&resource);
        self.retried = resource.annotations().get(RETRY_ANNOTATION).cloned();
        self.take_rollback_request(&resource);
        self.look_at_claim();
        self.take_over(&resource).await;
        self.publish_status_unless_loading().await;
    }

    /// Waits for the next event. Returns `None` when a deadline is reached.
    async fn next(
        &mut self,
        changes: &mut Option<watch::Receiver<()>>,
    ) -> Result<Option<ReconcilerEvent>, End> {
        let due = pin!(until(self.shared.clock.clone(), self.next_deadline()));
        // `select!` stores its futures twice, and a reconciler waits here nearly all the time. Passing references saves memory.
        let drained = pin!(self.tasks.drain_token().cancelled());
        let leaving = pin!(self.leaving.cancelled());
        let desired = pin!(self.desired.changed());
        let flows = pin!(self.flows.changed());
        let policies = pin!(if_some(self.policies.as_mut().map(PolicyChanges::next)));
        let parameters = self.parameters.as_mut().map(ParameterSources::changed);
        let parameters = pin!(if_some(parameters));
        let rbac = pin!(if_some(self.rbac.as_mut().map(NamespaceReceiver::changed)));
        let usage = pin!(if_some(self.usage.as_mut().map(NamespaceReceiver::changed)));
        let rights = pin!(self.rights.next());
        let report = pin!(next_report(self.worker.as_mut()));
        let shards = pin!(changed(changes.as_mut()));
        let said = pin!(self.status_reporter.hear());
        let news = tokio::select! {
            biased;
            () = drained => return Err(End::Drained),
            () = leaving => return Err(End::OutOfScope),
            changed = desired => match changed {
                Ok(()) => ReconcilerEvent::Desired,
                Err(_) => return Err(End::Deleted),
            },
            Ok(()) = flows => ReconcilerEvent::Flows,
            () = policies => ReconcilerEvent::Policies,
            () = parameters => ReconcilerEvent::Parameters,
            () = rbac => ReconcilerEvent::Rbac,
            () = usage => ReconcilerEvent::Usage,
            reviewed = rights => ReconcilerEvent::Reviewed(reviewed),
            report = report => ReconcilerEvent::Report(report),
            () = shards => ReconcilerEvent::Shards,
            claimed = next_of(&mut self.claiming) => ReconcilerEvent::Claimed(claimed),
            () = said => ReconcilerEvent::Said,
            answered = next_of(&mut self.asking) => ReconcilerEvent::Version(answered),
            arrived = next_of(&mut self.loading) => ReconcilerEvent::Loaded(Box::new(arrived)),
            () = due => return Ok(None),
        };
        Ok(Some(news))
    }

    /// Returns each timer's deadline and event. If several are due, the first in the list is handled first.
    fn deadlines(&self) -> [(Option<Timestamp>, ReconcilerEvent); 5] {
        [
            (self.claim_again, ReconcilerEvent::ClaimDue),
            (self.status_reporter.due(), ReconcilerEvent::StatusDue),
            (self.ask_source, ReconcilerEvent::SourceDue),
            (self.decide_at, ReconcilerEvent::CanaryDecisionDue),
            (self.look_again, ReconcilerEvent::LookAgain),
        ]
    }

    fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines().into_iter().filter_map(|(at, _)| at).min()
    }

    /// Returns the first event whose deadline has passed.
    fn due(&self) -> Option<ReconcilerEvent> {
        let now = self.shared.clock.now();
        let mut deadlines = self.deadlines().into_iter();
        let due = deadlines.find(|(at, _)| at.is_some_and(|at| at <= now));
        due.map(|(_, news)| news)
    }

    async fn on(&mut self, news: ReconcilerEvent) {
        match news {
            ReconcilerEvent::Desired => {
                let resource = self.desired.borrow_and_update().clone();
                self.failures = 0;
                self.retry(&resource);
                let goes_back = self.take_rollback_request(&resource);
                self.take_over(&resource).await;
                // This replaces any load in progress that would start a canary.
                if goes_back {
                    self.load(&resource);
                }
                self.publish_status_unless_loading().await;
            }
            ReconcilerEvent::Flows => {
                let resource = self.desired.borrow().clone();
                if self.has_other_flows(&resource) && self.needs_reload_for_flows(&resource) {
                    self.look_again = None;
                    self.load(&resource);
                    self.publish_status_unless_loading().await;
                }
            }
            ReconcilerEvent::Policies => {
                let resource = self.desired.borrow().clone();
                let policy = self.shared.policies.of(&resource.key().namespace);
                if policy != self.policy && resource.metadata.deletion_timestamp.is_none() {
                    self.failures = 0;
                    self.load(&resource);
                    // New runs use the new policy, so failed objects may now succeed.
                    if let Some(worker) = &self.worker {
                        worker.retry();
                    }
                }
            }
            ReconcilerEvent::Parameters => {
                let resource = self.desired.borrow().clone();
                if resource.metadata.deletion_timestamp.is_none() {
                    self.failures = 0;
                    self.load(&resource);
                }
            }
            ReconcilerEvent::Usage => {
                let resource = self.desired.borrow().clone();
                let was_over = self.is_over_quota;
                let is_deleted = resource.metadata.deletion_timestamp.is_some();
                if !is_deleted
                    && (self.look_at_quota(&resource) != was_over
                        || self.has_too_many_objects(&resource))
                {
                    self.failures = 0;
                    self.load(&resource);
                }
            }
            ReconcilerEvent::Rbac => {
                self.rights.look_again();
                // The missing right may have been granted.
                let now = self.shared.clock.now();
                self.look_again = self.look_again.map(|due| due.min(now.after(AFTER_RBAC)));
            }
            ReconcilerEvent::Reviewed(reviewed) => {
                self.on_reviewed(reviewed);
                // An API server authorizes a watch only when the watch starts, so the host must stop the worker itself. The reload does
                // that.
                if self.rights.refuse_watching() {
                    let resource = self.desired.borrow().clone();
                    self.load(&resource);
                }
                self.write_status().await;
            }
            ReconcilerEvent::Report(report) => {
                self.rights.look_at(&report);
                self.known.report = report;
                self.status_reporter.schedule_write();
                // Until the objects are listed, the count from load time applies.
                if self.policy.quotas.objects.is_some() && self.known.report.is_listed {
                    let resource = self.desired.borrow().clone();
                    let usage = &self.shared.quota_usage;
                    usage.set_objects(&resource.key(), &resource.metadata, self.objects());
                }
            }
            ReconcilerEvent::Shards => {
                self.look_at_claim();
                self.status_reporter.schedule_write();
            }
            ReconcilerEvent::Claimed(claimed) => self.on_claimed(claimed),
            ReconcilerEvent::ClaimDue => self.try_claim(),
            ReconcilerEvent::Said => {
                self.follow_other_hosts();
                self.status_reporter.schedule_write();
            }
            ReconcilerEvent::StatusDue => self.write_status().await,
            ReconcilerEvent::SourceDue => self.ask_source(),
            ReconcilerEvent::CanaryDecisionDue => self.decide_canary(),
            ReconcilerEvent::Version(answered) => self.on_version(answered),
            ReconcilerEvent::Loaded(arrived) => {
                let was_running = self.worker.is_some();
                // This future is larger than all the others, so it gets its own box.
                Box::pin(self.on_loaded(*arrived)).await;
                // A first worker is about to report its objects, so one write covers both.
                match self.worker.is_some() && !was_running {
                    true => self.status_reporter.schedule_write(),
                    false => self.write_status().await,
                }
            }
            ReconcilerEvent::LookAgain => {
                let resource = self.desired.borrow().clone();
                self.take_over(&resource).await;
                self.publish_status_unless_loading().await;
            }
        }
    }

    /// Returns the Flow and ClusterFlow resources.
    fn shared_flows(&self) -> Arc<FlowSet> {
        self.flows.borrow().clone().unwrap_or_default()
    }

    /// Returns whether the flows available to the Configurator have changed since the last call.
    fn has_other_flows(&mut self, resource: &resource::Configurator) -> bool {
        let changes = self.shared_flows().changes(&resource.key().namespace);
        std::mem::replace(&mut self.flow_changes, changes) != changes
    }

    /// Returns whether a change of flows requires a reload. That is the case if the current flows yield a different machine than the running
    /// one, or if a pending load or a refusal may be based on outdated flows.
    fn needs_reload_for_flows(&self, resource: &resource::Configurator) -> bool {
        if resource.spec.machine.is_none() || resource.metadata.deletion_timestamp.is_some() {
            return false;
        }
        if self.loading.is_some() || self.known.refusal.is_some() {
            return true;
        }
        let now = declaration::check(resource, &self.shared_flows());
        let running = self
            .worker
            .as_ref()
            .map(|worker| &worker.configurator.machine);
        match (now, running) {
            (Ok(now), Some(running)) => now.machine != *running,
            _ => true,
        }
    }

    /// Retries permanently failed objects if the retry annotation has a new value.
    fn retry(&mut self, resource: &resource::Configurator) {
        let asked = resource.annotations().get(RETRY_ANNOTATION).cloned();
        if asked == self.retried || asked.is_none() {
            return;
        }
        self.retried = asked;
        if let Some(worker) = &self.worker {
            worker.retry();
        }
    }

    /// Returns whether a user has just requested a rollback, which applies to all objects at once. The requested module may already be
    /// pinned and running as the canary.
    fn take_rollback_request(&mut self, resource: &resource::Configurator) -> bool {
        let asked = resource.annotations().get(ROLLBACK_ANNOTATION).cloned();
        let is_news = asked.is_some() && asked != self.asked_back;
        self.asked_back = asked;
        is_news && resource.metadata.deletion_timestamp.is_none()
    }

    /// Reports the rights that the cluster denies. Once a missing right is granted, retries the objects that waited for it.
    fn on_reviewed(&mut self, reviewed: Reviewed) {
        self.known.permitted = self.rights.verdict().cloned();
        if reviewed.has_granted
            && wait_for_rights(&self.known.report)
            && let Some(worker) = &self.worker
        {
            worker.retry();
        }
        if let Some(verdict @ Verdict::Refused { .. }) = self.rights.verdict()
            && reviewed.is_news
        {
            let resource = self.desired.borrow().clone();
            let (_, _, message) = verdict.condition();
            tracing::warn!(configurator = %resource.key(), "{message}");
            let uid = resource.uid().unwrap_or_default();
            let subject = Subject::configurator(&resource.key(), &uid);
            let event = HostEvent::warning(subject, "RightsRefused", message);
            self.shared.publisher.publish(event);
        }
    }

    /// Stops the worker of a deleted Configurator and removes its records, which are no longer needed.
    async fn end(mut self: Box<Self>) {
        let uid = self.desired.borrow().uid().unwrap_or_default();
        let key = self.desired.borrow().key();
        if let Some(worker) = self.worker.take() {
            worker.stop().await;
        }
        let is_machine = self.desired.borrow().spec.machine.is_some();
        let removing = async {
            remove_records(&self.shared, &uid).await?;
            match is_machine {
                true => retire_books(&self.shared, &key).await,
                false => Ok(()),
            }
        };
        let removed = removing.await;
        self.release_claim(&uid).await;
        if let Err(fault) = removed {
            tracing::warn!(configurator = %key, %fault, "the records of the Configurator could not be removed; the host retries at its next start");
        }
        self.shared.observer.noticed(&key, &Notice::Stopped);
        tracing::info!(configurator = %key, "stopped");
    }

    async fn take_over(&mut self, resource: &Arc<resource::Configurator>) {
        self.look_again = None;
        let generation = resource.metadata.generation.unwrap_or_default();
        // A deleted Configurator keeps running until its sets are gone, because their members are deleted with their owners.
        if resource.metadata.deletion_timestamp.is_some() && !self.is_blocked(resource).await {
            self.known.generation = generation;
            self.loading = None;
            self.asking = None;
            self.release(resource).await;
            return;
        }
        let is_same = |(running, _): &(i64, String)| *running == generation;
        let is_running = self.known.running.as_ref().is_some_and(is_same) && self.worker.is_some();
        if is_running && self.known.refusal.is_none() {
            // Any load in progress belongs to this generation: a change at the source triggered it.
            self.known.generation = generation;
        } else {
            self.load(resource);
        }
    }

    /// Starts to fetch and check the module while the worker keeps running. Replaces any load in progress.
    fn load(&mut self, resource: &Arc<resource::Configurator>) {
        self.asking = None;
        self.policy = self.shared.policies.of(&resource.key().namespace);
        self.look_at_quota(resource);
        let (shared, flows) = (self.shared.clone(), self.shared_flows());
        let resource = resource.clone();
        // A running worker already has the stable module, so it need not be fetched.
        let before = self.known.stable.clone().filter(|_| self.worker.is_none());
        let loading = async move {
            // The host sends no request on behalf of a Configurator that is not allowed to run.
            let checked = match check(&shared, &flows, &resource).await {
                Ok(checked) => checked,
                Err(refusal) => {
                    return LoadResult {
                        resource,
                        version: Ok(None),
                        loaded: Err(refusal),
                    };
                }
            };
            let modules = &checked.policy.modules;
            let version = source::version(&*shared.modules, &resource.spec, modules).await;
            let loaded = load(&shared, checked, &resource, before).await;
            LoadResult {
                resource,
                version,
                loaded,
            }
        };
        self.loading = Some(loading.boxed());
        self.status_reporter.schedule_write();
    }

    /// Runs the loaded Configurator. If only the module changed, the worker is not stopped. If the result cannot run, the current worker
    /// continues, unless the refusal is a denial.
    async fn on_loaded(&mut self, arrived: LoadResult) {
        let LoadResult {
            resource,
            version,
            loaded,
        } = arrived;
        let key = resource.key();
        self.known.generation = resource.metadata.generation.unwrap_or_default();
        self.known.mode = Some(match resource.spec.machine {
            None => ModeStatus::Chain,
            Some(_) => ModeStatus::Machine,
        });
        // A source that does not report versions is not polled.
        self.ask_source = None;
        if !matches!(version, Ok(None)) {
            self.ask_again();
        }
        self.source = version.ok().flatten();
        match loaded.and_then(|loaded| self.attach_stable_module(&resource, loaded)) {
            Ok(mut loaded) => {
                self.parameters = loaded.parameters.take();
                self.failures = 0;
                self.known.refusal = None;
                // The version of a stored copy is unknown, so the module is fetched again as soon as the source responds.
                if loaded.copied.is_some() {
                    self.source = None;
                }
                self.report_source_error(loaded.copied.clone());
                self.roll_out(&resource, loaded).await;
            }
            Err(refusal) => {
                if refusal.is_denial
                    && let Some(worker) = self.worker.take()
                {
                    worker.stop().await;
                    self.known.running = None;
                    self.rights.end();
                }
                if refusal.is_denial && refusal.reason != QUOTA_EXCEEDED {
                    let usage = &self.shared.quota_usage;
                    usage.set_objects(&key, &resource.metadata, 0);
                }
                if refusal.may_change {
                    self.failures = self.failures.saturating_add(1);
                    let wait = Duration::from_secs(1 << self.failures.min(4)).min(MAX_LOOK_AGAIN);
                    let wait = jittered(wait, self.shared.seed ^ u64::from(self.failures));
                    self.look_again = Some(self.shared.clock.now().after(wait));
                }
                if self.known.refusal.as_ref() != Some(&refusal) {
                    let Refusal {
                        reason,
                        message,
                        may_change,
                        is_denial: _,
                    } = &refusal;
                    tracing::warn!(configurator = %key, reason, "{message}");
                    let notice = if *may_change {
                        Notice::Waiting {
                            message: message.clone(),
                        }
                    } else {
                        Notice::Refused {
                            reason: (*reason).to_owned(),
                            message: message.clone(),
                        }
                    };
                    self.shared.observer.noticed(&key, &notice);
                    let uid = resource.uid().unwrap_or_default();
                    let subject = Subject::configurator(&key, &uid);
                    self.shared.publisher.publish(HostEvent::warning(
                        subject,
                        reason,
                        message.clone(),
                    ));
                }
                self.known.refusal = Some(refusal);
                if self.worker.is_none() {
                    self.reporter.publish(ReconcilerReport {
                        is_bootstrapped: true,
                        is_settled: true,
                        reads_in_vain: false,
                    });
                }
            }
        }
    }

    /// Writes the status, unless a load in progress is about to change it.
    async fn publish_status_unless_loading(&mut self) {
        if self.loading.is_none() {
            self.write_status().await;
        }
    }

    /// Writes the status, unless the Configurator is being deleted.
    async fn write_status(&mut self) {
        let resource = self.desired.borrow().clone();
        if resource.metadata.deletion_timestamp.is_some() {
            return self.status_reporter.remove_host_entry().await;
        }
        self.status_reporter.publish(&resource, &self.known).await;
        let is_abreast =
            |other: &resource::HostStatus| other.observed_generation >= self.known.generation;
        if self.shared.shards.is_some()
            && self.status_reporter.is_status_writer()
            && self.status_reporter.others().iter().all(is_abreast)
        {
            self.release_earlier().await;
        }
    }
}

/// Restores the state that another host, or this host before a restart, left in the status.
fn known_before(resource: &resource::Configurator) -> ObservedState {
    let status = resource.status.clone().unwrap_or_default();
    ObservedState {
        stable: status.module_digest,
        previous: status.previous_module_digest,
        rolled_back: status.rolled_back,
        ..ObservedState::default()
    }
}

/// Waits for the future in progress and clears it. Stays pending if the slot is empty.
async fn next_of<T>(under_way: &mut Option<BoxFuture<'static, T>>) -> T {
    let Some(future) = under_way else {
        return std::future::pending().await;
    };
    let came = future.await;
    *under_way = None;
    came
}

async fn next_report(worker: Option<&mut WorkerHandle>) -> WorkerReport {
    if let Some(worker) = worker
        && worker.report.changed().await.is_ok()
    {
        return worker.report.borrow_and_update().clone();
    }
    std::future::pending().await
}

/// Starts a reconciler once the one `before` it has ended. When `leaving` is canceled, the reconciler ends its runs and releases the claim.
pub(crate) fn start(
    shared: &Arc<Shared>,
    tasks: &Tasks,
    desired: Desired,
    said: HostStatuses,
    reporter: Reporter,
    leaving: CancellationToken,
    before: Option<ReconcilerLife>,
) -> ReconcilerLife {
    let (life, lives) = watch::channel(());
    // A future stores its arguments twice, so pass a box.
    let reconciler = Box::new(Reconciler::new(
        shared.clone(),
        tasks.clone(),
        desired,
        said,
        reporter,
        leaving,
    ));
    tasks.spawn(TaskKind::Worker, async move {
        if let Some(before) = before {
            before.end().await;
        }
        reconciler.run().await;
        drop(life);
    });
    ReconcilerLife(lives)
}
