//! `configurator sets`: the desired sets of a cluster, and what they wait for.
//!
//! A desired set describes the members (objects, keys and secrets) that should exist for one object, the owner. Each entry of the set
//! describes one member. The set's inventory lists the members.

mod drawing;
mod kept;

use std::process::ExitCode;

use anyhow::{Context as _, bail};
use clap::{Args, Subcommand};
use configurator_console::queries::sets::{configurator_of, join_pages};
use configurator_resource::key_of;
use configurator_resource::object_set::ObjectSet;
use kube::api::{Api, ListParams};
use kube::{Client, ResourceExt as _};

use super::configurators::doubts::Doubts;
use super::connection::{NamespaceArgs, ScopeArgs};
use super::listing::{Listing, OutputArgs, Row};

/// Inspect desired sets.
#[derive(Args)]
pub struct SetsArgs {
    #[command(flatten)]
    cluster: NamespaceArgs,
    #[command(subcommand)]
    view: View,
}

#[derive(Subcommand)]
enum View {
    /// List sets: owner, number of objects, state, and what they wait for.
    List {
        /// List only sets that are not ready.
        #[arg(long)]
        unready: bool,
        #[command(flatten)]
        scope: ScopeArgs,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// List the claims, Secrets and other objects with data that have left a set, and still exist.
    Kept {
        #[command(flatten)]
        scope: ScopeArgs,
        #[command(flatten)]
        output: OutputArgs,
    },
    /// Show the members of a set in creation order, with the state of each.
    Tree(Owner),
    /// Show what a set waits for: each member that blocks others, with the reason.
    Why {
        #[command(flatten)]
        owner: Owner,
        /// Show only what this entry waits for.
        entry: Option<String>,
    },
}

/// The owner of a set.
#[derive(Args)]
struct Owner {
    /// Owner of the set, or its ObjectSet: NAME or NAMESPACE/NAME. The sets of cluster-scoped owners are in the namespace `default`.
    owner: String,
    /// Kind of the owner, if owners of several kinds have the same name.
    #[arg(long, value_name = "KIND")]
    kind: Option<String>,
}

/// Runs the `sets` subcommand.
///
/// # Errors
/// Fails if the cluster is unreachable, or the set or entry does not exist.
pub fn sets(args: &SetsArgs) -> anyhow::Result<ExitCode> {
    args.cluster.run(async |client| {
        let text: String = match &args.view {
            View::List {
                unready,
                scope,
                output,
            } => {
                list(client, scope.namespace(client), *unready)
                    .await?
                    .print(*output)?;
                return Ok(ExitCode::SUCCESS);
            }
            View::Kept { scope, output } => {
                kept::list(client, scope.namespace(client))
                    .await?
                    .print(*output)?;
                return Ok(ExitCode::SUCCESS);
            }
            View::Tree(owner) => {
                let (sets, doubts) = owner.sets(client).await?;
                doubts.tint(sets.iter().map(drawing::tree).collect())
            }
            View::Why { owner, entry } => {
                let (sets, doubts) = owner.sets(client).await?;
                let drawn = sets
                    .iter()
                    .map(|set| drawing::blockers(set, entry.as_deref()));
                doubts.tint(drawn.collect::<anyhow::Result<String>>()?)
            }
        };
        out!("{text}");
        Ok(ExitCode::SUCCESS)
    })
}

/// Returns the sets in `namespace`, each with the members from all pages of its inventory. An empty namespace selects all namespaces.
pub(crate) async fn all_sets(client: &Client, namespace: &str) -> anyhow::Result<Vec<ObjectSet>> {
    let api: Api<ObjectSet> = match namespace {
        "" => Api::all(client.clone()),
        namespace => Api::namespaced(client.clone(), namespace),
    };
    let found = api.list(&ListParams::default()).await;
    let found = found.context("cannot read the ObjectSets")?;
    Ok(join_pages(found.items))
}

async fn list(client: &Client, namespace: &str, unready: bool) -> anyhow::Result<Listing<7>> {
    let mut rows = Vec::new();
    let sets = all_sets(client, namespace).await?;
    Doubts::about(client, sets.iter().map(configurator_of))
        .await
        .warn();
    for set in sets {
        let status = set.status.clone().unwrap_or_default();
        if unready && status.state == "Ready" {
            continue;
        }
        let name = key_of(&set).to_string();
        rows.push(Row {
            cells: [
                name.clone(),
                status.owner,
                status.objects.to_string(),
                status.ready.to_string(),
                status.state,
                status.waiting_for,
                set.spec.configurator.name.clone(),
            ],
            name,
            item: serde_json::to_value(set)?,
        });
    }
    Ok(Listing {
        header: [
            "SET",
            "OWNER",
            "OBJECTS",
            "READY",
            "STATE",
            "WAITING FOR",
            "CONFIGURATOR",
        ],
        wide_columns: 1,
        rows,
    })
}

impl Owner {
    /// Returns the owner's sets, one for each Configurator that manages a set for it.
    async fn sets(&self, client: &Client) -> anyhow::Result<(Vec<ObjectSet>, Doubts)> {
        let (namespace, name) = match self.owner.split_once('/') {
            None => (client.default_namespace(), self.owner.as_str()),
            Some((namespace, name)) => (namespace, name),
        };
        let mut sets = all_sets(client, namespace).await?;
        let is_named = |set: &ObjectSet| {
            let owner = &set.spec.owner;
            let is_kind = self.kind.as_ref().is_none_or(|kind| *kind == owner.kind);
            is_kind && (owner.name == name || set.name_any() == name)
        };
        sets.retain(is_named);
        if sets.is_empty() && !self.owner.contains('/') {
            // The owner may be cluster-scoped. The user need not have access to those sets.
            sets = all_sets(client, configurator_core::companion::CLUSTER_NAMESPACE)
                .await
                .unwrap_or_default();
            sets.retain(|set| set.spec.owner.namespace.is_empty() && is_named(set));
        }
        if sets.is_empty() {
            let kind = self.kind.as_deref().unwrap_or("object");
            bail!(
                "no {kind} {name:?} in the namespace {namespace:?} has a set; `configurator sets list -A` lists the owners"
            );
        }
        let doubts = Doubts::about(client, sets.iter().map(configurator_of)).await;
        doubts.warn();
        Ok((sets, doubts))
    }
}
