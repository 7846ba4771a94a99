//! A watch with a single watcher.

use std::sync::Arc;

use futures::stream::BoxStream;
use futures::{Stream, StreamExt as _, TryStreamExt as _, stream};
use kube::api::{Api, ListParams, ObjectList};
use kube::runtime::{WatchStreamExt as _, watcher};

use super::{ObjectEvent, Subject};
use crate::cluster::{WatchBackoff, streaming_watcher};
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
            ..watcher::Config::default().page_size(PAGE_SIZE)
        };
        streaming_watcher(self.api.clone(), config)
            .backoff(WatchBackoff::new(self.seed))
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
