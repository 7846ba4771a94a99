//! Named HTTP endpoints, against a TLS server that echoes each request.

mod from_object;

use std::convert::Infallible;
use std::sync::Arc;

use anyhow::Result;
use configurator_core::capability::Capabilities;
use configurator_core::request::ObjectRef;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_sinks::http::HttpOptions;
use configurator_tests::world::{StoreLocation, World};
use hyper_util::rt::TokioIo;
use rustls::pki_types::PrivateKeyDer;
use rustls::server::WebPkiClientVerifier;
use serde_json::{Value, json};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;

use crate::controller::fixture::{object, scripted, until_reason};

type Pair = rcgen::CertifiedKey<rcgen::KeyPair>;

struct Server {
    address: String,
    ca: String,
    users: [Pair; 2],
    tls: TlsAcceptor,
    /// The path, the login and the index of the client certificate of each request.
    requests: watch::Sender<Vec<String>>,
}

impl Server {
    async fn start() -> Result<Arc<Self>> {
        configurator_network::ensure_crypto_provider();
        let pair = || rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]);
        let (own, users) = (pair()?, [pair()?, pair()?]);
        let mut roots = rustls::RootCertStore::empty();
        roots.add_parsable_certificates(users.iter().map(|user| user.cert.der().clone()));
        let verifier = WebPkiClientVerifier::builder_with_provider(
            Arc::new(roots),
            configurator_network::ring_provider().into(),
        )
        .allow_unauthenticated();
        let key = PrivateKeyDer::Pkcs8(own.signing_key.serialize_der().into());
        let config = rustls::ServerConfig::builder_with_provider(
            configurator_network::ring_provider().into(),
        )
        .with_safe_default_protocol_versions()?
        .with_client_cert_verifier(verifier.build()?)
        .with_single_cert(vec![own.cert.der().clone()], key)?;
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let server = Arc::new(Self {
            address: listener.local_addr()?.to_string(),
            ca: own.cert.pem(),
            users,
            tls: Arc::new(config).into(),
            requests: watch::Sender::default(),
        });
        let serving = server.clone();
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                tokio::spawn(serving.clone().serve(socket));
            }
        });
        Ok(server)
    }

    /// Responds with the status that ends the path. The path `/log/…` returns all requests so far.
    async fn serve(self: Arc<Self>, socket: TcpStream) -> Result<()> {
        let stream = self.tls.accept(socket).await?;
        let presented = stream.get_ref().1.peer_certificates().unwrap_or_default();
        let user = self
            .users
            .iter()
            .position(|user| presented.contains(user.cert.der()));
        let service =
            hyper::service::service_fn(move |request: http::Request<hyper::body::Incoming>| {
                let login = request
                    .headers()
                    .get("authorization")
                    .or(request.headers().get("x-key"));
                let path = request.uri().path();
                let line = format!(
                    "{path} {} {user:?}",
                    login.map_or("-", |login| login.to_str().unwrap())
                );
                self.requests.send_modify(|all| all.push(line.clone()));
                let body = match path.contains("/log/") {
                    true => self.requests.borrow().join(", "),
                    false => line,
                };
                let response = http::Response::builder()
                    .status(path.rsplit('/').next().unwrap())
                    .header("location", "/moved/200")
                    .body(body);
                std::future::ready(Ok::<_, Infallible>(response.unwrap()))
            });
        Ok(hyper::server::conn::http1::Builder::new()
            .serve_connection(TokioIo::new(stream), service)
            .await?)
    }

    /// Starts a host that may reach the server.
    async fn world(&self) -> Result<World> {
        let options = HttpOptions {
            internal_hosts: vec![format!("{}=127.0.0.1", self.address).parse()?],
            ..HttpOptions::default()
        };
        World::start_at(&StoreLocation::default(), |builder| builder.http(options)).await
    }

    fn secret(&self, user: usize) -> Value {
        let mut data = json!({
            "token": format!("hunter22-{user}\n"), "username": "ada", "password": "hunter22", "ca.crt": self.ca,
            "tls.crt": self.users[user].cert.pem(), "tls.key": self.users[user].signing_key.serialize_pem(),
        });
        // The first user's editor writes a byte order mark.
        for value in data
            .as_object_mut()
            .unwrap()
            .values_mut()
            .filter(|_| user == 0)
        {
            *value = json!(format!("\u{feff}{}", value.as_str().unwrap()));
        }
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "default", "name": "login"}, "stringData": data})
    }

    /// Returns a Configurator that requests these targets in order, and stores the results that its handler receives.
    fn caller(&self, targets: &[&str], on_error: &str) -> Value {
        let requests = targets.iter().map(|target| json!({"name": target, "onError": on_error, "http": {"method": "GET", "url": format!("endpoint://{target}")}}));
        let mut caller = scripted(
            "caller",
            json!({"serial": true, "requests": Vec::from_iter(requests)}),
        );
        let (url, secret) = (
            format!("https://{}/v1", self.address),
            json!({"namespace": "default", "name": "login"}),
        );
        let from = json!({"secret": secret});
        let spec = &mut caller["spec"];
        spec["endpoints"] = json!([
            {"name": "key", "url": url, "ca": from, "header": {"name": "X-Key", "secret": secret}},
            {"name": "basic", "url": url, "ca": from, "basicAuth": from},
            {"name": "mutual", "url": url, "ca": from, "clientCertificate": from, "header": {"prefix": "Bearer ", "secret": secret}},
            {"name": "open", "url": url, "ca": {"pem": self.ca}},
            {"name": "wrong-ca", "url": url, "ca": {"pem": self.users[0].cert.pem()}, "header": from},
            {"name": "no-ca", "url": url, "header": from},
        ]);
        spec["capabilities"]["http"] = json!([{"hosts": [self.address], "methods": ["GET"]}]);
        spec["chain"] = json!({"phases": [{"name": "root"}, {"name": "store", "handler": "root"}]});
        spec["parameters"]["store"] = json!({"requests": [{"name": "put", "put": {"key": "results", "value": "{storableResults}"}}]});
        caller
    }
}

/// Returns the body or the kind of error of each result, sorted.
async fn results(world: &World) -> Result<Vec<String>> {
    world
        .until("the results", || async {
            Ok(!world.keys().await?.is_empty())
        })
        .await?;
    let results: Vec<Value> =
        serde_json::from_str(&world.keys().await?[0].1.replace("[hidden]", "[redacted]"))?;
    let mut lines: Vec<String> = results
        .iter()
        .map(|result| {
            result["body"]
                .as_str()
                .or(result["error"].as_str())
                .unwrap()
                .to_owned()
        })
        .collect();
    lines.sort();
    Ok(lines)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_credential_reaches_only_its_endpoint_and_no_redirect_or_handler() -> Result<()> {
    let server = Server::start().await?;
    let world = server.world().await?;
    let caller = server.caller(
        &[
            "key/200",
            "basic/201",
            "mutual/307",
            "open/404",
            "wrong-ca/200",
            "no-ca/200",
        ],
        "catch",
    );
    for object in [server.secret(0), object("web"), caller] {
        world.apply(&object).await?;
    }
    assert_eq!(
        results(&world).await?,
        [
            "/v1/200 [redacted] None",
            "/v1/201 [redacted] None",
            "/v1/307 [redacted] Some(0)",
            "/v1/404 - None",
            "HttpUnavailable",
            "HttpUnavailable"
        ]
    );
    assert_eq!(
        *server.requests.borrow(),
        [
            "/v1/200 hunter22-0 None",
            "/v1/201 Basic YWRhOmh1bnRlcjIy None",
            "/v1/307 Bearer hunter22-0 Some(0)",
            "/v1/404 - None"
        ]
    );
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_run_waits_for_a_missing_secret_and_a_changed_one_is_reloaded() -> Result<()> {
    let server = Server::start().await?;
    let world = server.world().await?;
    let mut caller = server.caller(&["mutual/401"], "fail");
    caller["spec"]["parameters"]["store"]["againAfterMs"] = json!(200);
    world.apply(&object("web")).await?;
    world.apply(&caller).await?;
    let configurators = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    world
        .until("the status names the Secret", || async {
            Ok(configurators
                .get("caller")
                .await?
                .data
                .to_string()
                .contains("the Secret default/login does not exist"))
        })
        .await?;
    assert!(server.requests.borrow().is_empty());
    for user in [0, 1] {
        world.apply(&server.secret(user)).await?;
        let expected = format!("/v1/401 Bearer hunter22-{user} Some({user})");
        world
            .until(&expected, || async {
                Ok(server.requests.borrow().contains(&expected))
            })
            .await?;
    }
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rotated_credential_is_redacted_in_every_response_of_its_server() -> Result<()> {
    let server = Server::start().await?;
    let world = server.world().await?;
    let mut caller = server.caller(&["key/log/401", "open/log/200"], "fail");
    caller["spec"]["parameters"]["store"]["againAfterMs"] = json!(200);
    for object in [server.secret(0), object("web"), caller] {
        world.apply(&object).await?;
    }
    results(&world).await?;
    world.apply(&server.secret(1)).await?;
    world
        .until("the results of the new token", || async {
            let first = server
                .requests
                .borrow()
                .iter()
                .position(|line| line.contains("hunter22-1"));
            let logs = results(&world).await?;
            Ok(first.is_some_and(|first| logs.iter().all(|log| log.split(", ").count() > first)))
        })
        .await?;
    for log in results(&world).await? {
        assert!(
            log.starts_with("/v1/log/401 [redacted]") && !log.contains("hunter22"),
            "{log}"
        );
    }
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_address_guard_applies_to_an_endpoint() -> Result<()> {
    let (server, world) = (Server::start().await?, World::start().await?);
    for object in [
        server.secret(0),
        object("web"),
        server.caller(&["key/200"], "catch"),
    ] {
        world.apply(&object).await?;
    }
    assert_eq!(results(&world).await?, ["ResourcePermission"]);
    assert!(server.requests.borrow().is_empty());
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_policy_must_allow_the_secret_of_an_endpoint() -> Result<()> {
    let mut policy = Capabilities::everything();
    for rule in &mut policy.kubernetes {
        rule.resources = vec!["configmaps".to_owned()];
    }
    let world =
        World::start_at(&StoreLocation::default(), |builder| builder.policy(policy)).await?;
    world
        .apply(&Server::start().await?.caller(&[], "fail"))
        .await?;
    let message = until_reason(&world, "caller", "Ready", "PolicyDenied").await?;
    assert!(
        message.starts_with("spec.endpoints[0]: ") && message.contains("names: [login]"),
        "{message}"
    );
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_preview_checks_the_request_without_a_secret_and_sends_nothing() -> Result<()> {
    let server = Server::start().await?;
    let world = server.world().await?;
    world.apply(&object("web")).await?;
    world.settled(&[]).await?;
    for (target, expected) in [
        ("open/200", "GET endpoint://open"),
        ("key/../200", "could leave the base URL"),
    ] {
        let key = ObjectRef {
            namespace: String::new(),
            name: "caller".into(),
        };
        let request = PreviewRequest {
            declaration: Some(server.caller(&[target], "fail")),
            ..PreviewRequest::new(key, Subject::All)
        };
        let preview = format!("{:?}", world.previewer.plan(request).await?);
        assert!(preview.contains(expected), "{preview}");
    }
    assert!(server.requests.borrow().is_empty());
    world.stop().await
}
