//! Removes the finalizers that a Configurator placed on its objects. A finalizer on the Configurator itself delays its deletion until the
//! removal is complete.

use std::collections::BTreeSet;
use std::time::Duration;

use configurator_cluster::impersonation::acting_as;
use configurator_cluster::objects;
use configurator_core::configurator::{Configurator, DeletionDetection};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_core::service_account::ServiceAccount;
use configurator_resource as resource;
use configurator_resource::SetsDeletionSpec;
use configurator_resource::object_set::ObjectSet;
use kube::api::{ApiResource, PatchParams};
use kube::{Client, ResourceExt as _};
use serde_json::json;

use super::Reconciler;
use super::remaining_cleanups::{Cleanups, may_guard};
use super::remaining_sets::remaining_set;
use crate::declaration;
use crate::deletion::finalizer::Finalizer;
use crate::deletion::holders::{self, Holder, KINDS_ANNOTATION, OWN_FINALIZER, kind_name};
use crate::records::ledger::Ledger;
use crate::telemetry::report::ReconcilerReport;

/// The delay before the host retries a failed removal of finalizers.
const RELEASE_RETRY_DELAY: Duration = Duration::from_secs(5);
/// The interval for checking whether the host may now put its finalizer on a Configurator with a ledger.
const PERMISSION_POLL_INTERVAL: Duration = Duration::from_secs(20);
/// The interval for checking whether other hosts still run a Configurator that is being deleted.
const HOSTS_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The interval for checking whether a Configurator that is being deleted still has desired sets.
const SETS_POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The interval for checking its cleanups, after that many checks at the interval for sets. Each check lists the watched kind.
const CLEANUPS_POLL: (Duration, u32) = (Duration::from_secs(15), 30);

#[derive(Default)]
pub(super) struct Finalizers {
    /// The kinds whose objects may have the finalizer, from this generation or earlier ones.
    kinds: BTreeSet<String>,
    /// The set deletion policy that the host last reported in an Event while the Configurator is being deleted.
    reported_policy: Option<SetsDeletionSpec>,
    /// The number of checks that have found due cleanups.
    checks: u32,
    /// The number of objects that the deletion leaves without a cleanup, and whether the host has reported them.
    left: (usize, bool),
    /// True once the host has said that it lacks the permission for the finalizer of a ledger.
    has_reported_permission: bool,
}

impl Finalizers {
    /// Adopts the kinds that the resource lists.
    pub(super) fn restore(&mut self, resource: &resource::Configurator) {
        if let Some(kinds) =
            holders::finalized_kinds(resource).filter(|_| has_own_finalizer(resource))
        {
            self.kinds = kinds;
        }
    }

    /// Assumes that objects of this kind have the finalizer, unless the kinds are known.
    pub(super) fn assume(&mut self, kind: String) {
        if self.kinds.is_empty() {
            self.kinds.insert(kind);
        }
    }
}

impl Reconciler {
    /// Returns the kind on whose objects the running generation places finalizers.
    pub(super) fn finalized_kind(&self) -> Option<String> {
        let worker = self.worker.as_ref().filter(|worker| {
            worker.configurator.deletion.detection == DeletionDetection::Finalizer
        })?;
        Some(kind_name(
            &worker.resource.api_version,
            &worker.resource.kind,
        ))
    }

    /// Puts the host's finalizer on the Configurator, with the list of kinds that it guards, unless both are there.
    pub(super) async fn guard(&mut self, kind: String) {
        self.finalizers.kinds.insert(kind);
        let resource = self.desired.borrow().clone();
        let is_guarded = has_own_finalizer(&resource)
            && holders::finalized_kinds(&resource).as_ref() == Some(&self.finalizers.kinds);
        if !is_guarded
            && resource.metadata.deletion_timestamp.is_none()
            && let Err(error) =
                add_own_finalizer(&self.host.client, &resource.key(), &self.finalizers.kinds).await
        {
            tracing::warn!(configurator = %resource.key(), %error, "cannot add the finalizer to the Configurator; the host retries");
            self.loads
                .schedule_recheck(self.host.clock.now().after(RELEASE_RETRY_DELAY));
        }
    }

    /// Puts the finalizer on a Configurator whose cleanups follow a ledger, or removes it if there are none anymore. It guards no kind.
    pub(super) async fn guard_ledger(&mut self, running: &Configurator) {
        let (host, resource) = (self.host.clone(), self.desired.borrow().clone());
        let (key, is_guarded) = (resource.key(), has_own_finalizer(&resource));
        let has_cleanups = !running.deletion.phases.is_empty();
        if has_cleanups == is_guarded
            || !self.finalizers.kinds.is_empty()
            || resource.metadata.deletion_timestamp.is_some()
            || resource.metadata.generation != Some(running.generation)
        {
            return;
        }
        let changing = async {
            if is_guarded {
                return holders::release_configurator(&host.client, &resource).await;
            }
            let fault =
                |error| configurator_cluster::faults::fault_of("the Configurator", true, &error);
            if !may_guard(&host, &key).await.map_err(fault)? {
                self.await_permission(&resource);
                return Ok(());
            }
            (add_own_finalizer(&host.client, &key, &BTreeSet::new()).await).map_err(fault)
        };
        if let Err(fault) = changing.await {
            tracing::warn!(configurator = %key, %fault, "cannot change the finalizer of the Configurator; the host retries");
            self.loads
                .schedule_recheck(host.clock.now().after(RELEASE_RETRY_DELAY));
        }
    }

    /// Names the permission that the finalizer of a ledger needs, and asks for it again later.
    fn await_permission(&mut self, resource: &resource::Configurator) {
        if !std::mem::replace(&mut self.finalizers.has_reported_permission, true) {
            let message = "deleting the Configurator will not wait for its cleanups, because the host lacks `patch` on it in a ClusterRole; \
                 apply the output of `configurator rbac`";
            tracing::warn!(configurator = %resource.key(), "{message}");
            self.publish_warning(resource, "PermissionsDenied", message.to_owned());
        }
        self.loads
            .schedule_recheck(self.host.clock.now().after(PERMISSION_POLL_INTERVAL));
    }

    /// Guards a held Configurator. It may never have run, but restored objects bring its finalizer along.
    pub(super) async fn guard_restored(&mut self, resource: &resource::Configurator) {
        let has_finalizer = declaration::check(resource, &self.shared_flows())
            .is_ok_and(|checked| checked.deletion.detection == DeletionDetection::Finalizer);
        if has_finalizer {
            let watch = &resource.spec.watch;
            self.guard(kind_name(&watch.api_version, &watch.kind)).await;
        }
    }

    /// Removes the finalizers that earlier generations placed on other kinds than the `current` one.
    pub(super) async fn release_stale_finalizers(&mut self, current: Option<String>) {
        let resource = self.desired.borrow().clone();
        let mut stale = self.finalizers.kinds.clone();
        stale.retain(|kind| Some(kind) != current.as_ref());
        self.observed.unreleased = None;
        if stale.is_empty() || !has_own_finalizer(&resource) {
            return;
        }
        if self
            .release_kinds(&resource, stale, current.is_none())
            .await
        {
            self.finalizers.kinds.clear();
            if let Some(kind) = current {
                self.guard(kind).await;
            }
        }
    }

    /// Removes the finalizer from every object of these kinds, and then, with `is_last`, from the Configurator. Returns whether that worked,
    /// and schedules another attempt otherwise.
    async fn release_kinds(
        &mut self,
        resource: &resource::Configurator,
        kinds: BTreeSet<String>,
        is_last: bool,
    ) -> bool {
        let (host, key) = (self.host.clone(), resource.key());
        let account = host
            .tenancy
            .policies
            .of(&key.namespace)
            .account_of(resource)
            .ok()
            .flatten();
        let releasing = async {
            for kind in &kinds {
                if let Some(kind) = holders::find_kind(&host.client, kind, &key.namespace).await? {
                    release_kind(&host.client, account.as_ref(), resource, kind).await?;
                }
            }
            if kinds.is_empty() && crate::deletion::finalizer::keeps_claims(resource) {
                let ledger = Ledger::new(
                    host.stores.config_store.clone(),
                    &resource.uid().unwrap_or_default(),
                );
                ledger.hand_down(&key).await?;
            }
            match is_last {
                true => holders::release_configurator(&host.client, resource).await,
                false => Ok(()),
            }
        };
        let Err(fault) = releasing.await else {
            self.observed.unreleased = None;
            return true;
        };
        tracing::warn!(configurator = %key, %fault, "the finalizers could not be removed; the host retries");
        self.observed.unreleased = Some(format!(
            "the host cannot remove its finalizers: {}",
            fault.message
        ));
        self.loads
            .schedule_recheck(host.clock.now().after(RELEASE_RETRY_DELAY));
        false
    }

    /// Returns whether the deletion of a Configurator must wait because it still has sets, due cleanups, or objects that go with its
    /// namespace. In that case, schedules another check.
    pub(super) async fn is_blocked(&mut self, resource: &resource::Configurator) -> bool {
        let found = match remaining_set(&self.host.client, resource).await {
            Ok(found) => found,
            Err(error) => {
                let error = objects::describe_error(&error);
                tracing::warn!(configurator = %resource.key(), error, "the ObjectSets cannot be listed; the host retries");
                self.observed.unreleased =
                    Some(format!("the ObjectSets cannot be listed: {error}"));
                self.loads
                    .schedule_recheck(self.host.clock.now().after(SETS_POLL_INTERVAL));
                return true;
            }
        };
        self.observed.unreleased = None;
        self.observed.remaining_sets = found.as_ref().map(|_| resource.spec.deletion.sets);
        let (host, namespace) = (self.host.clone(), resource.key().namespace);
        let mut interval = SETS_POLL_INTERVAL;
        if let Some(found) = &found {
            self.report_remaining_sets(resource, found);
        } else if has_own_finalizer(resource)
            && super::terminating::is_terminating(&host, &namespace).await
            && let Some(holder) = Holder::find_in_terminating(&host.client, resource, &namespace)
                .await
                .unwrap_or_default()
                .first()
        {
            self.observed.unreleased = Some(format!(
                "the cleanup of the {} {} has not ended",
                holder.kind, holder.key
            ));
        } else if has_own_finalizer(resource) && !resource.spec.deletion.phases.is_empty() {
            self.observed.unreleased = self.awaited_cleanups(resource).await;
            self.finalizers.checks += 1;
            if self.finalizers.checks > CLEANUPS_POLL.1 {
                interval = CLEANUPS_POLL.0;
            }
        }
        let is_blocked = self.observed.unreleased.is_some();
        if is_blocked {
            self.loads
                .schedule_recheck(host.clock.now().after(interval));
        }
        is_blocked
    }

    /// Says which cleanups the deletion of the Configurator waits for, and counts the objects that it would leave without one.
    async fn awaited_cleanups(&mut self, resource: &resource::Configurator) -> Option<String> {
        let key = resource.key();
        let mut cleanups = match Cleanups::of(&self.host, resource).await {
            Ok(cleanups) => cleanups,
            Err(fault) => {
                return Some(format!(
                    "the host cannot tell which cleanups are due: {}",
                    fault.message
                ));
            }
        };
        // Nobody can repair a Configurator in a namespace that is being deleted.
        if self.observed.refusal.is_some()
            && self.worker.is_none()
            && !super::terminating::may_call_outside(resource, &key.namespace)
            && super::terminating::is_terminating(&self.host, &key.namespace).await
        {
            cleanups.give_up();
        }
        self.finalizers.left.0 = cleanups.others;
        cleanups.awaited()
    }

    /// Publishes an Event that explains why the deletion is blocked, once for each value of `spec.deletion.sets`.
    fn report_remaining_sets(&mut self, resource: &resource::Configurator, set: &ObjectSet) {
        let policy = resource.spec.deletion.sets;

        let owner = &set.spec.owner;
        let condition = match policy {
            _ if resource.spec.sets.is_none() => {
                "it stays until you restore spec.sets and the sets are deleted"
            }
            SetsDeletionSpec::Block => {
                "it stays until their owners are deleted, or spec.deletion.sets is Keep, Delete or Orphan"
            }
            SetsDeletionSpec::Delete => "it stays until their members are deleted",
            SetsDeletionSpec::Keep if crate::sets::refuses_termination(set) => {
                "that owner is being deleted under the policy DoNotTerminate; change the policy, or abandon the set"
            }
            SetsDeletionSpec::Orphan | SetsDeletionSpec::Keep => {
                "it stays until the host has released their members"
            }
        };
        let message = format!(
            "the Configurator is being deleted and still has sets, such as the set of {owner}: {condition}"
        );
        self.observed.unreleased = Some(message.clone());
        if !self.status_reporter.is_status_writer()
            || self.finalizers.reported_policy.replace(policy) == Some(policy)
        {
            return;
        }
        tracing::info!(configurator = %resource.key(), "{message}");
        self.publish_warning(resource, "SetsRemain", message);
    }

    /// Releases a Configurator that is being deleted. Removes the finalizers from its objects, and then from the Configurator itself.
    pub(super) async fn release(&mut self, resource: &resource::Configurator) {
        if let Some(worker) = self.worker.take() {
            let context = worker.context.clone();
            worker.stop().await;
            context.executor.forget_credentials(&resource.key(), None);
        }
        self.observed.running = None;
        self.permissions.stop();
        self.reporter.publish(ReconcilerReport {
            is_bootstrapped: true,
            ..ReconcilerReport::default()
        });
        self.status_reporter.remove_host_entry().await;
        if !has_own_finalizer(resource) {
            return;
        }
        // Another host may still add finalizers. In a namespace that is being deleted, it may have lost the permission to sign off.
        let awaits_hosts = !self.status_reporter.other_hosts().is_empty()
            && !super::terminating::is_terminating(&self.host, &resource.key().namespace).await;
        if !self.status_reporter.is_status_writer() || awaits_hosts {
            self.loads
                .schedule_recheck(self.host.clock.now().after(HOSTS_POLL_INTERVAL));
            return;
        }
        let mut kinds = self.finalizers.kinds.clone();
        if let (left @ 1.., false) = self.finalizers.left {
            self.finalizers.left.1 = true;
            let objects = configurator_core::count::counted(left, "object");
            let message = format!(
                "{} is deleted, and leaves {objects} without a cleanup",
                resource.key()
            );
            tracing::warn!(configurator = %resource.key(), "{message}");
            self.publish_warning(resource, "CleanupSkipped", message);
        }
        if kinds.is_empty() && holders::finalized_kinds(resource).is_none() {
            kinds.insert(kind_name(
                &resource.spec.watch.api_version,
                &resource.spec.watch.kind,
            ));
        }
        self.release_kinds(resource, kinds, true).await;
    }
}

/// Removes the finalizer as the Configurator's ServiceAccount, and falls back to the host's identity. When a namespace is deleted, the
/// ServiceAccount can lose its permissions first.
async fn release_kind(
    host: &Client,
    account: Option<&ServiceAccount>,
    resource: &resource::Configurator,
    kind: ApiResource,
) -> Result<(), Fault> {
    let release = |client: Client| {
        let finalizer =
            Finalizer::new(client, kind.clone(), &resource.key()).for_resource(resource);
        async move { finalizer.release_all().await }
    };
    match release(acting_as(host, account)).await {
        Err(fault) if account.is_some() && fault.kind == FaultKind::ResourcePermission => {
            release(host.clone()).await
        }
        released => released,
    }
}

/// Returns the command that removes the finalizers of a Configurator. The slash tells a ClusterConfigurator from a namesake.
pub(super) fn command(key: &ObjectRef) -> String {
    format!("configurator release {}/{}", key.namespace, key.name)
}

/// Returns whether the Configurator has the host's finalizer.
pub(super) fn has_own_finalizer(resource: &resource::Configurator) -> bool {
    resource
        .finalizers()
        .iter()
        .any(|finalizer| finalizer == OWN_FINALIZER)
}

async fn add_own_finalizer(
    client: &Client,
    key: &ObjectRef,
    kinds: &BTreeSet<String>,
) -> Result<(), kube::Error> {
    let kinds = Vec::from_iter(kinds.iter().map(String::as_str)).join(",");
    let kind = resource::kind_of(key);
    let body = json!({
        "apiVersion": kind.api_version,
        "kind": kind.kind,
        "metadata": {"name": key.name, "finalizers": [OWN_FINALIZER], "annotations": {KINDS_ANNOTATION: kinds}},
    });
    objects::api_for(client.clone(), &kind, &key.namespace)
        .patch(
            &key.name,
            &PatchParams::apply(field_manager::HOST).force(),
            &objects::apply_patch(&body),
        )
        .await
        .map(drop)
}
