//! Executes the shard assignments of the [`Ring`] by writing Leases (coordination.k8s.io/v1).
//!
//! Existing leader election crates do not fit. They compare the times in a Lease with the local clock, so a wrong clock can produce two
//! holders. They also do not expose the remaining lease time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use configurator_cluster::objects::describe_error;
use configurator_cluster::race::Race;
use configurator_core::backoff::jittered;
use configurator_core::fault::Fault;
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_core::ring::census::{Census, Profile};
use configurator_core::ring::{Lease, LeaseId, QueryMarker, Ring, RingAction};
use configurator_core::time::Timestamp;
use configurator_sinks::configstore::{ConfigStore, CurrentFence, Fence};
use configurator_tasks::Tasks;
use configurator_tasks::clock::SharedClock;
use futures::future::{AbortHandle, BoxFuture, abortable};
use futures::stream::FuturesUnordered;
use futures::{FutureExt as _, StreamExt as _};
use k8s_openapi::api::coordination::v1 as api;
use kube::api::{Api, Patch, PatchParams, PostParams};
use kube::runtime::watcher::Event;
use kube::{Client, ResourceExt as _};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::time::Instant;

use super::Shards;
use super::health::{LeaseError, LeaseHealth, problem_of};
use super::leases::{self, GROUP_LABEL, fence_name, wall_clock};
use crate::telemetry::events::{HostEvent, Publisher, Subject};
use crate::telemetry::metrics::{HostProblem, Metrics};
use crate::watching::informers::{Watch, WatchEvent};

/// One host's part in the election.
pub(crate) struct Election {
    shards: Arc<Shards>,
    ring: Ring,
    census: Census,
    health: Arc<Mutex<LeaseHealth>>,
    /// True while this host waits for hosts with another number of shards.
    is_excluded: bool,
    leases: Api<api::Lease>,
    store: Arc<dyn ConfigStore>,
    clock: SharedClock,
    metrics: Arc<Metrics>,
    started: Instant,
    in_flight: FuturesUnordered<BoxFuture<'static, Completion>>,
    listing: BTreeMap<LeaseId, (Lease, Option<Profile>)>,
    /// The shards that are draining or lost. The election notifies the ring when one of them has no more work in progress.
    ending: BTreeSet<u16>,
    listing_marker: QueryMarker,
    /// The fence of each shard, as this host read it before claiming the shard. A *fence* is a config store key that names the host that
    /// may write.
    previous_fences: BTreeMap<u16, CurrentFence>,
    /// The task that each shard waits for before it starts runs, such as raising its fence.
    fencing_tasks: BTreeMap<u16, AbortHandle>,
    /// The shards whose Lease was rolled back, each with the time until which another host may still work in it. This host does not release
    /// them before then.
    blocked_until: BTreeMap<u16, Timestamp>,
    publisher: Publisher,
}

/// The result of an asynchronous operation.
enum Completion {
    Written {
        lease: LeaseId,
        sent: (Instant, Timestamp),
        outcome: Result<WrittenLease, WriteError>,
    },
    /// The current state of a Lease, read after a write failed with a conflict.
    Fetched {
        lease: LeaseId,
        marker: QueryMarker,
        found: Result<Option<api::Lease>, kube::Error>,
    },
    /// This host raised (replaced) a shard's fence. `is_behind` is true if the Lease is older than the previous fence.
    Fenced {
        shard: u16,
        fence: Fence,
        is_behind: bool,
    },
    /// No other host works in the shard any longer.
    Settled { shard: u16, fence: Fence },
    /// The operation was canceled.
    Canceled,
}

/// A Lease that this host wrote.
struct WrittenLease {
    /// The Lease, or `None` if this host deleted it.
    lease: Option<api::Lease>,
    /// The previous fence, if this host claimed a shard.
    previous_fence: Option<CurrentFence>,
}

/// The reason why a Lease write failed.
#[derive(Debug, thiserror::Error)]
enum WriteError {
    #[error(transparent)]
    Api(#[from] kube::Error),
    /// Reading the fence failed. The host never claims a shard without reading its fence.
    #[error("{0}")]
    Store(Fault),
    #[error("the Lease has changed")]
    Changed,
}

impl WriteError {
    fn describe(&self) -> LeaseError {
        match self {
            Self::Api(error @ kube::Error::Api(status)) => {
                (problem_of(Some(status.code)), describe_error(error))
            }
            Self::Api(_) | Self::Changed => (problem_of(None), describe_error(self)),
            Self::Store(fault) => (
                HostProblem::StoreUnavailable,
                format!("the store of their fences fails: {fault}"),
            ),
        }
    }

    fn is_conflict(&self) -> bool {
        match self {
            Self::Api(error) => Race::of(error, "leases").is_some(),
            Self::Changed => true,
            Self::Store(_) => false,
        }
    }
}

impl Election {
    pub(crate) fn new(
        shards: Arc<Shards>,
        client: Client,
        store: Arc<dyn ConfigStore>,
        metrics: Arc<Metrics>,
        publisher: Publisher,
    ) -> Self {
        metrics.shards_configured(shards.shard_count());
        let ring = Ring::new(shards.ring_options());
        Self {
            listing_marker: ring.query_marker(),
            ring,
            census: Census::new(shards.ring_options()),
            health: Arc::default(),
            is_excluded: false,
            leases: Api::namespaced(client, &shards.sharding.namespace),
            store,
            clock: shards.clock.clone(),
            metrics,
            started: Instant::now(),
            in_flight: FuturesUnordered::new(),
            listing: BTreeMap::new(),
            ending: BTreeSet::new(),
            previous_fences: BTreeMap::new(),
            fencing_tasks: BTreeMap::new(),
            blocked_until: BTreeMap::new(),
            publisher,
            shards,
        }
    }

    /// Runs until the host has drained and released its Leases.
    pub(crate) async fn run(mut self, tasks: Tasks, seed: u64) {
        let labels = format!("{GROUP_LABEL}={}", self.shards.sharding.name);
        let watch = Watch::new(self.leases.clone()).labels(&labels);
        let mut events = watch.events(seed);
        let drain = tasks.drain_token().clone();
        let mut is_leaving = false;
        let shards = self.shards.clone();
        loop {
            let now = self.now();
            self.blocked_until.retain(|_, until| now < *until);
            let is_quiet = |shard: &u16| {
                self.shards.is_quiet(*shard) && !self.blocked_until.contains_key(shard)
            };
            for shard in self.ending.extract_if(.., is_quiet) {
                self.ring.mark_idle(shard);
            }
            let rolled_back = self.ring.take_rolled_back();
            if !rolled_back.is_empty() {
                for lease in rolled_back {
                    let message = "the Lease reverted to an older state: the control plane was restored from a backup. The host reads all Leases again. Watches of other objects may see no change until the host is restarted";
                    self.warn_rollback(&lease, message);
                }
                // Restart the watch. Its resource version is now ahead of the server's, so it would report nothing.
                events = watch.events(seed);
                // The claims of Configurators are Leases too, so they may also have been rolled back.
                self.shards.renew_tenure();
            }
            if self.ring.has_left(now) {
                return;
            }
            for shard in self.shards.fenced_out() {
                tracing::warn!(
                    shard,
                    "another host has replaced the fence of a shard whose Lease this host has; the host acquires the shard again. All hosts of a group need the same sharding.namespace"
                );
                self.ring.on_fenced_out(shard);
            }
            self.restrict(now);
            self.report_health(now);
            for action in self.ring.act(now) {
                self.execute(action);
            }
            self.shards.record_members(&self.ring.members(now));
            tokio::select! {
                biased;
                () = drain.cancelled(), if !is_leaving => {
                    is_leaving = true;
                    self.ring.leave();
                }
                Some(completion) = self.in_flight.next(), if !self.in_flight.is_empty() => self.on_completion(completion),
                () = shards.quiet.notified() => {}
                Some(event) = events.next() => self.on_event(event),
                () = self.clock.sleep(self.ring.tick()) => {}
            }
        }
    }

    /// Returns the milliseconds since the start, on a monotonic clock.
    fn now(&self) -> Timestamp {
        Timestamp::default().after(self.started.elapsed())
    }

    fn restrict(&mut self, now: Timestamp) {
        let restriction = match self.shards.stands_aside.load(Ordering::Relaxed) {
            true => self.census.stand_aside(now),
            false => self.census.restriction(),
        };
        if restriction.stands_aside {
            self.health.lock().excused_at = now;
        }
        let was_excluded = self.is_excluded;
        self.is_excluded = restriction.must_wait && !restriction.differing.is_empty();
        if self.is_excluded && !was_excluded {
            tracing::warn!(hosts = ?restriction.differing, "other hosts use another number of shards; this host holds none until they have stopped");
        }
        self.metrics
            .problem(HostProblem::ShardCountDiffers, self.is_excluded);
        self.ring.restrict(restriction);
    }

    fn report_health(&self, now: Timestamp) {
        let report = self
            .health
            .lock()
            .report(&self.shards.sharding, &self.census, now);
        let current = report.error.as_ref().map(|(problem, _)| *problem);
        self.metrics.election_problem(current);
        *self.shards.lease_report.lock() = report;
    }

    fn on_event(&mut self, event: WatchEvent<api::Lease>) {
        let now = self.now();
        match event {
            Ok(Event::Init) => {
                self.listing.clear();
                self.listing_marker = self.ring.query_marker();
            }
            Ok(Event::InitApply(lease)) => {
                if let Some((id, state)) = self.read(&lease) {
                    self.listing.insert(id, (state, leases::profile_of(&lease)));
                }
            }
            Ok(Event::InitDone) => {
                let listed = std::mem::take(&mut self.listing);
                self.census.retain(|id| listed.contains_key(id));
                for (id, (state, profile)) in listed.clone() {
                    self.census.observe(id, state, profile, now);
                }
                let listed = listed.into_iter().map(|(id, (state, _))| (id, state));
                self.ring.listed(listed.collect(), self.listing_marker, now);
                self.health.lock().watch = Some(Ok(()));
            }
            Ok(Event::Apply(lease)) => {
                self.health.lock().watch = Some(Ok(()));
                if let Some((id, state)) = self.read(&lease) {
                    self.census
                        .observe(id.clone(), state.clone(), leases::profile_of(&lease), now);
                    self.ring.observe(id, state, now);
                }
            }
            Ok(Event::Delete(lease)) => {
                if let Some(id) = self.id_of(&lease.name_any()) {
                    self.census.retain(|other| *other != id);
                    self.ring.gone(&id);
                }
            }
            Err(error) => {
                tracing::warn!(%error, "the Leases cannot be watched; the host retries");
                self.health.lock().watch = Some(Err((problem_of(error.status), error.message)));
            }
        }
    }

    fn on_completion(&mut self, completion: Completion) {
        let now = self.now();
        match completion {
            Completion::Written {
                lease,
                sent,
                outcome,
            } => match outcome {
                Ok(WrittenLease {
                    lease: written,
                    previous_fence,
                }) => {
                    let is_mine = written
                        .as_ref()
                        .and_then(|written| written.spec.as_ref()?.holder_identity.as_deref())
                        == Some(self.shards.identity());
                    if let (LeaseId::Host(_), true) = (&lease, is_mine) {
                        self.health.lock().written(now);
                    }
                    if let (LeaseId::Shard(shard), true) = (&lease, is_mine) {
                        self.shards.record_renewal(*shard, sent);
                        if let Some(previous_fence) = previous_fence {
                            self.previous_fences.insert(*shard, previous_fence);
                        }
                    }
                    let written = written.and_then(|written| Some(self.read(&written)?.1));
                    let sent = Timestamp::from_millis(
                        i64::try_from(sent.0.duration_since(self.started).as_millis())
                            .unwrap_or_default(),
                    );
                    self.ring.on_written(&lease, written, sent, now);
                }
                Err(error) if error.is_conflict() => {
                    let leases = self.leases.clone();
                    let name = self.name_of(&lease);
                    let marker = self.ring.query_marker();
                    let fetch = async move {
                        let found = leases.get_opt(&name).await;
                        Completion::Fetched {
                            lease,
                            marker,
                            found,
                        }
                    };
                    self.in_flight.push(fetch.boxed());
                }
                Err(error) => {
                    tracing::warn!(lease = self.name_of(&lease), %error, "the Lease could not be written; the host retries");
                    // The host works even if it cannot remove the Lease of a dead one.
                    if !matches!(&lease, LeaseId::Host(host) if host != self.shards.identity()) {
                        self.health.lock().failed = Some((now, error.describe()));
                    }
                    self.ring.on_write_failed(&lease, now);
                }
            },
            Completion::Fetched {
                lease,
                marker,
                found,
            } => {
                match found {
                    Ok(Some(found)) => {
                        if let Some((id, found)) = self.read(&found) {
                            self.ring.on_read(id, found, marker, now);
                        }
                    }
                    Ok(None) => self.ring.gone(&lease),
                    Err(error) => tracing::warn!(%error, "a Lease cannot be read"),
                }
                self.ring.on_write_failed(&lease, now);
            }
            Completion::Fenced {
                shard,
                fence,
                is_behind: false,
            }
            | Completion::Settled { shard, fence } => {
                self.fencing_tasks.remove(&shard);
                self.blocked_until.remove(&shard);
                tracing::info!(shard, "this host now holds the shard");
                self.shards.acquire(shard, fence);
                self.update_metrics();
            }
            Completion::Fenced {
                shard,
                fence,
                is_behind: true,
            } => {
                let message = "the config store records a newer owner of the shard than the Lease does. Either the control plane was restored from a backup, or the Lease was deleted. The host waits until any other host must have stopped working on the shard";
                self.warn_rollback(&LeaseId::Shard(shard), message);
                let sharding = &self.shards.sharding;
                let span = sharding.lease + sharding.max_request_timeout();
                self.blocked_until.insert(shard, now.after(span));
                let clock = self.clock.clone();
                self.start_fencing(shard, async move {
                    clock.sleep(span).await;
                    Completion::Settled { shard, fence }
                });
            }
            Completion::Canceled => {}
        }
    }

    /// Starts a task that must finish before the shard starts runs. Losing the shard cancels the task.
    fn start_fencing(
        &mut self,
        shard: u16,
        fencing: impl Future<Output = Completion> + Send + 'static,
    ) {
        let (fencing, handle) = abortable(fencing);
        self.fencing_tasks.insert(shard, handle);
        let fencing = async move { fencing.await.unwrap_or(Completion::Canceled) };
        self.in_flight.push(fencing.boxed());
    }

    fn cancel_fencing(&mut self, shard: u16) {
        if let Some(handle) = self.fencing_tasks.remove(&shard) {
            handle.abort();
        }
    }

    /// Reports that a Lease was rolled back to an earlier state.
    fn warn_rollback(&self, lease: &LeaseId, message: &str) {
        let name = self.name_of(lease);
        tracing::warn!(lease = name, "{message}");
        self.metrics.lease_rolled_back();
        let subject = Subject {
            api_version: "coordination.k8s.io/v1".into(),
            kind: "Lease".into(),
            // Publish in the same namespace as the Events about Configurators, where the host has permission to do so.
            key: ObjectRef {
                namespace: String::new(),
                name,
            },
            uid: String::new(),
        };
        let event = HostEvent::warning(subject, "LeaseRolledBack", message.to_owned());
        self.publisher.publish(event);
    }

    fn execute(&mut self, action: RingAction) {
        match action {
            RingAction::Claim {
                lease,
                seen,
                transitions,
            } => {
                let version = seen.as_ref().map(|seen| seen.version.as_str());
                let body = self.claim_body(&lease, version, transitions);
                let leases = self.leases.clone();
                let name = self.name_of(&lease);
                let store = self.store.clone();
                let fence = match &lease {
                    LeaseId::Shard(shard) if self.ring.expires_at(*shard).is_none() => {
                        Some(self.fence_name(*shard))
                    }
                    LeaseId::Shard(_) | LeaseId::Host(_) => None,
                };
                let is_joining = matches!(lease, LeaseId::Host(_)) && seen.is_none();
                let first_fence = is_joining.then(|| self.fence_name(0));
                self.write(lease, async move {
                    // The others release shards to a host that joins, so it first tries the reads that it needs to take them.
                    if let Some(fence) = first_fence {
                        leases.get_opt(&name).await?;
                        CurrentFence::read(store.as_ref(), &fence)
                            .await
                            .map_err(WriteError::Store)?;
                    }
                    // Read the fence before claiming the shard. The host replaces the fence afterward.
                    let previous_fence = match fence {
                        Some(fence) => {
                            let read = CurrentFence::read(store.as_ref(), &fence).await;
                            Some(read.map_err(WriteError::Store)?)
                        }
                        None => None,
                    };
                    let lease = if let Some(seen) = seen {
                        let is_takeover = previous_fence.is_some();
                        if is_takeover && state_of(&leases.get(&name).await?) != seen {
                            return Err(WriteError::Changed);
                        }
                        let params = PatchParams::default();
                        leases.patch(&name, &params, &Patch::Merge(&body)).await?
                    } else {
                        let lease =
                            serde_json::from_value(body).map_err(kube::Error::SerdeError)?;
                        leases.create(&PostParams::default(), &lease).await?
                    };
                    Ok(WrittenLease {
                        lease: Some(lease),
                        previous_fence,
                    })
                });
            }
            RingAction::Release { lease, version } => {
                let body = json!({
                    "metadata": {"resourceVersion": version},
                    "spec": {"holderIdentity": null, "renewTime": wall_clock(&self.clock)},
                });
                let leases = self.leases.clone();
                let name = self.name_of(&lease);
                self.write(lease, async move {
                    let params = PatchParams::default();
                    let lease = leases.patch(&name, &params, &Patch::Merge(&body)).await?;
                    Ok(WrittenLease {
                        lease: Some(lease),
                        previous_fence: None,
                    })
                });
            }
            RingAction::Remove { lease, version } => {
                let leases = self.leases.clone();
                let name = self.name_of(&lease);
                self.write(lease, async move {
                    leases::delete(&leases, &name, Some(version)).await?;
                    Ok(WrittenLease {
                        lease: None,
                        previous_fence: None,
                    })
                });
            }
            RingAction::Start { shard, transitions } => self.raise_fence(shard, transitions),
            RingAction::Drain(shard) => {
                tracing::info!(
                    shard,
                    "the host releases the shard when its runs have ended"
                );
                self.cancel_fencing(shard);
                self.ending.insert(shard);
                self.shards.drain(shard);
                self.update_metrics();
            }
            RingAction::Lose(shard) => {
                tracing::warn!(
                    shard,
                    "the shard was lost: its Lease was not renewed in time, or another host has it"
                );
                self.metrics.shard_lost();
                self.cancel_fencing(shard);
                self.ending.insert(shard);
                self.shards.mark_lost(shard);
                self.update_metrics();
            }
        }
    }

    fn update_metrics(&self) {
        self.metrics.shards(self.shards.held().len());
    }

    /// Raises the shard's fence, so that the config store rejects all writes of the previous holder. Runs start only after that.
    ///
    /// The new fence replaces the fence that the host read before claiming the shard. If another fence was raised meanwhile, the host reads
    /// it again. Only a renewal sent after that read proves that this host still holds the shard.
    fn raise_fence(&mut self, shard: u16, transitions: u32) {
        let name = self.fence_name(shard);
        let shards = self.shards.clone();
        let store = self.store.clone();
        let clock = self.clock.clone();
        let mut previous_fence = self.previous_fences.remove(&shard);
        let (health, started) = (self.health.clone(), self.started);
        let raise = async move {
            let mut failures = 0;
            loop {
                let raising = async {
                    let current = match previous_fence.take() {
                        Some(current) => current,
                        None => {
                            let read = CurrentFence::read(store.as_ref(), &name);
                            shards.read_while_held(shard, read).await?
                        }
                    };
                    let fence = current.next(shards.identity(), transitions);
                    let is_raised = fence.raise(store.as_ref(), &current).await?;
                    let is_behind = current.is_ahead_of(&fence);
                    Ok::<_, Fault>(is_raised.then_some((fence, is_behind)))
                };
                match raising.await {
                    Ok(Some((fence, is_behind))) => {
                        break Completion::Fenced {
                            shard,
                            fence,
                            is_behind,
                        };
                    }
                    Ok(None) => {}
                    Err(fault) => {
                        failures += 1;
                        tracing::warn!(shard, %fault, "the shard waits for the config store");
                        let now = Timestamp::default().after(started.elapsed());
                        health.lock().failed = Some((now, WriteError::Store(fault).describe()));
                        let wait = Duration::from_millis(500 << failures.min(3));
                        let seed = failures ^ u64::from(shard);
                        clock.sleep(jittered(wait, seed)).await;
                    }
                }
            }
        };
        self.start_fencing(shard, raise);
    }

    fn fence_name(&self, shard: u16) -> String {
        fence_name(&self.shards.sharding.name, shard)
    }

    fn write(
        &self,
        lease: LeaseId,
        write: impl Future<Output = Result<WrittenLease, WriteError>> + Send + 'static,
    ) {
        let sent = (Instant::now(), self.clock.now());
        let timeout = self.shards.sharding.lease / 3;
        let write = async move {
            let outcome = tokio::time::timeout(timeout, write).await;
            let outcome = outcome
                .unwrap_or_else(|elapsed| Err(kube::Error::Service(Box::new(elapsed)).into()));
            Completion::Written {
                lease,
                sent,
                outcome,
            }
        };
        self.in_flight.push(write.boxed());
    }

    fn claim_body(&self, lease: &LeaseId, version: Option<&str>, transitions: u32) -> Value {
        let now = wall_clock(&self.clock);
        let sharding = &self.shards.sharding;
        let mut spec = json!({
            "holderIdentity": self.shards.identity(),
            "leaseDurationSeconds": sharding.lease.as_secs(),
            "renewTime": now,
            "leaseTransitions": transitions,
        });
        if let (None, Some(spec)) = (version, spec.as_object_mut()) {
            spec.insert("acquireTime".into(), now);
        }
        let mut annotations = leases::annotations(self.shards.identity(), self.shards.profile());
        if let (LeaseId::Host(_), Some(annotations)) = (lease, annotations.as_object_mut()) {
            let lapses = self.metrics.lapse_annotations().into_iter();
            annotations.extend(lapses.map(|(name, value)| (name, Value::String(value))));
        }
        json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {
                "name": self.name_of(lease),
                "resourceVersion": version,
                "annotations": annotations,
                "labels": {GROUP_LABEL: sharding.name, "app.kubernetes.io/managed-by": field_manager::HOST},
            },
            "spec": spec,
        })
    }

    fn read(&self, lease: &api::Lease) -> Option<(LeaseId, Lease)> {
        let id = self.id_of(lease.metadata.name.as_deref()?)?;
        Some((id, state_of(lease)))
    }

    fn name_of(&self, lease: &LeaseId) -> String {
        let name = &self.shards.sharding.name;
        match lease {
            LeaseId::Host(host) => format!("{name}-host-{host}"),
            LeaseId::Shard(shard) => format!("{name}-shard-{shard}"),
        }
    }

    fn id_of(&self, name: &str) -> Option<LeaseId> {
        let group = &self.shards.sharding.name;
        let rest = name.strip_prefix(group)?;
        if let Some(host) = rest.strip_prefix("-host-") {
            return Some(LeaseId::Host(host.to_owned()));
        }
        leases::shard_of(group, name).map(LeaseId::Shard)
    }
}

fn state_of(lease: &api::Lease) -> Lease {
    let spec = lease.spec.clone().unwrap_or_default();
    let seconds = spec.lease_duration_seconds.unwrap_or_default();
    Lease {
        holder: spec.holder_identity.filter(|holder| !holder.is_empty()),
        version: lease.resource_version().unwrap_or_default(),
        duration: Duration::from_secs(u64::try_from(seconds).unwrap_or_default()),
        transitions: u32::try_from(spec.lease_transitions.unwrap_or_default()).unwrap_or_default(),
    }
}
