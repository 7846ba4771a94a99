//! Reads the ComponentDefinition, with the images of the service version.

use std::collections::BTreeMap;

use configurator_sdk::kubernetes::Resource;
use configurator_sdk::{HandlerError, Input, Output, Request};
use regex_lite::Regex;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::component::{Component, Spec};

/// The pass-through argument with the [`Definition`].
pub const DEFINITION: &str = "definition";
const GROUP: &str = "clusters.configurator.dev";
const DEFINITIONS: Resource = Resource::new(
    GROUP,
    "v1alpha1",
    "componentdefinitions",
    "ComponentDefinition",
);
const VERSIONS: Resource =
    Resource::new(GROUP, "v1alpha1", "componentversions", "ComponentVersion");

#[derive(Deserialize)]
struct Object<Spec> {
    spec: Spec,
}

/// The spec of a ComponentDefinition.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Definition {
    service_version: String,
    pub system_accounts: Vec<String>,
    pub configs: BTreeMap<String, String>,
    pub runtime: PodSpec,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PodSpec {
    pub containers: Vec<Container>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub init_containers: Vec<Container>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<Value>,
    #[serde(flatten)]
    other: Map<String, Value>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Container {
    name: String,
    image: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ports: Vec<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub env: Vec<Value>,
    pub env_from: Vec<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub volume_mounts: Vec<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<Value>,
    #[serde(flatten)]
    other: Map<String, Value>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Versions {
    component_defs: Vec<String>,
    releases: Vec<Release>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Release {
    service_version: String,
    #[serde(default)]
    images: BTreeMap<String, String>,
}

impl PodSpec {
    pub fn all_containers(&mut self) -> impl Iterator<Item = &mut Container> {
        self.containers.iter_mut().chain(&mut self.init_containers)
    }
}

/// Passes on the definition. The host retries while the definition or the release is missing.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let Spec {
        component_def: name,
        service_version,
        ..
    } = input.object::<Component>()?.spec;
    let Some((definition, versions)) = input.answer("definition").zip(input.answer("versions"))
    else {
        return Ok(Output::new()
            .read(Request::new("definition", DEFINITIONS.get(("", &name))).catch_error())
            .read(Request::new("versions", VERSIONS.list(""))));
    };
    let found = definition.found()?.ok_or_else(|| {
        HandlerError::retry(format!(
            "the ComponentDefinition {name} does not exist; create it, or correct spec.componentDef"
        ))
    })?;
    let mut definition = serde_json::from_str::<Object<Definition>>(found)?.spec;
    if definition.service_version != service_version {
        let matches = |pattern: &String| {
            Regex::new(&format!("^(?:{pattern})$")).is_ok_and(|pattern| pattern.is_match(&name))
        };
        let versions: Vec<Object<Versions>> = versions.objects()?;
        let release = versions
            .iter()
            .filter(|versions| versions.spec.component_defs.iter().any(matches))
            .flat_map(|versions| &versions.spec.releases)
            .find(|release| release.service_version == service_version)
            .ok_or_else(|| {
                HandlerError::retry(format!(
                    "no ComponentVersion of {name} has the release {service_version}; add the release, or set another serviceVersion"
                ))
            })?;
        for container in definition.runtime.all_containers() {
            if let Some(image) = release.images.get(&container.name) {
                container.image.clone_from(image);
            }
        }
    }
    Output::new().pass(DEFINITION, &definition)
}
