//! The events of a shared watch for one subscriber: first the objects, then the changes.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures::stream::BoxStream;
use futures::{Stream, StreamExt as _, stream};
use kube::api::ObjectList;
use kube::runtime::watcher::Event;
use tokio::sync::mpsc;

use super::ObjectEvent;
use super::own::OwnWatch;
use super::shared::{InitialState, Notification, SharedWatch};
use crate::objects;
use crate::watched::LazyObject;

/// The events of a shared watch. The subscriber can fall back to a watch of its own.
pub(super) struct Subscription {
    source: Source,
    own: OwnWatch,
}

enum Source {
    Shared(Box<Shared>),
    /// The subscriber was too slow, or its listing failed.
    Own(BoxStream<'static, ObjectEvent>),
}

struct Shared {
    notifications: mpsc::Receiver<Arc<Notification>>,
    stage: Stage,
    /// The version of the last listing, if it is a number. The listing includes all changes up to this version.
    listed_version: Option<u64>,
    watch: Arc<SharedWatch>,
}

enum Stage {
    /// Waits until the watch is synced.
    Pending,
    Listing(Listing),
    /// Follows the changes after the listing.
    Following,
}

struct Listing {
    is_started: bool,
    /// The objects of the current page.
    page: std::vec::IntoIter<LazyObject>,
    /// Further pages.
    pages: BoxStream<'static, Result<ObjectList<LazyObject>, kube::Error>>,
    version: Option<u64>,
}

impl Stage {
    fn new(initial: InitialState, own: &OwnWatch) -> Self {
        let (objects, pages) = match initial {
            InitialState::Pending => return Self::Pending,
            InitialState::Objects(objects) => (objects, stream::empty().boxed()),
            InitialState::TooLarge => (Vec::new(), own.pages().boxed()),
        };
        Self::Listing(Listing {
            is_started: false,
            page: objects.into_iter(),
            pages,
            version: None,
        })
    }
}

impl Listing {
    fn poll_next(
        &mut self,
        context: &mut Context<'_>,
    ) -> Poll<Result<Event<LazyObject>, kube::Error>> {
        if !std::mem::replace(&mut self.is_started, true) {
            return Poll::Ready(Ok(Event::Init));
        }
        loop {
            if let Some(object) = self.page.next() {
                return Poll::Ready(Ok(Event::InitApply(object)));
            }
            let Some(page) = ready!(self.pages.poll_next_unpin(context)) else {
                return Poll::Ready(Ok(Event::InitDone));
            };
            let page = page?;
            let version = page.metadata.resource_version.as_deref();
            self.version = version.and_then(|version| version.parse().ok());
            self.page = page.items.into_iter();
        }
    }
}

impl Subscription {
    /// Subscribes to `watch`. `own` opens the fallback.
    pub(super) fn new(watch: Arc<SharedWatch>, own: OwnWatch) -> Self {
        // Subscribe before listing, so that the subscriber misses no change in between.
        let (notifications, initial) = watch.subscribe();
        let shared = Shared {
            notifications,
            stage: Stage::new(initial, &own),
            listed_version: None,
            watch,
        };
        Self {
            source: Source::Shared(Box::new(shared)),
            own,
        }
    }
}

impl Stream for Subscription {
    type Item = ObjectEvent;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<ObjectEvent>> {
        let this = &mut *self;
        let shared = match &mut this.source {
            Source::Own(events) => return events.poll_next_unpin(context),
            Source::Shared(shared) => shared,
        };
        if let Some(event) = ready!(shared.poll_next(&this.own, context)) {
            return Poll::Ready(Some(event));
        }
        let mut events = this.own.events();
        let polled = events.poll_next_unpin(context);
        this.source = Source::Own(events);
        polled
    }
}

impl Shared {
    /// Returns the next event, or `None` if the subscriber needs its own watch from now on.
    fn poll_next(
        &mut self,
        own: &OwnWatch,
        context: &mut Context<'_>,
    ) -> Poll<Option<ObjectEvent>> {
        loop {
            if let Stage::Listing(listing) = &mut self.stage {
                let event = match ready!(listing.poll_next(context)) {
                    Ok(event) => event,
                    Err(error) => {
                        let error = objects::describe_error(&error);
                        tracing::debug!(
                            error,
                            "the listing failed; falling back to a separate watch"
                        );
                        return Poll::Ready(None);
                    }
                };
                if matches!(event, Event::InitDone) {
                    self.listed_version = listing.version;
                    self.stage = Stage::Following;
                }
                return Poll::Ready(Some(Ok(event)));
            }
            let Some(notification) = ready!(self.notifications.poll_recv(context)) else {
                tracing::debug!("too slow for the shared watch; falling back to a separate watch");
                return Poll::Ready(None);
            };
            let is_following = matches!(self.stage, Stage::Following);
            let event = match &*notification {
                Notification::Synced if is_following => continue,
                Notification::Synced => {
                    // The new initial state includes every change received so far.
                    let (notifications, initial) = self.watch.subscribe();
                    self.notifications = notifications;
                    self.stage = Stage::new(initial, own);
                    continue;
                }
                Notification::Desynced => {
                    self.stage = Stage::Pending;
                    continue;
                }
                Notification::Failed(reason) => Err(reason.clone()),
                Notification::Applied(changed) if is_following && self.is_new(changed.object()) => {
                    Ok(Event::Apply(changed.object().clone()))
                }
                Notification::Deleted(changed) if is_following && self.is_new(changed.object()) => {
                    Ok(Event::Delete(changed.object().clone()))
                }
                Notification::Applied(_) | Notification::Deleted(_) => continue,
            };
            return Poll::Ready(Some(event));
        }
    }

    /// Returns whether a change is newer than the listing. Returns true if the versions are not numeric.
    fn is_new(&self, object: &LazyObject) -> bool {
        match (object.version(), self.listed_version) {
            (Some(version), Some(listed_version)) => version > listed_version,
            _ => true,
        }
    }
}
