//! Credentials that change while a client runs.

use std::time::Duration;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use futures::future::join_all;
use serde_json::{Value, json};

use super::fixture::{Fixture, post, until};
use crate::{ConfigSource, connect, with_retries};

/// Returns a user whose plugin prints the file `output`, and counts its calls in the file `calls`. It waits while the file `hold` exists.
fn plugin(fixture: &Fixture) -> Value {
    let script = r#"cd "$0"; echo >>calls; while [ -e hold ]; do sleep 0.05; done; cat output"#;
    json!({"exec": {"command": "sh", "args": ["-c", script, fixture.path("")]}})
}

fn offer(fixture: &Fixture, status: Value) {
    fixture.write("output", &json!({"status": status}).to_string());
}

fn in_seconds(seconds: u64) -> String {
    (jiff::Timestamp::now() + Duration::from_secs(seconds)).to_string()
}

#[tokio::test]
async fn only_a_401_repeats_a_request_and_only_once() {
    let fixture = Fixture::start().await;
    fixture.write("token", " one\r\n");
    let client = fixture.connect_as(json!({"tokenFile": "token", "token": "outdated"}));
    assert_eq!(post(&client, "503").await, "503");
    fixture.accept(b"two");
    fixture.write("token", "two\n");
    assert_eq!(post(&client, "200").await, "200");
    fixture.write("token", "wrong");
    assert_eq!(post(&client, "401").await, "401");
    assert_eq!(
        fixture.state().requests,
        ["503 body", "401 body", "200 body", "401 body", "401 body"]
    );
    assert!(fixture.state().agent.starts_with("configurator/"));
}

#[tokio::test]
async fn a_new_kubeconfig_applies_unless_it_names_another_server() {
    let fixture = Fixture::start().await;
    let client = fixture.connect_as(json!({"token": "old"}));
    fixture.kubeconfig(
        json!({"token": "one"}),
        json!({"server": fixture.url() + "/other"}),
    );
    assert_eq!(post(&client, "200").await, "401");
    fixture.kubeconfig(json!({"token": "one"}), json!({}));
    assert_eq!(post(&client, "200").await, "200");
}

#[tokio::test]
async fn a_new_authority_applies_with_a_kubeconfig_and_in_a_pod() {
    let fixture = Fixture::start().await;
    fixture.write("token", "old");
    let mut in_pod = kube::Config::new(fixture.url().parse().unwrap());
    in_pod.root_cert_file = Some(fixture.path("ca"));
    in_pod.auth_info.token_file = Some(fixture.path("token").display().to_string());
    let clients = [
        fixture.connect_as(json!({"token": "one"})),
        connect(&in_pod).unwrap().client,
    ];
    fixture.replace_authority();
    fixture.write("token", "one");
    for client in clients {
        until(async || post(&client, "200").await == "200").await;
    }
}

#[tokio::test]
async fn a_refused_certificate_is_replaced_from_its_files_or_its_plugin() {
    let fixture = Fixture::start().await;
    let issue = |number: usize| {
        let user = &fixture.users[number];
        let (certificate, key) = (user.cert.pem(), user.signing_key.serialize_pem());
        fixture.accept(user.cert.der());
        fixture.write("certificate", &certificate);
        fixture.write("key", &key);
        offer(
            &fixture,
            json!({"clientCertificateData": certificate, "clientKeyData": key}),
        );
    };
    for user in [
        json!({"client-certificate": "certificate", "client-key": "key"}),
        plugin(&fixture),
    ] {
        issue(0);
        let client = fixture.connect_as(user);
        assert_eq!(post(&client, "200").await, "200");
        issue(1);
        assert_eq!(post(&client, "200").await, "200");
    }
}

#[tokio::test]
async fn requests_share_one_call_of_the_plugin_for_each_token() {
    let fixture = Fixture::start().await;
    let client = fixture.connect_as(plugin(&fixture));
    for (token, calls) in [("one", 1), ("two", 2)] {
        fixture.accept(token.as_bytes());
        offer(
            &fixture,
            json!({"token": token, "expirationTimestamp": in_seconds(59)}),
        );
        assert_eq!(
            join_all((0..10).map(|_| post(&client, "200"))).await,
            ["200"; 10]
        );
        assert_eq!(fixture.read("calls").len(), calls);
    }
}

#[tokio::test]
async fn an_expiring_token_is_renewed_without_a_request() {
    let fixture = Fixture::start().await;
    let client = fixture.connect_as(plugin(&fixture));
    offer(
        &fixture,
        json!({"token": "one", "expirationTimestamp": in_seconds(2)}),
    );
    assert_eq!(post(&client, "200").await, "200");
    until(async || fixture.read("calls").len() > 1).await;
}

#[tokio::test]
async fn neither_a_slow_plugin_nor_an_unpolled_request_blocks_other_requests() {
    let fixture = Fixture::start().await;
    let client = fixture.connect_as(plugin(&fixture));
    offer(&fixture, json!({"token": "one"}));
    assert_eq!(post(&client, "200").await, "200");
    fixture.write("hold", "");
    let mut refused = Box::pin(post(&client, "401"));
    tokio::select! {
        status = &mut refused => panic!("{status}"),
        () = until(async || fixture.read("calls").len() == 2) => {}
    }
    assert_eq!(post(&client, "200").await, "200");
    fixture.accept(b"two");
    offer(&fixture, json!({"token": "two"}));
    std::fs::remove_file(fixture.path("hold")).unwrap();
    assert_eq!(post(&client, "200").await, "200");
}

#[tokio::test]
async fn a_plugin_that_hangs_is_killed_and_runs_again() {
    let fixture = Fixture::start().await;
    let client = fixture.connect_as(plugin(&fixture));
    offer(&fixture, json!({"token": "one"}));
    fixture.write("hold", "");
    tokio::time::pause();
    assert!(post(&client, "200").await.contains("did not finish within"));
    tokio::time::resume();
    std::fs::remove_file(fixture.path("hold")).unwrap();
    assert_eq!(post(&client, "200").await, "200");
}

#[tokio::test]
async fn a_request_of_the_host_times_out_on_a_silent_server() {
    let fixture = Fixture::start().await;
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let mut config = kube::Config::new(
        format!("http://{}", silent.local_addr().unwrap())
            .parse()
            .unwrap(),
    );
    (config.connect_timeout, config.root_cert_file) = (None, Some(fixture.path("ca")));
    let client = with_retries(&connect(&config).unwrap().client);
    tokio::time::pause();
    assert!(
        post(&client, "200")
            .await
            .contains("no response within 90s")
    );
}

#[tokio::test]
async fn errors_name_their_source_and_show_no_secret() {
    let fixture = Fixture::start().await;
    for (plugin, expected) in [
        (
            json!({"command": "./missing", "installHint": "ask the admin"}),
            "ask the admin",
        ),
        (
            json!({"command": "sh", "args": ["-c", "echo secret; exit 3"]}),
            r#""sh" failed: exit status: 3"#,
        ),
        (
            json!({"command": "echo", "args": ["{secret"]}),
            "must print an ExecCredential",
        ),
        (
            json!({"command": "yes", "args": ["secret"]}),
            "printed more than",
        ),
    ] {
        let error = post(&fixture.connect_as(json!({"exec": plugin})), "200").await;
        assert!(
            error.contains(expected) && !error.contains("secret"),
            "{error}"
        );
    }
    fixture.write("kubeconfig", "users:\n- user: {token: secret]\n");
    let source = ConfigSource::kubeconfig(vec![fixture.path("kubeconfig")], None);
    let error = source.err().unwrap().to_string();
    assert!(
        error.contains("line 2") && !error.contains("secret"),
        "{error}"
    );
}

#[tokio::test]
async fn oidc_tokens_are_refreshed_and_saved_for_other_clients() {
    let fixture = Fixture::start().await;
    let expired = format!("a.{}.b", BASE64_URL_SAFE_NO_PAD.encode(r#"{"exp":1}"#));
    let first = fixture.connect_as(json!({"auth-provider": {"name": "oidc", "config": {
        "client-id": "c", "id-token": expired, "refresh-token": "r0",
        "idp-issuer-url": fixture.url() + "/", "idp-certificate-authority": fixture.path("ca"),
    }}}));
    assert_eq!(post(&first, "200").await, "200");
    assert_eq!(fixture.state().requests, ["200 body"]);
    fixture.accept(b"two");
    assert_eq!(post(&fixture.connect(), "200").await, "200");
    assert_eq!(post(&first, "200").await, "200");
    assert_eq!(fixture.state().refreshes, 2);
    // The tokens stay in memory while the file is locked.
    fixture.write("kubeconfig.lock", "");
    for token in ["three", "four"] {
        fixture.accept(token.as_bytes());
        assert_eq!(post(&first, "200").await, "200");
    }
    assert!(fixture.read("kubeconfig").contains("id-token: two"));
}

#[tokio::test]
async fn the_gcp_provider_gets_its_token_from_a_command() {
    let fixture = Fixture::start().await;
    let provider = json!({"name": "gcp", "config": {"cmd-path": "printf", "cmd-args": "one"}});
    assert_eq!(
        post(
            &fixture.connect_as(json!({"auth-provider": provider})),
            "200"
        )
        .await,
        "200"
    );
}
