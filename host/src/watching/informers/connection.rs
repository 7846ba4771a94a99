//! Follows the requests of a watch. kube's watcher reports a failure, but resumes without an event.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::{StreamExt as _, stream};
use http::{Method, Request, Response};
use http_body_util::{BodyStream, StreamBody};
use kube::Client;
use kube::client::Body;
use kube::runtime::watcher::Event;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::Events;

/// The longest time for which one authorization is valid. kube asks the server to end a watch after 290 s, which a gateway may ignore.
const MAX_RESPONSE_TIME: Duration = Duration::from_secs(293);
/// The time after which a request to resume a watch counts as stalled.
const MAX_RESUME_TIME: Duration = Duration::from_secs(5);

/// The progress of a watch's requests.
#[derive(Clone, Copy)]
pub(super) enum Progress {
    /// The watch is about to request a listing.
    Listing,
    /// The server has not yet responded to the request to resume.
    Stalled,
    /// The server has accepted a watch request. The request continues from this version, if it names one.
    Accepted(Option<u64>),
}

/// Watches with `open`, for a reader that discards its objects at a [denial](super::WatchError::is_denial). A resumed watch would deliver
/// only later changes, so this watch lists again as soon as the server accepts it.
pub(crate) fn relisting_after_denial<K: Send + 'static>(
    client: Client,
    open: impl Fn(Client) -> Events<K> + Send + 'static,
) -> Events<K> {
    observed(client, open, Arc::new(|_: Progress| ()))
}

/// Works like [`relisting_after_denial`], and calls `on_accepted` whenever the server accepts a watch request.
pub(crate) fn reporting_acceptance<K: Send + 'static>(
    client: Client,
    open: impl Fn(Client) -> Events<K> + Send + 'static,
    on_accepted: impl Fn() + Send + Sync + 'static,
) -> Events<K> {
    let observer = move |progress: Progress| {
        if let Progress::Accepted(_) = progress {
            on_accepted();
        }
    };
    observed(client, open, Arc::new(observer))
}

type Observer = Arc<dyn Fn(Progress) + Send + Sync>;

/// Works like [`relisting_after_denial`], and reports the progress.
pub(super) fn observed<K: Send + 'static>(
    client: Client,
    open: impl Fn(Client) -> Events<K> + Send + 'static,
    observer: Observer,
) -> Events<K> {
    let watches = stream::repeat_with(move || {
        let connection = Arc::new(Connection {
            client: client.clone(),
            observer: observer.clone(),
            is_denied: AtomicBool::new(false),
            relist: CancellationToken::new(),
        });
        let events = open(connection.clone().into_client())
            .take_until(connection.relist.clone().cancelled_owned());
        events.inspect(move |event| match event {
            Ok(Event::Init) => connection.is_denied.store(false, Ordering::Relaxed),
            Err(error) if error.is_denial() => connection.is_denied.store(true, Ordering::Relaxed),
            _ => {}
        })
    });
    watches.flatten().boxed()
}

struct Connection {
    client: Client,
    observer: Observer,
    /// True if the server has denied a request since the last listing started.
    is_denied: AtomicBool,
    relist: CancellationToken,
}

impl Connection {
    fn into_client(self: Arc<Self>) -> Client {
        let namespace = self.client.default_namespace().to_owned();
        let send = tower::service_fn(move |request: Request<Body>| {
            let connection = self.clone();
            async move {
                let (head, body) = connection.send(request).await?.into_parts();
                let frames = BodyStream::new(body).take_until(sleep(MAX_RESPONSE_TIME));
                Ok::<_, kube::Error>(Response::from_parts(head, StreamBody::new(frames)))
            }
        });
        Client::new(send, namespace)
    }

    async fn send(&self, request: Request<Body>) -> kube::Result<Response<Body>> {
        // The access reviews of a revocable watch use this client too.
        if request.method() != Method::GET {
            return self.client.send(request).await;
        }
        let is_watch = parameter(&request, "watch=").is_some();
        let is_resumed = is_watch && parameter(&request, "sendInitialEvents=").is_none();
        let version = parameter(&request, "resourceVersion=").filter(|_| is_resumed);
        let version: Option<u64> = version.and_then(|version| version.parse().ok());
        if !is_resumed && parameter(&request, "continue=").is_none() {
            (self.observer)(Progress::Listing);
        }
        let mut sending = pin!(self.client.send(request));
        let response = match timeout(MAX_RESUME_TIME, &mut sending).await {
            Ok(response) => response?,
            Err(_) => {
                if is_resumed {
                    (self.observer)(Progress::Stalled);
                }
                sending.await?
            }
        };
        if is_watch && response.status().is_success() {
            if self.is_denied.load(Ordering::Relaxed) {
                // This drops the watcher. It must not deliver an event first.
                self.relist.cancel();
                return std::future::pending().await;
            }
            (self.observer)(Progress::Accepted(version));
        }
        Ok(response)
    }
}

pub(super) fn parameter<'a>(request: &'a Request<Body>, prefix: &str) -> Option<&'a str> {
    let mut parameters = request.uri().query()?.split('&');
    parameters.find_map(|parameter| parameter.strip_prefix(prefix))
}
