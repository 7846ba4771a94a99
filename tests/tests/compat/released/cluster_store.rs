//! The store in the cluster and the store archive, as the releases since 0.2.0 wrote them.

use std::fs;
use std::sync::{Arc, mpsc};

use anyhow::{Context as _, Result};
use axum::Router;
use configurator_apiserver::{ApiServer, ApiServerOptions, ServeOptions};
use configurator_cluster::objects;
use configurator_sinks::configstore::{
    ConfigStore as _, EmbeddedConfigStore, KubernetesRecordStore,
};
use configurator_sinks::secretstore::{KubernetesSecretStore, SecretStore as _};
use configurator_store::{Store, StoreOptions};
use configurator_tests::program::WAIT_TIMEOUT;
use http::HeaderMap;
use kube::Client;
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::data::{Stored, continue_in_folder, continue_work, stop};
use super::fixture::{Fixture, for_each_recent_release};

const NAMESPACE: &str = "configurator";
pub const STORES: &str = "--config settings/store.toml --data-dir data";
const IMPORT: &str = "import stores.archive --passphrase-file passphrase";

fn unpack(commit: &'static str) -> Result<Fixture> {
    // The first archive provides the modules.
    let fixture = Fixture::of(commit, &["embedded"])?;
    fs::remove_dir_all(fixture.path("data"))?;
    fixture.add("cluster")?;
    Ok(fixture)
}

/// Serves the frozen objects as a cluster, until the test ends.
pub async fn serve(fixture: &Fixture) -> Result<Client> {
    let store = Store::open(&fixture.path("data/cluster.redb"), StoreOptions::default())?;
    let api = ApiServer::open(store, ApiServerOptions::new(jiff::Timestamp::now)).await?;
    let options = ServeOptions {
        addr: "127.0.0.1:0".parse()?,
        token: None,
    };
    let (endpoint, serving) = api.clone().serve(options, std::future::pending()).await?;
    tokio::spawn(serving);
    fs::write(fixture.path("data/kubeconfig"), endpoint.kubeconfig())?;
    Ok(Client::new(api, "default"))
}

fn records(fixture: &Fixture, client: &Client) -> Result<KubernetesRecordStore> {
    let handlers = EmbeddedConfigStore::open(&fixture.path("data/config.redb"))?;
    Ok(KubernetesRecordStore::new(
        client.clone(),
        NAMESPACE,
        Arc::new(handlers),
    ))
}

/// Returns the URLs at which the cluster calls the webhooks. Old and new hosts must serve the same ones.
async fn webhook_urls(client: &Client) -> Result<Vec<String>> {
    let mut urls = Vec::new();
    for kind in [
        "MutatingWebhookConfiguration",
        "ValidatingWebhookConfiguration",
    ] {
        let api = objects::api(client, "admissionregistration.k8s.io/v1", kind, "").await?;
        let object: Value = objects::get_json(&api, "configurator")
            .await?
            .context(kind)?;
        urls.push(
            object["webhooks"][0]["clientConfig"]["url"]
                .as_str()
                .context(kind)?
                .to_owned(),
        );
    }
    Ok(urls)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_work_in_the_cluster_continues() -> Result<()> {
    let fixture = unpack("3c31281c")?;
    let client = serve(&fixture).await?;
    let urls = webhook_urls(&client).await?;
    let secrets = KubernetesSecretStore::new(client.clone(), NAMESPACE);
    let stored = async || Stored::read(&records(&fixture, &client)?, &secrets).await;
    continue_work(&fixture, || fixture.program("run").args(STORES), stored).await?;
    assert_eq!(webhook_urls(&client).await?, urls);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn every_record_and_secret_has_the_value_that_the_release_exported() -> Result<()> {
    let fixture = unpack("3c31281c")?;
    let client = serve(&fixture).await?;
    let printed = fixture
        .program("store")
        .args(IMPORT)
        .args(STORES)
        .arg("--dry-run")
        .succeeds()?;
    assert!(
        !printed.contains("would add") && !printed.contains("would overwrite"),
        "{printed}"
    );

    // The archive lacks the fence, the secret with a chunk, and the marker of the deleted secret.
    assert!(
        printed.contains(r#"would keep the secret "large-token""#),
        "{printed}"
    );
    assert_eq!(records(&fixture, &client)?.scan("fences/").await?.len(), 1);
    let secrets = KubernetesSecretStore::new(client, NAMESPACE);
    let large = secrets.get("large-token").await?.context("no secret")?;
    assert!(large.value.to_value() == "0123456789".repeat(80_000));
    assert!(secrets.get("deleted-token").await?.is_none());
    secrets.create("deleted-token", large.value).await?;
    assert!(
        secrets
            .get("deleted-token")
            .await?
            .context("no secret")?
            .version
            > 1
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_work_continues_after_an_import_of_the_archive() -> Result<()> {
    let fixture = unpack("3c31281c")?;
    fs::remove_file(fixture.path("data/config.redb"))?;
    fixture
        .program("store")
        .args(IMPORT)
        .args("--config settings/local.toml")
        .succeeds()?;
    continue_in_folder(&fixture).await
}

async fn the_work_without_webhooks_continues(commit: &'static str) -> Result<()> {
    let fixture = unpack(commit)?;
    let client = serve(&fixture).await?;
    let secrets = KubernetesSecretStore::new(client.clone(), NAMESPACE);
    let stored = async || Stored::read(&records(&fixture, &client)?, &secrets).await;
    continue_work(&fixture, || fixture.program("run").args(STORES), stored).await
}
for_each_recent_release!(the_work_without_webhooks_continues);

async fn a_request_without_a_response_is_sent_again_only_with_a_key_that_counts(
    commit: &'static str,
) -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    let (sender, requests) = mpsc::channel();
    let router = Router::new().fallback(async move |headers: HeaderMap, body: String| {
        let key = headers["idempotency-key"].to_str().unwrap().to_owned();
        sender.send((key, body)).unwrap();
    });
    tokio::spawn(async move { axum::serve(listener, router).await });

    let fixture = unpack(commit)?;
    let client = serve(&fixture).await?;
    // The oldest CRD would drop `idempotencyKeys`.
    for definition in configurator_resource::definitions() {
        configurator_tests::world::apply(&client, &definition).await?;
    }
    let api = objects::api(
        &client,
        "configurator.dev/v1alpha1",
        "ClusterConfigurator",
        "",
    )
    .await?;
    let mut endpoints = api.get("reports").await?.data["spec"]["endpoints"].take();
    endpoints[0]["url"] = json!(format!("http://{address}/reports"));
    let start = async |endpoints: &serde_json::Value| {
        let patch = Patch::Merge(json!({"spec": {"endpoints": endpoints}}));
        api.patch("reports", &PatchParams::default(), &patch)
            .await?;
        let host = fixture.program("run").args(STORES);
        (host.env("CONFIGURATOR_HTTP_INTERNAL_HOSTS", &address)).start()
    };
    let host = start(&endpoints).await?;
    host.until_stderr("is not known to honor idempotency keys")?;
    stop(host)?;
    assert!(requests.try_recv().is_err());
    endpoints[0]["idempotencyKeys"] = json!("Honored");
    let host = start(&endpoints).await?;
    let (key, body) = requests.recv_timeout(WAIT_TIMEOUT)?;
    let first = fixture.read("request.txt")?;
    assert!(
        first.contains(&format!("idempotency-key: {key}\r\n")),
        "{key}"
    );
    assert!(first.ends_with(&format!("\r\n\r\n{body}")), "{body}");
    host.until_printed("✓ reports default/yearly")?;
    stop(host)
}
for_each_recent_release!(a_request_without_a_response_is_sent_again_only_with_a_key_that_counts);
