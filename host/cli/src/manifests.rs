//! Manifests: YAML files with objects.

use std::collections::HashSet;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread;

use anyhow::{Context as _, bail};
use configurator_cluster::objects::{self, ObjectError};
use configurator_core::desired::difference::difference;
use configurator_host::internal::declaration::FlowSet;
use configurator_host::internal::manifest_files;
use configurator_resource as resource;
use configurator_resource::flow;
use configurator_schema::Schema;
use kube::Client;
use kube::api::{PatchParams, ValidationDirective};
use serde_json::Value;

use crate::input;
use crate::serialized::Serialized;

/// The field manager for objects that the program applies from files.
const MANAGER: &str = "configurator-run";
/// The minimum number of files that justifies an additional thread.
const MIN_FILES_PER_THREAD: usize = 32;

/// An object read from a manifest file.
#[derive(Debug, Clone)]
pub struct Manifest {
    /// The file.
    pub file: PathBuf,
    /// The object.
    pub object: Value,
}

impl Manifest {
    /// Returns the object's kind.
    pub fn kind(&self) -> &str {
        objects::text(&self.object, "/kind")
    }

    /// Returns the object's name.
    pub fn name(&self) -> &str {
        objects::text(&self.object, "/metadata/name")
    }

    /// Returns whether the object is a Configurator or a ClusterConfigurator.
    pub fn is_configurator(&self) -> bool {
        resource::is_configurator(&self.object)
    }

    /// Returns whether the object is a CustomResourceDefinition.
    pub fn is_definition(&self) -> bool {
        self.kind() == "CustomResourceDefinition"
    }

    /// Returns the object's place in an apply: CustomResourceDefinitions, namespaces, other objects, Configurators.
    pub fn rank(&self) -> u8 {
        match self.kind() {
            "CustomResourceDefinition" => 0,
            "Namespace" => 1,
            "Configurator" | "ClusterConfigurator" => 3,
            _ => 2,
        }
    }

    /// Parses the object as a Configurator.
    ///
    /// # Errors
    /// Fails if the object does not have the structure of a Configurator.
    pub fn configurator(&self) -> Result<resource::Configurator, serde_json::Error> {
        resource::read(self.object.clone())
    }
}

/// Reads all objects from these files, folders and `-`. Warns about skipped subfolders, and about paths without objects.
///
/// # Errors
/// Fails if a file cannot be read or contains a document that is not a Kubernetes object, or if the paths have no object at all.
pub fn read(paths: &[PathBuf]) -> anyhow::Result<Vec<Manifest>> {
    read_paths(paths, paths)
}

/// Works like [`read`], and adds the CustomResourceDefinitions in the subfolder `crds` of each folder. A definition in the paths themselves
/// takes precedence. Commands that write to a cluster use [`read`], so that they replace only the definitions that the user names.
///
/// # Errors
/// Fails like [`read`]. An unreadable file in `crds` causes only a warning.
pub fn read_with_definitions(paths: &[PathBuf]) -> anyhow::Result<Vec<Manifest>> {
    let folders = Vec::from_iter(
        paths
            .iter()
            .map(|path| path.join("crds"))
            .filter(|folder| folder.is_dir()),
    );
    let mut manifests = read_paths(paths, &[paths, &folders].concat())?;
    let mut found = Vec::new();
    let skip = |error: &anyhow::Error| input::warn(format_args!("{error:#}"));
    for folder in &folders {
        for file in input::files_at(folder)
            .inspect_err(skip)
            .unwrap_or_default()
        {
            read_file(&file, &mut found).unwrap_or_else(|error| skip(&error));
        }
    }
    for manifest in found {
        let is_same =
            |other: &Manifest| other.kind() == manifest.kind() && other.name() == manifest.name();
        match (manifests.iter().any(is_same), manifest.is_definition()) {
            (true, _) => {}
            (false, true) => manifests.push(manifest),
            (false, false) => input::warn(format_args!(
                "skipped the {} in {}; name the path to read it",
                manifest.kind(),
                manifest.file.display()
            )),
        }
    }
    Ok(manifests)
}

/// Reads `paths`, and does not warn about the subfolders among `named`.
fn read_paths(paths: &[PathBuf], named: &[PathBuf]) -> anyhow::Result<Vec<Manifest>> {
    let mut files = Vec::new();
    let mut empty = Vec::new();
    for path in paths {
        let found = input::files_at(path)?;
        if found.is_empty() {
            empty.push(path.as_path());
        }
        files.extend(found);
        manifest_files::skip_warnings(path, named)
            .iter()
            .for_each(input::warn);
    }
    let manifests = read_in_parallel(&files)?;
    if manifests.is_empty() && !paths.is_empty() {
        let names = Vec::from_iter(
            paths
                .iter()
                .map(|path| input::name(path).display().to_string()),
        );
        bail!(
            "found no objects in {}; pass files or folders with manifests",
            names.join(", ")
        );
    }
    let used: HashSet<&Path> = manifests
        .iter()
        .map(|manifest| manifest.file.as_path())
        .collect();
    empty.extend(
        files
            .iter()
            .map(|file| input::name(file))
            .filter(|file| !used.contains(file)),
    );
    for path in empty {
        input::warn(format_args!("{} has no objects", path.display()));
    }
    Ok(manifests)
}

fn read_in_parallel(files: &[PathBuf]) -> anyhow::Result<Vec<Manifest>> {
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let chunk_size = files.len().div_ceil(cores).max(MIN_FILES_PER_THREAD);
    let mut chunks = files.chunks(chunk_size);
    let first_chunk = chunks.next().unwrap_or_default();
    thread::scope(|scope| {
        let readers = Vec::from_iter(chunks.map(|files| scope.spawn(|| read_files(files))));
        let mut manifests = read_files(first_chunk)?;
        for reader in readers {
            let read = reader.join();
            manifests.extend(read.unwrap_or_else(|panic| std::panic::resume_unwind(panic))?);
        }
        Ok(manifests)
    })
}

fn read_files(files: &[PathBuf]) -> anyhow::Result<Vec<Manifest>> {
    let mut manifests = Vec::new();
    for file in files {
        read_file(file, &mut manifests)?;
    }
    Ok(manifests)
}

fn read_file(file: &Path, manifests: &mut Vec<Manifest>) -> anyhow::Result<()> {
    for (line, object) in input::documents_with_lines(file)? {
        let mut manifest = Manifest {
            file: input::name(file).to_owned(),
            object: flow::resource_of(object),
        };
        if manifest.kind().is_empty() || objects::text(&manifest.object, "/apiVersion").is_empty() {
            bail!(
                "{}: line {line}: the document is not a Kubernetes object; give each object an apiVersion and a kind",
                manifest.file.display()
            );
        }
        let folder = manifest.file.parent().unwrap_or(Path::new(""));
        if let Err(error) = manifest_files::inline_source_files(&mut manifest.object, folder) {
            bail!("{}: line {line}: {error}", manifest.file.display());
        }
        manifests.push(manifest);
    }
    Ok(())
}

/// Returns the flows among these manifests.
///
/// # Errors
/// Fails if a flow cannot be parsed.
pub fn flows(manifests: &[Manifest]) -> anyhow::Result<FlowSet> {
    let is_flow = |manifest: &&Manifest| {
        matches!(manifest.kind(), "Flow" | "ClusterFlow")
            && objects::text(&manifest.object, "/apiVersion").starts_with("configurator.dev/")
    };
    let flows = manifests.iter().filter(is_flow).map(|manifest| {
        flow::read(manifest.object.clone())
            .with_context(|| format!("{} {}", manifest.file.display(), manifest.name()))
    });
    flows.collect()
}

/// Applies the objects in the order of their [rank](Manifest::rank).
///
/// # Errors
/// Fails if the API rejects an object. The message names the object and its file.
pub async fn apply(client: &Client, mut manifests: Vec<Manifest>) -> anyhow::Result<()> {
    manifests.sort_by_key(Manifest::rank);
    for manifest in manifests {
        let description = format!(
            "{} {:?} of {}",
            manifest.kind(),
            manifest.name(),
            manifest.file.display()
        );
        apply_one(client, &manifest)
            .await
            .with_context(|| format!("cannot apply {description}"))?;
    }
    Ok(())
}

async fn apply_one(client: &Client, manifest: &Manifest) -> anyhow::Result<()> {
    let params = PatchParams {
        field_validation: Some(ValidationDirective::Strict),
        ..PatchParams::apply(MANAGER).force()
    };
    objects::apply(client, &manifest.object, &params).await?;
    Ok(())
}

/// Applies the host's CustomResourceDefinitions and waits until the API serves them. Skips a definition that is already up to date. Uses an
/// existing definition unchanged if the host is forbidden to update it, because in a cluster the host does not own the definitions.
///
/// # Errors
/// Fails if a definition is missing and the API refuses to create it.
pub async fn apply_crds(client: &Client) -> anyhow::Result<()> {
    let api = objects::api(
        client,
        "apiextensions.k8s.io/v1",
        "CustomResourceDefinition",
        "",
    )
    .await?;
    for definition in resource::each_definition() {
        apply_crd(client, api.resource_url(), definition).await?;
    }
    Ok(())
}

async fn apply_crd(client: &Client, collection: &str, object: Value) -> anyhow::Result<()> {
    let name = objects::text(&object, "/metadata/name");
    let get = kube::core::Request::new(collection).get(name, &kube::api::GetParams::default())?;
    // Ignore read errors. If the host lacks read permission, the apply below reports it.
    let live = client.request::<Value>(get).await.ok();
    anyhow::ensure!(
        !live
            .as_ref()
            .is_some_and(configurator_migrate::has_old_scope),
        "the API has the CustomResourceDefinitions of release 0.0.1, whose scope has changed. Do not delete them. \
         Stop all hosts, and run `configurator migrate` with their settings"
    );
    if live.as_ref().is_some_and(|live| is_current(&object, live)) {
        return Ok(());
    }
    let manifest = Manifest {
        file: "the program".into(),
        object,
    };
    let kind = objects::text(&manifest.object, "/spec/names/kind");
    match apply_one(client, &manifest).await {
        Err(error) if live.is_some() && is_forbidden(&error) => {
            tracing::warn!(
                "the cluster's CustomResourceDefinition for {kind} differs from the output of `configurator crds`, and this host lacks \
                 permission to update it; run `configurator crds | kubectl apply --server-side --force-conflicts -f -`"
            );
            Ok(())
        }
        Err(error) if is_forbidden(&error) => Err(error.context(format!(
            "cannot apply the CustomResourceDefinition for {kind} (an administrator must apply the output of `configurator crds` and \
             `configurator rbac`)"
        ))),
        applied => {
            applied.with_context(|| format!("cannot apply the CustomResourceDefinition for {kind}"))
        }
    }
}

/// Returns whether a CustomResourceDefinition in a cluster has everything that the program's has.
pub fn is_current(definition: &Value, live: &Value) -> bool {
    (definition.get("spec").zip(live.get("spec")))
        .is_some_and(|(desired, live)| difference(desired, live).is_none())
}

/// Returns whether a cluster error is transient, that is, whether it may clear without a local change.
pub fn is_transient(error: &anyhow::Error) -> bool {
    match error.downcast_ref::<ObjectError>() {
        Some(ObjectError::Client(_)) => true,
        Some(ObjectError::Refused(status)) => {
            matches!(status.code, 401 | 403 | 408 | 429 | 500..=599)
        }
        Some(ObjectError::NoKind { .. }) | None => false,
    }
}

fn is_forbidden(error: &anyhow::Error) -> bool {
    matches!(
        error.downcast_ref::<ObjectError>(),
        Some(ObjectError::Refused(status)) if status.code == 403
    )
}

/// Returns the schema of the Configurator resource.
///
/// # Errors
/// Fails only if the built-in schema is invalid.
pub fn schema() -> anyhow::Result<Schema> {
    schema_of(
        &resource::definitions()
            .into_iter()
            .next()
            .unwrap_or_default(),
    )
}

/// Returns the schema of a built-in CustomResourceDefinition.
///
/// # Errors
/// Fails if the schema is invalid.
pub fn schema_of(definition: &Value) -> anyhow::Result<Schema> {
    let schema = definition
        .pointer("/spec/versions/0/schema/openAPIV3Schema")
        .cloned()
        .unwrap_or(Value::Null);
    Schema::from_crd(&schema).map_err(|errors| {
        let texts: Vec<String> = errors.iter().map(ToString::to_string).collect();
        anyhow::anyhow!("a built-in schema is invalid: {}", texts.join("; "))
    })
}

/// Prints the host's CustomResourceDefinitions.
pub fn print_crds() -> anyhow::Result<ExitCode> {
    crate::output::data(&Serialized::yaml_stream(resource::definitions())?);
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use configurator_resource::definitions;
    use serde_json::Value;

    #[test]
    fn the_definition_has_only_formats_that_kubernetes_knows() {
        fn formats(schema: &Value, found: &mut Vec<String>) {
            match schema {
                Value::Object(fields) => {
                    found.extend(
                        fields
                            .get("format")
                            .and_then(Value::as_str)
                            .map(str::to_owned),
                    );
                    fields.values().for_each(|field| formats(field, found));
                }
                Value::Array(items) => items.iter().for_each(|item| formats(item, found)),
                _ => {}
            }
        }
        let mut found = Vec::new();
        for definition in &definitions() {
            formats(definition, &mut found);
        }
        found.sort();
        found.dedup();
        assert_eq!(found, ["date-time", "int64"]);
    }
}
