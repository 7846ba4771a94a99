//! Runs the module `webhooks` in the program, and calls a webhook server as an API server does.

use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};

use anyhow::Result;
use configurator_cluster::objects;
use serde_json::{Value, json};

use crate::program::Program;
use crate::{guests, world};

/// The namespace of the hosts.
pub const NAMESPACE: &str = "configurator";

/// Returns the path of a file of the module.
#[must_use]
pub fn file(name: &str) -> PathBuf {
    guests::workspace()
        .join("tests/modules/webhooks")
        .join(name)
}

/// Reads a manifest of the module.
pub fn manifest(name: &str) -> Result<Value> {
    Ok(configurator_yaml::from_str(&world::read(&file(name))?)?)
}

/// Returns a loopback address whose port is free.
pub fn free_address() -> Result<SocketAddr> {
    Ok(TcpListener::bind("127.0.0.1:0")?.local_addr()?)
}

/// Returns a host that listens at one address, and tells the API server to call `registered`.
pub fn host(kubeconfig: &Path, listen: SocketAddr, registered: SocketAddr) -> Result<Program> {
    let program = Program::new("run")
        .arg("--modules")
        .arg(guests::folder()?)
        .arg("--kubeconfig")
        .arg(kubeconfig);
    Ok(serving(program, listen, registered))
}

/// Turns on the webhooks of a host.
#[must_use]
pub fn serving(program: Program, listen: SocketAddr, registered: SocketAddr) -> Program {
    program.envs([
        ("CONFIGURATOR_WEBHOOKS__ENABLED", "true".to_owned()),
        ("CONFIGURATOR_WEBHOOKS__LISTEN", listen.to_string()),
        (
            "CONFIGURATOR_WEBHOOKS__URL",
            format!("https://{registered}"),
        ),
    ])
}

/// Creates a certificate for loopback, and returns the Secret `issued` in the form of cert-manager.
pub fn issued_secret() -> Result<Value> {
    let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
    let data = json!({"ca.crt": issued.cert.pem(), "tls.crt": issued.cert.pem(), "tls.key": issued.signing_key.serialize_pem()});
    Ok(
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "issued", "namespace": NAMESPACE}, "stringData": data}),
    )
}

/// Returns a client that trusts only this certificate.
pub fn client(certificate: &[u8]) -> Result<reqwest::Client> {
    configurator_network::ensure_crypto_provider();
    let builder = reqwest::Client::builder()
        .no_proxy()
        .http1_only()
        .timeout(world::WAIT_TIMEOUT);
    Ok(builder
        .tls_certs_only([reqwest::Certificate::from_pem(certificate)?])
        .build()?)
}

/// Returns a Widget.
#[must_use]
pub fn widget(version: &str, namespace: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": format!("example.com/{version}"), "kind": "Widget", "metadata": {"namespace": namespace, "name": name}, "spec": spec})
}

/// Returns the URL of the defaulting webhook of the ClusterConfigurator `widgets`.
pub async fn url(cluster: &kube::Client, address: SocketAddr) -> Result<String> {
    let api = objects::api(
        cluster,
        "configurator.dev/v1alpha1",
        "ClusterConfigurator",
        "",
    )
    .await?;
    let uid = api.get("widgets").await?.metadata.uid.unwrap_or_default();
    Ok(format!("https://{address}/default/widgets/{uid}"))
}

/// Sends the creation of a Widget to a defaulting webhook. Fails unless it responds with a patch.
pub async fn review(client: &reqwest::Client, url: &str) -> Result<()> {
    let object = widget(
        "v2",
        "default",
        "a",
        json!({"replicas": 3, "note": "x".repeat(1000)}),
    );
    let request = json!({"uid": "1", "operation": "CREATE", "userInfo": {"username": "test"}, "object": object});
    let review =
        json!({"apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "request": request});
    let request = client.post(url).header("content-type", "application/json");
    let text = request
        .body(review.to_string())
        .send()
        .await?
        .text()
        .await?;
    // `W3s` is the start of a non-empty patch in Base64.
    anyhow::ensure!(text.contains(r#""patch":"W3s"#), "{text}");
    Ok(())
}
