//! Writes statuses under the CRDs of an earlier release. Server-side apply refuses a field that the CRD does not declare.

use serde_json::Value;

/// Sends an object, and sends it again without the fields of its status that the server does not know.
pub(crate) async fn write_declared<T, F: Future<Output = Result<T, kube::Error>>>(
    mut object: Value,
    send: impl Fn(Value) -> F,
) -> Result<T, kube::Error> {
    loop {
        match send(object.clone()).await {
            // Each round removes a field, so the loop ends.
            Err(kube::Error::Api(refused)) if remove_undeclared(&mut object, &refused.message) => {}
            sent => return sent,
        }
    }
}

/// Removes the fields that a refusal names, and returns whether there were any. The server reports them only in its message.
fn remove_undeclared(object: &mut Value, message: &str) -> bool {
    let mut has_removed = false;
    for line in message.lines() {
        let Some((place, _)) = line.split_once(": field not declared in schema") else {
            continue;
        };
        // All items of a list have the same schema.
        let place = String::from_iter(place.split(['[', ']']).step_by(2));
        if let (Some((_, path)), Some(status)) =
            (place.rsplit_once(" .status."), object.get_mut("status"))
        {
            has_removed |= remove(status, path);
        }
    }
    has_removed
}

fn remove(value: &mut Value, path: &str) -> bool {
    match (value, path.split_once('.')) {
        (Value::Array(items), _) => items
            .iter_mut()
            .fold(false, |has_removed, item| has_removed | remove(item, path)),
        (Value::Object(fields), Some((name, rest))) => fields
            .get_mut(name)
            .is_some_and(|field| remove(field, rest)),
        (Value::Object(fields), None) => fields.remove(path).is_some(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_refused_fields_of_the_status_are_removed() {
        let mut object = json!({"spec": {"a": 1}, "status": {"a": 1, "b": 1, "hosts": [{"failures": [{"a": 1, "b": 1}, {"a": 1}]}]}});
        for (place, is_removed) in [
            (".spec.a", false),
            (".status.b", true),
            (".status.b", false),
            ("errors:\n  .status.hosts[name=\"x.y\"].failures[0].a", true),
        ] {
            let message = format!(
                "failed to create typed patch object (/a; v1, Kind=A): {place}: field not declared in schema"
            );
            assert_eq!(
                remove_undeclared(&mut object, &message),
                is_removed,
                "{place}"
            );
        }
        assert_eq!(
            object,
            json!({"spec": {"a": 1}, "status": {"a": 1, "hosts": [{"failures": [{"b": 1}, {}]}]}})
        );
    }
}
