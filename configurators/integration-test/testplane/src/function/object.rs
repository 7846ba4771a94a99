//! Functions that check one object of any kind.

use std::collections::BTreeMap;

use regex_lite::Regex;
use serde::Deserialize;
use serde_json::{Value, json};

use super::json_path::Query;
use super::{Finding, Operator, partial};
use crate::field_path::{FieldPath, integer, items, text, to_plain_string};

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all_fields = "camelCase")]
pub(crate) enum ObjectFunction {
    #[serde(alias = "FieldPath")]
    FieldExists {
        path: FieldPath,
    },
    FieldAbsent {
        path: FieldPath,
    },
    FieldEquals {
        path: FieldPath,
        value: Value,
    },
    FieldIn {
        path: FieldPath,
        values: Vec<Value>,
    },
    FieldMatches {
        path: FieldPath,
        pattern: Pattern,
    },
    FieldCompare {
        path: FieldPath,
        operator: Operator,
        value: f64,
    },
    #[serde(rename = "JSONPath")]
    JsonPath {
        path: Query,
        value: Option<Value>,
    },
    Condition {
        #[serde(rename = "type")]
        kind: String,
        status: Option<String>,
        reason: Option<String>,
    },
    Labels {
        labels: BTreeMap<String, String>,
    },
    Finalizers {
        finalizers: Vec<String>,
    },
    Owned {
        kind: String,
        name: Option<String>,
    },
    Partial {
        object: Value,
    },
}

/// A regular expression.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Pattern(Regex);

impl TryFrom<String> for Pattern {
    type Error = regex_lite::Error;

    fn try_from(pattern: String) -> Result<Self, Self::Error> {
        Regex::new(&pattern).map(Self)
    }
}

impl ObjectFunction {
    pub(super) fn evaluate(&self, object: &Value) -> Finding {
        let field =
            |path: &FieldPath, expectation: &str, holds: &dyn Fn(Option<&Value>) -> bool| {
                let found = path.find(object);
                let actual = found.map_or_else(|| "absent".to_owned(), Value::to_string);
                Finding::of(
                    holds(found),
                    format!("{path} is {actual}, expected {expectation}"),
                )
                .with_actual(found.map(to_plain_string).unwrap_or_default())
            };
        match self {
            Self::FieldExists { path } => field(path, "a value", &|found| found.is_some()),
            Self::FieldAbsent { path } => field(path, "none", &|found| found.is_none()),
            Self::FieldEquals { path, value } => {
                field(path, &value.to_string(), &|found| found == Some(value))
            }
            Self::FieldIn { path, values } => {
                field(path, &format!("one of {}", json!(values)), &|found| {
                    found.is_some_and(|found| values.contains(found))
                })
            }
            Self::FieldMatches { path, pattern } => {
                field(path, &format!("a match of {}", pattern.0), &|found| {
                    found.is_some_and(|found| pattern.0.is_match(&to_plain_string(found)))
                })
            }
            Self::FieldCompare {
                path,
                operator,
                value,
            } => match path
                .find(object)
                .and_then(|v| to_plain_string(v).parse().ok())
            {
                Some(number) => operator.compare(&path.to_string(), number, *value),
                None => field(path, "a number", &|_| false),
            },
            Self::JsonPath { path, value } => path.evaluate(object, value.as_ref()),
            Self::Condition {
                kind,
                status,
                reason,
            } => condition(object, kind, status.as_deref(), reason.as_deref()),
            Self::Labels { labels } => {
                partial::compare(&json!({"metadata": {"labels": labels}}), object)
            }
            Self::Finalizers { finalizers } => {
                partial::compare(&json!({"metadata": {"finalizers": finalizers}}), object)
            }
            Self::Owned { kind, name } => check_owner(object, kind, name.as_deref()),
            Self::Partial {
                object: expectation,
            } => partial::compare(expectation, object),
        }
    }
}

/// Returns the object's condition of this type.
pub(super) fn condition_of<'v>(object: &'v Value, kind: &str) -> Option<&'v Value> {
    let mut conditions = items(object, "/status/conditions").iter();
    conditions.find(|condition| condition["type"] == kind)
}

fn condition(object: &Value, kind: &str, status: Option<&str>, reason: Option<&str>) -> Finding {
    let Some(found) = condition_of(object, kind) else {
        return Finding::of(false, format!("the condition {kind} is absent"));
    };
    let observed = integer(found, "/observedGeneration");
    if observed.is_some() && observed < integer(object, "/metadata/generation") {
        return Finding::of(
            false,
            format!("the condition {kind} describes an older generation"),
        );
    }
    let (actual, actual_reason) = (text(found, "/status"), text(found, "/reason"));
    let passed =
        actual == status.unwrap_or("True") && reason.is_none_or(|reason| reason == actual_reason);
    let message = format!("the condition {kind} is {actual}, with the reason {actual_reason:?}");
    Finding::of(passed, message).with_actual(actual)
}

fn check_owner(object: &Value, kind: &str, name: Option<&str>) -> Finding {
    let owners = items(object, "/metadata/ownerReferences").iter();
    let owners = Vec::from_iter(owners.map(|owner| (text(owner, "/kind"), text(owner, "/name"))));
    let is_expected = |owner: &(&str, &str)| owner.0 == kind && name.is_none_or(|n| n == owner.1);
    let owner_names = Vec::from_iter(owners.iter().map(|(kind, name)| format!("{kind} {name}")));
    Finding::of(
        owners.iter().any(is_expected),
        format!("the owners are {owner_names:?}"),
    )
}
