//! This host's view of a Configurator's claim. A *claim* is a Lease that records which group of hosts runs a Configurator.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::watch;

use super::{Permit, RequiredShards, ShardNotHeld, Shards};

/// This host has not read the claim yet.
const UNKNOWN: u64 = 0;
/// This host has no shards, and no other group has claimed the Configurator.
const STANDBY: u64 = 1;
/// Another group has claimed the Configurator.
const HELD_BY_OTHER_GROUP: u64 = 2;
/// The first [tenure](Shards::tenure). A state of this value or higher means that this host has added itself to the claim. The state is
/// then the tenure in which the host did so.
pub(super) const FIRST_TENURE: u64 = 3;

/// The shards of this host for one Configurator. The host has shards for it only after adding itself to the claim in the current
/// [tenure](Shards::tenure). Clones share the state.
#[derive(Clone)]
pub(crate) struct ConfiguratorClaim {
    shards: Arc<Shards>,
    state: Arc<AtomicU64>,
    /// The gains of the host when it first saw the Configurator, or `u64::MAX` once another group has claimed it.
    first_gains: Arc<AtomicU64>,
}

impl ConfiguratorClaim {
    pub(super) fn new(shards: Arc<Shards>) -> Self {
        Self {
            first_gains: Arc::new(shards.gains.load(Ordering::SeqCst).into()),
            shards,
            state: Arc::new(AtomicU64::new(UNKNOWN)),
        }
    }

    /// Returns whether this host may run the Configurator.
    pub(crate) fn is_held(&self) -> bool {
        self.state.load(Ordering::SeqCst) == self.shards.tenure()
    }

    /// Returns whether this host may have taken objects of the Configurator over from another host.
    pub(crate) fn has_taken_over(&self) -> bool {
        self.first_gains.load(Ordering::SeqCst) != self.shards.gains.load(Ordering::SeqCst)
    }

    /// Returns whether no other group has claimed the Configurator. Returns `false` until this host has read the claim.
    pub(crate) fn is_open(&self) -> bool {
        let state = self.state.load(Ordering::SeqCst);
        state != UNKNOWN && state != HELD_BY_OTHER_GROUP
    }

    /// Returns whether this host must read or acquire the claim, because it has not read the claim yet or has gained shards.
    pub(crate) fn is_due(&self) -> bool {
        match self.state.load(Ordering::SeqCst) {
            UNKNOWN => true,
            HELD_BY_OTHER_GROUP => false,
            _ => !self.is_held() && self.shards.has_any(),
        }
    }

    /// Records that this host has added itself to the claim. `tenure` is the tenure in which that attempt started.
    pub(super) fn join(&self, tenure: u64) {
        self.set(tenure);
    }

    /// Records that no other group has claimed the Configurator, and that this host is not in the claim.
    pub(super) fn enter_standby(&self) {
        self.set(STANDBY);
    }

    /// Records that another group has claimed the Configurator.
    pub(super) fn mark_lost(&self) {
        self.first_gains.store(u64::MAX, Ordering::SeqCst);
        self.set(HELD_BY_OTHER_GROUP);
    }

    fn set(&self, state: u64) {
        if self.state.swap(state, Ordering::SeqCst) != state {
            self.shards.changed.send_replace(());
        }
    }

    /// Returns the number of shards of the group.
    pub(crate) fn shard_count(&self) -> u16 {
        self.shards.shard_count()
    }

    /// Returns the shard of the object with this uid.
    pub(crate) fn shard_of(&self, uid: &str) -> u16 {
        self.shards.shard_of(uid)
    }

    /// Returns the shards in which this host can start runs of the Configurator.
    pub(crate) fn held(&self) -> BTreeSet<u16> {
        match self.is_held() {
            true => self.shards.held(),
            false => BTreeSet::new(),
        }
    }

    /// Returns whether this host is responsible for the object or Configurator with this uid.
    pub(crate) fn holds_shard_of(&self, uid: &str) -> bool {
        self.is_held() && self.shards.holds_shard_of(uid)
    }

    /// Subscribes to changes of the shards and of claims.
    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.shards.changes()
    }

    /// Returns the shards of these objects. A permit for them also requires the claim on this Configurator.
    pub(crate) fn required_for<'a>(
        &self,
        uids: impl IntoIterator<Item = &'a str>,
    ) -> RequiredShards {
        self.shards.required_for(uids).of_configurator(self.clone())
    }

    /// Returns a permit to write this object's data for the Configurator. Returns `None` without sharding, where a permit is unnecessary.
    ///
    /// # Errors
    /// Fails if the object belongs to another host, or the Configurator belongs to another group.
    pub(crate) fn permit(claim: Option<&Self>, uid: &str) -> Result<Option<Permit>, ShardNotHeld> {
        RequiredShards::permit(claim.map(|claim| claim.required_for([uid])))
    }
}
