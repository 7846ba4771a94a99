//! Assigns the host's keys to records.
//!
//! Keys that the host changes together share a record, so that one write of one object changes them all.

use configurator_core::partition::{NAMESPACES, strip_partition};
use configurator_core::records::Family;

use crate::configstore::{is_host_key, is_host_record};

/// The records that may have keys with some prefix.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Span {
    Nothing,
    /// The record with this id.
    One(String),
    /// The records whose ids have this prefix.
    Many(String),
}

/// Returns the id of a key's record.
pub(super) fn record_of(key: &str) -> String {
    shared_record_of(key).unwrap_or_else(|| key.to_owned())
}

/// Returns the id of the record that holds all keys of one family, Configurator and object.
fn shared_record_of(key: &str) -> Option<String> {
    let (prefix, rest) = shared_prefix_of(key)?;
    let mut segments = rest.split('/');
    let (configurator, uid) = (segments.next()?, segments.next()?);
    (!uid.is_empty()).then(|| format!("{prefix}{configurator}/{uid}"))
}

/// Returns the prefix of the shared records of a key's family, and the rest of the key.
fn shared_prefix_of(key: &str) -> Option<(&'static str, &str)> {
    let family = Family::of(key)?;
    let rest = key.strip_prefix(family.prefix())?;
    Some((family.row().stored_with?.prefix(), rest))
}

/// Returns the records for a prefix of keys. A uid at the end of the prefix counts as complete.
pub(super) fn span_of(prefix: &str) -> Span {
    let relative = strip_partition(prefix);
    if let Some(id) = shared_record_of(prefix) {
        Span::One(id)
    } else if let Some((shared, rest)) = shared_prefix_of(prefix) {
        Span::Many(format!("{shared}{rest}"))
    } else if !prefix.contains('/') {
        Span::Many(String::new())
    } else if is_host_record(prefix) || !relative.contains('/') || relative.starts_with(NAMESPACES)
    {
        Span::Many(prefix.to_owned())
    } else {
        Span::Nothing
    }
}

/// Returns whether the handlers' store may have keys with this prefix.
pub(super) fn reaches_handlers(prefix: &str) -> bool {
    !is_host_key(prefix)
        || is_fence(prefix)
        || Family::of(strip_partition(prefix)) == Some(Family::Members)
}

pub(super) fn is_fence(key: &str) -> bool {
    Family::of(key) == Some(Family::Fences)
}
