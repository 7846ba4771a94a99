use std::ops::ControlFlow;

use bytes::Bytes;

use crate::StoreError;

/// The callback that a scan calls with each key and value. It returns `Break` to stop the scan.
pub type Visit<'a> = dyn FnMut(&[u8], &[u8]) -> ControlFlow<()> + 'a;

/// A consistent, readable state: a snapshot, or the state that a transaction sees.
pub trait Read {
    /// Returns the value of `key`.
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StoreError>;

    /// Visits the entries whose key starts with `prefix`, in order, until `visit` returns `Break`. If `after` is given, visits only greater
    /// keys.
    fn scan(
        &self,
        prefix: &[u8],
        after: Option<&[u8]>,
        visit: &mut Visit<'_>,
    ) -> Result<(), StoreError>;

    /// Returns the revision of this state. In a transaction, returns the revision that the transaction will have if it writes.
    fn revision(&self) -> u64;
}

/// Returns the bound at which a scan starts.
pub(crate) fn lower_bound<'a>(
    prefix: &'a [u8],
    after: Option<&'a [u8]>,
) -> std::ops::Bound<&'a [u8]> {
    match after {
        Some(after) if after >= prefix => std::ops::Bound::Excluded(after),
        _ => std::ops::Bound::Included(prefix),
    }
}
