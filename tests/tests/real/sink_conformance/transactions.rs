//! Transactions of the config store: layers, conditions, companions and fences. A layer is a key prefix. A companion is a set of extra keys
//! in the transaction of a request. A fence is a key that names the host that may write.

use anyhow::Result;
use configurator_core::document::Document;
use configurator_core::layers::{MAX_OPERATIONS, Write};
use configurator_core::request::ConfigVerb::{Create, Delete, Get, Update};
use configurator_core::request::{ConfigOperation, ConfigRequest, Operation};
use configurator_sinks::Scope;
use configurator_sinks::configstore::{
    Companion, Condition, ConfigStore as _, ConfigstoreSink, CurrentFence, Fence,
};
use configurator_tests::unlimited::execute;
use expect_test::{Expect, expect};

use crate::sink_conformance::fixture::{
    Stores, basic, conf, on_all_stores, pod, transaction, two_layers,
};

/// Runs the transactions in order on every store, and checks their responses and the final content.
async fn check(
    stores: Stores,
    transactions: &[Vec<ConfigOperation>],
    expected: Expect,
) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.config(folder.path()).await? {
        let sink = ConfigstoreSink::new(store.clone());
        let scope = Scope::default();
        let mut text = String::new();
        for operations in transactions {
            let request = ConfigRequest {
                is_transaction: true,
                operations: operations.clone(),
                partition: None,
            };
            text += &match execute(&sink, &Operation::Config(request), &scope).await {
                Ok(response) => {
                    let objects: Vec<_> = response
                        .query_objects
                        .iter()
                        .map(Document::as_str)
                        .collect();
                    format!(
                        "{}{}\n",
                        objects.join(" "),
                        if response.changed { " (changed)" } else { "" }
                    )
                }
                Err(fault) => format!("{fault}\n"),
            };
        }
        for (key, value) in store.scan("").await? {
            text += &format!("{key} = {value}\n");
        }
        println!("{name}");
        expected.assert_eq(&text);
    }
    Ok(())
}

async fn a_transaction_writes_all_or_nothing(stores: Stores) -> Result<()> {
    check(stores,
        &[
            vec![pod(Update, "u1", Some("x")), conf(Update, "k", Some("1")), two_layers(Create, "web", Some("{}"))],
            vec![basic(Update, Some("y")), pod(Get, "u2", None)],
            vec![basic(Get, None)],
            vec![pod(Update, "u1", Some("x")), conf(Update, "k", Some("1")), two_layers(Create, "web", Some("{}"))],
        ],
        expect![[r#"
            {"key":"resources/pod/shop/web","uid":"u1","value":"x"} {"key":"appconf/shop/web/k","value":"1"} {"key":"two/index/web","value":"{}"} (changed)
            ResourceNotFound: the config store has no resources/pod/shop/web
            ResourceNotFound: the config store has no basic/a%2Fb
            {"key":"resources/pod/shop/web","uid":"u1","value":"x"} {"key":"appconf/shop/web/k","value":"1"} {"key":"two/index/web","value":"{}"}
            appconf/shop/web/k = 1
            resources/pod/shop/web = {"uid":"u1","value":"x"}
            two/index = {}
            two/index/web = {}
        "#]],
    )
    .await
}
on_all_stores!(a_transaction_writes_all_or_nothing);

async fn a_new_uid_replaces_the_entry_and_its_dependent_keys(stores: Stores) -> Result<()> {
    check(stores,
        &[
            vec![pod(Update, "u1", Some("x")), conf(Update, "k", Some("1"))],
            vec![pod(Create, "u2", Some("y"))],
            vec![pod(Delete, "u1", None)],
            vec![pod(Get, "u2", None)],
        ],
        expect![[r#"
            {"key":"resources/pod/shop/web","uid":"u1","value":"x"} {"key":"appconf/shop/web/k","value":"1"} (changed)
            {"key":"resources/pod/shop/web","uid":"u2","value":"y"} (changed)
            {"key":"resources/pod/shop/web"}
            {"key":"resources/pod/shop/web","uid":"u2","value":"y"}
            resources/pod/shop/web = {"uid":"u2","value":"y"}
        "#]],
    )
    .await
}
on_all_stores!(a_new_uid_replaces_the_entry_and_its_dependent_keys);

async fn layers_are_created_and_deleted_with_their_leaves(stores: Stores) -> Result<()> {
    check(stores,
        &[
            vec![conf(Create, "k", Some("1")), two_layers(Create, "a", Some("1")), two_layers(Create, "b", Some("2"))],
            vec![conf(Delete, "k", None), two_layers(Delete, "a", None), two_layers(Delete, "b", None)],
            vec![conf(Delete, "k", None), two_layers(Delete, "a", None)],
        ],
        expect![[r#"
            {"key":"appconf/shop/web/k","value":"1"} {"key":"two/index/a","value":"1"} {"key":"two/index/b","value":"2"} (changed)
            {"key":"appconf/shop/web/k"} {"key":"two/index/a"} {"key":"two/index/b"} (changed)
            {"key":"appconf/shop/web/k"} {"key":"two/index/a"}
        "#]],
    )
    .await
}
on_all_stores!(layers_are_created_and_deleted_with_their_leaves);

async fn keys_outside_the_layout_are_written_together(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (_, store) in stores.config(folder.path()).await? {
        let put = |key: &str| Write::Put(key.into(), "v".into());
        store
            .write(
                vec![put("ledger/a/1"), put("ledger/a/2"), put("ledger/ab/1")],
                &[],
            )
            .await?;
        store
            .write(vec![Write::DeletePrefix("ledger/a/".into()), put("x")], &[])
            .await?;
        let keys: Vec<String> = store
            .scan("")
            .await?
            .into_iter()
            .map(|(key, _)| key)
            .collect();
        assert_eq!(keys, ["ledger/ab/1", "x"]);
        store.probe().await?;
    }
    Ok(())
}
on_all_stores!(keys_outside_the_layout_are_written_together);

async fn keys_are_written_only_if_every_condition_holds(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.config(folder.path()).await? {
        let put = |value: &str| vec![Write::Put("a/1".into(), value.into())];
        let absent = [Condition::is_absent("a/1")];
        assert!(store.write_if(put("1"), &absent, &[]).await?, "{name}");
        assert!(!store.write_if(put("2"), &absent, &[]).await?, "{name}");
        let is_two = [Condition::equals("a/1", "2")];
        let remove = || vec![Write::Delete("a/1".into())];
        assert!(!store.write_if(remove(), &is_two, &[]).await?, "{name}");
        let one = Condition::equals("a/1", "1");
        let both = [one.clone(), Condition::equals("a/2", "1")];
        assert!(!store.write_if(remove(), &both, &[]).await?, "{name}");
        let current = CurrentFence::read(store.as_ref(), "ring/1").await?;
        let fence = [current.next("one", 9)];
        let unraised = store.write_if(remove(), &both, &fence).await;
        assert!(unraised.is_err(), "{name}: {unraised:?}");
        assert_eq!(store.scan("a/").await?, [("a/1".into(), "1".into())]);
        assert!(store.write_if(remove(), &[one], &[]).await?, "{name}");
        assert_eq!(store.scan("a/").await?, [], "{name}");
    }
    Ok(())
}
on_all_stores!(keys_are_written_only_if_every_condition_holds);

/// The store writes the operations of a request and its companion keys atomically.
async fn a_companion_is_written_in_the_transaction_of_its_request(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.config(folder.path()).await? {
        let sink = ConfigstoreSink::new(store.clone());
        let send = async |operation: ConfigOperation, companion: Companion| {
            let request = Operation::Config(ConfigRequest {
                is_transaction: false,
                operations: vec![operation],
                partition: None,
            });
            let scope = Scope {
                companion,
                ..Scope::default()
            };
            match execute(&sink, &request, &scope).await {
                Ok(response) => format!("changed: {}", response.changed),
                Err(fault) => fault.to_string(),
            }
        };
        let put = |value: &str| Write::Put("members/a".into(), value.into());
        let create = |condition| Companion {
            conditions: vec![condition],
            writes: vec![put("1")],
            needs_change: true,
        };
        let is_absent = || Condition::is_absent("members/a");
        let actual = [
            send(basic(Create, Some("x")), create(is_absent())).await,
            // The next request fails its condition. The one after it meets its condition, but its key already exists.
            send(basic(Create, Some("y")), create(is_absent())).await,
            send(
                basic(Create, Some("y")),
                create(Condition::equals("members/a", "1")),
            )
            .await,
            send(
                basic(Update, Some("x")),
                Companion {
                    writes: vec![put("1")],
                    conditions: vec![Condition::equals("members/a", "1")],
                    ..Companion::default()
                },
            )
            .await,
            send(
                basic(Update, Some("x")),
                Companion {
                    writes: vec![put("2")],
                    ..Companion::default()
                },
            )
            .await,
            send(
                basic(Delete, None),
                Companion {
                    conditions: vec![Condition::equals("members/a", "1")],
                    writes: vec![Write::Delete("members/a".into())],
                    ..Companion::default()
                },
            )
            .await,
        ];
        println!("{name}");
        expect![[r#"
            changed: true
            ResourceConflict: the config store: nothing was written, because members/a was changed by another writer
            ResourceConflict: the config store: nothing was written, because the value already exists
            changed: false
            changed: true
            ResourceConflict: the config store: nothing was written, because members/a was changed by another writer"#]]
        .assert_eq(&actual.join("\n"));
        let stored = store.scan("").await?;
        let expected = [("basic/a%2Fb", "x"), ("members/a", "2")];
        assert_eq!(
            stored,
            expected.map(|(key, value)| (key.to_owned(), value.to_owned())),
            "{name}"
        );
    }
    Ok(())
}
on_all_stores!(a_companion_is_written_in_the_transaction_of_its_request);

async fn a_write_with_a_superseded_fence_is_refused(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.config(folder.path()).await? {
        let write = async |fence: &Fence, value: &str| {
            let fences = std::slice::from_ref(fence);
            let leaf = two_layers(Create, "leaf", Some(value));
            let transacted = store
                .transact(transaction(&[leaf]).fences(fences))
                .await
                .map(drop);
            let put = Write::Put("ledger/a/1".into(), value.into());
            let written = store.write(vec![put], fences).await;
            match (transacted, written) {
                (Ok(()), Ok(())) => "written".to_owned(),
                (Err(one), Err(other)) if one == other => one.to_string(),
                (one, other) => panic!("{name}: {one:?} {other:?}"),
            }
        };
        let read = async || CurrentFence::read(store.as_ref(), "ring/1").await;
        let no_fence = read().await?;
        let earlier = no_fence.next("one", 100);
        let unraised = write(&earlier, "0").await;
        assert!(earlier.raise(store.as_ref(), &no_fence).await?, "{name}");
        assert!(earlier.raise(store.as_ref(), &no_fence).await?, "{name}");
        let first = write(&earlier, "1").await;
        // The lease has rolled back to an earlier state, so the next holder counts fewer hand-overs.
        let seen = read().await?;
        let later = seen.next("two", 5);
        assert!(seen.is_ahead_of(&later), "{name}");
        assert!(!seen.is_ahead_of(&seen.next("one", 5)), "{name}");
        assert!(!seen.is_ahead_of(&seen.next("two", 101)), "{name}");
        assert!(later.raise(store.as_ref(), &seen).await?, "{name}");
        let late = write(&earlier, "2").await;
        // A writer that has not seen the current fence cannot replace it.
        let stalled = no_fence.next("three", 101);
        assert!(!stalled.raise(store.as_ref(), &no_fence).await?, "{name}");
        assert!(!earlier.raise(store.as_ref(), &no_fence).await?, "{name}");
        let second = write(&later, "3").await;
        expect![[r#"
            ConfigstoreUnavailable: the config store: nothing was written for "1 one 100", because fences/ring/1 is missing: another host has taken over
            written
            ConfigstoreUnavailable: the config store: nothing was written for "1 one 100", because fences/ring/1 names "2 two 5": another host has taken over
            written"#]]
        .assert_eq(&[unraised, first, late, second].join("\n"));
        let mut keys = store.scan("").await?;
        keys.retain(|(key, _)| key != "two/index");
        let expected = [
            ("fences/ring/1", "2 two 5"),
            ("ledger/a/1", "3"),
            ("two/index/leaf", "1"),
        ];
        let expected = expected.map(|(key, value)| (key.to_owned(), value.to_owned()));
        assert_eq!(keys, expected, "{name}");
    }
    Ok(())
}
on_all_stores!(a_write_with_a_superseded_fence_is_refused);

/// Fills one transaction with an entry and its app-conf keys. The store also reads every key that it writes.
async fn a_pod_with_the_maximum_number_of_keys_is_replaced(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.config(folder.path()).await? {
        for uid in ["u1", "u2"] {
            let mut operations = vec![pod(Update, uid, Some("x"))];
            operations.extend(
                (0..MAX_OPERATIONS - 1).map(|n| conf(Update, &format!("{n:03}"), Some(uid))),
            );
            let written = store.transact(transaction(&operations)).await?;
            assert!(written.changed, "{name}");
            let stored = store.scan("appconf/").await?;
            assert_eq!(stored.len(), MAX_OPERATIONS - 1, "{name}");
            assert!(stored.iter().all(|(_, value)| value == uid), "{name}");
        }
    }
    Ok(())
}
on_all_stores!(a_pod_with_the_maximum_number_of_keys_is_replaced);
