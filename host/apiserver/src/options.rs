use std::sync::Arc;
use std::time::Duration;

use configurator_background::work::Background;
use jiff::Timestamp;

/// The server's source of time.
pub type Clock = Arc<dyn Fn() -> Timestamp + Send + Sync>;

/// The server's source of randomness: a function that fills the buffer.
pub(crate) type Random = Arc<dyn Fn(&mut [u8]) -> Result<(), getrandom::Error> + Send + Sync>;

/// The clock, source of randomness and limits of a server.
#[derive(Clone)]
pub struct ApiServerOptions {
    pub(crate) clock: Clock,
    pub(crate) random: Random,
    /// The maximum size of a request body in bytes. Default: 3 MiB.
    pub body_bytes: usize,
    /// The maximum nesting depth of a document. Default: 100.
    pub document_depth: usize,
    /// The maximum size of a request's path and query in bytes. Default: 16 KiB.
    pub uri_bytes: usize,
    /// The maximum number of open watches. The server rejects further watches with 429. Default: 1,000.
    pub watches: usize,
    /// The number of changes per resource that the server keeps for resuming watches. A watcher that falls further behind must list again.
    /// Default: 16,384.
    pub history_events: usize,
    /// The maximum total size in bytes of the changes that the server keeps for resuming watches, per resource. Default: 8 MiB.
    pub history_bytes: usize,
    /// The interval between bookmarks for watchers that request them. Default: 1 minute.
    pub bookmark_interval: Duration,
    /// The timeout of a watch that does not specify one. Default: 30 minutes.
    pub watch_timeout: Duration,
    /// The lifetime of a paginated list, measured from its first page. After that, the server responds with 410 and a token that continues
    /// from the newest state. Default: 5 minutes, the interval at which a kube-apiserver compacts etcd.
    pub continue_age: Duration,
    /// Creates the ServiceAccount `default` and the ConfigMap `kube-root-ca.crt` in each namespace, as the controllers of a cluster do.
    /// Both appear shortly after the namespace. The server restores them if a client deletes or changes them. Default: false.
    pub namespace_defaults: bool,
    /// The maximum number of stored Event objects. The server deletes the oldest first. Default: 10,000.
    pub events: usize,
    /// The background workers that encode large lists, unless the store is in memory. Default: [`Background::default`], which all hosts in
    /// this process share.
    pub background: Background,
}

impl ApiServerOptions {
    /// Returns the default options, with time from `clock` and randomness from the operating system.
    pub fn new(clock: impl Fn() -> Timestamp + Send + Sync + 'static) -> Self {
        Self {
            clock: Arc::new(clock),
            random: Arc::new(getrandom::fill),
            body_bytes: 3 << 20,
            document_depth: 100,
            uri_bytes: 16 << 10,
            watches: 1_000,
            history_events: 16_384,
            history_bytes: 8 << 20,
            bookmark_interval: Duration::from_secs(60),
            watch_timeout: Duration::from_secs(30 * 60),
            continue_age: Duration::from_secs(5 * 60),
            namespace_defaults: false,
            events: 10_000,
            background: Background::default(),
        }
    }

    /// Generates uids, names, Service addresses and ports, and the bearer token from `random`, which fills the buffer. Use this for
    /// reproducible runs.
    pub fn with_random(mut self, random: impl Fn(&mut [u8]) + Send + Sync + 'static) -> Self {
        self.random = Arc::new(move |buffer: &mut [u8]| {
            random(buffer);
            Ok(())
        });
        self
    }

    /// Fills the buffer with random bytes, and only logs a failure. Never use this for credentials.
    pub(crate) fn fill_non_secret(&self, buffer: &mut [u8]) {
        if let Err(error) = (self.random)(buffer) {
            tracing::warn!("the source of randomness failed: {error}");
        }
    }
}

impl std::fmt::Debug for ApiServerOptions {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ApiServerOptions")
            .field("watches", &self.watches)
            .field("events", &self.events)
            .finish_non_exhaustive()
    }
}
