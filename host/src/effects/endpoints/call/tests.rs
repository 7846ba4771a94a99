//! Logins in virtual time, against scripted servers. No request leaves the process.

use std::convert::Infallible;

use async_trait::async_trait;
use configurator_background::work::Background;
use configurator_core::authorization::{Caller, authorize};
use configurator_core::capability::Capabilities;
use configurator_core::ceiling::Ceiling;
use configurator_core::endpoint::Endpoint;
use configurator_core::result::HttpResponse;
use configurator_sinks::Sink;
use kube::client::Body;
use parking_lot::Mutex;
use serde_json::{Value, json};

use super::*;
use crate::declaration::login_of;

/// The facts that the API server reports, and the requests that the HTTP servers have received.
struct Servers {
    facts: Mutex<Value>,
    requests: Mutex<Vec<String>>,
}

#[async_trait]
impl Sink for Servers {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        self.requests
            .lock()
            .push(operation.endpoint().unwrap().url.clone());
        let body = br#"{"access_token": "hunter22", "expires_in": 3600}"#.to_vec();
        Ok(SinkResponse {
            http_response: Some(HttpResponse {
                status: 200,
                headers: Vec::new(),
                body,
            }),
            ..SinkResponse::default()
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

impl Servers {
    async fn api(
        self: Arc<Self>,
        request: http::Request<Body>,
    ) -> Result<http::Response<Body>, Infallible> {
        let (head, body) = request.into_parts();
        let sent: Value =
            serde_json::from_slice(&body.collect_bytes().await.unwrap()).unwrap_or_default();
        let facts = self.facts.lock();
        let mut response = match head.uri.path().rsplit('/').next().unwrap() {
            "selfsubjectreviews" => json!({"status": {"userInfo": {"username": facts["host"]}}}),
            "selfsubjectaccessreviews" => json!({"spec": {}, "status": {"allowed": facts["role"]}}),
            "token" => {
                let fact = if sent["spec"]["audiences"].is_null() {
                    "accepted"
                } else {
                    "issued"
                };
                json!({"spec": {"audiences": facts[fact]}, "status": {"token": "hunter22"}})
            }
            _ => json!({"data": {"client_id": "YQ==", "client_secret": facts["secret"]}}),
        };
        response["metadata"] =
            json!({"annotations": {"configurator.dev/allowed-urls": facts["consent"]}});
        Ok(http::Response::new(
            response.to_string().into_bytes().into(),
        ))
    }
}

/// Sends a request, changes a fact, and sends another after `seconds`. Returns what the second one sends, and its error.
async fn after_change(login: &Login, (fact, value): (&str, Value), seconds: u64) -> String {
    let facts = json!({"host": "admin", "role": true, "accepted": ["cluster"], "issued": ["shop"], "secret": "YQ==", "consent": "https://api, https://id"});
    let servers = Arc::new(Servers {
        facts: Mutex::new(facts),
        requests: Mutex::default(),
    });
    let api = servers.clone();
    let client = kube::Client::new(
        tower::service_fn(move |request| api.clone().api(request)),
        "a",
    );
    let sink = crate::effects::endpoints::with_credentials(
        servers.clone(),
        client,
        None,
        Background::inline(),
        Duration::ZERO,
    )
    .unwrap();
    let mut endpoint = Endpoint {
        name: "a".into(),
        url: "https://api".into(),
        login: Some(login.clone()),
        ..Endpoint::default()
    };
    endpoint.choice.get_or_insert_default().secret = true;
    let rules = Capabilities {
        endpoints: vec![Arc::new(endpoint)],
        ..Capabilities::everything()
    };
    let request = Operation::Http(HttpRequest {
        method: "GET".into(),
        url: "endpoint://a".into(),
        headers: Vec::new(),
        body: None,
    });
    let request = authorize(&request, Caller::default(), &rules, &Ceiling::unlimited()).unwrap();
    sink.execute(&request, &Scope::default()).await.unwrap();
    servers.requests.lock().clear();
    servers.facts.lock()[fact] = value;
    tokio::time::sleep(Duration::from_secs(seconds)).await;
    let error = sink.execute(&request, &Scope::default()).await.err();
    format!(
        "{:?} {}",
        servers.requests.lock(),
        error.map_or("ok".into(), |fault| fault.message)
    )
}

#[tokio::test(start_paused = true)]
async fn a_token_ends_with_its_secret_or_its_consent() {
    let login = login_of("oauth2: {tokenUrl: 'https://id', secret: {name: s}}")
        .unwrap()
        .unwrap();
    for (change, expected) in [
        (("secret", json!("YQ==")), r#"["https://api"] ok"#),
        (
            ("secret", json!("Yg==")),
            r#"["https://id", "https://api"] ok"#,
        ),
        (("secret", json!("")), "[] the endpoint a: the key"),
        (
            ("consent", json!("https://api")),
            "[] the endpoint a: the Secret",
        ),
    ] {
        let found = after_change(&login, change, 30).await;
        assert!(found.starts_with(expected), "{found}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_token_of_an_account_fails_closed() {
    let login = "serviceAccountToken: {serviceAccount: {name: b}, audience: shop}";
    let login = login_of(login).unwrap().unwrap();
    for (change, seconds, reason) in [
        (("role", json!(false)), 30, "no role"),
        (
            ("host", json!("system:serviceaccount:shop:b")),
            600,
            "the host's own identity",
        ),
        (("host", Value::Null), 600, "names no user"),
        (
            ("accepted", json!(["cluster", "shop"])),
            600,
            "accepts tokens",
        ),
        (("accepted", json!([])), 600, "does not report"),
        (("issued", json!(["shop", "cluster"])), 600, "exactly"),
    ] {
        let found = after_change(&login, change, seconds).await;
        assert!(found.starts_with("[]") && found.contains(reason), "{found}");
    }
}
