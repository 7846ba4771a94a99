//! A chart with a backup and a migration goes through three upgrades, and its Jobs report to a real server.

use anyhow::Result;

use super::node::{BUSYBOX, INSTALL, Node, Shell};

const TEMPLATE: &str = r#"
apiVersion: v1
kind: Service
metadata: {name: db}
spec: {selector: {app: db}, ports: [{port: 5000}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: db, image: IMAGE, command: [sh, -c, "touch /tmp/log; nc -ll -p 5000 -e sh -c 'head -1 >> /tmp/log; echo stored'"]}]
{{- range $name, $hook := dict "backup" "pre-upgrade" "migrate" "post-install,post-upgrade" }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: {{ $name }}, annotations: {helm.sh/hook: {{ $hook | quote }} }}
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: main
          image: IMAGE
          command: [sh, -c, 'until echo "{{ $name }} {{ $.Values.schema }} {{ now | date "150405.000" }}" | nc -w 5 db 5000 | grep stored; do sleep 1; done']
{{- end }}
"#;

#[test]
fn each_upgrade_takes_its_own_backup_and_then_migrates() -> Result<()> {
    let node = Node::start()?;
    node.explain(check(&node.shell))
}

fn check(shell: &Shell) -> Result<()> {
    shell.run("mkdir -p db/templates; echo '{apiVersion: v2, name: db, version: 1.0.0}' > db/Chart.yaml; echo 'schema: 0' > db/values.yaml")?;
    shell.write("db/templates/all.yaml", &TEMPLATE.replace("IMAGE", BUSYBOX))?;
    shell.run(&format!(
        "{INSTALL}
        configurator new --from-chart ./db --group example.org --kind Database db
        kubectl apply --server-side -f db-operator/crd.yaml
        configurator rbac --separate -f db-operator | kubectl apply --server-side -f -
        configurator pack -f db-operator/configurator.yaml | kubectl apply --server-side -f -"
    ))?;
    for schema in 1..=4 {
        shell.run(&format!(
            "echo '{{apiVersion: example.org/v1alpha1, kind: Database, metadata: {{name: db}}, spec: {{schema: {schema}}}}}' | kubectl apply --server-side -f -
            kubectl wait --for=jsonpath='{{.status.revision}}'={schema} database/db --timeout=4m
            kubectl wait --for=condition=Ready database/db --timeout=4m"
        ))?;
    }
    let log = shell.run("kubectl exec deployment/db -- cat /tmp/log")?;
    let (runs, times): (Vec<&str>, Vec<&str>) =
        log.lines().filter_map(|line| line.rsplit_once(' ')).unzip();
    assert_eq!(
        runs,
        [
            "migrate 1",
            "backup 2",
            "migrate 2",
            "backup 3",
            "migrate 3",
            "backup 4",
            "migrate 4"
        ]
    );
    assert!(times[1] != times[3] && times[3] != times[5], "{log}");
    Ok(())
}
