//! Removes the host's records of deleted Configurators.
//!
//! The ledger and the idempotency records of HTTP requests are keyed by the Configurator's uid, and the host removes them with the
//! Configurator. The state records are keyed by its name and outlive it, like the states in the objects. A recreated Configurator therefore
//! continues its machines, and still rejects states older than the recorded ones. If the Configurator is not recreated within the retention
//! period, the host removes the state records. From then on, it rejects every state that they covered.
//!
//! A Configurator that is merely missing may be about to be restored. Its idempotency records and origins therefore get the same period.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::records::{AtUninstall, Family};
use configurator_core::request::ObjectRef;
use configurator_resource::key_of;
use configurator_resource::{ClusterConfigurator, Configurator, segment_of};
use configurator_sinks::configstore::segments_below;
use kube::ResourceExt as _;
use kube::api::{ApiResource, ListParams};

use crate::effects::idempotency::Effects;
use crate::host_context::HostContext;
use crate::machine::state_records::StateRecords;
use crate::records::identity::ORIGINS;
use crate::records::ledger::Ledger;
use crate::rollout::last_good::{self, modules::KeptModules};
use crate::shards::{Permit, Shards};

/// The owners of state records, and the uids of Configurators.
#[derive(Default)]
struct Names {
    owners: BTreeSet<String>,
    uids: BTreeSet<String>,
}

/// Removes the records that end with the Configurator that had this uid. With sharding, only the host that holds the uid's
/// shard does this.
///
/// # Errors
/// Fails if the config store cannot be written.
pub(crate) async fn remove_records(host: &HostContext, uid: &str) -> Result<(), Fault> {
    let Ok(permit) = Shards::permit(host.shards.as_ref(), uid) else {
        return Ok(());
    };
    let fences = Permit::fences_of(permit.as_ref());
    for family in Family::ALL {
        match family.row().at_uninstall {
            AtUninstall::Deleted | AtUninstall::DeletedOrRetired => {
                let write = Write::DeletePrefix(format!("{}{uid}/", family.prefix()));
                host.stores.config_store.write(vec![write], fences).await?;
            }
            AtUninstall::WithRevision => remove_modules(host, uid).await?,
            AtUninstall::Retired | AtUninstall::WithSets | AtUninstall::Stays => {}
        }
    }
    Ok(())
}

/// Removes the stored modules of a Configurator whose last good revision is gone.
async fn remove_modules(host: &HostContext, uid: &str) -> Result<(), Fault> {
    let Ok(permit) = Shards::permit(host.shards.as_ref(), uid) else {
        return Ok(());
    };
    KeptModules::new(host, uid)
        .bytes(Permit::fences_of(permit.as_ref()))
        .remove_if_orphaned()
        .await
}

/// Marks the state records of a deleted Configurator as retired. The host removes them when the retention period ends.
///
/// # Errors
/// Fails if the config store cannot be written.
pub(crate) async fn retire_records(host: &HostContext, key: &ObjectRef) -> Result<(), Fault> {
    retire(host, &segment_of(key)).await
}

async fn retire(host: &HostContext, owner: &str) -> Result<(), Fault> {
    let Ok(permit) = Shards::permit(host.shards.as_ref(), owner) else {
        return Ok(());
    };
    let fences = Permit::fences_of(permit.as_ref());
    let records = StateRecords::of_owner(host.stores.config_store.clone(), owner);
    let now = host.clock.now();
    records.retire(now, fences).await?;
    match host.settings.state_retention.is_zero() {
        true => records.remove_retired(now, fences).await,
        false => Ok(()),
    }
}

/// Removes the records of deleted Configurators. With `is_thorough`, reads every record to also find Configurators that were deleted while
/// no host was running.
pub(crate) async fn sweep(host: Arc<HostContext>, is_thorough: bool) {
    let sweeping = async {
        let store = host.stores.config_store.as_ref();
        let mut recorded = Names::default();
        if is_thorough {
            recorded.uids.extend(Ledger::owners(store).await?);
            recorded.owners = StateRecords::owners(store).await?;
            recorded.owners.extend(Effects::owners(store).await?);
            recorded
                .owners
                .extend(segments_below(store, ORIGINS).await?);
        }
        let retired = StateRecords::retired(store).await?;
        recorded.owners.extend(retired.keys().cloned());
        let claims = host.claims.as_ref().filter(|_| is_thorough);
        let claimed = match claims {
            Some(claims) => {
                let listed = claims.list().await;
                listed.map_err(|error| fault_of("the Leases", false, &error))?
            }
            None => Vec::new(),
        };
        let with_modules = last_good::bytes::owners(store).await?;
        if recorded.owners.is_empty()
            && recorded.uids.is_empty()
            && claimed.is_empty()
            && with_modules.is_empty()
        {
            return Ok(());
        }
        // List the Configurators after the records and the claims, because another host may have started a new Configurator meanwhile.
        let existing = list_configurators(&host).await?;
        if let Some(claims) = claims {
            let swept = claims.delete_orphaned(claimed, &existing.uids).await;
            swept.map_err(|error| fault_of("the Leases", false, &error))?;
        }
        for uid in recorded.uids.difference(&existing.uids) {
            if let Ok(permit) = Shards::permit(host.shards.as_ref(), uid) {
                let ledger = Ledger::new(host.stores.config_store.clone(), uid);
                ledger
                    .remove_all(Permit::fences_of(permit.as_ref()))
                    .await?;
            }
        }
        let has_missing = !recorded.owners.is_subset(&existing.owners);
        let is_restoring = has_missing && has_held_objects(&host).await?;
        for owner in &recorded.owners {
            let Ok(permit) = Shards::permit(host.shards.as_ref(), owner) else {
                continue;
            };
            let fences = Permit::fences_of(permit.as_ref());
            let records = StateRecords::of_owner(host.stores.config_store.clone(), owner);
            match (existing.owners.contains(owner), retired.get(owner)) {
                (true, None) => {}
                (true, Some(_)) => records.resume(fences).await?,
                (false, _) if is_restoring => {}
                (false, None) => retire(&host, owner).await?,
                (false, Some(since)) => {
                    if host.clock.now() >= since.after(host.settings.state_retention) {
                        records.remove_retired(*since, fences).await?;
                    }
                }
            }
        }
        for uid in with_modules
            .iter()
            .filter(|uid| !existing.uids.contains(*uid))
        {
            remove_modules(&host, uid).await?;
        }
        Ok::<(), Fault>(())
    };
    if let Err(fault) = sweeping.await {
        tracing::warn!(%fault, "the data of deleted Configurators could not be removed; the host retries at its next start");
    }
}

/// Returns whether any host holds restored objects, which may need the records of a missing Configurator.
async fn has_held_objects(host: &HostContext) -> Result<bool, Fault> {
    for kind in [
        ApiResource::erase::<ClusterConfigurator>(&()),
        ApiResource::erase::<Configurator>(&()),
    ] {
        let listed = objects::api_for(host.client.clone(), &kind, "")
            .list(&ListParams::default())
            .await;
        let listed = listed.map_err(|error| fault_of("the Configurators", false, &error))?;
        let mut failures = listed
            .iter()
            .flat_map(|found| objects::items(&found.data, "/status/failures"));
        if failures
            .any(|failure| objects::text(failure, "/kind") == crate::telemetry::report::RESTORED)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

async fn list_configurators(host: &HostContext) -> Result<Names, Fault> {
    let mut existing = Names::default();
    for kind in [
        ApiResource::erase::<ClusterConfigurator>(&()),
        ApiResource::erase::<Configurator>(&()),
    ] {
        let all = objects::api_for(host.client.clone(), &kind, "");
        let listed = all.list_metadata(&ListParams::default()).await;
        let listed = listed.map_err(|error| fault_of("the Configurators", false, &error))?;
        for configurator in listed {
            existing.uids.extend(configurator.uid());
            existing.owners.extend(configurator.uid());
            let key = key_of(&configurator);
            existing.owners.insert(segment_of(&key));
        }
    }
    Ok(existing)
}
