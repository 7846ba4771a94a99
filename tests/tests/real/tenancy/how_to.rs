//! Runs the commands of `docs/how-to/tenancy.md` against a real control plane.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use configurator_tests::controlplane::{ConnectionInfo, ControlPlane, ControlPlaneOptions};
use configurator_tests::guests;
use configurator_tests::program::{Program, target_path};

const LOG_IN: &str = r#"
kubectl create namespace configurator
kubectl create serviceaccount configurator --namespace configurator
configurator rbac --cluster-store | kubectl apply --server-side --filename -
token=$(kubectl create token configurator --namespace configurator)
kubectl config view --minify --flatten > host.kubeconfig
export KUBECONFIG=host.kubeconfig
kubectl config set-credentials host --token "$token"
kubectl config set-context --current --user host --namespace configurator
test "$(kubectl auth can-i impersonate serviceaccounts)" = no
"#;

/// Returns the commands of each step.
fn steps(page: &str) -> Vec<String> {
    let blocks = page.split("```sh\n").skip(1);
    let commands = blocks.filter_map(|block| block.split_once("```"));
    commands.map(|(commands, _)| commands.to_owned()).collect()
}

/// Runs commands of the page in a folder.
fn run(commands: &str, folder: &Path, info: &ConnectionInfo) -> Result<String> {
    let program = target_path("configurator");
    let programs = program
        .parent()
        .context("the program has no parent folder")?;
    let path = std::env::var("PATH")?;
    let output = Command::new("sh")
        .args(["-e", "-c", commands])
        .current_dir(folder)
        .env_clear()
        .env("PATH", format!("{}:{path}", programs.display()))
        .env("KUBECONFIG", &info.kubernetes.kubeconfig)
        .env("HOME", folder)
        .stdin(Stdio::null())
        .output()?;
    let error_output = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{commands}: {error_output}");
    Ok(String::from_utf8(output.stdout)?)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_team_gets_its_namespace_in_ten_steps() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::CLUSTER).await?;
    let info = plane.info();
    let folder = tempfile::tempdir()?;
    let folder = folder.path();
    let module = "disruption_budget.wasm";
    std::fs::copy(guests::folder()?.join(module), folder.join(module))?;

    let page = std::fs::read_to_string(guests::workspace().join("docs/how-to/tenancy.md"))?;
    let steps = steps(&page);
    ensure!(steps.len() == 10, "{steps:#?}");
    let (install, others) = steps.split_first().context("the page has no steps")?;
    run(install, folder, info)?;
    // The host has the rights that the chart gives it.
    run(LOG_IN, folder, info)?;
    let host = Program::new("run")
        .args("--kubeconfig host.kubeconfig --cluster-store --shards 2")
        .folder(folder)
        .start()?;
    for commands in others {
        let done = run(commands, folder, info);
        done.with_context(|| format!("the host: {}{}", host.stdout(), host.stderr()))?;
    }

    // Check that the team has the restrictions that the page describes.
    let refused = |commands: &str| run(commands, folder, info).unwrap_err().to_string();
    let error_output = refused("kubectl label namespace team-a tenant=no --overwrite --as ann");
    ensure!(error_output.contains("Forbidden"), "{error_output}");
    let error_output = refused("kubectl get configuratorpolicies --as ann");
    ensure!(error_output.contains("Forbidden"), "{error_output}");
    Ok(())
}
