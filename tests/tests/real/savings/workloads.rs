//! The Configurators of these tests, and their objects.

use anyhow::Result;
use configurator_tests::world;
use serde_json::{Value, json};

use crate::deploy::cluster::file;

/// An API version and a kind.
pub type Kind = (&'static str, &'static str);

pub const ACCOUNT: Kind = ("v1", "ServiceAccount");
pub const CONFIG_MAP: Kind = ("v1", "ConfigMap");
pub const DEPLOYMENT: Kind = ("apps/v1", "Deployment");
pub const SITE: Kind = ("savings.example/v1", "Site");

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Workload {
    /// Renders a ConfigMap into the ConfigMap `NAME-output`.
    Template,
    /// Keeps a digest of a ConfigMap in a Deployment.
    Reloader,
    /// Lists ServiceAccounts for a Site, applies objects, and returns a status.
    Requests,
    /// Returns a desired set and a status for a Site.
    Sets,
}

impl Workload {
    pub const ALL: [Self; 4] = [Self::Template, Self::Reloader, Self::Requests, Self::Sets];

    pub fn configurator(self) -> Result<Value> {
        read(match self {
            Self::Template => "../../../modules/peers/template.yaml",
            Self::Reloader => "../../../modules/peers/reloader.yaml",
            Self::Requests => "requests.yaml",
            Self::Sets => "sets.yaml",
        })
    }

    /// Returns a watched object that refers to a source.
    pub fn watched(self, name: &str, source: &str) -> Value {
        match self {
            Self::Template => object(
                CONFIG_MAP,
                name,
                json!({"metadata": {"labels": {"role": "input"}}, "data": {"template": source, "value": name}}),
            ),
            Self::Reloader => {
                let labels = json!({"app": name});
                let pod = json!({"containers": [{"name": "main", "image": "web"}], "volumes": [{"name": "config", "configMap": {"name": source}}]});
                let spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
                object(DEPLOYMENT, name, json!({"spec": spec}))
            }
            Self::Requests | Self::Sets => object(SITE, name, json!({"spec": {"text": source}})),
        }
    }

    pub fn source_kind(self) -> Kind {
        if self == Self::Requests {
            ACCOUNT
        } else {
            CONFIG_MAP
        }
    }

    /// Returns an object that handlers read.
    pub fn source(self, name: &str, text: &str) -> Value {
        let fields = match self {
            Self::Requests => json!({"metadata": {"labels": {"text": text}}}),
            _ => json!({"data": {"text": text}}),
        };
        object(self.source_kind(), name, fields)
    }
}

pub fn object((api_version, kind): Kind, name: &str, mut fields: Value) -> Value {
    json_patch::merge(
        &mut fields,
        &json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}}),
    );
    fields
}

/// Reads a YAML file of this folder.
pub fn read(name: &str) -> Result<Value> {
    let path = file("tests/tests/real/savings").join(name);
    Ok(configurator_yaml::from_str(&world::read(&path)?)?)
}
