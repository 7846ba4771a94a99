//! The key layout of the config store. Requests name leaf keys.
//! This module maintains their parent keys, cascades deletions and checks uids.
//!
//! A store reads the keys from [`reads`] and passes the values to [`plan`]. It then writes the planned changes in one transaction, which
//! commits only if those keys are unchanged.
//!
//! | key | value |
//! |---|---|
//! | `basic/{key}` | the value |
//! | `resources/{type}/[{namespace}/][{workloadKind}/]{name}` | `{"uid"?, "value"?}`. An entry without a value only carries app-conf |
//! | `appconf/{namespace}/{pod}/{key}` | the value. Deleting the pod's entry also deletes this key |
//! | `two/{second}` | `{}`. The key exists while it has at least one leaf |
//! | `two/{second}/{third}` | the value |
//!
//! *App-conf* is the application configuration of a pod, with one key per setting.

use std::collections::BTreeMap;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use view::View;

use crate::document::Document;
use crate::fault::{Fault, FaultKind};
use crate::request::{
    ConfigAppConf, ConfigBasic, ConfigOperation, ConfigResource, ConfigTwoLayers, ConfigType,
    ConfigVerb,
};

mod view;

/// The maximum number of operations in one transaction.
pub const MAX_OPERATIONS: usize = 100;
/// The maximum number of keys and key prefixes that one transaction reads. Together with the host's fences (keys that lock out earlier
/// holders of a shard), this fits etcd's default limit of 128 operations.
pub const MAX_READS: usize = 124;
/// The maximum total bytes of keys and values that one transaction writes. This fits etcd's default limit of 1.5 MiB.
pub(crate) const MAX_TRANSACTION: usize = 5 << 18;
/// The longest key, in bytes after encoding.
pub const MAX_KEY: usize = 1024;
/// The longest value, in bytes.
pub const MAX_VALUE: usize = 1 << 20;

const ENCODED_CHARACTERS: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// The reason why an operation names no valid key of the layout.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// A part of the key is missing or empty.
    #[error("a config request for a {entry_type} needs {field}")]
    Missing {
        /// The type of entry that the operation targets.
        entry_type: &'static str,
        /// The field.
        field: &'static str,
    },
    /// The key exceeds [`MAX_KEY`].
    #[error("the key {key:.80}… has {size} bytes; the limit is {MAX_KEY}")]
    TooLong {
        /// The key.
        key: String,
        /// The key's size in bytes.
        size: usize,
    },
}

/// Returns the key of the leaf that an operation names. `default_namespace` is the namespace of the object being handled.
///
/// # Errors
/// Fails if a part of the key is missing or empty, or if the key is too long.
pub fn key_of(operation: &ConfigOperation, default_namespace: &str) -> Result<String, KeyError> {
    let key = match operation {
        ConfigOperation::Resource(resource) => resource_key(resource)?,
        ConfigOperation::AppConf(app_conf) => {
            let namespace = app_conf.namespace.as_deref().unwrap_or(default_namespace);
            join(
                "appconf",
                &[
                    require("pod app-conf", "namespace", namespace)?,
                    require("pod app-conf", "pod-name", &app_conf.pod_name)?,
                    require("pod app-conf", "key", &app_conf.key)?,
                ],
            )
        }
        ConfigOperation::Basic(basic) => join("basic", &[require("basic key", "key", &basic.key)?]),
        ConfigOperation::TwoLayers(leaf) => join(
            "two",
            &[
                require("two-layers leaf", "second-path", &leaf.second_path)?,
                require("two-layers leaf", "third-path", &leaf.third_path)?,
            ],
        ),
    };
    if key.len() > MAX_KEY {
        return Err(KeyError::TooLong {
            size: key.len(),
            key,
        });
    }
    Ok(key)
}

/// Builds an operation with this verb and value for the leaf at `key`. This is the inverse of [`key_of`]. Returns
/// `None` if no request can name that key.
#[must_use]
pub fn operation_at(key: &str, verb: ConfigVerb, value: Option<String>) -> Option<ConfigOperation> {
    let (layer, segments) = key.split_once('/')?;
    let decoded =
        |segment: &str| Some(percent_decode_str(segment).decode_utf8().ok()?.into_owned());
    let segments = segments.split('/').map(decoded);
    let segments = segments.collect::<Option<Vec<String>>>()?;
    Some(match (layer, segments.as_slice()) {
        ("basic", [key]) => ConfigOperation::Basic(ConfigBasic {
            verb,
            key: key.clone(),
            value,
        }),
        ("two", [second, third]) => ConfigOperation::TwoLayers(ConfigTwoLayers {
            verb,
            second_path: second.clone(),
            third_path: third.clone(),
            value,
        }),
        ("appconf", [namespace, pod, key]) => ConfigOperation::AppConf(ConfigAppConf {
            verb,
            pod_name: pod.clone(),
            namespace: Some(namespace.clone()),
            key: key.clone(),
            value,
        }),
        ("resources", [entry_type, scope @ .., name]) => {
            let mut types = ConfigType::ALL.into_iter();
            let config_type = types.find(|config_type| config_type.name() == entry_type)?;
            let (namespace, workload_kind) = match (config_type, scope) {
                (ConfigType::Pod, [namespace]) => (Some(namespace), None),
                (ConfigType::Workload, [namespace, kind]) => (Some(namespace), Some(kind)),
                (ConfigType::Node | ConfigType::Namespace, []) => (None, None),
                _ => return None,
            };
            ConfigOperation::Resource(ConfigResource {
                config_type,
                verb,
                name: name.clone(),
                uid: None,
                namespace: namespace.cloned(),
                workload_kind: workload_kind.cloned(),
                value,
            })
        }
        _ => return None,
    })
}

fn resource_key(resource: &ConfigResource) -> Result<String, KeyError> {
    let entry_type = resource.config_type.name();
    let name = require(entry_type, "resource-name", &resource.name)?;
    let mut segments = vec![entry_type];
    if resource.config_type.is_namespaced() {
        segments.push(require(
            entry_type,
            "namespace",
            resource.namespace.as_deref().unwrap_or_default(),
        )?);
    }
    if resource.config_type == ConfigType::Workload {
        segments.push(require(
            entry_type,
            "workload-kind",
            resource.workload_kind.as_deref().unwrap_or_default(),
        )?);
    }
    segments.push(name);
    Ok(join("resources", &segments))
}

fn require<'a>(
    entry_type: &'static str,
    field: &'static str,
    value: &'a str,
) -> Result<&'a str, KeyError> {
    if value.is_empty() {
        Err(KeyError::Missing { entry_type, field })
    } else {
        Ok(value)
    }
}

fn join(layer: &str, segments: &[&str]) -> String {
    // Most segments need no escaping.
    let size = segments
        .iter()
        .map(|segment| 1 + segment.len())
        .sum::<usize>();
    let mut key = String::with_capacity(layer.len() + size);
    key.push_str(layer);
    for segment in segments {
        key.push('/');
        key.extend(utf8_percent_encode(segment, ENCODED_CHARACTERS));
    }
    key
}

/// A read that a store must execute before [`plan`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Read {
    /// One key.
    Key(String),
    /// The first `limit` keys that start with `prefix`, in order. They are enough to determine whether any key remains after the
    /// operations' deletions.
    First {
        /// The key prefix.
        prefix: String,
        /// The maximum number of keys to read.
        limit: usize,
    },
}

/// A write that a store must execute. The store applies all writes of a plan atomically.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Write {
    /// Sets a key.
    Put(String, String),
    /// Removes a key.
    Delete(String),
    /// Removes every key with this prefix, including keys that the store did not read.
    DeletePrefix(String),
}

impl Write {
    /// Returns the size of the key and value in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        match self {
            Self::Put(key, value) => key.len() + value.len(),
            Self::Delete(key) | Self::DeletePrefix(key) => key.len(),
        }
    }
}

/// The responses and writes that result from a list of operations.
#[derive(Debug, Clone, PartialEq)]
pub struct ConfigPlan {
    /// One document for each operation, in order: `{"key", "uid"?, "value"?}`. A `delete` returns only the key.
    pub responses: Vec<Document>,
    /// The writes to execute. Empty if nothing needs to change.
    pub writes: Vec<Write>,
}

/// Returns the reads that [`plan`] needs.
///
/// # Errors
/// Fails with [`FaultKind::ResourceGeneric`] if an operation names no key, or if the operations need too many reads.
pub fn reads(operations: &[ConfigOperation], default_namespace: &str) -> Result<Vec<Read>, Fault> {
    let mut reads = std::collections::BTreeSet::new();
    let first = |prefix: String| Read::First {
        prefix,
        limit: operations.len().saturating_add(1),
    };
    for operation in operations {
        let key = key_of(operation, default_namespace).map_err(invalid)?;
        match operation {
            ConfigOperation::Resource(resource) if resource.verb.is_mutating() => {
                if let Some(prefix) = app_conf_prefix(&key) {
                    reads.insert(first(prefix));
                }
            }
            ConfigOperation::AppConf(app_conf) => {
                let pod = pod_of_app_conf(&key);
                reads.insert(Read::Key(entry_of_pod(pod)));
                if app_conf.verb == ConfigVerb::Delete {
                    reads.insert(first(app_conf_of_pod(pod)));
                }
            }
            ConfigOperation::TwoLayers(leaf) if leaf.verb.is_mutating() => {
                let index = index_of(&key);
                if leaf.verb == ConfigVerb::Delete {
                    reads.insert(first(format!("{index}/")));
                }
                reads.insert(Read::Key(index));
            }
            ConfigOperation::Resource(_)
            | ConfigOperation::TwoLayers(_)
            | ConfigOperation::Basic(_) => {}
        }
        reads.insert(Read::Key(key));
    }
    if reads.len() > MAX_READS {
        return Err(generic(format!(
            "a config transaction reads {} keys; the limit is {MAX_READS}",
            reads.len()
        )));
    }
    Ok(reads.into_iter().collect())
}

/// Computes the responses and writes of the operations from the values stored under their [`reads`].
///
/// Later operations see what earlier ones wrote. The plan has no write for an unchanged value.
///
/// # Errors
/// Fails with [`FaultKind::ResourceNotFound`] if a `get` finds nothing, and with [`FaultKind::ResourceGeneric`] if an operation is
/// malformed. The store must then write nothing.
pub fn plan(
    operations: &[ConfigOperation],
    default_namespace: &str,
    stored: &BTreeMap<String, String>,
) -> Result<ConfigPlan, Fault> {
    if operations.len() > MAX_OPERATIONS {
        return Err(generic(format!(
            "a config transaction has {} operations; the limit is {MAX_OPERATIONS}",
            operations.len()
        )));
    }
    let mut view = View::new(stored);
    let mut responses = Vec::with_capacity(operations.len());
    for operation in operations {
        let key = key_of(operation, default_namespace).map_err(invalid)?;
        if let Some(value) = operation.value()
            && value.len() > MAX_VALUE
        {
            return Err(generic(format!(
                "the value of {key} has {} bytes; the limit is {MAX_VALUE}",
                value.len()
            )));
        }
        responses.push(match operation {
            ConfigOperation::Resource(resource) => view.resource(&key, resource)?,
            ConfigOperation::AppConf(app_conf) => view.app_conf(&key, app_conf)?,
            ConfigOperation::Basic(basic) => view.basic(&key, basic)?,
            ConfigOperation::TwoLayers(leaf) => view.two_layers(&key, leaf)?,
        });
    }
    let writes = view.into_writes();
    let size: usize = writes.iter().map(Write::size).sum();
    if size > MAX_TRANSACTION {
        return Err(generic(format!(
            "a config transaction writes {size} bytes; the limit is {MAX_TRANSACTION}"
        )));
    }
    Ok(ConfigPlan { responses, writes })
}

/// Returns the key prefix of the app-conf below a pod's entry, or `None` for any other entry.
fn app_conf_prefix(resource_key: &str) -> Option<String> {
    resource_key
        .strip_prefix("resources/pod/")
        .map(app_conf_of_pod)
}

/// Returns the `{namespace}/{pod}` part of an app-conf key.
fn pod_of_app_conf(key: &str) -> &str {
    key.strip_prefix("appconf/")
        .and_then(|rest| rest.rsplit_once('/'))
        .map(|(pod, _)| pod)
        .unwrap_or_default()
}

fn entry_of_pod(pod: &str) -> String {
    ["resources/pod/", pod].concat()
}

/// Returns the prefix of all app-conf keys of a pod.
fn app_conf_of_pod(pod: &str) -> String {
    ["appconf/", pod, "/"].concat()
}

fn index_of(leaf: &str) -> String {
    leaf.rsplit_once('/')
        .map_or_else(|| leaf.to_owned(), |(index, _)| index.to_owned())
}

fn generic(message: String) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}

#[expect(
    clippy::needless_pass_by_value,
    reason = "`map_err` passes the error by value"
)]
fn invalid(error: KeyError) -> Fault {
    generic(error.to_string())
}

#[cfg(test)]
mod tests;
