//! Gives a feature its own field in the [record](configurator_core::lifecycle) of each object, and no access to the others.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;

/// One field of all records. Clones share it. Each change runs under the lock of the records, so it must not use them again.
pub(crate) struct Part<T>(Arc<dyn Access<T>>);

/// The owner of the records behind a [`Part`].
pub(crate) trait Access<T>: Send + Sync {
    /// Changes the field of one object. An object without a record gets one only if `opens` is true.
    fn change(&self, uid: &str, opens: bool, change: &mut dyn FnMut(&mut T));
    /// Changes the field of each object that has a record.
    fn change_all(&self, change: &mut dyn FnMut(&str, &mut T));
}

impl<T> Part<T> {
    pub(crate) fn new(access: impl Access<T> + 'static) -> Self {
        Self(Arc::new(access))
    }

    /// Changes the field of an object that has a record. A late task therefore cannot bring back an object that has left.
    pub(crate) fn update<R>(&self, uid: &str, change: impl FnOnce(&mut T) -> R) -> Option<R> {
        self.change(uid, false, change)
    }

    /// Changes the field of an object that this host handles, and starts its record if necessary. Only the worker may call this.
    pub(crate) fn open(&self, uid: &str, change: impl FnOnce(&mut T)) {
        self.change(uid, true, change);
    }

    /// Returns the field of an object, or its default without a record.
    pub(crate) fn get(&self, uid: &str) -> T
    where
        T: Copy + Default,
    {
        self.update(uid, |field| *field).unwrap_or_default()
    }

    /// Changes the field of each object that has a record, in the order of their uids.
    pub(crate) fn update_all(&self, mut change: impl FnMut(&str, &mut T)) {
        self.0.change_all(&mut change);
    }

    fn change<R>(&self, uid: &str, opens: bool, change: impl FnOnce(&mut T) -> R) -> Option<R> {
        let (mut change, mut result) = (Some(change), None);
        self.0.change(uid, opens, &mut |field| {
            result = change.take().map(|change| change(field));
        });
        result
    }
}

impl<T: Default + PartialEq + Send + 'static> Part<T> {
    /// Creates a field that belongs to no worker, for a preview or a command. It accepts every object.
    pub(crate) fn detached() -> Self {
        Self::new(Detached(Mutex::default()))
    }
}

impl<T> Clone for Part<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> fmt::Debug for Part<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Part").finish_non_exhaustive()
    }
}

struct Detached<T>(Mutex<BTreeMap<String, T>>);

impl<T: Default + PartialEq + Send> Access<T> for Detached<T> {
    fn change(&self, uid: &str, _: bool, change: &mut dyn FnMut(&mut T)) {
        let mut fields = self.0.lock();
        let mut field = fields.remove(uid).unwrap_or_default();
        change(&mut field);
        if field != T::default() {
            fields.insert(uid.to_owned(), field);
        }
    }

    fn change_all(&self, change: &mut dyn FnMut(&str, &mut T)) {
        self.0.lock().retain(|uid, field| {
            change(uid, field);
            *field != T::default()
        });
    }
}
