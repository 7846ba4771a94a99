//! Compares a live object with the content that an entry of a [desired set](crate::desired) describes.

use serde_json::Value;

/// Returns the path of the first field of `desired` that is missing or different in `live`, such as `.spec.replicas`. Returns `None` if a
/// write would change nothing.
///
/// Ignores fields that exist only in `live`, such as defaults and fields of other managers. Lists must have the same length, because an
/// extra item can matter, such as a rule in a Role or an argument of a container. Values that the server normalizes, such as quantities,
/// count as different. The caller discovers that they are equal by writing them.
#[must_use]
pub fn difference(desired: &Value, live: &Value) -> Option<String> {
    let mut path = String::new();
    differs(desired, live, &mut path).then_some(path)
}

/// Returns whether the values differ. If they do, `path` holds the path of the difference. Otherwise `path` is unchanged.
fn differs(desired: &Value, live: &Value, path: &mut String) -> bool {
    use std::fmt::Write as _;
    let length = path.len();
    match (desired, live) {
        (Value::Object(desired), Value::Object(live)) => {
            for (name, desired) in desired {
                match name.contains(['.', '/', '\'']) {
                    true => drop(write!(path, "['{name}']")),
                    false => drop(write!(path, ".{name}")),
                }
                let is_different = match live.get(name) {
                    Some(live) if !live.is_null() => differs(desired, live, path),
                    // Servers drop nulls and empty lists.
                    _ => {
                        !desired.is_null()
                            && desired.as_array().is_none_or(|items| !items.is_empty())
                    }
                };
                if is_different {
                    return true;
                }
                path.truncate(length);
            }
            false
        }
        (Value::Array(desired), Value::Array(live)) => {
            if desired.len() != live.len() {
                return true;
            }
            for (index, (desired, live)) in desired.iter().zip(live).enumerate() {
                let _ = write!(path, "[{index}]");
                if differs(desired, live, path) {
                    return true;
                }
                path.truncate(length);
            }
            false
        }
        // `2` equals `2.0`. Two integers use the exact comparison below, because `f64` rounds integers above 2^53.
        (Value::Number(desired), Value::Number(live)) if desired.is_f64() || live.is_f64() => {
            desired.as_f64() != live.as_f64()
        }
        (desired, live) => desired != live,
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    #[expect(
        clippy::needless_pass_by_value,
        reason = "callers pass `json!` and `expect!` values"
    )]
    #[track_caller]
    fn check(desired: Value, live: Value, expected: Expect) {
        let path = difference(&desired, &live);
        expected.assert_eq(path.as_deref().unwrap_or("none"));
    }

    #[test]
    fn fields_that_only_the_server_has_do_not_count() {
        check(
            json!({"spec": {"replicas": 2, "paused": null}}),
            json!({"spec": {"replicas": 2.0, "strategy": {}}, "status": {}}),
            expect!["none"],
        );
    }

    #[test]
    fn the_first_field_that_differs_is_named() {
        check(
            json!({"spec": {"replicas": 2}}),
            json!({"spec": {"replicas": 3}}),
            expect![".spec.replicas"],
        );
        check(
            json!({"metadata": {"labels": {"app.kubernetes.io/name": "web"}}}),
            json!({"metadata": {}}),
            expect![".metadata.labels"],
        );
        check(
            json!({"metadata": {"labels": {"app.kubernetes.io/name": "web"}}}),
            json!({"metadata": {"labels": {"app.kubernetes.io/name": "shop"}}}),
            expect![".metadata.labels['app.kubernetes.io/name']"],
        );
    }

    #[test]
    fn an_extra_list_item_is_a_difference() {
        check(
            json!({"rules": [{"verbs": ["get"]}]}),
            json!({"rules": [{"verbs": ["get"]}, {"verbs": ["*"]}]}),
            expect![".rules"],
        );
        check(
            json!({"rules": [{"verbs": ["get"]}]}),
            json!({"rules": [{"verbs": ["list"]}]}),
            expect![".rules[0].verbs[0]"],
        );
    }

    #[test]
    fn large_integers_are_compared_exactly() {
        let id = 1_u64 << 53;
        check(json!({"id": id}), json!({"id": id + 1}), expect![".id"]);
        check(json!({"id": id}), json!({"id": id}), expect!["none"]);
    }
}
