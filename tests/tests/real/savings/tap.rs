//! A layer between a host and its API that records requests and disturbs watches.

use std::sync::{Arc, Mutex};

use anyhow::{Result, anyhow, ensure};
use bytes::Bytes;
use futures::{StreamExt as _, stream};
use http::{Request, Response};
use http_body::Frame;
use http_body_util::{BodyExt as _, StreamBody};
use kube::Client;
use kube::client::Body;
use tokio::sync::watch;

/// The resources of the handlers' objects and of their inventories.
const RESOURCES: [&str; 7] = [
    "configmaps",
    "deployments",
    "objectsets",
    "serviceaccounts",
    "services",
    "sites",
    "things",
];

const EXPIRED: &str = concat!(
    r#"{"type":"ERROR","object":{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Expired","message":"too old resource version","code":410}}"#,
    "\n"
);

/// The disturbances of watches.
#[derive(Clone, Copy, Default)]
pub struct Faults {
    /// Each watch has one of these bits, and delivers nothing while it is set.
    pub lagging: u8,
    /// An increase breaks the open watches.
    pub cuts: u32,
    /// An increase ends the open watches with 410 Gone.
    pub expiries: u32,
    /// True if new watches fail.
    pub refuses: bool,
}

/// Sees only the requests for [`RESOURCES`]. Clones share state.
#[derive(Clone, Default)]
pub struct Tap {
    pub faults: watch::Sender<Faults>,
    requests: Arc<Mutex<Vec<String>>>,
}

impl Tap {
    /// Returns the requests since the last call, such as `list services` and `patch services/web`.
    pub fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.requests.lock().unwrap())
    }

    pub fn in_front_of(&self, client: Client) -> Client {
        let (tap, mut bit) = (self.clone(), 1_u8);
        let service = tower::service_fn(move |request: Request<Body>| {
            let line = describe(&request);
            let is_watch = line.as_ref().is_some_and(|line| line.starts_with("watch"));
            tap.requests.lock().unwrap().extend(line);
            bit = bit.rotate_left(is_watch.into());
            send(
                client.clone(),
                request,
                is_watch.then(|| tap.faults.subscribe()),
                bit,
            )
        });
        Client::new(service, "default")
    }
}

fn describe(request: &Request<Body>) -> Option<String> {
    let segments = request.uri().path().split('/');
    let target = Vec::from_iter(segments.skip_while(|segment| !RESOURCES.contains(segment)));
    let is_watch = request
        .uri()
        .query()
        .is_some_and(|query| query.contains("watch=true"));
    let verb = match (request.method().as_str(), target.len()) {
        (_, 0) => return None,
        ("GET", 1) if is_watch => "watch",
        ("GET", 1) => "list",
        (method, _) => method,
    };
    Some(format!("{} {}", verb.to_lowercase(), target.join("/")))
}

type Frames = stream::BoxStream<'static, Result<Frame<Bytes>>>;

async fn send(
    client: Client,
    request: Request<Body>,
    faults: Option<watch::Receiver<Faults>>,
    bit: u8,
) -> Result<Response<StreamBody<Frames>>> {
    let start = faults
        .as_ref()
        .map(|faults| *faults.borrow())
        .unwrap_or_default();
    ensure!(!start.refuses, "the test refuses watches");
    let (parts, body) = client.send(request).await?.into_parts();
    let frames = stream::unfold(Some((body, faults)), move |state| async move {
        let (mut body, mut faults) = state?;
        loop {
            let now = faults
                .as_mut()
                .map_or(start, |faults| *faults.borrow_and_update());
            if now.expiries != start.expiries {
                return Some((
                    Ok(Frame::data(Bytes::from_static(EXPIRED.as_bytes()))),
                    None,
                ));
            }
            if now.cuts != start.cuts {
                return Some((Err(anyhow!("the test has cut the watch")), None));
            }
            let frame = tokio::select! {
                biased;
                Some(()) = async { faults.as_mut()?.changed().await.ok() } => continue,
                frame = body.frame(), if now.lagging & bit == 0 => frame?,
                else => return None,
            };
            return Some((frame.map_err(anyhow::Error::from), Some((body, faults))));
        }
    });
    Ok(Response::from_parts(
        parts,
        StreamBody::new(frames.fuse().boxed()),
    ))
}
