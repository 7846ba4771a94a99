//! The versions of a store's Secrets, as a watch has reported them.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};

use configurator_cluster::objects::hash;

use super::Head;

/// The maximum number of Secrets in a listing. Each takes about 40 bytes.
const MAX_SECRETS: usize = 200_000;

/// The identity of one state of a Secret. Versions have no order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WatchedVersion(u64);

impl WatchedVersion {
    /// The version of a Secret that does not exist.
    pub const ABSENT: Self = Self(0);

    pub(super) fn of(head: &Head) -> Self {
        Self(hash((head.uid(), head.resource_version())))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Listed {
    pub(super) version: WatchedVersion,
    /// The tag, if it is a number.
    pub(super) number: Option<u64>,
}

const ABSENT: Listed = Listed {
    version: WatchedVersion::ABSENT,
    number: Some(0),
};

#[derive(Default)]
pub(super) struct Listing {
    /// The Secrets, by the hash of their name.
    secrets: HashMap<u64, Listed>,
    hasher: RandomState,
    has_overflowed: bool,
}

impl Listing {
    /// Returns `None` if the Secret may be one that did not fit.
    pub(super) fn get(&self, name: &str) -> Option<Listed> {
        let listed = self.secrets.get(&self.hasher.hash_one(name)).copied();
        listed.or((!self.has_overflowed).then_some(ABSENT))
    }

    pub(super) fn insert(&mut self, head: &Head) {
        let key = self.hasher.hash_one(head.name());
        if self.secrets.len() >= MAX_SECRETS && !self.secrets.contains_key(&key) {
            self.has_overflowed = true;
            return;
        }
        let (version, number) = (WatchedVersion::of(head), head.tag().parse().ok());
        self.secrets.insert(key, Listed { version, number });
    }

    pub(super) fn remove(&mut self, name: &str) {
        self.secrets.remove(&self.hasher.hash_one(name));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_listing_follows_its_secrets_and_claims_no_absence() {
        let head = |name: &str, tag| {
            Head::new(Head::unsaved(name.to_owned(), "secret", name).successor(tag, 0, ""))
        };
        let mut listing = Listing::default();
        listing.insert(&head("a", "1"));
        listing
            .secrets
            .extend((1..MAX_SECRETS as u64).map(|key| (key, ABSENT)));
        assert_eq!(listing.get("b"), Some(ABSENT));
        listing.insert(&head("b", "1"));
        listing.insert(&head("a", "2"));
        assert_eq!(listing.get("b"), None);
        assert_eq!(listing.get("a").unwrap().number, Some(2));
    }
}
