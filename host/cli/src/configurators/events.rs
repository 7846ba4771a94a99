//! `configurator events`.

use std::process::ExitCode;

use anyhow::Result;
use clap::Args;
use configurator_console::queries::events::{is_of_another, last_seen, occurrences};
use configurator_core::request::ObjectRef;
use configurator_resource::Configurator;
use k8s_openapi::api::core::v1::Event;
use kube::ResourceExt as _;
use kube::api::{Api, ListParams};

use super::{ConfiguratorArgs, explain};
use crate::listing::{Listing, OutputArgs, Row};

/// List Events.
#[derive(Args)]
pub struct EventsArgs {
    #[command(flatten)]
    configurator: ConfiguratorArgs,
    /// List only warnings.
    #[arg(long)]
    warnings: bool,
    #[command(flatten)]
    output: OutputArgs,
}

/// Lists the Events that hosts published about a Configurator and about objects of its watched kind, oldest first. Omits the Events
/// that name another Configurator.
///
/// # Errors
/// Fails if the command cannot read the Configurator or the Events.
pub fn events(args: &EventsArgs) -> Result<ExitCode> {
    args.configurator.run(async |client, found| {
        let api: Api<Event> = match found.namespace() {
            Some(namespace) => Api::namespaced(client.clone(), &namespace),
            None => Api::all(client.clone()),
        };
        let params = ListParams::default().fields(match args.warnings {
            true => "reportingComponent=configurator,type=Warning",
            false => "reportingComponent=configurator",
        });
        let list = api.list(&params).await;
        let list = list.map_err(|error| explain(&error).context("cannot list events"))?;
        let mut events = list.items;
        events.retain(|event| is_relevant(event, &found) && !is_of_another(event, &found.key()));
        events.sort_by_key(last_seen);
        let listing = Listing {
            header: [
                "TIME", "TYPE", "REASON", "OBJECT", "MESSAGE", "COUNT", "ACTION",
            ],
            wide_columns: 2,
            rows: events.iter().map(row).collect(),
        };
        listing.print(args.output)?;
        Ok(ExitCode::SUCCESS)
    })
}

fn is_relevant(event: &Event, configurator: &Configurator) -> bool {
    let (object, watch) = (&event.involved_object, &configurator.spec.watch);
    object.uid == configurator.metadata.uid
        || object.kind.as_ref() == Some(&watch.kind)
            && object.api_version.as_ref() == Some(&watch.api_version)
}

fn row(event: &Event) -> Row<7> {
    let text = |field: &Option<String>| field.clone().unwrap_or_default();
    let object = &event.involved_object;
    let key = ObjectRef {
        namespace: text(&object.namespace),
        name: text(&object.name),
    };
    Row {
        name: configurator_resource::key_of(event).to_string(),
        cells: [
            last_seen(event).map_or_else(String::new, |time| format!("{time:.0}")),
            text(&event.type_),
            text(&event.reason),
            format!("{} {key}", text(&object.kind)),
            text(&event.message),
            occurrences(event).to_string(),
            text(&event.action),
        ],
        item: serde_json::json!(event),
    }
}
