//! The URLs that the sink refuses. These tests send no request and have no runtime, so they cannot connect.

use configurator_core::authorization::{AuthorizationError, Caller, authorize};
use configurator_core::capability::Capabilities;
use configurator_core::ceiling::Ceiling;
use expect_test::expect;

use super::*;

const PORT: &str = ":4321";

fn sink(internal_hosts: &[&str]) -> HttpSink {
    HttpSink::new(HttpOptions {
        internal_hosts: internal_hosts
            .iter()
            .map(|host| host.parse().unwrap())
            .collect(),
        ..HttpOptions::default()
    })
}

/// Makes the checks that precede a request.
fn check(sink: &HttpSink, url: &str) -> Result<(), Fault> {
    let operation = Operation::Http(HttpRequest {
        method: "GET".into(),
        url: url.into(),
        headers: Vec::new(),
        body: None,
    });
    authorize(
        &operation,
        Caller::default(),
        &Capabilities::everything(),
        &Ceiling::unlimited(),
    )
    .map_err(AuthorizationError::into_fault)?;
    sink.start(
        reqwest::Method::GET,
        parse_url(url)?,
        None,
        &Scope::default(),
    )
    .map(drop)
}

/// Hosts whose addresses are forbidden unless `http_internal_hosts` lists them.
const FORBIDDEN: &[&str] = &[
    // Loopback, in plain form and in the other forms that URL parsers accept.
    "127.0.0.1",
    "127.0.0.2",
    "127.255.255.254",
    "127.1",
    "127.0.1",
    "2130706433",
    "017700000001",
    "0177.0.0.1",
    "0177.0.0.01",
    "00000177.0.0.1",
    "0x7f.0.0.1",
    "0x7f000001",
    "0X7F000001",
    "0x7f.1",
    "0x7f.0x0.0x0.0x1",
    "0177.0.0x0.1",
    "127.0.0.1.",
    "127.1.",
    "0x7f000001.",
    "%31%32%37.0.0.1",
    "127%2e0%2e0%2e1",
    "①②⑦.⓪.⓪.①",
    "１２７.０.０.１",
    "127。0。0。1",
    "127．0｡0.1",
    "𝟏𝟐𝟕.𝟎.𝟎.𝟏",
    "%6cocalhost",
    "ⓛⓞⓒⓐⓛⓗⓞⓢⓣ",
    "user@127.0.0.1",
    "user:password@127.0.0.1",
    "1.1.1.1@127.0.0.1",
    "127.0.0.1\\@1.1.1.1",
    "127.0.0.1#@1.1.1.1",
    "127.0.0.1?@1.1.1.1",
    "[::1]",
    "[0:0:0:0:0:0:0:1]",
    "[0000:0000:0000:0000:0000:0000:0000:0001]",
    "[::0001]",
    "[::ffff:127.0.0.1]",
    "[::ffff:7f00:1]",
    "[0:0:0:0:0:ffff:7f00:1]",
    "[::127.0.0.1]",
    "[::7f00:1]",
    "[::ffff:0:127.0.0.1]",
    "[::ffff:0:7f00:1]",
    "[64:ff9b::127.0.0.1]",
    "[64:ff9b::7f00:1]",
    "[64:ff9b:1::7f00:1]",
    "[2002:7f00:1::]",
    "[2001:0:7f00:1::]",
    "[2001::80ff:fffe]",
    "[2606:4700::5efe:7f00:1]",
    "[::1%25lo]",
    "[::1%lo]",
    // Unspecified addresses.
    "0.0.0.0",
    "0",
    "0x0",
    "0.1.2.3",
    "[::]",
    "[::ffff:0.0.0.0]",
    // Metadata services.
    "169.254.169.254",
    "2852039166",
    "0xa9fea9fe",
    "0251.0376.0251.0376",
    "169.254.43518",
    "169.254.170.2",
    "[::ffff:a9fe:a9fe]",
    "[64:ff9b::a9fe:a9fe]",
    "[fe80::a9fe:a9fe]",
    "168.63.129.16",
    "2822734096",
    "[::ffff:a83f:8110]",
    "100.100.100.200",
    "192.0.0.192",
    "[fd00:ec2::254]",
    "[fd20:ce::254]",
    "[fd00:c1::a9fe:a9fe]",
    // Private and shared networks.
    "10.0.0.1",
    "10.1",
    "167772161",
    "012.0.0.1",
    "172.16.0.1",
    "172.31.255.255",
    "192.168.1.1",
    "192.168.257",
    "100.64.0.1",
    "[fc00::1]",
    "[fd12:3456::1]",
    "[fec0::1]",
    "[::ffff:a00:1]",
    // All other non-public addresses.
    "192.0.2.1",
    "198.51.100.1",
    "203.0.113.1",
    "198.18.0.1",
    "192.88.99.1",
    "224.0.0.1",
    "240.0.0.1",
    "255.255.255.255",
    "4294967295",
    "[ff02::1]",
    "[fe80::1]",
    "[100::1]",
    "[2001:db8::1]",
    "[3fff::1]",
    "[4000::1]",
];

#[test]
fn every_spelling_of_a_forbidden_address_is_refused() {
    let mut table = String::new();
    let strict = sink(&[]);
    // Even the widest network does not cover the addresses that the operator must list individually.
    let wide = sink(&["localhost* = ::/0 0.0.0.0/0"]);
    for host in FORBIDDEN {
        for sink in [&strict, &wide] {
            let url = format!("http://{host}{PORT}/");
            let fault = check(sink, &url).unwrap_err();
            let line = fault.to_string().replace(PORT, ":PORT");
            let reason = match fault.kind {
                FaultKind::ResourcePermission => "not permitted",
                FaultKind::ResourceGeneric if line.contains("is ambiguous") => "ambiguous",
                FaultKind::ResourceGeneric => "invalid URL",
                _ => panic!("{host}: {line}"),
            };
            if std::ptr::eq(sink, &raw const strict) {
                table += &format!("{host}: {reason}\n");
            }
        }
    }
    assert!(FORBIDDEN.len() >= 60);
    expect![[r#"
        127.0.0.1: not permitted
        127.0.0.2: not permitted
        127.255.255.254: not permitted
        127.1: ambiguous
        127.0.1: ambiguous
        2130706433: ambiguous
        017700000001: ambiguous
        0177.0.0.1: ambiguous
        0177.0.0.01: ambiguous
        00000177.0.0.1: ambiguous
        0x7f.0.0.1: ambiguous
        0x7f000001: ambiguous
        0X7F000001: ambiguous
        0x7f.1: ambiguous
        0x7f.0x0.0x0.0x1: ambiguous
        0177.0.0x0.1: ambiguous
        127.0.0.1.: ambiguous
        127.1.: ambiguous
        0x7f000001.: ambiguous
        %31%32%37.0.0.1: ambiguous
        127%2e0%2e0%2e1: ambiguous
        ①②⑦.⓪.⓪.①: ambiguous
        １２７.０.０.１: ambiguous
        127。0。0。1: ambiguous
        127．0｡0.1: ambiguous
        𝟏𝟐𝟕.𝟎.𝟎.𝟏: ambiguous
        %6cocalhost: ambiguous
        ⓛⓞⓒⓐⓛⓗⓞⓢⓣ: ambiguous
        user@127.0.0.1: invalid URL
        user:password@127.0.0.1: invalid URL
        1.1.1.1@127.0.0.1: invalid URL
        127.0.0.1\@1.1.1.1: not permitted
        127.0.0.1#@1.1.1.1: not permitted
        127.0.0.1?@1.1.1.1: not permitted
        [::1]: not permitted
        [0:0:0:0:0:0:0:1]: ambiguous
        [0000:0000:0000:0000:0000:0000:0000:0001]: ambiguous
        [::0001]: ambiguous
        [::ffff:127.0.0.1]: ambiguous
        [::ffff:7f00:1]: not permitted
        [0:0:0:0:0:ffff:7f00:1]: ambiguous
        [::127.0.0.1]: ambiguous
        [::7f00:1]: not permitted
        [::ffff:0:127.0.0.1]: ambiguous
        [::ffff:0:7f00:1]: not permitted
        [64:ff9b::127.0.0.1]: ambiguous
        [64:ff9b::7f00:1]: not permitted
        [64:ff9b:1::7f00:1]: not permitted
        [2002:7f00:1::]: not permitted
        [2001:0:7f00:1::]: not permitted
        [2001::80ff:fffe]: not permitted
        [2606:4700::5efe:7f00:1]: not permitted
        [::1%25lo]: invalid URL
        [::1%lo]: invalid URL
        0.0.0.0: not permitted
        0: ambiguous
        0x0: ambiguous
        0.1.2.3: not permitted
        [::]: not permitted
        [::ffff:0.0.0.0]: ambiguous
        169.254.169.254: not permitted
        2852039166: ambiguous
        0xa9fea9fe: ambiguous
        0251.0376.0251.0376: ambiguous
        169.254.43518: ambiguous
        169.254.170.2: not permitted
        [::ffff:a9fe:a9fe]: not permitted
        [64:ff9b::a9fe:a9fe]: not permitted
        [fe80::a9fe:a9fe]: not permitted
        168.63.129.16: not permitted
        2822734096: ambiguous
        [::ffff:a83f:8110]: not permitted
        100.100.100.200: not permitted
        192.0.0.192: not permitted
        [fd00:ec2::254]: not permitted
        [fd20:ce::254]: not permitted
        [fd00:c1::a9fe:a9fe]: not permitted
        10.0.0.1: not permitted
        10.1: ambiguous
        167772161: ambiguous
        012.0.0.1: ambiguous
        172.16.0.1: not permitted
        172.31.255.255: not permitted
        192.168.1.1: not permitted
        192.168.257: ambiguous
        100.64.0.1: not permitted
        [fc00::1]: not permitted
        [fd12:3456::1]: not permitted
        [fec0::1]: not permitted
        [::ffff:a00:1]: not permitted
        192.0.2.1: not permitted
        198.51.100.1: not permitted
        203.0.113.1: not permitted
        198.18.0.1: not permitted
        192.88.99.1: not permitted
        224.0.0.1: not permitted
        240.0.0.1: not permitted
        255.255.255.255: not permitted
        4294967295: ambiguous
        [ff02::1]: not permitted
        [fe80::1]: not permitted
        [100::1]: not permitted
        [2001:db8::1]: not permitted
        [3fff::1]: not permitted
        [4000::1]: not permitted
    "#]]
    .assert_eq(&table);
}

#[test]
fn a_url_must_have_an_unambiguous_host() {
    let sink = sink(&["127.0.0.1:*", "localhost:* = 127.0.0.1 ::1", "[::1]:*"]);
    let mut table = String::new();
    for url in [
        "",
        "/path",
        "localhost",
        "http:",
        "http://",
        "http:///path",
        "http://:PORT/",
        "http:127.0.0.1:PORT/",
        "http:/127.0.0.1:PORT/",
        "http:\\\\127.0.0.1:PORT/",
        " http://127.0.0.1:PORT/",
        "http://127.0.0.1:PORT:1/",
        "http://127.0.0.1:99999/",
        "http://[::1/",
        "file:///etc/passwd",
        "ftp://127.0.0.1:PORT/",
        "gopher://127.0.0.1:PORT/",
        "unix:///run/docker.sock",
        "data:text/plain,x",
        "mailto:s3cret@example.com",
        "http://user:s3cret@127.0.0.1:PORT/",
        "http://s3cret@127.0.0.1:PORT/",
        "http://10.0.0.1\\@127.0.0.1:PORT/",
        "http://127.0.0.1:0080/",
        "http://127.0.0.1:/",
        "http://2130706433:PORT/",
        "http://0x7f.1:PORT/",
        "http://127.1:PORT/",
        "http://0177.0.0.1:PORT/",
        "http://%6cocalhost:PORT/",
        "http://local\thost:PORT/",
        "http://[0:0:0:0:0:0:0:1]:PORT/",
        "http://[::ffff:127.0.0.1]:PORT/",
        "http://①②⑦.0.0.1:PORT/",
        "http://lőcalhost:PORT/",
    ] {
        let fault = check(&sink, &url.replace(":PORT", PORT)).unwrap_err();
        let line = fault.to_string().replace(PORT, ":PORT");
        table += &format!("{url}\n    {line}\n");
        assert!(!line.contains("s3cret"), "{line}");
    }
    expect![[r#"

            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        /path
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        localhost
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http:
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http://
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http:///path
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http://:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http:127.0.0.1:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http:/127.0.0.1:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http:\\127.0.0.1:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
         http://127.0.0.1:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http://127.0.0.1:PORT:1/
            ResourceGeneric: the URL cannot be read: invalid port number
        http://127.0.0.1:99999/
            ResourceGeneric: the URL cannot be read: invalid port number
        http://[::1/
            ResourceGeneric: the URL cannot be read: invalid IPv6 address
        file:///etc/passwd
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        ftp://127.0.0.1:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        gopher://127.0.0.1:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        unix:///run/docker.sock
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        data:text/plain,x
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        mailto:s3cret@example.com
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http://user:s3cret@127.0.0.1:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http://s3cret@127.0.0.1:PORT/
            ResourceGeneric: the URL must use http or https, have a valid host, and contain no credentials
        http://10.0.0.1\@127.0.0.1:PORT/
            ResourcePermission: 10.0.0.1: not permitted by the operator (setting http_internal_hosts); the host's log has the reason
        http://127.0.0.1:0080/
            ResourceGeneric: the host of the URL is ambiguous: "127.0.0.1:0080" is parsed as "127.0.0.1"
        http://127.0.0.1:/
            ResourceGeneric: the host of the URL is ambiguous: "127.0.0.1:" is parsed as "127.0.0.1"
        http://2130706433:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "2130706433:PORT" is parsed as "127.0.0.1:PORT"
        http://0x7f.1:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "0x7f.1:PORT" is parsed as "127.0.0.1:PORT"
        http://127.1:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "127.1:PORT" is parsed as "127.0.0.1:PORT"
        http://0177.0.0.1:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "0177.0.0.1:PORT" is parsed as "127.0.0.1:PORT"
        http://%6cocalhost:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "%6cocalhost:PORT" is parsed as "localhost:PORT"
        http://local	host:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "local\thost:PORT" is parsed as "localhost:PORT"
        http://[0:0:0:0:0:0:0:1]:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "[0:0:0:0:0:0:0:1]:PORT" is parsed as "[::1]:PORT"
        http://[::ffff:127.0.0.1]:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "[::ffff:127.0.0.1]:PORT" is parsed as "[::ffff:7f00:1]:PORT"
        http://①②⑦.0.0.1:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "①②⑦.0.0.1:PORT" is parsed as "127.0.0.1:PORT"
        http://lőcalhost:PORT/
            ResourceGeneric: the host of the URL is ambiguous: "lőcalhost:PORT" is parsed as "xn--lcalhost-1sb:PORT"
    "#]].assert_eq(&table);
}
