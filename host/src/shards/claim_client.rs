//! Claims Configurators for a group of hosts, using Leases.
//!
//! Hosts with the same `sharding.name` are a group and share the objects of their Configurators. The scopes of groups can overlap, so a
//! Lease for each Configurator names the group that runs it. An annotation of the Lease lists the hosts that run the Configurator. A host
//! adds itself before its first run, and removes itself after its last run has ended. Another group takes over if no host is listed, or if
//! the Leases of all listed hosts have expired. Hosts do not renew claims.
//!
//! A suspended host must not continue with a claim that another group has taken over. The new group therefore first revokes the expired
//! Leases of the listed hosts. Each revocation is conditional on a version that has been unchanged for 1.5 times the Lease's duration. A
//! suspended host then fails to renew its Leases, and must add itself to the claim again before its next run. The new group also raises the
//! fences of these hosts, so the config store rejects their late writes. A *fence* is a config store key that names the host that may
//! write. To *raise* a fence is to overwrite it.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::describe_error;
use configurator_cluster::race::Race;
use configurator_core::fault::Fault;
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_sinks::configstore::{ConfigStore, CurrentFence};
use k8s_openapi::api::coordination::v1::Lease;
use kube::api::{Api, ListParams, PartialObjectMeta, Patch, PatchParams, PostParams};
use kube::{Client, ResourceExt as _};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::health::problem_of;
use super::leases::{self, GROUP_LABEL, fence_name, wall_clock};
use super::{ConfiguratorClaim, Shards};
use crate::telemetry::metrics::HostProblem;

/// The name prefix of claims. The Configurator's uid follows it. All groups use the same prefix.
const PREFIX: &str = "configurator-claim-";
/// The label on claims. Its value is the name of the group.
const LABEL: &str = "configurator.dev/claimed-by";
/// The annotation that lists the hosts that run the Configurator, separated by commas.
const HOSTS: &str = "configurator.dev/hosts";
/// The informational annotation with the kind, namespace and name of the Configurator.
const CONFIGURATOR: &str = "configurator.dev/configurator";
/// The time for which this host remembers an observed version of a Lease. It is longer than 1.5 times the duration of any Lease.
const SEEN_VERSION_TTL: Duration = Duration::from_secs(24 * 3600);
/// The maximum number of attempts to change a Lease that other hosts change at the same time.
const MAX_ATTEMPTS: u32 = 5;

/// Acquires and releases the claims of one group of hosts.
pub(crate) struct ClaimClient {
    shards: Arc<Shards>,
    leases: Api<Lease>,
    store: Arc<dyn ConfigStore>,
    /// The Leases of other groups, by name: the latest version of each, and the time when this host first saw that version.
    seen: Mutex<HashMap<String, (String, Instant)>>,
}

/// A failure to acquire or release a claim.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ClaimFault {
    /// Another group has claimed the Configurator.
    #[error("the hosts of the group {0:?} run it")]
    HeldByOtherGroup(String),
    /// The API server refused the request, or did not respond.
    #[error("its claim cannot be updated: {}", describe_error(.0))]
    Api(#[from] kube::Error),
    /// This host could not raise the fences of another group's hosts.
    #[error("its claim cannot be updated: {0}")]
    Store(Fault),
}

impl ClaimFault {
    /// Returns the problem of this host, if the fault shows one.
    pub(crate) fn problem(&self) -> Option<HostProblem> {
        match self {
            Self::HeldByOtherGroup(_) => None,
            Self::Api(kube::Error::Api(status)) => Some(problem_of(Some(status.code))),
            Self::Api(_) => Some(HostProblem::LeasesUnavailable),
            Self::Store(_) => Some(HostProblem::StoreUnavailable),
        }
    }

    /// Returns whether the Lease has changed since this host read it.
    fn is_conflict(&self) -> bool {
        matches!(self, Self::Api(error) if Race::of(error, "leases").is_some())
    }
}

/// A claim as this host read it.
#[derive(Default)]
struct ClaimState {
    version: Option<String>,
    /// The group that holds the claim, or `None` if it is unclaimed.
    group: Option<String>,
    hosts: BTreeSet<String>,
    transitions: i32,
}

impl ClaimState {
    fn of(lease: &Lease) -> Self {
        let spec = lease.spec.clone().unwrap_or_default();
        let hosts = lease.annotations().get(HOSTS);
        let hosts = hosts.into_iter().flat_map(|hosts| hosts.split(','));
        Self {
            version: lease.resource_version(),
            group: spec.holder_identity.filter(|group| !group.is_empty()),
            hosts: hosts
                .filter(|host| !host.is_empty())
                .map(str::to_owned)
                .collect(),
            transitions: spec.lease_transitions.unwrap_or_default(),
        }
    }
}

impl ClaimClient {
    /// Creates a client for the namespace of the group's Leases. All groups of a cluster must use the same namespace.
    pub(crate) fn new(shards: Arc<Shards>, client: Client, store: Arc<dyn ConfigStore>) -> Self {
        Self {
            leases: Api::namespaced(client, &shards.sharding.namespace),
            shards,
            store,
            seen: Mutex::default(),
        }
    }

    /// Returns the delay before the host retries a failed claim.
    pub(crate) fn interval(&self) -> Duration {
        self.shards.sharding.lease / 3
    }

    /// Adds this host to the claim of a Configurator. If this host has no shards, only checks that no other group has the claim. Records the
    /// result in `claim`.
    ///
    /// # Errors
    /// Fails if another group holds the claim, or if a server fails. A later call can succeed.
    pub(crate) async fn claim(
        &self,
        claim: &ConfiguratorClaim,
        key: &ObjectRef,
        uid: &str,
    ) -> Result<(), ClaimFault> {
        let tenure = self.shards.tenure();
        let joins = self.shards.has_any();
        let result = retry_on_conflict(|| self.try_claim(key, uid, joins)).await;
        match &result {
            Ok(()) if joins => claim.join(tenure),
            Ok(()) => claim.enter_standby(),
            Err(ClaimFault::HeldByOtherGroup(_)) => claim.mark_lost(),
            Err(ClaimFault::Api(_) | ClaimFault::Store(_)) => {}
        }
        result
    }

    async fn try_claim(&self, key: &ObjectRef, uid: &str, joins: bool) -> Result<(), ClaimFault> {
        let name = name_of(uid);
        let found = self.leases.get_opt(&name).await?;
        let own_group = &self.shards.sharding.name;
        let mut claimed = found.as_ref().map(ClaimState::of).unwrap_or_default();
        if let Some(group) = claimed.group.as_ref().filter(|group| *group != own_group) {
            let leases = self.leases_of(group, &claimed.hosts).await?;
            if !self.have_expired(group, &leases) {
                return Err(ClaimFault::HeldByOtherGroup(group.clone()));
            }
            if joins {
                self.revoke(group, &leases).await?;
            }
            claimed.hosts.clear();
        }
        if !joins {
            return Ok(());
        }
        self.remove_departed_hosts(&mut claimed.hosts).await?;
        claimed.hosts.insert(self.shards.identity().to_owned());
        let body = self.lease_body(key, &name, &claimed);
        if found.is_some() {
            let params = PatchParams::default();
            let patch = Patch::Merge(&body);
            self.leases.patch(&name, &params, &patch).await?;
        } else {
            let lease = serde_json::from_value(body).map_err(kube::Error::SerdeError)?;
            self.leases.create(&PostParams::default(), &lease).await?;
        }
        Ok(())
    }

    /// Removes this host from the claim of a Configurator, and deletes the claim if no other host is listed. All runs of the Configurator on this
    /// host must have ended.
    ///
    /// # Errors
    /// Fails if a server fails. A later call can succeed.
    pub(crate) async fn release(
        &self,
        claim: &ConfiguratorClaim,
        uid: &str,
    ) -> Result<(), ClaimFault> {
        let released = retry_on_conflict(|| self.try_release(uid)).await;
        if released.is_ok() {
            claim.enter_standby();
        }
        released
    }

    async fn try_release(&self, uid: &str) -> Result<(), ClaimFault> {
        let name = name_of(uid);
        let Some(lease) = self.leases.get_opt(&name).await? else {
            return Ok(());
        };
        let mut claimed = ClaimState::of(&lease);
        if claimed.group.as_ref() != Some(&self.shards.sharding.name)
            || !claimed.hosts.remove(self.shards.identity())
        {
            return Ok(());
        }
        self.remove_departed_hosts(&mut claimed.hosts).await?;
        if claimed.hosts.is_empty() {
            return Ok(leases::delete(&self.leases, &name, claimed.version).await?);
        }
        let body = json!({"metadata": {
            "resourceVersion": claimed.version,
            "annotations": {HOSTS: join_hosts(&claimed.hosts)},
        }});
        let params = PatchParams::default();
        let patch = Patch::Merge(&body);
        self.leases.patch(&name, &params, &patch).await?;
        Ok(())
    }

    /// Returns the claims of this group.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn list(&self) -> Result<Vec<PartialObjectMeta<Lease>>, kube::Error> {
        let selector = format!("{LABEL}={}", self.shards.sharding.name);
        let params = ListParams::default().labels(&selector);
        Ok(self.leases.list_metadata(&params).await?.items)
    }

    /// Deletes the claims of Configurators whose uid is not in `uids`. Keeps a claim that has changed since the listing.
    ///
    /// # Errors
    /// Fails if an API request fails.
    pub(crate) async fn delete_orphaned(
        &self,
        claims: Vec<PartialObjectMeta<Lease>>,
        uids: &BTreeSet<String>,
    ) -> Result<(), kube::Error> {
        for claim in claims {
            let name = claim.name_any();
            let uid = name.strip_prefix(PREFIX);
            if uid.is_some_and(|uid| !uids.contains(uid)) {
                match leases::delete(&self.leases, &name, claim.resource_version()).await {
                    Err(error) if Race::of(&error, "leases").is_some() => {}
                    deleted => deleted?,
                }
            }
        }
        Ok(())
    }

    /// Returns the Leases of a group that these hosts hold.
    async fn leases_of(
        &self,
        group: &str,
        hosts: &BTreeSet<String>,
    ) -> Result<Vec<Lease>, kube::Error> {
        if hosts.is_empty() {
            return Ok(Vec::new());
        }
        let labels = format!("{GROUP_LABEL}={group}");
        let leases = self
            .leases
            .list(&ListParams::default().labels(&labels))
            .await?;
        let is_theirs = |lease: &Lease| holder(lease).is_some_and(|host| hosts.contains(host));
        Ok(leases.into_iter().filter(is_theirs).collect())
    }

    /// Returns whether each of these Leases has been unchanged for 1.5 times its duration. A request from a Lease's holder can be in flight
    /// for that long.
    fn have_expired(&self, group: &str, leases: &[Lease]) -> bool {
        let now = Instant::now();
        let mut seen = self.seen.lock();
        seen.retain(|_, (_, seen_at)| now.duration_since(*seen_at) < SEEN_VERSION_TTL);
        let mut all_expired = true;
        for lease in leases {
            let version = lease.resource_version().unwrap_or_default();
            let name = format!("{group}/{}", lease.name_any());
            let (known, seen_at) = seen.entry(name).or_insert_with(|| (version.clone(), now));
            if *known != version {
                (*known, *seen_at) = (version, now);
            }
            let seconds = lease.spec.as_ref();
            let seconds = seconds.and_then(|spec| spec.lease_duration_seconds);
            let seconds = seconds.and_then(|seconds| u64::try_from(seconds).ok());
            let duration = seconds.map_or(self.shards.sharding.lease, Duration::from_secs);
            all_expired &= now.duration_since(*seen_at) >= duration * 3 / 2;
        }
        all_expired
    }

    /// Revokes these expired Leases, and raises the fences of the shard Leases among them.
    async fn revoke(&self, group: &str, leases: &[Lease]) -> Result<(), ClaimFault> {
        for lease in leases {
            let name = lease.name_any();
            let Some(shard) = leases::shard_of(group, &name) else {
                leases::delete(&self.leases, &name, lease.resource_version()).await?;
                continue;
            };
            let body = json!({
                "metadata": {"resourceVersion": lease.resource_version()},
                "spec": {"holderIdentity": null},
            });
            let params = PatchParams::default();
            let patch = Patch::Merge(&body);
            self.leases.patch(&name, &params, &patch).await?;
            let spec = lease.spec.as_ref();
            let transitions = spec.and_then(|spec| spec.lease_transitions);
            let transitions = transitions.and_then(|number| u32::try_from(number).ok());
            let raise = async {
                let store = self.store.as_ref();
                let current = CurrentFence::read(store, &fence_name(group, shard)).await?;
                let fence = current.next(self.shards.identity(), transitions.unwrap_or_default());
                fence.raise(store, &current).await
            };
            if !raise.await.map_err(ClaimFault::Store)? {
                // A host of that group has raised the fence meanwhile.
                return Err(ClaimFault::HeldByOtherGroup(group.to_owned()));
            }
        }
        Ok(())
    }

    /// Removes the hosts of this group that hold no Lease.
    async fn remove_departed_hosts(&self, hosts: &mut BTreeSet<String>) -> Result<(), kube::Error> {
        let members = self.shards.members();
        let is_unknown = |host: &String| host != self.shards.identity() && !members.contains(host);
        if hosts.iter().any(is_unknown) {
            let leases = self.leases_of(&self.shards.sharding.name, hosts).await?;
            let holders: BTreeSet<&str> = leases.iter().filter_map(holder).collect();
            hosts.retain(|host| !is_unknown(host) || holders.contains(host.as_str()));
        }
        Ok(())
    }

    fn lease_body(&self, key: &ObjectRef, name: &str, claimed: &ClaimState) -> Value {
        let group = &self.shards.sharding.name;
        let now = wall_clock(&self.shards.clock);
        let mut spec = json!({"holderIdentity": group, "renewTime": now});
        if let Some(spec) = spec.as_object_mut()
            && claimed.group.as_ref() != Some(group)
        {
            let is_first = claimed.version.is_none();
            let transitions = claimed.transitions.saturating_add(i32::from(!is_first));
            spec.insert("acquireTime".into(), now);
            spec.insert("leaseTransitions".into(), transitions.into());
        }
        json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {
                "name": name,
                "resourceVersion": claimed.version,
                "labels": {LABEL: group, "app.kubernetes.io/managed-by": field_manager::HOST},
                "annotations": {
                    HOSTS: join_hosts(&claimed.hosts),
                    CONFIGURATOR: key.to_string(),
                },
            },
            "spec": spec,
        })
    }
}

/// Repeats an attempt if other hosts have changed the Lease between the attempt's read and write.
async fn retry_on_conflict<F>(mut attempt: impl FnMut() -> F) -> Result<(), ClaimFault>
where
    F: Future<Output = Result<(), ClaimFault>>,
{
    let mut attempts = 1;
    loop {
        match attempt().await {
            Err(fault) if fault.is_conflict() && attempts < MAX_ATTEMPTS => attempts += 1,
            result => return result,
        }
    }
}

fn name_of(uid: &str) -> String {
    format!("{PREFIX}{uid}")
}

fn holder(lease: &Lease) -> Option<&str> {
    lease.spec.as_ref()?.holder_identity.as_deref()
}

fn join_hosts(hosts: &BTreeSet<String>) -> String {
    let hosts: Vec<&str> = hosts.iter().map(String::as_str).collect();
    hosts.join(",")
}
