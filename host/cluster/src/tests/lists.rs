//! Streamed lists that fail.

use std::convert::Infallible;
use std::future::ready;

use bytes::Bytes;
use futures::{StreamExt as _, stream};
use http::{Request, Response};
use http_body_util::StreamBody;
use hyper::body::Frame;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::client::Body;
use kube::runtime::watcher::{Config, Event};
use kube::{Api, Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::streaming_watcher;

/// A status, the events, and whether the stream ends after them.
type Reply = (u16, Vec<Value>, bool);

/// Gives these replies to streamed lists, and returns the object of each listing that completes.
async fn listings(replies: Vec<Reply>) -> Vec<String> {
    let count = replies.len();
    let mut replies = replies.into_iter().cycle();
    let server = tower::service_fn(move |request: Request<Body>| {
        let page = json!({"metadata": {"resourceVersion": "1"}, "items": [{"metadata": {"name": "paged"}}]});
        let (status, lines, ends) = match request.uri().to_string().contains("sendInitialEvents") {
            true => replies.next().unwrap(),
            false => (200, vec![page], true),
        };
        let frames = lines
            .into_iter()
            .map(|line| Ok::<_, Infallible>(Frame::data(Bytes::from(format!("{line}\n")))));
        let body = stream::iter(frames).chain(stream::pending().take(usize::from(!ends)));
        ready(
            Response::builder()
                .status(status)
                .body(StreamBody::new(body)),
        )
    });
    let api = Api::<ConfigMap>::all(Client::new(server, "default"));
    let mut events = streaming_watcher(api, Config::default()).take(20);
    let (mut listings, mut names) = (Vec::new(), String::new());
    while listings.len() < count {
        match events.next().await.expect("no listing completes") {
            Ok(Event::Init) => names.clear(),
            Ok(Event::InitApply(object)) => names += &object.name_any(),
            Ok(Event::InitDone) => listings.push(names.clone()),
            _ => {}
        }
    }
    listings
}

#[tokio::test(start_paused = true)]
async fn every_failure_of_a_streamed_list_leads_to_a_paged_list() {
    let added = || json!({"type": "ADDED", "object": {"metadata": {"name": "streamed"}}});
    let error = |code: u16| json!({"type": "ERROR", "object": {"status": "Failure", "code": code}});
    let end = json!({"type": "BOOKMARK", "object": {"apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"resourceVersion": "1", "annotations": {"k8s.io/initial-events-end": "true"}}}});
    let expiring = (200, vec![added(), end, error(410)], true);
    for failure in [
        (403, vec![], true),
        (422, vec![], true),
        (500, vec![], true),
        (200, vec![error(500)], true),
        (200, vec![added(), error(504)], false),
        (200, vec![added(), json!("garbage")], false),
        (200, vec![added()], true),
        (200, vec![added()], false),
    ] {
        assert_eq!(
            listings(vec![failure.clone()]).await,
            ["paged"],
            "{failure:?}"
        );
        assert_eq!(
            listings(vec![expiring.clone(), failure]).await,
            ["streamed", "paged"]
        );
    }
}
