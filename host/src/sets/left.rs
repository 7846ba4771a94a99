//! Remembers the data that has left the set of an owner and still exists, so that its keys stay too.
//!
//! The config store has one record for each such object, under `retained/NAMESPACE/_left/KIND.GROUP/NAME/`. The owner counts by its name,
//! so the records also hold for one that is created again. The record of a nested owner leads to what that owner has left.

use configurator_core::fault::Fault;
use configurator_core::graph::data::Holding;
use configurator_core::graph::member::MemberKey;
use configurator_core::layers::Write;

use super::actions::MemberActions;
use super::containers::PREFIX;
use super::faults::invalid;
use crate::shards::Permit;

/// The number of nested owners that a search follows.
const MAX_DEPTH: usize = 8;

fn prefix_of((group, kind): (&str, &str), namespace: &str, name: &str) -> String {
    format!("{PREFIX}{namespace}/_left/{kind}.{group}/{name}/")
}

impl MemberActions<'_> {
    fn own_prefix(self) -> String {
        let watch = &self.run.configurator().watch;
        let owner = self.run.members().first().map(|owner| owner.key.clone());
        let owner = owner.unwrap_or_default();
        prefix_of((&watch.group, &watch.kind), &owner.namespace, &owner.name)
    }

    /// Returns the config store key that says that this owner has left a member behind.
    pub(super) fn left_record(self, key: &MemberKey) -> String {
        let ((group, kind), prefix) = (key.group_kind(), self.own_prefix());
        let namespace = key.partition().unwrap_or(key.namespace());
        format!("{prefix}{group}/{kind}/{namespace}/{}", key.name())
    }

    /// Remembers an object that stays, or that may leave something behind.
    pub(super) async fn record_left(self, key: &MemberKey) -> Result<(), Fault> {
        let value = serde_json::to_string(key).map_err(|error| invalid(error.to_string()))?;
        let write = vec![Write::Put(self.left_record(key), value)];
        let fences = Permit::fences_of(self.permit);
        self.stores.config.write(write, fences).await
    }

    /// Remembers a member that someone else may have deleted, if it can have left claims or other members behind.
    pub(super) async fn record_vanished(self, key: &MemberKey) -> Result<(), Fault> {
        let nested = prefix_of(key.group_kind(), key.namespace(), key.name());
        match Holding::of(key) {
            Holding::Claims => self.record_left(key).await,
            _ if key.partition().is_some() => Ok(()),
            _ if self.stores.config.scan(&nested).await?.is_empty() => Ok(()),
            _ => self.record_left(key).await,
        }
    }

    /// Returns whether an owner with this name has left a generated secret with its data.
    pub(super) async fn has_left(self, key: &MemberKey) -> Result<bool, Fault> {
        let record = self.stores.config.get(&self.left_record(key)).await?;
        Ok(record.is_some())
    }

    /// Returns data that the owner has left, and that may still exist. Removes the records of what is gone.
    pub(super) async fn left_data(self) -> Result<Option<MemberKey>, Fault> {
        self.search_left(self.own_prefix(), MAX_DEPTH).await
    }

    async fn search_left(self, prefix: String, depth: usize) -> Result<Option<MemberKey>, Fault> {
        for (record, value) in self.stores.config.scan(&prefix).await? {
            let key = serde_json::from_str::<MemberKey>(&value).ok();
            let Some(key) = key.filter(|key| Holding::of(key) != Holding::Secret) else {
                continue;
            };
            let nested = prefix_of(key.group_kind(), key.namespace(), key.name());
            if self.may_exist(&key).await?
                || Holding::of(&key) == Holding::Claims && self.may_have_claims(&key).await?
                || depth == 0
                || Box::pin(self.search_left(nested, depth - 1))
                    .await?
                    .is_some()
            {
                return Ok(Some(key));
            }
            let (removal, fences) = (vec![Write::Delete(record)], Permit::fences_of(self.permit));
            self.stores.config.write(removal, fences).await?;
        }
        Ok(None)
    }
}
