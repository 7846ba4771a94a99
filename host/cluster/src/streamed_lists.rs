//! Makes streamed lists consistent, and replaces those that fail.
//!
//! A *streamed list* is a watch that starts with the existing objects. kube requests it with `resourceVersion=0`, which allows data of any
//! age. A lagging API server could then show a deleted object in place of a newer one with the same name. The host would treat the newer
//! object as deleted.

use std::fmt::Debug;
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::{self, BoxStream};
use http::uri::InvalidUri;
use http::{Request, Uri};
use kube::client::Body;
use kube::runtime::watcher::{self, Event, InitialListStrategy};
use kube::{Api, Client, Resource};
use serde::de::DeserializeOwned;
use tower::BoxError;

/// The longest silence within a streamed list. A server or gateway that ignores the request to stream never marks the end of the list.
const MAX_SILENCE: Duration = Duration::from_secs(20);

type Events<K> = BoxStream<'static, watcher::Result<Event<K>>>;

/// Watches objects like kube's watcher, with streamed lists. Once a streamed list fails, ends early or stalls, the watcher lists in pages.
pub fn streaming_watcher<K>(api: Api<K>, config: watcher::Config) -> Events<K>
where
    K: Resource + Clone + DeserializeOwned + Debug + Send + 'static,
{
    let streamed = watcher::watcher(api.clone(), config.clone().streaming_lists()).boxed();
    let config = watcher::Config {
        initial_list_strategy: InitialListStrategy::ListWatch,
        ..config
    };
    let paged = futures::future::lazy(move |_| watcher::watcher(api, config).boxed());
    until_a_list_fails(streamed)
        .chain(stream::once(paged).flatten())
        .boxed()
}

#[derive(Clone, Copy)]
enum Phase {
    Starting,
    Listing,
    Watching,
}

fn until_a_list_fails<K: Send + 'static>(events: Events<K>) -> Events<K> {
    stream::unfold(
        (events, Phase::Starting),
        |(mut events, phase)| async move {
            let event = match phase {
                Phase::Listing => tokio::time::timeout(MAX_SILENCE, events.next())
                    .await
                    .ok()??,
                Phase::Starting | Phase::Watching => events.next().await?,
            };
            let phase = match (phase, &event) {
                (Phase::Starting | Phase::Listing, Err(error)) => {
                    tracing::debug!(%error, "a streamed list failed; the host lists in pages");
                    return None;
                }
                // kube starts over without an error if the stream ends early.
                (Phase::Listing, Ok(Event::Init)) => return None,
                (_, Ok(Event::Init)) => Phase::Listing,
                (_, Ok(Event::InitDone)) => Phase::Watching,
                // kube lists again after these two errors.
                (_, Err(watcher::Error::WatchError(status))) if status.code == 410 => {
                    Phase::Starting
                }
                (_, Err(watcher::Error::NoResourceVersion)) => Phase::Starting,
                _ => phase,
            };
            Some((event, (events, phase)))
        },
    )
    .boxed()
}

/// Returns a client whose streamed lists are at least as recent as their requests. The client sends other requests unchanged.
///
/// See [Streaming lists](https://kubernetes.io/docs/reference/using-api/api-concepts/#streaming-lists).
#[must_use]
pub fn with_consistent_lists(client: Client) -> Client {
    let namespace = client.default_namespace().to_owned();
    let send = tower::service_fn(move |mut request: Request<Body>| {
        let client = client.clone();
        async move {
            require_latest_version(request.uri_mut())?;
            client.send(request).await.map_err(BoxError::from)
        }
    });
    Client::new(send, namespace)
}

/// Removes `resourceVersion=0` from the URI of a streamed list. Without a version, the API server performs a consistent read.
fn require_latest_version(uri: &mut Uri) -> Result<(), InvalidUri> {
    let parameters = uri.query().unwrap_or_default().split('&');
    if parameters
        .clone()
        .any(|parameter| parameter == "sendInitialEvents=true")
    {
        let kept = Vec::from_iter(parameters.filter(|parameter| *parameter != "resourceVersion=0"));
        *uri = format!("{}?{}", uri.path(), kept.join("&")).parse()?;
    }
    Ok(())
}
