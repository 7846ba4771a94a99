//! The last tick that each object has had, for `watch.schedule.catchUp`.
//!
//! The records lie beside those of [HTTP requests](crate::effects::idempotency), and leave the config store with them:
//!
//! ```text
//! effects/{uid of the configurator}/schedule/start            {"cron", "timeZone", "since"}
//! effects/{uid of the configurator}/{uid of the object}/tick  {"object", "tick"}
//! ```
//!
//! The host catches up no tick before `since`. A new schedule, or a store that has lost its records, therefore repeats nothing.

use std::collections::HashMap;
use std::sync::Arc;

use configurator_core::configurator::{Configurator, Schedule};
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::queue::schedule::SchedulePast;
use configurator_core::request::ObjectRef;
use configurator_core::time::Timestamp;
use configurator_sinks::configstore::{Condition, ConfigStore, Fence};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::declaration::schedule_past::DeclaredSchedule;
use crate::effects::idempotency::EFFECTS;

/// The ticks of one Configurator with a schedule.
pub(crate) struct TickRecords {
    declared: DeclaredSchedule,
    /// `None` until the host has read the records.
    past: Mutex<Option<SchedulePast>>,
    store: Arc<dyn ConfigStore>,
    prefix: String,
    known: Mutex<Known>,
}

#[derive(Default)]
struct Known {
    since: Option<Timestamp>,
    /// The last tick of each object, by uid.
    ticks: HashMap<String, Timestamp>,
    /// The latest tick that this host has recorded.
    latest: Timestamp,
    /// The reason why the last write has failed.
    error: Option<String>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct StartRecord {
    cron: String,
    time_zone: String,
    since: Timestamp,
}

#[derive(Serialize, Deserialize)]
struct TickRecord {
    object: ObjectRef,
    tick: Timestamp,
}

impl TickRecords {
    /// Returns `None` if the Configurator has no schedule.
    pub(crate) fn new(
        store: Arc<dyn ConfigStore>,
        configurator: &Configurator,
        created_at: Timestamp,
        changed_at: Option<Timestamp>,
    ) -> Option<Self> {
        Some(Self {
            declared: DeclaredSchedule {
                configurator: configurator.key.clone(),
                schedule: configurator.watch.schedule.clone()?,
                created_at,
                changed_at,
            },
            past: Mutex::default(),
            store,
            prefix: format!("{EFFECTS}{}/", configurator.uid),
            known: Mutex::default(),
        })
    }

    pub(crate) const fn is_enabled(&self) -> bool {
        self.declared.schedule.catch_up
    }

    /// Returns the creation time of this Configurator, as opposed to an earlier one with its name.
    pub(crate) const fn created_at(&self) -> Timestamp {
        self.declared.created_at
    }

    pub(crate) fn past(&self) -> SchedulePast {
        (*self.past.lock()).unwrap_or(SchedulePast::starting_at(self.created_at()))
    }

    /// Reads the records, before the host lists the objects. Starts them anew for a new schedule.
    pub(crate) async fn load(&self, now: Timestamp) -> Result<(), Fault> {
        let past = self.declared.load(&*self.store, now).await?;
        *self.past.lock() = Some(past);
        if !self.is_enabled() {
            return Ok(());
        }
        let mut stored: HashMap<String, String> =
            self.store.scan(&self.prefix).await?.into_iter().collect();
        let Schedule {
            cron, time_zone, ..
        } = self.declared.schedule.clone();
        let text = stored.remove(&self.start_key());
        let start = text
            .as_deref()
            .and_then(|text| serde_json::from_str::<StartRecord>(text).ok());
        let since = start
            .filter(|start| start.cron == cron && start.time_zone == time_zone)
            .map(|start| start.since);
        if since.is_none() {
            let start = json!(StartRecord {
                cron,
                time_zone,
                since: now
            });
            self.replace_start(text, Write::Put(self.start_key(), start.to_string()))
                .await?;
        }
        let ticks = stored.iter().filter_map(|(key, text)| {
            let uid = key.strip_prefix(&self.prefix)?.strip_suffix("/tick")?;
            // An unreadable record may hide a tick that has run.
            Some((
                uid.to_owned(),
                serde_json::from_str::<TickRecord>(text).map_or(now, |record| record.tick),
            ))
        });
        *self.known.lock() = Known {
            since: since.or(Some(now)),
            ticks: ticks.collect(),
            ..Known::default()
        };
        Ok(())
    }

    /// Invalidates earlier records, because ticks now run without one.
    pub(crate) async fn retire(&self) -> Result<(), Fault> {
        match self.store.scan(&self.start_key()).await?.pop() {
            Some((key, text)) => self.replace_start(Some(text), Write::Delete(key)).await,
            None => Ok(()),
        }
    }

    /// Writes the record that all shards share, unless another host has just done so.
    async fn replace_start(&self, read: Option<String>, write: Write) -> Result<(), Fault> {
        let unchanged = read.map_or_else(
            || Condition::is_absent(self.start_key()),
            |text| Condition::equals(self.start_key(), text),
        );
        self.store
            .write_if(vec![write], &[unchanged], &[])
            .await
            .map(drop)
    }

    /// Returns the time up to which an object needs no tick, or `None` without `catchUp`.
    pub(crate) fn handled_until(&self, uid: &str) -> Option<Timestamp> {
        let known = self.known.lock();
        known.since.max(known.ticks.get(uid).copied())
    }

    pub(crate) async fn record(
        &self,
        key: &ObjectRef,
        uid: &str,
        tick: Timestamp,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        if self.known.lock().ticks.get(uid) == Some(&tick) {
            return Ok(());
        }
        let record = json!(TickRecord {
            object: key.clone(),
            tick
        });
        let written = self
            .store
            .write(
                vec![Write::Put(
                    format!("{}{uid}/tick", self.prefix),
                    record.to_string(),
                )],
                fences,
            )
            .await;
        let mut known = self.known.lock();
        if written.is_ok() {
            // Only the latest tick can be missed, so this also forgets deleted objects.
            if known.latest < tick {
                known.latest = tick;
                known.ticks.retain(|_, last| *last >= tick);
            }
            known.ticks.insert(uid.to_owned(), tick);
        }
        known.error = written
            .as_ref()
            .err()
            .map(|fault| format!("a tick cannot be recorded: {}", fault.message));
        written
    }

    /// Returns why the last tick has no record.
    pub(crate) fn error(&self) -> Option<String> {
        self.known.lock().error.clone()
    }

    fn start_key(&self) -> String {
        format!("{}schedule/start", self.prefix)
    }
}
