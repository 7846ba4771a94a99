//! Works with cosign, oras and Docker's credential helpers on a real registry.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use anyhow::{Context as _, Result, ensure};
use configurator_modules::oci::{ArtifactMetadata, Login, SigningKey};
use configurator_tests::program::Program;
use configurator_tests::registry::RegistryServer;
use serde_json::json;
use tempfile::TempDir;

use super::fixture::{
    HostSettings, client_for, configurator, oci, options, push, until_running, variant, world,
};
use super::mock_registry::{MockRequest, MockResponse, registry, status};

/// A registry, and the home folder of its user.
struct User {
    server: RegistryServer,
    home: TempDir,
}

impl User {
    fn of(server: RegistryServer) -> Result<Self> {
        Ok(Self {
            server,
            home: tempfile::tempdir()?,
        })
    }

    fn file(&self, name: &str) -> PathBuf {
        self.home.path().join(name)
    }

    /// Runs a command line, in which `REGISTRY` stands for the address. Fails if the tool tries to reach another server.
    async fn run(&self, line: &str) -> Result<()> {
        let refuse = |_: &MockRequest| MockResponse::ThenClose(status("403 Forbidden"));
        let (proxy, outside_requests) = registry(Arc::new(refuse)).await?;
        let line = line.replace("REGISTRY", &self.server.address);
        let (tool, arguments) = line.split_once(' ').unwrap();
        let output = tokio::process::Command::new(tool)
            .args(arguments.split(' '))
            .current_dir(self.home.path())
            .env_clear()
            .env("PATH", std::env::var("PATH")?)
            .env("HOME", self.home.path())
            .env("SSL_CERT_FILE", &self.server.ca)
            .env("COSIGN_PASSWORD", "")
            .envs([("HTTPS_PROXY", &proxy), ("HTTP_PROXY", &proxy)])
            .output()
            .await
            .with_context(|| format!("cannot run {tool}; put it on the PATH"))?;
        ensure!(
            output.status.success() && outside_requests.load(Ordering::Relaxed) == 0,
            "{line}: {output:?}"
        );
        Ok(())
    }

    fn pull(&self, name: &str) -> Program {
        Program::new("pull")
            .arg(format!("{}/{name}", self.server.address))
            .arg("--ca")
            .arg(&self.server.ca)
            .folder(self.home.path())
            .without_env("REGISTRY_AUTH_FILE")
            .env("DOCKER_CONFIG", self.home.path())
    }
}

#[tokio::test]
async fn cosign_and_the_host_verify_the_signatures_of_each_other() -> Result<()> {
    let user = User::of(RegistryServer::start().await?)?;
    let server = &user.server;
    // These files name no transparency log, and no other service.
    for (file, kind) in [
        ("root", "trustedroot+json;version=0.1"),
        ("services", "signingconfig.v0.2+json"),
    ] {
        let document = json!({"mediaType": format!("application/vnd.dev.sigstore.{kind}")});
        fs::write(user.file(file), document.to_string())?;
    }
    user.run("cosign generate-key-pair").await?;
    fs::write(user.file("other.pub"), super::signatures::key().1)?;
    for (name, flags) in [
        ("bundle:1", "--signing-config=services --trusted-root=root"),
        (
            "tagged:1",
            "--new-bundle-format=false --use-signing-config=false --tlog-upload=false",
        ),
    ] {
        push(server, name, variant(1)).await?;
        user.run(&format!(
            "cosign sign --yes --key=cosign.key {flags} REGISTRY/{name}"
        ))
        .await?;
        user.pull(name).args("--verify-key cosign.pub").succeeds()?;
        let refusal = user.pull(name).args("--verify-key other.pub").fails()?;
        assert!(refusal.contains("(1 checked)"), "{refusal}");
    }
    let settings = HostSettings {
        policy: json!({"signers": [fs::read_to_string(user.file("cosign.pub"))?]}),
        ..HostSettings::default()
    };
    let world = world(options(server), settings).await?;
    world.apply(&configurator(&oci(server, "bundle:1"))).await?;
    until_running(&world, &variant(1)).await?;
    world.stop().await?;

    let key = SigningKey::from_pem(&fs::read_to_string(user.file("cosign.key"))?, "")?;
    let pushed = push(server, "own:1", variant(1)).await?;
    client_for(server, "own:1", Login::anonymous())
        .sign(&pushed, &key)
        .await?;
    user.run(
        "cosign verify --key=cosign.pub --trusted-root=root --insecure-ignore-tlog REGISTRY/own:1",
    )
    .await
}

#[tokio::test]
async fn oras_and_the_program_pull_the_modules_of_each_other() -> Result<()> {
    let user = User::of(RegistryServer::start().await?)?;
    push(&user.server, "own:1", variant(1)).await?;
    user.run("oras pull REGISTRY/own:1").await?;
    user.run("oras push REGISTRY/theirs:1 scripted.wasm:application/wasm")
        .await?;
    user.pull("theirs:1").succeeds()?;
    assert!(fs::read(user.file("theirs.wasm"))? == variant(1));
    Ok(())
}

#[tokio::test]
async fn a_chart_is_pulled_by_its_version_and_pushed_only_by_helm() -> Result<()> {
    let user = User::of(RegistryServer::start().await?)?;
    let archive = b"\x1f\x8b archive";
    fs::write(user.file("archive"), archive)?;
    fs::write(user.file("other"), "{}")?;
    let helm = "application/vnd.cncf.helm";
    user.run(&format!("oras push REGISTRY/shop:1.0.0_a --config other:{helm}.config.v1+json other:{helm}.chart.provenance.v1.prov archive:{helm}.chart.content.v1.tar+gzip")).await?;
    user.pull("shop:1.0.0+a").succeeds()?;
    assert_eq!(fs::read(user.file("shop.tgz"))?, archive);
    let target = format!("oci://{}/shop", user.server.address);
    let refusal = Program::new("push")
        .arg(user.file("shop.tgz"))
        .arg(target)
        .fails()?;
    assert!(refusal.contains("`helm push ARCHIVE"), "{refusal}");
    Ok(())
}

#[tokio::test]
async fn the_commands_ask_the_credential_helper_that_docker_would_ask() -> Result<()> {
    let user = User::of(RegistryServer::with_login("me", "s3cret").await?)?;
    let address = &user.server.address;
    let client = client_for(&user.server, "a:1", Login::basic("me", "s3cret"));
    client
        .push(variant(1), &ArtifactMetadata::default())
        .await?;
    for (name, script) in [
        ("good", r#"echo '{"Username": "me", "Secret": "s3cret"}'"#),
        (
            "empty",
            "echo credentials not found in native keychain; exit 1",
        ),
        ("broken", "echo s3cret; echo s3cret >&2; exit 1"),
    ] {
        let file = user.file(&format!("docker-credential-{name}"));
        fs::write(
            &file,
            format!("#!/bin/sh\nread server; [ \"$1 $server\" = 'get {address}' ] && {script}"),
        )?;
        fs::set_permissions(file, fs::Permissions::from_mode(0o755))?;
    }
    let pull = |config: serde_json::Value| {
        fs::write(user.file("config.json"), config.to_string()).unwrap();
        user.pull("a:1").env("PATH", user.home.path())
    };
    let auths = |password: &str| json!({address: {"username": "me", "password": password}});
    for config in [
        json!({"credsStore": "good", "auths": {address: {}}}),
        json!({"credsStore": "good"}),
        json!({"credsStore": "broken", "credHelpers": {address: "good"}, "auths": auths("old")}),
        json!({"credsStore": "empty", "auths": auths("s3cret")}),
    ] {
        let printed = pull(config).succeeds()?;
        assert!(!printed.contains("warning"), "{printed}");
    }
    for helper in ["broken", "absent"] {
        let printed = pull(json!({"credsStore": helper})).fails()?;
        assert!(
            printed.contains(&format!("docker-credential-{helper}")),
            "{printed}"
        );
        assert!(
            printed.contains("denied access") && !printed.contains("s3cret"),
            "{printed}"
        );
    }
    Ok(())
}
