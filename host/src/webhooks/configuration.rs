//! Builds the webhook configurations. They state every field that has a default, so that they equal what the API server returns.

use configurator_cluster::objects;
use configurator_core::request::ObjectRef;
use configurator_resource::webhooks::AdmissionWebhookSpec;
use serde_json::{Value, json};

use super::handlers::{Hook, WebhookHandlers};
use super::registration::Kept;
use super::registry::Entries;
use super::route::{Route, SCALE_SUFFIX};
use super::{WebhookOptions, matching};

/// Returns the name by which the messages of the API server refer to a webhook.
pub(super) fn webhook_name(key: &ObjectRef) -> String {
    name_in("configurator.dev", key)
}

/// Returns the name of the webhook for `scale`. It is separate, because a Scale has no labels for the `objectSelector`.
pub(super) fn scale_webhook_name(key: &ObjectRef) -> String {
    name_in("scale.configurator.dev", key)
}

fn name_in(domain: &str, ObjectRef { namespace, name }: &ObjectRef) -> String {
    match namespace.as_str() {
        "" => format!("{name}.cluster.{domain}"),
        _ => format!("{name}.{namespace}.namespace.{domain}"),
    }
}

pub(super) fn client_config(
    options: &WebhookOptions,
    bundle: &str,
    route: &impl ToString,
) -> Value {
    let path = route.to_string();
    match &options.authority {
        Some(authority) => json!({"caBundle": bundle, "url": format!("https://{authority}{path}")}),
        None => {
            json!({"caBundle": bundle, "service": {"namespace": options.namespace, "name": options.service(), "port": 443, "path": path}})
        }
    }
}

/// Returns the `webhooks` of a configuration. A Configurator whose module is not loaded keeps its `current` webhook, so that a restart does
/// not turn validation off. From then on, the copy in `kept` applies.
pub(super) fn admission(
    options: &WebhookOptions,
    bundle: &str,
    hook: Hook,
    entries: &Entries,
    current: &[Value],
    kept: &mut Kept,
) -> Vec<Value> {
    let mut excluded = options.exclude_namespaces.clone();
    excluded.push(options.namespace.clone());
    let mut all = Vec::new();
    for (key, entry) in entries {
        let Some(spec) = hook
            .admission(entry.effective())
            .filter(|_| entry.has(hook))
        else {
            continue;
        };
        let route = Route::new(hook, &entry.declared);
        for (name, is_scale) in [(webhook_name(key), false), (scale_webhook_name(key), true)] {
            let webhook = match &entry.handlers {
                None => {
                    let id = (route.clone(), name.clone());
                    let found = || {
                        current
                            .iter()
                            .find(|webhook| objects::text(webhook, "/name") == name)
                    };
                    let webhook = kept.get(&id).cloned().or_else(|| found().cloned());
                    kept.extend(webhook.clone().map(|webhook| (id, webhook)));
                    webhook
                }
                Some(handlers) if is_scale && !handlers.covers(hook, "scale") => None,
                Some(handlers) => Some(webhook(handlers, spec, &excluded, is_scale)),
            };
            let Some(Value::Object(mut fields)) = webhook else {
                continue;
            };
            let path = format!("{route}{}", if is_scale { SCALE_SUFFIX } else { "" });
            fields.insert("name".to_owned(), json!(name));
            fields.insert(
                "clientConfig".to_owned(),
                client_config(options, bundle, &path),
            );
            if hook == Hook::Default {
                fields
                    .entry("reinvocationPolicy")
                    .or_insert(json!(spec.reinvocation_policy.unwrap_or_default()));
            }
            all.push(Value::Object(fields));
        }
    }
    all
}

fn webhook(
    handlers: &WebhookHandlers,
    spec: &AdmissionWebhookSpec,
    excluded: &[String],
    is_scale: bool,
) -> Value {
    let (watch, plural) = (&handlers.configurator.watch, &handlers.watched.plural);
    let rule = |resource: &str, operations: Vec<&str>| {
        json!({
            "apiGroups": [watch.group],
            "apiVersions": [watch.version],
            "resources": [resource],
            "operations": operations,
            "scope": if handlers.watched.is_namespaced { "Namespaced" } else { "Cluster" },
        })
    };
    let operations = spec.operations.iter().map(|operation| operation.name());
    let subresource = |name: &str| rule(&format!("{plural}/{name}"), vec!["UPDATE"]);
    let listed = (spec.subresources.iter().flatten()).filter(|name| *name != "scale");
    let rules = match is_scale {
        true => vec![subresource("scale")],
        false => std::iter::once(rule(plural, operations.collect()))
            .chain(listed.map(|name| subresource(name)))
            .collect(),
    };
    let mut webhook = json!({
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "matchPolicy": "Equivalent",
        "failurePolicy": spec.failure_policy,
        "timeoutSeconds": spec.timeout_seconds,
        "namespaceSelector": matching::namespace_selector(handlers, excluded),
        "objectSelector": if is_scale { json!({}) } else { json!(handlers.declared.spec.watch.label_selector) },
        "rules": rules,
    });
    let conditions = matching::conditions(handlers, spec, is_scale);
    if !conditions.is_empty() {
        json_patch::merge(&mut webhook, &json!({"matchConditions": conditions}));
    }
    webhook
}
