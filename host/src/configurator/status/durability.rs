//! The condition `Durable`: what a restart of the host takes from a Configurator.

use super::ObservedState;
use crate::host_context::HostContext;
use crate::resource::Configurator;

const KEYS: &str = "spec.capabilities has rules for the config store, which each host keeps in memory, so a restart or a hand-over loses \
    the handlers' keys; configure etcd, or a volume for a single host";
const SEALS: &str = "the host keeps its state key in memory, so after a restart it refuses the sets and machines of this Configurator; \
    apply the output of `configurator rbac --cluster-store` and start the host with --cluster-store, or configure Vault or a volume. Then \
    run `configurator store reseal` for the existing objects";

/// Returns whether a restart loses what the handlers wrote to the config store.
pub(crate) fn loses_keys(host: &HostContext, resource: &Configurator) -> bool {
    host.has_volatile_config_store && !resource.spec.capabilities.configstore.is_empty()
}

/// Returns whether a restarted host cannot verify the Configurator's sets and machines.
pub(crate) fn loses_seals(host: &HostContext, resource: &Configurator) -> bool {
    host.has_volatile_state_key && (resource.spec.sets.is_some() || resource.spec.machine.is_some())
}

/// Returns the status, the reason and the message, or `None` if a restart loses nothing.
pub(super) fn condition(state: &ObservedState) -> Option<(&'static str, &'static str, String)> {
    let (reason, message) = match (state.has_volatile_keys, state.has_volatile_seals) {
        (false, false) => return None,
        (false, true) => ("StateKeyInMemory", SEALS.to_owned()),
        (true, false) => ("ConfigStoreInMemory", KEYS.to_owned()),
        (true, true) => ("ConfigStoreInMemory", format!("{KEYS}. Also, {SEALS}")),
    };
    Some(("False", reason, message))
}
