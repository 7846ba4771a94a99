//! Puts the set's marks on a member, or takes them off, and makes sure that this has happened.
//!
//! An apply removes only the fields that nobody else owns, and admission may undo any write. A plan would repeat such a step at once, so a
//! step that has no effect is a fault, which backs off.

use configurator_cluster::objects::text;
use configurator_core::desired::marks::{self, PRUNING, RESERVED};
use configurator_core::desired::owner_ties;
use configurator_core::desired::released::Releaser;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::MemberKey;
use configurator_core::request::ObjectRef;
use serde_json::{Value, json};

use super::actions::{ActionOutcome, MemberActions};
use super::applied::keyed_hash;
use super::kinds::ServedKind;
use super::requests::MemberRequests;
use super::snapshot::ReadSource;

/// The reason why a member leaves its set, and stays in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Release {
    /// It has lost its entry, which may return.
    Dropped,
    /// A copy of the inventory lists it for the Configurator's successor.
    Kept,
    /// It is data or a key that stays. Any owner with the same name may take a key back.
    WithData,
    /// Its set ends.
    Final,
}

type Member<'a> = (&'a MemberKey, &'a ServedKind);

impl MemberActions<'_> {
    /// Marks a member for its prune by this version of the set.
    pub(super) async fn mark(self, member: Member<'_>, set: u64) -> Result<ActionOutcome, Fault> {
        let Some(live) = self.read(member).await? else {
            return Ok(ActionOutcome::Observed(None, ReadSource::Read));
        };
        let marking = MemberRequests { run: self.run }.mark(member, &live, set)?;
        if let ActionOutcome::Observed(Some(written), ReadSource::Write) =
            self.write(member, &marking).await?
            && !marks::is_pruning(&written)
        {
            return Err(undone(member.0, "the mark for its prune"));
        }
        self.observe(member).await
    }

    /// Removes the mark for a prune.
    pub(super) async fn unmark(self, member: Member<'_>, uid: &str) -> Result<(), Fault> {
        let unmarking = MemberRequests { run: self.run }.unmark(member, uid)?;
        let written = self.send(member.0, &unmarking).await?;
        self.remove_rest(member, written, |live| marks::removal_of(live, &[PRUNING]))
            .await
    }

    /// Returns the note that a release leaves on the object with this uid.
    pub(super) async fn note_of(
        self,
        release: Release,
        uid: &str,
    ) -> Result<Option<String>, Fault> {
        let (requests, key) = (
            MemberRequests { run: self.run },
            self.stores.key.get().await?,
        );
        let seal = |note: &str| keyed_hash(key, note);
        Ok(requests.releaser().and_then(|releaser| match release {
            Release::Dropped => Some(releaser.sealed_note(uid, seal)),
            Release::WithData => {
                let ObjectRef { namespace, name } = &self.run.members().first()?.key;
                let owner = &format!("{namespace}/{name}");
                Some(Releaser { owner, ..releaser }.sealed_note(uid, seal))
            }
            Release::Kept => Some(releaser.note(uid)),
            Release::Final => None,
        }))
    }

    /// Removes all marks and the reference to the owner. The member's other fields stay.
    pub(super) async fn release(
        self,
        member: Member<'_>,
        release: Release,
    ) -> Result<ActionOutcome, Fault> {
        let Some(live) = self.read(member).await? else {
            return Ok(ActionOutcome::Observed(None, ReadSource::Read));
        };
        let (requests, uid) = (
            MemberRequests { run: self.run },
            text(&live, "/metadata/uid"),
        );
        if marks::is_pruning(&live) {
            self.unmark(member, uid).await?;
        }
        let (releaser, note) = (requests.releaser(), self.note_of(release, uid).await?);
        let mut written = None;
        for operation in requests.release(member, &live, note.as_deref())? {
            written = self.send(member.0, &operation).await?;
        }
        let owner = releaser.map_or("", |releaser| releaser.owner);
        self.remove_rest(member, written, |live| {
            let parts = [
                marks::removal_of(live, &RESERVED),
                without_reference(live, owner),
            ];
            let fields = parts
                .into_iter()
                .flatten()
                .filter_map(|part| part.as_object().cloned());
            let fields = serde_json::Map::from_iter(fields.flatten());
            (!fields.is_empty()).then(|| fields.into())
        })
        .await?;
        self.observe(member).await
    }

    /// Removes what an apply has left to other managers. `rest_of` returns the merge patch for the metadata, or `None` if nothing is left.
    pub(super) async fn remove_rest(
        self,
        member: Member<'_>,
        written: Option<Value>,
        rest_of: impl Fn(&Value) -> Option<Value>,
    ) -> Result<(), Fault> {
        let Some((live, patch)) = written
            .as_ref()
            .and_then(|live| Some((live, rest_of(live)?)))
        else {
            return Ok(());
        };
        let patching = MemberRequests { run: self.run }.remove_marks(member, live, &patch)?;
        match self.write(member, &patching).await? {
            ActionOutcome::Observed(Some(patched), ReadSource::Write)
                if rest_of(&patched).is_some() =>
            {
                Err(undone(member.0, "the removal of its ties to the set"))
            }
            // After a race, the next plan decides.
            _ => Ok(()),
        }
    }
}

/// Returns the merge patch for the metadata of an object that removes its reference to this uid, if it has one.
pub(super) fn without_reference(live: &Value, owner: &str) -> Option<Value> {
    let mut untied = live.clone();
    owner_ties::remove_reference(&mut untied, owner)
        .then(|| json!({"ownerReferences": untied.pointer("/metadata/ownerReferences")}))
}

fn undone(key: &MemberKey, change: &str) -> Fault {
    let message = format!(
        "the server has accepted a write of {key}, but has undone {change}; check the mutating webhooks and admission policies"
    );
    Fault::new(FaultKind::ResourceMutation, message)
}
