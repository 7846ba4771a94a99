//! `configurator conversions`, and the warnings of other commands about conversions.

use std::process::ExitCode;

use anyhow::{Context as _, Result};
use clap::{Args, Subcommand};
use configurator_cluster::objects::{self, items, text};
use configurator_host::internal::webhooks::stanza;
use configurator_resource::ClusterConfigurator;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Client;
use kube::api::{ApiResource, ListParams};
use serde_json::{Value, json};

use crate::configurators::explain;
use crate::connection::{ConnectionArgs, NamespaceArgs};
use crate::escape::Escaped;
use crate::listing::{Listing, OutputArgs, Row};
use crate::manifests::Manifest;
use crate::serialized::Serialized;
use crate::style::WAITING;

/// Prepare and list the CRDs whose versions a ClusterConfigurator converts.
#[derive(Args)]
pub struct ConversionsArgs {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Print the lines for the spec of a CRD that make conversions fail, rather than lose fields, until a host serves them.
    Placeholder {
        /// Webhook Service of the hosts. With it, applying the CRD again changes nothing, as GitOps needs. Default: a Service that cannot
        /// exist, which suits any installation.
        #[arg(long, value_name = "NAMESPACE/NAME", value_parser = parse_service)]
        service: Option<(String, String)>,
    },
    /// List the CRDs that need a host for their conversion, and print how to end that.
    List {
        #[command(flatten)]
        output: OutputArgs,
        #[command(flatten)]
        connection: ConnectionArgs,
    },
}

/// Runs the subcommand.
///
/// # Errors
/// Fails if a request fails.
pub fn conversions(args: ConversionsArgs) -> Result<ExitCode> {
    match args.command {
        Command::Placeholder { service } => {
            let service = service
                .as_ref()
                .map(|(namespace, name)| (namespace.as_str(), name.as_str()));
            let spec = json!({"conversion": stanza::placeholder(service)});
            if service.is_none() {
                outln!(
                    "  # For GitOps, use `configurator conversions placeholder --service NAMESPACE/NAME`."
                );
            }
            crate::output::data(&Serialized::yaml(&spec)?.indented());
        }
        Command::List { output, connection } => {
            NamespaceArgs::from(connection).run(async |client| list(client, output).await)?
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn parse_service(text: &str) -> Result<(String, String)> {
    let is_label = |part: &str| {
        (1..=63).contains(&part.len())
            && part
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    let parts = text
        .split_once('/')
        .filter(|(namespace, name)| is_label(namespace) && is_label(name));
    let (namespace, name) = parts.context(
        "write the namespace and the name of a Service, such as configurator/configurator-webhooks",
    )?;
    Ok((namespace.to_owned(), name.to_owned()))
}

/// Returns the CRDs that need a host, and the ClusterConfigurators. A CRD with one version never calls its webhook.
async fn gather(client: &Client) -> Result<(Vec<Value>, Vec<Value>)> {
    let needs_host = |definition: &Value| {
        items(definition, "/spec/versions").len() > 1
            && (stanza::has_placeholder(definition) || stanza::converter(definition).is_some())
    };
    let stays = |found: &Value| found.pointer("/metadata/deletionTimestamp").is_none();
    Ok((
        find(
            client,
            ApiResource::erase::<CustomResourceDefinition>(&()),
            needs_host,
        )
        .await?,
        find(
            client,
            ApiResource::erase::<ClusterConfigurator>(&()),
            stays,
        )
        .await?,
    ))
}

/// Returns a message for each conversion that lacks its ClusterConfigurator, or whose ClusterConfigurator is one of `without_host`.
///
/// # Errors
/// Fails if a request fails.
pub async fn stranded(client: &Client, without_host: &[String]) -> Result<Vec<String>> {
    let (definitions, configurators) = gather(client).await?;
    let messages = definitions.iter().filter_map(|definition| {
        let missing = match converter(definition, &configurators) {
            None => "ClusterConfigurator",
            Some(found) if without_host.iter().any(|name| name == text(found, "/metadata/name")) => "host",
            Some(_) => return None,
        };
        Some(format!(
            "no {missing} converts {}, so requests for other versions and deletions of namespaces fail; `configurator conversions list` shows the way out",
            text(definition, "/metadata/name")
        ))
    });
    Ok(messages.collect())
}

async fn list(client: &Client, output: OutputArgs) -> Result<()> {
    let (definitions, configurators) = gather(client).await?;
    let rows = Vec::from_iter(
        definitions
            .iter()
            .map(|definition| row(definition, &configurators)),
    );
    let commands = Vec::from_iter(rows.iter().map(|row| stanza::removal_command(&row.name)));
    Listing {
        header: ["NAME", "CONFIGURATOR", "STATE", "STORED"],
        wide_columns: 0,
        rows,
    }
    .print(output)?;
    if output.is_table() && !commands.is_empty() {
        outln!("");
        outln!(
            "Without their Configurators and a host, requests for other versions and deletions of namespaces fail."
        );
        outln!(
            "To end a conversion, store all objects in one version, serve only that version, and then run:"
        );
        for command in commands {
            outln!("  {}", Escaped(command));
        }
    }
    Ok(())
}

fn row(definition: &Value, configurators: &[Value]) -> Row<4> {
    let (state, configurator) = match (
        converter(definition, configurators),
        stanza::converter(definition),
    ) {
        (Some(found), Some(called)) if !converts(found, definition) => ("Previous", called),
        (Some(_), Some(called)) => ("Declared", called),
        (Some(declared), None) => ("Waiting", text(declared, "/metadata/name").to_owned()),
        (None, called) => ("Stranded", called.unwrap_or_default()),
    };
    let name = text(definition, "/metadata/name");
    let stored = Vec::from_iter(
        items(definition, "/status/storedVersions")
            .iter()
            .filter_map(Value::as_str),
    );
    Row {
        name: name.to_owned(),
        item: json!({"name": name, "configurator": configurator, "state": state, "storedVersions": stored}),
        cells: [
            name.to_owned(),
            configurator,
            state.to_owned(),
            stored.join(","),
        ],
    }
}

/// Returns the wanted objects of a kind. An uninstall may have removed the kind.
async fn find(
    client: &Client,
    kind: ApiResource,
    is_wanted: impl Fn(&Value) -> bool,
) -> Result<Vec<Value>> {
    let api = objects::api_for(client.clone(), &kind, "");
    let (mut found, mut next) = (Vec::new(), Some(ListParams::default().limit(50)));
    while let Some(params) = next {
        let page = match api.list(&params).await {
            Ok(page) => page,
            Err(kube::Error::Api(status)) if status.code == 404 => break,
            Err(error) => {
                return Err(explain(&error).context(format!("cannot list {}", kind.plural)));
            }
        };
        next = objects::next_page(params, &page.metadata);
        found.extend(page.iter().map(|object| json!(object)).filter(&is_wanted));
    }
    Ok(found)
}

/// Returns the ClusterConfigurator that declares a CRD's conversion, or else the one that the CRD calls, if an earlier generation of it runs.
fn converter<'a>(definition: &Value, configurators: &'a [Value]) -> Option<&'a Value> {
    let declared = configurators
        .iter()
        .find(|found| converts(found, definition));
    declared.or_else(|| {
        let called = stanza::converter(definition)?;
        configurators.iter().find(|found| {
            text(found, "/metadata/name") == called
                && items(found, "/status/conditions")
                    .iter()
                    .any(|condition| text(condition, "/reason") == "RunningPrevious")
        })
    })
}

fn converts(configurator: &Value, definition: &Value) -> bool {
    !text(configurator, "/spec/webhooks/convert/handler").is_empty()
        && text(configurator, "/spec/watch/kind") == text(definition, "/spec/names/kind")
        && text(configurator, "/spec/watch/apiVersion")
            .split('/')
            .next()
            == Some(text(definition, "/spec/group"))
}

/// Warns about each CRD that one of the manifests converts, and that names no webhook.
pub fn warn_about_missing_placeholders(manifests: &[Manifest]) {
    for definition in manifests {
        if definition.kind() == "CustomResourceDefinition"
            && text(&definition.object, "/spec/conversion/strategy") != "Webhook"
            && manifests
                .iter()
                .any(|other| other.is_configurator() && converts(&other.object, &definition.object))
        {
            let name = Escaped(format!(
                "{} {}",
                definition.file.display(),
                definition.name()
            ));
            errln!(
                "{WAITING}warning:{WAITING:#} {name}: writes lose fields after this CRD is created or replaced, until a host sets its \
                 conversion; add the output of `configurator conversions placeholder` to its spec"
            );
        }
    }
}
