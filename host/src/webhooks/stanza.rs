//! `spec.conversion` of a CustomResourceDefinition (CRD) whose kind a ClusterConfigurator converts.

use configurator_cluster::objects::{items, text};
use serde_json::{Value, json};

use super::handlers::Hook;
use super::route::Route;

/// The entry of `conversionReviewVersions` that shows that the manifest has the placeholder. An API server skips unknown versions, and the
/// host keeps the entry when it fills in its address.
const MARK: &str = "configurator";
/// The name of a Service cannot contain a dot, so nobody can create this one.
const NO_SERVICE: &str = "waiting.for.configurator";
const CLIENT: &str = "/spec/conversion/webhook/clientConfig";

/// Returns a `spec.conversion` under which every conversion fails until a host completes it. With the namespace and the name of the hosts'
/// `service`, a host only adds fields, so the CRD never differs from its manifest.
#[must_use]
pub fn placeholder(service: Option<(&str, &str)>) -> Value {
    let client = match service {
        Some((namespace, name)) => json!({"service": {"namespace": namespace, "name": name}}),
        // The null makes an apply remove a host's URL. A CRD with both a URL and a Service is invalid.
        None => json!({"service": {"namespace": "kube-system", "name": NO_SERVICE}, "url": null}),
    };
    webhook(client, true)
}

/// Returns whether a CRD has the placeholder, or had it before a host completed it.
#[must_use]
pub fn has_placeholder(definition: &Value) -> bool {
    items(
        definition,
        "/spec/conversion/webhook/conversionReviewVersions",
    )
    .contains(&json!(MARK))
}

/// Returns the name of the ClusterConfigurator that a CRD calls.
#[must_use]
pub fn converter(definition: &Value) -> Option<String> {
    let client = definition
        .pointer(CLIENT)
        .filter(|client| text(client, "/service/name") != NO_SERVICE)?;
    let url = text(client, "/url").parse::<http::Uri>().ok();
    let route = Route::parse(
        url.as_ref()
            .map_or(text(client, "/service/path"), http::Uri::path),
    )?;
    // The length of a uid tells the path from that of another program.
    (route.hook == Hook::Convert && route.uid.len() == 36).then_some(route.key.name)
}

/// Returns the command that turns off the conversion of the CRD with this name.
#[must_use]
pub fn removal_command(name: &str) -> String {
    let patch = json!({"spec": {"conversion": {"strategy": "None", "webhook": null}}});
    format!("kubectl patch crd {name} --type merge --patch '{patch}'")
}

fn webhook(client: Value, is_marked: bool) -> Value {
    let versions = if is_marked {
        json!(["v1", MARK])
    } else {
        json!(["v1"])
    };
    json!({"strategy": "Webhook", "webhook": {"conversionReviewVersions": versions, "clientConfig": client}})
}

/// Returns whether a live CRD's manifest names a webhook, so that applying it loses no field.
pub(super) fn is_guarded(definition: &Value) -> bool {
    has_placeholder(definition)
        || items(definition, "/metadata/managedFields")
            .iter()
            .any(|manager| {
                !is_host(manager)
                    && manager
                        .pointer("/fieldsV1/f:spec/f:conversion/f:webhook")
                        .is_some()
            })
}

pub(super) fn calls(definition: &Value, client: &Value) -> bool {
    definition.pointer(CLIENT) == Some(client)
}

pub(super) fn calls_another_program(definition: &Value) -> bool {
    definition.pointer(CLIENT).is_some()
        && !has_placeholder(definition)
        && converter(definition).is_none()
}

/// Recognizes a host's entry of `managedFields` by its fields, because its name depends on the program.
fn is_host(manager: &Value) -> bool {
    let conversion = manager.pointer("/fieldsV1/f:spec/f:conversion");
    text(manager, "/operation") == "Update"
        && manager.get("fieldsV1") == Some(&json!({"f:spec": {"f:conversion": conversion}}))
}

/// Returns the next operation of a JSON Patch that makes a CRD call `client`, or `None` if it does.
///
/// The first operation makes the host the owner of fields, so a server-side apply of the manifest would conflict. The second one gives them up.
pub(super) fn next_change(definition: &Value, client: &Value) -> Option<Value> {
    let wanted = webhook(client.clone(), has_placeholder(definition));
    if definition.pointer("/spec/conversion") != Some(&wanted) {
        return Some(json!({"op": "add", "path": "/spec/conversion", "value": wanted}));
    }
    let managers = items(definition, "/metadata/managedFields");
    let index = managers.iter().position(is_host)?;
    // An API server ignores a write that empties the list.
    (managers.len() > 1)
        .then(|| json!({"op": "remove", "path": format!("/metadata/managedFields/{index}")}))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_webhook_in_the_manifest_guards_a_definition() {
        for (fields, expected) in [
            (
                json!({"f:group": {}, "f:conversion": {"f:webhook": {}}}),
                true,
            ),
            (json!({"f:group": {}, "f:conversion": {}}), false),
            (json!({"f:conversion": {"f:webhook": {}}}), false),
        ] {
            let manager = json!({"operation": "Update", "fieldsV1": {"f:spec": fields}});
            assert_eq!(
                is_guarded(&json!({"metadata": {"managedFields": [manager]}})),
                expected,
                "{fields}"
            );
        }
    }

    #[test]
    fn only_the_path_of_a_host_names_a_converter() {
        let path = format!("/convert/a/{}", "0".repeat(36));
        for (client, expected) in [
            (
                json!({"url": format!("https://127.0.0.1:1{path}")}),
                Some("a"),
            ),
            (
                json!({"service": {"name": "hosts", "path": path}}),
                Some("a"),
            ),
            (json!({"service": {"name": NO_SERVICE, "path": path}}), None),
            (json!({"service": {"name": "hosts"}}), None),
            (
                json!({"service": {"name": "other", "path": "/convert/widgets/v1"}}),
                None,
            ),
        ] {
            let definition = json!({"spec": {"conversion": webhook(client, false)}});
            assert_eq!(converter(&definition).as_deref(), expected, "{definition}");
        }
    }
}
