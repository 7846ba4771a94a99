//! Validates a [desired set](crate::desired) before the host writes any of it.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use serde_json::Value;

use super::marks::reserved_in;
use super::normalize;
use super::{ConfigContent, Content, DesiredEntry, DesiredSet, SecretContent, Termination};
use crate::companion::companion_namespace;
use crate::document::Document;
use crate::fault::{Fault, FaultKind};
use crate::field;
use crate::graph::Graph;
use crate::graph::entry::{Entry, Provides};
use crate::graph::member::MemberKey;
use crate::graph::object;
use crate::graph::order::{Node, Order};
use crate::layers;
use crate::output::{MAX_NAME, check_operation};
use crate::partition;
use crate::projection::Projection;
use crate::request::{Inquiry, Operation, group_of};
use crate::text::quoted;

/// The object that a set belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Owner<'a> {
    /// The API group. Empty for the core group.
    pub group: &'a str,
    /// The kind.
    pub kind: &'a str,
    /// The namespace. Empty for a cluster-scoped object.
    pub namespace: &'a str,
    /// The name.
    pub name: &'a str,
}

/// The default namespace and partition for entries and requests that omit them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Defaults<'a> {
    /// The namespace of the owner. Empty for a cluster-scoped owner.
    pub namespace: &'a str,
    /// The namespace of the default store partition. Empty for the partition of ClusterConfigurators.
    pub partition: &'a str,
}

/// The context for validating a set.
#[derive(Clone, Copy)]
#[expect(missing_debug_implementations, reason = "a field is a function")]
pub struct SetRules<'a> {
    /// The object that the set belongs to.
    pub owner: Owner<'a>,
    /// The namespace of the store partition for entries that name no partition. Empty for the partition of ClusterConfigurators.
    pub partition: &'a str,
    /// Names of the requests and groups of the same output.
    pub taken_names: &'a [&'a str],
    /// Returns whether a group and kind is namespaced on the server, or `None` if the server does not know the kind.
    pub is_namespaced: &'a dyn Fn(&str, &str) -> Option<bool>,
}

/// A valid set.
#[derive(Debug, Clone)]
pub struct CheckedSet {
    /// The set that the handler returned, with its objects in the form that the host applies.
    pub set: DesiredSet,
    /// The dependency graph of the entries and their members. Each entry has the same index as in the set.
    pub graph: Graph,
}

/// The kinds that cannot own a set, because the host may not put finalizers on their objects.
const FORBIDDEN_OWNER_KINDS: [&str; 2] = ["Pod", "Node"];

/// The group and kind of inventories, which list the members of sets.
const INVENTORY_KIND: (&str, &str) = ("configurator.dev", "ObjectSet");

impl DesiredSet {
    /// Validates the set and orders its entries. The time is linear in entries and dependencies, up to a logarithmic factor. This does not
    /// compile expressions or check permissions.
    ///
    /// # Errors
    /// Fails on the first problem and names the entries involved. The fault is [`FaultKind::ResourceNotFound`] if neither the server nor
    /// the set defines an object's kind, because the kind may appear later. All other faults are [`FaultKind::ResourceGeneric`].
    pub fn check(mut self, rules: SetRules<'_>) -> Result<CheckedSet, Fault> {
        let Owner { group, kind, .. } = rules.owner;
        if group.is_empty() && FORBIDDEN_OWNER_KINDS.contains(&kind) {
            return Err(invalid(format!(
                "a {kind} cannot own a set, because this host does not add finalizers to that kind"
            )));
        }
        if self.entries.is_empty() && !self.allow_empty {
            return Err(invalid(
                "the set has no entries, which would delete all members; set `allow-empty` if you intend that",
            ));
        }
        self.check_termination()?;
        self.check_names(rules.taken_names)?;
        self.check_pre_terminate(rules.owner)?;
        let defaults = Defaults {
            namespace: rules.owner.namespace,
            partition: rules.partition,
        };
        let mut parsed = Vec::with_capacity(self.entries.len());
        for entry in &mut self.entries {
            parsed
                .push(parse_entry(entry, defaults).map_err(|fault| in_entry(&entry.name, fault))?);
        }
        self.fill_namespaces(&mut parsed, rules)?;
        for (entry, parsed) in self.entries.iter().zip(&parsed) {
            rules
                .owner
                .check_member(&parsed.key, parsed.provides.as_ref())
                .map_err(|fault| in_entry(&entry.name, fault))?;
        }
        let entries = self.entries.iter().zip(parsed);
        let entries = entries.map(|(entry, parsed)| Entry {
            name: entry.name.clone(),
            key: parsed.key,
            depends_on: entry.depends_on.clone(),
            on_existing: entry.on_existing,
            on_immutable: entry.on_immutable,
            on_delete: entry.on_delete,
            timeout: entry.timeout,
            provides: parsed.provides,
        });
        let orders = self.orders.clone().unwrap_or_default();
        let graph = Graph::new(entries.collect(), &orders);
        let graph = graph.map_err(|error| invalid(error.to_string()))?;
        Ok(CheckedSet { set: self, graph })
    }

    fn check_termination(&self) -> Result<(), Fault> {
        match &self.termination_policy {
            Some(Termination::Path(path)) => check_path("termination-policy", path),
            Some(Termination::Policy(_)) | None => Ok(()),
        }
    }

    /// Checks the names of entries and requests, which must be unique across both.
    fn check_names(&self, taken_names: &[&str]) -> Result<(), Fault> {
        let requests = self.pre_terminate.iter().map(|request| &*request.name);
        let mut names: HashSet<&str> = taken_names.iter().copied().collect();
        let entry_names = self.entries.iter().map(|entry| entry.name.as_str());
        for name in entry_names.chain(requests) {
            if name.is_empty() || name.len() > MAX_NAME {
                return Err(invalid(format!(
                    "the name {} of an entry must have 1 to {MAX_NAME} bytes",
                    quoted(name)
                )));
            }
            if !names.insert(name) {
                return Err(invalid(format!(
                    "two entries or requests are named {name:?}"
                )));
            }
        }
        Ok(())
    }

    fn check_pre_terminate(&self, owner: Owner<'_>) -> Result<(), Fault> {
        for request in &self.pre_terminate {
            check_operation(request, owner.namespace).map_err(|fault| Fault {
                message: format!("request {:?}: {}", request.name, fault.message),
                ..fault
            })?;
            let target = match &request.operation {
                Operation::Kubernetes(request) => Some(&*request.namespace),
                Operation::Exec(_) => {
                    return Err(invalid(format!(
                        "the request {:?} of `pre-terminate` is an exec, which the host does not store; send it from spec.deletion.phases",
                        request.name
                    )));
                }
                operation => operation.partition(),
            };
            if owner.is_namespace() && target == Some(owner.name) {
                return Err(invalid(format!(
                    "the request {:?} of `pre-terminate` needs the Namespace that owns the set, which may be gone by then; use another namespace",
                    request.name
                )));
            }
            let has_output_options = request.group_by.is_some() || request.of.is_some();
            let has_leaf_options = request.once || request.bootstrap_dep;
            if request.is_declarative || has_output_options || has_leaf_options {
                return Err(invalid(format!(
                    "the request {:?} of `pre-terminate` must not be declarative, and must not set `group-by`, `of`, `once` or `bootstrap-dep`",
                    request.name
                )));
            }
            if request.ready_when.is_some() && !request.operation.returns_object() {
                return Err(invalid(format!(
                    "the request {:?} of `pre-terminate` has `ready-when`, but no object to check: it must read or write one Kubernetes object, and not delete it",
                    request.name
                )));
            }
        }
        let nodes = self.pre_terminate.iter().map(|request| Node {
            name: &request.name,
            depends_on: &request.depends_on,
        });
        Order::of(nodes)
            .map(drop)
            .map_err(|error| invalid(format!("`pre-terminate`: {error}")))
    }

    /// Assigns the owner's namespace to namespaced objects that omit a namespace. Like kubectl, ignores the namespace of a
    /// cluster-scoped object.
    fn fill_namespaces(
        &mut self,
        parsed: &mut [ParsedEntry],
        rules: SetRules<'_>,
    ) -> Result<(), Fault> {
        // A set has many objects of few kinds, so query the server only once for each kind that the set does not define.
        let mut known = defined_kinds(parsed);
        for (entry, parsed) in self.entries.iter_mut().zip(parsed) {
            let MemberKey::Kubernetes {
                group,
                kind,
                namespace,
                ..
            } = &mut parsed.key
            else {
                continue;
            };
            let group_kind = (group.clone(), kind.clone());
            let is_namespaced = *known
                .entry(group_kind)
                .or_insert_with(|| (rules.is_namespaced)(group, kind));
            let reject = |fault: Fault| Err(in_entry(&entry.name, fault));
            match (is_namespaced, namespace.is_empty()) {
                (Some(true), true) if rules.owner.default_namespace().is_empty() => {
                    return reject(invalid(format!(
                        "{kind} is namespaced, and the owner has no namespace: set `metadata.namespace`"
                    )));
                }
                (Some(true), true) => rules.owner.default_namespace().clone_into(namespace),
                (Some(false), false) => {
                    namespace.clear();
                    if let Content::Kubernetes(document) = &mut entry.content {
                        let mut object = document.to_value();
                        normalize::remove(&mut object, "/metadata", "namespace");
                        *document = document_of(&object)?;
                    }
                }
                (None, _) => {
                    let message = format!(
                        "neither the server nor the set has the kind {}",
                        kind_of(group, kind)
                    );
                    return reject(Fault::new(FaultKind::ResourceNotFound, message));
                }
                (Some(true), false) | (Some(false), true) => {}
            }
        }
        Ok(())
    }
}

/// A parsed entry.
struct ParsedEntry {
    key: MemberKey,
    provides: Option<Provides>,
    /// True if the entry is a CustomResourceDefinition for a namespaced kind.
    defines_namespaced: bool,
}

impl ParsedEntry {
    const fn of_store(key: MemberKey) -> Self {
        Self {
            key,
            provides: None,
            defines_namespaced: false,
        }
    }
}

/// Returns the kinds that the set's CustomResourceDefinitions define, and whether each is namespaced.
fn defined_kinds(parsed: &[ParsedEntry]) -> HashMap<(String, String), Option<bool>> {
    let kinds = parsed.iter().filter_map(|entry| match &entry.provides {
        Some(Provides::Kind { group, kind }) => Some((
            (group.clone(), kind.clone()),
            Some(entry.defines_namespaced),
        )),
        _ => None,
    });
    kinds.collect()
}

fn document_of(object: &Value) -> Result<Document, Fault> {
    Document::of(object).map_err(|error| invalid(error.to_string()))
}

/// Parses an entry, and normalizes its object.
fn parse_entry(entry: &mut DesiredEntry, defaults: Defaults<'_>) -> Result<ParsedEntry, Fault> {
    if entry.timeout == Some(Duration::ZERO) {
        return Err(invalid("the readiness timeout must be greater than zero"));
    }
    let is_object = matches!(entry.content, Content::Kubernetes(_));
    if !entry.ignored_paths.is_empty() && !is_object {
        return Err(invalid("`ignored-paths` is for Kubernetes objects only"));
    }
    for path in &entry.ignored_paths {
        check_path("ignored-paths", path)?;
    }
    match &mut entry.content {
        Content::Kubernetes(document) => {
            let mut object = document.to_value();
            if normalize::normalize(&mut object) {
                *document = document_of(&object)?;
            }
            if field::text(&object, "/kind") == "Secret" {
                for path in &mut entry.ignored_paths {
                    *path = path.replacen("stringData", "data", 1);
                }
            }
            parse_object(&object)
        }
        Content::Config(config) => config_key(config, defaults).map(ParsedEntry::of_store),
        Content::Secret(secret) => secret_key(secret, defaults).map(ParsedEntry::of_store),
    }
}

/// Returns the member key of a config store entry.
pub(super) fn config_key(
    config: &ConfigContent,
    defaults: Defaults<'_>,
) -> Result<MemberKey, Fault> {
    let key = layers::key_of(&config.write, defaults.namespace)
        .map_err(|error| invalid(error.to_string()))?;
    let partition = partition_of(config.partition.as_deref(), defaults)?;
    Ok(MemberKey::Config { partition, key })
}

/// Returns the member key of a secret store entry.
pub(super) fn secret_key(
    secret: &SecretContent,
    defaults: Defaults<'_>,
) -> Result<MemberKey, Fault> {
    if secret.name.is_empty() {
        return Err(invalid("`secret-name` is empty"));
    }
    Ok(MemberKey::Secret {
        partition: partition_of(secret.partition.as_deref(), defaults)?,
        name: secret.name.clone(),
    })
}

fn parse_object(object: &Value) -> Result<ParsedEntry, Fault> {
    if Inquiry::REVIEW_GROUPS.contains(&group_of(field::text(object, "/apiVersion"))) {
        return Err(invalid(
            "the server stores no review, so a set cannot contain one; send it as a request",
        ));
    }
    let described = object::describe(object).map_err(|error| invalid(error.to_string()))?;
    for map in ["labels", "annotations"] {
        let found = object
            .get("metadata")
            .and_then(|metadata| metadata.get(map));
        if found.is_some_and(|found| !found.is_object() && !found.is_null()) {
            return Err(invalid(format!("`metadata.{map}` must be a map")));
        }
    }
    if let Some(name) = reserved_in(object) {
        return Err(invalid(format!(
            "the label or annotation {name:?} is reserved for the host"
        )));
    }
    let scope = field::at(object, "/spec/scope").and_then(Value::as_str);
    Ok(ParsedEntry {
        key: described.key,
        provides: described.provides,
        defines_namespaced: scope == Some("Namespaced"),
    })
}

/// Returns the namespace of the partition that an entry targets.
fn partition_of(named: Option<&str>, defaults: Defaults<'_>) -> Result<String, Fault> {
    if let Some(namespace) = named {
        partition::check_name(namespace).map_err(invalid)?;
    }
    Ok(named.unwrap_or(defaults.partition).to_owned())
}

fn check_path(field: &str, path: &str) -> Result<(), Fault> {
    Projection::parse(&[path])
        .map(drop)
        .map_err(|error| invalid(format!("`{field}`: {error}")))
}

impl Owner<'_> {
    fn is_namespace(&self) -> bool {
        (self.group, self.kind) == ("", "Namespace")
    }

    /// Returns the namespace of the members that name none.
    fn default_namespace(&self) -> &str {
        if self.is_namespace() {
            self.name
        } else {
            self.namespace
        }
    }

    /// Rejects a member that the owner or the inventory needs in order to exist. Deleting such a set would deadlock.
    fn check_member(&self, key: &MemberKey, provides: Option<&Provides>) -> Result<(), Fault> {
        let MemberKey::Kubernetes {
            group,
            kind,
            namespace,
            name,
        } = key
        else {
            return Ok(());
        };
        let is_owner = (&**group, &**kind, &**namespace, &**name)
            == (self.group, self.kind, self.namespace, self.name);
        if is_owner {
            return Err(invalid("the set contains its own owner"));
        }
        if (&**group, &**kind) == INVENTORY_KIND {
            return Err(invalid("ObjectSets are reserved for the host"));
        }
        match provides {
            Some(Provides::Namespace(namespace)) if namespace == self.namespace => {
                Err(invalid("the set contains the Namespace of its owner"))
            }
            Some(Provides::Kind { group, kind }) if group == self.group && kind == self.kind => {
                Err(invalid(
                    "the set contains the CustomResourceDefinition of its owner's kind",
                ))
            }
            Some(Provides::Namespace(name)) if name == companion_namespace(self.namespace) => {
                Err(invalid("the set contains the Namespace of its ObjectSet"))
            }
            Some(Provides::Kind { group, kind }) if (&**group, &**kind) == INVENTORY_KIND => Err(
                invalid("the set contains the CustomResourceDefinition of ObjectSets"),
            ),
            _ => Ok(()),
        }
    }
}

fn kind_of(group: &str, kind: &str) -> String {
    match group {
        "" => kind.to_owned(),
        group => format!("{kind}.{group}"),
    }
}

fn in_entry(name: &str, fault: Fault) -> Fault {
    Fault {
        message: format!("entry {name:?}: {}", fault.message),
        ..fault
    }
}

fn invalid(message: impl Into<String>) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}

#[cfg(test)]
mod tests;
