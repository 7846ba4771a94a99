//! What the commands and the console say about hosts that do no work.

use anyhow::Result;
use configurator_apiserver::{ApiServer, ApiServerOptions, ServeOptions};
use configurator_store::Store;
use configurator_tests::console::{ConsoleClient, lacks};
use configurator_tests::endpoint::serve_raw;
use configurator_tests::program::{Program, SECRET_KEY, WAIT_TIMEOUT, until};
use serde_json::{Value, json};

use super::{CHAIN, WEB, manifests};
use crate::sandbox::Sandbox;

const CALM: &str = "Nothing needs your attention";

fn command(sandbox: &Sandbox, line: &str) -> Program {
    let (name, arguments) = line.split_once(' ').unwrap_or((line, ""));
    sandbox
        .program(name, arguments)
        .args("--kubeconfig kubeconfig")
        .env("PATH", "")
}

/// Returns both output streams, with single spaces.
fn printed(sandbox: &Sandbox, line: &str) -> Result<String> {
    let output = command(sandbox, line).output()?;
    let text = String::from_utf8([output.stdout, output.stderr].concat())?;
    Ok(Vec::from_iter(text.split_whitespace()).join(" "))
}

async fn check_stopped_host(flags: &str, signal: &str) -> Result<()> {
    let sandbox = Sandbox::new()?;
    let server =
        ApiServer::open(Store::memory(), ApiServerOptions::new(jiff::Timestamp::now)).await?;
    let options = ServeOptions {
        addr: "127.0.0.1:0".parse()?,
        token: None,
    };
    let (endpoint, serving) = server.serve(options, std::future::pending()).await?;
    tokio::spawn(serving);
    sandbox.write("kubeconfig", &endpoint.kubeconfig())?;
    let script = "{root: {desired: {entries: [{name: a, object: {apiVersion: v1, kind: ConfigMap, metadata: {name: a}}}]}}}";
    let spec = format!("{CHAIN}\n  sets: {{}}\n  parameters: {script}");
    sandbox.write(
        "app.yaml",
        &manifests(&spec).replace("app.wasm", "scripted.wasm"),
    )?;
    let mut host = command(&sandbox, "run --modules modules -f app.yaml")
        .args(flags)
        .env("CONFIGURATOR_SECRET_KEY", SECRET_KEY)
        .env("CONFIGURATOR_SHARDING__LEASE_SECONDS", "3")
        .start()?;
    host.until_printed(" applied")?;
    for (line, part) in [("sets list", " Ready"), ("get", "True Running")] {
        until(part, WAIT_TIMEOUT, || {
            anyhow::Ok(printed(&sandbox, line)?.contains(part).then_some(()))
        })?;
    }
    let console = command(&sandbox, "console").start()?;
    let client = ConsoleClient::of(&console)?;
    client.until("", &[CALM]).await?;
    let open_page = client.http.get(client.url(""));
    let mut open_page = open_page
        .header("accept", "text/event-stream")
        .send()
        .await?;

    host.signal(signal)?;
    host.wait_for_exit()?;
    let mut received = String::new();
    while !received.contains("No host is alive") {
        received += &String::from_utf8_lossy(&open_page.chunk().await?.unwrap());
    }
    lacks(&client.page("").await?, &[CALM, "icon good"])?;
    for (line, part) in [
        ("get", "app Secret Unknown NoHost"),
        (
            "get -o json",
            r#""reason": "NoHost", "status": "Unknown", "type": "Ready""#,
        ),
        ("status app", "no host is alive"),
        ("status app -o yaml", "reason: NoHost"),
        ("sets list", "no host is alive"),
        ("sets why web", "no host is alive"),
        ("suspend app", "no host is alive"),
        ("status app", "the status is older than the spec"),
        ("sets list", "app: the Configurator is suspended"),
    ] {
        let text = printed(&sandbox, line)?;
        assert!(text.contains(part), "{line}: {text}");
    }
    let doctor = command(&sandbox, "doctor")
        .env("XDG_CACHE_HOME", sandbox.path("cache"))
        .fails()?;
    assert!(
        doctor.contains("✗ hosts: app: no host is alive"),
        "{doctor}"
    );
    client
        .until(WEB, &["the Configurator is suspended"])
        .await?;
    client.until("", &["Status outdated"]).await.map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_killed_host_with_shards_is_reported() -> Result<()> {
    check_stopped_host("--shards 2 --cluster-store", "KILL").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_stopped_host_without_shards_is_reported() -> Result<()> {
    check_stopped_host("--data-dir data", "TERM").await
}

/// Responds like an API server in the year 2001. The first segment of the URL selects the Leases.
fn respond(url: &str) -> Option<Vec<u8>> {
    let annotations = json!({
        "configurator.dev/unwritten": if url.contains("/unwritten/") { "app" } else { "shop/app" },
        "configurator.dev/unwatched": url.contains("/unwatched/").to_string(),
    });
    // The host's clock is wrong too.
    let lease = |name: &str, time: &str| {
        let written = json!({"time": format!("2001-01-01T{time}Z"), "fieldsV1": {"f:spec": {"f:renewTime": {}}}});
        json!({
            "metadata": {"name": name, "labels": {"configurator.dev/ring": "g"}, "annotations": annotations, "managedFields": [written]},
            "spec": {"holderIdentity": "a", "leaseDurationSeconds": 15, "renewTime": "1999-01-01T00:00:00.000000Z"},
        })
    };
    let degraded = json!({"type": "Degraded", "status": if url.contains("/degraded/") { "True" } else { "False" }, "reason": "HotLoop"});
    let list = |items: Value| (200, json!({"metadata": {}, "items": items}));
    let is_denied = url.contains("/tenant/")
        || url.contains("/local/") && !url.contains("/namespaces/configurator/");
    let (code, body) = match url.contains("/leases") {
        true if is_denied => (
            403,
            json!({"kind": "Status", "status": "Failure", "code": 403, "message": "forbidden"}),
        ),
        true => {
            let time = if url.contains("/expired/") {
                "11:00:00"
            } else {
                "11:59:55"
            };
            list(json!([
                lease("g-host-a", "11:59:55"),
                lease("g-shard-0", time)
            ]))
        }
        false if url.contains("/clusterconfigurators") => list(json!([{
            "metadata": {"name": "app", "generation": 1},
            "status": {"observedGeneration": 1, "hosts": [{"name": "a"}], "conditions": [{"type": "Ready", "status": "True", "reason": "Running"}, degraded]},
        }])),
        false => list(json!([])),
    };
    let body = body.to_string();
    let head = format!(
        "Date: Mon, 01 Jan 2001 12:00:00 GMT\r\nConnection: close\r\nContent-Length: {}",
        body.len()
    );
    Some(format!("HTTP/1.1 {code} X\r\n{head}\r\n\r\n{body}").into_bytes())
}

#[test]
fn health_needs_readable_leases_and_only_the_clock_of_the_server() -> Result<()> {
    let (sandbox, server) = (Sandbox::new()?, serve_raw(respond));
    for (case, row, warning) in [
        ("admin", "True Running", ""),
        ("local", "True Running", ""),
        ("degraded", "True Running", "app: degraded (HotLoop)"),
        ("expired", "Unknown ShardsWithoutHolder", "1 of 1 shards"),
        ("unwritten", "Unknown StatusNotWritten", "cannot write"),
        (
            "unwatched",
            "Unknown ConfiguratorsNotWatched",
            "cannot watch",
        ),
        ("tenant", "Unknown HostsUnknown", "you may not list leases"),
    ] {
        sandbox.write_kubeconfig(&format!("{}/{case}", server.trim_end_matches('/')))?;
        let text = printed(&sandbox, "get")?;
        assert!(
            text.contains(row) && text.contains(warning),
            "{case}: {text}"
        );
        assert_eq!(text.contains("warning"), !warning.is_empty(), "{text}");
    }
    Ok(())
}
