//! The names of settings, and the detection of typos (near misses) in them.

use figment::Figment;
use figment::error::Kind;
use figment::providers::Serialized;
use serde::de::DeserializeOwned;

use super::Settings;

/// The prefix of the environment variables for settings.
pub const PREFIX: &str = "CONFIGURATOR_";
/// Environment variables that are not settings: the path of the settings file, and the tool locations for `configurator build`.
const NON_SETTINGS: [&str; 3] = ["config", "node_modules", "python_venv"];
/// Prefixes of the variables that Kubernetes injects into Pods if their namespace has a Service named `configurator`.
const SERVICE_LINK_PREFIXES: [&str; 2] = ["service_", "port"];
/// Settings that affect neither safety nor data retention. All other settings are safety-relevant, so the host never ignores a likely typo
/// in their names.
const NON_CRITICAL: [&str; 11] = [
    "background_work",
    "grace_seconds",
    "log",
    "log_format",
    "module_cache",
    "module_copies",
    "modules",
    "otlp_endpoint",
    "parallel_calls",
    "parallel_long_calls",
    "record",
];
/// Flags whose names differ from their settings.
const FLAGS: [(&str, &str); 2] = [
    ("etcd_endpoint", "etcd.endpoints"),
    ("shards", "sharding.shards"),
];
/// The similarity above which a name is a near miss of a setting. 1 means identical.
const NEAR_MISS_THRESHOLD: f64 = 0.6;
/// The similarity bonus for a name that contains all words of a setting or starts with the setting's table.
const SHARED_WORDS_BONUS: f64 = 0.5;
/// An invalid setting name, which makes the deserializer list the valid names.
const PROBE: &str = "?";

/// Returns whether [`Settings`] reads the variable with this name. `name` is lowercase and has no prefix.
pub fn is_for_settings(name: &str) -> bool {
    !NON_SETTINGS.contains(&name)
        && !SERVICE_LINK_PREFIXES
            .iter()
            .any(|start| name.starts_with(start))
}

/// Returns the environment variable of a setting.
pub fn variable(setting: &str) -> String {
    format!("{PREFIX}{}", setting.replace('.', "__").to_uppercase())
}

/// Returns the names of all settings, including their tables, as in `etcd.prefix`.
pub fn all() -> Vec<String> {
    let defaults = Figment::from(Serialized::defaults(Settings::default()));
    let mut names = Vec::new();
    collect::<Settings>(&defaults, "", &mut names);
    names
}

/// Adds the names in `table` to `names`, and returns false if `table` does not name a table. Relies on the deserializer listing all fields
/// of a table when it rejects an unknown field.
fn collect<T: DeserializeOwned>(values: &Figment, table: &str, names: &mut Vec<String>) -> bool {
    let probe = format!("{table}{PROBE}");
    let Err(refusal) = values
        .clone()
        .merge(Serialized::default(&probe, true))
        .extract::<T>()
    else {
        return false;
    };
    let Kind::UnknownField(_, fields) = refusal.kind else {
        return false;
    };
    for field in fields {
        let name = format!("{table}{field}");
        if !collect::<T>(values, &format!("{name}."), names) {
            names.push(name);
        }
    }
    true
}

/// Returns the setting in `known` that is most similar to `name`, and its similarity. The similarity includes [`SHARED_WORDS_BONUS`], so it
/// can exceed 1.
pub fn nearest<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<(&'a str, f64)> {
    let flat = |name: &str| name.replace("__", "_").replace('.', "_");
    let name = flat(name);
    let rated = known.into_iter().map(|setting| {
        let words = flat(setting);
        let table = setting.split_once('.').map(|(table, _)| table);
        let shares_words = format!("_{name}_").contains(&format!("_{words}_"))
            || table.is_some_and(|table| name.starts_with(&format!("{table}_")));
        let shared = if shares_words {
            SHARED_WORDS_BONUS
        } else {
            0.0
        };
        (
            setting,
            strsim::normalized_damerau_levenshtein(&name, &words) + shared,
        )
    });
    rated.max_by(|one, other| one.1.total_cmp(&other.1))
}

/// Returns the setting in `known` that `name` is probably a typo of.
pub fn near_miss<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    nearest(name, known)
        .filter(|(_, similarity)| *similarity > NEAR_MISS_THRESHOLD)
        .map(|(setting, _)| setting)
}

/// Environment variables that have the settings prefix but are not settings.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct UnknownVariables {
    /// The variable names in lower case, without the prefix.
    pub names: Vec<String>,
    /// One warning per variable.
    pub warnings: Vec<String>,
}

/// Returns the `variables` that have the settings prefix but match no setting.
///
/// # Errors
/// Fails if a variable is probably a typo of a safety-relevant setting.
pub fn unknown(variables: impl IntoIterator<Item = String>) -> anyhow::Result<UnknownVariables> {
    let mut unknown = UnknownVariables::default();
    let mut known = Vec::new();
    for variable_name in variables {
        let prefix = variable_name.get(..PREFIX.len());
        if !prefix.is_some_and(|prefix| prefix.eq_ignore_ascii_case(PREFIX)) {
            continue;
        }
        let name = variable_name
            .get(PREFIX.len()..)
            .unwrap_or_default()
            .to_ascii_lowercase();
        if known.is_empty() {
            known = all();
        }
        let mut parts = name.split("__");
        let first = parts.next().unwrap_or_default();
        // The deserializer rejects unknown keys inside a table later, when it reads the table.
        let is_setting = known
            .iter()
            .any(|setting| setting.split('.').next() == Some(first));
        let is_complete = parts.all(|part| !part.is_empty());
        if !is_for_settings(&name) || is_setting && is_complete {
            continue;
        }
        let flag = FLAGS.iter().find(|(flag, _)| *flag == name);
        let nearest = match flag {
            Some((_, setting)) => Some((*setting, 1.0)),
            None => nearest(&name, known.iter().map(String::as_str)),
        };
        let Some((setting, similarity)) = nearest else {
            continue;
        };
        let suggestion = variable(setting);
        anyhow::ensure!(
            similarity <= NEAR_MISS_THRESHOLD || NON_CRITICAL.contains(&setting),
            "{variable_name} is not a setting and is probably a typo; rename it to {suggestion}, or remove it"
        );
        unknown.warnings.push(format!(
            "{variable_name} is not a setting and is ignored; the nearest setting is {suggestion}"
        ));
        unknown.names.push(name);
    }
    Ok(unknown)
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    #[test]
    fn setting_names_include_their_table() {
        expect![[r#"
            data_dir
            listen
            namespace_defaults
            workloads
            metrics_listen
            admin_socket
            modules
            kubeconfig
            context
            in_cluster
            cluster_store.enabled
            cluster_store.namespace
            keys_in_memory
            etcd.endpoints
            etcd.prefix
            etcd.ca
            etcd.cert
            etcd.key
            etcd.user
            etcd.password_file
            etcd.password
            etcd.timeout_seconds
            sharding.shards
            sharding.name
            sharding.namespace
            sharding.host
            sharding.lease_seconds
            webhooks.enabled
            webhooks.listen
            webhooks.name
            webhooks.namespace
            webhooks.url
            webhooks.certificate_secret
            namespaces
            selector
            vault.address
            vault.addresses
            vault.namespace
            vault.mount
            vault.prefix
            vault.ca
            vault.timeout_seconds
            vault.grants
            vault.auth
            secret_key_file
            secret_key
            registries.ca
            registries.plain_http
            registries.internal_hosts
            registries.proxy_hosts
            module_copies
            record
            max_recordings_size
            max_recording_age_seconds
            allow_faults
            allow_measurements
            policy
            http_internal_hosts
            endpoint_proxies
            http_servers
            http_idle_connections
            http_idle_seconds
            max_retry_after_seconds
            max_status_size
            max_pending_commands
            command_ttl_seconds
            state_retention_seconds
            partition_grace_seconds
            log_format
            log
            otlp_endpoint
            parallel_calls
            parallel_long_calls
            background_work
            guest_memory
            response_memory
            read_cache_memory
            parallel_compilations
            compile_memory
            compile_seconds
            max_module_size
            max_code_size
            max_function_size
            max_functions
            module_cache
            grace_seconds"#]]
        .assert_eq(&all().join("\n"));
    }

    #[expect(
        clippy::needless_pass_by_value,
        reason = "snapshots are passed by value"
    )]
    fn check(variables: &[&str], expected: Expect) {
        let mut actual = String::new();
        for name in variables {
            actual += &match unknown([(*name).to_owned()]) {
                Ok(unknown) if unknown == UnknownVariables::default() => format!("{name}: read\n"),
                Ok(unknown) => format!("warning: {}\n", unknown.warnings.join("; ")),
                Err(error) => format!("error: {error}\n"),
            };
        }
        expected.assert_eq(&actual);
    }

    #[test]
    fn settings_and_unrelated_variables_are_accepted() {
        check(
            &[
                "CONFIGURATOR_LISTEN",
                "configurator_listen",
                "CONFIGURATOR_ETCD__CA",
                "CONFIGURATOR_VAULT__AUTH__METHOD",
                "CONFIGURATOR_ETCD__NO_SUCH_THING",
                "CONFIGURATOR_CONFIG",
                "CONFIGURATOR_SERVICE_HOST",
                "CONFIGURATOR_PORT_80_TCP",
                "CONFIG",
                "ÄÄÄÄÄÄÄÄÄÄÄÄ",
            ],
            expect![[r#"
                CONFIGURATOR_LISTEN: read
                configurator_listen: read
                CONFIGURATOR_ETCD__CA: read
                CONFIGURATOR_VAULT__AUTH__METHOD: read
                CONFIGURATOR_ETCD__NO_SUCH_THING: read
                CONFIGURATOR_CONFIG: read
                CONFIGURATOR_SERVICE_HOST: read
                CONFIGURATOR_PORT_80_TCP: read
                CONFIG: read
                ÄÄÄÄÄÄÄÄÄÄÄÄ: read
            "#]],
        );
    }

    #[test]
    fn a_near_miss_of_a_safety_relevant_setting_is_an_error() {
        check(
            &[
                "CONFIGURATOR_LISSEN",
                "CONFIGURATOR_LISTEN_ADDRESS",
                "CONFIGURATOR_LISTEN__",
                "CONFIGURATOR_POLICIES",
                "CONFIGURATOR_POLICY_FILE",
                "CONFIGURATOR_POLCIY",
                "CONFIGURATOR_ETCD_CA",
                "CONFIGURATOR_ETCD_ENDPOINT",
                "CONFIGURATOR_ETCD_SOMETHING",
                "CONFIGURATOR_VAULT_ADDR",
                "CONFIGURATOR_REGISTRY__CA",
                "CONFIGURATOR_REGISTRIES_PLAIN_HTTP",
                "CONFIGURATOR_HTTP_INTERNAL_HOST",
                "CONFIGURATOR_SHARDS",
                "CONFIGURATOR_SHARDING_SHARDS",
                "CONFIGURATOR_DATADIR",
                "CONFIGURATOR_INCLUSTER",
                "CONFIGURATOR_NAMESPACE",
                "CONFIGURATOR_SELECTORS",
            ],
            expect![[r#"
                error: CONFIGURATOR_LISSEN is not a setting and is probably a typo; rename it to CONFIGURATOR_LISTEN, or remove it
                error: CONFIGURATOR_LISTEN_ADDRESS is not a setting and is probably a typo; rename it to CONFIGURATOR_LISTEN, or remove it
                error: CONFIGURATOR_LISTEN__ is not a setting and is probably a typo; rename it to CONFIGURATOR_LISTEN, or remove it
                error: CONFIGURATOR_POLICIES is not a setting and is probably a typo; rename it to CONFIGURATOR_POLICY, or remove it
                error: CONFIGURATOR_POLICY_FILE is not a setting and is probably a typo; rename it to CONFIGURATOR_POLICY, or remove it
                error: CONFIGURATOR_POLCIY is not a setting and is probably a typo; rename it to CONFIGURATOR_POLICY, or remove it
                error: CONFIGURATOR_ETCD_CA is not a setting and is probably a typo; rename it to CONFIGURATOR_ETCD__CA, or remove it
                error: CONFIGURATOR_ETCD_ENDPOINT is not a setting and is probably a typo; rename it to CONFIGURATOR_ETCD__ENDPOINTS, or remove it
                error: CONFIGURATOR_ETCD_SOMETHING is not a setting and is probably a typo; rename it to CONFIGURATOR_ETCD__PREFIX, or remove it
                error: CONFIGURATOR_VAULT_ADDR is not a setting and is probably a typo; rename it to CONFIGURATOR_VAULT__ADDRESS, or remove it
                error: CONFIGURATOR_REGISTRY__CA is not a setting and is probably a typo; rename it to CONFIGURATOR_REGISTRIES__CA, or remove it
                error: CONFIGURATOR_REGISTRIES_PLAIN_HTTP is not a setting and is probably a typo; rename it to CONFIGURATOR_REGISTRIES__PLAIN_HTTP, or remove it
                error: CONFIGURATOR_HTTP_INTERNAL_HOST is not a setting and is probably a typo; rename it to CONFIGURATOR_HTTP_INTERNAL_HOSTS, or remove it
                error: CONFIGURATOR_SHARDS is not a setting and is probably a typo; rename it to CONFIGURATOR_SHARDING__SHARDS, or remove it
                error: CONFIGURATOR_SHARDING_SHARDS is not a setting and is probably a typo; rename it to CONFIGURATOR_SHARDING__SHARDS, or remove it
                error: CONFIGURATOR_DATADIR is not a setting and is probably a typo; rename it to CONFIGURATOR_DATA_DIR, or remove it
                error: CONFIGURATOR_INCLUSTER is not a setting and is probably a typo; rename it to CONFIGURATOR_IN_CLUSTER, or remove it
                error: CONFIGURATOR_NAMESPACE is not a setting and is probably a typo; rename it to CONFIGURATOR_NAMESPACES, or remove it
                error: CONFIGURATOR_SELECTORS is not a setting and is probably a typo; rename it to CONFIGURATOR_SELECTOR, or remove it
            "#]],
        );
    }

    #[test]
    fn a_non_critical_unknown_variable_is_ignored_with_a_warning() {
        check(
            &[
                "CONFIGURATOR_",
                "CONFIGURATOR_IMAGE",
                "CONFIGURATOR_VERSION",
                "CONFIGURATOR_HOME",
                "CONFIGURATOR_LOG_LEVEL",
                "CONFIGURATOR_MODULE",
                "CONFIGURATOR_GRACE",
            ],
            expect![[r#"
                warning: CONFIGURATOR_ is not a setting and is ignored; the nearest setting is CONFIGURATOR_GRACE_SECONDS
                warning: CONFIGURATOR_IMAGE is not a setting and is ignored; the nearest setting is CONFIGURATOR_NAMESPACES
                warning: CONFIGURATOR_VERSION is not a setting and is ignored; the nearest setting is CONFIGURATOR_METRICS_LISTEN
                warning: CONFIGURATOR_HOME is not a setting and is ignored; the nearest setting is CONFIGURATOR_WEBHOOKS__NAME
                warning: CONFIGURATOR_LOG_LEVEL is not a setting and is ignored; the nearest setting is CONFIGURATOR_LOG
                warning: CONFIGURATOR_MODULE is not a setting and is ignored; the nearest setting is CONFIGURATOR_MODULES
                warning: CONFIGURATOR_GRACE is not a setting and is ignored; the nearest setting is CONFIGURATOR_GRACE_SECONDS
            "#]],
        );
    }

    #[test]
    fn every_non_critical_name_is_a_known_setting() {
        let known = all();
        for name in NON_CRITICAL {
            assert!(known.iter().any(|setting| setting == name), "{name}");
        }
    }
}
