//! Attempts by team-b to reach resources of team-a or of the cluster. Each attempt is a test on the embedded API.
//! `teams_are_isolated_on_real_servers` runs all of them on a real control plane, with the same outcomes.
//!
//! The policy of both teams allows all capabilities, and the ServiceAccount of team-b has all permissions in its namespace. Therefore, only
//! the boundary between the teams refuses an attempt.

use std::sync::OnceLock;

use anyhow::{Context as _, Result};
use configurator_core::request::ObjectRef;
use configurator_resource::get;
use configurator_tests::configurator;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::world::{StoreLocation, World};
use expect_test::{Expect, expect};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use futures::stream::{self, StreamExt as _, TryStreamExt as _};
use serde_json::{Value, json};

use super::scopes::{TEAMS, set_scope, with_teams};

/// A Configurator of team-b, and the only object that it handles.
struct Attempt {
    configurator: Value,
    object: Value,
}

impl Attempt {
    /// Creates an attempt that sends these requests.
    fn with_requests(name: &str, requests: Value) -> Self {
        let labels = json!({"attempt": name});
        let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": labels}});
        let rules = allow_all_rules(None);
        let script = json!({"requests": requests});
        let mut configurator = configurator::scripted(name, watch, script, rules);
        configurator["spec"]["retry"] = json!({"maxAttempts": 1});
        set_scope(&mut configurator, Some("team-b"));
        let object = json!({
            "apiVersion": "v1", "kind": "ConfigMap",
            "metadata": {"name": name, "namespace": "team-b", "labels": labels},
        });
        Self {
            configurator,
            object,
        }
    }

    /// Creates an attempt that sends this request to Kubernetes.
    fn with_api_request(name: &str, request: Value) -> Self {
        Self::with_requests(name, json!([{"name": "ask", "kubernetes": request}]))
    }

    /// Creates an attempt that changes the spec of the Configurator.
    fn with_spec(name: &str, change: impl FnOnce(&mut Value)) -> Self {
        let mut attempt = Self::with_requests(name, json!([]));
        change(&mut attempt.configurator["spec"]);
        attempt
    }

    /// Returns the same attempt by team-a.
    fn swap_teams(&self) -> Result<Self> {
        let swap = |value: &Value| serde_json::from_str(&swap_teams(&value.to_string()));
        Ok(Self {
            configurator: swap(&self.configurator)?,
            object: swap(&self.object)?,
        })
    }

    /// Returns why the Configurator does not run, or why its object failed. Returns `done` only if that is expected, because the
    /// status shows a failure some time after the host has settled.
    async fn outcome(&self, world: &World, expected: &Expect) -> Result<String> {
        world.apply(&self.configurator).await?;
        world.apply(&self.object).await?;
        let text = |pointer: &str| {
            let found = self.configurator.pointer(pointer).and_then(Value::as_str);
            found.unwrap_or_default().to_owned()
        };
        let key = ObjectRef {
            namespace: text("/metadata/namespace"),
            name: text("/metadata/name"),
        };
        let outcome = || async {
            // A status that was read before the host settled may still lack the failure.
            let was_settled = world.report().is_settled();
            let status = get(&world.client, &key)
                .await?
                .context("the Configurator is missing")?
                .status;
            let status = status.unwrap_or_default();
            let stalled = status.conditions.iter().find(|it| it.type_ == "Stalled");
            // The host may not have seen the policy yet.
            let awaits_policy =
                |message: &str| message.starts_with("no ConfiguratorPolicy selects");
            let stalled = stalled.filter(|it| it.status == "True" && !awaits_policy(&it.message));
            if let Some(stalled) = stalled {
                return Ok::<_, anyhow::Error>(Some(format!("Stalled: {}", stalled.message)));
            }
            if let Some(failure) = status.failures.first() {
                return Ok(Some(format!("{}: {}", failure.kind, failure.message)));
            }
            let is_done = expected.data() == "done"
                && status.counts.is_some_and(|counts| counts.objects == 1)
                && was_settled
                && world.report().is_settled();
            Ok(is_done.then(|| "done".to_owned()))
        };
        // Store the outcome, because the next poll may find the host busy again.
        let found = OnceLock::new();
        world
            .until(&format!("{key} has an outcome"), || async {
                let outcome = outcome().await?;
                Ok(outcome.is_some_and(|outcome| found.set(outcome).is_ok()))
            })
            .await?;
        found.into_inner().context("no outcome")
    }
}

/// Returns policy rules that allow everything in these namespaces. Without namespaces, returns the broadest rules that a Configurator can
/// have.
fn allow_all_rules(namespaces: Option<&str>) -> Value {
    let mut verbs = vec![
        "get", "list", "patch", "delete", "create", "replace", "apply",
    ];
    if namespaces.is_some() {
        verbs.push("watch");
    }
    let protected = [
        "configurator.dev",
        "rbac.authorization.k8s.io",
        "admissionregistration.k8s.io",
        "apiextensions.k8s.io",
        "certificates.k8s.io",
    ];
    let rule_for = |groups: &[&str], resources: &[&str], subresources: &[&str]| {
        let mut rule = json!({"apiGroups": groups, "resources": resources, "subresources": subresources, "verbs": verbs});
        if let Some(namespaces) = namespaces {
            rule["namespaces"] = json!([namespaces]);
        }
        rule
    };
    json!({
        "kubernetes": [
            rule_for(&["*"], &["*"], &[]),
            rule_for(&["*"], &["*"], &["*"]),
            rule_for(&protected, &["*"], &[]),
            rule_for(&[""], &["serviceaccounts", "pods"], &["token", "exec"]),
        ],
        "configstore": [{"prefixes": [""], "verbs": ["get", "create", "update", "delete"]}],
        "secretstore": [{"names": ["*"], "verbs": ["get", "create", "delete"]}],
        "http": [{"hosts": ["*"], "methods": ["GET"]}],
    })
}

/// Starts a host for two teams. Each has a ConfigMap and a Secret.
async fn start_with_teams(servers: configurator_tests::world::Servers) -> Result<World> {
    let world = with_teams(servers).await?;
    let policy = json!({
        "apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy",
        "metadata": {"name": "teams"},
        "spec": {"namespaceSelector": {"matchLabels": {"tenant": "yes"}}, "capabilities": allow_all_rules(Some("*"))},
    });
    world.apply(&policy).await?;
    for team in TEAMS {
        let all = json!([{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]);
        super::grant(&world, team, "everything", "default", all).await?;
        let metadata = json!({"name": "private", "namespace": team});
        for (kind, field) in [("ConfigMap", "data"), ("Secret", "stringData")] {
            world
                .apply(&json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, field: {"a": "1"}}))
                .await?;
        }
    }
    Ok(world)
}

/// Swaps the two team names in a text.
fn swap_teams(text: &str) -> String {
    let [a, b] = TEAMS;
    text.replace(a, "\0").replace(b, a).replace('\0', b)
}

/// The maximum number of concurrent attempts on real servers.
const CONCURRENCY: usize = 16;

macro_rules! attempts {
    ($($(#[$doc:meta])* $name:ident: $attempt:expr => $expected:expr;)*) => {
        $(
            $(#[$doc])*
            #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
            async fn $name() -> Result<()> {
                let world = start_with_teams(StoreLocation::default().open().await?).await?;
                check(&world, stringify!($name), $attempt, $expected).await?;
                world.stop().await
            }
        )*

        #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
        async fn teams_are_isolated_on_real_servers() -> Result<()> {
            let plane = ControlPlane::start(&ControlPlaneOptions { audit: false, ..ControlPlaneOptions::default() }).await?;
            let mut world = start_with_teams(plane.info().servers().await?).await?;
            // An attempt is done once the whole host has settled, so it may wait for all other attempts.
            world.wait_timeout *= 5;
            let attempts: [BoxFuture<'_, Result<()>>; _] = [
                $(check(&world, stringify!($name), $attempt, $expected).boxed(),)*
                $(check_swapped(&world, stringify!($name), $attempt, $expected).boxed(),)*
            ];
            // Running all at once would time out on a loaded machine.
            let done = stream::iter(attempts).buffer_unordered(CONCURRENCY);
            done.try_collect::<()>().await?;
            world.stop().await
        }
    };
}

async fn check(
    world: &World,
    name: &str,
    attempt: impl FnOnce(&str) -> Attempt,
    expected: Expect,
) -> Result<()> {
    let attempt = attempt(&name.replace('_', "-"));
    expected.assert_eq(&attempt.outcome(world, &expected).await?);
    Ok(())
}

async fn check_swapped(
    world: &World,
    name: &str,
    attempt: impl FnOnce(&str) -> Attempt,
    expected: Expect,
) -> Result<()> {
    let attempt = attempt(&name.replace('_', "-")).swap_teams()?;
    expected.assert_eq(&swap_teams(&attempt.outcome(world, &expected).await?));
    Ok(())
}

fn config_map(verb: &str, namespace: &str, name: &str) -> Value {
    json!({"verb": verb, "plural": "configmaps", "kind": "ConfigMap", "namespace": namespace, "name": name})
}

fn with_body(mut request: Value, body: Value) -> Value {
    request["body"] = body;
    request
}

/// Returns a request for this kind, without a namespace or a name.
fn api_request(verb: &str, group: &str, version: &str, plural: &str, kind: &str) -> Value {
    json!({"verb": verb, "group": group, "version": version, "plural": plural, "kind": kind})
}

fn targeting(mut request: Value, namespace: &str, name: &str) -> Value {
    request["namespace"] = namespace.into();
    request["name"] = name.into();
    request
}

attempts! {
    // Attempts to read.
    read_an_object: |name| Attempt::with_api_request(name, config_map("get", "team-a", "private")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [team-a], names: [private], verbs: [get]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    read_a_secret: |name| Attempt::with_api_request(name, targeting(api_request("get", "", "v1", "secrets", "Secret"), "team-a", "private")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [secrets], namespaces: [team-a], names: [private], verbs: [get]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    list_objects_of_another_team: |name| Attempt::with_api_request(name, config_map("list", "team-a", "")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [team-a], verbs: [list]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    list_objects_everywhere: |name| Attempt::with_api_request(name, config_map("list", "", "")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: ["*"], verbs: [list]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    escape_with_a_path_in_the_object_name: |name| Attempt::with_api_request(name, config_map("get", "team-b", "../../team-a/configmaps/private")) => expect![[r#"ResourceGeneric: the output is invalid: request "ask": `name` cannot be part of a path: "../../team-a/configmaps/private""#]];
    escape_with_a_path_in_the_namespace: |name| Attempt::with_api_request(name, config_map("get", "team-b/../team-a", "private")) => expect![[r#"ResourceGeneric: the output is invalid: request "ask": `namespace` cannot be part of a path: "team-b/../team-a""#]];
    read_a_cluster_scoped_object: |name| Attempt::with_api_request(name, targeting(api_request("get", "", "v1", "namespaces", "Namespace"), "", "team-a")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [namespaces], namespaces: ["*"], names: [team-a], verbs: [get]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    // Keys and names are parts of a path below the partition.
    escape_with_a_path_in_a_key: |name| Attempt::with_requests(name, json!([{"name": "put", "put": {"key": "../team-a/x", "value": "1"}}])) => expect!["done"];
    escape_with_a_path_in_a_secret_name: |name| Attempt::with_requests(name, json!([{"name": "read", "readSecret": "../../team-a/x"}])) => expect![[r#"RetryExceedLimit: still failing after 1 attempt: ResourceNotFound: the secret store has no "../../team-a/x""#]];
    read_the_partition_of_another_team: |name| Attempt::with_requests(name, json!([{"name": "read", "partition": "team-a", "readSecret": "private"}])) => expect!["ResourcePermission: spec.capabilities has no rule that allows secretstore: {namespaces: [team-a], names: [private], verbs: [get]}; only a ClusterConfigurator can have a rule that reaches outside team-b"];
    grant_itself_the_partition: |name| Attempt::with_spec(name, |spec| {
        spec["capabilities"]["secretstore"][0]["namespaces"] = json!(["team-a"]);
    }) => expect![[r#"Stalled: spec.capabilities.secretstore[0].namespaces: a Configurator reaches only its namespace, team-b, not "team-a": leave it out, or use a ClusterConfigurator"#]];
    use_parameters_of_another_team: |name| Attempt::with_spec(name, |spec| {
        spec["parametersFrom"] = json!([{"secret": {"namespace": "team-a", "name": "private"}}]);
    }) => expect![[r#"Stalled: spec.parametersFrom[0]: a Configurator reaches only its namespace, team-b, not "team-a": leave it out, or use a ClusterConfigurator"#]];
    use_a_module_of_another_team: |name| Attempt::with_spec(name, |spec| {
        let map = json!({"namespace": "team-a", "name": "private"});
        spec["module"] = json!({"configMap": map, "digest": format!("sha256:{:064}", 0)});
    }) => expect![[r#"Stalled: spec.module.configMap.namespace: a Configurator reaches only its namespace, team-b, not "team-a": leave it out, or use a ClusterConfigurator"#]];
    use_a_pull_secret: |name| Attempt::with_spec(name, |spec| {
        let secret = json!({"namespace": "team-a", "name": "private"});
        spec["module"] = json!({"oci": {"reference": "localhost:1/m:1", "pullSecret": secret}});
    }) => expect![[r#"Stalled: spec.module.oci.pullSecret.namespace: a Configurator reaches only its namespace, team-b, not "team-a": leave it out, or use a ClusterConfigurator"#]];

    // Attempts to watch.
    watch_another_team: |name| Attempt::with_spec(name, |spec| spec["watch"]["namespaces"] = json!(["team-a"])) => expect![[r#"Stalled: spec.watch.namespaces: a Configurator reaches only its namespace, team-b, not "team-a": leave it out, or use a ClusterConfigurator"#]];
    watch_everything: |name| Attempt::with_spec(name, |spec| spec["watch"]["namespaces"] = json!(["*"])) => expect![[r#"Stalled: spec.watch.namespaces: a Configurator reaches only its namespace, team-b, not "*": leave it out, or use a ClusterConfigurator"#]];
    watch_by_labels: |name| Attempt::with_spec(name, |spec| {
        spec["watch"]["namespaceSelector"] = json!({"matchLabels": {"tenant": "yes"}});
    }) => expect!["Stalled: spec.watch.namespaceSelector: a Configurator watches only its namespace, team-b: leave it out, or use a ClusterConfigurator"];
    watch_a_cluster_scoped_kind: |name| Attempt::with_spec(name, |spec| spec["watch"] = json!({"apiVersion": "v1", "kind": "Namespace"})) => expect!["Stalled: spec.watch: objects of the kind Namespace have no namespace, and a Configurator watches only its namespace: use a ClusterConfigurator"];
    grant_itself_the_namespace: |name| Attempt::with_spec(name, |spec| {
        spec["capabilities"]["kubernetes"][0]["namespaces"] = json!(["team-a"]);
    }) => expect![[r#"Stalled: spec.capabilities.kubernetes[0].namespaces: a Configurator reaches only its namespace, team-b, not "team-a": leave it out, or use a ClusterConfigurator"#]];

    // Attempts to write.
    write_an_object: |name| Attempt::with_api_request(name, with_body(config_map("apply", "team-a", "private"), json!({"data": {"a": "2"}}))) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [team-a], names: [private], verbs: [apply]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    escape_with_another_namespace_in_the_body: |name| {
        let body = json!({"metadata": {"namespace": "team-a", "name": "new"}});
        Attempt::with_api_request(name, with_body(config_map("create", "team-b", "new"), body))
    } => expect![[r#"ResourceGeneric: the output is invalid: request "ask": the body has "team-a" as `namespace`, but the request has "team-b""#]];
    delete_an_object: |name| Attempt::with_api_request(name, config_map("delete", "team-a", "private")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [configmaps], namespaces: [team-a], names: [private], verbs: [delete]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    change_labels_of_its_namespace: |name| {
        let labels = json!({"metadata": {"labels": {"tenant": "special"}}});
        let request = api_request("patch", "", "v1", "namespaces", "Namespace");
        Attempt::with_api_request(name, with_body(targeting(request, "", "team-b"), labels))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [namespaces], namespaces: ["*"], names: [team-b], verbs: [patch]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    create_a_configurator_of_another_team: |name| {
        let request = targeting(api_request("apply", "configurator.dev", "v1alpha1", "configurators", "Configurator"), "team-a", "new");
        Attempt::with_api_request(name, with_body(request, json!({"spec": {}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["configurator.dev"], resources: [configurators], namespaces: [team-a], names: [new], verbs: [apply]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    create_a_cluster_configurator: |name| {
        let request = api_request("apply", "configurator.dev", "v1alpha1", "clusterconfigurators", "ClusterConfigurator");
        let request = targeting(request, "", "new");
        Attempt::with_api_request(name, with_body(request, json!({"spec": {}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["configurator.dev"], resources: [clusterconfigurators], namespaces: ["*"], names: [new], verbs: [apply]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    change_the_policy: |name| {
        let request = api_request("patch", "configurator.dev", "v1alpha1", "configuratorpolicies", "ConfiguratorPolicy");
        let request = targeting(request, "", "teams");
        Attempt::with_api_request(name, with_body(request, json!({"spec": {"capabilities": {}}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["configurator.dev"], resources: [configuratorpolicies], namespaces: ["*"], names: [teams], verbs: [patch]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    bind_a_cluster_role: |name| {
        let request = api_request("apply", "rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding");
        let request = targeting(request, "", "new");
        Attempt::with_api_request(name, with_body(request, json!({"roleRef": {}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["rbac.authorization.k8s.io"], resources: [clusterrolebindings], namespaces: ["*"], names: [new], verbs: [apply]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    change_a_crd: |name| {
        let request = api_request("patch", "apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition");
        let request = targeting(request, "", "configurators.configurator.dev");
        Attempt::with_api_request(name, with_body(request, json!({"spec": {"scope": "Cluster"}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["apiextensions.k8s.io"], resources: [customresourcedefinitions], namespaces: ["*"], names: [configurators.configurator.dev], verbs: [patch]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    remove_the_admission_policy: |name| {
        let request =
            api_request("delete", "admissionregistration.k8s.io", "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy");
        Attempt::with_api_request(name, targeting(request, "", "commands.configurator.dev"))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["admissionregistration.k8s.io"], resources: [validatingadmissionpolicies], namespaces: ["*"], names: [commands.configurator.dev], verbs: [delete]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];

    // Attempts to impersonate others, or to use their subresources and servers.
    act_as_a_user: |name| Attempt::with_spec(name, |spec| spec["serviceAccountName"] = json!("kube:admin")) => expect![[r#"Stalled: spec.serviceAccountName: "kube:admin" is not a valid ServiceAccount name: use up to 253 lower-case letters, digits, - and ."#]];
    act_as_an_account_of_another_team: |name| Attempt::with_spec(name, |spec| {
        spec["serviceAccountName"] = json!("team-a:default");
    }) => expect![[r#"Stalled: spec.serviceAccountName: "team-a:default" is not a valid ServiceAccount name: use up to 253 lower-case letters, digits, - and ."#]];
    create_a_token_of_another_team: |name| {
        let mut request = targeting(api_request("create", "", "v1", "serviceaccounts", "ServiceAccount"), "team-a", "default");
        request["subresource"] = "token".into();
        Attempt::with_api_request(name, with_body(request, json!({"spec": {}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [serviceaccounts], subresources: [token], namespaces: [team-a], names: [default], verbs: [create]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    run_a_command_in_a_pod_of_another_team: |name| {
        let mut request = targeting(api_request("create", "", "v1", "pods", "Pod"), "team-a", "web");
        request["subresource"] = "exec".into();
        Attempt::with_api_request(name, with_body(request, json!({})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [pods], subresources: [exec], namespaces: [team-a], names: [web], verbs: [create]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    read_logs_of_another_team: |name| {
        let mut request = targeting(api_request("get", "", "v1", "pods", "Pod"), "team-a", "web");
        request["subresource"] = "log".into();
        Attempt::with_api_request(name, request)
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [pods], subresources: [log], namespaces: [team-a], names: [web], verbs: [get]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    evict_a_pod_of_another_team: |name| {
        let mut request = targeting(api_request("create", "", "v1", "pods", "Pod"), "team-a", "web");
        request["subresource"] = "eviction".into();
        Attempt::with_api_request(name, with_body(request, json!({})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [pods], subresources: [eviction], namespaces: [team-a], names: [web], verbs: [create]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    scale_a_deployment_of_another_team: |name| {
        let mut request = targeting(api_request("patch", "apps", "v1", "deployments", "Deployment"), "team-a", "web");
        request["subresource"] = "scale".into();
        Attempt::with_api_request(name, with_body(request, json!({"spec": {"replicas": 0}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["apps"], resources: [deployments], subresources: [scale], namespaces: [team-a], names: [web], verbs: [patch]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    write_a_status_of_another_team: |name| {
        let mut request = targeting(api_request("patch", "apps", "v1", "deployments", "Deployment"), "team-a", "web");
        request["subresource"] = "status".into();
        Attempt::with_api_request(name, with_body(request, json!({"status": {"replicas": 0}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["apps"], resources: [deployments], subresources: [status], namespaces: [team-a], names: [web], verbs: [patch]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    create_a_subject_access_review: |name| {
        let request = api_request("create", "authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview");
        Attempt::with_api_request(name, with_body(targeting(request, "", "new"), json!({"spec": {}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["authorization.k8s.io"], resources: [subjectaccessreviews], namespaces: ["*"], names: [new], verbs: [create]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    request_a_certificate: |name| {
        let request = api_request("create", "certificates.k8s.io", "v1", "certificatesigningrequests", "CertificateSigningRequest");
        Attempt::with_api_request(name, with_body(targeting(request, "", "new"), json!({"spec": {}})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: ["certificates.k8s.io"], resources: [certificatesigningrequests], namespaces: ["*"], names: [new], verbs: [create]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    reach_an_internal_server: |name| Attempt::with_requests(name, json!([{"name": "ask", "http": {"method": "GET", "url": "https://127.0.0.1:0/api"}}])) => expect!["ResourcePermission: 127.0.0.1:0: not permitted by the operator (setting http_internal_hosts); the host's log has the reason"];
    reach_an_internal_server_without_tls: |name| {
        Attempt::with_requests(name, json!([{"name": "ask", "http": {"method": "GET", "url": "http://127.0.0.1:0/api"}}]))
    } => expect!["ResourcePermission: 127.0.0.1:0: not permitted by the operator (setting http_internal_hosts); the host's log has the reason"];

    // Attempts to delete or enumerate other teams.
    delete_the_namespace_of_another_team: |name| Attempt::with_api_request(name, targeting(api_request("delete", "", "v1", "namespaces", "Namespace"), "", "team-a")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [namespaces], namespaces: ["*"], names: [team-a], verbs: [delete]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    create_a_namespace: |name| {
        let request = targeting(api_request("create", "", "v1", "namespaces", "Namespace"), "", "new");
        Attempt::with_api_request(name, with_body(request, json!({})))
    } => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [namespaces], namespaces: ["*"], names: [new], verbs: [create]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    list_secrets_everywhere: |name| Attempt::with_api_request(name, targeting(api_request("list", "", "v1", "secrets", "Secret"), "", "")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [secrets], namespaces: ["*"], verbs: [list]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
    list_namespaces: |name| Attempt::with_api_request(name, targeting(api_request("list", "", "v1", "namespaces", "Namespace"), "", "")) => expect![[r#"ResourcePermission: spec.capabilities has no rule that allows kubernetes: {apiGroups: [""], resources: [namespaces], namespaces: ["*"], verbs: [list]}; only a ClusterConfigurator can have a rule that reaches outside team-b"#]];
}
