//! Lets the deletion of a namespace end when it has taken away what the cleanup of its objects needs.
//!
//! Kubernetes deletes the Roles, the ServiceAccounts and the watched objects of a namespace in no particular order. If the Configurator can
//! no longer work there, the host removes its finalizers under its own identity, and reports each skipped cleanup outside the namespace.
//! It never skips one that may call a server outside the namespace.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use configurator_core::backoff::doubled;
use configurator_core::capability::{host_of, is_service_in};
use configurator_core::lifecycle::CleanupState;
use configurator_core::time::Timestamp;
use configurator_resource::Configurator;
use configurator_tasks::in_background;
use futures::future::BoxFuture;
use k8s_openapi::api::core::v1::Namespace;
use kube::Api;
use tokio::sync::watch;

use super::Reconciler;
use super::events::ReconcilerEvent;
use super::release::has_own_finalizer;
use crate::deletion::holders::Holder;
use crate::host_context::HostContext;
use crate::telemetry::cleanup_events::{CLEANUP_WAITS, cleanup_waits};
use crate::telemetry::events::{HostEvent, Subject};
use crate::watching::mailbox::take_output;

/// The interval of the first checks of a namespace. It doubles after every fourth check.
const FIRST_INTERVAL: Duration = Duration::from_secs(4);

const MAX_INTERVAL: Duration = Duration::from_mins(1);

/// The namespaces that are being deleted, as far as they concern one Configurator.
pub(super) struct Terminating {
    names: watch::Receiver<BTreeSet<String>>,
    checks: BTreeMap<String, Checks>,
    /// The check in progress.
    current: Option<BoxFuture<'static, ReconcilerEvent>>,
}

#[derive(Default, Clone, Copy)]
pub(super) struct Checks {
    /// The time of the next check, or `None` if the namespace has no holders.
    due: Option<Timestamp>,
    count: u32,
    /// True if the last check found a cause. The host acts when two checks in a row do, which lets cleanups in progress end.
    was_stuck: bool,
}

impl Terminating {
    pub(super) fn new(host: &HostContext) -> Self {
        Self {
            names: host.tenancy.namespaces.terminating(),
            checks: BTreeMap::new(),
            current: None,
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        let due = self.checks.values().filter_map(|checks| checks.due).min();
        due.filter(|_| self.current.is_none())
    }

    pub(super) async fn next(&mut self) -> ReconcilerEvent {
        tokio::select! {
            biased;
            Ok(()) = self.names.changed() => ReconcilerEvent::Namespaces,
            checked = take_output(&mut self.current) => checked,
        }
    }

    pub(super) fn on_checked(&mut self, namespace: &str, checks: Checks) {
        if let Some(known) = self.checks.get_mut(namespace) {
            *known = checks;
        }
    }
}

/// Asks the API whether a namespace is being deleted.
pub(super) async fn is_terminating(host: &HostContext, namespace: &str) -> bool {
    let api: Api<Namespace> = Api::all(host.client.clone());
    !namespace.is_empty()
        && api
            .get_metadata(namespace)
            .await
            .is_ok_and(|found| found.metadata.deletion_timestamp.is_some())
}

impl Reconciler {
    /// Schedules the first check of each namespace whose deletion has started.
    pub(super) fn follow_terminating_namespaces(&mut self) {
        let resource = self.desired.borrow().clone();
        let own = resource.key().namespace;
        let Terminating { names, checks, .. } = &mut self.terminating;
        let names = names.borrow_and_update();
        checks.retain(|name, _| names.contains(name));
        let first = Checks {
            due: Some(self.host.clock.now().after(FIRST_INTERVAL)),
            ..Checks::default()
        };
        for name in names
            .iter()
            .filter(|name| has_own_finalizer(&resource) && (own.is_empty() || own == **name))
        {
            checks.entry(name.clone()).or_insert(first);
        }
    }

    /// Starts to check the namespace that is due.
    pub(super) fn check_terminating_namespace(&mut self) {
        let due = self.terminating.next_deadline();
        let Some((namespace, &(mut checks))) = self
            .terminating
            .checks
            .iter()
            .find(|(_, checks)| checks.due == due)
        else {
            return;
        };
        let namespace = namespace.clone();
        let is_status_writer = self.status_reporter.is_status_writer();
        let (host, resource) = (self.host.clone(), self.desired.borrow().clone());
        // A ClusterConfigurator outlives the namespace, and can be repaired.
        let is_stopped = self.worker.is_none() && !resource.key().namespace.is_empty();
        let refusal = self.observed.refusal.clone().filter(|_| is_stopped);
        let refused = self.permissions.first_refusal_in(namespace.clone());
        let mut cleaned = BTreeSet::new();
        if let Some(worker) = &self.worker {
            worker.context.objects.update_all(|uid, record| {
                cleaned.extend((record.cleanup == CleanupState::Done).then(|| uid.to_owned()));
            });
        }
        let obstacle = async move {
            match refusal {
                Some(refusal) => Some(refusal.message),
                None => Some(format!("the cluster refuses to {}", refused.await?)),
            }
        };
        let check = async move {
            let has_holders = !is_status_writer && cleaned.is_empty()
                || release_if_stuck(
                    &host,
                    (&resource, &namespace),
                    (&cleaned, is_status_writer),
                    obstacle,
                    &mut checks.was_stuck,
                )
                .await;
            checks.count = checks.count.saturating_add(1);
            // A run can still add a finalizer until Kubernetes starts to delete the contents, a few seconds after the request.
            checks.due = (has_holders || checks.count < 3).then(|| {
                host.clock
                    .now()
                    .after(doubled(FIRST_INTERVAL, checks.count / 4, MAX_INTERVAL))
            });
            ReconcilerEvent::NamespaceChecked(namespace, checks)
        };
        self.terminating.current = Some(in_background(Box::pin(check)));
    }
}

/// Releases the deleted objects of a namespace if their cleanup cannot run. Returns whether the namespace may have holders.
///
/// `cleaned` has the uids whose phases have succeeded on this host. Only the writer of the status releases any other object.
async fn release_if_stuck(
    host: &HostContext,
    (resource, namespace): (&Configurator, &str),
    (cleaned, is_status_writer): (&BTreeSet<String>, bool),
    obstacle: impl Future<Output = Option<String>>,
    was_stuck: &mut bool,
) -> bool {
    let key = resource.key();
    let holders = Holder::find_in_terminating(&host.client, resource, namespace).await;
    let cause = match &holders {
        Ok(holders) if holders.is_empty() => return false,
        Err(fault) if fault.kind.is_outage() => None,
        Ok(holders) if holders.iter().all(Holder::is_forgotten) => {
            Some("the owner lost its finalizer and is gone".to_owned())
        }
        Ok(holders)
            if holders
                .iter()
                .all(|holder| holder.is_forgotten() || holder.is_copy(&key)) =>
        {
            Some("it was restored from another namespace".to_owned())
        }
        _ => obstacle.await,
    };
    let (true, Some(cause)) = (std::mem::replace(was_stuck, cause.is_some()), cause) else {
        return true;
    };
    if !is_terminating(host, namespace).await {
        return true;
    }
    let releasing = async {
        for holder in holders? {
            let is_cleaned = holder.uid().is_some_and(|uid| cleaned.contains(uid));
            let has_phases = !resource.spec.deletion.phases.is_empty()
                && holder.uid().is_some()
                && !holder.is_copy(&key);
            if !holder.is_deleted() || !is_status_writer && !is_cleaned {
                continue;
            }
            if may_call_outside(resource, namespace)
                && (has_phases && !is_cleaned || holder.awaits_pre_terminate())
            {
                let message = cleanup_waits(&key, (&holder.kind, &holder.key), &cause);
                report(host, namespace, CLEANUP_WAITS, message);
            } else {
                holder.release(&host.client).await?;
                let remaining = match holder.members(Some(namespace)).join(", ") {
                    members if members.is_empty() => members,
                    members => format!("; these members may remain: {members}"),
                };
                let message = format!(
                    "{key} skipped the cleanup of the {} {}: {cause}{remaining}",
                    holder.kind, holder.key
                );
                report(host, namespace, "CleanupSkipped", message);
            }
        }
        Ok::<(), configurator_core::fault::Fault>(())
    };
    if let Err(fault) = releasing.await {
        let message = format!(
            "{key} cannot remove its finalizers; apply the output of `configurator rbac --separate`, or run `{}`: {fault}",
            super::release::command(&key)
        );
        report(host, namespace, "FinalizersRemain", message);
    }
    true
}

/// Returns whether the requests of a Configurator can reach an HTTP server that outlives this namespace.
pub(super) fn may_call_outside(resource: &Configurator, namespace: &str) -> bool {
    let spec = &resource.spec;
    let mut hosts = spec.capabilities.http.iter().flat_map(|rule| &rule.hosts);
    let is_inside = |url: &str| {
        host_of(url).is_some_and(|host| is_service_in(&host, namespace, url.starts_with("http:")))
    };
    match spec.capabilities.http.is_empty() {
        true => !spec
            .endpoints
            .iter()
            .all(|endpoint| is_inside(&endpoint.url)),
        false => !hosts.all(|host| is_service_in(host, namespace, false)),
    }
}

/// Logs a warning, and publishes it as an Event about the Namespace. Such an Event is stored outside that namespace.
fn report(host: &HostContext, namespace: &str, reason: &str, message: String) {
    tracing::warn!(namespace, reason, "{message}");
    let uid = host
        .tenancy
        .namespaces
        .known()
        .and_then(|known| Some(known.get(namespace)?.uid.clone()));
    let subject = Subject::namespace(namespace, uid.unwrap_or_default());
    host.outputs
        .publisher
        .publish(HostEvent::warning(subject, reason, message).distinct());
}
