//! Runs `cargo xtask controlplane` as a terminal does. The test needs `kubectl` on the PATH. `cargo xtask ci` installs the servers.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "tests"
)]

use std::io::{BufRead as _, BufReader};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::{Context as _, Result, ensure};
use rustix::process::{Pid, Signal, kill_process_group};

/// A task that ends with the test. The launcher then stops the servers.
struct Task(Child);

impl Drop for Task {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Returns the output of kubectl in a shell that has run the printed `export` lines.
fn kubectl(exports: &str, home: &Path, arguments: &str) -> Result<String> {
    let output = Command::new("sh")
        .arg("-c")
        .arg(format!("{exports}\nkubectl {arguments}"))
        .env("HOME", home)
        .stdin(Stdio::null())
        .output()?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(
        output.status.success(),
        "kubectl {arguments}: {stderr}; `cargo xtask ci` installs kubectl"
    );
    Ok(String::from_utf8(output.stdout)?)
}

#[test]
fn the_servers_run_until_an_interrupt() -> Result<()> {
    ensure!(
        std::env::var_os("TEST_SERVER_PROGRAMS").is_some(),
        "this test needs real servers: run it with `cargo xtask ci`, and see tests/tiers/README.md"
    );
    let home = tempfile::tempdir()?;
    let mut command = Command::new(env!("CARGO_BIN_EXE_xtask"));
    // A terminal gives each command a process group, and sends an interrupt to the whole group.
    command
        .arg("controlplane")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .process_group(0);
    let mut task = Task(command.spawn()?);
    let mut stdout = BufReader::new(task.0.stdout.take().unwrap());
    let mut exports = String::new();
    while !exports.contains("VAULT_TOKEN=") {
        ensure!(
            stdout.read_line(&mut exports)? > 0,
            "the task exited after printing: {exports}"
        );
    }
    let kubeconfig = exports
        .lines()
        .find_map(|line| line.strip_prefix("export KUBECONFIG="))
        .context("the task printed no KUBECONFIG")?;
    assert!(Path::new(kubeconfig).is_file(), "{exports}");

    let kubectl = |arguments: &str| kubectl(&exports, home.path(), arguments);
    kubectl("create configmap hello --from-literal=greeting=hi")?;
    assert_eq!(
        kubectl("get configmap hello --output jsonpath={.data.greeting}")?,
        "hi"
    );
    assert_eq!(task.0.try_wait()?, None);

    kill_process_group(Pid::from_child(&task.0), Signal::INT)?;
    let status = task.0.wait()?;
    assert!(status.success(), "{status}");
    assert!(!Path::new(kubeconfig).exists(), "{kubeconfig} still exists");
    Ok(())
}
