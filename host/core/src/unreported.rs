//! The status that a CRD gives a new object, so that tools such as `helm install --wait` do not take it for healthy.

use serde_json::Value;

/// The `observedGeneration` of an object on which nothing has reported.
pub const GENERATION: i64 = -1;

/// Returns an object's status, unless it has none or only the default.
#[must_use]
pub fn status(object: &Value) -> Option<&Value> {
    object.get("status").filter(|status| {
        !has_default(object) || status.as_object().is_some_and(|fields| fields.len() > 1)
    })
}

/// Returns whether the `observedGeneration` of an object is still the default.
#[must_use]
pub(crate) fn has_default(object: &Value) -> bool {
    object
        .get("status")
        .and_then(|status| status.get("observedGeneration"))
        .and_then(Value::as_i64)
        == Some(GENERATION)
}

/// Removes the default, and the status if it has nothing else.
pub fn remove(object: &mut Value) {
    if status(object).is_none() {
        object.as_object_mut().map(|fields| fields.remove("status"));
    } else if has_default(object) {
        object
            .get_mut("status")
            .and_then(Value::as_object_mut)
            .map(|fields| fields.remove("observedGeneration"));
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_default_is_removed() {
        for (status, expected) in [
            (json!({"observedGeneration": -1}), json!({})),
            (
                json!({"observedGeneration": -1, "a": 1}),
                json!({"status": {"a": 1}}),
            ),
            (
                json!({"observedGeneration": 1}),
                json!({"status": {"observedGeneration": 1}}),
            ),
            (json!({}), json!({"status": {}})),
        ] {
            let mut object = json!({"status": status});
            remove(&mut object);
            assert_eq!(object, expected);
        }
    }
}
