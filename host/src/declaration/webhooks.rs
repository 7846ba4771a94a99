//! Validates `spec.webhooks`.

use std::collections::BTreeSet;

use configurator_core::configurator::{Configurator, Watch};
use configurator_resource::webhooks::{
    AdmissionWebhookSpec, MatchConditionSpec, WebhookOperationSpec, WebhooksSpec,
};
use configurator_resource::{ConfiguratorSpec, DeletionBySpec};
use configurator_schema::cel::MatchCondition;
use configurator_schema::names::label_key_error;

use super::{DeclarationError, invalid_field};

/// The names of the match conditions that the host adds.
pub(crate) const FINALIZER_CONDITION: &str = "not-a-finalizer-removal";
pub(crate) const NAMESPACE_CONDITION: &str = "not-an-excluded-namespace";

const MAX_CONDITIONS: usize = 16;
/// The limit on the expressions of a tenant's webhook.
const MAX_CONDITION_BYTES: usize = 1024;
/// The limit on the text of a tenant's selectors. The webhooks of all Configurators share one object.
const MAX_SELECTOR_BYTES: usize = 2048;

pub(super) fn check(
    spec: &ConfiguratorSpec,
    configurator: &Configurator,
) -> Result<(), DeclarationError> {
    let Some(webhooks) = &spec.webhooks else {
        return Ok(());
    };
    let invalid =
        |field: &str, message: &str| Err(invalid_field(&format!("spec.webhooks{field}"), message));
    let (watch, is_tenant) = (&configurator.watch, !configurator.key.namespace.is_empty());
    if matches!(
        watch.group.as_str(),
        "configurator.dev" | "admissionregistration.k8s.io"
    ) {
        return invalid(
            "",
            &format!(
                "the kinds of {} cannot have webhooks, because a webhook could prevent its own removal",
                watch.group
            ),
        );
    }
    if is_tenant && webhooks.convert.is_some() {
        return invalid(
            ".convert",
            "a conversion affects all namespaces: use a ClusterConfigurator",
        );
    }
    let selector_bytes = watch.label_selector.len()
        + watch.namespace_selector.len()
        + watch.exclude_namespaces.join(",").len();
    if is_tenant && selector_bytes > MAX_SELECTOR_BYTES {
        return invalid(
            "",
            &format!("the selectors in spec.watch must have at most {MAX_SELECTOR_BYTES} bytes"),
        );
    }
    for (name, webhook) in [
        ("default", &webhooks.default),
        ("validate", &webhooks.validate),
    ] {
        let Some(webhook) = webhook else { continue };
        if !(1..=3).contains(&webhook.operations.len()) {
            return invalid(
                &format!(".{name}.operations"),
                "must have from 1 to 3 entries",
            );
        }
        if name == "default" && webhook.operations.contains(&WebhookOperationSpec::Delete) {
            return invalid(
                ".default.operations",
                "a deletion has no object to change: remove Delete",
            );
        }
        if !(1..=30).contains(&webhook.timeout_seconds) {
            return invalid(&format!(".{name}.timeoutSeconds"), "must be from 1 to 30");
        }
        if name == "validate" && webhook.reinvocation_policy.is_some() {
            return invalid(
                ".validate.reinvocationPolicy",
                "a validator already sees the final object: remove the field",
            );
        }
        check_subresources(webhook, watch)
            .or_else(|message| invalid(&format!(".{name}.subresources"), &message))?;
        check_conditions(
            &format!("spec.webhooks.{name}.matchConditions"),
            &webhook.match_conditions,
            is_tenant,
        )?;
    }
    Ok(())
}

/// Checks that a Configurator with only webhooks has no field that promises the work of runs.
pub(super) fn check_without_runs(spec: &ConfiguratorSpec) -> Result<(), DeclarationError> {
    if spec.webhooks.as_deref() == Some(&WebhooksSpec::default()) {
        return Err(invalid_field(
            "spec.webhooks",
            "needs default, validate or convert, because there is no chain or machine",
        ));
    }
    let fields = [
        ("spec.sets", spec.sets.is_some()),
        ("spec.deletion.phases", !spec.deletion.phases.is_empty()),
        (
            "spec.deletion.by",
            spec.deletion.by == DeletionBySpec::Finalizer,
        ),
        ("spec.statusConditions", spec.status_conditions),
        ("spec.endpoints", !spec.endpoints.is_empty()),
        ("spec.watch.related", !spec.watch.related.is_empty()),
        ("spec.watch.schedule", spec.watch.schedule.is_some()),
        (
            "spec.module.rollout.canary",
            spec.module.rollout.canary.is_some(),
        ),
        (
            "spec.module.rollout.rehearse",
            spec.module.rollout.rehearse.is_some(),
        ),
    ];
    match fields.into_iter().find(|(_, is_set)| *is_set) {
        Some((path, _)) => Err(invalid_field(
            path,
            "needs runs, and the Configurator has only webhooks: remove the field, or add a chain or a machine",
        )),
        None => Ok(()),
    }
}

fn check_subresources(webhook: &AdmissionWebhookSpec, watch: &Watch) -> Result<(), String> {
    let is_pod = watch.group.is_empty() && watch.kind == "Pod";
    let mut seen = BTreeSet::new();
    for name in webhook.subresources.iter().flatten() {
        match name.as_str() {
            _ if !seen.insert(name) => return Err(format!("lists {name:?} twice")),
            "scale" | "status" => {}
            "ephemeralcontainers" | "resize" if is_pod => {}
            _ => {
                return Err(format!(
                    "{name:?} is unsupported: use scale, status, or for Pods, ephemeralcontainers or resize"
                ));
            }
        }
    }
    match seen.is_empty() || webhook.operations.contains(&WebhookOperationSpec::Update) {
        true => Ok(()),
        false => Err("a write of a subresource is an update: add Update to operations".to_owned()),
    }
}

fn check_conditions(
    path: &str,
    conditions: &[MatchConditionSpec],
    is_tenant: bool,
) -> Result<(), DeclarationError> {
    if conditions.len() > MAX_CONDITIONS {
        return Err(invalid_field(
            path,
            &format!("must have at most {MAX_CONDITIONS} entries"),
        ));
    }
    let bytes: usize = conditions.iter().map(|one| one.expression.len()).sum();
    if is_tenant && bytes > MAX_CONDITION_BYTES {
        let message = format!(
            "the expressions must have at most {MAX_CONDITION_BYTES} bytes together: move checks to the handler"
        );
        return Err(invalid_field(path, &message));
    }
    let mut taken = BTreeSet::from([FINALIZER_CONDITION, NAMESPACE_CONDITION]);
    for (index, MatchConditionSpec { name, expression }) in conditions.iter().enumerate() {
        let invalid = |field: &str, message: &str| {
            Err(invalid_field(&format!("{path}[{index}].{field}"), message))
        };
        if let Some(error) = label_key_error(name) {
            return invalid("name", &error);
        }
        if !taken.insert(name) {
            return invalid(
                "name",
                "the host or another condition uses this name: choose another",
            );
        }
        let compiled = MatchCondition::compile(expression, is_tenant);
        // It would reveal the permissions of any account. For a tenant, the refusal must not depend on two parsers agreeing.
        if expression.contains("authorizer") && (is_tenant || compiled.is_err()) {
            return invalid(
                "expression",
                "`authorizer` is unsupported: check request.userInfo instead",
            );
        }
        if let Err(error) = compiled {
            return invalid("expression", &error.to_string());
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use crate::declaration::{self, FlowSet};

    /// Changes a Configurator with only a validator, and expects a part of the error, or none.
    #[track_caller]
    fn check(namespace: &str, change: &Value, expected: &str) {
        let mut spec = json!({"watch": {"apiVersion": "v1", "kind": "Pod"}, "module": {"file": "a.wasm"}, "webhooks": {"validate": {"handler": "a"}}});
        json_patch::merge(&mut spec, change);
        let resource = json!({"metadata": {"name": "a", "namespace": namespace}, "spec": spec});
        let checked = declaration::check(
            &serde_json::from_value(resource).unwrap(),
            &FlowSet::default(),
        );
        let error = checked
            .err()
            .map(|error| error.to_string())
            .unwrap_or_default();
        assert!(
            error.contains(expected) && error.is_empty() == expected.is_empty(),
            "{change}: {error}"
        );
    }

    #[test]
    fn fields_that_cannot_apply_are_refused_by_name() {
        let table = r#"{} =>
{webhooks: {validate: null}} => needs default, validate or convert
{sets: {}} => spec.sets: needs runs
{deletion: {by: Finalizer}} => spec.deletion.by: needs runs
{module: {rollout: {canary: {percent: 10}}}} => canary: needs runs
{webhooks: {validate: {subresources: [status, resize, ephemeralcontainers]}}} =>
{webhooks: {validate: {subresources: [resize]}}, watch: {kind: Service}} => "resize" is unsupported
{webhooks: {validate: {subresources: [eviction]}}} => "eviction" is unsupported
{webhooks: {validate: {subresources: [status, status]}}} => twice
{webhooks: {validate: {subresources: [status], operations: [Create]}}} => add Update
{webhooks: {validate: {reinvocationPolicy: IfNeeded}}} => final object
{webhooks: {validate: {matchConditions: [{name: "a b", expression: "true"}]}}} => [0].name
{webhooks: {validate: {matchConditions: [{name: not-a-finalizer-removal, expression: "true"}]}}} => uses this name"#;
        for row in table.lines() {
            let (change, expected) = row.split_once(" =>").unwrap();
            let parsed: Value = configurator_yaml::from_str(&format!("spec: {change}")).unwrap();
            check("", &parsed["spec"], expected.trim());
        }
    }

    #[test]
    fn a_tenant_gets_only_small_and_cheap_conditions() {
        let long = format!("request.name != '{}'", "a".repeat(1024));
        let deep = format!("{}{} == []", "[".repeat(30), "]".repeat(30));
        for (expression, of_cluster, of_tenant) in [
            ("oldObject == null || request.namespace != 'a'", "", ""),
            ("object.a.filter(x, x > 1).all(x, x < 5)", "", ""),
            ("'a' in object.metadata.?labels.orValue({})", "", ""),
            ("true) || (true", "Syntax", "Syntax"),
            ("object.spec.paused", "type bool", "type bool"),
            ("namespaceObject != null", "undeclared", "undeclared"),
            (
                "authorizer.path('/').check('get').allowed()",
                "`authorizer`",
                "`authorizer`",
            ),
            (
                "object.a.all(x, object.a.exists(y, x == y))",
                "",
                "nests loops",
            ),
            ("[1].map(x, {x: x}) == []", "", "builds a map"),
            (&long, "", "1024 bytes"),
            (&deep, "", "deeper"),
        ] {
            let change = json!({"webhooks": {"validate": {"matchConditions": [{"name": "a", "expression": expression}]}}});
            check("", &change, of_cluster);
            check("shop", &change, of_tenant);
        }
    }
}
