//! Read-only access of namespaces to existing paths in Vault.

use configurator_core::glob;
use configurator_core::partition::{NAMESPACES, is_namespace};
use serde::Deserialize;

use crate::client::VaultError;
use crate::name::is_path;

/// The placeholder in [`VaultGrant::path`].
const NAMESPACE: &str = "{namespace}";

/// Shows a folder of Vault as a read-only folder in the partitions of namespaces.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct VaultGrant {
    /// The name of the folder for handlers. They read `PATH/db` as the secret `NAME/db`.
    pub name: String,
    /// The mount path of a KV version 2 engine. Default: the mount of the store.
    #[serde(default)]
    pub mount: Option<String>,
    /// The folder below the mount. `{namespace}` stands for the name of the namespace.
    pub path: String,
    /// The namespaces that get the folder. `*` matches any number of characters.
    pub namespaces: Vec<String>,
}

impl VaultGrant {
    pub(crate) fn check(&self) -> Result<(), VaultError> {
        let path = self.path.replace(NAMESPACE, "a");
        let reason = if !is_namespace(&self.name) || self.name == NAMESPACES.trim_end_matches('/') {
            "`name` must consist of lower-case letters, digits and inner hyphens, and must not be `namespaces`"
        } else if !is_path(path.trim_matches('/')) || path.contains(['{', '}', '*']) {
            "`path` must be a folder such as `teams/{namespace}`, without wildcards or other placeholders"
        } else if self
            .mount
            .as_ref()
            .is_some_and(|mount| !is_path(mount.trim_matches('/')))
        {
            "`mount` must be a path such as `kv`"
        } else if self.namespaces.is_empty() {
            "`namespaces` is empty; list the namespaces, or `*` for all"
        } else {
            return Ok(());
        };
        Err(VaultError::Grant {
            name: self.name.clone(),
            reason,
        })
    }

    /// Returns the path below the mount for a secret of a partition, if the grant covers the secret.
    pub(crate) fn resolve(&self, stored_name: &str) -> Option<String> {
        let (namespace, rest) = stored_name.strip_prefix(NAMESPACES)?.split_once('/')?;
        let (_uid, name) = rest.split_once('/')?;
        let (folder, name) = name.split_once('/')?;
        let is_covered = folder == self.name
            && self
                .namespaces
                .iter()
                .any(|pattern| glob::matches(pattern, namespace));
        is_covered.then(|| {
            format!(
                "{}/{name}",
                self.path.trim_matches('/').replace(NAMESPACE, namespace)
            )
        })
    }
}

/// Returns whether a path in the store's mount belongs to the store with this prefix. A namespace with a suitable name could otherwise
/// reach the state key or another partition.
pub(crate) fn is_in_store(path: &str, prefix: &str) -> bool {
    match prefix {
        "" => configurator_core::capability::RESERVED_SECRETS
            .iter()
            .any(|reserved| path.starts_with(reserved)),
        _ => path
            .strip_prefix(prefix)
            .is_some_and(|rest| rest.starts_with('/')),
    }
}
