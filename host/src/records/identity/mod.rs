//! The identity of watched objects across [restores](crate::restore).
//!
//! Records follow an object's current uids, and values that others have seen derive from its origin. A restored object never enters the
//! queue until `restore` has written its records. An annotation can only make the host wait.

mod arrivals;
mod marks;
mod origins;

pub(crate) use self::arrivals::Arrivals;
pub(crate) use self::marks::Marks;
pub(crate) use self::origins::{ORIGINS, OriginRecord, Origins};
