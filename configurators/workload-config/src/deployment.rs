//! The fields of a Deployment that the handlers read.

use std::collections::BTreeMap;

use configurator_sdk::configstore::Entry;
use configurator_sdk::{ObjectRef, Text};
use serde::Deserialize;

/// The metadata of an object, which is available even if only its identity is known.
#[derive(Debug, Deserialize)]
pub struct PartialObject<'a> {
    /// The object's identity and annotations.
    #[serde(borrow)]
    pub metadata: Metadata<'a>,
}

/// A Deployment. Everything borrows from the input.
#[derive(Debug, Deserialize)]
pub struct Deployment<'a> {
    /// The Deployment's identity and annotations.
    #[serde(borrow)]
    pub metadata: Metadata<'a>,
    /// The desired workload.
    #[serde(borrow)]
    pub spec: Spec<'a>,
}

/// The relevant fields of the metadata.
#[derive(Debug, Deserialize)]
pub struct Metadata<'a> {
    /// The name.
    #[serde(borrow)]
    pub name: Text<'a>,
    /// The namespace.
    #[serde(borrow)]
    pub namespace: Text<'a>,
    /// The uid.
    #[serde(borrow)]
    pub uid: Text<'a>,
    /// All annotations.
    #[serde(borrow, default)]
    pub annotations: Option<BTreeMap<Text<'a>, Text<'a>>>,
}

/// The relevant fields of a Deployment's spec.
#[derive(Debug, Deserialize)]
pub struct Spec<'a> {
    /// The number of Pods. The API's default is 1.
    #[serde(default)]
    pub replicas: Option<u32>,
    /// The Pod template.
    #[serde(borrow)]
    pub template: Template<'a>,
}

/// The relevant fields of the Pod template.
#[derive(Debug, Deserialize)]
pub struct Template<'a> {
    /// The spec of each Pod.
    #[serde(borrow)]
    pub spec: PodSpec<'a>,
}

/// The relevant fields of a Pod's spec.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PodSpec<'a> {
    /// The ServiceAccount of the Pods.
    #[serde(borrow, default)]
    pub service_account_name: Option<Text<'a>>,
    /// The containers.
    #[serde(borrow, default)]
    pub containers: Vec<Container<'a>>,
}

/// The relevant fields of a container.
#[derive(Debug, Deserialize)]
pub struct Container<'a> {
    /// The name.
    #[serde(borrow)]
    pub name: Text<'a>,
    /// The image.
    #[serde(borrow, default)]
    pub image: Option<Text<'a>>,
    /// The ports that the container declares.
    #[serde(default)]
    pub ports: Option<Vec<Port>>,
    /// The environment variables. The handlers do not read the values, which may be secrets.
    #[serde(borrow, default)]
    pub env: Option<Vec<Variable<'a>>>,
}

/// The relevant fields of a container port.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Port {
    /// The number.
    pub container_port: u16,
}

/// The relevant fields of an environment variable.
#[derive(Debug, Deserialize)]
pub struct Variable<'a> {
    /// The name.
    #[serde(borrow)]
    pub name: Text<'a>,
}

impl Metadata<'_> {
    /// Returns the reference by which requests identify the object.
    pub fn object_ref(&self) -> ObjectRef {
        ObjectRef::new(&*self.namespace, &*self.name)
    }

    /// Returns the object's entry in the config store.
    pub fn entry(&self) -> Entry {
        Entry::workload(&*self.namespace, "Deployment", &*self.name).uid(&*self.uid)
    }

    /// Returns the name for a request about the object. It is unique within a batch, because it contains the namespace and the name.
    pub fn request_name(&self, prefix: &str) -> String {
        match [prefix, "/", &self.namespace, "/", &self.name].concat() {
            // The protocol allows 256 bytes.
            name if name.len() > 256 => [prefix, "/", &self.uid].concat(),
            name => name,
        }
    }
}
