//! What a handler says about its object in the object's status.

use configurator_core::field::text;
use serde_json::Value;

use crate::widgets::shortened;

/// The state of an object with an obstacle.
pub(crate) const NOT_READY: &str = "Not ready";
const MAX_WARNINGS: usize = 10;
/// The length of a remark, in characters.
const MAX_LENGTH: usize = 1000;

#[derive(Clone)]
pub(crate) struct Remarks {
    /// The message or reason of the condition `configurator.dev/Ready`, unless it is true.
    pub obstacle: Option<String>,
    pub warnings: Vec<String>,
    /// The chart, its version and the revision, if the object is a release.
    pub release: Option<String>,
}

impl Remarks {
    pub(crate) fn of(object: &Value) -> Self {
        let items = |pointer: &str| {
            object
                .pointer(pointer)
                .and_then(Value::as_array)
                .into_iter()
                .flatten()
        };
        let gate = items("/status/conditions").find(|condition| {
            text(condition, "/type") == "configurator.dev/Ready"
                && text(condition, "/status") != "True"
        });
        let obstacle = gate.map(|gate| match text(gate, "/message") {
            "" => text(gate, "/reason"),
            message => message,
        });
        let warnings = items("/status/warnings").filter_map(Value::as_str);
        let short = |remark: &str| shortened(remark, MAX_LENGTH);
        let (chart, version) = (
            text(object, "/status/chart"),
            text(object, "/status/version"),
        );
        let revision = object
            .pointer("/status/revision")
            .and_then(Value::as_u64)
            .filter(|_| !chart.is_empty());
        Self {
            release: revision
                .map(|revision| short(&format!("chart {chart} {version} · revision {revision}"))),
            obstacle: obstacle.map(short),
            warnings: warnings.take(MAX_WARNINGS).map(short).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_release_has_a_chart_and_a_revision() {
        let release = |status| Remarks::of(&json!({"status": status})).release;
        assert_eq!(
            release(json!({"chart": "redis", "version": "1.2.0", "revision": 3})).unwrap(),
            "chart redis 1.2.0 · revision 3"
        );
        assert_eq!(release(json!({"revision": 3})), None);
    }

    #[test]
    fn only_a_closed_gate_is_an_obstacle() {
        for (name, status, message, expected) in [
            (
                "configurator.dev/Ready",
                "False",
                "renew it",
                Some("renew it"),
            ),
            ("configurator.dev/Ready", "Unknown", "", Some("Expired")),
            ("configurator.dev/Ready", "True", "", None),
            ("Stalled", "False", "", None),
        ] {
            let condition =
                json!({"type": name, "status": status, "reason": "Expired", "message": message});
            let remarks = Remarks::of(
                &json!({"status": {"conditions": [condition], "warnings": [1, "due"]}}),
            );
            assert_eq!(remarks.obstacle.as_deref(), expected);
            assert_eq!(remarks.warnings, ["due"]);
        }
    }
}
