//! Converts Commands in place. They must keep their uids, by which a machine knows that it has already processed them.

use configurator_cluster::objects::text;
use configurator_core::fault::Fault;
use kube::Client;
use serde_json::{Value, json};

use super::api::{Collection, MAX_POLLS, POLL_INTERVAL, concurrently, failure, name_of};
use super::definitions;
use super::resources::OldResource;
use crate::documents::upgrade_all;

/// Returns the Commands that have the old form.
pub(super) async fn read(client: &Client) -> Result<Vec<Value>, Fault> {
    let mut commands = Collection::own(client, "Command", "").list().await?;
    commands.retain(is_old);
    Ok(commands)
}

pub(super) async fn convert(
    client: &Client,
    commands: &[Value],
    resources: &[OldResource],
) -> Result<(), Fault> {
    if !commands.is_empty() {
        definitions::remove_command_schema(client).await?;
    }
    concurrently(
        commands
            .iter()
            .map(|command| convert_one(client, command, resources)),
    )
    .await
    .map(drop)
}

/// Retries until the server has stopped using the earlier schema. The old one refuses the patch, and the new one hides `spec.by`.
async fn convert_one(
    client: &Client,
    command: &Value,
    resources: &[OldResource],
) -> Result<(), Fault> {
    let (name, configurator) = (name_of(command), text(command, "/spec/configurator"));
    let commands = Collection::own(client, "Command", text(command, "/metadata/namespace"));
    let namesakes = resources
        .iter()
        .filter(|resource| resource.name() == configurator)
        .map(|resource| resource.old.clone());
    let mut refusal = failure(format!("the Command {name} has no spec.by; delete it"));
    for _ in 0..MAX_POLLS {
        let Some(live) = commands.get(name).await?.filter(is_old) else {
            return Ok(());
        };
        if live.pointer("/spec/by").is_some() {
            let mut documents = Vec::from_iter(namesakes.clone().chain([live]));
            upgrade_all(&mut documents).map_err(|error| failure(error.to_string()))?;
            let mut spec = documents
                .last()
                .and_then(|new| new.get("spec")?.as_object().cloned())
                .unwrap_or_default();
            spec.insert("by".into(), Value::Null);
            // In a merge patch, the nulls in the data of a signal would remove their fields.
            spec.remove("signal");
            let patch = json!({"spec": spec});
            match commands.try_merge(name, &patch).await {
                Err(error) if matches!(&error, kube::Error::Api(status) if matches!(status.code, 422 | 500)) =>
                {
                    refusal = commands.fault("patch", name, &error);
                }
                result => return commands.optional("patch", name, result).map(drop),
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Err(refusal)
}

fn is_old(command: &Value) -> bool {
    command
        .pointer("/spec/configurator")
        .is_some_and(Value::is_string)
}
