//! Traces, sent by OTLP over HTTP.

use anyhow::Result;
use configurator_tests::program::SECRET_KEY;
use configurator_tests::{configurator, guests};
use expect_test::expect;
use serde_json::json;

use crate::logs::secret_values;
use crate::sandbox::Sandbox;
use crate::web::Server;

const ARGUMENTS: &str = "-f pod-config.yaml -f shop.yaml --until-settled --otlp-endpoint";

fn contains(bytes: &[u8], text: &str) -> bool {
    bytes
        .windows(text.len())
        .any(|window| window == text.as_bytes())
}

#[test]
fn runs_calls_and_requests_are_sent_as_spans_without_secrets() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let server = Server::start()?;
    let mut host = sandbox
        .host(ARGUMENTS)
        .arg(format!("http://{}", server.address))
        .start()?;
    let mut sent = Vec::new();
    while !host.has_exited()? {
        if let Some(request) = server.try_next()? {
            let head = request.head.to_lowercase();
            assert!(head.starts_with("post /v1/traces http/1.1\r\n"), "{head}");
            assert!(
                head.contains("\r\ncontent-type: application/x-protobuf\r\n"),
                "{head}"
            );
            sent.extend_from_slice(&request.body);
            request.respond("200 OK")?;
        }
    }
    assert!(host.wait_for_exit()?.success());
    assert_eq!(host.stderr(), "");
    // In protobuf, the fifth field of a span is its name. The field consists of a tag, a length and the text.
    for name in ["run", "call", "request"] {
        let field = format!("\x2a{}{name}", char::from(u8::try_from(name.len())?));
        assert!(contains(&sent, &field), "no span {name:?}");
    }
    for word in [
        "pod-config",
        "shop/web-1",
        "write-config",
        "create pod-shop.web-2",
    ] {
        assert!(contains(&sent, word), "no span shows {word:?}");
    }
    let secrets = secret_values(&sandbox)?;
    assert_eq!(secrets.len(), 2);
    for secret in secrets.iter().map(String::as_str).chain([SECRET_KEY]) {
        assert!(!contains(&sent, secret), "a secret was sent");
    }
    Ok(())
}

#[test]
fn a_secret_in_a_key_reaches_neither_a_span_nor_a_refusal() -> Result<()> {
    let (sandbox, server) = (Sandbox::new()?, Server::start()?);
    let login = json!({"namespace": "default", "name": "login"});
    let mut manifests = json!({"apiVersion": "v1", "kind": "Secret", "metadata": login, "stringData": {"parameter": "hunter2hunter2"}}).to_string();
    for name in ["allowed", "refused", "machine"] {
        let mut manifest = configurator::scripted(
            name,
            json!({"apiVersion": "v1", "kind": "Namespace", "fieldSelector": "metadata.name=default"}),
            json!({"requests": [{"name": "put", "put": {"key": format!("{name}-{{parameter}}"), "value": "1"}}]}),
            json!({"configstore": [{"prefixes": ["allowed"], "verbs": ["update"]}]}),
        );
        manifest["spec"]["parametersFrom"] = json!([{"secret": login}]);
        if name == "machine" {
            let script = manifest["spec"]["parameters"]["root"].take();
            configurator::make_machine(&mut manifest, script);
        }
        manifests += &format!("\n---\n{manifest}");
    }
    sandbox.write("keys.yaml", &format!("---\n{manifests}"))?;
    let mut host = sandbox
        .host("-f keys.yaml --until-settled --log info --modules")
        .arg(guests::folder()?)
        .arg(format!("--otlp-endpoint=http://{}", server.address))
        .start()?;
    let mut sent = Vec::new();
    while !host.has_exited()? {
        if let Some(request) = server.try_next()? {
            sent.extend_from_slice(&request.body);
            request.respond("200 OK")?;
        }
    }
    host.wait_for_exit()?;
    let shown = String::from_utf8_lossy(&sent).into_owned() + &host.stderr();
    assert!(!shown.contains("hunter2"), "{shown}");
    for key in ["allowed-[redacted]", "refused-[redacted]"] {
        assert!(shown.contains(key), "{key}: {shown}");
    }
    // These files hold the Events and the state of the machine.
    for file in ["data/cluster.redb", "data/config.redb"] {
        let stored = std::fs::read(sandbox.path(file))?;
        assert!(!contains(&stored, "-hunter2"), "{file} has the secret");
        assert!(contains(&stored, "machine-[redacted]"), "{file}");
    }
    Ok(())
}

#[test]
fn an_unavailable_collector_is_reported_once_and_affects_nothing() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let free = std::net::TcpListener::bind("127.0.0.1:0")?.local_addr()?;
    let output = sandbox
        .host(ARGUMENTS)
        .arg(format!("http://{free}"))
        .output()?;
    assert!(output.status.success(), "{output:?}");
    let printed = String::from_utf8(output.stdout)?;
    assert_eq!(printed.matches('✓').count(), 2, "{printed}");
    let warning = String::from_utf8(output.stderr)?.replace(&free.to_string(), "ADDRESS");
    let (_, warning) = warning.split_once(" WARN ").unwrap();
    expect![[r#"
        configurator_cli::telemetry: traces cannot be sent to http://ADDRESS; they are dropped error=Operation failed: HTTP export failed: network error
    "#]].assert_eq(warning);
    Ok(())
}

#[test]
fn an_invalid_collector_address_is_refused() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let refusals = [
        (
            "hello",
            expect![[r#"
            error: "hello" is not a valid collector address; try http://127.0.0.1:4318
        "#]],
        ),
        (
            "127.0.0.1:4318",
            expect![[r#"
            error: "127.0.0.1:4318" is not a valid collector address; try http://127.0.0.1:4318
        "#]],
        ),
        (
            "ftp://127.0.0.1",
            expect![[r#"
            error: "ftp://127.0.0.1" is not a valid collector address; try http://127.0.0.1:4318
        "#]],
        ),
        (
            "http://no place",
            expect![[r#"
            error: "http://no place" is not a valid collector address; try http://127.0.0.1:4318
        "#]],
        ),
    ];
    for (address, expected) in refusals {
        let output = sandbox.host(ARGUMENTS).arg(address).output()?;
        assert_eq!(output.status.code(), Some(1), "{output:?}");
        expected.assert_eq(&String::from_utf8(output.stderr)?);
    }
    assert!(
        !sandbox.path("data").exists(),
        "the data folder must not be created"
    );
    Ok(())
}

#[test]
fn the_standard_variables_configure_the_export() -> Result<()> {
    for compression in ["none", "gzip"] {
        let (sandbox, server) = (Sandbox::new()?, Server::start()?);
        let mut host = sandbox
            .host("-f pod-config.yaml -f shop.yaml --until-settled")
            .env(
                "OTEL_EXPORTER_OTLP_ENDPOINT",
                format!("http://{}", server.address),
            )
            .env("OTEL_EXPORTER_OTLP_HEADERS", "x-team=blue")
            .env("OTEL_EXPORTER_OTLP_COMPRESSION", compression)
            .env("OTEL_SERVICE_NAME", "blue-hosts")
            .env("OTEL_RESOURCE_ATTRIBUTES", "service.name=other,zone=zone-7")
            .start()?;
        let mut sent = Vec::new();
        while !host.has_exited()? {
            if let Some(request) = server.try_next()? {
                sent.extend([request.head.as_bytes(), &request.body].concat());
                request.respond("200 OK")?;
            }
        }
        let expected: &[&str] = match compression {
            "gzip" => &["content-encoding: gzip"],
            _ => &["POST /v1/traces ", "x-team: blue", "blue-hosts", "zone-7"],
        };
        for text in expected {
            assert!(contains(&sent, text), "{text} was not sent");
        }
    }
    Ok(())
}
