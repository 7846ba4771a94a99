//! The logins of a team's endpoints, with the tokens and the roles of a real API server.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use anyhow::Result;
use axum::extract::State;
use axum::response::IntoResponse;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_sinks::http::HttpOptions;
use configurator_tests::configurator;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::World;
use http::{HeaderMap, StatusCode, Uri};
use k8s_openapi::api::authentication::v1::TokenRequest;
use kube::api::{Api, PostParams};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::sync::watch;

use super::scopes::set_scope;
use super::{create_team, grant};

/// The path, the header `Authorization` and the body of each request.
type Requests = Arc<watch::Sender<Vec<[String; 3]>>>;

/// Starts a token server, an STS and an API in one. The API refuses the first credential of each issuer, and echoes the others.
async fn serve() -> Result<(String, Requests)> {
    let (listener, requests) = (TcpListener::bind("127.0.0.1:0").await?, Requests::default());
    let address = listener.local_addr()?.to_string();
    let router = axum::Router::new()
        .fallback(respond)
        .with_state(requests.clone());
    tokio::spawn(async move { axum::serve(listener, router).await });
    Ok((address, requests))
}

async fn respond(
    State(requests): State<Requests>,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> impl IntoResponse {
    let header = |name: &str| {
        headers
            .get(name)
            .map_or("", |value| value.to_str().unwrap())
    };
    let (login, session) = (header("authorization"), header("x-amz-security-token"));
    requests.send_modify(|all| all.push([uri.path().into(), login.into(), body]));
    let count = requests
        .borrow()
        .iter()
        .filter(|[path, ..]| path == uri.path())
        .count();
    let (status, body) = match uri.path() {
        "/token" => (200, json!({"access_token": format!("hunter-{count}"), "expires_in": "3599"}).to_string()),
        "/sts" => (200, format!(
            "<?xml version='1.0'?><AssumeRoleWithWebIdentityResponse xmlns='https://sts.amazonaws.com/doc/2011-06-15/'>
             <AssumeRoleWithWebIdentityResult><Audience>a</Audience><Credentials><AccessKeyId>ASIAHUNTER0123456789</AccessKeyId>
             <SecretAccessKey>hunter-key</SecretAccessKey><SessionToken> hunter&#43;{count} </SessionToken>
             <Expiration>2999-01-01T00:00:00Z</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"
        )),
        "/moved" => (307, String::new()),
        "/granted-later" if login == "Bearer hunter-1" => (403, String::new()),
        _ if login == "Bearer hunter-1" => (401, String::new()),
        _ if session == "hunter+1" => (400, "<Error><Code>ExpiredToken</Code></Error>".into()),
        _ => {
            let bytes = String::from_iter(session.bytes().map(|byte| format!(" {byte:02x}")));
            (200, format!("{login} {session}{bytes}"))
        }
    };
    (
        StatusCode::from_u16(status).unwrap(),
        [("location", "/token")],
        body,
    )
}

/// Returns the subject and the audiences of the JWT that ends a text.
fn claims(text: &str) -> Result<Value> {
    let claims: Value =
        serde_json::from_slice(&URL_SAFE_NO_PAD.decode(text.rsplit('.').nth(1).unwrap())?)?;
    Ok(json!([claims["sub"], claims["aud"]]))
}

struct Team {
    world: World,
    /// The hosts that the team's Configurators declare.
    hosts: Vec<String>,
    count: AtomicU32,
}

impl Team {
    /// Starts a host whose address guard allows only the first of these servers.
    async fn start(plane: &ControlPlane, hosts: &[&str], secret: Value) -> Result<Self> {
        let options = HttpOptions {
            internal_hosts: vec![format!("{}=127.0.0.1", hosts[0]).parse()?],
            ..HttpOptions::default()
        };
        let world = World::start_on(plane.info().servers().await?, |builder| {
            builder.http(options)
        })
        .await?;
        create_team(&world, "team-a", json!({"tenant": "yes"})).await?;
        let rules = json!([
            {"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["login"], "verbs": ["get"]},
            {"apiGroups": [""], "resources": ["serviceaccounts/token"], "resourceNames": ["login"], "verbs": ["create"]},
        ]);
        grant(&world, "team-a", "login", "default", rules).await?;
        let metadata =
            json!({"namespace": "team-a", "name": "login", "labels": {"handled": "yes"}});
        for object in [
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": secret}),
            json!({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}),
            json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}),
            json!({"apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy", "metadata": {"name": "teams"}, "spec": {
                "namespaceSelector": {"matchLabels": {"tenant": "yes"}},
                "capabilities": {
                    "kubernetes": [
                        {"apiGroups": [""], "resources": ["configmaps", "secrets"], "verbs": ["watch", "get"]},
                        {"apiGroups": [""], "resources": ["serviceaccounts"], "subresources": ["token"], "names": ["login", "no-role"], "verbs": ["create"]},
                    ],
                    "configstore": [{"prefixes": [""], "verbs": ["update"]}],
                    "http": [{"hosts": hosts, "methods": ["GET", "POST", "PUT"]}],
                },
            }}),
        ] {
            world.apply(&object).await?;
        }
        Ok(Self {
            world,
            hosts: hosts.iter().map(ToString::to_string).collect(),
            count: AtomicU32::new(0),
        })
    }

    /// Applies a new Configurator that sends these requests in order and stores their results. Returns its name.
    async fn declare(&self, mut endpoint: Value, requests: &[Value]) -> Result<String> {
        let name = format!("caller-{}", self.count.fetch_add(1, Ordering::Relaxed));
        let requests = requests
            .iter()
            .zip(10..)
            .map(|(http, index)| json!({"name": format!("r{index}"), "http": http}));
        let mut caller = configurator::scripted(
            &name,
            json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}}),
            json!({"serial": true, "requests": Vec::from_iter(requests)}),
            json!({"configstore": [{"prefixes": [""], "verbs": ["update"]}], "http": [{"hosts": self.hosts, "methods": ["GET", "POST", "PUT"]}]}),
        );
        set_scope(&mut caller, Some("team-a"));
        endpoint["name"] = json!("api");
        let spec = &mut caller["spec"];
        spec["endpoints"] = json!([endpoint]);
        spec["retry"] = json!({"maxAttempts": 1});
        spec["chain"] = json!({"phases": [{"name": "root"}, {"name": "store", "handler": "root"}]});
        spec["parameters"]["store"] = json!({"requests": [{"name": "put", "put": {"key": format!("{name}-results"), "value": "{storableResults}"}}]});
        self.world.apply(&caller).await?;
        Ok(name)
    }

    /// Returns the bodies that the handler receives.
    async fn bodies(&self, endpoint: Value, requests: &[Value]) -> Result<Vec<String>> {
        let key = self.declare(endpoint, requests).await? + "-results";
        let stored = || async {
            anyhow::Ok(
                self.world
                    .keys()
                    .await?
                    .into_iter()
                    .find(|(found, _)| found.ends_with(&key)),
            )
        };
        self.world
            .until(&key, || async { Ok(stored().await?.is_some()) })
            .await?;
        let results: Vec<Value> =
            serde_json::from_str(&stored().await?.unwrap().1.replace("[hidden]", "[redacted]"))?;
        Ok(results
            .iter()
            .map(|result| {
                result["body"]
                    .as_str()
                    .unwrap_or_default()
                    .trim()
                    .to_owned()
            })
            .collect())
    }
}

fn get(path: &str) -> Value {
    json!({"method": "GET", "url": format!("endpoint://api/{path}")})
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_team_logs_in_only_within_its_grants() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let ((api, requests), (guarded, to_guarded)) = (serve().await?, serve().await?);
    let ((forbidden, to_forbidden), (undeclared, to_undeclared)) = (serve().await?, serve().await?);
    let mut team = Team::start(
        &plane,
        &[&api, &guarded],
        json!({"client_id": "a:b", "client_secret": "c+d\n"}),
    )
    .await?;
    team.hosts.push(forbidden.clone());
    let (url, login) = (format!("http://{api}"), json!({"name": "login"}));
    let oauth2 = |host: &str, path: &str, place: &str| {
        json!({"url": url, "oauth2": {
            "tokenUrl": format!("http://{host}/{path}"), "secret": login, "scopes": ["r", "w"], "parameters": {"p": "&"}, "clientAuthentication": place,
        }})
    };
    let token = |name: &str, audience: &str| json!({"url": url, "serviceAccountToken": {"serviceAccount": {"name": name}, "audience": audience}});
    let role = |host: &str, audience: &str| {
        json!({"url": url, "sigv4": {"region": "r", "service": "s3", "webIdentity": {
            "roleArn": "arn:a", "serviceAccount": login, "audience": audience, "stsUrl": format!("http://{host}/sts"),
        }}})
    };
    let identity = json!(["system:serviceaccount:team-a:login", ["shop"]]);

    for (place, header, form) in [
        ("Header", "Basic YSUzQWI6YyUyQmQ=", ""),
        ("Body", "", "client_id=a%3Ab&client_secret=c%2Bd&"),
    ] {
        let bodies = team
            .bodies(oauth2(&api, "token", place), &[get("a"), get("b")])
            .await?;
        assert_eq!(bodies, ["Bearer [redacted]"; 2]);
        let login = [
            "/token",
            header,
            &format!("{form}grant_type=client_credentials&p=%26&scope=r+w"),
        ];
        let (first, second) = ("Bearer hunter-1", "Bearer hunter-2");
        assert_eq!(
            requests.send_replace(Vec::new()),
            [
                login,
                ["/a", first, ""],
                login,
                ["/a", second, ""],
                ["/b", second, ""]
            ]
        );
    }

    let bodies = team
        .bodies(oauth2(&api, "token", "Header"), &[get("granted-later")])
        .await?;
    assert_eq!(bodies, ["Bearer [redacted]"]);
    assert_eq!(requests.send_replace(Vec::new())[3][1], "Bearer hunter-2");

    assert_eq!(
        team.bodies(token("login", "shop"), &[get("a")]).await?,
        ["Bearer [redacted]"]
    );
    assert_eq!(claims(&requests.send_replace(Vec::new())[0][1])?, identity);

    let echo = team
        .bodies(role(&api, "shop"), &[get("a")])
        .await?
        .remove(0);
    assert!(
        echo.contains("Credential=[redacted]/")
            && echo.ends_with("Signature=[redacted] [redacted] [redacted]"),
        "{echo}"
    );
    let sent = requests.send_replace(Vec::new());
    assert_eq!(
        Vec::from_iter(sent.iter().map(|[path, ..]| path)),
        ["/sts", "/a", "/sts", "/a"]
    );
    assert_eq!(claims(&sent[0][2])?, identity);

    let accounts = Api::namespaced(team.world.client.clone(), "team-a");
    let default = accounts
        .create_token_request("login", &PostParams::default(), &TokenRequest::default())
        .await?;
    let cluster = default.spec.unwrap().audiences.unwrap().remove(0);
    let mut copy = get("a");
    copy["headers"] = json!({"X-Amz-Copy-Source": "other/key"});
    let mut refusals = Vec::new();
    for (endpoint, request, reason) in [
        (
            token("login", &cluster),
            get("a"),
            "accepts tokens for the audience",
        ),
        (
            role(&api, &cluster),
            get("a"),
            "accepts tokens for the audience",
        ),
        (token("default", "shop"), get("a"), "PolicyDenied"),
        (
            token("no-role", "shop"),
            get("a"),
            "may not create serviceaccounts/token no-role",
        ),
        (
            oauth2(&api, "token", "Header"),
            get("Token/"),
            "only the host logs in",
        ),
        (
            oauth2(&api, "moved", "Header"),
            get("a"),
            "follows no redirect",
        ),
        (
            oauth2(&guarded, "token", "Header"),
            get("a"),
            "http_internal_hosts",
        ),
        (
            oauth2(&forbidden, "token", "Header"),
            get("a"),
            "for the login of the endpoint",
        ),
        (
            role(&undeclared, "shop"),
            get("a"),
            "for the login of the endpoint",
        ),
        (role(&api, "shop"), copy, "cannot set the header"),
    ] {
        refusals.push((team.declare(endpoint, &[request]).await?, reason));
    }
    let callers = team
        .world
        .objects("configurator.dev/v1alpha1", "Configurator", "team-a")
        .await?;
    for (name, reason) in refusals {
        let is_shown = || async {
            Ok(callers.get(&name).await?.data["status"]
                .to_string()
                .contains(reason))
        };
        team.world.until(reason, is_shown).await?;
    }
    for server in [requests, to_guarded, to_forbidden, to_undeclared] {
        assert!(server.borrow().iter().all(|[path, ..]| path == "/moved"));
    }
    team.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn seaweedfs_accepts_the_signatures_for_unusual_keys() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions {
        s3: true,
        ..ControlPlaneOptions::API
    })
    .await?;
    let s3 = plane.info().s3.clone().unwrap();
    let secret = json!({
        "AWS_ACCESS_KEY_ID": s3.access_key, "AWS_SECRET_ACCESS_KEY": s3.secret_key, "AWS_SESSION_TOKEN": "",
        "ca.crt": std::fs::read_to_string(&plane.info().ca)?,
    });
    let team = Team::start(&plane, &[s3.url.trim_start_matches("https://")], secret).await?;
    let login = json!({"name": "login"});
    let endpoint = json!({"url": format!("{}/backups", s3.url), "ca": {"secret": login}, "sigv4": {"region": "us-east-1", "service": "s3", "secret": login}});
    let mut requests = Vec::new();
    let keys = [
        ("a b+c", "a%20b%2bc"),
        ("day=1/ä€@:,;&$'(*)~", "day%3D1%2F%C3%A4€@:,;&$'(*)%7E"),
        ("100%", "100%25"),
        ("%2520%23%3F", "%2520%23%3f"),
    ];
    for (written, read) in keys {
        let headers =
            json!({"X-Amz-Meta-A": "b   c", "x-amz-meta-a": "d", "Content-Type": "text/plain"});
        requests.push(json!({"method": "PUT", "url": format!("endpoint://api/{written}"), "headers": headers, "body": written}));
        requests.push(get(read));
    }
    requests.push(get("?prefix=a+b%2B&list-type=2&delimiter=/&start-after"));
    let mut bodies = team.bodies(endpoint.clone(), &requests).await?;
    let listing = bodies.pop().unwrap();
    assert_eq!(bodies, keys.map(|(written, _)| ["", written]).concat());
    assert!(listing.contains("<Key>a b+c</Key>"), "{listing}");

    let wrong = json!({"AWS_ACCESS_KEY_ID": s3.access_key, "AWS_SECRET_ACCESS_KEY": "wrong", "ca.crt": std::fs::read_to_string(&plane.info().ca)?});
    let metadata = json!({"namespace": "team-a", "name": "login"});
    team.world.apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": wrong})).await?;
    assert!(team.bodies(endpoint, &[get("100%")]).await?[0].contains("SignatureDoesNotMatch"));
    team.world.stop().await
}
