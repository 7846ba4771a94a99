//! Topological ordering of nodes that depend on one another.
//!
//! The order depends only on the nodes, and ties keep their input order. Graph libraries do not guarantee this.

use std::cmp::Reverse;
use std::collections::{BinaryHeap, HashMap};
use std::fmt;

use super::positions::Positions;

/// A name, and the names that must come before it.
#[derive(Debug, Clone, Copy)]
pub struct Node<'a> {
    /// The node's unique name.
    pub name: &'a str,
    /// The names of the nodes that it depends on. Duplicates count once.
    pub depends_on: &'a [String],
}

/// The reason why nodes cannot be ordered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OrderError {
    /// Two nodes have the same name.
    Duplicate {
        /// The name.
        name: String,
    },
    /// A node depends on a name that no node has.
    Unknown {
        /// The node.
        name: String,
        /// The name that it depends on.
        dependency: String,
    },
    /// The dependencies form a cycle.
    Cycle {
        /// The nodes of the cycle. Each depends on the next, and the last depends on the first.
        path: Vec<String>,
    },
}

impl std::error::Error for OrderError {}

impl fmt::Display for OrderError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Duplicate { name } => write!(f, "two entries have the name {name:?}"),
            Self::Unknown { name, dependency } => {
                write!(
                    f,
                    "{name:?} depends on {dependency:?}, but no entry has that name"
                )
            }
            Self::Cycle { path } => {
                f.write_str("entries depend on one another in a cycle: ")?;
                write_cycle(f, path)
            }
        }
    }
}

/// Writes the path of a cycle, repeating the first node at the end.
pub(super) fn write_cycle(f: &mut fmt::Formatter<'_>, path: &[String]) -> fmt::Result {
    for name in path {
        write!(f, "{name:?} → ")?;
    }
    let first = path.first().map_or("", String::as_str);
    write!(f, "{first:?}")
}

/// An order of nodes, each identified by its index in the input.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Order {
    /// The nodes that each node depends on, in ascending order.
    dependencies: AdjacencyList,
    /// The nodes that depend on each node, in ascending order.
    dependents: AdjacencyList,
    /// All nodes, each after its dependencies.
    sorted: Vec<usize>,
}

/// The neighbors of all nodes, concatenated in one list.
#[derive(Debug, Clone, PartialEq, Eq)]
struct AdjacencyList {
    /// The index after the last neighbor of each node.
    ends: Vec<usize>,
    nodes: Vec<usize>,
}

impl AdjacencyList {
    fn with_capacity(nodes: usize, neighbors: usize) -> Self {
        Self {
            ends: Vec::with_capacity(nodes),
            nodes: Vec::with_capacity(neighbors),
        }
    }

    /// Adds a node with these neighbors.
    fn push(&mut self, neighbors: &[usize]) {
        self.nodes.extend_from_slice(neighbors);
        self.ends.push(self.nodes.len());
    }

    /// Returns the number of nodes.
    const fn len(&self) -> usize {
        self.ends.len()
    }

    fn neighbors_of(&self, index: usize) -> &[usize] {
        let start = match index {
            0 => Some(0),
            _ => self.ends.get(index - 1).copied(),
        };
        let range = start.zip(self.ends.get(index).copied());
        let neighbors = range.and_then(|(start, end)| self.nodes.get(start..end));
        neighbors.unwrap_or_default()
    }

    fn iter(&self) -> impl Iterator<Item = &[usize]> {
        (0..self.len()).map(|index| self.neighbors_of(index))
    }

    /// Returns the adjacency list with every edge reversed. Skips neighbors that are out of range.
    fn reversed(&self) -> Self {
        let mut offsets = vec![0_usize; self.len()];
        for neighbor in &self.nodes {
            if let Some(count) = offsets.get_mut(*neighbor) {
                *count += 1;
            }
        }
        let mut end = 0;
        let mut ends = Vec::with_capacity(self.len());
        for offset in &mut offsets {
            let start = end;
            end += *offset;
            ends.push(end);
            *offset = start;
        }
        let mut nodes = vec![0; end];
        for (index, neighbors) in self.iter().enumerate() {
            for neighbor in neighbors {
                let Some(offset) = offsets.get_mut(*neighbor) else {
                    continue;
                };
                if let Some(node) = nodes.get_mut(*offset) {
                    *node = index;
                }
                *offset += 1;
            }
        }
        Self { ends, nodes }
    }
}

impl Order {
    /// Orders nodes. The time is linear in nodes and dependencies, up to a logarithmic factor.
    ///
    /// # Errors
    /// Fails on the first error. Checks names, then dependencies, then cycles.
    pub fn of<'a>(nodes: impl IntoIterator<Item = Node<'a>>) -> Result<Self, OrderError> {
        let nodes: Vec<Node<'a>> = nodes.into_iter().collect();
        let names = Positions::of(nodes.iter().map(|node| node.name)).map_err(|(index, _)| {
            let name = nodes.get(index).map_or("", |node| node.name).to_owned();
            OrderError::Duplicate { name }
        })?;
        let dependency_names = nodes.iter().flat_map(|node| node.depends_on);
        let mut found = names
            .find_all(dependency_names.map(String::as_str))
            .into_iter();
        let mut dependencies = AdjacencyList::with_capacity(nodes.len(), found.len());
        let mut indexes = Vec::new();
        for node in &nodes {
            indexes.clear();
            for index in found.by_ref().take(node.depends_on.len()) {
                indexes.push(index.map_err(|dependency| OrderError::Unknown {
                    name: node.name.to_owned(),
                    dependency: dependency.to_owned(),
                })?);
            }
            indexes.sort_unstable();
            indexes.dedup();
            dependencies.push(&indexes);
        }
        Self::from_adjacency(dependencies).map_err(|path| OrderError::Cycle {
            path: path
                .into_iter()
                .filter_map(|index| nodes.get(index))
                .map(|node| node.name.to_owned())
                .collect(),
        })
    }

    /// Orders nodes, given the indexes that each node depends on. Every index must refer to a node.
    ///
    /// # Errors
    /// Fails with the indexes of a cycle. Each depends on the next, and the last depends on the first.
    pub(crate) fn of_indexes(dependencies: &[Vec<usize>]) -> Result<Self, Vec<usize>> {
        let count = dependencies.iter().map(Vec::len).sum();
        let mut neighbors = AdjacencyList::with_capacity(dependencies.len(), count);
        for indexes in dependencies {
            neighbors.push(indexes);
        }
        Self::from_adjacency(neighbors)
    }

    fn from_adjacency(dependencies: AdjacencyList) -> Result<Self, Vec<usize>> {
        let dependents = dependencies.reversed();
        let sorted = sorted(&dependencies, &dependents);
        if sorted.len() < dependencies.len() {
            return Err(find_cycle(&dependencies, &sorted));
        }
        Ok(Self {
            dependencies,
            dependents,
            sorted,
        })
    }

    /// Returns all nodes, each after its dependencies.
    #[must_use]
    pub fn sorted(&self) -> &[usize] {
        &self.sorted
    }

    /// Returns the nodes that a node depends on, in ascending order.
    #[must_use]
    pub fn dependencies(&self, index: usize) -> &[usize] {
        self.dependencies.neighbors_of(index)
    }

    /// Returns the nodes that depend on a node, in ascending order.
    #[must_use]
    pub fn dependents(&self, index: usize) -> &[usize] {
        self.dependents.neighbors_of(index)
    }

    /// Returns the creation waves. A wave is a group of nodes that do not depend on one another. Each node is in the earliest wave that its
    /// dependencies allow.
    #[must_use]
    pub fn waves(&self) -> Vec<Vec<usize>> {
        waves(&self.wave_by_node())
    }

    /// Returns the deletion waves. Each node is in the earliest wave that its dependents allow.
    #[cfg(test)]
    fn deletion_waves(&self) -> Vec<Vec<usize>> {
        waves(&self.deletion_wave_by_node())
    }

    /// Returns the creation wave of each node.
    pub(super) fn wave_by_node(&self) -> Vec<u32> {
        layers(self.sorted.iter().copied(), &self.dependencies)
    }

    /// Returns the deletion wave of each node.
    pub(super) fn deletion_wave_by_node(&self) -> Vec<u32> {
        layers(self.sorted.iter().rev().copied(), &self.dependents)
    }
}

/// Sorts the nodes topologically. Ties keep their input order. Omits nodes that are in a cycle or depend on one.
fn sorted(dependencies: &AdjacencyList, dependents: &AdjacencyList) -> Vec<usize> {
    let mut missing: Vec<usize> = dependencies.iter().map(<[usize]>::len).collect();
    let free = missing
        .iter()
        .enumerate()
        .filter(|(_, missing)| **missing == 0);
    let mut free: BinaryHeap<Reverse<usize>> = free.map(|(index, _)| Reverse(index)).collect();
    let mut sorted = Vec::with_capacity(missing.len());
    while let Some(Reverse(index)) = free.pop() {
        sorted.push(index);
        for dependent in dependents.neighbors_of(index) {
            if let Some(missing) = missing.get_mut(*dependent) {
                *missing -= 1;
                if *missing == 0 {
                    free.push(Reverse(*dependent));
                }
            }
        }
    }
    sorted
}

/// Finds a cycle among the unsorted nodes. Each of them depends on another unsorted node, so following the dependencies always leads to a
/// cycle.
fn find_cycle(dependencies: &AdjacencyList, sorted: &[usize]) -> Vec<usize> {
    let mut is_sorted = vec![false; dependencies.len()];
    for index in sorted {
        if let Some(is_sorted) = is_sorted.get_mut(*index) {
            *is_sorted = true;
        }
    }
    let is_unsorted = |index: &usize| is_sorted.get(*index) == Some(&false);
    let next = |index: usize| {
        let mut candidates = dependencies.neighbors_of(index).iter().copied();
        candidates.find(is_unsorted)
    };
    let mut path = Vec::new();
    let mut positions: HashMap<usize, usize> = HashMap::new();
    let mut current = (0..dependencies.len()).find(is_unsorted);
    while let Some(index) = current {
        if let Some(position) = positions.get(&index) {
            path.drain(..position);
            break;
        }
        positions.insert(index, path.len());
        path.push(index);
        current = next(index);
    }
    path
}

/// Assigns each node the earliest layer after the layers of all its `before` nodes. `sorted` must list those nodes first.
fn layers(sorted: impl Iterator<Item = usize>, before: &AdjacencyList) -> Vec<u32> {
    let mut layer_of = vec![0; before.len()];
    for index in sorted {
        let before = before.neighbors_of(index).iter();
        let layer = before
            .filter_map(|before| layer_of.get(*before))
            .max()
            .map_or(0, |last: &u32| last.saturating_add(1));
        if let Some(slot) = layer_of.get_mut(index) {
            *slot = layer;
        }
    }
    layer_of
}

/// Returns the nodes of each wave, in ascending order.
fn waves(wave_by_node: &[u32]) -> Vec<Vec<usize>> {
    let mut waves: Vec<Vec<usize>> = Vec::new();
    for (index, wave) in wave_by_node.iter().enumerate() {
        let wave = usize::try_from(*wave).unwrap_or(usize::MAX);
        if waves.len() <= wave {
            waves.resize_with(wave + 1, Vec::new);
        }
        if let Some(wave) = waves.get_mut(wave) {
            wave.push(index);
        }
    }
    waves
}

#[cfg(test)]
mod tests;
