//! Tells what a server made of an entry of a [desired set](crate::desired) from what other clients changed.
//!
//! A *deviation* is a place where a member differs from its entry. It is *admitted* if the response to the set's own write had it: admission
//! changed a value, the server normalized it, or a list kept the items of others. Every other deviation is drift.

use std::collections::HashMap;

use serde_json::Value;

use super::difference::difference;
use super::field_paths::{children, identity, is_applied_by, position, records};
use crate::field::text;
use crate::request::group_of;

#[derive(Debug, Clone, Copy)]
enum Step<'a> {
    Field(&'a str),
    /// The entry's list item at this index.
    Item(usize, &'a Value),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// The value is different or missing.
    Changed,
    /// The list has the entry's items in order, and others.
    MoreItems,
    /// A value that an apply may replace as a whole is not exactly the entry's. What it lacks is a deviation of its own.
    Inexact,
}

/// A place where a member differs from its entry.
#[derive(Debug, Clone)]
pub struct Deviation<'a> {
    path: Vec<Step<'a>>,
    kind: Kind,
    wanted: &'a Value,
    found: &'a Value,
}

/// Returns the deviations of a member, each before those that contain it.
#[must_use]
pub fn deviations<'a>(desired: &'a Value, live: &'a Value) -> Vec<Deviation<'a>> {
    let mut all = Vec::new();
    let group = group_of(text(desired, "/apiVersion"));
    let is_custom = group.contains('.') && !group.ends_with(".k8s.io");
    compare(desired, live, is_custom, &mut Vec::new(), &mut all);
    all
}

/// Selectors and lists without keys are usually atomic, and so is any list of a custom kind unless its schema says otherwise.
fn compare<'a>(
    wanted: &'a Value,
    found: &'a Value,
    is_custom: bool,
    path: &mut Vec<Step<'a>>,
    all: &mut Vec<Deviation<'a>>,
) {
    let is_atomic = matches!(path.last(), Some(Step::Field(name)) if *name == "selector" || name.ends_with("Selector"));
    let mut descend = |step: Step<'a>, wanted: &'a Value, found: &'a Value| {
        path.push(step);
        compare(wanted, found, is_custom, path, all);
        path.pop();
    };
    let kind = match (wanted, found) {
        (Value::Object(fields), Value::Object(_)) => {
            for (name, field) in fields {
                descend(
                    Step::Field(name),
                    field,
                    found.get(name).unwrap_or(&Value::Null),
                );
            }
            (is_atomic && wanted != found).then_some(Kind::Inexact)
        }
        (Value::Array(items), Value::Array(others)) => {
            let pairs = pair(items, others);
            for ((index, item), other) in items.iter().enumerate().zip(&pairs) {
                if let Some(other) = other.and_then(|other| others.get(other)) {
                    descend(Step::Item(index, item), item, other);
                }
            }
            if pairs.contains(&None) || !pairs.is_sorted() {
                Some(Kind::Changed)
            } else if items.len() < others.len() {
                Some(Kind::MoreItems)
            } else {
                (items
                    .iter()
                    .any(|item| is_custom || identity(item).is_none())
                    && wanted != found)
                    .then_some(Kind::Inexact)
            }
        }
        // Servers drop empty lists.
        (Value::Array(items), Value::Null) if items.is_empty() => None,
        _ => difference(wanted, found).map(|_| Kind::Changed),
    };
    all.extend(kind.map(|kind| Deviation {
        path: path.clone(),
        kind,
        wanted,
        found,
    }));
}

/// Returns the index in `others` of each item. Items with the same identity, or with none, pair up in order.
fn pair(items: &[Value], others: &[Value]) -> Vec<Option<usize>> {
    fn key(item: &Value) -> Option<&Value> {
        if item.is_object() {
            identity(item)
        } else {
            Some(item)
        }
    }
    if items.len() != others.len() && items.iter().any(|item| key(item).is_none()) {
        return vec![None; items.len()];
    }
    let mut indexes = HashMap::<Option<&Value>, Vec<usize>>::new();
    for (index, other) in others.iter().enumerate().rev() {
        indexes.entry(key(other)).or_default().push(index);
    }
    items
        .iter()
        .map(|item| indexes.get_mut(&key(item))?.pop())
        .collect()
}

/// The part of a value that a manager owns.
#[derive(PartialEq, Eq)]
enum Share {
    Whole,
    Parts,
}

impl Deviation<'_> {
    /// Returns the JSON pointer to the entry's value.
    #[must_use]
    pub fn pointer(&self) -> String {
        pointer(&self.path)
    }

    /// Returns a text that identifies the place and both values. It may contain secrets.
    #[must_use]
    pub fn fingerprint(&self) -> String {
        format!("{} {} {}", self.pointer(), self.wanted, self.found)
    }

    /// Returns whether the member lacks a value that says something. Servers omit zeros and empty values, and correct metadata.
    #[must_use]
    pub fn is_dropped(&self) -> bool {
        fn says_something(value: &Value) -> bool {
            match value {
                Value::Null => false,
                Value::Bool(flag) => *flag,
                Value::Number(number) => number.as_f64() != Some(0.0),
                Value::String(text) => !text.is_empty(),
                Value::Array(items) => !items.is_empty(),
                Value::Object(fields) => fields.values().any(says_something),
            }
        }
        let is_metadata = matches!(self.path.first(), Some(Step::Field("metadata")));
        self.found.is_null() && !is_metadata && says_something(self.wanted)
    }

    fn share_of(&self, record: &Value) -> Option<Share> {
        let mut set = record.get("fieldsV1")?;
        for step in &self.path {
            set = match step {
                Step::Field(name) => set.get(format!("f:{name}"))?,
                Step::Item(..) if children(set).next().is_none() => break,
                Step::Item(_, item) => {
                    children(set)
                        .find(|(step, _)| position(std::slice::from_ref(*item), step).is_some())?
                        .1
                }
            };
        }
        Some(children(set).next().map_or(Share::Whole, |_| Share::Parts))
    }

    /// Returns whether `managedFields` proves the deviation admitted, given that the manager `set` last applied this very entry. A client
    /// that changes or removes a field takes it from its managers, but admission does not.
    #[must_use]
    pub fn is_admitted(&self, live: &Value, set: &str) -> bool {
        let own = records(live)
            .iter()
            .find(|record| is_applied_by(record, set));
        // A client that has put back an older digest makes an entry look applied.
        let digest = format!("f:{}", super::marks::DIGEST);
        own.filter(|own| {
            own.pointer("/fieldsV1/f:metadata/f:annotations")
                .is_some_and(|names| names.get(&digest).is_some())
        })
        .and_then(|own| self.share_of(own))
        .is_some_and(|share| {
            share == Share::Whole || self.kind != Kind::Changed || self.found.is_null()
        })
    }

    /// Changes the body of an apply so that it leaves the deviation as it is. Call this in the order of [`deviations`].
    pub fn keep(&self, body: &mut Value, live: &Value) {
        if let (Value::Null, Some((Step::Field(name), parent))) =
            (self.found, self.path.split_last())
        {
            super::normalize::remove(body, &pointer(parent), name);
            return;
        }
        let is_merged = records(live)
            .iter()
            .any(|record| self.share_of(record) == Some(Share::Parts));
        match (body.pointer_mut(&self.pointer()), self.found) {
            (Some(value), _) if !is_merged => value.clone_from(self.found),
            // The apply leaves the other items alone, and the set must not come to own them.
            (Some(Value::Array(items)), Value::Array(others)) => {
                items.retain(|item| others.iter().any(|other| identity(other) == identity(item)));
            }
            _ => {}
        }
    }
}

fn pointer(path: &[Step<'_>]) -> String {
    let steps = path.iter().map(|step| match step {
        Step::Field(name) => format!("/{}", name.replace('~', "~0").replace('/', "~1")),
        Step::Item(index, _) => format!("/{index}"),
    });
    steps.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::field_paths::managed;
    use super::*;

    #[test]
    fn a_deviation_is_admitted_while_the_set_owns_the_field() {
        let [a, b] = ["a", "b"].map(|name| json!({"name": name, "image": 1}));
        let mirrored = json!({"name": "a", "image": 2});
        let (image, name) = (r#"x k:{"name":"a"} image"#, r#"x k:{"name":"a"} name"#);
        // The last column is the value to apply, or `None` for drift.
        for (wanted, found, owned, expected) in [
            (json!("0.5"), json!("500m"), "x", Some(json!("500m"))),
            (json!(1), json!(2), "other", None),
            (
                json!({"podSelector": {}}),
                json!({"podSelector": {"a": 1}}),
                "x other",
                None,
            ),
            (
                json!([{"verbs": []}]),
                json!([{"verbs": [], "resourceNames": ["a"]}]),
                "other",
                None,
            ),
            (json!({"cpu": 1}), json!({}), "x cpu", Some(json!({}))),
            (json!({"cpu": 1}), json!({}), "x", None),
            (
                json!([a]),
                json!([b, mirrored]),
                image,
                Some(json!([mirrored])),
            ),
            (json!([a]), json!([b, mirrored]), name, None),
            (json!([a, b]), json!([a]), image, None),
            (json!([a, b]), json!([b, a]), image, None),
            (
                json!(["-v"]),
                json!(["-v", "-x"]),
                "x",
                Some(json!(["-v", "-x"])),
            ),
            (json!(["-v"]), json!(["-v", "-x"]), "other", None),
            (
                json!([{"size": 1}]),
                json!([{"size": 1, "class": 2}]),
                "x",
                Some(json!([{"size": 1, "class": 2}])),
            ),
            (
                json!({"nodeSelector": {"a": 1}}),
                json!({"nodeSelector": {"a": 1, "b": 1}}),
                "x nodeSelector",
                Some(json!({"nodeSelector": {"a": 1, "b": 1}})),
            ),
        ] {
            let (desired, live) = (
                json!({"x": wanted}),
                managed(
                    json!({"x": found}),
                    &[(
                        "set",
                        &[owned, "metadata annotations configurator.dev/digest"],
                    )],
                ),
            );
            let all = deviations(&desired, &live);

            let mut body = desired.clone();
            all.iter()
                .for_each(|deviation| deviation.keep(&mut body, &live));
            let is_admitted = all
                .iter()
                .all(|deviation| deviation.is_admitted(&live, "set"));
            assert_eq!(is_admitted.then(|| body["x"].take()), expected, "{live}");
        }
    }
}
