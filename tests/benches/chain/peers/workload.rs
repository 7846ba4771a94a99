//! The work that the peers do. `tests/modules/peers` defines the controllers.

use std::str::FromStr;

use anyhow::{Context as _, Result};
use configurator_tests::{guests, world};
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{ApiResource, GroupVersionKind};
use serde_json::Value;

use super::CONCURRENCY;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Workload {
    Template,
    /// The same result from five templates, each of which names the next.
    FiveReads,
    /// Twenty template controllers, each with its own namespace and a twentieth of the objects.
    Twenty,
    Reloader,
    /// An operator for a custom kind, with three members and a condition.
    Set,
}

impl Workload {
    pub fn name(self) -> &'static str {
        match self {
            Self::Template => "template",
            Self::FiveReads => "five-reads",
            Self::Twenty => "twenty",
            Self::Reloader => "reloader",
            Self::Set => "set",
        }
    }

    pub fn controller(self) -> &'static str {
        match self {
            Self::Template | Self::FiveReads | Self::Twenty => "template",
            Self::Reloader => "reloader",
            Self::Set => "set",
        }
    }

    /// Returns whether a peer takes part in this workload.
    pub fn has(self, peer: &str) -> bool {
        match peer {
            "python" if self == Self::Set => true,
            "configurator" | "kube-rs" | "kopf" => matches!(self, Self::Template | Self::Reloader),
            "go" | "typescript" | "python" => matches!(self, Self::Template | Self::FiveReads),
            "rust" => self != Self::Reloader,
            _ => true,
        }
    }

    /// Returns the namespace of each controller's objects.
    pub fn namespaces(self) -> Vec<String> {
        match self {
            Self::Twenty => Vec::from_iter((0..20).map(|number| format!("team-{number}"))),
            _ => vec!["default".to_owned()],
        }
    }

    /// Returns the number of shared ConfigMaps in each namespace.
    pub fn templates(self) -> usize {
        if self == Self::FiveReads { 5 } else { 1 }
    }

    /// Returns the Configurator with two phases in Rust.
    pub fn configurator(self) -> Result<Value> {
        let file = format!("tests/modules/peers/{}.yaml", self.controller());
        let text = world::read(&guests::workspace().join(file))?;
        let mut configurator: Value = configurator_yaml::from_str(&text)?;
        configurator["spec"]["concurrency"] = CONCURRENCY.into();
        Ok(configurator)
    }

    /// Returns the kind that the controller writes.
    pub fn result_resource(self) -> ApiResource {
        match self {
            Self::Reloader => ApiResource::erase::<Deployment>(&()),
            Self::Set => {
                ApiResource::from_gvk(&GroupVersionKind::gvk("bench.example", "v1", "App"))
            }
            _ => ApiResource::erase::<ConfigMap>(&()),
        }
    }
}

impl FromStr for Workload {
    type Err = anyhow::Error;

    fn from_str(name: &str) -> Result<Self> {
        let all = [
            Self::Template,
            Self::FiveReads,
            Self::Twenty,
            Self::Reloader,
            Self::Set,
        ];
        let found = all.into_iter().find(|workload| workload.name() == name);
        found.with_context(|| format!("unknown workload {name}: use {:?}", all.map(Self::name)))
    }
}
