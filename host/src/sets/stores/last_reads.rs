//! Lets a poll repeat the last read of a secret member, while the watch of the cluster store shows the same versions.
//!
//! Only polls use these reads. An action that updates or deletes a member reads the stores.

use std::collections::HashMap;

use configurator_cluster::objects::hash;
use configurator_core::fault::Fault;
use configurator_sinks::WatchedVersion;
use parking_lot::Mutex;
use serde_json::Value;

use super::{StoredMark, Stores};

/// The last reads, by the key of the member's mark.
#[derive(Default)]
pub(crate) struct LastReads(Mutex<HashMap<String, LastRead>>);

#[derive(Clone)]
struct LastRead {
    mark: WatchedVersion,
    value: Source,
    /// Identifies the state key, on which the comparison of mark and value depends.
    key: u64,
    /// The member in the form of an object, which never has the secret's value. Text takes less memory than a `Value`.
    object: Box<str>,
    is_used: bool,
}

/// Identifies the content that a store returned.
#[derive(Clone, Copy, PartialEq)]
enum Source {
    Watched(WatchedVersion),
    /// The hash of the content, for a store without a watch.
    Polled(u64),
}

impl LastReads {
    /// Forgets the members that the host has neither polled nor read since the previous call.
    pub(super) fn expire(&self) {
        self.0
            .lock()
            .retain(|_, read| std::mem::take(&mut read.is_used));
    }

    pub(super) fn forget(&self, mark: &StoredMark) {
        self.0.lock().remove(&mark.key);
    }

    fn get(&self, mark: &StoredMark) -> Option<LastRead> {
        let mut reads = self.0.lock();
        let read = reads.get_mut(&mark.key)?;
        read.is_used = true;
        Some(read.clone())
    }
}

impl Stores {
    /// Returns the last read of a secret member, unless the member may have changed. `mark` supplies only its location.
    pub(super) async fn last_read(
        &self,
        name: &str,
        mark: &StoredMark,
    ) -> Result<Option<Value>, Fault> {
        let (Some(marks), Some(read)) = (self.config.cluster_watch(), self.last_reads.get(mark))
        else {
            return Ok(None);
        };
        if marks.version(&mark.key) != Some(read.mark) || self.key_id() != read.key {
            return Ok(None);
        }
        let value = match self.secrets.cluster_watch() {
            Some(secrets) => secrets
                .version(&mark.partition.secret(name))
                .map(Source::Watched),
            None => Some(polled(self.secret_value(name, mark).await?.as_ref())),
        };
        Ok(serde_json::from_str(&read.object)
            .ok()
            .filter(|_| value == Some(read.value)))
    }

    /// Keeps the `object` for a mark and a value that the stores have just returned. Returns `None` if their versions are unknown.
    pub(super) fn keep_read(
        &self,
        name: &str,
        mark: &StoredMark,
        value: Option<&Value>,
        object: &Value,
    ) -> Option<()> {
        let marks = self.config.cluster_watch()?;
        let read = LastRead {
            mark: match &mark.mark {
                Some((_, text)) => marks.version_of_record(&mark.key, text)?,
                None => WatchedVersion::ABSENT,
            },
            value: match (self.secrets.cluster_watch(), value) {
                (Some(secrets), Some(value)) => Source::Watched(secrets.version_of_secret(
                    &mark.partition.secret(name),
                    value.get("version")?.as_u64()?,
                    value.get("value")?,
                )?),
                (Some(_), None) => Source::Watched(WatchedVersion::ABSENT),
                (None, _) => polled(value),
            },
            key: self.key_id(),
            object: object.to_string().into(),
            is_used: true,
        };
        self.last_reads.0.lock().insert(mark.key.clone(), read);
        Some(())
    }

    fn key_id(&self) -> u64 {
        hash(self.key.cached().map(|key| key.derive(b"last reads")))
    }
}

fn polled(value: Option<&Value>) -> Source {
    Source::Polled(hash(value))
}
