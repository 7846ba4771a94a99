//! Shares the objects among several hosts.
//!
//! Hosts with the same [`Sharding::name`] form a group. Several groups can share a cluster. `ClaimClient` claims each Configurator for one
//! of them.
//!
//! [`configurator_core::ring`] makes the decisions, and `Election` executes them on Leases. The rest of the host asks `Shards` which
//! objects it owns, and whether it may still send a request.
//!
//! Only hosts with one number of shards hold shards at a time. Every write to the config store carries the fences of its shards, and every
//! removal is conditional on the identity of what it removes. The start of a schedule and the text of a module belong to no shard, so their
//! writes are conditional instead.

mod claim_client;
mod configurator_claim;
mod election;
mod health;
pub(crate) mod leases;
mod permit;
pub(crate) mod strangers;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use configurator_core::ring::census::Profile;
use configurator_core::ring::{MAX_SHARDS, RingOptions, shard_of};
use configurator_core::time::Timestamp;
use configurator_sinks::configstore::Fence;
use configurator_tasks::clock::SharedClock;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, watch};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

pub(crate) use self::claim_client::{ClaimClient, ClaimFault};
pub(crate) use self::configurator_claim::ConfiguratorClaim;
use self::configurator_claim::FIRST_TENURE;
pub(crate) use self::election::Election;
pub(crate) use self::health::LeaseReport;
pub(crate) use self::permit::{Permit, RequiredShards};

/// The settings with which the hosts of a group share the objects of their Configurators. All hosts must use the same values, except for
/// `host`.
///
/// With one shard, one host does all the work and the others stand by. This is leader election.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Sharding {
    /// The number of shards to split the objects into, from 1 to 256. Choose a few per host for the largest number of hosts you expect.
    /// A host holds no shard while hosts with another number work.
    pub shards: u16,
    /// The name of the group of hosts. It is the name prefix of the group's Leases.
    pub name: String,
    /// The namespace of the Leases. All groups must use the same namespace.
    pub namespace: String,
    /// The name of this host. A random suffix makes it unique.
    pub host: String,
    /// The time for which a Lease lasts after each renewal. It must be a whole number of seconds, and at least two. Other hosts replace a
    /// dead host after 1.5 times this duration.
    pub lease: Duration,
}

impl Sharding {
    /// Creates the default settings: 16 shards, and Leases of 15 s in this namespace. The Lease names start with `configurator`.
    #[must_use]
    pub fn new(namespace: &str, host: &str) -> Self {
        Self {
            shards: 16,
            name: "configurator".into(),
            namespace: namespace.to_owned(),
            host: host.to_owned(),
            lease: Duration::from_secs(15),
        }
    }

    /// Returns the maximum duration of a request. The host sends no request that may take longer. A lease has more time left than this when
    /// the host renews it, even if the renewal is late.
    fn max_request_timeout(&self) -> Duration {
        self.lease / 2
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// Fails at the first invalid setting.
    pub fn check(&self) -> Result<(), ShardingError> {
        if !(1..=MAX_SHARDS).contains(&self.shards) {
            return Err(ShardingError::Shards(self.shards));
        }
        if self.lease < Duration::from_secs(2) || self.lease.subsec_nanos() != 0 {
            return Err(ShardingError::Lease(self.lease));
        }
        for (setting, name) in [
            ("name", &self.name),
            ("namespace", &self.namespace),
            ("host", &self.host),
        ] {
            let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
            let is_label = name.len() <= 63
                && name.bytes().all(|byte| is_plain(byte) || byte == b'-')
                && name.bytes().next().is_some_and(is_plain)
                && name.bytes().last().is_some_and(is_plain);
            if !is_label {
                return Err(ShardingError::Name {
                    setting,
                    name: name.clone(),
                });
            }
        }
        Ok(())
    }
}

/// An invalid sharding setting.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ShardingError {
    /// The number of shards is out of range.
    #[error("the number of shards must be from 1 to {MAX_SHARDS}, not {0}")]
    Shards(u16),
    /// The lease duration is too short or not in whole seconds.
    #[error("the lease duration must be a whole number of seconds and at least 2s, not {0:?}")]
    Lease(Duration),
    /// A name is not valid for Leases.
    #[error(
        "the {setting} {name:?} must have at most 63 lower-case letters, digits and dashes, with no dash at either end"
    )]
    Name {
        /// The setting that holds the name.
        setting: &'static str,
        /// The invalid name.
        name: String,
    },
}

/// The ownership of a shard, from this host's point of view.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ShardOwnership {
    Elsewhere,
    Held,
    /// Work in progress may finish, but no new work starts.
    Draining,
}

/// The shard belongs to another host, or this host is releasing it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ShardNotHeld;

#[derive(Debug)]
struct Shard {
    ownership: ShardOwnership,
    /// The send time of the last successful renewal. The host reads it from two clocks, because one clock stops while the system is
    /// suspended.
    renewed: (Instant, Timestamp),
    fence: Fence,
    in_flight: usize,
    lost: CancellationToken,
}

/// The shards that this host holds.
pub(crate) struct Shards {
    sharding: Sharding,
    identity: String,
    clock: SharedClock,
    shards: Mutex<Vec<Shard>>,
    /// The live hosts, as far as this host knows.
    members: Mutex<BTreeSet<String>>,
    lease_report: Mutex<LeaseReport>,
    /// True until the host has passed the checks of its first readiness.
    is_starting: AtomicBool,
    /// True while the host leaves all shards to any other host that serves.
    stands_aside: AtomicBool,
    /// The tenure: a counter that increases when this host gains a shard while holding no other. Before each such gain, another group may
    /// have considered this host dead and claimed its Configurators. The counter changes only while `shards` is locked.
    tenure: AtomicU64,
    /// The number of times that this host has gained a shard.
    gains: AtomicU64,
    /// Signals that this host gained or lost a shard, or that a host joined or left.
    changed: watch::Sender<()>,
    /// Signals that this host renewed a lease.
    renewed: watch::Sender<()>,
    /// Signals that some shard has no more work in progress.
    quiet: Notify,
}

impl Shards {
    /// Creates the state of a host that holds no shards yet. `random` is a random number that makes the host's name unique.
    pub(crate) fn new(
        sharding: Sharding,
        clock: SharedClock,
        incarnation: u32,
    ) -> Result<Arc<Self>, ShardingError> {
        sharding.check()?;
        let identity = format!("{}-{incarnation:08x}", sharding.host);
        let now = (Instant::now(), clock.now());
        let shard = |_| Shard {
            ownership: ShardOwnership::Elsewhere,
            renewed: now,
            fence: Fence::default(),
            in_flight: 0,
            lost: CancellationToken::new(),
        };
        let shards = (0..sharding.shards).map(shard).collect();
        Ok(Arc::new(Self {
            sharding,
            identity,
            clock,
            shards: Mutex::new(shards),
            members: Mutex::default(),
            lease_report: Mutex::default(),
            is_starting: AtomicBool::new(true),
            stands_aside: AtomicBool::new(false),
            tenure: AtomicU64::new(FIRST_TENURE),
            gains: AtomicU64::new(0),
            changed: watch::Sender::default(),
            renewed: watch::Sender::default(),
            quiet: Notify::new(),
        }))
    }

    /// Returns this host's name in Leases.
    pub(crate) fn identity(&self) -> &str {
        &self.identity
    }

    /// Returns the number of shards.
    pub(crate) fn shard_count(&self) -> u16 {
        self.sharding.shards
    }

    /// Returns the shard of the object with this uid.
    pub(crate) fn shard_of(&self, uid: &str) -> u16 {
        shard_of(uid, self.sharding.shards)
    }

    /// Returns the shards in which this host may start runs.
    pub(crate) fn held(&self) -> BTreeSet<u16> {
        (0..)
            .zip(self.shards().iter())
            .filter(|(_, shard)| shard.ownership == ShardOwnership::Held)
            .map(|(number, _)| number)
            .collect()
    }

    /// Returns the held shards whose fence the config store has refused.
    fn fenced_out(&self) -> Vec<u16> {
        (0..)
            .zip(self.shards().iter())
            .filter(|(_, shard)| {
                shard.ownership == ShardOwnership::Held && shard.fence.is_refused()
            })
            .map(|(number, _)| number)
            .collect()
    }

    /// Returns whether this host holds the shard of this uid.
    pub(crate) fn holds_shard_of(&self, uid: &str) -> bool {
        let number = usize::from(self.shard_of(uid));
        let shards = self.shards();
        shards
            .get(number)
            .is_some_and(|shard| shard.ownership == ShardOwnership::Held)
    }

    /// Returns the live hosts, as far as this host knows.
    pub(crate) fn members(&self) -> BTreeSet<String> {
        self.members.lock().clone()
    }

    pub(crate) fn lease_report(&self) -> LeaseReport {
        self.lease_report.lock().clone()
    }

    /// Tells the other hosts, with the next renewal, that this one serves.
    pub(crate) fn mark_started(&self) {
        self.is_starting.store(false, Ordering::Relaxed);
        self.stand_aside(false);
    }

    pub(crate) fn stand_aside(&self, stands_aside: bool) {
        self.stands_aside.store(stands_aside, Ordering::Relaxed);
    }

    fn profile(&self) -> Profile {
        Profile {
            shards: self.sharding.shards,
            is_starting: self.is_starting.load(Ordering::Relaxed),
        }
    }

    fn record_members(&self, members: &BTreeSet<&str>) {
        let mut known = self.members.lock();
        if !known.iter().map(String::as_str).eq(members.iter().copied()) {
            *known = members.iter().map(|&member| member.to_owned()).collect();
            drop(known);
            self.changed.send_replace(());
        }
    }

    /// Subscribes to changes of this host's shards and of the live hosts.
    pub(crate) fn changes(&self) -> watch::Receiver<()> {
        self.changed.subscribe()
    }

    /// Returns the shards of these objects.
    pub(crate) fn required_for<'a>(
        self: &Arc<Self>,
        uids: impl IntoIterator<Item = &'a str>,
    ) -> RequiredShards {
        let numbers: BTreeSet<u16> = uids.into_iter().map(|uid| self.shard_of(uid)).collect();
        RequiredShards::new(self.clone(), numbers)
    }

    /// Returns a Configurator claim whose state is not known yet.
    pub(crate) fn configurator_claim(self: &Arc<Self>) -> ConfiguratorClaim {
        ConfiguratorClaim::new(self.clone())
    }

    /// Returns the current tenure. A new tenure starts when this host gains a shard while holding no other.
    fn tenure(&self) -> u64 {
        self.tenure.load(Ordering::SeqCst)
    }

    /// Returns whether runs can start in any shard.
    fn has_any(&self) -> bool {
        let shards = self.shards();
        shards
            .iter()
            .any(|shard| shard.ownership == ShardOwnership::Held)
    }

    /// Starts a new tenure, so that the host checks the claims of all Configurators again.
    fn renew_tenure(&self) {
        let shards = self.shards();
        self.tenure.fetch_add(1, Ordering::SeqCst);
        drop(shards);
        self.changed.send_replace(());
    }

    /// Returns a permit to write the data of this uid. Returns `None` without sharding, where a permit is unnecessary.
    ///
    /// # Errors
    /// Fails if the uid belongs to another host.
    pub(crate) fn permit(
        shards: Option<&Arc<Self>>,
        uid: &str,
    ) -> Result<Option<Permit>, ShardNotHeld> {
        RequiredShards::permit(shards.map(|shards| shards.required_for([uid])))
    }

    fn ring_options(&self) -> RingOptions {
        RingOptions {
            host: self.identity.clone(),
            shards: self.sharding.shards,
            lease: self.sharding.lease,
            request_timeout: self.sharding.max_request_timeout(),
        }
    }

    fn shards(&self) -> MutexGuard<'_, Vec<Shard>> {
        self.shards.lock()
    }

    fn change(&self, number: u16, change: impl FnOnce(&mut Shard)) {
        if let Some(shard) = self.shards().get_mut(usize::from(number)) {
            change(shard);
        }
    }

    /// Records that the renewal sent at this time succeeded.
    fn record_renewal(&self, number: u16, sent: (Instant, Timestamp)) {
        self.change(number, |shard| shard.renewed = sent);
        self.renewed.send_replace(());
    }

    /// Awaits `read`, and then a renewal of the shard's Lease that the host sends later. The renewal proves that the host held the Lease
    /// when the read ended.
    async fn read_while_held<T, E>(
        &self,
        number: u16,
        read: impl Future<Output = Result<T, E>>,
    ) -> Result<T, E> {
        let value = read.await?;
        let read_at = Instant::now();
        let mut renewed = self.renewed.subscribe();
        let is_renewed = || {
            let shards = self.shards();
            let shard = shards.get(usize::from(number));
            shard.is_some_and(|shard| shard.renewed.0 > read_at)
        };
        while !is_renewed() {
            // The sender lives as long as `self`.
            let _ = renewed.changed().await;
        }
        Ok(value)
    }

    /// Marks the shard as held, so that runs may start.
    fn acquire(&self, number: u16, fence: Fence) {
        self.gains.fetch_add(1, Ordering::SeqCst);
        let mut shards = self.shards();
        // A draining shard does not count, because the host may already have released it, and a host may have claimed its Lease again.
        let is_live = |shard: &Shard| {
            shard.ownership == ShardOwnership::Held && !self.remaining_lease(shard).is_zero()
        };
        if !shards.iter().any(is_live) {
            self.tenure.fetch_add(1, Ordering::SeqCst);
        }
        if let Some(shard) = shards.get_mut(usize::from(number)) {
            shard.ownership = ShardOwnership::Held;
            shard.fence = fence;
            shard.lost = CancellationToken::new();
        }
        drop(shards);
        self.changed.send_replace(());
    }

    /// Marks the shard as draining, so that no new runs start.
    fn drain(&self, number: u16) {
        self.change(number, |shard| {
            if shard.ownership == ShardOwnership::Held {
                shard.ownership = ShardOwnership::Draining;
            }
        });
        self.changed.send_replace(());
        self.quiet.notify_one();
    }

    /// Marks the shard as lost, and aborts its work in progress.
    fn mark_lost(&self, number: u16) {
        self.change(number, |shard| {
            shard.ownership = ShardOwnership::Elsewhere;
            shard.lost.cancel();
        });
        self.changed.send_replace(());
        self.quiet.notify_one();
    }

    /// Returns whether the shard has no work in progress and cannot start any.
    fn is_quiet(&self, number: u16) -> bool {
        let shards = self.shards();
        shards
            .get(usize::from(number))
            .is_none_or(|shard| shard.ownership != ShardOwnership::Held && shard.in_flight == 0)
    }

    /// Returns the time left on the shard's lease.
    fn remaining_lease(&self, shard: &Shard) -> Duration {
        let (instant, time) = shard.renewed;
        let elapsed = instant.elapsed().max(self.clock.now().since(time));
        self.sharding.lease.saturating_sub(elapsed)
    }
}

/// Waits until this host gains or loses a shard, or a host joins or leaves. Stays pending without sharding.
pub(crate) async fn changed(changes: Option<&mut watch::Receiver<()>>) {
    if let Some(changes) = changes
        && changes.changed().await.is_ok()
    {
        return;
    }
    std::future::pending().await
}

#[cfg(test)]
mod tests {
    use configurator_tasks::clock::SystemClock;
    use futures::FutureExt as _;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_renewal_sent_during_a_read_does_not_confirm_the_read() {
        let shards = Shards::new(Sharding::new("default", "a"), Arc::new(SystemClock), 0).unwrap();
        let renew = async || {
            tokio::time::advance(Duration::from_secs(1)).await;
            shards.record_renewal(0, (Instant::now(), shards.clock.now()));
        };
        let (respond, response) = tokio::sync::oneshot::channel();
        let mut read = std::pin::pin!(shards.read_while_held(0, response));
        assert_eq!(read.as_mut().now_or_never(), None);
        renew().await;
        respond.send("fence").unwrap();
        assert_eq!(read.as_mut().now_or_never(), None);
        renew().await;
        assert_eq!(read.await, Ok("fence"));
    }

    #[test]
    fn invalid_settings_are_refused() {
        let valid = Sharding::new("configurator", "pod-7");
        assert_eq!(valid.check(), Ok(()));
        type Change = fn(&mut Sharding);
        let changes: [(Change, &str); 5] = [
            (
                |it| it.shards = 0,
                "the number of shards must be from 1 to 256, not 0",
            ),
            (
                |it| it.shards = 257,
                "the number of shards must be from 1 to 256, not 257",
            ),
            (
                |it| it.lease = Duration::from_millis(2500),
                "the lease duration must be a whole number of seconds and at least 2s, not 2.5s",
            ),
            (
                |it| it.host = "Pod_7".into(),
                "the host \"Pod_7\" must have at most 63 lower-case letters, digits and dashes, with no dash at either end",
            ),
            (
                |it| it.namespace.clear(),
                "the namespace \"\" must have at most 63 lower-case letters, digits and dashes, with no dash at either end",
            ),
        ];
        for (change, expected) in changes {
            let mut sharding = valid.clone();
            change(&mut sharding);
            assert_eq!(sharding.check().unwrap_err().to_string(), expected);
        }
    }
}
