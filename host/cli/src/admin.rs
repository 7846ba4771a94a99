//! The admin socket, on which `configurator plan` and `configurator undo` reach a running host.
//!
//! Each connection carries one request and one response, in length-prefixed frames. If the request includes a module, the client sends the
//! module in a separate frame. For a host in a Pod, [`pod`] carries the same frames.

pub mod pod;

use std::fs::Permissions;
use std::os::unix::fs::{FileTypeExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use bytes::Bytes;
use configurator_host::preview::{Preview, PreviewRequest, Previewer};
use configurator_modules::MAX_MODULE_SIZE;
use futures::{SinkExt as _, StreamExt as _};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{UnixListener, UnixStream};
use tokio_util::codec::{Framed, LengthDelimitedCodec};
use tokio_util::task::AbortOnDropHandle;

use crate::escape::Escaped;
use crate::settings::Settings;

/// The time that a client allows for the transfer, in addition to the deadline of its preview.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Serialize, Deserialize)]
struct AdminRequest {
    request: PreviewRequest,
    has_module: bool,
    executes: bool,
}

/// A socket that the host serves. Dropping it removes the file.
pub struct AdminSocket {
    path: PathBuf,
    _task: AbortOnDropHandle<()>,
}

impl Drop for AdminSocket {
    fn drop(&mut self) {
        // The next host replaces a leftover file.
        let _ = std::fs::remove_file(&self.path);
    }
}

/// Returns the path of the socket, if the settings define one.
pub fn path_of(settings: &Settings) -> Option<PathBuf> {
    settings
        .admin_socket
        .clone()
        .or_else(|| Some(settings.data_dir.as_ref()?.join("admin.sock")))
}

/// Serves the socket if the settings define a path for it. The host works without the socket, so it only logs a failure.
pub async fn serve(settings: &Settings, previewer: Previewer) -> Option<AdminSocket> {
    let path = path_of(settings)?;
    let listener = bind(&path).await.inspect_err(|error| {
        tracing::warn!("`configurator plan` cannot reach this host: {}: {error}; set admin_socket to another path", path.display());
    }).ok()?;
    let task = tokio::spawn(async move {
        loop {
            let Ok((stream, _)) = listener.accept().await else {
                // The process is probably out of file descriptors.
                tokio::time::sleep(Duration::from_secs(1)).await;
                continue;
            };
            let previewer = previewer.clone();
            tokio::spawn(async move {
                if let Err(error) = handle_connection(stream, &previewer).await {
                    tracing::warn!("a request on the admin socket failed: {error:#}");
                }
            });
        }
    });
    Some(AdminSocket {
        path,
        _task: AbortOnDropHandle::new(task),
    })
}

async fn bind(path: &Path) -> std::io::Result<UnixListener> {
    let is_socket = path
        .symlink_metadata()
        .is_ok_and(|file| file.file_type().is_socket());
    if is_socket && UnixStream::connect(path).await.is_err() {
        std::fs::remove_file(path)?;
    }
    let listener = UnixListener::bind(path)?;
    std::fs::set_permissions(path, Permissions::from_mode(0o600))?;
    Ok(listener)
}

async fn handle_connection(stream: UnixStream, previewer: &Previewer) -> Result<()> {
    // Another user may have connected before the host set the permissions.
    let user = stream.peer_cred()?.uid();
    ensure!(
        user == 0 || user == rustix::process::geteuid().as_raw(),
        "the user {user} does not own this host; run the command as the host's user"
    );
    let mut frames = framed(stream);
    let AdminRequest {
        mut request,
        has_module,
        executes,
    } = serde_json::from_slice(&receive(&mut frames).await?)?;
    if has_module {
        request.module = Some(receive(&mut frames).await?);
    }
    let working = async {
        match executes {
            true => previewer.undo(request).await,
            false => previewer.plan(request).await,
        }
    };
    let preview = tokio::select! {
        preview = working => preview.map_err(|error| error.to_string()),
        // The client disconnected.
        _ = frames.next() => return Ok(()),
    };
    Ok(frames
        .send(Bytes::from(serde_json::to_vec(&preview)?))
        .await?)
}

/// The way to a running host.
#[derive(Clone)]
pub enum Host {
    /// The path of its socket.
    Local(PathBuf),
    /// Any of the hosts in a cluster.
    InPod(Box<pod::Pods>),
}

impl Host {
    /// Requests a preview. With `executes`, the host also executes the undo.
    ///
    /// # Errors
    /// Fails if the host is unreachable or cannot compute the preview.
    pub async fn preview(&self, request: PreviewRequest, executes: bool) -> Result<Preview> {
        let response = match self {
            Self::InPod(pods) => pods.exchange(request, executes).await?,
            Self::Local(path) => {
                let stream = UnixStream::connect(path)
                    .await
                    .with_context(|| unreachable_at(path))?;
                exchange(stream, request, executes).await?
            }
        };
        serde_json::from_slice::<Result<Preview, String>>(&response)?
            .map_err(|message| anyhow!("{}", Escaped(message)))
    }
}

fn unreachable_at(path: &Path) -> String {
    format!(
        "cannot reach a host at {}; start it with `configurator run`",
        path.display()
    )
}

/// Sends a request, and returns the response.
async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    mut request: PreviewRequest,
    executes: bool,
) -> Result<Vec<u8>> {
    let mut frames = framed(stream);
    let deadline = Duration::from_secs(request.timeout_seconds).saturating_add(TRANSFER_TIMEOUT);
    let module = request.module.take();
    let encoded = serde_json::to_vec(&AdminRequest {
        request,
        has_module: module.is_some(),
        executes,
    })?;
    let exchange = async {
        for frame in [encoded].into_iter().chain(module) {
            frames.send(Bytes::from(frame)).await?;
        }
        receive(&mut frames)
            .await
            .context("the host sent no plan; see its log")
    };
    tokio::time::timeout(deadline, exchange)
        .await
        .context("the host did not respond in time")?
}

fn framed<S: AsyncRead + AsyncWrite>(stream: S) -> Framed<S, LengthDelimitedCodec> {
    LengthDelimitedCodec::builder()
        .max_frame_length(MAX_MODULE_SIZE as usize)
        .new_framed(stream)
}

async fn receive(
    frames: &mut Framed<impl AsyncRead + Unpin, LengthDelimitedCodec>,
) -> Result<Vec<u8>> {
    Ok(frames
        .next()
        .await
        .context("the connection was closed")??
        .into())
}
