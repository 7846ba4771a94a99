//! The conditions that the host keeps on a watched object. They follow kstatus, which kubectl, Flux and Helm use to wait for an object.

use configurator_core::time::Timestamp;
use serde_json::{Value, json};

use crate::objects::{items, text};
use crate::report::verdicts::conditions::{READY, RECONCILING, STALLED};
use crate::report::verdicts::to_kubernetes_time;
use crate::run::progress::{MAX_MESSAGE, Progress};

/// Sets the host's conditions and `observedGeneration` in a status. Without `progress`, copies them from the status `before`.
pub(super) fn update(
    status: &mut Value,
    before: &Value,
    progress: Option<&Progress>,
    generation: Option<Value>,
    now: Timestamp,
) {
    let is_own =
        |condition: &&Value| [READY, RECONCILING, STALLED].contains(&text(condition, "/type"));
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
        None => conditions.extend(earlier.iter().filter(is_own).cloned()),
        Some(progress) => {
            let (holding, reason, message) = match progress {
                Progress::Ready => (READY, "Succeeded", String::new()),
                Progress::Waiting(message) => (RECONCILING, "Progressing", message.clone()),
                Progress::Retrying(failure, ..) => {
                    (RECONCILING, "Retrying", failure.fault.to_string())
                }
                Progress::Restored(message) => (STALLED, crate::report::RESTORED, message.clone()),
                Progress::Failed(message) => (STALLED, "Failed", message.clone()),
            };
            let message = String::from_iter(message.chars().take(MAX_MESSAGE));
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
