//! Infers dependencies from the content of the objects.
//!
//! | object | comes after |
//! |---|---|
//! | a workload | the ServiceAccount, ConfigMaps and Secrets that its Pods use |
//! | a workload | the Services whose addresses are in its environment variables, and the workloads behind them |
//! | a role binding | the role |
//! | an APIService, a webhook configuration | its Services, and the workloads behind them |
//!
//! The handler assumes that objects outside the manifests exist. The exception is a Service that an address names. The host itself applies
//! CustomResourceDefinitions and Namespaces first. A workload does not wait for a PersistentVolumeClaim, because some claims are bound only
//! when a Pod uses them.

mod address;
pub(crate) mod deletion;
pub(crate) mod needs;
pub(crate) mod pod_spec;
mod workload;

use std::collections::{BTreeSet, HashMap};

use configurator_sdk::HandlerError;
use serde_json::Value;

use self::address::{Address, variables};
use self::workload::Workload;
use crate::application::Addresses;
use crate::object::Object;

/// The dependencies between objects, by index.
#[derive(Debug, Default)]
pub struct Dependencies {
    needed: HashMap<usize, BTreeSet<usize>>,
    /// The dependencies that come only from addresses.
    called: BTreeSet<(usize, usize)>,
}

impl Dependencies {
    /// Infers the dependencies among the objects.
    ///
    /// # Errors
    /// Fails fatally if an address names a Service that is neither among the objects nor in `addresses.external`.
    pub fn of(objects: &[Object], addresses: Option<&Addresses>) -> Result<Self, HandlerError> {
        let index = Index::of(objects);
        let mut dependencies = Self::default();
        for (from, object) in objects.iter().enumerate() {
            dependencies.add(from, index.referenced_objects(object));
            dependencies.add(from, index.services_called_by_api_server(object));
            if let Some(addresses) = addresses {
                let called = index.services_called_by(object, addresses)?;
                dependencies.add(from, called.iter().copied());
                dependencies
                    .called
                    .extend(called.into_iter().map(|needed| (from, needed)));
            }
        }
        Ok(dependencies)
    }

    /// Makes an object depend on others. Ignores a dependency of the object on itself.
    pub fn add(&mut self, from: usize, needed: impl IntoIterator<Item = usize>) {
        for needed in needed.into_iter().filter(|needed| *needed != from) {
            self.called.remove(&(from, needed));
            self.needed.entry(from).or_default().insert(needed);
        }
    }

    /// Removes a dependency, unless a rule asks for it.
    pub(crate) fn remove_inferred(&mut self, from: usize, needed: usize) {
        if self.called.remove(&(from, needed)) {
            self.needed.entry(from).or_default().remove(&needed);
        }
    }

    /// Returns the objects that must be ready before this one.
    pub fn of_object(&self, from: usize) -> BTreeSet<usize> {
        self.needed.get(&from).cloned().unwrap_or_default()
    }
}

/// Returns whether an object has Pods.
pub(crate) fn is_workload(object: &Object) -> bool {
    Workload::of(object).is_some()
}

/// The objects by name, and the workloads by namespace.
struct Index<'a> {
    /// The objects, by kind, namespace and name. The key omits the API group, because each kind that callers look up exists in only one
    /// group.
    by_name: HashMap<(&'a str, &'a str, &'a str), usize>,
    /// The workloads, by namespace.
    workloads: HashMap<&'a str, Vec<(usize, Workload<'a>)>>,
    objects: &'a [Object],
}

impl<'a> Index<'a> {
    fn of(objects: &'a [Object]) -> Self {
        let mut workloads: HashMap<&str, Vec<_>> = HashMap::new();
        let mut by_name = HashMap::new();
        for (index, object) in objects.iter().enumerate() {
            by_name.insert((&*object.kind, namespace_of(object), &*object.name), index);
            if let Some(workload) = Workload::of(object) {
                let in_namespace = workloads.entry(&*object.namespace).or_default();
                in_namespace.push((index, workload));
            }
        }
        Self {
            by_name,
            workloads,
            objects,
        }
    }

    fn find(&self, kind: &str, namespace: &str, name: &str) -> Option<usize> {
        self.by_name.get(&(kind, namespace, name)).copied()
    }

    /// Returns the objects that an object refers to by name.
    fn referenced_objects(&self, object: &Object) -> Vec<usize> {
        let mut found = Vec::new();
        if let Some(workload) = Workload::of(object) {
            for (kind, name) in pod_spec::references(workload.pod_spec) {
                found.extend(self.find(kind, &object.namespace, name));
            }
        }
        if matches!(&*object.kind, "RoleBinding" | "ClusterRoleBinding") {
            let text = |pointer| object.content.pointer(pointer).and_then(Value::as_str);
            if let (Some(kind), Some(name)) = (text("/roleRef/kind"), text("/roleRef/name")) {
                let namespace = match kind {
                    "Role" => &*object.namespace,
                    _ => "",
                };
                found.extend(self.find(kind, namespace, name));
            }
        }
        found
    }

    /// Returns the Services that the API server calls for an object, and the workloads behind them.
    fn services_called_by_api_server(&self, object: &Object) -> BTreeSet<usize> {
        let content = &object.content;
        let services: Vec<&Value> = match &*object.kind {
            "APIService" => content.pointer("/spec/service").into_iter().collect(),
            "ValidatingWebhookConfiguration" | "MutatingWebhookConfiguration" => {
                let webhooks = content.get("webhooks").and_then(Value::as_array);
                let webhooks = webhooks.into_iter().flatten();
                webhooks
                    .filter_map(|webhook| webhook.pointer("/clientConfig/service"))
                    .collect()
            }
            _ => Vec::new(),
        };
        let mut found = BTreeSet::new();
        for service in services {
            let text = |field: &str| service.get(field).and_then(Value::as_str);
            if let (Some(namespace), Some(name)) = (text("namespace"), text("name"))
                && let Some(service) = self.find("Service", namespace, name)
            {
                found.extend(self.with_backends(service));
            }
        }
        found
    }

    /// Returns the Services whose addresses a workload uses, and the workloads behind them.
    fn services_called_by(
        &self,
        object: &Object,
        addresses: &Addresses,
    ) -> Result<BTreeSet<usize>, HandlerError> {
        let mut found = BTreeSet::new();
        let Some(workload) = Workload::of(object) else {
            return Ok(found);
        };
        for (variable, value) in variables(workload.pod_spec, &addresses.variables) {
            let Some(address) = Address::parse(value, &object.namespace) else {
                continue;
            };
            let service = self.find("Service", address.namespace, address.name);
            if let Some(service) = service {
                found.extend(self.with_backends(service));
            } else if address.is_in_cluster && !addresses.external.iter().any(|e| e == address.host)
            {
                return Err(HandlerError::fatal(format!(
                    "{}: {variable} has the address of the Service {}/{}, which the manifests lack; add it, or list {:?} in `addresses.external`",
                    object.entry_name(),
                    address.namespace,
                    address.name,
                    address.host
                )));
            }
        }
        Ok(found)
    }

    /// Returns a Service and the workloads that it selects.
    /// Returns only the workloads for a Service of the type LoadBalancer, because that Service may become ready late.
    fn with_backends(&self, service: usize) -> Vec<usize> {
        let Some(object) = self.objects.get(service) else {
            return Vec::new();
        };
        let selector = object.content.pointer("/spec/selector");
        let selector = selector.and_then(Value::as_object);
        let workloads = self.workloads.get(&*object.namespace);
        let workloads = workloads.into_iter().flatten();
        let mut found: Vec<usize> = workloads
            .filter(|(_, workload)| selector.is_some_and(|selector| workload.has_labels(selector)))
            .map(|(index, _)| *index)
            // Charts often give their hooks the labels of the application.
            .filter(|index| !self.objects.get(*index).is_some_and(crate::helm::is_task))
            .collect();
        let kind = object.content.pointer("/spec/type");
        if kind.and_then(Value::as_str) != Some("LoadBalancer") {
            found.push(service);
        }
        found
    }
}

/// Returns the namespace of an object, or an empty string for a ClusterRole.
fn namespace_of(object: &Object) -> &str {
    match &*object.kind {
        "ClusterRole" => "",
        _ => &object.namespace,
    }
}
