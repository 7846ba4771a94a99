//! Notices that an account may no longer watch. An API server authorizes a watch only when it starts.

use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects;
use configurator_tasks::in_background;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use kube::Client;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

use super::namespace_changes::NamespaceChanges;

/// The time between a change of roles and the next access review. Changes come in bursts, and reach the server's authorizer late.
pub(crate) const RBAC_DELAY: Duration = Duration::from_secs(1);
const MAX_CONCURRENT_REVIEWS: usize = 8;
const REVIEW_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_DELAY: Duration = Duration::from_secs(20);

/// Reviews open watches after roles have changed. Clones share the limit.
#[derive(Clone)]
pub(crate) struct Revocations {
    pub(crate) rbac_changes: NamespaceChanges,
    permits: Arc<Semaphore>,
}

impl Default for Revocations {
    fn default() -> Self {
        Self {
            rbac_changes: NamespaceChanges::default(),
            permits: Arc::new(Semaphore::new(MAX_CONCURRENT_REVIEWS)),
        }
    }
}

impl Revocations {
    /// Waits until roles have changed, and the server denies this access to the client's account.
    pub(super) fn revoked(
        &self,
        client: Client,
        access: Arc<ResourceAttributes>,
    ) -> BoxFuture<'static, ()> {
        let mut changes = self
            .rbac_changes
            .subscribe(access.namespace.as_deref().unwrap_or_default());
        let permits = self.permits.clone();
        Box::pin(async move {
            loop {
                changes.changed().await;
                changes.skip_pending();
                // The reader of a watch may pause, and must not hold a permit meanwhile.
                if !in_background(
                    is_allowed(client.clone(), access.clone(), permits.clone()).boxed(),
                )
                .await
                {
                    return;
                }
            }
        })
    }
}

/// Asks until the server has decided.
async fn is_allowed(
    client: Client,
    access: Arc<ResourceAttributes>,
    permits: Arc<Semaphore>,
) -> bool {
    sleep(RBAC_DELAY).await;
    loop {
        let permit = permits.acquire().await;
        let review = objects::is_allowed(&client, ResourceAttributes::clone(&access));
        match timeout(REVIEW_TIMEOUT, review).await {
            Ok(Ok(is_allowed)) => return is_allowed,
            // The host may no longer act as the account.
            Ok(Err(kube::Error::Api(status))) if status.code == 403 => return false,
            Ok(Err(_)) | Err(_) => drop(permit),
        }
        sleep(RETRY_DELAY).await;
    }
}
