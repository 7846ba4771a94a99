//! The program on a cluster that is unreachable, is untrusted, or denies access.

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::polling::until;
use configurator_tests::program::{Program, Running};
use expect_test::expect;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::bad_servers::cluster::Cluster;
use crate::bad_servers::tls_proxy::{Authority, TlsProxy, closed_port, open};

/// The program, with a kubeconfig in a folder of its own.
struct Host {
    running: Running,
    health: String,
    _folder: tempfile::TempDir,
}

impl Host {
    fn start(folder: tempfile::TempDir, kubeconfig: &Value) -> Result<Self> {
        let file = folder.path().join("kubeconfig");
        std::fs::write(&file, kubeconfig.to_string())?;
        let running = Program::new("run")
            .arg("--kubeconfig")
            .arg(file)
            .arg("--modules")
            .arg(guests::folder()?)
            .args("--metrics-listen 127.0.0.1:0")
            .start()?;
        let printed = running.until_printed("/readyz\n")?;
        let (_, rest) = printed.split_once("http://").context("no address")?;
        let (health, _) = rest.split_once('/').context("no path")?;
        Ok(Self {
            health: health.to_owned(),
            running,
            _folder: folder,
        })
    }

    /// Returns the body of `/readyz`.
    async fn readiness(&self) -> Result<String> {
        let mut stream = TcpStream::connect(&self.health).await?;
        let request = "GET /readyz HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n";
        stream.write_all(request.as_bytes()).await?;
        let mut response = String::new();
        stream.read_to_string(&mut response).await?;
        let (_, body) = response
            .split_once("\r\n\r\n")
            .context("the response has no body")?;
        Ok(body.trim().to_owned())
    }

    /// Waits until the body of `/readyz` contains `part`, and returns the body.
    async fn until_readiness(&self, part: &str, timeout: Duration) -> Result<String> {
        let mut message = String::new();
        let waiting = until(part, timeout, async || {
            message = self.readiness().await?;
            Ok(message.contains(part))
        })
        .await;
        waiting.with_context(|| format!("{message}; stderr: {}", self.running.stderr()))?;
        // The port differs between runs.
        let message = match message.split_once("https://127.0.0.1:") {
            Some((before, after)) => {
                let after = after.trim_start_matches(|part: char| part.is_ascii_digit());
                format!("{before}URL{after}")
            }
            None => message,
        };
        Ok(message)
    }

    /// Checks that the host recovers by itself and then stops on SIGTERM.
    async fn assert_recovers(self, timeout: Duration) -> Result<()> {
        self.until_readiness("ok", timeout).await?;
        self.assert_stops().await
    }

    /// Checks that the host stops on SIGTERM.
    async fn assert_stops(mut self) -> Result<()> {
        self.running.signal("TERM")?;
        let ended = tokio::task::spawn_blocking(move || self.running.wait_for_exit());
        assert!(ended.await??.success());
        Ok(())
    }

    /// Checks that the host also reports `part` on standard error.
    fn assert_stderr_contains(&self, part: &str) -> Result<()> {
        self.running.until_stderr(part).map(drop)
    }
}

fn default_timeout() -> Duration {
    configurator_tests::world::WAIT_TIMEOUT
}

fn write_file(folder: &Path, name: &str, text: &str) -> Result<PathBuf> {
    let file = folder.join(name);
    std::fs::write(&file, text)?;
    Ok(file)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_waits_for_an_unreachable_api() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await?;
    let port = closed_port().await?;
    let url = format!("https://{port}");
    let admin = json!({"token": cluster.info.kubernetes.token});
    let kubeconfig = cluster.kubeconfig(&url, &cluster.info.ca, admin);
    let host = Host::start(tempfile::tempdir()?, &kubeconfig)?;
    let message = host
        .until_readiness("Connection refused", default_timeout())
        .await?;
    expect!["not ready: waiting for the cluster: URL/: ServiceError: client error (Connect): tcp connect error: Connection refused (os error 111)"].assert_eq(&message);
    host.assert_stderr_contains("Connection refused")?;
    // SIGTERM stops a waiting host.
    let another = Host::start(tempfile::tempdir()?, &kubeconfig)?;
    another
        .until_readiness("Connection refused", default_timeout())
        .await?;
    another.assert_stops().await?;
    // With `--until-settled`, the program fails instead of waiting.
    let folder = tempfile::tempdir()?;
    let file = write_file(folder.path(), "kubeconfig", &kubeconfig.to_string())?;
    let program = Program::new("run")
        .args("--until-settled --kubeconfig")
        .arg(file);
    let message = tokio::task::spawn_blocking(move || program.fails()).await??;
    assert!(message.contains("Connection refused"), "{message}");
    open(port, &cluster.info).await?;
    host.assert_recovers(default_timeout()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_untrusted_or_expired_certificate_is_reported_until_it_is_replaced() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await?;
    let folder = tempfile::tempdir()?;
    let trusted = Authority::new(folder.path(), "trusted")?;
    let other = Authority::new(folder.path(), "other")?;
    let front = TlsProxy::start(&cluster.info, other.server(2999)?).await?;
    let admin = json!({"token": cluster.info.kubernetes.token});
    let kubeconfig = cluster.kubeconfig(&front.url, &trusted.file, admin);
    let host = Host::start(folder, &kubeconfig)?;
    let message = host
        .until_readiness("UnknownIssuer", default_timeout())
        .await?;
    expect!["not ready: waiting for the cluster: URL/: ServiceError: client error (Connect): invalid peer certificate: UnknownIssuer"].assert_eq(&message);
    host.assert_stderr_contains("UnknownIssuer")?;
    front.set_certificate(trusted.server(2001)?);
    let message = host.until_readiness("expired", default_timeout()).await?;
    assert!(message.contains("invalid peer certificate"), "{message}");
    host.assert_stderr_contains("expired")?;
    front.set_certificate(trusted.server(2999)?);
    host.assert_recovers(default_timeout()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rejected_token_is_read_again_from_its_file() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await?;
    let folder = tempfile::tempdir()?;
    let file = write_file(folder.path(), "token", "nobody")?;
    let kubernetes = &cluster.info.kubernetes;
    let user = json!({"tokenFile": file});
    let kubeconfig = cluster.kubeconfig(&kubernetes.url, &cluster.info.ca, user);
    let host = Host::start(folder, &kubeconfig)?;
    let message = host
        .until_readiness("Unauthorized", default_timeout())
        .await?;
    expect!["not ready: waiting for the cluster: URL/: Unauthorized: the server rejected the request as unauthenticated; check the credentials of this host"].assert_eq(&message);
    host.assert_stderr_contains("Unauthorized")?;
    std::fs::write(&file, &kubernetes.token)?;
    host.assert_recovers(default_timeout()).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_host_without_permissions_reports_it_until_they_are_granted() -> Result<()> {
    let cluster = Cluster::private(&ControlPlaneOptions::API).await?;
    let token = cluster.account("newcomer").await?;
    let kubernetes = &cluster.info.kubernetes;
    let user = json!({"token": token});
    let kubeconfig = cluster.kubeconfig(&kubernetes.url, &cluster.info.ca, user);
    let host = Host::start(tempfile::tempdir()?, &kubeconfig)?;
    let message = host.until_readiness("forbidden", default_timeout()).await?;
    expect![[r#"not ready: waiting for the cluster: URL/: cannot apply the CustomResourceDefinition for Configurator (an administrator must apply the output of `configurator crds` and `configurator rbac`): customresourcedefinitions.apiextensions.k8s.io "configurators.configurator.dev" is forbidden: User "system:serviceaccount:default:newcomer" cannot patch resource "customresourcedefinitions" in API group "apiextensions.k8s.io" at the cluster scope"#]].assert_eq(&message);
    let rules = json!([
        {"apiGroups": ["apiextensions.k8s.io"], "resources": ["customresourcedefinitions"], "verbs": ["get"]},
    ]);
    cluster.grant("newcomer", "newcomer", rules).await?;
    // The CRD already exists, so the message names the next missing permission.
    let message = host
        .until_readiness(
            "clusterconfigurators.configurator.dev is forbidden",
            default_timeout(),
        )
        .await?;
    expect![[r#"not ready: waiting for the cluster: clusterconfigurators.configurator.dev is forbidden: User "system:serviceaccount:default:newcomer" cannot list resource "clusterconfigurators" in API group "configurator.dev" at the cluster scope"#]].assert_eq(&message);
    let rules = json!([
        {"apiGroups": ["configurator.dev"], "resources": ["clusterconfigurators", "configurators"], "verbs": ["list", "watch"]},
    ]);
    cluster.grant("newcomer", "newcomer-lists", rules).await?;
    host.assert_recovers(default_timeout()).await
}
