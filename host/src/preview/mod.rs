//! Previews the changes that a Configurator would make, and undoes the last change of a desired set. See `docs/how-to/rollouts.md` for usage.
//!
//! A preview calls the real handlers and checks their output as a run does. It executes reads, sends Kubernetes writes as dry runs, keeps
//! store writes in memory, and sends nothing to HTTP endpoints or extensions. It bypasses [decorated
//! sinks](crate::host::HostBuilder::decorate_sinks).
//!
//! An *owner* is a watched object whose run the preview simulates.

mod undo;

use std::sync::{Arc, Weak};
use std::time::Duration;

use configurator_cluster::impersonation::{acting_as, acting_as_user};
use configurator_cluster::objects;
use configurator_resource as resource;
use futures::future::BoxFuture;
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::Client;
use kube::api::ListParams;
use tokio::sync::Mutex;

use crate::configurator::reconciler::preview::load;
pub use crate::effects::dry_run::change::{Approximation, Change, ChangeAction, FieldChange};
use crate::host_context::HostContext;
use crate::planner::PreviewConfigurator;
pub use crate::planner::error::PreviewError;
use crate::planner::owners::{Owner, OwnerFinder};
pub use crate::planner::report::{OwnerPreview, Preview};
pub use crate::planner::request::{PreviewRequest, Subject};
use crate::planner::runner::{Clients, Runner};

/// The number of owners that the host previews concurrently. Each sends one request at a time.
const CONCURRENCY: usize = 4;

/// A handle that computes previews on a running host, one at a time.
///
/// A request may name any declaration and module, so its author can read everything that the host can read. Accept requests only from
/// operators.
#[derive(Clone)]
pub struct Previewer {
    host: Weak<HostContext>,
    lock: Arc<Mutex<()>>,
}

impl Previewer {
    pub(crate) fn new(host: &Arc<HostContext>) -> Self {
        Self {
            host: Arc::downgrade(host),
            lock: Arc::default(),
        }
    }

    /// Returns the changes that the host would make. Changes nothing.
    ///
    /// # Errors
    /// Fails if the host cannot load the Configurator or a named owner, or if the deadline passes.
    pub async fn plan(&self, request: PreviewRequest) -> Result<Preview, PreviewError> {
        self.handle(request, false).await
    }

    /// Works like [`plan`](Self::plan), for [`Subject::Undone`] or [`Subject::Released`]. If the preview has no errors, also annotates the
    /// owner so that the host executes the plan.
    ///
    /// # Errors
    /// Fails in the same cases as `plan`, or if the host cannot annotate the owner.
    pub async fn undo(&self, request: PreviewRequest) -> Result<Preview, PreviewError> {
        self.handle(request, true).await
    }

    /// Returns a boxed future, so that calling crates do not compile the future's code again.
    fn handle(
        &self,
        request: PreviewRequest,
        executes: bool,
    ) -> BoxFuture<'_, Result<Preview, PreviewError>> {
        Box::pin(async move {
            let host = self.host.upgrade().ok_or(PreviewError::Stopped)?;
            let seconds = request.timeout_seconds;
            let work = async {
                let _guard = self.lock.lock().await;
                preview(&host, request, executes).await
            };
            tokio::time::timeout(Duration::from_secs(seconds), work)
                .await
                .map_err(|_| PreviewError::Timeout(seconds))?
        })
    }
}

async fn preview(
    host: &HostContext,
    mut request: PreviewRequest,
    executes: bool,
) -> Result<Preview, PreviewError> {
    let (declared, stored) = declaration(&host.client, &request).await?;
    let shows_rollout = matches!(request.subject, Subject::All | Subject::Stored(_));
    let is_supplied = request.declaration.is_some()
        || request.module.is_some()
        || request.user.is_some()
        || matches!(request.subject, Subject::Applied(_));
    let manifests = match &mut request.subject {
        Subject::Applied(manifests) => manifests,
        _ => &mut Vec::new(),
    };
    let given = manifests.len();
    let mut loaded = load(
        host,
        &declared,
        &stored,
        request.module.map(Into::into),
        (manifests, shows_rollout),
    )
    .await
    .map_err(|refusal| PreviewError::Invalid(refusal.message))?;
    loaded.sends_reads = request.sends_reads || !is_supplied;
    if given > 0 && manifests.is_empty() {
        request.subject = Subject::All;
    }
    if !loaded.configurator.has_runs() {
        return match request.subject {
            Subject::All | Subject::Applied(_) => Ok(Preview {
                module: loaded.module.digest().to_owned(),
                kind: loaded.resource.kind.clone(),
                owners: Vec::new(),
                is_truncated: false,
            }),
            _ => Err(PreviewError::Invalid(
                "the Configurator has only webhooks, and so no runs; try a write with `kubectl apply --dry-run=server`".to_owned(),
            )),
        };
    }
    let client = match request.user {
        Some(user) => acting_as_user(&host.client, user, request.groups),
        None => acting_as(&host.client, loaded.configurator.service_account.as_ref()),
    };
    let finder = OwnerFinder {
        loaded: &loaded,
        client: &client,
        now: host.clock.now(),
        is_restarted: request.declaration.is_some(),
    };
    let mut owners = finder
        .find(&request.subject, request.limit.saturating_add(1))
        .await?;
    let is_truncated = request.subject == Subject::All && owners.len() > request.limit;
    if is_truncated {
        owners.truncate(request.limit);
    }
    let previews = owners
        .into_iter()
        .map(|owner| preview_owner(host, &loaded, &client, owner, &request.subject, executes));
    Ok(Preview {
        module: loaded.module.digest().to_owned(),
        kind: loaded.resource.kind.clone(),
        owners: stream::iter(previews)
            .buffered(CONCURRENCY)
            .try_collect()
            .await?,
        is_truncated,
    })
}

async fn preview_owner(
    host: &HostContext,
    loaded: &PreviewConfigurator,
    client: &Client,
    owner: Owner,
    subject: &Subject,
    executes: bool,
) -> Result<OwnerPreview, PreviewError> {
    let runner = Runner::new(host, loaded, &Clients::live(host, client), host.clock.now());
    let annotation = match subject {
        Subject::Undone { to, .. } => Some(undo::request(&runner, &owner, *to).await?),
        Subject::Released(_) => None,
        _ => return Ok(runner.run(&owner).await),
    };
    let preview = undo::preview(&runner, &owner, annotation.as_ref()).await?;
    if executes && preview.errors.is_empty() {
        undo::annotate(client, &loaded.resource, &owner, annotation.as_ref()).await?;
    }
    Ok(preview)
}

/// Returns the Configurator of a request and its spec before the change. A changed declaration keeps the stored uid, because the host finds
/// the Configurator's sets by that uid.
async fn declaration(
    client: &Client,
    request: &PreviewRequest,
) -> Result<(resource::Configurator, resource::ConfiguratorSpec), PreviewError> {
    let key = &request.configurator;
    let kind = resource::kind_of(key);
    // The host can list Configurators but might not have permission to get one.
    let params = ListParams::default().fields(&format!("metadata.name={}", key.name));
    let stored = objects::api_for(client.clone(), &kind, &key.namespace)
        .list(&params)
        .await?
        .items
        .pop();
    let stored = stored
        .map(|stored| resource::parse(&serde_json::to_value(stored)?))
        .transpose()?
        .map(|resource::Stored(stored)| resource::Configurator::resolved(stored));
    match (
        stored,
        request
            .declaration
            .clone()
            .map(resource::read)
            .transpose()?,
    ) {
        (_, Some(changed)) if changed.key() != *key => Err(PreviewError::Invalid(format!(
            "the manifest declares {}, not {key}",
            changed.key()
        ))),
        (Some(mut stored), Some(changed)) => {
            let before = stored.replace_spec(changed.spec);
            Ok((stored, before))
        }
        (stored, changed) => stored
            .or(changed)
            .map(|found| (found.clone(), found.spec))
            .ok_or_else(|| {
                PreviewError::Invalid(format!("the {} {key} does not exist", kind.kind))
            }),
    }
}
