//! The proxies of named endpoints.

use std::sync::Arc;

use configurator_core::authorization::{Caller, authorize};
use configurator_core::capability::Capabilities;
use configurator_core::ceiling::Ceiling;
use configurator_core::endpoint::Endpoint;
use configurator_core::request::Operation;
use configurator_sinks::http::{HttpOptions, HttpSink};
use configurator_sinks::{Scope, Sink as _};

use crate::fixture::{Server, get, options, render, scope, send, unused_address};

fn sink(internal_hosts: &[&str], proxy: &str) -> HttpSink {
    HttpSink::new(HttpOptions {
        endpoint_proxies: vec![
            format!("127.0.0.1:* = http://ada:hunter22@{proxy}")
                .parse()
                .unwrap(),
        ],
        ..options(internal_hosts)
    })
}

async fn call(sink: &HttpSink, url: String) -> String {
    let endpoint = Endpoint {
        name: "api".into(),
        url,
        ..Endpoint::default()
    };
    let rules = Capabilities {
        endpoints: vec![Arc::new(endpoint)],
        ..Capabilities::everything()
    };
    let request = Operation::Http(get("endpoint://api/a"));
    let operation = authorize(&request, Caller::default(), &rules, &Ceiling::unlimited()).unwrap();
    let scope = Scope {
        credentials: Some(Arc::default()),
        ..scope()
    };
    configurator_tests::loopback::confine();
    render(sink.execute(&operation, &scope).await)
}

#[tokio::test]
async fn only_an_endpoint_uses_its_proxy_and_the_guard_still_checks_its_address() {
    let (server, proxy) = (Server::ok().await, Server::ok().await);
    let refused = call(&sink(&[], &proxy.host), server.url("")).await;
    assert!(refused.starts_with("ResourcePermission"), "{refused}");

    let sink = sink(&[&server.host], &proxy.host);
    assert!(call(&sink, server.url("")).await.starts_with("200"));
    call(&sink, format!("https://{}", server.host)).await;
    send(&sink, get(server.url("/direct"))).await.unwrap();
    let [plain, tunnel] = proxy.requests().try_into().unwrap();
    assert!(
        plain.starts_with(&format!("GET {}", server.url("/a"))),
        "{plain}"
    );
    assert!(
        tunnel.starts_with("CONNECT ") && tunnel.contains("YWRhOmh1bnRlcjIy"),
        "{tunnel}"
    );
    assert_eq!(server.connections(), 1);
}

#[tokio::test]
async fn a_proxy_that_is_down_or_refuses_the_login_is_not_bypassed() {
    let server = Server::ok().await;
    let refusing = Server::responding_with("HTTP/1.1 407 No\r\ncontent-length: 0\r\n\r\n").await;
    for proxy in [unused_address().await, refusing.host] {
        let result = call(&sink(&[&server.host], &proxy), server.url("")).await;
        assert!(
            result.starts_with("HttpUnavailable") && !result.contains("hunter22"),
            "{result}"
        );
    }
    assert_eq!(server.connections(), 0);
}
