//! An earlier holder of a shard never overwrites the records of its successor.

use std::sync::Arc;

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_core::request::{ConfigVerb, ObjectRef};
use configurator_host::internal::ledger::Ledger;
use configurator_sinks::configstore::{ConfigStore, CurrentFence, Fence, KubernetesRecordStore};

use super::wire::{Wire, put};
use crate::sink_conformance::fixture::{Stores, basic, on_all_stores, transaction};

const KEY: &str = "revisions/c/uid";

/// Takes over a shard whose Lease has had this number of transitions.
pub async fn take_over(
    store: &dyn ConfigStore,
    shard: &str,
    holder: &str,
    transitions: u32,
) -> Result<[Fence; 1]> {
    let current = CurrentFence::read(store, shard).await?;
    let fence = current.next(holder, transitions);
    assert!(fence.raise(store, &current).await?);
    Ok([fence])
}

async fn a_stamp_defeats_a_write_that_is_in_flight(stores: Stores) -> Result<()> {
    let wire = Wire::open(stores).await?;
    let (old, new) = (wire.records(), wire.another().records());
    for (stamps, late, expected) in [
        (false, put(KEY, "late"), "late"),
        (true, put(KEY, "late"), "early"),
        (true, vec![Write::Delete(KEY.into())], "early"),
        (
            true,
            vec![Write::DeletePrefix("revisions/c/".into())],
            "early",
        ),
    ] {
        let earlier = take_over(&old, "group/0", "old", 1).await?;
        old.write(put(KEY, "early"), &earlier).await?;
        wire.hold_after(0);
        let (written, ()) = tokio::join!(old.write(late, &earlier), async {
            wire.until_held().await;
            let later = take_over(&new, "group/0", "new", 2).await.unwrap();
            if stamps {
                assert!(new.stamp(KEY, &later).await.unwrap());
            }
            wire.release();
        });
        assert_eq!(written.is_err(), stamps, "{written:?}");
        assert_eq!(new.get(KEY).await?.as_deref(), Some(expected));
    }
    Ok(())
}
on_all_stores!(a_stamp_defeats_a_write_that_is_in_flight);

#[tokio::test]
async fn terms_outlast_deleted_leases_and_changed_shard_counts() -> Result<()> {
    let store = Wire::open(Stores::Embedded).await?.records();
    let first = take_over(&store, "group/3", "a", 40).await?;
    store.write(put(KEY, "a"), &first).await?;
    // A recreated Lease counts its transitions from zero.
    let second = take_over(&store, "group/3", "b", 0).await?;
    store.write(put(KEY, "b"), &second).await?;
    for key in [KEY, "states/c/uid/1", "ledger/c/new"] {
        let fault = store.write(put(key, "late"), &first).await.unwrap_err();
        assert!(
            fault.message.contains("another host has taken over"),
            "{fault}"
        );
    }
    store.stamp(KEY, &first).await.unwrap_err();
    // The object moves to a shard with fewer hand-overs, then to a host without shards, and back.
    let third = take_over(&store, "group/1", "c", 0).await?;
    for (value, fences) in [
        ("c", &third[..]),
        ("alone", &[][..]),
        ("c again", &third[..]),
    ] {
        store.write(put(KEY, value), fences).await?;
        store.write(put(KEY, "late"), &first).await.unwrap_err();
        assert_eq!(store.get(KEY).await?.as_deref(), Some(value));
    }
    Ok(())
}

#[tokio::test]
async fn a_late_removal_leaves_no_handled_object_out_of_the_ledger() -> Result<()> {
    for is_before_stamp in [true, false] {
        let store = Arc::new(Wire::open(Stores::Embedded).await?.records());
        let (old, new) = (
            Ledger::new(store.clone(), "c"),
            Ledger::new(store.clone(), "c"),
        );
        let key = ObjectRef {
            namespace: "shop".into(),
            name: "web".into(),
        };
        let objects = [(key.clone(), "uid".to_owned())];
        let earlier = take_over(store.as_ref(), "group/0", "old", 1).await?;
        old.record(&objects, &earlier).await?;
        let later = take_over(store.as_ref(), "group/0", "new", 2).await?;
        new.read().await?;
        if !is_before_stamp {
            new.record(&objects, &later).await?;
        }
        let removed = old.remove(old.end(&key, "uid").unwrap(), &earlier).await;
        assert_eq!(removed.is_ok(), is_before_stamp);
        new.record(&objects, &later).await?;
        assert_eq!(new.read().await?, objects);
    }
    Ok(())
}

async fn a_shared_store_of_handlers_stays_fenced(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, handlers) in stores.config(folder.path()).await? {
        let (client, namespace) = stores.namespace().await?;
        let store = KubernetesRecordStore::new(client, &namespace, handlers.clone());
        let earlier = take_over(&store, "group/0", "old", 1).await?;
        let later = take_over(&store, "group/0", "new", 2).await?;
        let write = transaction(&[basic(ConfigVerb::Update, Some("1"))]);
        store.transact(write.clone().fences(&later)).await?;
        assert_eq!(
            store.transact(write.fences(&earlier)).await.is_err(),
            name == "etcd"
        );
        store.write(put(KEY, "new"), &later).await?;
        store.write(put(KEY, "late"), &earlier).await.unwrap_err();
        assert_eq!(handlers.get(KEY).await?, None, "{name}");
    }
    Ok(())
}
on_all_stores!(a_shared_store_of_handlers_stays_fenced);
