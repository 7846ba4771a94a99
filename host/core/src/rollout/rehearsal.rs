//! Compares the plans of two revisions for each object, and groups what the new one does differently.

use std::collections::{BTreeMap, BTreeSet};

use crate::canary::position;

/// The number of names, and of paths, in a group.
const MAX_EXAMPLES: usize = 3;
/// The number of groups for each effect.
const MAX_KINDS: usize = 8;

/// What an upgrade does to an object, the gravest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// It deletes something.
    Delete,
    /// It replaces the Pods of a workload.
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
    /// The path below which a change replaces Pods, if the object has any.
    pub template: Option<&'static str>,
    /// The digest of each new value, by path.
    pub fields: BTreeMap<String, String>,
}

/// Returns the path below which a change of an object replaces its Pods or containers.
#[must_use]
pub fn template_of(group: &str, kind: &str) -> Option<&'static str> {
    match (group, kind) {
        ("apps", "Deployment" | "StatefulSet" | "DaemonSet") => Some("/spec/template"),
        ("", "Pod") => Some("/spec"),
        _ => None,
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
    },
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
}

/// The effects of an upgrade on one object.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Finding {
    /// The changed paths, by effect and kind.
    effects: BTreeMap<(Effect, String), BTreeSet<String>>,
    /// True if the object fails alike on both revisions.
    is_broken: bool,
    /// True if the object is not ready on the stable revision.
    is_unready: bool,
}

impl Finding {
    /// Returns where the new revision leaves an object otherwise than the stable one.
    #[must_use]
    pub fn of(stable: &Plan, new: &Plan) -> Self {
        let mut finding = Self {
            is_unready: stable.waits || matches!(stable.end, End::Failed { .. }),
            ..Self::default()
        };
        for write in &new.writes {
            finding.compare(write, stable, write.verb);
            let is_recreated =
                write.verb == Verb::Delete && twins(new, write, Verb::Create).next().is_some();
            if is_recreated
                && write.template.is_some()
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
                finding.compare(write, new, opposite);
            }
        }
        match &new.end {
            End::Complete => {}
            End::Incomplete | End::Outage => finding.add(Effect::Unknown, "", []),
            end if *end == stable.end => finding.is_broken = true,
            End::Failed { kind, .. } => finding.add(Effect::Failure, kind, []),
        }
        finding
    }

    /// Adds what the `other` plan lacks of a write. If it lacks the whole write, the effect is that of `alone`.
    fn compare(&mut self, write: &Write, other: &Plan, alone: Verb) {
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
            (false, Verb::Delete) => self.add(Effect::Delete, &write.kind, []),
            (true, _) | (false, Verb::Update) => {
                let is_in_template = |path: &&String| {
                    write
                        .template
                        .is_some_and(|template| path.starts_with(template))
                };
                match Vec::from_iter(paths.iter().filter(is_in_template).cloned()) {
                    restarting if restarting.is_empty() => {
                        self.add(Effect::Update, &write.kind, paths)
                    }
                    restarting => self.add(Effect::Restart, &write.kind, restarting),
                }
            }
        }
    }

    fn add(&mut self, effect: Effect, kind: &str, paths: impl IntoIterator<Item = String>) {
        (self.effects.entry((effect, kind.to_owned())).or_default()).extend(paths);
    }
}

/// Returns the writes of a plan with this verb to the object of a write.
fn twins<'a>(plan: &'a Plan, write: &'a Write, verb: Verb) -> impl Iterator<Item = &'a Write> {
    (plan.writes.iter()).filter(move |other| other.verb == verb && other.object == write.object)
}

/// The objects that share an effect on one kind.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Group {
    /// The number of objects.
    pub objects: u32,
    /// The first few changed paths.
    pub paths: BTreeSet<String>,
    /// The first few names.
    pub examples: BTreeSet<String>,
}

/// The findings for all objects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Summary {
    /// The number of objects.
    pub objects: u32,
    /// The objects without an effect that work.
    pub unchanged: u32,
    /// The objects that fail alike on both revisions.
    pub broken: u32,
    groups: BTreeMap<(Effect, String), Group>,
    /// The uid of each changed object, after its fitness for a step.
    changed: BTreeSet<(bool, Effect, (u64, u64), String)>,
}

impl Summary {
    /// Counts the object with this name and uid.
    pub fn add(&mut self, name: &str, uid: &str, finding: Finding) {
        self.objects += 1;
        self.broken += u32::from(finding.is_broken);
        self.unchanged += u32::from(finding.effects.is_empty() && !finding.is_broken);
        let effects = || finding.effects.keys().map(|(effect, _)| *effect);
        if let Some(gravest) = effects().min() {
            let is_unfit = finding.is_unready || effects().any(|effect| effect == Effect::Failure);
            // A canary defers deletions, so a restart shows more.
            let shown = match gravest {
                Effect::Delete => effects()
                    .find(|effect| *effect != Effect::Delete)
                    .unwrap_or(Effect::Create),
                other => other,
            };
            self.changed
                .insert((is_unfit, shown, position(uid), uid.to_owned()));
        }
        for (key, paths) in finding.effects {
            let group = self.groups.entry(key).or_default();
            group.objects += 1;
            keep_first(&mut group.paths, paths);
            keep_first(&mut group.examples, [name.to_owned()]);
        }
    }

    /// Returns the groups with their effects and kinds, the gravest first. Of very many kinds, it returns the most frequent.
    #[must_use]
    pub fn groups(&self) -> Vec<(Effect, &str, &Group)> {
        let mut all = Vec::from_iter(
            self.groups
                .iter()
                .map(|((effect, kind), group)| (*effect, kind.as_str(), group)),
        );
        all.sort_by_key(|(effect, _, group)| (*effect, std::cmp::Reverse(group.objects)));
        let by_effect = all.chunk_by(|one, other| one.0 == other.0);
        Vec::from_iter(
            by_effect
                .flat_map(|groups| groups.iter().take(MAX_KINDS))
                .copied(),
        )
    }

    /// Returns the uids of the changed objects that best show whether the upgrade works. Among equals, those come first that the smallest
    /// canary has anyway.
    pub fn witnesses(&self) -> impl Iterator<Item = &str> {
        let has_fit = self.changed.first().is_some_and(|(is_unfit, ..)| !is_unfit);
        (self.changed.iter())
            .filter(move |(is_unfit, ..)| *is_unfit != has_fit)
            .map(|(.., uid)| uid.as_str())
    }
}

fn keep_first(all: &mut BTreeSet<String>, added: impl IntoIterator<Item = String>) {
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
            template: template_of("apps", kind),
            fields: fields
                .iter()
                .map(|(path, value)| ((*path).into(), (*value).into()))
                .collect(),
        });
        Plan {
            writes: writes.collect(),
            end,
            waits: false,
        }
    }

    fn effects(stable: &Plan, new: &Plan) -> String {
        let effects = Finding::of(stable, new).effects.into_iter();
        let texts = effects.map(|((effect, kind), paths)| {
            format!("{effect:?} {kind}{}", String::from_iter(paths))
        });
        Vec::from_iter(texts).join("; ")
    }

    #[test]
    fn only_the_difference_between_the_revisions_is_an_effect() {
        let set = |verb, fields| plan(&[(verb, "StatefulSet", fields)], End::Complete);
        let nothing = plan(&[], End::Complete);
        let restart = format!("Restart StatefulSet{IMAGE}");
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
            summary.add("a", "a", Finding::of(&stable, &new));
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
            summary.add(name, name, Finding::of(stable, new));
        }
        assert!(summary.witnesses().eq(["restarted", "updated"]));
        assert_eq!(
            (summary.objects, summary.unchanged, summary.groups().len()),
            (4, 1, 2)
        );
    }
}
