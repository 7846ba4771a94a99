//! The earlier texts of `spec.module.source`. An edit overwrites the only copy, which a rollback, a canary or a pinned phase may need on
//! a host that has never seen it.
//!
//! The records lie beside those of [HTTP requests](crate::effects::idempotency), and leave the config store with them:
//!
//! ```text
//! effects/{uid of the configurator}/sources/{digest}  {"number", "source"}
//! ```
//!
//! A text is in the config store before it first runs.

use std::cmp::Reverse;
use std::sync::Arc;

use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_guest::bytes::ModuleBytes;
use configurator_guest::source::Source;
use configurator_modules::SourceError;
use configurator_sinks::configstore::{Condition, ConfigStore};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::effects::idempotency::EFFECTS;

/// The number of texts that stay besides those in use.
const MAX_UNUSED: usize = 8;
/// The combined size of these texts, in bytes.
const MAX_UNUSED_SIZE: usize = 1 << 20;

/// The texts that one Configurator has loaded.
pub(crate) struct SourceHistory {
    store: Arc<dyn ConfigStore>,
    prefix: String,
}

#[derive(Serialize, Deserialize)]
struct Record {
    /// The position in the order of arrival.
    number: u64,
    source: Source,
}

impl SourceHistory {
    pub(crate) fn new(store: Arc<dyn ConfigStore>, uid: &str) -> Self {
        let prefix = format!("{EFFECTS}{uid}/sources/");
        Self { store, prefix }
    }

    /// Returns the module with this digest, unless its record is missing or damaged.
    pub(crate) async fn get(&self, digest: &str) -> Result<Option<ModuleBytes>, SourceError> {
        let stored = self.store.get(&self.key(digest)).await.map_err(|fault| {
            SourceError::Unavailable(format!(
                "the text of {digest} cannot be read from the config store; the host retries: {}",
                fault.message
            ))
        })?;
        let module = stored.and_then(|value| Some(parse(&value)?.source.encode()));
        Ok(module.filter(|module| module.digest().to_string() == digest))
    }

    /// Stores a text, and removes the oldest ones whose digests are not `in_use`.
    pub(crate) async fn add(&self, module: &ModuleBytes, in_use: &[String]) -> Result<(), Fault> {
        let Some(source) = Source::decode(module) else {
            return Ok(());
        };
        let key = self.key(&module.digest().to_string());
        let mut stored = self.store.scan(&self.prefix).await?;
        let own = stored.extract_if(.., |(other, _)| *other == key).next();
        let value = own.map(|(_, value)| value);
        if value
            .as_deref()
            .and_then(parse)
            .is_some_and(|record| record.source == source)
        {
            return Ok(());
        }
        stored.sort_by_cached_key(|(_, value)| Reverse(number_of(value)));
        let number = stored.first().map_or(0, |(_, value)| number_of(value));
        let record = json!(Record {
            number: number.saturating_add(1),
            source
        });
        stored.retain(|(key, _)| in_use.iter().all(|digest| self.key(digest) != *key));
        let kept = count_kept(stored.iter().map(|(_, value)| value.len()));
        let expired = stored.into_iter().skip(kept).take(MAX_UNUSED);
        let mut writes = Vec::from_iter(expired.map(|(key, _)| Write::Delete(key)));
        writes.push(Write::Put(key.clone(), record.to_string()));
        // The record belongs to no shard. If the condition fails, another host has just stored the same text.
        self.store
            .write_if(writes, &[Condition { key, value }], &[])
            .await
            .map(drop)
    }

    fn key(&self, digest: &str) -> String {
        format!("{}{digest}", self.prefix)
    }
}

fn parse(value: &str) -> Option<Record> {
    serde_json::from_str(value).ok()
}

fn number_of(value: &str) -> u64 {
    parse(value).map_or(0, |record| record.number)
}

/// Returns how many unused texts of these sizes stay. The newest comes first.
fn count_kept(sizes: impl Iterator<Item = usize>) -> usize {
    let fitting = sizes.scan(MAX_UNUSED_SIZE, |room, size| {
        *room = room.checked_sub(size)?;
        Some(())
    });
    fitting.take(MAX_UNUSED).count()
}

#[cfg(test)]
mod tests {
    use configurator_modules::source_code::encode;
    use configurator_resource::LanguageSpec;
    use configurator_sinks::configstore::EmbeddedConfigStore;

    use super::*;

    fn module(text: &str) -> (ModuleBytes, String) {
        let module = encode(LanguageSpec::Python, text);
        let digest = module.digest().to_string();
        (module, digest)
    }

    #[tokio::test]
    async fn the_newest_texts_and_those_in_use_stay() {
        for (count, size, expected) in [(12, 1, "x..xxxxxxxxx"), (4, 600_000, "x.xx")] {
            let history = SourceHistory::new(Arc::new(EmbeddedConfigStore::memory()), "uid");
            let (modules, digests): (Vec<_>, Vec<_>) = (0..count)
                .map(|number| module(&number.to_string().repeat(size)))
                .unzip();
            for module in &modules {
                history.add(module, &digests[..1]).await.unwrap();
            }
            let mut kept = String::new();
            for digest in &digests {
                kept.push(history.get(digest).await.unwrap().map_or('.', |_| 'x'));
            }
            assert_eq!(kept, expected);
        }
    }

    #[tokio::test]
    async fn a_damaged_record_is_missing_until_its_text_loads_again() {
        let history = SourceHistory::new(Arc::new(EmbeddedConfigStore::memory()), "uid");
        let other = json!({"number": 1, "source": Source::decode(&module("other").0)});
        let (module, digest) = module("text");
        for damaged in ["{".to_owned(), other.to_string()] {
            let write = Write::Put(history.key(&digest), damaged);
            history.store.write(vec![write], &[]).await.unwrap();
            assert_eq!(history.get(&digest).await.unwrap(), None);
            history.add(&module, &[]).await.unwrap();
            assert_eq!(history.get(&digest).await.unwrap(), Some(module.clone()));
        }
    }
}
