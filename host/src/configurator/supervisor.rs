//! Watches the Configurators and ClusterConfigurators, and starts a reconciler for each.
//!
//! The *scope* of a host consists of the Configurators that its `namespaces` and `selector` settings select.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use configurator_core::request::ObjectRef;
use configurator_resource::flow::{ClusterFlow, Flow};
use configurator_resource::key_of;
use configurator_resource::{ClusterConfigurator, Configurator, HostStatus, Stored};
use configurator_tasks::Tasks;
use futures::future::{BoxFuture, Fuse, FusedFuture as _};
use futures::{FutureExt as _, StreamExt};
use kube::{Resource, ResourceExt};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::kinds::{KindEvent, Scope, watch_both};
use super::reconciler::{self, RESEND_ANNOTATION, RETRY_ANNOTATION, ReconcilerHandle};
use crate::declaration::FlowSet;
use crate::declaration::schedule_past;
use crate::deletion::holders::KINDS_ANNOTATION;
use crate::deletion::sweep::sweep;
use crate::host_context::HostContext;
use crate::rollout::canary::{ROLLBACK_ANNOTATION, ROLLBACK_REVISION_ANNOTATION};
use crate::rollout::earlier::StoredStages;
use crate::shards::changed;
use crate::telemetry::report::{HostReport, Reporter};
use crate::watching::informers::updates::{self, Update};

/// The annotation in which `kubectl apply` stores a copy of the resource.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

struct RunningReconciler {
    uid: String,
    desired: watch::Sender<Arc<Configurator>>,
    hosts: watch::Sender<Vec<HostStatus>>,
    rollout: watch::Sender<StoredStages>,
    reporter: Reporter,
    leaving: CancellationToken,
    handle: ReconcilerHandle,
}

pub(crate) struct Supervisor {
    host: Arc<HostContext>,
    tasks: Tasks,
    running: BTreeMap<ObjectRef, RunningReconciler>,
    /// Configurators that are not in the scope of this host.
    out_of_scope: BTreeMap<ObjectRef, Arc<Configurator>>,
    /// The reconcilers that are shutting down. A new reconciler with the same name waits for its predecessor.
    ending: BTreeMap<ObjectRef, ReconcilerHandle>,
    reports: watch::Sender<HostReport>,
    /// The kinds that the supervisor has listed.
    listed: BTreeSet<Scope>,
    /// The watch error of each kind that the supervisor cannot watch.
    errors: BTreeMap<Scope, String>,
    /// The pending cleanup, if records of deleted Configurators may remain. `Some(true)` also covers Configurators that were deleted while
    /// no host was running.
    sweep_due: Option<bool>,
    flows: FlowSet,
    /// The flow kinds whose listing has completed or failed.
    listed_flows: BTreeSet<Scope>,
}

impl Supervisor {
    pub(crate) fn new(
        host: Arc<HostContext>,
        tasks: Tasks,
        reports: watch::Sender<HostReport>,
    ) -> Self {
        Self {
            host,
            tasks,
            running: BTreeMap::new(),
            out_of_scope: BTreeMap::new(),
            ending: BTreeMap::new(),
            reports,
            listed: BTreeSet::new(),
            errors: BTreeMap::new(),
            sweep_due: None,
            flows: FlowSet::default(),
            listed_flows: BTreeSet::new(),
        }
    }

    /// Runs until the host drains.
    pub(crate) async fn run(mut self) {
        let (client, seed) = (&self.host.client, self.host.seed);
        let metrics = self.host.metrics.clone();
        let mut events = watch_both::<Configurator, ClusterConfigurator, BTreeSet<ObjectRef>>(
            client,
            seed,
            move |scope| metrics.duty_done(&scope.watch_duty()),
            |events| updates::incremental(events, key_of),
        );
        let mut flows = watch_both::<Flow, ClusterFlow, Vec<Flow>>(client, seed, drop, |events| {
            updates::atomic(events, |flow| flow.0)
        });
        let drain = self.tasks.drain_token().clone();
        let mut changes = self.host.shards.as_ref().map(|shards| shards.changes());
        let mut held = BTreeSet::new();
        let mut namespaces = self.host.tenancy.namespaces.subscribe();
        namespaces.mark_changed();
        let mut sweeping: Fuse<BoxFuture<'static, ()>> = Fuse::terminated();
        loop {
            if sweeping.is_terminated()
                && let Some(is_thorough) = self.sweep_due.take()
            {
                sweeping = sweep(self.host.clone(), is_thorough).boxed().fuse();
            }
            // A Configurator may need any of the flows.
            let has_flows = self.host.flows.borrow().is_some();
            tokio::select! {
                biased;
                () = drain.cancelled() => return,
                () = &mut sweeping, if !sweeping.is_terminated() => {}
                () = changed(changes.as_mut()) => {
                    let before = std::mem::replace(&mut held, self.held());
                    // Until now, another host was responsible for cleaning up the new shards.
                    if held.difference(&before).next().is_some() {
                        self.sweep_due = Some(true);
                    }
                }
                Ok(()) = namespaces.changed(), if self.host.settings.scope.is_limited() => {
                    self.apply_scope();
                }
                Some(event) = flows.next() => self.on_flow(event),
                Some(event) = events.next(), if has_flows => self.on_event(event),
            }
        }
    }

    fn held(&self) -> BTreeSet<u16> {
        let shards = self.host.shards.as_ref();
        shards.map(|shards| shards.held()).unwrap_or_default()
    }

    fn on_flow(&mut self, (scope, update): KindEvent<Flow, Vec<Flow>>) {
        match update {
            Update::Applied(flow) => self.flows.insert(flow.0),
            Update::Deleted(flow) => self.flows.remove(&key_of(&flow)),
            Update::Listed(flows) => {
                let listed = BTreeSet::from_iter(flows.iter().map(key_of));
                self.flows
                    .retain(|key| Scope::of(&key.namespace) != scope || listed.contains(key));
                for flow in flows {
                    self.flows.insert(flow);
                }
                self.listed_flows.insert(scope);
            }
            Update::Failed(error) => {
                let error = error.message;
                let message = "the Flows cannot be watched; the host retries";
                // Configurators that need no flows of this kind can run without them.
                match self.listed_flows.insert(scope) {
                    true => tracing::warn!(error, ?scope, "{message}"),
                    false => return tracing::debug!(error, ?scope, "{message}"),
                }
            }
        }
        if self.listed_flows.len() < Scope::ALL.len() {
            return;
        }
        let flows = &self.flows;
        self.host.flows.send_if_modified(|current| {
            let has_changed = current.as_deref() != Some(flows);
            if has_changed {
                *current = Some(Arc::new(flows.clone()));
            }
            has_changed
        });
    }

    fn on_event(&mut self, (scope, update): KindEvent<Configurator, BTreeSet<ObjectRef>>) {
        if !matches!(update, Update::Failed(_)) && self.errors.remove(&scope).is_some() {
            self.host.metrics.duty_done(&scope.watch_duty());
            self.report_watch_error();
        }
        match update {
            Update::Applied(object) => self.apply(object),
            Update::Deleted(object) => self.on_deleted(&key_of(&object)),
            Update::Listed(listed) => self.on_listed(scope, &listed),
            Update::Failed(error) => {
                self.host
                    .metrics
                    .duty_failed(scope.watch_duty(), error.status == Some(403));
                let error = error.message;
                tracing::warn!(
                    error,
                    ?scope,
                    "the Configurators cannot be watched; the host retries"
                );
                self.errors.insert(scope, error);
                self.report_watch_error();
            }
        }
        let has_answered = |scope| self.listed.contains(scope) || self.errors.contains_key(scope);
        if Scope::ALL.iter().all(has_answered) {
            self.host.surroundings.set_listed();
        }
    }

    fn on_deleted(&mut self, key: &ObjectRef) {
        self.host.surroundings.forget(key);
        self.stop_reconciler(key);
    }

    /// Handles the end of the listing of one kind.
    fn on_listed(&mut self, scope: Scope, listed: &BTreeSet<ObjectRef>) {
        let is_gone =
            |key: &&ObjectRef| Scope::of(&key.namespace) == scope && !listed.contains(*key);
        let known = self.out_of_scope.keys().chain(self.running.keys());
        for key in Vec::from_iter(known.filter(is_gone).cloned()) {
            self.on_deleted(&key);
        }
        self.listed.insert(scope);
        if self.listed.len() < Scope::ALL.len() {
            return;
        }
        self.host.tenancy.quota_usage.set_listed();
        if let Some(webhooks) = &self.host.webhooks {
            webhooks.registry.set_listed();
        }
        let is_first = self
            .reports
            .send_if_modified(|report| !std::mem::replace(&mut report.is_listed, true));
        if is_first {
            self.sweep_due = Some(true);
        }
    }

    /// Ends the reconciler of a deleted Configurator.
    fn stop_reconciler(&mut self, key: &ObjectRef) {
        self.forget_out_of_scope(key);
        if self.end(key, false) {
            self.sweep_due.get_or_insert(false);
        }
    }

    /// Ends the reconciler of a Configurator, and returns whether a reconciler was running. `is_leaving` means that the Configurator still
    /// exists but is out of scope.
    fn end(&mut self, key: &ObjectRef, is_leaving: bool) -> bool {
        let Some(running) = self.running.remove(key) else {
            return false;
        };
        if is_leaving {
            running.leaving.cancel();
        }
        let resource = running.desired.borrow().clone();
        self.host
            .tenancy
            .quota_usage
            .remove(key, &resource.metadata);
        running.reporter.retire();
        self.ending.retain(|_, handle| !handle.is_finished());
        self.ending.insert(key.clone(), running.handle);
        true
    }

    fn is_in_scope(&self, key: &ObjectRef, resource: &Configurator) -> bool {
        let namespaces = self.host.tenancy.namespaces.known();
        let namespace = namespaces.as_ref().and_then(|all| all.get(&key.namespace));
        let namespace_labels = namespace.map(|namespace| &namespace.labels);
        let scope = &self.host.settings.scope;
        scope.contains(key, resource.labels(), namespace_labels)
    }

    /// Ends the reconcilers of Configurators that have left the scope, and starts reconcilers for Configurators that have entered it.
    fn apply_scope(&mut self) {
        let running = self.running.iter();
        let departed: Vec<(ObjectRef, Arc<Configurator>)> = running
            .map(|(key, running)| (key.clone(), running.desired.borrow().clone()))
            .filter(|(key, resource)| !self.is_in_scope(key, resource))
            .collect();
        for (key, resource) in departed {
            self.mark_out_of_scope(key, resource);
        }
        for (key, resource) in self.out_of_scope.clone() {
            self.apply_resource(key, resource);
        }
    }

    /// Ends any running reconciler of an out-of-scope Configurator. Remembers the Configurator, because it may enter the scope later.
    fn mark_out_of_scope(&mut self, key: ObjectRef, resource: Arc<Configurator>) {
        self.end(&key, true);
        let name = key.to_string();
        self.out_of_scope.insert(key, resource);
        self.reports
            .send_if_modified(|report| report.out_of_scope.insert(name));
    }

    fn forget_out_of_scope(&mut self, key: &ObjectRef) {
        if self.out_of_scope.remove(key).is_some() {
            let name = key.to_string();
            self.reports
                .send_if_modified(|report| report.out_of_scope.remove(&name));
        }
    }

    fn apply(&mut self, Stored(mut resource): Stored<Configurator>) {
        // These fields are as large as the rest of the resource.
        schedule_past::reduce_managers(&mut resource.metadata);
        resource.annotations_mut().remove(LAST_APPLIED);
        let resource = resource.resolved();
        self.host.surroundings.declare(&resource);
        self.apply_resource(resource.key(), Arc::new(resource));
    }

    fn apply_resource(&mut self, key: ObjectRef, resource: Arc<Configurator>) {
        if !self.is_in_scope(&key, &resource) {
            return self.mark_out_of_scope(key, resource);
        }
        self.forget_out_of_scope(&key);
        let uid = resource.uid().unwrap_or_default();
        let hosts = resource
            .status
            .as_ref()
            .map(|status| status.hosts.clone())
            .unwrap_or_default();
        let rollout = StoredStages::of(resource.status.as_ref());
        match self.running.get(&key) {
            Some(running) if running.uid == uid => {
                running.rollout.send_replace(rollout);
                running.hosts.send_if_modified(|current| {
                    let has_changed = *current != hosts;
                    if has_changed {
                        *current = hosts;
                    }
                    has_changed
                });
                // Ignore changes that affect only the status, such as the host's own writes.
                running.desired.send_if_modified(|current| {
                    let has_changed = current.meta().generation != resource.meta().generation
                        || current.meta().deletion_timestamp != resource.meta().deletion_timestamp
                        || current.meta().finalizers != resource.meta().finalizers
                        || [
                            RETRY_ANNOTATION,
                            RESEND_ANNOTATION,
                            ROLLBACK_ANNOTATION,
                            ROLLBACK_REVISION_ANNOTATION,
                            KINDS_ANNOTATION,
                        ]
                        .iter()
                        .any(|name| {
                            current.annotations().get(*name) != resource.annotations().get(*name)
                        });
                    if has_changed {
                        *current = resource;
                    }
                    has_changed
                });
            }
            _ => {
                self.stop_reconciler(&key);
                self.host.tenancy.quota_usage.add(&key, &resource.metadata);
                let before = self.ending.remove(&key);
                let (desired, receiver) = watch::channel(resource);
                let (hosts, host_statuses) = watch::channel(hosts);
                let (rollout, stored_rollout) = watch::channel(rollout);
                self.host.first_readiness.follow(&key, &host_statuses);
                let reporter = Reporter::new(self.reports.clone(), &key.to_string());
                let leaving = CancellationToken::new();
                let handle = reconciler::start(
                    &self.host,
                    &self.tasks,
                    receiver,
                    (host_statuses, stored_rollout),
                    reporter.clone(),
                    leaving.clone(),
                    before,
                );
                self.running.insert(
                    key,
                    RunningReconciler {
                        uid,
                        desired,
                        hosts,
                        rollout,
                        reporter,
                        leaving,
                        handle,
                    },
                );
            }
        }
    }

    fn report_watch_error(&self) {
        let error = self.errors.values().next().cloned();
        self.reports.send_if_modified(|report| {
            let is_new = report.watch_error != error;
            report.watch_error = error;
            is_new
        });
    }
}
