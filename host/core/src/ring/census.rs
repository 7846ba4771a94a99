//! Keeps hosts with different numbers of shards from working at the same time. They would put one object into different shards.
//!
//! The census learns only from the watch, which delivers writes in order. A host waits until it has seen its own lease there, so of two
//! hosts that start together, at least one sees the other.

use std::collections::{BTreeMap, BTreeSet};

use super::{Lease, LeaseId, RingOptions};
use crate::time::Timestamp;

/// The facts that a host publishes in its leases.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Profile {
    /// The host's number of shards.
    pub shards: u16,
    /// True until the host has passed the checks of its first readiness.
    pub is_starting: bool,
}

/// The limits that the other hosts put on a [`Ring`](super::Ring).
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Restriction {
    /// The live hosts with another number, or an unknown one. The ring assigns them no shard.
    pub differing: BTreeSet<String>,
    /// True if this host must hold no shard.
    pub must_wait: bool,
    /// True if this host must have no lease at all, so that no other host releases a shard to it.
    pub stands_aside: bool,
}

#[derive(Debug)]
struct Entry {
    lease: Lease,
    profile: Option<Profile>,
    seen_at: Timestamp,
}

/// The leases of a group, as one host's watch shows them.
#[derive(Debug)]
pub struct Census {
    options: RingOptions,
    entries: BTreeMap<LeaseId, Entry>,
    /// The time at which the watch last showed a renewal of this host. A stalled watch therefore lets no lease expire.
    current_at: Option<Timestamp>,
}

impl Census {
    /// Creates a census that knows no leases.
    #[must_use]
    pub const fn new(options: RingOptions) -> Self {
        Self {
            options,
            entries: BTreeMap::new(),
            current_at: None,
        }
    }

    /// Records a lease.
    pub fn observe(&mut self, id: LeaseId, lease: Lease, profile: Option<Profile>, now: Timestamp) {
        if self
            .entries
            .get(&id)
            .is_some_and(|known| known.lease == lease)
        {
            return;
        }
        if matches!(&id, LeaseId::Host(host) if *host == self.options.host) {
            self.current_at = Some(now);
        }
        self.entries.insert(
            id,
            Entry {
                lease,
                profile,
                seen_at: now,
            },
        );
    }

    /// Forgets the leases that no longer exist.
    pub fn retain(&mut self, exists: impl Fn(&LeaseId) -> bool) {
        self.entries.retain(|id, _| exists(id));
    }

    /// Decides whether this host may hold shards. The hosts that hold shards keep working, and the others wait until they have all left.
    pub fn restriction(&self) -> Restriction {
        let Some(now) = self.current_at else {
            return Restriction {
                must_wait: true,
                ..Restriction::default()
            };
        };
        let own = self.options.shards;
        let (mut differing, mut they_work, mut we_work) = (BTreeSet::new(), false, false);
        for (id, holder, profile) in self.live(now) {
            let is_shard = matches!(id, LeaseId::Shard(_));
            if self.is_surplus(id) || profile.is_none_or(|profile| profile.shards != own) {
                differing.insert(holder.to_owned());
                they_work |= is_shard;
            } else {
                we_work |= is_shard;
            }
        }
        Restriction {
            must_wait: they_work || !(differing.is_empty() || we_work),
            differing,
            stands_aside: false,
        }
    }

    /// Keeps this host out of the ring while another one serves. Otherwise, works like [`restriction`](Self::restriction).
    pub fn stand_aside(&mut self, now: Timestamp) -> Restriction {
        let stands_aside = !self.serving(now).is_empty();
        self.current_at.take_if(|_| stands_aside);
        Restriction {
            stands_aside,
            ..self.restriction()
        }
    }

    /// Returns the other live hosts that have passed the checks of their first readiness.
    #[must_use]
    pub fn serving(&self, now: Timestamp) -> BTreeSet<String> {
        self.live(now)
            .filter(|(id, holder, profile)| {
                matches!(id, LeaseId::Host(_))
                    && *holder != self.options.host
                    && profile.is_some_and(|profile| !profile.is_starting)
            })
            .map(|(_, holder, _)| holder.to_owned())
            .collect()
    }

    const fn is_surplus(&self, id: &LeaseId) -> bool {
        matches!(id, LeaseId::Shard(shard) if *shard >= self.options.shards)
    }

    /// Returns the leases whose holder may still have a request in flight.
    fn live(&self, now: Timestamp) -> impl Iterator<Item = (&LeaseId, &str, Option<Profile>)> {
        self.entries
            .iter()
            .filter(move |(_, entry)| now < entry.seen_at.after(entry.lease.duration * 3 / 2))
            .filter_map(|(id, entry)| Some((id, entry.lease.holder.as_deref()?, entry.profile)))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const LEASE: Duration = Duration::from_secs(10);

    /// Returns the census of the host `me`, which has three shards.
    fn census() -> Census {
        Census::new(RingOptions {
            host: "me".into(),
            shards: 3,
            lease: LEASE,
            request_timeout: LEASE / 2,
        })
    }

    fn renew(census: &mut Census, host: &str, shards: Option<u16>, held: &[u16], second: i64) {
        for id in held
            .iter()
            .copied()
            .map(LeaseId::Shard)
            .chain([LeaseId::Host(host.into())])
        {
            let lease = Lease {
                holder: Some(host.into()),
                version: second.to_string(),
                duration: LEASE,
                transitions: 0,
            };
            let profile = shards.map(|shards| Profile {
                shards,
                is_starting: false,
            });
            census.observe(id, lease, profile, Timestamp::from_millis(second * 1000));
        }
    }

    #[test]
    fn only_one_number_of_shards_works() {
        for (shards, theirs, mine, must_wait) in [
            (Some(3), vec![0], vec![], false),
            (Some(2), vec![0], vec![], true),
            (Some(2), vec![], vec![], true),
            (Some(2), vec![], vec![1], false),
            (Some(2), vec![0], vec![1], true),
            (None, vec![0, 1, 2], vec![], true),
        ] {
            let mut census = census();
            renew(&mut census, "other", shards, &theirs, 0);
            assert!(census.restriction().must_wait);
            renew(&mut census, "me", Some(3), &mine, 14);
            assert_eq!(
                census.restriction().must_wait,
                must_wait,
                "{shards:?} {theirs:?} {mine:?}"
            );
            renew(&mut census, "me", Some(3), &mine, 15);
            assert_eq!(census.restriction(), Restriction::default());
        }
    }

    #[test]
    fn a_host_stands_aside_only_while_another_one_serves() {
        let mut census = census();
        renew(&mut census, "other", Some(3), &[0, 1], 0);
        renew(&mut census, "me", Some(3), &[2], 0);
        let [alive, dead] =
            [14_000, 15_000].map(|now| census.stand_aside(Timestamp::from_millis(now)));
        assert!(alive.stands_aside && alive.must_wait && !dead.stands_aside);
    }
}
