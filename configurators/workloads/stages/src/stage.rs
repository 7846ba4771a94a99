//! The spec of a Stage. Unknown fields, such as those for impersonation, are errors.

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;

use crate::Result;
use crate::action::{Action, Step};
use crate::expression::Expression;
use crate::template::Renderer;

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct Stage {
    #[serde(rename = "resourceRef")]
    _resource_ref: IgnoredAny,
    /// A field without effect, because the handler always looks for the next Stage at once.
    #[serde(rename = "immediateNextStage")]
    _immediate_next_stage: IgnoredAny,
    selector: Option<Selector>,
    weight: u32,
    weight_from: Option<Expression>,
    delay: Delay,
    /// The older form of `steps`.
    next: Option<Step>,
    steps: Vec<Step>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Selector {
    match_labels: BTreeMap<String, Value>,
    match_annotations: BTreeMap<String, Value>,
    match_expressions: Vec<Expression>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Delay {
    duration_milliseconds: Option<i64>,
    duration_from: Option<Expression>,
    jitter_duration_milliseconds: Option<i64>,
    jitter_duration_from: Option<Expression>,
}

impl Stage {
    /// Returns whether the selector matches the object. A Stage without a selector matches nothing.
    pub fn matches(&self, object: &Value) -> Result<bool> {
        let Some(selector) = &self.selector else {
            return Ok(false);
        };
        let has = |pointer: &str, required: &BTreeMap<String, Value>| {
            required.iter().all(|(key, value)| {
                object.pointer(pointer).and_then(|all| all.get(key)) == Some(value)
            })
        };
        let mut matches = has("/metadata/labels", &selector.match_labels)
            && has("/metadata/annotations", &selector.match_annotations);
        for expression in &selector.match_expressions {
            matches = matches && expression.matches(object)?;
        }
        Ok(matches)
    }

    pub fn weight(&self, object: &Value) -> Result<u32> {
        Ok(first_result(&self.weight_from, object)?
            .and_then(|text| text.parse().ok())
            .unwrap_or(self.weight))
    }

    /// Returns the shortest and the longest delay. A query may yield a duration, or the time at which the delay ends.
    pub fn delay(&self, object: &Value, now: Timestamp) -> Result<[SignedDuration; 2]> {
        let duration = |query, milliseconds: Option<i64>| -> Result<_> {
            let parse = |text: String| {
                text.parse()
                    .or_else(|_| text.parse().map(|end| now.duration_until(end)))
                    .ok()
            };
            Ok(first_result(query, object)?
                .and_then(parse)
                .or(milliseconds.map(SignedDuration::from_millis)))
        };
        let shortest = duration(&self.delay.duration_from, self.delay.duration_milliseconds)?
            .unwrap_or_default();
        let longest = duration(
            &self.delay.jitter_duration_from,
            self.delay.jitter_duration_milliseconds,
        )?
        .unwrap_or(shortest);
        Ok([shortest.min(longest), longest].map(|delay| delay.max(SignedDuration::ZERO)))
    }

    pub fn actions(&self, renderer: &Renderer) -> Result<Vec<Action>> {
        let mut actions = Vec::new();
        for step in self.next.iter().chain(&self.steps) {
            actions.extend(step.actions(renderer)?);
        }
        Ok(actions)
    }
}

fn first_result(query: &Option<Expression>, object: &Value) -> Result<Option<String>> {
    let results = query
        .as_ref()
        .map(|query| query.evaluate(object))
        .transpose()?;
    Ok(results.into_iter().flatten().next())
}
