//! The requests for the Secrets of one namespace. Every read is consistent, and every write is conditional.

use std::time::Duration;

use configurator_cluster::objects::{describe_error, if_exists, next_page};
use configurator_cluster::race::Race;
use configurator_core::fault::{Fault, FaultKind};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use futures::stream::{self, BoxStream, StreamExt as _};
use k8s_openapi::api::core::v1::Secret;
use kube::api::{DeleteParams, ListParams, ObjectMeta, PostParams, Preconditions};
use kube::core::PartialObjectMeta;
use kube::{Api, Client, ResourceExt as _};

const TIMEOUT: Duration = Duration::from_secs(30);
/// The number of Secrets in one page of a list.
const PAGE_SIZE: u32 = 250;
/// The number of times that the store repeats a write after a 409 of admission. A busy ResourceQuota causes those.
const MAX_RESENDS: usize = 3;
/// The races that a write of a known version can lose.
const OUTDATED: [Race; 2] = [Race::Changed, Race::Deleted];

pub(super) struct Requests {
    api: Api<Secret>,
    namespace: String,
    /// The kind of fault that makes runs wait for the store.
    outage: FaultKind,
}

impl Requests {
    pub(super) fn new(client: Client, namespace: &str, outage: FaultKind) -> Self {
        Self {
            api: Api::namespaced(client, namespace),
            namespace: namespace.to_owned(),
            outage,
        }
    }

    pub(super) fn namespace(&self) -> &str {
        &self.namespace
    }

    pub(super) async fn get(&self, name: &str) -> Result<Option<Secret>, Fault> {
        self.send("get", self.api.get(name).map(if_exists).boxed())
            .await
    }

    pub(super) async fn get_metadata(&self, name: &str) -> Result<Option<ObjectMeta>, Fault> {
        let found = self
            .send("get", self.api.get_metadata(name).map(if_exists).boxed())
            .await?;
        Ok(found.map(|secret| secret.metadata))
    }

    pub(super) fn pages(&self, selector: &str) -> BoxStream<'_, Result<Vec<Secret>, Fault>> {
        let pages = stream::try_unfold(Some(first_page(selector)), move |next| async move {
            let Some(params) = next else { return Ok(None) };
            let page = self.send("list", self.api.list(&params).boxed()).await?;
            Ok(Some((page.items, next_page(params, &page.metadata))))
        });
        pages.boxed()
    }

    pub(super) async fn list_metadata(
        &self,
        selector: &str,
    ) -> Result<Vec<PartialObjectMeta<Secret>>, Fault> {
        let (mut all, mut next) = (Vec::new(), Some(first_page(selector)));
        while let Some(params) = next {
            let page = self
                .send("list", self.api.list_metadata(&params).boxed())
                .await?;
            next = next_page(params, &page.metadata);
            all.extend(page.items);
        }
        Ok(all)
    }

    /// Replaces the version that a Secret names, or creates a Secret without a version. Returns `None` if another write came first.
    pub(super) async fn put(&self, secret: &Secret) -> Result<Option<Secret>, Fault> {
        let (name, params) = (secret.name_any(), PostParams::default());
        let is_new = secret.metadata.resource_version.is_none();
        let request = async {
            let mut resends = 0;
            loop {
                // A 404 for a new Secret means that the namespace is missing.
                let response = match is_new {
                    true => unless_lost(self.api.create(&params, secret).await, &[Race::Created]),
                    false => unless_lost(self.api.replace(&name, &params, secret).await, &OUTDATED),
                };
                match response {
                    Err(kube::Error::Api(status))
                        if status.code == 409 && resends < MAX_RESENDS =>
                    {
                        resends += 1
                    }
                    // Admission, such as a full quota, refuses a creation before the server checks the name.
                    Err(kube::Error::Api(status))
                        if is_new && matches!(status.code, 400 | 403 | 409 | 422) =>
                    {
                        let found = self.api.get_metadata(&name).await;
                        return found.map(|_| None).or(Err(kube::Error::Api(status)));
                    }
                    response => return response,
                }
            }
        };
        self.send(if is_new { "create" } else { "update" }, request.boxed())
            .await
    }

    /// Deletes this version of a Secret. Returns `false` after a conflict.
    pub(super) async fn delete(&self, metadata: &ObjectMeta) -> Result<bool, Fault> {
        let params = DeleteParams::default().preconditions(Preconditions {
            uid: metadata.uid.clone(),
            resource_version: metadata.resource_version.clone(),
        });
        let request = self
            .api
            .delete(metadata.name.as_deref().unwrap_or_default(), &params);
        let deleted = self
            .send(
                "delete",
                request
                    .map(|response| unless_lost(response, &OUTDATED))
                    .boxed(),
            )
            .await?;
        Ok(deleted.is_some())
    }

    /// Awaits a response. A missing permission or namespace counts as an outage, because it affects all objects until an operator acts.
    async fn send<T>(
        &self,
        verb: &str,
        request: BoxFuture<'_, kube::Result<T>>,
    ) -> Result<T, Fault> {
        let (kind, reason) = match tokio::time::timeout(TIMEOUT, request).await {
            Ok(Ok(response)) => return Ok(response),
            Ok(Err(kube::Error::Api(status))) if matches!(status.code, 413 | 422) => {
                (FaultKind::ResourceGeneric, status.message)
            }
            Ok(Err(error)) => (self.outage, describe_error(&error)),
            Err(_) => (self.outage, format!("no response within {TIMEOUT:?}")),
        };
        let message = format!(
            "the store in the cluster cannot {verb} Secrets in the namespace {}: {reason}",
            self.namespace
        );
        Err(Fault::new(kind, message))
    }
}

fn first_page(selector: &str) -> ListParams {
    ListParams::default().labels(selector).limit(PAGE_SIZE)
}

/// Returns `None` for a write that has lost one of these races.
fn unless_lost<T>(response: kube::Result<T>, races: &[Race]) -> kube::Result<Option<T>> {
    match response {
        Err(error) if Race::of(&error, "secrets").is_some_and(|race| races.contains(&race)) => {
            Ok(None)
        }
        response => response.map(Some),
    }
}
