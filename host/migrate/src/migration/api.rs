//! The requests of a migration. They use plain JSON, because today's types cannot hold the old forms.

use std::time::Duration;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::fault::{Fault, FaultKind};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use kube::Client;
use kube::api::{Api, ApiResource, DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use kube::core::GroupVersionKind;
use serde_json::{Value, json};

/// The field manager of the migration's own writes.
pub(super) const MANAGER: &str = "configurator-migrate";
/// The number of objects in one page of a list.
pub(super) const PAGE_SIZE: u32 = 500;
/// The pause between two attempts.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The number of attempts of a step that waits for the server. They take at least two minutes.
pub(super) const MAX_POLLS: usize = 1200;
/// The number of requests in flight.
const CONCURRENCY: usize = 16;

/// The objects of one kind, in one namespace or in all.
pub(super) struct Collection(pub(super) Api<DynamicObject>);

impl Collection {
    pub(super) fn new(client: &Client, resource: &ApiResource, namespace: &str) -> Self {
        Self(objects::api_for(client.clone(), resource, namespace))
    }

    /// Returns the objects of a kind in the group `configurator.dev`.
    pub(super) fn own(client: &Client, kind: &str, namespace: &str) -> Self {
        let kind = GroupVersionKind::gvk("configurator.dev", "v1alpha1", kind);
        Self::new(client, &ApiResource::from_gvk(&kind), namespace)
    }

    /// Returns all objects. A kind that the server lacks has none.
    pub(super) async fn list(&self) -> Result<Vec<Value>, Fault> {
        let mut found = Vec::new();
        let mut next = Some(ListParams::default().limit(PAGE_SIZE));
        while let Some(params) = next {
            let Some(page) = self.optional("list", "", self.0.list(&params).await)? else {
                break;
            };
            next = objects::next_page(params, &page.metadata);
            found.extend(page.items.iter().map(|object| json!(object)));
        }
        Ok(found)
    }

    pub(super) async fn get(&self, name: &str) -> Result<Option<Value>, Fault> {
        Ok(self
            .optional("get", name, objects::get_json(&self.0, name).await)?
            .flatten())
    }

    pub(super) async fn apply(&self, manager: &str, object: &Value) -> Result<Value, Fault> {
        let name = name_of(object);
        let applied =
            objects::apply_json(&self.0, name, &PatchParams::apply(manager).force(), object).await;
        applied.map_err(|error| self.fault("apply", name, &error))
    }

    /// Sends a merge patch, and leaves its errors to the caller.
    pub(super) async fn try_merge(&self, name: &str, patch: &Value) -> kube::Result<()> {
        let params = PatchParams {
            field_manager: Some(MANAGER.to_owned()),
            ..PatchParams::default()
        };
        self.0
            .patch(name, &params, &Patch::Merge(patch))
            .await
            .map(drop)
    }

    /// Sends a merge patch. Ignores a missing object.
    pub(super) async fn merge(&self, name: &str, patch: &Value) -> Result<(), Fault> {
        self.optional("patch", name, self.try_merge(name, patch).await)
            .map(drop)
    }

    pub(super) async fn delete(&self, name: &str) -> Result<(), Fault> {
        self.optional(
            "delete",
            name,
            self.0.delete(name, &DeleteParams::default()).await,
        )
        .map(drop)
    }

    /// Turns a 404 into `None`, and any other error into a fault.
    pub(super) fn optional<T>(
        &self,
        verb: &str,
        name: &str,
        result: kube::Result<T>,
    ) -> Result<Option<T>, Fault> {
        match result {
            Err(error) if objects::is_missing(&error) => Ok(None),
            result => result
                .map(Some)
                .map_err(|error| self.fault(verb, name, &error)),
        }
    }

    pub(super) fn fault(&self, verb: &str, name: &str, error: &kube::Error) -> Fault {
        fault_of(
            &format!("{verb} {}/{name}", self.0.resource_url()),
            false,
            error,
        )
    }
}

pub(super) fn name_of(object: &Value) -> &str {
    objects::text(object, "/metadata/name")
}

pub(super) fn is_terminating(object: &Value) -> bool {
    !objects::text(object, "/metadata/deletionTimestamp").is_empty()
}

pub(super) fn failure(message: String) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}

/// Awaits several requests at a time, and returns their results in order.
pub(super) async fn concurrently<T>(
    requests: impl Iterator<Item = impl Future<Output = Result<T, Fault>>>,
) -> Result<Vec<T>, Fault> {
    stream::iter(requests)
        .buffered(CONCURRENCY)
        .try_collect()
        .await
}
