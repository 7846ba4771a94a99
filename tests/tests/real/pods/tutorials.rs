//! The README and both deployment tutorials, as written and in order, on one cluster.

use anyhow::Result;
use configurator_tests::tutorial::{blocks, page, section};
use configurator_tests::{guide, tutorial};

use super::node::Node;

/// Sets up Vault's Kubernetes login with the manual's policy, which the tutorial expects.
const PREPARE_VAULT: &str = r#"
kubectl create serviceaccount vault
kubectl create clusterrolebinding vault --clusterrole system:auth-delegator --serviceaccount default:vault
export VAULT_ADDR=$VAULT VAULT_CACERT=$NODE/ca.crt VAULT_TOKEN HOME=$PWD
vault=$NODE/servers/vault
$vault policy write configurator policy.hcl
$vault write auth/kubernetes/config kubernetes_host=https://10.0.0.1 kubernetes_ca_cert=@"$NODE/ca.crt" \
  token_reviewer_jwt="$(kubectl create token vault)" disable_local_ca_jwt=true
$vault write auth/kubernetes/role/configurator token_policies=configurator \
  bound_service_account_names=configurator bound_service_account_namespaces=configurator
"#;

#[test]
fn the_readme_and_both_tutorials_work_in_order() -> Result<()> {
    let node = Node::start()?;
    node.explain(follow(&node))
}

fn follow(node: &Node) -> Result<()> {
    let (shell, readme) = (&node.shell, page("README.md")?);
    let first = page("docs/tutorials/first-operator.md")?;
    // Its first steps run a local host, and then point kubectl back at the user's cluster.
    let own_cluster = "unset() { KUBECONFIG=$NODE/kubeconfig; }";
    guide::check(
        "pods-first-operator",
        &format!("{}\n{own_cluster}", shell.setup),
        &first,
    )?;

    let smallest = section(&readme, "The smallest operator")?;
    shell.write("operator.yaml", &blocks(&smallest, "yaml"))?;
    let (_, in_cluster) = smallest.split_once("In a cluster with a host").unwrap();
    shell.run(&blocks(in_cluster, "console").replace("$ ", ""))?;
    shell.run("kubectl create namespace readme")?;
    shell.until_prints(
        "kubectl get configmap greeting --namespace readme --output yaml",
        "hello, readme",
    )?;

    check_a_waiting_replica(node)?;

    let info = node.info();
    let servers = format!(
        "ETCD={} VAULT={} VAULT_TOKEN={}",
        info.store.endpoints[0], info.vault.url, info.vault.token
    );
    shell.write(
        "policy.hcl",
        &blocks(&page("docs/how-to/stores.md")?, "hcl"),
    )?;
    shell.run(&format!("{servers}\n{PREPARE_VAULT}"))?;
    let files =
        r#"cp "$NODE/ca.crt" ca.crt; cp "$NODE/root.crt" tls.crt; cp "$NODE/root.key" tls.key"#;
    let text = page("docs/tutorials/to-production.md")?;
    let folder = tutorial::check_text(
        &format!("{}\n{servers}\n{files}", shell.setup),
        "pods-to-production",
        &text,
    )?;

    let commands = blocks(&section(&readme, "Run it in a cluster")?, "sh");
    shell.run(&format!(
        "cp {folder:?}/greeter.yaml .; ln -s \"$CLONE/deploy\" .\n{commands}"
    ))?;
    shell.run("kubectl label namespace readme greeted=true")?;
    shell.until_prints(
        "kubectl get configmap hello --namespace readme --output yaml",
        "hello, readme",
    )?;
    Ok(())
}

/// A policy that forbids a running operator holds up the rollout, and `doctor` says so.
fn check_a_waiting_replica(node: &Node) -> Result<()> {
    let shell = &node.shell;
    shell.run("kubectl rollout status deployment/configurator --namespace configurator")?;
    shell.run(r#"helm upgrade configurator "$CHART" --namespace configurator --reuse-values --set policy.modules.source=false"#)?;
    let report = shell.until_prints("configurator doctor", "holds up a rollout")?;
    shell.until_prints(
        report
            .split('`')
            .find(|part| part.starts_with("kubectl logs"))
            .unwrap(),
        "source",
    )?;
    shell.run("helm rollback configurator --namespace configurator --wait")?;
    Ok(())
}
