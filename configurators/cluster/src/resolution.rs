//! Resolves names and patterns to definitions and service versions.

use configurator_sdk::HandlerError;
use configurator_sdk::kubernetes::Resource;
use semver::Version;

use crate::api::component::ComponentSpec;
use crate::api::definition::{
    ComponentDefinition, ComponentVersion, Definition, Definitions, ShardingDefinition,
};
use crate::api::{COMPONENT_DEFINITION, COMPONENT_VERSION, SHARDING_DEFINITION};
use crate::pattern::{any_matches, select};
use crate::refusal::{invalid, missing, unavailable};

/// A definition with one of the service versions that it can run.
type Candidate<'a> = (&'a Definition<ComponentDefinition>, &'a Version);

impl Definitions {
    /// Returns the definition and version for a spec. The version is the highest that the spec allows.
    ///
    /// A Component keeps its `current` definition and version as long as the spec allows them. A new release therefore upgrades nothing.
    /// Availability does not affect the choice, so a short outage cannot leave a new Component on an older version.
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
                "no ComponentDefinition matches {pattern:?}; create one, or correct componentDef"
            )));
        }
        let running = current.and_then(|current| current.service_version.as_ref());
        let highest = candidates.iter().map(|(_, version)| *version).max();
        let desired = spec.service_version.as_ref().or(running).or(highest);
        candidates.retain(|(_, version)| Some(*version) == desired);
        candidates.dedup_by_key(|(definition, _)| definition.metadata.name.clone());
        let in_use = current.map(|current| &current.component_def);
        let kept = candidates
            .iter()
            .find(|(definition, _)| Some(&definition.metadata.name) == in_use);
        match (kept, candidates.as_slice()) {
            (Some(only), _) | (None, [only]) => self.check_candidate(*only).map(|()| *only),
            (None, [(first, _), (second, _), ..]) => Err(ambiguity_error(pattern, first, second)),
            (None, []) => Err(missing(format!(
                "no ComponentDefinition that matches {pattern:?} has the version {}; add it to a ComponentVersion, or set another serviceVersion",
                desired.map(Version::to_string).unwrap_or_default()
            ))),
        }
    }

    /// Returns the only ShardingDefinition that matches.
    pub fn sharding(&self, pattern: &str) -> Result<&ShardingDefinition, HandlerError> {
        match select(pattern, &self.shardings)?.as_slice() {
            [] => Err(missing(format!(
                "no ShardingDefinition matches {pattern:?}; create one, or correct shardingDef"
            ))),
            [only] => check_available(&SHARDING_DEFINITION, only).map(|()| &only.spec),
            [first, second, ..] => Err(ambiguity_error(pattern, first, second)),
        }
    }

    /// Checks the availability of a definition, and of the ComponentVersions that add this version to it.
    fn check_candidate(&self, (definition, version): Candidate<'_>) -> Result<(), HandlerError> {
        check_available(&COMPONENT_DEFINITION, definition)?;
        if definition.spec.service_version.as_ref() == Some(version) {
            return Ok(());
        }
        for versions in self.versions_of(&definition.metadata.name) {
            let mut releases = versions.spec.releases.iter();
            if releases.any(|release| release.service_version.as_ref() == Some(version)) {
                check_available(&COMPONENT_VERSION, versions)?;
            }
        }
        Ok(())
    }

    fn versions_of<'a>(
        &'a self,
        name: &'a str,
    ) -> impl Iterator<Item = &'a Definition<ComponentVersion>> {
        self.versions
            .iter()
            .filter(move |versions| any_matches(&versions.spec.component_defs, name))
    }

    fn candidates<'a>(
        &'a self,
        definition: &'a Definition<ComponentDefinition>,
    ) -> impl Iterator<Item = Candidate<'a>> {
        self.versions_of(&definition.metadata.name)
            .flat_map(|versions| &versions.spec.releases)
            .flat_map(|release| &release.service_version)
            .chain(&definition.spec.service_version)
            .map(move |version| (definition, version))
    }
}

/// Refuses a definition whose status is `Unavailable` or describes an older generation. A definition without a status is available.
pub fn check_available<S>(
    resource: &Resource,
    definition: &Definition<S>,
) -> Result<(), HandlerError> {
    let (status, generation) = (&definition.status, definition.metadata.generation);
    let cause = match status.observed_generation {
        Some(observed) if observed < generation => format!(
            "it has generation {generation}, but its status describes generation {observed}"
        ),
        _ if status.phase != "Unavailable" => return Ok(()),
        _ if status.message.is_empty() => "its status.phase is Unavailable".to_owned(),
        _ => status.message.clone(),
    };
    Err(unavailable(format!(
        "the {} {} is unavailable: {cause}",
        resource.kind, definition.metadata.name
    )))
}

fn ambiguity_error<S>(
    pattern: &str,
    first: &Definition<S>,
    second: &Definition<S>,
) -> HandlerError {
    let (first, second) = (&first.metadata.name, &second.metadata.name);
    invalid(format!(
        "{pattern:?} matches both {first} and {second}; name one of them"
    ))
}
