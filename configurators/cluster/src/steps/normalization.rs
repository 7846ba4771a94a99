//! Resolves the topology, definitions and versions, and expands shardings.

use std::collections::BTreeSet;

use configurator_sdk::{HandlerError, Input, Output};

use crate::api::cluster::{Cluster, NamedComponent, Sharding};
use crate::api::definition::{Definitions, Limit, ShardingDefinition, TopologyPart};
use crate::context::{DEFINITIONS, EXISTING, ExistingComponents, GROUPS, Group, PlannedComponent};
use crate::refusal::{invalid, run_and_report};

/// The longest name of a Component. A StatefulSet with a longer name cannot create Pods.
const MAX_NAME: usize = 52;
/// The maximum number of shards that the schema of a Cluster allows.
const MAX_SHARDS: u32 = 256;

/// Passes on one group for each component and sharding.
///
/// # Errors
/// Fails if the Cluster is malformed. The outcome is `failed` when a definition is missing or unavailable, names collide, or the Cluster
/// exceeds a limit.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    run_and_report(input, plan)
}

fn plan(input: &Input, cluster: &Cluster) -> Result<Output, HandlerError> {
    let resolver = Resolver {
        cluster,
        definitions: input.arg(DEFINITIONS)?,
        existing: input.arg(EXISTING)?,
    };
    let mut components = cluster.spec.component_specs.clone();
    let mut shardings = cluster.spec.shardings.clone();
    if let Some(topology) = &resolver.definitions.topology {
        add_topology_defaults(&mut components, &topology.components, |one| {
            (&mut one.name, &mut one.spec.component_def)
        })?;
        add_topology_defaults(&mut shardings, &topology.shardings, |one| {
            (&mut one.name, &mut one.sharding_def)
        })?;
    }
    let components = components.into_iter().map(|one| resolver.component(one));
    let shardings = shardings.into_iter().map(|one| resolver.sharding(one));
    let groups: Vec<Group> = components.chain(shardings).collect::<Result<_, _>>()?;
    check_names(&groups)?;
    Output::new().pass(GROUPS, &groups)
}

/// Adds the parts and definitions of the topology that the Cluster leaves out. `fields` returns the name and the definition of a part.
fn add_topology_defaults<T: Default>(
    declared: &mut Vec<T>,
    parts: &[TopologyPart],
    fields: fn(&mut T) -> (&mut String, &mut String),
) -> Result<(), HandlerError> {
    for part in parts {
        if !declared.iter_mut().any(|one| *fields(one).0 == part.name) {
            let mut added = T::default();
            fields(&mut added).0.clone_from(&part.name);
            declared.push(added);
        }
    }
    for (name, definition) in declared.iter_mut().map(fields) {
        let Some(part) = parts.iter().find(|part| part.name == *name) else {
            return Err(invalid(format!(
                "{name}: the topology has no such part; remove it from the Cluster"
            )));
        };
        if definition.is_empty() {
            definition.clone_from(&part.definition);
        }
    }
    Ok(())
}

struct Resolver<'a> {
    cluster: &'a Cluster,
    definitions: Definitions,
    existing: ExistingComponents,
}

impl Resolver<'_> {
    fn component(
        &self,
        NamedComponent { name, spec }: NamedComponent,
    ) -> Result<Group, HandlerError> {
        let components = vec![self.planned_component(&name)];
        self.resolve(Group {
            name,
            spec,
            components,
            ..Group::default()
        })
    }

    /// Expands a sharding into its shards. The shards have sequential numbers, so that scaling in removes the newest ones.
    fn sharding(&self, sharding: Sharding) -> Result<Group, HandlerError> {
        let Sharding {
            name,
            sharding_def,
            shards,
            template: mut spec,
        } = sharding;
        let definition = match sharding_def.is_empty() {
            true => ShardingDefinition::default(),
            false => self.definitions.sharding(&sharding_def)?.clone(),
        };
        if spec.component_def.is_empty() {
            spec.component_def = definition.component_def;
        }
        let shard = |index: u32| self.planned_component(&format!("{name}-{index}"));
        // If the Cluster sets no shard count, the existing shards stay, even after the definition lowers its minimum.
        let minimum = definition.shards_limit.map_or(1, |limit| limit.min);
        let last_existing =
            || (minimum..MAX_SHARDS).rfind(|index| self.existing.contains_key(&shard(*index).name));
        let shards = count(
            &name,
            "shards",
            shards.or_else(|| Some(last_existing()? + 1)),
            definition.shards_limit,
        )?;
        let components = (0..shards).map(shard).collect();
        self.resolve(Group {
            name,
            spec,
            components,
            shared_accounts: definition.shared_accounts,
            ..Group::default()
        })
    }

    fn planned_component(&self, suffix: &str) -> PlannedComponent {
        PlannedComponent {
            name: self.cluster.child(suffix),
            ..PlannedComponent::default()
        }
    }

    fn resolve(&self, mut group: Group) -> Result<Group, HandlerError> {
        let (name, spec) = (&group.name, &mut group.spec);
        if spec.component_def.is_empty() {
            return Err(invalid(format!(
                "{name}: set componentDef, or use a topology"
            )));
        }
        let current = group
            .components
            .iter()
            .find_map(|one| self.existing.get(&one.name));
        let (definition, version) = self
            .definitions
            .component(spec, current.map(|one| &one.spec))?;
        spec.component_def.clone_from(&definition.metadata.name);
        spec.service_version = Some(version.clone());
        spec.replicas = Some(count(
            name,
            "replicas",
            spec.replicas.or(current.and_then(|one| one.spec.replicas)),
            definition.spec.replicas_limit,
        )?);
        let mut accounts = group
            .shared_accounts
            .iter()
            .chain(spec.account_secrets.keys());
        if let Some(account) =
            accounts.find(|account| !definition.spec.system_accounts.contains(account))
        {
            return Err(invalid(format!(
                "{name}: the ComponentDefinition {} has no account {account:?}; add it to systemAccounts, or correct the name",
                spec.component_def
            )));
        }
        Ok(group)
    }
}

/// Checks a count against the limit of its definition. The count defaults to the minimum, or to 1.
fn count(
    name: &str,
    field: &str,
    count: Option<u32>,
    limit: Option<Limit>,
) -> Result<u32, HandlerError> {
    let Limit { min, max } = limit.unwrap_or(Limit {
        min: 1,
        max: u32::MAX,
    });
    match count.unwrap_or(min) {
        count if (min..=max).contains(&count) => Ok(count),
        count => Err(invalid(format!(
            "{name}: {field} is {count}; its definition allows {min} to {max}"
        ))),
    }
}

fn check_names(groups: &[Group]) -> Result<(), HandlerError> {
    if groups.is_empty() {
        return Err(invalid(
            "the Cluster is empty; set clusterDef, componentSpecs or shardings".to_owned(),
        ));
    }
    let components = groups
        .iter()
        .flat_map(|group| &group.components)
        .map(|one| &one.name);
    if let Some(name) = components.clone().find(|name| name.len() > MAX_NAME) {
        return Err(invalid(format!(
            "the name {name} is longer than {MAX_NAME} characters; shorten the name of the Cluster, component or sharding"
        )));
    }
    match find_duplicate(groups.iter().map(|group| &group.name)).or(find_duplicate(components)) {
        Some(name) => Err(invalid(format!(
            "the name {name} is used twice; rename a component or a sharding"
        ))),
        None => Ok(()),
    }
}

fn find_duplicate<'a>(mut names: impl Iterator<Item = &'a String>) -> Option<&'a String> {
    let mut seen = BTreeSet::new();
    names.find(|name| !seen.insert(*name))
}
