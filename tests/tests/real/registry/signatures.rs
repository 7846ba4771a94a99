//! Policies that require signed modules or allow only some registries.

use std::sync::Arc;

use anyhow::Result;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use configurator_host::modules::ModuleDirectory;
use configurator_host::modules::oci::{Artifact, Login, SigningKey};
use configurator_tests::guests::digest;
use configurator_tests::registry::RegistryServer;
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256};
use serde_json::json;

use crate::registry::fixture::{
    HostSettings, client_for, configurator, oci, options, push, until_module_condition,
    until_running, variant, world, world_with,
};
use crate::registry::mock_registry::{
    MockRequest, MockResponse, manifest, module, ok, plain_http_options, registry, status,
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

/// Attaches a bundle to a manifest, as cosign does if a registry does not support referrers.
async fn attach(server: &RegistryServer, manifest: &Artifact, bundle: &[u8]) -> Result<()> {
    let client = server.client()?;
    let repository = format!("https://{}/v2/team/scripted", server.address);
    for blob in [b"{}", bundle] {
        let upload = client.post(format!("{repository}/blobs/uploads/")).send();
        let upload = upload.await?.error_for_status()?;
        let location = upload.headers()["location"].to_str()?;
        let location = reqwest::Url::parse_with_params(location, [("digest", digest(blob))])?;
        let put = client.put(location).body(blob.to_vec()).send();
        put.await?.error_for_status()?;
    }
    let kind = "application/vnd.dev.sigstore.bundle.v0.3+json";
    let oci = |document_type: &str| format!("application/vnd.oci.image.{document_type}.v1+json");
    let bundled = json!({
        "schemaVersion": 2, "mediaType": oci("manifest"), "artifactType": kind,
        "config": {"mediaType": "application/vnd.oci.empty.v1+json", "digest": digest(b"{}"), "size": 2},
        "layers": [{"mediaType": kind, "digest": digest(bundle), "size": bundle.len()}],
        "subject": {"mediaType": oci("manifest"), "digest": manifest.digest(), "size": manifest.text().len()},
    });
    let bundled = bundled.to_string();
    let bundle_digest = digest(bundled.as_bytes());
    let index = json!({
        "schemaVersion": 2, "mediaType": oci("index"),
        "manifests": [{"mediaType": oci("manifest"), "digest": bundle_digest, "size": bundled.len(), "artifactType": kind}],
    });
    let tag = manifest.digest().replace(':', "-");
    for (name, document_type, text) in [
        (bundle_digest, "manifest", bundled),
        (tag, "index", index.to_string()),
    ] {
        let put = client
            .put(format!("{repository}/manifests/{name}"))
            .header("content-type", oci(document_type))
            .body(text);
        put.send().await?.error_for_status()?;
    }
    Ok(())
}

/// Returns a bundle whose envelope states that a manifest is signed.
fn bundle(key: &KeyPair, manifest: &Artifact) -> Vec<u8> {
    let kind = "application/vnd.in-toto+json";
    let statement = json!({
        "_type": "https://in-toto.io/Statement/v1",
        "subject": [{"digest": {"sha256": manifest.digest().trim_start_matches("sha256:")}}],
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
async fn a_module_may_be_signed_by_a_bundle() -> Result<()> {
    let server = RegistryServer::start().await?;
    let [trusted, untrusted] =
        [(); 2].map(|()| KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap());
    let settings = HostSettings {
        policy: json!({"signers": [trusted.public_key_pem()]}),
        ..HostSettings::default()
    };
    let world = world(options(&server), settings).await?;
    let name = "team/scripted:1";
    let pushed = push(&server, name, variant(1)).await?;
    attach(&server, &pushed, &bundle(&untrusted, &pushed)).await?;
    world.apply(&configurator(&oci(&server, name))).await?;
    until_module_condition(
        &world,
        ("False", "ModuleNotFound"),
        "matches a signer (1 checked)",
    )
    .await?;
    attach(&server, &pushed, &bundle(&trusted, &pushed)).await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await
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
