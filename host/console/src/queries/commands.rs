//! Sends Commands to the machines of objects.

use configurator_cluster::objects;
use configurator_core::companion::companion_namespace;
use configurator_core::request::ObjectRef;
use configurator_resource::command::{Command, CommandPhase, CommandStatus};
use configurator_resource::{key_of, kind_of};
use k8s_openapi::api::authentication::v1::SelfSubjectReview;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::OwnerReference;
use kube::Client;
use kube::api::{Api, ApiResource, PostParams};
use kube::runtime::wait::await_condition;
use serde_json::{Value, json};

use crate::Error;

/// The object of a Command.
pub struct Target<'a> {
    /// The Configurator that runs the object's machine.
    pub configurator: &'a ObjectRef,
    /// The kind of the object.
    pub resource: &'a ApiResource,
    /// The namespace and name of the object.
    pub key: &'a ObjectRef,
    /// The uid of the object.
    pub uid: &'a str,
}

/// Creates a Command, and returns its key. `spec` has the verb and its arguments. The requester defaults to the current user.
///
/// # Errors
/// Fails if the spec is invalid, or the cluster rejects the Command.
pub async fn create(
    client: &Client,
    target: &Target<'_>,
    requester: Option<String>,
    mut spec: Value,
) -> Result<ObjectRef, Error> {
    let Target {
        configurator,
        resource,
        key,
        uid,
    } = *target;
    let requester = match requester {
        Some(requester) => requester,
        None => current_user(client).await,
    };
    let owner = OwnerReference {
        api_version: resource.api_version.clone(),
        kind: resource.kind.clone(),
        name: key.name.clone(),
        uid: uid.to_owned(),
        ..OwnerReference::default()
    };
    if let Value::Object(fields) = &mut spec {
        fields.insert(
            "configurator".into(),
            json!({"kind": kind_of(configurator).kind, "name": configurator.name}),
        );
        fields.insert("target".into(), json!(owner));
        fields.insert("requestedBy".into(), requester.into());
        fields.retain(|_, value| !value.is_null());
    }
    let mut command = Command::new("", serde_json::from_value(spec).map_err(Error::conflict)?);
    command.metadata.name = None;
    command.metadata.generate_name = Some(format!("{:?}-", command.spec.verb).to_lowercase());
    // Kubernetes deletes the Command together with the object.
    command.metadata.owner_references = Some(vec![owner]);
    let api: Api<Command> = Api::namespaced(client.clone(), companion_namespace(&key.namespace));
    Ok(key_of(&api.create(&PostParams::default(), &command).await?))
}

/// Waits, without a limit, until a host has executed or refused a Command.
///
/// # Errors
/// Fails if the user cannot watch the Command.
pub async fn response(client: &Client, command: &ObjectRef) -> Result<CommandStatus, Error> {
    fn is_processed(command: Option<&Command>) -> bool {
        let phase = command.and_then(|command| command.status.as_ref()?.phase);
        phase.is_some_and(|phase| phase != CommandPhase::Pending)
    }
    let api: Api<Command> = Api::namespaced(client.clone(), &command.namespace);
    let processed = await_condition(api, &command.name, is_processed).await;
    let processed =
        processed.map_err(|error| Error::unavailable(objects::describe_error(&error)))?;
    Ok(processed
        .and_then(|command| command.status)
        .unwrap_or_default())
}

/// Returns the user that the API server authenticates, or else the shell user.
pub(crate) async fn current_user(client: &Client) -> String {
    let api: Api<SelfSubjectReview> = Api::all(client.clone());
    let review = api
        .create(&PostParams::default(), &SelfSubjectReview::default())
        .await;
    let user = review
        .ok()
        .and_then(|review| review.status?.user_info?.username);
    let shell = || configurator_files::variable("USER").unwrap_or_else(|| "unknown".to_owned());
    user.unwrap_or_else(shell)
}
