//! A store's knowledge of its Secrets between requests.
//!
//! This knowledge can be stale, so it answers no read. It supplies the version for a conditional write, and tells a periodic check that
//! nothing has changed.

use std::sync::Arc;
use std::time::Duration;

use kube::Client;
use kube::api::ObjectMeta;
use kube::runtime::watcher::Event;
use tokio::sync::{Mutex, OwnedMutexGuard, watch};
use tokio::time::{Instant, timeout};

use super::listing::{Listed, Listing, WatchedVersion};
use super::recent::RecentBlobs;
use super::{Blob, CLASS, Class, Head};

/// The time for which an accepted watch request counts as open. The host renews it sooner.
const MAX_AGE: Duration = Duration::from_secs(300);
/// The longest wait for the event of a write. It usually arrives with the response.
const MAX_WAIT: Duration = Duration::from_millis(50);

/// The watch of a store in the cluster. A host runs it. Without it, the store reads each Secret before it writes.
pub struct StoreWatch {
    client: Client,
    namespace: String,
    class: Class,
    state: watch::Sender<State>,
    feed: Arc<Mutex<()>>,
}

#[derive(Default)]
struct State {
    listing: Listing,
    is_listed: bool,
    /// The time at which the server accepted the current watch request.
    opened_at: Option<Instant>,
    /// True if an event is overdue, and the watch has been silent since.
    is_stalled: bool,
    recent: RecentBlobs,
}

impl State {
    fn is_open(&self) -> bool {
        self.is_listed && self.opened_at.is_some_and(|time| time.elapsed() < MAX_AGE)
    }

    fn listed(&self, name: &str) -> Option<Listed> {
        self.listing
            .get(name)
            .filter(|_| self.is_open() && !self.is_stalled)
    }
}

impl StoreWatch {
    /// Returns the client, the namespace and the label selector for the watch request.
    pub fn subject(&self) -> (&Client, &str, String) {
        let classes = match self.class {
            Class::Record => "record",
            Class::Secret | Class::Marker => "secret,marker",
        };
        (
            &self.client,
            &self.namespace,
            format!("{CLASS} in ({classes})"),
        )
    }

    /// Waits until no other host of this process runs the watch, because the events of two watches have no common order.
    pub async fn feed(&self) -> WatchFeed {
        WatchFeed {
            _exclusive: self.feed.clone().lock_owned().await,
            state: self.state.clone(),
        }
    }

    /// Returns the version of a secret or record. Returns `None` if the watch is down, or disagrees with the store's last request.
    pub fn version(&self, id: &str) -> Option<WatchedVersion> {
        let (name, state) = (self.class.name_of(id), self.state.borrow());
        let version = state.listed(&name)?.version;
        let recent = state.recent.get(&name);
        recent
            .is_none_or(|blob| WatchedVersion::of(&blob.head) == version)
            .then_some(version)
    }
}

impl StoreWatch {
    pub(super) fn new(client: Client, namespace: &str, class: Class) -> Self {
        Self {
            client,
            namespace: namespace.to_owned(),
            class,
            state: watch::Sender::default(),
            feed: Arc::default(),
        }
    }

    /// Returns the likely result of a read. Only a successful conditional write proves it right.
    pub(crate) fn guess(&self, id: &str) -> Option<Option<Blob>> {
        let (name, state) = (self.class.name_of(id), self.state.borrow());
        match state.recent.get(&name) {
            Some(blob) => state.is_open().then(|| Some(blob.clone())),
            None => (state.listed(&name)?.version == WatchedVersion::ABSENT).then_some(None),
        }
    }

    /// Returns the version of a blob that the store has just read or written, if that blob `matches`.
    pub(crate) fn recent_version(
        &self,
        id: &str,
        matches: impl FnOnce(&Blob) -> bool,
    ) -> Option<WatchedVersion> {
        let state = self.state.borrow();
        let blob = state.recent.get(&self.class.name_of(id))?;
        matches(blob).then(|| WatchedVersion::of(&blob.head))
    }

    /// Returns the number that a marker had at some time after the write of `head`. A watch that shows a write has delivered all earlier
    /// ones. Returns `None` unless it does so promptly.
    pub(crate) async fn marker_after(&self, id: &str, head: &Head) -> Option<u64> {
        let version = WatchedVersion::of(head);
        let mut changes = self.state.subscribe();
        let number = async {
            let is_settled = |state: &State| {
                state
                    .listed(head.name())
                    .is_none_or(|listed| listed.version == version)
            };
            let state = changes.wait_for(is_settled).await.ok()?;
            state.listed(head.name())?;
            state.listed(&Class::Marker.name_of(id))?.number
        };
        timeout(MAX_WAIT, number).await.unwrap_or_else(|_| {
            self.state.send_modify(|state| state.is_stalled = true);
            None
        })
    }

    /// Records the result of a request. `None` stands for a blob that is absent or unknown.
    pub(super) fn remember(&self, name: &str, blob: Option<&Blob>) {
        self.state.send_if_modified(|state| {
            match blob {
                Some(blob) => state.recent.insert(blob),
                None => state.recent.remove(name),
            }
            false
        });
    }
}

/// The input of a [`StoreWatch`]. Dropping it closes the watch.
pub struct WatchFeed {
    state: watch::Sender<State>,
    _exclusive: OwnedMutexGuard<()>,
}

impl WatchFeed {
    /// Records that the server has accepted a watch request.
    pub fn open(&self) {
        self.state.send_modify(|state| {
            state.opened_at = Some(Instant::now());
            state.is_stalled = false;
        });
    }

    /// Records that the watch has failed.
    pub fn close(&self) {
        self.state.send_modify(|state| state.opened_at = None);
    }

    /// Applies an event.
    pub fn apply(&self, event: Event<ObjectMeta>) {
        self.state.send_modify(|state| {
            state.is_stalled = false;
            match event {
                Event::Init => (state.listing, state.is_listed) = (Listing::default(), false),
                Event::InitDone => state.is_listed = true,
                Event::InitApply(secret) | Event::Apply(secret) => {
                    state.listing.insert(&Head::new(secret))
                }
                Event::Delete(secret) => {
                    let name = secret.name.unwrap_or_default();
                    state.listing.remove(&name);
                    state.recent.remove(&name);
                }
            }
        });
    }
}

impl Drop for WatchFeed {
    fn drop(&mut self) {
        self.close();
    }
}
