//! One reconcile of one object: its reads, and the requests that follow from them.

use configurator_sdk::kubernetes::{POD, PatchType, Resource};
use configurator_sdk::{HandlerError, Input, Operation, Output, Request};
use jiff::Timestamp;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::api::{Metadata, OwnerReference, Pod, Selector, Template, after, count, hash};

/// The maximum number of Pods that one reconcile of a ReplicaSet, StatefulSet or Job creates. The limit also applies to the deletions of a
/// ReplicaSet. The Pods' events start the next reconcile.
pub const BURST: i64 = 500;
/// The longest prefix of a generated name, which leaves room for a suffix within 63 characters.
const MAX_PREFIX: usize = 57;

/// Returns a read of the objects that a selector matches. Use [`items`] for its result.
pub fn list(resource: Resource, namespace: &str, selector: &Selector) -> Request {
    Request::new(
        resource.plural,
        resource.list(namespace).labels(selector.query()),
    )
}

/// Returns a read of all objects in a namespace, or in the cluster if the namespace is empty.
pub fn list_all(resource: Resource, namespace: &str) -> Request {
    Request::new(resource.plural, resource.list(namespace))
}

/// Returns a read of the objects in which a field has this value.
pub fn list_where(resource: Resource, namespace: &str, field: &str, value: &str) -> Request {
    Request::new(
        resource.plural,
        resource.list(namespace).fields(format!("{field}={value}")),
    )
}

/// Returns an output that requests the reads, or `None` once their results have arrived.
pub fn read(input: &Input, reads: impl IntoIterator<Item = Request>) -> Option<Output> {
    input
        .last
        .is_none()
        .then(|| reads.into_iter().fold(Output::new(), Output::read))
}

/// Returns the objects of a kind that the handler has read. The list is empty if the handler did not read this kind.
pub fn items<T: DeserializeOwned>(
    input: &Input,
    resource: Resource,
) -> Result<Vec<T>, HandlerError> {
    input
        .answer(resource.plural)
        .map_or(Ok(Vec::new()), |result| result.objects())
}

/// Returns the current time in whole seconds, which is the precision of Kubernetes.
pub fn now(input: &Input) -> Result<Timestamp, HandlerError> {
    let exact = input.context.now.parse::<Timestamp>();
    exact
        .and_then(|exact| Timestamp::from_second(exact.as_second()))
        .map_err(|error| HandlerError::fatal(format!("invalid time from the host: {error}")))
}

/// Returns an owner reference that names `owner` as the controller.
pub fn controller_reference(resource: Resource, owner: &Metadata) -> OwnerReference {
    OwnerReference {
        api_version: resource.api_version(),
        kind: resource.kind.to_owned(),
        name: owner.name.clone(),
        uid: owner.uid.clone(),
        controller: true,
        block_owner_deletion: true,
    }
}

/// Collects the requests for one object. The host sends them in order, and retries the whole reconcile after a failure.
pub struct Reconcile<'a> {
    pub now: Timestamp,
    pub object: &'a Metadata,
    resource: Resource,
    input: &'a Input,
    requests: Vec<Request>,
    requeue_at: Option<Timestamp>,
}

impl<'a> Reconcile<'a> {
    pub fn new(
        input: &'a Input,
        resource: Resource,
        object: &'a Metadata,
    ) -> Result<Self, HandlerError> {
        Ok(Self {
            now: now(input)?,
            object,
            resource,
            input,
            requests: Vec::new(),
            requeue_at: None,
        })
    }

    pub fn finish(self) -> Output {
        let output = Output::new().with_requests(self.requests).serial();
        match self.requeue_at {
            Some(at) => output.again_after(at.duration_since(self.now).unsigned_abs()),
            None => output,
        }
    }

    /// Returns whether the clock has reached a time. If the time is in the future, schedules a reconcile for it.
    pub fn has_reached(&mut self, time: Timestamp) -> bool {
        if time > self.now {
            self.requeue_at = Some(self.requeue_at.map_or(time, |other| other.min(time)));
        }
        time <= self.now
    }

    /// Returns whether a Pod has been ready for long enough. If it only needs more time, schedules a reconcile.
    pub fn is_available(&mut self, pod: &Pod, min_ready_seconds: i64) -> bool {
        pod.ready_since().is_some_and(|since| {
            min_ready_seconds == 0 || self.has_reached(after(since, min_ready_seconds))
        })
    }

    /// Counts the Pods that are [available](Self::is_available).
    pub fn count_available<'p>(
        &mut self,
        pods: impl IntoIterator<Item = &'p Pod>,
        min_ready_seconds: i64,
    ) -> i64 {
        count(
            pods.into_iter()
                .filter(|pod| self.is_available(pod, min_ready_seconds)),
        )
    }

    pub fn reference(&self) -> OwnerReference {
        controller_reference(self.resource, self.object)
    }

    pub fn push(&mut self, request: Request) {
        self.requests.push(request);
    }

    pub fn send(&mut self, verb: &str, operation: impl Into<Operation>) {
        self.push(Request::new(
            format!("{verb}-{}", self.requests.len()),
            operation,
        ));
    }

    /// Creates an object in the same namespace, unless the reconciled object is being deleted.
    pub fn create(&mut self, resource: Resource, name: &str, body: Value) {
        if !self.object.is_deleting() {
            self.send(
                "create",
                resource
                    .create((&self.object.namespace, name), body)
                    .must_not_exist(),
            );
        }
    }

    /// Returns a request that creates a controlled Pod with a generated name.
    pub fn new_pod(&self, prefix: &str, template: &Template) -> Request {
        let (context, number) = (&self.input.context, self.requests.len());
        // In virtual time, two reconciles may have the same seed and time, so the name also depends on the observed state.
        let pods = self
            .input
            .answer(POD.plural)
            .map(|result| result.query_objects.len());
        let entropy = (
            context.seed,
            &context.now,
            context.attempt,
            &self.object.resource_version,
            pods,
            number,
        );
        let suffix = hash(&format!("{entropy:?}"), 5);
        let name = format!("{prefix:.MAX_PREFIX$}-{suffix}");
        let create = POD.create(
            (&self.object.namespace, name),
            template.instantiate(Some(self.reference())),
        );
        Request::new(format!("create-{number}"), create.must_not_exist())
    }

    /// Sends a merge patch.
    pub fn patch(&mut self, resource: Resource, object: &Metadata, patch: Value) {
        self.send(
            "patch",
            resource.patch(object.key(), patch).uid(&object.uid),
        );
    }

    /// Sends a merge patch that fails if the object has changed since the handler read it.
    pub fn update(&mut self, resource: Resource, object: &Metadata, patch: Value) {
        self.send(
            "update",
            resource
                .patch(object.key(), patch)
                .resource_version(&object.resource_version),
        );
    }

    pub fn delete(&mut self, resource: Resource, object: &Metadata) {
        if !object.is_deleting() {
            self.send("delete", resource.delete(object.key()).uid(&object.uid));
        }
    }

    /// Replaces the status if it has changed.
    pub fn set_status<Status: Serialize + PartialEq>(&mut self, old: &Status, new: &Status) {
        if old != new {
            self.patch_status(json!([{"op": "add", "path": "/status", "value": new}]));
        }
    }

    /// Sends a JSON Patch to the status subresource, before all other requests. It fails if the host's copy of the object is stale.
    pub fn patch_status(&mut self, operations: Value) {
        let patch = self
            .resource
            .patch(self.object.key(), operations)
            .patch_type(PatchType::JsonPatch);
        let patch = patch
            .subresource("status")
            .resource_version(&self.object.resource_version);
        self.requests
            .retain(|request| request.request_name != "status");
        self.requests.insert(0, Request::new("status", patch));
    }

    /// Makes the reconcile fail before its first write if the host's cached copy of the reconciled object is stale.
    pub fn require_unchanged(&mut self) {
        self.patch_status(json!([]));
    }

    /// Returns whether the reconciled object controls `object`. Adopts `object` if it has no controller.
    pub fn claim(&mut self, resource: Resource, object: &Metadata) -> bool {
        if object.controller().is_some() || object.is_deleting() || self.object.is_deleting() {
            return object.is_controlled_by(self.object);
        }
        // A stale copy of the owner would adopt the objects that its deletion has just orphaned.
        self.require_unchanged();
        let owners = [object.owner_references.clone(), vec![self.reference()]].concat();
        self.update(
            resource,
            object,
            json!({"metadata": {"ownerReferences": owners}}),
        );
        true
    }

    /// Returns the Pods that the handler has read and that the reconciled object [claims](Self::claim).
    pub fn claim_pods(&mut self) -> Result<Vec<Pod>, HandlerError> {
        let mut pods: Vec<Pod> = items(self.input, POD)?;
        pods.retain(|pod| self.claim(POD, &pod.metadata));
        Ok(pods)
    }
}
