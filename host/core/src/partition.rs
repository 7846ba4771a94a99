//! Partitions of the config store and the secret store.
//!
//! The Configurators of a namespace share a partition. All ClusterConfigurators share a separate partition. The keys and names in a request
//! are relative to the partition. A ClusterConfigurator can send a request to the partition of a namespace if a capability rule allows it.

pub mod succession;

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::layers::{Read, Write};
use crate::text::quoted;

/// The prefix of all namespace partitions. No key of the ClusterConfigurators' partition starts with it, and no request may name a secret
/// that starts with it.
pub const NAMESPACES: &str = "namespaces/";

/// The maximum length of a namespace name, in bytes.
const MAX_NAMESPACE: usize = 63;

/// A partition. The default is the partition of the ClusterConfigurators.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Partition {
    prefix: String,
}

impl Partition {
    /// Returns the partition of the namespace with this name and uid. A recreated namespace has a new uid, and therefore a new partition.
    #[must_use]
    pub fn of_namespace(name: &str, uid: &str) -> Self {
        Self {
            prefix: format!("{NAMESPACES}{name}/{uid}/"),
        }
    }

    /// Returns the prefix of the keys and names of the partition in a store.
    #[must_use]
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Returns the name of a secret in the store.
    #[must_use]
    pub fn secret(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    /// Translates a read to keys of the store.
    #[must_use]
    pub fn read(&self, read: Read) -> Read {
        match read {
            Read::Key(key) => Read::Key(self.prefix.clone() + &key),
            Read::First { prefix, limit } => Read::First {
                prefix: self.prefix.clone() + &prefix,
                limit,
            },
        }
    }

    /// Translates a write to keys of the store.
    #[must_use]
    pub fn write(&self, write: Write) -> Write {
        let prefixed = |key: String| self.prefix.clone() + &key;
        match write {
            Write::Put(key, value) => Write::Put(prefixed(key), value),
            Write::Delete(key) => Write::Delete(prefixed(key)),
            Write::DeletePrefix(prefix) => Write::DeletePrefix(prefixed(prefix)),
        }
    }

    /// Returns the entries of the partition. Their keys are relative to the partition.
    #[must_use]
    pub fn stored<'s>(
        &self,
        stored: &'s BTreeMap<String, String>,
    ) -> Cow<'s, BTreeMap<String, String>> {
        if self.prefix.is_empty() {
            return Cow::Borrowed(stored);
        }
        let entries = stored.iter().filter_map(|(key, value)| {
            let key = key.strip_prefix(&self.prefix)?;
            Some((key.to_owned(), value.clone()))
        });
        Cow::Owned(entries.collect())
    }
}

/// Strips the partition prefix from a key of the store.
#[must_use]
pub fn strip_partition(key: &str) -> &str {
    let in_namespace = key.strip_prefix(NAMESPACES);
    let stripped = in_namespace.and_then(|rest| rest.splitn(3, '/').nth(2));
    stripped.unwrap_or(key)
}

/// Checks the namespace that a request or an entry names in `partition`.
///
/// # Errors
/// Fails with a human-readable message if the name is not a valid namespace name.
pub(crate) fn check_name(namespace: &str) -> Result<(), String> {
    match is_namespace(namespace) {
        true => Ok(()),
        false => Err(format!(
            "`partition` is not a valid namespace name: {}",
            quoted(namespace)
        )),
    }
}

/// Returns whether this is a valid namespace name (RFC 1123): 1 to 63 lowercase letters, digits and `-`, with no `-` at the start or end.
#[must_use]
pub fn is_namespace(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=MAX_NAMESPACE).contains(&name.len())
        && !name.starts_with('-')
        && !name.ends_with('-')
        && name.bytes().all(is_plain)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_has_its_own_keys() {
        let team = Partition::of_namespace("team-a", "uid-1");
        let recreated = Partition::of_namespace("team-a", "uid-2");
        let stored: BTreeMap<String, String> = [&Partition::default(), &team, &recreated]
            .into_iter()
            .filter_map(|partition| {
                match partition.write(Write::Put("basic/a".into(), partition.prefix().into())) {
                    Write::Put(key, value) => Some((key, value)),
                    Write::Delete(_) | Write::DeletePrefix(_) => None,
                }
            })
            .collect();
        assert_eq!(stored.len(), 3);
        let entries = team.stored(&stored).into_owned();
        let expected = [("basic/a".to_owned(), "namespaces/team-a/uid-1/".to_owned())];
        assert_eq!(entries, BTreeMap::from(expected));
        for key in stored.keys() {
            assert_eq!(strip_partition(key), "basic/a");
        }
        assert_eq!(
            team.read(Read::Key("basic/a".into())),
            Read::Key("namespaces/team-a/uid-1/basic/a".into())
        );
    }
}
