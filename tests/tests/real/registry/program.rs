//! `configurator push` and `pull`.

use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_tests::guests;
use configurator_tests::guests::digest;
use configurator_tests::program::Program;
use configurator_tests::registry::RegistryServer;
use expect_test::{Expect, expect};
use rcgen::{KeyPair, PKCS_ECDSA_P256_SHA256};
use regex::Regex;
use serde_json::{Value, json};

use crate::registry::fixture::{push, scripted};
use crate::registry::mock_registry::{MockRequest, MockResponse, registry};

/// Checks the program's output, with the parts that differ between runs masked.
fn check(server: &RegistryServer, program: Program, expected: Expect) -> Result<()> {
    let output = program.output()?;
    let text = [&*output.stdout, &*output.stderr].concat();
    let text = String::from_utf8(text)?.replace(&server.address, "REGISTRY");
    let lines = text
        .lines()
        .map(|line| match line.strip_prefix("manifest sha256:") {
            Some(_) => "manifest sha256:…",
            None => line,
        });
    let lines: Vec<&str> = lines.collect();
    expected.assert_eq(&(lines.join("\n") + "\n"));
    Ok(())
}

fn program(server: &RegistryServer, subcommand: &str, name: &str) -> Program {
    Program::new(subcommand)
        .arg(format!("{}/{name}", server.address))
        .arg("--ca")
        .arg(&server.ca)
        .without_env("REGISTRY_AUTH_FILE")
        .env("DOCKER_CONFIG", "/nonexistent")
}

#[tokio::test]
async fn a_pull_shows_a_progress_bar_on_a_terminal() -> Result<()> {
    let server = RegistryServer::start().await?;
    let folder = tempfile::tempdir()?;
    let module = guests::folder()?.join("scripted.wasm");
    let target = format!("{}/team/scripted:1 --ca {:?}", server.address, server.ca);
    let script = format!(
        "export DOCKER_CONFIG=/nonexistent TERM=xterm
        configurator push {module:?} {target}
        script -qec 'stty cols 120 rows 24; configurator pull {target}' /dev/null"
    );
    let printed = configurator_tests::shell::run(folder.path(), &script)?;
    let bar = Regex::new(r"pulling \S+ .* 0 B/[0-9.]+ [KM]iB")?;
    assert!(bar.is_match(&printed), "{printed}");
    Ok(())
}

#[tokio::test]
async fn a_pushed_module_can_be_pulled() -> Result<()> {
    let server = RegistryServer::start().await?;
    let folder = tempfile::tempdir()?;
    let module = guests::folder()?.join("scripted.wasm");
    let pair = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256)?;
    let (private, public) = (folder.path().join("key"), folder.path().join("key.pub"));
    std::fs::write(&private, pair.serialize_pem())?;
    std::fs::write(&public, pair.public_key_pem())?;
    let push = Program::new("push")
        .arg(&module)
        .arg(format!("{}/team/scripted:1", server.address))
        .arg("--ca")
        .arg(&server.ca)
        .env("DOCKER_CONFIG", "/nonexistent");
    let output = push.output()?;
    let text = String::from_utf8(output.stdout)?;
    assert!(text.contains(&digest(&scripted())), "{text}");
    let pulled = program(&server, "pull", "team/scripted:1").folder(folder.path());
    assert!(pulled.output()?.status.success());
    assert_eq!(
        std::fs::read(folder.path().join("scripted.wasm"))?,
        scripted()
    );

    let strict = || {
        program(&server, "pull", "team/scripted:1")
            .arg("--verify-key")
            .arg(&public)
            .folder(folder.path())
    };
    check(
        &server,
        strict(),
        expect![[r"
            error: REGISTRY/team/scripted:1: no signature matches the given keys (0 checked)
        "]],
    )?;
    let push = Program::new("push")
        .arg(&module)
        .arg(format!("{}/team/scripted:1", server.address))
        .arg("--ca")
        .arg(&server.ca)
        .arg("--sign-key")
        .arg(&private)
        .env("DOCKER_CONFIG", "/nonexistent");
    assert!(push.output()?.status.success());
    assert!(strict().output()?.status.success());
    Ok(())
}

/// The format is specified at <https://tag-runtime.cncf.io/wgs/wasm/deliverables/wasm-oci-artifact/>.
#[tokio::test]
async fn a_pushed_module_is_a_wasm_artifact() -> Result<()> {
    let server = RegistryServer::start().await?;
    let module = guests::folder()?.join("scripted.wasm");
    let push = Program::new("push")
        .arg(&module)
        .arg(format!("{}/team/scripted:1", server.address))
        .arg("--ca")
        .arg(&server.ca)
        .env("DOCKER_CONFIG", "/nonexistent");
    assert!(push.output()?.status.success());
    let client = server.client()?;
    let get = async |path: &str| -> Result<Value> {
        let url = format!("https://{}/v2/team/scripted/{path}", server.address);
        let accept = "application/vnd.oci.image.manifest.v1+json";
        let response = client.get(url).header("accept", accept).send().await?;
        Ok(response.error_for_status()?.json().await?)
    };
    let mut manifest = get("manifests/1").await?;
    let config_digest = manifest["config"]["digest"].take();
    let mut config = get(&format!(
        "blobs/{}",
        config_digest.as_str().unwrap_or_default()
    ))
    .await?;
    // These fields differ between builds.
    assert_eq!(
        manifest["layers"][0]["size"].take(),
        json!(scripted().len())
    );
    for pointer in [
        "/config/size",
        "/annotations/org.opencontainers.image.created",
        "/annotations/org.opencontainers.image.revision",
    ] {
        manifest.pointer_mut(pointer).map(Value::take);
    }
    config["created"].take();
    let rendered = serde_json::to_string_pretty(&json!({"manifest": manifest, "config": config}))?;
    expect![[r#"
        {
          "config": {
            "architecture": "wasm",
            "component": {
              "exports": [
                "configurator:handler/handler@0.1.0"
              ],
              "imports": [
                "configurator:handler/log@0.1.0",
                "configurator:handler/types@0.1.0",
                "configurator:handler/requests@0.1.0",
                "configurator:handler/desired@0.1.0"
              ],
              "target": null
            },
            "created": null,
            "layerDigests": [
              "MODULE"
            ],
            "os": "wasip2"
          },
          "manifest": {
            "annotations": {
              "org.opencontainers.image.created": null
            },
            "config": {
              "digest": null,
              "mediaType": "application/vnd.wasm.config.v0+json",
              "size": null
            },
            "layers": [
              {
                "annotations": {
                  "org.opencontainers.image.title": "module.wasm"
                },
                "digest": "MODULE",
                "mediaType": "application/wasm",
                "size": null
              }
            ],
            "mediaType": "application/vnd.oci.image.manifest.v1+json",
            "schemaVersion": 2
          }
        }"#]]
    .assert_eq(&rendered.replace(&digest(&scripted()), "MODULE"));
    Ok(())
}

#[tokio::test]
async fn errors_are_reported_with_a_remedy() -> Result<()> {
    let server = RegistryServer::with_login("me", "right").await?;
    let folder = tempfile::tempdir()?;
    std::fs::write(folder.path().join("text.wasm"), "text")?;
    let push = |module: &str| {
        Program::new("push")
            .arg(module)
            .arg(format!("{}/team/scripted:1", server.address))
            .arg("--ca")
            .arg(&server.ca)
            .env("DOCKER_CONFIG", "/nonexistent")
            .folder(folder.path())
    };
    check(
        &server,
        push("none.wasm"),
        expect![[r"
        error: cannot read none.wasm: No such file or directory (os error 2)
    "]],
    )?;
    check(
        &server,
        push("."),
        expect![[r"
        error: cannot read .; to build a module from a folder, run `configurator build`: Is a directory (os error 21)
    "]],
    )?;
    check(
        &server,
        push("text.wasm"),
        expect![[r"
        error: text.wasm is not a WebAssembly file: it does not begin with \0asm. A module is a component of the world configurator:handler/configurator@0.1.0
    "]],
    )?;
    let module = guests::folder()?.join("scripted.wasm");
    check(
        &server,
        push(&module.display().to_string()),
        expect![[r"
        error: REGISTRY/team/scripted:1: the registry denied access (unauthenticated or unauthorized): use a login that has permission; log in with `docker login REGISTRY`, or pass --username
    "]],
    )?;
    check(
        &server,
        program(&server, "pull", "team/scripted:1").folder(folder.path()),
        expect![[r"
            error: REGISTRY/team/scripted:1: the registry denied access (unauthenticated or unauthorized): use a login that has permission; log in with `docker login REGISTRY`, or pass --username
        "]],
    )?;
    Ok(())
}

/// Returns the output of `push` against this registry.
fn push_output(address: &str, name: &str) -> Result<String> {
    let push = Program::new("push")
        .arg(guests::folder()?.join("scripted.wasm"))
        .arg(format!("{address}/{name}"))
        .arg("--plain-http")
        .without_env("REGISTRY_AUTH_FILE")
        .env("DOCKER_CONFIG", "/nonexistent");
    let output = push.output()?;
    let text = [&*output.stdout, &*output.stderr].concat();
    Ok(String::from_utf8(text)?.replace(address, "REGISTRY"))
}

fn empty_response(line: &str, headers: &str) -> MockResponse {
    MockResponse::Immediate(
        format!("HTTP/1.1 {line}\r\n{headers}content-length: 0\r\n\r\n").into_bytes(),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_upload_continues_at_the_location_that_the_registry_returns() -> Result<()> {
    let uploads = Arc::new(Mutex::new(Vec::new()));
    let seen = uploads.clone();
    let (address, _) = registry(Arc::new(move |request: &MockRequest| {
        match &*request.method {
            "GET" => empty_response("200 OK", ""),
            "POST" => empty_response("202 Accepted", "location: ../../begun?at=1\r\n"),
            _ => {
                let location = request.path.split("&digest=").next().unwrap_or_default();
                seen.lock()
                    .unwrap()
                    .push((location.to_owned(), request.body.len()));
                empty_response("201 Created", "")
            }
        }
    }))
    .await?;
    let text = push_output(&address, "team/scripted:1")?;
    assert!(text.contains(&digest(&scripted())), "{text}");
    let uploads = uploads.lock().unwrap();
    let locations: Vec<&str> = uploads.iter().map(|(location, _)| &**location).collect();
    let upload_url = "/v2/team/scripted/begun?at=1";
    assert_eq!(
        locations,
        [upload_url, upload_url, "/v2/team/scripted/manifests/1"]
    );
    assert_eq!(uploads[1].1, scripted().len());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_push_that_the_registry_refuses_is_reported_with_a_remedy() -> Result<()> {
    for (line, expected) in [
        (
            "500 Internal Server Error",
            expect![[r"
                error: REGISTRY/team/login-ui:1: the registry is unavailable: it responds with 500; if this persists, the registry may have no space left
            "]],
        ),
        (
            "413 Content Too Large",
            expect![[r"
                error: REGISTRY/team/login-ui:1: the registry, or a proxy in front of it, rejects a request of this size with status 413
            "]],
        ),
        (
            "404 Not Found",
            expect![[r"
                error: REGISTRY/team/login-ui:1: the registry has no artifact with this name; you may need to create the repository first
            "]],
        ),
        (
            "403 Forbidden",
            expect![[r"
                error: REGISTRY/team/login-ui:1: the registry denied this operation: use a login that has permission; log in with `docker login REGISTRY`, or pass --username
            "]],
        ),
        // The registry accepts the upload, but sends no `Location` header.
        (
            "202 Accepted",
            expect![[r"
                error: REGISTRY/team/login-ui:1: the registry accepted an upload, but its Location header is missing
            "]],
        ),
    ] {
        let (address, _) = registry(Arc::new(move |request: &MockRequest| {
            match &*request.method {
                "GET" => empty_response("200 OK", ""),
                _ => empty_response(line, ""),
            }
        }))
        .await?;
        expected.assert_eq(&push_output(&address, "team/login-ui:1")?);
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn local_errors_are_reported_with_a_remedy() -> Result<()> {
    let server = RegistryServer::start().await?;
    push(&server, "team/scripted:1", scripted()).await?;
    let folder = tempfile::tempdir()?;
    let on_full_disk = Program::with_shell_setup("trap '' XFSZ; ulimit -f 0 || exit 9", "pull")
        .arg(format!("{}/team/scripted:1", server.address))
        .arg("--ca")
        .arg(&server.ca)
        .env("DOCKER_CONFIG", "/nonexistent")
        .folder(folder.path());
    check(
        &server,
        on_full_disk,
        expect![[r"
            error: no space is left for scripted.wasm; free some space, or choose another location with --output: File too large (os error 27)
        "]],
    )?;
    let module = std::fs::File::create(folder.path().join("large.wasm"))?;
    module.set_len((128 << 20) + 1)?;
    let large = Program::new("push")
        .arg("large.wasm")
        .arg(format!("{}/team/scripted:1", server.address))
        .folder(folder.path());
    check(
        &server,
        large,
        expect![[r"
            error: cannot read large.wasm: the file has more than 128 MiB
        "]],
    )?;
    // A key is not a certificate.
    std::fs::write(
        folder.path().join("ca.pem"),
        KeyPair::generate()?.public_key_pem(),
    )?;
    let with_invalid_ca = Program::new("pull")
        .arg(format!("{}/team/scripted:1", server.address))
        .args("--ca ca.pem")
        .folder(folder.path());
    check(
        &server,
        with_invalid_ca,
        expect![[r"
            error: ca.pem: no certificate found: a PEM certificate begins with -----BEGIN CERTIFICATE-----
        "]],
    )?;
    std::fs::write(
        folder.path().join("settings.toml"),
        "[registries]\nca = [\"ca.pem\"]\n",
    )?;
    let host = Program::new("run").args("--config settings.toml");
    let output = host.folder(folder.path()).output()?;
    let text = String::from_utf8(output.stderr)?;
    assert!(
        text.contains("cannot use registries.ca ca.pem: no certificate found"),
        "{text}"
    );
    Ok(())
}
