//! Shares objects among several hosts. The live hosts divide a fixed number of shards among themselves. A lease guards each shard.
//!
//! The uid of an object permanently determines its shard. The set of live hosts determines which host should hold a shard ([`assign`] uses
//! consistent hashing with bounded loads). The shard's lease records which host actually holds it. [`Ring`] implements one host's part. It
//! takes the leases and the time, and returns the writes to perform.
//!
//! Hosts never compare their clocks. A host knows when it sent its own renewal. Another host's lease has expired once this host has seen no
//! change to it for the lease duration, as in Kubernetes leader election. The time must be monotonic, in milliseconds since a fixed point
//! in this process.

mod assignment;
pub mod census;
mod lease;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

pub use self::assignment::{MAX_SHARDS, assign, shard_of};
use self::census::Restriction;
pub use self::lease::{Lease, LeaseId};
use self::lease::{is_newer, is_older};
use crate::time::Timestamp;

/// The number of renewals per lease duration.
const RENEWALS: u32 = 5;
/// The number of lease durations after which the ring removes the lease of a dead host.
const REMOVE_AFTER_DURATIONS: u32 = 10;

/// An action for the host to execute.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RingAction {
    /// Write this host's name into a lease, unless the lease has changed.
    ///
    /// A renewal compares the version. The claim of a shard that this host does not hold must compare the whole lease,
    /// because a restored server reuses versions.
    Claim {
        /// The lease to claim.
        lease: LeaseId,
        /// The last known state of the lease, or `None` if the claim must create the lease.
        seen: Option<Lease>,
        /// The total number of holder changes, including any that this claim causes.
        transitions: u32,
    },
    /// Clear the holder of a lease, unless the lease has changed since `version`.
    Release {
        /// The lease to release.
        lease: LeaseId,
        /// The last seen version.
        version: String,
    },
    /// Delete an unused lease, unless it has changed since `version`.
    Remove {
        /// The lease to delete.
        lease: LeaseId,
        /// The last seen version.
        version: String,
    },
    /// This host now holds the shard, so its objects may run.
    Start {
        /// The shard.
        shard: u16,
        /// The number of holder changes of the shard's Lease. A later holder has a higher number.
        transitions: u32,
    },
    /// Start no new runs in the shard. Call [`Ring::mark_idle`] when the runs in progress have ended.
    Drain(u16),
    /// Another host holds or may hold the shard. Abort all work in progress, and call [`Ring::mark_idle`] when it has stopped.
    Lose(u16),
}

/// The settings of a ring.
#[derive(Debug, Clone)]
pub struct RingOptions {
    /// This host's name. No other process may ever have used it.
    pub host: String,
    /// The number of shards. It must be the same on every host.
    pub shards: u16,
    /// The time for which a lease is valid after a renewal.
    pub lease: Duration,
    /// The maximum time that a request may be in flight. This host respects another host's lease for this long after it expires.
    pub request_timeout: Duration,
}

#[derive(Debug)]
struct KnownLease {
    lease: Lease,
    /// The time at which the ring first saw this state of the lease.
    observed_at: Timestamp,
    /// The sequence number at which the ring learned this state of the Lease.
    learned: u64,
}

#[derive(Debug)]
struct HeldShard {
    /// The time at which this host sent the last successful renewal.
    renewed_at: Timestamp,
    is_draining: bool,
    /// True if the server rolled the shard's Lease back to an older state, or another host replaced its fence.
    is_void: bool,
}

/// A marker for the state of the ring at the time of a query to the server.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QueryMarker(u64);

/// One host's part in sharing the objects.
#[derive(Debug)]
pub struct Ring {
    options: RingOptions,
    known: BTreeMap<LeaseId, KnownLease>,
    held: BTreeMap<u16, HeldShard>,
    /// The time at which this host last renewed its own lease.
    host_renewed_at: Option<Timestamp>,
    /// The leases with a write in flight.
    writing: BTreeSet<LeaseId>,
    /// The shards in which this host still has work in progress.
    busy: BTreeSet<u16>,
    /// The earliest time at which this host may retry each failed write.
    retry_at: BTreeMap<LeaseId, Timestamp>,
    /// The shards that this host has claimed since the last [`act`](Self::act).
    newly_claimed: Vec<u16>,
    /// The number of Lease updates that the ring has learned so far.
    learned: u64,
    /// The Leases that the server rolled back to an older state.
    rolled_back: Vec<LeaseId>,
    restriction: Restriction,
    is_listed: bool,
    is_leaving: bool,
}

impl Ring {
    /// Creates a ring that knows no leases yet.
    #[must_use]
    pub fn new(options: RingOptions) -> Self {
        Self {
            options,
            known: BTreeMap::new(),
            held: BTreeMap::new(),
            host_renewed_at: None,
            writing: BTreeSet::new(),
            busy: BTreeSet::new(),
            retry_at: BTreeMap::new(),
            newly_claimed: Vec::new(),
            learned: 0,
            rolled_back: Vec::new(),
            restriction: Restriction::default(),
            is_listed: false,
            is_leaving: false,
        }
    }

    /// Returns a marker for a Lease query that the host sends now. The response to that query is newer than everything that the ring knows
    /// at this point, even if the response has older versions.
    #[must_use]
    pub const fn query_marker(&self) -> QueryMarker {
        QueryMarker(self.learned)
    }

    /// Records the server's response to a listing of all Leases.
    pub fn listed(
        &mut self,
        leases: Vec<(LeaseId, Lease)>,
        query_marker: QueryMarker,
        now: Timestamp,
    ) {
        let listed_ids: BTreeSet<LeaseId> = leases.iter().map(|(id, _)| id.clone()).collect();
        self.known
            .retain(|id, known| listed_ids.contains(id) || known.learned > query_marker.0);
        for (id, lease) in leases {
            // The ring may have missed a renewal that happened before the restore of the server.
            if let Some(known) = self.known.get_mut(&id)
                && matches!(id, LeaseId::Shard(_))
                && known.lease.version == lease.version
            {
                known.observed_at = now;
            }
            self.on_read(id, lease, query_marker, now);
        }
        self.is_listed = true;
    }

    /// Records the server's response to a read of one Lease.
    ///
    /// The versions of a server only increase. If the response has an older version than the ring knew before the query, the server was
    /// restored from a backup. The ring then accepts the response. If this host held a shard under the lease, it loses the shard, because
    /// other hosts may rely on the restored state.
    pub fn on_read(
        &mut self,
        id: LeaseId,
        lease: Lease,
        query_marker: QueryMarker,
        now: Timestamp,
    ) {
        let is_rolled_back = self.known.get(&id).is_some_and(|known| {
            let reuses_version = lease.version == known.lease.version && lease != known.lease;
            known.learned <= query_marker.0
                && (reuses_version || is_older(&lease.version, &known.lease.version))
        });
        if !is_rolled_back {
            return self.observe(id, lease, now);
        }
        if let LeaseId::Shard(shard) = &id
            && let Some(held) = self.held.get_mut(shard)
        {
            held.is_void = true;
        }
        self.rolled_back.push(id.clone());
        self.learn(id, lease, now);
    }

    /// Records a Lease change from a watch. Ignores a version that is older than the known one, because that event was delayed.
    pub fn observe(&mut self, id: LeaseId, lease: Lease, now: Timestamp) {
        if let Some(known) = self.known.get(&id)
            && !is_newer(&lease.version, &known.lease.version)
        {
            return;
        }
        self.learn(id, lease, now);
    }

    fn learn(&mut self, id: LeaseId, lease: Lease, now: Timestamp) {
        self.learned += 1;
        let known = KnownLease {
            lease,
            observed_at: now,
            learned: self.learned,
        };
        self.known.insert(id, known);
    }

    /// Takes the Leases whose rollback to an older state the ring has detected since the last call.
    pub fn take_rolled_back(&mut self) -> Vec<LeaseId> {
        std::mem::take(&mut self.rolled_back)
    }

    /// Records that a lease was deleted.
    pub fn gone(&mut self, id: &LeaseId) {
        self.known.remove(id);
    }

    /// Records that the write sent at `sent` succeeded. `lease` is the new state, or `None` if the lease was deleted.
    pub fn on_written(
        &mut self,
        id: &LeaseId,
        lease: Option<Lease>,
        sent: Timestamp,
        now: Timestamp,
    ) {
        self.writing.remove(id);
        self.retry_at.remove(id);
        let is_own_lease = lease
            .as_ref()
            .is_some_and(|lease| lease.holder.as_deref() == Some(&self.options.host));
        match lease {
            Some(lease) => self.observe(id.clone(), lease, now),
            None => self.gone(id),
        }
        match id {
            LeaseId::Host(_) if is_own_lease => self.host_renewed_at = Some(sent),
            LeaseId::Host(_) => {}
            LeaseId::Shard(shard) if is_own_lease => {
                if let Some(held) = self.held.get_mut(shard) {
                    held.renewed_at = sent;
                } else if self.busy.contains(shard) {
                    // The host lost the shard during this renewal. It claims the shard again when the shard's runs have ended.
                } else if now < sent.after(self.options.lease) && self.is_own_lease(id) {
                    let is_draining = false;
                    let renewed_at = sent;
                    let held = HeldShard {
                        renewed_at,
                        is_draining,
                        is_void: false,
                    };
                    self.held.insert(*shard, held);
                    self.busy.insert(*shard);
                    self.newly_claimed.push(*shard);
                } else {
                    // The server responded with a version that is not newer than the known one. An immediate retry would repeat this
                    // forever.
                    self.retry_at.insert(id.clone(), now.after(self.tick()));
                }
            }
            LeaseId::Shard(shard) => {
                self.held.remove(shard);
            }
        }
    }

    /// Records that the server refused a write, or that the write's outcome is unknown.
    pub fn on_write_failed(&mut self, id: &LeaseId, now: Timestamp) {
        self.writing.remove(id);
        self.retry_at.insert(id.clone(), now.after(self.tick()));
    }

    /// Ends the hold on a shard whose fence another host has replaced. The ring claims the shard again when its work has stopped.
    pub fn on_fenced_out(&mut self, shard: u16) {
        if let Some(held) = self.held.get_mut(&shard) {
            held.is_void = true;
        }
    }

    /// Records that the shard has no more work in progress.
    pub fn mark_idle(&mut self, shard: u16) {
        self.busy.remove(&shard);
    }

    /// Sets the limits that the other hosts cause.
    pub fn restrict(&mut self, restriction: Restriction) {
        self.restriction = restriction;
    }

    /// Starts leaving the ring. The host claims no more shards, and releases the shards that it holds.
    pub fn leave(&mut self) {
        self.is_leaving = true;
    }

    /// Returns whether the host has left, which means that it holds no lease that other hosts would still respect.
    #[must_use]
    pub fn has_left(&self, now: Timestamp) -> bool {
        let host_lease = LeaseId::Host(self.options.host.clone());
        let has_expired =
            |host_renewed_at: Timestamp| now >= host_renewed_at.after(self.options.lease);
        self.is_leaving
            && self.held.is_empty()
            && self.writing.is_empty()
            && (!self.known.contains_key(&host_lease)
                || self.host_renewed_at.is_none_or(has_expired))
    }

    /// Returns the maximum interval between calls to [`act`](Self::act).
    #[must_use]
    pub fn tick(&self) -> Duration {
        self.options.lease / (2 * RENEWALS)
    }

    /// Returns the time at which this host's lease on a shard expires unless the host renews it.
    #[must_use]
    pub fn expires_at(&self, shard: u16) -> Option<Timestamp> {
        let held = self.held.get(&shard)?;
        Some(held.renewed_at.after(self.options.lease))
    }

    /// Returns the actions to execute now.
    pub fn act(&mut self, now: Timestamp) -> Vec<RingAction> {
        let mut actions = Vec::new();
        if !self.is_listed {
            return actions;
        }
        for shard in std::mem::take(&mut self.newly_claimed) {
            let known = self.known.get(&LeaseId::Shard(shard));
            let transitions = known.map_or(0, |known| known.lease.transitions);
            actions.push(RingAction::Start { shard, transitions });
        }
        self.drop_lost_shards(now, &mut actions);
        let assigned_shards = self.assigned_shards(now);
        for shard in 0..self.options.shards {
            let is_assigned = assigned_shards.contains(&shard);
            self.act_on_shard(shard, is_assigned, now, &mut actions);
        }
        self.release_surplus(now, &mut actions);
        self.act_on_hosts(now, &mut actions);
        actions
    }

    /// Releases the expired leases of shards from a larger number. Otherwise each new host would wait for their dead holder.
    fn release_surplus(&mut self, now: Timestamp, actions: &mut Vec<RingAction>) {
        let surplus = self.known.range(LeaseId::Shard(self.options.shards)..);
        let expired = surplus.filter(|(_, known)| {
            known.lease.holder.is_some()
                && now >= known.observed_at.after(known.lease.duration * 3 / 2)
        });
        for (lease, version) in
            Vec::from_iter(expired.map(|(id, known)| (id.clone(), known.lease.version.clone())))
        {
            if !self.is_leaving && self.may_write(&lease, now) {
                actions.push(RingAction::Release { lease, version });
            }
        }
    }

    fn drop_lost_shards(&mut self, now: Timestamp, actions: &mut Vec<RingAction>) {
        let lost: Vec<u16> = self
            .held
            .iter()
            .filter(|(shard, held)| {
                held.is_void
                    || !self.is_own_lease(&LeaseId::Shard(**shard))
                    || now >= held.renewed_at.after(self.options.lease)
            })
            .map(|(shard, _)| *shard)
            .collect();
        for shard in lost {
            let is_released = !self.busy.contains(&shard);
            self.held.remove(&shard);
            // The watch may show the new holder before the response to the release arrives.
            if !is_released {
                actions.push(RingAction::Lose(shard));
            }
        }
    }

    /// Returns the shards that are assigned to this host.
    fn assigned_shards(&self, now: Timestamp) -> BTreeSet<u16> {
        if self.is_leaving || self.restriction.must_wait || !self.is_alive(&self.options.host, now)
        {
            return BTreeSet::new();
        }
        let mut members = self.members(now);
        members.retain(|member| !self.restriction.differing.contains(*member));
        (0..)
            .zip(assign(&members, self.options.shards))
            .filter(|(_, member)| *member == self.options.host)
            .map(|(shard, _)| shard)
            .collect()
    }

    /// Returns the live hosts.
    #[must_use]
    pub fn members(&self, now: Timestamp) -> BTreeSet<&str> {
        self.known
            .keys()
            .filter_map(|id| match id {
                LeaseId::Host(host) if self.is_alive(host, now) => Some(host.as_str()),
                LeaseId::Host(_) | LeaseId::Shard(_) => None,
            })
            .collect()
    }

    fn is_alive(&self, host: &str, now: Timestamp) -> bool {
        let known = self.known.get(&LeaseId::Host(host.to_owned()));
        known.is_some_and(|known| now < known.observed_at.after(known.lease.duration))
    }

    fn act_on_shard(
        &mut self,
        shard: u16,
        is_assigned: bool,
        now: Timestamp,
        actions: &mut Vec<RingAction>,
    ) {
        let id = LeaseId::Shard(shard);
        if let Some(held) = self.held.get_mut(&shard) {
            if !is_assigned && !std::mem::replace(&mut held.is_draining, true) {
                actions.push(RingAction::Drain(shard));
            }
            let is_draining = held.is_draining;
            let is_due = now >= held.renewed_at.after(self.options.lease / RENEWALS);
            let Some(known) = self.known.get(&id) else {
                return;
            };
            let seen = known.lease.clone();
            if is_draining && !self.busy.contains(&shard) {
                if self.may_write(&id, now) {
                    actions.push(RingAction::Release {
                        lease: id,
                        version: seen.version,
                    });
                }
            } else if is_due && self.may_write(&id, now) {
                actions.push(RingAction::Claim {
                    lease: id,
                    transitions: seen.transitions,
                    seen: Some(seen),
                });
            }
            return;
        }
        let is_own_lease = self.is_own_lease(&id);
        if self.is_leaving || self.busy.contains(&shard) || !(is_assigned || is_own_lease) {
            return;
        }
        let (seen, transitions) = match self.known.get(&id) {
            None => (None, 0),
            // The response to an earlier claim was lost.
            Some(KnownLease { lease, .. }) if is_own_lease => {
                (Some(lease.clone()), lease.transitions)
            }
            Some(KnownLease {
                lease, observed_at, ..
            }) => {
                let expires_at = observed_at
                    .after(lease.duration)
                    .after(self.options.request_timeout);
                if lease.holder.is_some() && now < expires_at {
                    return;
                }
                (Some(lease.clone()), lease.transitions.saturating_add(1))
            }
        };
        if self.may_write(&id, now) {
            actions.push(RingAction::Claim {
                lease: id,
                seen,
                transitions,
            });
        }
    }

    fn is_own_lease(&self, id: &LeaseId) -> bool {
        let known = self.known.get(id);
        known.is_some_and(|known| known.lease.holder.as_ref() == Some(&self.options.host))
    }

    fn act_on_hosts(&mut self, now: Timestamp, actions: &mut Vec<RingAction>) {
        let host_lease = LeaseId::Host(self.options.host.clone());
        if self.is_leaving || self.restriction.stands_aside {
            if let Some(known) = self.known.get(&host_lease) {
                let version = known.lease.version.clone();
                if self.may_write(&host_lease, now) {
                    actions.push(RingAction::Remove {
                        lease: host_lease,
                        version,
                    });
                }
            }
            return;
        }
        let is_due = self.host_renewed_at.is_none_or(|host_renewed_at| {
            now >= host_renewed_at.after(self.options.lease / RENEWALS)
        });
        if (is_due || !self.known.contains_key(&host_lease)) && self.may_write(&host_lease, now) {
            let seen = self.known.get(&host_lease).map(|known| known.lease.clone());
            actions.push(RingAction::Claim {
                lease: host_lease,
                seen,
                transitions: 0,
            });
        }
        let stale: Vec<(LeaseId, String)> = self
            .known
            .iter()
            .filter(|(id, known)| {
                let span = known.lease.duration * REMOVE_AFTER_DURATIONS;
                matches!(id, LeaseId::Host(_)) && now >= known.observed_at.after(span)
            })
            .map(|(id, known)| (id.clone(), known.lease.version.clone()))
            .collect();
        for (lease, version) in stale {
            if self.may_write(&lease, now) {
                actions.push(RingAction::Remove { lease, version });
            }
        }
    }

    /// Returns whether this host may write the lease now. If so, records that a write is in flight.
    fn may_write(&mut self, id: &LeaseId, now: Timestamp) -> bool {
        if self.retry_at.get(id).is_some_and(|at| now < *at) {
            return false;
        }
        self.writing.insert(id.clone())
    }
}

#[cfg(test)]
mod tests;
