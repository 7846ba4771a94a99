//! Gives a member Job its `ttlSecondsAfterFinished` only once the inventory has the Job's result.
//!
//! A Job that both ended and expired while no host was watching would otherwise look as if it had never run.

use std::borrow::Cow;

use configurator_core::document::Document;
use configurator_core::fault::Fault;
use configurator_core::graph::member::MemberKey;
use serde_json::{Value, json};

use super::actions::MemberActions;
use super::jobs::is_job;
use super::live::LiveSet;
use super::requests::MemberRequests;

pub(super) const TTL: &str = "ttlSecondsAfterFinished";

/// Returns the time to live of a Job.
pub(super) fn ttl_of(job: &Value) -> Option<u64> {
    job.get("spec")?.get(TTL)?.as_u64()
}

/// Removes the time to live from the object of a Job's entry.
pub(super) fn remove_ttl(key: &MemberKey, object: &mut Value) {
    if is_job(key) && ttl_of(object).is_some() {
        json_patch::merge(object, &json!({"spec": {TTL: null}}));
    }
}

/// Works like [`remove_ttl`].
pub(super) fn without_ttl<'a>(key: &MemberKey, object: &'a Document) -> Cow<'a, Document> {
    if !is_job(key) || !object.as_str().contains(TTL) {
        return Cow::Borrowed(object);
    }
    let mut value = object.to_value();
    remove_ttl(key, &mut value);
    Document::of(&value).map_or(Cow::Borrowed(object), Cow::Owned)
}

impl MemberActions<'_> {
    /// Lets the finished Jobs expire. The inventory must be saved.
    pub(super) async fn start_expiries(self, set: &mut LiveSet) -> Result<(), Fault> {
        while let Some((key, (uid, ttl))) = set.due_expiries.first_key_value() {
            let entry = set.desired.as_ref().and_then(|all| all.entry_of(key));
            if let Some(kind) = entry.and_then(|(_, entry)| entry.kind.as_ref()) {
                let (requests, fields) = (
                    MemberRequests { run: self.run },
                    json!({"spec": {TTL: ttl}}),
                );
                let amending = requests.amend((key, kind), &fields, uid)?;
                match super::stores::if_found(self.send(key, &amending).await) {
                    Err(fault) if fault.kind.is_outage() => return Err(fault),
                    Err(fault) => self.events.warn(
                        "JobRemains",
                        format!("the host cannot set {TTL} of {key}: {fault}"),
                    ),
                    Ok(_) => {}
                }
            }
            set.due_expiries.pop_first();
        }
        Ok(())
    }
}
