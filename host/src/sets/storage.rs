//! Reads and writes the inventory and the status of a set during a run.

use std::collections::HashMap;
use std::sync::Arc;

use configurator_core::fault::Fault;
use configurator_core::graph::member::Inventory;
use configurator_core::graph::members::Members;
use configurator_resource::object_set::{ObjectSetStatus, SetOwner};
use configurator_tasks::clock::SharedClock;

use super::context::SetContext;
use super::inventory::{LoadError, LoadedInventory};
use super::live::LiveSet;
use super::registry::Sets;
use super::status;
use crate::shards::Permit;
use crate::telemetry::metrics::MemberCounts;
use crate::telemetry::redaction::Redactor;

/// The access of one run to stored sets. It applies the shard permit, and redacts statuses.
pub(super) struct SetStorage<'a> {
    sets: &'a Sets,
    permit: Option<&'a Permit>,
    redactor: &'a Arc<Redactor>,
    clock: &'a SharedClock,
    is_preview: bool,
}

impl<'a> SetStorage<'a> {
    pub(super) fn new(context: &SetContext<'a>) -> Self {
        Self {
            sets: context.sets,
            permit: context.permit,
            redactor: context.redactor,
            clock: context.clock,
            is_preview: context.journal.is_some(),
        }
    }

    pub(super) async fn load(&self, owner: &SetOwner) -> Result<Box<LiveSet>, Fault> {
        self.try_load(owner).await.map_err(LoadError::into_fault)
    }

    /// Works like [`load`](Self::load), but tells a damaged inventory from a failed request.
    pub(super) async fn try_load(&self, owner: &SetOwner) -> Result<Box<LiveSet>, LoadError> {
        let fences = Permit::fences_of(self.permit);
        let loaded = self.sets.inventories.load(owner, fences).await;
        self.open(owner, loaded).await
    }

    /// Works like [`load`](Self::load), but sends no request if the lists of the takeover have the set. Call [`stamp`](Self::stamp) before
    /// you act on a member.
    pub(super) async fn load_listed(&self, owner: &SetOwner) -> Result<Box<LiveSet>, Fault> {
        let fences = Permit::fences_of(self.permit);
        let loaded = self.sets.inventories.load_listed(owner, fences).await;
        self.open(owner, loaded)
            .await
            .map_err(LoadError::into_fault)
    }

    async fn open(
        &self,
        owner: &SetOwner,
        loaded: Result<LoadedInventory, LoadError>,
    ) -> Result<Box<LiveSet>, LoadError> {
        if let Err(LoadError::Damaged(fault)) = &loaded
            && !self.is_preview
        {
            Box::pin(self.report_refusal(owner, fault)).await?;
        }
        Ok(self.reopen(loaded?))
    }

    /// Replaces the status of an inventory that the host cannot open, which would otherwise stay `Ready`.
    async fn report_refusal(&self, owner: &SetOwner, refusal: &Fault) -> Result<(), Fault> {
        self.wait_for_permit().await;
        let status = |before: Option<&ObjectSetStatus>| {
            let status = status::of_refusal(refusal, owner, before, self.clock.now());
            self.redactor.pass(status)
        };
        match self.sets.inventories.publish_unopened(owner, status).await {
            // The run waits for the server, and then tries again. Any other failure must not hide the refusal.
            Err(fault) if fault.kind.is_outage() => Err(fault),
            _ => Ok(()),
        }
    }

    /// Locks the earlier holders of the shard out of a set, unless that has happened.
    pub(super) async fn stamp(&self, set: &mut LiveSet) -> Result<(), Fault> {
        if !set.stored.awaits_stamp() {
            return Ok(());
        }
        self.wait_for_permit().await;
        let fences = Permit::fences_of(self.permit);
        Box::pin(self.sets.inventories.stamp(&mut set.stored, fences)).await
    }

    /// Returns a set without members, whose first save creates its inventory.
    pub(super) fn unsaved(&self, owner: &SetOwner) -> Box<LiveSet> {
        self.reopen((self.sets.inventories.unsaved(owner), Inventory::new()))
    }

    /// Returns the set with this inventory, subscribed to the events of its members.
    pub(super) fn reopen(&self, (stored, inventory): LoadedInventory) -> Box<LiveSet> {
        let members = Members::new(inventory, HashMap::new());
        let mut set = Box::new(LiveSet::new(stored, members));
        set.surroundings = self.sets.surroundings.clone();
        self.sets.subscribe(&set);
        set
    }

    /// Stores the members of a set for the successor of its Configurator.
    pub(super) async fn keep(&self, set: &LiveSet) -> Result<(), Fault> {
        self.wait_for_permit().await;
        let (inventories, fences) = (&self.sets.inventories, Permit::fences_of(self.permit));
        inventories.keep(&set.stored, &set.members, fences).await
    }

    pub(super) async fn save(&self, set: &mut LiveSet) -> Result<(), Fault> {
        self.save_with(set, None).await
    }

    /// Writes the inventory. Also writes `status` if the same request can carry it.
    pub(super) async fn save_with(
        &self,
        set: &mut LiveSet,
        status: Option<&ObjectSetStatus>,
    ) -> Result<(), Fault> {
        if self.is_preview {
            return Ok(());
        }
        self.sets.subscribe(set);
        self.stamp(set).await?;
        self.wait_for_permit().await;
        let fences = Permit::fences_of(self.permit);
        let LiveSet {
            stored, members, ..
        } = set;
        let status = status.map(|status| self.redactor.pass(status.clone()));
        self.sets
            .inventories
            .save(stored, members.inventory(), status.as_ref(), fences)
            .await
    }

    pub(super) async fn publish(
        &self,
        set: &mut LiveSet,
        status: ObjectSetStatus,
        members: MemberCounts,
    ) -> Result<(), Fault> {
        self.wait_for_permit().await;
        let counts = status::counts(&status, members);
        self.sets.count(&set.stored.owner.uid, counts);
        let status = self.redactor.pass(status);
        self.sets.inventories.publish(&mut set.stored, status).await
    }

    /// Waits until the shard permit allows writes.
    pub(super) async fn wait_for_permit(&self) {
        if let Some(permit) = self.permit {
            permit.ready(None).await;
        }
    }

    /// Deletes the inventory of a set whose members are gone.
    pub(super) async fn delete(&self, set: &mut LiveSet) -> Result<(), Fault> {
        self.wait_for_permit().await;
        let fences = Permit::fences_of(self.permit);
        self.sets.inventories.delete(&mut set.stored, fences).await
    }

    /// Deletes whatever remains of an owner's inventory, and forgets the set. Does not wait for the permit.
    pub(super) async fn discard(&self, owner: &SetOwner) -> Result<(), Fault> {
        let fences = Permit::fences_of(self.permit);
        self.sets.inventories.discard(owner, fences).await?;
        self.sets.forget(&owner.uid);
        Ok(())
    }
}
