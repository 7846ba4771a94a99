//! Builds the webhook configurations. They state every field that has a default, so that they equal what the API server returns.

use configurator_core::request::ObjectRef;
use serde_json::{Value, json};

use super::handlers::Hook;
use super::registration::Kept;
use super::registry::Entries;
use super::route::Route;
use super::{WebhookOptions, matching};
use crate::objects;

/// Returns the name by which the messages of the API server refer to a webhook.
pub(super) fn webhook_name(ObjectRef { namespace, name }: &ObjectRef) -> String {
    match namespace.as_str() {
        "" => format!("{name}.cluster.configurator.dev"),
        _ => format!("{name}.{namespace}.namespace.configurator.dev"),
    }
}

pub(super) fn client_config(options: &WebhookOptions, bundle: &str, route: &Route) -> Value {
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
    let webhooks = entries.iter().filter_map(|(key, entry)| {
        let spec = hook.admission(entry.effective()).filter(|_| entry.has(hook))?;
        let route = Route::new(hook, &entry.declared);
        let name = webhook_name(key);
        let mut webhook = match &entry.handlers {
            None => {
                let found = || current.iter().find(|webhook| objects::text(webhook, "/name") == name);
                let webhook = kept.get(&route).cloned().or_else(|| found().cloned())?;
                kept.insert(route.clone(), webhook.clone());
                webhook
            }
            Some(handlers) => json!({
                "name": name,
                "admissionReviewVersions": ["v1"],
                "sideEffects": "None",
                "matchPolicy": "Equivalent",
                "failurePolicy": spec.failure_policy,
                "timeoutSeconds": spec.timeout_seconds,
                "namespaceSelector": matching::namespace_selector(handlers, &excluded),
                "objectSelector": handlers.declared.spec.watch.label_selector,
                "matchConditions": matching::conditions(handlers),
                "rules": [{
                    "apiGroups": [handlers.configurator.watch.group],
                    "apiVersions": [handlers.configurator.watch.version],
                    "resources": [handlers.watched.plural],
                    "operations": Vec::from_iter(spec.operations.iter().map(|operation| operation.name())),
                    "scope": if handlers.watched.is_namespaced { "Namespaced" } else { "Cluster" },
                }],
            }),
        };
        let fields = webhook.as_object_mut()?;
        fields.insert("clientConfig".to_owned(), client_config(options, bundle, &route));
        if hook == Hook::Default {
            fields.insert("reinvocationPolicy".to_owned(), json!("Never"));
        }
        Some(webhook)
    });
    webhooks.collect()
}
