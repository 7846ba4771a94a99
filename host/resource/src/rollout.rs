//! How a new module reaches the objects, and how far it has come.

use configurator_core::digest::digest_of;
use kube::core::Duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rollout_step::StepSpec;

/// The rollout strategy for a new module: all objects at once, or some objects first.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct RolloutSpec {
    // Both are atomic. A server-side apply of `{}` would otherwise leave null, which turns the safeguard off.
    /// If set, the new module first handles only some of the objects.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-map-type" = "atomic"))]
    pub canary: Option<CanarySpec>,
    /// If set, the hosts plan each new revision for every object before it runs. A revision is the module with `spec.parameters`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-map-type" = "atomic"))]
    pub rehearse: Option<RehearseSpec>,
    /// The upgrade that may proceed although the hosts hold it, as the status names it. `configurator rollout approve` sets it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approved: Option<String>,
    /// Raise this number to try a module again that the hosts have rolled back. `configurator rollout retry` raises it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u32>,
}

impl RolloutSpec {
    /// Returns whether a new module handles all objects at once.
    #[must_use]
    pub const fn is_at_once(&self) -> bool {
        self.canary.is_none() && self.rehearse.is_none()
    }

    /// Returns whether `status.rollout` leads the hosts through the stages.
    #[must_use]
    pub fn is_staged(&self) -> bool {
        self.rehearse.is_some()
            || self
                .canary
                .as_ref()
                .is_some_and(|canary| !canary.steps.is_empty())
    }

    /// Returns the steps. With stages, the last one has all objects.
    #[must_use]
    pub fn steps(&self) -> Vec<StepSpec> {
        let mut steps = match &self.canary {
            None => Vec::new(),
            Some(canary) if canary.steps.is_empty() => vec![canary.percent.into()],
            Some(canary) => canary.steps.clone(),
        };
        if self.is_staged() && steps.last().is_none_or(|last| last.percent != Some(100)) {
            steps.push(100.into());
        }
        steps
    }
}

/// The settings of a canary, which is a new module that handles only some of the objects. The host later promotes the canary to all
/// objects, or rolls it back.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq)]
#[serde(rename_all = "camelCase")]
pub struct CanarySpec {
    /// The percentage of objects that the canary handles. The host selects the objects by a hash of their uids.
    #[serde(default = "default_canary_percent")]
    #[schemars(range(min = 1, max = 99))]
    pub percent: u8,
    /// The steps, which replace `percent`. The last one is always 100. Each lasts for `duration`, and until its objects are ready.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 20))]
    pub steps: Vec<StepSpec>,
    /// The minimum time before the host promotes the canary.
    #[serde(default = "default_canary_duration")]
    #[serde(deserialize_with = "crate::duration::required")]
    #[schemars(regex(pattern = crate::duration::PATTERN))]
    pub duration: Duration,
    /// The minimum number of finished runs before the host promotes the canary. In a machine, the host counts entries (invocations of
    /// handlers) instead. If the canary handles fewer objects than this, one run per object is enough.
    #[serde(default = "default_canary_runs")]
    pub min_runs: u32,
    /// The maximum percentage of faulty runs, such as runs whose handler returns an error. The host rolls back a canary that exceeds this
    /// value.
    #[serde(default = "default_canary_faults")]
    #[schemars(range(max = 100))]
    pub max_faults: u8,
}

impl Default for CanarySpec {
    fn default() -> Self {
        Self {
            percent: default_canary_percent(),
            steps: Vec::new(),
            duration: default_canary_duration(),
            min_runs: default_canary_runs(),
            max_faults: default_canary_faults(),
        }
    }
}

/// The settings of a rehearsal, which plans a new revision for every object while the stable one keeps running.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct RehearseSpec {
    /// The effects that hold the rollout until `approved` names it. `Update` includes `Restart`.
    #[serde(default = "default_hold_on")]
    pub hold_on: Vec<EffectSpec>,
}

impl Default for RehearseSpec {
    fn default() -> Self {
        Self {
            hold_on: default_hold_on(),
        }
    }
}

/// What a new revision does to an object.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, PartialEq, Eq)]
pub enum EffectSpec {
    /// It deletes something.
    Delete,
    /// It replaces or ends the Pods of a workload.
    Restart,
    /// It changes something else.
    Update,
    /// It creates something.
    Create,
    /// Its plan ends early, or depends on what only the cluster can tell.
    Unknown,
    /// Its run fails.
    Failure,
}

/// The progress of a new revision. All hosts follow it.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", default)]
pub struct RolloutStatus {
    /// The new revision. Without a rehearsal, this is the digest of the module.
    pub revision: String,
    /// The digest of its module.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub module_digest: String,
    /// The revision that it replaces.
    pub from: String,
    /// The value of `spec.module.rollout.attempt`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u32>,
    /// The stage.
    pub stage: StageStatus,
    /// The number of the canary's step, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub step: Option<u8>,
    /// The number of steps.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub steps: Option<u8>,
    /// The number of the step that waits for its own approval. The number after the last step stands for the promotion.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub held_step: Option<u8>,
    /// The percentage of the objects that the hashes of their uids select for the revision.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub percent: Option<u8>,
    /// The time at which the current step began.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
    /// What the rollout does or waits for.
    pub message: String,
    /// The result of the rehearsal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rehearsal: Option<RehearsalStatus>,
    /// The uids of the objects that the canary handles beyond its percentage.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub added: Vec<String>,
    /// The uids of the objects whose failure was approved. They get the revision at once, and hold no step.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub excused: Vec<String>,
}

/// The revision of a rollout that another one has interrupted. Its objects keep it until a step gives them another.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", default)]
pub struct EarlierRevisionStatus {
    /// The revision. Without a rehearsal, this is the digest of the module.
    pub revision: String,
    /// The digest of its module.
    pub module_digest: String,
    /// The percentage of the objects that the hashes of their uids select.
    pub percent: u8,
    /// The uids of its further objects.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub added: Vec<String>,
}

/// The stage of a rollout.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StageStatus {
    /// The hosts plan the revision.
    #[default]
    Rehearsing,
    /// The revision, or its next step, waits for an approval.
    Held,
    /// The revision handles some of the objects.
    Canary,
    /// The time of a step has passed, and an object is not ready.
    Halted,
    /// The revision handles all objects, and they have become ready.
    Promoted,
}

/// What a new revision would do, compared with the stable one.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", default)]
pub struct RehearsalStatus {
    /// The generation of the Configurator that the hosts have rehearsed.
    pub generation: i64,
    /// The time at which the rehearsal ended.
    pub time: String,
    /// The number of planned objects.
    pub objects: u32,
    /// The number of objects that stay as they are.
    pub unchanged: u32,
    /// The number of objects that fail alike on both revisions.
    pub broken: u32,
    /// The number of objects that fail on the revision that they run, because the capabilities no longer allow one of its requests.
    #[serde(skip_serializing_if = "is_zero")]
    pub denied: u32,
    /// The number of objects whose upgrade goes on at a time that no plan can tell. Each step then waits for an approval.
    #[serde(skip_serializing_if = "is_zero")]
    pub deferred: u32,
    /// The number of objects whose plan ends early on the revision that they run, as that of a machine in an active phase does.
    #[serde(skip_serializing_if = "is_zero")]
    pub busy: u32,
    /// The effects, the gravest first. An object can have several.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub effects: Vec<EffectStatus>,
    /// The uids of changed objects. Each step of the canary takes one more of them, and the rest replace those that are deleted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub witnesses: Vec<String>,
    /// The uids of an earlier rollout's objects, which the steps take before all others.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub first: Vec<String>,
    /// The uids of the objects that fail only on the new revision, until it proceeds.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub failing: Vec<String>,
}

/// The objects on which a new revision has one effect.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, PartialEq, Eq)]
#[serde(rename_all = "camelCase")]
pub struct EffectStatus {
    /// The effect.
    pub effect: EffectSpec,
    /// The kind of what is written, or the kind of fault.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub kind: String,
    /// True if the deleted object only leaves its set, and stays with its data.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub stays: bool,
    /// The number of watched objects.
    pub objects: u32,
    /// For a failure, the error of the first example.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// Up to three of the changed paths.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paths: Vec<String>,
    /// Up to three of the watched objects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<String>,
}

/// The objects of a canary on one of several hosts.
#[derive(Serialize, Deserialize, JsonSchema, Clone, Debug, Default, PartialEq, Eq)]
#[serde(rename_all = "camelCase", default)]
pub struct CohortStatus {
    /// The revision and the step that the counts are about.
    pub name: String,
    /// The shards whose objects the host has counted.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub shards: Vec<u16>,
    /// The number of objects that do not fail on the stable module.
    pub fit: u32,
    /// The number of existing objects that the canary handles because the status names them.
    pub named: u32,
    /// The number of objects that the step waits for.
    pub unready: u32,
    /// One of those objects, and what it waits for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub example: Option<String>,
    /// The number of ready objects whose handlers ask for another run, and may always do so.
    #[serde(skip_serializing_if = "is_zero")]
    pub recurring: u32,
    /// The uid of an object that the canary could add.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spare: Option<String>,
    /// True if that object does not fail on the stable module.
    pub is_spare_fit: bool,
}

impl RolloutStatus {
    /// Returns the value of `approved` for what this rollout waits for: its [upgrade](Self::upgrade), and perhaps a step.
    #[must_use]
    pub fn approval(&self) -> String {
        match self.held_step {
            Some(step) => format!("{}/{step}", self.upgrade()),
            None => self.upgrade(),
        }
    }

    /// Returns a text that names both revisions, the kinds and numbers of the rehearsed deletions, and the objects that fail.
    #[must_use]
    pub fn upgrade(&self) -> String {
        let effects = self
            .rehearsal
            .iter()
            .flat_map(|rehearsal| &rehearsal.effects);
        let deletions = effects.filter(|group| group.effect == EffectSpec::Delete);
        let failing = self.rehearsal.iter().flat_map(|it| &it.failing);
        let failing = failing.chain(&self.excused).cloned();
        let accepted = Vec::from_iter(deletions.map(EffectStatus::count).chain(failing));
        let mut approval = format!("{}..{}", self.from, self.revision);
        if !accepted.is_empty() {
            approval.push('-');
            approval.extend(
                digest_of(accepted.iter().map(String::as_bytes))
                    .chars()
                    .take(8),
            );
        }
        approval
    }
}

impl RehearsalStatus {
    /// Returns one phrase for each group, such as `37 restart a StatefulSet`, with its effect if it has one.
    #[must_use]
    pub fn phrases(&self) -> Vec<(String, Option<&EffectStatus>)> {
        let mut phrases = vec![(format!("{} unchanged", self.unchanged), None)];
        phrases.extend(
            self.effects
                .iter()
                .map(|effect| (effect.phrase(), Some(effect))),
        );
        if self.broken > 0 {
            phrases.push((format!("{} failing on both revisions", self.broken), None));
        }
        phrases
    }

    /// Returns all phrases in one line, each with its first path.
    #[must_use]
    pub fn summary(&self) -> String {
        let phrases = self.phrases().into_iter().map(|(phrase, effect)| {
            if let Some(error) = effect.and_then(|effect| effect.error.as_ref()) {
                return format!("{phrase} ({error})");
            }
            match effect.map(|effect| effect.paths.as_slice()) {
                None | Some([]) => phrase,
                Some([path]) => format!("{phrase} ({path})"),
                Some([path, ..]) => format!("{phrase} ({path}, …)"),
            }
        });
        Vec::from_iter(phrases).join("; ")
    }
}

impl EffectStatus {
    fn phrase(&self) -> String {
        match self.stays {
            true => format!("{} (it stays, outside its set)", self.count()),
            false => self.count(),
        }
    }

    fn count(&self) -> String {
        let Self { objects, kind, .. } = self;
        let s = if *objects == 1 { "s" } else { "" };
        let article = if kind.starts_with(['A', 'E', 'I', 'O', 'U']) {
            "an"
        } else {
            "a"
        };
        match self.effect {
            EffectSpec::Delete => format!("{objects} delete{s} {article} {kind}"),
            EffectSpec::Restart => format!("{objects} restart{s} {article} {kind}"),
            EffectSpec::Update => format!("{objects} update{s} {article} {kind}"),
            EffectSpec::Create => format!("{objects} create{s} {article} {kind}"),
            EffectSpec::Unknown => format!("{objects} unknown"),
            EffectSpec::Failure => format!("{objects} fail{s} with {kind}"),
        }
    }
}

const fn is_zero(count: &u32) -> bool {
    *count == 0
}

fn default_hold_on() -> Vec<EffectSpec> {
    vec![
        EffectSpec::Restart,
        EffectSpec::Delete,
        EffectSpec::Failure,
        EffectSpec::Unknown,
    ]
}

const fn default_canary_percent() -> u8 {
    10
}

fn default_canary_duration() -> Duration {
    std::time::Duration::from_secs(10 * 60).into()
}

const fn default_canary_runs() -> u32 {
    20
}

const fn default_canary_faults() -> u8 {
    5
}
