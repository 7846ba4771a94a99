//! Keeps the credentials of endpoints for a short time, so that a request rarely costs a read of a Secret.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::impersonation::acting_as;
use configurator_core::endpoint::Endpoint;
use configurator_core::partition::Partition;
use configurator_core::request::ObjectRef;
use configurator_sinks::Scope;
use configurator_sinks::credentials::Credentials;
use kube::Client;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::secrets::LoadedCredentials;

/// The longest time for which a changed Secret or a revoked permission goes unnoticed.
const MAX_AGE: Duration = Duration::from_secs(30);
/// The time after which the cache repeats a read that failed, or whose credentials the server refused.
const RETRY_AGE: Duration = Duration::from_secs(1);
/// The number of entries beyond which the cache keeps no further endpoint of an object. Each of its requests then costs a read.
const MAX_ENTRIES: usize = 2048;
/// The largest certificates and keys that the cache keeps for the endpoint of an object, in bytes.
const MAX_PEM: usize = 32 << 10;

/// An endpoint, the user who reads its Secrets, and the partition, which tells a namespace from an earlier one of the same name.
pub(super) type Key = (Arc<Endpoint>, Option<String>, Partition);

pub(super) fn key_of(endpoint: &Arc<Endpoint>, scope: &Scope) -> Key {
    let user = scope.service_account.as_ref().map(|account| account.user());
    (endpoint.clone(), user, scope.partition.clone())
}

pub(super) struct CredentialCache {
    client: Client,
    host_secret: Option<ObjectRef>,
    entries: parking_lot::Mutex<BTreeMap<Key, Arc<Entry>>>,
}

struct Entry {
    created: Instant,
    read: OnceCell<Result<Arc<LoadedCredentials>, String>>,
}

impl Entry {
    fn is_fresh(&self) -> bool {
        let has_failed = match self.read.get() {
            None => false,
            Some(Ok(loaded)) => loaded.is_refused(),
            Some(Err(_)) => true,
        };
        self.created.elapsed() < if has_failed { RETRY_AGE } else { MAX_AGE }
    }
}

impl CredentialCache {
    pub(super) fn new(host_secret: Option<ObjectRef>, client: Client) -> Self {
        Self {
            host_secret,
            client,
            entries: parking_lot::Mutex::default(),
        }
    }

    /// Returns the credentials, as the Configurator's account reads them. Concurrent callers share one read.
    pub(super) async fn get(
        &self,
        endpoint: &Arc<Endpoint>,
        scope: &Scope,
    ) -> Result<Arc<LoadedCredentials>, String> {
        let account = scope.service_account.as_ref();
        let key = key_of(endpoint, scope);
        let entry = self.entry(key.clone());
        let read = || async {
            LoadedCredentials::read(
                &acting_as(&self.client, account),
                endpoint,
                self.host_secret.as_ref(),
            )
            .await
            .map(Arc::new)
        };
        let loaded = entry.read.get_or_init(read).await.clone()?;
        let Credentials { ca, identity, .. } = &*loaded.credentials;
        let pems = identity
            .iter()
            .flat_map(|(certificate, key)| [certificate, key])
            .chain(ca);
        if pems.map(String::len).sum::<usize>() > MAX_PEM && endpoint.choice.is_some() {
            self.entries.lock().remove(&key);
        }
        Ok(loaded)
    }

    fn entry(&self, key: Key) -> Arc<Entry> {
        let mut entries = self.entries.lock();
        if let Some(entry) = entries.get(&key).filter(|entry| entry.is_fresh()) {
            return entry.clone();
        }
        entries.retain(|_, entry| entry.is_fresh());
        let entry = Arc::new(Entry {
            created: Instant::now(),
            read: OnceCell::new(),
        });
        if key.0.choice.is_none() || entries.len() < MAX_ENTRIES {
            entries.insert(key, entry.clone());
        }
        entry
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use configurator_core::endpoint::{Choice, Login};
    use configurator_core::service_account::ServiceAccount;
    use kube::client::Body;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_secret_is_read_again_when_it_is_old_or_refused_or_for_another_account() {
        let readers = Arc::new(parking_lot::Mutex::new(Vec::new()));
        let seen = readers.clone();
        let api = tower::service_fn(move |request: http::Request<Body>| {
            seen.lock()
                .push(request.headers().get("impersonate-user").cloned());
            let secret = br#"{"apiVersion": "v1", "kind": "Secret", "metadata": {}, "data": {"username": "YQ==", "password": "YQ=="}}"#;
            std::future::ready(Ok::<_, Infallible>(http::Response::new(Body::from(
                secret.to_vec(),
            ))))
        });
        let cache = CredentialCache::new(None, Client::new(api, "default"));
        let secret = ObjectRef {
            namespace: "shop".into(),
            name: "login".into(),
        };
        let endpoint = Arc::new(Endpoint {
            login: Some(Login::Basic(secret)),
            ..Endpoint::default()
        });
        let mut scope = Scope::default();
        for (seconds, is_refused, reads) in [
            (0, false, 1),
            (29, false, 1),
            (1, true, 2),
            (0, false, 2),
            (1, false, 3),
        ] {
            tokio::time::advance(Duration::from_secs(seconds)).await;
            let loaded = cache.get(&endpoint, &scope).await.unwrap();
            if is_refused {
                loaded.mark_refused();
            }
            assert_eq!(readers.lock().len(), reads);
        }
        scope.service_account = Some(ServiceAccount {
            namespace: "shop".into(),
            name: "a".into(),
        });
        cache.get(&endpoint, &scope).await.unwrap();
        let reader = readers.lock().pop().flatten().unwrap();
        assert_eq!(reader, "system:serviceaccount:shop:a");
    }

    #[tokio::test(start_paused = true)]
    async fn objects_get_no_reserved_secret_and_a_bounded_number_of_entries() {
        let api = tower::service_fn(|request: http::Request<Body>| {
            let kind = match request.uri().path().rsplit('/').next() {
                Some("account") => "kubernetes.io/service-account-token",
                Some("store") => "configurator.dev/store",
                _ => "Opaque",
            };
            let secret = serde_json::json!({
                "metadata": {"annotations": {"configurator.dev/allowed-urls": "https://db.example"}},
                "type": kind, "data": {"username": "YQ==", "password": "YQ=="},
            });
            std::future::ready(Ok::<_, Infallible>(http::Response::new(Body::from(
                secret.to_string().into_bytes(),
            ))))
        });
        let secret = |name: &str| ObjectRef {
            namespace: "shop".into(),
            name: name.into(),
        };
        let endpoint = |name: &str| {
            Arc::new(Endpoint {
                url: "https://db.example".into(),
                login: Some(Login::Basic(secret(name))),
                choice: Some(Choice {
                    secret: true,
                    ..Choice::default()
                }),
                ..Endpoint::default()
            })
        };
        let cache = CredentialCache::new(Some(secret("webhooks")), Client::new(api, "default"));
        for index in 0..MAX_ENTRIES {
            cache.entry((endpoint(&index.to_string()), None, Partition::default()));
        }
        for name in ["login", "account", "store", "webhooks"] {
            let loaded = cache.get(&endpoint(name), &Scope::default()).await;
            assert_eq!(loaded.is_ok(), name == "login", "{name}");
        }
        assert_eq!(cache.entries.lock().len(), MAX_ENTRIES);
    }
}
