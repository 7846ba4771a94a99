//! `configurator run --workloads`, driven by kubectl.

use std::collections::BTreeMap;

use anyhow::Result;
use configurator_tests::program::Running;
use expect_test::expect;

use crate::kubectl::Cluster;
use crate::sandbox::Sandbox;

const KILLS: usize = 100;
const WORKLOADS: [&str; 3] = ["deployment/web", "statefulset/db", "daemonset/agent"];
const COLUMNS: &str = "--no-headers -o custom-columns=A:.metadata.ownerReferences[0].kind,B:.spec.containers[0].image,C:.status.phase";

const MANIFESTS: &str = r"
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 8
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: v0}]}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 3
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: main, image: v0, volumeMounts: [{name: data, mountPath: /data}]}]}}
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:
  selector: {matchLabels: {app: agent}}
  template: {metadata: {labels: {app: agent}}, spec: {containers: [{name: main, image: v0}]}}
";

const JOB: &str = r"
apiVersion: batch/v1
kind: Job
metadata: {name: batch}
spec: {completions: 40, template: {spec: {restartPolicy: Never, containers: [{name: main, image: job}]}}}
";

fn start() -> Result<Cluster> {
    let cluster = Cluster::start_in(Sandbox::new()?, "--workloads")?;
    cluster.sandbox.write("workloads.yaml", MANIFESTS)?;
    cluster.kubectl("apply -f workloads.yaml")?;
    until_rolled_out(&cluster)?;
    Ok(cluster)
}

/// Waits for all rollouts, and counts the Pods by owner, image and phase.
fn until_rolled_out(cluster: &Cluster) -> Result<String> {
    for workload in WORKLOADS {
        cluster.kubectl(&format!("rollout status {workload} --timeout=60s"))?;
    }
    let mut counts = BTreeMap::<String, usize>::new();
    for line in cluster.kubectl(&format!("get pods {COLUMNS}"))?.lines() {
        *counts
            .entry(Vec::from_iter(line.split_whitespace()).join(" "))
            .or_default() += 1;
    }
    Ok(format!("{counts:?}"))
}

#[test]
fn kubectl_rolls_out_undoes_restarts_and_scales() -> Result<()> {
    let cluster = start()?;
    let first = until_rolled_out(&cluster)?;
    cluster.kubectl("set image -f workloads.yaml main=v1")?;
    assert_eq!(until_rolled_out(&cluster)?, first.replace("v0", "v1"));
    for command in ["undo", "restart"] {
        cluster.kubectl(&format!("rollout {command} -f workloads.yaml"))?;
        assert_eq!(until_rolled_out(&cluster)?, first);
    }
    for workload in WORKLOADS {
        let history = cluster.kubectl(&format!("rollout history {workload}"))?;
        let revisions: Vec<u8> = history
            .split_whitespace()
            .filter_map(|word| word.parse().ok())
            .collect();
        assert_eq!(revisions, [2, 3, 4], "{history}");
    }
    cluster.kubectl("scale deployment/web statefulset/db --replicas=9")?;
    expect![[
        r#"{"DaemonSet v0 Running": 3, "ReplicaSet v0 Running": 9, "StatefulSet v0 Running": 9}"#
    ]]
    .assert_eq(&until_rolled_out(&cluster)?);
    cluster.kubectl("wait pvc --all --for=jsonpath={.status.phase}=Bound --timeout=90s")?;
    Ok(())
}

#[test]
fn kubectl_drains_a_node_unless_a_budget_forbids_it() -> Result<()> {
    let cluster = start()?;
    let node = cluster.kubectl("get pod db-0 -o jsonpath={.spec.nodeName}")?;
    cluster.kubectl("create pdb db --selector=app=db --max-unavailable=0")?;
    cluster.kubectl("wait pdb/db --for=jsonpath={.status.currentHealthy}=3 --timeout=90s")?;
    let drain = format!("drain {node} --ignore-daemonsets");
    Running::start(cluster.command(&drain))?
        .until_stderr("would violate the pod's disruption budget")?;
    cluster.kubectl("delete pdb db")?;
    cluster.kubectl(&format!("{drain} --timeout=60s"))?;
    let on_node = format!("pods --field-selector=spec.nodeName={node}");
    assert_eq!(
        cluster.kubectl(&format!(
            "get {on_node} -o jsonpath={{.items[*].metadata.labels.app}}"
        ))?,
        "agent"
    );

    cluster.kubectl(&format!("uncordon {node}"))?;
    cluster.kubectl(&format!(
        r#"run bare --image=v0 --overrides={{"spec":{{"nodeName":"{node}"}}}}"#
    ))?;
    cluster.kubectl(&format!("delete node {node}"))?;
    cluster.kubectl("wait pod/bare --for=delete --timeout=90s")?;
    Ok(())
}

#[test]
fn kills_during_rollouts_do_not_change_the_end_state() -> Result<()> {
    for kills in [0, configurator_tiers::cases(10, KILLS)] {
        let mut cluster = start()?;
        cluster.sandbox.write("job.yaml", JOB)?;
        cluster.kubectl("apply -f job.yaml")?;
        for round in 1..=kills {
            let pods = Running::start(cluster.command(&format!("get pods --watch {COLUMNS}")))?;
            cluster.kubectl(&format!("set image -f workloads.yaml main=v{round}"))?;
            // A whole rollout causes about 40 watch events for new Pods. The test kills the host after one of the first ten.
            pods.until_stdout("new Pods", |lines| {
                lines.matches(&format!(" v{round} ")).count() > (round + round / 10) % 10
            })?;
            cluster = Cluster::start_in(cluster.kill()?, "--workloads")?;
            // Every tenth interrupted rollout must finish by itself. The test interrupts each of them after a different event.
            if round.is_multiple_of(10) || round == kills {
                let counts = until_rolled_out(&cluster)?;
                for (owner, count) in [("DaemonSet", 3), ("ReplicaSet", 8), ("StatefulSet", 3)] {
                    let expected = format!(r#""{owner} v{round} Running": {count}"#);
                    assert!(counts.contains(&expected), "{counts}");
                }
            }
        }
        cluster.kubectl("set image -f workloads.yaml main=last")?;
        cluster.kubectl("wait job/batch --for=condition=Complete --timeout=300s")?;
        expect![[r#"{"DaemonSet last Running": 3, "Job job Succeeded": 40, "ReplicaSet last Running": 8, "StatefulSet last Running": 3}"#]]
            .assert_eq(&until_rolled_out(&cluster)?);
        assert_eq!(
            cluster.kubectl("get job batch -o jsonpath={.status.succeeded}")?,
            "40"
        );
        assert_eq!(
            cluster.kubectl("get pv -o jsonpath={.items[*].status.phase}")?,
            "Bound Bound Bound"
        );
    }
    Ok(())
}

#[test]
fn workloads_are_refused_on_a_cluster_and_without_their_module() -> Result<()> {
    let sandbox = Sandbox::new()?;
    let refusal = sandbox.host("--workloads --in-cluster").fails()?;
    assert!(
        refusal.contains("--workloads applies to the embedded API"),
        "{refusal}"
    );
    let refusal = sandbox
        .program("run", "--workloads")
        .env("XDG_CACHE_HOME", sandbox.folder())
        // Without a working toolchain, the program cannot build the module.
        .env("RUSTC", "missing-rustc")
        .env("CARGO_BUILD_JOBS", "0")
        .fails()?;
    assert!(
        refusal.contains("--workloads needs the module workloads.wasm"),
        "{refusal}"
    );
    Ok(())
}
