//! Removes what the host and the SDKs put around the text of a failure. A line number changes with every edit, so this
//! framing does not count in a golden file.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

static FRAMING: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let before =
        r#"ResourceGeneric: |RetryExceedLimit: |phase "[^"]*": |the handler returned an error: "#;
    let after = r#" \(phase "[^"]*"\)| \([^ ()]+\.(py|[cm]?[jt]sx?):\d+\)"#;
    let hook = r#"entry "transient#(\d+ )?(pre|post)-[a-z]+ [^"]*"|(transient#(\d+ )?)?(pre|post)-[a-z]+ (hook )?[A-Z]\S+ [^ :]+"#;
    Regex::new(&format!("{before}|{after}|{hook}")).ok()
});

/// The fields that hold users' data, in which every character counts.
const DATA: [&str; 5] = ["config", "data", "metadata", "spec", "stringData"];

pub(crate) fn without_framing(mut golden: Value) -> Value {
    visit(&mut golden);
    golden
}

fn visit(value: &mut Value) {
    match (value, &*FRAMING) {
        (Value::String(text), Some(framing)) => *text = framing.replace_all(text, "").into_owned(),
        (Value::Object(fields), _) => {
            for (name, field) in &mut *fields {
                if name
                    .split('.')
                    .next()
                    .is_some_and(|name| !DATA.contains(&name))
                {
                    visit(field);
                }
            }
            // The outcome sorts Events by their whole text.
            if let Some(Value::Array(events)) = fields.get_mut("events")
                && events
                    .iter()
                    .all(|event| event.as_str().is_some_and(|text| text.contains(": ")))
            {
                events.sort_by(|one, other| one.as_str().cmp(&other.as_str()));
            }
        }
        (Value::Array(items), _) => items.iter_mut().for_each(visit),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_data_of_an_object_counts_in_full() {
        let object =
            serde_json::json!({"end": {"objects": [{"data": {"text": "see (main.py:5)"}}]}});
        assert_eq!(without_framing(object.clone()), object);
    }

    #[test]
    fn only_the_text_of_a_failure_counts() {
        let earlier = r#"ResourceGeneric: phase "a": the handler returned an error: KeyError: 'x'"#;
        for (current, is_same) in [
            (r#"KeyError: 'x' (source.py:5) (phase "a")"#, true),
            ("KeyError: 'x'", true),
            ("KeyError: 'y'", false),
        ] {
            assert_eq!(
                without_framing(earlier.into()) == without_framing(current.into()),
                is_same,
                "{current}"
            );
        }
    }
}
