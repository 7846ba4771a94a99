//! Checks random sets, responses, third-party changes and crashes against a simple, slow specification. The specification follows
//! dependencies one by one and inspects the server directly, whereas the engine uses orders, waves and observations.

mod specification;

use super::server::{Object, Server, entry, key, name_of};
use crate::backoff::mix;
use crate::graph::Graph;
use crate::graph::deletion::{DeletionInput, DeletionState, TerminationPolicy, delete};
use crate::graph::entry::{Entry, OnDelete, OnExisting, OnImmutable, Orders};
use crate::graph::member::MemberKey;
use crate::graph::observation::{Health, MemberOwner, Rejection, RejectionKind};
use crate::graph::plan::{Action, Pruning};

/// The number of histories per test run.
const HISTORIES: u64 = 50_000;
const SEED: u64 = 0x0b7e_c75e_75a2_d0a5;
const MAX_ENTRIES: u64 = 60;

struct Rng(u64);

impl Rng {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_add(1);
        mix(self.0) % limit.max(1)
    }

    /// Returns true with a probability of 1 in `times`.
    fn once_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }

    fn index(&mut self, length: usize) -> usize {
        usize::try_from(self.below(length as u64)).unwrap()
    }
}

struct History {
    rng: Rng,
    server: Server,
    /// The sets so far, the newest last.
    versions: Vec<Version>,
    graph: Graph,
    in_flight: Vec<Action>,
    is_deleting: bool,
    /// True if third parties also change objects.
    has_third_parties: bool,
    /// The members whose health fails after a write.
    failing: Vec<MemberKey>,
}

/// A set that a handler returned.
#[derive(Clone, Default)]
struct Version {
    entries: Vec<Entry>,
    orders: Orders,
}

impl Version {
    /// Returns whether one entry directly precedes another. The order decides if it names both entries.
    /// Otherwise their dependencies decide.
    fn is_before(
        &self,
        order: &[Vec<String>],
        first: &Entry,
        second: &Entry,
        by_default: bool,
    ) -> bool {
        let position = |entry: &Entry| order.iter().position(|group| group.contains(&entry.name));
        match (position(first), position(second)) {
            (Some(first), Some(second)) => first + 1 == second,
            _ => by_default,
        }
    }

    fn is_created_before(&self, first: &Entry, second: &Entry) -> bool {
        let by_default = second.depends_on.contains(&first.name);
        self.is_before(&self.orders.provision, first, second, by_default)
    }

    fn is_updated_before(&self, first: &Entry, second: &Entry) -> bool {
        let by_default = second.depends_on.contains(&first.name);
        self.is_before(&self.orders.update, first, second, by_default)
    }

    /// Returns whether one entry precedes another in the deletion order, directly or transitively.
    fn is_deleted_before(&self, first: &Entry, second: &Entry) -> bool {
        self.entries.iter().any(|next| {
            let by_default = first.depends_on.contains(&next.name);
            self.is_before(&self.orders.terminate, first, next, by_default)
                && (next.name == second.name || self.is_deleted_before(next, second))
        })
    }
}

/// Returns the latest version that describes a member, and the member's entry in it.
fn latest_entry<'a>(versions: &'a [Version], key: &MemberKey) -> Option<(usize, &'a Entry)> {
    let mut versions = versions.iter().enumerate().rev();
    versions.find_map(|(number, version)| {
        let entry = version.entries.iter().find(|entry| entry.key == *key)?;
        Some((number, entry))
    })
}

impl History {
    fn new(seed: u64) -> Self {
        let mut rng = Rng(mix(seed));
        let has_third_parties = rng.once_in(3);
        let mut history = Self {
            rng,
            server: Server {
                pruning: Pruning::Confirmed,
                version: 0,
                ..Server::default()
            },
            versions: Vec::new(),
            graph: Graph::new(Vec::new(), &Orders::default()).unwrap(),
            in_flight: Vec::new(),
            is_deleting: false,
            has_third_parties,
            failing: Vec::new(),
        };
        history.server.parallel = 1 + history.rng.index(8);
        history
    }

    /// Replaces the set with a new random subset of the same members.
    fn replace_set(&mut self, size: u64) {
        // The member numbers in dependency order, which differs in each version.
        let salt = self.rng.below(u64::MAX);
        let mut numbers: Vec<u64> = (0..size).collect();
        numbers.sort_by_key(|number| mix(number ^ salt));
        numbers.retain(|_| !self.rng.once_in(4));
        let mut entries: Vec<Entry> = Vec::new();
        for number in numbers {
            let mut entry = entry(&number.to_string());
            for _ in 0..self.rng.below(4) {
                if !entries.is_empty() {
                    let random = self.rng.index(entries.len());
                    entry.depends_on.push(entries[random].name.clone());
                }
            }
            entry.on_existing = match self.rng.below(6) {
                0 => OnExisting::Adopt,
                1 => OnExisting::CreateOnly,
                _ => OnExisting::Refuse,
            };
            if self.rng.once_in(2) {
                entry.on_immutable = OnImmutable::Recreate;
            }
            entry.on_delete = match self.rng.below(6) {
                0 => OnDelete::Retain,
                1 => OnDelete::OnlyUnderWipeOut,
                _ => OnDelete::WithOwner,
            };
            let content = 1 + self.rng.below(2);
            self.server.contents.insert(entry.key.clone(), content);
            entries.push(entry);
        }
        let random = self.rng.below(u64::MAX);
        entries.sort_by_key(|entry| mix(entry.name.parse::<u64>().unwrap() ^ random));
        let orders = Orders {
            provision: self.order(&entries),
            update: self.order(&entries),
            terminate: self.order(&entries),
        };
        // An order may contradict the dependencies of entries outside it.
        let (graph, orders) = match Graph::new(entries.clone(), &orders) {
            Ok(graph) => (graph, orders),
            Err(_) => {
                let empty = Orders::default();
                (Graph::new(entries.clone(), &empty).unwrap(), empty)
            }
        };
        self.graph = graph;
        self.versions.push(Version { entries, orders });
        self.server.version += 1;
        self.server.observe_all();
        for observation in self.server.observations.values_mut() {
            observation.rejection = None;
        }
        // A host records the new set before it acts on it.
        self.update_inventory();
    }

    /// Puts a random selection of the entries into groups, or returns an empty order.
    fn order(&mut self, entries: &[Entry]) -> Vec<Vec<String>> {
        if !self.rng.once_in(3) {
            return Vec::new();
        }
        let mut groups = vec![Vec::new(); 1 + self.rng.index(4)];
        for entry in entries {
            if self.rng.once_in(2) {
                let group = self.rng.index(groups.len());
                groups[group].push(entry.name.clone());
            }
        }
        groups.retain(|group| !group.is_empty());
        groups
    }

    fn plan(&self) -> Vec<Action> {
        if self.is_deleting {
            self.deletion().0
        } else {
            self.server.plan(&self.graph).actions
        }
    }

    fn deletion(&self) -> (Vec<Action>, DeletionState) {
        let deletion = delete(&DeletionInput {
            members: &self.server.members(),
            policy: self.server.policy,
            is_prepared: true,
            parallel: self.server.parallel,
            now: self.server.now,
        });
        (deletion.actions, deletion.state)
    }

    /// Executes the planned inventory writes. If the plan has no inventory writes, it is still current, and this method returns it.
    fn update_inventory(&mut self) -> Option<Vec<Action>> {
        let actions = self.plan();
        if !actions.iter().any(Action::is_inventory_write) {
            return Some(actions);
        }
        for action in actions.into_iter().filter(Action::is_inventory_write) {
            self.server.execute(&action, self.graph.entries());
        }
        None
    }

    fn key_of(&self, action: &Action) -> MemberKey {
        match action {
            Action::Apply { entry, .. } => self.graph.entries()[*entry].key.clone(),
            Action::Observe(key)
            | Action::Record(key, _)
            | Action::Confirm(key, _)
            | Action::Remove(key, _)
            | Action::Forget(key)
            | Action::Mark(key, _)
            | Action::Delete(key, _)
            | Action::Release(key, _) => key.clone(),
        }
    }

    /// Executes one random event.
    fn step(&mut self) {
        match self.rng.below(10) {
            0..=4 => {
                let mut actions = self.update_inventory().unwrap_or_else(|| self.plan());
                actions.retain(|action| !action.is_inventory_write());
                for action in actions {
                    if self.rng.once_in(6) {
                        continue;
                    }
                    let key = self.key_of(&action);
                    let observation = self.server.observations.entry(key).or_default();
                    assert!(
                        !observation.is_busy,
                        "{action:?} while another action is in flight"
                    );
                    observation.is_busy = true;
                    self.in_flight.push(action);
                }
                assert!(self.in_flight.len() <= self.server.parallel);
            }
            5..=7 => self.complete_one(),
            8 => self.become_ready(),
            _ if self.rng.once_in(8) => self.crash(),
            _ if self.has_third_parties => self.change_externally(),
            _ => self.server.wait(1),
        }
    }

    fn complete_one(&mut self) {
        if self.in_flight.is_empty() {
            return;
        }
        let index = self.rng.index(self.in_flight.len());
        let action = self.in_flight.swap_remove(index);
        self.complete(&action);
    }

    fn complete(&mut self, action: &Action) {
        let key = self.key_of(action);
        let is_rejected = self.rng.once_in(10) && !matches!(action, Action::Observe(_));
        if is_rejected && !self.server.rejections.contains_key(&key) {
            let retry_at = self.server.now.after(std::time::Duration::from_secs(1));
            let rejection = Rejection {
                kind: RejectionKind::RetryAt(retry_at),
                message: "try again".to_owned(),
            };
            self.server.rejections.insert(key.clone(), rejection);
            self.server.execute(action, self.graph.entries());
            self.server.rejections.remove(&key);
            return;
        }
        self.check(action, &key);
        if self.failing.contains(&key) {
            self.server
                .healths
                .insert(key.clone(), Health::Failed("crashes".to_owned()));
        } else if self.rng.once_in(2) {
            self.server
                .healths
                .insert(key.clone(), Health::Waiting("starts".to_owned()));
        } else {
            self.server.healths.remove(&key);
        }
        self.server.execute(action, self.graph.entries());
    }

    fn become_ready(&mut self) {
        let waiting = |object: &&mut Object| matches!(object.health, Health::Waiting(_));
        let mut waiting: Vec<&mut Object> =
            self.server.objects.values_mut().filter(waiting).collect();
        if !waiting.is_empty() {
            let index = self.rng.index(waiting.len());
            waiting[index].health = Health::Ready;
            self.server.observe_all();
        }
    }

    /// Stops the host and starts another. Randomly executes or drops each action in flight.
    fn crash(&mut self) {
        for action in std::mem::take(&mut self.in_flight) {
            if self.rng.once_in(2) {
                self.complete(&action);
            }
        }
        self.server.restart();
    }

    /// Simulates a third party that deletes an object, removes its labels, or creates an object. The host observes the change now or later.
    fn change_externally(&mut self) {
        let key = key(&self.rng.below(MAX_ENTRIES).to_string());
        match (self.rng.below(3), self.server.objects.get_mut(&key)) {
            (0, Some(_)) => {
                self.server.objects.remove(&key);
            }
            (1, Some(object)) => object.owner = MemberOwner::Unowned,
            (2, None) if self.rng.once_in(4) => {
                self.server.add(name_of(&key), MemberOwner::Unowned);
            }
            _ => {}
        }
        if self.rng.once_in(2) {
            self.server.observe(&key);
        }
    }

    /// Runs without further faults until the state converges.
    fn settle(&mut self) {
        self.server.restart();
        self.in_flight.clear();
        // This limit is far above the number of plans that any set needs.
        for _ in 0..10_000 {
            let actions = self.plan();
            for action in &actions {
                if !action.is_inventory_write() {
                    let key = self.key_of(action);
                    self.check(action, &key);
                }
                self.server.execute(action, self.graph.entries());
            }
            if !actions.is_empty() {
                continue;
            }
            let mut is_waiting = false;
            for object in self.server.objects.values_mut() {
                if matches!(object.health, Health::Waiting(_)) {
                    object.health = Health::Ready;
                    is_waiting = true;
                }
            }
            self.server.observe_all();
            if !is_waiting {
                return;
            }
        }
        panic!("the set never converges: {:?}", self.plan());
    }
}

fn run(seed: u64) {
    let mut history = History::new(seed);
    // Most histories are small, so that many can run.
    let size = 1 + match history.rng.below(10) {
        0 => history.rng.below(MAX_ENTRIES),
        _ => history.rng.below(8),
    };
    for number in 0..size {
        let key = key(&number.to_string());
        match history.rng.below(20) {
            0 => history
                .server
                .add(&number.to_string(), MemberOwner::Unowned),
            1 => history.failing.push(key),
            2 => {
                history.server.immutable.insert(key);
            }
            3 if history.rng.once_in(4) => {
                let rejection = Rejection {
                    kind: RejectionKind::Permanent,
                    message: "no".to_owned(),
                };
                history.server.rejections.insert(key, rejection);
            }
            _ => {}
        }
    }
    for _ in 0..=history.rng.below(3) {
        history.replace_set(size);
        for _ in 0..history.rng.below(20 + 4 * size) {
            history.step();
        }
        while !history.in_flight.is_empty() {
            history.complete_one();
        }
    }
    history.settle();
    history.check_converged();
    if history.rng.once_in(2) {
        let before = history.server.objects.clone();
        history.is_deleting = true;
        history.server.rejections.clear();
        if history.rng.once_in(3) {
            history.server.policy = TerminationPolicy::WipeOut;
        }
        for _ in 0..history.rng.below(10 + 2 * size) {
            history.step();
        }
        history.settle();
        history.check_deleted(&before);
    }
}

#[test]
fn random_histories_meet_the_specification() {
    let threads = std::thread::available_parallelism().map_or(1, usize::from) as u64;
    std::thread::scope(|scope| {
        for thread in 0..threads {
            scope.spawn(move || {
                for number in (thread..configurator_tiers::cases(2_500, HISTORIES))
                    .step_by(usize::try_from(threads).unwrap())
                {
                    let seed = SEED ^ (configurator_tiers::seed() + number);
                    if let Err(failure) = std::panic::catch_unwind(|| run(seed)) {
                        eprintln!("the history of seed {seed:#x} failed");
                        std::panic::resume_unwind(failure);
                    }
                }
            });
        }
    });
}
