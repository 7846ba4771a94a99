//! The settings of `configurator run`. In order of increasing precedence, they come from defaults, a file, the environment and flags.
//!
//! `docs/reference/settings.md` is generated from the doc comments of the fields, so their links are relative to `docs/reference`.

mod environment;
mod errors;
mod names;
mod schemas;
mod tables;

use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::path::{Path, PathBuf};
use std::time::Duration;

use configurator_core::backoff::DEFAULT_MAX_RETRY_AFTER;
use configurator_core::handler::DEFAULT_MAX_STATUS_SIZE;
use configurator_guest::code_size::CodeLimits;
use configurator_guest::options::GuestOptions;
use configurator_host::host::CommandLimits;
use configurator_host::internal::declaration::{format_bytes, parse_bytes};
use configurator_host::internal::host::{DEFAULT_PARTITION_GRACE, DEFAULT_STATE_RETENTION};
use configurator_host::internal::recording::{DEFAULT_RECORDING_AGE, DEFAULT_RECORDINGS_SIZE};
use configurator_network::{
    DEFAULT_IDLE_CONNECTIONS, DEFAULT_IDLE_TIMEOUT, DEFAULT_SERVERS, InternalHost, ProxiedHost,
};
use configurator_vault::VaultOptions;
use figment::Figment;
use figment::providers::{Format as _, Serialized};
use serde::de::Error as _;
use serde::{Deserialize, Serialize};

use self::errors::{Toml, explain};
use self::tables::{ClusterStoreSettings, ShardingSettings, WebhookSettings};
pub use self::tables::{EtcdSettings, RegistrySettings};

/// All settings of the host. A setting such as `data_dir = "…"` in the file is `CONFIGURATOR_DATA_DIR` in the environment. A setting in a
/// table, such as `prefix` in `[etcd]`, is `CONFIGURATOR_ETCD__PREFIX`.
#[derive(Debug, Clone, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(default)]
pub struct Settings {
    /// The folder for the files of the embedded API and stores. If unset, the host keeps their data in memory, or uses the
    /// [cluster store](program.md#where-the-state-is) on a cluster.
    pub data_dir: Option<PathBuf>,
    /// The loopback address on which the host serves the embedded API for kubectl. Port 0 selects a free port. Conflicts with
    /// `kubeconfig`.
    pub listen: Option<SocketAddr>,
    /// Create the ServiceAccount `default` and the ConfigMap `kube-root-ca.crt` in each namespace of the embedded API. You cannot combine
    /// this setting with `kubeconfig`.
    pub namespace_defaults: bool,
    /// [Simulate Nodes and workloads](../how-to/testing.md#simulate-workloads) on the embedded API. Implies `namespace_defaults`. You cannot combine this
    /// setting with `kubeconfig`.
    pub workloads: bool,
    /// The address of the [metrics](metrics.md) and [health](program.md#health) endpoints.
    pub metrics_listen: Option<SocketAddr>,
    /// The Unix socket for [`plan` and `undo`](../how-to/rollouts.md#reach-the-host). Defaults to `admin.sock` in `data_dir`, if that is set.
    pub admin_socket: Option<PathBuf>,
    /// The folders to search for modules, in order, as a list or a colon-separated string. The host then searches the folders of manifests
    /// that contain a Configurator. If both lists are empty, it searches the current folder.
    #[serde(deserialize_with = "folders")]
    #[schemars(schema_with = "schemas::list")]
    pub modules: Vec<PathBuf>,
    /// Use the [cluster](program.md#on-a-cluster) of this kubeconfig instead of the embedded API.
    pub kubeconfig: Option<PathBuf>,
    /// The context of `kubeconfig`. Defaults to the current context.
    pub context: Option<String>,
    /// Use the cluster that the host's Pod runs in, with the Pod's service account, instead of the embedded API.
    pub in_cluster: bool,
    /// The settings for keeping [the state of the host](program.md#where-the-state-is) in the cluster.
    pub cluster_store: ClusterStoreSettings,
    /// Run Configurators on stores in memory on a cluster. A restart loses their keys, and may repeat their HTTP writes.
    pub keys_in_memory: bool,
    /// The settings for using [etcd](program.md#etcd) as the config store.
    pub etcd: EtcdSettings,
    /// The settings for [sharing objects](../explanation/scale.md) with other hosts.
    pub sharding: ShardingSettings,
    /// The settings for serving [webhooks](../how-to/webhooks.md) to a cluster.
    pub webhooks: WebhookSettings,
    /// The namespaces whose Configurators this host runs. Default: all. If set, the host runs no ClusterConfigurators. Requires
    /// `sharding.shards` and `sharding.name`. See [groups of hosts](../explanation/scale.md#groups-of-hosts).
    #[serde(deserialize_with = "list")]
    #[schemars(schema_with = "schemas::list")]
    pub namespaces: Vec<String>,
    /// A label selector, such as `tier=gold,stage in (test,live),!old`. The host runs only the ClusterConfigurators that match it, and the
    /// Configurators in namespaces that match it. Default: all. Requires `sharding.shards` and `sharding.name`.
    pub selector: Option<String>,
    /// The settings for using [Vault](../how-to/stores.md#vault) as the secret store.
    #[serde(default, skip_serializing)]
    #[schemars(schema_with = "schemas::vault")]
    pub vault: Option<VaultOptions>,
    /// The key file of the embedded secret store. The host creates it if neither the file nor the store exists. Defaults to
    /// `~/.config/configurator/secret.key`.
    pub secret_key_file: Option<PathBuf>,
    /// The key of the embedded secret store, in Base64. Takes precedence over `secret_key_file`.
    pub secret_key: Option<String>,
    /// The settings for the [registries](modules.md#registries) that the host pulls modules from.
    pub registries: RegistrySettings,
    /// The folder for [copies of modules](modules.md#copies), which the host uses when a source is unavailable. Defaults to
    /// `~/.cache/configurator/copies`.
    pub module_copies: Option<PathBuf>,
    /// The folder in which the host [records every run](../how-to/debug-a-handler.md#record-the-run) for replay. If unset, the host records only Configurators
    /// that request it, in the data folder.
    pub record: Option<PathBuf>,
    /// The maximum size of the recordings folder. New recordings evict the oldest.
    pub max_recordings_size: ByteSize,
    /// The number of seconds after which the host removes a recording. An idle host may remove it up to ten minutes late.
    pub max_recording_age_seconds: u64,
    /// Let tests [inject faults](../how-to/testing.md#inject-a-fault) into the requests of Configurators. Implies `allow_measurements`.
    pub allow_faults: bool,
    /// Let tests count the requests of Configurators and [measure load](../how-to/load-testing.md). Configurators then do not share
    /// watches.
    pub allow_measurements: bool,
    /// The policy file. It sets the upper bound on all capabilities, in the format of `spec.capabilities`, and the rules for modules. If
    /// unset, only a Configurator's own capabilities apply. See [the policy](program.md#the-policy).
    pub policy: Option<PathBuf>,
    /// Hosts that HTTP requests may reach at [non-public addresses](program.md#internal-hosts).
    #[serde(deserialize_with = "internal_hosts")]
    #[schemars(schema_with = "schemas::list")]
    pub http_internal_hosts: Vec<InternalHost>,
    /// The [proxies of named endpoints](program.md#proxies-for-endpoints), each as `HOST = URL`.
    #[serde(deserialize_with = "proxied_hosts")]
    #[schemars(schema_with = "schemas::list")]
    pub endpoint_proxies: Vec<ProxiedHost>,
    /// The maximum number of HTTP servers that a Configurator keeps connections to. An additional server replaces the least recently used
    /// one. 0 keeps no connections.
    pub http_servers: usize,
    /// The maximum number of idle connections that a Configurator keeps to one HTTP server. 0 keeps none.
    pub http_idle_connections: usize,
    /// The timeout for idle HTTP connections, in seconds. If it exceeds the server's idle timeout, often 5 s, a request can fail because
    /// the server closes the connection.
    pub http_idle_seconds: u64,
    /// The longest `Retry-After` delay that the host honors, in seconds. The host shortens longer delays to this value.
    pub max_retry_after_seconds: u64,
    /// The maximum size of a status that handlers may set on an object. Every client that watches the object receives the status. A larger
    /// status fails the run.
    pub max_status_size: ByteSize,
    /// The maximum number of pending Commands per Configurator. A Command is pending while the Configurator does not select its object. The
    /// host refuses further [Commands](../how-to/machines.md#control).
    pub max_pending_commands: usize,
    /// The number of seconds after which the host deletes finished Commands and refuses pending Commands. 0 means never.
    pub command_ttl_seconds: u64,
    /// The number of seconds for which the [machine states](../how-to/machines.md#where-the-state-is) of a deleted Configurator stay valid for a
    /// new one with the same name. 0 disables retention.
    pub state_retention_seconds: u64,
    /// The number of seconds for which the host keeps a
    /// [partition that it finds without its Namespace](../how-to/tenancy.md#partitions-without-a-namespace). 0 deletes it immediately.
    pub partition_grace_seconds: u64,
    /// The log format: `text` for people, or `json` for programs.
    pub log_format: LogFormat,
    /// The log filter, for example `info,configurator=debug`. Defaults to `warn,configurator::guest=info` for the text format, which already
    /// prints a line for each run, and to `info` for JSON. See [the log](program.md#the-log).
    pub log: Option<String>,
    /// The endpoint that receives [traces](program.md#traces), for example `http://127.0.0.1:4318`.
    pub otlp_endpoint: Option<String>,
    /// The maximum number of concurrent handler calls, 1 to 1,024. A call that uses more than 10 ms of CPU time continues as a *long call*,
    /// which counts toward `parallel_long_calls` instead. Defaults to one per processor.
    pub parallel_calls: Option<u32>,
    /// The maximum number of concurrent long calls, in addition to `parallel_calls`, 1 to 1,024. On Linux, long calls prefer idle
    /// processors, but still run when all processors are busy. Defaults to the number of processors minus one, and at least 1.
    pub parallel_long_calls: Option<u32>,
    /// The maximum number of concurrent low-priority background jobs. These jobs parse responses of 256 KiB or more, and encode large lists
    /// for the embedded API. Defaults to the number of processors minus one, and at least 1.
    pub background_work: Option<NonZeroU32>,
    /// The total [memory for modules](program.md#memory), covering running calls and retained instances. Defaults to a quarter of the
    /// process's memory limit, and at least `64Mi`.
    pub guest_memory: Option<ByteSize>,
    /// The total [memory for responses](program.md#memory) to runs in progress. Defaults to an eighth of the process's memory limit, and at
    /// least `80Mi`.
    pub response_memory: Option<ByteSize>,
    /// The total [memory for cached objects](../how-to/reads.md#memory). Defaults to an eighth of the process's memory limit, and at least
    /// `32Mi`.
    pub read_cache_memory: Option<ByteSize>,
    /// The maximum number of modules that the host [compiles](program.md#compilation) concurrently, each in its own process.
    pub parallel_compilations: u32,
    /// The memory limit of a compiler process.
    pub compile_memory: ByteSize,
    /// The CPU time limit of a compiler process, in seconds.
    pub compile_seconds: u64,
    /// The maximum size of a module. Even with a higher value, the host fetches at most `128Mi`.
    pub max_module_size: ByteSize,
    /// The maximum total code size of all functions in a module.
    pub max_code_size: ByteSize,
    /// The maximum code size of one function in a module.
    pub max_function_size: ByteSize,
    /// The maximum number of functions in a module.
    pub max_functions: u64,
    /// The folder for compiled modules. It must belong to the user that runs the program, and must not be writable by other users.
    /// Defaults to `~/.cache/configurator/modules`.
    pub module_cache: Option<PathBuf>,
    /// The time that runs have to finish when the host [stops](program.md#stopping), in seconds.
    pub grace_seconds: u64,
    /// Warnings about ignored environment variables.
    #[serde(skip)]
    pub warnings: Vec<String>,
}

/// A size in bytes, written as a number or as a string with a unit, such as `512Mi`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(try_from = "ByteSizeText", into = "String")]
pub struct ByteSize(pub u64);

#[derive(Deserialize, schemars::JsonSchema)]
#[serde(untagged, expecting = "expected a number of bytes such as 64Mi")]
enum ByteSizeText {
    Number(#[schemars(with = "u64")] serde_json::Number),
    Text(String),
}

impl TryFrom<ByteSizeText> for ByteSize {
    type Error = String;

    fn try_from(text: ByteSizeText) -> Result<Self, String> {
        match text {
            ByteSizeText::Number(bytes) => parse_bytes(&bytes.to_string()),
            ByteSizeText::Text(text) => parse_bytes(&text),
        }
        .map(Self)
    }
}

impl From<ByteSize> for String {
    fn from(size: ByteSize) -> Self {
        format_bytes(size.0)
    }
}

/// The log format.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, clap::ValueEnum, schemars::JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum LogFormat {
    /// Human-readable, with one line per run.
    Text,
    /// Machine-readable, with one JSON object per line.
    Json,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            data_dir: None,
            listen: None,
            namespace_defaults: false,
            workloads: false,
            metrics_listen: None,
            admin_socket: None,
            modules: Vec::new(),
            kubeconfig: None,
            context: None,
            in_cluster: false,
            keys_in_memory: false,
            cluster_store: ClusterStoreSettings::default(),
            etcd: EtcdSettings::default(),
            sharding: ShardingSettings::default(),
            webhooks: WebhookSettings::default(),
            namespaces: Vec::new(),
            selector: None,
            vault: None,
            secret_key_file: None,
            secret_key: None,
            registries: RegistrySettings::default(),
            module_copies: None,
            record: None,
            max_recordings_size: ByteSize(DEFAULT_RECORDINGS_SIZE),
            max_recording_age_seconds: DEFAULT_RECORDING_AGE.as_secs(),
            allow_faults: false,
            allow_measurements: false,
            policy: None,
            http_internal_hosts: Vec::new(),
            endpoint_proxies: Vec::new(),
            http_servers: DEFAULT_SERVERS,
            http_idle_connections: DEFAULT_IDLE_CONNECTIONS,
            http_idle_seconds: DEFAULT_IDLE_TIMEOUT.as_secs(),
            max_retry_after_seconds: DEFAULT_MAX_RETRY_AFTER.as_secs(),
            max_status_size: ByteSize(DEFAULT_MAX_STATUS_SIZE),
            max_pending_commands: CommandLimits::default().max_pending,
            command_ttl_seconds: CommandLimits::default().ttl.as_secs(),
            state_retention_seconds: DEFAULT_STATE_RETENTION.as_secs(),
            partition_grace_seconds: DEFAULT_PARTITION_GRACE.as_secs(),
            log_format: LogFormat::Text,
            log: None,
            otlp_endpoint: None,
            parallel_calls: None,
            parallel_long_calls: None,
            background_work: None,
            guest_memory: None,
            response_memory: None,
            read_cache_memory: None,
            parallel_compilations: 2,
            compile_memory: ByteSize(640 << 20),
            compile_seconds: 120,
            max_module_size: ByteSize(GuestOptions::default().max_module_size),
            max_code_size: ByteSize(CodeLimits::default().code_size),
            max_function_size: ByteSize(CodeLimits::default().function_size),
            max_functions: CodeLimits::default().functions,
            module_cache: None,
            grace_seconds: 30,
            warnings: Vec::new(),
        }
    }
}

impl Settings {
    /// Returns the explicitly configured folders in which the host keeps its files. Excludes the default per-user folders.
    ///
    /// # Errors
    /// Fails if the current directory does not exist.
    pub fn own_folders(&self) -> std::io::Result<Vec<PathBuf>> {
        let folders = [
            &self.data_dir,
            &self.record,
            &self.module_copies,
            &self.module_cache,
        ];
        folders
            .into_iter()
            .flatten()
            .map(|folder| {
                // The folder may not exist yet, and an ancestor may be a symbolic link, as `/tmp` is on macOS.
                let folder = std::path::absolute(folder)?;
                let resolved = folder.ancestors().find_map(|ancestor| {
                    let rest = folder.strip_prefix(ancestor).ok()?;
                    Some(ancestor.canonicalize().ok()?.join(rest))
                });
                Ok(resolved.unwrap_or(folder))
            })
            .collect()
    }

    /// Reads the settings. `flags` holds only the values given on the command line. Ignores an unknown variable and reports it in
    /// [`warnings`](Self::warnings), unless it looks like a typo of a safety-relevant setting.
    ///
    /// # Errors
    /// Fails if the file cannot be read, or a value in the file or the environment is invalid. The message names the setting.
    pub fn read(file: Option<&Path>, flags: &impl Serialize) -> anyhow::Result<Self> {
        let mut figment = Figment::from(Serialized::defaults(Self::default()));
        if let Some(file) = file {
            anyhow::ensure!(
                file.is_file(),
                "the configuration file {} does not exist",
                file.display()
            );
            figment = figment.merge(Toml::file(file));
        }
        let variables = std::env::vars_os().map(|(name, _)| name.to_string_lossy().into_owned());
        let unknown = names::unknown(variables)?;
        let settings: Self = environment::merge(figment, &unknown.names)
            .merge(Serialized::defaults(flags))
            .extract()
            .map_err(explain)?;
        Ok(Self {
            warnings: unknown.warnings,
            ..settings
        })
    }

    /// Returns the folder in which the host records runs, if it has one.
    #[must_use]
    pub fn recordings_folder(&self) -> Option<PathBuf> {
        let default = || Some(self.data_dir.as_ref()?.join("recordings"));
        self.record.clone().or_else(default)
    }

    /// Returns the log filter.
    pub fn log_filter(&self) -> &str {
        match (&self.log, self.log_format) {
            (Some(filter), _) => filter,
            (None, LogFormat::Text) => "warn,configurator::guest=info",
            (None, LogFormat::Json) => "info",
        }
    }

    /// Returns whether the host uses a cluster instead of the embedded API.
    pub fn is_cluster(&self) -> bool {
        self.in_cluster || self.kubeconfig.is_some()
    }

    /// Returns the time that runs have to finish when the host stops.
    pub fn grace(&self) -> Duration {
        Duration::from_secs(self.grace_seconds)
    }

    /// Returns the Command limits for each Configurator.
    #[must_use]
    pub fn command_limits(&self) -> CommandLimits {
        CommandLimits {
            max_pending: self.max_pending_commands,
            ttl: Duration::from_secs(self.command_ttl_seconds),
        }
    }

    /// Returns how long the host retains machine states after their Configurator is deleted.
    #[must_use]
    pub fn state_retention(&self) -> Duration {
        Duration::from_secs(self.state_retention_seconds)
    }

    /// Returns how long the host keeps a store partition whose Namespace is missing.
    #[must_use]
    pub fn partition_grace(&self) -> Duration {
        Duration::from_secs(self.partition_grace_seconds)
    }

    /// Returns the longest `Retry-After` that the host honors.
    #[must_use]
    pub fn max_retry_after(&self) -> Duration {
        Duration::from_secs(self.max_retry_after_seconds)
    }
}

/// Deserializes paths like [`list`], but with colons as separators.
pub fn folders<'de, D: serde::Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<PathBuf>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected a string or a list of strings")]
    enum Folders {
        List(Vec<PathBuf>),
        Text(String),
    }
    Ok(match Folders::deserialize(deserializer)? {
        Folders::List(folders) => folders,
        Folders::Text(text) => std::env::split_paths(&text).collect(),
    })
}

/// Deserializes a list or a comma-separated string.
pub fn list<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected a string or a list of strings")]
    enum Entries {
        List(Vec<String>),
        Text(String),
    }
    Ok(match Entries::deserialize(deserializer)? {
        Entries::List(entries) => entries,
        Entries::Text(text) => text
            .split(',')
            .map(|entry| entry.trim().to_owned())
            .filter(|entry| !entry.is_empty())
            .collect(),
    })
}

/// Deserializes, like [`list`], the hosts that may have non-public addresses.
pub fn internal_hosts<'de, D: serde::Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<InternalHost>, D::Error> {
    let hosts = list(deserializer)?.into_iter();
    let hosts = hosts.map(InternalHost::try_from);
    hosts.collect::<Result<_, _>>().map_err(D::Error::custom)
}

/// An error names the position of an entry, because its text may contain a password.
fn proxied_hosts<'de, D: serde::Deserializer<'de>>(
    deserializer: D,
) -> Result<Vec<ProxiedHost>, D::Error> {
    let entries = list(deserializer)?.into_iter().zip(1..);
    entries
        .map(|(entry, number)| {
            entry
                .parse()
                .map_err(|reason| D::Error::custom(format!("entry {number} {reason}")))
        })
        .collect()
}

/// Returns a per-user folder, following the XDG conventions.
pub fn user_folder(variable: &str, below_home: &str) -> Option<PathBuf> {
    let from_variable = std::env::var_os(variable)
        .map(PathBuf::from)
        .filter(|path| path.is_absolute());
    let from_home = || std::env::var_os("HOME").map(|home| PathBuf::from(home).join(below_home));
    Some(from_variable.or_else(from_home)?.join("configurator"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_data_folder_is_resolved_through_symbolic_links() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap();
        std::os::unix::fs::symlink(&root, root.join("link")).unwrap();
        let settings = Settings {
            data_dir: Some(root.join("link/data")),
            ..Settings::default()
        };
        assert_eq!(settings.own_folders().unwrap(), [root.join("data")]);
    }

    #[derive(Serialize)]
    struct Flags {
        #[serde(skip_serializing_if = "Option::is_none")]
        listen: Option<SocketAddr>,
    }

    #[test]
    fn flags_win_over_the_file_and_unknown_settings_are_named() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("configurator.toml");
        std::fs::write(&file, "listen = \"127.0.0.1:1\"\ngrace_seconds = 5\n").unwrap();
        let flags = Flags {
            listen: Some("127.0.0.1:2".parse().unwrap()),
        };
        let settings = Settings::read(Some(&file), &flags).unwrap();
        assert_eq!(settings.listen, flags.listen);
        assert_eq!(settings.grace(), Duration::from_secs(5));
        let settings = Settings::read(Some(&file), &Flags { listen: None }).unwrap();
        assert_eq!(settings.listen, Some("127.0.0.1:1".parse().unwrap()));

        std::fs::write(&file, "guest_memory = \"512Mi\"\nresponse_memory = 100\n").unwrap();
        let settings = Settings::read(Some(&file), &flags).unwrap();
        assert_eq!(settings.guest_memory, Some(ByteSize(512 << 20)));
        assert_eq!(settings.response_memory, Some(ByteSize(100)));
        std::fs::write(&file, "guest_memory = \"much\"\n").unwrap();
        let error = Settings::read(Some(&file), &flags).unwrap_err();
        let error = format!("{error:#}");
        assert!(
            error.ends_with(r#"guest_memory: "much" is not a number of bytes such as 64Mi"#),
            "{error}"
        );

        std::fs::write(&file, "http_internal_hosts = [\"a = loopback\"]\n").unwrap();
        let error = Settings::read(Some(&file), &flags).unwrap_err();
        let error = format!("{error:#}");
        assert!(
            error.contains("http_internal_hosts: \"a = loopback\""),
            "{error}"
        );

        std::fs::write(&file, "lissen = 1\n").unwrap();
        let error = Settings::read(Some(&file), &flags).unwrap_err();
        assert!(format!("{error:#}").contains("lissen"), "{error:#}");
    }
}
