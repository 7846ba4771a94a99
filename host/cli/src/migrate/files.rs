//! Prints files of release 0.0.1 in the current form.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow};
use configurator_host::internal::manifest_files;
use configurator_migrate::{upgrade_capabilities, upgrade_manifests, upgrade_scenario};
use configurator_resource::flow::resource_of;
use configurator_simulator::scenario::Scenario;
use serde_json::Value;

use crate::input;
use crate::manifests::Manifest;
use crate::serialized::Serialized;
use crate::validate::rules::{Rules, is_own};

/// Prints the current form of manifests, scenarios and policy files. Prints nothing if any document has none.
pub(super) fn print(paths: &[PathBuf]) -> Result<()> {
    let mut documents = Vec::new();
    for path in paths {
        manifest_files::skip_warnings(path, paths)
            .iter()
            .for_each(input::warn);
        for file in input::files_at(path)? {
            documents.extend(read(&file)?);
        }
    }
    anyhow::ensure!(
        !documents.is_empty(),
        "found no documents; pass manifests, scenarios or policy files"
    );
    convert(&mut documents)?;
    let rules = Rules::new(&documents)?;
    for document in &mut documents {
        if is_own(document) {
            remove_server_fields(&mut document.object);
        }
        for unknown in rules.unknown_names(document) {
            input::warn(format_args!(
                "{} {}: {unknown}; check its spelling",
                document.file.display(),
                document.name()
            ));
        }
        if document.kind() == "Flow" && document.object.pointer("/metadata/namespace").is_none() {
            input::warn(format_args!(
                "the Flow {:?} is unchanged, because no old Configurator in these files uses it; if 0.0.1 ran it, change its kind to ClusterFlow",
                document.name()
            ));
        }
    }
    let objects = documents.iter().map(|document| &document.object);
    crate::output::data(&Serialized::yaml_stream(objects)?);
    Ok(())
}

/// Converts the resources among the documents.
fn convert(documents: &mut [Manifest]) -> Result<()> {
    let mut objects = Vec::from_iter(documents.iter_mut().map(|document| document.object.take()));
    upgrade_manifests(&mut objects).map_err(|error| {
        let file = documents.get(error.index).map(|document| &*document.file);
        anyhow!("{}: {error}", file.unwrap_or(Path::new("")).display())
    })?;
    for (document, object) in documents.iter_mut().zip(objects) {
        document.object = object;
    }
    Ok(())
}

/// Removes the fields of an exported object that would keep a server from creating it.
fn remove_server_fields(object: &mut Value) {
    const METADATA: [&str; 6] = [
        "creationTimestamp",
        "generation",
        "managedFields",
        "resourceVersion",
        "selfLink",
        "uid",
    ];
    if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
        metadata.retain(|name, _| !METADATA.contains(&name.as_str()));
    }
    if let Value::Object(fields) = object {
        fields.retain(|name, _| name != "status");
    }
}

/// Returns the documents of a file, and converts those that are policies or scenarios.
fn read(file: &Path) -> Result<Vec<Manifest>> {
    const SCENARIO_FIELDS: [&str; 4] = ["configurator", "expect", "objects", "steps"];
    let mut documents = Vec::new();
    for mut object in input::documents(file)?.into_iter().map(resource_of) {
        if object.get("kind").is_none() {
            upgrade_capabilities(&mut object);
            if SCENARIO_FIELDS
                .into_iter()
                .any(|field| object.get(field).is_some())
            {
                anyhow::ensure!(
                    input::name(file) == file,
                    "a scenario refers to the files around it; pass its path instead of `-`"
                );
                let configurators = Scenario::read(file)?.configurators().unwrap_or_default();
                upgrade_scenario(&mut object, configurators.first().unwrap_or(&Value::Null))
                    .with_context(|| file.display().to_string())?;
            } else if let Err(error) = crate::policy::parse(input::name(file), object.clone()) {
                input::warn(format_args!(
                    "a document without a `kind` counts as a policy, but {error}; check its spelling"
                ));
            }
        }
        let file = input::name(file).to_owned();
        documents.push(Manifest { file, object });
    }
    Ok(documents)
}
