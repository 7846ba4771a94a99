//! A cache of the machine code of individual functions, for modules that share most of their functions.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use wasmtime::CacheStore;

/// The maximum size of the cache, in bytes. The JavaScript and Python runtimes need 5 and 35 MB.
const MAX_BYTES: usize = 256 << 20;

/// An in-memory cache of compiled functions, intended for developing modules. When you rebuild a module, the host compiles only its
/// changed functions. Languages with a runtime benefit most, because the runtime never changes. Clones share the cache.
#[derive(Debug, Clone, Default)]
pub struct CompiledFunctions {
    store: Arc<Store>,
}

/// The store that the compiler reads and writes.
#[derive(Default)]
struct Store(RwLock<Functions>);

#[derive(Default)]
struct Functions {
    /// The machine code, keyed by a hash of all compilation inputs, so that different functions never share a key.
    compiled: HashMap<Vec<u8>, Vec<u8>>,
    bytes: usize,
}

impl CompiledFunctions {
    /// Creates an empty cache.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns the number of cached functions.
    #[must_use]
    pub fn len(&self) -> usize {
        self.store.read().compiled.len()
    }

    /// Returns whether the cache is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub(crate) fn store(&self) -> Arc<dyn CacheStore> {
        Arc::clone(&self.store) as Arc<dyn CacheStore>
    }
}

impl Store {
    fn read(&self) -> RwLockReadGuard<'_, Functions> {
        self.0.read().unwrap_or_else(PoisonError::into_inner)
    }
}

impl CacheStore for Store {
    fn get(&self, key: &[u8]) -> Option<Cow<'_, [u8]>> {
        self.read().compiled.get(key).cloned().map(Cow::Owned)
    }

    fn insert(&self, key: &[u8], function: Vec<u8>) -> bool {
        let mut functions = self.0.write().unwrap_or_else(PoisonError::into_inner);
        let size = key.len().saturating_add(function.len());
        if functions.bytes.saturating_add(size) > MAX_BYTES {
            // Clear everything. The next module adds the functions in use again, and tracking their use would cost more than it saves.
            *functions = Functions::default();
        }
        functions.bytes = functions.bytes.saturating_add(size);
        functions.compiled.insert(key.to_vec(), function);
        true
    }
}

impl fmt::Debug for Store {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} functions", self.read().compiled.len())
    }
}
