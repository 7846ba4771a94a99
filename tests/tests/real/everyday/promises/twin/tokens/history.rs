//! What users do to their Databases.

use std::collections::BTreeMap;

use crate::everyday::promises::dice::Dice;
use crate::everyday::promises::twin::history::Interruption;

const STEPS: usize = 10;

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Storage {
    Claim,
    Template,
    Nested,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Cascade {
    Background,
    Foreground,
    Orphan,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Shape {
    pub storage: Storage,
    pub has_references: bool,
    pub has_backup: bool,
    pub is_protected: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Act {
    Create(Shape),
    KeepData(bool),
    DropEntry,
    /// The Pods become unready.
    Break,
    ScaleToZero,
    /// A second Database lists the same claim, and the first drops it.
    HandOver,
    /// A copy of the manifest comes and goes.
    Copy,
    /// The CRD loses the field with the volumes.
    RenameField,
    /// With `true`, the Configurator gets a selector that no Database matches.
    Narrow(bool),
    Delete(Cascade),
    /// Lifts the protection, which may hold up a deletion.
    Unprotect,
}

pub struct Step {
    pub acts: Vec<(usize, Act)>,
    pub interruption: Option<Interruption>,
}

pub struct History {
    pub steps: Vec<Step>,
}

/// A Database that still exists.
struct Live {
    shape: Shape,
    is_deleted: bool,
}

impl History {
    pub fn draw(dice: &Dice) -> Self {
        let (mut steps, mut live) = (Vec::new(), BTreeMap::<usize, Live>::new());
        let mut is_narrow = false;
        while steps.len() < STEPS {
            if !is_narrow && (live.is_empty() || live.len() < 3 && dice.one_in(4)) {
                let shape = Shape::draw(dice);
                let is_deleted = false;
                live.insert(steps.len(), Live { shape, is_deleted });
                steps.push(Step {
                    acts: vec![(steps.len(), Act::Create(shape))],
                    interruption: None,
                });
                continue;
            }
            let is_calm = !is_narrow && live.values().all(|it| !it.is_deleted);
            let interruption = draw_interruption(dice, is_calm);
            let is_absent = matches!(
                interruption,
                Some(Interruption::Uninstall | Interruption::Restore(_))
            );
            let number = dice.pick(&Vec::from_iter(
                live.keys().copied().chain(live.is_empty().then_some(0)),
            ));
            let mut acts = Vec::new();
            for _ in 0..=dice.below(3) {
                let Some(database) = live.get_mut(&number) else {
                    break;
                };
                let act = Act::draw(dice, database, is_narrow);
                match act {
                    // Nothing promises a cleanup without a Configurator, and a backup omits what is being deleted.
                    Act::Delete(_) | Act::Narrow(_) if is_absent => continue,
                    Act::Delete(_) => database.is_deleted = true,
                    Act::Unprotect => database.shape.is_protected = false,
                    Act::Narrow(narrows) => is_narrow = narrows,
                    _ => {}
                }
                acts.push((number, act));
                live.retain(|_, it| !it.is_deleted || it.shape.is_protected);
            }
            if is_narrow && live.is_empty() {
                is_narrow = false;
                acts.push((number, Act::Narrow(false)));
            }
            steps.push(Step { acts, interruption });
        }
        Self { steps }
    }
}

fn draw_interruption(dice: &Dice, is_calm: bool) -> Option<Interruption> {
    let if_calm = |interruption| is_calm.then_some(interruption);
    dice.pick(&[
        None,
        None,
        Some(Interruption::Stop),
        Some(Interruption::Stop),
        Some(Interruption::Kill(dice.pick(&[5, 15, 30, 60, 120, 21_000]))),
        Some(Interruption::Suspension),
        Some(Interruption::Outage),
        Some(Interruption::HandOver),
        if_calm(Interruption::Uninstall),
        if_calm(Interruption::Restore(dice.one_in(2))),
    ])
}

impl Shape {
    fn draw(dice: &Dice) -> Self {
        Self {
            storage: dice.pick(&[Storage::Claim, Storage::Template, Storage::Nested]),
            has_references: dice.one_in(2),
            has_backup: dice.one_in(2),
            is_protected: dice.one_in(4),
        }
    }
}

impl Act {
    fn draw(dice: &Dice, database: &Live, is_narrow: bool) -> Self {
        if database.is_deleted {
            return dice.pick(&[Self::KeepData(true), Self::DropEntry, Self::Unprotect]);
        }
        let of_storage = match database.shape.storage {
            Storage::Claim => Self::HandOver,
            Storage::Template => dice.pick(&[Self::Break, Self::ScaleToZero]),
            Storage::Nested => Self::KeepData(true),
        };
        dice.pick(&[
            of_storage,
            of_storage,
            Self::KeepData(true),
            Self::KeepData(true),
            Self::KeepData(true),
            Self::KeepData(false),
            Self::DropEntry,
            Self::Copy,
            dice.pick(&[Self::RenameField, Self::Unprotect]),
            Self::Narrow(!is_narrow),
            Self::Delete(Cascade::Background),
            Self::Delete(Cascade::Background),
            Self::Delete(Cascade::Foreground),
            Self::Delete(Cascade::Orphan),
        ])
    }
}
