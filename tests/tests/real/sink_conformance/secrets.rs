//! Names, values and versions in the secret store.

use std::sync::Arc;

use anyhow::Result;
use configurator_core::document::Document;
use configurator_core::fault::FaultKind;
use configurator_core::request::{Operation, SecretRequest, SecretVerb};
use configurator_sinks::Scope;
use configurator_sinks::configstore::{ConfigstoreSink, EmbeddedConfigStore};
use configurator_sinks::secretstore::{
    EmbeddedSecretStore, RandomSecrets, SealingKey, SecretStore as _, SecretstoreSink,
};
use configurator_tests::unlimited::execute;
use expect_test::expect;
use futures::future::join_all;

use crate::sink_conformance::fixture::{Stores, concurrently, on_all_stores};

async fn secret(
    sink: &SecretstoreSink,
    name: &str,
    verb: SecretVerb,
    value: Option<&str>,
) -> String {
    let value = value.map(|value| Document::parse(value).unwrap());
    send_secret(sink, name, verb, value, None).await
}

async fn send_secret(
    sink: &SecretstoreSink,
    name: &str,
    verb: SecretVerb,
    value: Option<Document>,
    version: Option<u64>,
) -> String {
    let operation = Operation::Secret(SecretRequest {
        name: name.into(),
        verb,
        value,
        version,
        partition: None,
    });
    match execute(sink, &operation, &Scope::default()).await {
        Ok(response) => {
            let objects: Vec<_> = response
                .query_objects
                .iter()
                .map(Document::as_str)
                .collect();
            format!(
                "{}{}",
                objects.join(" "),
                if response.changed { " (changed)" } else { "" }
            )
        }
        Err(fault) => fault.to_string(),
    }
}

async fn an_update_replaces_one_version_of_a_secret(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.secret(folder.path()).await? {
        println!("{name}");
        let sink = SecretstoreSink::new(store.clone(), Arc::new(RandomSecrets));
        let update = async |version: u64, value: &str| {
            let value = Document::parse(value).unwrap();
            send_secret(&sink, "u", SecretVerb::Update, Some(value), Some(version)).await
        };
        let found = [
            update(1, r#""early""#).await,
            update(0, r#""a""#).await,
            update(0, r#""b""#).await,
            // Resend the update, as if its response had been lost.
            update(0, r#""a""#).await,
            update(1, r#""b""#).await,
            update(1, r#""c""#).await,
            secret(&sink, "u", SecretVerb::Get, None).await,
            secret(&sink, "u", SecretVerb::Delete, None).await,
            update(2, r#""d""#).await,
            update(0, r#""d""#).await,
        ];
        expect![[r#"
            ResourceConflict: the secret "u" cannot be updated from version 1, because the secret store has no such secret
            {"name":"u","version":1,"value":"a"} (changed)
            ResourceConflict: the secret "u" cannot be updated from version 0, because the secret store has version 1
            {"name":"u","version":1,"value":"a"}
            {"name":"u","version":2,"value":"b"} (changed)
            ResourceConflict: the secret "u" cannot be updated from version 1, because the secret store has version 2
            {"name":"u","version":2,"value":"b"}
             (changed)
            ResourceConflict: the secret "u" cannot be updated from version 2, because the secret store has no such secret
            {"name":"u","version":3,"value":"d"} (changed)"#]]
        .assert_eq(&found.join("\n"));
        let generated = send_secret(&sink, "u", SecretVerb::Update, None, Some(3)).await;
        assert!(generated.contains(r#""version":4"#), "{generated}");
    }
    Ok(())
}
on_all_stores!(an_update_replaces_one_version_of_a_secret);

async fn only_one_of_two_updates_of_a_version_succeeds(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.secret(folder.path()).await? {
        println!("{name}");
        let sink = SecretstoreSink::new(store.clone(), Arc::new(RandomSecrets));
        secret(&sink, "race", SecretVerb::Create, Some("0")).await;
        let update = async |value: u32| {
            let value = Document::of(&value).unwrap();
            send_secret(&sink, "race", SecretVerb::Update, Some(value), Some(1)).await
        };
        let responses = join_all((1..=8).map(update)).await;
        let changed = responses
            .iter()
            .filter(|response| response.ends_with("(changed)"));
        assert_eq!(changed.count(), 1, "{responses:?}");
        let refused = responses
            .iter()
            .filter(|response| response.starts_with("ResourceConflict"));
        assert_eq!(refused.count(), 7, "{responses:?}");
    }
    Ok(())
}
on_all_stores!(only_one_of_two_updates_of_a_version_succeeds);

async fn a_create_never_overwrites_a_secret(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.secret(folder.path()).await? {
        println!("{name}");
        let sink = SecretstoreSink::new(store.clone(), Arc::new(RandomSecrets));
        let found = [
            secret(&sink, "a", SecretVerb::Get, None).await,
            secret(&sink, "a", SecretVerb::Create, Some(r#"{"user":"x"}"#)).await,
            secret(&sink, "a", SecretVerb::Create, Some(r#""other""#)).await,
            secret(&sink, "a", SecretVerb::Delete, None).await,
            secret(&sink, "a", SecretVerb::Delete, None).await,
            secret(&sink, "a", SecretVerb::Create, Some(r#""new""#)).await,
        ];
        expect![[r#"
            ResourceNotFound: the secret store has no "a"
            {"name":"a","version":1,"value":{"user":"x"}} (changed)
            {"name":"a","version":1,"value":{"user":"x"}}
             (changed)

            {"name":"a","version":2,"value":"new"} (changed)"#]]
        .assert_eq(&found.join("\n"));
        let generated = secret(&sink, "generated", SecretVerb::Create, None).await;
        assert_eq!(
            secret(&sink, "generated", SecretVerb::Get, None).await,
            generated.replace(" (changed)", "")
        );
        assert_ne!(
            generated,
            secret(&sink, "another", SecretVerb::Create, None).await
        );
    }
    Ok(())
}
on_all_stores!(a_create_never_overwrites_a_secret);

async fn a_value_is_read_back_unchanged(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let long = format!("\"{}\"", "<é\\\"&>".repeat(70_000));
    for (store_name, store) in stores.secret(folder.path()).await? {
        for (number, text) in [
            "12345678901234567890123",
            "0.1000000000000000055511151231257827",
            "1.0",
            "-0",
            "null",
            "\"\"",
            "[]",
            r#"{"z": 1, "a" : {"é\u0000\ud83d\ude00": "<&>"}, "a": 2}"#,
            r#"{"json": "{}"}"#,
            r#"{"data": {"json": "1"}, "metadata": {"version": 7}}"#,
            "  \n[1 ,\t2]  ",
            &long,
        ]
        .into_iter()
        .enumerate()
        {
            let name = format!("value-{number}");
            let (created, is_new) = store.create(&name, Document::parse(text)?).await?;
            assert!(is_new, "{store_name}: {text}");
            let got = store.get(&name).await?.unwrap();
            assert_eq!(got.value.as_str(), text, "{store_name}");
            assert!(got == created && got.version == 1, "{store_name}: {text}");
        }
    }
    Ok(())
}
on_all_stores!(a_value_is_read_back_unchanged);

async fn distinct_secret_names_never_collide(stores: Stores) -> Result<()> {
    let names = [
        "a",
        "A",
        "a/",
        "/a",
        "a//b",
        "a/b",
        "a%2Fb",
        "a%252Fb",
        "a b",
        "a+b",
        "a%20b",
        " ",
        "%",
        "",
        "/",
        "//",
        ".",
        "..",
        "../a",
        "a/../b",
        "a/./b",
        "...",
        "a..b",
        "%2E%2E",
        "é",
        "e\u{301}",
        "😀",
        "\u{0}",
        "\u{7f}",
        "\n",
        "*",
        "+",
        "a?b=c#d",
        "a\\b",
        "a:b@c",
        "a;b,c=d&e",
        "data/a",
        "metadata/a",
        "\"'`",
        "secret/data/a",
    ];
    let folder = tempfile::tempdir()?;
    for (store_name, store) in stores.secret(folder.path()).await? {
        let value = |name: &str| Document::of(&name).unwrap();
        for name in names {
            let (secret, is_new) = store.create(name, value(name)).await?;
            assert!(is_new && secret.version == 1, "{store_name}: {name:?}");
        }
        for name in names {
            let found = store.get(name).await?.map(|secret| secret.value);
            assert_eq!(found, Some(value(name)), "{store_name}: {name:?}");
        }
        for (index, name) in names.into_iter().enumerate() {
            assert!(store.delete(name).await?, "{store_name}: {name:?}");
            assert_eq!(store.get(name).await?, None, "{store_name}: {name:?}");
            if let Some(next) = names.get(index + 1) {
                assert!(store.get(next).await?.is_some(), "{store_name}: {next:?}");
            }
        }
    }
    Ok(())
}
on_all_stores!(distinct_secret_names_never_collide);

async fn concurrent_creates_of_a_secret_all_get_the_same_value(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    for (name, store) in stores.secret(folder.path()).await? {
        // The second round follows a deletion.
        for version in 1..=2 {
            let created = concurrently(20, |number| {
                let store = store.clone();
                async move { store.create("a", Document::of(&number).unwrap()).await }
            })
            .await?;
            let new = created.iter().filter(|(_, is_new)| *is_new).count();
            assert_eq!(new, 1, "{name}");
            assert!(
                created
                    .iter()
                    .all(|(secret, _)| *secret == created[0].0 && secret.version == version),
                "{name}: {created:?}"
            );
            assert!(store.delete("a").await?);
        }
    }
    Ok(())
}
on_all_stores!(
    concurrent_creates_of_a_secret_all_get_the_same_value,
    flavor = "multi_thread",
    worker_threads = 2
);

#[tokio::test]
async fn a_sealed_store_opens_with_its_own_key_only_and_holds_no_plain_text() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("secrets.redb");
    let key = SealingKey::random()?;
    let store = EmbeddedSecretStore::open(&file, &key).await?;
    store
        .create("name", Document::of(&"a very secret value")?)
        .await?;
    drop(store);
    let bytes = std::fs::read(&file)?;
    assert!(!bytes.windows(11).any(|window| window == b"very secret"));
    let wrong = EmbeddedSecretStore::open(&file, &SealingKey::random()?).await;
    assert!(
        wrong
            .err()
            .unwrap()
            .to_string()
            .contains("was encrypted with another key")
    );
    let again = EmbeddedSecretStore::open(&file, &key).await?;
    assert_eq!(
        again.get("name").await?.unwrap().value.as_str(),
        r#""a very secret value""#
    );
    Ok(())
}

#[tokio::test]
async fn an_operation_for_another_sink_is_refused() -> Result<()> {
    let sink = ConfigstoreSink::new(Arc::new(EmbeddedConfigStore::memory()));
    let operation = Operation::Secret(SecretRequest {
        name: "a".into(),
        verb: SecretVerb::Get,
        value: None,
        version: None,
        partition: None,
    });
    let fault = execute(&sink, &operation, &Scope::default())
        .await
        .unwrap_err();
    assert_eq!(fault.kind, FaultKind::UnsupportedResourceOperation);
    Ok(())
}
