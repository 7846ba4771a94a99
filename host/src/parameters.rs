//! Parameters from ConfigMaps and Secrets.

use std::collections::BTreeMap;

use configurator_cluster::objects;
use configurator_core::ceiling::Ceiling;
use configurator_core::document::Document;
use configurator_core::request::ObjectRef;
use configurator_resource::{ParametersReference, ParametersSourceSpec};
use futures::StreamExt as _;
use futures::stream::{BoxStream, SelectAll};
use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::Client;
use kube::api::{Api, ApiResource, PartialObjectMeta};
use serde_json::{Map, Value, json};

use crate::telemetry::report::reason::Reason;
use crate::telemetry::report::verdicts::Refusal;
use crate::watching::informers::Watch;
use crate::watching::informers::updates::{self, Update};

/// A ConfigMap or a Secret.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Source {
    is_secret: bool,
    key: ObjectRef,
}

impl Source {
    fn of(spec: &ParametersSourceSpec) -> Option<(Self, &ParametersReference)> {
        let (is_secret, reference) = match (&spec.config_map, &spec.secret) {
            (Some(map), None) => (false, map),
            (None, Some(secret)) => (true, secret),
            (None, None) | (Some(_), Some(_)) => return None,
        };
        let key = ObjectRef {
            namespace: reference.namespace.clone(),
            name: reference.name.clone(),
        };
        Some((Self { is_secret, key }, reference))
    }

    const fn kind(&self) -> &'static str {
        match self.is_secret {
            true => "Secret",
            false => "ConfigMap",
        }
    }

    const fn plural(&self) -> &'static str {
        match self.is_secret {
            true => "secrets",
            false => "configmaps",
        }
    }

    /// Reads the resource version and the data.
    async fn read(&self, client: &Client) -> Result<Option<SourceData>, kube::Error> {
        let ObjectRef { namespace, name } = &self.key;
        if self.is_secret {
            let api: Api<Secret> = Api::namespaced(client.clone(), namespace);
            let found = api.get_opt(name).await?;
            return Ok(found.map(|secret| {
                let data = secret.data.unwrap_or_default().into_iter();
                let data = data.map(|(key, value)| (key, text_of(&value.0)));
                (secret.metadata.resource_version, data.collect())
            }));
        }
        let api: Api<ConfigMap> = Api::namespaced(client.clone(), namespace);
        let found = api.get_opt(name).await?;
        Ok(found.map(|map| {
            let data = map.data.unwrap_or_default().into_iter();
            let data = data.map(|(key, value)| (key, text_of(value.as_bytes())));
            let binary = map.binary_data.unwrap_or_default().into_iter();
            // kubectl stores a file in UTF-16 here.
            let binary = binary.map(|(key, value)| (key, text_of(&value.0)));
            (map.metadata.resource_version, data.chain(binary).collect())
        }))
    }

    /// Watches the resource version. Yields `None` if the object does not exist.
    fn watch(self, client: &Client, seed: u64) -> BoxStream<'static, (Self, Option<String>)> {
        let resource = match self.is_secret {
            true => ApiResource::erase::<Secret>(&()),
            false => ApiResource::erase::<ConfigMap>(&()),
        };
        let ObjectRef { namespace, name } = &self.key;
        let api: Api<PartialObjectMeta> =
            Api::namespaced_with(client.clone(), namespace, &resource);
        let watch = Watch::new(api).fields(&objects::name_selector(name));
        let updates = updates::atomic::<_, _, Vec<_>>(watch.events(seed), |object| {
            object.metadata.resource_version
        });
        let versions = updates.filter_map(move |update| {
            let version = match update {
                Update::Listed(mut versions) => Some(versions.pop().flatten()),
                Update::Applied(object) => Some(object.metadata.resource_version),
                Update::Deleted(_) => Some(None),
                Update::Failed(error) => {
                    tracing::debug!(source = %self.key, error = error.message, "parameters cannot be watched; the host retries");
                    None
                }
            };
            std::future::ready(version.map(|version| (self.clone(), version)))
        });
        versions.boxed()
    }
}

/// Checks that the policies allow reading the sources.
pub(crate) fn check_sources(
    ceiling: &Ceiling,
    specs: &[ParametersSourceSpec],
) -> Result<(), Refusal> {
    for (index, spec) in specs.iter().enumerate() {
        if let Some((source, _)) = Source::of(spec) {
            let allowed =
                ceiling.check(|rules| rules.check_reference(source.plural(), &source.key));
            allowed.map_err(|fault| {
                missing_refusal(format!("spec.parametersFrom[{index}]: {}", fault.message))
            })?;
        }
    }
    Ok(())
}

fn text_of(value: &[u8]) -> Option<String> {
    String::from_utf8(configurator_files::to_utf8(value)).ok()
}

/// The resource version of an object, and its values. A value is `None` if it is not UTF-8.
type SourceData = (Option<String>, BTreeMap<String, Option<String>>);

/// Parameters from ConfigMaps and Secrets, with the resource versions of their sources.
#[derive(Default)]
pub(crate) struct SourcedParameters {
    parameters: Map<String, Value>,
    secrets: Map<String, Value>,
    names: Vec<Vec<String>>,
    versions: BTreeMap<Source, Option<String>>,
}

impl SourcedParameters {
    /// Reads the parameters. A later source overrides an earlier one.
    ///
    /// # Errors
    /// Fails if a policy forbids a source, or if a required object or key is missing.
    pub(crate) async fn read(
        client: &Client,
        ceiling: &Ceiling,
        specs: &[ParametersSourceSpec],
    ) -> Result<Self, Refusal> {
        check_sources(ceiling, specs)?;
        let mut sourced = Self::default();
        for (index, spec) in specs.iter().enumerate() {
            let Some((source, reference)) = Source::of(spec) else {
                continue;
            };
            let path = format!("spec.parametersFrom[{index}]");
            let description = format!("{path}: the {} {}", source.kind(), source.key);
            let found = source.read(client).await.map_err(|error| {
                let error = objects::describe_error(&error);
                missing_refusal(format!(
                    "{description} cannot be read; the host retries: {error}"
                ))
            })?;
            let version = found.as_ref().and_then(|(version, _)| version.clone());
            sourced.versions.insert(source.clone(), version);
            match found {
                Some((_, data)) => sourced.add_source(&source, reference, data, &description)?,
                None if reference.optional => sourced.names.push(Vec::new()),
                None => return Err(missing_refusal(format!("{description} does not exist"))),
            }
        }
        Ok(sourced)
    }

    fn add_source(
        &mut self,
        source: &Source,
        reference: &ParametersReference,
        mut data: BTreeMap<String, Option<String>>,
        description: &str,
    ) -> Result<(), Refusal> {
        if let Some(key) = &reference.key {
            let name = reference.parameter.as_ref().unwrap_or(key);
            data = match data.remove(key) {
                Some(value) => BTreeMap::from([(name.clone(), value)]),
                None if reference.optional => BTreeMap::new(),
                None => return Err(missing_refusal(format!("{description} has no key {key:?}"))),
            };
        }
        self.names.push(data.keys().cloned().collect());
        for (name, value) in data {
            let value = value.ok_or_else(|| {
                missing_refusal(format!("{description}: the value of {name:?} is not UTF-8"))
            })?;
            if source.is_secret {
                self.secrets
                    .insert(format!("{}/{name}", source.key), value.clone().into());
            }
            self.parameters.insert(name, value.into());
        }
        Ok(())
    }

    /// Returns the values by name. `spec.parameters` takes precedence over them.
    pub(crate) fn values(&self) -> Map<String, Value> {
        self.parameters.clone()
    }

    /// Returns the values from Secrets, in the format of secret store responses.
    pub(crate) fn secrets(&self) -> Vec<Document> {
        if self.secrets.is_empty() {
            return Vec::new();
        }
        let response = Document::of(&json!({"value": self.secrets}));
        response.into_iter().collect()
    }

    /// Watches the sources.
    pub(crate) fn watch(self, client: &Client, seed: u64) -> ParameterSources {
        let sources = self.versions.keys().cloned();
        ParameterSources {
            streams: sources.map(|source| source.watch(client, seed)).collect(),
            versions: self.versions,
            names: self.names,
        }
    }
}

fn missing_refusal(message: String) -> Refusal {
    Refusal::temporary(Reason::ParametersMissing, message)
}

/// Watches the ConfigMaps and Secrets that provide a Configurator's parameters.
pub(crate) struct ParameterSources {
    /// The names of the parameters that each source provided.
    pub(crate) names: Vec<Vec<String>>,
    streams: SelectAll<BoxStream<'static, (Source, Option<String>)>>,
    /// The resource versions that the host read.
    versions: BTreeMap<Source, Option<String>>,
}

impl ParameterSources {
    /// Waits until a source differs from the version that the host read.
    pub(crate) async fn changed(&mut self) {
        while let Some((source, version)) = self.streams.next().await {
            let previous = self.versions.insert(source, version.clone());
            if previous != Some(version) {
                return;
            }
        }
        std::future::pending().await
    }
}
