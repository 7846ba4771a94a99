//! `examples/accounts` on a real API server, with the permissions that `configurator rbac` prints.

use std::sync::Arc;

use anyhow::Result;
use axum::Router;
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode};
use configurator_host::internal::recording::Recording;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::world::read;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use super::cluster::{Cluster, file, rbac};
use super::least_privilege::Account;

/// An API with at most one user.
#[derive(Default)]
struct Users {
    token: String,
    user: Value,
    requests: Vec<String>,
}

async fn serve(
    State(users): State<Arc<Mutex<Users>>>,
    method: Method,
    headers: HeaderMap,
    body: String,
) -> (StatusCode, String) {
    let mut users = users.lock().await;
    let login = headers["authorization"].to_str().unwrap();
    if login != format!("Bearer {}", users.token) {
        return (StatusCode::UNAUTHORIZED, format!("unknown: {login}"));
    }
    users.requests.push(method.to_string());
    match method.as_str() {
        "POST" | "PATCH" => {
            json_patch::merge(&mut users.user, &serde_json::from_str(&body).unwrap())
        }
        "DELETE" => users.user = Value::Null,
        _ => {}
    }
    let status = if users.user.is_null() {
        StatusCode::NOT_FOUND
    } else {
        StatusCode::OK
    };
    (
        status,
        json!({"id": 7, "role": users.user["role"], "caller": login}).to_string(),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_account_operator_runs_under_the_printed_roles_without_seeing_its_token() -> Result<()>
{
    let users = Arc::<Mutex<Users>>::default();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    let router = Router::new()
        .route("/v1/users/ada", axum::routing::any(serve))
        .with_state(users.clone());
    tokio::spawn(async move { axum::serve(listener, router).await });

    let cluster = Cluster::private(&ControlPlaneOptions::default()).await;
    let example = |name: &str| file(&format!("examples/accounts/{name}.yaml"));
    let apply = |text: &str| cluster.kubectl("apply --server-side -f -", text);
    let manifest = |name: &str| {
        read(&example(name))
            .unwrap()
            .replace("https:", "http:")
            .replace("api.example.com", &address)
    };
    let rotate = async |token: &str| {
        users.lock().await.token = token.to_owned();
        apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "users-api", "namespace": "default"}, "stringData": {"token": token}}).to_string());
    };
    let permissions = rbac(
        &[&example("configurator"), &example("definition")],
        "--name host --namespace host",
    );
    let account = Account::new(&cluster, "host", &permissions);
    apply(&Program::new("crds").succeeds()?);
    apply(&manifest("definition"));
    cluster.kubectl("wait --for=condition=Established crd --all", "");
    rotate("hunter22-first").await;
    apply(
        &["policy", "configurator", "account"]
            .map(manifest)
            .join("---\n"),
    );
    let denied = cluster.kubectl_as(&account.kubeconfig, "get secret users-api -n default", "");
    assert!(denied.unwrap_err().contains("Forbidden"));

    let recordings = tempfile::tempdir()?;
    let mut host = Program::new("run")
        .arg("--kubeconfig")
        .arg(&account.kubeconfig)
        .arg("--modules")
        .arg(guests::folder()?)
        .arg("--record")
        .arg(recordings.path())
        .args("--log-format json --log debug --cluster-store=false")
        .env("CONFIGURATOR_KEYS_IN_MEMORY", "true")
        .env(
            "CONFIGURATOR_HTTP_INTERNAL_HOSTS",
            format!("{address}=127.0.0.1"),
        )
        .start()?;
    let kubectl = |arguments: &str| {
        let result = cluster.kubectl_as(
            &cluster.info.kubernetes.kubeconfig,
            &format!("{arguments} -n default --timeout=60s"),
            "",
        );
        assert!(
            result.is_ok(),
            "{result:?}\n{}{}",
            host.stdout(),
            host.stderr()
        );
    };
    kubectl("wait --for=jsonpath={.status.id}=7 account/ada");
    let secrets: Api<Secret> = Api::namespaced(cluster.client.clone(), "default");
    let data = secrets.get("ada-password").await?.data.unwrap();
    assert_eq!(
        users.lock().await.user,
        json!({"role": "reader", "password": std::str::from_utf8(&data["password"].0)?})
    );

    rotate("hunter22-second").await;
    apply(&manifest("account").replace("reader", "admin"));
    cluster
        .until("the new role", async || {
            users.lock().await.user["role"] == "admin"
        })
        .await;
    kubectl("delete account/ada");
    assert_eq!(
        users.lock().await.requests,
        ["GET", "POST", "GET", "PATCH", "DELETE"]
    );
    host.signal("TERM")?;
    assert!(host.wait_for_exit()?.success());

    let audited = account.audited_requests(&cluster).into_iter();
    let (refused, allowed): (Vec<_>, Vec<_>) = audited.partition(|(code, _)| *code == 403);
    let for_the_account = allowed
        .iter()
        .map(|(_, request)| request.as_str())
        .filter(|request| {
            (request.contains(" accounts") || request.contains(" secrets"))
                && !request.starts_with("list")
                && !request.starts_with("watch")
        });
    expect_test::expect![
        "patch accounts example.com, get secrets, patch secrets, patch accounts/status example.com"
    ]
    .assert_eq(&Vec::from_iter(for_the_account.take(4)).join(", "));
    assert_eq!(
        refused,
        [(403, "get secrets".to_owned())],
        "only kubectl's request is denied"
    );
    let mut written = host.stdout()
        + &host.stderr()
        + &cluster.kubectl("get events,configurators -A -o yaml", "");
    for path in Recording::find(recordings.path())? {
        written += &read(&path)?;
    }
    assert!(
        written.contains(r#"caller\":\"[redacted]"#),
        "no echo is recorded"
    );
    assert_eq!(written.lines().find(|line| line.contains("hunter22")), None);
    Ok(())
}
