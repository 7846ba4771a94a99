//! Reads the log of a container.
//!
//! The API server passes the request on to a kubelet. A failure behind it concerns one Pod, and must not count as an outage of the API.

use std::fmt::Display;

use configurator_cluster::faults::{StatusBody, classify};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::kubernetes_call::{KubernetesCall, LogOptions};
use configurator_core::request::ObjectRef;
use configurator_core::result::SinkResponse;
use http::response::Parts;
use http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use kube::client::Body;

use super::chunks::Chunks;
use super::default_container;
use super::verbs::Sender;
use crate::Scope;

/// The number of bytes after which the sink stops reading an error response.
const MAX_ERROR_SIZE: usize = 64 << 10;
/// The number of bytes that suffice to recognize the error of a kubelet.
const MAX_KUBELET_ERROR: usize = 64;

impl Sender<'_> {
    pub(super) async fn log(
        &self,
        options: &LogOptions,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        match self.read_log(self.call.url(), options).await {
            Err(refusal)
                if options.container.is_none() && default_container::is_needed(&refusal) =>
            {
                let request = self.call.request();
                let pod = ObjectRef {
                    namespace: request.namespace.clone(),
                    name: request.name.clone(),
                };
                let container = self.sink.default_container(&pod, refusal, scope).await?;
                self.read_log(&self.call.container_url(&container), options)
                    .await
            }
            result => result,
        }
    }

    async fn read_log(&self, url: &str, options: &LogOptions) -> Result<SinkResponse, Fault> {
        let (call, description) = (self.call, self.call.to_string());
        let outgoing = self.with_headers(Request::get(url).body(Body::empty()))?;
        let (parts, mut body) = self.sink.open(&description, outgoing).await?.into_parts();
        self.warnings.receive(&description, &parts.headers, true);
        let needed = match parts.status {
            // The error of a kubelet ignores the limit.
            StatusCode::OK => options.needed_bytes() + MAX_KUBELET_ERROR,
            _ => MAX_ERROR_SIZE,
        };
        let mut chunks = Chunks::default();
        // A kubelet may ignore `limitBytes`.
        while chunks.size() < needed
            && let Some(frame) = body.frame().await
        {
            let frame = frame
                .map_err(|error| unreadable(call, &format!("the log was interrupted: {error}")))?;
            if let Ok(data) = frame.into_data() {
                chunks.push(data);
                self.reservation.grow_to(chunks.size() as u64).await?;
            }
        }
        if parts.status != StatusCode::OK {
            let status_body = self.sink.read_status(chunks, self.owner).await;
            return Err(refusal(call, &parts, &status_body));
        }
        let options = options.clone();
        let respond = move |log: Chunks| {
            let log = Vec::from_iter(log.into_parts()).concat();
            match options.kubelet_error(&log) {
                Some(error) if options.has_lost_previous(error) => Err(Fault::new(
                    FaultKind::ResourceNotFound,
                    format!(
                        "{description}: the kubelet has removed the previous container, and its log"
                    ),
                )),
                Some(error) => Err(unreadable(
                    &description,
                    &format!("the kubelet sent an error instead of the log: {error}…"),
                )),
                None => options.respond(&log),
            }
        };
        self.sink.read(call, chunks, self.owner, respond).await
    }
}

fn refusal(call: &KubernetesCall, parts: &Parts, body: &StatusBody) -> Fault {
    let fault = classify(&call.to_string(), false, parts.status, &parts.headers, body);
    let (pod, status) = (&call.request().name, parts.status.as_u16());
    let is_behind_server = match status {
        204 => return unreadable(call, "the Pod has no Node yet").with_status(status),
        400 if body
            .describe(parts.status)
            .contains("previous terminated container") =>
        {
            let message =
                format!("{call}: the container has not restarted, so it has no previous log");
            return Fault::new(FaultKind::ResourceNotFound, message).with_status(status);
        }
        // The container does not exist, or has not started.
        400 => true,
        // The Node may be gone, or may not know the Pod.
        404 => !body.is_about("pods", pod),
        500.. => fault.retry_after.is_none(),
        // The server reports a kubelet's refusal under this resource, and its own under `pods`.
        _ => body.is_about("pods/log", pod),
    };
    match is_behind_server {
        true => unreadable(call, &body.describe(parts.status)).with_status(status),
        false => fault,
    }
}

/// Returns a fault that the host retries, and that parks no run.
pub(super) fn unreadable(call: &impl Display, reason: &str) -> Fault {
    let message = format!("{call}: {reason}; check the container and the Pod's Node");
    Fault::new(FaultKind::ResourceMutation, message)
}
