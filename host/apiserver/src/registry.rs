//! The currently served resources: the built-in ones and those of established CRDs.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use serde_json::Value;

use crate::openapi_cache::OpenApiCache;
use crate::resource::Resource;
use crate::{builtin, custom_resource, object};

/// An immutable set of resources. Each change of a CRD creates a new set.
#[derive(Debug)]
pub(crate) struct Registry {
    builtin: Arc<[Arc<Resource>]>,
    /// The custom resources, by CRD name.
    custom: BTreeMap<String, Vec<Arc<Resource>>>,
    /// All resources, by group and version, then by plural name.
    served: HashMap<(String, String), HashMap<String, Arc<Resource>>>,
    /// The OpenAPI documents of these resources.
    pub(crate) openapi: OpenApiCache,
}

impl Registry {
    pub(crate) fn builtin() -> Self {
        Self::assemble(builtin::resources().into(), BTreeMap::new())
    }

    fn assemble(
        builtin: Arc<[Arc<Resource>]>,
        custom: BTreeMap<String, Vec<Arc<Resource>>>,
    ) -> Self {
        let mut served: HashMap<_, HashMap<_, _>> = HashMap::new();
        for resource in builtin.iter().chain(custom.values().flatten()) {
            served
                .entry((resource.group.clone(), resource.version.clone()))
                .or_default()
                .insert(resource.plural.clone(), Arc::clone(resource));
        }
        Self {
            builtin,
            custom,
            served,
            openapi: OpenApiCache::default(),
        }
    }

    /// Returns a new registry that includes a created or updated CRD.
    pub(crate) fn with_definition(&self, definition: &Value) -> Self {
        let mut custom = self.custom.clone();
        let name = object::name(definition).to_owned();
        let resources = custom_resource::served_resources(definition);
        if resources.is_empty() {
            custom.remove(&name);
        } else {
            custom.insert(name, resources);
        }
        Self::assemble(Arc::clone(&self.builtin), custom)
    }

    /// Returns a new registry without a removed CRD.
    pub(crate) fn without_definition(&self, name: &str) -> Self {
        let mut custom = self.custom.clone();
        custom.remove(name);
        Self::assemble(Arc::clone(&self.builtin), custom)
    }

    pub(crate) fn resource(
        &self,
        group: &str,
        version: &str,
        plural: &str,
    ) -> Option<Arc<Resource>> {
        // A key of owned strings keeps the map simple. Each request does only this one lookup.
        self.served
            .get(&(group.to_owned(), version.to_owned()))?
            .get(plural)
            .cloned()
    }

    /// Returns the resource for an `apiVersion` and a `kind`.
    pub(crate) fn by_kind(&self, api_version: &str, kind: &str) -> Option<Arc<Resource>> {
        let (group, version) = api_version.rsplit_once('/').unwrap_or(("", api_version));
        self.served
            .get(&(group.to_owned(), version.to_owned()))?
            .values()
            .find(|resource| resource.kind == kind)
            .cloned()
    }

    /// Returns any served version of the resource that is stored at `storage`.
    pub(crate) fn by_storage(&self, storage: &str) -> Option<Arc<Resource>> {
        self.all()
            .find(|resource| &*resource.storage == storage)
            .cloned()
    }

    pub(crate) fn has_version(&self, group: &str, version: &str) -> bool {
        self.served
            .contains_key(&(group.to_owned(), version.to_owned()))
    }

    /// Returns all resources in discovery order.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Arc<Resource>> {
        self.builtin.iter().chain(self.custom.values().flatten())
    }

    /// Returns the groups in discovery order, each with its versions. The preferred version comes first.
    pub(crate) fn groups(&self) -> Vec<(String, Vec<String>)> {
        let mut groups: Vec<(String, Vec<String>)> = Vec::new();
        for resource in self.all() {
            match groups
                .iter_mut()
                .find(|(group, _)| *group == resource.group)
            {
                Some((_, versions)) if versions.contains(&resource.version) => {}
                Some((_, versions)) => versions.push(resource.version.clone()),
                None => groups.push((resource.group.clone(), vec![resource.version.clone()])),
            }
        }
        for (_, versions) in &mut groups {
            versions.sort_by_key(|version| std::cmp::Reverse(version_priority(version)));
        }
        groups
    }

    /// Returns the resources of one group and version, sorted by name.
    pub(crate) fn of_version(&self, group: &str, version: &str) -> Vec<&Arc<Resource>> {
        let mut resources: Vec<_> = self
            .all()
            .filter(|resource| resource.group == group && resource.version == version)
            .collect();
        resources.sort_by(|a, b| a.plural.cmp(&b.plural));
        resources
    }

    /// Returns the custom resources in a group, excluding those of the CRD named `except`.
    pub(crate) fn custom_in_group<'a>(
        &'a self,
        group: &'a str,
        except: &'a str,
    ) -> impl Iterator<Item = &'a Arc<Resource>> {
        self.custom
            .iter()
            .filter(move |(name, _)| *name != except)
            .flat_map(|(_, resources)| resources)
            .filter(move |r| r.group == group)
    }
}

/// Returns the sort key of a version in discovery. The order is stable, beta, alpha. Within each level, newer versions come first.
fn version_priority(version: &str) -> (u8, u64, u64, std::cmp::Reverse<String>) {
    let lowest_priority = || (0, 0, 0, std::cmp::Reverse(version.to_owned()));
    let Some(rest) = version.strip_prefix('v') else {
        return lowest_priority();
    };
    let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
    let (major, tail) = rest.split_at_checked(digits).unwrap_or((rest, ""));
    let Ok(major) = major.parse() else {
        return lowest_priority();
    };
    let ranked = |stability: u8, minor: &str| {
        minor.parse().map_or_else(
            |_| lowest_priority(),
            |minor| (stability, major, minor, std::cmp::Reverse(String::new())),
        )
    };
    match (tail, tail.strip_prefix("beta"), tail.strip_prefix("alpha")) {
        ("", _, _) => (3, major, 0, std::cmp::Reverse(String::new())),
        (_, Some(minor), _) => ranked(2, minor),
        (_, _, Some(minor)) => ranked(1, minor),
        _ => lowest_priority(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_registry_ignores_documents_built_from_the_old_one() {
        let old = Registry::builtin();
        let new = old.without_definition("things.example.com");
        old.openapi.get_or_build("v2", || Ok("old".into())).unwrap();
        let document = new.openapi.get_or_build("v2", || Ok("new".into()));
        assert_eq!(document.unwrap(), "new");
    }

    #[test]
    fn versions_are_ordered_by_stability_and_age() {
        let mut versions = vec![
            "foo1", "v1alpha1", "v2", "v1", "v10", "v1beta2", "v1beta10", "bar",
        ];
        versions.sort_by_key(|version| std::cmp::Reverse(version_priority(version)));
        assert_eq!(
            versions,
            [
                "v10", "v2", "v1", "v1beta10", "v1beta2", "v1alpha1", "bar", "foo1"
            ]
        );
    }
}
