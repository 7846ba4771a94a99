//! Credentials and authorities for etcd that change while the store is in use.

use std::fs;
use std::net::TcpListener;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use anyhow::Result;
use configurator_core::fault::FaultKind;
use configurator_core::layers::Write;
use configurator_etcd::{EtcdConfigStore, EtcdOptions};
use configurator_sinks::configstore::ConfigStore as _;
use configurator_tests::controlplane::launcher;
use configurator_tests::polling::until;
use configurator_tests::world::WAIT_TIMEOUT;
use etcd_client::{Client, Permission};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, date_time_ymd};
use tempfile::TempDir;
use tokio::process::{Child, Command};

/// One member, with a folder for its data and its credentials.
struct Member {
    process: Option<Child>,
    folder: TempDir,
    url: String,
}

impl Member {
    fn new(scheme: &str) -> Result<Self> {
        let address = TcpListener::bind("127.0.0.1:0")?.local_addr()?;
        Ok(Self {
            process: None,
            folder: tempfile::tempdir()?,
            url: format!("{scheme}://{address}"),
        })
    }

    fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    async fn restart(&mut self, flags: &str) -> Result<()> {
        if let Some(mut process) = self.process.take() {
            process.kill().await?;
        }
        let process = Command::new(launcher()?.with_file_name("etcd"))
            .current_dir(self.folder.path())
            .args([
                "--listen-client-urls",
                &self.url,
                "--advertise-client-urls",
                &self.url,
            ])
            .args([
                "--listen-peer-urls=http://127.0.0.1:0",
                "--bcrypt-cost=4",
                "--unsafe-no-fsync",
            ])
            .args(["--heartbeat-interval=20", "--election-timeout=200"])
            .args(flags.split(' '))
            .stderr(Stdio::null())
            .kill_on_drop(true)
            .spawn()?;
        self.process = Some(process);
        Ok(())
    }

    fn options(&self) -> EtcdOptions {
        EtcdOptions {
            endpoints: vec![self.url.clone()],
            timeout: Duration::from_secs(60),
            ..EtcdOptions::default()
        }
    }

    /// Replaces the server's certificate with a self-signed one, which is also the authority for clients.
    fn new_authority(&self, name: &str) -> Result<Issuer<'static, KeyPair>> {
        let mut params = CertificateParams::new(vec!["127.0.0.1".to_owned()])?;
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate()?;
        fs::write(self.file("server.crt"), params.self_signed(&key)?.pem())?;
        fs::write(self.file("server.key"), key.serialize_pem())?;
        Ok(Issuer::new(params, key))
    }

    fn issue_client_certificate(
        &self,
        issuer: &Issuer<'_, KeyPair>,
        expiry_year: i32,
    ) -> Result<()> {
        let mut params = CertificateParams::new(vec!["host".to_owned()])?;
        params.not_after = date_time_ymd(expiry_year, 1, 1);
        let key = KeyPair::generate()?;
        fs::write(self.file("tls.crt"), params.signed_by(&key, issuer)?.pem())?;
        Ok(fs::write(self.file("tls.key"), key.serialize_pem())?)
    }
}

async fn write(store: &EtcdConfigStore) -> Result<()> {
    let put = Write::Put("key".into(), "value".into());
    Ok(store.write(vec![put], &[]).await?)
}

/// Waits until the store reports an outage with this cause.
async fn until_unavailable(store: &EtcdConfigStore, cause: &str) -> Result<()> {
    until(cause, WAIT_TIMEOUT, async || {
        let fault = store.probe().await.unwrap_err();
        eprintln!("{fault}");
        assert_eq!(fault.kind, FaultKind::ConfigstoreUnavailable);
        Ok(fault.message.contains(cause))
    })
    .await
}

#[tokio::test]
async fn certificates_and_authorities_are_read_again_and_each_refusal_shows_its_cause() -> Result<()>
{
    const FLAGS: &str = "--cert-file=server.crt --key-file=server.key --trusted-ca-file=server.crt --client-cert-auth";
    let mut member = Member::new("https")?;
    member.issue_client_certificate(&member.new_authority("first")?, 4000)?;
    fs::copy(member.file("server.crt"), member.file("ca.crt"))?;
    member.restart(FLAGS).await?;
    let store = EtcdConfigStore::new(EtcdOptions {
        ca: Some(member.file("ca.crt")),
        certificate: Some((member.file("tls.crt"), member.file("tls.key"))),
        ..member.options()
    });
    write(&store).await?;

    let second = member.new_authority("second")?;
    member.restart(FLAGS).await?;
    until_unavailable(&store, "invalid peer certificate").await?;
    fs::copy(member.file("server.crt"), member.file("ca.crt"))?;
    member.issue_client_certificate(&second, 2000)?;
    until_unavailable(&store, "CertificateExpired").await?;
    fs::write(member.file("tls.key"), "")?;
    until_unavailable(&store, "cannot use etcd.cert and etcd.key").await?;
    member.issue_client_certificate(&second, 4000)?;
    write(&store).await
}

#[tokio::test]
async fn the_store_logs_in_again_after_each_change_of_users_and_passwords() -> Result<()> {
    for tokens in ["simple", "jwt,priv-key=jwt.key,sign-method=HS256"] {
        let mut member = Member::new("http")?;
        fs::write(member.file("jwt.key"), "key")?;
        fs::write(member.file("password"), "first\n")?;
        member.restart(&format!("--auth-token={tokens}")).await?;
        let mut options = member.options();
        options.user = Some(("host".into(), String::new()));
        // A member that never responds delays no login.
        let silent = TcpListener::bind("127.0.0.1:0")?;
        options
            .endpoints
            .insert(0, silent.local_addr()?.to_string());
        let store = EtcdConfigStore::new(options).password_file(member.file("password"));
        write(&store).await?;

        let mut root = Client::connect([&member.url], None).await?;
        for name in ["root", "host"] {
            root.user_add(name, "first", None).await?;
            root.role_add(name).await?;
            root.user_grant_role(name, name).await?;
        }
        root.role_grant_permission(
            "host",
            Permission::read_write("configurator/").with_prefix(),
        )
        .await?;
        root.auth_enable().await?;
        write(&store).await?;

        let login = Some(("root".to_owned(), "first".to_owned()));
        root.update_user(login.clone()).await?;
        root.user_add("unrelated", "other", None).await?;
        store.probe().await?;

        root.update_user(login.clone()).await?;
        root.user_change_password("host", "second").await?;
        until_unavailable(&store, "authentication failed").await?;
        fs::write(member.file("password"), "second\n")?;
        write(&store).await?;

        root.update_user(login).await?;
        root.user_revoke_role("host", "host").await?;
        assert_eq!(
            store.get("key").await.unwrap_err().kind,
            FaultKind::ResourcePermission
        );
    }
    Ok(())
}

#[tokio::test]
async fn large_values_are_written_and_listed_in_parts() -> Result<()> {
    let mut member = Member::new("http")?;
    member.restart("--log-level=error").await?;
    let store = EtcdConfigStore::new(member.options());
    // The first page suggests that all values are small.
    let value = |number| "x".repeat(if number < 50 { 1 } else { 1 << 20 });
    let entries = Vec::from_iter((0..120).map(|number| (format!("{number:03}"), value(number))));
    let writes = entries
        .iter()
        .cloned()
        .map(|(key, value)| Write::Put(key, value));
    store.write(writes.collect(), &[]).await?;
    assert!(store.scan("").await? == entries);
    Ok(())
}

#[tokio::test]
async fn a_full_etcd_is_unavailable_and_a_probe_changes_nothing() -> Result<()> {
    let mut member = Member::new("http")?;
    member.restart("--quota-backend-bytes=1000000").await?;
    let store = EtcdConfigStore::new(member.options());
    store.claim("a").await?;
    write(&store).await?;
    let mut client = Client::connect([&member.url], None).await?;
    let mut revision =
        async || anyhow::Ok(client.get("a", None).await?.header().unwrap().revision());
    let before = revision().await?;
    store.probe().await?;
    assert_eq!(revision().await?, before);
    let large = Write::Put("large".into(), "x".repeat(1 << 20));
    assert!(store.write(vec![large], &[]).await.is_err());
    until_unavailable(&store, "database space exceeded").await?;
    store.claim("a").await?;
    assert!(!store.scan("").await?.is_empty());
    Ok(())
}
