//! Modules stored in ConfigMaps.

use async_trait::async_trait;
use configurator_cluster::objects;
use configurator_resource::ModuleSpec;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::Client;
use kube::api::Api;

use super::{FetchedModule, ModulePolicies, ModuleSource, SourceError};

/// A source that reads modules from the binary data of ConfigMaps, which Kubernetes limits to 1 MiB.
///
/// A Configurator pins such a module by its digest, so the host does not poll for changes.
#[derive(Clone)]
pub struct ConfigMaps {
    client: Client,
}

impl ConfigMaps {
    /// Creates a source for the ConfigMaps of this cluster.
    #[must_use]
    pub const fn new(client: Client) -> Self {
        Self { client }
    }
}

#[async_trait]
impl ModuleSource for ConfigMaps {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        _: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        let Some(location) = &module.config_map else {
            return Err(SourceError::NoSource {
                known: "configMap".to_owned(),
            });
        };
        let (namespace, name, key) = (&location.namespace, &location.name, &location.key);
        let api: Api<ConfigMap> = Api::namespaced(self.client.clone(), namespace);
        let found = api.get_opt(name).await.map_err(|error| {
            let error = objects::describe_error(&error);
            SourceError::Unavailable(format!(
                "the ConfigMap {namespace}/{name} cannot be read: {error}"
            ))
        })?;
        let refused = |problem: String| {
            SourceError::Refused(format!("the ConfigMap {namespace}/{name} {problem}"))
        };
        let found = found.ok_or_else(|| refused("does not exist".to_owned()))?;
        let mut data = found.binary_data.unwrap_or_default();
        match data.remove(key) {
            Some(bytes) => Ok(bytes.0.into()),
            None if found.data.unwrap_or_default().contains_key(key) => Err(refused(format!(
                "has {key:?} as text: a module must be binaryData, as created by `kubectl create configmap {name} --from-file={key}=MODULE`"
            ))),
            None => Err(refused(format!(
                "has no binaryData {key:?}; it has: {}",
                data.into_keys().collect::<Vec<_>>().join(", ")
            ))),
        }
    }
}
