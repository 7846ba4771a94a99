//! PostgreSQL's rows survive whatever is not the user's word to delete them.

use anyhow::Result;

use super::node::{Node, Shell, until_ok};

#[test]
fn rows_survive_a_dropped_entry_a_hand_over_and_an_unseen_edit() -> Result<()> {
    let node = Node::with_operator(include_str!("kept_rows.yaml"))?;
    node.explain(check(&node.shell))
}

fn check(shell: &Shell) -> Result<()> {
    let app = |name: &str, spec: &str| {
        shell.run(&format!(
            "echo '{{apiVersion: example.com/v1, kind: App, metadata: {{name: {name}}}, spec: {{{spec}}}}}' | sed '1i ---' | kubectl apply --server-side -f -"
        ))
    };
    // Only the password of the first start opens the database over the network.
    let sql = |query: &str, expected: &str| {
        let password =
            "$(kubectl get secret orders -o 'jsonpath={.data.POSTGRES_PASSWORD}' | base64 -d)";
        let address = "$(kubectl get pod orders-0 -o 'jsonpath={.status.podIP}')";
        let script = format!(
            r#"kubectl exec orders-0 -- psql -At "postgres://postgres:{password}@{address}" -c "{query}""#
        );
        shell.until_prints(&script, expected)
    };
    let until_stopped = || {
        until_ok(|| shell.run(r#"test -z "$(kubectl get statefulsets,pods -o name)""#))?;
        shell.run("sleep 10; kubectl get pvc data-orders-0")
    };
    let scale_hosts = |replicas: u8| {
        shell.run(&format!(
            "kubectl scale deployment configurator --namespace configurator --replicas {replicas}"
        ))
    };
    shell.run(r#""$NODE/load" docker.io/library/postgres:18 "$TEST_POSTGRES_IMAGE""#)?;
    app("shop", "databases: [orders]")?;
    sql("CREATE TABLE items AS SELECT 'kept' AS name", "SELECT 1")?;

    app("shop", "databases: []")?;
    until_stopped()?;
    app("shop", "databases: [orders]")?;
    sql("TABLE items", "kept")?;

    app("heir", "databases: [orders]")?;
    app("shop", "databases: []")?;
    shell.run("kubectl wait --for=condition=Ready app/heir --timeout=4m")?;
    sql("TABLE items", "kept")?;

    scale_hosts(0)?;
    until_ok(|| shell.run(r#"test -z "$(kubectl get pods --namespace configurator -o name)""#))?;
    app("heir", "databases: [orders], keepData: true")?;
    shell.run("kubectl delete app heir --wait=false")?;
    scale_hosts(1)?;
    shell.run("kubectl wait --for=delete app/heir --timeout=4m")?;
    until_stopped()?;
    app("heir", "databases: [orders]")?;
    sql("TABLE items", "kept")?;

    shell.run("kubectl delete app heir --timeout=4m")?;
    shell.run("kubectl wait --for=delete pvc/data-orders-0 --timeout=2m")?;
    Ok(())
}
