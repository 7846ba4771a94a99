//! The rules for the host's resources that need no server and no module. `validate` and `run` share them.

use std::collections::HashMap;

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_host::internal::declaration::policy::{Policy, selector};
use configurator_host::internal::declaration::{self, FlowSet};
use configurator_resource::command::Command;
use configurator_resource::policy::ConfiguratorPolicy;
use configurator_resource::{self as resource, duration, flow, size};
use configurator_schema::Schema;
use serde_json::Value;

use crate::manifests::{self, Manifest};

const API_VERSION: &str = "configurator.dev/v1alpha1";

/// Checks the host's resources among these manifests.
///
/// # Errors
/// Fails at the first invalid resource, with its file and its invalid fields.
pub fn check(manifests: &[Manifest]) -> Result<()> {
    // Most hosts start without manifests, and need not parse the definitions.
    if !manifests.iter().any(is_own) {
        return Ok(());
    }
    let rules = Rules::new(manifests)?;
    for manifest in manifests {
        let errors = rules.errors(manifest);
        ensure!(
            errors.is_empty(),
            "{} {:?} of {} is invalid: {}",
            manifest.kind(),
            manifest.name(),
            manifest.file.display(),
            errors.join("; ")
        );
    }
    Ok(())
}

/// The rules for one list of manifests.
pub struct Rules {
    /// The definition and the schema of each kind that occurs.
    kinds: HashMap<String, (Value, Schema)>,
    /// The readable flows among the manifests.
    pub flows: FlowSet,
}

impl Rules {
    pub fn new(manifests: &[Manifest]) -> Result<Self> {
        let own = || manifests.iter().filter(|manifest| is_own(manifest));
        let mut kinds = HashMap::new();
        for definition in resource::definitions() {
            let kind = text(&definition, "/spec/names/kind").to_owned();
            if own().any(|manifest| manifest.kind() == kind) {
                let schema = manifests::schema_of(&definition)?;
                kinds.insert(kind, (definition, schema));
            }
        }
        let flows = own().filter(|manifest| matches!(manifest.kind(), "Flow" | "ClusterFlow"));
        let flows = flows
            .filter_map(|manifest| flow::read(manifest.object.clone()).ok())
            .collect();
        Ok(Self { kinds, flows })
    }

    /// Returns the CustomResourceDefinition of one of the host's kinds.
    pub fn definition(&self, kind: &str) -> Option<&Value> {
        self.kinds.get(kind).map(|(definition, _)| definition)
    }

    /// Returns the errors that the CRD finds, or else the first that the host finds. An object of another kind has no errors.
    pub fn errors(&self, manifest: &Manifest) -> Vec<String> {
        let Some((_, schema)) = self.kinds.get(manifest.kind()).filter(|_| is_own(manifest)) else {
            return Vec::new();
        };
        let mut object = manifest.object.clone();
        // The API ignores the status of a manifest.
        if let Value::Object(fields) = &mut object {
            fields.remove("status");
        }
        let mut errors = schema_errors(schema, &mut object);
        if errors.is_empty()
            && let Err(error) = self.check_spec(manifest, object)
        {
            errors.push(error.to_string());
        }
        errors
    }

    /// Returns the unknown kind or fields of a manifest that seems to be one of the host's resources.
    pub fn unknown_names(&self, manifest: &Manifest) -> Vec<String> {
        let (kind, version) = (manifest.kind(), text(&manifest.object, "/apiVersion"));
        match self.kinds.get(kind).filter(|_| is_own(manifest)) {
            Some((_, schema)) => unknown_fields(schema, &mut manifest.object.clone()),
            None if version.to_lowercase().starts_with("configurator.")
                || version.is_empty() && !kind.is_empty()
                || matches!(kind, "Configurator" | "ClusterConfigurator") =>
            {
                vec![format!("unknown kind {kind:?} in {version:?}")]
            }
            None => Vec::new(),
        }
    }

    fn check_spec(&self, manifest: &Manifest, object: Value) -> Result<()> {
        // People create Commands with `generateName`.
        ensure!(
            !manifest.name().is_empty()
                || manifest.kind() == "Command"
                    && !text(&object, "/metadata/generateName").is_empty(),
            "metadata.name: Required value"
        );
        let checked = match manifest.kind() {
            "Configurator" | "ClusterConfigurator" => {
                declaration::check(&resource::read(object)?, &self.flows).map(drop)
            }
            "Flow" | "ClusterFlow" => declaration::check_flow(flow::read(object)?, &self.flows),
            "ConfiguratorPolicy" => {
                let policy: ConfiguratorPolicy = resource::parse(&object)?;
                selector(&policy.spec.namespace_selector)?;
                Policy::check(manifest.name(), &policy.spec).map(drop)
            }
            "Command" => {
                resource::parse::<Command>(&object)?;
                Ok(())
            }
            _ => Ok(()),
        };
        match checked {
            // The cluster may have the flow.
            Err(error) if error.is_missing_flow() => Ok(()),
            checked => Ok(checked?),
        }
    }
}

/// Returns whether a manifest has the API version of the host's resources.
pub fn is_own(manifest: &Manifest) -> bool {
    text(&manifest.object, "/apiVersion") == API_VERSION
}

/// Removes unknown fields, fills in the defaults, and returns the unknown and invalid fields.
pub fn schema_errors(schema: &Schema, object: &mut Value) -> Vec<String> {
    // The parser explains a list of kinds better than the schema does.
    if object.pointer("/spec/watch").is_some_and(Value::is_array)
        && resource::is_configurator(object)
        && let Err(error) = resource::read(object.clone())
    {
        return vec![error.to_string()];
    }
    // A server reads an empty `labels:` as none.
    if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
        metadata.retain(|_, value| !value.is_null());
    }
    let mut errors: Vec<String> = unknown_fields(schema, object);
    schema.default(object);
    errors.extend(
        schema
            .validate(object, None)
            .iter()
            // A server adds this note about its skipped rules to other errors.
            .filter(|error| {
                !error
                    .to_string()
                    .contains("some validation rules were not checked")
            })
            .map(|error| in_words(&error.path, error.to_string())),
    );
    errors
}

fn unknown_fields(schema: &Schema, object: &mut Value) -> Vec<String> {
    let paths = schema.prune(object).into_iter();
    let describe = |path: String| match path {
        path if path.ends_with(".isBatch") => {
            format!("{path}: unknown field; write spec.chain.batch")
        }
        path => format!("{path}: unknown field"),
    };
    paths.map(describe).collect()
}

/// Replaces the pattern of a duration or a size with its description.
fn in_words(path: &str, message: String) -> String {
    let patterns = [
        (duration::PATTERN, duration::DESCRIPTION),
        (size::PATTERN, size::DESCRIPTION),
    ];
    patterns
        .into_iter()
        .fold(message, |message, (pattern, words)| {
            message.replace(
                &format!("{path} in body should match '{pattern}'"),
                &format!("must be {words}"),
            )
        })
}
