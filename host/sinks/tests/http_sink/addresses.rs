//! The sink enforces the address policy. These tests name only their own servers. Unit tests cover all other addresses.

use std::sync::Arc;

use configurator_core::fault::FaultKind;
use expect_test::expect;

use crate::fixture::{FakeResolver, Server, get, local_sink, render, send, sink, sink_with};

#[tokio::test]
async fn a_forbidden_or_ambiguous_host_is_refused_before_a_connection_is_made() {
    let server = Server::ok().await;
    let request = |host: &str| get(format!("http://{host}{}/", server.port()));
    let names = Arc::new(FakeResolver::default());
    names.set("localhost", &["127.0.0.1"]);
    names.set("localhost.", &["127.0.0.1"]);
    // Even the widest network does not cover the addresses that the operator must list individually.
    for sink in [
        sink_with(&names, &[]),
        sink_with(&names, &["localhost* = ::/0 0.0.0.0/0"]),
    ] {
        for host in ["127.0.0.1", "localhost", "LOCALHOST", "localhost."] {
            let fault = send(&sink, request(host)).await.unwrap_err();
            assert_eq!(fault.kind, FaultKind::ResourcePermission, "{host}");
        }
    }
    let fault = send(&server.sink(), request("127.1")).await.unwrap_err();
    assert!(fault.message.contains("is ambiguous"), "{fault}");
    assert_eq!(server.connections(), 0);
}

/// The URL alone does not show that a name is forbidden, so the sink must check the resolved addresses.
#[tokio::test]
async fn a_name_that_resolves_to_a_forbidden_address_is_refused_without_revealing_it() {
    let server = Server::ok().await;
    let port = server.port();
    let names = Arc::new(FakeResolver::default());
    let sink = sink_with(&names, &["*.shop.svc:* = private"]);
    for name in ["hooks.shop.svc", "hooks.example.com"] {
        names.set(name, &["127.0.0.1"]);
        let result = send(&sink, get(format!("http://{name}{port}/"))).await;
        let expected = format!(
            "ResourcePermission: {name}{port}: not permitted by the operator (setting http_internal_hosts); the host's log has the reason"
        );
        assert_eq!(render(result), expected);
    }
    names.set("hooks.example.com", &[]);
    let result = send(&sink, get(format!("http://hooks.example.com{port}/"))).await;
    let actual = render(result).replace(&port, ":PORT");
    expect!["HttpUnavailable: hooks.example.com:PORT: the name has no address"].assert_eq(&actual);
    assert_eq!(server.connections(), 0);
}

#[tokio::test]
async fn an_internal_host_is_reachable_only_at_its_listed_addresses() {
    let server = Server::ok().await;
    let port = server.port();
    let names = Arc::new(FakeResolver::default());
    names.set("hooks.shop.svc", &["127.0.0.1"]);
    let mut reached = 0;
    for (listed, host) in [
        (server.host.clone(), "127.0.0.1"),
        ("127.* = 127.0.0.1".to_owned(), "127.0.0.1"),
        (
            format!("HOOKS.shop.svc{port} = 127.0.0.1"),
            "hooks.shop.svc",
        ),
        (
            "*.svc:* = 10.0.0.0/8 127.0.0.1/32".to_owned(),
            "hooks.shop.svc",
        ),
        ("* = ::ffff:127.0.0.1".to_owned(), "hooks.shop.svc"),
    ] {
        let sink = sink_with(&names, &[&listed]);
        let result = send(&sink, get(format!("http://{host}{port}/"))).await;
        assert!(result.is_ok(), "{listed}: {result:?}");
        reached += 1;
    }
    for (listed, host) in [
        // An entry without a port means the default port of the scheme.
        ("127.0.0.1", "127.0.0.1"),
        ("127.0.0.1:1", "127.0.0.1"),
        ("hooks.shop.svc = 127.0.0.1", "hooks.shop.svc"),
        // These entries list a different address, or only a class or network that contains the address.
        ("hooks.shop.svc:* = 127.0.0.2", "hooks.shop.svc"),
        ("hooks.shop.svc:*", "hooks.shop.svc"),
        ("* = private shared", "hooks.shop.svc"),
        ("* = 0.0.0.0/0 ::/0", "hooks.shop.svc"),
        ("127.*", "127.0.0.1"),
        ("*", "127.0.0.1"),
    ] {
        let sink = sink_with(&names, &[listed]);
        let result = send(&sink, get(format!("http://{host}{port}/"))).await;
        let kind = result.unwrap_err().kind;
        assert_eq!(kind, FaultKind::ResourcePermission, "{listed}");
    }
    assert_eq!(server.connections(), reached);
}

/// The host connects to the address that it checked. The name stays in the request.
#[tokio::test]
async fn a_name_is_resolved_by_the_host_and_stays_in_the_request() {
    let server = Server::ok().await;
    let port = server.port();
    for name in ["localhost", "LOCALHOST"] {
        let request = get(format!("http://{name}{port}/"));
        send(&sink(&["localhost*:* = 127.0.0.1 ::1"]), request)
            .await
            .unwrap();
    }
    let requests = server.requests().join("");
    let hosts: Vec<&str> = requests
        .lines()
        .filter(|line| line.starts_with("host:"))
        .collect();
    expect![[r#"
        host: localhost:PORT
        host: localhost:PORT"#]]
    .assert_eq(&hosts.join("\n"));
}

/// A proxy would see data meant for others, and could connect to addresses that the host refuses.
#[test]
fn proxies_of_the_environment_are_not_used() {
    const TEST: &str = "addresses::proxies_of_the_environment_are_not_used";
    const TARGET: &str = "HTTP_SINK_TEST_TARGET";
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    // A process cannot safely change its own environment, so a child process sends the request.
    if let Ok(url) = std::env::var(TARGET) {
        let result = runtime.block_on(send(&local_sink(), get(url)));
        assert_eq!(result.unwrap().http_response.unwrap().status, 200);
        return;
    }
    let (server, proxy) = runtime.block_on(async { (Server::ok().await, Server::ok().await) });
    let mut child = std::process::Command::new(std::env::current_exe().unwrap());
    child.args(["--exact", TEST]).env(TARGET, server.url("/"));
    for name in ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"] {
        child.env(name, proxy.url(""));
    }
    for name in ["NO_PROXY", "no_proxy"] {
        child.env_remove(name);
    }
    let output = child.output().unwrap();
    assert!(output.status.success(), "{output:?}");
    assert_eq!(server.requests().len(), 1);
    assert_eq!(proxy.requests(), Vec::<String>::new());
}
