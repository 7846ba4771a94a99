//! `cargo xtask demo`: an end-to-end demo that needs no prior installation.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use crate::prerequisites::{CC, GO, require};
use crate::{cache, cargo, controlplane, guests, toolchain};

/// The module of the demo: a straight-line handler that returns a desired set.
const MODULES: [&str; 1] = ["website"];
/// The folder with the manifests and the scenario of that module.
const SAMPLE: &str = "configurators/website";
/// The other modules of the whole tour.
const TOUR: [&str; 9] = [
    "pod-config",
    "workload-config",
    "manifests",
    "cluster",
    "component",
    "workloads",
    "stages",
    "integration-test",
    "load-test",
];

/// Builds a host and one operator, and shows the operator at work.
#[derive(clap::Args)]
pub struct Demo {
    /// Use real servers: a Kubernetes control plane, etcd and Vault.
    #[arg(long)]
    real: bool,
    /// Show the whole tour: also phases, the stores, a batch, a database Cluster, a plan and integration tests.
    #[arg(long)]
    all: bool,
}

impl Demo {
    /// Runs the demo, and prints what to try next.
    pub fn run(self) -> Result<()> {
        require(if self.real { &[CC, GO] } else { &[CC] })?;
        // A missing toolchain must not come to light after the long build.
        toolchain::find_or_install()?;
        eprintln!(
            "demo: building the host; the first build is long (see \"Build times\" in CONTRIBUTING.md)"
        );
        // In one build, the encoder of the modules adds no wait.
        cargo::build(&[
            "--bin=configurator",
            "--example=demo",
            "--example=componentize",
        ])?;
        eprintln!("demo: building the modules");
        let tour: &[&str] = if self.all { &TOUR } else { &[] };
        let modules = guests::build(&[&MODULES, tour].concat())?;
        let folder = modules
            .first()
            .and_then(|module| module.parent())
            .context("the build produced no modules")?;
        let workspace = cargo::workspace();
        // The embedded stores stay until the next demo, for the console.
        let data = match self.real {
            true => std::env::temp_dir().join(format!("configurator-demo-{}", std::process::id())),
            false => cache::dir()?.join("demo-data"),
        };
        if data.is_dir() {
            std::fs::remove_dir_all(&data)
                .with_context(|| format!("cannot remove {}", data.display()))?;
        }
        let servers = self
            .real
            .then(|| controlplane::packaged()?.start(1))
            .transpose()?;
        if let Some(servers) = &servers {
            std::fs::write(&data, &servers.description)
                .with_context(|| format!("cannot write {}", data.display()))?;
        }
        let status = Command::new(cache::target()?.join("debug/examples/demo"))
            .arg(".")
            .arg(folder)
            .arg(&data)
            .args(self.all.then_some("--all"))
            .current_dir(&workspace)
            .status()
            .context("cannot run the demo")?;
        let removed = match &servers {
            Some(_) => std::fs::remove_file(&data),
            None => Ok(()),
        };
        drop(servers);
        ensure!(status.success(), "the demo failed: see the output above");
        removed.with_context(|| format!("cannot remove {}", data.display()))?;
        let program = cache::target()?.join("debug/configurator");
        let test = |title: &str, arguments: [&str; 2]| -> Result<()> {
            println!("\n── {title} ──");
            let status = Command::new(&program)
                .args(arguments)
                .arg("--modules")
                .arg(folder)
                .current_dir(&workspace)
                .status()
                .context("cannot run the tests of the demo")?;
            ensure!(status.success(), "a demo test failed: see the output above");
            Ok(())
        };
        test(
            "A scenario tests the handler of the Websites without a cluster",
            ["simulate", SAMPLE],
        )?;
        if self.all {
            test(
                "The tests of examples/testing, in virtual time",
                ["test", "examples/testing"],
            )?;
        }
        println!("\nTry next:");
        println!(
            "  {} run --data-dir demo-data --listen 127.0.0.1:6480 \\\n    --modules {} -f {SAMPLE}",
            program.display(),
            folder.display()
        );
        println!(
            "  kubectl --kubeconfig demo-data/kubeconfig --namespace shop get websites,configmaps,services"
        );
        println!("  cargo xtask install    # then follow docs/tutorials/first-operator.md");
        if !self.all {
            println!("  cargo xtask demo --all");
        }
        let (subject, data) = match self.real {
            true => ("the host of the first command", "demo-data".into()),
            false => ("the result of this demo", data),
        };
        println!(
            "\nSee {subject} in a browser:\n  {} console --data-dir {}",
            program.display(),
            data.display()
        );
        Ok(())
    }
}
