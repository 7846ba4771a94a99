//! The host's own records in the stores, and the keys that protect them.

pub(crate) mod identity;
pub mod ledger;
pub(crate) mod part;
pub(crate) mod partitions;
pub(crate) mod random_keys;
pub mod seal;
