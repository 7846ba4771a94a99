//! `configurator pack`.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_guest::chart::is_chart;
use configurator_guest::digest::Digest;
use configurator_host::modules::chart;
use configurator_host::modules::oci::parse_reference;
use configurator_host::objects::text;
use flate2::Compression;
use flate2::write::GzEncoder;
use k8s_openapi::ByteString;
use serde_json::{Value, json};

use crate::manifests::{self, Manifest};

/// The most that Kubernetes stores in a ConfigMap.
const MAX_CONFIG_MAP: usize = 1 << 20;
const KEY: &str = "chart.tgz";

/// Print the manifests that bring a Helm chart to a cluster.
#[derive(Args)]
pub struct PackArgs {
    /// Manifest of a Configurator whose `module.file` is a chart. The path of the chart starts at the manifest's folder.
    #[arg(short, long, value_name = "FILE")]
    file: PathBuf,
    /// Namespace of the ConfigMap, unless the Configurator has one.
    #[arg(short, long, default_value = "configurator")]
    namespace: String,
    /// Print no ConfigMap, because a registry has the chart under this reference.
    #[arg(long, value_name = "REFERENCE", conflicts_with = "namespace")]
    oci: Option<String>,
}

/// Prints the objects of the file. Each Configurator names its chart by digest, and follows the ConfigMap that holds the chart.
///
/// # Errors
/// Fails, and prints nothing, if a module is no chart or does not fit.
pub fn pack(args: &PackArgs) -> Result<ExitCode> {
    let all = manifests::read(std::slice::from_ref(&args.file))?;
    ensure!(
        all.iter().any(Manifest::is_configurator),
        "{} has no Configurator; name the file configurator.yaml",
        args.file.display()
    );
    let mut documents = Vec::new();
    for manifest in &all {
        let objects = match manifest.is_configurator() {
            true => packed(manifest, args)
                .with_context(|| format!("cannot pack the chart of {}", manifest.name()))?,
            false => vec![manifest.object.clone()],
        };
        for object in &objects {
            documents.push(configurator_yaml::to_string(object)?);
        }
    }
    out!("{}", documents.join("---\n"));
    Ok(ExitCode::SUCCESS)
}

fn packed(manifest: &Manifest, args: &PackArgs) -> Result<Vec<Value>> {
    let file = text(&manifest.object, "/spec/module/file");
    ensure!(!file.is_empty(), "it has no spec.module.file");
    let path = (manifest.file.parent().unwrap_or(Path::new(""))).join(file);
    // The simulator reads a chart with this function too.
    let bytes = chart::read(&path)?;
    ensure!(
        is_chart(&bytes),
        "{} is not a Helm chart; for another module, use `configurator push`",
        path.display()
    );
    let mut objects = Vec::new();
    let source = match &args.oci {
        Some(reference) => {
            parse_reference(reference).with_context(|| format!("invalid reference {reference}"))?;
            json!({"oci": {"reference": reference}, "digest": Digest::of(&bytes).to_string()})
        }
        None => {
            let archive = match path.is_dir() {
                true => compressed(&bytes)?,
                false => bytes.to_vec(),
            };
            ensure!(
                archive.len() <= MAX_CONFIG_MAP,
                "it has {} KiB, and a ConfigMap holds 1024; run `configurator push {} REFERENCE`, and pass --oci REFERENCE",
                archive.len().div_ceil(1024),
                path.display()
            );
            let own = Some(text(&manifest.object, "/metadata/namespace"));
            let namespace = own.filter(|own| !own.is_empty()).unwrap_or(&args.namespace);
            let (name, digest) = (format!("{}-chart", manifest.name()), Digest::of(&archive));
            objects.push(json!({
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {"name": name, "namespace": namespace},
                "binaryData": {KEY: ByteString(archive)},
            }));
            json!({"configMap": {"namespace": namespace, "name": name, "key": KEY}, "digest": digest.to_string()})
        }
    };
    let mut configurator = manifest.object.clone();
    for module in [json!({"file": null}), source] {
        json_patch::merge(&mut configurator, &json!({"spec": {"module": module}}));
    }
    objects.push(configurator);
    Ok(objects)
}

/// Returns a gzip file without a time, so that the same chart has the same digest.
fn compressed(tar: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::best());
    encoder.write_all(tar)?;
    encoder.finish()
}
