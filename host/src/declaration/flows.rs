//! The flows that are defined as separate resources. A *flow* is a named sequence of steps.

use std::collections::BTreeMap;

use configurator_core::request::ObjectRef;
use configurator_resource::flow::Flow;
use configurator_resource::machine::FlowSpec;
use serde_json::json;

use super::{DeclarationError, check_readable};

/// Flows by the names that Configurators use.
pub type Flows = BTreeMap<String, FlowSpec>;

/// Flows by name, with an error in place of each unreadable flow.
pub(super) type SharedFlows = BTreeMap<String, Result<FlowSpec, DeclarationError>>;

/// The Flows and ClusterFlows of a cluster.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct FlowSet {
    flows: BTreeMap<ObjectRef, (String, Result<FlowSpec, DeclarationError>)>,
    /// The number of changes to the flows of each namespace. The empty namespace counts changes to ClusterFlows.
    changes: BTreeMap<String, u64>,
}

impl FlowSet {
    /// Adds a Flow, or replaces it.
    pub fn insert(&mut self, flow: Flow) {
        let (key, readable) = (flow.key(), check_readable(&flow));
        let (name, spec) = flow.named();
        let named = (name, readable.map(|()| spec));
        if self.flows.get(&key) != Some(&named) {
            self.count_change(&key);
            self.flows.insert(key, named);
        }
    }

    /// Removes a Flow.
    pub fn remove(&mut self, key: &ObjectRef) {
        if self.flows.remove(key).is_some() {
            self.count_change(key);
        }
    }

    /// Keeps only the Flows for which `is_kept` returns true.
    pub fn retain(&mut self, is_kept: impl Fn(&ObjectRef) -> bool) {
        let gone = self.flows.keys().filter(|key| !is_kept(key));
        for key in gone.cloned().collect::<Vec<_>>() {
            self.remove(&key);
        }
    }

    fn count_change(&mut self, key: &ObjectRef) {
        let changes = self.changes.entry(key.namespace.clone()).or_default();
        *changes = changes.saturating_add(1);
    }

    /// Returns the number of changes to the flows that Configurators in this namespace can use.
    #[must_use]
    pub fn changes(&self, namespace: &str) -> u64 {
        let count = |namespace: &str| self.changes.get(namespace).copied().unwrap_or_default();
        match namespace {
            "" => count(""),
            _ => count("").saturating_add(count(namespace)),
        }
    }

    /// Returns the flows that Configurators in this namespace can use. A Flow in the namespace overrides a ClusterFlow with the same name.
    /// For ClusterConfigurators, pass an empty namespace.
    #[must_use]
    pub fn of_namespace(&self, namespace: &str) -> Flows {
        let flows = self.shared_with(namespace).into_iter();
        flows
            .filter_map(|(name, spec)| Some((name, spec.ok()?)))
            .collect()
    }

    /// Returns the flows of a namespace whose names occur in a spec, or in one of those flows.
    pub(crate) fn named_in(
        &self,
        namespace: &str,
        spec: &configurator_resource::ConfiguratorSpec,
    ) -> Flows {
        let (mut rest, mut named) = (self.of_namespace(namespace), Flows::new());
        let mut texts = Vec::from_iter(
            spec.machine
                .iter()
                .map(|machine| json!(machine).to_string()),
        );
        while let Some(text) = texts.pop() {
            for (name, flow) in rest.extract_if(.., |name, _| text.contains(name.as_str())) {
                texts.push(json!(flow).to_string());
                named.insert(name, flow);
            }
        }
        named
    }

    /// Returns a set in which every namespace has these flows.
    pub(crate) fn of_flows(flows: Flows) -> Self {
        let key = |name: &str| ObjectRef {
            namespace: String::new(),
            name: name.to_owned(),
        };
        let flows = flows
            .into_iter()
            .map(|(name, flow)| (key(&name), (name, Ok(flow))));
        Self {
            flows: flows.collect(),
            changes: BTreeMap::new(),
        }
    }

    /// Returns the same flows as [`of_namespace`](Self::of_namespace), and also the unreadable ones.
    pub(super) fn shared_with(&self, namespace: &str) -> SharedFlows {
        // ClusterFlows sort first, so Flows with the same name override them.
        let all = self.flows.iter();
        let usable = all.filter(|(key, _)| key.namespace.is_empty() || key.namespace == namespace);
        usable.map(|(_, flow)| flow.clone()).collect()
    }
}

impl FromIterator<Flow> for FlowSet {
    fn from_iter<I: IntoIterator<Item = Flow>>(iter: I) -> Self {
        let mut flows = Self::default();
        for flow in iter {
            flows.insert(flow);
        }
        flows
    }
}
