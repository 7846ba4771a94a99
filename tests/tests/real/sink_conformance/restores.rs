//! The methods of secret stores that an export and an import use.

use anyhow::Result;
use configurator_core::document::Document;
use configurator_sinks::secretstore::{Secret, SecretStore as _};

use crate::sink_conformance::fixture::{Stores, on_all_stores};

async fn secrets_are_restored_with_their_versions_and_listed(stores: Stores) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let secret = |version: u64, value: u8| Secret {
        version,
        value: Document::of(&value).unwrap(),
    };
    for (kind, store) in stores.secret(folder.path()).await? {
        assert!(store.list().await?.is_empty(), "{kind}");
        let names = ["/%2F/../ü", "a", "a b", "a/", "namespaces/shop/uid/a"];
        for name in names.into_iter().chain(names) {
            store.restore(name, secret(90_000, 1)).await?;
            assert_eq!(
                store.get(name).await?,
                Some(secret(90_000, 1)),
                "{kind} {name}"
            );
        }
        assert_eq!(store.list().await?, names, "{kind}");

        assert!(
            store.update("a", 1, Document::of(&2)?).await.is_err(),
            "{kind}"
        );
        assert_eq!(
            store.update("a", 90_000, Document::of(&2)?).await?.0,
            secret(90_001, 2),
            "{kind}"
        );
        store.restore("a", secret(5, 3)).await?;
        assert_eq!(store.get("a").await?, Some(secret(90_002, 3)), "{kind}");
        store.delete("a").await?;
        assert_eq!(store.get("a").await?, None, "{kind}");
        store.restore("a", secret(5, 4)).await?;
        assert!(store.get("a").await?.unwrap().version > 90_002, "{kind}");
    }
    Ok(())
}
on_all_stores!(secrets_are_restored_with_their_versions_and_listed);
