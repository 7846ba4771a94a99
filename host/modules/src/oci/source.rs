//! Modules that the host pulls from registries.

mod stored;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_cluster::objects;
use configurator_guest::bytes::ModuleBytes;
use configurator_resource::{ModuleSpec, OciSpec, SecretReference};
use k8s_openapi::api::core::v1::Secret;
use kube::Client;
use kube::api::Api;
use oci_client::Reference;
use serde::{Deserialize, Serialize};

use super::super::{
    ExportedModule, FetchedModule, ModuleCopies, ModulePolicies, ModulePolicy, ModuleSource,
    PolicyError, SourceError,
};
use super::access::{Access, HostOptions};
use super::artifact::Artifact;
use super::client::{Registry, RegistryError, RegistryOptions, repository};
use super::login::Login;
use super::reference::parse_reference;
use super::signature::{Signature, Signer, is_signed};

/// The type of Secrets that hold registry logins.
const LOGINS_SECRET_TYPE: &str = "kubernetes.io/dockerconfigjson";
/// The data key of the logins in such a Secret.
const LOGINS_KEY: &str = ".dockerconfigjson";
/// The minimum interval between resolutions of a tag.
const MIN_INTERVAL: Duration = Duration::from_secs(1);

/// A source that pulls modules from registries, subject to a policy.
///
/// The source caches pulled references and digests, and does not pull a pinned module again. While a registry is unavailable, a tag
/// resolves to its last known module. The source caches signatures with the modules, and verifies them on every use.
pub struct Registries {
    options: RegistryOptions,
    host_options: HostOptions,
    access: Arc<Access>,
    policy: Arc<ModulePolicy>,
    copies: Option<Arc<ModuleCopies>>,
    secrets: Option<Client>,
}

/// The cached record of a pull, which lets the host find the module without the registry.
#[derive(Serialize, Deserialize)]
pub(super) struct PullRecord {
    pub(super) manifest: String,
    /// The index around the manifest, if the reference names that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) index: Option<String>,
    signatures: Vec<Signature>,
}

impl Registries {
    /// Creates a source with these connection options and this policy.
    #[must_use]
    pub fn new(options: &RegistryOptions, policy: Arc<ModulePolicy>) -> Self {
        Self {
            options: options.clone(),
            host_options: HostOptions::default(),
            access: Arc::new(Access::new(options)),
            policy,
            copies: None,
            secrets: None,
        }
    }

    /// Also trusts the authorities in these PEM files. The source reads them whenever it connects, so you can replace them at any time.
    #[must_use]
    pub fn ca_files(mut self, files: Vec<PathBuf>) -> Self {
        self.host_options.ca_files = files;
        self.access = Arc::new(Access::for_host(&self.options, &self.host_options));
        self
    }

    /// Reaches the servers that match these patterns through the proxy of the environment, without checking what their names resolve to.
    #[must_use]
    pub fn proxy_hosts(mut self, patterns: Vec<String>) -> Self {
        self.host_options.proxy_hosts = patterns;
        self.access = Arc::new(Access::for_host(&self.options, &self.host_options));
        self
    }

    /// Sets the cache for pulled modules.
    #[must_use]
    pub fn copies(mut self, copies: Arc<ModuleCopies>) -> Self {
        self.copies = Some(copies);
        self
    }

    /// Sets the client that reads the Secret named in `spec.module.oci.pullSecret`.
    #[must_use]
    pub fn pull_secrets(mut self, client: Client) -> Self {
        self.secrets = Some(client);
        self
    }

    fn reference(
        &self,
        oci: &OciSpec,
        policies: &ModulePolicies,
    ) -> Result<Reference, SourceError> {
        let reference = parse_reference(&oci.reference).map_err(|error| {
            let text = &oci.reference;
            SourceError::Refused(format!(
                "module.oci.reference {text:?} is not a valid reference such as ghcr.io/team/greeter:1.2: {error}"
            ))
        })?;
        let repository = repository(&reference);
        for policy in policies.iter() {
            policy.check_repository(&repository)?;
        }
        Ok(reference)
    }

    async fn registry(&self, oci: &OciSpec, reference: Reference) -> Result<Registry, SourceError> {
        let login = match &oci.pull_secret {
            Some(secret) => self.login(secret, &reference).await?,
            None => Login::anonymous(),
        };
        Ok(Registry::with_access(
            self.access.clone(),
            reference,
            login,
        )?)
    }

    async fn login(
        &self,
        secret: &SecretReference,
        reference: &Reference,
    ) -> Result<Login, SourceError> {
        let SecretReference { namespace, name } = secret;
        let refused = |problem: &str| {
            SourceError::Refused(format!("the pull secret {namespace}/{name} {problem}"))
        };
        let Some(client) = &self.secrets else {
            return Err(refused(
                "cannot be read: this host is not connected to a cluster",
            ));
        };
        let api: Api<Secret> = Api::namespaced(client.clone(), namespace);
        let found = api.get_opt(name).await.map_err(|error| {
            let error = objects::describe_error(&error);
            SourceError::Unavailable(format!(
                "the pull secret {namespace}/{name} cannot be read: {error}"
            ))
        })?;
        let found = found.ok_or_else(|| refused("does not exist"))?;
        if found.type_.as_deref() != Some(LOGINS_SECRET_TYPE) {
            return Err(refused(&format!(
                "does not have the type {LOGINS_SECRET_TYPE}: create it with `kubectl create secret docker-registry`"
            )));
        }
        let data = found.data.unwrap_or_default();
        let text = data
            .get(LOGINS_KEY)
            .ok_or_else(|| refused(&format!("has no {LOGINS_KEY}")))?;
        let login =
            Login::from_docker_config(&text.0, reference.registry(), reference.repository());
        login
            .map_err(|error| refused(&format!("cannot be used: {error}")))?
            .ok_or_else(|| refused(&format!("has no login for {}", reference.registry())))
    }

    /// Checks that these signatures satisfy every policy that requires a signature.
    fn check_signatures(
        &self,
        policies: &ModulePolicies,
        artifact: &Artifact,
        signatures: &[Signature],
    ) -> Result<(), PolicyError> {
        let digest = artifact.digest();
        for policy in policies.iter() {
            let signers = policy.signers();
            if !signers.is_empty() && !is_signed(&digest, signatures, signers) {
                return Err(policy.unsigned(match signatures.len() {
                    0 => format!("the manifest {digest} has no signature in its own repository"),
                    count => format!(
                        "no signature of the manifest {digest} matches a signer ({count} checked)"
                    ),
                }));
            }
        }
        Ok(())
    }

    async fn pull(
        &self,
        registry: &Registry,
        names: &RecordNames,
        policies: &ModulePolicies,
    ) -> Result<(Artifact, PullRecord, ModuleBytes), SourceError> {
        let artifact = registry.artifact().await?;
        let groups = policies.iter().map(|policy| policy.signers());
        let groups: Vec<&[Signer]> = groups.filter(|signers| !signers.is_empty()).collect();
        let signatures = match &*groups {
            [] => Vec::new(),
            groups => registry.signatures(&artifact, groups).await?,
        };
        // Verify first, so that the host never downloads a rejected module.
        self.check_signatures(policies, &artifact, &signatures)?;
        // A manifest can name any digest, so it does not prove access to the component.
        let copy = match self.record(names.component(artifact.component())).await {
            Some(_) => self.cached_bytes(artifact.component()).await,
            None => None,
        };
        let bytes = match copy {
            Some(bytes) => bytes,
            None => registry.component(&artifact).await?,
        };
        let pulled = PullRecord {
            manifest: String::from_utf8_lossy(artifact.text()).into_owned(),
            index: (artifact.index()).map(|index| String::from_utf8_lossy(index).into_owned()),
            signatures,
        };
        Ok((artifact, pulled, bytes))
    }

    async fn record(&self, name: String) -> Option<PullRecord> {
        let copies = self.copies.clone()?;
        let record = copies.on_thread(move |copies| copies.record(&name));
        record.await.flatten()
    }

    async fn cached_bytes(&self, digest: &str) -> Option<ModuleBytes> {
        let copies = self.copies.clone()?;
        let digest = digest.to_owned();
        let found = copies.on_thread(move |copies| copies.get(&digest));
        found.await.flatten()
    }

    async fn store(&self, names: Vec<String>, pulled: PullRecord, bytes: ModuleBytes) {
        let Some(copies) = self.copies.clone() else {
            return;
        };
        let store = move |copies: &ModuleCopies| {
            copies.put(&bytes);
            for name in names {
                copies.put_record(&name, &pulled);
            }
        };
        copies.on_thread(store).await;
    }

    /// Returns the module cached under this name, if it matches the pinned digests and all policies currently allow it.
    async fn cached(
        &self,
        name: String,
        pinned: &PinnedDigests<'_>,
        policies: &ModulePolicies,
    ) -> Option<ModuleBytes> {
        let pulled = self.record(name).await?;
        let artifact = Artifact::of_record(&pulled)?;
        if !pinned.matches(&artifact) {
            return None;
        }
        self.check_signatures(policies, &artifact, &pulled.signatures)
            .ok()?;
        self.cached_bytes(artifact.component()).await
    }
}

/// The digests that a Configurator pins: the manifest digest in its reference, and the component digest.
struct PinnedDigests<'m> {
    manifest: Option<&'m str>,
    component: Option<&'m str>,
}

impl<'m> PinnedDigests<'m> {
    fn of(module: &'m ModuleSpec, reference: &'m Reference) -> Self {
        Self {
            manifest: reference.digest(),
            component: module.digest.as_deref(),
        }
    }

    fn matches(&self, artifact: &Artifact) -> bool {
        self.manifest
            .is_none_or(|digest| digest == artifact.digest())
            && self
                .component
                .is_none_or(|digest| digest == artifact.component())
    }

    /// Returns whether the Configurator pins a digest, so that the module can never change.
    fn is_pinned(&self) -> bool {
        self.manifest.is_some() || self.component.is_some()
    }
}

/// The names of the cache records that a Configurator may use. They include the namespace of its pull secret, so that a tenant cannot load
/// the private module of another tenant from the cache.
struct RecordNames {
    /// The name of the record for the reference.
    reference: String,
    component_prefix: String,
}

impl RecordNames {
    fn new(pull_secret: Option<&SecretReference>, reference: &Reference) -> Self {
        let namespace = pull_secret.map_or("", |secret| &secret.namespace);
        Self {
            reference: format!("oci {namespace:?} {}", reference.whole()),
            component_prefix: format!("oci {namespace:?} {}", repository(reference)),
        }
    }

    /// Returns the name of the record for a component in the reference's repository.
    fn component(&self, digest: &str) -> String {
        format!("{} {digest}", self.component_prefix)
    }
}

impl From<RegistryError> for SourceError {
    fn from(error: RegistryError) -> Self {
        let message = error.to_string();
        match error {
            // A malformed response may not come from the registry at all. As in an outage, the registry's content is unknown.
            RegistryError::Unavailable(_)
            | RegistryError::ServerError { .. }
            | RegistryError::NotPermitted(_)
            | RegistryError::Malformed(_) => Self::Unavailable(message),
            RegistryError::Missing
            | RegistryError::Unauthorized
            | RegistryError::Forbidden
            | RegistryError::Refused(_) => Self::Refused(message),
        }
    }
}

#[async_trait]
impl ModuleSource for Registries {
    async fn fetch(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<FetchedModule, SourceError> {
        let Some(oci) = &module.oci else {
            return Err(SourceError::NoSource {
                known: "oci".to_owned(),
            });
        };
        let with_reference = |error: SourceError| match error {
            SourceError::Refused(problem) => {
                SourceError::Refused(format!("{}: {problem}", oci.reference))
            }
            SourceError::Unavailable(problem) => {
                SourceError::Unavailable(format!("{}: {problem}", oci.reference))
            }
            error => error,
        };
        let policies = &policies.and(&self.policy);
        let reference = self.reference(oci, policies)?;
        let pinned = PinnedDigests::of(module, &reference);
        let names = RecordNames::new(oci.pull_secret.as_ref(), &reference);
        if pinned.is_pinned() {
            // An anonymous pull is public, so its copy stays usable after the user adds a pull secret.
            for names in [&names, &RecordNames::new(None, &reference)] {
                let name = match pinned.component {
                    Some(digest) => names.component(digest),
                    None => names.reference.clone(),
                };
                if let Some(bytes) = self.cached(name, &pinned, policies).await {
                    return Ok(bytes.into());
                }
            }
        }
        let pulled = match self.registry(oci, reference.clone()).await {
            Ok(registry) => self.pull(&registry, &names, policies).await,
            Err(error) => Err(error),
        };
        match pulled {
            Ok((artifact, pulled, bytes)) => {
                let names = vec![
                    names.reference.clone(),
                    names.component(artifact.component()),
                ];
                self.store(names, pulled, bytes.clone()).await;
                Ok(bytes.into())
            }
            Err(error @ SourceError::Unavailable(_)) => {
                let error = with_reference(error);
                match self.cached(names.reference, &pinned, policies).await {
                    Some(bytes) => Ok(FetchedModule {
                        bytes,
                        stale_reason: Some(error.to_string()),
                    }),
                    None => Err(error),
                }
            }
            Err(error) => Err(with_reference(error)),
        }
    }

    async fn version(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<String>, SourceError> {
        let Some(oci) = &module.oci else {
            return Ok(None);
        };
        let reference = self.reference(oci, &policies.and(&self.policy))?;
        if PinnedDigests::of(module, &reference).is_pinned() {
            return Ok(None);
        }
        let registry = self.registry(oci, reference).await?;
        let resolved = registry.resolve().await;
        let with_reference =
            |error: RegistryError| SourceError::Unavailable(format!("{}: {error}", oci.reference));
        resolved.map(Some).map_err(with_reference)
    }

    async fn export(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
    ) -> Result<Option<ExportedModule>, SourceError> {
        self.export_pinned(module, policies).await.map(Some)
    }

    async fn import(
        &self,
        module: &ModuleSpec,
        policies: &ModulePolicies,
        provenance: &str,
        stored: Option<ModuleBytes>,
    ) -> Result<ModuleBytes, SourceError> {
        self.import_pinned(module, policies, provenance, stored)
            .await
    }

    fn interval(&self, module: &ModuleSpec) -> Duration {
        let interval = module.oci.as_ref().map(|oci| oci.interval());
        interval.unwrap_or(MIN_INTERVAL).max(MIN_INTERVAL)
    }

    fn check_source_code(&self) -> Result<(), SourceError> {
        Ok(self.policy.check_source_code()?)
    }
}

#[cfg(test)]
mod tests {
    use http::{Request, Response};
    use kube::client::Body;

    use super::super::artifact::ArtifactMetadata;
    use super::*;
    use crate::DEFAULT_COPIES_SIZE;

    /// Returns a client whose requests all fail.
    fn failing_cluster() -> Client {
        let respond = async |_: Request<Body>| {
            let response = Response::builder().status(500).body(Body::empty());
            Ok::<_, std::convert::Infallible>(response.unwrap())
        };
        Client::new(tower::service_fn(respond), "default")
    }

    fn module(reference: &str) -> ModuleSpec {
        let module = serde_json::json!({"oci": {
            "reference": reference,
            "pullSecret": {"namespace": "shop", "name": "logins"},
        }});
        serde_json::from_value(module).unwrap()
    }

    #[tokio::test]
    async fn a_tag_resolves_to_its_cached_module_while_the_pull_secret_is_unreadable() {
        let folder = tempfile::tempdir().unwrap();
        let copies = ModuleCopies::open(folder.path(), DEFAULT_COPIES_SIZE).unwrap();
        let policies = ModulePolicies::default();
        let registries = |policy: &str| {
            let policy = serde_json::from_str(policy).unwrap();
            Registries::new(&RegistryOptions::default(), Arc::new(policy))
                .pull_secrets(failing_cluster())
        };
        let (artifact, _) = Artifact::build(b"component", &ArtifactMetadata::default());
        let pulled = PullRecord {
            manifest: String::from_utf8(artifact.text().to_vec()).unwrap(),
            index: None,
            signatures: Vec::new(),
        };
        let copies = Arc::new(copies);
        let open = registries("{}").copies(copies.clone());
        let tag = "127.0.0.1:0/team/a:1".to_owned();
        let other = format!("127.0.0.1:0/team/a@sha256:{}", "0".repeat(64));
        // The source rejects a record that is stored under another manifest's name.
        let names = [&tag, &other].map(|name| {
            RecordNames::new(
                module(name).oci.unwrap().pull_secret.as_ref(),
                &name.parse().unwrap(),
            )
            .reference
        });
        open.store(names.to_vec(), pulled, b"component".into())
            .await;

        let fetched = open.fetch(&module(&tag), &policies).await.unwrap();
        assert_eq!(*fetched.bytes, *b"component");
        let reason = fetched.stale_reason.unwrap();
        assert!(
            reason.contains("the pull secret shop/logins cannot be read"),
            "{reason}"
        );
        assert!(open.fetch(&module(&other), &policies).await.is_err());
        let closed = registries(r#"{"registries": []}"#).copies(copies);
        let refused = closed.fetch(&module(&tag), &policies).await;
        assert!(matches!(refused, Err(SourceError::Policy(_))));
    }
}
