//! `configurator doctor`: checks the environment, and explains how to fix each problem.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::{Command, ExitCode, Stdio};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use clap::Args;
use configurator_build::rust_toolchain::{TARGET, Toolchain};
use configurator_cluster::objects;
use configurator_console::queries::hosts;
use configurator_core::evidence::Doubt;
use configurator_guest::source::SourceLanguage;
use configurator_resource::{ClusterConfigurator, Configurator, key_of};
use jiff::fmt::rfc2822::DateTimeParser;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use kube::Client;
use kube::api::{ApiResource, DynamicObject, GetParams, ListParams};

use crate::cache::CacheFolderArgs;
use crate::configurators::doubts::{self, Doubts};
use crate::connection::NamespaceArgs;
use crate::escape::Escaped;
use crate::host_pods;
use crate::manifests::is_current;
use crate::style::{BAD, GOOD, WAITING};

/// The API group of the host's resources.
const GROUP: &str = "configurator.dev";
/// The path of the CustomResourceDefinitions.
const DEFINITIONS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
/// The time that each check of the cluster may take.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The largest accepted difference between the local clock and the API server's clock.
const MAX_SKEW: SignedDuration = SignedDuration::from_secs(10);
/// Each tool, the arguments that print its version, and its purpose.
const TOOLS: [(&str, &str, &str); 5] = [
    ("cargo", "--version", "build modules in Rust"),
    ("go", "version", "build modules in Go"),
    (
        "node",
        "--version",
        "build modules in JavaScript or TypeScript",
    ),
    ("python3", "--version", "build modules in Python or C"),
    ("kubectl", "version --client", "fetch recordings"),
];
/// The permissions that the commands need in the user's namespace.
const PERMISSIONS: [Permission; 6] = [
    ("get", GROUP, "configurators"),
    ("list", GROUP, "configurators"),
    ("patch", GROUP, "configurators"),
    ("create", GROUP, "commands"),
    ("list", GROUP, "objectsets"),
    ("list", "", "events"),
];
/// The permissions that the commands need for ClusterConfigurators.
const CLUSTER_PERMISSIONS: [Permission; 3] = [
    ("get", GROUP, "clusterconfigurators"),
    ("list", GROUP, "clusterconfigurators"),
    ("patch", GROUP, "clusterconfigurators"),
];
/// The permissions that `logs` and `recordings fetch` need in the namespace of the hosts.
const POD_PERMISSIONS: [Permission; 3] = [
    ("list", "", "pods"),
    ("get", "", "pods/log"),
    ("create", "", "pods/exec"),
];

/// A verb, an API group, and a resource with an optional subresource.
type Permission = (&'static str, &'static str, &'static str);

/// Check the environment.
#[derive(Args)]
pub struct DoctorArgs {
    /// Check only the tools and the cache.
    #[arg(long)]
    no_cluster: bool,
    /// Namespace of the hosts' Pods.
    #[arg(long, value_name = "NAMESPACE", default_value = "configurator", env = doubts::NAMESPACE_VARIABLE)]
    host_namespace: String,
    #[command(flatten)]
    cache: CacheFolderArgs,
    #[command(flatten)]
    cluster: NamespaceArgs,
}

/// Prints one line per check. The exit code is 1 if a check fails. A missing tool is only a warning, because each tool is optional.
pub fn doctor(args: &DoctorArgs) -> ExitCode {
    for (program, arguments, purpose) in TOOLS {
        let found = tool_version(program, arguments)
            .with_context(|| format!("not found; to {purpose}, install it and add it to PATH"));
        let has_cargo = program == "cargo" && found.is_ok();
        report_optional(program, found);
        if has_cargo {
            report_optional(TARGET, check_rust_target());
        }
    }
    report_optional("interpreters", check_interpreters());
    report_optional("charts", check_charts());
    let mut is_healthy = report("cache", check_cache(&args.cache));
    if !args.no_cluster {
        let checked = args
            .cluster
            .run(async |client| Ok(check_cluster(client, &args.host_namespace).await));
        is_healthy &= checked.unwrap_or_else(|error| report("cluster", Err(error)));
    }
    match is_healthy {
        true => ExitCode::SUCCESS,
        false => ExitCode::FAILURE,
    }
}

/// Prints the result of a check, and returns whether it passed.
fn report(check: &str, result: Result<String>) -> bool {
    match &result {
        Ok(detail) => outln!("{GOOD}✓{GOOD:#} {check}: {}", Escaped(detail)),
        Err(error) => {
            outln!(
                "{BAD}✗{BAD:#} {check}: {}",
                Escaped(crate::errors::explain(error))
            );
        }
    }
    result.is_ok()
}

/// Prints the result of a check whose failure is only a warning.
fn report_optional(check: &str, result: Result<String>) {
    match result {
        Ok(detail) => drop(report(check, Ok(detail))),
        Err(error) => {
            let reason = Escaped(crate::errors::explain(&error));
            outln!("{WAITING}!{WAITING:#} {check}: {reason}");
        }
    }
}

fn tool_version(program: &str, arguments: &str) -> Option<String> {
    let output = Command::new(program)
        .args(arguments.split(' '))
        .stdin(Stdio::null())
        .output();
    let output = output.ok().filter(|output| output.status.success())?;
    let printed = String::from_utf8_lossy(&output.stdout);
    Some(printed.lines().next().unwrap_or_default().to_owned())
}

fn check_rust_target() -> Result<String> {
    let toolchain = Toolchain::find(Path::new(".")).map_err(|_| {
        anyhow!("not found; to build modules in Rust, run `rustup target add {TARGET}`")
    })?;
    Ok(format!("rustc {}", toolchain.version()))
}

fn check_interpreters() -> Result<String> {
    for language in [SourceLanguage::JavaScript, SourceLanguage::Python] {
        crate::builtin_modules::find_interpreter(language, &[]).map_err(anyhow::Error::msg)?;
    }
    Ok("JavaScript and Python run as module.source, without any tool".to_owned())
}

fn check_charts() -> Result<String> {
    crate::builtin_modules::find_chart_interpreter(&[]).map_err(anyhow::Error::msg)?;
    Ok("Helm charts run as modules, without any tool".to_owned())
}

fn check_cache(args: &CacheFolderArgs) -> Result<String> {
    let cache = args.open()?;
    let mut modules = cache.list().context("cannot read the folder")?;
    modules.retain(|module| module.is_compatible);
    let damaged = modules
        .iter()
        .filter_map(|module| cache.verify(module))
        .count();
    ensure!(
        damaged == 0,
        "{damaged} of {} compiled modules are unusable; run `configurator cache prune`",
        modules.len()
    );
    Ok(format!("{} compiled modules", modules.len()))
}

async fn check_cluster(client: &Client, host_namespace: &str) -> bool {
    if !report("cluster", with_timeout(check_server(client)).await) {
        return false;
    }
    let is_healthy = report("clock", with_timeout(check_clock(client)).await)
        & report("resources", with_timeout(check_resources(client)).await)
        & report("permissions", with_timeout(check_permissions(client)).await)
        & check_hosts(client, host_namespace).await;
    // A replica that waits has no Lease. Another check reports a missing permission.
    for pod in with_timeout(host_pods::unready(client, host_namespace))
        .await
        .unwrap_or_default()
    {
        let warning = anyhow!(
            "the replica {pod} is not ready, which holds up a rollout; if that lasts, read `kubectl logs --namespace {host_namespace} {pod}` and the Pod's Events"
        );
        report_optional("hosts", Err(warning));
    }
    // The hosts may run another release than this program, so a difference is only a warning.
    if let Err(error) = with_timeout(check_definitions(client)).await {
        report_optional("CRDs", Err(error));
    }
    // The remaining permissions are optional, because a tenant does not need them.
    let cluster_wide = with_timeout(check_cluster_permissions(client)).await;
    report_optional("cluster permissions", cluster_wide);
    let pods = with_timeout(check_pod_permissions(client, host_namespace)).await;
    report_optional("Pod permissions", pods);
    is_healthy
}

/// Fails if a Configurator or a conversion lacks a host, or if webhooks are broken. Only warns about missing evidence, and
/// about a status that a host may be about to write.
async fn check_hosts(client: &Client, host_namespace: &str) -> bool {
    let mut found = Vec::new();
    let kinds = [
        (ApiResource::erase::<ClusterConfigurator>(&()), &[""][..]),
        (
            ApiResource::erase::<Configurator>(&()),
            &["", client.default_namespace()],
        ),
    ];
    for (kind, namespaces) in kinds {
        for namespace in namespaces {
            let api = objects::api_for(client.clone(), &kind, namespace);
            // Other checks report a missing permission or resource.
            if let Ok(Ok(list)) =
                tokio::time::timeout(TIMEOUT, api.list(&ListParams::default())).await
            {
                found.extend(list);
                break;
            }
        }
    }
    let (evidence, mut all) = (
        hosts::gather(client, Some(host_namespace)).await,
        Doubts::default(),
    );
    let is_fatal = |doubt: &Doubt| doubt.is_proven() && *doubt != Doubt::Outdated;
    let mut without_host = Vec::new();
    for object in &found {
        let (key, doubts) = (key_of(object), doubts::of_untyped(&evidence, object));
        if doubts.iter().any(|doubt| {
            matches!(
                doubt,
                Doubt::NoHost | Doubt::OnlyOtherHosts | Doubt::UnheldShards(..)
            )
        }) {
            without_host.push(key.to_string());
        }
        all.add(&key, doubts);
    }
    if all.of_hosts.is_empty() {
        let result = match hosts::doubts(&evidence, None).first() {
            Some(doubt) => Err(anyhow!(hosts::message(doubt))),
            None => Ok("alive".to_owned()),
        };
        report_optional("hosts", result);
    }
    let mut is_healthy = true;
    for (doubt, line) in all.lines() {
        match is_fatal(doubt) {
            true => is_healthy = report("hosts", Err(anyhow!(line))),
            false => report_optional("hosts", Err(anyhow!(line))),
        }
    }
    warn_about_unready(&found);
    for object in &found {
        for condition in objects::items(&object.data, "/status/conditions") {
            let [name, status, reason, message] = ["/type", "/status", "/reason", "/message"]
                .map(|field| objects::text(condition, field));
            if name == "WebhooksReady" && status == "False" {
                is_healthy = report(
                    "webhooks",
                    Err(anyhow!("{}: {reason}: {message}", key_of(object))),
                );
            }
        }
    }
    match with_timeout(crate::conversions::stranded(client, &without_host)).await {
        Ok(stranded) => {
            for message in stranded {
                is_healthy = report("conversions", Err(anyhow!(message)));
            }
        }
        // A tenant may not list CRDs.
        Err(error) => report_optional("conversions", Err(error)),
    }
    is_healthy
}

/// Prints one warning per reason why Configurators are not ready.
fn warn_about_unready(configurators: &[DynamicObject]) {
    let mut by_reason = BTreeMap::<&str, Vec<String>>::new();
    for object in configurators {
        for condition in objects::items(&object.data, "/status/conditions") {
            let [name, status, reason] =
                ["/type", "/status", "/reason"].map(|field| objects::text(condition, field));
            if name == "Ready" && status != "True" {
                by_reason
                    .entry(reason)
                    .or_default()
                    .push(key_of(object).to_string());
            }
        }
    }
    for (reason, names) in by_reason {
        let names = doubts::abridged(&names);
        let warning =
            anyhow!("{names}: not ready ({reason}); `configurator status NAME` shows why");
        report_optional("configurators", Err(warning));
    }
}

async fn with_timeout<T>(check: impl Future<Output = Result<T>>) -> Result<T> {
    let result = tokio::time::timeout(TIMEOUT, check).await;
    result.map_err(|_| {
        anyhow!("no response within {TIMEOUT:?}; check the server's address and your network")
    })?
}

async fn check_server(client: &Client) -> Result<String> {
    let version = client.apiserver_version().await.map_err(|error| {
        anyhow!(
            "{}; check the address and credentials in the kubeconfig",
            objects::describe_error(&error)
        )
    })?;
    Ok(format!("Kubernetes {}", version.git_version))
}

async fn check_clock(client: &Client) -> Result<String> {
    let request = http::Request::get("/version").body(kube::client::Body::empty())?;
    let sent = Timestamp::now();
    let response = client.send(request).await?;
    let date = response.headers().get(http::header::DATE);
    let date = date.context("the response has no Date header; check whether a proxy removes it")?;
    check_skew(
        DateTimeParser::new().parse_timestamp(date)?,
        sent,
        Timestamp::now(),
    )
}

/// Compares the server's time with the interval of the request, so that a slow response does not count as skew.
fn check_skew(server: Timestamp, sent: Timestamp, received: Timestamp) -> Result<String> {
    let skew = sent
        .duration_since(server)
        .max(server.duration_since(received));
    ensure!(
        skew <= MAX_SKEW,
        "the clocks of this machine and the API server differ by {} s; synchronize both with NTP",
        skew.as_secs()
    );
    Ok(format!("within {} s of the API server", MAX_SKEW.as_secs()))
}

async fn check_resources(client: &Client) -> Result<String> {
    let served = match client
        .list_api_group_resources(&format!("{GROUP}/v1alpha1"))
        .await
    {
        Ok(list) => list.resources,
        Err(error) if objects::is_missing(&error) => Vec::new(),
        Err(error) => return Err(anyhow!(objects::describe_error(&error))),
    };
    let definitions = configurator_resource::definitions();
    let plurals = definitions
        .iter()
        .map(|crd| objects::text(crd, "/spec/names/plural"));
    let missing = Vec::from_iter(plurals.filter(|name| served.iter().all(|one| one.name != *name)));
    ensure!(
        missing.is_empty(),
        "the cluster does not serve {}; run `configurator crds | kubectl apply --server-side --force-conflicts -f -`",
        missing.join(", ")
    );
    Ok(format!("all {GROUP} CRDs are installed"))
}

/// Fails if an installed definition differs from this program's. Skips those that are missing, or that the user may not read.
async fn check_definitions(client: &Client) -> Result<String> {
    let mut different = Vec::new();
    for definition in configurator_resource::each_definition() {
        let name = objects::text(&definition, "/metadata/name");
        let get = kube::core::Request::new(DEFINITIONS).get(name, &GetParams::default())?;
        if let Ok(live) = client.request(get).await
            && !is_current(&definition, &live)
        {
            different.push(name.to_owned());
        }
    }
    ensure!(
        different.is_empty(),
        "the cluster has another version of {} than this program; if you upgrade to its release, run `configurator crds | kubectl apply --server-side --force-conflicts -f -`",
        different.join(", ")
    );
    Ok(String::new())
}

/// Returns the permissions that the user lacks. An empty namespace means the whole cluster.
async fn denied_permissions(
    client: &Client,
    namespace: &str,
    permissions: &[Permission],
) -> Result<Vec<String>> {
    let mut denied = Vec::new();
    for &(verb, group, resource) in permissions {
        let mut parts = resource.split('/').map(str::to_owned);
        let attributes = ResourceAttributes {
            namespace: Some(namespace.to_owned()),
            verb: Some(verb.to_owned()),
            group: Some(group.to_owned()),
            resource: parts.next(),
            subresource: parts.next(),
            ..ResourceAttributes::default()
        };
        let answer = objects::is_allowed(client, attributes).await;
        if !answer.map_err(|error| anyhow!(objects::describe_error(&error)))? {
            denied.push(format!("{verb} {resource}"));
        }
    }
    Ok(denied)
}

async fn check_permissions(client: &Client) -> Result<String> {
    let namespace = client.default_namespace();
    let denied = denied_permissions(client, namespace, &PERMISSIONS).await?;
    ensure!(
        denied.is_empty(),
        "in the namespace {namespace:?} you may not {}; ask for a Role that allows this, or pass --namespace",
        denied.join(", ")
    );
    Ok(format!(
        "you can manage Configurators in the namespace {namespace:?}"
    ))
}

async fn check_cluster_permissions(client: &Client) -> Result<String> {
    let denied = denied_permissions(client, "", &CLUSTER_PERMISSIONS).await?;
    ensure!(
        denied.is_empty(),
        "you may not {}; to manage ClusterConfigurators, ask for a ClusterRole that allows this",
        denied.join(", ")
    );
    Ok("you can manage ClusterConfigurators".to_owned())
}

async fn check_pod_permissions(client: &Client, namespace: &str) -> Result<String> {
    let denied = denied_permissions(client, namespace, &POD_PERMISSIONS).await?;
    ensure!(
        denied.is_empty(),
        "in the namespace {namespace:?} you may not {}; to read logs and fetch recordings, ask for a Role that allows this, or pass --host-namespace",
        denied.join(", ")
    );
    Ok(format!(
        "you can read logs and fetch recordings in the namespace {namespace:?}"
    ))
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;

    #[test]
    fn skew_counts_in_both_directions_but_a_slow_response_does_not() {
        let lines = [
            [100, 100, 101],
            [130, 100, 160],
            [40, 100, 101],
            [161, 100, 101],
        ]
        .map(|times| {
            let [server, sent, received] =
                times.map(|second| Timestamp::from_second(second).unwrap());
            check_skew(server, sent, received).unwrap_or_else(|error| error.to_string()) + "\n"
        });
        expect![[r#"
            within 10 s of the API server
            within 10 s of the API server
            the clocks of this machine and the API server differ by 60 s; synchronize both with NTP
            the clocks of this machine and the API server differ by 60 s; synchronize both with NTP
        "#]]
        .assert_eq(&lines.concat());
    }
}
