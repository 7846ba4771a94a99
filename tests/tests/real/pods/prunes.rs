//! A prune waits for the old Pods that still drain, on real Pods and on simulated ones.

use anyhow::{Result, ensure};
use serde_json::{Value, json};

use super::node::{Shell, until_ok};
use super::twins::{Twins, app, conditions, workload};

/// The container ignores SIGTERM, so it works until its deadline.
const DRAINS: &str = "pod: {terminationGracePeriodSeconds: 20}, script: {drain: 1h}";
/// A DaemonSet with a surge counts a Node as updated while its old Pod still runs.
const WORKLOADS: [(&str, &str, &str); 4] = [
    ("worker", "Deployment", ""),
    ("renamed", "Deployment", ""),
    (
        "agent",
        "DaemonSet",
        "updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}",
    ),
    ("db", "StatefulSet", ""),
];

fn apps(version: u8) -> [Value; 4] {
    WORKLOADS.map(|(name, kind, spec)| {
        let settings = format!("{name}-{version}");
        let changes = format!("{DRAINS}, spec: {{{spec}}}, container: {{envFrom: [{{configMapRef: {{name: {settings}}}}}]}}");
        let member = if name == "renamed" { &settings } else { name };
        app(name, &[json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": settings}}), workload(kind, member, &changes)])
    })
}

#[test]
fn a_member_stays_until_the_last_old_pod_has_ended() -> Result<()> {
    let twins = Twins::start()?;
    twins
        .node
        .explain(twins.both().into_iter().try_for_each(roll_out))
}

fn roll_out(shell: &Shell) -> Result<()> {
    let until_ready = || {
        until_ok(|| {
            let found = conditions(shell)?;
            ensure!(
                found.values().all(|message| message == "Ready"),
                "{found:?}"
            );
            Ok(())
        })
    };
    shell.apply(&apps(1))?;
    until_ready()?;
    shell.apply(&apps(2))?;
    let (mut has_said_why, mut too_early) = (false, Vec::new());
    until_ok(|| {
        has_said_why |= conditions(shell)?["worker"]
            .ends_with("has no Pod of an older template; the Pod worker-* is terminating");
        let maps = shell.run("kubectl get configmaps -o name")?;
        let pods = shell.get("pods")?;
        // The kubelet needs a moment after the deadline.
        let soon = (jiff::Timestamp::now() + jiff::SignedDuration::from_secs(1)).to_string();
        let working = pods["items"].as_array().unwrap().iter().filter(|pod| {
            pod["metadata"]["deletionTimestamp"]
                .as_str()
                .is_none_or(|deadline| *deadline > *soon)
        });
        let needed = working.map(|pod| {
            pod["spec"]["containers"][0]["envFrom"][0]["configMapRef"]["name"]
                .as_str()
                .unwrap()
        });
        too_early.extend(
            needed
                .filter(|name| !maps.contains(name))
                .map(str::to_owned),
        );
        ensure!(!maps.contains("-1\n"), "{maps}");
        Ok(())
    })?;
    ensure!(
        too_early.is_empty(),
        "the host pruned these while a Pod used them: {too_early:?}"
    );
    ensure!(has_said_why, "the owner never named the terminating Pod");
    until_ready()
}
