//! Records keep their keys, whichever write is a host's last.

use anyhow::Result;
use configurator_core::layers::Write;
use configurator_sinks::configstore::{Condition, ConfigStore as _, EmbeddedConfigStore};

use super::wire::{Wire, put};
use crate::sink_conformance::fixture::{Stores, on_all_stores};

async fn keys_are_found_and_removed_as_in_the_embedded_store(stores: Stores) -> Result<()> {
    let records = [
        "effects/c/u/run/cause",
        "effects/c/u/run/entry",
        "effects/c/v/run/cause",
        "fences/group/0",
        "ledger/c/u",
        "ledger/d/u",
        "members/secret/a b",
        "namespaces/shop/1/members/secret/é",
        "orphans/shop/1",
        "retained/shop//ConfigMap/a",
        "retired/c",
        "revisions/c/u",
        "sets/c/u",
        "sets/c/u/1",
        "states/c/u/1",
        "states/c/v/phase",
        "trees/c/digest",
    ];
    let others = [
        "basic/a",
        "members/config/basic/a",
        "namespaces/shop/1/basic/a",
    ];
    let wire = Wire::open(stores).await?;
    let (store, model) = (wire.records(), EmbeddedConfigStore::memory());
    let writes = Vec::from_iter(records.iter().chain(&others).flat_map(|key| put(key, key)));
    model.write(writes.clone(), &[]).await?;
    store.write(writes, &[]).await?;
    let kept = wire.records().scan("").await?;
    assert_eq!(
        Vec::from_iter(kept.iter().map(|(key, _)| key.as_str())),
        records
    );
    for key in records.iter().chain(&others) {
        for (end, _) in key.match_indices('/') {
            let prefix = &key[..=end];
            assert_eq!(
                store.scan(prefix).await?,
                model.scan(prefix).await?,
                "{prefix}"
            );
        }
    }
    for prefix in [
        "effects/c/u/",
        "states/c/",
        "ledger/c/",
        "namespaces/shop/1/",
        "members/",
        "re",
        "",
    ] {
        let deletion = vec![Write::DeletePrefix(prefix.into())];
        model.write(deletion.clone(), &[]).await?;
        store.write(deletion, &[]).await?;
        assert_eq!(store.scan("").await?, model.scan("").await?, "{prefix}");
    }
    assert_eq!(wire.names("record").await?.len(), 0);
    Ok(())
}
on_all_stores!(keys_are_found_and_removed_as_in_the_embedded_store);

async fn a_large_state_changes_together_with_its_revision(stores: Stores) -> Result<()> {
    const REVISION: &str = "revisions/c/u";
    const STATE: &str = "states/c/u/phase";
    let state = |revision: &str| revision.repeat(1_100_000);
    let save = |revision: &str| [put(STATE, &state(revision)), put(REVISION, revision)].concat();
    let wire = Wire::open(stores).await?;
    let unchanged = [Condition::equals(REVISION, "1")];
    wire.records().write(save("1"), &[]).await?;
    // The writes are the new chunk, the head, and the deletions of obsolete chunks.
    for (writes, expected) in [(1, "1"), (2, "2")] {
        let crashing = wire.another();
        let store = crashing.records();
        assert!(
            crashing
                .crash_after(writes, store.write_if(save("2"), &unchanged, &[]))
                .await
                .is_none()
        );
        let found = wire.records().scan("").await?;
        assert_eq!(found[0].1, expected);
        assert!(found[1].1 == state(expected));
    }
    assert_eq!(wire.names("chunk").await?.len(), 3);
    // The next host removes the leftovers, but not the chunk of a write that is still in flight.
    let (slow, next) = (wire.records(), wire.another().records());
    wire.hold_after(1);
    let (written, ()) = tokio::join!(slow.write(save("3"), &[]), async {
        wire.until_held().await;
        next.write(put("ledger/c/u", "1"), &[]).await.unwrap();
        assert_eq!(wire.names("chunk").await.unwrap().len(), 2);
        wire.release();
    });
    written?;
    assert!(next.get(STATE).await? == Some(state("3")));
    next.write(vec![Write::Delete(STATE.into())], &[]).await?;
    assert_eq!(wire.names("chunk").await?.len(), 0);
    Ok(())
}
on_all_stores!(a_large_state_changes_together_with_its_revision);

#[tokio::test]
async fn an_interrupted_removal_of_retired_records_can_be_repeated() -> Result<()> {
    let wire = Wire::open(Stores::Embedded).await?;
    let store = wire.records();
    let keys = [
        "retired/c",
        "revisions/c/u",
        "states/c/u/1",
        "revisions/c/v",
        "trees/c/digest",
    ];
    let mut removal = Vec::from(
        ["revisions/c/", "states/c/", "trees/c/"].map(|prefix| Write::DeletePrefix(prefix.into())),
    );
    removal.push(Write::Delete("retired/c".into()));
    let is_retired = [Condition::equals("retired/c", "1")];
    for (writes, remaining) in [5, 3, 2, 1].into_iter().enumerate() {
        store
            .write(keys.map(|key| put(key, "1")).concat(), &[])
            .await?;
        assert!(
            !store
                .write_if(removal.clone(), &[Condition::equals("retired/c", "0")], &[])
                .await?
        );
        let crashing = wire.another();
        let doomed = crashing.records();
        assert!(
            crashing
                .crash_after(writes, doomed.write_if(removal.clone(), &is_retired, &[]))
                .await
                .is_none()
        );
        assert_eq!(store.scan("").await?.len(), remaining);
        assert!(store.write_if(removal.clone(), &is_retired, &[]).await?);
        assert_eq!(store.scan("").await?, []);
    }
    Ok(())
}

#[tokio::test]
async fn a_conditional_write_of_two_records_is_refused() -> Result<()> {
    let store = Wire::open(Stores::Embedded).await?.records();
    for key in ["ledger/c/v", "basic/a"] {
        let fault = store
            .write_if(put(key, "1"), &[Condition::is_absent("ledger/c/u")], &[])
            .await
            .unwrap_err();
        assert!(fault.message.contains("several records"), "{fault}");
    }
    assert_eq!(store.scan("").await?, []);
    Ok(())
}
