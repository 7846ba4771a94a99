//! Limits on the servers to which a registry may direct the host.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use configurator_modules::oci::{Login, Reference, Registries, Registry, RegistryOptions};
use configurator_modules::{ModulePolicies, ModulePolicy, ModuleSource as _};
use configurator_network::EgressPolicy;
use configurator_resource::ModuleSpec;
use configurator_tests::loopback;
use expect_test::{Expect, expect};

use crate::registry::mock_registry::{
    MockRequest, MockResponse, manifest, ok, plain_http_options, registry,
};

/// The module that these tests pull. It never runs.
const MODULE: &[u8] = b"component";
/// A string that must not appear in any message.
const SECRET: &str = "s3cret";

/// Returns the response of a registry without authentication.
fn open_registry(request: &MockRequest) -> Vec<u8> {
    match &*request.path {
        path if path.contains("/blobs/") => ok(MODULE),
        path if path.contains("/manifests/") => ok(&manifest(MODULE, MODULE.len())),
        _ => ok(b"{}"),
    }
}

fn redirect(to: &str) -> Vec<u8> {
    format!("HTTP/1.1 307 Temporary Redirect\r\nlocation: {to}\r\ncontent-length: 0\r\n\r\n")
        .into_bytes()
}

fn unauthorized(challenge: &str) -> Vec<u8> {
    format!(
        "HTTP/1.1 401 Unauthorized\r\nwww-authenticate: {challenge}\r\ncontent-length: 0\r\n\r\n"
    )
    .into_bytes()
}

/// Starts a server that responds with `respond`. Returns its address, its request count and the head (request line and headers) of each
/// request.
async fn server(
    respond: impl Fn(&MockRequest) -> Vec<u8> + Send + Sync + 'static,
) -> (String, Arc<AtomicUsize>, Arc<Mutex<Vec<String>>>) {
    let heads: Arc<Mutex<Vec<String>>> = Arc::default();
    let log = heads.clone();
    let (address, request_count) = registry(Arc::new(move |request: &MockRequest| {
        log.lock().unwrap().push(request.head.clone());
        MockResponse::Immediate(respond(request))
    }))
    .await
    .unwrap();
    (address, request_count, heads)
}

/// Pulls a module and describes the result.
async fn pull(address: &str, login: Login, options: &RegistryOptions) -> String {
    loopback::confine();
    let reference: Reference = format!("{address}/team/a:1").parse().unwrap();
    let registry = Registry::new(reference, login, options).unwrap();
    let pull = async {
        let artifact = registry.artifact().await?;
        registry.component(&artifact).await
    };
    let result = pull.await;
    loopback::assert_nothing_refused();
    match result {
        Ok(bytes) => format!("{} bytes", bytes.len()),
        Err(error) => error.to_string(),
    }
}

fn basic_login() -> Login {
    Login::basic("me", SECRET)
}

fn identity_login(registry: &str) -> Login {
    let text = format!(r#"{{"auths": {{"{registry}": {{"identitytoken": "{SECRET}"}}}}}}"#);
    Login::from_docker_config(text.as_bytes(), registry, "team/a")
        .unwrap()
        .unwrap()
}

#[tokio::test]
async fn an_internal_registry_needs_the_operators_permission() {
    let (address, request_count, _) = server(open_registry).await;
    let options = RegistryOptions {
        plain_http: vec![address.clone()],
        ..RegistryOptions::default()
    };
    let outcome = pull(&address, Login::anonymous(), &options).await;
    expect!["the registry: not permitted by the operator (setting registries.internal_hosts); the host's log has the reason"].assert_eq(&outcome);
    assert_eq!(request_count.load(Ordering::Relaxed), 0);
    let outcome = pull(
        &address,
        Login::anonymous(),
        &plain_http_options(&[&address]),
    )
    .await;
    expect!["9 bytes"].assert_eq(&outcome);
}

#[tokio::test]
async fn a_name_that_resolves_to_an_internal_address_is_refused_without_revealing_it() {
    let (address, request_count, _) = server(open_registry).await;
    let name = address.replace("127.0.0.1", "localhost");
    let options = RegistryOptions {
        plain_http: vec![name.clone()],
        ..RegistryOptions::default()
    };
    let outcome = pull(&name, Login::anonymous(), &options).await;
    expect!["the registry: not permitted by the operator (setting registries.internal_hosts); the host's log has the reason"].assert_eq(&outcome);
    assert_eq!(request_count.load(Ordering::Relaxed), 0);
}

/// Checks redirects from an allowed server to one that the options may not allow.
async fn check_redirect(
    to: impl Fn(&str) -> String,
    options: impl Fn(&String, &String) -> RegistryOptions,
    expected: Expect,
) {
    let (other, request_count, _) = server(open_registry).await;
    let location = to(&other);
    let (address, ..) =
        server(
            move |request: &MockRequest| match request.path.contains("/blobs/") {
                true => redirect(&location),
                false => open_registry(request),
            },
        )
        .await;
    let outcome = pull(&address, Login::anonymous(), &options(&address, &other)).await;
    assert!(!outcome.contains(&other), "{outcome}");
    expected.assert_eq(&outcome);
    assert_eq!(request_count.load(Ordering::Relaxed), 0, "{outcome}");
}

#[tokio::test]
async fn a_redirect_target_is_checked_like_the_registry() {
    // The options allow plain HTTP for the server, but do not allow its address.
    check_redirect(
        |other| format!("http://{other}/v2/team/a/blobs/x"),
        |address, other| RegistryOptions {
            plain_http: vec![address.clone(), other.clone()],
            ..plain_http_options(&[address])
        },
        expect!["a server that the registry names: not permitted by the operator (setting registries.internal_hosts); the host's log has the reason"],
    )
    .await;
    // The options allow the address, but the server does not use TLS.
    check_redirect(
        |other| format!("http://{other}/v2/team/a/blobs/x"),
        |address, other| RegistryOptions {
            plain_http: vec![address.clone()],
            ..plain_http_options(&[address, other])
        },
        expect!["the registry names a server that does not use TLS, which the operator does not permit (setting registries.plain_http); see the host's log for the server's name"],
    )
    .await;
    check_redirect(
        |other| format!("https://{other}/v2/"),
        |address, _| plain_http_options(&[address]),
        expect!["a server that the registry names: not permitted by the operator (setting registries.internal_hosts); the host's log has the reason"],
    )
    .await;
    check_redirect(
        |other| format!("http://me:password@{other}/"),
        |address, other| plain_http_options(&[address, other]),
        expect!["the registry names a server with credentials in its URL"],
    )
    .await;
    check_redirect(
        |_| "file:///etc/passwd".to_owned(),
        |address, _| plain_http_options(&[address]),
        expect!["the registry names a server that does not use TLS, which the operator does not permit (setting registries.plain_http); see the host's log for the server's name"],
    )
    .await;
    check_redirect(
        |_| "http://[".to_owned(),
        |address, _| plain_http_options(&[address]),
        expect!["the registry redirects to an invalid URL"],
    )
    .await;
}

#[tokio::test]
async fn a_redirect_loop_ends() {
    let (address, request_count, _) =
        server(
            |request: &MockRequest| match request.path.contains("/blobs/") {
                true => redirect("/v2/team/a/blobs/again"),
                false => open_registry(request),
            },
        )
        .await;
    let outcome = pull(
        &address,
        Login::anonymous(),
        &plain_http_options(&[&address]),
    )
    .await;
    expect!["the registry redirects more than 5 times"].assert_eq(&outcome);
    assert!(request_count.load(Ordering::Relaxed) < 12);
}

#[tokio::test]
async fn a_redirect_is_followed_without_the_login() {
    let (other, _, heads) = server(open_registry).await;
    let location = format!("http://{other}/v2/team/a/blobs/x");
    let (address, _, registry_heads) = server(move |request: &MockRequest| match &*request.path {
        _ if !request.head.contains("authorization: basic") => unauthorized("Basic realm=\"a\""),
        path if path.contains("/blobs/") => redirect(&location),
        _ => open_registry(request),
    })
    .await;
    let outcome = pull(
        &address,
        basic_login(),
        &plain_http_options(&[&address, &other]),
    )
    .await;
    expect!["9 bytes"].assert_eq(&outcome);
    let has_login = |heads: &Mutex<Vec<String>>| {
        let heads = heads.lock().unwrap();
        heads.iter().any(|head| head.contains("authorization"))
    };
    assert!(has_login(&registry_heads) && !has_login(&heads));
}

#[tokio::test]
async fn a_login_is_never_sent_without_tls_unless_the_operator_permits_it() {
    let (token_server, request_count, _) = server(|_| ok(br#"{"token": "good"}"#)).await;
    let realm = token_server.clone();
    let (address, ..) = server(move |request: &MockRequest| {
        if request.head.contains("authorization: bearer good") {
            return open_registry(request);
        }
        unauthorized(&format!(
            "Bearer realm=\"http://{realm}/token\",service=\"a\""
        ))
    })
    .await;
    let reachable = plain_http_options(&[&address, &token_server]);
    for login in [Login::anonymous(), basic_login(), identity_login(&address)] {
        let options = RegistryOptions {
            plain_http: vec![address.clone()],
            ..reachable.clone()
        };
        let outcome = pull(&address, login.clone(), &options).await;
        expect!["the registry names a server that does not use TLS, which the operator does not permit (setting registries.plain_http); see the host's log for the server's name"].assert_eq(&outcome);
        assert_eq!(request_count.load(Ordering::Relaxed), 0);
    }
    for login in [Login::anonymous(), basic_login(), identity_login(&address)] {
        let outcome = pull(&address, login, &reachable).await;
        expect!["9 bytes"].assert_eq(&outcome);
    }
}

#[tokio::test]
async fn an_internal_token_server_needs_the_operators_permission() {
    let (token_server, request_count, _) = server(|_| ok(br#"{"token": "good"}"#)).await;
    let realm = token_server.clone();
    let (address, ..) = server(move |_: &MockRequest| {
        unauthorized(&format!(
            "Bearer realm=\"http://{realm}/token\",service=\"a\""
        ))
    })
    .await;
    let options = RegistryOptions {
        plain_http: vec![address.clone(), token_server.clone()],
        ..plain_http_options(&[&address])
    };
    let outcome = pull(&address, basic_login(), &options).await;
    expect!["a server that the registry names: not permitted by the operator (setting registries.internal_hosts); the host's log has the reason"].assert_eq(&outcome);
    assert!(!outcome.contains(&token_server));
    assert_eq!(request_count.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_token_server_cannot_redirect_a_login_to_another_server() {
    let (other, request_count, _) = server(|_| ok(br#"{"token": "good"}"#)).await;
    let location = format!("http://{other}/token");
    let (token_server, ..) = server(move |_: &MockRequest| redirect(&location)).await;
    let realm = token_server.clone();
    let (address, ..) = server(move |_: &MockRequest| {
        unauthorized(&format!(
            "Bearer realm=\"http://{realm}/token\",service=\"a\""
        ))
    })
    .await;
    for login in [Login::anonymous(), basic_login(), identity_login(&address)] {
        let outcome = pull(
            &address,
            login,
            &plain_http_options(&[&address, &token_server, &other]),
        )
        .await;
        expect!["the registry's token server redirects, but the host does not send credentials to another server"].assert_eq(&outcome);
    }
    assert_eq!(request_count.load(Ordering::Relaxed), 0);
}

/// The redirect target could name its own token server to obtain the login.
#[tokio::test]
async fn a_redirect_target_cannot_request_the_login() {
    let (token_server, request_count, _) = server(|_| ok(br#"{"token": "good"}"#)).await;
    let realm = token_server.clone();
    let (other, ..) = server(move |_: &MockRequest| {
        unauthorized(&format!(
            "Bearer realm=\"http://{realm}/token\", Basic realm=\"a\""
        ))
    })
    .await;
    let location = format!("http://{other}/v2/team/a/blobs/x");
    let (address, ..) =
        server(
            move |request: &MockRequest| match request.path.contains("/blobs/") {
                true => redirect(&location),
                false => open_registry(request),
            },
        )
        .await;
    for login in [basic_login(), identity_login(&address)] {
        let outcome = pull(
            &address,
            login,
            &plain_http_options(&[&address, &other, &token_server]),
        )
        .await;
        expect!["the registry denied access (unauthenticated or unauthorized): use a login that has permission"].assert_eq(&outcome);
    }
    assert_eq!(request_count.load(Ordering::Relaxed), 0);
}

/// The author of a Configurator chooses the server and can read the status conditions, so a quoted response could leak internal data.
#[tokio::test]
async fn messages_contain_no_text_from_a_response() {
    let error_response = |line: &str, body: &str| {
        let length = body.len();
        format!("HTTP/1.1 {line}\r\nx: {SECRET}\r\ncontent-length: {length}\r\n\r\n{body}")
            .into_bytes()
    };
    let (forbidden, ..) = server(open_registry).await;
    let responses = [
        error_response("400 s3cret", SECRET),
        error_response("418 s3cret", r#"{"errors": [{"code": "s3cret", "message": "s3cret"}]}"#),
        error_response("400 Bad", r#"{"errors": [{"code": "DENIED", "message": "s3cret"}]}"#),
        error_response("401 s3cret", SECRET),
        error_response("403 s3cret", SECRET),
        error_response("404 s3cret", SECRET),
        error_response("429 s3cret", SECRET),
        error_response("500 s3cret", SECRET),
        error_response("307 s3cret", SECRET),
        unauthorized("Bearer realm=\"s3cret\""),
        unauthorized("Bearer realm=\"s3cret://s3cret/\""),
        unauthorized(&format!("Bearer realm=\"http://{forbidden}/s3cret\"")),
        redirect(&format!("http://{forbidden}/s3cret")),
        redirect("s3cret://s3cret/"),
        redirect(&format!("https://{forbidden}/s3cret")),
        ok(SECRET.as_bytes()),
        ok(br#"{"schemaVersion": "s3cret"}"#),
        ok(br#"{"schemaVersion": 2, "mediaType": {"s3cret": 1}}"#),
        ok(br#"{"schemaVersion": 2, "config": {"mediaType": "s3cret", "digest": "s3cret", "size": 2}, "layers": [{"mediaType": "s3cret", "digest": "s3cret", "size": 2}]}"#),
        ok(br#"{"schemaVersion": 2, "config": {"mediaType": "s3cret", "digest": "s3cret", "size": 2}, "layers": [{"mediaType": "application/wasm", "digest": "s3cret", "size": 2}]}"#),
    ];
    for raw in responses {
        let response = raw.clone();
        let (address, ..) = server(move |request: &MockRequest| match &*request.path {
            "/v2/" if !response.starts_with(b"HTTP/1.1 401") => ok(b"{}"),
            _ => response.clone(),
        })
        .await;
        let outcome = pull(
            &address,
            Login::anonymous(),
            &plain_http_options(&[&address]),
        )
        .await;
        let raw = String::from_utf8_lossy(&raw);
        assert!(
            !outcome.contains(SECRET) && !outcome.contains("127.0.0.1"),
            "{raw}\n{outcome}"
        );
        assert!(!outcome.ends_with("bytes"), "{raw}\n{outcome}");
    }
}

/// A proxy would resolve names itself, and could connect to addresses that the host refuses.
#[test]
fn proxies_of_the_environment_are_not_used() {
    const TEST: &str = "registry::guard::proxies_of_the_environment_are_not_used";
    const TARGET: &str = "REGISTRY_TEST_TARGET";
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    // A process cannot safely change its own environment, so a child process sends the request.
    if let Ok(address) = std::env::var(TARGET) {
        let options = plain_http_options(&[&address]);
        let outcome = runtime.block_on(pull(&address, Login::anonymous(), &options));
        assert_eq!(outcome, "9 bytes");
        return;
    }
    let ((address, ..), (proxy, request_count, _)) =
        runtime.block_on(async { (server(open_registry).await, server(open_registry).await) });
    let mut other = std::process::Command::new(std::env::current_exe().unwrap());
    other.args(["--exact", TEST]).env(TARGET, &address);
    for name in ["HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"] {
        other.env(name, format!("http://{proxy}"));
    }
    for name in ["NO_PROXY", "no_proxy"] {
        other.env_remove(name);
    }
    let output = other.output().unwrap();
    assert!(
        String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"),
        "{output:?}"
    );
    assert_eq!(request_count.load(Ordering::Relaxed), 0);
}

/// The host polls tags continuously, so it must reuse its connections.
#[tokio::test]
async fn all_pulls_share_connections() {
    let connections: Arc<Mutex<BTreeSet<usize>>> = Arc::default();
    let seen = connections.clone();
    let (address, request_count) = registry(Arc::new(move |request: &MockRequest| {
        seen.lock().unwrap().insert(request.connection);
        MockResponse::Immediate(open_registry(request))
    }))
    .await
    .unwrap();
    let registries = Registries::new(
        &plain_http_options(&[&address]),
        Arc::new(ModulePolicy::default()),
    );
    for tag in ["1", "1", "2"] {
        let reference = format!("{address}/team/a:{tag}");
        let module: ModuleSpec =
            serde_json::from_value(serde_json::json!({"oci": {"reference": reference}})).unwrap();
        let policies = ModulePolicies::default();
        registries.version(&module, &policies).await.unwrap();
    }
    assert!(request_count.load(Ordering::Relaxed) >= 6);
    assert_eq!(connections.lock().unwrap().len(), 1);
}

/// Users on their own machine can reach any server they name.
#[tokio::test]
async fn an_unrestricted_client_needs_no_permission_to_connect() {
    let (address, ..) = server(open_registry).await;
    let options = RegistryOptions {
        egress: EgressPolicy::Anywhere,
        plain_http: vec![address.clone()],
        ..RegistryOptions::default()
    };
    let outcome = pull(&address, Login::anonymous(), &options).await;
    expect!["9 bytes"].assert_eq(&outcome);
    // The client still requires TLS.
    let options = RegistryOptions {
        egress: EgressPolicy::Anywhere,
        ..RegistryOptions::default()
    };
    let outcome = pull(&address, Login::anonymous(), &options).await;
    assert!(
        outcome.starts_with("the registry is unavailable"),
        "{outcome}"
    );
}
