//! The program serves a real API server, under the printed roles.

use std::cell::Cell;
use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_core::layers::Write;
use configurator_resource::definitions;
use configurator_sinks::configstore::{ConfigStore as _, KubernetesRecordStore};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::webhooks::{self, NAMESPACE, file, free_address, manifest, review};
use configurator_tests::world::{StoreLocation, apply};
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use serde_json::{Value, json};

use super::{
    attempt, check_finalizers, check_handlers, check_removal, check_tenant, contains, namespace,
    policy, until_attempt, until_contains, until_status,
};
use crate::deploy::cluster::{Cluster, rbac};

pub(super) const READY: &str = r#""status":"True","type":"Ready""#;

/// A cluster with the objects that the chart creates.
pub(super) struct Installation {
    pub(super) cluster: Cluster,
    pub(super) address: SocketAddr,
}

impl Installation {
    pub(super) async fn new(configurator: &str, flags: &str) -> Result<Self> {
        let cluster = Cluster::private(&ControlPlaneOptions::API).await;
        for definition in definitions() {
            apply(&cluster.client, &definition).await?;
        }
        for object in [
            manifest("crd.yaml")?,
            namespace(NAMESPACE),
            namespace("shop"),
            configuration("MutatingWebhookConfiguration", "configurator"),
            configuration("ValidatingWebhookConfiguration", "configurator"),
            json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "configurator", "namespace": NAMESPACE}}),
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "configurator-webhooks", "namespace": NAMESPACE}}),
        ] {
            apply(&cluster.client, &object).await?;
        }
        cluster.kubectl(
            "apply -f -",
            &rbac(&[&file("crd.yaml"), &file(configurator)], flags),
        );
        let kubeconfig = cluster.kubeconfig(NAMESPACE, &cluster.token(NAMESPACE, "configurator"));
        std::fs::write(cluster.info.dir.join("host.kubeconfig"), kubeconfig)?;
        Ok(Self {
            cluster,
            address: free_address()?,
        })
    }

    pub(super) fn host(&self, listen: SocketAddr) -> Result<Program> {
        webhooks::host(
            &self.cluster.info.dir.join("host.kubeconfig"),
            listen,
            self.address,
        )
    }

    /// Returns a client that trusts only one certificate of a Secret.
    async fn trusting(&self, secret: &str, key: &str) -> Result<reqwest::Client> {
        let secret = Api::<Secret>::namespaced(self.cluster.client.clone(), NAMESPACE)
            .get(secret)
            .await?;
        webhooks::client(&secret.data.context("the Secret is empty")?[key].0)
    }
}

pub(super) fn configuration(kind: &str, name: &str) -> Value {
    json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": kind, "metadata": {"name": name}})
}

async fn until_unregistered(cluster: &Cluster) -> Result<()> {
    let names = "get mutatingwebhookconfigurations,validatingwebhookconfigurations -o jsonpath=<{..webhooks[*].name}>";
    until_contains("<>", async || Ok(cluster.kubectl(names, ""))).await
}

async fn until_responding(client: &reqwest::Client, url: &str) -> Result<()> {
    until_contains("responds", async || {
        review(client, url).await.map(|()| "responds".to_owned())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_api_server_calls_the_handlers() -> Result<()> {
    let installation = Installation::new("configurator.yaml", "--webhooks").await?;
    let (cluster, client, address) = (
        &installation.cluster,
        &installation.cluster.client,
        installation.address,
    );
    let mut host = installation.host(address)?.start()?;
    check_handlers(client)
        .await
        .with_context(|| host.stderr())?;
    contains(
        &attempt(client, NAMESPACE, json!({"size": 11})).await?,
        r#"{"size":11}"#,
    )?;

    let direct = installation
        .trusting("configurator-webhooks", "tls.crt")
        .await?;
    let url = webhooks::url(client, address).await?;
    review(&direct, &url).await?;
    for uid in ["", "/another-uid"] {
        let response = direct
            .post(format!("https://{address}/default/widgets{uid}"))
            .send()
            .await?;
        assert_eq!(response.status(), 404);
    }
    let post = || direct.post(&url);
    // The length is unknown in advance, and only the last byte exceeds the limit.
    let oversized = futures::stream::iter([std::io::Result::Ok(vec![b' '; (7 << 20) + 1])]);
    assert_eq!(
        post()
            .body(reqwest::Body::wrap_stream(oversized))
            .send()
            .await?
            .status(),
        413
    );
    assert_eq!(post().body("{").send().await?.status(), 400);

    // The API server converts an object before it evaluates the conditions, so this part watches the storage version.
    let mut configurator = manifest("configurator.yaml")?;
    configurator["spec"]["watch"]["apiVersion"] = json!("example.com/v1");
    configurator["spec"]["limits"]["deadline"] = json!("20s");
    configurator["spec"]["webhooks"]["validate"]["timeoutSeconds"] = json!(1);
    apply(client, &configurator).await?;
    until_attempt(
        client,
        "default",
        json!({"mode": "loop"}),
        "context deadline exceeded",
    )
    .await?;
    until_status(client, &configurator, "WebhookFailing").await?;
    // The host must announce the end of a connection that is in use. The client cannot open another one by then.
    post().body("{").send().await?.text().await?;
    host.signal("TERM")?;
    loop {
        let response = post().body("{").send().await?;
        if response
            .headers()
            .get("connection")
            .is_some_and(|value| value == "close")
        {
            break;
        }
        response.text().await?;
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    ensure!(host.wait_for_exit()?.success(), "{}", host.stderr());
    check_finalizers(client, "connection refused").await?;

    let host = installation.host(address)?.start()?;
    check_removal(client).await.with_context(|| host.stderr())?;
    until_unregistered(cluster).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_replica_responds_during_a_swap_and_a_rotation() -> Result<()> {
    let installation = Installation::new("configurator.yaml", "--webhooks --cluster-store").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    let module = guests::variant(&std::fs::read(guests::folder()?.join("webhooks.wasm"))?, 1);
    std::fs::write(cluster.info.dir.join("next.wasm"), module)?;
    let addresses = [installation.address, free_address()?];
    let mut hosts = Vec::new();
    for address in addresses {
        let host = installation
            .host(address)?
            .arg("--modules")
            .arg(&cluster.info.dir)
            .args("--shards 1 --log info");
        hosts.push(
            host.env(
                "CONFIGURATOR_SHARDING__HOST",
                format!("host-{}", address.port()),
            )
            .start()?,
        );
    }
    let mut configurator = manifest("configurator.yaml")?;
    apply(client, &configurator).await?;
    until_attempt(client, "default", json!({"size": 1}), "blue")
        .await
        .with_context(|| hosts[0].stderr())?;
    let direct = installation
        .trusting("configurator-webhooks", "tls.crt")
        .await?;
    let next = installation
        .trusting("configurator-webhooks", "next.crt")
        .await?;
    let urls = [
        webhooks::url(client, addresses[0]).await?,
        webhooks::url(client, addresses[1]).await?,
    ];
    ensure!(review(&next, &urls[0]).await.is_err());
    until_responding(&direct, &urls[1]).await?;

    let is_done = Cell::new(false);
    let calling = async {
        while !is_done.get() {
            for url in &urls {
                review(&direct, url).await?;
            }
            contains(
                &attempt(client, "default", json!({"size": 1})).await?,
                "blue",
            )?;
        }
        anyhow::Ok(())
    };
    let changing = async {
        configurator["spec"]["module"]["file"] = json!("next.wasm");
        apply(client, &configurator).await?;
        for host in &hosts {
            until_contains("the module was swapped", async || Ok(host.stderr())).await?;
        }
        let due = jiff::Timestamp::now() - jiff::SignedDuration::from_hours(91 * 24);
        let patch = json!({"stringData": {"rotated-at": format!("{due:.0}")}});
        cluster.kubectl(
            &format!("patch secret configurator-webhooks -n {NAMESPACE} -p {patch}"),
            "",
        );
        for url in &urls {
            until_responding(&next, url).await?;
        }
        is_done.set(true);
        anyhow::Ok(())
    };
    tokio::try_join!(calling, changing)?;
    until_status(client, &configurator, READY).await?;
    contains(
        &attempt(client, "default", json!({"size": 1})).await?,
        "blue",
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_needs_its_grants_on_a_host_with_an_issued_certificate() -> Result<()> {
    let installation = Installation::new("tenant.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    cluster.kubectl("create role issued -n configurator --verb get,list,watch --resource secrets --resource-name issued", "");
    cluster.kubectl("create rolebinding issued -n configurator --role issued --serviceaccount configurator:configurator", "");
    apply(client, &webhooks::issued_secret()?).await?;
    let host = installation
        .host(installation.address)?
        .env("CONFIGURATOR_WEBHOOKS__CERTIFICATE_SECRET", "issued")
        .start()?;
    check_tenant(client).await.with_context(|| host.stderr())?;

    apply(client, &webhooks::issued_secret()?).await?;
    let renewed = installation.trusting("issued", "tls.crt").await?;
    let url = format!("https://{}/", installation.address);
    until_contains("unknown webhook", async || {
        Ok(renewed.get(&url).send().await?.text().await?)
    })
    .await?;

    let tenant = manifest("tenant.yaml")?;
    apply(client, &policy(true, &["watch", "patch"])).await?;
    apply(client, &tenant).await?;
    until_attempt(client, "shop", json!({"size": 1}), "blue").await?;
    let read_only = json!({"rules": [{"apiGroups": ["example.com"], "resources": ["widgets"], "verbs": ["get", "list", "watch"]}]});
    cluster.kubectl(
        &format!("patch role configurator-default -n shop -p {read_only}"),
        "",
    );
    until_status(client, &tenant, "ServiceAccountForbidden").await?;
    until_attempt(client, "shop", json!({"size": 1}), r#"{"size":1}"#).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_registration_shows_in_the_status_and_spares_the_neighbors() -> Result<()> {
    let installation = Installation::new("tenant.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    cluster.kubectl("delete mutatingwebhookconfiguration configurator", "");
    let tenant = manifest("tenant.yaml")?;
    let mut invalid = tenant.clone();
    invalid["metadata"]["name"] = json!("invalid");
    invalid["spec"]["watch"]["labelSelector"] = json!({"matchLabels": {"a": "-"}});
    let path = cluster.info.dir.join("invalid.yaml");
    std::fs::write(&path, invalid.to_string())?;
    let roles = rbac(
        &[&file("crd.yaml"), &file("tenant.yaml"), &path],
        "--webhooks",
    );
    cluster.kubectl("apply -f -", &roles);
    // The roles of 0.2.0.
    let mut role: Value =
        serde_json::from_str(&cluster.kubectl("get clusterrole configurator -o json", ""))?;
    for rule in role["rules"].as_array_mut().unwrap() {
        if rule["apiGroups"] == json!(["admissionregistration.k8s.io"]) {
            rule["verbs"] = json!(["get", "list", "update", "watch"]);
        }
    }
    cluster.kubectl("replace -f -", &role.to_string());
    let _host = installation.host(installation.address)?.start()?;
    for object in [&policy(true, &["watch", "patch"]), &invalid, &tenant] {
        apply(client, object).await?;
    }
    until_status(
        client,
        &tenant,
        r#""RegistrationFailed","status":"False","type":"Ready""#,
    )
    .await?;
    until_status(
        client,
        &invalid,
        "needs create and patch on mutatingwebhookconfigurations",
    )
    .await?;

    cluster.kubectl("apply -f -", &roles);
    until_status(
        client,
        &invalid,
        "the cluster refuses the webhook invalid.shop",
    )
    .await?;
    until_status(client, &tenant, READY).await?;
    until_attempt(client, "shop", json!({"size": 1}), "blue").await?;
    cluster.kubectl("delete configurator widgets -n shop", "");
    until_unregistered(cluster).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_loses_the_webhook_of_an_earlier_host_with_its_grant() -> Result<()> {
    let installation = Installation::new("tenant.yaml", "--webhooks").await?;
    let (cluster, client) = (&installation.cluster, &installation.cluster.client);
    let host = installation.host(installation.address)?.start()?;
    let mut tenant = manifest("tenant.yaml")?;
    apply(client, &policy(true, &["watch", "patch"])).await?;
    apply(client, &tenant).await?;
    until_attempt(client, "shop", json!({"size": 1}), "blue").await?;
    drop(host);
    tenant["spec"]["module"]["file"] = json!("typo.wasm");
    apply(client, &tenant).await?;
    let _host = installation.host(installation.address)?.start()?;
    until_attempt(client, "shop", json!({"size": 1}), "is not running").await?;
    cluster.kubectl("delete rolebinding configurator-default -n shop", "");
    until_unregistered(cluster).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_host_serves_the_webhook_that_a_denied_edit_has_left() -> Result<()> {
    let installation = Installation::new("tenant.yaml", "--webhooks --cluster-store").await?;
    let client = &installation.cluster.client;
    let start = || {
        installation
            .host(installation.address)?
            .args("--cluster-store")
            .start()
    };
    let host = start()?;
    let mut tenant = manifest("tenant.yaml")?;
    apply(client, &policy(true, &["watch", "patch"])).await?;
    apply(client, &tenant).await?;
    until_status(client, &tenant, READY).await?;
    tenant["spec"]["watch"] = json!({"apiVersion": "v1", "kind": "Secret"});
    apply(client, &tenant).await?;
    until_status(client, &tenant, "WatchNotAllowed").await?;
    let store = KubernetesRecordStore::new(
        client.clone(),
        NAMESPACE,
        StoreLocation::default().open().await?.config,
    );
    let read = async || {
        let (key, record) = store.scan("effects/").await?.pop().context("no record")?;
        anyhow::Ok((key, serde_json::from_str::<Value>(&record)?))
    };
    // A status waits only two seconds for the record.
    until_contains("2", async || Ok(read().await?.1["seen"].to_string())).await?;
    drop(host);
    // A restore's doubt about the revision ends only when it runs.
    let (key, mut record) = read().await?;
    (record["revision"]["doubt"], record["seen_spec"]) = (json!("Canary"), Value::Null);
    store
        .write(vec![Write::Put(key, record.to_string())], &[])
        .await?;
    let host = start()?;
    until_attempt(client, "shop", json!({"size": 1}), "blue")
        .await
        .with_context(|| host.stderr())?;
    until_contains("sha256", async || {
        Ok(read().await?.1["seen_spec"].to_string())
    })
    .await?;
    assert_eq!(read().await?.1["revision"]["doubt"], "Canary");
    apply(client, &policy(false, &["watch", "patch"])).await?;
    until_unregistered(&installation.cluster).await
}
