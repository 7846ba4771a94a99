//! A straight-line handler with an endpoint, as the release built it.

use std::fs;
use std::sync::mpsc;

use anyhow::Result;
use axum::Router;
use axum::extract::Request;
use http::{Method, StatusCode};
use serde_json::json;
use tokio::net::TcpListener;

use super::fixture::Fixture;

#[tokio::test(flavor = "multi_thread")]
async fn a_straight_line_handler_calls_its_endpoint_with_the_credential() -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?.to_string();
    let (sender, requests) = mpsc::channel();
    let router = Router::new().fallback(async move |request: Request| {
        let (method, login) = (request.method(), &request.headers()["authorization"]);
        sender
            .send(format!("{method} {} {login:?}", request.uri()))
            .unwrap();
        let status = if method == Method::GET {
            StatusCode::NOT_FOUND
        } else {
            StatusCode::CREATED
        };
        (status, r#"{"id": 7, "role": "reader"}"#)
    });
    tokio::spawn(async move { axum::serve(listener, router).await });

    let fixture = Fixture::latest(&["embedded", "sources"])?;
    let mut manifests = json!({
        "apiVersion": "v1", "kind": "Secret",
        "metadata": {"name": "users-api", "namespace": "default"},
        "stringData": {"token": "s3cret-token"},
    })
    .to_string();
    for name in ["definition", "policy", "configurator", "account"] {
        manifests += "\n---\n";
        manifests += &fixture.read(&format!("checkout/examples/accounts/{name}.yaml"))?;
    }
    let manifests = manifests
        .replace("https://", "http://")
        .replace("api.example.com", &address);
    fs::write(fixture.path("accounts.yaml"), manifests)?;
    let printed = fixture
        .host()
        .args("--data-dir new --until-settled -f accounts.yaml")
        .env("CONFIGURATOR_HTTP_INTERNAL_HOSTS", &address)
        .succeeds()?;
    assert!(
        printed.contains("✓ default/accounts default/ada"),
        "{printed}"
    );
    assert_eq!(
        Vec::from_iter(requests.try_iter().take(2)),
        ["GET", "POST"].map(|method| format!(r#"{method} /v1/users/ada "Bearer s3cret-token""#))
    );
    Ok(())
}
