//! `configurator sets kept`: the data that has left a set, and still exists. Each such object has a note that names its owner.

use std::collections::HashMap;

use anyhow::Context as _;
use configurator_cluster::objects;
use configurator_core::desired::released;
use configurator_core::graph::data::{Holding, claim_prefixes, is_claim_name};
use configurator_core::graph::member::MemberKey;
use configurator_core::request::ObjectRef;
use configurator_resource::key_of;
use configurator_resource::object_set::MemberSpec;
use k8s_openapi::api::apps::v1::StatefulSet;
use kube::api::{Api, ApiResource, ListParams};
use kube::discovery::{ApiGroup, Discovery, Scope, verbs};
use kube::{Client, ResourceExt as _};
use serde_json::json;

use crate::listing::{Listing, Row};
use crate::style::WAITING;

/// Lists the objects in a namespace. An empty one selects the whole cluster.
pub(super) async fn list(client: &Client, namespace: &str) -> anyhow::Result<Listing<3>> {
    let sets = super::all_sets(client, namespace).await?;
    let owners = sets.iter().map(|set| &set.spec.owner);
    let owners = HashMap::<_, _>::from_iter(
        owners.map(|owner| (&*owner.uid, format!("{}/{}", owner.namespace, owner.name))),
    );
    let members = sets.iter().flat_map(|set| &set.spec.members);
    let workloads = Vec::from_iter(members.filter(|member| member.kind == "StatefulSet"));
    let (mut rows, mut refused) = (Vec::new(), Vec::new());
    for resource in kinds_with_data(client, namespace).await? {
        let kind = resource.kind.as_str();
        let api = objects::api_for(client.clone(), &resource, namespace);
        let mut next = Some(ListParams::default().limit(500));
        while let Some(params) = next {
            let page = match api.list_metadata(&params).await {
                Err(kube::Error::Api(status)) if status.code == 404 => break,
                Err(kube::Error::Api(status)) if status.code == 403 => {
                    refused.push(resource.plural.clone());
                    break;
                }
                page => page.with_context(|| format!("cannot list {}", resource.plural))?,
            };
            next = objects::next_page(params, &page.metadata);
            for object in &page {
                let note = object.annotations().get(released::ANNOTATION);
                let Some(noted) = note.and_then(|note| released::owner_in(note)) else {
                    continue;
                };
                let (owner, key) = (
                    owners.get(noted).map_or(noted, String::as_str),
                    key_of(object),
                );
                // Any other note has the uid of an owner that no longer has a set.
                let shown = if owner.contains('/') {
                    owner
                } else {
                    "a former owner"
                };
                if kind == "PersistentVolumeClaim" && is_used(client, &key, &workloads).await {
                    continue;
                }
                let name = key.to_string();
                rows.push(Row {
                    item: json!({"kind": kind, "namespace": object.namespace(), "name": object.name_any(), "owner": owner}),
                    cells: [name.clone(), kind.to_owned(), shown.to_owned()],
                    name,
                });
            }
        }
    }
    if !refused.is_empty() {
        errln!(
            "{WAITING}warning:{WAITING:#} you may not list {}, so the list omits them",
            refused.join(", ")
        );
    }
    Ok(Listing {
        header: ["OBJECT", "KIND", "LEFT BY"],
        wide_columns: 0,
        rows,
    })
}

/// Returns the served kinds whose objects may hold data. Those without a namespace count only for the whole cluster.
async fn kinds_with_data(client: &Client, namespace: &str) -> anyhow::Result<Vec<ApiResource>> {
    let discovery = Discovery::new(client.clone()).exclude(&["configurator.dev"]);
    let discovery = (discovery.run_aggregated().await).context("cannot list the kinds")?;
    let all =
        (discovery.groups_alphabetical().into_iter()).flat_map(ApiGroup::resources_by_stability);
    let mut kinds = Vec::from_iter(all.filter_map(|(resource, served)| {
        let key = MemberKey::Kubernetes {
            group: resource.group.clone(),
            kind: resource.kind.clone(),
            namespace: String::new(),
            name: String::new(),
        };
        let counts = Holding::of(&key) != Holding::Nothing
            && served.supports_operation(verbs::LIST)
            && (served.scope == Scope::Namespaced || namespace.is_empty());
        counts.then_some(resource)
    }));
    kinds.sort_by(|one, other| one.kind.cmp(&other.kind));
    Ok(kinds)
}

/// Returns whether a StatefulSet has returned, and has a template for this claim. In doubt, none has.
async fn is_used(client: &Client, claim: &ObjectRef, workloads: &[&MemberSpec]) -> bool {
    let api = Api::<StatefulSet>::namespaced(client.clone(), &claim.namespace);
    for workload in workloads {
        if workload.namespace == claim.namespace
            && is_claim_name(&claim.name, &workload.name)
            && let Ok(live) = api.get(&workload.name).await
            && (claim_prefixes(&json!(live)).iter()).any(|it| claim.name.starts_with(it))
        {
            return true;
        }
    }
    false
}
