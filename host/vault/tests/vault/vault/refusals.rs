//! Invalid options, untrusted servers, and requests that Vault refuses.

use std::time::Duration;

use anyhow::Result;
use configurator_core::fault::FaultKind;
use configurator_sinks::secretstore::SecretStore as _;
use configurator_tests::world::WAIT_TIMEOUT;
use configurator_vault::{VaultAuth, VaultError, VaultOptions, VaultSecretStore};
use expect_test::{Expect, expect};
use reqwest::Method;
use serde_json::{Value, json};

use super::tenant::{Tenant, document, render};

#[tokio::test]
async fn an_unusable_login_or_mount_is_reported() -> Result<()> {
    let vault = Tenant::on_shared("refusals").await?;
    let token = vault.token(json!({})).await?;
    vault
        .operator
        .write(
            "sys/policies/acl/refusals-wide",
            json!({"policy": r#"
                path "nothing/*" { capabilities = ["create", "read", "update"] }
                path "old/*" { capabilities = ["create", "read", "update"] }
                path "secret/data/refusals/read" { capabilities = ["read"] }
                path "auth/token/lookup-self" { capabilities = ["read"] }"#}),
        )
        .await?;
    let response = vault
        .operator
        .write(
            "auth/token/create",
            json!({"policies": ["refusals-wide"], "no_default_policy": true}),
        )
        .await?;
    let wide = response["auth"]["client_token"].as_str().unwrap();
    let mut actual = String::new();
    for (token, mount) in [
        (&*token, "secret"),
        (wide, "secret"),
        (wide, "nothing"),
        (&*token, "nothing"),
        (wide, "old"),
        (&*token, "old"),
        (&vault.info.vault.token, "nothing"),
        (&vault.info.vault.token, "secret/within"),
        (&vault.info.vault.token, "cubbyhole"),
    ] {
        let token_name = match token {
            _ if token == vault.info.vault.token => "root",
            _ if token == wide => "wide",
            _ => "documented",
        };
        let store = VaultSecretStore::new(VaultOptions {
            mount: mount.into(),
            ..vault.options(VaultAuth::token(token))
        })?;
        // The probe checks the login and the mount, regardless of the token's permissions.
        actual += &format!("{mount}, {token_name}: ");
        actual += &match store.probe().await {
            Ok(()) => "available\n".to_owned(),
            Err(fault) => render(&fault, &[(&vault.info.vault.url, "URL")]),
        };
        for (name, verb) in [("read", "get"), ("read", "create"), ("other", "get")] {
            let result = match verb {
                "get" => store.get(name).await.map(|found| format!("{found:?}")),
                _ => store
                    .create(name, document("1"))
                    .await
                    .map(|created| format!("{created:?}")),
            };
            actual += &format!("{mount}, {token_name}: ");
            actual += &match result {
                Ok(result) => format!("{verb} {name}: {result}\n"),
                Err(fault) => render(&fault, &[(&vault.info.vault.url, "URL")]),
            };
        }
    }
    expect![[r#"
        secret, documented: available
        secret, documented: get read: None
        secret, documented: create read: (Secret { version: 1, value: … }, true)
        secret, documented: get other: None
        secret, wide: available
        secret, wide: get read: Some(Secret { version: 1, value: … })
        secret, wide: create read: (Secret { version: 1, value: … }, false)
        secret, wide: ResourcePermission: get secret "other": Vault at URL responds with 403: permission denied; allow this request in a Vault policy for the host's token
        nothing, wide: SecretstoreUnavailable: the secret store: Vault has nothing mounted at nothing/: mount a KV engine of version 2 there with `vault secrets enable -path=nothing kv-v2`, or correct the setting `mount`
        nothing, wide: SecretstoreUnavailable: get secret "read": Vault has nothing mounted at nothing/: mount a KV engine of version 2 there with `vault secrets enable -path=nothing kv-v2`, or correct the setting `mount`
        nothing, wide: SecretstoreUnavailable: create secret "read": Vault has nothing mounted at nothing/: mount a KV engine of version 2 there with `vault secrets enable -path=nothing kv-v2`, or correct the setting `mount`
        nothing, wide: SecretstoreUnavailable: get secret "other": Vault has nothing mounted at nothing/: mount a KV engine of version 2 there with `vault secrets enable -path=nothing kv-v2`, or correct the setting `mount`
        nothing, documented: available
        nothing, documented: ResourcePermission: get secret "read": Vault at URL responds with 403: permission denied; allow this request in a Vault policy for the host's token
        nothing, documented: ResourcePermission: create secret "read": Vault at URL responds with 403: permission denied; allow this request in a Vault policy for the host's token
        nothing, documented: ResourcePermission: get secret "other": Vault at URL responds with 403: permission denied; allow this request in a Vault policy for the host's token
        old, wide: SecretstoreUnavailable: the secret store: the KV engine that Vault has mounted at old/ is version 1, which lacks check-and-set: upgrade it with `vault kv enable-versioning old`, or correct the setting `mount`
        old, wide: SecretstoreUnavailable: get secret "read": the KV engine that Vault has mounted at old/ is version 1, which lacks check-and-set: upgrade it with `vault kv enable-versioning old`, or correct the setting `mount`
        old, wide: SecretstoreUnavailable: create secret "read": the KV engine that Vault has mounted at old/ is version 1, which lacks check-and-set: upgrade it with `vault kv enable-versioning old`, or correct the setting `mount`
        old, wide: SecretstoreUnavailable: get secret "other": the KV engine that Vault has mounted at old/ is version 1, which lacks check-and-set: upgrade it with `vault kv enable-versioning old`, or correct the setting `mount`
        old, documented: available
        old, documented: ResourcePermission: get secret "read": Vault at URL responds with 403: permission denied; allow this request in a Vault policy for the host's token
        old, documented: ResourcePermission: create secret "read": Vault at URL responds with 403: permission denied; allow this request in a Vault policy for the host's token
        old, documented: ResourcePermission: get secret "other": Vault at URL responds with 403: permission denied; allow this request in a Vault policy for the host's token
        nothing, root: SecretstoreUnavailable: the secret store: Vault has nothing mounted at nothing/: mount a KV engine of version 2 there with `vault secrets enable -path=nothing kv-v2`, or correct the setting `mount`
        nothing, root: SecretstoreUnavailable: get secret "read": Vault has nothing mounted at nothing/: mount a KV engine of version 2 there with `vault secrets enable -path=nothing kv-v2`, or correct the setting `mount`
        nothing, root: SecretstoreUnavailable: create secret "read": Vault has nothing mounted at nothing/: mount a KV engine of version 2 there with `vault secrets enable -path=nothing kv-v2`, or correct the setting `mount`
        nothing, root: SecretstoreUnavailable: get secret "other": Vault has nothing mounted at nothing/: mount a KV engine of version 2 there with `vault secrets enable -path=nothing kv-v2`, or correct the setting `mount`
        secret/within, root: SecretstoreUnavailable: the secret store: Vault has nothing mounted at secret/within/: mount a KV engine of version 2 there with `vault secrets enable -path=secret/within kv-v2`, or correct the setting `mount`
        secret/within, root: SecretstoreUnavailable: get secret "read": Vault has nothing mounted at secret/within/: mount a KV engine of version 2 there with `vault secrets enable -path=secret/within kv-v2`, or correct the setting `mount`
        secret/within, root: SecretstoreUnavailable: create secret "read": Vault has nothing mounted at secret/within/: mount a KV engine of version 2 there with `vault secrets enable -path=secret/within kv-v2`, or correct the setting `mount`
        secret/within, root: SecretstoreUnavailable: get secret "other": Vault has nothing mounted at secret/within/: mount a KV engine of version 2 there with `vault secrets enable -path=secret/within kv-v2`, or correct the setting `mount`
        cubbyhole, root: SecretstoreUnavailable: the secret store: the engine that Vault has mounted at cubbyhole/ is "cubbyhole"; set `mount` to the path of a KV version 2 engine
        cubbyhole, root: SecretstoreUnavailable: get secret "read": the engine that Vault has mounted at cubbyhole/ is "cubbyhole"; set `mount` to the path of a KV version 2 engine
        cubbyhole, root: SecretstoreUnavailable: create secret "read": the engine that Vault has mounted at cubbyhole/ is "cubbyhole"; set `mount` to the path of a KV version 2 engine
        cubbyhole, root: SecretstoreUnavailable: get secret "other": the engine that Vault has mounted at cubbyhole/ is "cubbyhole"; set `mount` to the path of a KV version 2 engine
    "#]].assert_eq(&actual);
    // The store wrote nothing to the version 1 mount.
    let (status, _) = vault
        .operator
        .request_at(
            &vault.info.vault.url,
            Method::GET,
            "old/data/refusals/read",
            Value::Null,
        )
        .await?;
    assert_eq!(status, 404);
    Ok(())
}

#[tokio::test]
async fn invalid_options_are_refused_and_nothing_is_sent() -> Result<()> {
    let vault = Tenant::on_shared("options").await?;
    let check = |change: &dyn Fn(&mut VaultOptions), expected: Expect| {
        let mut options = vault.options(VaultAuth::token("x"));
        change(&mut options);
        let error = VaultSecretStore::new(options).err().unwrap();
        expected.assert_eq(&error.to_string());
    };
    check(
        &|options| options.addresses.clear(),
        expect![
            "vault: no address is configured; set `addresses`, as in `https://vault.example.com:8200`"
        ],
    );
    check(
        &|options| options.addresses = vec!["vault:8200".into()],
        expect![[
            r#"vault: "vault:8200" is not a server address; use a URL such as `https://vault.example.com:8200`"#
        ]],
    );
    check(
        &|options| options.addresses = vec!["https://me:secret@vault".into()],
        expect![[
            r#"vault: "…@…" is not a server address; use a URL such as `https://vault.example.com:8200`"#
        ]],
    );
    check(
        &|options| options.addresses = vec!["https://vault?token=secret".into()],
        expect![[
            r#"vault: "https://vault?…" is not a server address; use a URL such as `https://vault.example.com:8200`"#
        ]],
    );
    check(
        &|options| options.mount = "../sys".into(),
        expect![[
            r#"vault: the mount "../sys" is not a valid path: use segments of printable characters, with single slashes between them"#
        ]],
    );
    check(
        &|options| options.prefix = "a//b".into(),
        expect![[
            r#"vault: the prefix "a//b" is not a valid path: use segments of printable characters, with single slashes between them"#
        ]],
    );
    check(
        &|options| options.namespace = Some("\n".into()),
        expect![[
            r#"vault: the namespace "\n" cannot be sent in a header; remove its control characters"#
        ]],
    );
    check(
        &|options| options.timeout_seconds = 0,
        expect!["vault: `timeout_seconds` must be at least 1"],
    );
    check(
        &|options| options.ca = Some("/nowhere.pem".into()),
        expect![
            "vault: cannot read the CA file /nowhere.pem: No such file or directory (os error 2); set `ca` to a readable PEM file"
        ],
    );
    check(
        &|options| {
            options.auth = VaultAuth::Token {
                token: None,
                token_file: None,
            };
        },
        expect!["vault: set either `token` or `token_file`"],
    );
    let mut options = vault.options(VaultAuth::token("x"));
    options.ca = Some(vault.file("empty.pem", "nothing")?);
    let error = VaultSecretStore::new(options).err().unwrap();
    assert!(matches!(error, VaultError::Ca { .. }), "{error}");
    Ok(())
}

#[tokio::test]
async fn a_server_with_an_untrusted_certificate_receives_nothing() -> Result<()> {
    let vault = Tenant::on_shared("authority").await?;
    let certificate = unused_ca_certificate()?;
    let mut options = vault.options(VaultAuth::token("hvs.never-sent"));
    options.ca = Some(vault.file("other.pem", &certificate)?);
    let store = VaultSecretStore::new(options)?;
    let names = [(vault.info.vault.url.as_str(), "URL")];
    let mut actual = render(&store.get("a").await.unwrap_err(), &names);
    actual += &render(&store.probe().await.unwrap_err(), &names);
    // The client also rejects the server's certificate when it uses the system's CAs.
    let mut options = vault.options(VaultAuth::token("hvs.never-sent"));
    options.ca = None;
    let fault = VaultSecretStore::new(options)?.get("a").await.unwrap_err();
    assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable);
    expect![[r#"
        SecretstoreUnavailable: the token for Vault: Vault at URL cannot be reached: error sending request: client error (Connect): invalid peer certificate: UnknownIssuer
        SecretstoreUnavailable: the secret store: Vault at URL cannot be reached: error sending request: client error (Connect): invalid peer certificate: UnknownIssuer
    "#]].assert_eq(&actual);
    let logged_responses =
        vault.responses(|event| event["request"]["client_token"] == "hvs.never-sent");
    assert!(logged_responses.is_empty());
    Ok(())
}

/// Returns the certificate of a new CA that no server uses.
fn unused_ca_certificate() -> Result<String> {
    let key = rcgen::KeyPair::generate()?;
    let mut params = rcgen::CertificateParams::new(Vec::new())?;
    params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
    Ok(params.self_signed(&key)?.pem())
}

#[tokio::test]
async fn an_exceeded_quota_is_reported_as_unavailable_with_its_retry_delay() -> Result<()> {
    let vault = Tenant::on_shared("quota").await?;
    vault
        .operator
        .write(
            "sys/mounts/limited",
            json!({"type": "kv", "options": {"version": "2"}}),
        )
        .await?;
    vault
        .operator
        .write(
            "sys/quotas/config",
            json!({"enable_rate_limit_response_headers": true}),
        )
        .await?;
    vault
        .operator
        .write(
            "sys/quotas/rate-limit/limited",
            json!({"path": "limited/", "rate": 1, "interval": "60s"}),
        )
        .await?;
    let store = VaultSecretStore::new(VaultOptions {
        mount: "limited".into(),
        ..vault.options(VaultAuth::token(&vault.info.vault.token))
    })?;
    let waiting = async {
        loop {
            // A new mount takes a moment to become available.
            match store.get("a").await {
                Ok(_) => {}
                Err(fault) => {
                    assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable, "{fault}");
                    if fault.status == Some(429) {
                        return fault;
                    }
                }
            }
        }
    };
    let fault = tokio::time::timeout(WAIT_TIMEOUT, waiting).await?;
    let wait = fault.retry_after.unwrap();
    assert!(wait > Duration::from_secs(1) && wait <= Duration::from_secs(60));
    expect![[r#"
        SecretstoreUnavailable: get secret "a": Vault at URL responds with 429: request path "limited/data/quota/a": rate limit quota exceeded
    "#]].assert_eq(&render(&fault, &[(&vault.info.vault.url, "URL")]));
    Ok(())
}
