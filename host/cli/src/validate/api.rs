//! An empty embedded API that judges what a schema does not cover, such as versions, names and labels.

use std::collections::HashSet;

use anyhow::Result;
use configurator_cluster::objects::{self, ObjectError, text};
use kube::Client;
use kube::api::{PatchParams, ValidationDirective};
use serde_json::{Value, json};

use crate::embedded;
use crate::settings::Settings;

/// An API in memory.
pub struct ScratchApi {
    pub client: Client,
    /// The names of the applied definitions.
    defined: HashSet<String>,
}

impl ScratchApi {
    pub async fn open() -> Result<Self> {
        let settings = Settings::default();
        let server = embedded::open_api(&settings, embedded::background(&settings)).await?;
        Ok(Self {
            client: embedded::client(&server),
            defined: HashSet::new(),
        })
    }

    /// Applies an object as `run` does, but as a dry run. First applies its definition and its namespace.
    pub async fn check(
        &mut self,
        definition: Option<&Value>,
        mut object: Value,
    ) -> Result<(), ObjectError> {
        let params = PatchParams {
            field_validation: Some(ValidationDirective::Strict),
            ..PatchParams::apply("configurator-validate")
        };
        if let Some(definition) = definition {
            if self
                .defined
                .insert(text(definition, "/metadata/name").to_owned())
            {
                objects::apply(&self.client, definition, &params).await?;
            }
            let name = text(&object, "/metadata/namespace");
            if !name.is_empty() && text(definition, "/spec/scope") == "Namespaced" {
                let namespace =
                    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}});
                objects::apply(&self.client, &namespace, &params).await?;
            }
        }
        let generated_name = format!("{}x", text(&object, "/metadata/generateName"));
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            // Only the cluster that an object was exported from can judge these fields.
            metadata.retain(|name, _| {
                !matches!(name.as_str(), "uid" | "resourceVersion" | "managedFields")
            });
            metadata.entry("name").or_insert(generated_name.into());
        }
        objects::apply(&self.client, &object, &params.dry_run()).await
    }
}
