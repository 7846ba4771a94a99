//! Field managers: the names under which the host writes on behalf of Configurators.
//!
//! A Configurator's managers start with `cfgr/NAMESPACE/NAME`, and a ClusterConfigurator's with `ccfgr/NAME`. Names cannot contain a slash,
//! so two Configurators never share a manager.

use sha2::{Digest as _, Sha256};

use crate::request::ObjectRef;

/// The manager of the host's own writes, such as the status of a Configurator.
pub const HOST: &str = "configurator-host";

/// The prefix of the managers of Configurators.
const NAMESPACED: &str = "cfgr/";
/// The prefix of the managers of ClusterConfigurators.
const CLUSTER: &str = "ccfgr/";
/// The maximum length without a suffix: the Kubernetes limit of 128 characters minus the longest suffix.
const MAX_LENGTH: usize = 128 - RELEASED.len();
/// The number of characters of an overlong name to keep before its digest.
const TRUNCATED_LENGTH: usize = 80;

const STATUS: &str = "/status";
const STATE: &str = "/state";
const SET: &str = "/set";
const MARK: &str = "/mark";
const RELEASED: &str = "/released";

/// Returns the field manager for a Configurator's requests. It has at most 128 bytes. Truncates an overlong name and appends its digest.
#[must_use]
pub fn of_requests(configurator: &ObjectRef) -> String {
    let kind = match configurator.namespace.as_str() {
        "" => CLUSTER,
        _ => NAMESPACED,
    };
    let manager = format!("{kind}{configurator}");
    if manager.len() <= MAX_LENGTH {
        return manager;
    }
    let digest = Sha256::digest(&manager);
    let digest: String = digest
        .iter()
        .take(16)
        .map(|byte| format!("{byte:02x}"))
        .collect();
    let truncated: String = manager.chars().take(TRUNCATED_LENGTH).collect();
    // Kubernetes object names never contain `~`.
    format!("{truncated}~{digest}")
}

/// Returns the field manager for a Configurator's `statuses`.
#[must_use]
pub fn of_status(configurator: &ObjectRef) -> String {
    of_requests(configurator) + STATUS
}

/// Returns the field manager for the machine states of a Configurator's objects.
#[must_use]
pub fn of_states(configurator: &ObjectRef) -> String {
    of_requests(configurator) + STATE
}

/// Returns the field manager for the members of a Configurator's sets.
#[must_use]
pub fn of_sets(configurator: &ObjectRef) -> String {
    of_requests(configurator) + SET
}

/// Returns the field manager for the mark on members that the host is about to prune.
#[must_use]
pub fn of_marks(configurator: &ObjectRef) -> String {
    of_requests(configurator) + MARK
}

/// Returns the field manager for the fields of members that a Configurator's sets have released.
#[must_use]
pub fn of_released(configurator: &ObjectRef) -> String {
    of_requests(configurator) + RELEASED
}

/// Returns the name of the Configurator's finalizer.
#[must_use]
pub fn finalizer_of(configurator: &ObjectRef) -> String {
    let ObjectRef { namespace, name } = configurator;
    match namespace.as_str() {
        "" => format!("configurator.dev/{name}"),
        _ => format!("{namespace}.configurator.dev/{name}"),
    }
}

/// Returns whether `manager` writes on behalf of any Configurator.
#[must_use]
pub fn is_configurator_manager(manager: &str) -> bool {
    manager.starts_with(NAMESPACED) || manager.starts_with(CLUSTER)
}

/// Returns whether `manager` has the form of [`of_sets`]. The request manager of a Configurator named `set` also has this form.
#[must_use]
pub fn is_set_manager(manager: &str) -> bool {
    manager
        .strip_suffix(SET)
        .is_some_and(is_configurator_manager)
}

/// Returns whether `manager` belongs to the Configurator whose request manager is `request_manager`.
#[must_use]
pub fn belongs_to(request_manager: &str, manager: &str) -> bool {
    manager
        .strip_prefix(request_manager)
        .is_some_and(|rest| matches!(rest, "" | STATUS | STATE | SET | MARK | RELEASED))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(namespace: &str, name: &str) -> ObjectRef {
        ObjectRef {
            namespace: namespace.into(),
            name: name.into(),
        }
    }

    #[test]
    fn managers_distinguish_scopes_and_purposes() {
        let (team, cluster) = (key("team-a", "status"), key("", "team-a"));
        assert_eq!(of_requests(&team), "cfgr/team-a/status");
        assert_eq!(of_status(&cluster), "ccfgr/team-a/status");
        for owner in [&team, &cluster] {
            for manager in [
                of_requests(owner),
                of_status(owner),
                of_states(owner),
                of_sets(owner),
                of_marks(owner),
                of_released(owner),
            ] {
                assert!(is_configurator_manager(&manager));
                for other in [&team, &cluster] {
                    assert_eq!(belongs_to(&of_requests(other), &manager), owner == other);
                }
            }
        }
        assert!(!is_configurator_manager("kubectl"));
    }

    #[test]
    fn long_names_are_truncated_without_collisions() {
        let long = |last: &str| key(&"n".repeat(63), &("c".repeat(62) + last));
        let managers = [long("a"), long("b"), key("", &"c".repeat(253))].map(|key| of_status(&key));
        for manager in &managers {
            assert!(manager.len() <= 128, "{manager}");
        }
        assert_ne!(managers[0], managers[1]);
        let longest = key("", &"c".repeat(MAX_LENGTH - CLUSTER.len()));
        assert!(!of_requests(&longest).contains('~'));
        assert!(of_released(&longest).len() <= 128);
    }
}
