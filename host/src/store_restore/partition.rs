//! Copies the partition of an earlier namespace to its restored successor. The old partition stays until it expires.

use std::collections::BTreeMap;

use configurator_core::digest::digest_of;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::Write;
use configurator_core::partition::succession::{Fate, Predecessor, Succession};
use configurator_core::partition::{Partition, strip_partition};
use configurator_sinks::configstore::{Condition, is_host_key};
use configurator_sinks::secretstore::{Secret, is_host_secret};
use tokio::sync::OnceCell;

use super::{Decisions, OnConflict};
use crate::records::partitions::records::{CLOSED, COPIED, MARK, Records, SOURCE, key_of};
use crate::records::seal::StateKey;
use crate::sets::moved_mark;

pub(super) struct Planner<'a> {
    pub(super) records: &'a Records,
    pub(super) decisions: &'a Decisions,
    pub(super) key: Option<&'a StateKey>,
    pub(super) secret_names: OnceCell<Vec<String>>,
}

pub(super) enum Outcome {
    Nothing,
    Transfer(Box<Transfer>),
    Obstacle(String),
}

/// The changes for one namespace.
pub(super) struct Transfer {
    facts: Succession,
    /// `None` if the namespace is new.
    data: Option<Data>,
}

/// The entries that the new partition gets, each with what it must still have under that name.
#[derive(Default)]
struct Data {
    source: String,
    /// The digest of all names in the source. It changes if the restore delivers more.
    digest: String,
    keys: Vec<(Condition, String)>,
    secrets: Vec<(String, Option<Secret>, Secret)>,
    conflicts: Vec<String>,
    overwrites: bool,
}

impl Planner<'_> {
    pub(super) async fn plan(&self, name: &str) -> Result<Outcome, Fault> {
        let facts = self.records.read(name).await?;
        let obstacle =
            |problem: &str| Ok(Outcome::Obstacle(format!("{problem}; {}", choices(&facts))));
        let chosen = self.decisions.partitions.get(name);
        if self.decisions.new_namespaces.contains(name) {
            let has_unclaimed = facts
                .partitions
                .keys()
                .any(|uid| facts.fate(uid) == Fate::Unclaimed);
            return match chosen {
                Some(_) => obstacle("it cannot be new and also get a partition"),
                None if facts.is_held() || has_unclaimed => {
                    Ok(Outcome::Transfer(Box::new(Transfer { facts, data: None })))
                }
                None if facts.uid.is_none() && facts.partitions.is_empty() => {
                    Ok(Outcome::Obstacle(
                        "it has no Namespace and no partition; check the name".to_owned(),
                    ))
                }
                None => Ok(Outcome::Nothing),
            };
        }
        let source = match (chosen, facts.predecessor()) {
            (Some(uid), _)
                if facts.partitions.contains_key(uid) && facts.fate(uid) != Fate::Current =>
            {
                uid.as_str()
            }
            (Some(uid), _) => {
                return obstacle(&format!(
                    "the stores have no earlier partition with the uid {uid:?}"
                ));
            }
            (None, Predecessor::None) => return Ok(Outcome::Nothing),
            (None, Predecessor::Known(uid)) => uid,
            (None, Predecessor::Missing) => {
                return obstacle(&format!(
                    "its annotation {MARK} names no stored partition of this namespace, so the stores may not be restored yet"
                ));
            }
            (None, Predecessor::Possible(uids)) => match uids.as_slice() {
                [uid] if self.decisions.matches_namespaces => *uid,
                _ => {
                    return obstacle(
                        "nothing shows whether it has the same tenant as the earlier namespace with its name",
                    );
                }
            },
        };
        let Some(uid) = &facts.uid else {
            return Ok(Outcome::Obstacle(
                "it does not exist; restore the Namespace first".to_owned(),
            ));
        };
        let data = self.compare(name, source, uid).await?;
        let is_copied = facts
            .current()
            .is_some_and(|own| own.copied.as_ref() == Some(&data.digest));
        if is_copied && !facts.is_held() {
            return Ok(Outcome::Nothing);
        }
        if self.decisions.on_conflict == OnConflict::Fail && !data.conflicts.is_empty() {
            return Ok(Outcome::Obstacle(format!(
                "it already has other values for {}; pass `--on-conflict overwrite` for the values of the backup, or `--on-conflict keep`",
                data.conflicts.join(", ")
            )));
        }
        Ok(Outcome::Transfer(Box::new(Transfer {
            facts,
            data: Some(data),
        })))
    }

    async fn compare(&self, name: &str, source: &str, target: &str) -> Result<Data, Fault> {
        let Records {
            config, secrets, ..
        } = self.records;
        let [from, to] = [source, target].map(|uid| Partition::of_namespace(name, uid));
        let keys = config.scan(from.prefix()).await?;
        let names = self.secret_names.get_or_try_init(|| secrets.list()).await?;
        let names = Vec::from_iter(names.iter().filter(|name| name.starts_with(from.prefix())));
        let all = keys.iter().map(|(key, _)| key).chain(names.iter().copied());
        let mut data = Data {
            source: source.to_owned(),
            digest: digest_of(all.map(String::as_bytes)),
            overwrites: self.decisions.on_conflict == OnConflict::Overwrite,
            ..Data::default()
        };
        let mut existing = BTreeMap::from_iter(config.scan(to.prefix()).await?);
        for (old, value) in keys {
            let relative = strip_partition(&old);
            let moved = match self.key {
                Some(key) => {
                    moved_mark((&**config, &**secrets), key, [&from, &to], relative, &value).await?
                }
                None => None,
            };
            let (key, value) = (format!("{}{relative}", to.prefix()), moved.unwrap_or(value));
            let found = existing.remove(&key);
            if found.as_ref().is_none_or(|found| {
                *found != value && !is_host_key(&key) && data.resolve("key", relative)
            }) {
                data.keys.push((Condition { key, value: found }, value));
            }
        }
        for old in names {
            let Some(secret) = secrets.get(old).await? else {
                continue;
            };
            let relative = strip_partition(old);
            let name = to.secret(relative);
            let found = secrets.get(&name).await?;
            let is_needed = match &found {
                None => true,
                Some(found) if found.value == secret.value => found.version < secret.version,
                Some(_) => !is_host_secret(&name) && data.resolve("secret", relative),
            };
            if is_needed {
                data.secrets.push((name, found, secret));
            }
        }
        Ok(data)
    }
}

/// Returns the options that decide about a namespace.
fn choices(facts: &Succession) -> String {
    let name = &facts.name;
    let earlier = facts
        .partitions
        .keys()
        .filter(|uid| facts.fate(uid) != Fate::Current);
    let mut options =
        Vec::from_iter(earlier.map(|uid| format!("`--partition {name}/{uid}` for that data")));
    options.push(format!(
        "`--new-namespace {name}` to start without earlier data"
    ));
    format!("pass {}", options.join(", or "))
}

impl Data {
    /// Notes a conflict, and returns whether the old value wins.
    fn resolve(&mut self, kind: &str, name: &str) -> bool {
        self.conflicts.push(format!("the {kind} {name:?}"));
        self.overwrites
    }
}

impl Transfer {
    pub(super) fn describe(&self) -> String {
        let name = &self.facts.name;
        let Some(data) = &self.data else {
            return format!(
                "namespace {name}: treat it as new, and let its earlier partitions expire"
            );
        };
        let mut parts = vec![format!(
            "namespace {name}: copy the partition {name}/{} (keys: {}, secrets: {})",
            data.source,
            data.keys.len(),
            data.secrets.len()
        )];
        if self
            .facts
            .partitions
            .get(&data.source)
            .is_some_and(|old| old.home.as_ref() == Some(&self.facts.cluster))
        {
            parts.push("its Namespace was deleted in this cluster".to_owned());
        }
        let verb = if data.overwrites { "overwrite" } else { "keep" };
        parts.extend(data.conflicts.iter().map(|entry| format!("{verb} {entry}")));
        parts.join("; ")
    }

    pub(super) async fn copy(&self, records: &Records) -> Result<(), Fault> {
        let (name, Some(uid)) = (&self.facts.name, &self.facts.uid) else {
            return Ok(());
        };
        let Some(data) = &self.data else {
            // A held partition has only what an interrupted copy left, which a new tenant must not get.
            if records.read(name).await?.is_held() {
                records.delete_data(name, uid, &[]).await?;
            }
            return records
                .config
                .write(vec![Write::Delete(key_of(name, uid, SOURCE))], &[])
                .await;
        };
        let changed = |entry: &str| {
            Fault::new(
                FaultKind::ResourceConflict,
                format!("{entry:?} has changed during the copy; repeat the command"),
            )
        };
        records.put(key_of(name, uid, SOURCE), &data.source).await?;
        // Secrets go before their marks. A running set would generate a value for a mark without one.
        for (name, found, secret) in &data.secrets {
            let version = found.as_ref().map_or(0, |found| found.version);
            // Only `update` is conditional, and only `restore` keeps the version.
            let (written, _) = records
                .secrets
                .update(name, version, secret.value.clone())
                .await?;
            if written.version < secret.version {
                records.secrets.restore(name, secret.clone()).await?;
            }
        }
        for (condition, value) in &data.keys {
            let write = vec![Write::Put(condition.key.clone(), value.clone())];
            if !records
                .config
                .write_if(write, std::slice::from_ref(condition), &[])
                .await?
            {
                return Err(changed(&condition.key));
            }
        }
        Ok(())
    }

    pub(super) async fn release(&self, records: &Records) -> Result<(), Fault> {
        let facts = &self.facts;
        for uid in facts
            .partitions
            .keys()
            .filter(|uid| facts.fate(uid) != Fate::Current)
        {
            records
                .put(key_of(&facts.name, uid, CLOSED), "true")
                .await?;
        }
        if let (Some(uid), Some(data)) = (&facts.uid, &self.data) {
            records
                .put(key_of(&facts.name, uid, COPIED), &data.digest)
                .await?;
        }
        // If the server refuses the mark, the hosts write it or report it.
        records.open(facts).await.map(drop)
    }
}
