//! The identity of watched objects across [restores](crate::restore).

mod marks;
mod origins;

pub(crate) use self::marks::Marks;
pub(crate) use self::origins::{ORIGINS, OriginRecord, Origins};
