//! The identity of watched objects across [restores](crate::restore).

mod arrivals;
mod marks;
mod origins;

pub(crate) use self::arrivals::Arrivals;
pub(crate) use self::marks::Marks;
pub(crate) use self::origins::{ORIGINS, OriginRecord, Origins};
