//! `cargo xtask cluster`: a cluster with real Pods and two hosts, for trying things out.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context as _, Result};
use serde::Deserialize;

use crate::controlplane::RunningServers;
use crate::{cache, cargo, languages, node};

/// Starts a cluster with a kubelet, installs the Helm chart, and runs until you press Ctrl-C.
#[derive(clap::Args)]
pub struct Cluster {
    /// Run this OCI archive of a release, instead of an image with the debug program.
    #[arg(long, value_name = "FILE")]
    image: Option<PathBuf>,
    /// Do not install the Helm chart.
    #[arg(long)]
    no_hosts: bool,
}

#[derive(Deserialize)]
struct Description {
    dir: PathBuf,
}

impl Cluster {
    /// Builds what the cluster needs, starts it, and prints how to use it.
    pub fn run(self) -> Result<()> {
        node::check_prerequisites()?;
        cargo::build_program()?;
        let arguments = node::install(self.image.as_deref())?;
        let (launcher, arguments) = arguments.split_first().context("no launcher")?;
        eprintln!("cluster: starting the control plane and the node");
        let running = RunningServers::start(Command::new(launcher).args(arguments), Vec::new())?;
        let Description { dir } = serde_json::from_str(&running.description)?;
        let chart = cargo::workspace().join("deploy/helm/configurator");
        if !self.no_hosts {
            eprintln!("cluster: installing the hosts");
            let mut helm = Command::new(dir.join("enter"));
            helm.args(["helm", "install", "configurator"])
                .arg(&chart)
                .args([
                    "--namespace=configurator",
                    "--create-namespace",
                    "--wait",
                    "--hide-notes",
                ])
                .arg(format!(
                    "--set=image.repository={}/configurator",
                    node::REGISTRY_ADDRESS
                ));
            languages::run(helm.stdout(std::io::stderr()))?;
        }
        let (dir, chart) = (dir.display(), chart.display());
        let programs = std::path::absolute(cache::target()?)?.join("debug");
        let programs = programs.display();
        println!(
            "The cluster is ready. It has a network of its own, so run kubectl like this:

  {dir}/enter kubectl get pods --all-namespaces

This opens a shell with kubectl, helm and configurator, and with REGISTRY and CHART set for the tutorials:

  PATH='{programs}':$PATH CHART='{chart}' {dir}/enter

Pods can run the image local.test/busybox:1. `{dir}/load NAME FILE` adds the image in an OCI archive.
Press Ctrl-C to stop the cluster and remove its files."
        );
        running.until_interrupt()
    }
}
