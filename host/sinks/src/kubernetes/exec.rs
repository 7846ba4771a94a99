//! Runs a command in a container, over a WebSocket connection to the API server.

mod faults;
mod own_pods;
mod stream;

use std::sync::Arc;

use configurator_cluster::RequestSender;
use configurator_cluster::identification::identify;
use configurator_cluster::impersonation::impersonate;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::request::{ExecRequest, KubernetesRequest, ObjectRef};
use configurator_core::result::SinkResponse;
use futures::FutureExt as _;
use http::{HeaderValue, Request, Response, StatusCode, header};
use http_body_util::{BodyExt as _, Limited};
use kube::Client;
use kube::client::{Body, Connection};
use tokio::time::timeout;

use super::{KubernetesSink, default_container, generic};
use crate::Scope;

/// The maximum size of a server's error, which may quote the encoded command twice.
const MAX_ERROR_BYTES: usize = 1 << 20;

/// Refuses an ordinary request to `pods/exec`, which no server can execute.
pub(super) fn refuse_subresource(request: &KubernetesRequest) -> Result<(), Fault> {
    match (
        &*request.group,
        &*request.plural,
        request.subresource.as_deref(),
    ) {
        ("", "pods", Some("exec")) => Err(Fault::new(
            FaultKind::UnsupportedResourceOperation,
            format!(
                "{request}: a Kubernetes request cannot run a command; use the SDK's `exec`, with a rule in spec.capabilities.exec"
            ),
        )),
        _ => Ok(()),
    }
}

impl KubernetesSink {
    /// Runs a command in its container, or else in the Pod's default one. The rules have then allowed every container.
    pub(super) async fn exec_in_any(
        &self,
        request: &ExecRequest,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        match self.exec(request, scope).await {
            // The text alone could be the output of a command that has run.
            Err(refusal)
                if request.container.is_none()
                    && refusal.status == Some(400)
                    && default_container::is_needed(&refusal) =>
            {
                let named = ExecRequest {
                    container: Some(self.default_container(&request.pod, refusal, scope).await?),
                    ..request.clone()
                };
                self.exec(&named, scope).await
            }
            result => result,
        }
    }

    /// Runs a command once. Each failure that may follow its start is an unknown outcome.
    async fn exec(&self, request: &ExecRequest, scope: &Scope) -> Result<SinkResponse, Fault> {
        let description = request.to_string();
        self.check_throttle(&description)?;
        self.refuse_own_pod(request, scope).await?;
        let request = Arc::new(request.clone());
        let limit = scope.timeout.unwrap_or(ExecRequest::DEFAULT_TIMEOUT);
        let running = async {
            let connection = self.connect(&request, scope).await?;
            let (exit_code, output) = stream::run(connection, &request, &scope.reservation).await?;
            if exit_code == 0 && input(&request).is_some() {
                self.confirm_node(&request, scope).await?;
            }
            Ok::<_, Fault>((exit_code, output))
        };
        let (exit_code, output) = timeout(limit, running).await.map_err(|_| {
            faults::unknown(
                &request,
                &format!("no exit code within the timeout of {limit:?}"),
            )
        })??;
        let response = self
            .background
            .run_for(output.size(), scope.owner, move || {
                request.respond(exit_code, &output.stdout, &output.stderr)
            });
        response
            .await
            .map_err(|error| generic(format!("{description}: {error}")))?
    }

    /// Checks that a success is not the API server's report of a lost node. A handshake without a command reaches the container runtime
    /// under the same permission, and starts nothing.
    async fn confirm_node(&self, request: &ExecRequest, scope: &Scope) -> Result<(), Fault> {
        let probe = ExecRequest {
            pod: request.pod.clone(),
            container: request.container.clone(),
            ..ExecRequest::default()
        };
        match self.connect(&Arc::new(probe), scope).await {
            Err(refusal) if faults::is_unreachable(&refusal.message) => Err(faults::unknown(
                request,
                "the API server lost its connection to the node",
            )),
            _ => Ok(()),
        }
    }

    async fn connect(
        &self,
        request: &Arc<ExecRequest>,
        scope: &Scope,
    ) -> Result<Connection, Fault> {
        let outgoing =
            self.pod_request(&request.pod, &format!("/exec?{}", query(request)), scope)?;
        let (sender, exec) = (self.requests.clone(), request.clone());
        let service = tower::service_fn(move |outgoing| {
            upgrade(sender.clone(), exec.clone(), outgoing).boxed()
        });
        let connection = Client::new(service, "").connect(outgoing).await;
        connection.map_err(|error| {
            if let kube::Error::Service(cause) = &error
                && let Some(fault) = cause.downcast_ref::<Fault>()
            {
                return fault.clone();
            }
            faults::of_error(request, &error)
        })
    }

    /// Returns a `GET` of the Pod's path and a suffix, as the Configurator's account.
    pub(super) fn pod_request(
        &self,
        pod: &ObjectRef,
        suffix: &str,
        scope: &Scope,
    ) -> Result<Request<Vec<u8>>, Fault> {
        let mut outgoing = Request::get(format!(
            "/api/v1/namespaces/{}/pods/{}{suffix}",
            pod.namespace, pod.name
        ))
        .body(Vec::new())
        .map_err(|error| generic(format!("the Pod {pod}: {error}")))?;
        if let Some(account) = &scope.service_account {
            impersonate(outgoing.headers_mut(), account)
                .map_err(|error| generic(format!("the Pod {pod}: {error}")))?;
        }
        if self.identifies_requests {
            identify(outgoing.headers_mut(), &scope.configurator);
        }
        Ok(outgoing)
    }
}

/// Returns the input, unless it is empty. A command without the stream reads an empty input.
fn input(request: &ExecRequest) -> Option<&[u8]> {
    request.stdin.as_deref().filter(|stdin| !stdin.is_empty())
}

fn query(request: &ExecRequest) -> String {
    form_urlencoded::Serializer::new(String::new())
        .extend_pairs(request.command.iter().map(|word| ("command", word)))
        .extend_pairs(request.container.iter().map(|name| ("container", name)))
        .extend_pairs(input(request).map(|_| ("stdin", "true")))
        .extend_pairs([("stdout", "true"), ("stderr", "true")])
        .finish()
}

/// Sends kube's handshake with one protocol. Classifies a refusal itself, because kube would log it with the arguments.
async fn upgrade(
    sender: RequestSender,
    request: Arc<ExecRequest>,
    mut outgoing: Request<Body>,
) -> Result<Response<Body>, Fault> {
    let protocol = match input(&request) {
        // The runtime refuses this protocol, and thus never tries the empty command of a probe.
        _ if request.command.is_empty() => "probe.configurator.dev",
        // Only version 5 can close the input. A server that lacks it refuses before the command starts.
        Some(_) => "v5.channel.k8s.io",
        // An API server relays version 4 unchanged. It translates version 5, and then reports a lost node as a success.
        None => "v4.channel.k8s.io",
    };
    outgoing.headers_mut().insert(
        header::SEC_WEBSOCKET_PROTOCOL,
        HeaderValue::from_static(protocol),
    );
    let response = sender.send(outgoing).await;
    let (head, body) = response
        .map_err(|error| faults::of_error(&request, &error))?
        .into_parts();
    if head.status == StatusCode::SWITCHING_PROTOCOLS {
        return Ok(Response::from_parts(head, Body::empty()));
    }
    let body = Limited::new(body, MAX_ERROR_BYTES).collect().boxed().await;
    Err(faults::of_refusal(
        &request,
        &head,
        &body.unwrap_or_default().to_bytes(),
    ))
}
