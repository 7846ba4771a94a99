//! Chooses the key from which a call gets its secure random numbers.
//!
//! The runtimes of Go and Python draw random bytes even if the handler uses none. Only a comparison of two calls therefore shows whether a
//! handler depends on its key.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use configurator_core::configurator::{Configurator, SecureRandom};
use configurator_core::fault::Fault;
use configurator_core::machine::action::Role;
use configurator_core::run::{Call, Run};
use configurator_core::time::Timestamp;
use configurator_guest::module::Module;
use configurator_resource::SecureRandomStatus;
use configurator_tasks::clock::SharedClock;
use parking_lot::Mutex;
use serde_json::json;

use crate::records::seal::{HostKey, StateKey, random};

/// The time for which a call waits for the state key, before the host checks whether the call needs it.
const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// The time after a failed read in which only the calls that need the state key read it again.
const READ_BACKOFF: Duration = Duration::from_secs(30);

/// The source of the keys of all calls.
pub(crate) struct RandomKeys {
    state_key: Arc<HostKey>,
    clock: SharedClock,
    is_enabled: bool,
    next_read: Mutex<Option<Timestamp>>,
}

impl RandomKeys {
    pub(crate) fn new(state_key: Arc<HostKey>, clock: SharedClock, is_enabled: bool) -> Self {
        Self {
            state_key,
            clock,
            is_enabled,
            next_read: Mutex::new(None),
        }
    }

    /// Returns whether the host is meant to repeat exactly, so that no call gets a key.
    pub(crate) const fn are_predictable(&self) -> bool {
        !self.is_enabled
    }

    /// Returns whether the calls of this module get a key.
    pub(crate) fn apply_to(&self, module: &Module) -> bool {
        self.is_enabled && module.imports_secure_random()
    }

    /// Returns the stable key of the call with this [`identity`]. `result_with` makes the call with a given key, without any effect.
    ///
    /// While the state key is unavailable, a call that has the same result with two random keys gets one of them.
    ///
    /// # Errors
    /// Fails if the state key is unavailable and the result depends on the key.
    pub(crate) async fn key_for<T: PartialEq, F: Future<Output = T>>(
        &self,
        identity: &str,
        result_with: impl Fn([u8; 32]) -> F,
    ) -> Result<[u8; 32], Fault> {
        if let Some(state_key) = self.available_state_key().await {
            return Ok(state_key.derive(identity.as_bytes()));
        }
        let (first, second) = (random::<32>()?, random::<32>()?);
        let first_result = result_with(first).await;
        let second_result = result_with(second).await;
        if first_result == second_result {
            return Ok(first);
        }
        Ok(self.state_key.get().await?.derive(identity.as_bytes()))
    }

    /// Returns the state key, unless the secret store is slow or has failed recently.
    async fn available_state_key(&self) -> Option<&StateKey> {
        let cached = self.state_key.cached();
        let next_read = *self.next_read.lock();
        if cached.is_some() || next_read.is_some_and(|at| self.clock.now() < at) {
            return cached;
        }
        let reason = tokio::select! {
            biased;
            read = self.state_key.get() => match read {
                Ok(state_key) => return Some(state_key),
                Err(fault) => fault.message,
            },
            () = self.clock.sleep(READ_TIMEOUT) => format!("no response within {READ_TIMEOUT:?}"),
        };
        let next_read = self.clock.now().after(READ_BACKOFF);
        if self.next_read.lock().replace(next_read).is_none() {
            tracing::warn!(
                target: "configurator_host::random_keys",
                "cannot read the state key, which handlers need for random numbers: {reason}"
            );
        }
        None
    }
}

/// The source of the fresh keys of one worker. The serials of its runs start again in the next worker, which therefore has another secret.
#[derive(Default)]
pub(crate) struct FreshKeys {
    secret: OnceLock<StateKey>,
}

impl FreshKeys {
    /// Returns a key that a run shares only with its retries.
    pub(crate) fn key_for(&self, run: &Run) -> Result<RunKey, Fault> {
        let secret = match self.secret.get() {
            Some(secret) => secret,
            None => {
                let bytes = random()?;
                self.secret.get_or_init(|| StateKey::new(bytes))
            }
        };
        let serials = Vec::from_iter(run.origins().map(|origin| origin.serial));
        Ok(RunKey(
            secret.derive(format!("{}{serials:?}", run.id()).as_bytes()),
        ))
    }
}

/// The secret from which all fresh numbers of a run derive.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct RunKey(pub(crate) [u8; 32]);

impl RunKey {
    /// Returns the key of the call with this [`identity`].
    pub(crate) fn for_call(self, identity: &str) -> [u8; 32] {
        StateKey::new(self.0).derive(identity.as_bytes())
    }
}

/// Returns whether a module gets fresh numbers under a Configurator.
pub(crate) fn is_fresh(configurator: &Configurator, module: &Module) -> bool {
    configurator.secure_random.unwrap_or(module.secure_random()) == SecureRandom::Fresh
}

/// Returns whether a module's numbers differ from those of earlier runs. The entry of a machine's step outlives its host, so it has a
/// stable key, and only what it finds changes its numbers.
pub(crate) fn has_run_key(run: &Run, module: &Module) -> bool {
    is_fresh(run.configurator(), module) && run.role() != Some(Role::Node)
}

/// Returns the status for the modules that can draw secure numbers, or for the main module if none can.
pub(crate) fn status(
    configurator: &Configurator,
    main: &Arc<Module>,
    canary: Option<Arc<Module>>,
) -> SecureRandomStatus {
    let steps = configurator
        .modules
        .values()
        .filter_map(|module| module.get::<Module>());
    let mut drawing = steps
        .chain(canary)
        .chain([main.clone()])
        .filter(|module| module.imports_secure_random())
        .map(|module| is_fresh(configurator, &module));
    let first = drawing
        .next()
        .unwrap_or_else(|| is_fresh(configurator, main));
    match (drawing.all(|other| other == first), first) {
        (true, true) => SecureRandomStatus::Fresh,
        (true, false) => SecureRandomStatus::Stable,
        (false, _) => SecureRandomStatus::Mixed,
    }
}

/// Returns a text that identifies a call. It stays the same on a retry and after a restart.
pub(crate) fn identity(configurator: &str, run: &Run, call: &Call) -> String {
    let context = &call.input.context;
    // A pipeline adds its rounds of reads to `context.entry`, so two entries of a machine can share that number.
    let entry = [run.entry(), context.entry];
    json!(["random", configurator, run.id(), context.node, entry]).to_string()
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use configurator_core::document::Document;
    use configurator_sinks::secretstore::{
        EmbeddedSecretStore, STATE_KEY, SealingKey, SecretStore,
    };
    use configurator_tasks::clock::SystemClock;

    use super::*;

    fn new_store() -> Arc<dyn SecretStore> {
        Arc::new(EmbeddedSecretStore::memory(&SealingKey::random().unwrap()))
    }

    fn start(store: &Arc<dyn SecretStore>) -> RandomKeys {
        let state_key = Arc::new(HostKey::new(store.clone(), None));
        RandomKeys::new(state_key, Arc::new(SystemClock), true)
    }

    #[tokio::test]
    async fn a_key_survives_a_restart_and_depends_on_the_call_and_the_state_key() {
        let store = new_store();
        let key = start(&store).key_for("a", ready).await.unwrap();
        assert_eq!(start(&store).key_for("a", ready).await.unwrap(), key);
        assert_ne!(start(&store).key_for("b", ready).await.unwrap(), key);
        assert_ne!(start(&new_store()).key_for("a", ready).await.unwrap(), key);
    }

    #[tokio::test]
    async fn an_unreadable_state_key_is_kept_and_stops_only_calls_that_use_random_numbers() {
        let store = new_store();
        let (malformed, _) = store.create(STATE_KEY, Document::null()).await.unwrap();
        let keys = start(&store);
        let first = keys.key_for("a", |_| ready(0)).await.unwrap();
        assert_ne!(keys.key_for("a", |_| ready(0)).await.unwrap(), first);
        let fault = keys.key_for("a", ready).await.unwrap_err();
        assert!(fault.message.contains("restore"), "{fault}");
        assert_eq!(store.get(STATE_KEY).await.unwrap(), Some(malformed));

        store.delete(STATE_KEY).await.unwrap();
        keys.key_for("a", ready).await.unwrap();
    }
}
