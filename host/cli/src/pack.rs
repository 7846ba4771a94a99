//! `configurator pack`.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use configurator_cluster::objects::text;
use configurator_core::request::group_of;
use configurator_guest::chart::is_chart;
use configurator_guest::digest::Digest;
use configurator_modules::chart;
use configurator_modules::oci::parse_reference;
use flate2::Compression;
use flate2::write::GzEncoder;
use k8s_openapi::ByteString;
use serde_json::{Value, json};

use crate::connection::ConnectionArgs;
use crate::manifests::{self, Manifest};
use crate::serialized::Serialized;
use crate::{input, rbac, validate};

/// The most that Kubernetes stores in a ConfigMap.
const MAX_CONFIG_MAP: usize = 1 << 20;
const KEY: &str = "chart.tgz";

/// Print the manifests that bring a source file or a Helm chart to a cluster.
#[derive(Args)]
pub struct PackArgs {
    /// Manifest of a Configurator whose `module.file` is a .py or .js file or a chart, or the folder with it. The module's path starts at
    /// the manifest's folder. Repeatable.
    #[arg(short, long, value_name = "FILE", required = true)]
    file: Vec<PathBuf>,
    /// Namespace of the host. It also gets the ConfigMap of a chart, unless the Configurator has a namespace.
    #[arg(short, long, default_value = "configurator")]
    namespace: String,
    /// Print no ConfigMap, because a registry has the chart under this reference.
    #[arg(long, value_name = "REFERENCE")]
    oci: Option<String>,
    /// Print all that a cluster with a host needs: CRDs first, also those of a folder's subfolder crds, and the roles of `configurator rbac
    /// --separate`. Omits the objects of these CRDs, which kubectl cannot apply together with them.
    #[arg(long)]
    all: bool,
    /// Name of the host's ServiceAccount, for the roles. Default: configurator.
    #[arg(long, value_name = "ACCOUNT", requires = "all")]
    service_account: Option<String>,
    /// Omit the cluster-wide role for finalizers, as `configurator rbac --no-finalizers` does.
    #[arg(long, requires = "all")]
    no_finalizers: bool,
    #[command(flatten)]
    connection: ConnectionArgs,
}

/// Prints the objects of the file. Each Configurator has the text of its source file. Or it names its chart by digest, and follows the
/// ConfigMap that holds the chart.
///
/// # Errors
/// Fails, and prints nothing, if a module is a component or does not fit, or if `--all` finds an invalid Configurator.
pub fn pack(args: &PackArgs) -> Result<ExitCode> {
    let paths = &args.file;
    let read = match args.all {
        true => installable(manifests::read_with_definitions(paths)?),
        false => manifests::read(paths)?,
    };
    ensure!(
        read.iter().any(Manifest::is_configurator),
        "{} has no Configurator; name the file configurator.yaml",
        Vec::from_iter(paths.iter().map(|path| path.display().to_string())).join(", ")
    );
    let mut all = Vec::new();
    for manifest in read {
        let objects = match manifest.is_configurator() {
            true => packed(&manifest, args)
                .with_context(|| format!("cannot pack the module of {}", manifest.name()))?,
            false => vec![manifest.object],
        };
        let file = &manifest.file;
        all.extend(objects.into_iter().map(|object| Manifest {
            file: file.clone(),
            object,
        }));
    }
    let documents = all
        .iter()
        .map(|manifest| Serialized::yaml(&manifest.object));
    let mut documents = documents.collect::<Result<Vec<_>, _>>()?;
    if args.all {
        // kubectl would install the roles, and then refuse the Configurator.
        validate::check(&all)?;
        // A Configurator starts at once if its roles exist.
        let account = (args.namespace.as_str(), args.service_account.as_deref());
        let first = all
            .iter()
            .position(Manifest::is_configurator)
            .unwrap_or_default();
        documents.insert(
            first,
            rbac::separate_roles(&all, account, args.no_finalizers, &args.connection)?,
        );
    }
    crate::output::data(&Serialized::join(documents, "---\n"));
    Ok(ExitCode::SUCCESS)
}

/// Returns the objects that one `kubectl apply` can create, in the order in which they need each other.
fn installable(mut all: Vec<Manifest>) -> Vec<Manifest> {
    let definitions = all.iter().filter(|manifest| manifest.is_definition());
    let defined = Vec::from_iter(definitions.map(|Manifest { object, .. }| {
        ["/spec/group", "/spec/names/kind"].map(|path| text(object, path).to_owned())
    }));
    all.retain(|manifest| {
        // A stand-in would overwrite the real Secret of its name.
        if manifest.file.ends_with("stand-ins.yaml") {
            input::warn(format_args!(
                "left out the {} {} of {}, which is only for tests",
                manifest.kind(),
                manifest.name(),
                manifest.file.display()
            ));
            return false;
        }
        let kind = [
            group_of(text(&manifest.object, "/apiVersion")),
            manifest.kind(),
        ];
        let is_new = defined.iter().any(|defined| *defined == kind);
        if is_new {
            input::warn(format_args!(
                "left out the {} {} of {}; apply it when its CRD exists",
                manifest.kind(),
                manifest.name(),
                manifest.file.display()
            ));
        }
        !is_new
    });
    all.sort_by_key(Manifest::rank);
    all
}

fn packed(manifest: &Manifest, args: &PackArgs) -> Result<Vec<Value>> {
    let file = text(&manifest.object, "/spec/module/file");
    if file.is_empty() {
        ensure!(
            args.oci.is_none(),
            "--oci is for a chart, and it has none in spec.module.file"
        );
        return Ok(vec![manifest.object.clone()]);
    }
    let folder = manifest.file.parent().unwrap_or(Path::new(""));
    let path = folder.join(file);
    let bytes = chart::read(&path)?;
    if path.is_dir() && !chart::stays_within(&path, &[folder.to_owned(), path.clone()]) {
        input::warn(format_args!(
            "{} has a link out of the operator's folder, and the output has what it leads to; `simulate` refuses such a link",
            path.display()
        ));
    }
    ensure!(
        is_chart(&bytes),
        "{} is neither a source file nor a Helm chart; for a component, use `configurator push`",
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
