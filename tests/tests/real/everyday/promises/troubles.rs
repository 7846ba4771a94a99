//! Lasting situations in which the first Site cannot come to rest, and what the host must make of each.

use std::sync::atomic::Ordering::Relaxed;

use anyhow::Result;
use serde_json::Value;

use super::combination::{Combination, Schedule};
use super::dice::Dice;
use super::oracles::{self, Promise, condition};
use super::scene::{Place, RIVAL, Scene};
use crate::everyday::pass;

/// The duration of a trouble, in seconds. It includes a tick.
const SECONDS: usize = 70;
/// The most runs in that time: about ten at once, seven with a doubling delay, and those of ticks and requeues.
const MAX_RUNS: usize = 28;
/// A fight has six rounds at once, and six with a doubling delay. Over the status, a round can take three runs: for the rival's event, for
/// the same change as a dependency, and for the event of the repair.
const MAX_RUNS_FOR_STATUS: usize = 12 * 3;
/// The most runs in that time that need no explanation.
const MAX_UNREPORTED_RUNS: usize = 14;

#[derive(Debug, Clone, Copy)]
pub enum Trouble {
    /// The handler writes the time to something that it reads.
    Loop(Place),
    /// A second writer keeps changing a field of the handler.
    Fight(Place),
    /// The settings change every second, which is neither a loop nor a fight.
    BusyDependency,
    /// Admission refuses the handler's writes.
    Refusal,
}

impl Trouble {
    pub fn draw(dice: &Dice, combination: &Combination) -> Self {
        let place = dice.pick(&Place::all(combination));
        match dice.below(6) {
            0..2 => Self::Loop(place),
            2..4 => Self::Fight(place),
            4 => Self::BusyDependency,
            _ => Self::Refusal,
        }
    }

    pub async fn perform(self, scene: &mut Scene) -> Result<()> {
        let (journal, (site, _)) = (scene.journal.clone(), scene.revisions[0]);
        let count_runs = || journal.lock().attempts.get(site).map_or(0, Vec::len);
        let earlier_runs = count_runs();
        journal.note(format!("{self:?}"));
        for second in 0..SECONDS {
            match (self, second) {
                (Self::Loop(place), 0) => scene.edit(0, Some(place)).await?,
                (Self::Fight(place), _) => scene.overwrite(site, place).await?,
                (Self::BusyDependency, 40..) => scene.change_settings().await?,
                (Self::Refusal, 0) => {
                    scene.wire.refuses.store(true, Relaxed);
                    scene.edit(0, None).await?;
                }
                _ => {}
            }
            pass(1).await;
        }
        oracles::check_state(scene).await?;
        let degraded = condition(&scene.configurator().await?, "Degraded");
        self.check(scene, count_runs() - earlier_runs, &degraded);
        scene.wire.refuses.store(false, Relaxed);
        if let Self::Loop(_) = self {
            scene.edit(0, None).await?;
        }
        Ok(())
    }

    fn check(self, scene: &Scene, runs: usize, degraded: &Value) {
        let Combination {
            dependencies,
            schedule,
            ..
        } = scene.combination;
        let check = |promise, holds| {
            scene.journal.check(promise, holds, || {
                format!("{self:?} had {runs} runs in {SECONDS} s, and {degraded}")
            })
        };
        let is_hot = degraded["reason"] == "HotLoop";
        let names: &[&str] = match self {
            Self::Refusal => return check(Promise::ConditionSaysWhy, degraded["status"] == "True"),
            Self::BusyDependency => return check(Promise::ConditionsAreTrue, !is_hot),
            Self::Loop(_) => &["data.stamp"],
            Self::Fight(_) => &["data.color", RIVAL],
        };
        let max_runs = match self {
            Self::Fight(Place::Status) if dependencies => MAX_RUNS_FOR_STATUS,
            _ => MAX_RUNS,
        };
        check(Promise::LoopsBackOff, runs <= max_runs);
        let is_certain = match self {
            Self::Fight(Place::Member) => true,
            Self::Fight(Place::Copy) | Self::Loop(Place::Copy) => {
                dependencies && schedule != Schedule::Only
            }
            _ => false,
        };
        if is_certain || runs > MAX_UNREPORTED_RUNS {
            let message = degraded["message"].as_str().unwrap_or_default();
            check(
                Promise::ConditionSaysWhy,
                is_hot && names.iter().all(|name| message.contains(name)),
            );
        }
    }
}
