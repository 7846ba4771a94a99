//! The embedded config store.

use std::collections::BTreeMap;

use configurator_core::fault::Fault;
use configurator_core::request::{ConfigOperation, ConfigTwoLayers, ConfigVerb};
use configurator_sinks::configstore::{ConfigStore as _, ConfigTransaction, EmbeddedConfigStore};
use configurator_store::Store;
use configurator_store::testing::{Disk, SeededRng};

use crate::power_loss::history::{Outcome, Subject, fail_each_operation, play_all};
use crate::power_loss::linear::Model;
use crate::power_loss::outcome;

const HISTORIES: u64 = 800;

#[test]
fn the_config_store_is_durable_across_faults_and_power_losses() {
    let (count, _) = play_all::<Config>(configurator_tiers::cases(50, HISTORIES));
    crate::power_loss::assert_all_happened(&count);
}

#[test]
fn the_config_store_is_durable_when_any_operation_fails() {
    assert!(fail_each_operation::<Config>() > 8);
}

struct Config {
    store: Store,
    config: EmbeddedConfigStore,
}

#[derive(Debug, Clone)]
enum Operation {
    /// Writes the number under all of the keys.
    Set(Vec<u64>, u64),
    /// Writes the number if the key does not exist.
    Create(u64, u64),
    Delete(u64),
    ReadAll,
}

#[derive(Debug, Clone, PartialEq)]
enum OperationResult {
    Set,
    Created(u64),
    Deleted,
    All(BTreeMap<u64, u64>),
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
struct Keys(BTreeMap<u64, u64>);

impl Model for Keys {
    type Operation = Operation;
    type Output = OperationResult;

    fn step(&self, operation: &Operation, result: Option<&OperationResult>) -> Option<Self> {
        let mut next = self.clone();
        let allowed = match operation {
            Operation::Set(keys, number) => {
                next.0.extend(keys.iter().map(|key| (*key, *number)));
                OperationResult::Set
            }
            Operation::Create(key, number) => {
                OperationResult::Created(*next.0.entry(*key).or_insert(*number))
            }
            Operation::Delete(key) => {
                next.0.remove(key);
                OperationResult::Deleted
            }
            Operation::ReadAll => OperationResult::All(next.0.clone()),
        };
        result
            .is_none_or(|result| *result == allowed)
            .then_some(next)
    }
}

fn request(verb: ConfigVerb, key: u64, value: Option<u64>) -> ConfigOperation {
    ConfigOperation::TwoLayers(ConfigTwoLayers {
        verb,
        second_path: "index".into(),
        third_path: key.to_string(),
        // Pad the value so that it gets its own page.
        value: value.map(|value| format!("{value:<3000}")),
    })
}

fn number(text: &str) -> u64 {
    text.trim().parse().unwrap()
}

impl Config {
    async fn execute(&self, operation: &Operation) -> Result<OperationResult, Fault> {
        let transact = async |operations: Vec<ConfigOperation>| {
            let transacted = self
                .config
                .transact(ConfigTransaction::new(&operations, ""))
                .await?;
            Ok::<_, Fault>(transacted.responses)
        };
        Ok(match operation {
            Operation::Set(keys, number) => {
                let set = |key: &u64| request(ConfigVerb::Update, *key, Some(*number));
                transact(keys.iter().map(set).collect()).await?;
                OperationResult::Set
            }
            Operation::Create(key, value) => {
                let responses =
                    transact(vec![request(ConfigVerb::Create, *key, Some(*value))]).await?;
                let created: serde_json::Value =
                    serde_json::from_str(responses[0].as_str()).unwrap();
                OperationResult::Created(number(created["value"].as_str().unwrap()))
            }
            Operation::Delete(key) => {
                transact(vec![request(ConfigVerb::Delete, *key, None)]).await?;
                OperationResult::Deleted
            }
            Operation::ReadAll => {
                let prefix = "two/index/";
                let found = self.config.scan(prefix).await?;
                let read = |(key, value): &(String, String)| {
                    (number(key.strip_prefix(prefix).unwrap()), number(value))
                };
                OperationResult::All(found.iter().map(read).collect())
            }
        })
    }
}

impl Subject for Config {
    type Model = Keys;
    type Observer = ();

    async fn open(disk: &Disk) -> Result<Self, String> {
        let store = disk.store().map_err(|error| error.to_string())?;
        Ok(Self {
            config: EmbeddedConfigStore::from_store(store.clone()),
            store,
        })
    }

    fn store(&self) -> &Store {
        &self.store
    }

    fn generate(rng: &mut SeededRng, number: u64) -> Operation {
        let key = rng.below(3);
        match rng.below(6) {
            0 => Operation::Set(vec![key], number),
            1 => Operation::Set(vec![0, 1, 2], number),
            2 | 3 => Operation::Create(key, number),
            4 => Operation::Delete(key),
            _ => Operation::ReadAll,
        }
    }

    fn read_all() -> Operation {
        Operation::ReadAll
    }

    async fn call(&self, operation: &Operation) -> Outcome<OperationResult> {
        outcome(self.execute(operation).await)
    }

    async fn watch(&self, (): &mut ()) {}
}
