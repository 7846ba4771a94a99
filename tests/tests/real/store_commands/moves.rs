//! Work in progress moves through all stores on real servers, and survives the loss of the state key.

use std::path::Path;

use anyhow::{Result, ensure};
use configurator_core::document::Document;
use configurator_core::layers::Write;
use configurator_etcd::EtcdConfigStore;
use configurator_sinks::configstore::ConfigStore as _;
use configurator_sinks::secretstore::{KubernetesSecretStore, SecretStore as _};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use configurator_tests::guests;
use configurator_tests::program::{Program, Running, SECRET_KEY};
use configurator_vault::{VaultOptions, VaultSecretStore};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use kube::api::DeleteParams;

use super::workload::Workload;

#[derive(Clone, Copy)]
enum Place {
    Folder,
    Servers,
    Cluster,
}

struct Site<'a> {
    info: &'a ConnectionInfo,
    folder: &'a Path,
}

impl Site<'_> {
    fn program(&self, place: Place, command: &str, arguments: &str) -> Program {
        let info = self.info;
        let program = Program::new(command)
            .args(arguments)
            .folder(self.folder)
            .arg("--kubeconfig")
            .arg(&info.kubernetes.kubeconfig);
        match place {
            Place::Folder => program
                .args("--data-dir data")
                .env("CONFIGURATOR_SECRET_KEY", SECRET_KEY),
            Place::Servers => program
                .arg("--etcd-endpoint")
                .arg(&info.store.endpoints[0])
                .env("CONFIGURATOR_ETCD__CA", &info.ca)
                .env("CONFIGURATOR_ETCD__CERT", &info.store.cert)
                .env("CONFIGURATOR_ETCD__KEY", &info.store.key)
                .env("CONFIGURATOR_VAULT__PREFIX", "moved")
                .envs(info.vault_variables()),
            Place::Cluster => program,
        }
    }

    fn archive(&self, place: Place, arguments: &str) -> Program {
        self.program(place, "store", arguments)
            .args("--passphrase-file passphrase")
    }

    fn host(&self, place: Place, arguments: &str) -> Result<Running> {
        self.program(place, "run", arguments)
            .arg("--modules")
            .arg(guests::folder()?)
            .start()
    }
}

fn stop(mut host: Running) -> Result<()> {
    host.signal("TERM")?;
    ensure!(host.wait_for_exit()?.success(), "{}", host.stderr());
    Ok(())
}

#[track_caller]
pub fn assert_has(printed: &str, part: &str) {
    assert!(printed.contains(part), "{part:?} is missing in: {printed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_set_and_flows_continue_in_each_store_and_after_a_lost_key() -> Result<()> {
    // A host runs every Configurator of its cluster, so the test cannot share one.
    let plane = ControlPlane::start(&ControlPlaneOptions {
        stores: 1,
        vault: true,
        ..ControlPlaneOptions::CLUSTER
    })
    .await?;
    let (info, folder) = (plane.info(), tempfile::tempdir()?);
    std::fs::write(folder.path().join("passphrase"), "correct horse battery\n")?;
    let site = Site {
        info,
        folder: folder.path(),
    };
    let client = configurator_cluster::with_retries(&info.client().await?);
    let workload = Workload(client.clone());
    for definition in
        configurator_yaml::from_multiple::<serde_json::Value>(&Program::new("crds").succeeds()?)?
    {
        workload.apply(&definition).await?;
    }

    let host = site.host(Place::Folder, "")?;
    workload.begin().await?;
    let effects = workload.effects().await?;
    assert_has(
        &site.archive(Place::Folder, "export first").fails()?,
        "another process",
    );
    stop(host)?;
    site.archive(Place::Folder, "export first").succeeds()?;
    site.archive(Place::Servers, "import first").succeeds()?;

    let whole_mount = site
        .archive(Place::Servers, "import first --prune")
        .without_env("CONFIGURATOR_VAULT__PREFIX");
    assert_has(&whole_mount.fails()?, "other applications");

    let vault = VaultSecretStore::new(VaultOptions {
        prefix: "moved".into(),
        ..info.vault_options()
    })?;
    let password = vault.get("password").await?.unwrap();
    let host = site.host(Place::Servers, "--shards 1")?;
    workload.advance(0).await?;
    assert_has(
        &site.archive(Place::Servers, "export second").fails()?,
        "a host is running",
    );
    stop(host)?;
    vault.create("rotated", Document::of(&1)?).await?;
    let (rotated, _) = vault.update("rotated", 1, Document::of(&2)?).await?;
    let etcd = EtcdConfigStore::new(info.etcd_options("configurator/"));
    etcd.write(vec![Write::Put("basic/color".into(), "red".into())], &[])
        .await?;
    site.archive(Place::Servers, "export second").succeeds()?;
    let secrets = KubernetesSecretStore::new(client.clone(), "configurator");
    assert_has(
        &site.archive(Place::Cluster, "import second").fails()?,
        "no durable config store for basic/color",
    );
    assert!(secrets.list().await?.is_empty());
    site.archive(Place::Cluster, "import second --omit-config")
        .succeeds()?;
    assert_eq!(secrets.get("rotated").await?, Some(rotated));

    let host = site.host(Place::Cluster, "")?;
    workload.advance(1).await?;
    assert_has(
        &site.program(Place::Cluster, "store", "reseal").fails()?,
        "a host is running",
    );
    stop(host)?;
    let objects = Api::<Secret>::namespaced(client, "configurator");
    objects
        .delete("configurator-store-state-key", &DeleteParams::default())
        .await?;
    let reseal =
        |arguments: &str| site.program(Place::Cluster, "store", &format!("reseal {arguments}"));
    let shown = reseal("").succeeds()?;
    println!("{shown}");
    for part in [
        "shops:default/books",
        "wave-2: deleted with the owner",
        "store:default/store",
        "staged: done",
    ] {
        assert_has(&shown, part);
    }
    let digest = &shown.split_once("--confirm ").unwrap().1[..32];
    assert_has(
        &reseal(&format!("--skip map:* --confirm {digest}")).fails()?,
        "nothing was sealed",
    );
    assert_has(
        &reseal(&format!("--confirm {digest}")).succeeds()?,
        "sealed: 4",
    );
    assert_has(&reseal("").succeeds()?, "nothing to seal");
    assert_eq!(secrets.get("password").await?, Some(password));

    site.archive(Place::Cluster, "export third").succeeds()?;
    site.archive(Place::Folder, "import third --overwrite --prune")
        .succeeds()?;
    let host = site.host(Place::Folder, "")?;
    workload.advance(2).await?;
    workload.finish(&effects).await?;
    stop(host)
}
