//! Lists and watches objects for a single reader.

use std::fmt::Debug;
use std::sync::{Arc, LazyLock};

use configurator_cluster::faults::watch_status;
use configurator_cluster::objects;
use configurator_cluster::{WatchBackoff, streaming_watcher};
use futures::stream::{self, BoxStream};
use futures::{StreamExt as _, TryStreamExt as _};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use kube::Resource;
use kube::api::{Api, ApiResource, ListParams, ObjectList};
use kube::runtime::WatchStreamExt as _;
use kube::runtime::watcher::{self, Event};
use prometheus_client::metrics::counter::Counter;
use serde::de::DeserializeOwned;

use super::Revocations;

/// The number of objects per page of a listing that is not streamed.
pub(super) const PAGE_SIZE: u32 = 500;

/// The number of errors after which a watch of this process started again.
pub(crate) static RESTARTS: LazyLock<Counter> = LazyLock::new(Counter::default);

/// An event of a watch. After an error, the watch retries.
pub(crate) type WatchEvent<K> = Result<Event<K>, WatchError>;
pub(crate) type Events<K> = BoxStream<'static, WatchEvent<K>>;

/// The parameters for opening a watch.
#[derive(Clone)]
pub(crate) struct Watch<K> {
    api: Api<K>,
    config: watcher::Config,
    is_streamed: bool,
    grant: Option<(Revocations, Arc<ResourceAttributes>)>,
}

impl<K: Resource + Clone + DeserializeOwned + Debug + Send + 'static> Watch<K> {
    pub(crate) fn new(api: Api<K>) -> Self {
        let config = watcher::Config::default().page_size(PAGE_SIZE);
        Self {
            api,
            config,
            is_streamed: false,
            grant: None,
        }
    }

    /// Sets the label selector. Empty selects all objects.
    pub(crate) fn labels(mut self, selector: &str) -> Self {
        self.config.label_selector = (!selector.is_empty()).then(|| selector.to_owned());
        self
    }

    /// Sets the field selector. Empty selects all objects.
    pub(crate) fn fields(mut self, selector: &str) -> Self {
        self.config.field_selector = (!selector.is_empty()).then(|| selector.to_owned());
        self
    }

    /// Asks the server to stream each listing as watch events. Neither side then buffers a page, and one request is enough.
    pub(super) fn streamed(mut self) -> Self {
        self.is_streamed = true;
        self
    }

    /// Makes [`events`](Self::events) list in pages of this size.
    pub(super) fn paged(mut self, size: u32) -> Self {
        (self.is_streamed, self.config.page_size) = (false, Some(size));
        self
    }

    /// Starts the watch over as soon as its account loses the permission, so that the server refuses it. Set the field selector first.
    pub(crate) fn revocable(
        mut self,
        revocations: &Revocations,
        resource: &ApiResource,
        namespace: &str,
    ) -> Self {
        let mut terms = self
            .config
            .field_selector
            .as_deref()
            .unwrap_or_default()
            .split(',');
        let access = ResourceAttributes {
            verb: Some("watch".to_owned()),
            group: Some(resource.group.clone()),
            resource: Some(resource.plural.clone()),
            namespace: Some(namespace.to_owned()),
            name: terms
                .find_map(|term| term.strip_prefix("metadata.name="))
                .map(str::to_owned),
            ..ResourceAttributes::default()
        };
        self.grant = Some((revocations.clone(), Arc::new(access)));
        self
    }

    /// Lists and watches the objects, and lists them again when the watch expires. `seed` determines the jitter of retries.
    pub(crate) fn events(&self, seed: u64) -> Events<K> {
        let Some((revocations, access)) = self.grant.clone() else {
            return self.open(seed);
        };
        let watch = self.clone();
        let watches = stream::repeat_with(move || {
            let revoked = revocations.revoked(watch.api.clone().into_client(), access.clone());
            watch.open(seed).take_until(revoked)
        });
        watches.flatten().boxed()
    }

    fn open(&self, seed: u64) -> Events<K> {
        let (api, config, is_streamed) = (self.api.clone(), self.config.clone(), self.is_streamed);
        let watchers = stream::repeat_with(move || {
            let events = match is_streamed {
                true => streaming_watcher(api.clone(), config.clone()),
                false => watcher::watcher(api.clone(), config.clone()).boxed(),
            };
            // The library lists again only after a 410 inside the stream, and would repeat an expired version forever.
            stream::unfold(Some(events), |events| async {
                let mut events = events?;
                let event = events.next().await?;
                let has_expired = event
                    .as_ref()
                    .is_err_and(|it| watch_status(it) == Some(410));
                Some((event, (!has_expired).then_some(events)))
            })
        });
        watchers
            .flatten()
            .backoff(WatchBackoff::new(seed))
            .inspect_err(|_| {
                RESTARTS.inc();
            })
            .map_err(WatchError::from)
            .boxed()
    }

    /// Lists the objects in pages. The list is at least as recent as this call.
    pub(crate) fn pages(&self) -> BoxStream<'static, kube::Result<ObjectList<K>>> {
        let params = ListParams {
            label_selector: self.config.label_selector.clone(),
            field_selector: self.config.field_selector.clone(),
            ..ListParams::default().limit(PAGE_SIZE)
        };
        let first = Some((self.api.clone(), params));
        stream::try_unfold(first, |next| async move {
            let Some((api, params)) = next else {
                return Ok::<_, kube::Error>(None);
            };
            let page = api.list(&params).await?;
            let next = objects::next_page(params, &page.metadata).map(|params| (api, params));
            Ok(Some((page, next)))
        })
        .boxed()
    }

    /// Lists the objects once, with the events of a watch that starts. Passes the version of the listing to `on_version`, if it is a
    /// number. An error ends the stream.
    pub(crate) fn listing(&self, on_version: impl Fn(u64) + Send + 'static) -> Events<K> {
        let pages = self
            .pages()
            .map_err(|error| WatchError::from(watcher::Error::InitialListFailed(error)));
        let pages = pages.map_ok(move |page| {
            if let Some(Ok(version)) = page
                .metadata
                .resource_version
                .as_deref()
                .map(str::parse::<u64>)
            {
                on_version(version);
            }
            let is_last = page.metadata.continue_.as_deref().is_none_or(str::is_empty);
            let events = page.items.into_iter().map(Event::InitApply);
            stream::iter(
                events
                    .chain(is_last.then_some(Event::InitDone))
                    .map(Ok::<_, WatchError>),
            )
        });
        stream::iter([Ok(Event::Init)])
            .chain(pages.try_flatten())
            .boxed()
    }
}

/// Converts the object of an event.
pub(crate) fn try_map<A, B>(
    event: Event<A>,
    convert: impl FnOnce(A) -> Result<B, WatchError>,
) -> WatchEvent<B> {
    Ok(match event {
        Event::Init => Event::Init,
        Event::InitApply(object) => Event::InitApply(convert(object)?),
        Event::InitDone => Event::InitDone,
        Event::Apply(object) => Event::Apply(convert(object)?),
        Event::Delete(object) => Event::Delete(convert(object)?),
    })
}

/// The reason why a watch failed.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{message}")]
pub struct WatchError {
    /// The HTTP status, or `None` if the server did not respond.
    pub status: Option<u16>,
    /// The message of the server or of the client.
    pub message: String,
}

impl WatchError {
    /// Returns whether the server refuses this watch. A connection error or an expired credential does not count.
    pub(crate) const fn is_denial(&self) -> bool {
        matches!(self.status, Some(403..=405))
    }
}

impl From<watcher::Error> for WatchError {
    fn from(error: watcher::Error) -> Self {
        Self {
            status: watch_status(&error),
            message: objects::describe_error(&error),
        }
    }
}
