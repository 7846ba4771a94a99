//! A registry of OCI artifacts on loopback. `cargo xtask controlplane --build` builds it.

use std::fs;
use std::path::PathBuf;
use std::process::Stdio;

use anyhow::{Context as _, Result};
use rcgen::{BasicConstraints, CertificateParams, IsCa, Issuer, KeyPair};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

/// A registry with TLS. Dropping it stops the registry and deletes the pushed artifacts.
pub struct RegistryServer {
    /// The address, as `127.0.0.1:PORT`.
    pub address: String,
    /// The PEM file with the certificate of its CA.
    pub ca: PathBuf,
    login: Option<(&'static str, &'static str)>,
    folder: TempDir,
    child: Option<Child>,
}

impl RegistryServer {
    /// Starts a registry without authentication.
    ///
    /// # Errors
    /// Fails if the registry is not built, or does not start.
    pub async fn start() -> Result<Self> {
        Self::create(None).await
    }

    /// Starts a registry that only this user may access.
    ///
    /// # Errors
    /// Fails in the same cases as [`start`](Self::start).
    pub async fn with_login(user: &'static str, password: &'static str) -> Result<Self> {
        Self::create(Some((user, password))).await
    }

    async fn create(login: Option<(&'static str, &'static str)>) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let ca = folder.path().join("ca.crt");
        let mut params = CertificateParams::new(Vec::new())?;
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate()?;
        fs::write(&ca, params.self_signed(&key)?.pem())?;
        let issuer = Issuer::new(params, key);
        let server_key = KeyPair::generate()?;
        let certificate = CertificateParams::new(vec!["127.0.0.1".to_owned()])?;
        let certificate = certificate.signed_by(&server_key, &issuer)?;
        fs::write(folder.path().join("server.crt"), certificate.pem())?;
        fs::write(folder.path().join("server.key"), server_key.serialize_pem())?;
        fs::create_dir(folder.path().join("data"))?;
        let mut server = Self {
            address: "127.0.0.1:0".to_owned(),
            ca,
            login,
            folder,
            child: None,
        };
        server.restart().await?;
        Ok(server)
    }

    /// Restarts the registry at the same address, with the same artifacts.
    ///
    /// # Errors
    /// Fails if the registry does not start.
    pub async fn restart(&mut self) -> Result<()> {
        let program = crate::controlplane::launcher()?.with_file_name("registry");
        let file = |name: &str| self.folder.path().join(name);
        let mut command = Command::new(&program);
        command
            .args(["-listen", &self.address])
            .arg("-data")
            .arg(file("data"))
            .arg("-cert")
            .arg(file("server.crt"))
            .arg("-key")
            .arg(file("server.key"));
        if let Some((user, password)) = self.login {
            command.args(["-user", user, "-password", password]);
        }
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .with_context(|| {
                format!(
                    "{}: build it with `cargo xtask controlplane --build`",
                    program.display()
                )
            })?;
        let stdout = child.stdout.take().context("the registry has no output")?;
        let mut output = BufReader::new(stdout).lines();
        self.address = output
            .next_line()
            .await?
            .context("the registry did not start")?;
        self.child = Some(child);
        Ok(())
    }

    /// Returns a plain HTTP client that trusts the registry.
    ///
    /// # Errors
    /// Fails if the CA certificate cannot be read.
    pub fn client(&self) -> Result<reqwest::Client> {
        configurator_network::ensure_crypto_provider();
        let ca = reqwest::Certificate::from_pem(&fs::read(&self.ca)?)?;
        Ok(reqwest::Client::builder()
            .add_root_certificate(ca)
            .build()?)
    }

    /// Stops the registry and keeps the pushed artifacts.
    ///
    /// # Errors
    /// Fails if the process cannot be killed.
    pub async fn stop(&mut self) -> Result<()> {
        if let Some(mut child) = self.child.take() {
            child.kill().await?;
        }
        Ok(())
    }
}
