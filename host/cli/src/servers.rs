//! Clients for the servers configured in the settings.

use std::path::Path;
use std::time::Duration;

use anyhow::Context as _;
use configurator_cluster::ConfigSource;
use configurator_etcd::{EtcdConfigStore, EtcdOptions};
use configurator_host::scope::HostScope;
use configurator_host::shards::Sharding;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::Selector;

use crate::connection::ConnectionArgs;
use crate::settings::{EtcdSettings, Settings};

/// Returns the scope of the host, which selects the Configurators that the host runs.
///
/// # Errors
/// Fails if the selector is invalid.
pub fn scope(settings: &Settings) -> anyhow::Result<HostScope> {
    let text = settings.selector.as_deref().unwrap_or_default();
    let selector = configurator_apiserver::label_selector(text)
        .map_err(|error| anyhow::anyhow!("selector {text:?}: {error}"))?;
    let selector: LabelSelector = serde_json::from_value(selector)?;
    let selector = Selector::try_from(selector)?;
    Ok(HostScope::default()
        .namespaces(settings.namespaces.iter().cloned())
        .selector(selector))
}

/// Returns the sharding configuration, if the settings enable sharding.
pub fn sharding(settings: &Settings, default_namespace: &str) -> Option<Sharding> {
    let given = &settings.sharding;
    let shards = given.shards?;
    let namespace = given.namespace.as_deref();
    let host = given.host.clone().unwrap_or_else(default_host_name);
    let mut sharding = Sharding::new(namespace.unwrap_or(default_namespace), &host);
    sharding.shards = shards;
    if let Some(name) = &given.name {
        sharding.name.clone_from(name);
    }
    if let Some(seconds) = given.lease_seconds {
        sharding.lease = Duration::from_secs(seconds);
    }
    Some(sharding)
}

/// Returns the name of the computer or Pod, converted to a valid Kubernetes name.
pub fn default_host_name() -> String {
    let name = configurator_files::variable("HOSTNAME")
        .or_else(|| configurator_files::read_text("/etc/hostname").ok())
        .unwrap_or_default();
    let plain = |letter: char| match letter.to_ascii_lowercase() {
        letter @ ('a'..='z' | '0'..='9') => letter,
        _ => '-',
    };
    // Leave room for the random suffix in the Lease name.
    let name: String = name.trim().chars().map(plain).take(48).collect();
    match name.trim_matches('-') {
        "" => "host".to_owned(),
        name => name.to_owned(),
    }
}

/// Returns the host's cluster address and credentials, from the kubeconfig or else from the Pod's service account. Unlike the other
/// commands, a host never uses a kubeconfig that its settings do not name.
///
/// # Errors
/// Fails if the host cannot read the kubeconfig or the service account.
pub fn cluster_source(settings: &Settings) -> anyhow::Result<ConfigSource> {
    if settings.kubeconfig.is_none() {
        return kube::Config::incluster()
            .map(ConfigSource::from)
            .context("not running in a Pod with a service account; pass --kubeconfig");
    }
    let connection = ConnectionArgs {
        kubeconfig: settings.kubeconfig.clone(),
        context: settings.context.clone(),
    };
    connection.source()
}

/// Returns the etcd config store, if the settings list any members.
///
/// # Errors
/// Fails if a setting is invalid or the host cannot read the password file.
pub fn etcd(settings: &EtcdSettings) -> anyhow::Result<Option<EtcdConfigStore>> {
    if settings.endpoints.is_empty() {
        return Ok(None);
    }
    let defaults = EtcdOptions::default();
    let certificate = match (&settings.cert, &settings.key) {
        (Some(cert), Some(key)) => Some((cert.clone(), key.clone())),
        (None, None) => None,
        _ => anyhow::bail!("etcd.cert and etcd.key must be set together"),
    };
    let user = match &settings.user {
        None => None,
        Some(user) => {
            let password = secret(
                settings.password.as_deref(),
                settings.password_file.as_deref(),
            )?
            .with_context(|| {
                format!("etcd.user is {user}, but no password is set; set etcd.password_file")
            })?;
            Some((user.clone(), password))
        }
    };
    let store = EtcdConfigStore::new(EtcdOptions {
        endpoints: settings.endpoints.clone(),
        prefix: settings.prefix.clone().unwrap_or(defaults.prefix),
        ca: settings.ca.clone(),
        certificate,
        user,
        timeout: settings
            .timeout_seconds
            .map_or(defaults.timeout, Duration::from_secs),
    });
    Ok(Some(match (&settings.password, &settings.password_file) {
        (None, Some(file)) => store.password_file(file.clone()),
        _ => store,
    }))
}

/// Returns a secret that the settings give directly or in a file.
fn secret(text: Option<&str>, file: Option<&Path>) -> anyhow::Result<Option<String>> {
    match (text, file) {
        (Some(text), _) => Ok(Some(text.to_owned())),
        (None, Some(file)) => {
            let text = configurator_files::read_text(file)
                .with_context(|| format!("cannot read {}", file.display()))?;
            Ok(Some(text.trim_end().to_owned()))
        }
        (None, None) => Ok(None),
    }
}
