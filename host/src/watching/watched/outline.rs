//! Finds the fields of an object in its JSON text, without copying them.

use std::borrow::Cow;
use std::fmt;
use std::ops::Range;

use serde::Deserializer;
use serde::de::{DeserializeSeed, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::METADATA;

/// The number of fields that few objects exceed.
const USUAL_FIELDS: usize = 16;

/// The positions of an object's fields. The fields of `metadata` stand in for `metadata` itself.
#[derive(Debug, Clone)]
pub(super) struct Outline(Vec<Field>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Level {
    Object,
    Metadata,
}

#[derive(Debug, Clone)]
struct Field {
    level: Level,
    /// The name, with its quotes.
    name: Range<usize>,
    value: Range<usize>,
}

impl Outline {
    /// Scans well-formed JSON. Returns `None` unless it is an object. An object whose `metadata` is not a map has no fields.
    pub(super) fn of(text: &str) -> Option<Self> {
        let mut fields = Vec::with_capacity(USUAL_FIELDS);
        let scan = Scan {
            text,
            level: Level::Object,
            fields: &mut fields,
        };
        if scan
            .deserialize(&mut serde_json::Deserializer::from_str(text))
            .is_err()
        {
            fields.clear();
        }
        text.trim_start().starts_with('{').then_some(Self(fields))
    }

    /// Returns the name and the JSON of each field.
    pub(super) fn fields<'a>(
        &self,
        text: &'a str,
        level: Level,
    ) -> impl Iterator<Item = (Cow<'a, str>, &'a str)> {
        let fields = self.0.iter().filter(move |field| field.level == level);
        fields.filter_map(|field| {
            Some((
                string(text.get(field.name.clone())?)?,
                text.get(field.value.clone())?,
            ))
        })
    }

    /// Returns the JSON of a field whose name needs no escapes.
    pub(super) fn get<'a>(&self, text: &'a str, level: Level, name: &str) -> Option<&'a str> {
        let is_wanted = |field: &&Field| {
            field.level == level && text.get(field.name.start + 1..field.name.end - 1) == Some(name)
        };
        text.get(self.0.iter().rfind(is_wanted)?.value.clone())
    }
}

/// Decodes well-formed JSON. Returns `None` unless it is a string.
pub(super) fn string(json: &str) -> Option<Cow<'_, str>> {
    let content = json.strip_prefix('"')?.strip_suffix('"')?;
    match content.contains('\\') {
        true => serde_json::from_str(json).ok().map(Cow::Owned),
        false => Some(content.into()),
    }
}

struct Scan<'a> {
    text: &'a str,
    level: Level,
    fields: &'a mut Vec<Field>,
}

impl<'de> Visitor<'de> for Scan<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let Self {
            text,
            level,
            fields,
        } = self;
        let position = |part: &RawValue| {
            let start = part.get().as_ptr().addr() - text.as_ptr().addr();
            start..start + part.get().len()
        };
        while let Some(name) = map.next_key::<&RawValue>()? {
            if level == Level::Object && string(name.get()).as_deref() == Some(METADATA) {
                map.next_value_seed(Scan {
                    text,
                    level: Level::Metadata,
                    fields: &mut *fields,
                })?;
            } else {
                fields.push(Field {
                    level,
                    name: position(name),
                    value: position(map.next_value()?),
                });
            }
        }
        Ok(())
    }
}

impl<'de> DeserializeSeed<'de> for Scan<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_map(self)
    }
}
