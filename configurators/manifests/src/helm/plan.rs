//! Decides which hooks a revision runs, and with which options.

use std::collections::BTreeSet;

use configurator_sdk::{DesiredEntry, HandlerError, OnExisting, OnImmutable, Readiness};
use serde_json::{Value, json};

use super::facts::{Facts, Record, resource_of};
use super::hook::{Event, Hook, Phase};
use super::order::{self, Place};
use super::{is_kept, is_task, stamp};
use crate::application::Application;
use crate::dependencies::{Dependencies, is_workload, needs};
use crate::object::Object;

/// The maximum number of ordinary objects that the handler reads to find out whether a release exists.
const MAX_WITNESSES: usize = 20;

/// The effect of hooks on a set. Objects appear by index.
#[derive(Debug, Default)]
pub(crate) struct Plan {
    /// The tasks that belong to another event.
    pub(crate) omitted: BTreeSet<usize>,
    /// The hooks of the installation that must stay as they are.
    pub(crate) frozen: BTreeSet<usize>,
    /// The additional dependencies of each object.
    pub(crate) waits: Vec<Vec<usize>>,
    /// The reasons and messages of Events.
    pub(crate) warnings: Vec<(&'static str, String)>,
    record: Option<usize>,
}

impl Plan {
    /// Plans the hooks. Stamps the tasks among the objects, and appends the record. Calls `read` only for a release with tasks.
    pub(crate) fn of(
        objects: &mut Vec<Object>,
        dependencies: &mut Dependencies,
        application: Option<&Application>,
        read: impl FnOnce(&[Object], &BTreeSet<usize>) -> Result<Facts, HandlerError>,
    ) -> Result<Self, HandlerError> {
        let mut plan = Self::default();
        if objects.iter().all(|object| Hook::of(object).is_none()) {
            return Ok(plan);
        }
        let tasks = indexes(objects, is_task);
        let called = called_before_upgrade(objects, dependencies);
        let (witnesses, facts) = if tasks.is_empty() {
            Default::default()
        } else {
            let witnesses = witnesses(objects, dependencies);
            let mut wanted = &tasks | &witnesses;
            wanted.extend(called.iter().map(|(_, workload)| workload));
            (witnesses, read(objects, &wanted)?)
        };
        let recorded = application.filter(|_| !tasks.is_empty() && facts.refusal.is_none());
        let revision = recorded.map(|application| &*application.spec.revision);
        let evidence = &witnesses | &indexes(objects, is_upgrade_task);
        let event = match &facts.record {
            Some(record) if Some(&*record.revision) == revision => record.event,
            Some(_) => Event::Upgrade,
            None if evidence.iter().any(|index| facts.live.contains_key(index)) => Event::Takeover,
            // Nothing would ever end this installation.
            None if recorded.is_none() && witnesses.is_empty() => Event::Takeover,
            None => Event::Install,
        };
        let post_install = plan.select(objects, &facts, event, recorded.is_some());
        for (index, object) in objects
            .iter_mut()
            .enumerate()
            .filter(|(index, _)| tasks.contains(index))
        {
            stamp::apply(object, facts.live.get(&index), event, revision);
        }
        if let Some(application) = recorded {
            let record = Record {
                revision: application.spec.revision.clone(),
                event,
                post_install: post_install.join("\n"),
            };
            plan.record = Some(objects.len());
            objects.extend(record.to_objects(&application.metadata)?);
        }
        for (task, workload) in called {
            // The task calls the old version of the workload. A takeover keeps the entry of an absent task, which may have expired.
            let is_due = event == Event::Upgrade
                || event == Event::Takeover && facts.live.contains_key(&task);
            if is_due && facts.live.contains_key(&workload) {
                dependencies.remove_inferred(task, workload);
            }
        }
        plan.waits = order::waits(objects, &plan.places(objects, dependencies, event));
        if let Some(refusal) = facts.refusal {
            let message = format!(
                "hooks cannot tell an installation from an upgrade; allow get, apply, delete and watch for ConfigMaps: {refusal}"
            );
            plan.warnings.push(("HooksUnrecorded", message));
        }
        Ok(plan)
    }

    /// Finds the omitted and the frozen hooks. Returns the entries for [`Record::post_install`].
    fn select(
        &mut self,
        objects: &[Object],
        facts: &Facts,
        event: Event,
        is_recorded: bool,
    ) -> Vec<String> {
        let owed = facts
            .record
            .as_ref()
            .map_or("", |record| &record.post_install);
        let mut post_install = Vec::new();
        for (index, object) in objects.iter().enumerate() {
            let Some(hook) = Hook::of(object) else {
                continue;
            };
            let (name, live) = (object.entry_name(), facts.live.get(&index));
            let is_over = hook.upgrade.is_none() && event != Event::Install;
            if !is_task(object) {
                self.frozen.extend(is_over.then_some(index));
                continue;
            }
            if hook.install.is_none() && event == Event::Install
                || is_over
                    && is_recorded
                    && live.is_none()
                    && !owed.lines().any(|line| line == name)
            {
                self.omitted.insert(index);
                continue;
            }
            if hook.is_repeated {
                let message = format!(
                    "{name} runs before the other objects, but not again after them; split it into two hooks"
                );
                self.warnings.push(("HookSkipped", message));
            }
            if hook.upgrade.is_none() {
                // A later revision can still correct a task that has failed or is stuck.
                self.frozen
                    .extend(live.is_none_or(has_succeeded).then_some(index));
                post_install.extend((hook.install == Some(Phase::Post)).then_some(name));
            }
        }
        post_install
    }

    fn places<'a>(
        &self,
        objects: &'a [Object],
        dependencies: &Dependencies,
        event: Event,
    ) -> Vec<Option<Place<'a>>> {
        let places = objects.iter().enumerate().map(|(index, object)| {
            match Place::of(index, object, event) {
                _ if self.record == Some(index) => {
                    (event == Event::Install).then_some(Place::Record)
                }
                _ if self.omitted.contains(&index) => None,
                // A past task must not move its needs ahead of a migration.
                Place::Pre(_)
                    if event == Event::Upgrade
                        && self.frozen.contains(&index)
                        && is_task(object) =>
                {
                    None
                }
                place => Some(place),
            }
        });
        let mut places = Vec::from_iter(places);
        order::advance(&mut places, &needs::of(objects, dependencies));
        places
    }

    /// Returns the entry of an object, with the options that rules may override.
    pub(crate) fn entry(&self, index: usize, mut object: Object) -> DesiredEntry {
        let (is_hook, is_kept, is_workload) = (
            Hook::of(&object).is_some(),
            is_kept(&object),
            is_workload(&object),
        );
        let mut entry = DesiredEntry::new(object.entry_name(), object.content.take());
        if is_kept {
            entry = entry.on_delete(configurator_sdk::OnDelete::Retain);
        }
        match object.group_kind() {
            // An abandoned set leaves its record behind.
            _ if self.record == Some(index) => entry.on_existing(OnExisting::Adopt),
            _ if !is_hook => entry,
            ("batch", "Job") => entry.on_immutable(OnImmutable::Recreate),
            ("", "Pod") => entry
                .on_immutable(OnImmutable::Recreate)
                .ready_when(Readiness::Expression(
                    "object.status.phase == 'Succeeded'".into(),
                ))
                .failed_when("object.status.phase == 'Failed'"),
            ("", "ConfigMap" | "Secret" | "Service") | ("rbac.authorization.k8s.io", _)
                if !is_kept =>
            {
                entry.on_immutable(OnImmutable::Recreate)
            }
            (_, kind) if is_workload || kind == "CustomResourceDefinition" => entry,
            // The controller that would make it ready may come later in the release.
            _ => entry.ready_when(Readiness::Exists),
        }
    }
}

/// Returns ordinary objects that an installation creates after its record. Prefers workloads, because users create other kinds ahead.
fn witnesses(objects: &[Object], dependencies: &Dependencies) -> BTreeSet<usize> {
    let installation = Plan {
        omitted: indexes(objects, is_upgrade_task),
        ..Plan::default()
    };
    let places = installation.places(objects, dependencies, Event::Install);
    let mut found = indexes(objects, |object| {
        resource_of(object).is_some() && Hook::of(object).is_none()
    });
    found.retain(|index| places.get(*index) == Some(&Some(Place::Ordinary)));
    let workloads = &found & &indexes(objects, is_workload);
    let found = if workloads.is_empty() {
        found
    } else {
        workloads
    };
    found.into_iter().take(MAX_WITNESSES).collect()
}

/// Returns the pairs of a `pre-upgrade` task and an ordinary workload that it depends on.
fn called_before_upgrade(objects: &[Object], dependencies: &Dependencies) -> Vec<(usize, usize)> {
    let workloads = indexes(objects, |object| {
        is_workload(object) && Hook::of(object).is_none()
    });
    let tasks = indexes(objects, |object| {
        is_task(object) && Hook::of(object).is_some_and(|hook| hook.upgrade == Some(Phase::Pre))
    });
    let pairs = |task| {
        (&dependencies.of_object(task) & &workloads)
            .into_iter()
            .map(move |workload| (task, workload))
    };
    tasks.into_iter().flat_map(pairs).collect()
}

fn indexes(objects: &[Object], matches: impl Fn(&Object) -> bool) -> BTreeSet<usize> {
    let found = objects
        .iter()
        .enumerate()
        .filter(|(_, object)| matches(object));
    found.map(|(index, _)| index).collect()
}

fn is_upgrade_task(object: &Object) -> bool {
    is_task(object) && Hook::of(object).is_some_and(|hook| hook.install.is_none())
}

fn has_succeeded(task: &Value) -> bool {
    let conditions = task.pointer("/status/conditions").and_then(Value::as_array);
    let is_complete =
        |condition: &Value| condition["type"] == "Complete" && condition["status"] == "True";
    task.pointer("/status/phase") == Some(&json!("Succeeded"))
        || conditions.into_iter().flatten().any(is_complete)
}
