//! Decides which watches a Configurator's cache has.
//!
//! The first read of an object or a list watches only that. Many watches of a resource give way to one watch of their namespace, and then to
//! one of the cluster. They stay if the printed roles or the server forbid the wider watch, or if it does not fit into memory. A wider
//! watch comes earlier if it is already running, or if it costs little and replaces the worker's watch.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_resource::DegradedStatus;

use super::Cache;
use super::query::{Part, Query};
use super::view::{Answer, View};
use crate::declaration::permissions::cache::GrantedWatches;
use crate::watching::informers::{Informer, Listener, Mark, SyncState};

/// The number of watches of a resource in one namespace beyond which the cache watches that namespace. The same number applies to one
/// name in several namespaces.
const PER_NAMESPACE: usize = 8;
/// The number of watches of a resource beyond which the cache watches all namespaces.
const PER_CLUSTER: usize = 32;
/// The maximum number of watches of one resource.
const MAX_PER_RESOURCE: usize = 128;
/// The maximum number of watches of one Configurator.
const MAX_WATCHES: usize = 256;
/// The number of failing watches of a resource at which the cache opens no further one.
const MAX_FAILING: usize = 8;
/// The time for which reads wait for a new watch.
const START_TIMEOUT: Duration = Duration::from_secs(10);
/// The time after which a watch without reads and dependencies ends.
pub(super) const IDLE_TIMEOUT: Duration = Duration::from_secs(300);

#[derive(Default)]
pub(super) struct Watches {
    all: Vec<Watch>,
    granted: GrantedWatches,
    /// The last time at which a read got no watch because of a limit.
    refused_at: Option<Timestamp>,
    /// The scopes of new watches whose informers were already synced, and so do not announce it.
    joined: Vec<Arc<Query>>,
}

struct Watch {
    view: View,
    _listener: Listener,
    opened_at: Timestamp,
    /// `None` for a wider watch that no read has relied on.
    used_at: Option<Timestamp>,
    /// The last time at which a read relied on this watch, and no narrower one could replace it.
    needed_at: Option<Timestamp>,
}

/// The state of the best watch for a query.
pub(super) enum Coverage {
    Synced,
    /// The watch is listing. Wait for at most this time, and ask again.
    Starting(Arc<Informer>, Duration),
    /// Call [`Cache::weigh_cluster_watch`], and ask again.
    Undecided,
    Unavailable,
}

impl Watch {
    fn is_synced(&self) -> bool {
        self.view.informer.read(|_| ()).is_ok()
    }

    fn state(&self) -> SyncState {
        self.view.informer.state()
    }
}

impl Watches {
    pub(super) fn new(granted: GrantedWatches) -> Self {
        Self {
            granted,
            ..Self::default()
        }
    }

    /// Finds a watch for a query, or starts one. Returns [`Coverage::Undecided`] only if the caller `can_wait`.
    pub(super) fn cover(
        &mut self,
        query: &Query,
        now: Timestamp,
        cache: &Arc<Cache>,
        can_wait: bool,
    ) -> Coverage {
        let covering = self
            .all
            .iter()
            .enumerate()
            .filter(|(_, watch)| watch.view.scope.covers(query));
        let best = covering
            .map(|(index, watch)| (index, watch.state()))
            .max_by_key(|(_, state)| match state {
                SyncState::Synced => 3,
                SyncState::Starting => 2,
                SyncState::Broken(_) | SyncState::NotServed | SyncState::Unsupported => 1,
                SyncState::Forbidden(_) | SyncState::OverBudget => 0,
            });
        if matches!(
            best,
            None | Some((_, SyncState::Forbidden(_) | SyncState::OverBudget))
        ) && let Some(mut scope) = self.next_scope(query, |scope| cache.can_join(scope))
        {
            if cache.could_serve_worker(&scope) && !cache.can_join(&scope) {
                let cluster = scope.widened("");
                match cache.is_cluster_watch_cheap.get() {
                    None if can_wait => return Coverage::Undecided,
                    Some(true) if self.covering(&cluster).next().is_none() => scope = cluster,
                    _ => {}
                }
            }
            let scope = Arc::new(scope);
            let replaced = self
                .all
                .iter()
                .filter(|watch| scope.covers(&watch.view.scope));
            let seen = replaced
                .map(|watch| watch.view.informer.shown())
                .fold(Mark::default(), Mark::and);
            let (informer, listener) = cache.open(&scope, seen);
            if informer.state() == SyncState::Synced {
                self.joined.push(scope.clone());
            }
            let view = View::new(scope, informer.clone());
            self.all.push(Watch {
                view,
                _listener: listener,
                opened_at: now,
                used_at: None,
                needed_at: None,
            });
            return Coverage::Starting(informer, START_TIMEOUT);
        }
        let Some((watch, state)) =
            best.and_then(|(index, state)| Some((self.all.get_mut(index)?, state)))
        else {
            self.refused_at = Some(now);
            return Coverage::Unavailable;
        };
        let remaining = START_TIMEOUT.saturating_sub(now.since(watch.opened_at));
        if state == SyncState::Starting && !remaining.is_zero() {
            return Coverage::Starting(watch.view.informer.clone(), remaining);
        }
        watch.used_at = Some(now);
        if query.covers(&watch.view.scope)
            || matches!(state, SyncState::Forbidden(_) | SyncState::OverBudget)
        {
            watch.needed_at = Some(now);
        }
        match state {
            SyncState::Synced => Coverage::Synced,
            _ => Coverage::Unavailable,
        }
    }

    /// Returns the widest scope for a query that is worth a watch and has none.
    fn next_scope(&self, query: &Query, can_join: impl Fn(&Query) -> bool) -> Option<Query> {
        let siblings = || {
            self.all
                .iter()
                .filter(|watch| watch.view.scope.resource == query.resource)
        };
        let failing = siblings()
            .filter(|watch| !matches!(watch.state(), SyncState::Synced | SyncState::Starting));
        if self.all.len() >= MAX_WATCHES
            || siblings().count() >= MAX_PER_RESOURCE
            || failing.count() >= MAX_FAILING
        {
            return None;
        }
        let namespace = query.key.namespace.as_str();
        let spans_namespaces = siblings().any(|watch| watch.view.scope.key.namespace != namespace);
        let mut same_name = Query {
            part: Part::Whole,
            ..query.clone()
        };
        same_name.key.namespace.clear();
        // Without a watch of the cluster, the watches of namespaces keep the number below its limit.
        let per_namespace = if siblings().count() < PER_CLUSTER {
            PER_NAMESPACE
        } else {
            1
        };
        let candidates = [
            (
                query.widened(""),
                if spans_namespaces {
                    PER_CLUSTER
                } else {
                    usize::MAX
                },
            ),
            (query.widened(namespace), per_namespace),
            (
                same_name,
                if spans_namespaces && !query.is_list() {
                    PER_NAMESPACE
                } else {
                    usize::MAX
                },
            ),
            (
                Query {
                    part: Part::Whole,
                    ..query.clone()
                },
                0,
            ),
        ];
        let is_due = |(scope, threshold): &(Query, usize)| {
            scope.covers(query)
                && (query.covers(scope) || self.granted.contains(&scope.resource, &scope.key))
                && siblings().all(|watch| *watch.view.scope != *scope)
                && (siblings()
                    .filter(|watch| scope.covers(&watch.view.scope))
                    .count()
                    >= *threshold
                    || can_join(scope))
        };
        candidates.into_iter().find(is_due).map(|(scope, _)| scope)
    }

    /// Returns the result of a query, or `None` if only the server has it.
    pub(super) fn answer(&self, query: &Query) -> Option<Answer> {
        // A store takes the `kind` of listed objects from the request.
        if matches!(query.part, Part::Subresource(..)) || query.resource.kind.is_empty() {
            return None;
        }
        self.covering(query)
            .find_map(|watch| watch.view.answer(query))
    }

    /// Returns whether a watch currently reports the changes of a query's result.
    pub(super) fn reports(&self, query: &Query) -> bool {
        self.covering(query).any(|watch| match watch.state() {
            SyncState::Synced => true,
            // Without a store, an event does not show which labels an object has lost.
            SyncState::OverBudget => query.labels().is_empty(),
            _ => false,
        })
    }

    /// Returns whether a watch has found that the server does not serve the resource of a query.
    pub(super) fn is_unserved(&self, query: &Query) -> bool {
        self.covering(query)
            .any(|watch| watch.state() == SyncState::NotServed)
    }

    /// Retries the watches that wait for the resource of a query, because the server has answered the query.
    pub(super) fn on_served(&self, query: &Query) {
        for watch in self.covering(query) {
            watch.view.informer.on_served();
        }
    }

    fn covering<'a>(&'a self, query: &'a Query) -> impl Iterator<Item = &'a Watch> {
        self.all
            .iter()
            .filter(move |watch| watch.view.scope.covers(query))
    }

    pub(super) fn views(&mut self) -> impl Iterator<Item = &mut View> {
        self.all.iter_mut().map(|watch| &mut watch.view)
    }

    pub(super) fn take_joined(&mut self) -> Vec<Arc<Query>> {
        std::mem::take(&mut self.joined)
    }

    /// Ends the watches that a wider one has made redundant.
    pub(super) fn on_synced(&mut self, scope: &Query, now: Timestamp) {
        if let Some(watch) = self
            .all
            .iter_mut()
            .find(|watch| *watch.view.scope == *scope)
        {
            watch.used_at.get_or_insert(now);
            self.all
                .retain(|watch| *watch.view.scope == *scope || !scope.covers(&watch.view.scope));
        }
    }

    /// Ends the watches that have neither recent reads nor dependencies.
    pub(super) fn expire(&mut self, now: Timestamp, has_dependencies: impl Fn(&Query) -> bool) {
        self.refused_at.take_if(|at| now.since(*at) >= IDLE_TIMEOUT);
        self.all.retain_mut(|watch| {
            watch.view.expire(now);
            watch.view.informer.check_for_room();
            watch.needed_at.take_if(|at| now.since(*at) >= IDLE_TIMEOUT);
            now.since(watch.used_at.unwrap_or(watch.opened_at)) < IDLE_TIMEOUT
                || has_dependencies(&watch.view.scope)
        });
    }

    /// Returns whether some reads may lack a working watch.
    pub(super) fn has_gaps(&self) -> bool {
        self.refused_at.is_some() || !self.all.iter().all(Watch::is_synced)
    }

    pub(super) fn count(&self) -> usize {
        self.all.len()
    }

    /// Returns why reads go to the server, if any do.
    pub(super) fn fallback(&self) -> Option<DegradedStatus> {
        let failure = self.all.iter().filter(|watch| watch.used_at.is_some()).find_map(|watch| {
            // The server's message and the name of an object can quote a secret that a handler put into its request.
            let (reason, cause) = match watch.state() {
                SyncState::Synced => return None,
                // Narrower watches take over.
                SyncState::Forbidden(_) | SyncState::OverBudget if watch.needed_at.is_none() => return None,
                SyncState::NotServed => ("KindNotServed", "it does not serve this resource in the requested version; install its CRD, unless the kind is optional"),
                SyncState::Unsupported => ("WatchUnsupported", "the resource does not support watches"),
                SyncState::Starting => ("WatchStarting", "their watch is still listing"),
                SyncState::Broken(_) => ("WatchFailed", "their watch has failed; the host retries"),
                SyncState::Forbidden(_) => ("WatchForbidden", "the account may not list and watch them; apply the output of `configurator rbac --separate`"),
                SyncState::OverBudget => ("OverBudget", "they do not fit into the cache; raise the host's setting read_cache_memory"),
            };
            let objects = watch.view.scope.widened(&watch.view.scope.key.namespace);
            Some((reason, format!("reads of {objects} go to the server, because {cause}")))
        });
        let is_full = self.refused_at.is_some() && self.all.len() >= MAX_PER_RESOURCE;
        let full = || {
            (
                "TooManyWatches",
                format!(
                    "some reads go to the server, because a Configurator has at most {MAX_PER_RESOURCE} watches of a resource, and {MAX_WATCHES} in all; use label selectors instead of field selectors"
                ),
            )
        };
        let (reason, message) = failure.or_else(|| is_full.then(full))?;
        Some(DegradedStatus {
            reason: reason.to_owned(),
            message,
        })
    }
}
