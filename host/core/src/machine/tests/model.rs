//! Compares the engine with a simple, slow specification. The specification stores leaves by path and recomputes everything else on demand.

mod comparison;
mod generator;
mod spec;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use serde_json::json;

use super::*;
use crate::document::Document;
use crate::handler::{Cause, Signal};
use crate::machine::memento::Memento;
use crate::machine::phase::{ErrorCode, Remedy};
use crate::machine::state::ObservedVersion;
use crate::request::ObjectKey;

use self::comparison::{Comparison, difference};
use self::generator::Bytes;

/// The number of machines and event histories to compare.
const CASES: u32 = 100_000;
/// The fixed random seed. Each half of the cases uses a different last byte.
const SEED: &[u8; 32] = b"phases, trees, flows and orders.";

/// The specification's name for the approval signal, which carries data.
const APPROVAL: &str = "approval";

#[derive(Debug, Clone)]
enum Ending {
    Done(Option<String>),
    Again(u64),
    Wait(Option<u64>, Option<String>, bool),
    Failed {
        is_fatal: bool,
        is_unknown: bool,
        code: Option<&'static str>,
    },
}

impl Ending {
    fn to_end(&self) -> EntryResult {
        match self {
            Self::Done(next) => EntryResult::Output(Box::new(LeafOutput {
                next: next.clone(),
                ..LeafOutput::default()
            })),
            Self::Again(after) => again(*after),
            Self::Wait(after, signal, is_for_object) => ended_with(Outcome::Wait(Wake {
                after: after.map(Duration::from_secs),
                signals: signal.iter().cloned().collect(),
                objects: is_for_object.then(object).into_iter().collect(),
            })),
            Self::Failed {
                is_fatal,
                is_unknown,
                code,
            } => EntryResult::Failed(LeafFailure {
                error: NodeError {
                    message: "no".into(),
                    code: code.map(str::to_owned),
                },
                is_fatal: *is_fatal,
                is_unknown: *is_unknown,
                retry_after: None,
            }),
        }
    }
}

fn object() -> ObjectKey {
    ObjectKey {
        group: String::new(),
        version: "v1".into(),
        plural: "pods".into(),
        namespace: "shop".into(),
        name: "web".into(),
    }
}

#[test]
fn the_engine_follows_the_specification() {
    std::thread::scope(|scope| {
        for half in *b"01" {
            scope.spawn(move || compare(half));
        }
    });
}

fn seed() -> [u8; 32] {
    let mut seed = *SEED;
    seed[..8].copy_from_slice(&configurator_tiers::seed().to_le_bytes());
    seed
}

fn compare(half: u8) {
    let config = Config {
        cases: configurator_tiers::cases(5_000, CASES) / 2,
        failure_persistence: None,
        ..Config::default()
    };
    let mut seed = seed();
    seed[31] = half;
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed);
    let shape = prop::collection::vec(any::<u8>(), 0..80);
    let events = prop::collection::vec(any::<[u8; 3]>(), 0..40);
    TestRunner::new_with_rng(config, rng)
        .run(&(shape, events), |(shape, events)| {
            let mut comparison = Comparison::new(Bytes(&shape).machine());
            comparison.apply_event([15, 0, 0]);
            for event in events {
                comparison.apply_event(event);
                let (engine, expected) = comparison.observe();
                prop_assert!(
                    engine == expected,
                    "after {event:?} of\n{}{}",
                    comparison.shape(),
                    difference(&engine, &expected)
                );
            }
            Ok(())
        })
        .unwrap();
}

/// A declaration may change while objects are in progress.
#[test]
fn a_state_from_another_declaration_stays_valid() {
    let config = Config {
        cases: configurator_tiers::cases(5_000, CASES) / 10,
        failure_persistence: None,
        ..Config::default()
    };
    let rng = TestRng::from_seed(RngAlgorithm::ChaCha, &seed());
    let shape = || prop::collection::vec(any::<u8>(), 0..80);
    let events = || prop::collection::vec(any::<[u8; 3]>(), 0..40);
    TestRunner::new_with_rng(config, rng)
        .run(
            &(shape(), events(), shape(), events()),
            |(before, events, after, later)| {
                let mut comparison = Comparison::new(Bytes(&before).machine());
                for event in events {
                    comparison.apply_event(event);
                }
                let Comparison { mut harness, .. } = comparison;
                harness.machine = Bytes(&after).machine();
                harness.crash();
                for [kind, target, variant] in later {
                    let path = harness.running.keys().nth(usize::from(target) % 4).cloned();
                    match (kind % 4, path) {
                        (0 | 1, Some(path)) if variant % 3 == 0 => harness.fail(&path),
                        (0 | 1, Some(path)) => harness.done(&path),
                        (2, _) => harness.advance(u64::from(variant)),
                        _ => harness.change(),
                    }
                }
                let (memento, _) = Memento::of(&harness.machine, &harness.state).unwrap();
                let restored = memento.into_state();
                prop_assert_eq!(restored.unwrap(), harness.state);
                Ok(())
            },
        )
        .unwrap();
}
