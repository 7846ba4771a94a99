//! `examples/postgres` with PostgreSQL in a Pod.

use anyhow::Result;
use configurator_tests::tutorial::{blocks, page};

use super::node::{INSTALL, Node, Shell};

/// Runs SQL as an application does: through the Service, with the password in the Secret.
fn sql(query: &str) -> String {
    format!(
        r#"password=$(kubectl get secret shop-web-login -o 'jsonpath={{.data.password}}' | base64 -d)
        kubectl exec shop-postgres-0 -- psql -At "postgres://web:$password@shop-postgres/orders" -c "{query}""#
    )
}

#[test]
fn rows_survive_an_upgrade_and_a_reinstall_of_the_hosts() -> Result<()> {
    let node = Node::start()?;
    node.explain(check(&node.shell))
}

fn check(shell: &Shell) -> Result<()> {
    // This cluster has no object store. `deploy::postgres` tests the backups.
    shell.run(&format!(
        r#""$NODE/load" docker.io/library/postgres:18 "$TEST_POSTGRES_IMAGE"
        {INSTALL} --set replicas=1
        cp -r "$CLONE"/examples/postgres/*.{{py,yaml}} .
        sed -i '/^  backup:/,$d' sample.yaml"#
    ))?;
    let commands = blocks(&page("examples/postgres/README.md")?, "sh");
    shell.run(commands.split_once('\n').unwrap().1)?;
    shell.until_prints(
        &sql("CREATE TABLE items AS SELECT 'kept' AS name"),
        "SELECT 1",
    )?;
    let identity = "kubectl get pod/shop-postgres-0 secret/shop-postgres-login -o 'jsonpath={..metadata.uid} {..restartCount} {..data}'";
    let before = shell.run(identity)?;

    let upgrade = format!("{INSTALL} --set podAnnotations.upgraded=yes");
    let reinstall = format!(
        "helm uninstall configurator --namespace configurator --wait\n{INSTALL} --set replicas=1"
    );
    for (number, change) in [upgrade, reinstall].iter().enumerate() {
        shell.run(change)?;
        // Only the new host can create this database.
        shell.run(&format!(
            r#"kubectl patch postgres shop --type json -p '[{{"op": "add", "path": "/spec/databases/-", "value": {{"name": "new-{number}", "owner": "web"}}}}]'"#
        ))?;
        shell.until_prints(
            &sql("SELECT datname FROM pg_database"),
            &format!("new-{number}"),
        )?;
        assert_eq!(shell.run(&sql("TABLE items"))?, "kept\n");
        assert_eq!(shell.run(identity)?, before);
    }

    rehearse(shell)?;
    shell.run("kubectl delete postgres shop --timeout=2m; kubectl wait --for=delete secret/shop-web-login --timeout=2m; kubectl apply --server-side -f sample.yaml")?;
    shell.until_prints(&sql("TABLE items"), "kept")?;
    Ok(())
}

/// Publishes a handler with another probe. Only a rehearsal that asks the server gets as far as the StatefulSet.
fn rehearse(shell: &Shell) -> Result<()> {
    let rollout = |path: &str| {
        format!("kubectl get configurator postgres -o 'jsonpath={{.status.rollout.{path}}}'")
    };
    shell.run(
        r#"kubectl patch configurator postgres --type merge -p '{"spec": {"module": {"rollout": {"rehearse": {}}}}}'
        sed -i 's/"timeoutSeconds": 5/"timeoutSeconds": 6/' postgres.py
        kubectl kustomize . | kubectl apply --server-side -f -"#,
    )?;
    shell.until_prints(&rollout("stage"), "Held")?;
    let effects = shell.run(&rollout("rehearsal.effects[*].effect"))?;
    let status = shell.run("configurator status default/postgres || true")?;
    assert_eq!(effects, "Restart", "{status}");
    assert!(status.contains("readinessProbe/timeoutSeconds"), "{status}");
    shell.run("configurator rollout approve default/postgres")?;
    shell.until_prints(&rollout("stage"), "Promoted")?;
    let probe = "kubectl get pod shop-postgres-0 -o 'jsonpath={..readinessProbe.timeoutSeconds}'";
    shell.until_prints(probe, "6")?;
    shell.until_prints(&sql("TABLE items"), "kept")?;
    Ok(())
}
