//! `configurator logs`. No test server has a kubelet, so a scripted API serves the logs.

use std::sync::OnceLock;

use anyhow::Result;
use configurator_tests::endpoint;
use configurator_tests::program::Program;
use expect_test::{Expect, expect};
use serde_json::{Value, json};

use crate::operating::READER;
use crate::sandbox::Sandbox;

const FIRST_LOG: &str = r#"
{"timestamp":"T1","level":"INFO","target":"guest","message":"two\nlines","configurator":"reader","run":"1","fields":""}
{"timestamp":"T3","level":"INFO","target":"run","message":"ended","configurator":"reader","run":"1","object":"shop/a"}
{"timestamp":"T4","level":"INFO","target":"run","message":"ended","configurator":"shop/reader"}
"#;
const SECOND_LOG: &str = r#"{"timestamp":"T2","level":"WARN","target":"run","message":"ended","configurator":"reader","run":"2","object":"shop/b"}"#;

/// The log of a real host.
static REAL_LOG: OnceLock<String> = OnceLock::new();

/// Responds like a Kubernetes API. Pod names come from the namespace name: the namespace `a-b` has the Pods `a` and `b`.
fn respond(url: &str) -> Option<Vec<u8>> {
    let (path, query) = url.split_once('?').unwrap_or((url, ""));
    let (status, body) = match Vec::from_iter(path.split('/'))[..] {
        [.., "clusterconfigurators", "reader"] => (
            200,
            configurator_yaml::from_str::<Value>(READER)
                .unwrap()
                .to_string(),
        ),
        [.., namespace, "pods"] => {
            let pods = namespace.split('-').filter(|pod| *pod != "configurator");
            let pods = Vec::from_iter(pods.map(|pod| json!({"metadata": {"name": pod}})));
            (200, json!({"metadata": {}, "items": pods}).to_string())
        }
        [.., "a", "log"] => (200, FIRST_LOG.to_owned()),
        [.., "b", "log"] => (200, SECOND_LOG.to_owned()),
        [.., "echo", "log"] => (200, SECOND_LOG.replace("ended", query)),
        [.., "text", "log"] => (200, "WARN a line of text".to_owned()),
        [.., "real", "log"] => (200, REAL_LOG.get().unwrap().clone()),
        _ => (
            400,
            json!({"status": "Failure", "code": 400, "message": "waiting to start"}).to_string(),
        ),
    };
    Some(http_response(status, &body))
}

/// Encodes a response of a scripted API.
pub fn http_response(status: u16, body: &str) -> Vec<u8> {
    let head = format!(
        "HTTP/1.1 {status} -\r\nconnection: close\r\ncontent-length: {}",
        body.len()
    );
    format!("{head}\r\n\r\n{body}").into_bytes()
}

/// Starts the scripted API, and writes the file `kubeconfig` for it.
pub fn write_kubeconfig(sandbox: &Sandbox) -> Result<()> {
    sandbox.write_kubeconfig(&endpoint::serve_raw(respond))
}

fn logs(sandbox: &Sandbox, arguments: &str) -> Result<Program> {
    write_kubeconfig(sandbox)?;
    Ok(sandbox
        .program("logs", "/reader --kubeconfig kubeconfig")
        .args(arguments))
}

fn check(arguments: &str, expected: Expect) -> Result<()> {
    let sandbox = Sandbox::new()?;
    let output = logs(&sandbox, arguments)?.output()?;
    let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
    expected.assert_eq(&format!("{printed}{}\n", output.status));
    Ok(())
}

#[test]
fn the_lines_of_all_hosts_are_merged_filtered_and_escaped() -> Result<()> {
    check(
        "--host-namespace a-b",
        expect![[r#"
        T1 a INFO guest: two\nlines run="1"
        T2 b WARN run: ended object="shop/b" run="2"
        T3 a INFO run: ended object="shop/a" run="1"
        exit status: 0
    "#]],
    )?;
    check(
        "--host-namespace a-b --run 1",
        expect![[r#"
        T1 a INFO guest: two\nlines run="1"
        T3 a INFO run: ended object="shop/a" run="1"
        exit status: 0
    "#]],
    )?;
    check(
        "--host-namespace a-b --object shop/b --json",
        expect![[r#"
        {"timestamp":"T2","pod":"b","level":"WARN","target":"run","message":"ended","configurator":"reader","object":"shop/b","run":"2"}
        exit status: 0
    "#]],
    )?;
    check(
        "--host-namespace echo --follow --since 2m",
        expect![[r#"
        T2 echo WARN run: &container=configurator&follow=true&sinceSeconds=120 object="shop/b" run="2"
        exit status: 0
    "#]],
    )
}

#[test]
fn missing_pods_and_unreadable_logs_are_reported() -> Result<()> {
    check(
        "",
        expect![[r#"
        error: no Pod in the namespace "configurator" matches app.kubernetes.io/name=configurator; set --host-namespace or --host-selector
        exit status: 1
    "#]],
    )?;
    check(
        "--host-namespace pending-b",
        expect![[r#"
        T2 b WARN run: ended object="shop/b" run="2"
        warning: cannot read the log of pending: waiting to start
        exit status: 1
    "#]],
    )?;
    check(
        "--host-namespace text",
        expect![[r#"
        error: the hosts do not log JSON; set log_format to json, or use `kubectl logs`
        exit status: 1
    "#]],
    )
}

#[test]
fn the_log_of_a_real_host_is_parsed() -> Result<()> {
    let sandbox = Sandbox::new()?;
    sandbox.write("reader.yaml", READER)?;
    let host = sandbox.host("-f shop.yaml -f reader.yaml");
    let host = host.env("CONFIGURATOR_LOG_FORMAT", "json").start()?;
    host.until_printed("a run ended")?;
    REAL_LOG.get_or_init(|| host.stdout());
    let printed = logs(&sandbox, "--host-namespace real --object shop/web-1")?.succeeds()?;
    assert!(
        printed.contains("real INFO configurator::run: a run ended"),
        "{printed}"
    );
    Ok(())
}
