//! The kinds that the API serves.

use std::collections::HashMap;

use configurator_cluster::faults::fault_of;
use configurator_cluster::objects;
use configurator_core::desired::DesiredEntry;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::graph::member::MemberKey;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Client;
use kube::api::ApiResource;
use kube::core::{GroupVersionKind, TypeMeta};
use kube::discovery::{self, ApiCapabilities, Scope};
use parking_lot::Mutex;
use serde_json::Value;

use super::live::object_of;

/// A kind as the API serves it.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct ServedKind {
    pub(crate) group: String,
    pub(crate) version: String,
    pub(crate) kind: String,
    pub(crate) plural: String,
    pub(crate) is_namespaced: bool,
    pub(crate) has_status: bool,
}

impl ServedKind {
    /// Returns the API for the objects of this kind in a namespace.
    pub(super) fn api(
        &self,
        client: &Client,
        namespace: &str,
    ) -> kube::Api<kube::api::DynamicObject> {
        let kind = GroupVersionKind::gvk(&self.group, &self.version, &self.kind);
        objects::api_for(
            client.clone(),
            &ApiResource::from_gvk_with_plural(&kind, &self.plural),
            namespace,
        )
    }
}

/// Discovers and caches the kinds that the API serves. Repeats discovery at each lookup of a missing kind.
pub(crate) struct ServedKinds {
    /// The client with the identity of the host.
    pub(super) client: Client,
    cache: Mutex<HashMap<KindName, ServedKind>>,
}

/// A group, a kind and an optional version.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct KindName {
    pub(crate) group: String,
    pub(crate) kind: String,
    /// The version. `None` means the version that the API prefers.
    pub(crate) version: Option<String>,
}

impl KindName {
    /// Returns the kind that an entry of a desired set names, or `None` if the entry has no kind. The set's validation reports that error.
    pub(crate) fn of(entry: &DesiredEntry) -> Option<Self> {
        let object: TypeMeta = object_of(entry)?.read().ok()?;
        let (api_version, kind) = (object.api_version.as_str(), object.kind.as_str());
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        (!kind.is_empty() && !version.is_empty()).then(|| Self {
            group: group.to_owned(),
            kind: kind.to_owned(),
            version: Some(version.to_owned()),
        })
    }
}

impl ServedKinds {
    pub(crate) fn new(client: Client) -> Self {
        Self {
            client,
            cache: Mutex::default(),
        }
    }

    /// Returns the kind as the API serves it, or `None` if the API does not serve it.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn find(&self, name: &KindName) -> Result<Option<ServedKind>, Fault> {
        if let Some(cached) = self.cache().get(name) {
            return Ok(Some(cached.clone()));
        }
        let found = match self.discover(name).await {
            Ok(found) => found,
            Err(error) if objects::is_missing(&error) => None,
            Err(error) => {
                let description = format!("the kind {} in the group {:?}", name.kind, name.group);
                return Err(fault_of(&description, false, &error));
            }
        };
        if let Some(found) = &found {
            self.cache().insert(name.clone(), found.clone());
        }
        Ok(found)
    }

    /// Returns the kind of a member in the version that the API prefers.
    ///
    /// # Errors
    /// Fails if the API request fails.
    pub(crate) async fn preferred(&self, key: &MemberKey) -> Result<Option<ServedKind>, Fault> {
        let MemberKey::Kubernetes { group, kind, .. } = key else {
            return Ok(None);
        };
        let name = KindName {
            group: group.clone(),
            kind: kind.clone(),
            version: None,
        };
        self.find(&name).await
    }

    /// Checks that the kind of a member, which discovery omits, is not merely switched off in all its versions. Its objects would still exist
    /// then. Succeeds if the host may not read the definitions.
    pub(super) async fn check_undefined(&self, key: &MemberKey) -> Result<(), Fault> {
        let (group, kind) = key.group_kind();
        let api: kube::Api<CustomResourceDefinition> = kube::Api::all(self.client.clone());
        let is_switched_off = async {
            for listed in api.list_metadata(&kube::api::ListParams::default()).await? {
                let name = listed.metadata.name.unwrap_or_default();
                if name
                    .split_once('.')
                    .is_some_and(|(_, suffix)| suffix == group)
                    && let Some(definition) = api.get_opt(&name).await?
                    && definition.spec.names.kind == kind
                {
                    return Ok(definition
                        .spec
                        .versions
                        .iter()
                        .all(|version| !version.served));
                }
            }
            Ok(false)
        };
        match is_switched_off.await {
            Ok(true) => Err(Fault::new(
                FaultKind::ResourceGeneric,
                format!(
                    "the CustomResourceDefinition of {key} serves no version; serve one, or delete the definition"
                ),
            )),
            Ok(false) => Ok(()),
            Err(kube::Error::Api(status)) if status.code == 403 => Ok(()),
            Err(error) => Err(fault_of("the CustomResourceDefinitions", false, &error)),
        }
    }

    /// Treats the kind of a CustomResourceDefinition as served. A preview never creates the definition.
    pub(crate) fn assume_served(&self, definition: &Value) {
        let field = |pointer| objects::text(definition, pointer).to_owned();
        let versions = definition
            .pointer("/spec/versions")
            .and_then(Value::as_array);
        for version in versions
            .into_iter()
            .flatten()
            .filter(|version| version["served"] == true)
        {
            let served = ServedKind {
                group: field("/spec/group"),
                version: objects::text(version, "/name").to_owned(),
                kind: field("/spec/names/kind"),
                plural: field("/spec/names/plural"),
                is_namespaced: field("/spec/scope") == "Namespaced",
                has_status: version.pointer("/subresources/status").is_some(),
            };
            let name = KindName {
                group: served.group.clone(),
                kind: served.kind.clone(),
                version: Some(served.version.clone()),
            };
            self.cache().insert(name, served);
        }
    }

    /// Removes a kind from the cache, so that the next lookup repeats discovery.
    pub(crate) fn forget(&self, group: &str, kind: &str) {
        self.cache()
            .retain(|name, _| name.group != group || name.kind != kind);
    }

    async fn discover(&self, name: &KindName) -> Result<Option<ServedKind>, kube::Error> {
        let KindName {
            group,
            kind,
            version,
        } = name;
        let found = match version {
            Some(version) => {
                let kind = GroupVersionKind::gvk(group, version, kind);
                Some(discovery::pinned_kind(&self.client, &kind).await?)
            }
            None => objects::preferred_kind(&self.client, group, kind).await?,
        };
        Ok(found.map(|(resource, capabilities)| served(&resource, &capabilities)))
    }

    fn cache(&self) -> parking_lot::MutexGuard<'_, HashMap<KindName, ServedKind>> {
        self.cache.lock()
    }
}

fn served(resource: &ApiResource, capabilities: &ApiCapabilities) -> ServedKind {
    ServedKind {
        group: resource.group.clone(),
        version: resource.version.clone(),
        kind: resource.kind.clone(),
        plural: resource.plural.clone(),
        is_namespaced: capabilities.scope == Scope::Namespaced,
        has_status: crate::declaration::permissions::WatchedResource::of(resource, capabilities)
            .has_status,
    }
}

#[cfg(test)]
mod tests {
    use http::{Request, Response};
    use kube::client::Body;

    use super::*;

    async fn find_with(status: u16) -> Result<Option<ServedKind>, Fault> {
        let serve = move |_: Request<Body>| async move {
            Response::builder().status(status).body(Body::empty())
        };
        let kinds = ServedKinds::new(Client::new(tower::service_fn(serve), "default"));
        let name = KindName {
            group: "example.org".to_owned(),
            kind: "Widget".to_owned(),
            version: Some("v1".to_owned()),
        };
        kinds.find(&name).await
    }

    #[tokio::test]
    async fn a_failed_discovery_does_not_count_as_a_missing_kind() {
        assert_eq!(find_with(404).await.unwrap(), None);
        for status in [403, 500, 503] {
            assert_eq!(find_with(status).await.unwrap_err().status, Some(status));
        }
    }
}
