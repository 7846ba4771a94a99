//! Counts the requests of each Configurator.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use configurator_core::request::SinkName;
use kube::Client;
use kube::client::Body;
use parking_lot::Mutex;
use serde::Serialize;

use super::request::RequestInfo;

/// The maximum number of request classes per Configurator. The host counts requests in additional classes without their verb and resource.
const MAX_CLASSES: usize = 256;

/// The properties by which the host counts requests.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct RequestClass {
    /// The server.
    pub target: SinkName,
    /// The verb, or the HTTP method.
    pub verb: String,
    /// The plural of a Kubernetes resource, with its subresource. Empty for other servers.
    pub resource: String,
    /// The HTTP status, or 0 if no response arrived. Store responses count as 200, 404 or 409.
    pub status: u16,
}

/// The counts by Configurator. Clones share them.
#[derive(Clone, Default)]
pub(super) struct Counters(Arc<Mutex<HashMap<String, BTreeMap<RequestClass, u64>>>>);

impl Counters {
    pub(super) fn count(&self, request: RequestInfo, status: u16) {
        let RequestInfo {
            configurator,
            target,
            verb,
            resource,
            ..
        } = request;
        let mut all = self.0.lock();
        let counts = all.entry(configurator).or_default();
        let mut class = RequestClass {
            target,
            verb,
            resource,
            status,
        };
        if counts.len() >= MAX_CLASSES && !counts.contains_key(&class) {
            (class.verb, class.resource) = Default::default();
        }
        *counts.entry(class).or_default() += 1;
    }

    pub(super) fn of(&self, configurator: &str) -> BTreeMap<RequestClass, u64> {
        self.0.lock().get(configurator).cloned().unwrap_or_default()
    }

    /// Returns a client that counts the requests that identify a Configurator.
    pub(super) fn wrap_client(&self, client: Client) -> Client {
        let (namespace, counters) = (client.default_namespace().to_owned(), self.clone());
        let send = tower::service_fn(move |request: http::Request<Body>| {
            let (client, counters) = (client.clone(), counters.clone());
            async move {
                let info = RequestInfo::of_http(&request);
                let response = client.send(request).await;
                if let Some(info) = info {
                    counters.count(
                        info,
                        response
                            .as_ref()
                            .map_or(0, |response| response.status().as_u16()),
                    );
                }
                response
            }
        });
        Client::new(send, namespace)
    }
}
