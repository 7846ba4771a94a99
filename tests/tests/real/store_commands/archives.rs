//! Exports and imports between data folders.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use anyhow::Result;
use configurator_core::document::Document;
use configurator_core::layers::Write;
use configurator_sinks::configstore::{ConfigStore as _, EmbeddedConfigStore};
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, Secret, SecretStore as _};
use configurator_tests::program::{Program, SECRET_KEY};
use configurator_tests::world::StoreLocation;
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt as _};

use super::moves::assert_has;

fn store(folder: &Path, arguments: &str) -> Program {
    let program = Program::new("store")
        .args(arguments)
        .args("--passphrase-file passphrase");
    program
        .folder(folder)
        .env("CONFIGURATOR_SECRET_KEY", SECRET_KEY)
}

async fn open(folder: &Path) -> Result<(EmbeddedConfigStore, EmbeddedSecretStore)> {
    fs::create_dir_all(folder)?;
    let key = SealingKey::from_text(SECRET_KEY, "the test")?;
    Ok((
        EmbeddedConfigStore::open(&folder.join("config.redb"))?,
        EmbeddedSecretStore::open(&folder.join("secrets.redb"), &key).await?,
    ))
}

fn password() -> Secret {
    Secret {
        version: 7,
        value: Document::of(&"hunter2-hunter2").unwrap(),
    }
}

fn put(key: &str, value: &str) -> Write {
    Write::Put(key.to_owned(), value.to_owned())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_continues_after_a_kill_and_replaces_nothing_unasked() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let keys = {
        let (config, secrets) = open(&folder.join("from")).await?;
        config
            .write(
                (0..4000)
                    .map(|number| put(&format!("basic/{number}"), "value"))
                    .collect(),
                &[],
            )
            .await?;
        secrets
            .restore("namespaces/shop/uid/db", password())
            .await?;
        config.scan("").await?
    };
    fs::write(folder.join("passphrase"), "correct horse bättery")?;
    assert_has(
        &store(folder, "export archive --data-dir from").fails()?,
        "must be ASCII",
    );
    fs::write(folder.join("passphrase"), "short")?;
    assert_has(
        &store(folder, "export archive --data-dir from").fails()?,
        "fewer than 12",
    );
    fs::write(folder.join("passphrase"), "correct horse battery")?;
    assert_has(
        &store(folder, "export archive --data-dir typo").fails()?,
        "does not exist",
    );
    store(folder, "export archive --data-dir from").succeeds()?;
    assert_has(
        &store(folder, "export archive --data-dir from").fails()?,
        "--overwrite",
    );
    assert!(!fs::read_to_string(folder.join("archive"))?.contains("hunter2-"));
    assert_eq!(fs::metadata(folder.join("archive"))?.mode() & 0o777, 0o600);

    let import = |flags: &str| store(folder, "import archive --data-dir to").args(flags);
    let killed = import("").start()?;
    killed.until_stderr("writing: 1000/4001")?;
    drop(killed);
    assert_has(&import("").succeeds()?, "imported and verified");
    {
        let (config, secrets) = open(&folder.join("to")).await?;
        assert!(config.scan("").await? == keys);
        assert_eq!(
            secrets.get("namespaces/shop/uid/db").await?,
            Some(password())
        );
        config
            .write(
                vec![
                    put("basic/1", "newer"),
                    put("basic/extra", "1"),
                    Write::Delete("basic/2".into()),
                ],
                &[],
            )
            .await?;
    }
    assert_has(&import("").fails()?, "other values for the key \"basic/1\"");
    assert_has(
        &import("--overwrite --prune --dry-run").succeeds()?,
        "would delete the key \"basic/extra\"\nthe archive fits the stores: 1 to add, 1 to overwrite, 1 to delete;",
    );
    assert_has(
        &import("--overwrite").succeeds()?,
        "1 added, 1 overwritten, 0 deleted",
    );
    assert_has(
        &import("--prune").succeeds()?,
        "0 added, 0 overwritten, 1 deleted",
    );
    fs::write(folder.join("passphrase"), "another passphrase")?;
    assert_has(&import("").fails()?, "the passphrase is wrong");
    Ok(())
}

/// Creates a data folder with an API, and returns the partition of the namespace `default`.
async fn create_cluster(folder: &Path) -> Result<String> {
    fs::create_dir(folder)?;
    let servers = StoreLocation {
        folder: Some(folder.to_owned()),
    }
    .open()
    .await?;
    let namespace = Api::<Namespace>::all(servers.cluster.client.clone())
        .get("default")
        .await?;
    Ok(format!("namespaces/default/{}/", namespace.uid().unwrap()))
}

#[test]
fn partitions_follow_their_namespaces_to_another_cluster() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    fs::write(folder.join("passphrase"), "correct horse battery")?;
    // The end of the runtime closes the files of the APIs.
    let new = tokio::runtime::Runtime::new()?.block_on(async {
        let old = create_cluster(&folder.join("from")).await?;
        let (config, secrets) = open(&folder.join("from")).await?;
        config
            .write(
                vec![put(&format!("{old}basic/a"), "1"), put("ledger/uid/a", "1")],
                &[],
            )
            .await?;
        secrets.restore(&format!("{old}db"), password()).await?;
        create_cluster(&folder.join("to")).await
    })?;
    store(folder, "export archive --data-dir from").succeeds()?;
    assert_has(
        &store(folder, "import archive --data-dir to").fails()?,
        "another cluster",
    );
    store(folder, "import archive --data-dir to --new-uids").succeeds()?;
    tokio::runtime::Runtime::new()?.block_on(async {
        let (config, secrets) = open(&folder.join("to")).await?;
        assert_eq!(
            config.scan("").await?,
            [(format!("{new}basic/a"), "1".to_owned())]
        );
        assert_eq!(secrets.get(&format!("{new}db")).await?, Some(password()));
        anyhow::Ok(())
    })
}
