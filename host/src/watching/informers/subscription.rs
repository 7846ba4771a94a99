//! Replaces a reader's watch with the events of an informer that covers it. The reader sees one unbroken stream.
//!
//! The subscription switches to an informer when its store holds exactly what the reader has seen. When the informer fails, lists again, ends
//! or gets too far ahead, the subscription continues with a watch of its own from the same version. So the reader gets only its own errors.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use configurator_core::backoff::doubled;
use configurator_schema::labels;
use configurator_tasks::if_some;
use futures::{StreamExt as _, stream};
use kube::Client;
use kube::runtime::watcher::Event;
use tokio::sync::watch;
use tokio::time::{Sleep, sleep};

use super::followers::{Feed, Selection};
use super::{CachedObject, Events, Informer, Informers, Mark, ObjectEvent, Subject, unlisted};
use crate::watching::watched::LazyObject;

/// The first pause before an attempt to switch. An attempt compares all objects, and fails while an event has reached only one side.
const FIRST_PAUSE: Duration = Duration::from_secs(1);
const MAX_PAUSE: Duration = Duration::from_secs(30);
/// The number of failed attempts after which only an event or another informer causes the next one.
const MAX_RETRIES: u32 = 4;

/// The earliest point at which a reader takes its events from an informer.
#[derive(Clone, Copy)]
pub(crate) enum Sharing {
    /// At once. The listing may come from a store that shows this mark, and is then as old as the lag of that store.
    FromStart(Mark),
    /// After the reader's own listing. If the informer ends before it knows its version, the reader gets another listing.
    AfterListing,
    /// After the first change, for a reader to which another listing is costly.
    AfterChange,
}

struct Subscription {
    informers: Informers,
    subject: Subject,
    selection: Selection,
    client: Client,
    seed: u64,
    events: Events<LazyObject>,
    /// The position of the [`Feed`], while the events come from an informer.
    following: Option<Arc<AtomicU64>>,
    seen: Seen,
    sharing: Sharing,
    synced: watch::Receiver<()>,
    next_attempt: Option<Pin<Box<Sleep>>>,
    failures: u32,
}

/// The state of the objects according to the events so far.
#[derive(Default)]
struct Seen {
    /// The version of each object, by the hash of its uid.
    versions: HashMap<u64, u64>,
    hasher: RandomState,
    is_listed: bool,
    /// Covers the events so far. A store that is behind it could repeat the life of a deleted object.
    mark: Option<Mark>,
    /// The version of the last change since the listing.
    position: Option<u64>,
}

impl Informers {
    /// Returns the events of the watch that `open` starts, and takes them from an informer whenever one covers the subject. `client` must
    /// act as the subject's account.
    pub(crate) fn share(
        &self,
        subject: Subject,
        client: &Client,
        seed: u64,
        sharing: Sharing,
        open: impl FnOnce() -> Events<LazyObject>,
    ) -> Events<LazyObject> {
        let Ok(labels) = labels::parse(&subject.label_selector) else {
            return open();
        };
        let selection = Selection {
            namespace: subject.namespace.clone(),
            labels,
        };
        let feed = match sharing {
            Sharing::FromStart(mark) => self
                .covering(&subject)
                .iter()
                .find_map(|informer| with_listing(informer, &selection, mark)),
            Sharing::AfterListing | Sharing::AfterChange => None,
        };
        let (events, following) = feed.map(|feed| (feed.events, feed.position)).unzip();
        let subscription = Box::new(Subscription {
            informers: self.clone(),
            subject,
            selection,
            client: client.clone(),
            seed,
            events: events.unwrap_or_else(open),
            following,
            seen: Seen::default(),
            sharing,
            synced: self.synced.subscribe(),
            next_attempt: None,
            failures: 0,
        });
        let next = |mut subscription: Box<Subscription>| async move {
            Some((subscription.next().await?, subscription))
        };
        stream::unfold(subscription, next).boxed()
    }

    /// Returns the informers that have all objects of a subject, the widest first.
    fn covering(&self, subject: &Subject) -> Vec<Arc<Informer>> {
        let (namespace, labels) = (&*subject.namespace, &*subject.label_selector);
        let scopes = std::collections::BTreeSet::from([
            ("", ""),
            ("", labels),
            (namespace, ""),
            (namespace, labels),
        ]);
        Vec::from_iter(scopes.into_iter().filter_map(|(namespace, labels)| {
            self.running(&Subject {
                namespace: namespace.to_owned(),
                label_selector: labels.to_owned(),
                ..subject.clone()
            })
        }))
    }
}

/// Follows an informer, and starts with its stored objects as a listing.
fn with_listing(informer: &Informer, selection: &Selection, mark: Mark) -> Option<Feed> {
    let are_whole =
        |objects: &[Arc<CachedObject>]| objects.iter().all(|object| object.json.is_some());
    let (mut objects, mut feed) = informer.follow(selection, mark, are_whole)?;
    objects.sort_by(|object, other| object.storage_key().cmp(other.storage_key()));
    let objects = objects
        .into_iter()
        .filter_map(|object| object.to_lazy().map(Event::InitApply));
    let listing = [Event::Init]
        .into_iter()
        .chain(objects)
        .chain([Event::InitDone]);
    let listing = stream::iter(listing).then(|event| async move {
        tokio::task::coop::consume_budget().await;
        Ok(event)
    });
    feed.events = listing.chain(feed.events).boxed();
    Some(feed)
}

impl Subscription {
    async fn next(&mut self) -> Option<ObjectEvent> {
        loop {
            tokio::select! {
                biased;
                event = self.events.next() => match event {
                    Some(event) => {
                        self.seen.record(&event);
                        self.schedule_attempt();
                        return Some(event);
                    }
                    None => {
                        let position = self.following.take()?;
                        self.resume(position.load(Ordering::SeqCst));
                    }
                },
                () = if_some(self.next_attempt.as_mut()) => self.try_to_follow(),
                Ok(()) = self.synced.changed(), if self.following.is_none() => self.schedule_attempt(),
            }
        }
    }

    fn schedule_attempt(&mut self) {
        if self.following.is_none() && self.next_attempt.is_none() {
            self.next_attempt = Some(Box::pin(sleep(doubled(
                FIRST_PAUSE,
                self.failures,
                MAX_PAUSE,
            ))));
        }
    }

    fn try_to_follow(&mut self) {
        self.next_attempt = None;
        let is_due = match self.sharing {
            Sharing::FromStart(_) | Sharing::AfterListing => self.seen.is_listed,
            Sharing::AfterChange => self.seen.position.is_some(),
        };
        let Some(mark) = self.seen.mark.filter(|_| is_due) else {
            return;
        };
        let informers = self.informers.covering(&self.subject);
        let followed = informers.iter().find_map(|informer| {
            informer.follow(&self.selection, mark, |objects| self.seen.equals(objects))
        });
        if let Some((_, feed)) = followed {
            (self.events, self.following, self.failures) = (feed.events, Some(feed.position), 0);
        } else if !informers.is_empty() {
            self.failures = self.failures.saturating_add(1);
            if self.failures < MAX_RETRIES {
                self.schedule_attempt();
            }
        }
    }

    /// Opens a watch of its own at the position where a feed has ended.
    fn resume(&mut self, position: u64) {
        let revocations = &self.informers.revocations;
        self.events = match (position > 0).then_some(position).or(self.seen.position) {
            Some(version) => {
                unlisted::after(version, &self.subject, &self.client, revocations, self.seed)
            }
            None => self
                .subject
                .watch(&self.client, revocations)
                .events(self.seed),
        };
        self.schedule_attempt();
    }
}

impl Seen {
    fn record(&mut self, event: &ObjectEvent) {
        let event = match event {
            Ok(event) => event,
            Err(error) => {
                // An informer must hide neither a denial, nor the listing that the reader expects after an expiry.
                self.mark
                    .take_if(|_| error.is_denial() || error.status == Some(410));
                return;
            }
        };
        match event {
            Event::Init => *self = Self::default(),
            Event::InitDone => self.is_listed = true,
            Event::InitApply(object) | Event::Apply(object) => {
                self.versions.insert(
                    self.hasher.hash_one(object.uid()),
                    object.version().unwrap_or_default(),
                );
            }
            Event::Delete(object) => {
                self.versions.remove(&self.hasher.hash_one(object.uid()));
            }
        }
        match event {
            Event::Init => {}
            // The server has chosen the version of a listing by the time of its first result.
            Event::InitApply(_) | Event::InitDone => {
                self.mark.get_or_insert_with(|| Mark::of(None));
            }
            Event::Apply(object) | Event::Delete(object) => {
                self.position = object.version();
                self.mark = Some(Mark::of(self.position));
            }
        }
    }

    fn equals(&self, objects: &[Arc<CachedObject>]) -> bool {
        objects.len() == self.versions.len()
            && objects.iter().all(|object| {
                let seen = self.versions.get(&self.hasher.hash_one(&*object.uid));
                seen.is_some_and(|seen| object.version == Some(*seen))
            })
    }
}
