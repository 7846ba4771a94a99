//! The built-in functions of expectations.

mod cel;
mod cloud;
mod endpoint;
mod finding;
mod history;
mod json_path;
mod object;
mod partial;
mod workload;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::cel::Expression;
use self::cloud::CloudFunction;
use self::endpoint::EndpointFunction;
pub(crate) use self::finding::{Finding, State};
use self::history::HistoryFunction;
use self::object::ObjectFunction;
use self::workload::WorkloadFunction;
use crate::client::Client;
use crate::conclusion::{Stall, all};
use crate::context::Context;
use crate::extractor::Extractor;
use crate::field_path::text;
use crate::selector::Selector;

/// A function with its parameters.
pub(crate) enum Function {
    Set(SetFunction),
    Object(ObjectFunction),
    Workload(WorkloadFunction),
    Endpoint(EndpointFunction),
    History(HistoryFunction),
    Cel(CelFunction),
    Cloud(CloudFunction),
    Extractor(Extractor),
}

/// A CEL function. The variables in its expression determine which objects it needs.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) enum CelFunction {
    #[serde(rename = "CEL")]
    Cel { expression: Box<Expression> },
}

/// A function that checks all objects together.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) enum SetFunction {
    ResourceExists {},
    ResourceNotExists {},
    Count {
        #[serde(default)]
        operator: Operator,
        value: u32,
    },
    PodsReady {
        count: u32,
    },
    EventSeen {
        reason: String,
        #[serde(default)]
        message: String,
    },
}

/// The objects for which a per-object function must pass: all, any or none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Quantifier {
    #[default]
    All,
    Any,
    None,
}

/// A comparison of numbers.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub(crate) enum Operator {
    #[default]
    #[serde(rename = "==")]
    Equal,
    #[serde(rename = "!=")]
    NotEqual,
    #[serde(rename = "<")]
    Less,
    #[serde(rename = "<=")]
    AtMost,
    #[serde(rename = ">")]
    Greater,
    #[serde(rename = ">=")]
    AtLeast,
}

impl Operator {
    /// Compares two numbers. `subject` names the actual number in the message.
    fn compare(self, subject: &str, actual: f64, expected: f64) -> Finding {
        let passed = match self {
            Self::Equal => actual == expected,
            Self::NotEqual => actual != expected,
            Self::Less => actual < expected,
            Self::AtMost => actual <= expected,
            Self::Greater => actual > expected,
            Self::AtLeast => actual >= expected,
        };
        let sign = json!(self);
        let message = format!(
            "{subject} is {actual}, expected {} {expected}",
            text(&sign, "")
        );
        Finding::of(passed, message).with_actual(actual)
    }
}

impl Function {
    /// Looks up a function, and checks its parameters.
    pub(crate) fn parse(name: &str, params: Option<&Value>) -> Result<Self, String> {
        match Self::find(name, params) {
            Some(found) => found.map_err(|error| format!("invalid params of {name}: {error}")),
            None => Err(format!(
                "unknown function {name:?}; docs/how-to/testing.md lists the functions"
            )),
        }
    }

    /// Parses a call of the named function. Returns `None` if no function has this name.
    fn find(name: &str, params: Option<&Value>) -> Option<Result<Self, String>> {
        let call = json!({name: params.unwrap_or(&json!({}))});
        let attempts = [
            SetFunction::deserialize(&call).map(Self::Set),
            ObjectFunction::deserialize(&call).map(Self::Object),
            WorkloadFunction::deserialize(&call).map(Self::Workload),
            EndpointFunction::deserialize(&call).map(Self::Endpoint),
            HistoryFunction::deserialize(&call).map(Self::History),
            CelFunction::deserialize(&call).map(Self::Cel),
            CloudFunction::deserialize(&call).map(Self::Cloud),
            Extractor::deserialize(&call).map(Self::Extractor),
        ];
        let unknown = format!("unknown variant `{name}`");
        let mut attempts = attempts.into_iter().map(|a| a.map_err(|e| e.to_string()));
        attempts.find(|found| !found.as_ref().is_err_and(|e| e.starts_with(&unknown)))
    }

    /// Returns whether a built-in function has this name.
    pub(crate) fn exists(name: &str) -> bool {
        Self::find(name, None).is_some()
    }

    /// Returns the Configurator whose requests the function counts.
    pub(crate) fn counted_configurator(self) -> Option<String> {
        match self {
            Self::History(HistoryFunction::RequestsMade(function)) => Some(function.configurator),
            _ => None,
        }
    }

    /// Evaluates the function. `scope` is the prefix of the step's request names, and `name` names the function's request.
    pub(crate) fn evaluate(
        &self,
        (scope, name): (&str, &str),
        subjects: &[Selector],
        quantifier: Quantifier,
        context: &mut Context<'_>,
    ) -> Result<Finding, Stall> {
        let client = &mut context.client;
        match self {
            Self::History(HistoryFunction::Unchanged(function)) => {
                read(subjects, None, client)?;
                function.evaluate(scope, subjects, context)
            }
            Self::History(HistoryFunction::RequestsMade(function)) => {
                function.evaluate(scope, name, context)
            }
            Self::Cel(CelFunction::Cel { expression }) if expression.uses("object") => {
                let matches = read(subjects, None, client)?;
                Ok(quantifier.apply(&matches, |object| expression.evaluate("object", object)))
            }
            Self::Cel(CelFunction::Cel { expression }) if expression.uses("objects") => {
                let matches = read(subjects, None, client)?.into_iter();
                let objects = Vec::from_iter(matches.flat_map(|(_, objects)| objects));
                let secret = objects
                    .iter()
                    .find(|object| object["kind"] == "Secret")
                    .cloned();
                let finding = expression.evaluate("objects", &objects.into());
                Ok(secret.iter().fold(finding, Finding::for_object))
            }
            Self::Cel(CelFunction::Cel { expression }) => {
                Ok(expression.evaluate("objects", &Value::Null))
            }
            Self::Endpoint(function) => function.evaluate(name, client),
            Self::Set(function) => function.evaluate(&read(subjects, None, client)?, client),
            Self::Object(function) => {
                let matches = read(subjects, None, client)?;
                Ok(quantifier.apply(&matches, |object| function.evaluate(object)))
            }
            Self::Cloud(function) => {
                let matches = read(subjects, None, client)?;
                Ok(quantifier.apply(&matches, |object| function.evaluate(object)))
            }
            Self::Extractor(extractor) => {
                let matches = read(subjects, None, client)?;
                Ok(
                    quantifier.apply(&matches, |object| match extractor.find(object) {
                        Some(value) => Finding::of(true, format!("the {extractor} is {value}")),
                        None => Finding::of(false, format!("it has no {extractor}")),
                    }),
                )
            }
            Self::Workload(function) => {
                let matches = read(subjects, Some(function.kind()), client)?;
                Ok(quantifier.apply(&matches, |object| function.evaluate(object)))
            }
        }
    }
}

/// The objects of each selector.
type Matches<'s> = [(&'s Selector, Vec<Value>)];

/// Reads the objects of each selector in `subjects`. If `kind` is set, skips the selectors of other kinds.
fn read<'s>(
    subjects: &'s [Selector],
    kind: Option<&str>,
    client: &mut Client<'_>,
) -> Result<Box<Matches<'s>>, Stall> {
    let is_match = |subject: &&Selector| kind.is_none_or(|kind| subject.kind == kind);
    let subjects = subjects.iter().filter(is_match);
    let matches = all(subjects.map(|subject| Ok((subject, client.objects(subject)?))))?;
    if matches.is_empty() {
        let kind_name = kind.unwrap_or("object");
        return Err(Stall::invalid(format!(
            "the expectation has no {kind_name} to check; set its `resource`"
        )));
    }
    Ok(matches.into())
}

fn absent(subject: &Selector) -> Finding {
    Finding::of(false, format!("{subject} does not exist"))
}

impl Quantifier {
    fn apply(self, matches: &Matches<'_>, evaluate: impl Fn(&Value) -> Finding) -> Finding {
        let mut findings = Vec::new();
        for (subject, objects) in matches {
            findings.extend(
                objects
                    .iter()
                    .map(|object| evaluate(object).for_object(object)),
            );
            findings.extend(objects.is_empty().then(|| absent(subject)));
        }
        let findings = findings.into_iter();
        // Among findings with the same state, report the one with the shortest diff.
        let closest = |finding: &Finding| (finding.state, finding.diff.len());
        let chosen = match self {
            Self::All => findings.min_by_key(|f| (std::cmp::Reverse(f.state), f.diff.len())),
            Self::Any | Self::None => findings.min_by_key(closest),
        };
        let mut finding = chosen.unwrap_or_else(|| Finding::of(false, "no object matches"));
        match (self, finding.state) {
            (Self::None, State::Passed) => finding.state = State::Unmet,
            (Self::None, State::Unmet | State::Impossible) => finding.state = State::Passed,
            // A selector may match a better object later.
            (Self::Any, State::Impossible) => finding.state = State::Unmet,
            _ => {}
        }
        finding
    }
}

impl SetFunction {
    fn evaluate(&self, matches: &Matches<'_>, client: &mut Client<'_>) -> Result<Finding, Stall> {
        let mut objects = matches.iter().flat_map(|(_, objects)| objects);
        Ok(match self {
            Self::ResourceExists {} => match matches.iter().find(|(_, found)| found.is_empty()) {
                Some((subject, _)) => absent(subject),
                None => Finding::of(true, "the objects exist"),
            },
            Self::ResourceNotExists {} => match objects.next() {
                Some(object) => Finding::of(false, "it exists").for_object(object),
                None => Finding::of(true, "no object matches"),
            },
            Self::Count { operator, value } => {
                operator.compare("the count", objects.count() as f64, f64::from(*value))
            }
            Self::PodsReady { count } => {
                let ready = objects.filter(|object| workload::is_ready_pod(object));
                let (ready, expected) = (ready.count() as f64, f64::from(*count));
                Operator::AtLeast.compare("the number of ready Pods", ready, expected)
            }
            Self::EventSeen { reason, message } => {
                let events = all(objects.map(|object| events_about(object, client)))?.concat();
                let is_match = |event: &Value| {
                    event["reason"] == **reason && text(event, "/message").contains(message)
                };
                let reasons = events.iter().map(|event| text(event, "/reason"));
                let reasons = Vec::from_iter(std::collections::BTreeSet::from_iter(reasons));
                let message = format!("the Events have the reasons {reasons:?}, expected {reason}");
                Finding::of(events.iter().any(is_match), message)
            }
        })
    }
}

fn events_about(object: &Value, client: &mut Client<'_>) -> Result<Vec<Value>, Stall> {
    let namespace = object["metadata"]["namespace"].as_str();
    let mut events = client.objects(&Selector::events(namespace.unwrap_or("default")))?;
    events.retain(|event| event["involvedObject"]["uid"] == object["metadata"]["uid"]);
    Ok(events)
}
