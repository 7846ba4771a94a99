//! The conditions that the host keeps on a watched object. They follow kstatus, which kubectl, Flux and Helm use to wait for an object.

use configurator_cluster::objects::{items, text};
use configurator_core::document::Document;
use configurator_core::time::Timestamp;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::run::progress::{Progress, abridged};
use crate::telemetry::report::verdicts::conditions::{READY, RECONCILING, STALLED};
use crate::telemetry::report::verdicts::to_kubernetes_time;

/// The condition with which a handler keeps its object from being ready. It has a type of its own, because handlers may copy the host's
/// `Ready` from the object, and because it must outlast the attempts that overwrite `Ready`.
const GATE: &str = "configurator.dev/Ready";

/// Returns the condition of this type, unless it is true.
fn unmet<'a>(status: &'a Value, name: &str) -> Option<&'a Value> {
    let mut conditions = items(status, "/conditions").iter();
    conditions
        .find(|condition| text(condition, "/type") == name && text(condition, "/status") != "True")
}

/// Returns the condition with which a handler says that its object is not ready.
pub(crate) fn closed_gate(object: &Document) -> Option<Value> {
    // Few objects have one, so this spares parsing the others.
    let has = |part: &str| object.as_str().contains(part);
    (has(GATE) && (has(r#""False""#) || has(r#""Unknown""#))).then_some(())?;
    unmet(&object.read::<WithStatus>().ok()?.status, GATE).cloned()
}

#[derive(Deserialize)]
struct WithStatus {
    status: Value,
}

/// Returns whether a handler's status denies `Ready` in a way that has no effect. A copy of the host's conditions has `Reconciling` too.
pub(super) fn lacks_gate(status: &Value) -> bool {
    let mut conditions = items(status, "/conditions").iter();
    unmet(status, READY).is_some()
        && !conditions.any(|condition| [GATE, RECONCILING].contains(&text(condition, "/type")))
}

fn is_own(condition: &Value) -> bool {
    [READY, RECONCILING, STALLED].contains(&text(condition, "/type"))
}

/// Removes the host's conditions from a status.
pub(super) fn remove(status: &mut Value) {
    if let Some(Value::Array(conditions)) = status.get_mut("conditions") {
        conditions.retain(|condition| !is_own(condition));
    }
}

/// Returns the fields of a status that come from the handler.
pub(super) fn rest(status: &Value) -> Map<String, Value> {
    let mut status = status.clone();
    remove(&mut status);
    let mut fields = status.as_object().cloned().unwrap_or_default();
    fields.retain(|name, value| match name.as_str() {
        "conditions" => *value != json!([]),
        name => name != "observedGeneration",
    });
    fields
}

/// Sets the host's conditions and `observedGeneration` in a status. Without `progress`, copies them from the status `before`.
pub(super) fn update(
    status: &mut Value,
    before: &Value,
    progress: Option<&Progress>,
    generation: Option<Value>,
    now: Timestamp,
) {
    let earlier = items(before, "/conditions");
    let mut conditions = Vec::from_iter(
        items(status, "/conditions")
            .iter()
            .filter(|condition| !is_own(condition))
            .cloned(),
    );
    let generation = progress
        .and(generation)
        .or_else(|| before.get("observedGeneration").cloned());
    match progress {
        None => conditions.extend(
            earlier
                .iter()
                .filter(|condition| is_own(condition))
                .cloned(),
        ),
        Some(progress) => {
            let (holding, reason, message) = match progress {
                Progress::Ready => match unmet(status, GATE) {
                    None => (READY, "Succeeded", String::new()),
                    Some(gate) => {
                        let reason =
                            Some(text(gate, "/reason")).filter(|reason| !reason.is_empty());
                        (
                            RECONCILING,
                            reason.unwrap_or("Progressing"),
                            text(gate, "/message").to_owned(),
                        )
                    }
                },
                Progress::Waiting(message) => (RECONCILING, "Progressing", message.clone()),
                Progress::Retrying(failure, ..) => {
                    (RECONCILING, "Retrying", failure.fault.describe())
                }
                Progress::Restored(message) => {
                    (STALLED, crate::telemetry::report::RESTORED, message.clone())
                }
                Progress::Failed(message) => (STALLED, "Failed", message.clone()),
            };
            let message = abridged(&message);
            conditions.extend([READY, RECONCILING, STALLED].map(|name| {
                let value = if name == holding { "True" } else { "False" };
                let unchanged = earlier.iter().find(|condition| {
                    text(condition, "/type") == name && text(condition, "/status") == value
                });
                let since =
                    unchanged.and_then(|condition| condition.get("lastTransitionTime").cloned());
                json!({
                    "type": name,
                    "status": value,
                    "reason": reason,
                    "message": if name == holding || name == READY { &message } else { "" },
                    "lastTransitionTime": since.unwrap_or_else(|| json!(to_kubernetes_time(now))),
                })
            }));
        }
    }
    if let Value::Object(status) = status {
        status.insert("conditions".to_owned(), conditions.into());
        status.extend(generation.map(|generation| ("observedGeneration".to_owned(), generation)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_gate_keeps_a_successful_object_from_being_ready() {
        let failed = Progress::Failed(String::new());
        for (name, value, progress, expected) in [
            (GATE, "False", &Progress::Ready, (RECONCILING, "Upgrading")),
            (
                GATE,
                "Unknown",
                &Progress::Ready,
                (RECONCILING, "Upgrading"),
            ),
            (GATE, "True", &Progress::Ready, (READY, "Succeeded")),
            (GATE, "False", &failed, (STALLED, "Failed")),
            (GATE, "True", &failed, (STALLED, "Failed")),
            (READY, "False", &Progress::Ready, (READY, "Succeeded")),
        ] {
            let mut status =
                json!({"conditions": [{"type": name, "status": value, "reason": "Upgrading"}]});
            assert_eq!(lacks_gate(&status), name == READY);
            update(
                &mut status,
                &json!({}),
                Some(progress),
                None,
                Timestamp::default(),
            );
            assert!(!lacks_gate(&status));
            let holding = items(&status, "/conditions")
                .iter()
                .filter(|one| one["type"] != GATE && one["status"] == "True");
            assert_eq!(
                Vec::from_iter(holding.map(|one| (text(one, "/type"), text(one, "/reason")))),
                [expected]
            );
        }
    }
}
