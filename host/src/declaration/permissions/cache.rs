//! The rule that decides which requests the read cache watches. The cache and the printed roles both follow it.

use configurator_core::configurator::Configurator;
use configurator_core::glob;
use configurator_core::request::{KubernetesVerb, ObjectRef};
use kube::api::ApiResource;

use super::{Permissions, Scope, group_resource_pairs};

/// The subresources that have the resource version of their object, so that a watch of the object shows their changes.
const VERSIONED: [&str; 2] = ["scale", "status"];

/// The use that the cache can make of a watch for one type of request.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct WatchUse {
    /// True if the watch can answer the read, or show that the write is needless.
    pub answers: bool,
    /// True if the target can become a dependency.
    pub tracks: bool,
}

impl WatchUse {
    pub(crate) fn of(
        configurator: &Configurator,
        verb: KubernetesVerb,
        subresource: Option<&str>,
    ) -> Self {
        let (cache, watch) = (configurator.cache, &configurator.watch);
        let starts_runs = watch.schedule.is_none() || !watch.events.is_empty();
        match (verb, subresource) {
            (KubernetesVerb::Get | KubernetesVerb::List, _) => Self {
                answers: subresource.is_none(),
                tracks: starts_runs
                    && cache.dependencies
                    && subresource.is_none_or(|name| VERSIONED.contains(&name)),
            },
            (KubernetesVerb::Apply, None | Some("status"))
            | (KubernetesVerb::Patch, Some("status")) => {
                // Only a later run corrects a write that the host skipped because of a stale object.
                let skips = starts_runs && cache.reads;
                Self {
                    answers: skips,
                    tracks: skips,
                }
            }
            _ => Self::default(),
        }
    }
}

impl Permissions {
    /// Grants the watches with which `spec.cache` follows the objects that handlers read or apply. The host also works without them.
    pub fn grant_cache(&mut self, configurator: &Configurator) {
        if configurator.cache.is_enabled() {
            self.grant_useful_watches(configurator);
        }
    }

    fn grant_useful_watches(&mut self, configurator: &Configurator) {
        let owner = configurator.key.to_string();
        for (index, rule) in configurator.capabilities.kubernetes.iter().enumerate() {
            let is_watched = |subresource: Option<&str>| {
                let mut uses = rule
                    .verbs
                    .iter()
                    .map(|verb| WatchUse::of(configurator, *verb, subresource));
                uses.any(|used| used.answers || used.tracks)
            };
            let covers = |name: &str| {
                rule.subresources
                    .iter()
                    .any(|pattern| glob::matches(pattern, name))
            };
            let is_followed = match rule.subresources.is_empty() {
                true => is_watched(None),
                false => VERSIONED
                    .into_iter()
                    .any(|name| covers(name) && is_watched(Some(name))),
            };
            if !is_followed || rule.names.is_empty() {
                continue;
            }
            let path = format!("spec.capabilities.kubernetes[{index}]");
            let names = self.names(&owner, &path, &rule.names);
            for scope in self.scopes(&owner, &path, &rule.namespaces) {
                for (group, resource) in group_resource_pairs(&rule.api_groups, &rule.resources) {
                    self.grant(&scope, group, resource, &names, &["list", "watch"]);
                }
            }
        }
    }
}

/// The watches that the printed roles grant to a Configurator with a cache. The default has none.
#[derive(Default)]
pub(crate) struct GrantedWatches {
    of_rules: Permissions,
    /// The group, the kind and the namespaces of the watched objects.
    watched: Option<(String, String, Vec<String>)>,
}

impl GrantedWatches {
    pub(crate) fn of(configurator: &Configurator) -> Self {
        let mut of_rules = Permissions::default();
        of_rules.grant_useful_watches(configurator);
        for rule in &configurator.capabilities.kubernetes {
            of_rules.grant_capability("", "", rule);
        }
        let watch = &configurator.watch;
        Self {
            of_rules,
            watched: configurator.has_runs().then(|| {
                (
                    watch.group.clone(),
                    watch.kind.clone(),
                    watch.namespaces.clone(),
                )
            }),
        }
    }

    /// Returns whether the roles allow a watch. An empty namespace or name means all.
    pub(crate) fn contains(&self, resource: &ApiResource, key: &ObjectRef) -> bool {
        let is_watched_kind = self
            .watched
            .as_ref()
            .is_some_and(|(group, kind, namespaces)| {
                (group, kind) == (&resource.group, &resource.kind)
                    && (namespaces.is_empty() || namespaces.contains(&key.namespace))
            });
        let scopes = [Scope::Everywhere, Scope::Namespace(key.namespace.clone())];
        let mut grants = scopes
            .iter()
            .filter_map(|scope| self.of_rules.granted.get(scope))
            .flatten();
        is_watched_kind
            || grants.any(|(target, verbs)| {
                verbs.contains("watch")
                    && glob::matches(&target.group, &resource.group)
                    && glob::matches(&target.resource, &resource.plural)
                    && (target.names.is_empty() || target.names.contains(&key.name))
            })
    }
}
