//! Reviews a write of `scale` as an update of the whole object. A cluster sends only a Scale, which has no labels and no other fields.

use configurator_cluster::objects::{self, describe_error, text};
use configurator_core::configurator::Watch;
use configurator_core::document::Document;
use configurator_guest::owner::owner_of;
use kube::Client;
use kube::api::{ApiResource, GroupVersionKind, ListParams};
use serde::Deserialize;
use serde_json::{Value, json};

use super::handlers::{AdmissionRequest, Hook, WebhookHandlers};
use super::matching;
use super::registrar::kind_of;
use super::verdict::Verdict;
use crate::effects::call_mode::CallMode;

/// The place of the replicas in a Scale, and in every built-in kind.
const REPLICAS: &str = "/spec/replicas";

/// Calls a handler with the whole object. The verdict's object is the Scale. `attributes` is the `request` of match conditions.
pub(super) async fn admit(
    handlers: &WebhookHandlers,
    hook: Hook,
    request: &AdmissionRequest,
    attributes: Value,
) -> Result<Verdict, String> {
    let scale = request
        .object
        .as_ref()
        .ok_or("the review has no object")?
        .to_value();
    let lookup = update_of(
        handlers,
        hook,
        request,
        replicas(&scale, REPLICAS),
        attributes,
    );
    let Some((update, path)) = handlers.look_up(hook, lookup).await? else {
        return Ok(Verdict::default());
    };
    let mut verdict = handlers.admit(&CallMode::Parallel, hook, &update).await?;
    warn_of_dropped_changes(&mut verdict, &update, &path);
    verdict.object = verdict
        .object
        .take()
        .map(|changed| with(scale, REPLICAS, replicas(&changed, &path)));
    Ok(verdict)
}

/// Warns the client if a default has changed more than the replicas at `path`.
pub(super) fn warn_of_dropped_changes(
    verdict: &mut Verdict,
    update: &AdmissionRequest,
    path: &str,
) {
    if let (Some(changed), Some(sent)) = (&verdict.object, &update.object)
        && with(changed.clone(), path, Value::Null) != with(sent.to_value(), path, Value::Null)
    {
        let warning = "scale changes only the replicas, so the other changes of a defaulting webhook are dropped; update the object to apply them";
        verdict.warnings.push(warning.to_owned());
    }
}

/// Replaces the kind Scale in the `request` of match conditions, so that it agrees with `object`.
fn with_kind(mut attributes: Value, watch: &Watch) -> Value {
    let kind =
        |version: &str| json!({"group": watch.group, "version": version, "kind": watch.kind});
    let sent = kind(text(&attributes, "/requestResource/version"));
    json_patch::merge(
        &mut attributes,
        &json!({"kind": kind(&watch.version), "requestKind": sent}),
    );
    attributes
}

/// Returns the equivalent update and the place of its replicas, or `None` if the webhook does not select the object.
async fn update_of(
    handlers: &WebhookHandlers,
    hook: Hook,
    request: &AdmissionRequest,
    wanted: Value,
    attributes: Value,
) -> Result<Option<(AdmissionRequest, String)>, String> {
    let WebhookHandlers {
        configurator,
        declared,
        reads,
        ..
    } = handlers;
    let _slot = reads.slots.acquire().await;
    let is_selected = |old: &Value| {
        matching::matches(
            declared.spec.watch.label_selector.clone(),
            matching::labels(old),
        )
    };
    let Some(old) = stored(handlers, request).await?.filter(is_selected) else {
        return Ok(None);
    };
    // The CRD may have changed since the load.
    let path = replicas_path(
        &reads.host_client,
        &configurator.watch,
        &handlers.watched.plural,
    )
    .await?;
    let mut new = with(old.clone(), &path, wanted);
    if let Some(generation) = old.pointer("/metadata/generation").and_then(Value::as_i64)
        && hook == Hook::Validate
        && new != old
    {
        new = with(
            new,
            "/metadata/generation",
            json!(generation.saturating_add(1)),
        );
    }
    let document = |value: &Value| Document::of(value).map_err(|error| error.to_string());
    let update = AdmissionRequest {
        object: Some(document(&new)?),
        old_object: Some(document(&old)?),
        ..request.clone()
    };
    let conditions = hook
        .admission(declared)
        .map(|spec| spec.match_conditions.clone());
    if let Some(conditions) = conditions.filter(|all| !all.is_empty()) {
        let attributes = with_kind(attributes, &configurator.watch);
        let hold = move || matching::hold(&conditions, &[new, old, attributes]);
        let held = handlers
            .background
            .run(owner_of(&configurator.limits), hold)
            .await;
        if !held.map_err(|error| error.to_string())?? {
            return Ok(None);
        }
    }
    Ok(Some((update, path)))
}

/// Reads the object from the server. If it has changed or disappeared since the Scale, the API server does not store this attempt.
async fn stored(
    handlers: &WebhookHandlers,
    request: &AdmissionRequest,
) -> Result<Option<Value>, String> {
    let (watch, namespace) = (&handlers.configurator.watch, &request.namespace);
    // A review is not authenticated, and must not lead the host beyond what the Configurator watches.
    let is_watched = watch.namespaces.is_empty() || watch.namespaces.contains(namespace);
    let is_name = namespace
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if !is_name || handlers.watched.is_namespaced && !is_watched {
        return Ok(None);
    }
    let kind = GroupVersionKind::gvk(&watch.group, &watch.version, &watch.kind);
    let resource = ApiResource::from_gvk_with_plural(&kind, &handlers.watched.plural);
    // Use a list, because the account may lack the verb `get`.
    let params = ListParams::default().fields(&objects::name_selector(&request.name));
    let listed = objects::api_for(handlers.reads.client.clone(), &resource, namespace)
        .list(&params)
        .await;
    let mut listed = listed.map_err(|error| unreadable("the scaled object", &error))?;
    Ok(listed.items.pop().map(|object| {
        let mut object = json!(object);
        json_patch::merge(
            &mut object,
            &json!({"apiVersion": resource.api_version, "kind": resource.kind}),
        );
        object
    }))
}

/// Returns the JSON pointer to the replicas in the watched version.
pub(crate) async fn replicas_path(
    client: &Client,
    watch: &Watch,
    plural: &str,
) -> Result<String, String> {
    let path = declared_path(client, watch, plural).await;
    let path = path.map_err(|error| unreadable("the CRD's specReplicasPath", &error))?;
    path.ok_or_else(|| format!(
        "{} has no built-in subresource scale, and no CRD declares one in {}; remove it from subresources, or watch a version that has it",
        watch.kind, watch.version
    ))
}

/// Works like [`replicas_path`], and returns `None` if the watched version has no such pointer.
pub(super) async fn declared_path(
    client: &Client,
    watch: &Watch,
    plural: &str,
) -> kube::Result<Option<String>> {
    // These types skip the schemas, which can be large.
    #[derive(Deserialize)]
    struct Definition {
        spec: Spec,
    }
    #[derive(Deserialize)]
    struct Spec {
        versions: Vec<Version>,
    }
    #[derive(Deserialize)]
    struct Version {
        name: String,
        #[serde(default)]
        subresources: Value,
    }
    let definition: Option<Definition> = match (watch.group.as_str(), plural) {
        ("apps", "deployments" | "replicasets" | "statefulsets")
        | ("", "replicationcontrollers") => return Ok(Some(REPLICAS.to_owned())),
        (group, _) if !group.contains('.') => None,
        (group, _) => {
            let api = objects::api_for(client.clone(), &kind_of(Hook::Convert), "");
            objects::get_json(&api, &format!("{plural}.{group}")).await?
        }
    };
    let mut versions = definition.iter().flat_map(|found| &found.spec.versions);
    let version = versions.find(|version| version.name == watch.version);
    let path = version.map(|version| text(&version.subresources, "/scale/specReplicasPath"));
    Ok((path.filter(|path| !path.is_empty())).map(|path| path.replace('.', "/")))
}

/// Returns whether any version of a kind has the subresource `scale`.
pub(super) async fn is_served(client: &Client, group: &str, kind: &str) -> kube::Result<bool> {
    let group = kube::discovery::group(client, group).await?;
    let kinds = group
        .versions()
        .flat_map(|version| group.versioned_resources(version));
    let mut subresources = kinds
        .filter(|(resource, _)| resource.kind == kind)
        .flat_map(|(_, served)| served.subresources);
    Ok(subresources.any(|(subresource, _)| subresource.plural == "scale"))
}

fn unreadable(what: &str, error: &kube::Error) -> String {
    format!(
        "cannot read {what}; `configurator rbac --separate -f FILE` prints the permissions for scale: {}",
        describe_error(error)
    )
}

/// A Scale omits zero.
fn replicas(object: &Value, path: &str) -> Value {
    object.pointer(path).cloned().unwrap_or(json!(0))
}

/// Sets a field, and creates its parents.
fn with(mut object: Value, path: &str, value: Value) -> Value {
    let names = path.trim_start_matches('/').rsplit('/');
    json_patch::merge(
        &mut object,
        &names.fold(value, |inner, name| json!({name: inner})),
    );
    object
}
