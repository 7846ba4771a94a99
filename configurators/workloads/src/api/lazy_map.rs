//! A lazily parsed JSON object.

use std::cell::OnceCell;
use std::ops::Deref;
use std::rc::Rc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

/// A large object that most calls never read, such as the spec of a Pod template. A JSON value other than an object counts as an empty
/// object.
#[derive(Clone, Default)]
pub struct LazyMap {
    /// The unparsed JSON. `None` if only `fields` holds the content.
    text: Option<Rc<RawValue>>,
    fields: OnceCell<Map<String, Value>>,
}

impl LazyMap {
    pub fn insert(&mut self, name: &str, value: Value) {
        let mut fields = self.fields.take().unwrap_or_else(|| self.parse());
        fields.insert(name.to_owned(), value);
        *self = Self {
            text: None,
            fields: fields.into(),
        };
    }

    fn text(&self) -> Option<&str> {
        self.text.as_deref().map(RawValue::get)
    }

    fn parse(&self) -> Map<String, Value> {
        let parsed = self.text().and_then(|text| serde_json::from_str(text).ok());
        parsed.unwrap_or_default()
    }
}

impl Deref for LazyMap {
    type Target = Map<String, Value>;

    fn deref(&self) -> &Self::Target {
        self.fields.get_or_init(|| self.parse())
    }
}

impl PartialEq for LazyMap {
    fn eq(&self, other: &Self) -> bool {
        self.text.is_some() && self.text() == other.text() || **self == **other
    }
}

impl Serialize for LazyMap {
    /// Writes the parsed fields, so that equal objects have equal hashes.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (**self).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for LazyMap {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self {
            text: Some(Box::<RawValue>::deserialize(deserializer)?.into()),
            fields: OnceCell::new(),
        })
    }
}
