//! One Configurator's view of an informer: its store, plus the changes that the Configurator knows of and the store does not show yet.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;

use super::fields;
use super::query::Query;
use crate::watching::informers::{CachedObject, Informer, Store};

/// The time within which a watch must show a write. After that, the informer lists again.
const MAX_LAG: Duration = Duration::from_secs(60);
/// The time after a write within which its event usually arrives.
const USUAL_LAG: Duration = Duration::from_secs(1);
/// The time for which the server may still execute a write whose outcome is unknown.
const SETTLING_TIME: Duration = Duration::from_secs(40);
/// The maximum number of objects with changes that the store does not show.
const MAX_AHEAD: usize = 2048;
/// The size of the largest written object that a view keeps. Reads of a larger one go to the server until the store shows it.
const MAX_KEPT_BYTES: usize = 32 << 10;

/// A change of an object that the watches may not have shown yet.
#[derive(Debug, Clone)]
pub(super) enum KnownChange {
    /// A write returned this object.
    Written(Arc<CachedObject>),
    /// A write gave the object this resource version.
    WrittenAt(u64),
    /// A write succeeded without returning a version, as an eviction does.
    Unversioned,
    /// A write deleted the object with this uid.
    Deleted(Box<str>),
    /// The server reported that the object does not exist.
    Absent,
    /// A write may have changed the object in any way.
    Unknown,
    /// Another watch or the server has shown this resource version.
    Observed(u64),
}

impl KnownChange {
    pub(super) fn version(&self) -> Option<u64> {
        match self {
            Self::Written(object) => object.version,
            Self::WrittenAt(version) | Self::Observed(version) => Some(*version),
            Self::Unversioned | Self::Deleted(_) | Self::Absent | Self::Unknown => None,
        }
    }
}

/// The result of a query.
pub(super) struct Answer {
    /// The objects, ordered as a server orders them.
    pub objects: Vec<Arc<CachedObject>>,
    /// The resource version that the store has reached.
    pub version: u64,
}

pub(super) struct View {
    pub scope: Arc<Query>,
    pub informer: Arc<Informer>,
    ahead: BTreeMap<ObjectRef, Ahead>,
    /// The versions of the store at which it may show an older state of an object that [`shed`](Self::shed) has dropped, and the time of
    /// that call.
    shed: Option<(Range<u64>, Timestamp)>,
}

/// The knowledge about one object that is newer than the store.
#[derive(Default)]
struct Ahead {
    /// The store is outdated until it reaches this version.
    version: u64,
    /// The object at that version.
    object: Option<Arc<CachedObject>>,
    /// True if the object is absent or outside the selectors at that version.
    is_excluded: bool,
    deleted_uid: Option<Box<str>>,
    is_unknown: bool,
    is_own_write: bool,
    since: Timestamp,
    /// The earliest time to ask the server about the object.
    resolve_at: Timestamp,
    /// True if the cache has asked the server since the last change.
    is_resolving: bool,
}

/// Only the server knows the state of an object.
struct InDoubt;

impl Ahead {
    fn is_reached(&self, store: &Store) -> bool {
        store.version().unwrap_or_default() >= self.version
    }

    fn is_shown(&self, store: &Store) -> bool {
        self.is_reached(store) && !self.is_unknown && self.deleted_uid.is_none()
    }

    fn current<'a>(
        &'a self,
        key: &ObjectRef,
        store: &'a Store,
    ) -> Result<Option<&'a Arc<CachedObject>>, InDoubt> {
        let object = match self.is_reached(store) {
            _ if self.is_unknown => return Err(InDoubt),
            true => store.get(key),
            false if self.is_excluded => None,
            false => Some(self.object.as_ref().ok_or(InDoubt)?),
        };
        Ok(object.filter(|object| self.deleted_uid.as_ref() != Some(&object.uid)))
    }

    /// Returns whether the store has the current state of the object.
    fn agrees(&self, key: &ObjectRef, store: &Store) -> bool {
        let stored = store.get(key).map(|object| object.version);
        self.current(key, store)
            .is_ok_and(|object| object.map(|object| object.version) == stored)
    }

    /// Moves to a version whose object is not known yet. Returns false if a later version is known.
    fn advance(&mut self, version: u64) -> bool {
        if version > self.version {
            (self.version, self.object, self.is_excluded) = (version, None, false);
        }
        version == self.version
    }

    /// Takes a whole object from the server, which has the API version `version`.
    fn learn(&mut self, object: &Arc<CachedObject>, version: &str, scope: &Query) {
        self.is_unknown = object.version.is_none();
        if !self.advance(object.version.unwrap_or_default()) {
            return;
        }
        let json = object
            .json
            .as_ref()
            .filter(|_| scope.resource.version == version);
        self.is_excluded = !scope.selects(object)
            || json.is_some_and(|json| {
                fields::excludes(scope.fields(), &scope.resource.plural, json.as_str())
            });
        if !self.is_excluded && json.is_some() && scope.fields().is_empty() && scope.is_parsed() {
            let kept = match scope.metadata_only {
                true => Arc::new(object.to_metadata(&scope.resource)),
                false => object.clone(),
            };
            let fits = kept
                .json
                .as_ref()
                .is_some_and(|json| json.size() <= MAX_KEPT_BYTES);
            self.object = fits.then_some(kept);
        }
    }
}

impl View {
    pub(super) const fn new(scope: Arc<Query>, informer: Arc<Informer>) -> Self {
        Self {
            scope,
            informer,
            ahead: BTreeMap::new(),
            shed: None,
        }
    }

    /// Answers a query that the scope covers. Returns `None` if only the server can.
    pub(super) fn answer(&self, query: &Query) -> Option<Answer> {
        let answer = self.informer.read(|store| {
            if self.may_show_shed(store) {
                return None;
            }
            let objects = match query.is_list() {
                true => self.list(query, store).ok()?,
                false => Vec::from_iter(self.get(&query.key, store).ok()?.cloned()),
            };
            let is_usable = objects
                .iter()
                .all(|object| object.version.is_some() && object.json.is_some());
            is_usable.then(|| Answer {
                objects,
                version: store.version().unwrap_or_default(),
            })
        });
        answer.ok()?
    }

    fn get<'a>(
        &'a self,
        key: &ObjectRef,
        store: &'a Store,
    ) -> Result<Option<&'a Arc<CachedObject>>, InDoubt> {
        match self.ahead.get(key) {
            Some(ahead) => ahead.current(key, store),
            None => Ok(store.get(key)),
        }
    }

    fn list(&self, query: &Query, store: &Store) -> Result<Vec<Arc<CachedObject>>, InDoubt> {
        let namespace = &query.key.namespace;
        let mut objects = store.list(namespace, store.rarest(namespace, query.required_labels()));
        objects.retain(|object| !self.ahead.contains_key(&*object.key));
        for (key, ahead) in self
            .ahead
            .range(&query.key..)
            .take_while(|(key, _)| query.spans(key))
        {
            objects.extend(ahead.current(key, store)?.cloned());
        }
        objects.retain(|object| query.selects(object));
        objects.sort_by(|object, other| object.storage_key().cmp(other.storage_key()));
        Ok(objects)
    }

    /// Records a change of an object that the scope spans. A written object has the API version `version`.
    pub(super) fn record(
        &mut self,
        key: &ObjectRef,
        change: &KnownChange,
        version: &str,
        now: Timestamp,
    ) {
        if fields::excludes_key(self.scope.fields(), key) {
            return;
        }
        let is_absent = |store: &Store| matches!(self.get(key, store), Ok(None));
        if matches!(change, KnownChange::Absent) && self.informer.read(is_absent) == Ok(true) {
            return;
        }
        // The changes of other clients must not cause a relist.
        if matches!(change, KnownChange::Observed(_)) && self.ahead.len() >= MAX_AHEAD / 2 {
            return;
        }
        let mut ahead = self.ahead.remove(key).unwrap_or_else(|| Ahead {
            since: now,
            ..Ahead::default()
        });
        match change {
            KnownChange::Written(object) => ahead.learn(object, version, &self.scope),
            KnownChange::WrittenAt(version) | KnownChange::Observed(version) => {
                ahead.advance(*version);
            }
            KnownChange::Deleted(uid) => ahead.deleted_uid = Some(uid.clone()),
            KnownChange::Absent | KnownChange::Unversioned | KnownChange::Unknown => {
                ahead.is_unknown = true
            }
        }
        let delay = match change {
            KnownChange::Unknown => SETTLING_TIME,
            _ => USUAL_LAG,
        };
        (ahead.resolve_at, ahead.is_resolving) = (ahead.resolve_at.max(now.after(delay)), false);
        if !matches!(change, KnownChange::Observed(_)) {
            (ahead.is_own_write, ahead.since) = (true, now);
        }
        if self.informer.read(|store| ahead.is_shown(store)) != Ok(true) {
            self.ahead.insert(key.clone(), ahead);
        }
        if self.ahead.len() > MAX_AHEAD {
            self.expire(now);
            self.shed(now);
            if self.ahead.len() > MAX_AHEAD / 2 {
                self.relist();
            }
        }
    }

    /// Forgets the changes with which the store agrees, such as those of objects outside the selectors. A watch that lags may still
    /// deliver earlier states of these objects.
    fn shed(&mut self, now: Timestamp) {
        let earlier = self.shed.as_ref().map(|(versions, _)| versions.clone());
        let versions = self.informer.read(|store| {
            let reached = store.version().unwrap_or_default();
            let mut versions = earlier
                .filter(|versions| reached < versions.end)
                .unwrap_or(reached.saturating_add(1)..0);
            self.ahead.retain(|key, ahead| {
                let agrees = ahead.agrees(key, store);
                if agrees {
                    // The response to a deletion has no version.
                    let version = ahead
                        .deleted_uid
                        .as_ref()
                        .map_or(ahead.version, |_| u64::MAX);
                    versions.end = versions.end.max(version);
                }
                !agrees
            });
            versions
        });
        if let Ok(versions) = versions {
            self.shed = Some((versions, now));
        }
    }

    fn may_show_shed(&self, store: &Store) -> bool {
        self.shed
            .as_ref()
            .is_some_and(|(versions, _)| versions.contains(&store.version().unwrap_or_default()))
    }

    /// Returns a written object whose state is unknown, and whose event may never come.
    pub(super) fn doubt(&self, now: Timestamp) -> Option<ObjectRef> {
        let found = self.informer.read(|store| {
            let found = self.ahead.iter().find(|(key, ahead)| {
                ahead.is_own_write
                    && !ahead.is_resolving
                    && ahead.resolve_at <= now
                    && (ahead.is_unknown || self.scope.selector.is_some())
                    && ahead.current(key, store).is_err()
            });
            found.map(|(key, _)| key.clone())
        });
        found.ok()?
    }

    /// Notes that the cache is about to ask the server about an object.
    pub(super) fn begin_resolving(&mut self, key: &ObjectRef) {
        if let Some(ahead) = self.ahead.get_mut(key) {
            ahead.is_resolving = true;
        }
    }

    /// Takes the state of an object at the server's `version`, unless the object has changed since the request started.
    pub(super) fn resolve(
        &mut self,
        key: &ObjectRef,
        object: Option<&Arc<CachedObject>>,
        version: u64,
    ) {
        let Some(ahead) = self.ahead.get_mut(key).filter(|ahead| ahead.is_resolving) else {
            return;
        };
        if let Some(object) = object {
            ahead.learn(object, &self.scope.resource.version, &self.scope);
        } else if ahead.advance(version) {
            (ahead.is_unknown, ahead.is_excluded) = (false, true);
        }
    }

    /// Forgets a change that the store now shows. `removed_uid` belongs to an object that has left the store.
    pub(super) fn on_event(&mut self, key: &ObjectRef, removed_uid: Option<&str>) {
        let Some(ahead) = self.ahead.get_mut(key) else {
            return;
        };
        let is_shown = self.informer.read(|store| {
            if ahead.is_reached(store) && ahead.deleted_uid.as_deref() == removed_uid {
                ahead.deleted_uid = None;
            }
            ahead.is_shown(store)
        });
        if is_shown == Ok(true) {
            self.ahead.remove(key);
        }
    }

    /// Forgets old changes. Lists again if the store may lack one of them.
    pub(super) fn expire(&mut self, now: Timestamp) {
        match self.informer.read(|store| self.may_show_shed(store)) {
            Ok(true) => return self.relist(),
            Ok(false) => {
                self.shed.take_if(|(_, at)| now.since(*at) >= MAX_LAG);
            }
            Err(_) => {}
        }
        let Self {
            scope,
            informer,
            ahead,
            ..
        } = self;
        let is_behind = informer.read(|store| {
            let mut is_behind = false;
            ahead.retain(|key, ahead| {
                if now.since(ahead.since) < MAX_LAG {
                    return !ahead.is_shown(store);
                }
                // A watch with a selector never shows the changes of other objects.
                is_behind |=
                    !ahead.agrees(key, store) && (ahead.is_own_write || scope.selector.is_none());
                false
            });
            is_behind
        });
        if is_behind == Ok(true) {
            self.relist();
        }
    }

    pub(super) fn is_ahead(&self) -> bool {
        !self.ahead.is_empty() || self.shed.is_some()
    }

    fn relist(&mut self) {
        self.informer.relist();
        self.ahead.clear();
        self.shed = None;
    }
}
