//! Fences: keys that record which host may write.
//!
//! A host reads the fence *before* it gains permission to write. Before its first write, the host *raises* the fence. To do so, it
//! atomically replaces the value that it read with a value that names itself. A host that has lost the permission therefore never replaces
//! a fence that a later holder raised. Fences do not depend on clocks or on another server's versions. `docs/explanation/scale.md` explains why this is
//! safe.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use configurator_core::fault::{Fault, FaultKind};
use configurator_core::layers::{Read, Write};
use configurator_core::records::Family;

use super::{Condition, ConfigStore};

const PREFIX: &str = Family::Fences.prefix();

/// A store key whose value names the host that may write. The next holder overwrites it. From then on, the store rejects every write of the
/// previous holder, however late it arrives.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Fence {
    key: String,
    /// The sequence number of this fence for its key.
    number: u64,
    holder: String,
    /// The number of hand-overs of the permission to write, at the time when the holder gained it.
    term: u32,
    refusal: Refusal,
}

/// A flag that all clones of a fence share. It is no part of the fence's identity.
#[derive(Debug, Clone, Default)]
struct Refusal(Arc<AtomicBool>);

impl PartialEq for Refusal {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Refusal {}

/// The fence that is currently stored under a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CurrentFence {
    key: String,
    value: Option<String>,
}

impl CurrentFence {
    /// Reads the fence with this name.
    ///
    /// # Errors
    /// Fails if the store cannot be read.
    pub async fn read(store: &dyn ConfigStore, name: &str) -> Result<Self, Fault> {
        let key = format!("{PREFIX}{name}");
        let value = store.get(&key).await?;
        Ok(Self { key, value })
    }

    /// Returns the fence for the next holder. `term` is the number of hand-overs of the permission to write.
    #[must_use]
    pub fn next(&self, holder: &str, term: u32) -> Fence {
        let (number, _, _) = self.parse_value();
        Fence {
            key: self.key.clone(),
            number: number.saturating_add(1),
            holder: holder.to_owned(),
            term,
            refusal: Refusal::default(),
        }
    }

    /// Returns whether another host holds this fence with a term at least as high as the term of `next`. In that case, the record of who
    /// may write was rolled back to a state from before that host took over.
    #[must_use]
    pub fn is_ahead_of(&self, next: &Fence) -> bool {
        let (_, holder, term) = self.parse_value();
        holder.is_some_and(|holder| holder != next.holder)
            && term.is_some_and(|term| term >= next.term)
    }

    /// Returns the host that has raised this fence.
    #[must_use]
    pub fn holder(&self) -> Option<&str> {
        self.parse_value().1
    }

    fn parse_value(&self) -> (u64, Option<&str>, Option<u32>) {
        let mut parts = self.value.as_deref().unwrap_or_default().split(' ');
        let number = parts.next().and_then(|number| number.parse().ok());
        let holder = parts.next();
        let term = parts.next().and_then(|term| term.parse().ok());
        (number.unwrap_or_default(), holder, term)
    }
}

impl Fence {
    /// Raises this fence in place of `current`. Returns `false` and changes nothing if another fence has replaced `current`.
    ///
    /// # Errors
    /// Fails if the store cannot be written. The outcome is then unknown, but raising the fence again is safe.
    pub async fn raise(
        &self,
        store: &dyn ConfigStore,
        current: &CurrentFence,
    ) -> Result<bool, Fault> {
        let is_unchanged = match &current.value {
            Some(value) => Condition::equals(self.key.as_str(), value.as_str()),
            None => Condition::is_absent(self.key.as_str()),
        };
        let write = Write::Put(self.key.clone(), self.value());
        if store.write_if(vec![write], &[is_unchanged], &[]).await? {
            return Ok(true);
        }
        // An earlier attempt may have succeeded although its response was lost.
        let name = self.key.strip_prefix(PREFIX).unwrap_or(&self.key);
        let found = CurrentFence::read(store, name).await?;
        Ok(found.value == Some(self.value()))
    }

    /// Returns the fence's key.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.key
    }

    /// Returns the value that the fence's key must have.
    #[must_use]
    pub fn value(&self) -> String {
        format!("{} {} {}", self.number, self.holder, self.term)
    }

    /// Returns the read that shows whether the fence still holds.
    #[must_use]
    pub fn read(&self) -> Read {
        Read::Key(self.key.clone())
    }

    /// Checks that every fence matches the stored values.
    ///
    /// # Errors
    /// Fails with `ConfigstoreUnavailable` if another host has taken over.
    pub fn check(fences: &[Self], stored: &BTreeMap<String, String>) -> Result<(), Fault> {
        let is_superseded = |fence: &&Self| stored.get(&fence.key) != Some(&fence.value());
        match fences.iter().find(is_superseded) {
            None => Ok(()),
            Some(fence) => {
                fence.refusal.0.store(true, Ordering::Relaxed);
                Err(fence.superseded_fault(stored))
            }
        }
    }

    /// Returns whether a store has refused a write with this fence.
    #[must_use]
    pub fn is_refused(&self) -> bool {
        self.refusal.0.load(Ordering::Relaxed)
    }

    fn superseded_fault(&self, stored: &BTreeMap<String, String>) -> Fault {
        let found = match stored.get(&self.key) {
            Some(holder) => format!("names {holder:?}"),
            None => "is missing".to_owned(),
        };
        Fault::new(
            FaultKind::ConfigstoreUnavailable,
            format!(
                "the config store: nothing was written for {:?}, because {} {found}: another host has taken over",
                self.value(),
                self.key
            ),
        )
    }
}
