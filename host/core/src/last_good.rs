//! Decides whether a stored revision of a Configurator is still its last good one, and whose modules fit into the store.

use std::collections::BTreeMap;

/// The size up to which the store takes every chart, in bytes.
pub(crate) const MAX_EXEMPT_CHART: u64 = 4 << 20;
/// The combined size of the other modules of one namespace, or of all ClusterConfigurators, in bytes.
pub const MAX_PER_NAMESPACE: u64 = 16 << 20;
/// The combined size of all those modules, in bytes.
pub const MAX_TOTAL: u64 = 64 << 20;

/// A stored revision.
#[derive(Debug, Clone, Copy)]
pub struct Stored<'a> {
    /// The generation that ran.
    pub generation: i64,
    /// The newest generation that the storing host has seen. It has refused those in between.
    pub seen: i64,
    /// The digest of the stable module.
    pub digest: &'a str,
    /// The digest of the canary in progress.
    pub canary: Option<&'a str>,
}

/// What a status says about the hosts that ran before.
#[derive(Debug, Clone, Copy, Default)]
pub struct Reported<'a> {
    /// The newest generation that a host has seen.
    pub seen: i64,
    /// The newest generation that a host runs without any trouble.
    pub healthy: i64,
    /// The digest of the stable module. `None` if no host has run the Configurator, or a restore has dropped the status.
    pub digest: Option<&'a str>,
    /// The digest of the canary in progress.
    pub canary: Option<&'a str>,
}

impl Stored<'_> {
    /// Returns false if a later revision may have run, as under a host that stores none.
    #[must_use]
    pub fn is_last(self, status: Reported<'_>) -> bool {
        let is_known = |canary| canary == self.digest || Some(canary) == self.canary;
        status.canary.is_none_or(is_known)
            && status.digest.is_none_or(|digest| {
                digest == self.digest
                    && status.seen <= self.seen
                    && status.healthy <= self.generation
            })
    }
}

/// The room that modules take in the store.
#[derive(Debug, Default)]
pub struct Usage<'a>(BTreeMap<&'a str, u64>);

impl<'a> Usage<'a> {
    /// Counts a module that is already there.
    pub fn add(&mut self, namespace: &'a str, size: u64) {
        let used = self.0.entry(namespace).or_default();
        *used = used.saturating_add(size);
    }

    /// Counts a module if it fits, and returns whether it does.
    pub fn admit(&mut self, namespace: &'a str, size: u64) -> bool {
        let own = self.0.get(namespace).copied().unwrap_or_default();
        let total = self.0.values().copied().fold(size, u64::saturating_add);
        let fits = size == 0 || own.saturating_add(size) <= MAX_PER_NAMESPACE && total <= MAX_TOTAL;
        if fits {
            self.add(namespace, size);
        }
        fits
    }
}

/// Returns the size with which a module counts toward the limits.
#[must_use]
pub const fn counted_size(size: u64, is_chart: bool) -> u64 {
    match is_chart && size <= MAX_EXEMPT_CHART {
        true => 0,
        false => size,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_revision_is_outdated_once_another_may_have_run() {
        let stored = Stored {
            generation: 3,
            seen: 4,
            digest: "a",
            canary: None,
        };
        for (seen, healthy, digest, expected) in [
            (3, 3, Some("a"), true),
            (4, 0, Some("a"), true),
            (9, 0, None, true),
            (3, 3, Some("b"), false),
            (5, 0, Some("a"), false),
            (4, 4, Some("a"), false),
        ] {
            let status = Reported {
                seen,
                healthy,
                digest,
                canary: None,
            };
            assert_eq!(stored.is_last(status), expected, "{status:?}");
            assert!(!stored.is_last(Reported {
                canary: Some("c"),
                ..status
            }));
        }
    }

    #[test]
    fn modules_fit_within_both_limits_and_small_charts_always() {
        let mut usage = Usage::default();
        assert!(usage.admit("a", MAX_PER_NAMESPACE));
        assert!(!usage.admit("a", 1));
        for namespace in ["b", "c", "d"] {
            assert!(usage.admit(namespace, MAX_PER_NAMESPACE));
        }
        assert!(!usage.admit("e", counted_size(1, false)));
        assert!(usage.admit("a", counted_size(MAX_EXEMPT_CHART, true)));
        assert!(!usage.admit("e", counted_size(MAX_EXEMPT_CHART + 1, true)));
    }
}
