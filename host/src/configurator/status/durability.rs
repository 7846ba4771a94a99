//! The condition `Durable`: what a restart of the host takes from a Configurator.

use configurator_core::effect::renewal::is_idempotent;
use configurator_resource::{ConfigVerbSpec, ConfiguratorSpec, DeletionBySpec, SecretVerbSpec};
use configurator_sinks::is_safe;

use super::ObservedState;
use crate::host_context::Volatile;

const KEYS: &str = "spec.capabilities has rules for the config store, which each host keeps in memory, so a restart or a hand-over loses \
    the handlers' keys; configure etcd, or a volume for a single host";
pub(super) const LACKS_STORE: &str = "spec.capabilities allows writes to a store that this host keeps in memory, or a POST or PATCH whose \
    record it would keep there, so only webhooks and cleanups run. For keys, configure etcd, or a volume for a single host \
    (persistence.enabled in the chart); for secrets and records, the cluster store or a volume. If the handlers write only a cache, and \
    their requests may happen twice, set the host's setting keys_in_memory";
const STATE: &str = "the host keeps records or secrets of this Configurator in memory. After a restart, it refuses sets and machines until \
    you run `configurator store reseal`. It can miss cleanups and ticks, repeat HTTP requests, and lose generated secrets and earlier \
    source code; apply the output of `configurator rbac --cluster-store --separate` and start the host with --cluster-store, or \
    configure a volume with --data-dir, or both etcd and Vault";

/// Returns whether a restart loses what the handlers wrote to the config store.
pub(crate) fn loses_keys(volatile: Volatile, spec: &ConfiguratorSpec) -> bool {
    volatile.keys && !spec.capabilities.configstore.is_empty()
}

/// Returns whether the handlers may write keys or secrets that a restart would lose, or send requests that it would repeat, and nobody has
/// accepted that.
pub(crate) fn lacks_store(volatile: Volatile, spec: &ConfiguratorSpec) -> bool {
    let mut verbs = (spec.capabilities.configstore.iter()).flat_map(|rule| &rule.verbs);
    let may_write = verbs.any(|it| matches!(it, ConfigVerbSpec::Create | ConfigVerbSpec::Update));
    let mut verbs = (spec.capabilities.secretstore.iter()).flat_map(|rule| &rule.verbs);
    let may_write_secrets =
        verbs.any(|it| matches!(it, SecretVerbSpec::Create | SecretVerbSpec::Update));
    let mut methods = spec.capabilities.http.iter().flat_map(|rule| &rule.methods);
    let may_create = methods.any(|method| !is_safe(method) && !is_idempotent(method));
    !volatile.allows_keys
        && (volatile.keys && may_write
            || volatile.secrets && may_write_secrets
            || volatile.records && may_create)
}

/// Returns whether a restart loses records or secrets that the Configurator needs.
pub(crate) fn loses_state(volatile: Volatile, spec: &ConfiguratorSpec) -> bool {
    let needs_secrets = has_sealed_records(spec) || !spec.capabilities.secretstore.is_empty();
    let needs_records = has_sealed_records(spec) || has_plain_records(spec);
    (volatile.records && needs_records) || (volatile.secrets && needs_secrets)
}

/// Sets, machines and the idempotency keys of HTTP requests depend on the state key.
fn has_sealed_records(spec: &ConfiguratorSpec) -> bool {
    let mut methods = spec.capabilities.http.iter().flat_map(|rule| &rule.methods);
    spec.sets.is_some() || spec.machine.is_some() || methods.any(|method| !is_safe(method))
}

fn has_plain_records(spec: &ConfiguratorSpec) -> bool {
    let has_ledger = spec.deletion.by == DeletionBySpec::Ledger && !spec.deletion.phases.is_empty();
    let schedule = spec.watch.schedule.as_ref();
    let has_ticks = schedule.is_some_and(|schedule| schedule.catch_up != Some(false));
    let has_source = spec
        .all_modules()
        .any(|module| module.spec.source.is_some());
    has_ledger || has_ticks || has_source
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
        let http = |method| json!({"capabilities": {"http": [{"hosts": ["a"], "methods": ["GET", method]}]}});
        let ticks =
            |catch_up| json!({"watch": {"schedule": {"cron": "@daily", "catchUp": catch_up}}});
        let source = json!({"source": {"language": "python", "inline": "pass"}});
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
            (http("HEAD"), false, false),
            (http("POST"), true, true),
            (ticks(false), false, false),
            (ticks(true), true, false),
            (json!({"modules": {"other": source}}), true, false),
        ] {
            spec["watch"]["apiVersion"] = json!("v1");
            spec["watch"]["kind"] = json!("Service");
            spec["module"] = json!({"file": "a.wasm"});
            let parsed = serde_json::from_value(spec.clone()).unwrap();
            let loses = |records, secrets| {
                loses_state(
                    Volatile {
                        keys: true,
                        allows_keys: false,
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

    #[test]
    fn only_a_request_that_must_not_happen_twice_needs_durable_records() {
        for (method, records, allows_keys, is_lacking) in [
            ("POST", true, false, true),
            ("*", true, false, true),
            ("PUT", true, false, false),
            ("POST", false, false, false),
            ("POST", true, true, false),
        ] {
            let spec = json!({
                "watch": {"apiVersion": "v1", "kind": "Service"}, "module": {"file": "a.wasm"},
                "capabilities": {"http": [{"hosts": ["a.example"], "methods": [method]}]},
            });
            let volatile = Volatile {
                keys: true,
                allows_keys,
                records,
                secrets: true,
            };
            let found = lacks_store(volatile, &serde_json::from_value(spec).unwrap());
            assert_eq!(found, is_lacking, "{method} {records} {allows_keys}");
        }
    }
}
