//! Requests to HTTP endpoints.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, Mutex};

use async_trait::async_trait;
use axum::Router;
use axum::extract::Request;
use configurator_core::authorization::Caller;
use configurator_core::capability::{Capabilities, HttpRule};
use configurator_core::request::{HttpRequest, Operation};
use configurator_network::NameResolver;
use configurator_sinks::Sink;
use configurator_sinks::http::{HttpOptions, HttpSink};
use tokio::net::TcpListener;

use super::model::matches;
use super::rng::Rng;
use super::{Rules, scope};

/// Spellings of hosts, each with the host it refers to. The host is `None` for an obfuscated spelling.
const HOSTS: [(&str, Option<&str>); 12] = [
    ("one.test", Some("one.test")),
    ("ONE.test", Some("one.test")),
    ("two.test", Some("two.test")),
    ("sub.one.test", Some("sub.one.test")),
    ("one.test.", Some("one.test.")),
    ("127.0.0.1", Some("127.0.0.1")),
    ("127.1", None),
    ("0x7f.0.0.1", None),
    ("one%2etest", None),
    ("ône.test", None),
    ("one.test%00", None),
    ("one.test\t", None),
];
/// The number of leading entries of `HOSTS` that are not obfuscated.
const PLAIN_HOST_COUNT: usize = 6;
/// URL prefixes, up to the host.
const PREFIXES: [&str; 6] = [
    "http://",
    "HTTP://",
    "http:///",
    "ftp://",
    "http://one.test@",
    "http://a:b@",
];
/// URL suffixes, after the port.
const SUFFIXES: [&str; 8] = [
    "/",
    "",
    "/a/b?c=d",
    "/%2e%2e/x",
    "/..",
    "?q",
    "#@two.test",
    "/@two.test/",
];
const METHODS: [&str; 5] = ["GET", "POST", "PUT", "DELETE", "post"];

/// A received request: its host with port, its method and its body.
type ReceivedRequest = (String, String, String);

/// Resolves every name to localhost.
#[derive(Debug)]
struct LocalhostResolver;

#[async_trait]
impl NameResolver for LocalhostResolver {
    async fn resolve(&self, _: &str) -> std::io::Result<Vec<IpAddr>> {
        Ok(vec![IpAddr::V4(Ipv4Addr::LOCALHOST)])
    }
}

async fn server(log: Arc<Mutex<Vec<ReceivedRequest>>>) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let router = Router::new().fallback(async move |request: Request| {
        let host = request
            .headers()
            .get("host")
            .unwrap()
            .to_str()
            .unwrap()
            .to_owned();
        let method = request.method().to_string();
        let body = axum::body::to_bytes(request.into_body(), usize::MAX)
            .await
            .unwrap();
        let body = String::from_utf8_lossy(&body).into_owned();
        log.lock().unwrap().push((host, method, body));
    });
    tokio::spawn(async move { axum::serve(listener, router).await });
    port
}

fn rules(rng: &mut Rng, ports: [u16; 2]) -> Capabilities {
    let port = ports[rng.below(2)];
    let patterns = [
        "*".to_owned(),
        format!("one.test:{port}"),
        format!("ONE.test:{port}"),
        format!("*.test:{port}"),
        format!("*.one.test:{port}"),
        format!("127.0.0.1:{port}"),
        format!("one.test.:{port}"),
        "one.test".to_owned(),
        "*.test".to_owned(),
    ];
    let mut rule = || HttpRule {
        hosts: match rng.one_in(3) {
            true => vec!["*".to_owned()],
            false => vec![patterns[rng.below(patterns.len())].clone()],
        },
        methods: match rng.one_in(2) {
            true => vec!["*".to_owned()],
            false => rng.pick_several(2, &["GET", "POST", "P*", "DELETE"]),
        },
    };
    Capabilities {
        http: vec![rule(), rule()],
        ..Capabilities::default()
    }
}

#[tokio::test]
async fn an_endpoint_receives_only_requests_that_a_rule_allows() {
    let seed = configurator_tiers::seed();
    let log = Arc::<Mutex<Vec<ReceivedRequest>>>::default();
    let ports = [server(log.clone()).await, server(log.clone()).await];
    let internal = HOSTS.iter().filter_map(|(_, canonical)| *canonical);
    let internal = internal
        .flat_map(|host| ports.map(|port| format!("{host}:{port}=127.0.0.1").parse().unwrap()));
    configurator_tests::loopback::confine();
    let sink = HttpSink::new(HttpOptions {
        internal_hosts: internal.collect(),
        names: Arc::new(LocalhostResolver),
        ..HttpOptions::default()
    });
    let (mut sent, mut refused) = (0, 0);
    for number in 0..super::cases(super::HTTP_CASES) {
        let mut rng = Rng::of(seed, number);
        let (spelling, canonical) = match rng.one_in(4) {
            true => HOSTS[rng.below(HOSTS.len())],
            false => HOSTS[rng.below(PLAIN_HOST_COUNT)],
        };
        let prefix = if rng.one_in(4) {
            rng.pick(&PREFIXES)
        } else {
            "http://"
        };
        let port = ports[rng.below(2)];
        let method = rng.pick(&METHODS);
        let body = format!("case {number}");
        let request = HttpRequest {
            method: method.to_owned(),
            url: format!("{prefix}{spelling}:{port}{}", rng.pick(&SUFFIXES)),
            headers: Vec::new(),
            body: Some(body.clone().into_bytes()),
        };
        let rules = Rules::new(&mut rng, |rng| rules(rng, ports));
        let host = canonical.map(|canonical| format!("{canonical}:{port}"));
        let is_valid_prefix = prefix.eq_ignore_ascii_case("http://");
        let allows = |rules: &Capabilities, (): &()| {
            let Some(host) = &host else {
                return false;
            };
            rules.http.iter().any(|rule| {
                let is_host = |pattern: &String| matches(&pattern.to_lowercase(), host);
                let is_method = |pattern: &String| matches(pattern, method);
                rule.hosts.iter().any(is_host) && rule.methods.iter().any(is_method)
            })
        };
        let is_allowed = is_valid_prefix && rules.allow((), (), allows);
        let operation = Operation::Http(request);
        let result = match rules.authorize(&operation, Caller::default()) {
            Ok(authorized) => sink.execute(&authorized, &scope(&mut rng)).await,
            Err(fault) => Err(fault),
        };
        let received = std::mem::take(&mut *log.lock().unwrap());
        let describe_case =
            || format!("case {number}: {operation:#?}\n{rules:#?}\n{result:#?}\n{received:?}");
        assert_eq!(result.is_ok(), is_allowed, "{}", describe_case());
        if is_allowed {
            assert_eq!(
                received,
                [(host.unwrap(), method.to_owned(), body)],
                "{}",
                describe_case()
            );
            sent += 1;
        } else {
            assert!(received.is_empty(), "{}", describe_case());
            refused += 1;
        }
    }
    println!("{sent} sent, {refused} refused");
    assert!(
        sent > super::cases(200) && refused > super::cases(200),
        "too few cases cover one of the outcomes"
    );
    configurator_tests::loopback::assert_nothing_refused();
}
