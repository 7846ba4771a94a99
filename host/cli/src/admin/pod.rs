//! Reaches the admin socket of a host in a Pod.
//!
//! `kubectl exec` starts `configurator admin-relay` there, which joins its standard streams to the socket. The API server authorizes and
//! audits the call as `pods/exec`, so the host needs no additional port.

use std::io::{self, Write as _};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use clap::Args;
use configurator_host::preview::PreviewRequest;
use k8s_openapi::api::authorization::v1::{ResourceAttributes, SelfSubjectAccessReview};
use kube::Client;
use kube::api::{Api, PostParams};
use tokio::io::AsyncReadExt as _;
use tokio::process::Command;

use crate::connection::ConnectionArgs;
use crate::escape::Escaped;
use crate::host_pods::HostPodsArgs;
use crate::output::Stream;

/// The size up to which an error shows the messages of kubectl, in bytes.
const MAX_MESSAGES: u64 = 4096;
/// The time that a failed kubectl gets to say why.
const EXIT_PATIENCE: Duration = Duration::from_secs(2);

/// The time for which the console waits to learn whether it may offer plans.
const REVIEW_TIMEOUT: Duration = Duration::from_secs(5);

/// The Pods of the hosts, and their cluster.
#[derive(Args, Clone)]
pub struct Pods {
    #[command(flatten)]
    hosts: HostPodsArgs,
    #[command(flatten)]
    pub cluster: ConnectionArgs,
}

impl Pods {
    /// Returns whether the user may run a command in the Pods. An unanswered review counts as a denial.
    pub async fn are_permitted(&self, client: &Client) -> bool {
        let attributes = ResourceAttributes {
            namespace: Some(self.hosts.host_namespace.clone()),
            verb: Some("create".into()),
            resource: Some("pods".into()),
            subresource: Some("exec".into()),
            ..ResourceAttributes::default()
        };
        let mut review = SelfSubjectAccessReview::default();
        review.spec.resource_attributes = Some(attributes);
        let (reviews, params) = (Api::all(client.clone()), PostParams::default());
        let answer = tokio::time::timeout(REVIEW_TIMEOUT, reviews.create(&params, &review)).await;
        matches!(answer, Ok(Ok(SelfSubjectAccessReview { status: Some(status), .. })) if status.allowed)
    }

    /// Sends a request to one of the hosts, and returns the response.
    pub(super) async fn exchange(
        &self,
        request: PreviewRequest,
        executes: bool,
    ) -> Result<Vec<u8>> {
        let pod = async { self.hosts.running(&self.cluster.client().await?).await }.await.context(
            "planning requires a running host, and there is none in a Pod; for a local one, pass --data-dir, --admin-socket or --config",
        )?;
        let mut kubectl = Command::from(self.hosts.exec(&self.cluster, &pod, &["--stdin"])?)
            .arg("admin-relay")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .context("cannot run kubectl, which must be on the PATH")?;
        let pipes = (kubectl.stdout.take().zip(kubectl.stdin.take())).zip(kubectl.stderr.take());
        let ((output, input), errors) = pipes.context("kubectl has no pipes")?;
        let error = match super::exchange(tokio::io::join(output, input), request, executes).await {
            Ok(response) => return Ok(response),
            Err(error) => error,
        };
        let (mut errors, mut messages) = (errors.take(MAX_MESSAGES), Vec::new());
        // A kubectl that still runs has nothing more to say.
        let _ = tokio::time::timeout(EXIT_PATIENCE, errors.read_to_end(&mut messages)).await;
        Err(match String::from_utf8_lossy(&messages).trim() {
            "" => error.context(format!("the Pod {pod} has sent no plan")),
            messages => anyhow!(
                "cannot plan in the Pod {pod}, which needs the permission `create pods/exec` and a host of 0.5.0 or later: {}",
                Escaped(messages)
            ),
        })
    }
}

/// Joins the standard streams to the socket of a local host, until that has responded.
///
/// # Errors
/// Fails if the host is unreachable, or a stream breaks.
pub fn relay(path: &Path) -> Result<()> {
    let mut socket = UnixStream::connect(path).with_context(|| super::unreachable_at(path))?;
    let mut requests = socket.try_clone()?;
    std::thread::spawn(move || {
        // Either way the client has gone, which ends the plan.
        let _ = io::copy(&mut io::stdin(), &mut requests);
        let _ = requests.shutdown(Shutdown::Both);
    });
    io::copy(&mut socket, &mut Stream::Stdout)?;
    Ok(Stream::Stdout.flush()?)
}
