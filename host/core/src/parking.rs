//! Tracks which servers are unavailable. Runs that need such a server wait until it recovers.
//!
//! A single refused request does not show that a server is unavailable, so it delays only its own object. A server counts as unavailable in
//! two cases. Either its probe (the host's health check) fails, or it refuses several objects from several namespaces with the same status
//! while no request succeeds. In the second case the server may still serve other objects, so only the runs that it refused wait.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::time::Duration;

use crate::backoff::jittered;
use crate::capability::host_of;
use crate::request::{KubernetesRequest, Operation, SinkName};
use crate::time::Timestamp;

/// The probe period. It is the time between probes of an unavailable server, and the window in which the host compares refusals.
pub const PROBE_INTERVAL: Duration = Duration::from_secs(3);
/// The number of objects that a server must refuse with the same status within one probe period to count as unavailable.
pub(crate) const REFUSED_OBJECTS: usize = 3;
/// The minimum number of namespaces that the refused objects must span.
pub(crate) const REFUSED_NAMESPACES: usize = 2;
/// The maximum number of refusals that the host compares for one server.
const MAX_REFUSALS: usize = 64;
/// The maximum number of tracked servers. For any further server, each object waits independently.
const MAX_SERVERS: usize = 1024;

/// A server that a run may wait for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Server {
    /// The sink (the part of the host that executes requests) that connects to the server.
    pub sink: SinkName,
    /// The name of the server within its sink. Empty for the sink's main server. For HTTP, this is the host of the URL, with the port if
    /// present. For Kubernetes, it is the API group if an aggregated API server may serve that group. For extensions, it is the name of the
    /// extension.
    pub host: String,
}

impl Server {
    /// Returns the main server of a sink.
    #[must_use]
    pub const fn main(sink: SinkName) -> Self {
        Self {
            sink,
            host: String::new(),
        }
    }

    /// Returns the server that executes an operation.
    #[must_use]
    pub fn of(operation: &Operation) -> Self {
        let host = match operation {
            Operation::Http(request) => host_of(&request.url).unwrap_or_default(),
            // An aggregated API can serve only groups with a dot in their names.
            Operation::Kubernetes(request) if request.group.contains('.') => request.group.clone(),
            Operation::Extension(request) => request.extension.clone(),
            Operation::Kubernetes(_)
            | Operation::Config(_)
            | Operation::Secret(_)
            | Operation::Exec(_) => String::new(),
        };
        Self {
            sink: operation.sink(),
            host,
        }
    }

    /// Returns whether all objects of a Configurator depend on this server. While such a server is down, a queue that is known to need it
    /// starts no run.
    #[must_use]
    pub fn is_shared(&self) -> bool {
        self.host.is_empty() && self.has_probe()
    }

    /// Returns whether a probe can detect that the server has recovered.
    fn has_probe(&self) -> bool {
        !matches!(self.sink, SinkName::Http | SinkName::Extension)
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.host.as_str() {
            "" => write!(f, "{}", self.sink),
            host => write!(f, "{} {host}", self.sink),
        }
    }
}

/// The reason why a server counts as unavailable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum UnavailableReason {
    /// The server refuses several objects with the same status, but may serve others.
    Refusing,
    /// The probe fails, so the server serves no object.
    Down,
}

/// A request that a server refused temporarily or did not respond to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refusal {
    /// The object whose run made the request.
    pub object: String,
    /// The namespace of the object.
    pub namespace: String,
    /// The response status, or `None` if the server did not respond.
    pub status: Option<u16>,
    /// The delay that the server requested before a retry.
    pub retry_after: Option<Duration>,
}

/// Returns whether a refusal of this request concerns only the named object. This holds for an eviction, which a disruption budget can
/// refuse.
#[must_use]
pub fn refusal_is_per_object(request: &KubernetesRequest) -> bool {
    request.subresource.as_deref() == Some("eviction")
}

#[derive(Debug, Default)]
struct Health {
    /// The refusals of the last probe period, newest last.
    refusals: VecDeque<(Timestamp, Refusal)>,
    last_success: Option<Timestamp>,
    last_probe: Option<Timestamp>,
    /// The time of the next probe.
    next_probe: Option<Timestamp>,
    is_probing: bool,
    unavailable: Option<UnavailableReason>,
}

impl Health {
    fn is_idle(&self, now: Timestamp) -> bool {
        let is_old = |at: &Timestamp| at.after(PROBE_INTERVAL) <= now;
        self.unavailable.is_none()
            && !self.is_probing
            && self.next_probe.is_none()
            && self.refusals.iter().all(|(at, _)| is_old(at))
            && self.last_probe.as_ref().is_none_or(is_old)
    }

    fn probe_at(&mut self, at: Timestamp) {
        if self.unavailable.is_none() && !self.is_probing {
            self.next_probe = Some(self.next_probe.map_or(at, |known| known.min(at)));
        }
    }
}

/// The health of all tracked servers.
#[derive(Debug)]
pub struct Parking {
    servers: BTreeMap<Server, Health>,
    seed: u64,
    max_retry_after: Duration,
}

impl Parking {
    /// Creates a tracker in which every server is available. `seed` determines the jitter of probes. `max_retry_after` caps the delay that
    /// a server may request.
    #[must_use]
    pub const fn new(seed: u64, max_retry_after: Duration) -> Self {
        Self {
            servers: BTreeMap::new(),
            seed,
            max_retry_after,
        }
    }

    /// Records a successful request, which shows that the server serves at least some objects. Returns whether the server became available.
    pub fn observe_success(&mut self, server: &Server, now: Timestamp) -> bool {
        // Track a server that is not shared only after it has refused a request.
        let health = match server.is_shared() {
            true => Some(self.servers.entry(server.clone()).or_default()),
            false => self.servers.get_mut(server),
        };
        let Some(health) = health else {
            return false;
        };
        health.last_success = Some(now);
        health.refusals.clear();
        let was_refusing = health
            .unavailable
            .take_if(|reason| *reason == UnavailableReason::Refusing);
        was_refusing.is_some()
    }

    /// Records a request that the server refused temporarily or did not respond to. Returns whether the server became unavailable as a
    /// result.
    ///
    /// Schedules an immediate probe of the sink's main server, at most once per probe period. Skips the probe if the server responded and
    /// requested a delay.
    pub fn observe_failure(&mut self, server: &Server, refusal: Refusal, now: Timestamp) -> bool {
        if server.has_probe() && refusal.status.is_none() {
            // Without a response, only the probe can show whether the server is unavailable.
            self.schedule_probe(server.sink, now);
            return false;
        }
        if server.has_probe() && refusal.retry_after.is_none() {
            self.schedule_probe(server.sink, now);
        }
        let wait = self.interval(now);
        let max_retry_after = self.max_retry_after;
        let Some(health) = self.health(server, now) else {
            return false;
        };
        if health.unavailable.is_some() {
            return false;
        }
        let is_recent = |at: Timestamp| at.after(PROBE_INTERVAL) > now;
        health.refusals.retain(|(at, known)| {
            is_recent(*at) && (&known.object, known.status) != (&refusal.object, refusal.status)
        });
        if health.refusals.len() >= MAX_REFUSALS {
            health.refusals.pop_front();
        }
        let status = refusal.status;
        health.refusals.push_back((now, refusal));
        let same_status = health.refusals.iter().map(|(_, refusal)| refusal);
        let same_status: Vec<&Refusal> = same_status
            .filter(|refused| refused.status == status)
            .collect();
        let namespaces: BTreeSet<&str> = same_status
            .iter()
            .map(|refused| refused.namespace.as_str())
            .collect();
        if same_status.len() < REFUSED_OBJECTS
            || namespaces.len() < REFUSED_NAMESPACES
            || health.last_success.is_some_and(is_recent)
        {
            return false;
        }
        let delays = same_status.iter().filter_map(|refused| refused.retry_after);
        let requested = delays.max().unwrap_or_default().min(max_retry_after);
        health.next_probe = Some(now.after(wait.max(requested)));
        // Ignore any probe in flight, because it started before these refusals were known.
        health.is_probing = false;
        health.unavailable = Some(UnavailableReason::Refusing);
        true
    }

    /// Marks the main server of a sink as possibly unavailable. Schedules a probe immediately, or one probe period after the last probe if
    /// that is later.
    pub fn schedule_probe(&mut self, sink: SinkName, now: Timestamp) {
        if let Some(health) = self.health(&Server::main(sink), now) {
            let next = health.last_probe.map(|last| last.after(PROBE_INTERVAL));
            health.probe_at(next.map_or(now, |next| next.max(now)));
        }
    }

    /// Returns the time at which [`due`](Self::due) next returns a server.
    #[must_use]
    pub fn next_deadline(&self) -> Option<Timestamp> {
        self.servers
            .values()
            .filter_map(|health| health.next_probe)
            .min()
    }

    /// Returns the servers to probe now. The caller must report each result to [`record_probe`](Self::record_probe).
    #[must_use]
    pub fn due(&mut self, now: Timestamp) -> Vec<Server> {
        let due = self
            .servers
            .iter_mut()
            .filter(|(_, health)| health.next_probe.is_some_and(|at| at <= now));
        let due = due.map(|(server, health)| {
            health.next_probe = None;
            health.is_probing = true;
            server.clone()
        });
        due.collect()
    }

    /// Records the result of a probe. An `Err` holds the delay that the server requested, if any. Returns whether the server became
    /// available or went down.
    pub fn record_probe(
        &mut self,
        server: &Server,
        result: Result<(), Option<Duration>>,
        now: Timestamp,
    ) -> bool {
        let wait = self.interval(now);
        let max_retry_after = self.max_retry_after;
        let Some(health) = self.servers.get_mut(server) else {
            return false;
        };
        if !std::mem::take(&mut health.is_probing) {
            return false;
        }
        health.last_probe = Some(now);
        match result {
            Ok(()) => {
                health.next_probe = None;
                let was_unavailable = health.unavailable.take().is_some();
                if was_unavailable {
                    health.refusals.clear();
                }
                was_unavailable
            }
            Err(retry_after) => {
                let wait = retry_after.map_or(wait, |requested| requested.min(max_retry_after));
                health.next_probe = Some(now.after(wait));
                health.unavailable.replace(UnavailableReason::Down) != Some(UnavailableReason::Down)
            }
        }
    }

    /// Returns the servers that are unavailable.
    #[must_use]
    pub fn unavailable(&self) -> BTreeMap<Server, UnavailableReason> {
        let servers = self.servers.iter();
        let servers =
            servers.filter_map(|(server, health)| Some((server.clone(), health.unavailable?)));
        servers.collect()
    }

    /// Returns the health record of a server, creating it if needed. Returns `None` if the tracker is full.
    fn health(&mut self, server: &Server, now: Timestamp) -> Option<&mut Health> {
        if !self.servers.contains_key(server) {
            if self.servers.len() >= MAX_SERVERS {
                self.servers
                    .retain(|server, health| server.is_shared() || !health.is_idle(now));
            }
            if self.servers.len() >= MAX_SERVERS {
                return None;
            }
        }
        Some(self.servers.entry(server.clone()).or_default())
    }

    fn interval(&self, now: Timestamp) -> Duration {
        jittered(
            PROBE_INTERVAL,
            self.seed ^ u64::try_from(now.as_millis()).unwrap_or_default(),
        )
    }
}

#[cfg(test)]
mod tests;
