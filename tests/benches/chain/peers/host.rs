//! The program as a peer. The peer `configurator` has two phases in Rust, and a peer that is named after a language is straight-line.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use configurator_cluster::objects;
use configurator_tests::controlplane::ConnectionInfo;
use configurator_tests::program::Program;
use configurator_tests::{guests, world};
use kube::api::Patch;
use serde_json::{Value, json};

use super::Options;
use super::workload::Workload;

/// Returns the command line of a host that finds its modules in a folder.
pub fn program(info: &ConnectionInfo, options: &Options, modules: &Path) -> Program {
    Program::at(&options.program, "run")
        .arg("--modules")
        .arg(modules)
        .arg("--kubeconfig")
        .arg(&info.kubernetes.kubeconfig)
}

/// The modules and Configurators of one peer.
pub struct Installation {
    pub folder: PathBuf,
    configurators: Vec<Value>,
}

impl Installation {
    /// Applies the definitions and fills the module cache, as an installation does once. Returns `None` for another framework.
    pub async fn create(
        info: &ConnectionInfo,
        options: &Options,
        peer: &str,
        workload: Workload,
    ) -> Result<Option<Self>> {
        let module = match peer {
            "configurator" | "rust" => "peers.wasm",
            "go" => "go/template_go.wasm",
            "typescript" => "javascript/template_typescript.wasm",
            "python" => "python/template_python.wasm",
            _ => return Ok(None),
        };
        let module = fs::read(guests::folder()?.join(module))?;
        let folder = info.dir.join(peer);
        fs::create_dir(&folder)?;
        let mut install = program(info, options, &folder).arg("--until-settled");
        let mut configurators = Vec::new();
        for (number, namespace) in (0..).zip(workload.namespaces()) {
            let mut configurator = workload.configurator()?;
            let file = format!("{namespace}.wasm");
            if workload == Workload::Twenty {
                // The host compiles and maps each digest separately, so the controllers share no code.
                fs::write(folder.join(&file), guests::variant(&module, number))?;
                configurator["metadata"]["name"] = json!(namespace);
                configurator["spec"]["watch"]["namespaces"] = json!([namespace]);
                configurator["spec"]["capabilities"]["kubernetes"][0]["namespaces"] =
                    json!([namespace]);
            } else {
                fs::write(folder.join(&file), &module)?;
            }
            configurator["spec"]["module"]["file"] = file.into();
            if peer != "configurator" && workload != Workload::Set {
                configurator["spec"]["chain"]["phases"] = json!([{"name": "reconcile"}]);
            }
            if options.reuses_instances {
                configurator["spec"]["instancePolicy"] = "Reuse".into();
            }
            let manifest = folder.join(format!("{namespace}.json"));
            fs::write(&manifest, configurator.to_string())?;
            install = install.arg("-f").arg(manifest);
            configurators.push(configurator);
        }
        install.succeeds()?;
        delete_configurators(info).await?;
        Ok(Some(Self {
            folder,
            configurators,
        }))
    }

    /// Replaces the Configurators of the previous peer. An update would start a rollout from that peer's module.
    pub async fn activate(&self, info: &ConnectionInfo) -> Result<()> {
        delete_configurators(info).await?;
        let client = info.client().await?;
        for configurator in &self.configurators {
            world::apply(&client, configurator).await?;
        }
        Ok(())
    }
}

async fn delete_configurators(info: &ConnectionInfo) -> Result<()> {
    let client = info.client().await?;
    let api = objects::api(
        &client,
        "configurator.dev/v1alpha1",
        "ClusterConfigurator",
        "",
    )
    .await?;
    let all = Default::default();
    // Only the Configurator `set` has a finalizer. No host runs, and no object has a set between two rounds.
    if api.get_opt(Workload::Set.controller()).await?.is_some() {
        let release = Patch::Merge(json!({"metadata": {"finalizers": null}}));
        api.patch(Workload::Set.controller(), &Default::default(), &release)
            .await?;
    }
    api.delete_collection(&Default::default(), &all).await?;
    ensure!(
        api.list(&all).await?.items.is_empty(),
        "a finalizer keeps a Configurator of the previous peer"
    );
    Ok(())
}

/// Returns the calls per run so far, from the metrics at this address.
pub async fn calls_per_run(address: SocketAddr) -> Result<f64> {
    configurator_network::ensure_crypto_provider();
    let client = reqwest::Client::builder()
        .tls_certs_only([])
        .no_proxy()
        .build()?;
    let response = client
        .get(format!("http://{address}/metrics"))
        .send()
        .await?;
    let metrics = response.error_for_status()?.text().await?;
    let sum = |name: &str| -> Result<f64> {
        let series = metrics
            .lines()
            .filter_map(|line| line.strip_prefix(name)?.rsplit_once(' '));
        series.map(|(_, value)| Ok(value.parse::<f64>()?)).sum()
    };
    Ok(sum("configurator_calls_total{")? / sum("configurator_runs_total{")?)
}
