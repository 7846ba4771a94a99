//! Builds, lists and runs the Rust tests.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::thread;

use anyhow::{Result, ensure};
use serde::Deserialize;

use super::costs::Costs;
use crate::conda::Package;
use crate::{cargo, languages};

const NEXTEST: Package = Package {
    name: "cargo-nextest",
    version: "0.9.132",
    program: "cargo-nextest",
};
/// The number of tests that run in addition to one per processor, because many tests wait for timers or servers.
const EXTRA_TESTS: usize = 2;

#[derive(Deserialize)]
struct Artifact {
    executable: PathBuf,
    profile: Profile,
}

#[derive(Deserialize)]
struct Profile {
    test: bool,
}

/// Builds the tests, the program and the examples, and returns the names of all tests.
pub fn build() -> Result<Vec<String>> {
    let output = cargo::in_workspace()?
        .args(["test", "--workspace", "--locked", "--no-run"])
        .arg("--message-format=json-render-diagnostics")
        .stderr(Stdio::inherit())
        .output()?;
    ensure!(
        output.status.success(),
        "the tests do not compile: see the output above"
    );
    let messages = String::from_utf8(output.stdout)?;
    let artifacts = messages.lines().flat_map(serde_json::from_str::<Artifact>);
    let mut tests = Vec::new();
    for Artifact { executable, .. } in artifacts.filter(|artifact| artifact.profile.test) {
        let list = Command::new(&executable).arg("--list").output()?;
        ensure!(
            list.status.success(),
            "{} cannot list its tests",
            executable.display()
        );
        let list = String::from_utf8(list.stdout)?;
        let names = list.lines().filter_map(|line| line.strip_suffix(": test"));
        tests.extend(names.map(String::from));
    }
    Ok(tests)
}

/// Runs these tests, even after a failure. Uses nextest if it is installed or can be downloaded, and otherwise `cargo test`.
/// Only nextest gives each test a process, and so a CPU time of its own.
pub fn run(tests: &[String], variables: &[(String, String)]) -> Result<()> {
    let (mut command, costs) = match nextest() {
        Some(program) => {
            let threads = thread::available_parallelism()?.get() + EXTRA_TESTS;
            let mut command = cargo::tool_in_workspace(program)?;
            command.args(["nextest", "run", "--test-threads", &threads.to_string()]);
            let costs = Costs::record(&mut command)?;
            (command, Some(costs))
        }
        None => {
            let mut command = cargo::in_workspace()?;
            command.args(["test", "--quiet", "--tests"]);
            (command, None)
        }
    };
    command.args(["--workspace", "--no-fail-fast", "--", "--exact"]);
    let result = languages::run(command.args(tests).envs(variables.iter().cloned()));
    result.and(costs.map_or(Ok(()), |costs| costs.print()))
}

fn nextest() -> Option<PathBuf> {
    NEXTEST.download().ok().or_else(|| {
        let installed = Command::new(NEXTEST.program).arg("--version").output();
        installed.is_ok().then(|| NEXTEST.program.into())
    })
}
