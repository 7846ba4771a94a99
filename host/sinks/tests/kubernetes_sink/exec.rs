//! Commands, sent through the host's transport to a WebSocket server on loopback.

use std::time::Duration;

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{
    ExecRequest, KubernetesRequest, KubernetesVerb, ObjectRef, Operation,
};
use configurator_core::service_account::ServiceAccount;
use configurator_sinks::Scope;
use configurator_sinks::kubernetes::KubernetesSink;
use configurator_sinks::response_budget::ResponseBudget;
use configurator_tests::unlimited::execute;
use futures::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::handshake::derive_accept_key;
use tokio_tungstenite::tungstenite::protocol::Role;

const SUCCESS: &[u8] = br#"{"status":"Success"}"#;

type Socket = WebSocketStream<BufReader<TcpStream>>;

/// A command in progress, for which the test plays the server.
struct Server {
    listener: TcpListener,
    outcome: JoinHandle<Result<Value, Fault>>,
}

struct Incoming {
    head: String,
    socket: BufReader<TcpStream>,
}

fn psql(namespace: &str) -> ExecRequest {
    ExecRequest {
        pod: ObjectRef {
            namespace: namespace.into(),
            name: "db".into(),
        },
        command: ["psql", "hidden", "", "a b&c=+%é\n"]
            .map(str::to_owned)
            .into(),
        ..ExecRequest::default()
    }
}

impl Server {
    async fn of(operation: Operation, mut scope: Scope) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let cluster =
            configurator_cluster::connect(&kube::Config::new(url.parse().unwrap())).unwrap();
        let sink = KubernetesSink::new(&configurator_cluster::reserved_secrets::hide(
            cluster.client.into(),
        ));
        scope.service_account = Some(ServiceAccount {
            namespace: "shop".into(),
            name: "team".into(),
        });
        let outcome = tokio::spawn(async move {
            Ok(execute(&sink, &operation, &scope).await?.query_objects[0].to_value())
        });
        Self { listener, outcome }
    }

    async fn start(request: ExecRequest, scope: Scope) -> Self {
        let server = Self::of(Operation::Exec(request), scope).await;
        server.accept().await.identify().await;
        server
    }

    async fn accept(&self) -> Incoming {
        let mut socket = BufReader::new(self.listener.accept().await.unwrap().0);
        let mut head = String::new();
        while socket.read_line(&mut head).await.unwrap() > 2 {}
        let mut incoming = Incoming { head, socket };
        let mut body = vec![0; incoming.header("content-length: ").parse().unwrap_or(0)];
        incoming.socket.read_exact(&mut body).await.unwrap();
        incoming
    }

    async fn fails(self, kind: FaultKind, part: &str) {
        let fault = self.outcome.await.unwrap().unwrap_err();
        assert!(
            fault.kind == kind && fault.message.contains(part) && !fault.message.contains("hidden"),
            "expected {kind} with {part:?}: {fault}"
        );
    }
}

impl Incoming {
    fn header(&self, prefix: &str) -> &str {
        self.head
            .lines()
            .find_map(|line| line.strip_prefix(prefix))
            .unwrap_or_default()
    }

    async fn identify(self) {
        assert_eq!(self.header("impersonate-user: "), "");
        self.respond(
            201,
            r#"{"status":{"userInfo":{"username":"system:serviceaccount:hosts:host"}}}"#,
        )
        .await;
    }

    async fn respond(mut self, code: u16, body: &str) {
        let response = format!(
            "HTTP/1.1 {code} X\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        self.socket.write_all(response.as_bytes()).await.unwrap();
    }

    async fn upgrade(mut self, version: u8) -> Socket {
        let protocol = format!("v{version}.channel.k8s.io");
        assert_eq!(self.header("sec-websocket-protocol: "), protocol);
        assert_eq!(
            self.header("impersonate-user: "),
            "system:serviceaccount:shop:team"
        );
        let key = derive_accept_key(self.header("sec-websocket-key: ").as_bytes());
        let response = format!(
            "HTTP/1.1 101 X\r\nconnection: upgrade\r\nupgrade: websocket\r\nsec-websocket-accept: {key}\r\nsec-websocket-protocol: {protocol}\r\n\r\n"
        );
        self.socket.write_all(response.as_bytes()).await.unwrap();
        Socket::from_raw_socket(self.socket, Role::Server, None).await
    }
}

async fn send(socket: &mut Socket, channel: u8, data: &[u8]) {
    socket
        .send([&[channel], data].concat().into())
        .await
        .unwrap();
}

#[tokio::test]
async fn a_large_input_is_written_and_closed_while_the_output_is_drained() {
    const SIZE: usize = 12 << 20;
    let request = ExecRequest {
        stdin: Some(vec![b'x'; SIZE]),
        limit_bytes: Some(3),
        ..psql("shop")
    };
    let server = Server::start(request, Scope::default()).await;
    let incoming = server.accept().await;
    let query =
        "?command=psql&command=hidden&command=&command=a+b%26c%3D%2B%25%C3%A9%0A&stdin=true&";
    assert!(incoming.head.contains(query), "{}", incoming.head);
    let mut socket = incoming.upgrade(5).await;
    send(&mut socket, 1, &vec![b'y'; SIZE]).await;
    let mut received = 0;
    loop {
        match &*socket.next().await.unwrap().unwrap().into_data() {
            [255, 0] => break,
            message => received += message.strip_prefix(&[0]).unwrap().len(),
        }
    }
    assert_eq!(received, SIZE);
    send(&mut socket, 2, b"end").await;
    for part in SUCCESS.chunks(7) {
        send(&mut socket, 3, part).await;
    }
    let probe = server.accept().await;
    assert!(!probe.head.contains("command="), "{}", probe.head);
    probe.respond(403, "").await;
    assert_eq!(
        server.outcome.await.unwrap(),
        Ok(json!({"exitCode": 0, "stdout": "yyy", "stderr": "end", "truncated": true}))
    );
}

#[tokio::test]
async fn a_stream_without_an_exit_code_is_unknown_unless_the_command_did_not_start() {
    use FaultKind::{OutcomeUnknown, ResourceGeneric, ResourceMutation};
    let unreachable = r#"{"message":"Post \"https://node/exec?command=psql&command=hidden\": dial tcp: refused"}"#;
    for (stdout, status, kind, part) in [
        ("done", "", OutcomeUnknown, "without an exit code"),
        ("", "{}", OutcomeUnknown, "no exit code"),
        (
            "",
            r#"{"message":"lost [psql hidden]"}"#,
            OutcomeUnknown,
            "lost [psql…",
        ),
        ("", unreachable, ResourceMutation, "refused"),
        ("done", unreachable, OutcomeUnknown, "refused"),
        (
            "",
            r#"{"message":"exec: \"psql\": executable file not found"}"#,
            ResourceGeneric,
            "not found",
        ),
        (
            "",
            r#"{"details":{"causes":[{"reason":"ExitCode","message":"3"}]}}"#,
            ResourceMutation,
            "exit code 3",
        ),
    ] {
        let server = Server::start(psql("shop"), Scope::default()).await;
        let mut socket = server.accept().await.upgrade(4).await;
        send(&mut socket, 1, stdout.as_bytes()).await;
        send(&mut socket, 3, status.as_bytes()).await;
        drop(socket);
        server.fails(kind, part).await;
    }
}

#[tokio::test]
async fn a_refused_handshake_parks_only_for_the_api_server_itself() {
    for (code, body, kind) in [
        (429, "{}", FaultKind::ApiServerUnavailable),
        (
            503,
            r#"{"message":"error dialing backend"}"#,
            FaultKind::ResourceMutation,
        ),
        (
            500,
            r#"{"message":"rpc error: no container"}"#,
            FaultKind::ResourceMutation,
        ),
        (401, "Unauthorized", FaultKind::ResourceMutation),
        (403, "{}", FaultKind::ResourcePermission),
        (403, "", FaultKind::UnsupportedResourceOperation),
        (200, "", FaultKind::UnsupportedResourceOperation),
        (404, "{}", FaultKind::ResourceNotFound),
        (503, "reset", FaultKind::OutcomeUnknown),
        (504, "", FaultKind::OutcomeUnknown),
    ] {
        let server = Server::start(psql("shop"), Scope::default()).await;
        server.accept().await.respond(code, body).await;
        server.fails(kind, "exec psql in shop/db").await;
    }
}

#[tokio::test]
async fn a_command_without_a_container_runs_in_the_default_container() {
    let server = Server::start(psql("shop"), Scope::default()).await;
    let refusal = r#"{"message":"a container name must be specified for pod db, choose one of: [proxy main]"}"#;
    server.accept().await.respond(400, refusal).await;
    let pod = r#"{"metadata":{"annotations":{"kubectl.kubernetes.io/default-container":"main"}}}"#;
    server.accept().await.respond(200, pod).await;
    let incoming = server.accept().await;
    assert!(
        incoming.head.contains("container=main"),
        "{}",
        incoming.head
    );
    incoming.respond(404, "{}").await;
    server.fails(FaultKind::ResourceNotFound, "exec psql").await;
}

#[tokio::test]
async fn a_lost_handshake_is_unknown_and_a_refused_connection_is_an_outage() {
    let server = Server::start(psql("shop"), Scope::default()).await;
    drop(server.accept().await);
    server
        .fails(FaultKind::OutcomeUnknown, "may have run")
        .await;

    let server = Server::of(Operation::Exec(psql("shop")), Scope::default()).await;
    let review = server.accept().await;
    drop(server.listener);
    review.identify().await;
    assert_eq!(
        server.outcome.await.unwrap().unwrap_err().kind,
        FaultKind::ApiServerUnavailable
    );
}

#[tokio::test]
async fn a_silent_command_ends_at_its_timeout_or_when_others_wait_for_its_memory() {
    for (waiting, part) in [(0, "timeout of 600s"), (32 << 20, "response_memory")] {
        let budget = ResponseBudget::new(0);
        let reservation = budget.run().start_response().await.unwrap();
        reservation.grow_to(32 << 20).await.unwrap();
        let neighbor = budget.run().start_response().await.unwrap();
        let scope = Scope {
            reservation,
            timeout: Some(Duration::from_secs(600)),
            ..Scope::default()
        };
        let server = Server::start(
            ExecRequest {
                stdin: Some(vec![1]),
                ..psql("shop")
            },
            scope,
        )
        .await;
        let mut socket = server.accept().await.upgrade(5).await;
        socket.next().await.unwrap().unwrap();
        tokio::time::pause();
        neighbor.grow_to(waiting).await.unwrap();
        server.fails(FaultKind::OutcomeUnknown, part).await;
        tokio::time::resume();
    }
}

#[tokio::test]
async fn no_command_reaches_a_pod_that_may_have_the_identity_of_the_host() {
    for (code, account, refusal) in [
        (200, Some("host"), Some("no rule can allow")),
        (403, None, Some("cannot check")),
        (200, Some("other"), None),
        (200, None, None),
    ] {
        let server = Server::start(psql("hosts"), Scope::default()).await;
        let pod = json!({"spec": {"serviceAccountName": account}});
        server.accept().await.respond(code, &pod.to_string()).await;
        match refusal {
            Some(part) => server.fails(FaultKind::ResourcePermission, part).await,
            None => assert!(server.accept().await.head.contains("/exec?")),
        }
    }
}

#[tokio::test]
async fn a_kubernetes_request_to_the_subresource_points_to_exec() {
    let request = KubernetesRequest {
        namespace: "shop".into(),
        name: "db".into(),
        subresource: Some("exec".into()),
        ..KubernetesRequest::new(KubernetesVerb::Get, "", "v1", "pods")
    };
    let server = Server::of(Operation::Kubernetes(request), Scope::default()).await;
    server
        .fails(
            FaultKind::UnsupportedResourceOperation,
            "spec.capabilities.exec",
        )
        .await;
}
