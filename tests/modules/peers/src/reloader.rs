//! Keeps a digest of the ConfigMaps that a Deployment mounts in its Pod template, so that a change of one starts a rollout.

use configurator_sdk::kubernetes::{CONFIG_MAP, DEPLOYMENT};
use configurator_sdk::{HandlerError, Input, Output, Request};
use serde::Deserialize;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use crate::{ConfigMap, Metadata};

const ANNOTATION: &str = "example.com/config-digest";

pub fn read(input: &Input) -> Result<Output, HandlerError> {
    let deployment: Deployment = input.object()?;
    let reads = deployment.mounts().map(|(volume, config_map)| {
        let get = CONFIG_MAP.get((&deployment.metadata.namespace, config_map));
        Request::new(volume, get).catch_error()
    });
    Ok(Output::new().with_requests(reads))
}

pub fn reload(input: &Input) -> Result<Output, HandlerError> {
    let deployment: Deployment = input.object()?;
    let mut hasher = Sha256::new();
    for (volume, _) in deployment.mounts() {
        if let Some(found) = input.result(volume)?.found()? {
            for (key, value) in serde_json::from_str::<ConfigMap>(found)?.data {
                hasher.update(format!("{key}={value}\n"));
            }
        }
    }
    let digest = String::from_iter(hasher.finalize().iter().map(|byte| format!("{byte:02x}")));
    let Deployment { metadata, spec } = deployment;
    if spec.template.metadata.annotations.get(ANNOTATION) == Some(&digest) {
        return Ok(Output::new());
    }
    let patch = json!({"spec": {"template": {"metadata": {"annotations": {ANNOTATION: digest}}}}});
    let patch = DEPLOYMENT.patch((metadata.namespace, metadata.name), patch);
    Ok(Output::new().request(Request::new("rollout", patch)))
}

#[derive(Deserialize)]
struct Deployment {
    metadata: Metadata,
    #[serde(default)]
    spec: DeploymentSpec,
}

impl Deployment {
    /// Returns the name of each volume that has a ConfigMap, and the name of that ConfigMap.
    fn mounts(&self) -> impl Iterator<Item = (&String, &String)> {
        let volumes = self.spec.template.spec.volumes.iter();
        volumes.filter_map(|volume| Some((&volume.name, &volume.config_map.as_ref()?.name)))
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct DeploymentSpec {
    template: PodTemplate,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PodTemplate {
    metadata: Metadata,
    spec: PodSpec,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct PodSpec {
    volumes: Vec<Volume>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Volume {
    name: String,
    config_map: Option<Reference>,
}

#[derive(Deserialize)]
struct Reference {
    name: String,
}
