//! Today's program under the roles that the latest release printed, with the Configurators that they were printed for.

use std::fs::File;

use anyhow::Result;
use configurator_tests::controlplane::ControlPlaneOptions;
use configurator_tests::guests;
use configurator_tests::program::Program;
use configurator_tests::world::read;
use flate2::read::GzDecoder;

use super::cluster::{Cluster, file, rbac};
use super::least_privilege::Account;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_set_a_flow_a_one_file_operator_and_a_chart_need_no_other_rule() -> Result<()> {
    let (frozen, folder) = (file("tests/compat/5d944171"), tempfile::tempdir()?);
    let sources = File::open(frozen.join("project.tar.gz"))?;
    tar::Archive::new(GzDecoder::new(sources)).unpack(&folder)?;
    let chart = folder.path().join("projects/chart");
    let cluster = Cluster::private(&ControlPlaneOptions::default()).await;
    let apply = |manifests: &str| {
        cluster.kubectl("apply --server-side -f -", manifests);
        cluster.kubectl("wait --for=condition=Established crd --all", "");
    };
    apply(&Program::new("crds").succeeds()?);
    let account = Account::new(&cluster, "host", &read(&frozen.join("roles.yaml"))?);
    for name in ["crd", "configurator", "sample"] {
        apply(&read(&chart.join(format!("{name}.yaml")))?);
    }
    for name in [
        "manifests/flow",
        "manifests/set",
        "manifests/objects",
        "additions/python",
    ] {
        apply(&read(&frozen.join(format!("{name}.yaml")))?);
    }

    let host = Program::new("run")
        .env("CONFIGURATOR_CLUSTER_STORE__ENABLED", "true")
        .env("CONFIGURATOR_CLUSTER_STORE__NAMESPACE", "host")
        .arg("--kubeconfig")
        .arg(&account.kubeconfig)
        .arg("--modules")
        .arg(&chart)
        .arg("--modules")
        .arg(guests::folder()?)
        .arg("--data-dir")
        .arg(folder.path().join("data"))
        .start()?;
    for run in [
        "shops default/books",
        "hello-python default",
        "vault default/example",
    ] {
        host.until_printed(&format!("✓ {run}"))?;
    }
    cluster.kubectl("wait --for=create configmap/books-staged", "");
    cluster.kubectl(
        "wait --for=condition=Permitted clusterconfigurator --all",
        "",
    );
    let mut denied = account.audited_requests(&cluster);
    denied.retain(|(code, _)| *code == 403);
    assert!(denied.is_empty(), "{denied:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_ledger_names_its_missing_rule_and_uses_it_without_a_restart() -> Result<()> {
    let (frozen, folder) = (file("tests/compat/5d944171"), tempfile::tempdir()?);
    let ledger = frozen.join("manifests/ledger.yaml");
    let cluster = Cluster::private(&ControlPlaneOptions::default()).await;
    let apply = |manifests: &str| cluster.kubectl("apply --server-side -f -", manifests);
    apply(&Program::new("crds").succeeds()?);
    cluster.kubectl("wait --for=condition=Established crd --all", "");
    let roles = |flags: &str| rbac(&[&ledger], &format!("--name host --namespace host {flags}"));
    // These roles lack the rule for the finalizer of a ledger.
    let account = Account::new(&cluster, "host", &roles("--no-finalizers"));
    apply(&read(&frozen.join("additions/policy.yaml"))?);
    apply(&read(&ledger)?);
    let host = Program::new("run")
        .arg("--kubeconfig")
        .arg(&account.kubeconfig)
        .arg("--modules")
        .arg(guests::folder()?)
        .arg("--data-dir")
        .arg(folder.path())
        .start()?;
    let prints = |arguments: &str, part: &str| cluster.kubectl(arguments, "").contains(part);
    let is_guarded = async || {
        prints(
            "get configurator visitors -o jsonpath={.metadata.finalizers}",
            "configurator.dev/release",
        )
    };

    let is_named = async || {
        prints(
            "get events --field-selector reason=PermissionsDenied -o jsonpath={.items[*].message}",
            "will not wait for its cleanups",
        )
    };
    host.until_stderr("will not wait for its cleanups")?;
    cluster.until("an Event names the rule", is_named).await;
    assert!(!is_guarded().await);

    apply(&roles(""));
    cluster
        .until("the Configurator has its finalizer", is_guarded)
        .await;
    Ok(())
}
