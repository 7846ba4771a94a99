//! Reads the labels of a stored object. They precede its managed fields and its spec, which make up most of its bytes.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::{DeserializeSeed, Deserializer, Error as _, IgnoredAny, MapAccess, Visitor};

type Labels = BTreeMap<String, String>;

/// Returns the labels, and stops reading after them.
pub(crate) fn read(stored: &[u8]) -> serde_json::Result<Labels> {
    let mut found = None;
    let search = Search {
        path: &["metadata", "labels"],
        found: &mut found,
    };
    let result = search.deserialize(&mut serde_json::Deserializer::from_slice(stored));
    found.map_or_else(|| result.map(|()| Labels::new()), Ok)
}

/// Follows a path of field names to the labels.
struct Search<'a> {
    path: &'a [&'a str],
    found: &'a mut Option<Labels>,
}

impl<'de> DeserializeSeed<'de> for Search<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, input: D) -> Result<(), D::Error> {
        input.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for Search<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<(), A::Error> {
        let Self { path, found } = self;
        while let Some(name) = fields.next_key::<String>()? {
            match path {
                [last] if *last == name => {
                    *found = Some(fields.next_value()?);
                    // Only an error stops serde early.
                    return Err(A::Error::custom("found"));
                }
                [first, path @ ..] if *first == name => {
                    fields.next_value_seed(Search { path, found })?;
                }
                _ => drop(fields.next_value::<IgnoredAny>()?),
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    #[track_caller]
    fn check(stored: &str, expected: Expect) {
        let labels = super::read(stored.as_bytes()).map_err(|error| error.to_string());
        expected.assert_eq(&format!("{labels:?}"));
    }

    #[test]
    fn only_the_labels_of_the_metadata_are_read() {
        check(
            r#"{"metadata":{"annotations":{"labels":"x"},"labels":{"app":"\u0077eb"},"unread"#,
            expect![[r#"Ok({"app": "web"})"#]],
        );
        check(
            r#"{"metadata":{"name":"x"},"spec":{"labels":{"app":"web"}}}"#,
            expect!["Ok({})"],
        );
        check(
            r#"{"metadata":{"labels":{"app":1}}}"#,
            expect![[r#"Err("invalid type: integer `1`, expected a string at line 1 column 30")"#]],
        );
    }
}
