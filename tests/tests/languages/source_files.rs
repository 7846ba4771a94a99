//! Operators whose handler is a file beside the manifest.

use anyhow::Result;
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions};
use configurator_tests::shell;

fn run(name: &str, variables: &str) -> Result<()> {
    let folder = shell::empty_folder(&format!("source-files-{name}"))?;
    let script = include_str!("source_files.bash");
    shell::run(&folder, &format!("{script}\n{variables}\n{name}")).map(drop)
}

#[test]
fn python_works_from_new_to_pack() -> Result<()> {
    run("in_python", "")
}

#[test]
fn javascript_works_from_new_to_pack() -> Result<()> {
    run("in_javascript", "")
}

#[test]
fn a_patch_takes_effect_or_fails() -> Result<()> {
    run("patches", "")
}

#[test]
fn a_file_that_cannot_run_is_refused() -> Result<()> {
    run("bad_files", "")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_takes_a_packed_folder_and_judges_an_apply() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::CLUSTER).await?;
    let kubeconfig = &plane.info().kubernetes.kubeconfig;
    run("on_a_cluster", &format!("export KUBECONFIG={kubeconfig:?}"))
}
