//! No Configurator reaches the Secrets of the store, whatever its account may do.

use anyhow::Result;
use configurator_cluster::reserved_secrets;
use configurator_core::document::Document;
use configurator_resource as resource;
use configurator_sinks::configstore::ConfigStore as _;
use configurator_sinks::secretstore::{STATE_KEY, SecretStore as _};
use configurator_tests::configurator::scripted;
use configurator_tests::world::{StoreLocation, World};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{DeleteParams, ListParams, PostParams};
use kube::{Api, ResourceExt as _};
use serde_json::json;

use super::wire::{Wire, put};
use crate::sink_conformance::fixture::{Stores, on_all_stores};

const KEY_SECRET: &str = "configurator-store-state-key";

async fn the_clients_of_a_host_omit_the_store(stores: Stores) -> Result<()> {
    let wire = Wire::open(stores).await?;
    wire.records().write(put("ledger/c/u", "1"), &[]).await?;
    let name = wire.names("record").await?.remove(0);
    let mut copy = wire.api().get(&name).await?;
    let hidden: Api<Secret> = Api::namespaced(
        reserved_secrets::hide(wire.direct.clone().into()).client,
        &wire.namespace,
    );
    let (post, delete, all) = (
        PostParams::default(),
        DeleteParams::default(),
        ListParams::default(),
    );
    for refused in [
        hidden.get(&name).await.map(drop),
        hidden.replace(&name, &post, &copy).await.map(drop),
        hidden.create(&post, &copy).await.map(drop),
        hidden.delete(&name, &delete).await.map(drop),
    ] {
        assert!(
            matches!(&refused, Err(kube::Error::Api(status)) if status.code == 403),
            "{refused:?}"
        );
    }
    let by_name = all.clone().fields(&format!("metadata.name={name}"));
    assert_eq!(wire.api().list(&by_name).await?.items.len(), 1);
    assert_eq!(hidden.list(&by_name).await?.items.len(), 0);
    // A Secret with the labels of a record, but another name, is not a record.
    copy.metadata.name = Some("forged".into());
    (
        copy.metadata.uid,
        copy.metadata.resource_version,
        copy.type_,
    ) = (None, None, None);
    hidden.create(&post, &copy).await?;
    assert_eq!(wire.records().scan("ledger/").await?.len(), 1);
    assert_eq!(
        Vec::from_iter(
            hidden
                .list(&all)
                .await?
                .iter()
                .map(|secret| secret.name_any())
        ),
        ["forged"]
    );
    hidden.delete_collection(&delete, &all).await?;
    assert_eq!(wire.names("record").await?, [name]);
    Ok(())
}
on_all_stores!(the_clients_of_a_host_omit_the_store);

/// The embedded API has no RBAC, so both Configurators have at least the permissions of the host.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_configurator_with_all_secrets_cannot_watch_or_delete_the_state_key() -> Result<()> {
    for namespace in ["", "default"] {
        let servers = StoreLocation::default()
            .open()
            .await?
            .with_cluster_store("default");
        let (key, _) = servers
            .secrets
            .create(STATE_KEY, Document::of(&"A".repeat(43))?)
            .await?;
        let world = World::start_on(servers, |builder| builder).await?;
        let request = json!({"verb": "delete", "plural": "secrets", "kind": "Secret", "namespace": "default", "name": KEY_SECRET});
        let mut greedy = scripted(
            "greedy",
            json!({"apiVersion": "v1", "kind": "Secret"}),
            json!({"requests": [{"name": "delete", "kubernetes": request}]}),
            json!({"kubernetes": [{"apiGroups": [""], "resources": ["secrets"], "namespaces": ["default"], "verbs": ["get", "delete"]}]}),
        );
        if !namespace.is_empty() {
            greedy["kind"] = json!("Configurator");
            greedy["metadata"]["namespace"] = json!(namespace);
        }
        world.apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "plain", "namespace": "default"}})).await?;
        world.apply(&greedy).await?;
        let name = configurator_core::request::ObjectRef {
            namespace: namespace.into(),
            name: "greedy".into(),
        };
        let status = async || {
            anyhow::Ok(json!(
                resource::get(&world.client, &name).await?.unwrap().status
            ))
        };
        let is_refused = async || {
            Ok(status()
                .await?
                .to_string()
                .contains("reserved for the host"))
        };
        let refused = world.until("the request is refused", is_refused).await;
        let found = status().await?;
        assert!(
            refused.is_ok() && found["counts"]["objects"] == 1,
            "{found}"
        );
        assert_eq!(world.secrets.get(STATE_KEY).await?, Some(key));
        world.stop().await?;
    }
    Ok(())
}
