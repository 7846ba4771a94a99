//! Policies that require signed modules or allow only some registries.

use std::sync::Arc;

use anyhow::Result;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use configurator_modules::ModuleDirectory;
use configurator_modules::oci::{Login, Registry, Signer, SigningKey, is_signed};
use configurator_tests::guests::digest;
use configurator_tests::registry::RegistryServer;
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256};
use serde_json::json;

use crate::registry::fixture::{
    HostSettings, client_for, configurator, oci, options, push, until_module_condition,
    until_running, variant, world, world_with,
};
use crate::registry::mock_registry::{
    MockRequest, MockResponse, manifest, module, ok, ok_with, plain_http_options, registry, status,
};

pub fn key() -> (SigningKey, String) {
    let pair = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
    let private = SigningKey::from_pem(&pair.serialize_pem(), "").unwrap();
    (private, pair.public_key_pem())
}

#[tokio::test]
async fn a_module_runs_only_with_the_signature_that_the_policy_requires() -> Result<()> {
    let mut server = RegistryServer::start().await?;
    let (trusted, trusted_public) = key();
    let (untrusted, _) = key();
    let name = "team/scripted:1";
    let folder = tempfile::tempdir()?;
    let settings = HostSettings {
        copies: Some(folder.path()),
        policy: json!({"signers": [trusted_public]}),
    };
    let first_host = world(options(&server), settings.clone()).await?;
    let first = push(&server, name, variant(1)).await?;
    first_host.apply(&configurator(&oci(&server, name))).await?;
    until_module_condition(&first_host, ("False", "ModuleNotFound"), "has no signature").await?;
    let registry = client_for(&server, name, Login::anonymous());
    registry.sign(&first, &untrusted).await?;
    until_module_condition(
        &first_host,
        ("False", "ModuleNotFound"),
        "matches a signer (1 checked)",
    )
    .await?;
    registry.sign(&first, &trusted).await?;
    until_running(&first_host, &variant(1)).await?;

    // The replacement must be signed too. Until it is signed, the last good module runs.
    let second = push(&server, name, variant(2)).await?;
    until_module_condition(&first_host, ("False", "ModuleNotFound"), "has no signature").await?;
    until_running(&first_host, &variant(1)).await?;
    registry.sign(&second, &trusted).await?;
    until_running(&first_host, &variant(2)).await?;
    first_host.stop().await?;

    // The host checks a stored copy against the current policy.
    server.stop().await?;
    let second_host = world(options(&server), settings).await?;
    second_host
        .apply(&configurator(&oci(&server, name)))
        .await?;
    until_running(&second_host, &variant(2)).await?;
    second_host.stop().await?;
    let (_, new_public) = key();
    let settings = HostSettings {
        copies: Some(folder.path()),
        policy: json!({"signers": [new_public]}),
    };
    let third_host = world(options(&server), settings).await?;
    third_host.apply(&configurator(&oci(&server, name))).await?;
    until_module_condition(
        &third_host,
        ("False", "ModuleNotFound"),
        "the registry is unavailable",
    )
    .await?;
    third_host.stop().await
}

/// Returns a bundle whose envelope states that a manifest is signed.
fn bundle(key: &KeyPair, manifest: &[u8]) -> Vec<u8> {
    let kind = "application/vnd.in-toto+json";
    let statement = json!({
        "_type": "https://in-toto.io/Statement/v1",
        "subject": [{"digest": {"sha256": digest(manifest).trim_start_matches("sha256:")}}],
        "predicateType": "https://sigstore.dev/cosign/sign/v1",
        "predicate": {},
    });
    let statement = statement.to_string();
    let signed = format!(
        "DSSEv1 {} {kind} {} {statement}",
        kind.len(),
        statement.len()
    );
    let signature = rcgen::SigningKey::sign(key, signed.as_bytes()).unwrap();
    let envelope = json!({
        "payload": BASE64_STANDARD.encode(statement),
        "payloadType": kind,
        "signatures": [{"sig": BASE64_STANDARD.encode(signature)}],
    });
    json!({"mediaType": "application/vnd.dev.sigstore.bundle.v0.3+json", "dsseEnvelope": envelope})
        .to_string()
        .into_bytes()
}

#[tokio::test]
async fn referrers_are_read_page_by_page_up_to_a_limit() -> Result<()> {
    let pair = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
    let text = manifest(b"x", 1);
    let bundle = bundle(&pair, &text);
    let referrer = String::from_utf8(manifest(&bundle, bundle.len()))?.replace(
        "application/wasm",
        "application/vnd.dev.sigstore.bundle.v0.3+json",
    );
    let entry =
        json!({"mediaType": "", "digest": digest(referrer.as_bytes()), "size": referrer.len()});
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        let page = |entries: serde_json::Value, next: &str| {
            let links = format!("link: <?first>; rel=prev, <?{next}>; rel=\"next\"");
            ok_with(
                &links,
                json!({"schemaVersion": 2, "manifests": entries})
                    .to_string()
                    .as_bytes(),
            )
        };
        MockResponse::Immediate(match &*request.path {
            path if path.ends_with("?second") => page(json!([entry]), "endless"),
            path if path.ends_with("?endless") => page(json!([]), "endless"),
            path if path.contains("/referrers/") => page(json!([]), "second"),
            path if path.ends_with("/manifests/1") => ok(&text),
            path if path.contains("/manifests/sha256:") => ok(referrer.as_bytes()),
            path if path.contains("/blobs/") => ok(&bundle),
            _ => status("404 Not Found"),
        })
    }))
    .await?;
    let options = plain_http_options(&[&address]);
    let client = Registry::new(
        format!("{address}/a:1").parse()?,
        Login::anonymous(),
        &options,
    )?;
    let artifact = client.artifact().await?;
    for (public, expected) in [(pair.public_key_pem(), true), (key().1, false)] {
        let signers = [Signer::from_pem(&public)?];
        let found = client.signatures(&artifact, &[&signers]).await?;
        assert_eq!(is_signed(&artifact.digest(), &found, &signers), expected);
    }
    Ok(())
}

#[tokio::test]
async fn a_damaged_signature_does_not_hide_a_valid_one() -> Result<()> {
    let (trusted, public) = key();
    let text = manifest(&variant(1), variant(1).len());
    let signature = trusted.sign("anywhere", &digest(&text))?;
    let layer = |payload: &[u8]| {
        json!({
            "mediaType": "application/vnd.dev.cosign.simplesigning.v1+json",
            "digest": digest(payload),
            "size": payload.len(),
            "annotations": {"dev.cosignproject.cosign/signature": signature.signature},
        })
    };
    let (payload, other) = (signature.payload.clone().into_bytes(), b"other");
    let signatures = json!({
        "schemaVersion": 2,
        "config": {"mediaType": "application/vnd.oci.image.config.v1+json", "digest": digest(b"{}"), "size": 2},
        "layers": [layer(b"gone"), layer(other), layer(&payload)],
    })
    .to_string();
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        let is_blob = |bytes: &[u8]| request.path.ends_with(&digest(bytes));
        MockResponse::Immediate(match &*request.path {
            _ if is_blob(&payload) => ok(&payload),
            _ if is_blob(other) => ok(b"short"),
            _ if is_blob(&variant(1)) => ok(&variant(1)),
            path if path.ends_with(".sig") => ok(signatures.as_bytes()),
            path if path.ends_with("/manifests/1") => ok(&text),
            _ => status("404 Not Found"),
        })
    }))
    .await?;
    let options = plain_http_options(&[&address]);
    let settings = HostSettings {
        policy: json!({"signers": [public]}),
        ..HostSettings::default()
    };
    let world = world(options, settings).await?;
    world.apply(&configurator(&module(&address))).await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}

#[tokio::test]
async fn a_pulled_module_cannot_be_used_as_a_file_or_config_map_module() -> Result<()> {
    let server = RegistryServer::start().await?;
    push(&server, "team/scripted:1", variant(1)).await?;
    let folder = tempfile::tempdir()?;
    let settings = HostSettings {
        copies: Some(folder.path()),
        ..HostSettings::default()
    };
    let first = world(options(&server), settings.clone()).await?;
    first
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    until_running(&first, &variant(1)).await?;
    first.stop().await?;

    // The operator no longer allows the registry.
    let settings = HostSettings {
        policy: json!({"registries": []}),
        ..settings
    };
    let files = tempfile::tempdir()?;
    let files = ModuleDirectory::new(files.path());
    let world = world_with(options(&server), settings, |builder, sources| {
        builder.modules(sources.files(files))
    })
    .await?;
    let mut pinned = oci(&server, "team/scripted:1");
    pinned["digest"] = digest(&variant(1)).into();
    world.apply(&configurator(&pinned)).await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "the host's policy").await?;
    let file = json!({"file": "scripted.wasm", "digest": digest(&variant(1))});
    world.apply(&configurator(&file)).await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "No such file").await?;
    let map =
        json!({"configMap": {"namespace": "shop", "name": "a"}, "digest": digest(&variant(1))});
    world.apply(&configurator(&map)).await?;
    until_module_condition(&world, ("False", "ModuleNotFound"), "does not exist").await?;
    world.stop().await
}

#[tokio::test]
async fn a_registry_that_is_not_allowed_is_not_contacted() -> Result<()> {
    let server = RegistryServer::start().await?;
    push(&server, "team/scripted:1", variant(1)).await?;
    push(&server, "other/scripted:1", variant(2)).await?;
    let settings = HostSettings {
        policy: json!({"registries": [format!("{}/team/*", server.address)]}),
        ..HostSettings::default()
    };
    let world = world(options(&server), settings).await?;
    world
        .apply(&configurator(&oci(&server, "other/scripted:1")))
        .await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "the host's policy allows no modules from",
    )
    .await?;
    world
        .apply(&configurator(&oci(&server, "team/scripted:1")))
        .await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
}
