//! Converts a tree to a Rust type, and gives each error the position of its value.
//!
//! A type that takes anything, such as `serde_json::Value`, gets the JSON that kubectl would send. Other types get what they ask for: a
//! string keeps the text of `1.10`, a number can be in quotes, and a missing list or map is empty.

use serde::de::value::{CowStrDeserializer, MapAccessDeserializer, SeqDeserializer};
use serde::de::{
    DeserializeOwned, DeserializeSeed, Deserializer, IntoDeserializer, MapAccess, Visitor,
};

use crate::error::Error;
use crate::scalar::{Meaning, Scalar};
use crate::tree::{Content, Entry, Node};

impl Node<'_> {
    pub fn to<T: DeserializeOwned>(&self) -> Result<T, Error> {
        self.locate(T::deserialize(self))
    }

    fn locate<T>(&self, result: Result<T, Error>) -> Result<T, Error> {
        result.map_err(|error| error.at(self.position))
    }
}

fn visit_scalar<'de, V: Visitor<'de>>(
    text: &str,
    meaning: Meaning,
    visitor: V,
) -> Result<V::Value, Error> {
    match meaning {
        Meaning::Null => visitor.visit_unit(),
        Meaning::Bool(value) => visitor.visit_bool(value),
        Meaning::Integer(number) => visitor.visit_i64(number),
        Meaning::Large(number) => visitor.visit_f64(number as f64),
        Meaning::Float(number) if !number.is_finite() => Err(Error::new(
            "JSON has no infinity or NaN; put the value in quotes",
        )),
        // kubectl writes `1.0` and `1e3` without a fraction, so the server reads integers.
        Meaning::Float(number) => match number.to_string().parse() {
            Ok(whole) => visitor.visit_i64(whole),
            Err(_) => visitor.visit_f64(number),
        },
        Meaning::Text | Meaning::Merge => visitor.visit_str(text),
    }
}

macro_rules! forward {
    ($target:ident: $($method:ident)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.$target(visitor)
        }
    )*};
}

impl<'de> Deserializer<'de> for &Node<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.locate(match &self.content {
            Content::Scalar(scalar) => visit_scalar(&scalar.text, scalar.meaning, visitor),
            Content::List(items) => SeqDeserializer::new(items.iter()).deserialize_any(visitor),
            Content::Map(entries) => visitor.visit_map(&mut Entries(entries, Keys::AsInJson)),
            Content::Tagged(tagged) => tagged.1.deserialize_any(visitor),
        })
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.untagged() {
            Content::Scalar(scalar) if !self.is_null() => {
                self.locate(visitor.visit_str(&scalar.text))
            }
            _ => self.deserialize_any(visitor),
        }
    }

    fn deserialize_u64<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let Content::Scalar(Scalar { text, .. }) = self.untagged() else {
            return self.deserialize_any(visitor);
        };
        self.locate(match Meaning::of(&text.trim().to_ascii_lowercase()) {
            Meaning::Large(number) => visitor.visit_u64(number),
            meaning => visit_scalar(text, meaning, visitor),
        })
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.is_null() {
            true => visitor.visit_none(),
            false => visitor.visit_some(self),
        }
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.is_null() {
            true => visitor.visit_seq(SeqDeserializer::new(<&[Node<'_>]>::default().iter())),
            false => self.deserialize_any(visitor),
        }
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.locate(match self.untagged() {
            Content::Map(entries) => {
                let mut rest = Entries(entries, Keys::AsWritten);
                // If entries remain, the visitor has refused the first of them.
                let result = visitor.visit_map(&mut rest);
                result.map_err(|error| {
                    error.at(rest.0.first().map_or(self.position, |entry| entry.position))
                })
            }
            // serde would fill the fields of a struct from the items.
            Content::List(_) => Err(Error::new("expected a map, but found a list")),
            _ if self.is_null() => visitor.visit_map(&mut Entries(&[], Keys::AsWritten)),
            _ => self.deserialize_any(visitor),
        })
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_map(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let position = self.position;
        let (name, value) = match &self.content {
            Content::Scalar(scalar) => (&*scalar.text, Node::null(position)),
            Content::Tagged(tagged) => (tagged.0.as_str(), tagged.1.clone()),
            Content::Map(entries) => match entries.as_slice() {
                [entry] => (&*entry.key.text, entry.value.clone()),
                _ => return Err(position.error("expected a map with exactly one key")),
            },
            Content::List(_) => return self.deserialize_any(visitor),
        };
        let key = Scalar {
            text: name.into(),
            meaning: Meaning::Text,
        };
        let entry = [Entry {
            position,
            key,
            value,
        }];
        self.locate(
            visitor.visit_enum(MapAccessDeserializer::new(Entries(&entry, Keys::AsWritten))),
        )
    }

    forward!(deserialize_str: deserialize_string deserialize_char deserialize_identifier);
    forward!(deserialize_u64: deserialize_bool deserialize_f32 deserialize_f64 deserialize_u8 deserialize_u16 deserialize_u32);
    forward!(deserialize_u64: deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64);
    serde::forward_to_deserialize_any!(bytes byte_buf unit unit_struct tuple tuple_struct ignored_any);
}

impl IntoDeserializer<'_, Error> for &Node<'_> {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

/// The remaining entries of a map.
struct Entries<'n, 'a>(&'n [Entry<'a>], Keys);

enum Keys {
    AsWritten,
    AsInJson,
}

impl<'de> MapAccess<'de> for Entries<'_, '_> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, Error> {
        let Some(Entry { position, key, .. }) = self.0.first() else {
            return Ok(None);
        };
        let name = match self.1 {
            Keys::AsWritten => key.text.clone(),
            Keys::AsInJson => key.key_name(),
        };
        let key = seed.deserialize(CowStrDeserializer::<Error>::new(name));
        key.map(Some).map_err(|error| error.at(*position))
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        let Entry { value, .. } = self
            .0
            .split_off_first()
            .ok_or_else(|| Error::new("the map has no more values"))?;
        value.locate(seed.deserialize(value))
    }
}
