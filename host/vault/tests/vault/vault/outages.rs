//! Unavailable, sealed and standby nodes.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use configurator_core::fault::FaultKind;
use configurator_sinks::secretstore::SecretStore as _;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions, ServerAction};
use configurator_tests::world::WAIT_TIMEOUT;
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use expect_test::expect;
use serde_json::json;
use tokio::net::TcpListener;

use super::proxy::{ProxyAction, SeenRequest, VaultProxy};
use super::tenant::{Tenant, check_use, document, render, until_available};

#[tokio::test]
async fn outages_are_reported_as_unavailable_until_they_end() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::VAULT).await?;
    let vault = Tenant::new(plane.info().clone(), "outages")?;
    let (role_id, secret_id) = vault.approle(json!({})).await?;
    let mut options = vault.options(VaultAuth::approle(&role_id, secret_id));
    options.timeout_seconds = 3;
    let store = VaultSecretStore::new(options)?;
    store.create("a", document("1")).await?;
    // This tenant's tokens expire during the outages.
    let other = Tenant::new(plane.info().clone(), "outages-short")?;
    let (role_id, secret_id) = other.approle(json!({"token_ttl": "1s"})).await?;
    let short = other.store(VaultAuth::approle(&role_id, secret_id))?;
    short.create("a", document("1")).await?;
    let names = [(vault.info.vault.url.as_str(), "URL")];
    let mut actual = String::new();
    let outage_faults = async || {
        // A process may still respond once after the stop signal.
        while store.probe().await.is_ok() {}
        let mut actual = String::new();
        for fault in [
            store.get("a").await.unwrap_err(),
            store.create("b", document("1")).await.unwrap_err(),
            store.probe().await.unwrap_err(),
        ] {
            assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable);
            actual += &render(&fault, &names);
        }
        actual
    };

    vault.operator.write("sys/seal", json!({})).await?;
    actual += &outage_faults().await;
    plane.unseal().await?;
    for store in [&store, &*short] {
        until_available(store).await?;
        assert!(store.get("a").await?.is_some());
    }

    plane.command(ServerAction::Pause, "vault").await?;
    actual += &outage_faults().await;
    plane.command(ServerAction::Resume, "vault").await?;
    for store in [&store, &*short] {
        until_available(store).await?;
        assert!(store.get("a").await?.is_some());
    }

    plane.command(ServerAction::Kill, "vault").await?;
    actual += &outage_faults().await;
    plane.command(ServerAction::Start, "vault").await?;
    plane.unseal().await?;
    for store in [&store, &*short] {
        until_available(store).await?;
        assert!(store.get("a").await?.is_some());
    }
    assert!(store.create("b", document("1")).await?.1);
    expect![[r#"
        SecretstoreUnavailable: get secret "a": Vault at URL is sealed: unseal it with `vault operator unseal`
        SecretstoreUnavailable: create secret "b": Vault at URL is sealed: unseal it with `vault operator unseal`
        SecretstoreUnavailable: the secret store: Vault at URL is sealed: unseal it with `vault operator unseal`
        SecretstoreUnavailable: get secret "a": Vault at URL did not respond within 3s
        SecretstoreUnavailable: create secret "b": Vault at URL did not respond within 3s
        SecretstoreUnavailable: the secret store: Vault at URL did not respond within 3s
        SecretstoreUnavailable: get secret "a": Vault at URL cannot be reached: error sending request: client error (Connect): tcp connect error: Connection refused (os error 111)
        SecretstoreUnavailable: create secret "b": Vault at URL cannot be reached: error sending request: client error (Connect): tcp connect error: Connection refused (os error 111)
        SecretstoreUnavailable: the secret store: Vault at URL cannot be reached: error sending request: client error (Connect): tcp connect error: Connection refused (os error 111)
    "#]].assert_eq(&actual);
    Ok(())
}

#[tokio::test]
async fn the_store_follows_a_redirect_from_a_standby_to_the_active_node() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions {
        standby: true,
        ..ControlPlaneOptions::VAULT
    })
    .await?;
    let vault = Tenant::new(plane.info().clone(), "standby")?;
    let (role_id, secret_id) = vault.approle(json!({})).await?;
    let auth = VaultAuth::approle(&role_id, secret_id);
    let standby = vault.info.vault.standby.clone().unwrap();
    let store_at = |addresses: Vec<String>| {
        VaultSecretStore::new(VaultOptions {
            addresses,
            ..vault.options(auth.clone())
        })
    };
    // Use only the standby, with a secret name that can be URL-encoded in several ways.
    let store = store_at(vec![standby.clone()])?;
    check_use(&store).await?;
    assert!(store.create("a b@c/ü/..", document("1")).await?.1);

    // The store does not follow a redirect from a node that does not use TLS.
    let proxy = VaultProxy::new({
        let standby = standby.clone();
        move |_| ProxyAction::Respond(307, vec![("location", format!("{standby}/v1/secret"))], "")
    })
    .await?;
    let refused = store_at(vec![proxy.url.clone()])?;
    let fault = refused.get("a").await.unwrap_err();
    let names = [(&*proxy.url, "PROXY"), (&*standby, "STANDBY")];
    let mut actual = render(&fault, &names);
    let proxy = VaultProxy::new({
        let standby = standby.clone();
        move |seen| {
            ProxyAction::Respond(
                307,
                vec![("location", format!("{standby}{}", seen.path()))],
                "",
            )
        }
    })
    .await?;
    let refused = store_at(vec![proxy.url.clone()])?;
    let names = [(&*proxy.url, "PROXY"), (&*standby, "STANDBY")];
    actual += &render(&refused.get("a").await.unwrap_err(), &names);
    // The exception is a redirect to a node that the operator has listed.
    let proxied_store = store_at(vec![proxy.url.clone(), standby.clone()])?;
    check_use(&proxied_store).await?;
    expect![[r#"
        SecretstoreUnavailable: the Vault login at auth/approle: Vault at PROXY redirects requests, but not to an active node
        SecretstoreUnavailable: the Vault login at auth/approle: Vault at PROXY is a standby, and the host does not trust the active node at STANDBY with the token; use https, or list it in `addresses`
    "#]].assert_eq(&actual);

    // The active node steps down. Until the other node takes over, every fault must report the store as unavailable.
    let both = store_at(vec![vault.info.vault.url.clone(), standby.clone()])?;
    for store in [&store, &both] {
        store.get("a").await?;
    }
    vault.operator.write("sys/step-down", json!({})).await?;
    for store in [&store, &both] {
        let waiting = async {
            loop {
                match store.get("a b@c/ü/..").await {
                    Ok(found) => return found,
                    Err(fault) => {
                        assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable, "{fault}");
                    }
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        };
        let found = tokio::time::timeout(WAIT_TIMEOUT, waiting).await?;
        assert_eq!(found.unwrap().value.as_str(), "1");
    }
    until_available(&both).await
}

#[tokio::test]
async fn another_node_is_used_when_one_is_unavailable() -> Result<()> {
    let vault = Tenant::on_shared("several").await?;
    let token = vault.token(json!({})).await?;
    let closed_address = TcpListener::bind("127.0.0.1:0").await?.local_addr()?;
    let sealed =
        VaultProxy::new(|_| ProxyAction::Respond(503, vec![], r#"{"errors":["Vault is sealed"]}"#))
            .await?;
    let store = VaultSecretStore::new(VaultOptions {
        addresses: vec![
            format!("https://{closed_address}"),
            sealed.url.clone(),
            vault.info.vault.url.clone(),
        ],
        ..vault.options(VaultAuth::token(&token))
    })?;
    check_use(&store).await?;
    // From then on, the store first tries the node that responded.
    assert_eq!(
        sealed
            .seen()
            .iter()
            .map(|seen| seen.line.clone())
            .collect::<Vec<_>>(),
        ["GET /v1/auth/token/lookup-self HTTP/1.1"]
    );
    Ok(())
}

/// Checks the fault for each state that a node reports.
#[tokio::test]
async fn sealed_uninitialized_and_non_vault_servers_are_distinguished() -> Result<()> {
    let mut actual = String::new();
    for (status, body) in [
        (503, r#"{"initialized":true,"sealed":true,"standby":true}"#),
        (501, r#"{"initialized":false,"sealed":true,"standby":true}"#),
        (472, "{}"),
        (502, "<html>Bad Gateway</html>"),
        (503, "<html>No backend</html>"),
        (
            500,
            r#"{"errors":["local node not active but active cluster node not found"]}"#,
        ),
        (404, "<html>Not Found</html>"),
    ] {
        let proxy = VaultProxy::new(move |_| {
            ProxyAction::Respond(status, vec![("retry-after", "7".into())], body)
        })
        .await?;
        let store = VaultSecretStore::new(VaultOptions::new(
            vec![proxy.url.clone()],
            VaultAuth::token("x"),
        ))?;
        for fault in [
            store.probe().await.unwrap_err(),
            store.get("a").await.unwrap_err(),
        ] {
            // The fault of a repeated request reports the remaining `Retry-After` delay.
            let remaining = fault.retry_after.unwrap();
            assert!(
                remaining.abs_diff(Duration::from_secs(7)) < Duration::from_secs(6),
                "{fault}"
            );
            actual += &render(&fault, &[(&proxy.url, "URL")]);
        }
    }
    expect![[r#"
        SecretstoreUnavailable: the secret store: Vault at URL is sealed: unseal it with `vault operator unseal`
        SecretstoreUnavailable: the token for Vault: Vault at URL is sealed: unseal it with `vault operator unseal`; it has asked the host to back off
        SecretstoreUnavailable: the secret store: Vault at URL is not initialized: initialize it with `vault operator init`
        SecretstoreUnavailable: the token for Vault: Vault at URL is not initialized: initialize it with `vault operator init`
        SecretstoreUnavailable: the secret store: Vault at URL is a disaster-recovery replica, which serves no requests
        SecretstoreUnavailable: the token for Vault: Vault at URL is a disaster-recovery replica, which serves no requests
        SecretstoreUnavailable: the secret store: Vault at URL responds with 502, which is not a Vault response
        SecretstoreUnavailable: the token for Vault: Vault at URL responds with 502, which is not a Vault response
        SecretstoreUnavailable: the secret store: Vault at URL responds with 503, which is not a Vault response
        SecretstoreUnavailable: the token for Vault: Vault at URL responds with 503, which is not a Vault response; it has asked the host to back off
        SecretstoreUnavailable: the secret store: Vault at URL is a standby, and there is no active node
        SecretstoreUnavailable: the token for Vault: Vault at URL is a standby, and there is no active node
        SecretstoreUnavailable: the secret store: Vault at URL responds with 404, which is not a Vault response
        SecretstoreUnavailable: the token for Vault: Vault at URL responds with 404, which is not a Vault response
    "#]].assert_eq(&actual);

    // After the login, a 404 that does not come from Vault does not mean that the secret is absent.
    let is_data = |seen: &SeenRequest| seen.line.contains("/v1/secret/data/");
    let vault = Tenant::on_shared("non-vault").await?;
    let token = vault.token(json!({})).await?;
    for body in ["<html>Not Found</html>", r#"{"message":"no route"}"#] {
        let proxy = VaultProxy::in_front_of(&vault, move |seen| match is_data(seen) {
            true => ProxyAction::Respond(404, vec![], body),
            false => ProxyAction::Forward,
        })
        .await?;
        let store = VaultSecretStore::new(VaultOptions {
            addresses: vec![proxy.url.clone()],
            ..vault.options(VaultAuth::token(&token))
        })?;
        let fault = store.get("a").await.unwrap_err();
        assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable, "{fault}");
    }
    Ok(())
}

#[tokio::test]
async fn deleting_a_folder_fails_if_a_response_does_not_come_from_vault() -> Result<()> {
    let vault = Tenant::on_shared("non-vault-folders").await?;
    let token = vault.token(json!({})).await?;
    for (method, status, body) in [
        ("LIST", 404, "<html>Not Found</html>"),
        ("LIST", 404, r#"{"message":"no route"}"#),
        ("LIST", 200, "{}"),
        ("DELETE", 404, "<html>Not Found</html>"),
    ] {
        let proxy =
            VaultProxy::in_front_of(&vault, move |seen| match seen.line.starts_with(method) {
                true => ProxyAction::Respond(status, vec![], body),
                false => ProxyAction::Forward,
            })
            .await?;
        let store = VaultSecretStore::new(VaultOptions {
            addresses: vec![proxy.url.clone()],
            ..vault.options(VaultAuth::token(&token))
        })?;
        store.create("namespaces/team/a", document("1")).await?;
        let fault = store.delete_all("namespaces/team/").await.unwrap_err();
        assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable, "{fault}");
    }
    Ok(())
}

#[tokio::test]
async fn the_namespace_is_sent_with_every_request_except_the_health_check() -> Result<()> {
    let vault = Tenant::on_shared("namespaces").await?;
    let (role_id, secret_id) = vault.approle(json!({})).await?;
    let proxy = VaultProxy::in_front_of(&vault, |_| ProxyAction::Forward).await?;
    let store = VaultSecretStore::new(VaultOptions {
        addresses: vec![proxy.url.clone()],
        namespace: Some("teams/one".into()),
        ..vault.options(VaultAuth::approle(role_id, secret_id))
    })?;
    check_use(&store).await?;
    let actual: BTreeSet<String> = proxy
        .seen()
        .iter()
        .map(|seen| {
            let namespace = seen.header("x-vault-namespace").unwrap_or("none");
            let token = seen.header("x-vault-token").map_or("no token", |_| "token");
            format!("{}: {namespace}, {token}\n", seen.line)
        })
        .collect();
    expect![[r#"
        DELETE /v1/secret/metadata/namespaces/namespaces/team/uid/a HTTP/1.1: teams/one, token
        GET /v1/auth/token/lookup-self HTTP/1.1: teams/one, token
        GET /v1/secret/data/namespaces/a HTTP/1.1: teams/one, token
        GET /v1/secret/data/namespaces/namespaces/team/uid/a HTTP/1.1: teams/one, token
        GET /v1/sys/health HTTP/1.1: none, no token
        GET /v1/sys/internal/ui/mounts/secret HTTP/1.1: teams/one, token
        LIST /v1/secret/metadata/namespaces/namespaces HTTP/1.1: teams/one, token
        LIST /v1/secret/metadata/namespaces/namespaces/team/uid HTTP/1.1: teams/one, token
        POST /v1/auth/approle/login HTTP/1.1: teams/one, no token
        POST /v1/secret/data/namespaces/a HTTP/1.1: teams/one, token
        POST /v1/secret/data/namespaces/namespaces/team/uid/a HTTP/1.1: teams/one, token
        POST /v1/secret/delete/namespaces/a HTTP/1.1: teams/one, token
    "#]]
    .assert_eq(&actual.into_iter().collect::<String>());
    Ok(())
}
