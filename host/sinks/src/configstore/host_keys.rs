//! The config store keys that are reserved for the host.
//!
//! A *partition* is the part of a store that belongs to the Configurators of one namespace, or to all ClusterConfigurators.

use configurator_core::partition;
use configurator_core::records::Family;

/// Returns whether a key is reserved for the host. Requests cannot read or write such keys.
#[must_use]
pub fn is_host_key(key: &str) -> bool {
    Family::of(partition::strip_partition(key)).is_some()
}

/// Returns whether a key is one of the host's own records, which can live apart from the keys of handlers. The mark of a set's member in
/// the config store cannot, because the host writes it in one transaction with the member.
#[must_use]
pub fn is_host_record(key: &str) -> bool {
    is_host_key(key) && !partition::strip_partition(key).starts_with("members/config/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_keys_are_reserved_in_every_partition() {
        for key in [
            "sets/a",
            "members/config/basic/a",
            "namespaces/shop/uid-1/members/secret/a",
        ] {
            assert!(is_host_key(key), "{key}");
        }
        for key in [
            "basic/members",
            "namespaces/shop/uid-1/basic/a",
            "two/sets/a",
        ] {
            assert!(!is_host_key(key), "{key}");
        }
    }
}
