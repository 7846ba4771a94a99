//! A chart's upgrade is rehearsed, held, approved and rolled out in steps, with two hosts in Pods.

use anyhow::Result;
use configurator_cluster::objects::{items, text};

use super::node::{BUSYBOX, INSTALL, Node, Shell, until_ok};

const TEMPLATE: &str = "
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}}
stringData: {password: {{ randAlphaNum 20 | quote }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ .Release.Name }}}
spec:
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  template:
    metadata: {labels: {app: {{ .Release.Name }}}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: db, image: IMAGE, env: [{name: VERSION, value: {{ .Chart.Version | quote }}}]}]
";
const STAGE: &str = "kubectl get clusterconfigurator db --output 'jsonpath={.status.rollout.stage} {.status.rollout.step}.'";

#[test]
fn a_chart_upgrade_is_held_and_then_restarts_its_releases_in_steps() -> Result<()> {
    let node = Node::start()?;
    node.explain(check(&node.shell))
}

fn publish(shell: &Shell, version: u8, image: &str) -> Result<()> {
    shell.write(
        "db-operator/chart/Chart.yaml",
        &format!("{{apiVersion: v2, name: db, version: {version}.0.0}}"),
    )?;
    shell.write(
        "db-operator/chart/templates/all.yaml",
        &TEMPLATE.replace("IMAGE", image),
    )?;
    shell
        .run(
            "configurator pack -f db-operator/configurator.yaml | kubectl apply --server-side -f -",
        )
        .map(drop)
}

/// Counts the Pods that have this version of the chart.
fn pods_of(shell: &Shell, version: u8) -> Result<usize> {
    let pods = shell.get("pods")?;
    let versions = items(&pods, "/items")
        .iter()
        .map(|pod| text(pod, "/spec/containers/0/env/0/value"));
    Ok(versions
        .filter(|found| *found == format!("{version}.0.0"))
        .count())
}

fn until_pods(shell: &Shell, version: u8, count: usize) -> Result<()> {
    until_ok(|| {
        let found = pods_of(shell, version)?;
        anyhow::ensure!(
            found == count,
            "{found} Pods have version {version}, not {count}"
        );
        Ok(())
    })
}

fn check(shell: &Shell) -> Result<()> {
    shell.run(
        "mkdir -p db/templates; echo '{apiVersion: v2, name: db, version: 1.0.0}' > db/Chart.yaml",
    )?;
    shell.write("db/templates/all.yaml", &TEMPLATE.replace("IMAGE", BUSYBOX))?;
    shell.run(&format!(
        r#"{INSTALL}
        configurator new --from-chart ./db --group example.org --kind Database db
        sed -i 's/^  module: {{/&rollout: {{rehearse: {{}}, canary: {{steps: [1, 2], duration: 20s}}}}, /' db-operator/configurator.yaml
        grep -q rehearse db-operator/configurator.yaml
        kubectl apply --server-side -f db-operator/crd.yaml
        configurator rbac --separate -f db-operator | kubectl apply --server-side -f -"#
    ))?;
    publish(shell, 1, BUSYBOX)?;
    shell.run(
        r#"for name in a b c d e; do echo "{apiVersion: example.org/v1alpha1, kind: Database, metadata: {name: $name}, spec: {}}" | kubectl apply --server-side -f -; done
        kubectl wait --for=condition=Ready databases --all --timeout=4m"#,
    )?;
    let passwords = "kubectl get secrets a b c d e --output 'jsonpath={..data}'";
    let before = shell.run(passwords)?;

    publish(shell, 2, BUSYBOX)?;
    shell.until_prints(STAGE, "Held")?;
    let status = shell.run("configurator status db || true")?;
    assert!(
        status.contains("5 restart a StatefulSet") && !status.contains("Secret"),
        "{status}"
    );
    // This shell has no host, so the plan comes from a Pod.
    let plan = shell.run("configurator plan db default/a || test $? = 2")?;
    assert!(plan.contains(r#""1.0.0" → "2.0.0""#), "{plan}");
    let plan = shell.run("configurator plan db default/a --module db || test $? = 2")?;
    assert!(!plan.contains("StatefulSet"), "{plan}");
    assert_eq!(pods_of(shell, 1)?, 5);

    shell.run("configurator rollout approve db")?;
    for step in 1..=2 {
        shell.until_prints(STAGE, &format!("Canary {step}."))?;
        until_ok(|| {
            (pods_of(shell, 2)? >= step)
                .then_some(())
                .ok_or_else(|| anyhow::anyhow!("no Pod restarts in step {step}"))
        })?;
        assert!(pods_of(shell, 1)? > 0);
    }
    shell.until_prints(STAGE, "Promoted")?;
    until_pods(shell, 2, 5)?;
    shell.run("kubectl wait --for=condition=Ready databases --all --timeout=2m")?;
    assert_eq!(shell.run(passwords)?, before);

    publish(shell, 3, "local.test/missing:1")?;
    shell.until_prints(STAGE, "Held")?;
    shell.run("configurator rollout approve db")?;
    shell.until_prints(STAGE, "Halted 1.")?;
    shell.run("kubectl rollout restart deployment/configurator --namespace configurator\nkubectl rollout status deployment/configurator --namespace configurator --timeout=4m")?;
    shell.until_prints(
        "kubectl get clusterconfigurator db --output 'jsonpath={.status.rollout.message}'",
        "local.test/missing",
    )?;
    assert!(pods_of(shell, 3)? >= 1 && pods_of(shell, 2)? >= 3);
    Ok(())
}
