//! The server's version and all its kinds. All Configurators of a host share each discovery.

mod kinds;
mod responses;

use std::sync::Arc;
use std::time::Duration;

use configurator_background::owners::Owner;
use configurator_cluster::faults::classify;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{Inquiry, api_version};
use configurator_core::result::SinkResponse;
use futures::future::BoxFuture;
use futures::{StreamExt as _, TryStreamExt as _};
use http::{HeaderValue, Request, StatusCode, header};
use kube::client::Body;
use serde::de::DeserializeOwned;
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout};

use self::kinds::GroupVersion;
use self::responses::{ResourceList, Root, Version};
use super::verbs::Sender;
use super::{KubernetesSink, generic, text};
use crate::response_budget::ResponseReservation;

/// The age up to which a result answers a handler. The server's own discovery lags about as much behind a new CRD.
const MAX_AGE: Duration = Duration::from_secs(1);
/// The timeout for a whole discovery, for which other requests wait.
const TIMEOUT: Duration = Duration::from_secs(25);
/// The timeout for one group version, on a server without aggregated discovery.
const GROUP_TIMEOUT: Duration = Duration::from_secs(5);
/// The number of concurrent requests to such a server.
const CONCURRENCY: usize = 16;
const JSON: &str = "application/json";
const AGGREGATED: &str = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,\
    application/json;g=apidiscovery.k8s.io;v=v2beta1;as=APIGroupDiscoveryList,application/json";

/// The last discoveries. A discovery holds its lock, so that concurrent requests wait for its result.
#[derive(Default)]
pub(super) struct Catalog {
    version: Mutex<Option<Discovery>>,
    kinds: Mutex<(Option<Discovery>, [Listing; 2])>,
}

struct Discovery {
    started_at: Instant,
    ended_at: Instant,
    result: Result<Arc<Discovered>, Fault>,
}

struct Discovered {
    documents: Vec<Document>,
    /// The group versions whose kinds are unknown.
    unknown: Vec<String>,
}

/// The last known content of `/api` or `/apis`.
#[derive(Default)]
struct Listing {
    etag: Option<HeaderValue>,
    versions: Vec<GroupVersion>,
}

impl Sender<'_> {
    pub(super) async fn discover(&self, inquiry: Inquiry) -> Result<SinkResponse, Fault> {
        let max_age = (!self.call.request().live).then_some(MAX_AGE);
        let found = self.sink.discover(inquiry, max_age).await?;
        if !found.unknown.is_empty() {
            self.warnings.report(&format!(
                "{}: the kinds of {} are unknown, because the API is unavailable; repair or delete its APIService",
                self.call,
                found.unknown.join(", ")
            ));
        }
        Ok(SinkResponse {
            query_objects: found.documents.clone(),
            ..SinkResponse::default()
        })
    }
}

impl KubernetesSink {
    /// Returns the result of [`Inquiry::Version`], or else that of [`Inquiry::Kinds`], as of at most `max_age` ago.
    ///
    /// # Errors
    /// Fails if that discovery has failed.
    pub async fn recent_discovery(
        &self,
        inquiry: Inquiry,
        max_age: Duration,
    ) -> Result<Vec<Document>, Fault> {
        let found = self.discover(inquiry, Some(max_age)).await?;
        Ok(found.documents.clone())
    }

    /// Without `max_age`, the result comes from a discovery that starts after this call.
    fn discover(
        &self,
        inquiry: Inquiry,
        max_age: Option<Duration>,
    ) -> BoxFuture<'_, Result<Arc<Discovered>, Fault>> {
        let asked_at = Instant::now();
        let is_recent = move |last: &Discovery| match max_age {
            Some(age) => asked_at.saturating_duration_since(last.ended_at) < age,
            None => last.started_at > asked_at,
        };
        Box::pin(async move {
            if inquiry == Inquiry::Version {
                let last = &mut *self.catalog.version.lock().await;
                return reuse_or(last, is_recent, self.discover_version()).await;
            }
            let (last, listings) = &mut *self.catalog.kinds.lock().await;
            reuse_or(last, is_recent, self.discover_kinds(listings)).await
        })
    }

    async fn discover_version(&self) -> Result<Discovered, Fault> {
        let version = self.fetch::<Version>("/version", JSON, None).await?;
        Ok(Discovered {
            documents: to_documents(version.map(|(version, _)| version))?,
            unknown: Vec::new(),
        })
    }

    async fn discover_kinds(&self, listings: &mut [Listing; 2]) -> Result<Discovered, Fault> {
        let [core, groups] = listings;
        futures::try_join!(self.update("/api", core), self.update("/apis", groups))?;
        let all = kinds::list(core.versions.iter().chain(&groups.versions));
        let unknown = all.iter().filter(|entry| entry.unavailable);
        Ok(Discovered {
            unknown: Vec::from_iter(unknown.map(|entry| api_version(entry.group, entry.version))),
            documents: to_documents(all)?,
        })
    }

    async fn update(&self, path: &str, listing: &mut Listing) -> Result<(), Fault> {
        let fetching = self.fetch::<Root>(path, AGGREGATED, listing.etag.as_ref());
        let Some((root, etag)) = fetching.await? else {
            return Ok(());
        };
        let is_aggregated = root.is_aggregated();
        let mut versions = root.into_versions();
        if !is_aggregated {
            let requests = versions.into_iter().map(|next| self.with_kinds(path, next));
            let responses = futures::stream::iter(Vec::from_iter(requests)).buffered(CONCURRENCY);
            versions = responses.try_collect().await?;
        }
        kinds::fill_gaps(&mut versions, &listing.versions);
        // The tag of a plain listing does not cover the kinds.
        let etag = etag.filter(|_| is_aggregated);
        *listing = Listing { etag, versions };
        Ok(())
    }

    /// Asks for the kinds of one group version. They stay unknown if an aggregated API may have caused a failure.
    async fn with_kinds(&self, root: &str, mut found: GroupVersion) -> Result<GroupVersion, Fault> {
        let path = format!("{root}/{}", api_version(&found.group, &found.version));
        match within(GROUP_TIMEOUT, self.fetch::<ResourceList>(&path, JSON, None)).await {
            Ok(list) => found.kinds = list.map(|(list, _)| list.into_kinds()),
            Err(fault) if found.group.contains('.') && fault.status != Some(429) => {}
            Err(fault) => return Err(fault),
        }
        Ok(found)
    }

    /// Returns a document with its tag, or `None` if it still has the tag `known`.
    async fn fetch<T: DeserializeOwned + Send + 'static>(
        &self,
        path: &str,
        accept: &str,
        known: Option<&HeaderValue>,
    ) -> Result<Option<(T, Option<HeaderValue>)>, Fault> {
        let subject = format!("discovery: get {path}");
        let mut outgoing = Request::get(path).header(header::ACCEPT, accept);
        if let Some(known) = known {
            outgoing = outgoing.header(header::IF_NONE_MATCH, known);
        }
        let outgoing = outgoing
            .body(Body::empty())
            .map_err(|error| generic(format!("{subject}: {error}")))?;
        let (reservation, owner) = (ResponseReservation::default(), Owner::default());
        let (mut parts, body) = self.exchange(&subject, outgoing, &reservation, 0).await?;
        if known.is_some() && parts.status == StatusCode::NOT_MODIFIED {
            return Ok(None);
        }
        if !parts.status.is_success() {
            let body = self.read_status(body, owner).await;
            let mut fault = classify(&subject, false, parts.status, &parts.headers, &body);
            // A straight-line handler would take this for an empty result.
            if parts.status == StatusCode::NOT_FOUND {
                fault.kind = FaultKind::UnsupportedResourceOperation;
            }
            return Err(fault);
        }
        let parse = |body| Ok(serde_json::from_str::<T>(&text(body)?));
        let parsed = self.read(&subject, body, owner, parse).await?;
        let parsed = parsed
            .map_err(|error| generic(format!("{subject}: the response cannot be read: {error}")))?;
        Ok(Some((parsed, parts.headers.remove(header::ETAG))))
    }
}

/// Returns the result of the last discovery if it is recent, and otherwise runs the next.
async fn reuse_or(
    last: &mut Option<Discovery>,
    is_recent: impl FnOnce(&Discovery) -> bool,
    next: impl Future<Output = Result<Discovered, Fault>>,
) -> Result<Arc<Discovered>, Fault> {
    if let Some(last) = last.as_ref().filter(|last| is_recent(last)) {
        return last.result.clone();
    }
    let started_at = Instant::now();
    let result = within(TIMEOUT, next).await.map(Arc::new);
    *last = Some(Discovery {
        started_at,
        ended_at: Instant::now(),
        result: result.clone(),
    });
    result
}

async fn within<T>(
    limit: Duration,
    request: impl Future<Output = Result<T, Fault>>,
) -> Result<T, Fault> {
    timeout(limit, request).await.unwrap_or_else(|_| {
        let message = format!("discovery: no response within {limit:?}");
        Err(Fault::new(FaultKind::ApiServerUnavailable, message))
    })
}

fn to_documents(values: impl IntoIterator<Item: serde::Serialize>) -> Result<Vec<Document>, Fault> {
    let documents = values.into_iter().map(|value| Document::of(&value));
    Result::from_iter(documents).map_err(|error| generic(format!("discovery: {error}")))
}
