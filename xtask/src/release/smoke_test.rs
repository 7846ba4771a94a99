//! Runs operators with a packaged program, away from the checkout and its cache.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};
use std::{fs, thread};

use anyhow::{Context as _, Result, bail, ensure};
use xshell::cmd;

use super::Staging;
use crate::guests;

/// The time for one operator, which includes compiling its interpreter.
const TIMEOUT: Duration = Duration::from_secs(600);

/// The manifests of each operator, and the name of an object whose set must become ready.
const OPERATORS: [(&[&str], &str); 4] = [
    (
        &[
            "website/crd.yaml",
            "website/configurator.yaml",
            "website/sample.yaml",
        ],
        "blog",
    ),
    (&["one-file/python.yaml"], "default"),
    (&["one-file/javascript.yaml"], "default"),
    (
        &["chart/crd.yaml", "chart/configurator.yaml", "release.yaml"],
        "visitors",
    ),
];
const RELEASE: &str = "{apiVersion: charts.example.org/v1alpha1, kind: Guestbook, metadata: {namespace: default, name: visitors}, spec: {}}";

/// Checks that the program runs a built module, an operator in one file and a chart. Its environment has no toolchain.
pub fn run(staging: &Staging, program: &Path) -> Result<()> {
    let shell = &staging.shell;
    let folder = shell.create_temp_dir()?;
    let folder = folder.path();
    cmd!(
        shell,
        "cp -R configurators/website configurators/chart examples/one-file {folder}"
    )
    .run()?;
    shell.write_file(folder.join("release.yaml"), RELEASE)?;
    for module in guests::build(&["website"])? {
        shell.copy_file(module, folder.join("website"))?;
    }
    let command = || {
        let mut command = Command::new(program);
        command
            .current_dir(folder)
            .env_clear()
            .env("HOME", folder)
            .env("XDG_CACHE_HOME", staging.cache());
        command
    };
    for (manifests, owner) in OPERATORS {
        eprintln!("xtask: running {manifests:?} with {}", program.display());
        shell.remove_path(folder.join("data"))?;
        let log = fs::File::create(folder.join("host.log"))?;
        let mut host = command()
            .args([
                "run",
                "--workloads",
                "--data-dir=data",
                "--listen=127.0.0.1:0",
            ])
            .args(manifests.iter().flat_map(|file| ["--filename", file]))
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        let result = wait_until(|| {
            ensure!(host.try_wait()?.is_none(), "the host has stopped");
            is_ready(command(), owner)
        });
        host.kill()?;
        host.wait()?;
        let log = shell.read_file(folder.join("host.log"))?;
        result.with_context(|| format!("{log}\nthe set of {owner} is not ready"))?;
    }
    Ok(())
}

fn is_ready(mut program: Command, owner: &str) -> Result<bool> {
    let arguments = [
        "sets",
        "list",
        "-A",
        "--kubeconfig=data/kubeconfig",
        "--output=json",
    ];
    let output = program.args(arguments).output()?;
    // The command fails until the host serves its API.
    if !output.status.success() {
        return Ok(false);
    }
    let list: serde_json::Value = serde_json::from_slice(&output.stdout)?;
    let sets = list.get("items").and_then(|items| items.as_array());
    Ok(sets.into_iter().flatten().any(|set| {
        let text = |pointer| set.pointer(pointer).and_then(|value| value.as_str());
        text("/spec/owner/name") == Some(owner) && text("/status/state") == Some("Ready")
    }))
}

fn wait_until(mut is_done: impl FnMut() -> Result<bool>) -> Result<()> {
    let start = Instant::now();
    while start.elapsed() < TIMEOUT {
        if is_done()? {
            return Ok(());
        }
        thread::sleep(Duration::from_millis(500));
    }
    bail!("timed out after {TIMEOUT:?}")
}
