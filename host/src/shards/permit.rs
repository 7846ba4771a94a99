//! The permission to work on objects while this host holds their shards.
//!
//! A *claim* is a Lease that records which group of hosts runs a Configurator. A *fence* is a config store key that names the host that may
//! write.

use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use configurator_sinks::Scope;
use configurator_sinks::configstore::Fence;
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::{ConfiguratorClaim, ShardNotHeld, ShardOwnership, Shards};

/// The shards required to work on some objects. This value grants nothing. [`acquire`](Self::acquire) returns the permit.
#[derive(Clone)]
pub(crate) struct RequiredShards {
    shards: Arc<Shards>,
    numbers: BTreeSet<u16>,
    /// The claim of the Configurator that the objects belong to. `None` if the work is not limited to a Configurator.
    configurator: Option<ConfiguratorClaim>,
}

/// A guard for work in progress. While a permit exists, the host does not release the permit's shards, but it can still lose them.
pub(crate) struct Permit {
    required: RequiredShards,
    lost: Vec<CancellationToken>,
    fences: Vec<Fence>,
    /// The time at which [`overdue`](Self::overdue) first saw a handover.
    handover: OnceLock<Instant>,
}

impl RequiredShards {
    pub(super) fn new(shards: Arc<Shards>, numbers: BTreeSet<u16>) -> Self {
        Self {
            shards,
            numbers,
            configurator: None,
        }
    }

    /// Allows a permit only while this host's group holds the claim on the objects' Configurator.
    pub(super) fn of_configurator(self, configurator: ConfiguratorClaim) -> Self {
        Self {
            configurator: Some(configurator),
            ..self
        }
    }

    /// Returns a permit for the shards, or `None` if `required` is `None`, as it is without sharding.
    ///
    /// # Errors
    /// Fails if [`acquire`](Self::acquire) returns no permit.
    pub(super) fn permit(required: Option<Self>) -> Result<Option<Permit>, ShardNotHeld> {
        let permit = required.map(|required| required.acquire().ok_or(ShardNotHeld));
        permit.transpose()
    }

    /// Returns a permit to start work. Returns `None` if this host does not hold all of the shards, or if its group has not claimed the
    /// Configurator.
    pub(crate) fn acquire(&self) -> Option<Permit> {
        let mut shards = self.shards.shards();
        let configurator = self.configurator.as_ref();
        if !configurator.is_none_or(ConfiguratorClaim::is_held) {
            return None;
        }
        let is_held = |number: &u16| {
            let shard = shards.get(usize::from(*number));
            shard.is_some_and(|shard| shard.ownership == ShardOwnership::Held)
        };
        if !self.numbers.iter().all(is_held) {
            return None;
        }
        let mut permit = Permit {
            required: self.clone(),
            lost: Vec::with_capacity(self.numbers.len()),
            fences: Vec::with_capacity(self.numbers.len()),
            handover: OnceLock::new(),
        };
        for number in &self.numbers {
            if let Some(shard) = shards.get_mut(usize::from(*number)) {
                shard.in_flight += 1;
                permit.lost.push(shard.lost.clone());
                permit.fences.push(shard.fence.clone());
            }
        }
        Some(permit)
    }
}

impl Permit {
    /// Returns the shards that this permit covers.
    pub(crate) fn required_shards(&self) -> &RequiredShards {
        &self.required
    }

    /// Waits until the host may send a mutating request, and sets the request's timeout and fences.
    pub(crate) async fn admit(&self, scope: &mut Scope) {
        scope.timeout = Some(self.ready(scope.timeout).await);
        scope.fences.clone_from(&self.fences);
    }

    /// Waits until each lease has at least as much time left as a request may take. Returns that timeout, which is at most half a lease.
    /// Without a renewal, this method never returns. Use [`lost`](Self::lost) to detect that case.
    pub(crate) async fn ready(&self, timeout: Option<Duration>) -> Duration {
        let shards = &self.required.shards;
        let max_timeout = shards.sharding.max_request_timeout();
        let timeout = timeout.map_or(max_timeout, |timeout| timeout.min(max_timeout));
        let mut renewed = shards.renewed.subscribe();
        while !self.has_time_for(timeout) {
            // The sender lives as long as `self`.
            let _ = renewed.changed().await;
        }
        timeout
    }

    fn has_time_for(&self, timeout: Duration) -> bool {
        let RequiredShards {
            shards, numbers, ..
        } = &self.required;
        let states = shards.shards();
        numbers.iter().all(|number| {
            let shard = states.get(usize::from(*number));
            shard.is_some_and(|shard| shards.remaining_lease(shard) >= timeout)
        })
    }

    /// Waits until the work has delayed a handover for two lease durations. No object of the shard runs in that time.
    pub(crate) async fn overdue(&self) {
        let shards = &self.required.shards;
        let mut changed = shards.changes();
        while self.required.numbers.is_subset(&shards.held()) {
            // The sender lives as long as `self`.
            let _ = changed.changed().await;
        }
        let since = *self.handover.get_or_init(Instant::now);
        tokio::time::sleep_until(since + shards.sharding.lease * 2).await;
    }

    /// Waits until one of the shards may belong to another host.
    pub(crate) async fn lost(&self) {
        let mut tokens: FuturesUnordered<_> =
            self.lost.iter().map(CancellationToken::cancelled).collect();
        if tokens.next().await.is_none() {
            std::future::pending::<()>().await;
        }
    }

    /// Returns the fences of a permit, or an empty slice without a permit.
    pub(crate) fn fences_of(permit: Option<&Self>) -> &[Fence] {
        permit.map_or(&[], Self::fences)
    }

    /// Returns the fences that prove to the config store that this host holds the shards.
    pub(crate) fn fences(&self) -> &[Fence] {
        &self.fences
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let RequiredShards {
            shards, numbers, ..
        } = &self.required;
        let mut is_quiet = false;
        let mut states = shards.shards();
        for number in numbers {
            if let Some(shard) = states.get_mut(usize::from(*number)) {
                shard.in_flight = shard.in_flight.saturating_sub(1);
                is_quiet |= shard.in_flight == 0 && shard.ownership != ShardOwnership::Held;
            }
        }
        drop(states);
        if is_quiet {
            shards.quiet.notify_one();
        }
    }
}
