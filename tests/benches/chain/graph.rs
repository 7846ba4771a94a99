//! Measures the time to plan large sets of objects.

use std::hint::black_box;
use std::time::{Duration, Instant};

use configurator_core::graph::Graph;
use configurator_core::graph::deletion::TerminationPolicy;
use configurator_core::graph::entry::{Entry, OnDelete, OnExisting, OnImmutable, Orders};
use configurator_core::graph::member::{Inventory, Member, MemberKey};
use configurator_core::graph::members::Members;
use configurator_core::graph::observation::{
    Health, MemberOwner, Observation, Observations, Presence, PresentMember,
};
use configurator_core::graph::plan::{PlanInput, Pruning, SetState, plan};
use configurator_core::time::Timestamp;

use crate::measure::median;
use crate::row;

const FEW: usize = 1_000;
const MANY: usize = 10_000;
/// The number of entries per layer. Each entry depends on the previous layer. The first layer has no dependencies, so it must be a small
/// part of the set. Sets of both sizes then average about three dependencies per entry.
const LAYER: usize = 10;
const DEPENDENCIES: usize = 3;
const ROUNDS: usize = 21;

/// Times the check and the plan of a set whose members are all ready.
pub fn measure(figures: &mut Vec<(String, f64)>) {
    // The sizes alternate, so both see the same state of the heap and the machine.
    let mut sets = [FEW, MANY].map(|size| Vec::from_iter((0..MANY / size).map(|_| set(size))));
    let mut times = [Vec::new(), Vec::new()];
    for _ in 0..ROUNDS {
        for (sets, times) in sets.iter_mut().zip(&mut times) {
            times.push(plan_ms(sets));
        }
    }
    let [few, many] = times.map(median);
    row(
        &format!("check and plan of a set of {MANY} objects that are ready"),
        &format!("{many:.1} ms at the median"),
    );
    row(
        &format!("the same for {FEW} objects"),
        &format!("{few:.2} ms"),
    );
    figures.push((format!("plan of {MANY} objects, ms"), many));
    figures.push((format!("plan of {MANY} objects to {FEW}"), many / few));
}

/// Plans each set once, and returns the mean time. The sets of each size have [`MANY`] entries together, so both sizes fit equally well
/// into the CPU caches.
fn plan_ms(sets: &mut [(Vec<Entry>, Members)]) -> f64 {
    let entries: Vec<Vec<Entry>> = sets.iter().map(|(entries, _)| entries.clone()).collect();
    let mut elapsed = Duration::ZERO;
    for (entries, (_, members)) in entries.into_iter().zip(&mut *sets) {
        let started_at = Instant::now();
        let graph = Graph::new(entries, &Orders::default()).unwrap();
        let input = PlanInput {
            graph: &graph,
            version: 1,
            policy: TerminationPolicy::Delete,
            parallel: 16,
            pruning: Pruning::Confirmed,
            now: Timestamp::default(),
        };
        let plan = plan(&input, members);
        elapsed += started_at.elapsed();
        assert_eq!(plan.state, SetState::Ready);
        black_box(plan);
    }
    elapsed.as_secs_f64() * 1e3 / sets.len() as f64
}

/// Returns the entries of a set, and its members, which are all ready.
fn set(size: usize) -> (Vec<Entry>, Members) {
    let entries: Vec<Entry> = (0..size).map(entry).collect();
    let graph = Graph::new(entries.clone(), &Orders::default()).unwrap();
    let mut inventory = Inventory::new();
    let mut observations = Observations::new();
    for (index, entry) in entries.iter().enumerate() {
        let (nonce, uid) = (format!("nonce {index}"), format!("uid {index}"));
        let present = PresentMember {
            uid: uid.clone(),
            owner: MemberOwner::ThisSet {
                nonce: nonce.clone(),
            },
            is_terminating: false,
            is_marked_for_pruning: false,
            differs: false,
            health: Health::Ready,
            unready_since: Timestamp::default(),
        };
        let observation = Observation {
            found: Presence::Present(Box::new(present)),
            ..Observation::default()
        };
        observations.insert(entry.key.clone(), observation);
        let member = Member {
            facts: graph.facts(index).unwrap(),
            removed_in: None,
            nonce,
            uid: Some(uid),
        };
        inventory.insert(entry.key.clone(), member);
    }
    (entries, Members::new(inventory, observations))
}

fn entry(index: usize) -> Entry {
    let name = |index: usize| format!("entry-{index}");
    let previous_layer = (index / LAYER).checked_sub(1).map(|layer| layer * LAYER);
    let depends_on = previous_layer.map_or_else(Vec::new, |start| {
        let steps = 0..DEPENDENCIES;
        let dependencies = steps.map(|step| start + (index * 7 + step * 31) % LAYER);
        dependencies.map(name).collect()
    });
    Entry {
        name: name(index),
        key: MemberKey::Kubernetes {
            group: "apps".to_owned(),
            kind: "Deployment".to_owned(),
            namespace: "shop".to_owned(),
            name: name(index),
        },
        depends_on,
        on_existing: OnExisting::Refuse,
        on_immutable: OnImmutable::Fail,
        on_delete: OnDelete::WithOwner,
        timeout: None,
        provides: None,
    }
}
