//! Compares the plans of two revisions for each object, and groups what the new one does differently.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::canary::position;
use crate::fault::FaultKind;

/// The number of names, and of paths, in a group.
const MAX_EXAMPLES: usize = 3;
/// The number of groups for each effect.
const MAX_KINDS: usize = 8;

/// What an upgrade does to an object, the gravest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// It deletes something.
    Delete,
    /// It replaces or ends the Pods of a workload.
    Restart,
    /// It changes something else.
    Update,
    /// It creates something.
    Create,
    /// Its plan ends early.
    Unknown,
    /// Its run fails.
    Failure,
}

/// The kind of a planned write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verb {
    /// The object is new.
    Create,
    /// The object changes, or joins or leaves a set.
    Update,
    /// The object goes.
    Delete,
}

/// A write in a plan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Write {
    /// The kind of write.
    pub verb: Verb,
    /// The kind of the object, for people.
    pub kind: String,
    /// The name, which is unique across kinds.
    pub object: String,
    /// The paths below which a change replaces Pods. See [`restarting_paths`].
    pub restarting: &'static [&'static str],
    /// The number of replicas before and after the write, if that changes.
    pub replicas: Option<[u64; 2]>,
    /// True if the object only leaves its set, with its data.
    pub stays: bool,
    /// The digest of each new value, by path.
    pub fields: BTreeMap<String, String>,
}

/// The path of a workload's number of Pods.
pub const REPLICAS: &str = "/spec/replicas";

/// Returns the paths below which a change of an object replaces its Pods or containers. A new strategy may replace those of an earlier
/// template.
#[must_use]
pub fn restarting_paths(group: &str, kind: &str) -> &'static [&'static str] {
    match (group, kind) {
        ("apps", "Deployment") => &["/spec/template", "/spec/strategy", "/spec/paused"],
        ("apps", "StatefulSet" | "DaemonSet") => &["/spec/template", "/spec/updateStrategy"],
        ("", "Pod") => &["/spec"],
        _ => &[],
    }
}

/// The end of a plan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum End {
    /// The plan has all that the run would do.
    Complete,
    /// The run may do more than the plan shows.
    Incomplete,
    /// A server did not answer, so the plan says nothing.
    Outage,
    /// The run would fail.
    Failed {
        /// The kind of fault.
        kind: &'static str,
        /// A text that is equal for the same failure.
        signature: String,
        /// The redacted error, for people.
        message: String,
    },
}

/// How far a plan or a step follows the requeues of a handler that may never stop asking.
pub const HORIZON: Duration = Duration::from_mins(10);

/// The group, the resource, the namespace and the name of a Kubernetes object.
pub type Place = [String; 4];

/// What may make a handler go on after the end of its plan.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Sequel {
    /// The delay after which the last run asks for another.
    pub requeue: Option<Duration>,
    /// True if a run has asked an outside server or a container.
    pub asks_outside: bool,
    /// The objects that the plan has read, and has not changed.
    pub read: BTreeSet<Place>,
    /// The objects that it has changed.
    pub changed: BTreeSet<Place>,
    /// The plan of a run much later, such as a resync or a tick.
    pub later: Option<Box<Plan>>,
}

impl Sequel {
    /// Returns whether a run waits for something, unlike one that only recurs as it does on the `stable` revision. `has_effects` is true if
    /// the upgrade changes something, to which an outside server may react.
    fn waits(&self, stable: &Self, has_effects: bool) -> bool {
        (self.later.as_ref()).is_some_and(|later| later.exceeds(stable.later.as_deref()))
            || self.requeue.is_some_and(|delay| {
                // Periods may have some jitter.
                stable.requeue.is_none_or(|period| delay < period / 2)
                    || has_effects && self.asks_outside && delay <= HORIZON
            })
    }
}

/// What one revision would do for one object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    /// The writes, in order.
    pub writes: Vec<Write>,
    /// The end.
    pub end: End,
    /// True if the run would wait for a member.
    pub waits: bool,
    /// What may follow.
    pub sequel: Sequel,
}

impl Plan {
    /// Returns whether the plan writes a field that the other one does not, or ends worse. Values do not count.
    fn exceeds(&self, other: Option<&Self>) -> bool {
        let is_shared = |write: &Write| {
            // A new object may have a generated name.
            let is_twin = |it: &&Write| {
                (it.verb, &it.kind) == (write.verb, &write.kind)
                    && (it.object == write.object || it.verb == Verb::Create)
            };
            let twins = || other.iter().flat_map(|it| &it.writes).filter(is_twin);
            twins().next().is_some()
                && (write.fields.keys()).all(|path| twins().any(|it| it.fields.contains_key(path)))
        };
        let ends_alike =
            |other: &Self| other.end != End::Complete && other.end.failure() == self.end.failure();
        !self.writes.iter().all(is_shared)
            || self.end != End::Complete && !other.is_some_and(ends_alike)
    }
}

/// An effect on one kind of object.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Topic {
    /// The effect.
    pub effect: Effect,
    /// The kind of what is written, or the kind of fault.
    pub kind: String,
    /// True for a deletion that leaves the object behind, outside its set.
    pub stays: bool,
}

/// The effects of an upgrade on one object.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Finding {
    /// The changed paths of each topic.
    effects: BTreeMap<Topic, BTreeSet<String>>,
    /// The error of a new failure.
    error: Option<String>,
    /// True if the object fails alike on both revisions.
    is_broken: bool,
    /// True if the object is not ready on the revision that it runs.
    is_unready: bool,
    /// True if that revision lacks a permission.
    is_denied: bool,
    /// See [`Summary::deferred`].
    is_deferred: bool,
    /// See [`Summary::busy`].
    is_busy: bool,
    /// See [`Sequel::read`].
    read: BTreeSet<Place>,
    /// What the new revision changes, if it has an effect.
    changed: BTreeSet<Place>,
}

impl Finding {
    /// Returns where the new revision leaves an object otherwise than the `stable` one, which it runs.
    #[must_use]
    pub fn of(stable: &Plan, new: &Plan) -> Self {
        let denial = FaultKind::ResourcePermission.name();
        let mut finding = Self {
            is_unready: stable.waits || matches!(stable.end, End::Failed { .. }),
            is_denied: matches!(stable.end, End::Failed { kind, .. } if kind == denial),
            is_busy: matches!(stable.end, End::Incomplete | End::Outage),
            ..Self::default()
        };
        let has_fewer = |write: &Write| {
            let before = write.replicas.map(|[before, _]| before);
            replicas_in(new, write).or(before) < replicas_in(stable, write).or(before)
        };
        for write in &new.writes {
            finding.compare(write, stable, (write.verb, has_fewer(write)));
            let is_recreated =
                write.verb == Verb::Delete && twins(new, write, Verb::Create).next().is_some();
            if is_recreated
                && !write.restarting.is_empty()
                && twins(stable, write, Verb::Delete).next().is_none()
            {
                finding.add(Effect::Restart, &write.kind, []);
            }
        }
        // The stable revision makes these changes before the rollout, which then takes them back.
        if (&stable.end, &new.end) == (&End::Complete, &End::Complete) {
            for write in &stable.writes {
                let opposite = match write.verb {
                    Verb::Create => Verb::Delete,
                    Verb::Update => Verb::Update,
                    Verb::Delete => Verb::Create,
                };
                finding.compare(write, new, (opposite, has_fewer(write)));
            }
        }
        let has_effects = !finding.effects.is_empty();
        finding.read.clone_from(&new.sequel.read);
        (finding.changed).extend(new.sequel.changed.iter().filter(|_| has_effects).cloned());
        finding.is_deferred = matches!(new.end, End::Complete | End::Incomplete)
            && new.sequel.waits(&stable.sequel, has_effects);
        match &new.end {
            End::Complete if finding.is_deferred => finding.add(Effect::Unknown, "", []),
            End::Complete => {}
            End::Incomplete | End::Outage => finding.add(Effect::Unknown, "", []),
            end if end.failure() == stable.end.failure() => {
                (finding.is_broken, finding.is_denied) = (true, false);
            }
            End::Failed { kind, .. } if *kind == FaultKind::HttpUnavailable.name() => {
                finding.add(Effect::Unknown, "", []);
            }
            End::Failed { kind, message, .. } => {
                finding.add(Effect::Failure, kind, []);
                finding.error = Some(message.clone());
            }
        }
        finding
    }

    /// Gives the effect `Unknown` to each object that reads what the upgrade of another one changes.
    pub fn relate(findings: &mut [&mut Self]) {
        let changed = findings
            .iter_mut()
            .flat_map(|it| std::mem::take(&mut it.changed));
        let changed = BTreeSet::from_iter(changed);
        for finding in findings {
            if !std::mem::take(&mut finding.read).is_disjoint(&changed) {
                finding.add(Effect::Unknown, "", []);
            }
        }
    }

    /// Adds what the `other` plan lacks of a write. If it lacks the whole write, the effect is that of `alone`. `has_fewer` is true if the
    /// new revision leaves the object with fewer replicas.
    fn compare(&mut self, write: &Write, other: &Plan, (alone, has_fewer): (Verb, bool)) {
        let has_twin = twins(other, write, write.verb).next().is_some();
        let is_shared = |path: &String, value: &String| {
            twins(other, write, write.verb).any(|twin| twin.fields.get(path) == Some(value))
        };
        let own = write
            .fields
            .iter()
            .filter(|(path, value)| !is_shared(path, value));
        let paths = Vec::from_iter(own.map(|(path, _)| path.clone()));
        match (has_twin, alone) {
            (true, _) if paths.is_empty() => {}
            (false, Verb::Create) => self.add(Effect::Create, &write.kind, []),
            (false, Verb::Delete) => {
                let topic = Topic {
                    effect: Effect::Delete,
                    kind: write.kind.clone(),
                    stays: write.stays,
                };
                self.effects.entry(topic).or_default();
            }
            (true, _) | (false, Verb::Update) => {
                let restarts = |path: &&String| {
                    write.restarting.iter().any(|it| path.starts_with(it))
                        || has_fewer && *path == REPLICAS
                };
                match Vec::from_iter(paths.iter().filter(restarts).cloned()) {
                    restarting if restarting.is_empty() => {
                        self.add(Effect::Update, &write.kind, paths)
                    }
                    restarting => self.add(Effect::Restart, &write.kind, restarting),
                }
            }
        }
    }

    fn add(&mut self, effect: Effect, kind: &str, paths: impl IntoIterator<Item = String>) {
        let topic = Topic {
            effect,
            kind: kind.to_owned(),
            stays: false,
        };
        self.effects.entry(topic).or_default().extend(paths);
    }
}

impl End {
    /// Returns what is equal for the same failure.
    fn failure(&self) -> Option<(&str, &str)> {
        match self {
            Self::Failed {
                kind, signature, ..
            } => Some((kind, signature)),
            Self::Complete | Self::Incomplete | Self::Outage => None,
        }
    }
}

/// Returns the lowest number of replicas that a plan gives the object of a write, if it changes that.
fn replicas_in(plan: &Plan, write: &Write) -> Option<u64> {
    let counts = twins(plan, write, Verb::Update).filter_map(|twin| twin.replicas);
    counts.map(|[_, after]| after).min()
}

/// Returns the writes of a plan with this verb to the object of a write.
fn twins<'a>(plan: &'a Plan, write: &'a Write, verb: Verb) -> impl Iterator<Item = &'a Write> {
    (plan.writes.iter()).filter(move |other| other.verb == verb && other.object == write.object)
}

/// The objects that share a [`Topic`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Group {
    /// The number of objects.
    pub objects: u32,
    /// The first few changed paths, each after its [rank](rank_of).
    paths: BTreeSet<(u8, String)>,
    /// The first few names.
    pub examples: BTreeSet<String>,
    /// For a failure, the error of the first example.
    pub error: Option<String>,
}

impl Group {
    /// Returns a few of the changed paths, the most telling first.
    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.paths.iter().map(|(_, path)| path.as_str())
    }
}

/// Returns how little a path says about an upgrade. An annotation is often the checksum of another change.
fn rank_of(path: &str) -> u8 {
    match path {
        _ if path.ends_with("/image") => 0,
        REPLICAS => 1,
        _ if path.contains("/metadata/") => 3,
        _ => 2,
    }
}

/// The revision that an object runs during a rehearsal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Running {
    /// The stable one.
    Stable,
    /// That of an earlier rollout, whose percentage has selected it.
    Earlier,
    /// That of an earlier rollout, which has named it.
    EarlierByName,
}

/// The place of an object in the order of the steps.
type Rank = (u64, u64);

/// The findings for all objects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Summary {
    /// The number of objects.
    pub objects: u32,
    /// The objects without an effect that work.
    pub unchanged: u32,
    /// The objects that fail alike on both revisions.
    pub broken: u32,
    /// The objects for which only the revision that they run lacks a permission.
    pub denied: u32,
    /// The uids of the objects that only the new revision fails for.
    pub failing: BTreeSet<String>,
    /// The objects whose upgrade goes on at a time that no plan can tell.
    pub deferred: u32,
    /// The objects whose plan ends early on the revision that they run, as that of a machine in an active phase does.
    pub busy: u32,
    groups: BTreeMap<Topic, Group>,
    /// The uid of each object that the new revision takes from the stable one, after its fitness for a step.
    changed: BTreeSet<(bool, Option<Effect>, Rank, String)>,
    /// The uids of [`first`](Self::first), each after its readiness.
    first: BTreeSet<(bool, Rank, String)>,
}

impl Summary {
    /// Counts the object with this name and uid.
    pub fn add(&mut self, (name, uid): (&str, &str), running: Running, finding: Finding) {
        self.objects += 1;
        self.deferred += u32::from(finding.is_deferred);
        self.busy += u32::from(finding.is_busy);
        self.broken += u32::from(finding.is_broken);
        self.denied += u32::from(finding.is_denied);
        self.unchanged += u32::from(finding.effects.is_empty() && !finding.is_broken);
        (self.failing).extend(finding.error.is_some().then(|| uid.to_owned()));
        let effects = || finding.effects.keys().map(|topic| topic.effect);
        // A step defers deletions, so a restart shows more.
        let shown = effects().find(|effect| *effect != Effect::Delete);
        let is_unfit = finding.is_unready || finding.error.is_some();
        match running {
            Running::Stable if finding.effects.is_empty() => {}
            Running::Stable => {
                let shown = shown.or(Some(Effect::Create));
                (self.changed).insert((is_unfit, shown, position(uid), uid.to_owned()));
            }
            Running::Earlier if !finding.is_unready => {
                (self.changed).insert((is_unfit, None, position(uid), uid.to_owned()));
            }
            Running::Earlier | Running::EarlierByName => {
                (self.first).insert((!finding.is_unready, position(uid), uid.to_owned()));
            }
        }
        for (topic, paths) in finding.effects {
            let is_failure = topic.effect == Effect::Failure;
            let group = self.groups.entry(topic).or_default();
            group.objects += 1;
            keep_first(
                &mut group.paths,
                paths.into_iter().map(|it| (rank_of(&it), it)),
            );
            keep_first(&mut group.examples, [name.to_owned()]);
            if is_failure && group.examples.first().is_some_and(|first| first == name) {
                group.error.clone_from(&finding.error);
            }
        }
    }

    /// Returns the groups with their topics, the gravest first. Of very many kinds, it returns the most frequent.
    #[must_use]
    pub fn groups(&self) -> Vec<(&Topic, &Group)> {
        let mut all = Vec::from_iter(&self.groups);
        all.sort_by_key(|(topic, group)| (topic.effect, std::cmp::Reverse(group.objects)));
        let by_effect = all.chunk_by(|one, other| one.0.effect == other.0.effect);
        Vec::from_iter(
            by_effect
                .flat_map(|groups| groups.iter().take(MAX_KINDS))
                .copied(),
        )
    }

    /// Returns the uids of the objects that best show whether the upgrade works. Those of an earlier rollout lead. Among equals, those come
    /// first that the smallest canary has anyway.
    pub fn witnesses(&self) -> impl Iterator<Item = &str> {
        let has_fit = self.changed.first().is_some_and(|(is_unfit, ..)| !is_unfit);
        (self.changed.iter())
            .filter(move |(is_unfit, ..)| *is_unfit != has_fit)
            .map(|(.., uid)| uid.as_str())
    }

    /// Returns the uids of an earlier rollout's objects that are unready, and then those that no percentage would take first.
    pub fn first(&self) -> impl Iterator<Item = &str> {
        self.first.iter().map(|(.., uid)| uid.as_str())
    }
}

fn keep_first<T: Ord>(all: &mut BTreeSet<T>, added: impl IntoIterator<Item = T>) {
    all.extend(added);
    while all.len() > MAX_EXAMPLES {
        all.pop_last();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Fields<'a> = &'a [(&'a str, &'a str)];

    const IMAGE: &str = "/spec/template/spec/containers/0/image";

    fn plan(writes: &[(Verb, &str, Fields<'_>)], end: End) -> Plan {
        let writes = writes.iter().map(|(verb, kind, fields)| Write {
            verb: *verb,
            kind: (*kind).into(),
            object: format!("{kind} a"),
            restarting: restarting_paths("apps", kind),
            replicas: (fields.iter().find(|(path, _)| *path == REPLICAS))
                .map(|(_, count)| [2, count.parse().unwrap()]),
            stays: false,
            fields: fields
                .iter()
                .map(|(path, value)| ((*path).into(), (*value).into()))
                .collect(),
        });
        Plan {
            writes: writes.collect(),
            end,
            waits: false,
            sequel: Sequel::default(),
        }
    }

    fn effects(stable: &Plan, new: &Plan) -> String {
        let effects = Finding::of(stable, new).effects.into_iter();
        let texts = effects.map(|(Topic { effect, kind, .. }, paths)| {
            format!("{effect:?} {kind}{}", String::from_iter(paths))
        });
        Vec::from_iter(texts).join("; ")
    }

    #[test]
    fn a_requeue_is_unknown_unless_it_recurs_as_before_and_a_missing_server_is_no_failure() {
        let with = |seconds: Option<u64>| {
            let mut plan = plan(&[], End::Complete);
            plan.sequel.requeue = seconds.map(Duration::from_secs);
            plan
        };
        for (stable, new, expected) in [
            (None, Some(86_400), "Unknown "),
            (Some(300), Some(5), "Unknown "),
            (Some(300), Some(280), ""),
            (Some(5), None, ""),
        ] {
            assert_eq!(effects(&with(stable), &with(new)), expected);
        }
        let end = End::Failed {
            kind: FaultKind::HttpUnavailable.name(),
            signature: String::new(),
            message: String::new(),
        };
        assert_eq!(effects(&with(None), &plan(&[], end)), "Unknown ");
    }

    #[test]
    fn only_the_difference_between_the_revisions_is_an_effect() {
        let set = |verb, fields| plan(&[(verb, "StatefulSet", fields)], End::Complete);
        let nothing = plan(&[], End::Complete);
        let restart = format!("Restart StatefulSet{IMAGE}");
        let fewer = "Restart StatefulSet/spec/replicas";
        let (drift, both) = (
            &[("/spec/replicas", "3")],
            &[("/spec/replicas", "3"), (IMAGE, "2")],
        );
        for (stable, new, expected) in [
            (
                &nothing,
                &set(Verb::Update, drift),
                "Update StatefulSet/spec/replicas",
            ),
            (&set(Verb::Update, drift), &set(Verb::Update, drift), ""),
            (&nothing, &set(Verb::Update, &[(REPLICAS, "1")]), fewer),
            (&set(Verb::Update, drift), &nothing, fewer),
            (
                &nothing,
                &set(
                    Verb::Update,
                    &[("/spec/updateStrategy/type", "RollingUpdate")],
                ),
                "Restart StatefulSet/spec/updateStrategy/type",
            ),
            (
                &set(Verb::Update, drift),
                &set(Verb::Update, both),
                &restart,
            ),
            (
                &set(Verb::Update, &[(IMAGE, "1")]),
                &set(Verb::Update, &[(IMAGE, "2")]),
                &restart,
            ),
            (&set(Verb::Update, &[(IMAGE, "1")]), &nothing, &restart),
            (
                &set(Verb::Create, &[(IMAGE, "1")]),
                &set(Verb::Create, &[(IMAGE, "2")]),
                &restart,
            ),
            (&set(Verb::Create, both), &set(Verb::Create, both), ""),
            (&set(Verb::Create, both), &nothing, "Delete StatefulSet"),
            (&set(Verb::Delete, &[]), &set(Verb::Delete, &[]), ""),
            (&nothing, &set(Verb::Delete, &[]), "Delete StatefulSet"),
        ] {
            assert_eq!(effects(stable, new), expected, "{stable:?} {new:?}");
        }
        let recreated = plan(
            &[
                (Verb::Delete, "Deployment", &[]),
                (Verb::Create, "Deployment", both),
            ],
            End::Complete,
        );
        assert_eq!(
            effects(&nothing, &recreated),
            "Delete Deployment; Restart Deployment; Create Deployment"
        );
    }

    #[test]
    fn an_early_end_is_never_unchanged() {
        let failed = |signature: &str| End::Failed {
            kind: "HandlerError",
            signature: signature.into(),
            message: String::new(),
        };
        for (stable, new, expected) in [
            (End::Incomplete, End::Incomplete, "Unknown "),
            (End::Outage, End::Outage, "Unknown "),
            (End::Complete, failed("a"), "Failure HandlerError"),
            (failed("b"), failed("a"), "Failure HandlerError"),
            (failed("a"), failed("a"), ""),
        ] {
            let (stable, new) = (plan(&[], stable), plan(&[], new));
            assert_eq!(effects(&stable, &new), expected);
            let mut summary = Summary::default();
            summary.add(("a", "a"), Running::Stable, Finding::of(&stable, &new));
            assert_eq!(summary.unchanged, 0);
        }
    }

    #[test]
    fn a_step_gets_a_healthy_object_that_restarts() {
        let (nothing, mut summary) = (plan(&[], End::Complete), Summary::default());
        let restart = plan(
            &[(Verb::Update, "Deployment", &[(IMAGE, "2")])],
            End::Complete,
        );
        let update = plan(
            &[(Verb::Update, "ConfigMap", &[("/data/a", "2")])],
            End::Complete,
        );
        let unready = Plan {
            waits: true,
            ..nothing.clone()
        };
        for (name, stable, new) in [
            ("same", &nothing, &nothing),
            ("updated", &nothing, &update),
            ("unready", &unready, &restart),
            ("restarted", &nothing, &restart),
        ] {
            summary.add((name, name), Running::Stable, Finding::of(stable, new));
        }
        assert!(summary.witnesses().eq(["restarted", "updated"]));
        assert_eq!(
            (summary.objects, summary.unchanged, summary.groups().len()),
            (4, 1, 2)
        );
    }
}
