//! The record from which `last_tick` survives a new schedule, a reinstall after `Keep`, and a restore.
//!
//! ```text
//! retained/_schedules/{name of the configurator}  {"cron", "timeZone", "declaredAt", "since", "earlier"}
//! ```
//!
//! Without the record, the current schedule counts as in force since the Configurator's creation.

use configurator_core::configurator::Schedule;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::queue::schedule::SchedulePast;
use configurator_core::records::Family;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_resource::segment_of;
use configurator_sinks::configstore::{Condition, ConfigStore};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ManagedFieldsEntry;
use kube::api::ObjectMeta;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::declaration::schedule::CronCalendar;

/// The segment below `retained/`. No namespace starts with `_`.
pub(crate) const SEGMENT: &str = "_schedules";

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Record {
    cron: String,
    time_zone: String,
    #[serde(flatten)]
    past: SchedulePast,
}

/// The schedule of a Configurator, and what its resource says about that schedule's past.
pub(crate) struct DeclaredSchedule {
    pub(crate) configurator: ObjectRef,
    pub(crate) schedule: Schedule,
    pub(crate) created_at: Timestamp,
    /// The time of the last change, if it is known.
    pub(crate) changed_at: Option<Timestamp>,
}

impl DeclaredSchedule {
    /// Reads the record, and starts or updates it if it has not this schedule.
    pub(crate) async fn load(
        &self,
        store: &dyn ConfigStore,
        now: Timestamp,
    ) -> Result<SchedulePast, Fault> {
        let key = key_of(&self.configurator);
        let Schedule {
            cron, time_zone, ..
        } = self.schedule.clone();
        let text = store.get(&key).await?;
        let past = match text.as_deref().map(serde_json::from_str::<Record>) {
            Some(Ok(record)) if record.cron == cron && record.time_zone == time_zone => {
                return Ok(record.past);
            }
            Some(Ok(record)) => CronCalendar::parse(&Schedule {
                cron: record.cron,
                time_zone: record.time_zone,
                ..Schedule::default()
            })
            .ok()
            .map(|calendar| record.past.replaced(&calendar, self.changed_at, now)),
            Some(Err(_)) | None => None,
        };
        let past = past.unwrap_or(SchedulePast::starting_at(self.created_at));
        let unchanged = text.map_or_else(
            || Condition::is_absent(key.clone()),
            |text| Condition::equals(key.clone(), text),
        );
        let record = json!(Record {
            cron,
            time_zone,
            past
        });
        // A host that loses this race has computed nearly the same.
        let write = Write::Put(key, record.to_string());
        store.write_if(vec![write], &[unchanged], &[]).await?;
        Ok(past)
    }
}

fn key_of(configurator: &ObjectRef) -> String {
    let prefix = Family::Retained.prefix();
    format!("{prefix}{SEGMENT}/{}", segment_of(configurator))
}

/// Removes the record of a Configurator that is gone, or no longer has a schedule. After a failure, a later sweep does that.
pub(crate) async fn forget(store: &dyn ConfigStore, configurator: &ObjectRef) {
    if let Err(fault) = store
        .write(vec![Write::Delete(key_of(configurator))], &[])
        .await
    {
        tracing::warn!(%configurator, %fault, "the record of a schedule could not be removed");
    }
}

/// Reduces the `managedFields` of a Configurator to what [`changed_at`] needs.
pub(crate) fn reduce_managers(metadata: &mut ObjectMeta) {
    let has_schedule = |entry: &ManagedFieldsEntry| {
        let fields = entry.fields_v1.as_ref();
        let schedule = fields.and_then(|fields| fields.0.pointer("/f:spec/f:watch/f:schedule"));
        schedule.is_some_and(|it| it.get("f:cron").or(it.get("f:timeZone")).is_some())
    };
    let entries = metadata.managed_fields.take().into_iter().flatten();
    let time = entries
        .filter(has_schedule)
        .filter_map(|entry| entry.time)
        .max();
    metadata.managed_fields = time.map(|time| {
        vec![ManagedFieldsEntry {
            time: Some(time),
            ..ManagedFieldsEntry::default()
        }]
    });
}

/// Returns the time at which the author of the schedule last changed a Configurator.
pub(crate) fn changed_at(reduced: &ObjectMeta) -> Option<Timestamp> {
    let time = reduced.managed_fields.as_ref()?.first()?.time.as_ref()?;
    Some(Timestamp::from_millis(time.0.as_millisecond()))
}
