//! The bytes of the modules of last good revisions.
//!
//! ```text
//! modules/usage                                       {uid: Holding}
//! modules/{uid of the configurator}/{digest}/{index}  a part of the gzipped module, in Base64
//! ```
//!
//! A module enters `usage` before its first part is written, and leaves after its last one is deleted.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_background::work::Background;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::last_good::Usage;
use configurator_core::layers::Write;
use configurator_core::records::Family;
use configurator_guest::bytes::ModuleBytes;
use configurator_modules::MAX_MODULE_SIZE;
use configurator_sinks::configstore::{Condition, ConfigStore, Fence};
use flate2::Compression;
use flate2::bufread::{GzDecoder, GzEncoder};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::LastGoodStore;

const USAGE: &str = "modules/usage";
/// The size of a part before Base64. etcd returns 1,000 keys in a response of at most 64 MiB.
const PART_SIZE: usize = 36 << 10;
/// The number of parts that fit into a request to etcd.
const PARTS_PER_WRITE: usize = 16;
const MAX_ATTEMPTS: usize = 32;

/// The modules of one Configurator, by digest.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Holding {
    namespace: String,
    modules: BTreeMap<String, Held>,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Held {
    size: u64,
    complete: bool,
}

type Holdings = BTreeMap<String, Holding>;

/// The stored modules of one Configurator.
pub(crate) struct StoredBytes<'a> {
    pub(crate) store: &'a Arc<dyn ConfigStore>,
    pub(crate) background: &'a Background,
    /// Keeps the Configurators of a host from competing for `usage`.
    pub(crate) turn: &'a tokio::sync::Mutex<()>,
    pub(crate) uid: &'a str,
    pub(crate) fences: &'a [Fence],
}

/// The result of [`StoredBytes::reserve`], as digests.
#[derive(Default)]
pub(crate) struct Reservation {
    pub(crate) unwritten: Vec<String>,
    pub(crate) refused: Vec<String>,
}

impl StoredBytes<'_> {
    fn prefix(&self, digest: &str) -> String {
        format!("{}{}/{digest}/", Family::Modules.prefix(), self.uid)
    }

    /// Returns a module, unless it is missing, incomplete or damaged.
    pub(crate) async fn get(&self, digest: &str) -> Result<Option<ModuleBytes>, Fault> {
        let parts = self.store.scan(&self.prefix(digest)).await?;
        let size = parts.len() * PART_SIZE;
        let digest = digest.to_owned();
        let unpack = move || {
            let mut packed = Vec::with_capacity(size);
            for (_, part) in parts {
                STANDARD.decode_vec(part, &mut packed).ok()?;
            }
            let mut bytes = Vec::new();
            GzDecoder::new(&packed[..])
                .take(MAX_MODULE_SIZE)
                .read_to_end(&mut bytes)
                .ok()?;
            Some(ModuleBytes::from(bytes)).filter(|bytes| bytes.digest().to_string() == digest)
        };
        self.background
            .run_for(size, 0, unpack)
            .await
            .map_err(failed)
    }

    /// Makes room for these digests and sizes in their order, as far as the limits allow. Removes the Configurator's other modules. Those
    /// of a `predecessor` are about to go, and do not count.
    pub(crate) async fn reserve(
        &self,
        namespace: &str,
        wanted: &[(String, u64)],
        predecessor: Option<&str>,
    ) -> Result<Reservation, Fault> {
        let mut reservation = Reservation::default();
        self.update(|own, others| {
            let mut usage = Usage::default();
            for (_, other) in others
                .iter()
                .filter(|(uid, _)| Some(uid.as_str()) != predecessor)
            {
                for held in other.modules.values() {
                    usage.add(&other.namespace, held.size);
                }
            }
            reservation = Reservation::default();
            let before = std::mem::take(&mut own.modules);
            namespace.clone_into(&mut own.namespace);
            for (digest, size) in wanted {
                if own.modules.contains_key(digest) {
                    continue;
                }
                if !usage.admit(namespace, *size) {
                    reservation.refused.push(digest.clone());
                    continue;
                }
                let held = before.get(digest).copied().unwrap_or(Held {
                    size: *size,
                    complete: false,
                });
                own.modules.insert(digest.clone(), held);
                reservation
                    .unwritten
                    .extend((!held.complete).then(|| digest.clone()));
            }
        })
        .await?;
        Ok(reservation)
    }

    /// Writes a module for which there is room.
    pub(crate) async fn put(&self, bytes: ModuleBytes) -> Result<(), Fault> {
        let digest = bytes.digest().to_string();
        let prefix = self.prefix(&digest);
        // An interrupted attempt may have compressed differently.
        self.store
            .write(vec![Write::DeletePrefix(prefix.clone())], self.fences)
            .await?;
        let size = bytes.len();
        let pack = move || {
            let mut packed = Vec::new();
            GzEncoder::new(&bytes[..], Compression::fast()).read_to_end(&mut packed)?;
            let parts = packed.chunks(PART_SIZE).enumerate();
            std::io::Result::Ok(Vec::from_iter(parts.map(|(index, part)| {
                Write::Put(format!("{prefix}{index:05}"), STANDARD.encode(part))
            })))
        };
        let writes = self
            .background
            .run_for(size, 0, pack)
            .await
            .map_err(failed)?
            .map_err(failed)?;
        // In the cluster, all parts form one record, which each write replaces.
        let count = if self.store.is_in_cluster() {
            usize::MAX
        } else {
            PARTS_PER_WRITE
        };
        for writes in writes.chunks(count) {
            self.store.write(writes.to_vec(), self.fences).await?;
        }
        self.update(|own, _| {
            if let Some(held) = own.modules.get_mut(&digest) {
                held.complete = true;
            }
        })
        .await
    }

    /// Changes this Configurator's entry in `usage`, and first deletes the modules that leave it.
    async fn update(&self, mut change: impl FnMut(&mut Holding, &Holdings)) -> Result<(), Fault> {
        let _turn = self.turn.lock().await;
        for _ in 0..MAX_ATTEMPTS {
            let value = self.store.get(USAGE).await?;
            let mut all = parse(value.as_deref());
            let before = all.remove(self.uid).unwrap_or_default();
            let mut own = before.clone();
            change(&mut own, &all);
            if own.modules == before.modules {
                return Ok(());
            }
            for digest in before
                .modules
                .keys()
                .filter(|digest| !own.modules.contains_key(*digest))
            {
                self.store
                    .write(vec![Write::DeletePrefix(self.prefix(digest))], self.fences)
                    .await?;
            }
            if !own.modules.is_empty() {
                all.insert(self.uid.to_owned(), own);
            }
            let write = match all.is_empty() {
                true => Write::Delete(USAGE.to_owned()),
                false => Write::Put(USAGE.to_owned(), json!(all).to_string()),
            };
            // The key belongs to no shard.
            if self
                .store
                .write_if(
                    vec![write],
                    &[Condition {
                        key: USAGE.to_owned(),
                        value,
                    }],
                    &[],
                )
                .await?
            {
                return Ok(());
            }
        }
        Err(Fault::new(
            FaultKind::ResourceConflict,
            "other hosts keep changing the list of stored modules",
        ))
    }

    /// Removes the modules if the Configurator has no record anymore.
    pub(crate) async fn remove_if_orphaned(&self) -> Result<(), Fault> {
        match LastGoodStore::new(self.store.clone(), self.uid)
            .read()
            .await?
        {
            Some(_) => Ok(()),
            None => self.update(|own, _| own.modules.clear()).await,
        }
    }
}

/// Returns the uids of the Configurators that have modules in the store.
pub(crate) async fn owners(store: &dyn ConfigStore) -> Result<Vec<String>, Fault> {
    Ok(parse(store.get(USAGE).await?.as_deref())
        .into_keys()
        .collect())
}

fn parse(value: Option<&str>) -> Holdings {
    value
        .and_then(|value| serde_json::from_str(value).ok())
        .unwrap_or_default()
}

fn failed(error: impl ToString) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, error.to_string())
}
