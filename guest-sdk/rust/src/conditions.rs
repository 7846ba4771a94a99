//! The conditions in the status of an object.
//!
//! ```
//! use configurator_sdk::conditions::{self, Condition};
//! use serde_json::json;
//!
//! let app = json!({"metadata": {"generation": 3}});
//! let now = "2026-01-01T00:00:00.000Z"; // `context.now` of the input
//! let available = Condition::new("Available", true, "Running", "").for_object(&app, now)?;
//! let status = json!({"conditions": [available]});
//! assert!(conditions::is_true(&json!({"status": status}), "Available"));
//! # Ok::<(), configurator_sdk::HandlerError>(())
//! ```

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{HandlerError, json};

/// A condition, with the fields of Kubernetes' `meta/v1` type.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Condition {
    /// The name of the condition, such as `Available`.
    #[serde(rename = "type")]
    pub type_: String,
    /// `True`, `False` or `Unknown`.
    pub status: String,
    /// The cause of the status, as one word in CamelCase.
    pub reason: String,
    /// The details, for people.
    pub message: String,
    /// The time at which the status last changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_transition_time: Option<String>,
    /// The generation of the object that the condition describes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
}

impl Condition {
    /// Creates a condition. The status `None` means `Unknown`.
    pub fn new(
        type_: &str,
        status: impl Into<Option<bool>>,
        reason: &str,
        message: impl Into<String>,
    ) -> Condition {
        let status = match status.into() {
            Some(true) => "True",
            Some(false) => "False",
            None => "Unknown",
        };
        Condition {
            type_: type_.to_owned(),
            status: status.to_owned(),
            reason: reason.to_owned(),
            message: message.into(),
            ..Condition::default()
        }
    }

    /// Sets the object's generation and the time of the transition. The time is `now`, unless the object already has this status.
    ///
    /// # Errors
    /// Fails fatally if JSON cannot represent the object.
    pub fn for_object(
        mut self,
        object: &impl Serialize,
        now: &str,
    ) -> Result<Condition, HandlerError> {
        let object = json::to_value(object)?;
        let unchanged =
            find_in(&object, &self.type_).filter(|earlier| earlier.status == self.status);
        // Typed clients drop fractions of a second, which would count as a change.
        let now = now
            .split_once('.')
            .map_or_else(|| now.to_owned(), |(seconds, _)| format!("{seconds}Z"));
        self.last_transition_time = unchanged
            .and_then(|earlier| earlier.last_transition_time)
            .or(Some(now));
        self.observed_generation = generation(&object);
        Ok(self)
    }
}

/// Returns the object's condition of this type, or `None` if it is absent or malformed.
pub fn find(object: &impl Serialize, type_: &str) -> Option<Condition> {
    find_in(&json::to_value(object).ok()?, type_)
}

/// Returns whether the condition is `True`. It does not count if it, or else the status, has observed only an earlier generation.
pub fn is_true(object: &impl Serialize, type_: &str) -> bool {
    let object = json::to_value(object).unwrap_or_default();
    find_in(&object, type_).is_some_and(|condition| {
        let observed = condition
            .observed_generation
            .or_else(|| object.pointer("/status/observedGeneration")?.as_i64());
        condition.status == "True" && (observed.is_none() || observed >= generation(&object))
    })
}

fn find_in(object: &Value, type_: &str) -> Option<Condition> {
    let all = object.pointer("/status/conditions")?.as_array()?;
    all.iter()
        .filter_map(|one| Condition::deserialize(one).ok())
        .find(|one| one.type_ == type_)
}

fn generation(object: &Value) -> Option<i64> {
    object.pointer("/metadata/generation")?.as_i64()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn app(generation: i64) -> Value {
        json!({"metadata": {"generation": generation}, "status": {"observedGeneration": 2, "conditions": [
            {"type": "Available", "status": "True", "lastTransitionTime": "earlier"},
            {"type": "Old", "status": "True", "observedGeneration": 1},
            {"type": "Failed", "status": "False"},
        ]}})
    }

    #[test]
    fn the_time_changes_only_with_the_status() {
        let now = "2026-01-01T00:00:00Z";
        for (status, text, time) in [
            (Some(true), "True", "earlier"),
            (Some(false), "False", now),
            (None, "Unknown", now),
        ] {
            let condition = Condition::new("Available", status, "Why", "")
                .for_object(&app(3), "2026-01-01T00:00:00.250Z");
            assert_eq!(
                json!(condition.unwrap()),
                json!({"type": "Available", "status": text, "reason": "Why", "message": "", "lastTransitionTime": time, "observedGeneration": 3})
            );
        }
    }

    #[test]
    fn a_stale_or_absent_condition_is_not_true() {
        let types = ["Available", "Old", "Failed", "Absent"];
        assert_eq!(
            types.map(|name| is_true(&app(2), name)),
            [true, false, false, false]
        );
        assert!(!is_true(&app(3), "Available"));
        assert!(find(&app(3), "Available").is_some());
        assert!(!is_true(&None::<Value>, "Available"));
    }
}
