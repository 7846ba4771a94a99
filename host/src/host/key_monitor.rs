//! Checks that the secret store still has the state key that this host uses. Otherwise the next restart would lose the key.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::fault::Fault;
use configurator_core::request::ObjectRef;
use configurator_sinks::WatchedVersion;
use configurator_sinks::secretstore::{STATE_KEY, SecretStore};

use crate::host_context::HostContext;
use crate::records::seal::HostKey;
use crate::telemetry::events::{HostEvent, Subject};

const INTERVAL: Duration = Duration::from_secs(15);
/// The number of checks after which the host repeats a warning, and reads the key and its copy even if a watch shows no change.
const REPEAT_AFTER: u32 = 20;

#[derive(Debug, PartialEq)]
enum Finding {
    Intact,
    WrittenBack,
    Replaced,
    /// The store neither returns nor takes the key, for this reason.
    Lost(String),
}

pub(crate) async fn run(host: Arc<HostContext>) {
    let (key, store) = (&host.stores.state_key, &*host.stores.secret_store);
    if key.is_given() {
        return;
    }
    let mut previous = Finding::Intact;
    let mut intact = None;
    for is_due in (0..REPEAT_AFTER).cycle().map(|round| round == 0) {
        let versions = watched_versions(key, store);
        let is_unchanged = versions.is_some() && versions == intact;
        // The probes of servers report an outage.
        if (is_due || !is_unchanged)
            && let Ok(finding) = check(key, store).await
        {
            intact = versions.filter(|_| finding == Finding::Intact);
            let is_at_risk = matches!(finding, Finding::Replaced | Finding::Lost(_));
            host.metrics.state_key_at_risk(is_at_risk);
            let risk = describe(&finding).filter(|_| is_at_risk);
            if *host.stores.key_risk.borrow() != risk {
                host.stores.key_risk.send_replace(risk);
            }
            if is_due || finding != previous {
                report(&host, &finding);
                if !is_at_risk && let Err(fault) = store.copy_state_key().await {
                    tracing::warn!(%fault, "the state key has no copy, which a restore into a new cluster may need; the host retries");
                }
            }
            previous = finding;
        }
        host.clock.sleep(INTERVAL).await;
    }
}

/// Returns the versions of the stored key and of the keys that it accepts, if a watch shows the key.
fn watched_versions(key: &HostKey, store: &dyn SecretStore) -> Option<[WatchedVersion; 2]> {
    let watch = store.cluster_watch()?;
    let stored = watch.version(STATE_KEY)?;
    let accepted = watch.version(&key.cached()?.accepted_name())?;
    (stored != WatchedVersion::ABSENT).then_some([stored, accepted])
}

/// Compares the keys, and writes a missing one back. Never overwrites a key, because somebody may have replaced it on purpose.
async fn check(key: &HostKey, store: &dyn SecretStore) -> Result<Finding, Fault> {
    let Some(own) = key.cached() else {
        return Ok(Finding::Intact);
    };
    let compare = async {
        // Some stores report a deleted key with a fault.
        let (stored, is_created) = match store.get(STATE_KEY).await {
            Ok(Some(stored)) => (stored, false),
            Ok(None) | Err(_) => store.create(STATE_KEY, own.document()?).await?,
        };
        if is_created {
            own.save_accepted(store).await?;
            return Ok(Finding::WrittenBack);
        }
        Ok::<_, Fault>(match key.follow(&stored).await? {
            true => Finding::Intact,
            false => Finding::Replaced,
        })
    };
    match compare.await {
        Ok(finding) => Ok(finding),
        Err(fault) => store.probe().await.map(|()| Finding::Lost(fault.message)),
    }
}

fn describe(finding: &Finding) -> Option<(&'static str, String)> {
    let (reason, problem) = match finding {
        Finding::Intact => return None,
        Finding::WrittenBack => ("StateKeyWrittenBack", "was deleted, and this host wrote it back; to replace the key, stop all hosts first".to_owned()),
        Finding::Replaced => (
            "StateKeyReplaced",
            "differs from the key that this host uses; if the stored key is right, restart the hosts. Otherwise delete it, and this host writes its key back".to_owned(),
        ),
        Finding::Lost(cause) => ("StateKeyLost", format!("can be neither read nor written back; keep this host running, because it may have the last copy: {cause}")),
    };
    Some((reason, format!("the secret {STATE_KEY} {problem}")))
}

fn report(host: &HostContext, finding: &Finding) {
    let Some((reason, message)) = describe(finding) else {
        return;
    };
    tracing::warn!("{message}");
    // The key belongs to no object. The host may always publish Events about cluster-scoped ones.
    let subject = Subject {
        api_version: "v1".to_owned(),
        kind: "Namespace".to_owned(),
        key: ObjectRef::cluster_scoped(host.client.default_namespace()),
        uid: String::new(),
    };
    host.outputs
        .publisher
        .publish(HostEvent::warning(subject, reason, message));
}

#[cfg(test)]
mod tests {
    use configurator_core::document::Document;
    use configurator_sinks::secretstore::{EmbeddedSecretStore, SealingKey, Secret};

    use super::*;
    use crate::records::seal::StateKey;

    async fn running_host() -> (Arc<dyn SecretStore>, HostKey, StateKey) {
        let store = Arc::new(EmbeddedSecretStore::memory(&SealingKey::random().unwrap()));
        let host = HostKey::new(store.clone(), None);
        let key = host.get().await.unwrap().clone();
        (store, host, key)
    }

    async fn replace(store: &dyn SecretStore, value: Document) {
        store
            .restore(STATE_KEY, Secret { version: 1, value })
            .await
            .unwrap();
    }

    #[tokio::test]
    async fn one_of_several_hosts_writes_a_deleted_key_back() {
        let (store, first, key) = running_host().await;
        let second = HostKey::new(store.clone(), None);
        second.get().await.unwrap();
        store.delete(STATE_KEY).await.unwrap();
        assert_eq!(check(&first, &*store).await.unwrap(), Finding::WrittenBack);
        assert_eq!(check(&second, &*store).await.unwrap(), Finding::Intact);
        assert!(HostKey::new(store, None).get().await.unwrap().accepts(&key));
    }

    #[tokio::test]
    async fn a_replaced_key_is_reported_and_not_overwritten() {
        let (store, host, key) = running_host().await;
        let other = StateKey::new([1; 32]).document().unwrap();
        replace(&*store, other.clone()).await;
        assert_eq!(check(&host, &*store).await.unwrap(), Finding::Replaced);
        assert_eq!(store.get(STATE_KEY).await.unwrap().unwrap().value, other);
        replace(&*store, Document::null()).await;
        assert!(matches!(check(&host, &*store).await, Ok(Finding::Lost(_))));
        assert!(host.get().await.unwrap().accepts(&key));
    }

    #[tokio::test]
    async fn a_host_follows_a_restored_key_that_accepts_its_own() {
        let (store, host, key) = running_host().await;
        let (seal, sealed) = (key.seal(&[b"a"]), key.cipher(b"p").seal("n", b"v").unwrap());
        let restored = StateKey::new([1; 32]).accepting(&[key]);
        restored.save_accepted(&*store).await.unwrap();
        replace(&*store, restored.document().unwrap()).await;
        assert_eq!(check(&host, &*store).await.unwrap(), Finding::Intact);
        let key = host.get().await.unwrap();
        assert_eq!(key.derive(b"p"), StateKey::new([1; 32]).derive(b"p"));
        assert!(key.verify(&[b"a"], &seal));
        assert_eq!(key.cipher(b"p").open("n", &sealed).unwrap(), b"v");
    }
}
