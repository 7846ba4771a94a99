//! Compares an object with the fields that it is expected to have.

use serde_json::Value;

use super::Finding;
use crate::conclusion::truncate_message;

/// The maximum number of lines in a diff.
const MAX_LINES: usize = 20;

/// Passes if `actual` has every field of `expected`. Null stands for an absent field.
///
/// Each item of a list must match some item of the actual list, in any order. An empty list matches only an empty or absent one.
pub(super) fn compare(expected: &Value, actual: &Value) -> Finding {
    let mut diff = differences("", expected, actual);
    let mut finding = match diff.as_slice() {
        [] => Finding::of(true, "all fields match"),
        [only] => Finding::of(false, only),
        [first, rest @ ..] => {
            Finding::of(false, format!("{first}; other differences: {}", rest.len()))
        }
    };
    diff.truncate(MAX_LINES);
    finding.diff = diff;
    finding
}

fn differences(path: &str, expected: &Value, actual: &Value) -> Vec<String> {
    match (expected, actual) {
        (Value::Object(fields), Value::Object(_) | Value::Null) if !fields.is_empty() => {
            let fields = fields.iter();
            let field =
                |(name, expected)| differences(&format!("{path}.{name}"), expected, &actual[name]);
            fields.flat_map(field).collect()
        }
        (Value::Object(_), Value::Object(_)) => Vec::new(),
        (Value::Array(expected), Value::Null) if expected.is_empty() => Vec::new(),
        (Value::Array(expected), Value::Array(actual)) if !expected.is_empty() => {
            let items = expected.iter();
            items
                .flat_map(|item| closest_item_differences(path, item, actual))
                .collect()
        }
        _ if expected == actual => Vec::new(),
        _ => vec![truncate_message(&format!(
            "{path} is {}, expected {}",
            describe(actual),
            describe(expected)
        ))],
    }
}

/// Returns the differences of the item that matches best. Skips items whose `name` or `type` differs from the expected one.
fn closest_item_differences(path: &str, expected: &Value, items: &[Value]) -> Vec<String> {
    let has_other_key = |item: &Value| {
        let differs = |key| expected.get(key).is_some_and(|value| item[key] != *value);
        ["name", "type"].into_iter().any(differs)
    };
    let is_candidate = |item: &Value| match expected {
        Value::Object(_) | Value::Array(_) => !has_other_key(item),
        scalar => scalar == item,
    };
    let candidates = items.iter().enumerate();
    candidates
        .filter(|(_, item)| is_candidate(item))
        .map(|(index, item)| differences(&format!("{path}[{index}]"), expected, item))
        .min_by_key(Vec::len)
        .unwrap_or_else(|| vec![truncate_message(&format!("{path} lacks {expected}"))])
}

fn describe(value: &Value) -> String {
    match value {
        Value::Null => "absent".to_owned(),
        value => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    #[track_caller]
    fn check(spec: Value, expected: Expect) {
        let ports = json!([{"name": "web", "port": 80}, {"name": "admin", "port": 81}]);
        let actual = json!({"spec": {"ports": ports, "tags": ["a", "b"], "paused": false}});
        expected.assert_eq(&compare(&json!({"spec": spec}), &actual).diff.join("\n"));
    }

    #[test]
    fn lists_match_by_key_or_in_any_order() {
        check(
            json!({"ports": [{"port": 81}, {"name": "web"}], "tags": ["b"], "other": null}),
            expect![""],
        );
        check(
            json!({"ports": [{"name": "admin", "port": 80}, {"name": "debug"}], "tags": ["c"]}),
            expect![[r#"
                .spec.ports[1].port is 81, expected 80
                .spec.ports lacks {"name":"debug"}
                .spec.tags lacks "c""#]],
        );
        check(
            json!({"tags": [], "paused": null, "status": {"ready": true}, "selector": {}}),
            expect![[r#"
                .spec.paused is false, expected absent
                .spec.selector is absent, expected {}
                .spec.status.ready is absent, expected true
                .spec.tags is ["a","b"], expected []"#]],
        );
    }
}
