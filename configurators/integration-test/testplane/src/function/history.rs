//! Functions that compare the current state with an earlier observation.

use serde::Deserialize;
use serde_json::{Value, json};

use super::{Finding, Operator, State};
use crate::client::digest;
use crate::clock::{Millis, seconds};
use crate::conclusion::Stall;
use crate::context::Context;
use crate::field_path::FieldPath;
use crate::measurement::{RequestClass, RequestCount};
use crate::selector::Selector;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) enum HistoryFunction {
    Unchanged(Unchanged),
    RequestsMade(RequestsMade),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Unchanged {
    seconds: u32,
    path: Option<FieldPath>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RequestsMade {
    pub(super) configurator: String,
    target: Option<String>,
    verb: Option<String>,
    resource: Option<String>,
    status: Option<u16>,
    #[serde(default)]
    operator: Operator,
    value: u32,
}

impl Unchanged {
    pub(super) fn evaluate(
        &self,
        scope: &str,
        subjects: &[Selector],
        context: &mut Context<'_>,
    ) -> Result<Finding, Stall> {
        let objects = context.objects(subjects)?;
        let versions = objects.iter().map(|object| match &self.path {
            Some(path) => json!([object["metadata"]["uid"], path.find(object)]),
            None => object.clone(),
        });
        let (current, now) = (digest(&Vec::from_iter(versions)), context.clock().now());
        let path = self.path.as_ref().map(ToString::to_string);
        let name = format!("{scope}/unchanged-{:016x}", digest(&(subjects, path)));
        let baseline = context
            .client
            .state
            .baselines
            .entry(name)
            .or_insert(Value::Null);
        let unchanged_since = match <(u64, Millis)>::deserialize(&*baseline) {
            Ok((before, unchanged_since)) if before == current => unchanged_since,
            _ => now,
        };
        *baseline = json!([current, unchanged_since]);
        let (unchanged_for, expected) = (now - unchanged_since, self.seconds);
        Ok(match objects.is_empty() {
            true => Finding::of(false, "no object matches"),
            false => {
                let message = format!(
                    "the objects have been unchanged for {} s, expected {expected} s",
                    unchanged_for / 1_000
                );
                Finding::of(unchanged_for >= seconds(expected), message)
            }
        })
    }
}

impl RequestsMade {
    pub(super) fn evaluate(
        &self,
        scope: &str,
        name: &str,
        context: &mut Context<'_>,
    ) -> Result<Finding, Stall> {
        let baseline = context.baseline(scope, &self.configurator)?;
        let current = context.measure(name, &self.configurator)?;
        let Some(requests) = current.requests_since(&baseline) else {
            let message = format!(
                "the host does not run {}, or has restarted",
                self.configurator
            );
            return Ok(Finding::new(State::NoData, message));
        };
        let counted = requests.iter().filter(|one| self.counts(&one.class));
        let count: u64 = counted.map(|one| one.count).sum();
        let mut finding = (self.operator).compare(
            "the number of requests",
            count as f64,
            f64::from(self.value),
        );
        let is_bounded = matches!(
            self.operator,
            Operator::Equal | Operator::Less | Operator::AtMost
        );
        if finding.state == State::Unmet {
            finding.diff = Vec::from_iter(requests.iter().map(describe));
            // The count never decreases, so the expectation can never pass once the count exceeds its upper bound.
            if is_bounded && count >= u64::from(self.value) {
                finding.state = State::Impossible;
            }
        }
        Ok(finding)
    }

    /// Returns whether the function counts requests of this class. A watch counts only if `verb` selects it.
    fn counts(&self, class: &RequestClass) -> bool {
        let fits =
            |expected: &Option<String>, actual: &str| expected.as_ref().is_none_or(|w| w == actual);
        (self.verb.is_some() || class.verb != "watch")
            && fits(&self.target, &class.target)
            && fits(&self.verb, &class.verb)
            && fits(&self.resource, &class.resource)
            && self.status.is_none_or(|status| status == class.status)
    }
}

fn describe(RequestCount { class, count }: &RequestCount) -> String {
    let RequestClass {
        target,
        verb,
        resource,
        status,
    } = class;
    let request = format!("{target} {verb} {resource}");
    format!("{count} × {}: {status}", request.trim_end())
}
