//! Connections through proxies.

use serde_json::json;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use super::fixture::{Fixture, post};

const LOGIN: &str = "proxy-authorization: Basic bWU6cEBzcw==\r\n";

/// Starts a request through a proxy. Returns the proxy's side of the connection, and the request's outcome.
async fn request(fixture: &Fixture, scheme: &str, server: &str) -> (TcpStream, JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let proxy = format!("{scheme}://me:p%40ss@{}", listener.local_addr().unwrap());
    fixture.kubeconfig(
        json!({"token": "one"}),
        json!({"server": server, "proxy-url": proxy}),
    );
    let client = fixture.connect();
    let mut outcome = tokio::spawn(async move { post(&client, "200").await });
    let accepted = tokio::select! {
        accepted = listener.accept() => accepted,
        outcome = &mut outcome => panic!("the client did not use the proxy: {outcome:?}"),
    };
    (accepted.unwrap().0, outcome)
}

/// Responds to a request, and returns its head.
async fn respond(socket: &mut (impl AsyncRead + AsyncWrite + Unpin), status: &str) -> String {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        head.push(socket.read_u8().await.unwrap().into());
    }
    socket
        .write_all(format!("HTTP/1.1 {status}\r\n\r\n").as_bytes())
        .await
        .unwrap();
    assert!(head.contains(LOGIN), "{head}");
    head
}

async fn relay(
    fixture: &Fixture,
    mut socket: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) {
    let mut server = TcpStream::connect(fixture.address).await.unwrap();
    tokio::spawn(async move { tokio::io::copy_bidirectional(&mut socket, &mut server).await });
}

#[tokio::test]
async fn an_http_proxy_opens_a_tunnel() {
    let fixture = Fixture::start().await;
    let (mut socket, outcome) = request(&fixture, "http", &fixture.url()).await;
    let head = respond(&mut socket, "200 OK").await;
    assert!(
        head.starts_with(&format!("CONNECT {} ", fixture.address)),
        "{head}"
    );
    relay(&fixture, socket).await;
    assert_eq!(outcome.await.unwrap(), "200");
}

#[tokio::test]
async fn an_https_proxy_opens_a_tunnel() {
    let fixture = Fixture::start().await;
    let (socket, outcome) = request(&fixture, "https", &fixture.url()).await;
    let tls = fixture.state().tls.clone().unwrap();
    let mut socket = tls.accept(socket).await.unwrap();
    respond(&mut socket, "200 OK").await;
    relay(&fixture, socket).await;
    assert_eq!(outcome.await.unwrap(), "200");
}

#[tokio::test]
async fn an_http_proxy_forwards_requests_without_tls() {
    let fixture = Fixture::start().await;
    let server = format!("http://{}", fixture.address);
    let (mut socket, outcome) = request(&fixture, "http", &server).await;
    let head = respond(&mut socket, "204 No Content").await;
    assert!(head.starts_with(&format!("POST {server}/200 ")), "{head}");
    assert_eq!(outcome.await.unwrap(), "204");
}

#[tokio::test]
async fn a_socks5_proxy_receives_the_login() {
    let fixture = Fixture::start().await;
    let (mut socket, outcome) = request(&fixture, "socks5", &fixture.url()).await;
    let [high, low] = fixture.address.port().to_be_bytes();
    for (expected, reply) in [
        (vec![5, 1, 2], vec![5, 2]),
        (b"\x01\x02me\x04p@ss".to_vec(), vec![1, 0]),
        (
            vec![5, 1, 0, 1, 127, 0, 0, 1, high, low],
            vec![5, 0, 0, 1, 0, 0, 0, 0, 0, 0],
        ),
    ] {
        let mut received = vec![0; expected.len()];
        socket.read_exact(&mut received).await.unwrap();
        assert_eq!(received, expected);
        socket.write_all(&reply).await.unwrap();
    }
    relay(&fixture, socket).await;
    assert_eq!(outcome.await.unwrap(), "200");
}

#[tokio::test]
async fn a_refusal_names_the_proxy_without_its_login() {
    let fixture = Fixture::start().await;
    let (mut socket, outcome) = request(&fixture, "http", &fixture.url()).await;
    respond(&mut socket, "407 Refused").await;
    let error = outcome.await.unwrap();
    assert!(
        error.contains("through the proxy 127.0.0.1:") && !error.contains('@'),
        "{error}"
    );
}
