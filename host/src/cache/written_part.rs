//! Hashes the part of an object that a write can set, in one pass over its text.

use std::borrow::Cow;
use std::fmt;

use configurator_cluster::objects::hash;
use serde::de::{DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::query::Part;

/// Hashes the status or the content of an object, regardless of the order of its fields and of their escapes.
pub(super) fn digest_of_part(part: &Part, json: &str) -> u64 {
    let fields = match part {
        Part::Status => Fields::Status,
        _ => Fields::Content,
    };
    fields
        .deserialize(&mut serde_json::Deserializer::from_str(json))
        .unwrap_or_else(|_| hash(json))
}

/// The fields of a value that the digest covers.
#[derive(Clone, Copy)]
enum Fields {
    Status,
    Content,
    Metadata,
    All,
}

impl Fields {
    /// Returns what the digest covers of a field, or `None` if it skips the field.
    fn within(self, name: &str) -> Option<Self> {
        match (self, name) {
            (Self::Content, "metadata") => Some(Self::Metadata),
            (Self::Content, "apiVersion" | "kind" | "status") => None,
            (Self::Content | Self::All, _)
            | (Self::Status, "status")
            | (
                Self::Metadata,
                "uid" | "labels" | "annotations" | "ownerReferences" | "finalizers",
            ) => Some(Self::All),
            (Self::Status | Self::Metadata, _) => None,
        }
    }
}

impl<'de> DeserializeSeed<'de> for Fields {
    type Value = u64;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<u64, D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Fields {
    type Value = u64;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<u64, A::Error> {
        #[derive(Deserialize)]
        struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

        let mut sum = hash(b'{');
        while let Some(Name(name)) = map.next_key()? {
            if let Some(fields) = self.within(&name) {
                sum = sum.wrapping_add(hash((map.next_value_seed(fields)?, name)));
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(sum)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<u64, A::Error> {
        let mut digest = hash(b'[');
        while let Some(item) = items.next_element_seed(Self::All)? {
            digest = hash((digest, item));
        }
        Ok(digest)
    }

    fn visit_str<E>(self, text: &str) -> Result<u64, E> {
        Ok(hash((b's', text)))
    }

    fn visit_u64<E>(self, number: u64) -> Result<u64, E> {
        Ok(hash((b'u', number)))
    }

    fn visit_i64<E>(self, number: i64) -> Result<u64, E> {
        Ok(hash((b'i', number)))
    }

    fn visit_f64<E>(self, number: f64) -> Result<u64, E> {
        Ok(hash((b'f', number.to_bits())))
    }

    fn visit_bool<E>(self, flag: bool) -> Result<u64, E> {
        Ok(hash((b'b', flag)))
    }

    fn visit_unit<E>(self) -> Result<u64, E> {
        Ok(hash(b'n'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_changed_value_of_the_part_changes_its_digest() {
        let object = r#"{"kind":"A","metadata":{"uid":"u","generation":7},"spec":{"a":1,"b":2,"<":[3,4],"status":{}},"status":true}"#;
        for (old, new, changes_content, changes_status) in [
            (r#""a":1,"b":2"#, r#""b":2, "a":1"#, false, false),
            ("<", r"\u003c", false, false),
            (r#""kind":"A","#, "", false, false),
            ("7", "8", false, false),
            (r#""a":1,"b":2"#, r#""a":2,"b":1"#, true, false),
            ("3,4", "4,3", true, false),
            ("1", r#""1""#, true, false),
            ("{}", "[]", true, false),
            ("{}", "null", true, false),
            (r#""u""#, r#""v""#, true, false),
            ("true", "false", false, true),
        ] {
            let changed = object.replace(old, new);
            let differs = |part| digest_of_part(&part, object) != digest_of_part(&part, &changed);
            assert_eq!(
                [Part::Content, Part::Status].map(differs),
                [changes_content, changes_status],
                "{changed}"
            );
        }
    }
}
