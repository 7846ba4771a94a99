//! Two hosts in Pods go from the last release to today's image and back, while the owners keep changing.

use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use configurator_cluster::objects::{items, text};
use configurator_tests::guests;
use serde_json::{Value, json};

use super::node::{INSTALL, Node, Shell, until_ok};
use super::twins::workload;

const COMMIT: &str = "5d944171";
const VERSION: &str = "0.5.0";
const OWNERS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];
const OPERATOR: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: shops}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, labelSelector: {matchLabels: {role: shop}}}
  module: {configMap: {namespace: configurator, name: scripted}, digest: "sha256:DIGEST"}
  chain: {phases: [{name: root}]}
  sets: {undo: {keep: 5}}
  parameters: {root: {desiredAt: /data/set}}
  capabilities:
    kubernetes:
      - {apiGroups: [""], resources: [configmaps, services], namespaces: [default], verbs: [apply, get, delete, watch]}
      - {apiGroups: [apps], resources: [deployments, statefulsets], namespaces: [default], verbs: [apply, get, delete, watch]}
    secretstore: [{names: ["*-password"], verbs: [get, create, update, delete]}]
"#;

#[test]
fn an_upgrade_and_a_rollback_rewrite_no_member() -> Result<()> {
    let node = Node::start()?;
    node.explain(check(&node.shell))
}

fn check(shell: &Shell) -> Result<()> {
    install_release(shell)?;
    shell.apply(&OWNERS.map(|name| owner(name, 0)))?;
    until_converged(shell, 0)?;
    let before = steady_members(shell)?;
    assert_eq!(before.len(), 5 * OWNERS.len(), "{before:?}");

    let upgrade = format!(
        "configurator crds | kubectl apply --server-side --force-conflicts -f -
        configurator rbac --separate -f operator.yaml | kubectl apply --server-side -f -
        {INSTALL}"
    );
    let rollback = "helm rollback configurator 1 --namespace configurator --wait --timeout 8m";
    let mut round = 0;
    for (script, version) in [(&*upgrade, env!("CARGO_PKG_VERSION")), (rollback, VERSION)] {
        round = under_changes(shell, round, || {
            shell.run(script)?;
            until_hosts_run(shell, version)
        })?;
        until_converged(shell, round)?;
        assert_eq!(steady_members(shell)?, before, "with {version}");
    }
    Ok(())
}

/// Installs the hosts and the operator with the chart, the program and a module of the release.
fn install_release(shell: &Shell) -> Result<()> {
    let archived = Command::new("git")
        .args(["archive", COMMIT, "deploy", "--output"])
        .arg(shell.folder().join("deploy.tar"))
        .current_dir(guests::workspace())
        .status()?;
    ensure!(archived.success(), "the git history lacks {COMMIT}");
    let program = guests::cache()?.join(format!("released-{COMMIT}/configurator"));
    shell.write("operator.yaml", OPERATOR)?;
    shell.run(&format!(
        r#"tar --extract --no-same-owner --file deploy.tar
        tar --extract --no-same-owner --file "$CLONE/tests/compat/{COMMIT}/embedded.tar.gz" modules
        "$NODE/load" "$REGISTRY/configurator:{VERSION}" "$TEST_RELEASED_IMAGE"
        CHART=deploy/helm/configurator
        {INSTALL}
        kubectl create configmap scripted --namespace configurator --from-file module.wasm=modules/scripted.wasm
        sed -i "s/DIGEST/$(sha256sum modules/scripted.wasm | cut -d ' ' -f 1)/" operator.yaml
        {program:?} rbac --separate -f operator.yaml | kubectl apply --server-side -f -
        kubectl apply --server-side -f operator.yaml
        kubectl wait --for=condition=Ready clusterconfigurators --all --timeout=8m"#
    ))?;
    until_hosts_run(shell, VERSION)
}

/// Returns an owner. Only its member `NAME-round` depends on the round.
fn owner(name: &str, round: usize) -> Value {
    let steady = |mut object: Value| {
        object["metadata"]["labels"] = json!({"steady": "yes"});
        object
    };
    let set = json!({"entries": [
        {"name": "password", "secret": format!("{name}-password")},
        {"name": "web", "object": steady(workload("Deployment", &format!("{name}-web"), ""))},
        {"name": "db", "object": steady(workload("StatefulSet", &format!("{name}-db"), ""))},
        {"name": "service", "object": steady(json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {"ports": [{"port": 80}]}}))},
        {"name": "round", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": format!("{name}-round")}, "data": {"round": round.to_string()}}},
    ]});
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "labels": {"role": "shop"}}, "data": {"set": set.to_string()}})
}

/// Changes all owners every two seconds while `work` runs, and once after it. Returns the last round.
fn under_changes(shell: &Shell, mut round: usize, work: impl Fn() -> Result<()>) -> Result<usize> {
    let has_ended = AtomicBool::new(false);
    thread::scope(|scope| {
        let changes = scope.spawn(|| {
            loop {
                let is_last = has_ended.load(Ordering::Relaxed);
                round += 1;
                shell.apply(&OWNERS.map(|name| owner(name, round)))?;
                if is_last {
                    return anyhow::Ok(round);
                }
                thread::sleep(Duration::from_secs(2));
            }
        });
        let worked = work();
        has_ended.store(true, Ordering::Relaxed);
        worked.and(changes.join().ok().context("the changes have panicked")?)
    })
}

fn until_hosts_run(shell: &Shell, version: &str) -> Result<()> {
    until_ok(|| {
        let images = shell.run("kubectl get pods --namespace configurator --output 'jsonpath={.items[*].spec.containers[0].image}'")?;
        let tags = Vec::from_iter(
            images
                .split(' ')
                .filter_map(|image| image.rsplit(':').next()),
        );
        ensure!(tags == [version; 2], "the hosts run {images}");
        Ok(())
    })
}

fn until_converged(shell: &Shell, round: usize) -> Result<()> {
    until_ok(|| {
        let names = OWNERS.map(|name| format!("{name}-round")).join(" ");
        let maps = shell.get(&format!("configmaps {names}"))?;
        let found = Vec::from_iter(
            items(&maps, "/items")
                .iter()
                .map(|map| text(map, "/data/round")),
        );
        ensure!(
            found == [&round.to_string(); OWNERS.len()],
            "the members have the rounds {found:?}, not {round}"
        );
        shell
            .run("kubectl wait --for=condition=Ready objectsets --all --timeout=10s")
            .map(drop)
    })
}

/// Describes the members that no round changes, and their Pods.
fn steady_members(shell: &Shell) -> Result<Vec<String>> {
    let members = shell.get("deployments,statefulsets,services --selector steady")?;
    let pods = shell.get("pods")?;
    let members = items(&members, "/items")
        .iter()
        .map(|member| (member, &member["metadata"]["resourceVersion"]));
    let pods = items(&pods, "/items")
        .iter()
        .map(|pod| (pod, &pod["status"]["containerStatuses"][0]["restartCount"]));
    let describe = |(object, state): (&Value, &Value)| {
        format!(
            "{} {} {state}",
            object["metadata"]["name"], object["metadata"]["uid"]
        )
    };
    Ok(members.chain(pods).map(describe).collect())
}
