//! What a user does, and what interrupts the hosts meanwhile.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use crate::everyday::promises::dice::Dice;

pub const STEPS: usize = 12;
/// The periods of the two schedules, in seconds.
pub const PERIODS: [u64; 2] = [420, 600];

/// The way in which the operator is written.
#[derive(Debug, Clone, Copy)]
pub struct Operator {
    /// False for an operator that only sets a status, and cleans up.
    pub has_set: bool,
    keeps_by_policy: bool,
    reads_member: bool,
    backup_ttl: Option<u32>,
    has_cache: bool,
    has_ledger: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Act {
    /// With `true`, the App finds its Secret already there.
    Create(bool),
    KeepData(bool),
    /// Keeps the data by a label, which changes no generation.
    KeepByLabel,
    /// Removes the entry of the claim.
    DropClaim,
    /// Returns that entry.
    ReturnClaim,
    Backup(bool),
    NewImage,
    Break,
    RenameEntry,
    SetDeadline,
    ChangeSchedule,
    Delete,
    DeleteNamespace,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Interruption {
    Stop,
    /// A kill, this many milliseconds after the first act.
    Kill(u64),
    Suspension,
    Outage,
    /// An uninstall with `Keep`, and a reinstall.
    Uninstall,
    HandOver,
    /// With `true`, the backup tool restores the managers of fields.
    Restore(bool),
}

#[derive(Debug, Clone)]
pub struct Step {
    /// Each act with the number of its App. They follow each other at once.
    pub acts: Vec<(usize, Act)>,
    pub begins: Option<Interruption>,
    pub ends: Option<Interruption>,
}

pub struct History {
    pub operator: Operator,
    pub steps: Vec<Step>,
    /// The Apps that come and go within one interruption.
    pub unseen: BTreeSet<usize>,
    /// False for a single host, which has no Lease to lose in an outage.
    pub has_shards: bool,
}

impl History {
    pub fn draw(dice: &Dice) -> Self {
        let operator = Operator {
            has_set: !dice.one_in(8),
            keeps_by_policy: dice.one_in(2),
            reads_member: dice.one_in(2),
            backup_ttl: dice.one_in(2).then_some(0),
            has_cache: dice.one_in(2),
            has_ledger: dice.one_in(2),
        };
        let (mut steps, mut unseen) = (Vec::new(), BTreeSet::new());
        // The step that has created each live App.
        let (mut live, mut created) = (BTreeMap::<usize, usize>::new(), 0);
        // The Apps whose claims may return. After a restore, a claim without an entry is foreign.
        let (mut stateless, mut is_restored) = (BTreeSet::new(), false);
        while steps.len() < STEPS {
            if let Some(app) = stateless.pop_first()
                && live.contains_key(&app)
                && !is_restored
                && dice.one_in(2)
            {
                steps.push(Step {
                    acts: vec![(app, Act::ReturnClaim)],
                    begins: None,
                    ends: None,
                });
            }
            let interruption =
                (!steps.is_empty() && !dice.one_in(4)).then(|| Interruption::draw(dice, operator));
            let length = match interruption {
                None | Some(Interruption::HandOver | Interruption::Restore(_)) => 1,
                Some(_) => 1 + dice.below(3),
            };
            is_restored |= matches!(interruption, Some(Interruption::Restore(_)));
            let (start, mut has_new_schedule) = (steps.len(), false);
            for index in 0..length {
                let mut acts = Vec::new();
                for _ in 0..=dice.below(2) {
                    let apps = Vec::from_iter(live.keys().copied());
                    let (app, act) = if apps.is_empty() || apps.len() < 3 && dice.one_in(5) {
                        created += 1;
                        live.insert(created, steps.len());
                        (created, Act::Create(dice.one_in(3)))
                    } else {
                        let previous = acts
                            .last()
                            .map(|(app, _)| *app)
                            .filter(|app| live.contains_key(app));
                        (
                            previous.unwrap_or_else(|| dice.pick(&apps)),
                            Act::draw(dice),
                        )
                    };
                    let is_deletion = matches!(act, Act::Delete | Act::DeleteNamespace);
                    // These are rows of the table, or a deletion that even the twin might miss.
                    let is_excused = match act {
                        Act::ChangeSchedule => {
                            std::mem::replace(&mut has_new_schedule, true)
                                || matches!(
                                    interruption,
                                    Some(Interruption::Uninstall | Interruption::Outage)
                                )
                        }
                        Act::DropClaim => !acts.is_empty() || live[&app] >= start,
                        _ => {
                            is_deletion
                                && (interruption == Some(Interruption::Uninstall)
                                    || live[&app] == steps.len())
                        }
                    };
                    if !is_excused {
                        if is_deletion && live.remove(&app).is_some_and(|at| at >= start) {
                            unseen.insert(app);
                        }
                        stateless.extend((act == Act::DropClaim).then_some(app));
                        acts.push((app, act));
                    }
                }
                steps.push(Step {
                    acts,
                    begins: interruption.filter(|_| index == 0),
                    ends: interruption.filter(|_| index + 1 == length),
                });
            }
        }
        Self {
            operator,
            steps,
            unseen,
            has_shards: true,
        }
    }

    pub fn of_missed_label(seed: u64) -> Self {
        let interruption = match seed {
            0 => Interruption::Outage,
            1 => Interruption::Stop,
            _ => Interruption::Suspension,
        };
        let step = |act, begins, ends| Step {
            acts: vec![(1, act)],
            begins,
            ends,
        };
        Self {
            operator: Operator {
                has_set: true,
                ..Self::draw(&Dice::new(seed)).operator
            },
            steps: vec![
                step(Act::Create(false), None, None),
                step(Act::KeepByLabel, Some(interruption), None),
                step(Act::DropClaim, None, Some(interruption)),
            ],
            unseen: BTreeSet::new(),
            has_shards: false,
        }
    }

    /// Returns whether the claim of an App is without its entry at the end of a step.
    pub fn has_dropped_claim(&self, app: &str, step: usize) -> bool {
        let mut acts = self.steps.iter().take(step + 1).flat_map(|step| &step.acts);
        let last = acts.rfind(|(number, act)| {
            matches!(act, Act::DropClaim | Act::ReturnClaim) && app == format!("app-{number}")
        });
        matches!(last, Some((_, Act::DropClaim)))
    }

    /// Returns whether the cluster has been restored by the end of a step.
    pub fn is_restored_after(&self, step: usize) -> bool {
        let mut steps = self.steps.iter().take(step + 1);
        steps.any(|step| matches!(step.ends, Some(Interruption::Restore(_))))
    }
}

impl Act {
    fn draw(dice: &Dice) -> Self {
        dice.pick(&[
            Self::KeepData(true),
            Self::KeepData(true),
            Self::KeepData(false),
            Self::KeepByLabel,
            Self::KeepByLabel,
            Self::DropClaim,
            Self::DropClaim,
            Self::Backup(true),
            Self::Backup(true),
            Self::Backup(false),
            Self::NewImage,
            Self::Break,
            Self::RenameEntry,
            Self::SetDeadline,
            Self::ChangeSchedule,
            Self::Delete,
            Self::Delete,
            Self::Delete,
            Self::DeleteNamespace,
        ])
    }
}

impl Interruption {
    fn draw(dice: &Dice, operator: Operator) -> Self {
        dice.pick(&[
            Self::Stop,
            Self::Kill(dice.pick(&[5, 15, 30, 60, 120, 22_000, 23_000])),
            Self::Suspension,
            Self::Outage,
            // Only sets have `Keep`.
            if operator.has_set {
                Self::Uninstall
            } else {
                Self::Stop
            },
            Self::HandOver,
            Self::Restore(dice.one_in(2)),
        ])
    }
}

impl Operator {
    pub fn configurator(self, period: u64) -> Value {
        let verbs = ["get", "watch", "apply", "create", "delete"];
        let rule = json!({"apiGroups": ["", "apps", "batch"], "resources": ["*"], "namespaces": ["*"], "verbs": verbs});
        let parameters = json!({"hasSet": self.has_set, "keepsByPolicy": self.keeps_by_policy, "readsMember": self.reads_member, "backupTtl": self.backup_ttl});
        let mut spec = json!({
            "watch": {"apiVersion": "everyday.example/v1", "kind": "Site", "schedule": {"cron": format!("@every {period}s")}},
            "module": {"file": "everyday.wasm"},
            "chain": {"phases": [{"name": "app"}]},
            "deletion": {"phases": [{"name": "farewell"}], "by": if self.has_ledger { "Ledger" } else { "Finalizer" }},
            "statusConditions": true,
            "cache": {"reads": self.has_cache, "dependencies": self.has_cache},
            "parameters": parameters,
            "capabilities": {"kubernetes": [rule]},
        });
        if self.has_set {
            // Two failed nights are then a large prune.
            spec["sets"] = json!({"pruneFrom": 2, "maxPrunePercent": 25});
            spec["deletion"]["sets"] = json!("Keep");
        }
        json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ClusterConfigurator", "metadata": {"name": "apps"}, "spec": spec})
    }
}
