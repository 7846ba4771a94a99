//! A team's webhook sees every write, whatever the host fails to read.

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use configurator_tests::controlplane::ServerAction;
use configurator_tests::webhooks::manifest;
use configurator_tests::world::apply;
use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::api::PostParams;
use kube::{Api, Client};
use serde_json::json;

use super::real::{Installation, READY};
use super::{attempt, policy, until_attempt, until_status};

/// Restarts the API server, and writes all the time. Fails if a write passes without the webhook.
async fn restart(installation: &Installation, client: &Client) -> Result<()> {
    let plane = installation.cluster.plane.as_ref().unwrap();
    let restarting = async {
        plane.command(ServerAction::Kill, "kube-apiserver").await?;
        plane.command(ServerAction::Start, "kube-apiserver").await?;
        tokio::time::sleep(Duration::from_secs(8)).await;
        Ok(())
    };
    let writing = async {
        let started = Instant::now();
        loop {
            let outcome = attempt(client, "shop", json!({"size": 1})).await;
            let is_unchecked = outcome.is_ok_and(|spec| spec == r#"{"size":1}"#);
            ensure!(!is_unchecked, "unchecked after {:?}", started.elapsed());
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    tokio::select! {
        result = restarting => result,
        result = writing => result,
    }
}

/// Renames a resource in the host's role.
async fn rename(client: &Client, from: &str, to: &str) -> Result<()> {
    let api = Api::<ClusterRole>::all(client.clone());
    let text = serde_json::to_string(&api.get("configurator").await?)?;
    ensure!(text.contains(from), "{text}");
    let role = serde_json::from_str(&text.replace(from, to))?;
    api.replace("configurator", &PostParams::default(), &role)
        .await?;
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn neither_a_restart_nor_unreadable_policies_withdraw_a_webhook() -> Result<()> {
    let installation = Installation::new("tenant.yaml", "--webhooks").await?;
    let (client, tenant) = (&installation.cluster.client, manifest("tenant.yaml")?);
    let host = installation.host(installation.address)?.start()?;
    apply(client, &policy(true, &["watch", "patch"])).await?;
    apply(client, &tenant).await?;
    let playing = async {
        for _ in 0..configurator_tiers::cases(0, 20) {
            until_attempt(client, "shop", json!({"size": 1}), "blue").await?;
            restart(&installation, client).await?;
        }
        until_attempt(client, "shop", json!({"size": 1}), "blue").await?;
        rename(client, "configuratorpolicies", "hidden").await?;
        restart(&installation, client).await?;
        until_status(client, &tenant, "cannot be read").await?;
        until_attempt(client, "shop", json!({"size": 1}), "failed calling webhook").await?;
        rename(client, "hidden", "configuratorpolicies").await?;
        until_status(client, &tenant, READY).await?;
        until_attempt(client, "shop", json!({"size": 1}), "blue").await
    };
    playing.await.with_context(|| host.stderr())
}
