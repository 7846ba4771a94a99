//! Keeps the credentials that the host has last read for an object, because its cleanup may come after its namespace has taken the Secret
//! or the ServiceAccount. Without the account, only a token that the host still has can serve.
//!
//! Only that object's cleanup gets them, and only for the very endpoint, with its URL, that the Secret has allowed.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_cluster::impersonation::acting_as;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::endpoint::Endpoint;
use configurator_core::request::ObjectRef;
use configurator_sinks::Scope;
use k8s_openapi::api::core::v1::{Namespace, Secret, ServiceAccount};
use kube::api::{Api, ApiResource, DynamicObject};
use parking_lot::Mutex;

use super::cache::{Key, key_of};
use super::secrets::LoadedCredentials;
use super::sink::EndpointSink;

/// The credentials of one object, by the name of the endpoint.
type OfObject = BTreeMap<String, (Key, Arc<LoadedCredentials>)>;

/// The credentials by Configurator and object.
#[derive(Default)]
pub(super) struct LastCredentials(Mutex<BTreeMap<(ObjectRef, String), OfObject>>);

fn object_of(scope: &Scope) -> (ObjectRef, String) {
    (scope.configurator.clone(), scope.object.clone())
}

/// Returns the objects that the host reads for the credentials of an endpoint.
fn sources_of(endpoint: &Endpoint) -> impl Iterator<Item = (ApiResource, ObjectRef)> {
    let account = endpoint.read_account().map(|account| {
        let (namespace, name) = (account.namespace.clone(), account.name.clone());
        (
            ApiResource::erase::<ServiceAccount>(&()),
            ObjectRef { namespace, name },
        )
    });
    let secrets = (endpoint.secrets()).map(|it| (ApiResource::erase::<Secret>(&()), it.clone()));
    secrets.chain(account)
}

impl EndpointSink {
    /// Returns the uid of a namespace if it is being deleted, or an empty one if it is gone.
    pub(crate) async fn ending_namespace(&self, name: &str) -> kube::Result<Option<String>> {
        let api = Api::<Namespace>::all(self.client.clone());
        Ok(
            match api
                .get_metadata_opt(name)
                .await?
                .map(|found| found.metadata)
            {
                Some(found) => found.deletion_timestamp.and(found.uid),
                None => Some(String::new()),
            },
        )
    }

    /// Keeps the credentials of a request for an object in this namespace. Forgets those that someone has withdrawn.
    pub(crate) async fn remember(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
        namespace: &str,
    ) {
        let Some(endpoint) = operation.endpoint().map(|call| &call.endpoint) else {
            return;
        };
        if sources_of(endpoint).all(|(_, key)| key.namespace != namespace) {
            return;
        }
        match self.cache.get(endpoint, scope).await {
            Ok(loaded) => {
                let mut all = self.last.0.lock();
                let own = all.entry(object_of(scope)).or_default();
                own.insert(endpoint.name.clone(), (key_of(endpoint, scope), loaded));
            }
            Err(_) if self.last.find(endpoint, scope).is_none() => {}
            Err(_) => {
                if let Ok(None) = self.ending_namespace(namespace).await
                    && let Some(own) = self.last.0.lock().get_mut(&object_of(scope))
                {
                    own.remove(&endpoint.name);
                }
            }
        }
    }

    /// Returns the last credentials for a cleanup, if a namespace that is being deleted has taken one of their sources, or the right to read it.
    pub(super) async fn recall(
        &self,
        endpoint: &Arc<Endpoint>,
        scope: &Scope,
    ) -> Option<Arc<LoadedCredentials>> {
        let last = self
            .last
            .find(endpoint, scope)
            .filter(|_| scope.is_cleanup)?;
        let account = acting_as(&self.client, scope.service_account.as_ref());
        for (kind, source) in Vec::from_iter(sources_of(endpoint)) {
            let api =
                Api::<DynamicObject>::namespaced_with(account.clone(), &source.namespace, &kind);
            let is_lost = match api.get_metadata_opt(&source.name).await {
                Err(kube::Error::Api(status)) => status.code == 403,
                found => found.is_ok_and(|found| found.is_none()),
            };
            if is_lost && let Ok(Some(_)) = self.ending_namespace(&source.namespace).await {
                return Some(last);
            }
        }
        None
    }

    /// Forgets the credentials of one object, or with `None` those of all objects of a Configurator.
    pub(crate) fn forget(&self, configurator: &ObjectRef, object: Option<&ObjectRef>) {
        let mut all = self.last.0.lock();
        match object {
            Some(_) if all.is_empty() => {}
            Some(object) => drop(all.remove(&(configurator.clone(), object.to_string()))),
            None => all.retain(|(of, _), _| of != configurator),
        }
    }
}

impl LastCredentials {
    fn find(&self, endpoint: &Arc<Endpoint>, scope: &Scope) -> Option<Arc<LoadedCredentials>> {
        let all = self.0.lock();
        let (key, loaded) = all.get(&object_of(scope))?.get(&endpoint.name)?;
        (*key == key_of(endpoint, scope)).then(|| loaded.clone())
    }
}
