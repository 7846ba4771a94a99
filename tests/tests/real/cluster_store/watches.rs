//! The watch of the store saves requests, and no guarantee depends on it.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_core::document::Document;
use configurator_core::fault::FaultKind;
use configurator_core::layers::Write;
use configurator_sinks::configstore::{Condition, ConfigStore as _};
use configurator_sinks::secretstore::{STATE_KEY, SecretStore as _};
use configurator_sinks::{StoreWatch, WatchFeed};
use configurator_tests::world::World;
use k8s_openapi::ByteString;
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::api::events::v1::Event;
use kube::api::{DeleteParams, ListParams, PostParams};
use kube::runtime::watcher;
use kube::{Api, ResourceExt as _};
use serde_json::{Value, json};

use super::hosts::{Site, settle, with_secret_and_undo};
use super::terms::take_over;
use super::wire::{Watches, Wire, put};
use crate::sink_conformance::fixture::{Stores, on_all_stores};

/// Starts a host with the set `a`, which it polls every 10 seconds. The password is generated unless it has a `value`.
async fn start(value: Option<&str>) -> Result<(Site, World)> {
    let mut spec = with_secret_and_undo();
    spec["sets"]["pollInterval"] = json!("10s");
    spec["sets"]["idleAfter"] = json!("20s");
    if let Some(value) = value {
        spec["parameters"]["root"]["desired"]["entries"][1]["value"] = json!(value);
    }
    let site = Site::open(&spec).await?;
    let world = site.start().await?;
    site.apply("a", 1).await?;
    pass(20).await;
    Ok((site, world))
}

async fn pass(seconds: u64) {
    tokio::time::sleep(Duration::from_secs(seconds)).await;
}

async fn stored(site: &Site, id: &str) -> Result<Secret> {
    let mut all = site
        .wire
        .api()
        .list(&ListParams::default())
        .await?
        .into_iter();
    all.find(|secret| secret.annotations()["configurator.dev/id"] == id)
        .with_context(|| format!("no Secret holds {id}"))
}

async fn delete(site: &Site, id: &str) -> Result<()> {
    let name = stored(site, id).await?.name_any();
    site.wire
        .api()
        .delete(&name, &DeleteParams::default())
        .await?;
    Ok(())
}

async fn value(site: &Site, name: &str) -> Result<Value> {
    let secret = site.wire.another().secrets().get(name).await?;
    Ok(json!(secret.map(|secret| secret.value)))
}

async fn idle_requests(site: &Site) -> (usize, usize) {
    site.wire.take_counts();
    pass(30).await;
    site.wire.take_counts()
}

#[tokio::test(start_paused = true)]
async fn a_new_set_costs_nine_requests_and_an_idle_one_none() -> Result<()> {
    let (site, world) = start(None).await?;
    site.wire.take_counts();
    site.apply("b", 1).await?;
    pass(40).await;
    assert_eq!(site.wire.take_counts(), (1, 8));
    world.stop().await?;
    let world = site.start().await?;
    pass(20).await;
    assert_eq!(idle_requests(&site).await, (0, 0));
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_secret_in_another_store_is_polled_without_its_mark() -> Result<()> {
    let site = Site::open(&with_secret_and_undo()).await?;
    let world = site.start_with(site.servers.secrets.clone()).await?;
    site.apply("a", 1).await?;
    settle(&world).await?;
    site.wire.take_counts();
    pass(65).await;
    assert_eq!(site.wire.take_counts(), (0, 0));
    assert!(world.secrets.delete("a").await?);
    pass(65).await;
    assert!(world.has_secret("a").await?);
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn drift_is_repaired_in_every_state_of_the_watch() -> Result<()> {
    for state in [
        Watches::Open,
        Watches::Failing(500),
        Watches::Failing(410),
        Watches::Failing(403),
    ] {
        let (site, world) = start(Some("right")).await?;
        site.wire.set_watches(state);
        let mut edited = stored(&site, "a").await?;
        edited.data = Some([("content".into(), ByteString(br#""wrong""#.into()))].into());
        site.wire
            .api()
            .replace(&edited.name_any(), &PostParams::default(), &edited)
            .await?;
        // Another reader in the same host must not hide the change.
        world.secrets.get("a").await?;
        pass(16).await;
        assert_eq!(value(&site, "a").await?, "right", "{state:?}");
        for id in ["a", STATE_KEY] {
            let before = stored(&site, id).await?.data;
            delete(&site, id).await?;
            pass(16).await;
            assert_eq!(stored(&site, id).await?.data, before, "{state:?}");
        }
        site.wire.set_watches(Watches::Open);
        pass(45).await;
        assert_eq!(idle_requests(&site).await, (0, 0), "{state:?}");

        let events = Api::<Event>::all(world.client.clone())
            .list(&ListParams::default())
            .await?;
        let warnings = events
            .iter()
            .filter(|event| event.reason.as_deref() == Some("StoreNotWatched"));
        assert_eq!(
            warnings.count(),
            usize::from(state == Watches::Failing(403))
        );
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_silent_watch_delays_a_repair_by_at_most_five_minutes() -> Result<()> {
    let (site, world) = start(Some("right")).await?;
    site.wire.set_watches(Watches::Silent);
    delete(&site, "a").await?;
    pass(300).await;
    assert_eq!(value(&site, "a").await?, "right");
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_set_neither_replaces_nor_deletes_a_secret_that_the_watch_has_missed() -> Result<()> {
    for declared in [None, Some("theirs")] {
        let (site, world) = start(declared).await?;
        let password = value(&site, "a").await?;
        site.wire.hide_events_of("b");
        site.wire
            .another()
            .secrets()
            .create("b", Document::of(&"theirs")?)
            .await?;
        site.apply("b", 1).await?;
        pass(16).await;
        assert_eq!(world.config.get("members/secret/b").await?, None);
        site.delete("b").await?;
        pass(16).await;
        assert!(site.things.api.get_opt("b").await?.is_none());
        assert_eq!(value(&site, "b").await?, "theirs");
        assert_eq!(value(&site, "a").await?, password);
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn secrets_keep_their_guarantees_behind_a_silent_watch() -> Result<()> {
    let (site, world) = start(None).await?;
    let (own, other) = (&world.secrets, site.wire.another().secrets());
    let number = |number: u32| Document::of(&number).unwrap();
    let (first, _) = own.create("x", number(1)).await?;
    site.wire.set_watches(Watches::Silent);

    let (second, _) = other.update("x", first.version, number(2)).await?;
    own.update("x", first.version, number(3)).await.unwrap_err();
    let (third, _) = other.update("x", second.version, number(3)).await?;
    let (fourth, _) = own.update("x", third.version, number(4)).await?;
    assert_eq!(own.get("x").await?, Some(fourth));

    let (theirs, _) = other.create("y", number(1)).await?;
    assert_eq!(own.create("y", number(2)).await?, (theirs.clone(), false));
    other.delete("y").await?;
    let (ours, is_created) = own.create("y", number(2)).await?;
    assert!(is_created && ours.version > theirs.version);

    site.wire.set_watches(Watches::Open);
    other.delete("y").await?;
    pass(1).await;
    assert!(own.create("y", number(3)).await?.0.version > ours.version);
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn records_keep_their_guarantees_behind_a_silent_watch() -> Result<()> {
    const KEY: &str = "ledger/c/uid";
    let (site, world) = start(None).await?;
    let (own, other) = (&world.config, site.wire.another().records());
    let earlier = take_over(own, "group/0", "old", 1).await?;
    site.wire.set_watches(Watches::Silent);

    other.write(put(KEY, "1"), &[]).await?;
    assert!(
        !own.write_if(put(KEY, "2"), &[Condition::is_absent(KEY)], &earlier)
            .await?
    );
    other.write(put(KEY, "2"), &[]).await?;
    assert!(
        own.write_if(put(KEY, "3"), &[Condition::equals(KEY, "2")], &earlier)
            .await?
    );
    // The host believes that this write changes nothing.
    other.write(put(KEY, "4"), &[]).await?;
    own.write(put(KEY, "3"), &earlier).await?;

    let later = take_over(&other, "group/0", "new", 2).await?;
    other.stamp(KEY, &later).await?;
    for key in [KEY, "ledger/c/new"] {
        let fault = own.write(put(key, "late"), &earlier).await.unwrap_err();
        assert!(fault.message.contains("has taken over"), "{fault}");
    }
    assert_eq!(other.get(KEY).await?.as_deref(), Some("3"));
    world.stop().await
}

#[tokio::test(start_paused = true)]
async fn a_full_quota_does_not_hide_a_secret_that_the_watch_has_missed() -> Result<()> {
    let (site, world) = start(None).await?;
    let other = site.wire.another();
    site.wire.set_watches(Watches::Silent);
    site.wire.fill_quota();
    let (theirs, _) = other.secrets().create("x", Document::of(&1)?).await?;
    assert_eq!(
        world.secrets.create("x", Document::of(&2)?).await?.0,
        theirs
    );
    other.records().write(put("ledger/c/x", "1"), &[]).await?;
    world.config.write(put("ledger/c/x", "2"), &[]).await?;
    world
        .config
        .write(put("ledger/c/y", "2"), &[])
        .await
        .unwrap_err();
    world.stop().await
}

/// Opens a watch that shows an empty store forever.
async fn frozen(watch: Option<&StoreWatch>) -> WatchFeed {
    let feed = watch.unwrap().feed().await;
    feed.apply(watcher::Event::InitDone);
    feed.open();
    feed
}

#[tokio::test]
async fn a_lost_response_is_an_outage_and_not_a_lost_race() -> Result<()> {
    const KEY: &str = "ledger/c/uid";
    let wire = Wire::open(Stores::Embedded).await?;
    let store = wire.records();
    let _feed = frozen(store.cluster_watch()).await;
    wire.lose_responses();
    let written = store
        .write_if(put(KEY, "1"), &[Condition::is_absent(KEY)], &[])
        .await;
    assert!(written.unwrap_err().kind.is_outage());
    assert_eq!(wire.take_counts(), (0, 1));
    assert_eq!(store.get(KEY).await?.as_deref(), Some("1"));
    Ok(())
}

async fn a_stale_write_never_revives_or_replaces_a_deleted_secret(stores: Stores) -> Result<()> {
    const KEY: &str = "ledger/c/uid";
    let wire = Wire::open(stores).await?;
    let (records, secrets, other) = (wire.records(), wire.secrets(), wire.another());
    let _feeds = [
        frozen(records.cluster_watch()).await,
        frozen(secrets.cluster_watch()).await,
    ];
    let removal = vec![Write::Delete(KEY.into())];
    for recreated in [None, Some("theirs")] {
        for late in [put(KEY, "late"), removal.clone()] {
            records.write(put(KEY, "ours"), &[]).await?;
            other.records().write(removal.clone(), &[]).await?;
            if let Some(value) = recreated {
                other.records().write(put(KEY, value), &[]).await?;
            }
            wire.take_counts();
            assert!(
                !records
                    .write_if(late, &[Condition::equals(KEY, "ours")], &[])
                    .await?
            );
            assert_eq!(wire.take_counts(), (1, 1));
            assert_eq!(records.get(KEY).await?.as_deref(), recreated);
        }
        let (ours, _) = secrets.create("x", Document::of(&"ours")?).await?;
        other.secrets().delete("x").await?;
        if let Some(value) = recreated {
            other.secrets().create("x", Document::of(&value)?).await?;
        }
        let late = secrets
            .update("x", ours.version, Document::of(&"late")?)
            .await;
        assert_eq!(late.unwrap_err().kind, FaultKind::ResourceConflict);
        let found = secrets.get("x").await?.map(|secret| secret.value);
        assert_eq!(json!(found), json!(recreated));
    }
    Ok(())
}
on_all_stores!(a_stale_write_never_revives_or_replaces_a_deleted_secret);
