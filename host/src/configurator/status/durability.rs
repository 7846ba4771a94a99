//! The condition `Durable`: what a restart of the host takes from a Configurator.

use super::ObservedState;
use crate::host_context::Volatile;
use crate::resource::{ConfiguratorSpec, DeletionBySpec};

const KEYS: &str = "spec.capabilities has rules for the config store, which each host keeps in memory, so a restart or a hand-over loses \
    the handlers' keys; configure etcd, or a volume for a single host";
const STATE: &str = "the host keeps records or secrets of this Configurator in memory. After a restart, it refuses sets and machines until \
    you run `configurator store reseal`, and can miss cleanups and lose generated secrets; apply the output of `configurator rbac \
    --cluster-store` and start the host with --cluster-store, or configure a volume, or both etcd and Vault";

/// Returns whether a restart loses what the handlers wrote to the config store.
pub(crate) fn loses_keys(volatile: Volatile, spec: &ConfiguratorSpec) -> bool {
    volatile.keys && !spec.capabilities.configstore.is_empty()
}

/// Returns whether a restart loses records or secrets that the Configurator needs.
pub(crate) fn loses_state(volatile: Volatile, spec: &ConfiguratorSpec) -> bool {
    let is_sealed = spec.sets.is_some() || spec.machine.is_some();
    let has_ledger = spec.deletion.by == DeletionBySpec::Ledger && !spec.deletion.phases.is_empty();
    let has_secrets = !spec.capabilities.secretstore.is_empty();
    (volatile.records && (is_sealed || has_ledger))
        || (volatile.secrets && (is_sealed || has_secrets))
}

/// Returns the status, the reason and the message, or `None` if a restart loses nothing.
pub(super) fn condition(state: &ObservedState) -> Option<(&'static str, &'static str, String)> {
    let (reason, message) = match (state.has_volatile_keys, state.has_volatile_state) {
        (false, false) => return None,
        (false, true) => ("StateInMemory", STATE.to_owned()),
        (true, false) => ("ConfigStoreInMemory", KEYS.to_owned()),
        (true, true) => ("ConfigStoreInMemory", format!("{KEYS}. Also, {STATE}")),
    };
    Some(("False", reason, message))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_data_that_a_configurator_needs_counts() {
        let phases = json!([{"name": "cleanup"}]);
        let secrets = json!({"secretstore": [{"names": ["*"], "verbs": ["create"]}]});
        for (mut spec, needs_records, needs_secrets) in [
            (json!({}), false, false),
            (json!({"sets": {}}), true, true),
            (json!({"deletion": {"phases": phases}}), true, false),
            (
                json!({"deletion": {"by": "Finalizer", "phases": phases}}),
                false,
                false,
            ),
            (json!({"capabilities": secrets}), false, true),
        ] {
            spec["watch"] = json!({"apiVersion": "v1", "kind": "Service"});
            spec["module"] = json!({"file": "a.wasm"});
            let parsed = serde_json::from_value(spec.clone()).unwrap();
            let loses = |records, secrets| {
                loses_state(
                    Volatile {
                        keys: true,
                        records,
                        secrets,
                    },
                    &parsed,
                )
            };
            assert!(!loses(false, false), "{spec}");
            assert_eq!(loses(true, false), needs_records, "{spec}");
            assert_eq!(loses(false, true), needs_secrets, "{spec}");
        }
    }
}
