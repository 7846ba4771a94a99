//! All keys and secrets of a host's stores.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use anyhow::Result;
use configurator_core::partition::NAMESPACES;
use configurator_sinks::configstore::is_host_key;
use configurator_sinks::secretstore::{STATE_KEY, Secret};

use super::for_each;
use super::installation::Installation;
use crate::progress;

/// The keys and secrets by their full names, which include the partition.
#[derive(Debug, Default, PartialEq)]
pub struct Contents {
    /// The keys of handlers, and the host's records.
    pub keys: BTreeMap<String, String>,
    pub secrets: BTreeMap<String, Secret>,
}

impl Contents {
    /// Reads the stores. Also returns the names that the secret store lists without a value.
    pub async fn read(installation: &Installation, activity: &str) -> Result<(Self, Vec<String>)> {
        let spinner = progress::spinner(format!("{activity} keys"));
        let mut contents = Self::default();
        contents.keys.extend(installation.config.scan("").await?);
        // A fence names the host that may write to one store. Each host raises its own.
        contents.keys.retain(|key, _| !key.starts_with("fences/"));
        let names = installation.secrets.list().await?;
        drop(spinner);
        let read = async |name: &String| anyhow::Ok(installation.secrets.get(name).await?);
        let secrets = for_each(&format!("{activity} secrets"), &names, read).await?;
        let mut without_value = Vec::new();
        for (name, secret) in names.into_iter().zip(secrets) {
            match secret {
                Some(secret) => contents.secrets.extend([(name, secret)]),
                None => without_value.push(name),
            }
        }
        Ok((contents, without_value))
    }

    /// Returns the names of the namespaces that have a partition.
    pub fn namespaces(&self) -> BTreeSet<&str> {
        let names = self.keys.keys().chain(self.secrets.keys());
        names
            .filter_map(|name| name.strip_prefix(NAMESPACES)?.split('/').next())
            .collect()
    }
}

impl fmt::Display for Contents {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let records = self.keys.keys().filter(|key| is_host_key(key)).count();
        let has_key = self.secrets.contains_key(STATE_KEY);
        write!(
            f,
            "keys of handlers: {}, host records: {records}, secrets: {}, state key: {}",
            self.keys.len() - records,
            self.secrets.len() - usize::from(has_key),
            if has_key { "yes" } else { "no" }
        )
    }
}
