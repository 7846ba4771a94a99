//! The state that all requests and the garbage collector share.

use std::sync::Arc;

use configurator_background::work::Background;
use configurator_store::{Store, StoreError};
use jiff::Timestamp;
use parking_lot::RwLock;
use tokio::sync::{Notify, Semaphore, watch};

use crate::event::EventLimit;
use crate::history::History;
use crate::options::ApiServerOptions;
use crate::registry::Registry;
use crate::webhooks::SharedWebhooks;

/// The state of one server.
pub(crate) struct Inner {
    pub(crate) store: Store,
    pub(crate) options: ApiServerOptions,
    registry: RwLock<Arc<Registry>>,
    pub(crate) history: History,
    pub(crate) webhooks: SharedWebhooks,
    pub(crate) watches: Arc<Semaphore>,
    pub(crate) events: EventLimit,
    /// The signal that wakes the garbage collector.
    pub(crate) collector: Arc<Notify>,
    /// The signal that ends the watches when the server stops.
    pub(crate) stopping: watch::Sender<bool>,
    /// The executor that encodes large lists.
    pub(crate) background: Background,
}

impl Drop for Inner {
    fn drop(&mut self) {
        // The collector holds only a weak reference. Wake it, so that it sees that the server was dropped and exits.
        self.collector.notify_one();
    }
}

impl Inner {
    pub(crate) fn new(
        store: Store,
        registry: Arc<Registry>,
        options: ApiServerOptions,
    ) -> Result<Self, StoreError> {
        let events = EventLimit::read(&store, options.events)?;
        Ok(Self {
            history: History::new(
                store.revision()?,
                options.history_events,
                options.history_bytes,
            ),
            watches: Arc::new(Semaphore::new(options.watches)),
            registry: RwLock::new(registry),
            events,
            webhooks: SharedWebhooks::default(),
            collector: Arc::new(Notify::new()),
            stopping: watch::Sender::new(false),
            // An in-memory store runs everything on the caller's thread.
            background: match store.is_in_memory() {
                true => Background::inline(),
                false => options.background.clone(),
            },
            store,
            options,
        })
    }

    pub(crate) fn registry(&self) -> Arc<Registry> {
        Arc::clone(&self.registry.read())
    }

    pub(crate) fn change_registry(&self, change: impl FnOnce(&Registry) -> Registry) {
        let mut registry = self.registry.write();
        *registry = Arc::new(change(&registry));
    }

    pub(crate) fn now(&self) -> Timestamp {
        (self.options.clock)()
    }
}
