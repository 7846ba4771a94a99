//! Writes the revision into an immutable field of a task, so that the host replaces the task in each revision.

use serde_json::{Value, json};

use super::hook::{Event, Hook};
use crate::dependencies::pod_spec::{containers, items};
use crate::object::Object;
use crate::source::REVISION;

/// The variable that stamps a Pod, whose annotations are mutable.
const VARIABLE: &str = "CONFIGURATOR_HOOK_REVISION";

/// Stamps a task, unless that would repeat a run that had no stamp. `revision` is absent for a release without a record.
pub(super) fn apply(task: &mut Object, live: Option<&Value>, event: Event, revision: Option<&str>) {
    // A task from before the takeover is absent after a restore.
    let is_new = event != Event::Takeover || revision.is_none();
    let revision = revision.filter(|_| Hook::of(task).is_some_and(|hook| hook.upgrade.is_some()));
    // An absent Job that expires may have run.
    let expires = task
        .content
        .pointer("/spec/ttlSecondsAfterFinished")
        .is_some_and(Value::is_number);
    if event == Event::Upgrade && revision.is_some() || !expires && live.map_or(is_new, is_stamped)
    {
        // The server refuses a task that lacks the fields.
        let _ = match &*task.kind {
            "Pod" => stamp_pod(&mut task.content, revision),
            _ => revision.and_then(|revision| stamp_job(&mut task.content, revision)),
        };
    }
}

fn is_stamped(live: &Value) -> bool {
    let annotations = live.pointer("/spec/template/metadata/annotations");
    let mut variables =
        items(live, "/spec/containers").flat_map(|container| items(container, "/env"));
    annotations.is_some_and(|all| all.get(REVISION).is_some())
        || variables.any(|variable| variable["name"] == VARIABLE)
}

fn stamp_job(job: &mut Value, revision: &str) -> Option<()> {
    let metadata = field(job.pointer_mut("/spec/template")?, "metadata", json!({}))?;
    let annotations = field(metadata, "annotations", json!({}))?.as_object_mut()?;
    annotations.insert(REVISION.into(), revision.into());
    Some(())
}

/// Includes the images, because a server changes them in a finished Pod without running it.
fn stamp_pod(pod: &mut Value, revision: Option<&str>) -> Option<()> {
    let images =
        containers(pod.get("spec")?).filter_map(|container| container.get("image")?.as_str());
    let value = Vec::from_iter(revision.into_iter().chain(images)).join(" ");
    let variables = field(pod.pointer_mut("/spec/containers/0")?, "env", json!([]))?;
    variables
        .as_array_mut()?
        .push(json!({"name": VARIABLE, "value": value}));
    Some(())
}

/// Returns a field, and first fills it in if it is absent or null.
fn field<'a>(parent: &'a mut Value, name: &str, empty: Value) -> Option<&'a mut Value> {
    let value = parent.as_object_mut()?.entry(name).or_insert(Value::Null);
    if value.is_null() {
        *value = empty;
    }
    Some(value)
}
