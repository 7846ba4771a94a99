//! The one table in which a worker and its runs remember their objects. The core's [`lifecycle`] says what a record holds, and when it ends.
//!
//! Only the worker starts a record. Other tasks change records that exist, so none of them can bring back an object that has left. A
//! blank record takes no memory.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_core::lifecycle::{self, ObjectRecord};
use configurator_core::run::RunMember;
use configurator_resource::FailureStatus;
use parking_lot::Mutex;
use tokio::sync::{Notify, OwnedSemaphorePermit};

use super::turn::MachineMemory;
use crate::cache::own_writes::OwnFields;
use crate::effects::idempotency::ObjectMemory;
use crate::machine::inbox::Inbox;
use crate::records::part::{Access, Part};
use crate::sets::Unattended;
use crate::telemetry::metrics::Position;

/// The record of one object.
pub(crate) type Record = ObjectRecord<HostParts>;

/// The host's types in a [`Record`]. Each is one pointer, because most objects have few of them.
pub(crate) struct HostParts;

impl lifecycle::Parts for HostParts {
    /// An object that a server has only delayed has no status, because the queue lists it.
    type Retrying = Box<Option<FailureStatus>>;
    type Position = Box<Position>;
    type OwnFields = Box<OwnFields>;
    type Effects = Box<ObjectMemory>;
    type Inspection = Box<Inspection>;
    type Inbox = Arc<Inbox>;
    /// The permit limits the number of machines with a memory.
    type Memory = Box<(Box<MachineMemory>, OwnedSemaphorePermit)>;
}

/// An owner whose last run has left its set alone.
#[derive(Clone)]
pub(crate) struct Inspection {
    pub(crate) owner: RunMember,
    pub(crate) why: Unattended,
    /// True while the host waits to repeat an inspection that a server has failed.
    pub(crate) is_delayed: bool,
}

/// The records of one Configurator's objects, by uid.
#[derive(Default)]
pub(crate) struct ObjectRecords {
    records: Mutex<BTreeMap<Box<str>, Box<Record>>>,
    /// Notifies the worker that its report is outdated.
    pub(crate) changed: Notify,
}

impl ObjectRecords {
    /// Changes the record of an object that this host handles, and starts it if necessary. Only the worker may call this.
    pub(crate) fn open<R>(&self, uid: &str, change: impl FnOnce(&mut Record) -> R) -> R {
        let mut records = self.records.lock();
        if let Some(record) = records.get_mut(uid) {
            let result = change(record);
            if record.is_blank() {
                records.remove(uid);
            }
            return result;
        }
        let mut record = Record::default();
        let result = change(&mut record);
        if !record.is_blank() {
            records.insert(uid.into(), Box::new(record));
        }
        result
    }

    /// Changes a record, if the object has one. It has one while a run has its handle.
    pub(crate) fn update<R>(&self, uid: &str, change: impl FnOnce(&mut Record) -> R) -> Option<R> {
        let mut records = self.records.lock();
        let record = records.get_mut(uid)?;
        let result = change(record);
        if record.is_blank() {
            records.remove(uid);
        }
        Some(result)
    }

    /// Changes what the host reports about an object. Does nothing after the object has left, even if its run continues.
    pub(crate) fn report<R>(&self, uid: &str, change: impl FnOnce(&mut Record) -> R) -> Option<R> {
        self.update(uid, |record| {
            (!record.handles.have_expired()).then(|| change(record))
        })?
    }

    /// Changes each record, in the order of the uids.
    pub(crate) fn update_all(&self, mut change: impl FnMut(&str, &mut Record)) {
        self.records.lock().retain(|uid, record| {
            change(uid, record);
            !record.is_blank()
        });
    }

    /// Returns the uids of the objects that have a record.
    pub(crate) fn uids(&self) -> Vec<String> {
        self.records.lock().keys().map(Box::to_string).collect()
    }

    /// Returns one field of all records, for the feature that owns it.
    pub(crate) fn part<T: 'static>(self: &Arc<Self>, field: fn(&mut Record) -> &mut T) -> Part<T> {
        Part::new(Field(self.clone(), field))
    }
}

struct Field<T>(Arc<ObjectRecords>, fn(&mut Record) -> &mut T);

impl<T> Access<T> for Field<T> {
    fn change(&self, uid: &str, opens: bool, change: &mut dyn FnMut(&mut T)) {
        let Self(records, field) = self;
        if opens {
            records.open(uid, |record| change(field(record)));
        } else {
            records.update(uid, |record| change(field(record)));
        }
    }

    fn change_all(&self, change: &mut dyn FnMut(&str, &mut T)) {
        let Self(records, field) = self;
        records.update_all(|uid, record| change(uid, field(record)));
    }
}

#[cfg(test)]
mod tests {
    use configurator_core::lifecycle::{Circumstances, Name, Occasion};

    use super::*;

    fn leave(records: &ObjectRecords) {
        let circumstances = Circumstances {
            name: Name::Free,
            uses_finalizer: true,
        };
        records.open("uid", |record| {
            (*record, _) = std::mem::take(record).leave(Occasion::HandOver, circumstances);
        });
    }

    #[test]
    fn a_task_cannot_bring_back_an_object_that_has_left() {
        let records = Arc::<ObjectRecords>::default();
        let finalizers = records.part(|record| &mut record.finalizer);
        let fail = || records.report("uid", |record| record.retrying = Some(Box::new(None)));
        records.open("uid", |record| record.handles.take());
        assert!(fail().is_some());

        leave(&records);
        assert!(fail().is_none());
        finalizers.update("uid", |state| state.is_placed = true);
        assert!(
            finalizers.get("uid").is_placed,
            "the run still relies on it"
        );

        let due = records.update("uid", |record| record.handles.give_back());
        assert_eq!(due, Some(Some(Occasion::HandOver)));
        leave(&records);
        finalizers.update("uid", |state| state.is_placed = true);
        assert!(fail().is_none() && records.uids().is_empty());
    }

    #[test]
    fn a_record_is_small() {
        assert!(size_of::<Record>() <= 104, "{}", size_of::<Record>());
    }
}
