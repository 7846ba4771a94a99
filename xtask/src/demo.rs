//! `cargo xtask demo`: an end-to-end demo that needs no prior installation.

use std::process::Command;

use anyhow::{Context as _, Result, ensure};

use crate::prerequisites::{CC, GO, require};
use crate::{cache, cargo, controlplane, guests};

/// The modules that show phases and the stores, a batch, and a set.
const MODULES: [&str; 3] = ["pod-config", "workload-config", "manifests"];
/// The other modules of the whole tour.
const TOUR: [&str; 6] = [
    "cluster",
    "component",
    "workloads",
    "stages",
    "integration-test",
    "load-test",
];

/// Builds three modules and a host, and shows phases, the stores, a batch, a hot reload and a set.
#[derive(clap::Args)]
pub struct Demo {
    /// Use real servers: a Kubernetes control plane, etcd and Vault.
    #[arg(long)]
    real: bool,
    /// Show the whole tour: also changes, deletions, a database Cluster, a plan and the test plane.
    #[arg(long)]
    all: bool,
}

impl Demo {
    /// Runs the demo, and prints what to try next.
    pub fn run(self) -> Result<()> {
        require(if self.real { &[CC, GO] } else { &[CC] })?;
        eprintln!("demo: building the modules");
        let tour: &[&str] = if self.all { &TOUR } else { &[] };
        let modules = guests::build(&[&MODULES, tour].concat())?;
        let folder = modules
            .first()
            .and_then(|module| module.parent())
            .context("the build produced no modules")?;
        eprintln!(
            "demo: building the host; its 500 crates take about 15 minutes on two cores, the first time"
        );
        cargo::build_program()?;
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
        if self.all {
            println!("\nThe tests of examples/testing, in virtual time:");
            let status = Command::new(&program)
                .args(["test", "examples/testing", "--modules"])
                .arg(folder)
                .current_dir(&workspace)
                .status()
                .context("cannot run the tests of the demo")?;
            ensure!(status.success(), "a demo test failed: see the output above");
        }
        println!("\nTry next:");
        println!(
            "  {} run --data-dir demo-data --listen 127.0.0.1:6480 \\\n    --modules {} -f examples/shop/objects.yaml -f configurators/workload-config/configurator.yaml",
            program.display(),
            folder.display()
        );
        println!(
            "  kubectl --kubeconfig demo-data/kubeconfig get clusterconfigurators,deployments"
        );
        println!(
            "  {} simulate configurators/pod-config --modules {}",
            program.display(),
            folder.display()
        );
        println!(
            "  {} inspect {}",
            program.display(),
            folder.join("pod_config.wasm").display()
        );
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
