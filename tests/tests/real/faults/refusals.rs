//! Servers that refuse a percentage of all requests.

use std::time::Duration;

use anyhow::Result;
use configurator_tests::proxy::{Proxy, Rule, SeenRequest};

use crate::faults::scene::{Options, Scene};

/// The minimum number of refusals per server while the host works.
const REFUSALS: usize = 8;

/// Returns the group of requests that back off together. All Vault requests form one group. The API requests for each object form a
/// separate group. The path of a POST names only the kind, so its body tells concurrent access reviews and Events apart.
fn group(seen: &SeenRequest) -> Option<String> {
    let is_namespace_read =
        seen.path.starts_with("/api/v1/namespaces/") && seen.path.matches('/').count() == 4;
    match seen.path.starts_with("/v1/") {
        true => Some("vault".into()),
        false if seen.method == http::Method::POST => Some(format!("{seen} {}", seen.body_hash)),
        false => (!is_namespace_read).then(|| seen.to_string()),
    }
}

/// Makes these proxies refuse requests while the host works. Checks that the host converges and honors `Retry-After`.
pub async fn refuse(scene: &Scene, proxies: &[&Proxy], rule: Rule) -> Result<()> {
    proxies
        .iter()
        .for_each(|proxy| proxy.set_rule(rule.clone()));
    scene.work().await?;
    scene
        .world
        .until("enough requests were refused", || async {
            Ok(proxies.iter().all(|proxy| proxy.refused() >= REFUSALS))
        })
        .await?;
    scene.converges(0).await?;
    for proxy in proxies {
        let early = proxy.retry_after_violations(group);
        assert!(early.is_empty(), "{early:#?}");
    }
    Ok(())
}

/// Refusals with `Retry-After`.
pub const TOO_MANY_REQUESTS: Rule = Rule::Refuse {
    percent: 30,
    statuses: &[429],
    retry_after: Some(Duration::from_secs(1)),
};

/// Errors from a proxy in front of a server, or from a failing server.
const SERVER_ERRORS: Rule = Rule::Refuse {
    percent: 30,
    statuses: &[500, 502, 503],
    retry_after: None,
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_although_the_api_throttles_it() -> Result<()> {
    let scene = Scene::start("api-429", Options::default()).await?;
    refuse(&scene, &[&scene.kubernetes], TOO_MANY_REQUESTS).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_although_vault_throttles_it() -> Result<()> {
    let scene = Scene::start("vault-429", Options::default()).await?;
    refuse(&scene, &[&scene.vault], TOO_MANY_REQUESTS).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_despite_server_errors_from_the_api() -> Result<()> {
    let scene = Scene::start("api-5xx", Options::default()).await?;
    refuse(&scene, &[&scene.kubernetes], SERVER_ERRORS).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_converges_despite_server_errors_from_vault() -> Result<()> {
    let scene = Scene::start("vault-5xx", Options::default()).await?;
    refuse(&scene, &[&scene.vault], SERVER_ERRORS).await
}
