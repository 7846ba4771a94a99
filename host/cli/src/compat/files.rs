//! Converts the manifests and scenarios of release 0.0.1.

use std::path::{Path, PathBuf};
use std::sync::Once;

use anyhow::Result;
use configurator_host::compat::{upgrade_capabilities, upgrade_manifests};
use configurator_host::manifest_files;
use configurator_host::resource::flow::resource_of;
use configurator_simulator::compat::Converter;
use configurator_simulator::scenario::Scenario;
use serde_json::Value;

use crate::input;
use crate::manifests::Manifest;
use crate::validate::rules::{Rules, is_own};

/// Converts the old resources among the manifests of a command.
pub(crate) fn upgrade(manifests: &mut [Manifest]) -> Result<()> {
    if let Some(file) = convert(manifests)? {
        warn(file);
    }
    Ok(())
}

/// Converts the rules of a policy file.
pub(crate) fn upgrade_policy(file: &Path, policy: &mut Value) {
    if upgrade_capabilities(policy) {
        warn(file);
    }
}

/// Warns if the simulator will convert a part of this scenario.
pub(crate) fn warn_if_old(scenario: &Scenario) {
    let converter = Converter::of(scenario);
    let has_old_parts = || {
        let bytes = manifest_files::load(&scenario.file).ok()?;
        let mut document: Value = configurator_yaml::from_slice(&bytes).ok()?;
        converter.document(&scenario.file, &mut document).ok()
    };
    if converter.is_old() || has_old_parts() == Some(true) {
        warn(&scenario.file);
    }
}

/// Prints the current form of manifests, scenarios and policy files. Prints nothing if any document has none.
pub(crate) fn print(paths: &[PathBuf]) -> Result<()> {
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
    let mut texts = Vec::new();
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
        texts.push(configurator_yaml::to_string(&document.object)?);
    }
    crate::output::data(&texts.join("---\n"));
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
                Converter::of(&Scenario::read(file)?).document(file, &mut object)?;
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

/// Converts the old resources, and returns the first file that had one.
fn convert(manifests: &mut [Manifest]) -> Result<Option<&Path>> {
    let mut objects = Vec::from_iter(manifests.iter_mut().map(|manifest| manifest.object.take()));
    let changed = upgrade_manifests(&mut objects);
    for (manifest, object) in manifests.iter_mut().zip(objects) {
        manifest.object = object;
    }
    let manifests = &*manifests;
    let file = |index: usize| manifests.get(index).map(|manifest| manifest.file.as_path());
    match changed {
        Ok(changed) => Ok(changed.first().copied().and_then(file)),
        Err(error) => anyhow::bail!(
            "{}: {error}",
            file(error.index).unwrap_or(Path::new("")).display()
        ),
    }
}

/// Prints the warning for the first old file of a command.
fn warn(file: &Path) {
    static WARNED: Once = Once::new();
    WARNED.call_once(|| {
        input::warn(format_args!(
            "{} uses the format of 0.0.1, in which Configurators and their rules cover the whole cluster; this command converts \
             such files in memory, and `configurator migrate -f FILE` prints the current form",
            file.display()
        ));
    });
}
