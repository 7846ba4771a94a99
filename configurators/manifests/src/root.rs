//! The handlers.

use std::time::Duration;

use configurator_sdk::kubernetes::CONFIG_MAP;
use configurator_sdk::{Cluster, HandlerError, Input, Output, Request};
use serde::Deserialize;
use serde_json::Value;

use crate::application::{Application, Metadata, ObjectOptions};
use crate::documents;
use crate::name::shorten;
use crate::object::Object;
use crate::set;
use crate::source::{APPLICATION, ConfigMap, REVISION};

/// The name of the request for the ConfigMaps.
pub const MANIFESTS: &str = "manifests";

/// The maximum length of a label value in Kubernetes.
const MAX_LABEL_VALUE: usize = 63;

/// The retry delay while a ConfigMap is missing.
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// Requests the ConfigMaps of an Application.
///
/// # Errors
/// Fails fatally if the object is not an Application.
pub fn root(input: &Input) -> Result<Output, HandlerError> {
    let application: Application = input.object()?;
    let Metadata { name, namespace } = &application.metadata;
    let labels = format!(
        "{APPLICATION}={},{REVISION}={}",
        shorten(name, MAX_LABEL_VALUE),
        application.spec.revision
    );
    let list = CONFIG_MAP.list(namespace).labels(labels);
    Ok(Output::new().request(Request::new(MANIFESTS, list)))
}

/// Returns the objects of an Application as one set.
///
/// # Errors
/// Fails while a ConfigMap is missing, and the host retries after ten seconds. Fails fatally if the manifests are malformed or contradict
/// the spec.
pub fn apply(input: &Input) -> Result<Output, HandlerError> {
    Cluster::run(input, |application, cluster| release(&application, cluster))
}

fn release(application: &Application, cluster: &Cluster) -> Result<Output, HandlerError> {
    let mut found: Vec<ConfigMap> = cluster.input().result(MANIFESTS)?.objects()?;
    let expected = application.spec.config_maps;
    if found.len() < expected {
        let label = shorten(&application.metadata.name, MAX_LABEL_VALUE);
        let hint = match label == application.metadata.name {
            true => String::new(),
            false => format!(" with the label {APPLICATION}={label}"),
        };
        let message = format!(
            "revision {:?} has {} of {expected} ConfigMaps; create the others{hint}",
            application.spec.revision,
            found.len()
        );
        return Err(HandlerError::retry(message).after(RETRY_DELAY));
    }
    if found.len() > expected {
        return Err(HandlerError::fatal(format!(
            "revision {:?} has {} ConfigMaps, but spec.configMaps is {expected}; correct spec.configMaps, or delete the extra ConfigMaps",
            application.spec.revision,
            found.len()
        )));
    }
    found.sort_by(|one, other| one.name().cmp(other.name()));
    let mut objects = Vec::new();
    for config_map in found {
        objects.extend(config_map.objects()?);
    }
    let (set, output) = set::build(
        objects,
        &application.spec.options,
        Some(application),
        Some(cluster),
    )?;
    Ok(output.desired(set.termination_policy_at(".spec.terminationPolicy")))
}

/// The parameters of the handler [`parameters`].
#[derive(Debug, Deserialize)]
struct Parameters {
    manifests: Manifests,
    #[serde(flatten)]
    options: ObjectOptions,
}

#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum Manifests {
    Text(String),
    Objects(Vec<Value>),
}

/// The part of an owner that the handlers read.
#[derive(Debug, Deserialize)]
struct Owner {
    metadata: Metadata,
}

/// Returns the objects in the parameter `manifests` as one set. That parameter is a list of objects or a YAML string. The parameters
/// `addresses` and `rules` have the same meaning as in the spec of an Application.
///
/// # Errors
/// Fails fatally if the parameters are malformed.
pub fn parameters(input: &Input) -> Result<Output, HandlerError> {
    let owner: Owner = input.object()?;
    let Parameters { manifests, options } = input.parameters()?;
    let location = "the parameter `manifests`";
    let documents = match manifests {
        Manifests::Text(text) => documents::parse(&text, location)?,
        Manifests::Objects(objects) => objects,
    };
    let mut objects = Vec::new();
    for (index, document) in documents.into_iter().enumerate() {
        let location = format!("{location}, document {}", index + 1);
        objects.extend(Object::read(
            document,
            &owner.metadata.namespace,
            &location,
        )?);
    }
    Cluster::run(input, |_: Owner, cluster| {
        let (set, output) = set::build(objects, &options, None, Some(cluster))?;
        Ok(output.desired(set))
    })
}
