//! A small map that evicts its oldest entries.

use std::collections::VecDeque;

use parking_lot::Mutex;

/// The maximum number of entries.
const CAPACITY: usize = 512;

/// The most recently stored values, by key.
pub(super) struct Recent<K, V>(Mutex<VecDeque<(K, V)>>);

impl<K: PartialEq, V: Clone> Recent<K, V> {
    pub fn new() -> Self {
        Self(Mutex::default())
    }

    pub fn get(&self, key: &K) -> Option<V> {
        let entries = self.0.lock();
        let found = entries.iter().find(|(stored, _)| stored == key);
        found.map(|(_, value)| value.clone())
    }

    pub fn put(&self, key: K, value: V) {
        let mut entries = self.0.lock();
        entries.retain(|(stored, _)| *stored != key);
        entries.push_front((key, value));
        entries.truncate(CAPACITY);
    }
}
