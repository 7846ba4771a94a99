//! Updates an object that is a member of a set, including the changes that one server-side apply cannot make.

use configurator_cluster::objects::text;
use configurator_core::desired::admission::{Deviation, deviations};
use configurator_core::desired::adoption::{disown_other_keys, earlier_deployers};
use configurator_core::desired::ownership::{self, OwnedFields};
use configurator_core::desired::{DesiredEntry, managed_fields, marks};
use configurator_core::desired::{helm_marks, owner_ties, released};
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::entry::{OnExisting, OnImmutable};
use configurator_core::graph::member::MemberKey;
use configurator_core::{field_manager, glob};
use configurator_resource::SetsSpec;
use serde_json::{Value, json};

use super::actions::{ActionOutcome, Entry, MemberActions, PreparedAction, object_in};
use super::applied::desired_object;
use super::faults::invalid;
use super::kinds::ServedKind;
use super::refusals::Refusal;
use super::requests::{MemberRequests, Target, document};
use super::snapshot::ReadSource;
use crate::cache::unchanged::Apply;

/// The annotation in the object of an adopting entry whose change repeats the transfer of fields.
const ADOPTION: &str = "configurator.dev/adoption";

type Response = Result<Option<Value>, Fault>;

/// The update of the object with this uid.
pub(super) struct Update<'a> {
    pub(super) actions: MemberActions<'a>,
    pub(super) member: (&'a MemberKey, &'a ServedKind),
    pub(super) entry: &'a Entry,
    pub(super) uid: &'a str,
    /// The field manager of the set.
    pub(super) manager: String,
    declared: &'a DesiredEntry,
    object: &'a Document,
}

/// What an update has learned from the server so far.
#[derive(Default)]
struct Attempt {
    /// The member with its `managedFields`. It is null until the update needs it.
    live: Value,
    /// The message of the conflict that the update overrides.
    conflict: Option<String>,
    /// True if the apply leaves the admitted deviations as they are.
    keeps_admitted: bool,
    /// True if the apply must not add a count of replicas.
    drops_replicas: bool,
    /// True if the update undoes another client's change of an applied entry.
    is_repair: bool,
}

fn is_refused(response: &Response, refusal: Refusal) -> bool {
    response
        .as_ref()
        .is_err_and(|fault| Refusal::of(fault) == refusal)
}

impl<'a> Update<'a> {
    pub(super) fn new(
        actions: MemberActions<'a>,
        member: (&'a MemberKey, &'a ServedKind),
        entry: &'a Entry,
        uid: &'a str,
    ) -> Result<Self, Fault> {
        let (declared, object) = entry.object()?;
        let manager = field_manager::of_sets(&actions.run.configurator().key);
        Ok(Self {
            actions,
            member,
            entry,
            uid,
            manager,
            declared,
            object,
        })
    }

    pub(super) async fn run(
        &self,
        prepared: &PreparedAction,
        is_adopted: bool,
        is_drift: bool,
    ) -> Result<ActionOutcome, Fault> {
        match self.write(prepared, is_adopted, is_drift).await {
            Err(fault) => self.actions.on_written(self.member, Err(fault)).await,
            outcome => outcome,
        }
    }

    /// Returns the cached member if the update would not change it, as when the server has only normalized a value. `seen` is the version
    /// that seemed to differ.
    pub(super) fn unchanged(&self, seen: Option<u64>) -> Option<Value> {
        let cached = self.actions.cache?.get(self.member, seen)?;
        let live = cached.to_value();
        let body = self
            .marked(
                &document(&self.desired(&live)).ok()?,
                Target::Present(self.uid, None),
            )
            .ok()?;
        let apply = Apply {
            manager: &self.manager,
            subresource: "",
            body: &body,
        };
        object_in(&cached).filter(|_| apply.changes_nothing(&live))
    }

    async fn write(
        &self,
        prepared: &PreparedAction,
        is_adopted: bool,
        is_drift: bool,
    ) -> Result<ActionOutcome, Fault> {
        let is_secret = self.member.0.group_kind() == ("", "Secret");
        let mut attempt = Attempt {
            is_repair: is_drift,
            ..Attempt::default()
        };
        let copies_values = !self.declared.ignored_paths.is_empty()
            || prepared.has_replicas && ownership::omits_replicas(&self.object.to_value());
        let adoption = self.adoption();
        if is_adopted
            || adoption.is_some()
            || is_drift
            || is_secret
            || copies_values
            || prepared.is_headless
            || prepared.names_account && !ownership::names_account(&self.object.to_value())
            || self.entry.has_completed
        {
            attempt.live = self.read().await?;
        }
        let returns = is_adopted && prepared.returns_from.is_some();
        if returns {
            let earlier = field_manager::of_released(&self.actions.run.configurator().key);
            let is_source = |manager: &str| manager == earlier;
            let fields =
                managed_fields::transfer_ownership(&attempt.live, is_source, &self.manager);
            self.reassign(fields, &mut attempt).await?;
        }
        // A member that returns is no adoption: other managers keep their fields, and what changed meanwhile is drift.
        let (is_adopted, is_drift) = (is_adopted && !returns, is_drift || returns);
        // Neither is the repair of a member that has only lost its label.
        let is_adopted =
            is_adopted && marks::annotation(&attempt.live, marks::NONCE) != Some(&self.entry.nonce);
        if !returns && self.is_unchanged(&attempt.live) {
            let has_drifted = !self
                .drift(&self.desired(&attempt.live), &attempt.live)
                .is_empty();
            if !has_drifted && self.has_marks(&attempt.live)? {
                return Ok(ActionOutcome::Observed(
                    object_in(&document(&attempt.live)?).map(Box::new),
                    ReadSource::Write,
                ));
            }
            // After an adoption, the set owns the fields that others have changed, so they would pass for the work of admission.
            attempt.keeps_admitted = !is_adopted;
        }
        if is_adopted
            || !returns
                && adoption.is_some_and(|wanted| {
                    marks::annotation(&attempt.live, ADOPTION) != Some(wanted.as_str())
                })
        {
            self.reassign(
                self.adopted_fields(&attempt.live, !is_adopted),
                &mut attempt,
            )
            .await?;
        }
        if is_adopted && let Some(owner) = self.actions.run.members().first() {
            let fields = owner_ties::reclaim_reference(&attempt.live, &owner.uid, &self.manager);
            self.reassign(fields, &mut attempt).await?;
        }
        if is_secret {
            self.reassign(
                managed_fields::claim_leftovers(&attempt.live, &self.manager),
                &mut attempt,
            )
            .await?;
        }
        if ownership::drops_headless(&self.desired(&attempt.live), &attempt.live, &self.manager) {
            let message = "spec.clusterIP is immutable: the server would accept the entry, and leave the Service headless";
            let fault = Fault {
                status: Some(422),
                ..Fault::new(FaultKind::ResourceMutation, message)
            };
            return self.replace_or_fail(&attempt, fault).await;
        }
        // The first apply has no force, because only a conflict shows that another manager is involved.
        let mut response = self.apply(&attempt).await;
        if (response.as_ref()).is_err_and(super::refusals::names_removed_version)
            && Box::pin(self.renew_managers(&mut attempt)).await?
        {
            response = self.apply(&attempt).await;
        }
        if let Err(fault) = &response
            && Refusal::of(fault) == Refusal::FieldConflict
            && self.take_back(&mut attempt, is_adopted, is_drift).await?
        {
            attempt.conflict = Some(fault.message.clone());
            response = self.apply(&attempt).await;
        }
        if is_refused(&response, Refusal::Immutable) {
            attempt.live = self.read().await?;
            if !attempt.keeps_admitted && !self.entry.receipt.admitted.is_empty() {
                attempt.keeps_admitted = true;
                response = self.apply(&attempt).await;
            }
        }
        if is_refused(&response, Refusal::Invalid) {
            response = self.remove_obstacles(&mut attempt, response).await;
        }
        match response {
            Ok(Some(object))
                if attempt.is_repair
                    && (attempt.conflict.is_some() || prepared.differs_from(&object)) =>
            {
                Ok(ActionOutcome::Repaired(Box::new(object), attempt.conflict))
            }
            Err(fault) if Refusal::of(&fault) == Refusal::Immutable => {
                if self.is_unchanged(&attempt.live) {
                    return self.repair_what_is_mutable(&attempt).await;
                }
                self.replace_or_fail(&attempt, fault).await
            }
            response => self.actions.on_written(self.member, response).await,
        }
    }

    /// Returns the outcome of a change to an immutable field.
    async fn replace_or_fail(
        &self,
        attempt: &Attempt,
        fault: Fault,
    ) -> Result<ActionOutcome, Fault> {
        if self.declared.on_immutable != OnImmutable::Recreate {
            return Err(fault);
        }
        let template = self.check_replacement(&attempt.live, &fault).await?;
        Ok(ActionOutcome::Replaceable(fault, template))
    }

    /// Returns whether the member has received the object of this very entry.
    fn is_unchanged(&self, live: &Value) -> bool {
        self.entry.has_completed || marks::digest_of(live) == Some(&self.entry.digest)
    }

    fn has_marks(&self, live: &Value) -> Result<bool, Fault> {
        let marks = self.marked(&document(&json!({}))?, Target::Present(self.uid, None))?;
        Ok(deviations(&marks, live).is_empty())
    }

    pub(super) fn desired(&self, live: &Value) -> Value {
        // Such a member gets an update only when it returns from a release, and keeps its values then.
        if self.declared.on_existing == OnExisting::CreateOnly {
            let mut owned = managed_fields::owned_by(&self.manager, live);
            released::remove(&mut owned);
            return owned;
        }
        desired_object(self.declared, Some(self.member.1), live)
    }

    fn is_admitted(&self, deviation: &Deviation<'_>, live: &Value) -> bool {
        self.entry.receipt.admits(&self.entry.key, deviation)
            || self.is_unchanged(live) && deviation.is_admitted(live, &self.manager)
    }

    fn drift<'d>(&self, desired: &'d Value, live: &'d Value) -> Vec<Deviation<'d>> {
        let mut all = deviations(desired, live);
        all.retain(|deviation| !self.is_admitted(deviation, live));
        all
    }

    fn adoption(&self) -> Option<String> {
        let object =
            (self.declared.on_existing == OnExisting::Adopt).then(|| self.object.to_value())?;
        marks::annotation(&object, ADOPTION).map(str::to_owned)
    }

    /// Returns `managedFields` after the set has taken the fields of the earlier deployers. What a person has added to a member stays.
    fn adopted_fields(&self, live: &Value, is_member: bool) -> Option<Value> {
        let named = &self
            .actions
            .run
            .configurator()
            .sets
            .as_ref()?
            .adopted_managers;
        let mut deployers = earlier_deployers(
            self.object.to_value(),
            &super::ignored_paths(self.declared),
            live,
        );
        if **named != *SetsSpec::default().adopted_managers {
            deployers.clear();
        }
        let is_source = |manager: &str| {
            let is_hand_edit = is_member && manager.starts_with("kubectl");
            !is_hand_edit
                && (deployers.contains(manager)
                    || named.iter().any(|pattern| glob::matches(pattern, manager)))
        };
        let mut fields = managed_fields::transfer_ownership(live, is_source, &self.manager)?;
        helm_marks::disown_policy(&mut fields, &self.manager);
        if !is_member && self.member.0.group_kind() == ("", "Secret") {
            disown_other_keys(&mut fields, &self.manager, &self.object.to_value());
        }
        Some(fields)
    }

    /// Prepares to override a conflict. Returns false if the entry must not.
    async fn take_back(
        &self,
        attempt: &mut Attempt,
        is_adopted: bool,
        is_drift: bool,
    ) -> Result<bool, Fault> {
        if self.is_unchanged(&attempt.live) {
            return Ok(true);
        }
        attempt.live = self.read().await?;
        let rollback =
            ownership::reclaim_from_rollback(&attempt.live, &self.manager).filter(|_| !is_adopted);
        attempt.is_repair |= self.reassign(rollback, attempt).await?;
        let owned = match is_adopted && !is_drift {
            true => &OwnedFields::Listed(Vec::new()),
            false => &self.entry.receipt.fields,
        };
        let desired = self.desired(&attempt.live);
        if !is_drift
            && !self.entry.forces_conflicts()
            && !owned.covers_conflicts(&desired, &attempt.live, &self.manager)
        {
            return Ok(false);
        }
        self.reassign(
            owned.reclaim_from_copy(&desired, &attempt.live, &self.manager),
            attempt,
        )
        .await?;
        Ok(true)
    }

    /// Removes the fields that the entry does not mention and that exclude one that it sets. Applies the entry again after each removal.
    async fn remove_obstacles(&self, attempt: &mut Attempt, mut response: Response) -> Response {
        attempt.live = self.read().await?;
        let desired = self.desired(&attempt.live);
        if ownership::leaves_rolling_update(&desired)
            && self
                .reassign(
                    managed_fields::claim_leftovers(&attempt.live, &self.manager),
                    attempt,
                )
                .await?
        {
            response = self.apply(attempt).await;
        }
        if is_refused(&response, Refusal::Invalid) {
            let edits = self
                .find_hand_edits(&self.body(attempt), &attempt.live)
                .await?;
            if self.reassign(edits, attempt).await? {
                response = self.apply(attempt).await;
            }
        }
        // A custom kind may allow either a count or its own settings for autoscaling.
        if is_refused(&response, Refusal::Invalid)
            && self.member.1.group.contains('.')
            && ownership::endangered_replicas(&desired, &attempt.live, &self.manager).is_some()
        {
            attempt.drops_replicas = true;
            response = self.apply(attempt).await;
        }
        response
    }

    /// Applies an unchanged entry as far as the server allows.
    async fn repair_what_is_mutable(&self, attempt: &Attempt) -> Result<ActionOutcome, Fault> {
        let (live, wanted) = (&attempt.live, self.body(attempt));
        let drift = self.drift(&wanted, live);
        let immutable = self.find_immutable(drift.clone(), &wanted, live).await?;
        let mut body = match &immutable {
            Some(_) => wanted.clone(),
            None => managed_fields::owned_by(&self.manager, live),
        };
        immutable
            .iter()
            .flatten()
            .for_each(|deviation| deviation.keep(&mut body, live));
        let kept = Vec::from_iter(immutable.unwrap_or(drift).iter().map(Deviation::pointer));
        match self.send(&document(&body)?, Some(live), true).await {
            Ok(Some(object)) if !kept.is_empty() => {
                Ok(ActionOutcome::Unrepaired(Box::new(object), kept))
            }
            // The plan would replace the member after this refusal.
            Err(fault) if Refusal::of(&fault) == Refusal::Immutable => Err(invalid(fault.message)),
            response => self.actions.on_written(self.member, response).await,
        }
    }

    /// Returns the object to apply: the entry's, with the values of the member that must stay.
    fn body(&self, attempt: &Attempt) -> Value {
        let (live, desired) = (&attempt.live, self.desired(&attempt.live));
        let mut body = desired.clone();
        if attempt.keeps_admitted {
            let admitted = deviations(&desired, live)
                .into_iter()
                .filter(|deviation| self.is_admitted(deviation, live));
            admitted.for_each(|deviation| deviation.keep(&mut body, live));
        }
        if let Some(count) = ownership::endangered_replicas(&desired, live, &self.manager)
            .filter(|_| !attempt.drops_replicas)
        {
            json_patch::merge(&mut body, &json!({"spec": {"replicas": count}}));
        }
        ownership::clear_account(&mut body, live, &self.manager);
        body
    }

    async fn apply(&self, attempt: &Attempt) -> Response {
        if attempt.live.is_null() {
            return self.send(self.object, None, false).await;
        }
        let (body, force) = (self.body(attempt), attempt.conflict.is_some());
        match self.declared.ignored_paths.is_empty() && body == self.object.to_value() {
            true => self.send(self.object, None, force).await,
            // A forced copy of an outdated value would undo the write of an autoscaler.
            false => {
                self.send(&document(&body)?, force.then_some(&attempt.live), force)
                    .await
            }
        }
    }

    /// Applies an object with the marks, if the member still has the version of `basis`.
    async fn send(&self, object: &Document, basis: Option<&Value>, force: bool) -> Response {
        let target = Target::Present(
            self.uid,
            basis.map(|live| text(live, "/metadata/resourceVersion")),
        );
        let operation = self
            .actions
            .apply(self.member, (self.entry, object), target, force)?;
        self.actions.send(self.member.0, &operation).await
    }

    /// Returns what the host would send to apply an object.
    pub(super) fn marked(&self, object: &Document, target: Target<'_>) -> Result<Value, Fault> {
        let operation = self
            .actions
            .apply(self.member, (self.entry, object), target, false)?;
        let body = operation.kubernetes().and_then(|call| call.body());
        serde_json::from_str(body.unwrap_or_default()).map_err(|error| invalid(error.to_string()))
    }

    async fn read(&self) -> Result<Value, Fault> {
        let live = self.actions.read(self.member).await?;
        live.filter(|live| text(live, "/metadata/uid") == self.uid)
            .ok_or_else(|| {
                Fault::new(
                    FaultKind::ResourceConflict,
                    format!("{} is gone", self.member.0),
                )
            })
    }

    /// Moves the Configurator's entries in `managedFields` to the version of the entry. Returns whether there were any.
    async fn renew_managers(&self, attempt: &mut Attempt) -> Result<bool, Fault> {
        attempt.live = self.read().await?;
        let renewed = configurator_core::managed_versions::renewed(
            configurator_cluster::objects::items(&attempt.live, "/metadata/managedFields"),
            &self.actions.run.configurator().key,
            text(&attempt.live, "/apiVersion"),
        );
        self.reassign(renewed.map(Value::Array), attempt).await
    }

    /// Writes these `managedFields`. Returns whether there were any.
    async fn reassign(&self, fields: Option<Value>, attempt: &mut Attempt) -> Result<bool, Fault> {
        let Some(fields) = fields else {
            return Ok(false);
        };
        let operation = MemberRequests {
            run: self.actions.run,
        }
        .transfer_fields(self.member, &attempt.live, &fields)?;
        attempt.live = match self.actions.fetch_object(self.member.0, &operation).await? {
            Some(written) => written.to_value(),
            None => self.read().await?,
        };
        Ok(true)
    }
}
