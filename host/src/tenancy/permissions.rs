//! Checks whether the cluster grants the permissions that a Configurator needs.
//!
//! The reconciler runs the review concurrently with its worker, which never waits for the result. The review shows users a missing
//! permission before an object fails because of it. Once the cluster grants the permission, the host retries permanently failed objects.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::impersonation::acting_as;
use configurator_cluster::objects;
use configurator_core::backoff::jittered;
use configurator_core::configurator::Configurator;
use configurator_core::fault::FaultKind;
use configurator_core::service_account::ServiceAccount;
use configurator_core::time::Timestamp;
use configurator_resource::FailureStatus;
use configurator_tasks::clock::{SharedClock, sleep_until};
use configurator_tasks::in_background;
use futures::future::BoxFuture;
use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use kube::Client;
use parking_lot::Mutex;
use tokio::sync::Semaphore;

use crate::declaration::permissions::{Permission, Permissions, WatchedResource};
use crate::telemetry::report::{MAX_LISTED, WorkerReport};

/// The maximum number of concurrent access checks in one review.
const CONCURRENCY: usize = 8;
/// The maximum number of concurrent reviews on a host. A change to one role can affect all of the host's Configurators.
pub const MAX_REVIEWS: usize = 4;
/// The maximum number of access checks in one review. The review skips further permissions.
pub const MAX_ACCESS_CHECKS: usize = 256;
/// The maximum number of denied permissions that the condition lists.
const MAX_LISTED_PERMISSIONS: usize = 10;
/// The interval between reviews.
const REVIEW_INTERVAL: Duration = Duration::from_secs(300);
/// The interval between reviews while the cluster denies a permission or the access checks fail.
const REFUSED_REVIEW_INTERVAL: Duration = Duration::from_secs(20);

/// A permission, and the identity that needs it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NeededPermission {
    /// The required permission.
    pub permission: Permission,
    /// The ServiceAccount that needs the permission, or `None` for the host.
    pub account: Option<ServiceAccount>,
}

impl From<NeededPermission> for configurator_resource::MissingPermission {
    fn from(needed: NeededPermission) -> Self {
        Self {
            service_account: needed
                .account
                .map(|account| format!("{}/{}", account.namespace, account.name))
                .unwrap_or_default(),
            verb: needed.permission.verb.to_owned(),
            group: needed.permission.group,
            resource: needed.permission.resource,
            subresource: needed.permission.subresource,
            namespace: needed.permission.namespace,
            name: needed.permission.name,
        }
    }
}

impl fmt::Display for NeededPermission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.permission.fmt(f)?;
        match &self.account {
            Some(account) => write!(f, " for the {account}"),
            None => Ok(()),
        }
    }
}

/// The delay between an RBAC change and the next review. RBAC changes often arrive in bursts.
const RBAC_DEBOUNCE: Duration = Duration::from_secs(1);

/// The result of a review.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PermissionVerdict {
    /// All checked permissions are granted.
    Allowed {
        /// The number of required permissions.
        needed: usize,
    },
    /// At least one permission is denied.
    Refused {
        /// The denied permissions.
        permissions: Vec<NeededPermission>,
        /// The number of required permissions.
        needed: usize,
    },
    /// A request for an access check failed.
    CheckFailed {
        /// The error message.
        message: String,
    },
}

impl PermissionVerdict {
    /// Returns the status, reason and message of the condition.
    #[must_use]
    pub fn condition(&self) -> (&'static str, &'static str, String) {
        match self {
            Self::Allowed { needed } => {
                let message = format!("the cluster allows {}", describe_needed(*needed));
                ("True", "AllAllowed", message)
            }
            Self::Refused {
                permissions,
                needed,
            } => {
                let mut listed: Vec<String> = permissions
                    .iter()
                    .take(MAX_LISTED_PERMISSIONS)
                    .map(NeededPermission::to_string)
                    .collect();
                if let Some(more @ 1..) = permissions.len().checked_sub(MAX_LISTED_PERMISSIONS) {
                    listed.push(format!("{more} more"));
                }
                let message = format!(
                    "the cluster refuses {} of {}: {}; `configurator rbac --separate -f FILE` prints the roles that grant them",
                    permissions.len(),
                    describe_needed(*needed),
                    listed.join(", ")
                );
                ("False", "Refused", message)
            }
            Self::CheckFailed { message } => {
                let message = format!(
                    "cannot check the permissions in the cluster; the host retries: {message}"
                );
                ("Unknown", "CheckFailed", message)
            }
        }
    }
}

fn describe_needed(needed: usize) -> String {
    match needed.checked_sub(MAX_ACCESS_CHECKS) {
        Some(more @ 1..) => {
            format!(
                "the {MAX_ACCESS_CHECKS} permissions that the host checked; {more} more are needed"
            )
        }
        _ => format!("the {needed} required permissions"),
    }
}

/// The changes since the previous review.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReviewOutcome {
    /// True if a previously denied permission is now granted.
    pub has_granted: bool,
    /// True if the verdict has changed.
    pub has_changed: bool,
}

/// The Configurator whose permissions are reviewed.
#[derive(Clone)]
struct Subject {
    configurator: Arc<Configurator>,
    watched: WatchedResource,
    /// True if the cluster denied a status write. The host learns that a handler writes statuses only when the handler returns a status.
    writes_statuses: bool,
}

/// The reviews of one Configurator.
pub struct PermissionReview {
    client: Client,
    /// Limits the reviews of all Configurators.
    permits: Arc<Semaphore>,
    clock: SharedClock,
    seed: u64,
    subject: Option<Subject>,
    verdict: Option<PermissionVerdict>,
    /// The permissions that were denied in the last review that reached the cluster.
    refused: Vec<NeededPermission>,
    /// The review in progress. The mutex is never locked. It only makes the future `Sync`, because the reconciler must be `Sync`.
    in_flight: Option<Mutex<BoxFuture<'static, PermissionVerdict>>>,
    due: Option<Timestamp>,
    /// True if permissions have changed since the review in progress started.
    is_outdated: bool,
    /// The time when the last review ended.
    last_review_at: Timestamp,
    /// The number of objects known to have failed permanently because of a missing permission.
    failed_objects: usize,
}

impl PermissionReview {
    /// Creates an idle reviewer. No review runs until you call `start`.
    #[must_use]
    pub fn new(client: Client, permits: Arc<Semaphore>, clock: SharedClock, seed: u64) -> Self {
        Self {
            client,
            permits,
            clock,
            seed,
            subject: None,
            verdict: None,
            refused: Vec::new(),
            in_flight: None,
            due: None,
            is_outdated: false,
            last_review_at: Timestamp::default(),
            failed_objects: 0,
        }
    }

    /// Starts reviews for a newly running generation. The first review is due immediately.
    pub fn start(&mut self, configurator: Arc<Configurator>, watched: WatchedResource) {
        self.subject = Some(Subject {
            configurator,
            watched,
            writes_statuses: false,
        });
        self.in_flight = None;
        self.due = Some(self.clock.now());
        self.failed_objects = 0;
    }

    /// Stops the reviews, because the Configurator no longer runs.
    pub fn stop(&mut self) {
        self.subject = None;
        self.refused.clear();
        self.verdict = None;
        self.in_flight = None;
        self.due = None;
    }

    /// Returns the result of the last review.
    #[must_use]
    pub fn verdict(&self) -> Option<&PermissionVerdict> {
        self.verdict.as_ref()
    }

    /// Schedules an earlier review if more objects have failed with permission errors. A permission may have been revoked since the last
    /// review.
    pub fn observe_report(&mut self, report: &WorkerReport) {
        let Some(subject) = &mut self.subject else {
            return;
        };
        let refused = || report.failures.iter().filter(|failed| is_refusal(failed));
        // The worker reports a failed status write under the request name `status`.
        subject.writes_statuses |= refused().any(|failed| failed.request == "status");
        let failed_objects = refused().count();
        let has_increased =
            failed_objects > std::mem::replace(&mut self.failed_objects, failed_objects);
        if has_increased && let Some(due) = self.due {
            let soon = self
                .last_review_at
                .after(REFUSED_REVIEW_INTERVAL)
                .max(self.clock.now());
            self.due = Some(due.min(soon));
        }
    }

    /// Schedules a review because permissions may have changed. Such reviews run at most once a second.
    pub fn schedule_review(&mut self) {
        self.is_outdated = self.in_flight.is_some();
        let soon = self
            .last_review_at
            .after(RBAC_DEBOUNCE)
            .max(self.clock.now());
        self.due = self.due.map(|due| due.min(soon));
    }

    /// Returns whether the ServiceAccount has lost permission to read the watched objects. Never true for the host's own identity, whose
    /// watch ends on its own.
    #[must_use]
    pub fn is_watch_denied(&self) -> bool {
        let Some(subject) = &self.subject else {
            return false;
        };
        let mut reads = Permissions::default();
        reads.grant_reads(&subject.configurator, &subject.watched);
        let reads = reads.to_list();
        let is_read = |needed: &NeededPermission| {
            needed.account.is_some() && reads.contains(&needed.permission)
        };
        self.refused.iter().any(is_read)
    }

    /// Returns whether the cluster refuses a permission on the watched objects themselves.
    pub(crate) fn lacks_access(&self) -> bool {
        self.subject.as_ref().is_some_and(|subject| {
            let mut needed = Permissions::default();
            needed.grant_watch(
                &subject.configurator,
                &subject.watched,
                subject.writes_statuses,
            );
            let needed = needed.to_list();
            self.refused
                .iter()
                .any(|refused| needed.contains(&refused.permission))
        })
    }

    /// Asks the cluster anew, and returns a needed permission in this namespace that it refuses.
    pub(crate) fn first_refusal_in(
        &self,
        namespace: String,
    ) -> BoxFuture<'static, Option<NeededPermission>> {
        let (client, subject) = (self.client.clone(), self.subject.clone());
        async move {
            let mut needed = needed_permissions(&subject?);
            needed.retain(|needed| {
                needed.permission.namespace == namespace && needed.permission.resource != "events"
            });
            needed.truncate(MAX_ACCESS_CHECKS);
            for needed in needed {
                if !is_allowed(
                    &acting_as(&client, needed.account.as_ref()),
                    &needed.permission,
                )
                .await
                .ok()?
                {
                    return Some(needed);
                }
            }
            None
        }
        .boxed()
    }

    /// Waits until a review ends. If this future is dropped, the review continues, and the next call waits for it.
    pub async fn next(&mut self) -> ReviewOutcome {
        let verdict = loop {
            match (&mut self.in_flight, &self.subject) {
                (Some(in_flight), _) => {
                    let in_flight = in_flight.get_mut();
                    break in_flight.await;
                }
                (None, Some(subject)) => {
                    let subject = subject.clone();
                    sleep_until(self.clock.clone(), self.due).await;
                    let (client, permits) = (self.client.clone(), self.permits.clone());
                    let review = async move {
                        // The semaphore is never closed.
                        let _permit = permits.acquire().await;
                        review(client, subject).await
                    };
                    self.in_flight = Some(Mutex::new(in_background(review.boxed())));
                }
                (None, None) => std::future::pending().await,
            }
        };
        self.in_flight = None;
        self.last_review_at = self.clock.now();
        let (wait, refused) = match &verdict {
            PermissionVerdict::Allowed { .. } => (REVIEW_INTERVAL, Vec::new()),
            PermissionVerdict::Refused { permissions, .. } => {
                (REFUSED_REVIEW_INTERVAL, permissions.clone())
            }
            // A failed check confirms no permission, so keep the previous denials.
            PermissionVerdict::CheckFailed { .. } => {
                (REFUSED_REVIEW_INTERVAL, self.refused.clone())
            }
        };
        // Add jitter, so that the Configurators and hosts of a cluster do not all query at the same moment.
        let jitter = self.seed ^ self.last_review_at.as_millis().unsigned_abs();
        let wait = match std::mem::take(&mut self.is_outdated) {
            true => RBAC_DEBOUNCE,
            false => jittered(wait, jitter),
        };
        self.due = Some(self.last_review_at.after(wait));
        let has_granted = self
            .refused
            .iter()
            .any(|permission| !refused.contains(permission));
        self.refused = refused;
        let has_changed = self.verdict.as_ref() != Some(&verdict);
        self.verdict = Some(verdict);
        ReviewOutcome {
            has_granted,
            has_changed,
        }
    }
}

/// Returns whether failed objects may be waiting for a permission. That is the case if a listed failure is a permission error, or if some
/// failures are not listed.
#[must_use]
pub fn may_wait_for_permissions(report: &WorkerReport) -> bool {
    report.failures.iter().any(is_refusal) || report.counts.failed > MAX_LISTED
}

fn is_refusal(failed: &FailureStatus) -> bool {
    failed.kind == FaultKind::ResourcePermission.name()
}

/// Returns the permissions to check, in order: the host's permissions, the permissions to watch, and the permissions that the capabilities
/// require.
fn needed_permissions(subject: &Subject) -> Vec<NeededPermission> {
    let Subject {
        configurator,
        watched,
        writes_statuses,
    } = subject;
    let mut host = Permissions::default();
    host.grant_configurator(configurator, watched);
    let account = &configurator.service_account;
    // Without a ServiceAccount, the host needs all the permissions itself.
    let mut permissions = match account {
        Some(_) => Permissions::default(),
        None => host.clone(),
    };
    permissions.grant_watch(configurator, watched, *writes_statuses);
    let watch_permissions = permissions.to_list();
    permissions.grant_endpoints(configurator);
    permissions.grant_object_secrets(configurator, watched);
    for (index, rule) in configurator.capabilities.kubernetes.iter().enumerate() {
        let path = format!("spec.capabilities.kubernetes[{index}]");
        permissions.grant_capability(&configurator.key.to_string(), &path, rule);
    }
    permissions.grant_exec(configurator, None);
    permissions.simplify();
    let mut all = permissions.to_list();
    all.sort_by_key(|permission| !watch_permissions.contains(permission));
    let all = all.into_iter().map(|permission| NeededPermission {
        permission,
        account: account.clone(),
    });
    let host_permissions = match account {
        Some(_) => host.to_list(),
        None => Vec::new(),
    };
    let host_permissions = host_permissions
        .into_iter()
        .map(|permission| NeededPermission {
            permission,
            account: None,
        });
    host_permissions.chain(all).collect()
}

async fn review(client: Client, subject: Subject) -> PermissionVerdict {
    check_all(&client, needed_permissions(&subject)).await
}

/// Returns all permissions that a refused generation lacks, if there are any, including those to read its module and its parameters.
pub(crate) async fn review_refused(
    client: &Client,
    configurator: Configurator,
    watched: WatchedResource,
    spec: &configurator_resource::ConfiguratorSpec,
) -> Option<PermissionVerdict> {
    let mut references = Permissions::default();
    references.grant_modules(spec);
    references.grant_source_code(spec);
    references.grant_parameters(&spec.parameters_from);
    let account = configurator.service_account.clone();
    let mut needed = needed_permissions(&Subject {
        configurator: Arc::new(configurator),
        watched,
        writes_statuses: false,
    });
    for permission in references.to_list() {
        let reference = NeededPermission {
            permission,
            account: account.clone(),
        };
        if !needed.contains(&reference) {
            needed.insert(0, reference);
        }
    }
    let mut verdict = check_all(client, needed.clone()).await;
    if matches!(verdict, PermissionVerdict::CheckFailed { .. }) {
        // A host that may not impersonate the account can check only its own permissions.
        needed.retain(|needed| needed.account.is_none());
        verdict = check_all(client, needed).await;
    }
    matches!(verdict, PermissionVerdict::Refused { .. }).then_some(verdict)
}

async fn check_all(client: &Client, mut permissions: Vec<NeededPermission>) -> PermissionVerdict {
    let needed = permissions.len();
    permissions.truncate(MAX_ACCESS_CHECKS);
    let checks = stream::iter(permissions).map(|permission| {
        let client = acting_as(client, permission.account.as_ref());
        async move {
            let is_allowed = is_allowed(&client, &permission.permission).await?;
            Ok::<_, kube::Error>((!is_allowed).then_some(permission))
        }
    });
    // Keep the order, so that the same denials produce the same message.
    let refused: Result<Vec<Option<NeededPermission>>, _> =
        checks.buffered(CONCURRENCY).try_collect().await;
    match refused {
        Ok(refused) => {
            let permissions: Vec<NeededPermission> = refused.into_iter().flatten().collect();
            match permissions.is_empty() {
                true => PermissionVerdict::Allowed { needed },
                false => PermissionVerdict::Refused {
                    permissions,
                    needed,
                },
            }
        }
        Err(error) => PermissionVerdict::CheckFailed {
            message: objects::describe_error(&error),
        },
    }
}

/// Asks the API server whether the client's user has this permission.
pub(crate) async fn is_allowed(
    client: &Client,
    permission: &Permission,
) -> Result<bool, kube::Error> {
    let non_empty = |text: &str| (!text.is_empty()).then(|| text.to_owned());
    let request = ResourceAttributes {
        namespace: non_empty(&permission.namespace),
        group: non_empty(&permission.group),
        resource: non_empty(&permission.resource),
        subresource: non_empty(&permission.subresource),
        name: non_empty(&permission.name),
        verb: non_empty(permission.verb),
        ..ResourceAttributes::default()
    };
    objects::is_allowed(client, request).await
}
