//! Finds the positions of distinct values in a list.

use std::hash::{BuildHasher as _, Hash, RandomState};

use hashbrown::HashTable;
use hashbrown::hash_table::Entry;

/// The position of each value of a list.
///
/// Hashing reads memory all over the heap, which would push the table of a large list out of the CPU's cache. So each operation first
/// hashes all its values, and then uses the table.
pub(super) struct Positions<'a, T: ?Sized> {
    hasher: RandomState,
    values: Vec<(u64, &'a T)>,
    table: HashTable<u32>,
}

impl<'a, T: Hash + Eq + ?Sized> Positions<'a, T> {
    /// Indexes a list.
    ///
    /// # Errors
    /// Fails with both positions of the first duplicate value.
    pub(super) fn of(values: impl Iterator<Item = &'a T>) -> Result<Self, (usize, usize)> {
        let hasher = RandomState::new();
        let values = Vec::from_iter(values.map(|value| (hasher.hash_one(value), value)));
        let value_at = |position: &u32| values.get(*position as usize);
        let mut table = HashTable::with_capacity(values.len());
        for (position, hashed) in (0..).zip(&values) {
            let hash_at = |other: &u32| value_at(other).map_or(0, |(hash, _)| *hash);
            match table.entry(hashed.0, |other| value_at(other) == Some(hashed), hash_at) {
                Entry::Occupied(first) => return Err((*first.get() as usize, position as usize)),
                Entry::Vacant(vacant) => drop(vacant.insert(position)),
            }
        }
        Ok(Self {
            hasher,
            values,
            table,
        })
    }

    /// Returns the position of each queried value, or the value itself if it is missing from the list.
    pub(super) fn find_all<'w>(
        &self,
        queries: impl Iterator<Item = &'w T>,
    ) -> Vec<Result<usize, &'w T>>
    where
        T: 'w,
    {
        let queries = Vec::from_iter(queries.map(|value| (self.hasher.hash_one(value), value)));
        let find = |hashed: (u64, &'w T)| {
            let matches = |position: &u32| self.values.get(*position as usize) == Some(&hashed);
            let position = self.table.find(hashed.0, matches).ok_or(hashed.1)?;
            Ok(*position as usize)
        };
        queries.into_iter().map(find).collect()
    }
}
