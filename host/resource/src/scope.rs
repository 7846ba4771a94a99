//! The scope of a Configurator: namespaced, or cluster-wide for a ClusterConfigurator.

use configurator_core::field;
use configurator_core::request::ObjectRef;
use kube::api::{Api, ApiResource};
use kube::{Client, ResourceExt as _};
use serde_json::Value;

use super::{ClusterConfigurator, Configurator, ModuleSpec, Stored, counterpart};

impl Configurator {
    /// Fills in the Configurator's namespace for module and parameter sources that do not specify one.
    #[must_use]
    pub fn resolved(mut self) -> Self {
        if let Some(own_namespace) = self.namespace() {
            let modules = self
                .spec
                .modules
                .values_mut()
                .chain([&mut self.spec.module]);
            let module_namespaces = modules.flat_map(
                |ModuleSpec {
                     config_map,
                     oci,
                     source,
                     ..
                 }| {
                    let map = config_map.as_mut().map(|map| &mut map.namespace);
                    let secret = oci.as_mut().and_then(|oci| oci.pull_secret.as_mut());
                    let text = source
                        .as_mut()
                        .and_then(|source| source.config_map.as_mut());
                    map.into_iter()
                        .chain(text.map(|map| &mut map.namespace))
                        .chain(secret.map(|secret| &mut secret.namespace))
                },
            );
            let sources = self.spec.parameters_from.iter_mut();
            let sources = sources
                .flat_map(|source| [&mut source.config_map, &mut source.secret])
                .flatten()
                .map(|reference| &mut reference.namespace);
            for namespace in module_namespaces.chain(sources) {
                if namespace.is_empty() {
                    namespace.clone_from(&own_namespace);
                }
            }
        }
        self
    }

    /// Returns the namespace and name. A ClusterConfigurator has no namespace.
    #[must_use]
    pub fn key(&self) -> ObjectRef {
        key_of(self)
    }
}

/// Returns the kind of the Configurator with this key. A key without a namespace is a ClusterConfigurator.
#[must_use]
pub fn kind_of(key: &ObjectRef) -> ApiResource {
    match key.namespace.as_str() {
        "" => ApiResource::erase::<ClusterConfigurator>(&()),
        _ => ApiResource::erase::<Configurator>(&()),
    }
}

/// Returns a Configurator's name as one segment of a path or key: `NAMESPACE_NAME`, or `NAME` for a ClusterConfigurator. This is
/// unambiguous because names cannot contain underscores.
#[must_use]
pub fn segment_of(key: &ObjectRef) -> String {
    let ObjectRef { namespace, name } = key;
    match namespace.as_str() {
        "" => name.clone(),
        _ => format!("{namespace}_{name}"),
    }
}

/// Fetches a Configurator, as [`Stored`] reads it. Returns `None` if it does not exist.
///
/// # Errors
/// Fails if the API request fails.
pub async fn get(client: &Client, key: &ObjectRef) -> Result<Option<Configurator>, kube::Error> {
    match key.namespace.as_str() {
        "" => {
            let api: Api<Stored<ClusterConfigurator>> = Api::all(client.clone());
            Ok(api.get_opt(&key.name).await?.map(|stored| stored.0.into()))
        }
        namespace => {
            let api: Api<Stored<Configurator>> = Api::namespaced(client.clone(), namespace);
            Ok(api.get_opt(&key.name).await?.map(|stored| stored.0))
        }
    }
}

/// Returns whether an object is a Configurator or a ClusterConfigurator.
#[must_use]
pub fn is_configurator(object: &Value) -> bool {
    matches!(
        field::text(object, "/kind"),
        "Configurator" | "ClusterConfigurator"
    ) && field::text(object, "/apiVersion").starts_with("configurator.dev/")
}

/// Parses the manifest of a Configurator or a ClusterConfigurator. As with kubectl, a Configurator without a namespace is in `default`.
///
/// # Errors
/// Fails if the object does not have the structure of a Configurator.
pub fn read(mut object: Value) -> Result<Configurator, serde_json::Error> {
    if object.pointer("/spec/watch").is_some_and(Value::is_array) {
        return Err(serde::de::Error::custom(
            "spec.watch: must be one kind, not a list: use one Configurator for each kind; they can share a module and a file",
        ));
    }
    crate::short_form::expand(&mut object).map_err(serde::de::Error::custom)?;
    let resource = counterpart::read::<Configurator, ClusterConfigurator>(object)?;
    Ok(resource.resolved())
}

/// Returns the namespace and name of an object. The namespace is empty if the object has none.
#[must_use]
pub fn key_of(object: &impl kube::ResourceExt) -> ObjectRef {
    ObjectRef {
        namespace: object.namespace().unwrap_or_default(),
        name: object.name_any(),
    }
}
