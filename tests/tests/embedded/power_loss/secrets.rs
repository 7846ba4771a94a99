//! The embedded secret store.

use std::collections::BTreeMap;

use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, SecretStore as _};
use configurator_store::Store;
use configurator_store::testing::{Disk, SeededRng};

use crate::power_loss::history::{Outcome, Subject, fail_each_operation, play_all};
use crate::power_loss::linear::Model;
use crate::power_loss::outcome;

const HISTORIES: u64 = 700;

#[test]
fn the_secret_store_is_durable_across_faults_and_power_losses() {
    let (count, _) = play_all::<Secrets>(configurator_tiers::cases(50, HISTORIES));
    crate::power_loss::assert_all_happened(&count);
}

#[test]
fn the_secret_store_is_durable_when_any_operation_fails() {
    assert!(fail_each_operation::<Secrets>() > 8);
}

struct Secrets {
    store: Store,
    secrets: EmbeddedSecretStore,
}

#[derive(Debug, Clone)]
enum Operation {
    Create(u64, u64),
    /// The name, the expected version, and the new number.
    Update(u64, u64, u64),
    Get(u64),
    Delete(u64),
    Names,
}

/// A secret: its version, and the number in it.
type Secret = (u64, u64);

#[derive(Debug, Clone)]
enum OperationResult {
    Created(Secret, bool),
    /// The updated secret, or `None` if the stored version was not the expected one.
    Updated(Option<Secret>),
    Got(Option<Secret>),
    Deleted(bool),
    Names(Vec<u64>),
}

/// The secrets, and the last version that a client observed under each name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
struct Names {
    /// The version and number of each secret. A secret has no version until a client has observed one.
    secrets: BTreeMap<u64, (Option<u64>, u64)>,
    versions: BTreeMap<u64, u64>,
}

impl Names {
    /// Returns whether the observed secret matches the stored one. If so, records its version.
    fn observe(&mut self, name: u64, (version, number): Secret) -> bool {
        let newest = self.versions.get(&name).copied().unwrap_or_default();
        match self.secrets.get_mut(&name) {
            Some((known, stored)) if *stored == number => {
                let matches = known.map_or(version > newest, |known| known == version);
                *known = Some(version);
                self.versions.insert(name, version);
                matches
            }
            _ => false,
        }
    }

    /// Returns whether this version can be the stored one. Version 0 means that the secret does not exist.
    fn can_match(&self, name: u64, version: u64) -> bool {
        let newest = self.versions.get(&name).copied().unwrap_or_default();
        match self.secrets.get(&name) {
            None => version == 0,
            Some((Some(known), _)) => *known == version,
            Some((None, _)) => version > newest,
        }
    }

    /// Returns whether this version can differ from the stored one.
    fn can_differ(&self, name: u64, version: u64) -> bool {
        match self.secrets.get(&name) {
            None => version != 0,
            Some((Some(known), _)) => *known != version,
            Some((None, _)) => true,
        }
    }

    /// Replaces the secret that has this version. Its new version is unknown until a client observes it.
    fn update(&mut self, name: u64, version: u64, number: u64) {
        let newest = self.versions.entry(name).or_default();
        *newest = version.max(*newest);
        self.secrets.insert(name, (None, number));
    }
}

impl Model for Names {
    type Operation = Operation;
    type Output = OperationResult;

    fn step(&self, operation: &Operation, result: Option<&OperationResult>) -> Option<Self> {
        let mut next = self.clone();
        let is_allowed = match (operation, result) {
            (Operation::Create(name, number), result) => {
                let is_new = !next.secrets.contains_key(name);
                next.secrets.entry(*name).or_insert((None, *number));
                match result {
                    None => true,
                    Some(OperationResult::Created(secret, new)) => {
                        *new == is_new && next.observe(*name, *secret)
                    }
                    Some(_) => false,
                }
            }
            (Operation::Update(name, version, number), result) => {
                let can_match = next.can_match(*name, *version);
                match result {
                    None => {
                        if can_match {
                            next.update(*name, *version, *number);
                        }
                        true
                    }
                    Some(OperationResult::Updated(None)) => next.can_differ(*name, *version),
                    Some(OperationResult::Updated(Some(secret))) => {
                        next.update(*name, *version, *number);
                        can_match && next.observe(*name, *secret)
                    }
                    Some(_) => false,
                }
            }
            (Operation::Delete(name), result) => {
                let existed = next.secrets.remove(name).is_some();
                match result {
                    None => true,
                    Some(OperationResult::Deleted(deleted)) => *deleted == existed,
                    Some(_) => false,
                }
            }
            (Operation::Get(name), Some(OperationResult::Got(None))) => {
                !next.secrets.contains_key(name)
            }
            (Operation::Get(name), Some(OperationResult::Got(Some(secret)))) => {
                next.observe(*name, *secret)
            }
            (Operation::Names, Some(OperationResult::Names(names))) => {
                next.secrets.keys().eq(names)
            }
            (Operation::Get(_) | Operation::Names, None) => true,
            (Operation::Get(_) | Operation::Names, Some(_)) => false,
        };
        is_allowed.then_some(next)
    }
}

impl Secrets {
    async fn execute(&self, operation: &Operation) -> Result<OperationResult, Fault> {
        let read = |secret: configurator_sinks::secretstore::Secret| {
            let text = secret.value.as_str().trim_matches('"').trim();
            (secret.version, text.parse().unwrap())
        };
        let name = |name: &u64| format!("name-{name}");
        Ok(match operation {
            Operation::Create(index, number) => {
                // Pad the value so that it gets its own page.
                let value = Document::of(&format!("{number:<2000}")).unwrap();
                let (secret, is_new) = self.secrets.create(&name(index), value).await?;
                OperationResult::Created(read(secret), is_new)
            }
            Operation::Update(index, version, number) => {
                let value = Document::of(&format!("{number:<2000}")).unwrap();
                match self.secrets.update(&name(index), *version, value).await {
                    Ok((secret, _)) => OperationResult::Updated(Some(read(secret))),
                    Err(fault) if fault.kind == FaultKind::ResourceConflict => {
                        OperationResult::Updated(None)
                    }
                    Err(fault) => return Err(fault),
                }
            }
            Operation::Get(index) => {
                OperationResult::Got(self.secrets.get(&name(index)).await?.map(read))
            }
            Operation::Delete(index) => {
                OperationResult::Deleted(self.secrets.delete(&name(index)).await?)
            }
            Operation::Names => {
                let names = self.secrets.names().await?;
                let number = |name: &String| name.strip_prefix("name-").unwrap().parse().unwrap();
                OperationResult::Names(names.iter().map(number).collect())
            }
        })
    }
}

impl Subject for Secrets {
    type Model = Names;
    type Observer = ();

    async fn open(disk: &Disk) -> Result<Self, String> {
        let store = disk.store().map_err(|error| error.to_string())?;
        let key = SealingKey::from_text("QUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUFBQUE=", "a test")
            .map_err(|error| error.to_string())?;
        let secrets = EmbeddedSecretStore::from_store(store.clone(), &key).await;
        Ok(Self {
            secrets: secrets.map_err(|error| error.to_string())?,
            store,
        })
    }

    fn store(&self) -> &Store {
        &self.store
    }

    fn generate(rng: &mut SeededRng, number: u64) -> Operation {
        let name = rng.below(3);
        match rng.below(9) {
            0..3 => Operation::Create(name, number),
            3 | 4 => Operation::Update(name, rng.below(5), number),
            5 | 6 => Operation::Delete(name),
            7 => Operation::Get(name),
            _ => Operation::Names,
        }
    }

    fn read_all() -> Operation {
        Operation::Names
    }

    async fn call(&self, operation: &Operation) -> Outcome<OperationResult> {
        outcome(self.execute(operation).await)
    }

    async fn watch(&self, (): &mut ()) {}
}
