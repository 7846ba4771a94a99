//! Login methods and token lifetimes.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_core::fault::FaultKind;
use configurator_sinks::secretstore::SecretStore as _;
use configurator_tests::world::WAIT_TIMEOUT;
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use expect_test::expect;
use k8s_openapi::api::authentication::v1::TokenRequest;
use k8s_openapi::api::core::v1::ServiceAccount;
use k8s_openapi::api::rbac::v1::ClusterRoleBinding;
use kube::api::{Api, PostParams};
use reqwest::Method;
use serde_json::json;

use super::tenant::{Tenant, check_use, document, render, until};

#[tokio::test]
async fn a_token_with_the_documented_policy_is_sufficient() -> Result<()> {
    let vault = Tenant::on_shared("by-token").await?;
    let token = vault.token(json!({})).await?;
    check_use(&*vault.store(VaultAuth::token(&token))?).await?;
    // Include the trailing newline that an editor adds.
    let file = vault.file("token", &format!("{token}\n"))?;
    let store = vault.store(VaultAuth::Token {
        token: None,
        token_file: Some(file),
    })?;
    check_use(&store).await
}

#[tokio::test]
async fn the_store_logs_in_with_an_approle() -> Result<()> {
    let vault = Tenant::on_shared("by-approle").await?;
    let (role_id, secret_id) = vault.approle(json!({})).await?;
    check_use(&*vault.store(VaultAuth::approle(&role_id, &secret_id))?).await?;
    let file = vault.file("secret-id", &secret_id)?;
    let store = vault.store(VaultAuth::AppRole {
        mount: "approle".into(),
        role_id,
        secret_id: None,
        secret_id_file: Some(file),
    })?;
    check_use(&store).await
}

#[tokio::test]
async fn a_service_account_logs_in() -> Result<()> {
    let vault = Tenant::on_shared("by-kubernetes").await?;
    vault.policy().await?;
    let client = vault.info.client().await?;
    let accounts: Api<ServiceAccount> = Api::namespaced(client.clone(), "default");
    let named = |name: &str| -> Result<ServiceAccount> {
        Ok(serde_json::from_value(json!({"metadata": {"name": name}}))?)
    };
    let token_of = async |name: &str| -> Result<String> {
        accounts
            .create(&PostParams::default(), &named(name)?)
            .await?;
        let request: TokenRequest =
            serde_json::from_value(json!({"metadata": {}, "spec": {"audiences": []}}))?;
        let response = accounts
            .create_token_request(name, &PostParams::default(), &request)
            .await?;
        response
            .status
            .and_then(|status| status.token)
            .context("no token")
    };
    let reviewer = token_of("vault").await?;
    let binding: ClusterRoleBinding = serde_json::from_value(json!({
        "metadata": {"name": "vault-reviews-tokens"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "system:auth-delegator"},
        "subjects": [{"kind": "ServiceAccount", "name": "vault", "namespace": "default"}],
    }))?;
    Api::all(client)
        .create(&PostParams::default(), &binding)
        .await?;
    vault
        .operator
        .write(
            "auth/kubernetes/config",
            json!({
                "kubernetes_host": vault.info.kubernetes.url,
                "kubernetes_ca_cert": std::fs::read_to_string(&vault.info.ca)?,
                "token_reviewer_jwt": reviewer,
                "disable_local_ca_jwt": true,
            }),
        )
        .await?;
    vault
        .operator
        .write(
            &format!("auth/kubernetes/role/{}", vault.name),
            json!({
                "bound_service_account_names": ["configurator"],
                "bound_service_account_namespaces": ["default"],
                "token_policies": [&vault.name],
                "token_no_default_policy": true,
                "token_ttl": "1h",
            }),
        )
        .await?;
    let jwt_file = vault.file("jwt", &token_of("configurator").await?)?;
    let auth = VaultAuth::Kubernetes {
        mount: "kubernetes".into(),
        role: vault.name.clone(),
        jwt_file,
    };
    check_use(&*vault.store(auth)?).await?;

    // Vault refuses another account, and the message does not contain that account's token.
    let jwt = token_of("unauthorized").await?;
    let auth = VaultAuth::Kubernetes {
        mount: "kubernetes".into(),
        role: vault.name.clone(),
        jwt_file: vault.file("jwt", &jwt)?,
    };
    let fault = vault.store(auth)?.get("a").await.unwrap_err();
    assert!(!fault.message.contains(&jwt), "{fault}");
    expect![[r#"
        SecretstoreUnavailable: the Vault login at auth/kubernetes: Vault at URL responds with 403: service account name not authorized; check the role, its credential, and the setting `auth.mount`
    "#]].assert_eq(&render(&fault, &[(&vault.info.vault.url, "URL")]));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_requests_share_one_login_even_after_a_revocation() -> Result<()> {
    let vault = Tenant::on_shared("single-flight").await?;
    let (role_id, secret_id) = vault.approle(json!({})).await?;
    let store = vault.store(VaultAuth::approle(&role_id, secret_id))?;
    for logins in 1..=3 {
        let mut readers = tokio::task::JoinSet::new();
        for _ in 0..20 {
            let store = store.clone();
            readers.spawn(async move { store.get("a").await });
        }
        while let Some(read) = readers.join_next().await {
            read??;
        }
        let created = vault.logins(&role_id);
        assert_eq!(created.len(), logins);
        vault.revoke(created.last().unwrap()).await?;
    }
    // The store resends a write exactly once after the login.
    let (secret, is_new) = store.create("a", document("1")).await?;
    assert_eq!((secret.version, is_new), (1, true));
    Ok(())
}

#[tokio::test]
async fn a_login_is_renewed_before_it_expires_and_repeated_at_its_max_ttl() -> Result<()> {
    let vault = Tenant::on_shared("renewal").await?;
    let (role_id, secret_id) = vault
        .approle(json!({"token_ttl": "3s", "token_max_ttl": "9s"}))
        .await?;
    let store = vault.store(VaultAuth::approle(&role_id, secret_id))?;
    store.create("a", document("1")).await?;
    let first = vault.logins(&role_id)[0].clone();
    // The test does not use the store in the meantime.
    until("two renewals", || vault.renewals(&first) >= 2).await?;
    store.get("a").await?;
    assert_eq!(vault.logins(&role_id), std::slice::from_ref(&first));
    let waiting = async {
        while vault.logins(&role_id).len() < 2 {
            store.get("a").await?;
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
        anyhow::Ok(())
    };
    tokio::time::timeout(WAIT_TIMEOUT, waiting).await??;
    // Vault reports whole seconds, so one renewal may come after the maximum TTL. No further renewal follows it.
    let refused = vault.responses(|event| {
        event["request"]["path"] == "auth/token/renew-self"
            && event["request"]["client_token_accessor"] == first
            && event["error"].is_string()
    });
    assert!(refused.len() <= 1, "{refused:?}");
    let second = vault.logins(&role_id)[1].clone();
    until("a renewal of the second login", || {
        vault.renewals(&second) >= 1
    })
    .await?;
    // Dropping the store stops the renewals, so the token expires.
    drop(store);
    let expiry = async {
        loop {
            let body = json!({ "accessor": second });
            let url = &vault.info.vault.url;
            let path = "auth/token/lookup-accessor";
            if vault
                .operator
                .request_at(url, Method::POST, path, body)
                .await?
                .0
                >= 400
            {
                return anyhow::Ok(());
            }
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(WAIT_TIMEOUT, expiry).await??;
    Ok(())
}

#[tokio::test]
async fn an_externally_supplied_token_is_also_renewed() -> Result<()> {
    let vault = Tenant::on_shared("periodic").await?;
    let token = vault.token(json!({"period": "2s"})).await?;
    let store = vault.store(VaultAuth::token(&token))?;
    store.create("a", document("1")).await?;
    let accessor = vault.accessor(&token).await?;
    until("three renewals", || vault.renewals(&accessor) >= 3).await?;
    assert!(store.get("a").await?.is_some());
    Ok(())
}

#[tokio::test]
async fn a_wrong_credential_makes_the_store_unavailable_until_it_is_corrected() -> Result<()> {
    let vault = Tenant::on_shared("wrong-credential").await?;
    let (role_id, secret_id) = vault.approle(json!({})).await?;
    let missing = vault.folder.path().join("secret-id");
    let store = vault.store(VaultAuth::AppRole {
        mount: "approle".into(),
        role_id: role_id.clone(),
        secret_id: None,
        secret_id_file: Some(missing.clone()),
    })?;
    let path = missing.display().to_string();
    let names = [(vault.info.vault.url.as_str(), "URL"), (&path, "FILE")];
    let mut actual = render(&store.get("a").await.unwrap_err(), &names);
    vault.file("secret-id", "\n")?;
    actual += &render(&store.get("a").await.unwrap_err(), &names);
    vault.file("secret-id", "0-1-2-3")?;
    actual += &render(&store.get("a").await.unwrap_err(), &names);
    actual += &render(&store.probe().await.unwrap_err(), &names);
    let elsewhere = vault.store(VaultAuth::AppRole {
        mount: "elsewhere".into(),
        role_id,
        secret_id: Some("0-1-2-3".to_owned().into()),
        secret_id_file: None,
    })?;
    actual += &render(&elsewhere.get("a").await.unwrap_err(), &names);

    let token = vault.token(json!({})).await?;
    let by_token = vault.store(VaultAuth::token(&token))?;
    by_token.get("a").await?;
    vault.revoke(&vault.accessor(&token).await?).await?;
    actual += &render(&by_token.get("a").await.unwrap_err(), &names);
    actual += &render(&by_token.probe().await.unwrap_err(), &names);
    // Vault 2 words these two refusals differently from Vault 1.14.
    let actual = actual
        .replace("400: invalid role or secret ID", "500: invalid secret id")
        .replace(
            "2 errors occurred: * permission denied * invalid token",
            "permission denied",
        );
    expect![[r#"
        SecretstoreUnavailable: cannot read the credential for Vault in FILE: No such file or directory (os error 2); check the file's path and permissions
        SecretstoreUnavailable: the credential for Vault in FILE is empty; provide a valid credential
        SecretstoreUnavailable: the Vault login at auth/approle: Vault at URL responds with 500: invalid secret id; check the role, its credential, and the setting `auth.mount`
        SecretstoreUnavailable: the Vault login at auth/approle: Vault at URL responds with 500: invalid secret id; check the role, its credential, and the setting `auth.mount`
        SecretstoreUnavailable: the Vault login at auth/elsewhere: Vault at URL responds with 403: permission denied; check the role, its credential, and the setting `auth.mount`
        SecretstoreUnavailable: the token for Vault: Vault at URL responds with 403: permission denied; the token has expired, was revoked, or lacks permission to look itself up. Provide another token
        SecretstoreUnavailable: the token for Vault: Vault at URL responds with 403: permission denied; the token has expired, was revoked, or lacks permission to look itself up. Provide another token
    "#]].assert_eq(&actual);

    // Vault locks out a client whose logins fail too often.
    let wait = store.probe().await.unwrap_err().retry_after;
    assert_eq!(wait, Some(Duration::from_secs(15)));

    vault.file("secret-id", &secret_id)?;
    store.probe().await?;
    check_use(&store).await
}

#[tokio::test]
async fn a_replaced_ca_file_and_token_file_apply_after_a_refusal() -> Result<()> {
    let vault = Tenant::on_shared("replaced-files").await?;
    let powerless = vault
        .token(json!({"policies": ["default"], "no_default_policy": false}))
        .await?;
    let mut options = vault.options(VaultAuth::Token {
        token: None,
        token_file: Some(vault.file("token", &powerless)?),
    });
    let unrelated = rcgen::generate_simple_self_signed(Vec::new())?;
    options.ca = Some(vault.file("ca", &unrelated.cert.pem())?);
    let store = configurator_vault::VaultSecretStore::new(options)?;
    let fault = store.get("a").await.unwrap_err();
    assert!(fault.message.contains("UnknownIssuer"), "{fault}");
    vault.file("ca", &std::fs::read_to_string(&vault.info.ca)?)?;
    assert_eq!(store.get("a").await.unwrap_err().status, Some(403));
    vault.file("token", &vault.token(json!({})).await?)?;
    check_use(&store).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_denial_causes_one_login_so_that_a_new_policy_of_the_role_counts() -> Result<()> {
    let vault = Tenant::on_shared("new-policy").await?;
    let (role_id, secret_id) = vault.approle(json!({})).await?;
    let grants =
        json!([{"name": "apps", "path": "new-policy-granted/{namespace}", "namespaces": ["*"]}]);
    let store = VaultSecretStore::new(VaultOptions {
        grants: serde_json::from_value(grants)?,
        ..vault.options(VaultAuth::approle(&role_id, &secret_id))
    })?;
    let read = async |team: &str| {
        store
            .get_granted(&format!("namespaces/{team}/uid/apps/db"))
            .await
    };
    let fields = json!({"json": "{\"a\":1}"});
    vault
        .operator
        .write(
            "secret/data/new-policy-granted/shop/db",
            json!({"data": fields}),
        )
        .await?;
    store.get("a").await?;
    let policy = json!({"policy": r#"path "secret/data/new-policy-granted/shop/*" { capabilities = ["read"] }"#});
    vault
        .operator
        .write("sys/policies/acl/new-policy-granted", policy)
        .await?;
    vault
        .approle(json!({"token_policies": ["new-policy", "new-policy-granted"]}))
        .await?;

    for secret in futures::future::try_join_all(["shop"; 10].map(&read)).await? {
        assert_eq!(secret.unwrap().value.to_value(), fields);
    }
    let logins = vault.logins(&role_id);
    assert_eq!(logins.len(), 2);
    let old = json!({"accessor": logins[0]});
    assert!(
        vault
            .operator
            .write("auth/token/lookup-accessor", old)
            .await
            .is_err()
    );
    for _ in 0..20 {
        assert_eq!(
            read("bank").await.unwrap_err().kind,
            FaultKind::ResourcePermission
        );
    }
    assert!(vault.logins(&role_id).len() <= 3);
    Ok(())
}

#[tokio::test]
async fn a_login_that_fails_after_a_denial_keeps_the_old_token() -> Result<()> {
    let vault = Tenant::on_shared("single-use").await?;
    let (role_id, secret_id) = vault.approle(json!({"secret_id_num_uses": 1})).await?;
    let grants = json!([{"name": "apps", "path": "denied", "namespaces": ["*"]}]);
    let store = VaultSecretStore::new(VaultOptions {
        grants: serde_json::from_value(grants)?,
        ..vault.options(VaultAuth::approle(&role_id, &secret_id))
    })?;
    let denied = store.get_granted("namespaces/shop/uid/apps/db").await;
    assert_eq!(denied.unwrap_err().kind, FaultKind::ResourcePermission);
    check_use(&store).await
}
