//! Gathers the facts for [a new replica's first readiness](configurator_core::first_readiness).
//!
//! Nothing else ties readiness to other replicas, and this module does so only once.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use configurator_core::first_readiness::{Facts, Lack, Unloaded, Wait, decide};
use configurator_core::request::ObjectRef;
use configurator_resource::HostStatus;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::shards::{LeaseReport, Shards};
use crate::telemetry::metrics::{HostProblem, Metrics};
use crate::telemetry::report::HostReport;
use crate::webhooks::Webhooks;

const INTERVAL: Duration = Duration::from_millis(500);
/// The name of the entry that finds out whether hosts are alive.
const ROLL_CALL: &str = "roll.call";
/// The shortest time between two roll calls.
const ROLL_CALL_INTERVAL: Duration = Duration::from_secs(10);

/// The checks that a host passes once.
pub(crate) struct FirstReadiness {
    shards: Option<Arc<Shards>>,
    webhooks: Option<Webhooks>,
    /// `None` once the host has passed.
    pending: Mutex<Option<Pending>>,
}

struct Pending {
    awaited: String,
    statuses: BTreeMap<ObjectRef, watch::Receiver<Vec<HostStatus>>>,
    /// The Configurators of which this host runs no generation, although no rule forbids them.
    stopped: BTreeSet<ObjectRef>,
}

impl Pending {
    /// Returns whether a status has a roll call that no host has answered.
    fn has_roll_call(&self) -> bool {
        self.statuses
            .values()
            .any(|hosts| hosts.borrow().iter().any(|host| host.name == ROLL_CALL))
    }
}

impl FirstReadiness {
    pub(crate) fn new(shards: Option<Arc<Shards>>, webhooks: Option<Webhooks>) -> Arc<Self> {
        // An embedded API has no other replica to call.
        let webhooks = webhooks.filter(|webhooks| webhooks.registration().is_some());
        if let Some(shards) = &shards {
            shards.stand_aside(true);
        }
        let pending = (shards.is_some() || webhooks.is_some()).then(|| Pending {
            awaited: "the Configurators and their modules".to_owned(),
            statuses: BTreeMap::new(),
            stopped: BTreeSet::new(),
        });
        Arc::new(Self {
            shards,
            webhooks,
            pending: Mutex::new(pending),
        })
    }

    /// Describes what the host waits for.
    pub(crate) fn awaited(&self) -> Option<String> {
        Some(self.pending.lock().as_ref()?.awaited.clone())
    }

    /// Follows the entries of the hosts in a Configurator's status.
    pub(crate) fn follow(&self, key: &ObjectRef, hosts: &watch::Receiver<Vec<HostStatus>>) {
        if let Some(pending) = &mut *self.pending.lock() {
            pending.statuses.insert(key.clone(), hosts.clone());
            pending.stopped.insert(key.clone());
        }
    }

    /// Records whether this host should run a Configurator, and does not.
    pub(crate) fn set_stopped(&self, key: impl FnOnce() -> ObjectRef, is_stopped: bool) {
        match &mut *self.pending.lock() {
            Some(pending) if is_stopped => _ = pending.stopped.insert(key()),
            Some(pending) => _ = pending.stopped.remove(&key()),
            None => {}
        }
    }

    /// Runs until the host has passed. `write_entry` adds an entry to `status.hosts` of a Configurator.
    pub(crate) async fn run<F: Future>(
        self: Arc<Self>,
        mut report: watch::Receiver<HostReport>,
        metrics: Arc<Metrics>,
        write_entry: impl Fn(ObjectRef, HostStatus) -> F,
    ) {
        if self.awaited().is_none() || report.wait_for(|report| report.is_listed).await.is_err() {
            return;
        }
        if let Some(webhooks) = &self.webhooks {
            webhooks.registry.started().await;
        }
        let mut since = Instant::now();
        let mut next_call = since;
        while self.check(&mut since, &metrics).is_some() {
            if Instant::now() >= next_call
                && let Some((key, entry)) = self.roll_call()
            {
                next_call = Instant::now() + ROLL_CALL_INTERVAL;
                let _ = tokio::time::timeout(ROLL_CALL_INTERVAL, write_entry(key, entry)).await;
            }
            tokio::time::sleep(INTERVAL).await;
        }
        *self.pending.lock() = None;
        metrics.problem(HostProblem::WebhooksNotLoaded, false);
        metrics.problem(HostProblem::ConfiguratorsNotLoaded, false);
        if let Some(shards) = &self.shards {
            shards.mark_started();
        }
    }

    /// Returns an entry for a status that names other hosts, if this host cannot read their Leases. A live host removes an entry that has
    /// no Lease, so one that stays shows that they are gone.
    fn roll_call(&self) -> Option<(ObjectRef, HostStatus)> {
        let shards = self.shards.as_ref()?;
        let leases = shards.lease_report();
        leases.error.filter(|_| leases.peers.is_none())?;
        let pending = self.pending.lock();
        let pending = pending
            .as_ref()
            .filter(|pending| !pending.has_roll_call())?;
        let (key, _) = pending
            .statuses
            .iter()
            .find(|(_, hosts)| hosts.borrow().iter().any(|host| host.shards > 0))?;
        Some((
            key.clone(),
            HostStatus {
                name: ROLL_CALL.to_owned(),
                ..HostStatus::default()
            },
        ))
    }

    /// Decides once. Returns `None` if the host passes.
    fn check(&self, since: &mut Instant, metrics: &Metrics) -> Option<()> {
        let mut pending = self.pending.lock();
        let pending = pending.as_mut()?;
        pending
            .statuses
            .retain(|_, hosts| hosts.has_changed().is_ok());
        let leases = self.shards.as_ref().map(|shards| shards.lease_report());
        let facts = self.facts(pending, leases.as_ref(), since.elapsed());
        let (lack, wait) = decide(&facts)?;
        if let Some(shards) = &self.shards {
            // This host could not run the objects of that Configurator.
            shards.stand_aside(matches!(
                (lack, wait),
                (
                    Lack::Webhooks(_) | Lack::Configurator(_),
                    Wait::WhileServed(_)
                )
            ));
        }
        metrics.problem(
            HostProblem::WebhooksNotLoaded,
            matches!(lack, Lack::Webhooks(_)),
        );
        metrics.problem(
            HostProblem::ConfiguratorsNotLoaded,
            matches!(lack, Lack::Configurator(_)),
        );
        let lack = match (lack, leases.and_then(|leases| leases.error)) {
            (Lack::Leases, Some((_, error))) => format!("Leases: {error}"),
            (Lack::Leases, None) => "the first renewal of its Lease".to_owned(),
            (Lack::Webhooks(key), _) => {
                format!("the webhooks of {key}, which this host cannot load (see its log)")
            }
            (Lack::Configurator(key), _) => {
                format!("{key}, which another host runs and this one has not loaded (see its log)")
            }
        };
        pending.awaited = match wait {
            Wait::WhileServed(peer) => {
                *since = Instant::now();
                format!("{lack}; another replica serves: {peer}")
            }
            Wait::AtMost(rest) => format!(
                "{lack}; the wait ends in {}s at the latest",
                rest.as_secs() + 1
            ),
        };
        Some(())
    }

    fn facts(&self, pending: &Pending, leases: Option<&LeaseReport>, waited: Duration) -> Facts {
        let own = self.shards.as_ref().map(|shards| shards.identity());
        let others = |key: &ObjectRef, counts: fn(&HostStatus) -> bool| {
            let Some(hosts) = pending.statuses.get(key).map(watch::Receiver::borrow) else {
                return BTreeSet::new();
            };
            let others = hosts
                .iter()
                .filter(|host| Some(host.name.as_str()) != own && counts(host));
            others.map(|host| host.name.clone()).collect()
        };
        let unloaded = self
            .webhooks
            .iter()
            .flat_map(|webhooks| webhooks.registry.unloaded());
        let unloaded = unloaded.map(|declared| Unloaded {
            has_run: declared
                .status
                .as_ref()
                .is_some_and(|status| status.module_digest.is_some()),
            run_by: others(&declared.key(), |host| host.is_listed),
            key: declared.key(),
        });
        let stopped = pending.stopped.iter().map(|key| Unloaded {
            key: key.clone(),
            has_run: false,
            run_by: others(key, |host| host.is_listed),
        });
        let is_answered = !pending.has_roll_call();
        Facts {
            lacks_leases: leases.is_some_and(|leases| !leases.is_renewed || leases.error.is_some()),
            // A host without shards runs alone.
            peers: leases.map_or(Some(BTreeSet::new()), |leases| leases.peers.clone()),
            reported_peers: pending
                .statuses
                .keys()
                .filter(|_| is_answered)
                .flat_map(|key| others(key, |host| host.shards > 0))
                .collect(),
            unloaded: unloaded.collect(),
            stopped: stopped.collect(),
            waited,
        }
    }
}
