//! Makes the claims of a StatefulSet stay or go as the newest answer says, before the host deletes that StatefulSet.
//!
//! The garbage collector deletes the claims that refer to the StatefulSet. Its controller maintains those references, but only for the Pods
//! that it reaches. So the host first sets the policy, lets the controller see it, and then removes the remaining references itself.

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects::{self, text};
use configurator_core::desired::{marks, owner_ties, released};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::data::{
    LastEntry, claim_prefixes, is_claim_name, takes_claims_along,
};
use configurator_core::graph::member::MemberKey;
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::api::{Api, ApiResource, DynamicObject, Patch, PatchParams};
use serde_json::{Value, json};

use super::actions::{ActionOutcome, MemberActions};
use super::farewell::Farewell;
use super::faults::invalid;
use super::kinds::ServedKind;
use super::release::Release;
use super::requests::MemberRequests;
use super::snapshot::generation;

type Member<'a> = (&'a MemberKey, &'a ServedKind);

impl MemberActions<'_> {
    /// Returns the outcome that takes the place of the deletion, or `None` if the host may now delete the StatefulSet.
    pub(super) async fn settle_claims(
        self,
        member: Member<'_>,
        farewell: &Farewell,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let key = member.0;
        let live = match self.is_hurried(key) {
            true => None,
            false => self.read(member).await?,
        };
        let Some(live) = live else {
            return Ok(None);
        };
        let entry =
            (farewell.entry.as_ref()).and_then(|entry| Some(entry.object().ok()?.1.to_value()));
        let newest = (farewell.last, entry.as_ref());
        let stay = !(farewell.leaving).lets_claims_go(&live, newest, farewell.may_drop);
        let fault = match self.try_settle(member, &live, stay, farewell).await {
            Err(fault) if fault.kind == FaultKind::ResourceConflict => {
                return Ok(Some(ActionOutcome::Waits(fault.message)));
            }
            Err(fault) if !fault.kind.is_outage() => fault,
            settled => return settled,
        };
        // The record of a StatefulSet stands for whichever claims it has had.
        self.record_left(key).await?;
        // Under a policy that has always been `Retain`, no claim has a reference.
        let mut owners = self.run.members().iter();
        let has_no_ties = !takes_claims_along(&live)
            && generation(&live) == Some(1)
            && !owners.any(|owner| owner_ties::ties_claims_to(&live, &owner.uid));
        if !stay || has_no_ties || claim_prefixes(&live).is_empty() {
            return Ok(None);
        }
        let reason = format!(
            "its claims might go with it: {}. The host needs `get`, `list` and `patch` for persistentvolumeclaims, as `configurator rbac` prints",
            fault.message
        );
        self.keep(key, &reason).await.map(Some)
    }

    async fn try_settle(
        self,
        member: Member<'_>,
        live: &Value,
        stay: bool,
        farewell: &Farewell,
    ) -> Result<Option<ActionOutcome>, Fault> {
        let (key, uid) = (member.0, text(live, "/metadata/uid"));
        let claims = self.claims_of(key, live).await?;
        if claims.is_empty() && claim_prefixes(live).is_empty() {
            return Ok(None);
        }
        let current = match stay == takes_claims_along(live) {
            true => self.set_retention(member, live, stay).await?,
            false => live.clone(),
        };
        let observed = current.pointer("/status/observedGeneration");
        let is_behind =
            (observed.and_then(Value::as_u64)).is_some_and(|it| Some(it) < generation(&current));
        if is_behind && !claims.is_empty() && !self.is_preview {
            let reason = format!("the controller of {key} has yet to see whether its claims stay");
            return Ok(Some(ActionOutcome::Waits(reason)));
        }
        let mut left = Vec::new();
        for found in &claims {
            if stay || !owner_ties::refers_to(found, uid) && !self.is_preview {
                if !self.is_preview {
                    self.untie(found, uid).await?;
                }
                let claim = MemberKey::claim(key.namespace(), text(found, "/metadata/name"));
                self.record_left(&claim).await?;
                left.push(claim);
            }
        }
        let reason = match farewell.last {
            _ if farewell.leaving.is_pruned => "a prune deletes no data",
            LastEntry::Doubtful => "it may lack its newest entry",
            LastEntry::Written | LastEntry::Due => return Ok(None),
        };
        // Such a claim is retained like a member, so no set deletes its Namespace.
        for claim in &left {
            self.record_retained(claim).await?;
        }
        if let Some((first, others)) = left.split_first() {
            let others = match others.len() {
                0 => String::new(),
                count => format!(" and {count} more"),
            };
            let message = format!("{key} leaves {first}{others} behind, because {reason}");
            self.events.warn(super::recorder::DATA_KEPT, message);
        }
        Ok(None)
    }

    fn claims_in(self, namespace: &str) -> Api<DynamicObject> {
        let kind = ApiResource::erase::<PersistentVolumeClaim>(&());
        objects::api_for(self.client.clone(), &kind, namespace)
    }

    /// Returns whether a claim is being deleted. In doubt, it is not.
    pub(super) async fn is_going(self, claim: &MemberKey) -> bool {
        let found = (self.claims_in(claim.namespace()))
            .get_metadata_opt(claim.name())
            .await;
        matches!(found, Ok(Some(found)) if found.metadata.deletion_timestamp.is_some())
    }

    /// Returns whether a claim has a name that a StatefulSet with this name could have given it. In doubt, one has.
    pub(super) async fn may_have_claims(self, workload: &MemberKey) -> Result<bool, Fault> {
        let api = self.claims_in(workload.namespace());
        let listed = crate::watching::metadata::list(&api, "the claims", |claim| {
            let name = claim.name.as_deref().unwrap_or_default();
            claim.deletion_timestamp.is_none() && is_claim_name(name, workload.name())
        });
        match listed.await {
            Err(fault) if fault.kind.is_outage() => Err(fault),
            listed => Ok(!listed.is_ok_and(|claims| claims.is_empty())),
        }
    }

    /// Returns the metadata of the claims that a StatefulSet has, or has had. Either their labels or their template may have changed.
    async fn claims_of(self, key: &MemberKey, live: &Value) -> Result<Vec<Value>, Fault> {
        let (prefixes, uid) = (claim_prefixes(live), text(live, "/metadata/uid"));
        let selector = live.pointer("/spec/selector/matchLabels");
        let (api, selector) = (
            self.claims_in(key.namespace()),
            selector.and_then(Value::as_object),
        );
        let listed = crate::watching::metadata::list(&api, "the claims", |claim| {
            let name = claim.name.as_deref().unwrap_or_default();
            let mut numbers = prefixes.iter().filter_map(|it| name.strip_prefix(it));
            let has_labels = selector.is_some_and(|selector| {
                selector.iter().all(|(label, value)| {
                    let own = claim.labels.as_ref().and_then(|all| all.get(label));
                    own.is_some_and(|own| value == own)
                })
            });
            claim.deletion_timestamp.is_none()
                && (numbers.any(|number| number.parse::<u32>().is_ok())
                    || has_labels && is_claim_name(name, key.name())
                    || (claim.owner_references.iter().flatten()).any(|owner| owner.uid == uid))
        });
        let listed = listed.await?.into_iter();
        Ok(listed
            .map(|claim| json!({"metadata": claim.metadata}))
            .collect())
    }

    async fn set_retention(
        self,
        member: Member<'_>,
        live: &Value,
        stay: bool,
    ) -> Result<Value, Fault> {
        let policy = json!({"whenDeleted": if stay { "Retain" } else { "Delete" }});
        let mut fields = json!({"spec": {"persistentVolumeClaimRetentionPolicy": policy}});
        // The same field manager has these marks.
        for name in [marks::PRUNING, released::ANNOTATION] {
            if let Some(mark) = marks::annotation(live, name) {
                let annotations = json!({"metadata": {"annotations": {name: mark}}});
                json_patch::merge(&mut fields, &annotations);
            }
        }
        let requests = MemberRequests { run: self.run };
        let operation = requests.amend(member, &fields, text(live, "/metadata/uid"))?;
        let written = self.send(member.0, &operation).await?;
        (written.filter(|written| takes_claims_along(written) != stay))
            .ok_or_else(|| invalid("admission has undone the change of its policy".to_owned()))
    }

    /// Removes the reference to the owner that the template of a StatefulSet has given its claims.
    pub(super) async fn free_claims(
        self,
        (key, live): (&MemberKey, &Value),
        owner: &str,
    ) -> Result<(), Fault> {
        for claim in self.claims_of(key, live).await? {
            if owner_ties::refers_to(&claim, owner) {
                self.patch_claim(&claim, &[owner], None).await?;
            }
        }
        Ok(())
    }

    /// Removes a claim's references to the StatefulSet and, if its template has one, to the owner. The claim also gets the note that
    /// `configurator sets kept` lists.
    async fn untie(self, claim: &Value, workload: &str) -> Result<(), Fault> {
        let owners = self.run.members().iter().map(|owner| &*owner.uid);
        let holders = Vec::from_iter(owners.chain([workload]));
        let own = text(claim, "/metadata/uid");
        let note = self.note_of(Release::WithData, own).await?;
        self.patch_claim(claim, &holders, note.as_deref()).await
    }

    /// Removes a claim's references to these uids, and adds a note.
    async fn patch_claim(
        self,
        claim: &Value,
        holders: &[&str],
        note: Option<&str>,
    ) -> Result<(), Fault> {
        let has_ties = |claim: &Value| holders.iter().any(|uid| owner_ties::refers_to(claim, uid));
        let (is_tied, mut patch) = (has_ties(claim), json!({"metadata": {}}));
        if is_tied {
            let mut untied = claim.clone();
            for uid in holders {
                owner_ties::remove_reference(&mut untied, uid);
            }
            patch = json!({"metadata": {
                "ownerReferences": untied.pointer("/metadata/ownerReferences"),
                "resourceVersion": claim.pointer("/metadata/resourceVersion"),
            }});
        }
        if let Some(note) = note {
            released::add(&mut patch, note);
        }
        if let Some(permit) = self.permit {
            permit.ready(None).await;
        }
        let (api, name) = (
            self.claims_in(text(claim, "/metadata/namespace")),
            text(claim, "/metadata/name"),
        );
        let patched = api
            .patch_metadata(name, &PatchParams::default(), &Patch::Merge(&patch))
            .await;
        if !is_tied {
            // The note alone is not worth keeping the StatefulSet.
            return Ok(());
        }
        let patched = objects::if_exists(patched)
            .map_err(|error| fault_of(&format!("the claim {name}"), true, &error))?;
        match patched.is_some_and(|it| has_ties(&json!({"metadata": it.metadata}))) {
            true => Err(invalid(format!(
                "admission has undone the change of the claim {name}"
            ))),
            false => Ok(()),
        }
    }
}
