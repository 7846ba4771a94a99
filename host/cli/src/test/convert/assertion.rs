//! Converts a chainsaw assertion tree to an expectation.

use anyhow::{Context as _, ensure};
use configurator_cluster::objects::text;
use serde_json::{Map, Value, json};

use super::scope::{Scope, enclosed};

/// The size from which the converter splits an expression, in bytes. An IntegrationTest allows twice as much.
const MAX_EXPRESSION: usize = 8 << 10;
/// Common kinds without namespaces. A selector lists all their objects.
const CLUSTER_KINDS: [&str; 7] = [
    "ClusterRole",
    "ClusterRoleBinding",
    "CustomResourceDefinition",
    "Namespace",
    "Node",
    "PersistentVolume",
    "StorageClass",
];

/// Returns the expectations that some object matches the tree. With `is_negated`, expects that no object matches.
pub fn expectations(tree: &Value, scope: &Scope, is_negated: bool) -> anyhow::Result<Vec<Value>> {
    let tree = scope.render_constants(tree)?;
    let sign = if is_negated { "!" } else { "" };
    let cel = |condition: String| json!({"expression": format!("{sign}({condition})")});
    if let Some((selector, inner)) = listing(&tree) {
        ensure!(
            !text(&selector, "/namespace").is_empty()
                || CLUSTER_KINDS.contains(&text(&selector, "/kind")),
            "x_k8s_list in all namespaces is unsupported"
        );
        let params = cel(condition(r#"{"items": objects}"#, inner, scope)?);
        return Ok(vec![
            json!({"function": "CEL", "params": params, "resource": selector}),
        ]);
    }
    if text(&tree, "/kind").is_empty() {
        return Ok(vec![
            json!({"function": "CEL", "params": cel(condition("{}", &tree, scope)?)}),
        ]);
    }
    let (selector, mut tree) = (selector(&tree), tree);
    // The selector checks these fields.
    for (parent, field) in [("", "apiVersion"), ("", "kind"), ("/metadata", "name")] {
        let fields = tree.pointer_mut(parent).and_then(Value::as_object_mut);
        fields
            .filter(|_| selector.get(field).is_some())
            .map(|fields| fields.remove(field));
    }
    if let Value::Object(fields) = &mut tree {
        fields.retain(|name, field| name != "metadata" || *field != json!({}));
    }
    let quantifier = if is_negated { "None" } else { "Any" };
    let call = |function: &str, params: Value| json!({"function": function, "params": params, "resource": selector, "quantifier": quantifier});
    let partial = |tree: Value| call("Partial", json!({"object": tree}));
    let cel = |expression: String| call("CEL", json!({"expression": expression}));
    if is_plain(&tree) {
        return Ok(vec![partial(tree)]);
    }
    let whole = condition("object", &tree, scope)?;
    // Separate expectations are equivalent only if all must hold for the same object.
    if whole.len() <= MAX_EXPRESSION || is_negated || selector.get("name").is_none() {
        return Ok(vec![cel(whole)]);
    }
    let plain = take_plain(&mut tree).map(partial);
    let mut expressions: Vec<String> = Vec::new();
    for term in terms("object", &tree, scope)? {
        match expressions.last_mut() {
            Some(last) if last.len() + term.len() < MAX_EXPRESSION => last.extend([" && ", &term]),
            _ => expressions.push(term),
        }
    }
    Ok(plain
        .into_iter()
        .chain(expressions.into_iter().map(cel))
        .collect())
}

/// Removes and returns the fields that `Partial` can express.
fn take_plain(tree: &mut Value) -> Option<Value> {
    let mut plain = Map::new();
    tree.as_object_mut()?.retain(|key, field| {
        let is_taken = is_plain_key(key) && is_plain(field);
        if is_taken {
            plain.insert(key.clone(), field.take());
        } else if is_plain_key(key) {
            plain.extend(take_plain(field).map(|inner| (key.clone(), inner)));
        }
        !is_taken
    });
    (!plain.is_empty()).then(|| plain.into())
}

/// Returns a tree that matches this value literally. Backslashes around a text keep chainsaw from interpreting it.
pub fn escape(value: &Value) -> Value {
    match value {
        Value::String(text) if !is_plain(value) => json!(format!("\\{text}\\")),
        Value::Array(items) => items.iter().map(escape).collect(),
        Value::Object(fields) => fields
            .iter()
            .map(|(key, field)| match is_plain_key(key) {
                true => (key.clone(), escape(field)),
                false => (format!("\\{key}\\"), escape(field)),
            })
            .collect(),
        _ => value.clone(),
    }
}

fn unescape(text: &str) -> &str {
    enclosed(text, '\\', '\\').unwrap_or(text)
}

/// Returns the selector for candidate objects. It selects by name, or else by the constant labels.
pub fn selector(tree: &Value) -> Value {
    let constant = |pointer| {
        tree.pointer(pointer)
            .filter(|value| value.is_string() && is_plain(value))
            .cloned()
    };
    let labels = tree
        .pointer("/metadata/labels")
        .and_then(Value::as_object)
        .into_iter()
        .flatten();
    let labels =
        labels.filter(|(key, value)| is_plain_key(key) && value.is_string() && is_plain(value));
    let labels = Map::from_iter(labels.map(|(key, value)| (key.clone(), value.clone())));
    let name = constant("/metadata/name");
    let fields = [
        ("apiVersion", constant("/apiVersion")),
        ("kind", constant("/kind")),
        ("namespace", constant("/metadata/namespace")),
        ("labelSelector", name.is_none().then_some(labels.into())),
        ("name", name),
    ];
    fields
        .into_iter()
        .filter_map(|(field, value)| Some((field, value?)))
        .collect()
}

/// Recognizes a tree whose only key is `(x_k8s_list($client, 'VERSION', 'KIND', 'NAMESPACE'))`. The namespace is optional.
fn listing(tree: &Value) -> Option<(Value, &Value)> {
    let (key, inner) = tree
        .as_object()
        .filter(|fields| fields.len() == 1)?
        .iter()
        .next()?;
    let arguments = key
        .strip_prefix("(x_k8s_list($client,")?
        .strip_suffix("))")?;
    let mut arguments = arguments
        .split(',')
        .map(|one| one.trim().strip_prefix('\'')?.strip_suffix('\''));
    let (version, kind) = (arguments.next()??, arguments.next()??);
    let namespace = arguments.next().unwrap_or(Some(""))?;
    Some((
        json!({"apiVersion": version, "kind": kind, "namespace": namespace, "labelSelector": {}}),
        inner,
    ))
}

/// Returns whether `Partial` can express the tree. It cannot express lists, which chainsaw compares by position and length, or a
/// field that must be present and null.
pub fn is_plain(tree: &Value) -> bool {
    match tree {
        Value::Object(fields) => fields
            .iter()
            .all(|(key, field)| is_plain_key(key) && is_plain(field)),
        Value::String(text) => enclosed(text, '(', ')').is_none() && unescape(text) == text,
        Value::Array(_) | Value::Null => false,
        _ => true,
    }
}

fn is_plain_key(key: &str) -> bool {
    !key.starts_with(['(', '~', '\\']) && !key.contains("->")
}

/// Returns a CEL expression that is true if `current` matches the tree.
pub fn condition(current: &str, tree: &Value, scope: &Scope) -> anyhow::Result<String> {
    Ok(terms(current, tree, scope)?.join(" && "))
}

/// Returns CEL expressions that are all true if `current` matches the tree.
fn terms(current: &str, tree: &Value, scope: &Scope) -> anyhow::Result<Vec<String>> {
    let mut all = Vec::new();
    match tree {
        Value::Object(fields) if fields.is_empty() => all.push(format!("{current} != null")),
        Value::Object(fields) => {
            for (key, inner) in fields {
                all.extend(key_terms(current, key, inner, scope)?);
            }
        }
        Value::Array(items) => {
            all.push(format!("size({current}) == {}", items.len()));
            for (index, item) in items.iter().enumerate() {
                all.extend(terms(&format!("{current}[{index}]"), item, scope)?);
            }
        }
        Value::String(text) => {
            let expression = scope.translate(text, current).transpose()?;
            let expected = expression.unwrap_or_else(|| json!(unescape(text)).to_string());
            all.push(format!("{current} == {expected}"));
        }
        scalar => all.push(format!("{current} == {scalar}")),
    }
    Ok(all)
}

/// Converts one key, whose form is `~INDEX.(EXPRESSION)->BINDING`. Only the expression, or a plain name in its place, is required.
fn key_terms(current: &str, key: &str, tree: &Value, scope: &Scope) -> anyhow::Result<Vec<String>> {
    let (index, rest) = match key.strip_prefix('~') {
        Some(rest) => rest
            .split_once('.')
            .map(|(index, rest)| (Some(index), rest)),
        None => Some((None, key)),
    }
    .with_context(|| format!("cannot convert the key {key:?}"))?;
    let (rest, binding) = match rest.rsplit_once("->") {
        Some((rest, name)) if name.chars().all(|c| c.is_alphanumeric() || c == '_') => {
            (rest, Some(name))
        }
        _ => (rest, None),
    };
    let value = match scope.translate(rest, current).transpose()? {
        Some(cel) => cel,
        None => format!("{current}[{}]", json!(unescape(rest))),
    };
    let mut scope = scope.clone();
    binding
        .iter()
        .for_each(|name| scope.set_expression(name, value.clone()));
    let Some(index) = index else {
        return terms(&value, tree, &scope);
    };
    let variable = format!("index{}", scope.depth);
    scope.depth += 1;
    scope.set_expression(index, variable.clone());
    let each = condition(&format!("{value}[{variable}]"), tree, &scope)?;
    let keys = format!("(type({value}) == map ? {value} : lists.range(size({value})))");
    Ok(vec![format!(
        "{value} != null && {keys}.all({variable}, {each})"
    )])
}
