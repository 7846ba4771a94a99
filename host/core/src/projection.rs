//! Selects the parts of an object to keep.

use std::fmt;

use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

mod copy;

/// The JSONPaths of the parts to keep. An empty projection keeps everything.
///
/// Paths use a subset of JSONPath: `.a.b`, `['a.b']`, `[0]` and `[*]`, with an optional leading `$`. A path selects everything below it. A
/// projection always keeps `apiVersion`, `kind`, and the metadata fields `name`, `namespace`, `uid`, `resourceVersion` and
/// `deletionTimestamp`. It never keeps `managedFields`.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Projection {
    paths: Vec<Vec<Segment>>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Segment {
    Field(String),
    Index(usize),
    Wildcard,
}

/// The error for an invalid path.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{path:?} is not a path of the form .a.b, ['a.b'], [0] or [*] (at character {position})")]
pub struct PathError {
    /// The path.
    pub path: String,
    /// The zero-based position at which parsing stopped.
    pub position: usize,
}

const ALWAYS_KEPT: [&[&str]; 7] = [
    &["apiVersion"],
    &["kind"],
    &["metadata", "name"],
    &["metadata", "namespace"],
    &["metadata", "uid"],
    &["metadata", "resourceVersion"],
    &["metadata", "deletionTimestamp"],
];

impl Projection {
    /// Parses the paths.
    ///
    /// # Errors
    /// Fails at the first invalid path.
    pub fn parse<S: AsRef<str>>(paths: &[S]) -> Result<Self, PathError> {
        let mut parsed = paths
            .iter()
            .map(|path| parse(path.as_ref()))
            .collect::<Result<Vec<_>, _>>()?;
        if !parsed.is_empty() {
            let fixed = ALWAYS_KEPT.iter().map(|path| {
                path.iter()
                    .map(|field| Segment::Field((*field).to_owned()))
                    .collect()
            });
            parsed.extend(fixed);
        }
        Ok(Self { paths: parsed })
    }

    /// Returns the first value that the object has at the configured paths, or `None` if it has none.
    #[must_use]
    pub fn first<'v>(&self, object: &'v Value) -> Option<&'v Value> {
        self.configured().find_map(|path| first(path, object))
    }

    /// Returns the object's value at each configured path. A wildcard gives a map from names or indexes to values. Unlike the result of
    /// [`apply`](Self::apply), this one does not show whether the parents of an absent value exist.
    #[must_use]
    pub fn select(&self, object: &Value) -> Vec<Option<Value>> {
        self.configured().map(|path| select(path, object)).collect()
    }

    /// Calls `change` with each value at the configured paths.
    pub fn visit(&self, object: &mut Value, mut change: impl FnMut(&mut Value)) {
        self.configured()
            .for_each(|path| visit(path, object, &mut change));
    }

    /// Returns whether each configured path starts with this field.
    pub(crate) fn is_within(&self, field: &str) -> bool {
        self.configured()
            .all(|path| matches!(path.first(), Some(Segment::Field(name)) if name == field))
    }

    fn configured(&self) -> impl Iterator<Item = &Vec<Segment>> {
        self.paths
            .iter()
            .take(self.paths.len().saturating_sub(ALWAYS_KEPT.len()))
    }

    /// Copies the values at the paths from `from` to `to`, and removes from `to` the values that `from` lacks. Pairs list items by their
    /// keys, or by index in a list without keys. Does not copy the fields that every projection keeps.
    pub fn copy(&self, from: &Value, to: &mut Value) {
        let from = copy::Source::of(from);
        for path in self.configured() {
            from.copy(path, to);
        }
    }

    /// Replaces the values at the configured paths with null.
    pub(crate) fn erase(&self, object: &mut Value) {
        self.visit(object, |value| drop(value.take()));
    }

    /// Also keeps `metadata.generation`.
    pub fn keep_generation(&mut self) {
        if !self.keeps_all() {
            self.paths.insert(
                0,
                ["metadata", "generation"]
                    .map(|name| Segment::Field(name.to_owned()))
                    .into(),
            );
        }
    }

    /// Also keeps the configured paths of another projection.
    pub(crate) fn keep(&mut self, other: &Self) {
        if !self.keeps_all() {
            self.paths.splice(0..0, other.configured().cloned());
        }
    }

    /// Returns whether the projection keeps everything.
    #[must_use]
    pub fn keeps_all(&self) -> bool {
        self.paths.is_empty()
    }

    /// Removes the parts of the object that the projection does not keep.
    pub fn apply(&self, object: &mut Value) {
        if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.remove("managedFields");
        }
        let Value::Object(fields) = object else {
            return;
        };
        for (name, value) in std::mem::take(fields) {
            if let Some(Ok(projected)) = self.field(&name).map(|filter| filter.deserialize(value)) {
                fields.insert(name, projected);
            }
        }
    }

    /// Returns a deserializer for the kept parts of this top-level field, or `None` if the projection drops the whole field.
    #[must_use]
    pub fn field(&self, name: &str) -> Option<FieldFilter<'_>> {
        if self.keeps_all() {
            return Some(FieldFilter(vec![&[]]));
        }
        let below = FieldFilter::below_field(self.paths.iter().map(Vec::as_slice), name);
        (!below.is_empty()).then_some(FieldFilter(below))
    }
}

fn first<'v>(path: &[Segment], value: &'v Value) -> Option<&'v Value> {
    let Some((segment, rest)) = path.split_first() else {
        return Some(value);
    };
    match (segment, value) {
        (Segment::Field(name), Value::Object(fields)) => first(rest, fields.get(name)?),
        (Segment::Index(index), Value::Array(items)) => first(rest, items.get(*index)?),
        (Segment::Wildcard, Value::Object(fields)) => {
            fields.values().find_map(|value| first(rest, value))
        }
        (Segment::Wildcard, Value::Array(items)) => items.iter().find_map(|item| first(rest, item)),
        _ => None,
    }
}

fn visit(path: &[Segment], value: &mut Value, change: &mut impl FnMut(&mut Value)) {
    let Some((segment, rest)) = path.split_first() else {
        return change(value);
    };
    let selected = match (segment, value) {
        (Segment::Field(name), value) => Vec::from_iter(value.get_mut(name)),
        (Segment::Index(index), value) => Vec::from_iter(value.get_mut(*index)),
        (Segment::Wildcard, Value::Object(fields)) => fields.values_mut().collect(),
        (Segment::Wildcard, value) => value.as_array_mut().into_iter().flatten().collect(),
    };
    selected
        .into_iter()
        .for_each(|value| visit(rest, value, change));
}

fn select(path: &[Segment], value: &Value) -> Option<Value> {
    let Some((segment, rest)) = path.split_first() else {
        return Some(value.clone());
    };
    let selected: Map<String, Value> = match (segment, value) {
        (Segment::Field(name), _) => return select(rest, value.get(name)?),
        (Segment::Index(index), _) => return select(rest, value.get(*index)?),
        (Segment::Wildcard, Value::Object(fields)) => fields
            .iter()
            .filter_map(|(name, value)| Some((name.clone(), select(rest, value)?)))
            .collect(),
        (Segment::Wildcard, Value::Array(items)) => items
            .iter()
            .enumerate()
            .filter_map(|(index, item)| Some((index.to_string(), select(rest, item)?)))
            .collect(),
        (Segment::Wildcard, _) => return None,
    };
    (!selected.is_empty()).then(|| selected.into())
}

/// A deserializer that reads only the parts of a value that lie on the given paths. List items keep their index. An item that no path
/// selects becomes `null`. The filter drops `null` items at the end of a list.
#[derive(Debug)]
pub struct FieldFilter<'p>(Vec<&'p [Segment]>);

impl<'p> FieldFilter<'p> {
    fn below_field(paths: impl Iterator<Item = &'p [Segment]>, name: &str) -> Vec<&'p [Segment]> {
        paths
            .filter_map(|path| match path.split_first() {
                Some((Segment::Field(field), rest)) if field == name => Some(rest),
                Some((Segment::Wildcard, rest)) => Some(rest),
                _ => None,
            })
            .collect()
    }

    fn below_index(&self, index: usize) -> Vec<&'p [Segment]> {
        self.0
            .iter()
            .filter_map(|path| match path.split_first() {
                Some((Segment::Index(selected), rest)) if *selected == index => Some(rest),
                Some((Segment::Wildcard, rest)) => Some(rest),
                _ => None,
            })
            .collect()
    }
}

impl<'de> DeserializeSeed<'de> for FieldFilter<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        if self.0.iter().any(|path| path.is_empty()) {
            Value::deserialize(deserializer)
        } else {
            deserializer.deserialize_any(self)
        }
    }
}

impl<'de> Visitor<'de> for FieldFilter<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Value, A::Error> {
        let mut fields = Map::new();
        while let Some(field) = map.next_key_seed(Name(&self))? {
            match field {
                Some((name, filter)) => {
                    fields.insert(name, map.next_value_seed(filter)?);
                }
                None => {
                    map.next_value::<IgnoredAny>()?;
                }
            }
        }
        Ok(fields.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<Value, A::Error> {
        let mut items = Vec::new();
        loop {
            let paths = self.below_index(items.len());
            let item = if paths.is_empty() {
                seq.next_element::<IgnoredAny>()?.map(|_| Value::Null)
            } else {
                seq.next_element_seed(FieldFilter(paths))?
            };
            match item {
                Some(item) => items.push(item),
                None => break,
            }
        }
        while items.last().is_some_and(Value::is_null) {
            items.pop();
        }
        Ok(items.into())
    }

    // Scalars have no children for a path to select.

    fn visit_bool<E>(self, _: bool) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_str<E>(self, _: &str) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }
}

/// A deserializer that reads a field name, and returns it with the paths to keep below it. It returns `None` if the projection drops the
/// whole field.
struct Name<'a, 'p>(&'a FieldFilter<'p>);

impl<'de, 'p> DeserializeSeed<'de> for Name<'_, 'p> {
    type Value = Option<(String, FieldFilter<'p>)>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_identifier(self)
    }
}

impl<'p> Visitor<'_> for Name<'_, 'p> {
    type Value = Option<(String, FieldFilter<'p>)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of a field")
    }

    fn visit_str<E>(self, name: &str) -> Result<Self::Value, E> {
        let below = FieldFilter::below_field(self.0.0.iter().copied(), name);
        Ok((!below.is_empty()).then(|| (name.to_owned(), FieldFilter(below))))
    }
}

fn parse(path: &str) -> Result<Vec<Segment>, PathError> {
    let in_braces = path.strip_prefix('{').and_then(|p| p.strip_suffix('}'));
    let trimmed = in_braces.unwrap_or(path);
    let end = path.chars().count() - usize::from(in_braces.is_some());
    let error = |rest: &str| PathError {
        path: path.to_owned(),
        position: end - rest.chars().count(),
    };
    let mut rest = trimmed.strip_prefix('$').unwrap_or(trimmed);
    let mut segments = Vec::new();
    while !rest.is_empty() {
        if let Some(after) = rest.strip_prefix('.') {
            let end = after.find(['.', '[']).unwrap_or(after.len());
            let (name, tail) = after.split_at(end);
            if name.is_empty() {
                return Err(error(rest));
            }
            segments.push(if name == "*" {
                Segment::Wildcard
            } else {
                Segment::Field(name.to_owned())
            });
            rest = tail;
        } else if let Some(after) = rest.strip_prefix('[') {
            let (inside, tail) = parse_bracket(after).ok_or_else(|| error(rest))?;
            segments.push(inside);
            rest = tail;
        } else {
            return Err(error(rest));
        }
    }
    if segments.is_empty() {
        Err(error(rest))
    } else {
        Ok(segments)
    }
}

fn parse_bracket(after: &str) -> Option<(Segment, &str)> {
    for quote in ['\'', '"'] {
        if let Some(quoted) = after.strip_prefix(quote) {
            let (name, tail) = quoted.split_once(quote)?;
            return Some((Segment::Field(name.to_owned()), tail.strip_prefix(']')?));
        }
    }
    let (inside, tail) = after.split_once(']')?;
    if inside == "*" {
        return Some((Segment::Wildcard, tail));
    }
    Some((Segment::Index(inside.parse().ok()?), tail))
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    #[track_caller]
    fn check(paths: &[&str], expected: Expect) {
        let mut object = json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "a", "uid": "u", "managedFields": [1], "labels": {"x": "1"}, "annotations": {"a.b/c": "2", "d": "3"}},
            "spec": {"nodeName": "n", "containers": [{"name": "c", "image": "i"}, {"name": "d", "image": "j"}]},
        });
        let text = match Projection::parse(paths) {
            Ok(projection) => {
                let spec = object["spec"].to_string();
                let mut spec = serde_json::Deserializer::from_str(&spec);
                let from_text = projection
                    .field("spec")
                    .map(|filter| filter.deserialize(&mut spec).unwrap());
                projection.apply(&mut object);
                assert_eq!(from_text.as_ref(), object.get("spec"));
                object.to_string()
            }
            Err(error) => error.to_string(),
        };
        expected.assert_eq(&text);
    }

    #[test]
    fn a_selection_ignores_the_parents_of_absent_values() {
        let paths = Projection::parse(&[".data.a", ".list[*].b"]).unwrap();
        assert_eq!(
            paths.select(&json!({"data": {"x": 1}, "list": [{}]})),
            [None, None]
        );
        assert_eq!(
            paths.select(&json!({"data": {"a": 1}, "list": [{}, {"b": 2}]})),
            [Some(json!(1)), Some(json!({"1": 2}))]
        );
    }

    #[test]
    fn values_at_paths_are_copied() {
        let copied = |paths: &[&str], from: serde_json::Value, mut to: serde_json::Value| {
            Projection::parse(paths).unwrap().copy(&from, &mut to);
            to.to_string()
        };
        let from = json!({"kind": "x", "spec": {"replicas": 5, "list": [{"image": "new"}], "labels": {"a": "1"}}});
        let to = json!({"spec": {"replicas": 1, "list": [{"image": "old"}, {"image": "old"}], "labels": {"b": "2"}}});
        let text = [
            copied(&[".spec.replicas"], from.clone(), to.clone()),
            copied(&[".spec.list[*].image"], from.clone(), to.clone()),
            copied(
                &[".spec.labels[*]", ".spec.list[7]"],
                from.clone(),
                to.clone(),
            ),
            copied(&[".spec.labels.b", ".spec.none.deep"], from.clone(), to),
            copied(&[".spec.replicas", ".spec.list[0].image"], from, json!({})),
        ];
        expect![[r#"
            {"spec":{"labels":{"b":"2"},"list":[{"image":"old"},{"image":"old"}],"replicas":5}}
            {"spec":{"labels":{"b":"2"},"list":[{"image":"new"},{"image":"old"}],"replicas":1}}
            {"spec":{"labels":{"a":"1"},"list":[{"image":"old"},{"image":"old"}],"replicas":1}}
            {"spec":{"labels":{},"list":[{"image":"old"},{"image":"old"}],"replicas":1}}
            {"spec":{"replicas":5}}
        "#]]
        .assert_eq(&(text.join("\n") + "\n"));
    }

    #[test]
    fn an_empty_projection_keeps_all_but_managed_fields() {
        check(
            &[],
            expect![[
                r#"{"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"a.b/c":"2","d":"3"},"labels":{"x":"1"},"name":"a","uid":"u"},"spec":{"containers":[{"image":"i","name":"c"},{"image":"j","name":"d"}],"nodeName":"n"}}"#
            ]],
        );
    }

    #[test]
    fn a_path_keeps_everything_below_it() {
        check(
            &[
                ".spec.containers[*].image",
                "$.metadata.annotations['a.b/c']",
            ],
            expect![[
                r#"{"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"a.b/c":"2"},"name":"a","uid":"u"},"spec":{"containers":[{"image":"i"},{"image":"j"}]}}"#
            ]],
        );
        check(
            &["{.spec.containers[1]}"],
            expect![[
                r#"{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a","uid":"u"},"spec":{"containers":[null,{"image":"j","name":"d"}]}}"#
            ]],
        );
        check(
            &[".spec.nodeName.deeper"],
            expect![[
                r#"{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a","uid":"u"},"spec":{"nodeName":null}}"#
            ]],
        );
    }

    #[test]
    fn an_invalid_path_is_reported_with_its_position() {
        check(
            &["spec"],
            expect![[
                r#""spec" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 0)"#
            ]],
        );
        check(
            &[".a..b"],
            expect![[
                r#"".a..b" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 2)"#
            ]],
        );
        check(
            &["{.a..b}"],
            expect![[
                r#""{.a..b}" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 3)"#
            ]],
        );
        check(
            &[".a[x]"],
            expect![[
                r#"".a[x]" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 2)"#
            ]],
        );
        check(
            &[""],
            expect![[r#""" is not a path of the form .a.b, ['a.b'], [0] or [*] (at character 0)"#]],
        );
    }
}
