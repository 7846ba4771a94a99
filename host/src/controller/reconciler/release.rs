//! Removes the finalizers that a Configurator placed on its objects. A finalizer on the Configurator itself delays its deletion until the
//! removal is complete.

use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_core::service_account::ServiceAccount;
use kube::api::{ApiResource, Patch, PatchParams};
use kube::discovery::{self, Scope};
use kube::{Client, ResourceExt as _};
use serde_json::json;

use super::Reconciler;
use super::remaining_sets::remaining_set;
use crate::cluster::faults::is_uid_mismatch;
use crate::cluster::impersonation::acting_as;
use crate::controller::finalizer::Finalizer;
use crate::controller::report::ReconcilerReport;
use crate::objects;
use crate::resource;
use crate::resource::SetsDeletionSpec;
use crate::resource::object_set::ObjectSet;

/// The finalizer that delays the deletion of a Configurator until the host has removed the Configurator's finalizers from all objects.
const OWN_FINALIZER: &str = "configurator.dev/release";
/// The delay before the host retries a failed removal of finalizers.
const RELEASE_RETRY_DELAY: Duration = Duration::from_secs(5);
/// The interval for checking whether other hosts still run a Configurator that is being deleted.
const HOSTS_POLL_INTERVAL: Duration = Duration::from_secs(1);

/// The interval for checking whether a Configurator that is being deleted still has desired sets.
const SETS_POLL_INTERVAL: Duration = Duration::from_secs(2);

impl Reconciler {
    /// Removes the finalizers that an earlier generation placed, if the current generation does not use finalizers.
    pub(super) async fn release_stale_finalizers(&mut self) {
        let Some(kind) = self.kind_to_release.take() else {
            return;
        };
        let resource = self.desired.borrow().clone();
        if !has_own_finalizer(&resource) {
            return;
        }
        if let Err(error) = self.release_objects(&resource, Some(*kind)).await {
            tracing::warn!(
                configurator = %resource.key(),
                error,
                "the finalizers of an earlier generation could not be removed; the host retries at its next start"
            );
        }
    }

    /// Removes the finalizer from every object of the kind, and then from the Configurator. Skips the objects if `kind` is `None`.
    async fn release_objects(
        &mut self,
        resource: &resource::Configurator,
        kind: Option<ApiResource>,
    ) -> Result<(), String> {
        if let Some(kind) = kind {
            let policy = self.host.policies.of(&resource.key().namespace);
            let account = policy.account_of(resource).ok().flatten();
            release_kind(&self.host.client, account.as_ref(), &resource.key(), kind)
                .await
                .map_err(|fault| fault.to_string())?;
        }
        remove_own_finalizer(&self.host.client, resource)
            .await
            .map_err(|error| error.to_string())
    }

    /// Returns whether the deletion of a Configurator must wait because it still has sets. In that case, schedules another check.
    pub(super) async fn is_blocked(&mut self, resource: &resource::Configurator) -> bool {
        let found = match remaining_set(&self.host.client, resource).await {
            Ok(found) => found,
            Err(error) => {
                let error = objects::describe_error(&error);
                tracing::warn!(configurator = %resource.key(), error, "the ObjectSets cannot be listed; the host retries");
                self.recheck_at = Some(self.host.clock.now().after(SETS_POLL_INTERVAL));
                return true;
            }
        };
        if let Some(found) = &found {
            self.report_remaining_sets(resource, found);
            self.recheck_at = Some(self.host.clock.now().after(SETS_POLL_INTERVAL));
        }
        found.is_some()
    }

    /// Publishes an Event that explains why the deletion is blocked, once for each value of `spec.deletion.sets`.
    fn report_remaining_sets(&mut self, resource: &resource::Configurator, set: &ObjectSet) {
        let policy = resource.spec.deletion.sets;
        if !self.status_reporter.is_status_writer()
            || self.reported_sets_policy.replace(policy) == Some(policy)
        {
            return;
        }
        let owner = &set.spec.owner;
        let condition = match policy {
            _ if resource.spec.sets.is_none() => {
                "it stays until you restore spec.sets and the sets are deleted"
            }
            SetsDeletionSpec::Block => {
                "it stays until their owners are deleted, or spec.deletion.sets is Delete or Orphan"
            }
            SetsDeletionSpec::Delete => "it stays until their members are deleted",
            SetsDeletionSpec::Orphan => "it stays until the host has released their members",
        };
        let message = format!(
            "the Configurator is being deleted and still has sets, such as the set of {owner}: {condition}"
        );
        tracing::info!(configurator = %resource.key(), "{message}");
        self.publish_warning(resource, "SetsRemain", message);
    }

    /// Releases a Configurator that is being deleted. Removes the finalizers from its objects, and then from the Configurator itself.
    pub(super) async fn release(&mut self, resource: &resource::Configurator) {
        if let Some(worker) = self.worker.take() {
            worker.stop().await;
        }
        self.observed.running = None;
        self.permissions.stop();
        self.reporter.publish(ReconcilerReport {
            is_bootstrapped: true,
            is_settled: false,
            has_stalled_poll: false,
        });
        self.status_reporter.remove_host_entry().await;
        if !has_own_finalizer(resource) {
            return;
        }
        // Another host may still add finalizers.
        if !self.status_reporter.is_status_writer()
            || !self.status_reporter.other_hosts().is_empty()
        {
            self.recheck_at = Some(self.host.clock.now().after(HOSTS_POLL_INTERVAL));
            return;
        }
        let released = match watched_kind(&self.host.client, resource).await {
            Ok(kind) => self.release_objects(resource, kind).await,
            Err(error) => Err(objects::describe_error(&error)),
        };
        if let Err(error) = released {
            tracing::warn!(
                configurator = %resource.key(),
                error,
                "the finalizers could not be removed; the host retries"
            );
            self.recheck_at = Some(self.host.clock.now().after(RELEASE_RETRY_DELAY));
        }
    }
}

/// Removes the finalizer as the Configurator's ServiceAccount, and falls back to the host's identity. When a namespace is deleted, the
/// ServiceAccount can lose its permissions first.
async fn release_kind(
    host: &Client,
    account: Option<&ServiceAccount>,
    configurator: &ObjectRef,
    kind: ApiResource,
) -> Result<(), Fault> {
    let release = |client: Client| {
        let finalizer = Finalizer::new(client, kind.clone(), configurator);
        async move { finalizer.release_all().await }
    };
    match release(acting_as(host, account)).await {
        Err(fault) if account.is_some() && fault.kind == FaultKind::ResourcePermission => {
            release(host.clone()).await
        }
        released => released,
    }
}

/// Returns whether the Configurator has the host's finalizer.
pub(super) fn has_own_finalizer(resource: &resource::Configurator) -> bool {
    resource
        .finalizers()
        .iter()
        .any(|finalizer| finalizer == OWN_FINALIZER)
}

pub(super) async fn add_own_finalizer(client: &Client, key: &ObjectRef) -> Result<(), kube::Error> {
    let kind = resource::kind_of(key);
    let body = json!({
        "apiVersion": kind.api_version,
        "kind": kind.kind,
        "metadata": {"name": key.name, "finalizers": [OWN_FINALIZER]},
    });
    objects::api_for(client.clone(), &kind, &key.namespace)
        .patch(
            &key.name,
            &PatchParams::apply(field_manager::HOST).force(),
            &Patch::Apply(&body),
        )
        .await
        .map(drop)
}

/// Removes the host's finalizer with a JSON Patch, which keeps the finalizers that others have added since `resource` was read.
async fn remove_own_finalizer(
    client: &Client,
    resource: &resource::Configurator,
) -> Result<(), kube::Error> {
    let mut finalizers = resource.finalizers().iter();
    let Some(index) = finalizers.position(|finalizer| finalizer == OWN_FINALIZER) else {
        return Ok(());
    };
    let path = format!("/metadata/finalizers/{index}");
    // The uid is immutable, so the first operation fails if the Configurator was recreated.
    let operations = json!([
        {"op": "replace", "path": "/metadata/uid", "value": resource.uid()},
        {"op": "test", "path": path, "value": OWN_FINALIZER},
        {"op": "remove", "path": path},
    ]);
    let key = resource.key();
    let api = objects::api_for(client.clone(), &resource::kind_of(&key), &key.namespace);
    match objects::json_patch(&api, &key.name, &operations).await {
        Err(kube::Error::Api(status)) if status.code == 404 || is_uid_mismatch(&status) => Ok(()),
        patched => patched.map(drop),
    }
}

/// Returns the kind whose objects may have the Configurator's finalizer, or `None` if no such object can exist.
async fn watched_kind(
    client: &Client,
    resource: &resource::Configurator,
) -> Result<Option<ApiResource>, kube::Error> {
    let Some(kind) = resource.spec.watch.group_version_kind() else {
        return Ok(None);
    };
    let (kind, capabilities) = match discovery::pinned_kind(client, &kind).await {
        Err(error) if objects::is_missing(&error) => return Ok(None),
        found => found?,
    };
    // A namespaced Configurator has no cluster-scoped objects.
    let is_possible =
        resource.key().namespace.is_empty() || capabilities.scope == Scope::Namespaced;
    Ok(is_possible.then_some(kind))
}
