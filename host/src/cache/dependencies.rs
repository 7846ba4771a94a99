//! Remembers what the last run of each object has read, and finds the objects that a change affects.
//!
//! An event only *marks* the queries that it may affect. The monitor then compares each marked query's result with the one that each of its
//! *readers* saw. A relist, a new watch and a poll use the same comparison, so none of them loses a change.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::hash;
use configurator_core::request::{ObjectKey, ObjectRef};
use configurator_core::time::Timestamp;

use super::fingerprint::Fingerprint;
use super::query::Query;
use crate::watching::informers::CachedObject;

/// The average time between two runs that dependencies start for one object. It bounds a handler that changes what it reads.
const RUN_INTERVAL: Duration = Duration::from_secs(1);
/// The number of such runs that may start without a delay.
const RUN_BURST: u32 = 10;
/// The time after which an object runs again if its dependencies did not fit into memory.
const UNTRACKED_INTERVAL: Duration = Duration::from_secs(60);
/// The estimated memory of a query, without its texts.
const QUERY_BYTES: usize = 400;
/// The estimated memory for one reader of a query.
const READER_BYTES: usize = 96;

/// An object that must run again, the description of the dependency, and the object that has changed. The last has an empty name for a
/// list whose changed item is unknown. It is `None` for an untracked dependency, and if the query holds a secret.
pub(crate) type Outdated = (Arc<ObjectRef>, Arc<str>, Option<ObjectKey>);

/// The last two parts of [`Outdated`].
type Cause = (Arc<str>, Option<ObjectKey>);

pub(super) struct Dependencies {
    queries: HashMap<Arc<Query>, Readers>,
    /// The queries by their [`anchor`], so that an event visits only queries that it is likely to affect.
    index: HashMap<u64, HashSet<Arc<Query>>>,
    objects: HashMap<Arc<ObjectRef>, Dependent>,
    marked: HashSet<Arc<Query>>,
    /// The queries that depend on whether a kind is served. No event shows that.
    polled: HashSet<Arc<Query>>,
    /// The runs to start, by time, with a description of their cause.
    due: BTreeMap<(Timestamp, Arc<ObjectRef>), Cause>,
    bytes: usize,
    max_bytes: usize,
    overflowed_at: Option<Timestamp>,
}

struct Readers {
    anchor: u64,
    /// The redacted description of the query, if it holds a secret.
    redacted: Option<Arc<str>>,
    /// The item of a list that an event has changed since the last complete comparison.
    changed: Option<Arc<ObjectRef>>,
    /// The version and digest of the last write. Readers that write different values must not run each other again.
    last_written: Option<(u64, u64)>,
    seen: HashMap<Arc<ObjectRef>, Seen>,
}

impl Readers {
    /// Returns the first reader by name that has a request in flight.
    fn writer(&mut self) -> Option<&mut Seen> {
        let writers = self.seen.iter_mut().filter(|(_, seen)| seen.in_flight > 0);
        writers.min_by_key(|(key, _)| *key).map(|(_, seen)| seen)
    }

    /// Returns whether a new version of a write's target needs no comparison now: it comes from the last write, or the response to a write
    /// in flight will tell.
    fn accounts_for(&mut self, version: NonZeroU64) -> bool {
        if let Some(writer) = self.writer() {
            writer.early_version = writer.early_version.max(Some(version));
            return true;
        }
        self.last_written
            .is_some_and(|(written, _)| written == version.get())
    }
}

#[derive(Default)]
struct Seen {
    result: Option<Fingerprint>,
    /// The number of requests whose result is outstanding. Comparisons wait for them.
    in_flight: u32,
    has_missed_comparison: bool,
    /// The newest version of a write's target that a watch has shown before the response.
    early_version: Option<NonZeroU64>,
    is_from_server: bool,
}

#[derive(Default)]
struct Dependent {
    queries: Vec<Arc<Query>>,
    due_at: Option<Timestamp>,
    /// The time at which the object has its whole burst again.
    rested_at: Timestamp,
}

/// A step of a request that a reader depends on.
#[derive(Clone, Copy)]
pub(super) enum Progress {
    /// The cache has returned this result.
    Cached(Fingerprint),
    /// The request goes to the server.
    Sent,
    /// The request has ended. Without a result, the earlier result stays.
    Ended(Option<Fingerprint>),
}

impl Dependencies {
    pub(super) fn new(max_bytes: usize) -> Self {
        Self {
            queries: HashMap::new(),
            index: HashMap::new(),
            objects: HashMap::new(),
            marked: HashSet::new(),
            polled: HashSet::new(),
            due: BTreeMap::new(),
            bytes: 0,
            max_bytes,
            overflowed_at: None,
        }
    }

    /// Makes `reader` depend on a query.
    pub(super) fn record(
        &mut self,
        reader: &ObjectRef,
        query: &Arc<Query>,
        progress: Progress,
        now: Timestamp,
    ) {
        // The object has left since a declarative request was sent.
        if matches!(progress, Progress::Ended(_)) && !self.objects.contains_key(reader) {
            return;
        }
        let Some(seen) = self.seen(reader, query, now) else {
            return;
        };
        let (result, mut is_marked) = match progress {
            Progress::Sent => {
                seen.in_flight += 1;
                return;
            }
            Progress::Cached(result) => (Some(result), false),
            Progress::Ended(result) => {
                let is_foreign = |version: NonZeroU64| {
                    result.is_none_or(|result| result.newest != version.get())
                };
                seen.has_missed_comparison |= seen.early_version.take().is_some_and(is_foreign);
                // A declarative request can outlast its run, and then nobody has followed its object.
                let is_marked =
                    std::mem::take(&mut seen.has_missed_comparison) || seen.in_flight == 0;
                seen.in_flight = seen.in_flight.saturating_sub(1);
                (result, is_marked)
            }
        };
        if let Some(result) = result {
            seen.is_from_server = matches!(progress, Progress::Ended(_));
            match &mut seen.result {
                // A run that has read two states has used at least one outdated state.
                Some(earlier)
                    if !query.part.is_written() && earlier.digest != Fingerprint::FAILED.digest =>
                {
                    if earlier.digest != result.digest
                        && result.digest != Fingerprint::FAILED.digest
                    {
                        is_marked = true;
                        earlier.digest = hash((earlier.digest, result.digest));
                    }
                }
                earlier => *earlier = Some(result),
            }
        }
        if let Progress::Ended(Some(result)) = progress
            && query.part.is_written()
            && let Some(readers) = self.queries.get_mut(query)
        {
            readers.last_written = readers
                .last_written
                .max(Some((result.newest, result.digest)));
        }
        if query.part.is_discovered() || result.is_some_and(Fingerprint::is_unserved) {
            self.polled.insert(query.clone());
        }
        if is_marked {
            self.mark(query.clone());
        }
    }

    /// Finds or adds a dependency. Schedules a run instead if there is no memory for it.
    fn seen(
        &mut self,
        reader: &ObjectRef,
        query: &Arc<Query>,
        now: Timestamp,
    ) -> Option<&mut Seen> {
        if !self.contains(reader, query) {
            let reader = self
                .objects
                .get_key_value(reader)
                .map_or_else(|| Arc::new(reader.clone()), |(known, _)| known.clone());
            if self.bytes + size_of_query(query) > self.max_bytes {
                self.overflowed_at = Some(now);
                self.schedule(
                    reader,
                    now.after(UNTRACKED_INTERVAL),
                    ("that is not tracked".into(), None),
                );
                return None;
            }
            let query = self.intern(query);
            self.bytes += READER_BYTES;
            self.queries
                .get_mut(&query)?
                .seen
                .insert(reader.clone(), Seen::default());
            self.objects.entry(reader).or_default().queries.push(query);
        }
        self.queries.get_mut(query)?.seen.get_mut(reader)
    }

    fn intern(&mut self, query: &Arc<Query>) -> Arc<Query> {
        if let Some((known, _)) = self.queries.get_key_value(query) {
            return known.clone();
        }
        let ObjectRef { namespace, name } = &query.key;
        let by_label = query
            .required_labels()
            .map(|label| anchor(query, namespace, label));
        let rarest = by_label.min_by_key(|anchor| self.index.get(anchor).map_or(0, HashSet::len));
        let anchor = rarest.unwrap_or_else(|| anchor(query, namespace, ("", name)));
        self.index.entry(anchor).or_default().insert(query.clone());
        self.queries.insert(
            query.clone(),
            Readers {
                anchor,
                redacted: None,
                changed: None,
                last_written: None,
                seen: HashMap::new(),
            },
        );
        self.bytes += size_of_query(query);
        query.clone()
    }

    pub(super) fn contains(&self, reader: &ObjectRef, query: &Query) -> bool {
        self.queries
            .get(query)
            .is_some_and(|readers| readers.seen.contains_key(reader))
    }

    /// Sets the text that names a query in the log.
    pub(super) fn describe(&mut self, query: &Query, redacted: &str) {
        if let Some(readers) = self.queries.get_mut(query) {
            readers.redacted = Some(redacted.into());
        }
    }

    /// Stops comparing an object that `reader` has applied, and now changes in another way. Each run would otherwise cause the next. A
    /// skipped apply stays a dependency, because it may rest on an outdated object.
    pub(super) fn release_target(&mut self, reader: &ObjectRef, query: &Query) {
        let seen = self
            .queries
            .get_mut(query)
            .and_then(|readers| readers.seen.get_mut(reader));
        if let Some(seen) = seen.filter(|seen| seen.is_from_server) {
            seen.result = None;
        }
    }

    /// Drops the dependencies of an object, and its scheduled run.
    pub(super) fn clear(&mut self, reader: &ObjectRef) {
        let Some(dependent) = self.objects.get_mut(reader) else {
            return;
        };
        if let Some(at) = dependent.due_at.take() {
            self.due.remove(&(at, Arc::new(reader.clone())));
        }
        for query in dependent.queries.drain(..) {
            let Some(readers) = self.queries.get_mut(&query) else {
                continue;
            };
            if readers
                .seen
                .remove(reader)
                .is_some_and(|seen| seen.has_missed_comparison || seen.early_version.is_some())
            {
                self.marked.insert(query.clone());
            }
            self.bytes -= READER_BYTES;
            if !readers.seen.is_empty() {
                continue;
            }
            if let Some(bucket) = self.index.get_mut(&readers.anchor)
                && bucket.remove(&query)
                && bucket.is_empty()
            {
                self.index.remove(&readers.anchor);
            }
            self.queries.remove(&query);
            self.polled.remove(&query);
            self.bytes -= size_of_query(&query);
        }
    }

    pub(super) fn forget(&mut self, reader: &ObjectRef) {
        self.clear(reader);
        self.objects.remove(reader);
    }

    pub(super) fn readers(&self) -> impl Iterator<Item = &ObjectRef> {
        self.objects.keys().map(Arc::as_ref)
    }

    pub(super) fn queries(&self) -> impl Iterator<Item = &Arc<Query>> {
        self.queries.keys()
    }

    /// Returns the queries to poll in each sweep, whatever their watches do.
    pub(super) fn polled(&mut self) -> impl Iterator<Item = &Arc<Query>> {
        let saw_unserved = |readers: &Readers| {
            readers
                .seen
                .values()
                .any(|seen| seen.result.is_some_and(Fingerprint::is_unserved))
        };
        self.polled.retain(|query| {
            query.part.is_discovered() || self.queries.get(query).is_some_and(saw_unserved)
        });
        self.polled.iter()
    }

    pub(super) fn is_polled(&self, query: &Query) -> bool {
        self.polled.contains(query)
    }

    pub(super) fn has_polled(&self) -> bool {
        !self.polled.is_empty()
    }

    pub(super) fn has_readers(&self, query: &Query) -> bool {
        self.queries.contains_key(query)
    }

    /// Returns whether this version of a query's target comes from the last write. It then needs no comparison.
    pub(super) fn is_last_write(&self, query: &Query, target: &CachedObject) -> bool {
        let written = self
            .queries
            .get(query)
            .and_then(|readers| readers.last_written);
        written.is_some_and(|(version, _)| target.version == Some(version))
    }

    /// Returns whether a query is worth a request while no store can answer it. The target of a write that was sent is not.
    pub(super) fn needs_poll(&self, query: &Query) -> bool {
        let was_skipped =
            |seen: &Seen| seen.result.is_some() && !seen.is_from_server && seen.in_flight == 0;
        self.queries.get(query).is_some_and(|readers| {
            !query.part.is_written() || readers.seen.values().any(was_skipped)
        })
    }

    fn mark(&mut self, query: Arc<Query>) {
        self.marked.insert(query);
    }

    /// Marks the queries that a change of an object may affect. `scope` belongs to the watch that reported it.
    pub(super) fn mark_change(
        &mut self,
        scope: &Query,
        old: Option<&CachedObject>,
        new: Option<&CachedObject>,
    ) {
        let version = new.and_then(|new| NonZeroU64::new(new.version?));
        for (object, other) in [(old, new), (new, old)] {
            if let Some(object) = object {
                self.mark_object(scope, object, other, version);
            }
        }
    }

    /// Marks the queries that select this state of an object. `other` is the state on the other side of the change, and `version` belongs
    /// to the newer one.
    fn mark_object(
        &mut self,
        scope: &Query,
        object: &CachedObject,
        other: Option<&CachedObject>,
        version: Option<NonZeroU64>,
    ) {
        let ObjectRef { namespace, name } = &*object.key;
        let lists = object
            .labels
            .iter()
            .chain([("", "")])
            .flat_map(|label| [anchor(scope, namespace, label), anchor(scope, "", label)]);
        let anchors = lists.chain([anchor(scope, namespace, ("", name))]);
        let candidates = anchors
            .filter_map(|anchor| self.index.get(&anchor))
            .flatten();
        for query in candidates.filter(|query| scope.covers(query) && query.selects(object)) {
            if let Some(version) = version
                && query.part.is_written()
                && self
                    .queries
                    .get_mut(query)
                    .is_some_and(|readers| readers.accounts_for(version))
            {
                continue;
            }
            self.marked.insert(query.clone());
            let is_same = |other: &CachedObject| {
                query.selects(other)
                    && query.part.followed().is_some_and(|followed| {
                        followed.cached_digest(object) == followed.cached_digest(other)
                    })
            };
            if query.is_list()
                && !other.is_some_and(is_same)
                && let Some(readers) = self.queries.get_mut(query)
            {
                readers.changed = Some(object.key.clone());
            }
        }
    }

    /// Marks all queries that a watch covers, because it has listed.
    pub(super) fn mark_scope(&mut self, scope: &Query) {
        for (query, readers) in self
            .queries
            .iter_mut()
            .filter(|(query, _)| scope.covers(query))
        {
            self.marked.insert(query.clone());
            // Versions decrease when the server is restored from a backup.
            if let Some((version, _)) = &mut readers.last_written {
                *version = 0;
            }
            for result in readers
                .seen
                .values_mut()
                .filter_map(|seen| seen.result.as_mut())
            {
                result.newest = 0;
            }
        }
    }

    pub(super) fn take_marked(&mut self) -> HashSet<Arc<Query>> {
        std::mem::take(&mut self.marked)
    }

    pub(super) fn has_work(&self) -> bool {
        !self.marked.is_empty() || !self.due.is_empty()
    }

    /// Schedules a run of each reader that saw another result than `current`. Its source has reached `version`. A reader that saw something
    /// newer waits for the event that shows it.
    pub(super) fn compare(
        &mut self,
        query: &Query,
        current: Fingerprint,
        version: u64,
        now: Timestamp,
    ) {
        let Some(readers) = self.queries.get_mut(query) else {
            return;
        };
        if query.part.is_written() {
            if readers
                .last_written
                .is_some_and(|(_, digest)| digest == current.digest)
            {
                return;
            }
            if let Some(writer) = readers.writer() {
                writer.has_missed_comparison = true;
                return;
            }
            // A reader may now skip a write because of another state.
            readers.last_written = None;
        }
        let mut outdated = Vec::new();
        let changed = readers.changed.take();
        for (reader, seen) in &mut readers.seen {
            if seen.in_flight > 0 {
                seen.has_missed_comparison = true;
                readers.changed.clone_from(&changed);
            } else if seen
                .result
                .is_some_and(|result| result.digest != current.digest && result.newest <= version)
            {
                outdated.push(reader.clone());
            }
        }
        if outdated.is_empty() {
            return;
        }
        let cause: Cause = match &readers.redacted {
            Some(redacted) => (redacted.clone(), None),
            None => (
                query.to_string().into(),
                Some(query.object_key(changed.as_deref().unwrap_or(&query.key))),
            ),
        };
        for reader in outdated {
            self.clear(&reader);
            let dependent = self.objects.entry(reader.clone()).or_default();
            let debt = dependent.rested_at.since(now).min(RUN_INTERVAL * RUN_BURST) + RUN_INTERVAL;
            dependent.rested_at = now.after(debt);
            self.schedule(
                reader,
                now.after(debt.saturating_sub(RUN_INTERVAL * RUN_BURST)),
                cause.clone(),
            );
        }
    }

    fn schedule(&mut self, reader: Arc<ObjectRef>, at: Timestamp, cause: Cause) {
        let dependent = self.objects.entry(reader.clone()).or_default();
        if dependent.due_at.is_none() {
            dependent.due_at = Some(at);
            self.due.insert((at, reader), cause);
        }
    }

    pub(super) fn next_due(&self) -> Option<Timestamp> {
        self.due.first_key_value().map(|((at, _), _)| *at)
    }

    /// Takes an object that must run now, with the description of the cause.
    pub(super) fn pop_due(&mut self, now: Timestamp) -> Option<Outdated> {
        let ((_, reader), (description, changed)) = self
            .due
            .first_entry()
            .filter(|first| first.key().0 <= now)?
            .remove_entry();
        if let Some(dependent) = self.objects.get_mut(&reader) {
            dependent.due_at = None;
        }
        Some((reader, description, changed))
    }

    /// Returns whether some objects run periodically, because their dependencies do not fit into memory.
    pub(super) fn is_overflowing(&self, now: Timestamp) -> bool {
        self.overflowed_at
            .is_some_and(|at| now.since(at) < UNTRACKED_INTERVAL * 2)
    }
}

/// Returns the index key for a property of all objects in a result: a label, a name as `("", name)`, or none as `("", "")`.
fn anchor(query: &Query, namespace: &str, property: (&str, &str)) -> u64 {
    hash((&query.resource.plural, query.fields(), namespace, property))
}

fn size_of_query(query: &Query) -> usize {
    // The parsed form of a label selector is several times as large as its text.
    QUERY_BYTES
        + query.resource.kind.len()
        + query.part.followed().map_or(0, |followed| followed.bytes)
        + query.key.name.len()
        + query.fields().len()
        + 8 * query.labels().len()
}

#[cfg(test)]
mod tests {
    use configurator_core::document::Document;
    use configurator_core::request::{KubernetesRequest, KubernetesVerb};
    use serde_json::json;

    use super::super::query::Resources;
    use super::*;

    fn list(labels: &str) -> Arc<Query> {
        let request = KubernetesRequest {
            label_selector: Some(labels.to_owned()),
            ..KubernetesRequest::new(KubernetesVerb::List, "", "v1", "pods")
        };
        Arc::new(Query::of(&request, Resources::default().of(&request)))
    }

    fn at(version: u64) -> Fingerprint {
        Fingerprint {
            digest: hash(version),
            newest: version,
        }
    }

    fn fixture() -> (Dependencies, ObjectRef, Arc<Query>, Timestamp) {
        (
            Dependencies::new(1 << 30),
            ObjectRef::cluster_scoped("a"),
            list("app"),
            Timestamp::from_millis(0),
        )
    }

    #[test]
    fn only_the_event_of_an_own_write_needs_no_comparison() {
        let request = KubernetesRequest {
            name: "p".to_owned(),
            ..KubernetesRequest::new(KubernetesVerb::Apply, "", "v1", "pods")
        };
        let target = Arc::new(Query::of(&request, Resources::default().of(&request)));
        let pod = |version: u64| {
            let pod = json!({"metadata": {"name": "p", "resourceVersion": version.to_string()}});
            CachedObject::parse(Document::of(&pod).unwrap()).unwrap()
        };
        for (old, new, written, is_marked) in [
            (None, Some(5), Some(5), false),
            (Some(4), Some(5), Some(5), false),
            (Some(5), Some(6), Some(5), true),
            (Some(5), None, Some(5), true),
            (Some(4), Some(5), None, true),
        ] {
            for is_early in [false, true] {
                let (mut all, writer, _, now) = fixture();
                let ended = Progress::Ended(written.map(at));
                all.record(&writer, &target, Progress::Sent, now);
                if !is_early {
                    all.record(&writer, &target, ended, now);
                }
                all.mark_change(&list(""), old.map(pod).as_ref(), new.map(pod).as_ref());
                if is_early {
                    all.record(&writer, &target, ended, now);
                }
                assert_eq!(
                    all.has_work(),
                    is_marked,
                    "{old:?} {new:?} {written:?} {is_early}"
                );
            }
        }
    }

    #[test]
    fn a_change_during_a_live_read_is_compared_after_it() {
        let (mut all, reader, query, now) = fixture();
        all.record(&reader, &query, Progress::Sent, now);
        all.compare(&query, at(6), 6, now);
        assert!(!all.has_work());
        all.record(&reader, &query, Progress::Ended(Some(at(5))), now);
        assert!(all.take_marked().contains(&query));
        all.compare(&query, at(4), 4, now);
        assert!(!all.has_work(), "an older event is no change");
        all.compare(&query, at(6), 6, now);
        assert_eq!(
            all.pop_due(now),
            Some((
                Arc::new(reader),
                "pods".into(),
                Some(query.object_key(&query.key))
            ))
        );
    }

    #[test]
    fn the_cause_names_the_changed_item_unless_the_query_holds_a_secret() {
        let pod = json!({"metadata": {"name": "p", "labels": {"app": "db"}}});
        let pod = CachedObject::parse(Document::of(&pod).unwrap()).unwrap();
        for has_secret in [false, true] {
            let (mut all, reader, query, now) = fixture();
            all.record(&reader, &query, Progress::Cached(at(1)), now);
            if has_secret {
                all.describe(&query, "pods");
            }
            all.mark_change(&query, Some(&pod), None);
            all.compare(&query, at(2), 2, now);
            assert_eq!(
                all.pop_due(now).unwrap().2,
                (!has_secret).then(|| query.object_key(&pod.key))
            );
        }
    }

    #[test]
    fn constant_changes_start_one_run_per_second_after_a_burst() {
        let (mut all, reader, query, mut now) = fixture();
        let mut starts = Vec::new();
        for version in 0..13 {
            all.record(&reader, &query, Progress::Cached(at(version)), now);
            all.compare(&query, at(version + 1), version + 1, now);
            now = all.next_due().unwrap();
            all.pop_due(now).unwrap();
            starts.push(now.as_millis());
        }
        assert_eq!(starts[8..], [0, 0, 1000, 2000, 3000]);
    }

    #[test]
    fn a_label_that_all_selectors_share_does_not_crowd_the_index() {
        let (mut all, reader, _, now) = fixture();
        for number in 0..10_000 {
            all.record(
                &reader,
                &list(&format!("app=db,of={number}")),
                Progress::Cached(at(1)),
                now,
            );
        }
        assert!(all.index.values().all(|bucket| bucket.len() == 1));
        let pod = json!({"metadata": {"namespace": "n", "name": "p", "uid": "u", "resourceVersion": "2", "labels": {"app": "db", "of": "7"}}});
        all.mark_change(
            &list(""),
            CachedObject::parse(Document::of(&pod).unwrap()).as_ref(),
            None,
        );
        assert_eq!(all.take_marked(), HashSet::from([list("app=db,of=7")]));
        all.forget(&reader);
        assert_eq!(
            (
                all.bytes,
                all.index.len(),
                all.queries.len(),
                all.objects.len()
            ),
            (0, 0, 0, 0)
        );
    }

    #[test]
    fn a_late_response_does_not_bring_back_its_object() {
        let (mut all, reader, query, now) = fixture();
        all.record(&reader, &query, Progress::Sent, now);
        all.forget(&reader);
        all.record(&reader, &query, Progress::Ended(Some(at(1))), now);
        assert_eq!((all.readers().count(), all.bytes), (0, 0));
    }

    #[test]
    fn an_object_whose_dependencies_do_not_fit_runs_periodically() {
        let (mut all, reader, query, now) = fixture();
        all.max_bytes = 0;
        all.record(&reader, &query, Progress::Cached(at(1)), now);
        assert!(all.is_overflowing(now));
        assert_eq!(all.next_due(), Some(now.after(UNTRACKED_INTERVAL)));
    }
}
