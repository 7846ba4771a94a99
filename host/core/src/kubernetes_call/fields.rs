//! The top-level fields of a JSON object, with unambiguous names.

use std::borrow::Cow;
use std::fmt;

use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

use crate::field::Name;

/// The names of an object's fields, each with the text of its value, in order.
pub(super) struct Fields<'a>(Vec<(Cow<'a, str>, &'a RawValue)>);

impl<'a> Fields<'a> {
    /// Reads the fields of `text`. The names in `identity` must be unambiguous.
    ///
    /// Servers differ in how they treat duplicate fields and case. Some use the first duplicate, others use the last, and some ignore case.
    /// This function rejects an object if these differences could change its identity.
    ///
    /// # Errors
    /// Fails if `text` is not a JSON object or a name is ambiguous. `subject` names the object in the message.
    pub(super) fn of(text: &'a str, subject: &str, identity: &[&str]) -> Result<Self, String> {
        let fields: Self =
            serde_json::from_str(text).map_err(|_| format!("{subject} must be a JSON object"))?;
        let mut seen: Vec<&str> = Vec::new();
        for (name, _) in &fields.0 {
            if identity.contains(&&**name) {
                if seen.contains(&&**name) {
                    return Err(format!("{subject} has the field `{name}` twice"));
                }
                seen.push(name);
            }
            let folded = (!name.is_ascii()).then(|| fold_case(name));
            let folded = folded.as_deref().unwrap_or(name);
            let lookalike = identity
                .iter()
                .find(|known| **known != *name && known.eq_ignore_ascii_case(folded));
            if let Some(lookalike) = lookalike {
                return Err(format!(
                    "{subject} has a field {name:?}, which some servers read as `{lookalike}`"
                ));
            }
            // Servers parse an apply as YAML, where this key merges another object into this one.
            if name == "<<" {
                return Err(format!(
                    "{subject} has a field \"<<\", which YAML reads as a merge"
                ));
            }
        }
        Ok(fields)
    }

    /// Returns the text of a field, or `None` if it is absent or `null`.
    pub(super) fn get(&self, name: &str) -> Option<&'a str> {
        self.raw(name).filter(|text| *text != "null")
    }

    /// Returns the text of a field, including `null`.
    pub(super) fn raw(&self, name: &str) -> Option<&'a str> {
        let found = self.0.iter().find(|(field, _)| field == name);
        found.map(|(_, value)| value.get())
    }

    /// Returns whether the field is present and is a string with this value.
    pub(super) fn has_value(&self, name: &str, value: &str) -> bool {
        let actual = self.raw(name).map(serde_json::from_str::<Name<'_>>);
        matches!(actual, Some(Ok(Name(actual))) if actual == value)
    }

    /// Returns the value of a string field.
    pub(super) fn string(&self, name: &str) -> Option<String> {
        serde_json::from_str(self.raw(name)?).ok()
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| &**name)
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Fields<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Object;

        impl<'de> Visitor<'de> for Object {
            type Value = Vec<(Cow<'de, str>, &'de RawValue)>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut fields = Vec::new();
                while let Some((Name(name), value)) = map.next_entry()? {
                    fields.push((name, value));
                }
                Ok(fields)
            }
        }

        deserializer.deserialize_map(Object).map(Self)
    }
}

/// Folds case like case-insensitive decoders do. Two non-ASCII characters fold to an ASCII letter.
pub(super) fn fold_case(name: &str) -> String {
    name.chars()
        .map(|character| match character {
            '\u{212a}' => 'k',
            '\u{17f}' => 's',
            other => other.to_ascii_lowercase(),
        })
        .collect()
}
