//! Watches that transfer no listing. kube's watcher always lists first, so their clients hand it an empty list with the version to start at.

use configurator_cluster::objects::text;
use futures::StreamExt as _;
use http::{Method, Request, Response};
use kube::Client;
use kube::client::Body;
use serde_json::{Value, json};
use tower::BoxError;

use super::connection::parameter;
use super::watch::PAGE_SIZE;
use super::{Events, Revocations, Subject};
use crate::watching::watched::LazyObject;

/// Returns the changes after a version. Like any watch, it lists the objects once the server has forgotten its version.
pub(super) fn after(
    version: u64,
    subject: &Subject,
    client: &Client,
    revocations: &Revocations,
    seed: u64,
) -> Events<LazyObject> {
    let (namespace, client) = (client.default_namespace(), client.clone());
    let mut version = Some(version);
    let send = tower::service_fn(move |request: Request<Body>| {
        let (client, version) = (client.clone(), version.take_if(|_| is_list(&request)));
        async move {
            match version {
                Some(version) => Ok(empty_list(&version.to_string())),
                None => client.send(request).await,
            }
        }
    });
    let watch = subject.watch(&Client::new(send, namespace), revocations);
    // The empty list yields `Init` and `InitDone`.
    watch.paged(PAGE_SIZE).events(seed).skip(2).boxed()
}

/// Returns the changes from now on. An empty listing marks each start.
pub(super) fn from_now(
    subject: &Subject,
    client: &Client,
    revocations: &Revocations,
    seed: u64,
) -> Events<LazyObject> {
    let (namespace, client) = (client.default_namespace(), client.clone());
    let send = tower::service_fn(move |request: Request<Body>| {
        let (client, is_list) = (client.clone(), is_list(&request));
        async move {
            let response = client.send(request).await?;
            if !is_list || !response.status().is_success() {
                return Ok::<_, BoxError>(response);
            }
            let page: Page = serde_json::from_slice(&response.into_body().collect_bytes().await?)?;
            Ok(empty_list(text(&page.metadata, "/resourceVersion")))
        }
    });
    subject
        .watch(&Client::new(send, namespace), revocations)
        .paged(1)
        .events(seed)
}

#[derive(serde::Deserialize)]
struct Page {
    metadata: Value,
}

fn is_list(request: &Request<Body>) -> bool {
    request.method() == Method::GET && parameter(request, "watch=").is_none()
}

fn empty_list(version: &str) -> Response<Body> {
    let list = json!({"apiVersion": "v1", "kind": "List", "metadata": {"resourceVersion": version}, "items": []});
    Response::new(Body::from(list.to_string().into_bytes()))
}
