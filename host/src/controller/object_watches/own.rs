//! A watch with a single watcher.

use std::sync::Arc;
use std::task::Poll;

use futures::stream::BoxStream;
use futures::{Stream, StreamExt as _, TryStreamExt as _, stream};
use kube::api::{Api, ListParams, ObjectList};
use kube::runtime::watcher::{self, Event, InitialListStrategy};
use kube::runtime::{WatchStreamExt as _, watcher as watch_kind};

use super::{ObjectEvent, Subject};
use crate::cluster::WatchBackoff;
use crate::objects;
use crate::watched::LazyObject;

/// The number of objects per page of a listing that is not streamed.
const PAGE_SIZE: u32 = 500;

/// The parameters for opening a watch.
#[derive(Clone)]
pub(crate) struct OwnWatch {
    pub subject: Arc<Subject>,
    /// The API that reads the subject's objects with the subject's account.
    pub api: Api<LazyObject>,
    /// The seed for jitter.
    pub seed: u64,
}

impl OwnWatch {
    /// Lists and watches the objects.
    pub(super) fn events(&self) -> BoxStream<'static, ObjectEvent> {
        // The server streams the list as watch events. Neither side buffers a page, and one request is enough.
        let config = watcher::Config {
            label_selector: selector(&self.subject.label_selector),
            field_selector: selector(&self.subject.field_selector),
            ..watcher::Config::default()
                .page_size(PAGE_SIZE)
                .streaming_lists()
        };
        watch_with_fallback(self.api.clone(), config, self.seed)
            .map_err(|error| objects::describe_error(&error))
            .boxed()
    }

    /// Lists the objects in pages. The list is at least as recent as this call.
    pub(crate) fn pages(
        &self,
    ) -> impl Stream<Item = Result<ObjectList<LazyObject>, kube::Error>> + Send + use<> {
        let params = ListParams {
            label_selector: selector(&self.subject.label_selector),
            field_selector: selector(&self.subject.field_selector),
            ..ListParams::default().limit(PAGE_SIZE)
        };
        let first = Some((self.api.clone(), params));
        stream::try_unfold(first, |next| async move {
            let Some((api, params)) = next else {
                return Ok(None);
            };
            let page = api.list(&params).await?;
            let next = objects::next_page(params, &page.metadata).map(|params| (api, params));
            Ok(Some((page, next)))
        })
    }
}

fn selector(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

/// Watches the objects. Restarts with a paged listing if the server refuses a streamed listing.
fn watch_with_fallback(
    api: Api<LazyObject>,
    config: watcher::Config,
    seed: u64,
) -> impl Stream<Item = watcher::Result<Event<LazyObject>>> + Send {
    let paged = watcher::Config {
        initial_list_strategy: InitialListStrategy::ListWatch,
        ..config.clone()
    };
    let backoff = move || WatchBackoff::new(seed);
    let streamed = watch_kind(api.clone(), config).backoff(backoff()).boxed();
    // Box the fallback, because a watch rarely needs it.
    let (mut events, mut fallback) = (streamed, Some(Box::new((api, paged))));
    stream::poll_fn(move |context| {
        let polled = events.poll_next_unpin(context);
        if let Poll::Ready(Some(Err(error))) = &polled
            && refuses_to_stream(error)
            && let Some(fallback) = fallback.take()
        {
            let (api, paged) = *fallback;
            events = watch_kind(api, paged).backoff(backoff()).boxed();
            return events.poll_next_unpin(context);
        }
        polled
    })
}

/// Returns whether the server rejected the parameters of a streamed listing.
fn refuses_to_stream(error: &watcher::Error) -> bool {
    matches!(error, watcher::Error::WatchStartFailed(kube::Error::Api(status)) if matches!(status.code, 400 | 422))
}
