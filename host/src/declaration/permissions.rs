//! The RBAC permissions that the host needs for itself and for each Configurator, and that the ServiceAccounts of Configurators need.
//!
//! The permissions follow from the requests that the host sends. The host sends its own requests for the supervisor, statuses, finalizers
//! and Events. The kubernetes sink sends requests for each verb of a capability. Where RBAC cannot express a limit, the host's own
//! capability check still enforces it, and a note records this. `configurator rbac` prints the permissions, and the reconciler checks them
//! against the cluster.

pub(crate) mod cache;
pub(crate) mod delegation;
mod exec;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use configurator_core::capability::KubernetesRule;
use configurator_core::configurator::{Configurator, DeletionDetection, StateLocation};
use configurator_core::graph::data::is_custom;
use configurator_core::request::{KubernetesVerb, ObjectRef};
use configurator_resource as resource;
use configurator_resource::command::Command;
use configurator_resource::flow::{ClusterFlow, Flow};
use configurator_resource::object_set::ObjectSet;
use configurator_resource::policy::ConfiguratorPolicy;
use kube::CustomResourceExt as _;
use kube::api::ApiResource;
use kube::discovery::{ApiCapabilities, Scope as KindScope};

/// The namespace for Events about cluster-scoped objects.
const CLUSTER_EVENTS_NAMESPACE: &str = "default";

/// The resource under which the API serves a watched kind.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WatchedResource {
    /// The plural name of the kind.
    pub plural: String,
    /// True if the kind is namespaced.
    pub is_namespaced: bool,
    /// True if the kind has a `status` subresource.
    pub has_status: bool,
    /// The groups and plurals of the related kinds that the host watches in the same namespaces.
    pub related: Vec<(String, String)>,
}

impl WatchedResource {
    /// Builds the description of a kind from its discovery data.
    #[must_use]
    pub fn of(resource: &ApiResource, capabilities: &ApiCapabilities) -> Self {
        Self {
            plural: resource.plural.clone(),
            is_namespaced: capabilities.scope == KindScope::Namespaced,
            has_status: capabilities
                .subresources
                .iter()
                .any(|(subresource, _)| subresource.plural.ends_with("status")),
            related: Vec::new(),
        }
    }
}

/// The error for a capability pattern that RBAC can express only as a wildcard.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{field}: {pattern:?} would need a wildcard in RBAC, which would grant access that has not been \
     reviewed, including to future resources: list the names instead"
)]
pub struct WildcardError {
    /// The field path, such as `spec.capabilities.kubernetes[0].apiGroups`.
    pub field: String,
    /// The pattern.
    pub pattern: String,
}

/// Checks that a rule has no pattern that would need an RBAC wildcard. `path` is the rule's field path.
///
/// # Errors
/// Fails at the first such pattern.
pub fn check_no_wildcards(path: &str, rule: &KubernetesRule) -> Result<(), WildcardError> {
    for (field, patterns) in [
        ("apiGroups", &rule.api_groups),
        ("resources", &rule.resources),
        ("subresources", &rule.subresources),
    ] {
        if let Some(pattern) = patterns.iter().find(|pattern| is_pattern(pattern)) {
            return Err(WildcardError {
                field: format!("{path}.{field}"),
                pattern: pattern.clone(),
            });
        }
    }
    Ok(())
}

/// One permission, in the form of an access review.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Permission {
    /// The namespace. Empty means cluster-wide.
    pub namespace: String,
    /// The API group. Empty means the core group.
    pub group: String,
    /// The plural name of the resource.
    pub resource: String,
    /// The subresource. Empty means the resource itself.
    pub subresource: String,
    /// The object's name. Empty means every object.
    pub name: String,
    /// The verb, such as `patch`.
    pub verb: &'static str,
}

impl fmt::Display for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.verb, self.resource)?;
        if !self.group.is_empty() {
            write!(f, ".{}", self.group)?;
        }
        if !self.subresource.is_empty() {
            write!(f, "/{}", self.subresource)?;
        }
        if !self.name.is_empty() {
            write!(f, " {}", self.name)?;
        }
        if !self.namespace.is_empty() {
            write!(f, " in {}", self.namespace)?;
        }
        Ok(())
    }
}

/// The scope of a permission: one namespace, or the whole cluster.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Scope {
    /// All namespaces, and cluster-scoped objects.
    Everywhere,
    /// This namespace only.
    Namespace(String),
}

/// The target of a permission. `configurator rbac` prints targets in their sort order.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct RuleTarget {
    /// The API group. Empty means the core group.
    pub group: String,
    /// The resource, with its subresource if any, such as `pods/status`.
    pub resource: String,
    /// The object names. Empty means all objects.
    pub names: BTreeSet<String>,
}

/// A set of granted permissions.
#[derive(Debug, Clone, Default)]
pub struct Permissions {
    /// The granted verbs, by scope and target.
    pub granted: BTreeMap<Scope, BTreeMap<RuleTarget, BTreeSet<&'static str>>>,
    /// Notes about limits that RBAC cannot express.
    pub notes: BTreeSet<String>,
}

impl Permissions {
    fn grant(
        &mut self,
        scope: &Scope,
        group: &str,
        resource: &str,
        names: &[&str],
        verbs: &[&'static str],
    ) {
        // Kubernetes lets every account use discovery.
        if group == configurator_core::request::Inquiry::DISCOVERY_GROUP {
            return;
        }
        let target = RuleTarget {
            group: group.to_owned(),
            resource: resource.to_owned(),
            names: names.iter().map(|name| (*name).to_owned()).collect(),
        };
        let granted = self.granted.entry(scope.clone()).or_default();
        granted.entry(target).or_default().extend(verbs);
    }

    /// Grants the permissions that the host always needs, regardless of its Configurators.
    pub fn grant_host(&mut self, namespace: &str) {
        let definitions = [
            resource::Configurator::crd_name(),
            resource::ClusterConfigurator::crd_name(),
            Flow::crd_name(),
            ClusterFlow::crd_name(),
            Command::crd_name(),
            ConfiguratorPolicy::crd_name(),
            ObjectSet::crd_name(),
        ];
        let everywhere = &Scope::Everywhere;
        self.grant(
            everywhere,
            "apiextensions.k8s.io",
            "customresourcedefinitions",
            &definitions,
            &["get"],
        );
        let group = "configurator.dev";
        for resource in [
            "clusterconfigurators",
            "clusterflows",
            "configuratorpolicies",
            "configurators",
            "flows",
        ] {
            self.grant(everywhere, group, resource, &[], &["list", "watch"]);
        }
        // The host detects permission changes for the ServiceAccounts that it impersonates.
        let rbac = "rbac.authorization.k8s.io";
        for resource in [
            "clusterrolebindings",
            "clusterroles",
            "rolebindings",
            "roles",
        ] {
            self.grant(everywhere, rbac, resource, &[], &["list", "watch"]);
        }
        // The host checks which cluster owns an etcd config store, and finds the stored data of deleted namespaces.
        let verbs = ["get", "list", "watch"];
        self.grant(everywhere, "", "namespaces", &[], &verbs);
        let host_namespace = &Scope::Namespace(namespace.to_owned());
        let leases = "coordination.k8s.io";
        // Each shard and each host has a Lease. Host names are not known in advance.
        let verbs = ["create", "delete", "get", "list", "patch", "watch"];
        self.grant(host_namespace, leases, "leases", &[], &verbs);
        self.grant_events(&Scope::Namespace(CLUSTER_EVENTS_NAMESPACE.to_owned()));
    }

    /// Grants the permissions for the cluster store, which keeps the host's records and secrets in Secrets of this namespace.
    pub fn grant_cluster_store(&mut self, namespace: &str) {
        let verbs = ["create", "delete", "get", "list", "update", "watch"];
        self.grant(
            &Scope::Namespace(namespace.to_owned()),
            "",
            "secrets",
            &[],
            &verbs,
        );
    }

    /// Grants the permissions for the webhook configurations with this name, and for the Secret with the host's own certificate.
    pub fn grant_webhooks(&mut self, namespace: &str, name: &str) {
        let verbs = ["get", "list", "update", "watch"];
        for resource in [
            "mutatingwebhookconfigurations",
            "validatingwebhookconfigurations",
        ] {
            self.grant(
                &Scope::Everywhere,
                "admissionregistration.k8s.io",
                resource,
                &[name],
                &["create", "get", "list", "patch", "update", "watch"],
            );
        }
        self.grant(
            &Scope::Namespace(namespace.to_owned()),
            "",
            "secrets",
            &[&format!("{name}-webhooks")],
            &verbs,
        );
    }

    /// Grants the permissions to register a conversion webhook for the watched kind.
    pub fn grant_conversion(&mut self, configurator: &Configurator, watched: &WatchedResource) {
        let definition = format!("{}.{}", watched.plural, configurator.watch.group);
        self.grant(
            &Scope::Everywhere,
            "apiextensions.k8s.io",
            "customresourcedefinitions",
            &[&definition],
            &["get", "list", "patch", "watch"],
        );
    }

    /// Grants the host the permission to find the replicas of a custom kind, for a webhook that covers `scale`.
    pub fn grant_scale_path(&mut self, configurator: &Configurator, watched: &WatchedResource) {
        let group = &configurator.watch.group;
        if group.contains('.') {
            self.grant(
                &Scope::Everywhere,
                "apiextensions.k8s.io",
                "customresourcedefinitions",
                &[&format!("{}.{group}", watched.plural)],
                &["get"],
            );
        }
    }

    /// Grants the permission to read the object behind a Scale, for a webhook that covers `scale`.
    pub fn grant_scaled_objects(&mut self, configurator: &Configurator, watched: &WatchedResource) {
        let group = &configurator.watch.group;
        for scope in watched_scopes(configurator, watched) {
            self.grant(&scope, group, &watched.plural, &[], &["list"]);
        }
    }

    fn grant_events(&mut self, scope: &Scope) {
        self.grant(scope, "events.k8s.io", "events", &[], &["create", "patch"]);
    }

    /// Grants the permissions for the host's own work on a Configurator: writing its status, publishing Events, and reading Commands.
    pub fn grant_configurator(&mut self, configurator: &Configurator, watched: &WatchedResource) {
        let ObjectRef { namespace, name } = &configurator.key;
        let name = name.as_str();
        let scope = match namespace.as_str() {
            "" => Scope::Everywhere,
            _ => Scope::Namespace(namespace.clone()),
        };
        let ApiResource { group, plural, .. } = resource::kind_of(&configurator.key);
        let status = format!("{plural}/status");
        self.grant(&scope, &group, &status, &[name], &["patch"]);
        if configurator.deletion.detection == DeletionDetection::Finalizer {
            self.grant(&scope, &group, &plural, &[name], &["patch"]);
        }
        if configurator.sets.is_some() {
            // The host checks whether a Configurator that is being deleted has sets.
            self.grant(&scope, &group, "objectsets", &[], &["list"]);
        }
        for namespace in crate::records::partitions::used_by(configurator) {
            // The host marks the Namespace, to recognize it after a restore.
            self.grant(
                &Scope::Everywhere,
                "",
                "namespaces",
                &[namespace],
                &["patch"],
            );
        }
        if let Some(account) = &configurator.service_account {
            let scope = Scope::Namespace(account.namespace.clone());
            self.grant(
                &scope,
                "",
                "serviceaccounts",
                &[&account.name],
                &["impersonate"],
            );
        }
        if !configurator.has_runs() && namespace.is_empty() {
            return;
        }
        for scope in watched_scopes(configurator, watched) {
            if configurator.machine.is_some() {
                let companion_scope = companion_scope(&scope, watched);
                let verbs = ["delete", "list", "watch"];
                self.grant(&companion_scope, &group, "commands", &[], &verbs);
                self.grant(&companion_scope, &group, "commands/status", &[], &["patch"]);
            }
            if configurator.sets.is_some() {
                let companion_scope = companion_scope(&scope, watched);
                let verbs = ["create", "delete", "get", "patch", "update"];
                self.grant(&companion_scope, &group, "objectsets", &[], &verbs);
            }
            self.grant_events(&scope);
        }
        if !watched.is_namespaced {
            self.grant_events(&Scope::Namespace(CLUSTER_EVENTS_NAMESPACE.to_owned()));
        }
        let Some(machine) = &configurator.machine else {
            return;
        };
        // The host detects whether the API server checks who creates Commands.
        let admission = "admissionregistration.k8s.io";
        for resource in [
            "validatingadmissionpolicies",
            "validatingadmissionpolicybindings",
        ] {
            self.grant(&Scope::Everywhere, admission, resource, &[], &["list"]);
        }
        if let StateLocation::Status { .. } = machine.location {
            let definition = format!("{}.{}", watched.plural, configurator.watch.group);
            self.grant(
                &Scope::Everywhere,
                "apiextensions.k8s.io",
                "customresourcedefinitions",
                &[&definition],
                &["get"],
            );
        }
    }

    /// Grants what the host needs to remove its finalizers in a namespace that is being deleted. The grant is cluster-wide, because the
    /// Roles of that namespace are gone by then.
    pub fn grant_finalizers(&mut self, configurator: &Configurator, watched: &WatchedResource) {
        let everywhere = &Scope::Everywhere;
        if configurator.deletion.detection != DeletionDetection::Finalizer
            || watched_scopes(configurator, watched).contains(everywhere)
        {
            return;
        }
        let ApiResource { group, plural, .. } = resource::kind_of(&configurator.key);
        self.grant(
            everywhere,
            &configurator.watch.group,
            &watched.plural,
            &[],
            &["list", "patch"],
        );
        if configurator.sets.is_some() {
            self.grant(everywhere, &group, "objectsets", &[], &["list", "patch"]);
        }
        if !configurator.key.namespace.is_empty() {
            self.grant(
                everywhere,
                &group,
                &plural,
                &[&configurator.key.name],
                &["patch"],
            );
        }
        self.notes.insert("The grant `finalizers` lets the deletion of a namespace end. The host uses it to remove its own finalizers, but RBAC cannot \
             restrict it to that. To omit it, pass --no-finalizers.".to_owned());
    }

    /// Grants what the host needs to finish the cleanups of a ledger before the Configurator goes. The host also works without it.
    pub fn grant_ledger_cleanups(&mut self, configurator: &Configurator) {
        let deletion = &configurator.deletion;
        if deletion.detection == DeletionDetection::Ledger && !deletion.phases.is_empty() {
            let ApiResource { group, plural, .. } = resource::kind_of(&configurator.key);
            let name = [&configurator.key.name];
            self.grant(
                &Scope::Everywhere,
                &group,
                &plural,
                &name.map(String::as_str),
                &["patch"],
            );
        }
    }

    /// Grants what the host needs to tell whether a volume claim of a set waits for its first consumer. The host also works without it.
    pub fn grant_storage_classes(&mut self, configurator: &Configurator) {
        let mut resources = configurator
            .capabilities
            .kubernetes
            .iter()
            .flat_map(|rule| &rule.resources);
        if configurator.sets.is_some()
            && resources.any(|resource| resource == "persistentvolumeclaims")
        {
            self.grant(
                &Scope::Everywhere,
                "storage.k8s.io",
                "storageclasses",
                &[],
                &["get"],
            );
        }
    }

    /// Grants what the host needs to tell why a workload of a set is not ready, whether its old Pods have ended, and to keep the claims
    /// of a StatefulSet.
    pub fn grant_workloads(&mut self, configurator: &Configurator) {
        // The Pods of a custom member may use these.
        let has_inputs = configurator.capabilities.kubernetes.iter().any(|rule| {
            rule.verbs.contains(&KubernetesVerb::Apply)
                && (rule.resources.iter())
                    .any(|it| matches!(&**it, "configmaps" | "secrets" | "serviceaccounts"))
        });
        let rules = configurator
            .capabilities
            .kubernetes
            .iter()
            .filter(|_| configurator.sets.is_some());
        for rule in rules.filter(|rule| {
            rule.verbs.contains(&KubernetesVerb::Apply) && rule.subresources.is_empty()
        }) {
            let has = |names: &[&str]| {
                rule.resources.iter().any(|resource| {
                    names
                        .iter()
                        .any(|name| configurator_core::glob::matches(resource, name))
                })
            };
            let needs_pods = has(&[
                "daemonsets",
                "deployments",
                "jobs",
                "replicasets",
                "statefulsets",
            ]);
            let needs_events = needs_pods || has(&["pods"]);
            let needs_pods =
                needs_pods || has_inputs && rule.api_groups.iter().any(|group| is_custom(group));
            for scope in Self::default().scopes("", "", &rule.namespaces) {
                if has(&["statefulsets"]) {
                    self.grant(
                        &scope,
                        "",
                        "persistentvolumeclaims",
                        &[],
                        &["get", "list", "patch"],
                    );
                }
                for (resource, _) in [("pods", needs_pods), ("events", needs_events)]
                    .iter()
                    .filter(|(_, is_needed)| *is_needed)
                {
                    self.grant(&scope, "", resource, &[], &["list"]);
                }
            }
        }
    }

    /// Grants the permission to write the annotation by which the host recognizes a restored object. The host also works without it.
    pub fn grant_marks(&mut self, configurator: &Configurator, watched: &WatchedResource) {
        if configurator_core::restore::Keeps::of(configurator).is_some() {
            for scope in watched_scopes(configurator, watched) {
                self.grant(
                    &scope,
                    &configurator.watch.group,
                    &watched.plural,
                    &[],
                    &["patch"],
                );
            }
        }
    }

    /// Grants read access to the sources of a Configurator's built modules.
    pub fn grant_modules(&mut self, spec: &resource::ConfiguratorSpec) {
        for (_, plural, ObjectRef { namespace, name }) in spec
            .all_modules()
            .filter(|module| module.spec.source.is_none())
            .flat_map(|module| module.spec.references())
        {
            let scope = Scope::Namespace(namespace);
            self.grant(&scope, "", plural, &[&name], &["get"]);
        }
    }

    /// Grants read access to the ConfigMaps with a Configurator's source code. Only the Configurator's account needs it.
    pub fn grant_source_code(&mut self, spec: &resource::ConfiguratorSpec) {
        for map in spec
            .all_modules()
            .filter_map(|module| module.spec.source_config_map())
        {
            let scope = Scope::Namespace(map.namespace.clone());
            self.grant(
                &scope,
                "",
                "configmaps",
                &[&map.name],
                &["get", "list", "watch"],
            );
        }
    }

    /// Grants read access to the Secrets of a Configurator's endpoints, and the tokens of their ServiceAccounts.
    pub fn grant_endpoints(&mut self, configurator: &Configurator) {
        for endpoint in &configurator.capabilities.endpoints {
            if let Some(account) = endpoint
                .token_account()
                .filter(|_| !endpoint.has_object_account())
            {
                self.grant_account(&Scope::Namespace(account.namespace.clone()), endpoint);
            }
        }
        for secret in configurator
            .capabilities
            .endpoints
            .iter()
            .flat_map(|endpoint| endpoint.secrets())
        {
            let scope = Scope::Namespace(secret.namespace.clone());
            self.grant(&scope, "", "secrets", &[&secret.name], &["get"]);
        }
    }

    fn grant_account(&mut self, scope: &Scope, endpoint: &configurator_core::endpoint::Endpoint) {
        if let Some(account) = endpoint.token_account() {
            self.grant(
                scope,
                "",
                "serviceaccounts/token",
                &[&account.name],
                &["create"],
            );
        }
        if let Some(account) = endpoint.read_account() {
            self.grant(scope, "", "serviceaccounts", &[&account.name], &["get"]);
        }
    }

    /// Grants the Secrets that watched objects may name for endpoints, and the ServiceAccounts in their namespaces.
    pub fn grant_object_secrets(&mut self, configurator: &Configurator, watched: &WatchedResource) {
        let endpoints = configurator.capabilities.endpoints.iter();
        for endpoint in endpoints.filter(|it| watched.is_namespaced && it.has_object_account()) {
            for scope in watched_scopes(configurator, watched) {
                self.grant_account(&scope, endpoint);
            }
        }
        if watched.is_namespaced
            && configurator
                .capabilities
                .endpoints
                .iter()
                .any(|endpoint| endpoint.has_object_secrets())
        {
            for scope in watched_scopes(configurator, watched) {
                self.grant(&scope, "", "secrets", &[], &["get"]);
            }
        }
    }

    /// Grants read access to the sources of a Configurator's parameters.
    pub fn grant_parameters(&mut self, sources: &[resource::ParametersSourceSpec]) {
        let verbs = ["get", "list", "watch"];
        for source in sources {
            let kinds = [
                ("configmaps", &source.config_map),
                ("secrets", &source.secret),
            ];
            for (plural, reference) in kinds {
                if let Some(reference) = reference {
                    let scope = Scope::Namespace(reference.namespace.clone());
                    self.grant(&scope, "", plural, &[&reference.name], &verbs);
                }
            }
        }
    }

    /// Grants the permissions for a Configurator's watch.
    pub(crate) fn grant_reads(&mut self, configurator: &Configurator, watched: &WatchedResource) {
        // Webhooks open no watch. They see as much as one, so a tenant still needs the permission.
        if !configurator.has_runs() && configurator.key.namespace.is_empty() {
            return;
        }
        let group = &configurator.watch.group;
        for scope in watched_scopes(configurator, watched) {
            self.grant(&scope, group, &watched.plural, &[], &["list", "watch"]);
            for (group, plural) in &watched.related {
                self.grant(&scope, group, plural, &[], &["list", "watch"]);
            }
        }
    }

    /// Grants the permissions for a Configurator's watch and for writes to the watched objects. `writes_status` is true if handlers write
    /// statuses.
    pub fn grant_watch(
        &mut self,
        configurator: &Configurator,
        watched: &WatchedResource,
        writes_status: bool,
    ) {
        self.grant_reads(configurator, watched);
        if !configurator.has_runs() {
            return;
        }
        let watch = &configurator.watch;
        let scopes = watched_scopes(configurator, watched);
        let status = format!("{}/status", watched.plural);
        let uses_finalizer = configurator.deletion.detection == DeletionDetection::Finalizer;
        for scope in &scopes {
            if (writes_status || configurator.status_conditions) && watched.has_status {
                self.grant(scope, &watch.group, &status, &[], &["patch"]);
            }
            if configurator.has_namespace_sets() {
                self.grant(scope, &watch.group, &watched.plural, &[], &["get"]);
            } else if uses_finalizer {
                self.grant(scope, &watch.group, &watched.plural, &[], &["get", "patch"]);
            }
            if let Some(machine) = &configurator.machine {
                self.grant(scope, &watch.group, &watched.plural, &[], &["get"]);
                if let StateLocation::Status { .. } = machine.location {
                    self.grant(scope, &watch.group, &status, &[], &["patch"]);
                }
                if machine.location == StateLocation::ConfigMap {
                    let verbs = ["create", "get", "patch"];
                    self.grant(
                        &companion_scope(scope, watched),
                        "",
                        "configmaps",
                        &[],
                        &verbs,
                    );
                }
            }
        }
        // Only a ClusterConfigurator needs this, because a namespaced Configurator has no objects outside its namespace.
        if uses_finalizer && scopes != [Scope::Everywhere] && configurator.key.namespace.is_empty()
        {
            let everywhere = &Scope::Everywhere;
            self.grant(everywhere, &watch.group, &watched.plural, &[], &["list"]);
            self.notes.insert(format!(
                "{}: the host lists {} in all namespaces. It then finds every object with its finalizer, even after \
                 `watch.namespaces` changes.",
                configurator.key, watched.plural
            ));
        }
    }

    /// Grants the permissions for the requests that the kubernetes sink sends under this rule. A pattern in the group, resource or
    /// subresource becomes a wildcard.
    pub fn grant_capability(&mut self, owner: &str, path: &str, rule: &KubernetesRule) {
        if rule.names.is_empty() {
            return;
        }
        let scopes = self.scopes(owner, path, &rule.namespaces);
        let names = self.names(owner, path, &rule.names);
        for (group, resource) in group_resource_pairs(&rule.api_groups, &rule.resources) {
            for scope in &scopes {
                if rule.watch {
                    self.grant(scope, group, resource, &[], &["list", "watch"]);
                }
                for verb in &rule.verbs {
                    if rule.subresources.is_empty() {
                        self.grant_verb(scope, group, resource, &names, *verb, false);
                    }
                    for subresource in &rule.subresources {
                        if let (KubernetesVerb::Create, Some(verb)) =
                            (verb, delegation::verb_of(group, resource, subresource))
                        {
                            self.grant(scope, group, resource, &names, &[verb]);
                            self.notes.insert(format!(
                                "{owner}, {path}: with `bind` or `escalate`, every Configurator of this account that writes roles or bindings can grant permissions that the account lacks."
                            ));
                            continue;
                        }
                        let target = format!("{resource}/{}", wildcard(subresource));
                        self.grant_verb(scope, group, &target, &names, *verb, true);
                    }
                }
            }
        }
        let is_named = !names.is_empty();
        if is_named && rule.subresources.is_empty() && rule.verbs.contains(&KubernetesVerb::Create)
        {
            self.notes.insert(format!(
                "{owner}, {path}: RBAC cannot restrict `create` by name; the host creates only {}.",
                rule.names.join(", ")
            ));
        }
    }

    /// Grants the RBAC verbs that the sink needs for one verb of a capability.
    fn grant_verb(
        &mut self,
        scope: &Scope,
        group: &str,
        resource: &str,
        names: &[&str],
        verb: KubernetesVerb,
        is_subresource: bool,
    ) {
        match verb {
            KubernetesVerb::Get => self.grant(scope, group, resource, names, &["get"]),
            // A list request has no name, so a rule with names allows no list.
            KubernetesVerb::List if names.is_empty() => {
                self.grant(scope, group, resource, &[], &["list"]);
            }
            KubernetesVerb::List => {}
            KubernetesVerb::Delete => self.grant(scope, group, resource, names, &["delete"]),
            KubernetesVerb::Patch => self.grant(scope, group, resource, names, &["patch"]),
            KubernetesVerb::Replace => self.grant(scope, group, resource, names, &["update"]),
            // An apply has the object's name in its path, even when it creates the object.
            KubernetesVerb::Apply if !is_subresource => {
                self.grant(scope, group, resource, names, &["create", "patch"]);
            }
            KubernetesVerb::Apply => self.grant(scope, group, resource, names, &["patch"]),
            // RBAC cannot restrict a create by name.
            KubernetesVerb::Create if !is_subresource => {
                self.grant(scope, group, resource, &[], &["create"]);
            }
            KubernetesVerb::Create => self.grant(scope, group, resource, names, &["create"]),
        }
    }

    fn scopes(&mut self, owner: &str, path: &str, namespaces: &[String]) -> Vec<Scope> {
        let namespaces =
            Vec::from_iter(configurator_core::capability::scope::reach(namespaces).cloned());
        if namespaces.iter().any(|name| matches_all(name)) {
            return vec![Scope::Everywhere];
        }
        if namespaces.iter().any(|name| is_pattern(name)) {
            self.notes.insert(format!(
                "{owner}, {path}: RBAC has no patterns, so this rule covers all namespaces; the host restricts it to {}.",
                namespaces.join(", ")
            ));
            return vec![Scope::Everywhere];
        }
        let scopes = namespaces.iter().cloned().map(Scope::Namespace);
        scopes.collect()
    }

    /// Returns the names for an RBAC rule, or an empty list if RBAC cannot express them.
    fn names<'r>(&mut self, owner: &str, path: &str, names: &'r [String]) -> Vec<&'r str> {
        if names.iter().any(|name| matches_all(name)) {
            return Vec::new();
        }
        if names.iter().any(|name| is_pattern(name)) {
            self.notes.insert(format!(
                "{owner}, {path}: RBAC has no patterns, so this rule covers all names; the host restricts it to {}.",
                names.join(", ")
            ));
            return Vec::new();
        }
        names.iter().map(String::as_str).collect()
    }

    /// Removes permissions that a broader grant already covers.
    pub fn simplify(&mut self) {
        let everywhere = self
            .granted
            .get(&Scope::Everywhere)
            .cloned()
            .unwrap_or_default();
        for (scope, granted) in &mut self.granted {
            let in_scope = granted.clone();
            for (target, verbs) in granted.iter_mut() {
                let all = RuleTarget {
                    names: BTreeSet::new(),
                    ..target.clone()
                };
                let mut wider: Vec<&BTreeSet<&str>> = Vec::new();
                if !target.names.is_empty() {
                    wider.extend(in_scope.get(&all));
                }
                if *scope != Scope::Everywhere {
                    wider.extend(everywhere.get(&all));
                    wider.extend(everywhere.get(target));
                }
                verbs.retain(|verb| wider.iter().all(|wider| !wider.contains(verb)));
            }
            granted.retain(|_, verbs| !verbs.is_empty());
        }
        self.granted.retain(|_, granted| !granted.is_empty());
    }

    /// Returns the permissions as a flat list.
    pub fn to_list(&self) -> Vec<Permission> {
        let mut permissions = Vec::new();
        for (scope, granted) in &self.granted {
            let namespace = match scope {
                Scope::Everywhere => "",
                Scope::Namespace(namespace) => namespace,
            };
            for (target, verbs) in granted {
                let (resource, subresource) = target
                    .resource
                    .split_once('/')
                    .unwrap_or((&target.resource, ""));
                let all = [String::new()];
                let names = target.names.iter().chain(match target.names.is_empty() {
                    true => &all[..],
                    false => &[],
                });
                for name in names {
                    permissions.extend(verbs.iter().map(|verb| Permission {
                        namespace: namespace.to_owned(),
                        group: target.group.clone(),
                        resource: resource.to_owned(),
                        subresource: subresource.to_owned(),
                        name: name.clone(),
                        verb,
                    }));
                }
            }
        }
        permissions
    }
}

/// Returns the scopes that contain the watched objects.
fn watched_scopes(configurator: &Configurator, watched: &WatchedResource) -> Vec<Scope> {
    let namespaces = &configurator.watch.namespaces;
    match watched.is_namespaced && !namespaces.is_empty() {
        true => namespaces.iter().cloned().map(Scope::Namespace).collect(),
        false => vec![Scope::Everywhere],
    }
}

/// Returns the scope that holds the Commands and stored states for the objects of `scope`. For cluster-scoped objects, this is the namespace
/// of their Events.
fn companion_scope(scope: &Scope, watched: &WatchedResource) -> Scope {
    match watched.is_namespaced {
        true => scope.clone(),
        false => Scope::Namespace(CLUSTER_EVENTS_NAMESPACE.to_owned()),
    }
}

fn group_resource_pairs<'r>(
    groups: &'r [String],
    resources: &'r [String],
) -> impl Iterator<Item = (&'r str, &'r str)> {
    groups.iter().flat_map(move |group| {
        resources
            .iter()
            .map(move |resource| (wildcard(group), wildcard(resource)))
    })
}

/// Converts a pattern to an RBAC wildcard.
fn wildcard(pattern: &str) -> &str {
    if is_pattern(pattern) { "*" } else { pattern }
}

fn is_pattern(text: &str) -> bool {
    text.contains('*')
}

/// Returns whether the pattern matches every name.
fn matches_all(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|character| character == '*')
}
