//! A list of steps, of which a call decodes only those that it needs.
//!
//! Each call decodes the spec, and returns it in its notes (the data that the host stores between calls). To keep this cost independent of
//! the number of steps, the first phase *detaches* each long list: it moves the list into a pass-through argument, which stays unchanged.
//!
//! The argument is the array `[OFFSETS, NAME, STEP, NAME, STEP, …]`. `OFFSETS` is a string with the position of each later item.

use std::borrow::Cow;
use std::fmt;

use configurator_sdk::{Input, Output};
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{DeserializeOwned, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::value::{RawValue, to_raw_value};
use serde_json::{Value, json};

use crate::context::Context;
use crate::step::Step;

/// The fields of a spec that hold steps. The argument of a detached list has the name of its field.
const FIELDS: [&str; 3] = ["steps", "catch", "finally"];
/// The maximum length of a list that stays in the spec.
const MAX_INLINE: usize = 64;
/// The number of decimal digits of an offset.
const DIGITS: usize = 8;
/// The text before the first offset.
const START: &str = "[\"";

/// A list of steps.
#[derive(Debug, Default)]
pub struct Steps {
    inline: Vec<Step>,
    detached: Option<Detached>,
}

/// The value that replaces a detached list in the spec.
#[derive(Debug, Serialize, Deserialize)]
struct Detached {
    argument: String,
    count: usize,
    /// The size of the argument, in bytes.
    size: usize,
}

impl Steps {
    /// Returns the number of steps.
    #[must_use]
    pub fn count(&self) -> usize {
        self.detached
            .as_ref()
            .map_or(self.inline.len(), |list| list.count)
    }

    /// Returns all steps. Avoid this method in code that runs in every call.
    #[must_use]
    pub fn all(&self, context: &Context<'_>) -> Cow<'_, [Step]> {
        let Some(list) = &self.detached else {
            return Cow::Borrowed(&self.inline);
        };
        let steps = list.steps(context.client.input).into_iter();
        steps
            .filter_map(|step| Step::deserialize(step).ok())
            .collect()
    }

    pub(crate) fn get(&self, index: usize, input: &Input) -> Option<Cow<'_, Step>> {
        match &self.detached {
            None => self.inline.get(index).map(Cow::Borrowed),
            Some(list) => list.item(2 * index + 1, input).map(Cow::Owned),
        }
    }

    pub(crate) fn name(&self, index: usize, input: &Input) -> String {
        let name = match &self.detached {
            None => self.inline.get(index).map(|step| step.name.clone()),
            Some(list) => list.item(2 * index, input),
        };
        name.unwrap_or_default()
    }
}

impl Detached {
    fn item<T: DeserializeOwned>(&self, index: usize, input: &Input) -> Option<T> {
        let text = input.arg_json(&self.argument)?;
        if text.len() != self.size {
            // A recording has redacted the argument, so its offsets are wrong.
            let items: Vec<&RawValue> = serde_json::from_str(text).ok()?;
            return T::deserialize(*items.get(index + 1)?).ok();
        }
        let position = START.len() + index * DIGITS;
        let offset: usize = text.get(position..position + DIGITS)?.parse().ok()?;
        T::deserialize(&mut serde_json::Deserializer::from_str(text.get(offset..)?)).ok()
    }

    fn steps<'i>(&self, input: &'i Input) -> Vec<&'i RawValue> {
        let items: Vec<&RawValue> = input.arg(&self.argument).unwrap_or_default();
        items.into_iter().skip(2).step_by(2).collect()
    }
}

/// Moves the long lists of a spec into the arguments of the next phase. Also passes on the lists that are already detached.
pub(crate) fn detach(
    spec: &mut Box<RawValue>,
    input: &Input,
    mut output: Output,
) -> serde_json::Result<Output> {
    let mut value = Value::deserialize(&**spec)?;
    for field in FIELDS {
        if let Some(steps) = value[field]
            .as_array()
            .filter(|steps| steps.len() > MAX_INLINE)
        {
            let text = encode(steps);
            let list = Detached {
                argument: field.to_owned(),
                count: steps.len(),
                size: text.len(),
            };
            value[field] = json!(list);
            *spec = to_raw_value(&value)?;
            output = output.pass_json(field, text);
        } else if let Some(text) = input.arg_json(field) {
            output = output.pass_json(field, text);
        }
    }
    Ok(output)
}

/// Returns a spec with its detached lists in place.
pub(crate) fn attach(mut spec: Value, input: &Input) -> serde_json::Result<Value> {
    for field in FIELDS {
        if let Ok(list) = Detached::deserialize(&spec[field]) {
            spec[field] = serde_json::to_value(list.steps(input))?;
        }
    }
    Ok(spec)
}

/// Returns whether an earlier phase has detached a list.
pub(crate) fn has_detached(input: &Input) -> bool {
    FIELDS.iter().any(|field| input.arg_json(field).is_some())
}

fn encode(steps: &[Value]) -> String {
    let header_size = START.len() + 2 * steps.len() * DIGITS + 1;
    let (mut offsets, mut items) = (String::new(), String::new());
    for item in steps.iter().flat_map(|step| [&step["name"], step]) {
        items.push(',');
        offsets += &format!("{:0DIGITS$}", header_size + items.len());
        items += &item.to_string();
    }
    format!("{START}{offsets}\"{items}]")
}

impl<'de> Deserialize<'de> for Steps {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(StepsVisitor)
    }
}

/// A visitor for both forms of a list. An untagged enum would hide the error in a step.
struct StepsVisitor;

impl<'de> Visitor<'de> for StepsVisitor {
    type Value = Steps;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of steps")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<Steps, A::Error> {
        Ok(Steps {
            inline: Vec::deserialize(SeqAccessDeserializer::new(items))?,
            detached: None,
        })
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<Steps, A::Error> {
        Ok(Steps {
            inline: Vec::new(),
            detached: Some(Detached::deserialize(MapAccessDeserializer::new(fields))?),
        })
    }
}
