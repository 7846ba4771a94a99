//! Converts a chainsaw assertion tree to an expectation.

use anyhow::{Context as _, bail};
use configurator_host::objects::text;
use serde_json::{Map, Value, json};

use super::jmespath;
use super::scope::Scope;

/// Returns the expectation that some object matches the tree. With `is_negated`, expects that no object matches.
pub fn expectation(tree: &Value, scope: &Scope, is_negated: bool) -> anyhow::Result<Value> {
    let tree = scope.render_constants(tree)?;
    let sign = if is_negated { "!" } else { "" };
    let cel = |condition: String| json!({"expression": format!("{sign}({condition})")});
    if let Some((selector, inner)) = listing(&tree) {
        let params = cel(condition(r#"{"items": objects}"#, inner, scope)?);
        return Ok(json!({"function": "CEL", "params": params, "resource": selector}));
    }
    if text(&tree, "/kind").is_empty() {
        return Ok(json!({"function": "CEL", "params": cel(condition("{}", &tree, scope)?)}));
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
    let (function, params) = match is_plain(&tree) {
        true => ("Partial", json!({"object": tree})),
        false => (
            "CEL",
            json!({"expression": condition("object", &tree, scope)?}),
        ),
    };
    let quantifier = if is_negated { "None" } else { "Any" };
    Ok(
        json!({"function": function, "params": params, "resource": selector, "quantifier": quantifier}),
    )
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

/// Returns whether `Partial` can express the tree. It cannot express lists, which chainsaw compares by position and length.
pub fn is_plain(tree: &Value) -> bool {
    match tree {
        Value::Object(fields) => fields
            .iter()
            .all(|(key, field)| is_plain_key(key) && is_plain(field)),
        Value::String(text) => !(text.starts_with('(') && text.ends_with(')')),
        Value::Array(_) => false,
        _ => true,
    }
}

fn is_plain_key(key: &str) -> bool {
    !key.starts_with(['(', '~']) && !key.contains("->")
}

/// Returns a CEL expression that is true if `current` matches the tree.
pub fn condition(current: &str, tree: &Value, scope: &Scope) -> anyhow::Result<String> {
    let parts: Vec<String> = match tree {
        Value::Object(fields) if fields.is_empty() => vec![format!("{current} != null")],
        Value::Object(fields) => {
            let fields = fields
                .iter()
                .map(|(key, inner)| key_condition(current, key, inner, scope));
            fields.collect::<anyhow::Result<_>>()?
        }
        Value::Array(items) => {
            let size = Ok(format!("size({current}) == {}", items.len()));
            let items = items
                .iter()
                .enumerate()
                .map(|(index, item)| condition(&format!("{current}[{index}]"), item, scope));
            std::iter::once(size)
                .chain(items)
                .collect::<anyhow::Result<_>>()?
        }
        scalar => {
            let expression = scalar
                .as_str()
                .and_then(|text| scope.translate(text, current))
                .transpose()?;
            vec![format!(
                "{current} == {}",
                expression.unwrap_or_else(|| scalar.to_string())
            )]
        }
    };
    Ok(parts.join(" && "))
}

/// Converts one key, whose form is `~INDEX.(EXPRESSION)->BINDING`. Only the expression, or a plain name in its place, is required.
fn key_condition(current: &str, key: &str, tree: &Value, scope: &Scope) -> anyhow::Result<String> {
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
        None if rest.starts_with('\\') => bail!("escaped keys such as {key:?} are unsupported"),
        None if tree.is_null() => jmespath::field(current, rest),
        None => format!("{current}[{}]", json!(rest)),
    };
    let mut scope = scope.clone();
    binding
        .iter()
        .for_each(|name| scope.set_expression(name, value.clone()));
    let Some(index) = index else {
        return condition(&value, tree, &scope);
    };
    let variable = format!("index{}", scope.depth);
    scope.depth += 1;
    scope.set_expression(index, variable.clone());
    let each = condition(&format!("{value}[{variable}]"), tree, &scope)?;
    Ok(format!(
        "{value} != null && lists.range(size({value})).all({variable}, {each})"
    ))
}
