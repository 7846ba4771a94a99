//! Reads a chainsaw Configuration or a kuttl TestSuite as defaults for the spec of a chainsaw Test.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value, json};

use super::discovery::Format;
use super::fields;
use crate::input::{documents, warn};

/// The fields of a Test that a Configuration can set, each with its path in `v1alpha2`. In `v1alpha1`, the field has the same name.
const DEFAULTS: [(&str, &str); 11] = [
    ("catch", "error.catch"),
    ("compiler", "templating.compiler"),
    ("delayBeforeCleanup", "cleanup.delayBeforeCleanup"),
    ("deletionPropagationPolicy", "deletion.propagation"),
    (
        "forceTerminationGracePeriod",
        "execution.forceTerminationGracePeriod",
    ),
    ("namespace", "namespace.name"),
    ("namespaceTemplate", "namespace.template"),
    ("namespaceTemplateCompiler", "namespace.compiler"),
    ("skipDelete", "cleanup.skipDelete"),
    ("template", "templating.enabled"),
    ("timeouts", "timeouts"),
];
/// The sections of `v1alpha2`.
const SECTIONS: [&str; 7] = [
    "cleanup",
    "deletion",
    "discovery",
    "error",
    "execution",
    "namespace",
    "templating",
];
/// The fields that change neither a test nor what it needs.
const HARMLESS: &str = "apiVersion kind metadata artifactsDir discovery.fullName execution.failFast execution.parallel failFast \
                        fastNamespaceDeletion fullName namespace.fastDelete parallel report reportFormat reportGranularity reportName \
                        reportPath suppress testDirs";

/// The configuration files of one conversion.
pub struct Configurations {
    given: Option<Value>,
    found: BTreeMap<PathBuf, Value>,
}

impl Configurations {
    /// Reads the file that applies to all tests, if the user has named one.
    pub fn new(given: Option<&Path>) -> anyhow::Result<Self> {
        Ok(Self {
            given: given.map(read).transpose()?,
            found: BTreeMap::new(),
        })
    }

    /// Returns the defaults for the test in a folder. The search for a file ends at the root of the Git repository.
    pub fn for_test(&mut self, folder: &Path, format: Format) -> anyhow::Result<Value> {
        if let Some(given) = &self.given {
            return Ok(given.clone());
        }
        let name = match format {
            Format::Chainsaw => ".chainsaw.yaml",
            Format::Kuttl => "kuttl-test.yaml",
        };
        let folder = folder.canonicalize()?;
        let nearest = folder
            .ancestors()
            .find(|folder| folder.join(name).exists() || folder.join(".git").exists());
        let Some(file) = nearest
            .map(|folder| folder.join(name))
            .filter(|file| file.is_file())
        else {
            return Ok(json!({}));
        };
        Ok(match self.found.entry(file) {
            Entry::Occupied(known) => known.get().clone(),
            Entry::Vacant(missing) => {
                errln!("using the configuration {}", missing.key().display());
                let defaults = read(missing.key())?;
                missing.insert(defaults).clone()
            }
        })
    }
}

/// Reads a file, and warns of each field that the converted tests do not reflect.
fn read(file: &Path) -> anyhow::Result<Value> {
    let document = documents(file)?.into_iter().next().unwrap_or_default();
    let mut settings = Map::new();
    for (name, value) in document
        .get("spec")
        .unwrap_or(&document)
        .as_object()
        .into_iter()
        .flatten()
    {
        match value {
            Value::Object(section) if SECTIONS.contains(&name.as_str()) => {
                settings.extend(
                    section
                        .iter()
                        .map(|(field, value)| (format!("{name}.{field}"), value.clone())),
                );
            }
            _ => {
                settings.insert(name.clone(), value.clone());
            }
        }
    }
    // A TestSuite has one timeout, in seconds.
    if let Some(seconds) = settings.remove("timeout").filter(|seconds| *seconds != 0) {
        let timeouts =
            ["apply", "assert", "delete", "error"].map(|name| (name, format!("{seconds}s")));
        settings.insert("timeouts".to_owned(), Value::from_iter(timeouts));
    }
    let defaults = DEFAULTS.into_iter().filter_map(|(field, path)| {
        Some((
            field,
            settings.remove(path).or_else(|| settings.remove(field))?,
        ))
    });
    let defaults = Value::from_iter(defaults);
    for (field, _) in fields::others(&Value::Object(settings), HARMLESS) {
        warn(format_args!(
            "{}: the field {field} has no effect on the converted tests",
            file.display()
        ));
    }
    Ok(defaults)
}
