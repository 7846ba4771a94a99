//! Selects the writes that an admission webhook sees. The API server evaluates these rules, so they also hold while no host runs.
//! The host evaluates them for an embedded API, and for the object behind a Scale.

use std::collections::BTreeMap;

use configurator_resource::webhooks::{AdmissionWebhookSpec, MatchConditionSpec};
use configurator_schema::cel::MatchCondition;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use kube::core::{Selector, SelectorExt as _};
use serde::Deserialize as _;
use serde_json::{Value, json};

use super::handlers::WebhookHandlers;
use crate::declaration::webhooks::{FINALIZER_CONDITION, NAMESPACE_CONDITION};

pub(super) const NAME_LABEL: &str = "kubernetes.io/metadata.name";

/// True for an update that completes a deletion, or that only removes finalizers. If any update that removes a finalizer were exempt, a
/// client could add one to bypass validation. A Pod in its grace period and a Namespace outlive their last finalizer.
const REMOVES_FINALIZERS: &str = "request.operation == 'UPDATE' && has(oldObject.metadata.finalizers) && \
    [object.metadata.?finalizers.orValue([])].all(kept, size(kept) == 0 && has(oldObject.metadata.deletionTimestamp) && \
    oldObject.metadata.?deletionGracePeriodSeconds.orValue(0) == 0 && request.kind.kind != 'Namespace' || \
    size(kept) < size(oldObject.metadata.finalizers) && kept.all(f, f in oldObject.metadata.finalizers) && \
    size(object) == size(oldObject) && object.all(k, k == 'metadata' || k in oldObject && object[k] == oldObject[k]) && \
    ['labels', 'annotations', 'ownerReferences'].all(k, object.metadata[?k] == oldObject.metadata[?k]))";

/// Returns the selector for the watched namespaces, without `kube-system` and `excluded`.
pub(super) fn namespace_selector(handlers: &WebhookHandlers, excluded: &[String]) -> LabelSelector {
    let mut selector = handlers.declared.spec.watch.namespace_selector.clone();
    let mut require = |operator: &str, mut names: Vec<String>| {
        names.sort();
        names.dedup();
        let requirement = LabelSelectorRequirement {
            key: NAME_LABEL.to_owned(),
            operator: operator.to_owned(),
            values: Some(names),
        };
        selector
            .match_expressions
            .get_or_insert_default()
            .push(requirement);
    };
    require("NotIn", [excluded, &["kube-system".to_owned()]].concat());
    // The validated form confines a tenant to its namespace.
    let watched = &handlers.configurator.watch.namespaces;
    if handlers.watched.is_namespaced && !watched.is_empty() {
        require("In", watched.clone());
    }
    selector
}

/// Returns the `matchConditions` of a webhook.
pub(super) fn conditions(
    handlers: &WebhookHandlers,
    spec: &AdmissionWebhookSpec,
    is_scale: bool,
) -> Vec<Value> {
    let mut conditions = Vec::new();
    if !is_scale {
        conditions.push(
            json!({"name": FINALIZER_CONDITION, "expression": format!("!({REMOVES_FINALIZERS})")}),
        );
    }
    // A pattern with any other character matches no namespace, and must not reach the expression.
    let is_plain = |pattern: &&String| {
        pattern
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-*".contains(&byte))
    };
    let excluded = handlers
        .configurator
        .watch
        .exclude_namespaces
        .iter()
        .filter(is_plain);
    let excluded = Vec::from_iter(excluded.map(|pattern| pattern.replace('*', ".*"))).join("|");
    if handlers.watched.is_namespaced && !excluded.is_empty() {
        conditions.push(json!({"name": NAMESPACE_CONDITION, "expression": format!("!request.namespace.matches('^({excluded})$')")}));
    }
    // The API server would evaluate a condition about the object or its kind on the Scale.
    let is_about_object = |text: &str| {
        ["object", "oldObject", "kind", "requestKind"]
            .iter()
            .any(|name| text.contains(name))
    };
    let mut declared = Vec::from_iter(&spec.match_conditions);
    declared.retain(|one| !(is_scale && is_about_object(&one.expression)));
    if handlers.configurator.key.namespace.is_empty() {
        conditions.extend(declared.iter().map(|one| json!(one)));
    } else if !declared.is_empty() {
        // Conditions that exhaust the API server's budget fail a write, even if another one is false. Those of a tenant therefore do not
        // run for the removal of a finalizer. Each has compiled alone, and the line break ends a comment.
        let all = Vec::from_iter(declared.iter().map(|one| format!("({}\n)", one.expression)));
        let guard = if is_scale {
            "false"
        } else {
            REMOVES_FINALIZERS
        };
        conditions.push(
            json!({"name": "declared", "expression": format!("({guard}) || {}", all.join(" && "))}),
        );
    }
    conditions
}

/// Evaluates conditions on `object`, `oldObject` and `request`. As in a cluster, a false one outweighs the error of another.
pub(super) fn hold(conditions: &[MatchConditionSpec], values: &[Value; 3]) -> Result<bool, String> {
    let mut result = Ok(true);
    for MatchConditionSpec { name, expression } in conditions {
        match MatchCondition::compile(expression, false).and_then(|one| one.evaluate(values)) {
            Ok(true) => {}
            Ok(false) => return Ok(false),
            Err(error) => {
                result = Err(format!(
                    "the match condition {name:?} resulted in error: {error}"
                ))
            }
        }
    }
    result
}

pub(super) fn labels(object: &Value) -> BTreeMap<String, String> {
    object
        .pointer("/metadata/labels")
        .and_then(|labels| BTreeMap::deserialize(labels).ok())
        .unwrap_or_default()
}

pub(super) fn matches(selector: LabelSelector, labels: BTreeMap<String, String>) -> bool {
    Selector::try_from(selector).is_ok_and(|selector| selector.matches(&labels))
}
