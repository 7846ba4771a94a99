//! The requests that read and write members. The host authorizes them in the same way as handler requests.
//!
//! A *member* is an object, key or secret that belongs to a desired set. An *entry* describes one member. *Marks* are the labels and
//! annotations that tie an object to its set.

use configurator_cluster::objects::text;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::desired::marks::{self, Marks, PRUNING};
use configurator_core::desired::released::{self, Releaser};
use configurator_core::desired::replacement::Purpose;
use configurator_core::desired::{DesiredEntry, managed_fields, owner_ties};
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::field_manager;
use configurator_core::graph::member::MemberKey;
use configurator_core::request::{
    KubernetesRequest, KubernetesVerb, ObjectRef, Operation, Precondition,
};
use configurator_core::run::Run;
use serde::Serialize;
use serde_json::{Value, json};

use super::kinds::ServedKind;
use super::live::object_of;

/// A version that no object has. An apply with this version creates the object, or fails with a conflict if the object exists.
const NO_VERSION: &str = "18446744073709551615";

/// Builds the requests of one run.
#[derive(Clone, Copy)]
pub(super) struct MemberRequests<'a> {
    pub(super) run: &'a Run,
}

/// The object that an apply writes to.
#[derive(Debug, Clone, Copy)]
pub(super) enum Target<'a> {
    /// The object must not exist.
    Absent,
    /// The object has this uid, and this version if one is given.
    Present(&'a str, Option<&'a str>),
}

impl<'a> MemberRequests<'a> {
    /// Builds the request that reads a member.
    pub(super) fn get(
        self,
        key: &MemberKey,
        kind: &ServedKind,
    ) -> Result<AuthorizedOperation, Fault> {
        let request = request(KubernetesVerb::Get, key, kind);
        self.authorize(request, &field_manager::of_sets(self.configurator()))
    }

    /// Builds an apply of an entry's object as the handler returned it. The host uses the request only to check permissions, and never
    /// sends it.
    pub(super) fn apply_unmarked(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        entry: &DesiredEntry,
    ) -> Result<AuthorizedOperation, Fault> {
        let mut request = request(KubernetesVerb::Apply, key, kind);
        request.body = object_of(entry).cloned();
        self.authorize(request, &field_manager::of_sets(self.configurator()))
    }

    /// Builds the request that applies an entry.
    pub(super) fn apply(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        object: &Document,
        marks: Marks<'_>,
        target: Target<'_>,
        force: bool,
    ) -> Result<AuthorizedOperation, Fault> {
        let mut request = request(KubernetesVerb::Apply, key, kind);
        let version = match target {
            Target::Absent => Some(NO_VERSION),
            Target::Present(uid, version) => {
                request.precondition = Some(precondition(uid, version));
                None
            }
        };
        let object = super::job_expiry::without_ttl(key, object);
        let marked = marks.apply_to(&object, version).map_err(|error| {
            let message = format!("the object of an entry is {error}");
            Fault::new(FaultKind::ResourceGeneric, message)
        })?;
        request.body = Some(marked);
        request.force = force;
        self.authorize(request, &field_manager::of_sets(self.configurator()))
    }

    /// Builds the request that replaces the `managedFields` of a member. It fails if the object has changed since the host read it.
    pub(super) fn transfer_fields(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        live: &Value,
        fields: &Value,
    ) -> Result<AuthorizedOperation, Fault> {
        let set_manager = field_manager::of_sets(self.configurator());
        let version = text(live, "/metadata/resourceVersion");
        let mut target = request(KubernetesVerb::Apply, key, kind);
        target.precondition = Some(precondition(text(live, "/metadata/uid"), Some(version)));
        let authorized = self
            .run
            .authorize_field_transfer(&target, fields, &set_manager);
        authorized.map_err(|denied| denied.into_fault())
    }

    /// Builds the request that marks a member for pruning by this version of the set. The request fails if the member has changed since the
    /// host read it.
    pub(super) fn mark(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        live: &Value,
        set: u64,
    ) -> Result<AuthorizedOperation, Fault> {
        let object = json!({"metadata": {"annotations": {PRUNING: set.to_string()}}});
        let version = text(live, "/metadata/resourceVersion");
        let precondition = precondition(text(live, "/metadata/uid"), Some(version));
        self.apply_mark((key, kind), &object, precondition)
    }

    /// Builds the request that removes the pruning mark.
    pub(super) fn unmark(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        uid: &str,
    ) -> Result<AuthorizedOperation, Fault> {
        self.apply_mark((key, kind), &json!({}), precondition(uid, None))
    }

    /// Builds the merge patch of a member's metadata that removes marks of other managers. It fails if the member has changed.
    pub(super) fn remove_marks(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        live: &Value,
        metadata: &Value,
    ) -> Result<AuthorizedOperation, Fault> {
        let version = text(live, "/metadata/resourceVersion");
        let mut target = request(KubernetesVerb::Apply, key, kind);
        target.precondition = Some(precondition(text(live, "/metadata/uid"), Some(version)));
        let manager = field_manager::of_marks(self.configurator());
        let authorized = self.run.authorize_unmarking(&target, metadata, &manager);
        authorized.map_err(|denied| denied.into_fault())
    }

    /// Builds the request that adds fields to the object with this uid, and leaves its other fields alone.
    pub(super) fn amend(
        self,
        object: (&MemberKey, &ServedKind),
        fields: &Value,
        uid: &str,
    ) -> Result<AuthorizedOperation, Fault> {
        self.apply_mark(object, fields, precondition(uid, None))
    }

    /// Returns whether the rules allow an apply of an object.
    pub(super) fn may_apply(self, (key, kind): (&MemberKey, &ServedKind)) -> bool {
        let object = super::permissions::object_key(key, kind);
        (self.run.check_member(&object, KubernetesVerb::Apply)).is_ok()
    }

    fn apply_mark(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        object: &Value,
        precondition: Precondition,
    ) -> Result<AuthorizedOperation, Fault> {
        let mut request = request(KubernetesVerb::Apply, key, kind);
        request.body = Some(document(object)?);
        request.precondition = Some(precondition);
        request.force = true;
        self.authorize(request, &field_manager::of_marks(self.configurator()))
    }

    /// Builds the request that deletes a member, if it still has the given version.
    pub(super) fn delete(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        uid: &str,
        version: Option<&str>,
        purpose: Purpose,
    ) -> Result<AuthorizedOperation, Fault> {
        let mut request = request(KubernetesVerb::Delete, key, kind);
        request.propagation_policy = purpose.propagation(key);
        request.precondition = Some(precondition(uid, version));
        self.authorize(request, &field_manager::of_sets(self.configurator()))
    }

    /// Returns two requests. The first transfers a member's fields to the field manager of released members. The second removes the marks.
    pub(super) fn release(
        self,
        (key, kind): (&MemberKey, &ServedKind),
        live: &Value,
        note: Option<&str>,
    ) -> Result<[AuthorizedOperation; 2], Fault> {
        let set_manager = field_manager::of_sets(self.configurator());
        let uid = text(live, "/metadata/uid");
        let released = field_manager::of_released(self.configurator());
        // An apply removes the fields that it omits, so a second release repeats those of the first.
        let mut managers = (live.pointer("/metadata/managedFields").into_iter())
            .flat_map(|entries| entries.as_array().into_iter().flatten());
        let manager = match managers.any(|entry| text(entry, "/manager") == set_manager) {
            true => &set_manager,
            false => &released,
        };
        let mut owned = managed_fields::owned_by(manager, live);
        marks::remove(&mut owned);
        // The garbage collector would delete a member that still refers to its owner.
        self.remove_owner_reference(&mut owned);
        if let Some(note) = note {
            released::add(&mut owned, note);
        }
        let mut transfer = request(KubernetesVerb::Apply, key, kind);
        transfer.body = Some(document(&owned)?);
        transfer.precondition = Some(precondition(uid, None));
        transfer.force = true;
        let mut unmark = request(KubernetesVerb::Apply, key, kind);
        unmark.body = Some(document(&json!({}))?);
        unmark.precondition = Some(precondition(uid, None));
        Ok([
            self.authorize(transfer, &released)?,
            self.authorize(unmark, &set_manager)?,
        ])
    }

    /// Returns the set's identity in the notes on released members.
    pub(super) fn releaser(self) -> Option<Releaser<'a>> {
        Some(Releaser {
            configurator: self.configurator(),
            owner: &self.run.members().first()?.uid,
        })
    }

    fn remove_owner_reference(self, object: &mut Value) -> bool {
        let owner = self.run.members().first();
        owner.is_some_and(|owner| owner_ties::remove_reference(object, &owner.uid))
    }

    fn configurator(self) -> &'a ObjectRef {
        &self.run.configurator().key
    }

    fn authorize(
        self,
        request: KubernetesRequest,
        manager: &str,
    ) -> Result<AuthorizedOperation, Fault> {
        let operation = Operation::Kubernetes(request);
        let authorized = self.run.authorize_member(&operation, manager);
        authorized.map_err(|denied| denied.into_fault())
    }
}

fn request(verb: KubernetesVerb, key: &MemberKey, kind: &ServedKind) -> KubernetesRequest {
    KubernetesRequest {
        kind: kind.kind.clone(),
        namespace: key.namespace().to_owned(),
        name: key.name().to_owned(),
        ..KubernetesRequest::new(verb, &kind.group, &kind.version, &kind.plural)
    }
}

fn precondition(uid: &str, version: Option<&str>) -> Precondition {
    Precondition {
        uid: Some(uid.to_owned()),
        resource_version: version.map(str::to_owned),
    }
}

pub(super) fn document(value: &impl Serialize) -> Result<Document, Fault> {
    Document::of(value).map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))
}
