//! Races and damage that only the secret store in Kubernetes can meet.

use anyhow::Result;
use configurator_core::document::Document;
use configurator_core::fault::FaultKind;
use configurator_sinks::secretstore::{STATE_KEY, SecretStore as _};
use kube::api::DeleteParams;

use super::wire::Wire;
use crate::sink_conformance::fixture::{Stores, on_all_stores};

async fn a_delayed_create_never_reuses_a_version(stores: Stores) -> Result<()> {
    let wire = Wire::open(stores).await?;
    let (slow, fast) = (wire.secrets(), wire.another().secrets());
    for passing in 0..2 {
        wire.hold_after(passing);
        let (late, early) = tokio::join!(slow.create("a", Document::of(&1)?), async {
            wire.until_held().await;
            assert_eq!(fast.get("a").await.unwrap(), None);
            let (early, _) = fast.create("a", Document::of(&2).unwrap()).await.unwrap();
            fast.delete("a").await.unwrap();
            wire.release();
            early
        });
        assert!(late?.0.version > early.version);
        fast.delete("a").await?;
        assert_eq!(wire.names("secret").await?.len(), 0);
    }
    Ok(())
}
on_all_stores!(a_delayed_create_never_reuses_a_version);

#[tokio::test]
async fn a_deleted_state_key_is_reported() -> Result<()> {
    let wire = Wire::open(Stores::Embedded).await?;
    let store = wire.secrets();
    assert_eq!(store.get(STATE_KEY).await?, None);
    // The creator stops before it has noted that the key exists.
    let crashing = wire.another();
    let creator = crashing.secrets();
    assert!(
        crashing
            .crash_after(2, creator.create(STATE_KEY, Document::of(&"key")?))
            .await
            .is_none()
    );
    let key = store.get(STATE_KEY).await?.unwrap();
    wire.api()
        .delete("configurator-store-state-key", &DeleteParams::default())
        .await?;
    let fault = store.get(STATE_KEY).await.unwrap_err();
    assert!(fault.message.contains("store reseal"), "{fault}");
    store.restore(STATE_KEY, key.clone()).await?;
    assert_eq!(store.get(STATE_KEY).await?, Some(key));
    Ok(())
}

#[tokio::test]
async fn a_damaged_secret_is_not_overwritten_but_can_be_deleted() -> Result<()> {
    let wire = Wire::open(Stores::Embedded).await?;
    let store = wire.secrets();
    let (largest, _) = store
        .create("a", Document::of(&"x".repeat((1 << 20) - 2))?)
        .await?;
    assert_eq!(store.get("a").await?, Some(largest));
    wire.api()
        .delete(&wire.names("chunk").await?[0], &DeleteParams::default())
        .await?;
    let fault = store.create("a", Document::of(&1)?).await.unwrap_err();
    assert!(fault.message.contains("lacks one of its chunks"), "{fault}");
    assert!(store.delete("a").await?);
    Ok(())
}

async fn a_missing_namespace_is_an_outage(stores: Stores) -> Result<()> {
    let store = Wire::new(stores.namespace().await?.0, "missing").secrets();
    let fault = store.create("a", Document::of(&1)?).await.unwrap_err();
    assert_eq!(fault.kind, FaultKind::SecretstoreUnavailable, "{fault}");
    assert!(
        fault.message.contains("in the namespace missing"),
        "{fault}"
    );
    Ok(())
}
on_all_stores!(a_missing_namespace_is_an_outage);
