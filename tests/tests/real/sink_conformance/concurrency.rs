//! Concurrent writers of the config store.

use std::collections::BTreeSet;

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_core::request::ConfigVerb::{Create, Delete, Update};
use configurator_core::request::{ConfigOperation, ConfigResource, ConfigType};
use configurator_etcd::EtcdConfigStore;
use configurator_sinks::configstore::ConfigStore as _;
use configurator_tests::controlplane::{ControlPlane, unique_name};
use etcd_client::GetOptions;
use futures::future::join_all;

use crate::sink_conformance::fixture::{
    Stores, concurrently, conf, on_all_stores, transaction, two_layers,
};

async fn many_writers_of_one_layer_lose_nothing(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.config(folder.path()).await? {
        concurrently(50, |number| {
            let store = store.clone();
            async move {
                let leaf = format!("leaf-{number}");
                store
                    .transact(transaction(&[two_layers(Create, &leaf, Some("1"))]))
                    .await?;
                store
                    .transact(transaction(&[two_layers(Delete, &leaf, None)]))
                    .await?;
                store
                    .transact(transaction(&[conf(Update, &leaf, Some("1"))]))
                    .await
            }
        })
        .await?;
        let keys: Vec<String> = store
            .scan("")
            .await?
            .into_iter()
            .map(|(key, _)| key)
            .collect();
        assert_eq!(
            keys.iter()
                .filter(|key| key.starts_with("appconf/shop/web/"))
                .count(),
            50,
            "{name}"
        );
        assert!(
            !keys.iter().any(|key| key.starts_with("two/")),
            "{name}: {keys:?}"
        );
    }
    Ok(())
}
on_all_stores!(
    many_writers_of_one_layer_lose_nothing,
    flavor = "multi_thread",
    worker_threads = 2
);

async fn many_writers_of_different_keys_do_not_disturb_each_other(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.config(folder.path()).await? {
        let written = concurrently(50, |number| {
            let store = store.clone();
            async move {
                let pod = |uid: &str| {
                    ConfigOperation::Resource(ConfigResource {
                        config_type: ConfigType::Pod,
                        verb: Update,
                        name: format!("web-{number}"),
                        uid: Some(uid.into()),
                        namespace: Some("shop".into()),
                        workload_kind: None,
                        value: Some(uid.into()),
                    })
                };
                let record = Write::Put(format!("ledger/{number}"), "{}".into());
                store.write(vec![record], &[]).await?;
                let mut changes = Vec::new();
                for uid in ["u1", "u1", "u2"] {
                    let written = store.transact(transaction(&[pod(uid)])).await?;
                    changes.push(written.changed);
                }
                Ok(changes)
            }
        })
        .await?;
        assert_eq!(written, vec![[true, false, true]; 50], "{name}");
        let stored = store.scan("").await?;
        let count = |prefix: &str, value: &str| {
            let is_right =
                |(key, found): &&(String, String)| key.starts_with(prefix) && found == value;
            stored.iter().filter(is_right).count()
        };
        let pods = count("resources/pod/shop/web-", r#"{"uid":"u2","value":"u2"}"#);
        assert_eq!(
            (pods, count("ledger/", "{}"), stored.len()),
            (50, 50, 100),
            "{name}"
        );
    }
    Ok(())
}
on_all_stores!(
    many_writers_of_different_keys_do_not_disturb_each_other,
    flavor = "multi_thread",
    worker_threads = 2
);

#[tokio::test]
async fn concurrent_writes_to_etcd_are_batched_into_few_requests() -> Result<()> {
    let info = ControlPlane::shared().await?;
    let prefix = format!("{}/", unique_name("together"));
    let store = EtcdConfigStore::new(info.etcd_options(&prefix));
    let writes = (0..100).map(|number| {
        let record = Write::Put(format!("ledger/{number}"), "{}".into());
        store.write(vec![record], &[])
    });
    for written in join_all(writes).await {
        written?;
    }
    let everything = GetOptions::new().with_prefix();
    let mut etcd = info.etcd(&info.store.endpoints).await?;
    let stored = etcd.get(prefix, Some(everything)).await?;
    let revisions: BTreeSet<i64> = stored
        .kvs()
        .iter()
        .map(|pair| pair.mod_revision())
        .collect();
    // The store had already sent the first write when the others arrived.
    assert_eq!((stored.kvs().len(), revisions.len()), (100, 2));
    Ok(())
}
