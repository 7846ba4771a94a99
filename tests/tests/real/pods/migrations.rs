//! A revision whose server is broken waits for a migration Job, which each revision replaces.

use anyhow::Result;

use super::node::{BUSYBOX, INSTALL, Node, Shell};

const OPERATOR: &str = r#"
apiVersion: configurator.dev/v1alpha1
kind: ClusterConfigurator
metadata: {name: db}
spec:
  watch: {apiVersion: v1, kind: ConfigMap, namespaces: [default], labelSelector: {matchLabels: {database: "yes"}}}
  manages: [{apiVersion: batch/v1, kind: Job}, {apiVersion: apps/v1, kind: StatefulSet}]
  module:
    rollout: {rehearse: {}, canary: {steps: [25, 50], duration: 30s}}
    python: |
      from configurator_sdk.cluster import desired, entry, reconciler

      @reconciler
      def reconcile(db, cluster):
          metadata, labels = {"name": db.name}, {"app": db.name}
          script = {"name": "migrate", "image": "BUSYBOX", "command": ["echo", "IMAGE"]}
          job = {"template": {"spec": {"restartPolicy": "Never", "containers": [script]}}}
          pod = {"terminationGracePeriodSeconds": 1, "containers": [{"name": "db", "image": "IMAGE"}]}
          server = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
          return desired(
              migrate=entry({"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": job}, on_immutable="recreate"),
              server=entry({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata, "spec": server}, depends_on=["migrate"]),
          )
"#;
const BROKEN: &str = "local.test/missing:1";
const STAGE: &str = "kubectl get clusterconfigurator db --output 'jsonpath={.status.rollout.stage} {.status.rollout.step}.'";

#[test]
fn a_broken_image_behind_a_migration_stops_in_the_first_step() -> Result<()> {
    let node = Node::start()?;
    node.explain(check(&node.shell))
}

fn publish(shell: &Shell, image: &str) -> Result<()> {
    let operator = OPERATOR.replace("BUSYBOX", BUSYBOX);
    shell.write("operator.yaml", &operator.replace("IMAGE", image))?;
    shell
        .run("configurator rbac --separate -f operator.yaml | kubectl apply --server-side -f -")?;
    shell.run("kubectl apply --server-side -f operator.yaml")?;
    Ok(())
}

fn check(shell: &Shell) -> Result<()> {
    shell.run(INSTALL)?;
    publish(shell, BUSYBOX)?;
    shell.run("for name in a b c d; do kubectl create configmap $name; kubectl label configmap $name database=yes; done")?;
    let ready = "kubectl get statefulsets --output 'jsonpath={..readyReplicas}'";
    shell.until_prints(ready, "1 1 1 1")?;

    publish(shell, BROKEN)?;
    shell.until_prints(STAGE, "Held")?;
    let status = shell.run("configurator status db || true")?;
    assert!(status.contains("4 restart a StatefulSet"), "{status}");
    shell.run("configurator rollout approve db")?;
    shell.until_prints(STAGE, "Halted 1.")?;
    let images = "kubectl get statefulsets --output 'jsonpath={..image}'";
    shell.until_prints(images, BROKEN)?;
    // The second step would have started by then.
    shell.run("sleep 40")?;
    assert_eq!(shell.run(STAGE)?, "Halted 1.");
    let images = shell.run(images)?;
    assert!(images.matches(BUSYBOX).count() >= 2, "{images}");
    Ok(())
}
