use std::collections::VecDeque;

use expect_test::{Expect, expect};
use proptest::prelude::*;

use super::*;
use crate::backoff::mix;

const LEASE: Duration = Duration::from_secs(10);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

fn at(millis: u64) -> Timestamp {
    Timestamp::from_millis(i64::try_from(millis).unwrap())
}

#[test]
fn shards_are_spread_evenly_and_few_move() {
    let assignment = |members: &[&'static str]| assign(&members.iter().copied().collect(), 64);
    assert!(assignment(&[]).is_empty());
    let three = assignment(&["a", "b", "c"]);
    let four = assignment(&["a", "b", "c", "d"]);
    let loads = |spread: &[&str]| {
        let mut loads: BTreeMap<String, usize> = BTreeMap::new();
        for member in spread {
            *loads.entry((*member).to_owned()).or_default() += 1;
        }
        loads.into_values().collect::<Vec<_>>()
    };
    assert_eq!(loads(&four), [16, 16, 16, 16]);
    let moved = three
        .iter()
        .zip(&four)
        .filter(|(before, after)| before != after);
    // At least 16 shards must move. A random reassignment would move about 48.
    assert!(moved.count() <= 24);
}

#[test]
fn objects_are_spread_evenly_over_shards() {
    let mut loads = [0_u32; 16];
    for number in 0..16_000 {
        loads[usize::from(shard_of(&format!("uid-{number}"), 16))] += 1;
    }
    assert!(
        loads.iter().all(|load| (850..1150).contains(load)),
        "{loads:?}"
    );
    assert_eq!(shard_of("anything", 1), 0);
    assert_eq!(shard_of("anything", 0), 0);
}

#[test]
fn a_claim_that_returns_an_old_version_is_retried_after_a_tick() {
    let mut ring = Ring::new(RingOptions {
        host: "b".to_owned(),
        shards: 1,
        lease: LEASE,
        request_timeout: REQUEST_TIMEOUT,
    });
    let held_by = |host: &str, version: &str| Lease {
        holder: Some(host.to_owned()),
        version: version.to_owned(),
        duration: LEASE,
        transitions: 0,
    };
    let (host_lease, shard) = (LeaseId::Host("b".to_owned()), LeaseId::Shard(0));
    let marker = ring.query_marker();
    ring.listed(vec![(shard.clone(), held_by("a", "12"))], marker, at(0));
    let expired = at(0).after(LEASE + REQUEST_TIMEOUT);
    ring.act(expired);
    ring.on_written(&host_lease, Some(held_by("b", "13")), expired, expired);
    let claims = |ring: &mut Ring, now: Timestamp| {
        let actions = ring.act(now).into_iter();
        let is_claim = |action: &RingAction| {
            matches!(
                action,
                RingAction::Claim {
                    lease: LeaseId::Shard(0),
                    ..
                }
            )
        };
        actions.filter(is_claim).count()
    };
    assert_eq!(claims(&mut ring, expired), 1);
    ring.on_written(&shard, Some(held_by("b", "12")), expired, expired);
    assert_eq!(claims(&mut ring, expired), 0);
    let later = expired.after(ring.tick());
    assert_eq!(claims(&mut ring, later), 1);
}

/// A fake API server that stores the leases of all hosts.
#[derive(Default, Clone)]
struct Server {
    leases: BTreeMap<LeaseId, Lease>,
    version: u64,
}

struct Host {
    name: String,
    ring: Ring,
    /// The responses and events in flight.
    inbox: VecDeque<(u64, Message)>,
    /// The time until which the host is frozen. It keeps its state in the meantime.
    paused_until: u64,
    /// The shards that the host has started and not yet stopped.
    started: BTreeSet<u16>,
    /// The shards in which another host may still act. Each entry holds the time until which that host may act, and a flag. The flag is
    /// true if the ring asked this host to stop the shard in the meantime.
    unsettled: BTreeMap<u16, (u64, bool)>,
}

#[derive(Clone)]
enum Message {
    Changed(LeaseId, Option<Lease>),
    Wrote(LeaseId, Option<Lease>, u64),
    Found(LeaseId, Option<Lease>, QueryMarker),
    Listed(Vec<(LeaseId, Lease)>, QueryMarker),
    Failed(LeaseId),
}

struct World {
    server: Server,
    /// The last host to start each shard, with the number of holder changes of the Lease. A restore does not affect this record.
    fences: BTreeMap<u16, (String, u32)>,
    hosts: Vec<Host>,
    now: u64,
    seed: u64,
    /// The percentage of writes that the server does not execute. The same percentage of writes lose their response.
    loss_percent: u64,
    text: String,
}

impl World {
    fn new(names: &[&str], shards: u16, loss_percent: u64, seed: u64) -> Self {
        let mut world = Self {
            server: Server::default(),
            fences: BTreeMap::new(),
            hosts: Vec::new(),
            now: 0,
            seed,
            loss_percent,
            text: String::new(),
        };
        for name in names {
            world.join(name, shards);
        }
        world
    }

    fn join(&mut self, name: &str, shards: u16) {
        let mut ring = Ring::new(RingOptions {
            host: name.to_owned(),
            shards,
            lease: LEASE,
            request_timeout: REQUEST_TIMEOUT,
        });
        let all = self.server.leases.iter();
        let all = all.map(|(id, lease)| (id.clone(), lease.clone())).collect();
        let marker = ring.query_marker();
        ring.listed(all, marker, at(self.now));
        self.hosts.push(Host {
            name: name.to_owned(),
            ring,
            inbox: VecDeque::new(),
            paused_until: 0,
            started: BTreeSet::new(),
            unsettled: BTreeMap::new(),
        });
    }

    /// Restores the server from a backup. Messages in flight are lost, and every host lists again.
    fn restore(&mut self, backup: Server) {
        self.server = backup;
        for index in 0..self.hosts.len() {
            let inbox = std::mem::take(&mut self.hosts[index].inbox);
            for (_, message) in inbox {
                if let Message::Wrote(id, ..) | Message::Failed(id) = message {
                    self.send(index, 0, Message::Failed(id));
                }
            }
            let marker = self.hosts[index].ring.query_marker();
            let all = self.server.leases.clone().into_iter().collect();
            let delay = self.random_below(300);
            self.send(index, delay, Message::Listed(all, marker));
        }
    }

    /// Freezes a random host, and advances the clock by some seconds. The host stays frozen for up to 40 more seconds.
    fn advance_and_freeze(&mut self) {
        let until = self.now + 2_000 + self.random_below(20_000);
        let host = usize::try_from(self.random_below(3)).unwrap();
        let length = self.random_below(40_000);
        if let Some(host) = self.hosts.get_mut(host) {
            host.paused_until = until + length;
        }
        self.run_until(until);
    }

    /// Runs two minutes without faults. Returns the holders of eight shards.
    fn final_holders(&mut self) -> Vec<&str> {
        self.loss_percent = 0;
        self.run_until(self.now + 120_000);
        self.holders(8)
    }

    fn random_below(&mut self, limit: u64) -> u64 {
        self.seed = mix(self.seed);
        self.seed % limit
    }

    fn step(&mut self, millis: u64) {
        self.now += millis;
        let now = self.now;
        for index in 0..self.hosts.len() {
            if self.hosts[index].paused_until > now {
                continue;
            }
            while let Some((due, _)) = self.hosts[index].inbox.front()
                && *due <= now
            {
                let (_, message) = self.hosts[index].inbox.pop_front().unwrap();
                let ring = &mut self.hosts[index].ring;
                match message {
                    Message::Changed(id, Some(lease)) => ring.observe(id, lease, at(now)),
                    Message::Changed(id, None) => ring.gone(&id),
                    Message::Wrote(id, lease, sent) => {
                        ring.on_written(&id, lease, at(sent), at(now))
                    }
                    Message::Found(id, Some(lease), marker) => {
                        ring.on_read(id, lease, marker, at(now));
                    }
                    Message::Found(id, None, _) => ring.gone(&id),
                    Message::Listed(all, marker) => ring.listed(all, marker, at(now)),
                    Message::Failed(id) => ring.on_write_failed(&id, at(now)),
                }
            }
            for action in self.hosts[index].ring.act(at(now)) {
                self.execute(index, action);
            }
            let host = &mut self.hosts[index];
            let settled = host.unsettled.extract_if(.., |_, (until, _)| *until <= now);
            for (shard, (_, is_ending)) in settled {
                match is_ending {
                    true => host.ring.mark_idle(shard),
                    false => drop(host.started.insert(shard)),
                }
            }
        }
        self.hosts.retain(|host| !host.ring.has_left(at(now)));
        self.check();
    }

    fn execute(&mut self, index: usize, action: RingAction) {
        let now = self.now;
        let name = self.hosts[index].name.clone();
        let mut has_changed = false;
        let (id, expected, lease) = match action {
            RingAction::Start { shard, transitions } => {
                self.text += &format!("{now} {name} begins {shard}\n");
                let fence = self.fences.insert(shard, (name.clone(), transitions));
                let is_behind =
                    fence.is_some_and(|(holder, term)| holder != name && term >= transitions);
                let host = &mut self.hosts[index];
                if is_behind {
                    let span = u64::try_from((LEASE + REQUEST_TIMEOUT).as_millis()).unwrap();
                    host.unsettled.insert(shard, (now + span, false));
                } else {
                    host.started.insert(shard);
                }
                return;
            }
            RingAction::Drain(shard) | RingAction::Lose(shard) => {
                self.text += &format!("{now} {name} ends {shard}\n");
                let host = &mut self.hosts[index];
                host.started.remove(&shard);
                match host.unsettled.get_mut(&shard) {
                    Some((_, is_ending)) => *is_ending = true,
                    None => host.ring.mark_idle(shard),
                }
                return;
            }
            RingAction::Claim {
                lease,
                seen,
                transitions,
            } => {
                let is_takeover = matches!(lease, LeaseId::Shard(shard) if self.hosts[index].ring.expires_at(shard).is_none());
                has_changed = is_takeover && self.server.leases.get(&lease) != seen.as_ref();
                let claimed = Lease {
                    holder: Some(name),
                    version: String::new(),
                    duration: LEASE,
                    transitions,
                };
                (lease, seen.map(|seen| seen.version), Some(claimed))
            }
            RingAction::Release { lease, version } => {
                let free = Lease {
                    holder: None,
                    version: String::new(),
                    duration: LEASE,
                    transitions: self
                        .server
                        .leases
                        .get(&lease)
                        .map_or(0, |lease| lease.transitions),
                };
                (lease, Some(version), Some(free))
            }
            RingAction::Remove { lease, version } => (lease, Some(version), None),
        };
        let roll = self.random_below(100);
        let is_executed = roll >= self.loss_percent;
        let has_response = roll < 100 - self.loss_percent;
        let stored_version = self
            .server
            .leases
            .get(&id)
            .map(|lease| lease.version.clone());
        let precondition_holds = stored_version == expected && !has_changed;
        let mut response = Message::Failed(id.clone());
        if is_executed && precondition_holds {
            self.server.version += 1;
            let lease = lease.map(|lease| Lease {
                version: self.server.version.to_string(),
                ..lease
            });
            match &lease {
                Some(lease) => drop(self.server.leases.insert(id.clone(), lease.clone())),
                None => drop(self.server.leases.remove(&id)),
            }
            for other in 0..self.hosts.len() {
                let delay = self.random_below(800);
                self.send(other, delay, Message::Changed(id.clone(), lease.clone()));
            }
            if has_response {
                response = Message::Wrote(id, lease, now);
            }
        } else if is_executed {
            let found = self.server.leases.get(&id).cloned();
            let marker = self.hosts[index].ring.query_marker();
            let delay = self.random_below(300);
            self.send(index, delay, Message::Found(id, found, marker));
        }
        let delay = self.random_below(300);
        self.send(index, delay, response);
    }

    /// Sends a message to a host. Messages to one host arrive in order.
    fn send(&mut self, host: usize, delay: u64, message: Message) {
        let inbox = &mut self.hosts[host].inbox;
        let last = inbox.back().map_or(0, |(due, _)| *due);
        inbox.push_back(((self.now + delay).max(last), message));
    }

    /// Asserts that no two hosts may act in the same shard.
    fn check(&self) {
        let mut entitled: BTreeMap<u16, &str> = BTreeMap::new();
        for host in &self.hosts {
            for shard in &host.started {
                let is_entitled = host
                    .ring
                    .expires_at(*shard)
                    .is_some_and(|ends| at(self.now) < ends);
                if is_entitled && let Some(other) = entitled.insert(*shard, &host.name) {
                    panic!(
                        "{}: {} and {other} both have shard {shard}\n{}",
                        self.now, host.name, self.text
                    );
                }
            }
        }
    }

    fn run_until(&mut self, millis: u64) -> &mut Self {
        while self.now < millis {
            self.step(100);
        }
        self
    }

    /// Returns the host that works in each shard.
    fn holders(&self, shards: u16) -> Vec<&str> {
        let owner = |shard: u16| {
            let found = self.hosts.iter().find(|host| {
                host.started.contains(&shard)
                    && host
                        .ring
                        .expires_at(shard)
                        .is_some_and(|ends| at(self.now) < ends)
            });
            found.map_or("", |host| host.name.as_str())
        };
        (0..shards).map(owner).collect()
    }
}

fn check(world: &World, expected: Expect) {
    expected.assert_eq(&world.text);
}

#[test]
fn a_second_host_gets_its_share_and_gives_it_back() {
    let mut world = World::new(&["one"], 4, 0, 1);
    world.run_until(3_000).join("two", 4);
    world.run_until(8_000);
    world.hosts[1].ring.leave();
    world.run_until(12_000);
    assert_eq!(world.hosts.len(), 1);
    check(
        &world,
        expect![[r#"
        900 one begins 0
        900 one begins 1
        1100 one begins 2
        1100 one begins 3
        3200 one ends 1
        3200 one ends 2
        4800 two begins 1
        4800 two begins 2
        8100 two ends 1
        8100 two ends 2
        9700 one begins 1
        9800 one begins 2
    "#]],
    );
}

#[test]
fn a_paused_host_loses_its_shards_before_another_host_starts_them() {
    let mut world = World::new(&["one", "two"], 2, 0, 1);
    world.run_until(5_000);
    world.text.clear();
    world.hosts[0].paused_until = 40_000;
    world.run_until(60_000);
    check(
        &world,
        expect![[r#"
        18700 two begins 0
        40000 one ends 0
        40200 two ends 0
        41500 one begins 0
    "#]],
    );
}

#[test]
fn a_lease_that_is_renewed_is_never_taken() {
    // The ring ignores the server's timestamps. It checks only whether the lease changes.
    let mut world = World::new(&["one"], 1, 0, 1);
    world.run_until(1_000).join("two", 1);
    world.run_until(120_000);
    let started = world.text.matches("begins").count();
    let ended = world.text.matches("ends").count();
    assert!(started <= 2 && ended < started, "{}", world.text);
}

proptest! {
    #[test]
    fn shard_counts_differ_by_at_most_one(
        members in prop::collection::btree_set("[a-z]-[0-9a-f]{8}", 1..9), shards in 1_u16..40,
    ) {
        let members: BTreeSet<&str> = members.iter().map(String::as_str).collect();
        let spread = assign(&members, shards);
        prop_assert_eq!(spread.len(), usize::from(shards));
        let loads = members.iter().map(|member| spread.iter().filter(|owner| *owner == member).count());
        let (min_load, max_load) = (loads.clone().min().unwrap(), loads.max().unwrap());
        prop_assert!(max_load - min_load <= 1, "{:?}", spread);
    }
}

/// Three hosts.
const NAMES: [&str; 3] = ["a", "b", "c"];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn a_shard_never_has_two_holders_and_converges_to_its_assigned_host(seed: u64, loss_percent in 0_u64..30) {
        let mut world = World::new(&NAMES, 8, loss_percent, seed);
        for _ in 0..12 {
            world.advance_and_freeze();
        }
        prop_assert_eq!(world.final_holders(), assign(&NAMES.into(), 8));
    }
}

/// Creates two hosts, and restores their server from a backup that was taken when only one host existed.
fn world_after_restore(is_listed: bool) -> World {
    let mut world = World::new(&["one"], 4, 0, 1);
    world.run_until(3_000);
    let backup = world.server.clone();
    world.join("two", 4);
    world.run_until(60_000);
    world.text.clear();
    world.restore(backup);
    if !is_listed {
        // Only a read of the Lease reveals the restore.
        for host in &mut world.hosts {
            host.inbox
                .retain(|(_, message)| !matches!(message, Message::Listed(..)));
        }
    }
    world.run_until(150_000);
    world
}

#[test]
fn a_restored_server_is_authoritative() {
    let world = world_after_restore(true);
    let members: BTreeSet<&str> = ["one", "two"].into_iter().collect();
    assert_eq!(world.holders(4), assign(&members, 4), "{}", world.text);
}

#[test]
fn a_refused_renewal_shows_that_the_server_was_restored() {
    let mut world = world_after_restore(false);
    assert!(
        world.holders(4).iter().all(|owner| !owner.is_empty()),
        "{}",
        world.text
    );
    let rolled_back = world.hosts[0].ring.take_rolled_back();
    assert!(
        rolled_back.contains(&LeaseId::Host("one".into())),
        "{rolled_back:?}"
    );
}

#[test]
fn a_delayed_response_is_not_mistaken_for_a_restored_server() {
    let mut world = World::new(&["one"], 1, 0, 1);
    world.run_until(3_000);
    let ring = &mut world.hosts[0].ring;
    let id = LeaseId::Shard(0);
    let marker = ring.query_marker();
    let before = world.server.leases[&id].clone();
    let newer = Lease {
        version: "1000".into(),
        ..before.clone()
    };
    ring.observe(id.clone(), newer, at(3_000));
    ring.on_read(id.clone(), before.clone(), marker, at(3_000));
    ring.listed(vec![(id.clone(), before)], marker, at(3_000));
    assert_eq!(ring.take_rolled_back(), []);
    assert!(ring.expires_at(0).is_some());
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]
    #[test]
    fn a_shard_never_has_two_holders_even_if_the_server_is_restored(seed: u64, loss_percent in 0_u64..30) {
        check_restores(seed, loss_percent);
    }
}

#[test]
fn a_version_that_a_restored_server_reuses_does_not_hand_over_a_shard() {
    check_restores(9_435_460_573_682_396_139, 0);
}

#[test]
fn a_late_renewal_does_not_start_a_shard_whose_runs_are_still_ending() {
    check_restores(3656, 26);
}

fn check_restores(seed: u64, loss_percent: u64) {
    let mut world = World::new(&NAMES, 8, loss_percent, seed);
    let mut backups = Vec::new();
    for _ in 0..12 {
        backups.push(world.server.clone());
        world.advance_and_freeze();
        if world.random_below(3) == 0 {
            // Later backups belong to a history that no longer exists.
            let last_kept = world.random_below(u64::try_from(backups.len()).unwrap());
            backups.truncate(usize::try_from(last_kept).unwrap() + 1);
            let backup = backups.last().cloned().unwrap();
            world.restore(backup);
        }
    }
    assert_eq!(world.final_holders(), assign(&NAMES.into(), 8));
}
