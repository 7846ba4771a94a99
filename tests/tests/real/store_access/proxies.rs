//! The proxy of the environment.

use std::net::{IpAddr, Ipv4Addr};
use std::sync::{Arc, Mutex};

use anyhow::Result;
use configurator_modules::oci::{Registries, RegistryOptions};
use configurator_modules::{ModulePolicies, ModuleSource as _};
use configurator_network::{ClientOptions, Clients, NameResolver, NetworkError};
use configurator_sinks::secretstore::SecretStore as _;
use configurator_vault::{VaultAuth, VaultOptions, VaultSecretStore};
use expect_test::expect;

use crate::registry::mock_registry::{MockRequest, MockResponse, module, registry, status};

/// Resolves every name to this computer.
#[derive(Debug)]
struct Loopback;

#[async_trait::async_trait]
impl NameResolver for Loopback {
    async fn resolve(&self, _: &str) -> std::io::Result<Vec<IpAddr>> {
        Ok(vec![Ipv4Addr::LOCALHOST.into()])
    }
}

/// Returns a label that is too long for a DNS query. A client that bypasses the proxy fails without sending one.
fn long_label() -> String {
    "a".repeat(64)
}

async fn send_requests(port: &str) -> Result<()> {
    configurator_tests::loopback::confine();
    let options = VaultOptions::new(
        vec![format!("https://{}.test:8200", long_label())],
        VaultAuth::token("t"),
    );
    VaultSecretStore::new(options)?.probe().await.unwrap_err();

    let patterns = vec!["*.listed.test*".to_owned(), "127.*".to_owned()];
    let source =
        Registries::new(&RegistryOptions::default(), Arc::default()).proxy_hosts(patterns.clone());
    let module = serde_json::from_value(module("registry.listed.test"))?;
    source
        .fetch(&module, &ModulePolicies::default())
        .await
        .unwrap_err();

    // The guard still checks every other server, and every address in a URL.
    let options = ClientOptions {
        names: Arc::new(Loopback),
        ..ClientOptions::default()
    };
    let clients = Clients::new(options).proxy_hosts("", patterns);
    for host in ["unlisted.test", "exempt.listed.test"] {
        let url = format!("https://{host}:{port}").parse()?;
        let error = clients.client("", &url)?.get(url).send().await.unwrap_err();
        assert!(matches!(
            NetworkError::find_in(&error),
            Some(NetworkError::NotPermitted { .. })
        ));
    }
    assert!(
        clients
            .client("", &format!("https://127.0.0.1:{port}").parse()?)
            .is_err()
    );
    configurator_tests::loopback::assert_nothing_refused();
    Ok(())
}

#[tokio::test]
async fn only_vault_and_the_listed_registries_use_the_proxy() -> Result<()> {
    const TEST: &str = "store_access::proxies::only_vault_and_the_listed_registries_use_the_proxy";
    const PORT: &str = "PROXY_TEST_PORT";
    // A process cannot safely change its own environment, so a child process sends the requests.
    if let Ok(port) = std::env::var(PORT) {
        return send_requests(&port).await;
    }
    let seen = Arc::new(Mutex::new(String::new()));
    let log = seen.clone();
    let (proxy, _) = registry(Arc::new(move |request: &MockRequest| {
        let has_login = request.head.contains("proxy-authorization: basic");
        *log.lock().unwrap() +=
            &format!("{} {}, login: {has_login}\n", request.method, request.path);
        MockResponse::ThenClose(status("502 Bad Gateway"))
    }))
    .await?;
    for vault_proxy in [String::new(), format!("http://{proxy}")] {
        let output = tokio::process::Command::new(std::env::current_exe()?)
            .args(["--exact", TEST])
            .env(PORT, proxy.split_once(':').unwrap().1)
            .env("HTTPS_PROXY", format!("http://me:password@{proxy}"))
            .env("NO_PROXY", "exempt.listed.test")
            .env("VAULT_PROXY_ADDR", vault_proxy)
            .env_remove("VAULT_HTTP_PROXY")
            .output()
            .await?;
        assert!(output.status.success(), "{output:?}");
    }
    expect![[r#"
        CONNECT vault.test:8200, login: true
        CONNECT registry.listed.test:443, login: true
        CONNECT vault.test:8200, login: false
        CONNECT registry.listed.test:443, login: true
    "#]]
    .assert_eq(&seen.lock().unwrap().replace(&long_label(), "vault"));
    Ok(())
}
