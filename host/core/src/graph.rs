//! The object graph: the objects that an owner should have, and the order in which the host creates, updates and deletes them.
//!
//! [`Graph`] holds the entries of a [desired set](crate::desired). [`plan::plan`] compares it with the [`Inventory`](member::Inventory) and
//! the observations, and returns the actions that may now run concurrently. [`deletion::delete`] does the same for an owner that is being
//! deleted, and needs no graph. Both functions are pure. The host executes the actions, observes the result and calls the function again.
//! Every action is idempotent, so a host can stop between any two actions without losing anything.

pub mod containers;
mod contradiction;
pub mod data;
pub mod deletion;
pub mod entry;
mod explain;
pub mod health;
pub mod labels;
pub mod member;
pub mod members;
pub mod object;
pub mod observation;
pub mod order;
pub mod plan;
pub mod pod_cause;
pub mod pods;
mod positions;
pub mod removal;
pub mod standing;

#[cfg(test)]
mod tests;

use std::collections::{HashMap, HashSet};
use std::fmt;
use std::sync::Arc;

use entry::{Entry, Orders, Provides};
use member::{MemberFacts, MemberKey};
use order::{Node, Order, OrderError};
use positions::Positions;

/// The maximum number of declared dependencies in one graph. The same limit applies separately to the dependencies that each
/// [order](Orders) adds.
pub const MAX_DEPENDENCIES: usize = 1_000_000;

/// A valid set of entries: names and members are unique, every dependency exists, and no order has a cycle.
#[derive(Debug, Clone)]
pub struct Graph {
    /// The identity that distinguishes this graph and its clones from all other graphs.
    identity: Arc<()>,
    entries: Vec<Entry>,
    /// The order that puts each entry after its dependencies.
    depends_on: Order,
    /// The order that puts each entry after the entries that must be ready before the host creates it. This field is set only if an order
    /// replaces dependencies.
    provision: Option<Order>,
    /// The order that puts each entry after the entries that must be ready before the host updates it. This field is set only if an order
    /// replaces dependencies.
    update: Option<Order>,
    /// The deletion wave of each entry's member. A wave is a group of members that the host may delete concurrently.
    waves: Vec<u32>,
    /// The groups and kinds whose definitions are entries.
    kinds: HashSet<(String, String)>,
    /// True if pruning does not wait until the entries are ready.
    prunes_early: bool,
}

/// The reason why entries do not form a valid graph.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GraphError {
    /// A name or a dependency is invalid.
    Order(OrderError),
    /// Two entries describe the same member.
    SameMember {
        /// The name of the first entry.
        first: String,
        /// The name of the second entry.
        second: String,
        /// The member.
        key: Box<MemberKey>,
    },
    /// An order names an entry that does not exist.
    UnknownInOrder {
        /// The name of the order: `provision`, `update` or `terminate`.
        order: &'static str,
        /// The name.
        name: String,
    },
    /// An order names an entry twice.
    DuplicateInOrder {
        /// The name of the order: `provision`, `update` or `terminate`.
        order: &'static str,
        /// The name.
        name: String,
    },
    /// An order and the dependencies outside it form a cycle.
    CycleInOrder {
        /// The name of the order: `provision`, `update` or `terminate`.
        order: &'static str,
        /// The entries of the cycle. Each comes after the next, and the last comes after the first.
        path: Vec<String>,
    },
    /// The number of dependencies exceeds [`MAX_DEPENDENCIES`].
    TooManyDependencies,
}

impl std::error::Error for GraphError {}

impl fmt::Display for GraphError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Order(error) => error.fmt(f),
            Self::SameMember { first, second, key } => {
                write!(
                    f,
                    "the entries {first:?} and {second:?} both describe {key}"
                )
            }
            Self::UnknownInOrder { order, name } => {
                write!(
                    f,
                    "the order `{order}` names {name:?}, but no entry has that name"
                )
            }
            Self::DuplicateInOrder { order, name } => {
                write!(f, "the order `{order}` names {name:?} twice")
            }
            Self::CycleInOrder { order, path } => {
                write!(
                    f,
                    "the order `{order}` contradicts the dependencies of entries outside it: "
                )?;
                order::write_cycle(f, path)
            }
            Self::TooManyDependencies => write!(
                f,
                "the entries have more than {MAX_DEPENDENCIES} dependencies; declare fewer, or put fewer entries into the groups of an order"
            ),
        }
    }
}

impl Graph {
    /// Validates and orders entries. The time is linear in entries and dependencies, up to a logarithmic factor.
    ///
    /// In addition to its declared dependencies, an object depends on its Namespace and on the CustomResourceDefinition of its kind, if
    /// they are also entries.
    ///
    /// # Errors
    /// Fails on the first error. Checks names, members, dependencies and their cycles first, and then orders.
    pub fn new(entries: Vec<Entry>, orders: &Orders) -> Result<Self, GraphError> {
        let declared: usize = entries.iter().map(|entry| entry.depends_on.len()).sum();
        if declared > MAX_DEPENDENCIES {
            return Err(GraphError::TooManyDependencies);
        }
        // Detect invalid names and cycles of declared dependencies. The host adds its own dependencies afterwards.
        let nodes = entries.iter().map(|entry| Node {
            name: &entry.name,
            depends_on: &entry.depends_on,
        });
        let declared = Order::of(nodes).map_err(GraphError::Order)?;
        if let Err((first, second)) = Positions::of(entries.iter().map(|entry| &entry.key))
            && let Some(entry) = entries.get(second)
        {
            return Err(GraphError::SameMember {
                first: name_of(&entries, first),
                second: entry.name.clone(),
                key: Box::new(entry.key.clone()),
            });
        }
        let providers = Providers::new(&entries);
        let depends_on = if providers.is_empty() {
            declared
        } else {
            let dependencies = with_providers(&entries, &providers, &declared);
            Order::of_indexes(&dependencies).map_err(|path| {
                GraphError::Order(OrderError::Cycle {
                    path: names_of(&entries, &path),
                })
            })?
        };
        let names: HashMap<&str, usize> = match orders.is_empty() {
            true => HashMap::new(),
            false => (entries.iter().enumerate())
                .map(|(index, entry)| (entry.name.as_str(), index))
                .collect(),
        };
        let ordered = |order, groups: &[Vec<String>], base: &dyn Fn(usize) -> Vec<usize>| {
            if groups.is_empty() {
                return Ok(None);
            }
            let base = (0..entries.len()).map(base).collect();
            let dependencies = with_groups(base, groups, &names, order)?;
            let ordered = Order::of_indexes(&dependencies);
            ordered.map(Some).map_err(|path| GraphError::CycleInOrder {
                order,
                path: names_of(&entries, &path),
            })
        };
        let before = |index| depends_on.dependencies(index).to_vec();
        let after = |index| depends_on.dependents(index).to_vec();
        let provision = ordered("provision", &orders.provision, &before)?;
        let update = ordered("update", &orders.update, &before)?;
        let terminate = ordered("terminate", &orders.terminate, &after)?;
        let waves = match terminate {
            None => depends_on.deletion_wave_by_node(),
            Some(order) => order.wave_by_node(),
        };
        let kinds = providers.definitions.into_keys();
        let kinds = kinds
            .map(|(group, kind)| (group.to_owned(), kind.to_owned()))
            .collect();
        Ok(Self {
            identity: Arc::default(),
            entries,
            depends_on,
            provision,
            update,
            waves,
            kinds,
            prunes_early: false,
        })
    }

    /// Sets whether plans prune without waiting until the entries are ready. Default: false.
    pub const fn set_prunes_early(&mut self, prunes_early: bool) {
        self.prunes_early = prunes_early;
    }

    /// Returns whether a plan prunes before the entries are ready.
    #[must_use]
    pub const fn prunes_early(&self) -> bool {
        self.prunes_early
    }

    /// Returns the entries in their original order.
    #[must_use]
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the order in which the host creates members.
    #[must_use]
    pub fn provision(&self) -> &Order {
        self.provision.as_ref().unwrap_or(&self.depends_on)
    }

    /// Returns the order in which the host updates members.
    #[must_use]
    pub fn update(&self) -> &Order {
        self.update.as_ref().unwrap_or(&self.depends_on)
    }

    /// Returns whether the creation order and the update order can differ.
    pub(crate) const fn has_orders(&self) -> bool {
        self.provision.is_some() || self.update.is_some()
    }

    /// Returns the entry name, deletion wave and deletion policy that the inventory records for an entry.
    #[must_use]
    pub fn facts(&self, index: usize) -> Option<MemberFacts> {
        let entry = self.entries.get(index)?;
        Some(MemberFacts {
            entry: entry.name.clone(),
            wave: self.waves.get(index).copied(),
            on_delete: entry.on_delete,
        })
    }

    /// Returns whether `facts` match the entry at `index`.
    pub(crate) fn has_facts(&self, index: usize, facts: &MemberFacts) -> bool {
        let wave = self.waves.get(index).copied();
        self.entries.get(index).is_some_and(|entry| {
            entry.name == facts.entry && wave == facts.wave && entry.on_delete == facts.on_delete
        })
    }

    /// Returns whether an entry defines the kind of this member.
    pub(crate) fn provides_kind_of(&self, key: &MemberKey) -> bool {
        match key {
            MemberKey::Kubernetes { group, kind, .. } => {
                self.kinds.contains(&(group.clone(), kind.clone()))
            }
            MemberKey::Config { .. } | MemberKey::Secret { .. } => false,
        }
    }
}

fn name_of(entries: &[Entry], index: usize) -> String {
    entries
        .get(index)
        .map_or_else(String::new, |entry| entry.name.clone())
}

fn names_of(entries: &[Entry], path: &[usize]) -> Vec<String> {
    path.iter().map(|index| name_of(entries, *index)).collect()
}

/// The entries that must exist before the server accepts other entries.
#[derive(Default)]
struct Providers<'e> {
    /// The index of each CustomResourceDefinition, by the group and kind that it defines.
    definitions: HashMap<(&'e str, &'e str), usize>,
    namespaces: HashMap<&'e str, usize>,
}

impl<'e> Providers<'e> {
    fn new(entries: &'e [Entry]) -> Self {
        let mut providers = Self::default();
        for (index, entry) in entries.iter().enumerate() {
            match &entry.provides {
                Some(Provides::Kind { group, kind }) => {
                    let definitions = &mut providers.definitions;
                    definitions.entry((group, kind)).or_insert(index);
                }
                Some(Provides::Namespace(name)) => {
                    providers.namespaces.entry(name).or_insert(index);
                }
                None => {}
            }
        }
        providers
    }

    fn is_empty(&self) -> bool {
        self.definitions.is_empty() && self.namespaces.is_empty()
    }

    /// Returns the indexes of the entries that provide a member's CustomResourceDefinition and Namespace.
    fn needed_by(&self, key: &MemberKey) -> [Option<usize>; 2] {
        let MemberKey::Kubernetes {
            group,
            kind,
            namespace,
            ..
        } = key
        else {
            return [None, None];
        };
        [
            self.definitions.get(&(&**group, &**kind)).copied(),
            self.namespaces.get(&**namespace).copied(),
        ]
    }
}

/// Returns the dependencies of each entry, extended by the definition and the Namespace that it needs.
fn with_providers(
    entries: &[Entry],
    providers: &Providers<'_>,
    declared: &Order,
) -> Vec<Vec<usize>> {
    (entries.iter().enumerate())
        .map(|(index, entry)| {
            let mut dependencies = declared.dependencies(index).to_vec();
            let needed = providers.needed_by(&entry.key).into_iter().flatten();
            dependencies.extend(needed.filter(|provider| *provider != index));
            dependencies.sort_unstable();
            dependencies.dedup();
            dependencies
        })
        .collect()
}

/// Replaces the dependencies between the entries that an order names. Each group of the order then depends on the previous group.
fn with_groups(
    mut base: Vec<Vec<usize>>,
    groups: &[Vec<String>],
    names: &HashMap<&str, usize>,
    order: &'static str,
) -> Result<Vec<Vec<usize>>, GraphError> {
    let mut is_named = vec![false; base.len()];
    let mut resolved: Vec<Vec<usize>> = Vec::with_capacity(groups.len());
    for group in groups.iter().filter(|group| !group.is_empty()) {
        let mut indexes = Vec::with_capacity(group.len());
        for name in group {
            let index = *names
                .get(name.as_str())
                .ok_or_else(|| GraphError::UnknownInOrder {
                    order,
                    name: name.clone(),
                })?;
            match is_named.get_mut(index) {
                Some(is_named) if !*is_named => *is_named = true,
                _ => {
                    return Err(GraphError::DuplicateInOrder {
                        order,
                        name: name.clone(),
                    });
                }
            }
            indexes.push(index);
        }
        resolved.push(indexes);
    }
    let is_named = |index: usize| is_named.get(index) == Some(&true);
    for (index, dependencies) in base.iter_mut().enumerate() {
        if is_named(index) {
            dependencies.retain(|dependency| !is_named(*dependency));
        }
    }
    let mut budget = MAX_DEPENDENCIES;
    for (before, after) in resolved.iter().zip(resolved.iter().skip(1)) {
        budget = (before.len().checked_mul(after.len()))
            .and_then(|added| budget.checked_sub(added))
            .ok_or(GraphError::TooManyDependencies)?;
        for index in after {
            if let Some(dependencies) = base.get_mut(*index) {
                dependencies.extend(before);
            }
        }
    }
    for dependencies in &mut base {
        dependencies.sort_unstable();
    }
    Ok(base)
}
