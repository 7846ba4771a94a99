//! Compares objects with the fields that a scenario expects.

use configurator_cluster::objects::text;
use configurator_core::count::counted;
use serde_json::{Value, json};

/// The field of an expected object without a name that holds the number of objects.
const COUNT: &str = "count";

/// Returns how the objects differ from an expected one. Without a name, it stands for those of `found` that have its labels.
pub(crate) fn unmet(expected: &Value, found: &[Value]) -> Vec<String> {
    // Any absence there would hold, even for a key that the Secret has.
    if text(expected, "/kind") == "Secret"
        && expected.get("stringData").is_some_and(Value::is_object)
    {
        return vec![format!(
            "{}: a stored Secret has no `stringData`; expect `data`, with values in base64",
            kind_and_name(expected)
        )];
    }
    if !text(expected, "/metadata/name").is_empty() {
        return match found.first() {
            None => vec![format!(
                "the object does not exist: {}",
                kind_and_name(expected)
            )],
            Some(found) => differences(expected, expected, found),
        };
    }
    let kind = text(expected, "/kind");
    let mut fields = expected.clone();
    let count = fields
        .as_object_mut()
        .and_then(|fields| fields.remove(COUNT));
    let labels = expected.pointer("/metadata/labels");
    let selector = json!({"metadata": {"labels": labels.unwrap_or(&json!({}))}});
    let selected = Vec::from_iter(
        found
            .iter()
            .filter(|one| labels.is_none() || has_fields(one, &selector)),
    );
    let with_labels = labels
        .map(|labels| format!(" with the labels {labels}"))
        .unwrap_or_default();
    let problem = match count.as_ref().map(Value::as_u64) {
        Some(None) => Some(format!("{kind}: `count` must be a whole number")),
        None if labels.is_none() => Some(format!(
            "an expected {kind} needs metadata.name, metadata.labels or `count`"
        )),
        None if selected.is_empty() => Some(format!("no {kind} exists{with_labels}")),
        Some(Some(count)) if count != selected.len() as u64 => {
            let names = Vec::from_iter(selected.iter().map(|one| text(one, "/metadata/name")));
            let objects = counted(selected.len(), "object");
            Some(format!(
                "{kind}{with_labels}: found {objects}, not {count}: {names:?}"
            ))
        }
        _ => None,
    };
    match problem {
        Some(problem) => vec![problem],
        None => (selected.into_iter())
            .flat_map(|one| differences(one, &fields, one))
            .collect(),
    }
}

/// Returns a warning for each `{}` of an expected object that passes although the object has fields there.
pub(crate) fn open_maps(expected: &Value, found: &[Value]) -> Vec<String> {
    let (Some(fields), [found]) = (expected.as_object(), found) else {
        return Vec::new();
    };
    let is_filled = |name: &str| {
        found
            .get(name)
            .and_then(Value::as_object)
            .is_some_and(|map| !map.is_empty())
    };
    let open = fields
        .iter()
        .filter(|(name, value)| **value == json!({}) && is_filled(name));
    Vec::from_iter(open.map(|(name, _)| {
        format!(
            "{}: `{name}: {{}}` accepts any fields; to expect none, write `{name}: null`",
            kind_and_name(found)
        )
    }))
}

fn differences(named: &Value, expected: &Value, found: &Value) -> Vec<String> {
    let line = |(path, difference)| format!("{}: {path} {difference}", kind_and_name(named));
    mismatches(expected, found).into_iter().map(line).collect()
}

fn kind_and_name(object: &Value) -> String {
    let [kind, namespace, name] =
        ["/kind", "/metadata/namespace", "/metadata/name"].map(|path| text(object, path));
    format!("{kind} {namespace}/{name}")
}

/// Returns whether `found` has at least the fields of `expected`.
pub(crate) fn has_fields(found: &Value, expected: &Value) -> bool {
    mismatches(expected, found).is_empty()
}

/// Returns each path at which `found` does not match `expected`, with the difference.
pub(crate) fn mismatches(expected: &Value, found: &Value) -> Vec<(String, String)> {
    let mut paths = Vec::new();
    collect(expected, Some(found), "", &mut paths);
    paths
}

/// Returns whether a value asks only for fields to be absent.
fn is_absence(expected: &Value) -> bool {
    match expected {
        Value::Object(fields) => !fields.is_empty() && fields.values().all(is_absence),
        other => other.is_null(),
    }
}

/// Collects the paths at which `found` does not match `expected`. Lists must have the same length, except those of conditions.
fn collect(expected: &Value, found: Option<&Value>, path: &str, paths: &mut Vec<(String, String)>) {
    let has_type = |condition: &Value| condition.get("type").is_some_and(Value::is_string);
    match (expected, found) {
        (Value::Array(expected), None | Some(Value::Array(_)))
            if path.ends_with(".conditions")
                && !expected.is_empty()
                && expected.iter().all(has_type) =>
        {
            for condition in expected {
                let name = text(condition, "/type");
                let mut all = found.and_then(Value::as_array).into_iter().flatten();
                let own = all.find(|other| text(other, "/type") == name);
                if own.is_some() || condition.get("status") != Some(&Value::Null) {
                    collect(condition, own, &format!("{path}[{name}]"), paths);
                }
            }
        }
        (expected, None) if is_absence(expected) => {}
        (expected, None) => paths.push((path.to_owned(), format!("is absent, not {expected}"))),
        (Value::Object(expected), Some(Value::Object(found))) => {
            for (name, expected) in expected {
                collect(expected, found.get(name), &format!("{path}.{name}"), paths);
            }
        }
        (Value::Array(expected), Some(Value::Array(found))) if expected.len() == found.len() => {
            for (index, (expected, found)) in expected.iter().zip(found).enumerate() {
                collect(expected, Some(found), &format!("{path}[{index}]"), paths);
            }
        }
        (Value::Object(expected), Some(found)) if expected.is_empty() && !found.is_null() => {}
        (expected, Some(found)) if expected == found => {}
        // The reader turns `1.0` into `1`.
        (expected, Some(found)) if found.is_f64() && expected.as_f64() == found.as_f64() => {}
        (Value::Null, Some(found)) => {
            paths.push((path.to_owned(), format!("is {found}, not absent")))
        }
        (expected, Some(found)) => {
            paths.push((path.to_owned(), format!("is {found}, not {expected}")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(name: &str, tier: &str) -> Value {
        let conditions =
            json!([{"type": "Scheduled", "status": "True"}, {"type": "Ready", "status": "False"}]);
        json!({"kind": "Pod", "metadata": {"namespace": "a", "name": name, "labels": {"tier": tier}}, "status": {"conditions": conditions}})
    }

    fn unmet_by_pods(fields: &Value) -> String {
        let mut expected = json!({"kind": "Pod"});
        expected
            .as_object_mut()
            .unwrap()
            .extend(fields.as_object().unwrap().clone());
        unmet(
            &expected,
            &[pod("x", "web"), pod("y", "web"), pod("z", "db")],
        )
        .join("\n")
    }

    #[test]
    fn null_asks_for_an_absent_field_and_a_condition_matches_by_its_type() {
        let ready = |status: Value| json!({"conditions": [{"type": "Ready", "status": status}]});
        for (status, problem) in [
            (json!({"phase": null, "deep": {"er": null}}), ""),
            (ready(json!("False")), ""),
            (
                json!({"conditions": [{"type": "Other", "status": null}]}),
                "",
            ),
            (
                ready(json!("True")),
                r#".status.conditions[Ready].status is "False", not "True""#,
            ),
            (
                ready(Value::Null),
                r#".status.conditions[Ready].status is "False", not absent"#,
            ),
            (
                json!({"conditions": [{"type": "Other"}]}),
                ".status.conditions[Other] is absent",
            ),
            (json!({"conditions": []}), ", not []"),
            (json!({"deep": {}}), ".status.deep is absent"),
        ] {
            let found = unmet_by_pods(&json!({"metadata": {"name": "x"}, "status": status}));
            assert!(
                found.contains(problem) && found.is_empty() == problem.is_empty(),
                "{found}"
            );
        }
    }

    #[test]
    fn a_secret_is_not_expected_by_its_string_data() {
        let found = json!({"kind": "Secret", "metadata": {"name": "a"}, "data": {"x": "eA=="}});
        let expected =
            json!({"kind": "Secret", "metadata": {"name": "a"}, "stringData": {"x": null}});
        assert!(
            unmet(&expected, &[found])
                .concat()
                .contains("expect `data`")
        );
    }

    #[test]
    fn an_object_without_a_name_stands_for_all_with_its_labels() {
        let tier = |tier: &str| json!({"labels": {"tier": tier}});
        for (fields, problem) in [
            (json!({"metadata": tier("web")}), ""),
            (json!({"metadata": tier("web"), "count": 2}), ""),
            (json!({"metadata": tier("cache"), "count": 0}), ""),
            (json!({"count": 3}), ""),
            (
                json!({"metadata": tier("cache")}),
                "no Pod exists with the labels",
            ),
            (
                json!({"metadata": tier("db"), "count": 0}),
                r#"found 1 object, not 0: ["z"]"#,
            ),
            (
                json!({"metadata": tier("web"), "spec": {"a": 1}}),
                "Pod a/y: .spec is absent",
            ),
            (json!({"count": "2"}), "must be a whole number"),
            (json!({}), "needs metadata.name"),
        ] {
            let found = unmet_by_pods(&fields);
            assert!(
                found.contains(problem) && found.is_empty() == problem.is_empty(),
                "{found}"
            );
        }
        assert_eq!(
            open_maps(&json!({"status": {}}), &[pod("x", "web")]).len(),
            1
        );
    }

    #[test]
    fn an_empty_map_asks_only_that_a_field_exists() {
        let expected = json!({"data": {"password": {}}});
        assert!(has_fields(&json!({"data": {"password": "a"}}), &expected));
        assert!(!has_fields(&json!({"data": {"user": "a"}}), &expected));
    }
}
