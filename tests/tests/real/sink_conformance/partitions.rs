//! Partitions of the stores, and folders of secrets.

use std::collections::BTreeSet;

use ConfigVerb::{Create, Delete, Get};
use anyhow::Result;
use configurator_core::document::Document;
use configurator_core::partition::Partition;
use configurator_core::request::ConfigVerb;
use configurator_sinks::configstore::ConfigStore as _;
use configurator_sinks::secretstore::SecretStore as _;

use crate::sink_conformance::fixture::{Stores, conf, on_all_stores, pod, transaction, two_layers};

/// Uses a leaf key, its layer (the key prefix), and an entry with its dependent keys in each of three partitions.
async fn partitions_are_isolated(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let partitions = [
        Partition::default(),
        Partition::of_namespace("shop", "uid-1"),
        Partition::of_namespace("shop", "uid-2"),
    ];
    let operations = |verb: ConfigVerb, value: Option<&str>| {
        [
            two_layers(verb, "leaf", value),
            pod(verb, "uid", value),
            conf(verb, "key", value),
        ]
    };
    for (name, store) in stores.config(folder.path()).await? {
        for (number, partition) in partitions.iter().enumerate() {
            let value = number.to_string();
            let written = transaction(&operations(Create, Some(&value)));
            store.transact(written.partition(partition.clone())).await?;
        }
        let gone = &partitions[1];
        let deleted = transaction(&[two_layers(Delete, "leaf", None), pod(Delete, "uid", None)]);
        store.transact(deleted.partition(gone.clone())).await?;
        assert_eq!(store.scan(gone.prefix()).await?, [], "{name}");
        for (number, partition) in partitions.iter().enumerate() {
            let read = transaction(&[two_layers(Get, "leaf", None)]).partition(partition.clone());
            let response = store.transact(read).await;
            match (number, response) {
                (1, response) => assert!(response.is_err(), "{name}: {response:?}"),
                (_, response) => {
                    let response = response?.responses[0].to_value();
                    assert_eq!(response["value"], number.to_string(), "{name}");
                    assert!(
                        !response["key"].as_str().unwrap().contains("uid-"),
                        "{name}"
                    );
                }
            }
        }
    }
    Ok(())
}
on_all_stores!(partitions_are_isolated);

/// Uses names that a store may encode differently.
async fn folders_of_secrets_are_listed_and_deleted(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.secret(folder.path()).await? {
        let all = [
            "f/a/1/x",
            "f/a/1/y/z",
            "f/a/1/a b",
            "f/a/12/x",
            "f/b/1/x",
            "f/b",
            "f",
        ];
        for secret in all {
            store.create(secret, Document::of(&1)?).await?;
        }
        let folders: Vec<String> = store.folders("f/").await?.into_iter().collect();
        assert_eq!(folders, ["a", "b"], "{name}");
        assert_eq!(store.folders("none/").await?, BTreeSet::new(), "{name}");
        store.delete_all("f/a/1/").await?;
        store.delete_all("none/").await?;
        let mut remaining = Vec::new();
        for secret in all {
            if store.get(secret).await?.is_some() {
                remaining.push(secret);
            }
        }
        assert_eq!(remaining, ["f/a/12/x", "f/b/1/x", "f/b", "f"], "{name}");
        for secret in remaining {
            store.delete(secret).await?;
        }
    }
    Ok(())
}
on_all_stores!(folders_of_secrets_are_listed_and_deleted);
