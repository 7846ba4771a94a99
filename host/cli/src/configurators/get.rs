//! `configurator get`.

use std::process::ExitCode;

use anyhow::Result;
use clap::Args;
use configurator_cluster::objects::{self, items, text};
use configurator_core::evidence::Doubt;
use configurator_resource::key_of;
use configurator_resource::{ClusterConfigurator, Configurator};
use kube::api::{ApiResource, DynamicObject, ListParams, TypeMeta};
use serde_json::Value;

use super::doubts::{self, Doubts};
use super::{explain, is_forbidden};
use crate::connection::{NamespaceArgs, ScopeArgs};
use crate::listing::{Listing, OutputArgs, Row};
use crate::style::WAITING;

/// List Configurators.
#[derive(Args)]
pub struct GetArgs {
    #[command(flatten)]
    scope: ScopeArgs,
    #[command(flatten)]
    output: OutputArgs,
    #[command(flatten)]
    cluster: NamespaceArgs,
}

/// Lists the ClusterConfigurators, and the Configurators of a namespace. If the user may not list ClusterConfigurators, prints a warning
/// and continues.
///
/// # Errors
/// Fails if a request fails.
pub fn get(args: &GetArgs) -> Result<ExitCode> {
    args.cluster.run(async |client| {
        let mut found = Vec::new();
        let cluster = ApiResource::erase::<ClusterConfigurator>(&());
        let namespaced = ApiResource::erase::<Configurator>(&());
        for (kind, namespace) in [(&cluster, ""), (&namespaced, args.scope.namespace(client))] {
            let api = objects::api_for(client.clone(), kind, namespace);
            match api.list(&ListParams::default()).await {
                Ok(list) => found.extend(list.into_iter().map(|object| (kind, object))),
                Err(error) if is_forbidden(&error) && *kind == cluster => {
                    errln!("{WAITING}warning:{WAITING:#} {}", explain(&error));
                }
                Err(error) => {
                    return Err(explain(&error).context(format!("cannot list {}", kind.plural)));
                }
            }
        }
        let evidence = doubts::gather(client).await;
        let (mut rows, mut warnings) = (Vec::new(), Doubts::default());
        for (kind, object) in found {
            let (key, doubts) = (key_of(&object), doubts::of_untyped(&evidence, &object));
            for condition in items(&object.data, "/status/conditions") {
                if let ["Degraded", "True", reason] =
                    ["/type", "/status", "/reason"].map(|field| text(condition, field))
                {
                    warnings.note(
                        &key,
                        format!("degraded ({reason}); `configurator status NAME` shows why"),
                    );
                }
            }
            rows.push(row(kind, object, &doubts));
            warnings.add(&key, doubts);
        }
        let listing = Listing {
            header: [
                "NAME", "WATCHES", "READY", "REASON", "OBJECTS", "FAILED", "MODE", "MODULE",
                "MESSAGE",
            ],
            wide_columns: 3,
            rows,
        };
        listing.print(args.output)?;
        warnings.warn();
        Ok(ExitCode::SUCCESS)
    })
}

/// Reads the cells from untyped JSON, so that the list also shows objects that this version cannot parse.
fn row(kind: &ApiResource, mut object: DynamicObject, doubts: &[Doubt]) -> Row<9> {
    object.types = Some(TypeMeta {
        api_version: kind.api_version.clone(),
        kind: kind.kind.clone(),
    });
    let name = key_of(&object).to_string();
    let mut item = serde_json::json!(object);
    let mut conditions = items(&item, "/status/conditions").iter();
    let ready = conditions.find(|condition| text(condition, "/type") == "Ready");
    let ready = |field| cell(ready.and_then(|condition| condition.get(field)));
    let stored = ["status", "reason", "message"].map(ready);
    let [status, reason, message] = doubts::readiness(&stored[0], doubts).unwrap_or(stored);
    let cells = [
        name.clone(),
        cell(item.pointer("/spec/watch/kind")),
        status,
        reason,
        cell(item.pointer("/status/counts/objects")),
        cell(item.pointer("/status/counts/failed")),
        cell(item.pointer("/status/mode")),
        cell(item.pointer("/status/module")),
        message,
    ];
    doubts::amend(&mut item, doubts);
    Row { name, cells, item }
}

fn cell(value: Option<&Value>) -> String {
    match value {
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
        None => "-".to_owned(),
    }
}
