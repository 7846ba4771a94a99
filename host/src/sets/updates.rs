//! Updates an object that is a member of a set, including the changes that one server-side apply cannot make.

use configurator_core::desired::{managed_fields, marks};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::entry::OnImmutable;
use configurator_core::graph::member::MemberKey;
use configurator_core::{field_manager, glob};
use serde_json::Value;

use super::actions::{
    ActionOutcome, Entry, MemberActions, PreparedAction, is_field_conflict, object_in,
};
use super::kinds::ServedKind;
use super::requests::{MemberRequests, Target};
use crate::cluster::faults::is_immutable;
use crate::unchanged::Apply;

/// The update of the object with this uid.
#[derive(Clone, Copy)]
pub(super) struct Update<'a> {
    pub(super) actions: MemberActions<'a>,
    pub(super) member: (&'a MemberKey, &'a ServedKind),
    pub(super) entry: &'a Entry,
    pub(super) uid: &'a str,
}

/// The drift that an update repairs.
struct Drift {
    /// The server's message that names the other field manager, if one owned the fields.
    conflict: Option<String>,
}

impl Update<'_> {
    pub(super) async fn run(
        self,
        prepared: &PreparedAction,
        is_adopted: bool,
        is_drift: bool,
    ) -> Result<ActionOutcome, Fault> {
        let mut drift = is_drift.then_some(Drift { conflict: None });
        let recreates = self
            .entry
            .declared()
            .is_some_and(|entry| entry.on_immutable == OnImmutable::Recreate);
        match (self.write(is_adopted, &mut drift).await, drift) {
            (Ok(Some(object)), Some(Drift { conflict }))
                if conflict.is_some() || prepared.differs_from(&object) =>
            {
                Ok(ActionOutcome::Repaired(Box::new(object), conflict))
            }
            (Err(fault), _) if recreates && is_immutable(&fault) => {
                self.check_replacement(&fault).await?;
                Err(fault)
            }
            (response, _) => self.actions.on_written(self.member, response).await,
        }
    }

    /// Returns the cached member if the update would not change it, as when the server has only normalized a value. `seen` is the version
    /// that seemed to differ.
    pub(super) fn unchanged(self, seen: Option<u64>) -> Option<Value> {
        let cached = self.actions.cache?.get(self.member, seen)?;
        let live = cached.to_value();
        let target = Target::Present(self.uid, Some(&live));
        let operation = self
            .actions
            .apply(self.member, self.entry, target, false)
            .ok()?;
        let body: Value = serde_json::from_str(operation.kubernetes()?.body()?).ok()?;
        let apply = Apply {
            manager: &field_manager::of_sets(&self.actions.run.configurator().key),
            subresource: "",
            body: &body,
        };
        object_in(&cached).filter(|_| apply.changes_nothing(&live))
    }

    async fn write(
        self,
        is_adopted: bool,
        drift: &mut Option<Drift>,
    ) -> Result<Option<Value>, Fault> {
        if is_adopted {
            let options = self.actions.run.configurator().sets.as_ref();
            let adopted = options.map_or(&[][..], |options| &options.adopted_managers);
            self.take_over(|manager| {
                adopted
                    .iter()
                    .any(|pattern| glob::matches(pattern, manager))
            })
            .await?;
        }
        if self.member.0.group_kind() == ("", "Secret") {
            self.reassign(managed_fields::claim_leftovers).await?;
        }
        // Send a repair without force first, because only a conflict names the other field manager.
        let mut response = self
            .apply(self.entry.forces_conflicts() && drift.is_none())
            .await;
        if let Err(fault) = &response
            && is_field_conflict(fault)
        {
            // Only the host writes the digest. A client that owns it has put back an older copy, as `kubectl rollout undo` does.
            let is_reset = fault.message.contains(marks::DIGEST);
            if is_reset {
                self.take_over(|manager| {
                    is_kubectl_edit(manager) && fault.message.contains(&format!("{manager:?}"))
                })
                .await?;
            }
            if is_reset || drift.is_some() {
                *drift = Some(Drift {
                    conflict: Some(fault.message.clone()),
                });
                response = self.apply(true).await;
            }
        }
        // A field that the entry does not mention can exclude one that it sets.
        let has_claimed = match &response {
            Err(fault) if fault.status != Some(422) || is_immutable(fault) => false,
            Err(fault) if fault.message.contains(".rollingUpdate: ") => {
                self.reassign(managed_fields::claim_leftovers).await?
            }
            Err(_) if drift.is_some() => self.take_over(is_kubectl_edit).await?,
            _ => false,
        };
        match has_claimed {
            true => {
                self.apply(self.entry.forces_conflicts() || drift.is_some())
                    .await
            }
            false => response,
        }
    }

    async fn apply(self, force: bool) -> Result<Option<Value>, Fault> {
        let Self {
            actions,
            member,
            entry,
            uid,
        } = self;
        let live = match entry
            .declared()
            .is_some_and(|entry| !entry.ignored_paths.is_empty())
        {
            true => actions.read(member).await?,
            false => None,
        };
        let operation = actions.apply(member, entry, Target::Present(uid, live.as_ref()), force)?;
        actions.send(member.0, &operation).await
    }

    /// Gives the set the fields of these managers, so that the next apply removes those that the entry omits.
    async fn take_over(self, is_source: impl Fn(&str) -> bool) -> Result<bool, Fault> {
        self.reassign(move |live, set| managed_fields::transfer_ownership(live, is_source, set))
            .await
    }

    /// Writes the `managedFields` that `change` derives from the object and the set's manager. Returns whether it derived any.
    async fn reassign(
        self,
        change: impl FnOnce(&Value, &str) -> Option<Value>,
    ) -> Result<bool, Fault> {
        let Self {
            actions,
            member,
            uid,
            ..
        } = self;
        let live = actions.read(member).await?;
        let live = live.filter(|live| crate::objects::text(live, "/metadata/uid") == uid);
        let live = live.ok_or_else(|| {
            Fault::new(FaultKind::ResourceConflict, format!("{} is gone", member.0))
        })?;
        let Some(fields) = change(
            &live,
            &field_manager::of_sets(&actions.run.configurator().key),
        ) else {
            return Ok(false);
        };
        let operation =
            MemberRequests { run: actions.run }.transfer_fields(member, &live, &fields)?;
        actions.send(member.0, &operation).await.map(|_| true)
    }
}

/// Returns whether a field manager is a kubectl command that can change more than metadata.
fn is_kubectl_edit(manager: &str) -> bool {
    manager.starts_with("kubectl") && !matches!(manager, "kubectl-label" | "kubectl-annotate")
}
