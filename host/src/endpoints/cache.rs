//! Keeps the credentials of endpoints for a short time, so that a request rarely costs a read of a Secret.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use configurator_core::endpoint::Endpoint;
use configurator_core::partition::Partition;
use kube::Client;
use tokio::sync::OnceCell;
use tokio::time::Instant;

use super::secrets::LoadedCredentials;
use crate::cluster::impersonation::acting_as;
use crate::sinks::Scope;

/// The longest time for which a changed Secret or a revoked permission goes unnoticed.
const MAX_AGE: Duration = Duration::from_secs(30);
/// The time after which the cache repeats a read that failed, or whose credentials the server refused.
const RETRY_AGE: Duration = Duration::from_secs(1);

/// An endpoint, the user who reads its Secrets, and the partition, which tells a namespace from an earlier one of the same name.
type Key = (Arc<Endpoint>, Option<String>, Partition);

pub(super) struct CredentialCache {
    client: Client,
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
    pub(super) fn new(client: Client) -> Self {
        Self {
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
        let user = account.map(|account| account.user());
        let entry = self.entry((endpoint.clone(), user, scope.partition.clone()));
        let read = || async {
            LoadedCredentials::read(&acting_as(&self.client, account), endpoint)
                .await
                .map(Arc::new)
        };
        entry.read.get_or_init(read).await.clone()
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
        entries.insert(key, entry.clone());
        entry
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use configurator_core::endpoint::Login;
    use configurator_core::request::ObjectRef;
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
        let cache = CredentialCache::new(Client::new(api, "default"));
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
}
