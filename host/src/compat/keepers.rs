//! The earlier name of [`HostReport::reconcilers`]. Rust has no aliases for fields, but it looks for a field through [`Deref`].

use std::collections::BTreeMap;
use std::ops::Deref;

use ref_cast::RefCast;

use crate::telemetry::report::{HostReport, ReconcilerReport};

/// A view of a [`HostReport`].
#[derive(RefCast)]
#[repr(transparent)]
pub struct Keepers {
    /// The report of each Configurator.
    #[deprecated(note = "use `reconcilers`")]
    pub keepers: BTreeMap<String, ReconcilerReport>,
}

#[doc(hidden)]
impl Deref for HostReport {
    type Target = Keepers;

    fn deref(&self) -> &Keepers {
        Keepers::ref_cast(&self.reconcilers)
    }
}
