//! Runs a [credential plugin](https://kubernetes.io/docs/reference/access-authn-authz/authentication/#client-go-credential-plugins).

use std::io::{self, IsTerminal as _};
use std::process::Stdio;
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_network::tls;
use kube::config::{ExecConfig, ExecInteractiveMode};
use serde_json::{Map, Value, json};
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;

use crate::credential::{Credential, Identity, bearer};
use crate::error::AccessError;
use crate::objects::text;

/// The time after which the client kills a plugin.
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout on a terminal, where a plugin may wait for a person.
const TERMINAL_TIMEOUT: Duration = Duration::from_secs(240);
/// The maximum size of a plugin's output, in bytes.
const MAX_OUTPUT: usize = 1 << 20;

/// Runs the plugin. An error shows neither its arguments, its variables nor its output, because they can contain secrets.
pub(super) async fn run(plugin: &ExecConfig) -> Result<Credential, AccessError> {
    let name = plugin.command.as_deref().unwrap_or_default();
    let limit = match io::stdin().is_terminal() || io::stderr().is_terminal() {
        true => TERMINAL_TIMEOUT,
        false => TIMEOUT,
    };
    tokio::time::timeout(limit, output(name, plugin))
        .await
        .unwrap_or_else(|_| {
            Err(AccessError::new(format!(
                "it did not finish within {limit:?}"
            )))
        })
        .and_then(|output| parse(&output))
        .map_err(|error| {
            AccessError::new(format!("the credential plugin {name:?} failed: {error}"))
        })
}

fn command(name: &str, plugin: &ExecConfig) -> Command {
    let is_interactive =
        plugin.interactive_mode != Some(ExecInteractiveMode::Never) && io::stdin().is_terminal();
    let mut spec = Map::from_iter([("interactive".to_owned(), json!(is_interactive))]);
    if plugin.provide_cluster_info {
        spec.insert("cluster".to_owned(), json!(plugin.cluster));
    }
    let info = json!({"apiVersion": plugin.api_version, "kind": "ExecCredential", "spec": spec});
    let variables = plugin.env.iter().flatten();
    let mut command = Command::new(name);
    command
        .args(plugin.args.iter().flatten())
        .envs(variables.filter_map(|entry| {
            Some((
                entry.get("name")?,
                entry.get("value").map_or("", String::as_str),
            ))
        }))
        .env("KUBERNETES_EXEC_INFO", info.to_string())
        .stdin(match is_interactive {
            true => Stdio::inherit(),
            false => Stdio::null(),
        })
        .stdout(Stdio::piped())
        .kill_on_drop(true);
    for variable in plugin.drop_env.iter().flatten() {
        command.env_remove(variable);
    }
    command
}

async fn output(name: &str, plugin: &ExecConfig) -> Result<Vec<u8>, AccessError> {
    let mut child = command(name, plugin).spawn().map_err(|error| {
        let hint = plugin
            .install_hint
            .as_deref()
            .map(str::trim)
            .filter(|hint| !hint.is_empty());
        let hint = hint.unwrap_or("install it, or correct `exec.command` in the kubeconfig");
        AccessError::new(format!("{error}; {hint}"))
    })?;
    let unreadable = |error: io::Error| AccessError::caused("cannot read its output", &error);
    let mut output = Vec::new();
    if let Some(stdout) = child.stdout.take() {
        stdout
            .take(MAX_OUTPUT as u64 + 1)
            .read_to_end(&mut output)
            .await
            .map_err(unreadable)?;
    }
    if output.len() > MAX_OUTPUT {
        return Err(AccessError::new(format!(
            "it printed more than {MAX_OUTPUT} bytes"
        )));
    }
    let status = child.wait().await.map_err(unreadable)?;
    match status.success() {
        true => Ok(output),
        false => Err(AccessError::new(format!(
            "{status}; see its messages on standard error"
        ))),
    }
}

fn parse(output: &[u8]) -> Result<Credential, AccessError> {
    let output: Value = configurator_yaml::from_slice(output).unwrap_or_default();
    let field = |name: &str| {
        Some(text(&output, &format!("/status/{name}")).to_owned()).filter(|value| !value.is_empty())
    };
    let expiry = field("expirationTimestamp")
        .map(|time| time.parse::<jiff::Timestamp>())
        .transpose()
        .map_err(|_| AccessError::new("its expirationTimestamp does not follow RFC 3339"))?;
    let credential = Credential {
        authorization: field("token")
            .map(|token| bearer(&token, "its output"))
            .transpose()?,
        identity: Identity::new(
            field("clientCertificateData").map(String::into_bytes),
            field("clientKeyData").map(String::into_bytes),
        )?,
        expires_at: expiry.map(|time| Timestamp::from_millis(time.as_millisecond())),
    };
    if let Some(identity) = &credential.identity {
        tls::identity(&identity.certificate, &identity.key)
            .map_err(|error| AccessError::new(format!("cannot use its certificate: {error}")))?;
    }
    match credential.is_empty() {
        true => Err(AccessError::new(
            "it must print an ExecCredential with a token or a certificate",
        )),
        false => Ok(credential),
    }
}
