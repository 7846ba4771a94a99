//! Resolves names and patterns to definitions and service versions.

use configurator_sdk::HandlerError;
use semver::Version;

use crate::api::Object;
use crate::api::component::ComponentSpec;
use crate::api::definition::{ComponentDefinition, Definitions, ShardingDefinition};
use crate::pattern::{any_matches, select};
use crate::refusal::{invalid, missing};

/// A definition with one of the service versions that it can run.
type Candidate<'a> = (&'a Object<ComponentDefinition>, &'a Version);

impl Definitions {
    /// Returns the definition and version for a spec: the highest version that it allows.
    ///
    /// A Component keeps its `current` definition and version as long as the spec allows them. A new release therefore upgrades nothing.
    pub fn component(
        &self,
        spec: &ComponentSpec,
        current: Option<&ComponentSpec>,
    ) -> Result<Candidate<'_>, HandlerError> {
        let pattern = &spec.component_def;
        let selected = select(pattern, &self.components)?.into_iter();
        let mut candidates: Vec<Candidate<'_>> = selected
            .flat_map(|definition| self.candidates(definition))
            .collect();
        if candidates.is_empty() {
            return Err(missing(format!(
                "no ComponentDefinition matches {pattern:?}"
            )));
        }
        let running = current.and_then(|current| current.service_version.as_ref());
        let highest = candidates.iter().map(|(_, version)| *version).max();
        let wanted = spec.service_version.as_ref().or(running).or(highest);
        candidates.retain(|(_, version)| Some(*version) == wanted);
        candidates.dedup_by_key(|(definition, _)| definition.metadata.name.clone());
        let in_use = current.map(|current| &current.component_def);
        let kept = candidates
            .iter()
            .find(|(definition, _)| Some(&definition.metadata.name) == in_use);
        match (kept, candidates.as_slice()) {
            (Some(only), _) | (None, [only]) => Ok(*only),
            (None, [(first, _), (second, _), ..]) => Err(ambiguous(pattern, first, second)),
            (None, []) => Err(missing(format!(
                "no ComponentDefinition that matches {pattern:?} has the version {}; add it to a ComponentVersion, or set another serviceVersion",
                wanted.map(Version::to_string).unwrap_or_default()
            ))),
        }
    }

    /// Returns the only ShardingDefinition that matches.
    pub fn sharding(&self, pattern: &str) -> Result<&ShardingDefinition, HandlerError> {
        match select(pattern, &self.shardings)?.as_slice() {
            [] => Err(missing(format!(
                "no ShardingDefinition matches {pattern:?}"
            ))),
            [only] => Ok(&only.spec),
            [first, second, ..] => Err(ambiguous(pattern, first, second)),
        }
    }

    fn candidates<'a>(
        &'a self,
        definition: &'a Object<ComponentDefinition>,
    ) -> impl Iterator<Item = Candidate<'a>> {
        self.versions
            .iter()
            .filter(|versions| {
                any_matches(&versions.spec.component_defs, &definition.metadata.name)
            })
            .flat_map(|versions| &versions.spec.releases)
            .flat_map(|release| &release.service_version)
            .chain(&definition.spec.service_version)
            .map(move |version| (definition, version))
    }
}

fn ambiguous<S>(pattern: &str, first: &Object<S>, second: &Object<S>) -> HandlerError {
    let (first, second) = (&first.metadata.name, &second.metadata.name);
    invalid(format!(
        "{pattern:?} matches both {first} and {second}; name one of them"
    ))
}
