//! Members in the config store and the secret store. Such a *member* is a key or secret that belongs to a desired set.
//!
//! Each member has a mark: a key in the config store that names the member's set ([`configurator_core::desired::store_mark`]). A member
//! exists while it has a value or a mark. The host writes a config store key and its mark in one transaction. It writes the mark of a secret
//! before the secret, and deletes the mark after the secret. Any write to a name that has a mark therefore changes a member.

mod actions;
mod last_reads;
mod moved;
mod poll;
mod requests;

use std::sync::Arc;

use configurator_core::desired::store_mark::{self, StoreMark};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::MemberKey;
use configurator_core::layers::{self, Write};
use configurator_core::partition::Partition;
use configurator_core::request::ConfigVerb;
use configurator_sinks::WatchedVersion;
use configurator_sinks::configstore::{Condition, ConfigStore, ConfigTransaction, Fence};
use configurator_sinks::partitions::Partitions;
use configurator_sinks::secretstore::{SecretGenerator, SecretStore};
use serde_json::{Map, Value, json};

pub(crate) use self::moved::moved_mark;
pub(crate) use self::poll::poll;
pub(super) use self::requests::StoreRequests;
use crate::records::seal::HostKey;

/// The store access that sets need.
pub(crate) struct Stores {
    pub(crate) config: Arc<dyn ConfigStore>,
    pub(crate) secrets: Arc<dyn SecretStore>,
    pub(crate) generator: Arc<dyn SecretGenerator>,
    pub(crate) partitions: Arc<dyn Partitions>,
    pub(crate) key: Arc<HostKey>,
    /// The namespace of the Configurator. Empty for a ClusterConfigurator.
    pub(crate) namespace: String,
    /// The Configurator's own partition.
    pub(crate) partition: Partition,
    pub(crate) last_reads: last_reads::LastReads,
}

/// The mark of a member, as the host last read or wrote it.
struct StoredMark {
    /// The partition of the member.
    partition: Partition,
    /// The key of the mark.
    key: String,
    /// The mark and its text in the store. `None` if the member has no mark.
    mark: Option<(StoreMark, String)>,
}

impl StoredMark {
    fn get(&self) -> Option<&StoreMark> {
        self.mark.as_ref().map(|(mark, _)| mark)
    }

    /// Records that a write succeeded.
    fn set(&mut self, mark: Option<StoreMark>) {
        self.mark = mark.map(|mark| {
            let text = text_of(&mark);
            (mark, text)
        });
    }

    /// Returns the condition that the mark is unchanged since the host read it.
    fn is_unchanged(&self) -> Condition {
        match &self.mark {
            None => Condition::is_absent(self.key.as_str()),
            Some((_, text)) => Condition::equals(self.key.as_str(), text.as_str()),
        }
    }

    /// Returns the write that replaces the mark. `None` deletes it.
    fn write(&self, mark: Option<&StoreMark>) -> Write {
        match mark {
            None => Write::Delete(self.key.clone()),
            Some(mark) => Write::Put(self.key.clone(), text_of(mark)),
        }
    }
}

fn text_of(mark: &StoreMark) -> String {
    serde_json::to_string(mark).unwrap_or_default()
}

/// Returns the part of a store's response that the digest of a value covers.
fn digested_text(value: &Value) -> String {
    json!([value.get("uid"), value.get("value")]).to_string()
}

/// Reads a key, in the format of the store's response.
async fn config_value(
    store: &dyn ConfigStore,
    partition: &Partition,
    key: &str,
) -> Result<Option<Value>, Fault> {
    let operation = layers::operation_at(key, ConfigVerb::Get, None);
    let transaction = ConfigTransaction::new(operation.as_slice(), "").partition(partition.clone());
    let found = if_found(store.transact(transaction).await)?;
    let document = found.and_then(|found| found.responses.into_iter().next());
    Ok(document.map(|document| document.to_value()))
}

impl Stores {
    /// Reads a member to detect external changes. The handler does not see the result.
    async fn poll(&self, key: &MemberKey) -> Result<Option<Value>, Fault> {
        let Some(mut mark) = self.locate_mark(key).await? else {
            return Ok(None);
        };
        if let Some(object) = self.last_read(key.name(), &mark).await? {
            return Ok(Some(object));
        }
        self.read_mark(key, &mut mark, &[]).await?;
        let value = match key {
            MemberKey::Config { key, .. } => {
                config_value(&*self.config, &mark.partition, key).await?
            }
            MemberKey::Secret { name, .. } => self.secret_value(name, &mark).await?,
            MemberKey::Kubernetes { .. } => None,
        };
        self.object(key, &mark, value).await
    }

    /// Reads a secret, in the format of the store's response.
    async fn secret_value(&self, name: &str, mark: &StoredMark) -> Result<Option<Value>, Fault> {
        let secret = self.secrets.get(&mark.partition.secret(name)).await?;
        Ok(secret
            .map(|secret| json!({"name": name, "version": secret.version, "value": secret.value})))
    }

    /// Returns whether a watch shows no secret with this stored name. The watch may lag, so a conditional write must follow.
    pub(super) fn seems_absent(&self, name: &str) -> bool {
        let watch = self.secrets.cluster_watch();
        watch.is_some_and(|watch| watch.version(name) == Some(WatchedVersion::ABSENT))
    }

    /// Returns the mark of a member as absent, without reading it. Returns `None` if the namespace of the member's partition does not exist,
    /// in which case the member does not exist either.
    async fn locate_mark(&self, key: &MemberKey) -> Result<Option<StoredMark>, Fault> {
        let (Some(partition), Some(mark_key)) = (key.partition(), store_mark::key_of(key)) else {
            return Ok(None);
        };
        let partition = match partition == self.namespace {
            true => self.partition.clone(),
            false => match if_found(self.partitions.of_namespace(partition).await)? {
                Some(partition) => partition,
                None => return Ok(None),
            },
        };
        Ok(Some(StoredMark {
            mark: None,
            key: format!("{}{mark_key}", partition.prefix()),
            partition,
        }))
    }

    /// Reads the mark of a member, after stamping it with `fences`.
    async fn read_mark(
        &self,
        key: &MemberKey,
        stored: &mut StoredMark,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let mark_key = &stored.key;
        self.config.stamp(mark_key, fences).await?;
        let mark = self.config.get(mark_key).await?.map(|text| {
            let mark: StoreMark = serde_json::from_str(&text).map_err(|error| {
                let message = format!("the mark of {key} in the config store cannot be read: {error}; delete the key {mark_key} if no set owns the member");
                Fault::new(FaultKind::ResourceGeneric, message)
            })?;
            Ok((mark, text))
        });
        stored.mark = mark.transpose()?;
        Ok(())
    }

    /// Returns a member in the form of an object, or `None` if it does not exist. `value` is the store's response.
    async fn object(
        &self,
        key: &MemberKey,
        stored: &StoredMark,
        value: Option<Value>,
    ) -> Result<Option<Value>, Fault> {
        self.last_reads.forget(stored);
        let mark = stored.get();
        if mark.is_none() && value.is_none() {
            return Ok(None);
        }
        let is_changed = match (&value, mark) {
            (Some(value), Some(mark)) => self.digest(stored, value).await? != mark.value,
            (None, _) => true,
            (Some(_), None) => false,
        };
        let mut fields = match &value {
            Some(Value::Object(fields)) => fields.clone(),
            _ => Map::new(),
        };
        // Expressions never see the value of a secret.
        if let MemberKey::Secret { .. } = key {
            fields.remove("value");
        }
        let object = store_mark::object_of(mark, fields, is_changed);
        if let MemberKey::Secret { name, .. } = key {
            self.keep_read(name, stored, value.as_ref(), &object);
        }
        Ok(Some(object))
    }

    /// Returns the keyed digest of a member's value, given the store's response.
    async fn digest(&self, mark: &StoredMark, value: &Value) -> Result<String, Fault> {
        let text = digested_text(value);
        let parts: [&[u8]; 3] = [b"member", mark.key.as_bytes(), text.as_bytes()];
        Ok(self.key.get().await?.seal(&parts))
    }
}

/// Converts a not-found fault for an object, key or secret into `None`.
pub(super) fn if_found<T>(response: Result<T, Fault>) -> Result<Option<T>, Fault> {
    match response {
        Ok(response) => Ok(Some(response)),
        Err(fault) if fault.kind == FaultKind::ResourceNotFound => Ok(None),
        Err(fault) => Err(fault),
    }
}
