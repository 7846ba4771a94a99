//! The data stored for a Deployment.

use std::collections::BTreeMap;

use configurator_sdk::Text;
use serde::Serialize;

use crate::deployment::{Container, Deployment};

/// The key prefix that marks an annotation as configuration.
pub const PREFIX: &str = "config.configurator.dev/";

/// The value of a Deployment's entry. The same Deployment and Namespace give the same text.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Summary<'a> {
    /// The number of Pods.
    pub replicas: u32,
    /// The ServiceAccount of the Pods.
    pub service_account: &'a str,
    /// The containers of each Pod, in the order of the template.
    pub containers: Vec<ContainerSummary<'a>>,
    /// The effective configuration.
    pub config: BTreeMap<&'a str, &'a str>,
}

/// The summary of a container.
#[derive(Debug, Serialize)]
pub struct ContainerSummary<'a> {
    /// The name.
    pub name: &'a str,
    /// The image. Empty if the template specifies no image.
    pub image: &'a str,
    /// The ports that the container declares.
    pub ports: Vec<u16>,
    /// The names of the container's environment variables.
    pub env: Vec<&'a str>,
}

impl<'a> Summary<'a> {
    /// Summarizes a Deployment, including the configuration from the annotations of its Namespace.
    pub fn of(
        deployment: &'a Deployment<'_>,
        namespace: Option<&'a BTreeMap<Text<'_>, Text<'_>>>,
    ) -> Summary<'a> {
        let pod = &deployment.spec.template.spec;
        let layers = [namespace, deployment.metadata.annotations.as_ref()];
        let annotations = layers.into_iter().flatten().flatten();
        let config = annotations
            .filter_map(|(key, value)| Some((key.as_str().strip_prefix(PREFIX)?, value.as_str())));
        Summary {
            replicas: deployment.spec.replicas.unwrap_or(1),
            service_account: pod.service_account_name.as_deref().unwrap_or("default"),
            containers: pod.containers.iter().map(ContainerSummary::new).collect(),
            config: config.collect(),
        }
    }
}

impl<'a> ContainerSummary<'a> {
    fn new(container: &'a Container<'_>) -> ContainerSummary<'a> {
        let ports = container.ports.iter().flatten();
        let env = container.env.iter().flatten();
        ContainerSummary {
            name: &container.name,
            image: container.image.as_deref().unwrap_or_default(),
            ports: ports.map(|port| port.container_port).collect(),
            env: env.map(|variable| variable.name.as_str()).collect(),
        }
    }
}
