//! Valid and invalid responses.

use std::time::Duration;

use configurator_apiserver::{ApiServer, ApiServerOptions, ServeOptions};
use configurator_core::fault::{FaultKind, Reaction};
use configurator_sinks::Scope;
use configurator_store::Store;
use expect_test::{Expect, expect};
use jiff::Timestamp;

use crate::fixture::{
    SHORT_TIMEOUT, Server, ServerBehavior, get, local_sink, post, render, scope, send, send_as,
    sink, unused_address, with_headers,
};

/// The maximum size of a response body in bytes.
const MAX_BODY: usize = 4 << 20;

/// Sends a request to a server that responds with these bytes, and checks what the next handler receives.
async fn check_response(bytes: &[u8], expected: Expect) {
    let server = Server::responding_with(bytes).await;
    let found = render(send(&server.sink(), post(server.url("/"), "x")).await);
    expected.assert_eq(&found.replace(&server.host, "HOST"));
}

#[tokio::test]
async fn any_status_is_passed_to_the_next_handler_as_a_response() {
    check_response(
        b"HTTP/1.1 200 Fine\r\nContent-Type: text/plain\r\nSet-Cookie: a=1\r\nset-cookie: b=2\r\nX-Raw: \xff\r\nContent-Length: 5\r\n\r\nhello",
        expect![[r#"
            200 (changed)
            content-type: text/plain
            set-cookie: a=1
            set-cookie: b=2
            x-raw: �
            content-length: 5

            hello"#]],
    )
    .await;
    check_response(
        b"HTTP/1.1 204 No Content\r\n\r\n",
        expect![[r#"
            204 (changed)

        "#]],
    )
    .await;
    check_response(
        b"HTTP/1.1 404 Not Found\r\ncontent-length: 2\r\n\r\nno",
        expect![[r#"
            404 (changed)
            content-length: 2

            no"#]],
    )
    .await;
    // The response is not a fault, so the next handler reads the requested delay from the header.
    check_response(
        b"HTTP/1.1 429 Too Many Requests\r\nRetry-After: 7\r\ncontent-length: 0\r\n\r\n",
        expect![[r#"
            429 (changed)
            retry-after: 7
            content-length: 0

        "#]],
    )
    .await;
    check_response(
        b"HTTP/1.1 503 Service Unavailable\r\nretry-after: Wed, 21 Oct 2026 07:28:00 GMT\r\ncontent-length: 0\r\n\r\n",
        expect![[r#"
            503 (changed)
            retry-after: Wed, 21 Oct 2026 07:28:00 GMT
            content-length: 0

        "#]],
    )
    .await;
    // Without a length, the body ends with the connection.
    check_response(
        b"HTTP/1.0 500 Oh\r\n\r\nbroken",
        expect![[r#"
            500 (changed)

            broken"#]],
    )
    .await;
    check_response(
        b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n",
        expect![[r#"
            200 (changed)
            transfer-encoding: chunked

            abcde"#]],
    )
    .await;
    // The request offered no encoding, so the sink does not decompress the body.
    check_response(
        b"HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\ncontent-length: 3\r\n\r\n\x1f\x8b\x08",
        expect![[r#"
            200 (changed)
            content-encoding: gzip
            content-length: 3

            �"#]],
    )
    .await;
    check_response(
        b"HTTP/1.1 103 Early Hints\r\nlink: </a>\r\n\r\nHTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n",
        expect![[r#"
            200 (changed)
            content-length: 0

        "#]],
    )
    .await;
}

#[tokio::test]
async fn a_redirect_is_returned_and_not_followed() {
    let other = Server::ok().await;
    for status in ["301 Moved", "302 Found", "303 See", "307 Same", "308 Same"] {
        let server = Server::responding_with(format!(
            "HTTP/1.1 {status}\r\nlocation: {}\r\ncontent-length: 0\r\n\r\n",
            other.url("/elsewhere")
        ))
        .await;
        // The sink does not follow the redirect, even if the other host is allowed.
        let sink = sink(&[&server.host, &other.host]);
        let result = send(&sink, get(server.url("/"))).await.unwrap();
        let response = result.http_response.unwrap();
        assert_eq!(response.status.to_string(), status[..3]);
        let location = ("location".to_owned(), other.url("/elsewhere"));
        assert!(response.headers.contains(&location));
        assert_eq!(server.requests().len(), 1);
    }
    assert_eq!(other.requests(), Vec::<String>::new());
}

#[tokio::test]
async fn an_unreachable_server_is_an_outage() {
    let fault = send(
        &local_sink(),
        get(format!("http://{}/", unused_address().await)),
    )
    .await
    .unwrap_err();
    assert_eq!(fault.kind, FaultKind::HttpUnavailable);
    assert_eq!(fault.kind.reaction(), Reaction::Park);
    assert!(fault.message.contains("tcp connect error: "), "{fault}");

    let name = "unknown.invalid";
    let fault = send(&local_sink(), get(format!("http://{name}/")))
        .await
        .unwrap_err();
    assert_eq!(fault.kind, FaultKind::HttpUnavailable);
    let start = format!("{name}: the name cannot be resolved: ");
    assert!(fault.message.starts_with(&start), "{fault}");
}

/// Messages end up in conditions, Events and logs.
#[tokio::test]
async fn faults_do_not_reveal_the_content_of_requests_or_responses() {
    const SECRET: &str = "s3cret";
    let request = |url: &str| {
        with_headers(
            post(format!("{url}/s3cret?key=s3cret#s3cret"), SECRET),
            &[("Authorization", "Bearer s3cret")],
        )
    };
    let mut faults = Vec::new();
    let permissive = local_sink();
    for behavior in [
        ServerBehavior::Respond(b"s3cret\r\n\r\n".to_vec()),
        ServerBehavior::Respond(
            b"HTTP/1.1 200 s3cret\r\nx: s3cret\r\ncontent-length: 9\r\n\r\ns3cret".to_vec(),
        ),
        ServerBehavior::Respond(b"HTTP/1.1 200 OK\r\ns3cret: \0\r\n\r\n".to_vec()),
        ServerBehavior::StreamForever(
            b"HTTP/1.1 200 OK\r\n\r\n".to_vec(),
            SECRET.repeat(1_000).into(),
        ),
        ServerBehavior::Hang,
    ] {
        let server = Server::new(behavior).await;
        let scope = Scope {
            timeout: Some(Duration::from_secs(1)),
            ..scope()
        };
        faults.push(send_as(&permissive, request(&server.url("")), &scope).await);
    }
    let refused = format!("http://{}", unused_address().await);
    for url in [
        refused.as_str(),
        "http://unknown.invalid",
        "http://127.1:0",
        "http://u:s3cret@127.0.0.1:0",
        "ftp://127.0.0.1:0",
        "//s3cret",
    ] {
        faults.push(send(&permissive, request(url)).await);
    }
    faults.push(send(&sink(&[]), request(&refused)).await);
    for header in [
        ("Host", "s3cret"),
        ("Content-Length", "s3cret"),
        ("X-A", "s3cret\0"),
    ] {
        faults.push(send(&permissive, with_headers(post(&refused, SECRET), &[header])).await);
    }
    let long = format!("{refused}/{}", SECRET.repeat(20_000));
    faults.push(send(&permissive, get(long)).await);
    for found in faults {
        let fault = found.unwrap_err();
        assert!(!fault.message.contains(SECRET), "{fault}");
    }
}

#[tokio::test]
async fn a_malformed_or_truncated_response_is_an_outage() {
    check_response(b"", expect!["HttpUnavailable: HOST: error sending request: client error (SendRequest): connection closed before message completed"]).await;
    check_response(b"this is not HTTP\r\n\r\n", expect!["HttpUnavailable: HOST: error sending request: client error (SendRequest): invalid HTTP version parsed"]).await;
    check_response(
        b"HTTP/1.1 200 OK\r\ncontent-length: 10\r\n\r\nhalf",
        expect!["HttpUnavailable: HOST: error decoding response body: error reading a body from connection: end of file before message length reached"],
    )
    .await;
    check_response(
        b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nff\r\nhalf",
        expect!["HttpUnavailable: HOST: error decoding response body: error reading a body from connection: end of file before message length reached"],
    )
    .await;
    let many = "x: 1\r\n".repeat(1_000);
    check_response(
        format!("HTTP/1.1 200 OK\r\n{many}\r\n").as_bytes(),
        expect!["HttpUnavailable: HOST: error sending request: client error (SendRequest): message head is too large"],
    )
    .await;
}

#[tokio::test]
async fn an_untrusted_certificate_is_an_outage() {
    let api = ApiServer::open(Store::memory(), ApiServerOptions::new(Timestamp::now))
        .await
        .unwrap();
    let options = ServeOptions {
        addr: "127.0.0.1:0".parse().unwrap(),
        token: None,
    };
    let (endpoint, serving) = api.serve(options, std::future::pending()).await.unwrap();
    tokio::spawn(serving);
    let request = get(format!("{}/version?key=s3cret", endpoint.url));
    let fault = send(&local_sink(), request).await.unwrap_err();
    assert_eq!(fault.kind, FaultKind::HttpUnavailable, "{fault}");
    assert!(fault.message.contains("certificate"), "{fault}");
    assert!(!fault.message.contains("s3cret"), "{fault}");
}

#[tokio::test]
async fn a_server_that_is_too_slow_is_an_outage() {
    let scope = Scope {
        timeout: Some(SHORT_TIMEOUT),
        ..scope()
    };
    let head = b"HTTP/1.1 200 OK\r\ncontent-length: 1000000\r\n\r\n".to_vec();
    for behavior in [
        ServerBehavior::Hang,
        ServerBehavior::Trickle(b"HTTP/1.1 200 OK\r\nx-long: ".to_vec()),
        ServerBehavior::Trickle(head),
    ] {
        let server = Server::new(behavior).await;
        let request = post(server.url("/a?key=s3cret"), "s3cret");
        let fault = send_as(&server.sink(), request, &scope).await.unwrap_err();
        let actual = fault.to_string().replace(&server.host, "HOST");
        assert_eq!(
            actual,
            "HttpUnavailable: POST http://HOST: no response within 200ms"
        );
    }
}

#[tokio::test]
async fn an_oversized_body_is_refused() {
    let with_length = |length: usize| {
        let mut response =
            format!("HTTP/1.1 200 OK\r\ncontent-length: {length}\r\n\r\n").into_bytes();
        response.resize(response.len() + length, b'x');
        ServerBehavior::Respond(response)
    };
    let endless = ServerBehavior::StreamForever(
        b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n".to_vec(),
        format!("1000\r\n{}\r\n", "x".repeat(0x1000)).into_bytes(),
    );
    let mut table = String::new();
    for behavior in [with_length(MAX_BODY), with_length(MAX_BODY + 1), endless] {
        let server = Server::new(behavior).await;
        let response = send(&server.sink(), get(server.url("/?key=s3cret"))).await;
        table += &match response {
            Ok(response) => format!("{} bytes\n", response.http_response.unwrap().body.len()),
            Err(fault) => format!("{}\n", fault.to_string().replace(&server.host, "HOST")),
        };
    }
    expect![[r#"
        4194304 bytes
        ResourceGeneric: the response of HOST has more than 4194304 bytes
        ResourceGeneric: the response of HOST has more than 4194304 bytes
    "#]]
    .assert_eq(&table);
}
