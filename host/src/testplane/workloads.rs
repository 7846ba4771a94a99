//! Simulated workloads for the embedded API. Deployments, Jobs and similar kinds get Pods that become ready.
//!
//! The controllers are ordinary ClusterConfigurators that use the module in `configurators/workloads`.

use configurator_cluster::objects::{self, ObjectError, text};
use configurator_core::request::ObjectRef;
use configurator_resource as resource;
use kube::Client;
use kube::api::PatchParams;
use serde_json::Value;

/// The file name of the module. The file must be in one of the host's module folders.
pub const MODULE: &str = "workloads.wasm";
/// The file name of the module that runs KWOK's Stages. The host loads it only when a Stage exists.
pub const STAGES_MODULE: &str = "stages.wasm";
/// The reserved name suffix of the ClusterConfigurators.
const SUFFIX: &str = ".workloads.configurator.dev";
const DEFINITIONS: &str = include_str!("../../../configurators/workloads/crd.yaml");
const CONFIGURATORS: &str = include_str!("../../../configurators/workloads/configurator.yaml");
const DEFAULTS: &str = include_str!("../../../configurators/workloads/defaults/cluster.yaml");

/// The reason why installing the workloads failed.
#[derive(Debug, thiserror::Error)]
pub enum WorkloadsError {
    /// A built-in manifest is malformed.
    #[error("a built-in manifest of the workloads is malformed: {0}")]
    Manifest(String),
    /// The API refused an object.
    #[error("cannot install the workloads: {0}")]
    Object(#[from] ObjectError),
    /// A request failed.
    #[error("cannot install the workloads: {0}")]
    Request(#[from] kube::Error),
}

/// Applies the ClusterConfigurators, and returns their names. The first installation also creates three Nodes, a default StorageClass and
/// the definition of Stages. Later installations do not update or recreate these objects.
///
/// The API must have the [definitions](configurator_resource::definitions). Never use this on a real cluster, whose own controllers would
/// conflict with the simulated ones.
///
/// # Errors
/// Fails if the API is unavailable or refuses an object. Retrying is safe.
pub async fn install(client: &Client) -> Result<Vec<String>, WorkloadsError> {
    let configurators = parse(CONFIGURATORS)?;
    let names: Vec<String> = configurators
        .iter()
        .map(|object| text(object, "/metadata/name").to_owned())
        .collect();
    let first = ObjectRef {
        namespace: String::new(),
        name: names.first().cloned().unwrap_or_default(),
    };
    let defaults = match resource::get(client, &first).await? {
        Some(_) => Vec::new(),
        None => [parse(DEFINITIONS)?, parse(DEFAULTS)?].concat(),
    };
    for object in defaults.iter().chain(&configurators) {
        objects::apply(client, object, &PatchParams::apply("workloads").force()).await?;
    }
    Ok(names)
}

/// Returns whether a Configurator is one of the workload controllers.
#[must_use]
pub fn is_controller(configurator: &ObjectRef) -> bool {
    configurator.namespace.is_empty() && configurator.name.ends_with(SUFFIX)
}

fn parse(manifests: &str) -> Result<Vec<Value>, WorkloadsError> {
    configurator_yaml::from_multiple(manifests)
        .map_err(|error| WorkloadsError::Manifest(error.to_string()))
}
