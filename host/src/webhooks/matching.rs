//! Selects the writes that an admission webhook sees. The API server evaluates these rules, so they also hold while no host runs.
//! `embedded.rs` evaluates the same conditions without CEL.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement};
use serde_json::{Value, json};

use super::handlers::WebhookHandlers;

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
pub(super) fn conditions(handlers: &WebhookHandlers) -> Vec<Value> {
    let mut conditions = vec![
        json!({"name": "not-a-finalizer-removal", "expression": format!("!({REMOVES_FINALIZERS})")}),
    ];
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
        conditions.push(json!({"name": "not-an-excluded-namespace", "expression": format!("!request.namespace.matches('^({excluded})$')")}));
    }
    conditions
}
