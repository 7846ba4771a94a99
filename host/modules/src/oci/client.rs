//! A client that reads and writes one reference in a registry.

mod bundles;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use configurator_guest::bytes::ModuleBytes;
use configurator_guest::digest::Digest;
use configurator_network::EgressPolicy;
use oci_client::Reference;
use oci_client::manifest::{
    IMAGE_CONFIG_MEDIA_TYPE, IMAGE_MANIFEST_LIST_MEDIA_TYPE, IMAGE_MANIFEST_MEDIA_TYPE,
    OCI_IMAGE_INDEX_MEDIA_TYPE, OCI_IMAGE_MEDIA_TYPE, OciDescriptor, OciImageManifest,
};
use reqwest::header::{ACCEPT, HeaderMap, HeaderValue};
use reqwest::{Method, Url};

use super::access::Access;
use super::artifact::{Artifact, ArtifactMetadata, describe_position, descriptor, only_manifest};
use super::authority::CaCertificates;
use super::login::Login;
use super::signature::{
    ANNOTATION, MAX_PAYLOAD, PAYLOAD, Signature, Signer, SigningKey, is_signed,
};
use super::transport::{Transport, read, receive};

/// The total timeout for a small response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
/// The total timeout for fetching all signatures.
const SIGNATURES_TIMEOUT: Duration = Duration::from_secs(120);
/// The total timeout for transferring a component.
const TRANSFER_TIMEOUT: Duration = Duration::from_secs(600);
/// The maximum size of a manifest or manifest list, in bytes. Registries accept at least this size.
const MAX_MANIFEST: usize = 4 << 20;
/// The accepted manifest media types: the OCI type, which this client writes, and Docker's equivalent.
const MANIFESTS: [&str; 2] = [OCI_IMAGE_MEDIA_TYPE, IMAGE_MANIFEST_MEDIA_TYPE];
/// The media types of manifest lists.
const INDEXES: [&str; 2] = [OCI_IMAGE_INDEX_MEDIA_TYPE, IMAGE_MANIFEST_LIST_MEDIA_TYPE];
/// The header that names the digest of a manifest.
const DIGEST_HEADER: &str = "docker-content-digest";
/// The maximum number of signatures that the client checks per module in each format (tagged signatures and bundles).
const MAX_SIGNATURES: usize = 100;
/// The size of the largest manifest that the client keeps in memory, in bytes.
const MAX_CACHED_MANIFEST: usize = 32 << 10;

/// The connection options for registries.
#[derive(Debug, Clone, Default)]
pub struct RegistryOptions {
    /// Certificate authorities to trust in addition to the system's.
    pub ca: Vec<CaCertificates>,
    /// The permitted addresses of registries, their token servers and their redirect targets. Default: public addresses only.
    pub egress: EgressPolicy,
    /// Servers that the client reaches without TLS, such as `127.0.0.1:5000`. This covers registries and the servers that they refer to.
    /// The client sends logins to them in plain text. All other servers require TLS.
    pub plain_http: Vec<String>,
}

/// An error from a registry operation.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RegistryError {
    /// The registry is unreachable or is throttling requests.
    #[error("the registry is unavailable: {0}")]
    Unavailable(String),
    /// The registry responded with a server error.
    #[error("the registry is unavailable: it responds with {code}")]
    ServerError {
        /// The HTTP status, 500 or above.
        code: u16,
    },
    /// The operator does not permit connections to a server. That server is the registry, its token server, or a redirect target.
    #[error("{0}")]
    NotPermitted(String),
    /// The response is malformed. The server is not a registry, or a proxy interfered.
    #[error("{0}")]
    Malformed(String),
    /// The requested item does not exist.
    #[error("the registry has no artifact with this name")]
    Missing,
    /// The request has no login, or the registry does not accept the login.
    #[error(
        "the registry denied access (unauthenticated or unauthorized): use a login that has permission"
    )]
    Unauthorized,
    /// The caller lacks the required permission.
    #[error("the registry denied this operation: use a login that has permission")]
    Forbidden,
    /// The registry refused the request, or holds unexpected content.
    #[error("{0}")]
    Refused(String),
}

/// Returns the registry and repository of a reference, such as `ghcr.io/team/greeter`.
#[must_use]
pub fn repository(reference: &Reference) -> String {
    format!("{}/{}", reference.registry(), reference.repository())
}

/// A registry client for one reference, with its login.
pub struct Registry {
    transport: Transport,
    reference: Reference,
}

impl fmt::Debug for Registry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let login = self.transport.login();
        write!(f, "Registry({}, {login:?})", self.reference)
    }
}

impl Registry {
    /// Creates a client without connecting.
    ///
    /// # Errors
    /// Fails if the registry name is not valid in a URL.
    pub fn new(
        reference: Reference,
        login: Login,
        options: &RegistryOptions,
    ) -> Result<Self, RegistryError> {
        Self::with_access(Arc::new(Access::new(options)), reference, login)
    }

    /// Creates a client like [`new`](Self::new), but reuses shared connections.
    pub(super) fn with_access(
        access: Arc<Access>,
        reference: Reference,
        login: Login,
    ) -> Result<Self, RegistryError> {
        let transport = Transport::new(&reference, login, access)?;
        Ok(Self {
            transport,
            reference,
        })
    }

    /// Returns the reference.
    #[must_use]
    pub const fn reference(&self) -> &Reference {
        &self.reference
    }

    /// Returns whether the client has credentials.
    #[must_use]
    pub const fn has_login(&self) -> bool {
        self.transport.login().has_credentials()
    }

    /// Returns the digest of the manifest that the reference currently resolves to.
    ///
    /// # Errors
    /// See [`RegistryError`].
    pub async fn resolve(&self) -> Result<String, RegistryError> {
        let url = self.transport.url(&manifest_path(&self.reference))?;
        let types = [MANIFESTS, INDEXES].concat();
        match self.current_digest(&url, &types).await? {
            Some(digest) => Ok(digest),
            None => Ok(Digest::of(&self.download_manifest(&url, &types).await?).to_string()),
        }
    }

    /// Asks for the digest of a manifest without downloading it. Returns `None` if the registry omits the digest.
    async fn current_digest(
        &self,
        url: &Url,
        types: &[&str],
    ) -> Result<Option<String>, RegistryError> {
        let request = self
            .transport
            .request(Method::HEAD, url.clone(), accept_header(types));
        let response = with_timeout(RESPONSE_TIMEOUT, request).await?;
        let digest = response.headers().get(DIGEST_HEADER);
        Ok(digest
            .and_then(|digest| digest.to_str().ok())
            .map(str::to_owned))
    }

    /// Fetches the manifest of the module.
    ///
    /// # Errors
    /// See [`RegistryError`]. Also fails if the artifact is not a module.
    pub async fn artifact(&self) -> Result<Artifact, RegistryError> {
        let text = (self.manifest(&self.reference, &[MANIFESTS, INDEXES].concat())).await?;
        let artifact = match only_manifest(&text)? {
            None => Artifact::read(text)?,
            Some(digest) => {
                let inner = self.reference.clone_with_digest(digest);
                Artifact::read(self.manifest(&inner, &MANIFESTS).await?)?.within(Some(text))?
            }
        };
        match self.reference.digest() {
            Some(pinned) if pinned != artifact.digest() => Err(RegistryError::Malformed(format!(
                "the registry returned the manifest {}, which is not the requested one",
                artifact.digest()
            ))),
            _ => Ok(artifact),
        }
    }

    /// Returns a manifest. Reuses an earlier download if the registry confirms its digest to this login.
    async fn manifest(
        &self,
        reference: &Reference,
        types: &[&str],
    ) -> Result<Vec<u8>, RegistryError> {
        let url = self.transport.url(&manifest_path(reference))?;
        let cache = &self.transport.access().manifests;
        if let Some(text) = cache.get(&url) {
            match self.current_digest(&url, types).await {
                Ok(Some(digest)) if digest == Digest::of(&text).to_string() => return Ok(text),
                Err(error @ RegistryError::Unavailable(_)) => return Err(error),
                // Only the response to a download explains a refusal.
                _ => {}
            }
        }
        let text = self.download_manifest(&url, types).await?;
        if text.len() <= MAX_CACHED_MANIFEST {
            cache.put(url, text.clone());
        }
        Ok(text)
    }

    async fn download_manifest(&self, url: &Url, types: &[&str]) -> Result<Vec<u8>, RegistryError> {
        with_timeout(RESPONSE_TIMEOUT, async {
            let request = self
                .transport
                .request(Method::GET, url.clone(), accept_header(types));
            read(request.await?, MAX_MANIFEST).await
        })
        .await
    }

    /// Fetches the module's component and verifies it against the digest in the manifest.
    ///
    /// # Errors
    /// See [`RegistryError`].
    pub async fn component(&self, artifact: &Artifact) -> Result<ModuleBytes, RegistryError> {
        self.component_with_progress(artifact, |_| ()).await
    }

    /// Works like [`component`](Self::component), but calls `on_progress` with the number of bytes received so far.
    ///
    /// # Errors
    /// See [`RegistryError`].
    pub async fn component_with_progress(
        &self,
        artifact: &Artifact,
        on_progress: impl Fn(usize),
    ) -> Result<ModuleBytes, RegistryError> {
        self.blob(artifact.layer(), TRANSFER_TIMEOUT, on_progress)
            .await
    }

    async fn blob(
        &self,
        blob: &OciDescriptor,
        timeout: Duration,
        on_progress: impl Fn(usize),
    ) -> Result<ModuleBytes, RegistryError> {
        let malformed =
            |problem: String| RegistryError::Malformed(format!("the registry {problem}"));
        let expected = &blob.digest;
        if expected.parse::<Digest>().is_err() {
            return Err(malformed(
                "has a manifest with an invalid digest".to_owned(),
            ));
        }
        let limit = usize::try_from(blob.size).unwrap_or_default();
        let url = self.transport.url(&format!("blobs/{expected}"))?;
        let bytes = with_timeout(timeout, async {
            let request = self.transport.request(Method::GET, url, HeaderMap::new());
            let response = request.await.map_err(|error| match error {
                RegistryError::Missing => {
                    malformed(format!("lacks {expected}, which the manifest names"))
                }
                error => error,
            })?;
            match receive(response, limit, on_progress).await? {
                (bytes, true) => Ok(bytes),
                (_, false) => Err(malformed(format!(
                    "returned more than the {limit} bytes that the manifest declares"
                ))),
            }
        })
        .await?;
        // Hashing a large blob takes a while.
        let hashed = tokio::task::spawn_blocking(move || ModuleBytes::from(bytes)).await;
        let bytes = hashed.map_err(|_| {
            RegistryError::Malformed(
                "cannot verify the download: the local hashing task failed".to_owned(),
            )
        })?;
        let found = bytes.digest();
        if found.to_string() != *expected {
            return Err(malformed(format!(
                "returned content that does not match the manifest: {found} instead of {expected}"
            )));
        }
        Ok(bytes)
    }

    /// Fetches the signatures that cosign stores next to the module, until it has one from each group of signers. Fetches the signatures
    /// under cosign's `.sig` tag first, and then Sigstore bundles. Use [`is_signed`] to verify the result. If one fetch fails, the client
    /// still fetches the other signatures.
    ///
    /// # Errors
    /// Fails with a [`RegistryError`] only if a fetch failed and a group still lacks a signature. A module without signatures yields an
    /// empty list.
    pub async fn signatures(
        &self,
        artifact: &Artifact,
        groups: &[&[Signer]],
    ) -> Result<Vec<Signature>, RegistryError> {
        let mut found = FetchedSignatures {
            manifest: artifact.digest(),
            groups,
            signatures: Vec::new(),
            first_error: None,
        };
        with_timeout(SIGNATURES_TIMEOUT, async {
            self.tagged_signatures(artifact, &mut found).await;
            if !found.is_signed()
                && let Err(error) = self.bundled_signatures(&mut found).await
            {
                found.record_error(error);
            }
            match found.first_error.take() {
                Some(first_error) if !found.is_signed() => Err(first_error),
                _ => Ok(found.signatures),
            }
        })
        .await
    }

    async fn tagged_signatures(&self, artifact: &Artifact, found: &mut FetchedSignatures<'_>) {
        let manifest = match self.signature_manifest(artifact).await {
            Ok(Some(manifest)) => manifest,
            Ok(None) => return,
            Err(error) => return found.record_error(error),
        };
        for layer in manifest.layers.iter().take(MAX_SIGNATURES) {
            let annotations = layer.annotations.as_ref();
            let signature = annotations.and_then(|annotations| annotations.get(ANNOTATION));
            let size = usize::try_from(layer.size).unwrap_or(usize::MAX);
            let (PAYLOAD, Some(signature), ..=MAX_PAYLOAD) = (&*layer.media_type, signature, size)
            else {
                continue;
            };
            match self.blob(layer, RESPONSE_TIMEOUT, |_| ()).await {
                Ok(payload) => found.signatures.push(Signature {
                    payload: String::from_utf8_lossy(&payload).into_owned(),
                    signature: signature.clone(),
                    payload_type: None,
                }),
                Err(error) => found.record_error(error),
            }
            if found.is_signed() {
                return;
            }
        }
    }

    fn reference_with_tag(&self, tag: String) -> Reference {
        let (registry, repository) = (self.reference.registry(), self.reference.repository());
        Reference::with_tag(registry.to_owned(), repository.to_owned(), tag)
    }

    /// Returns the reference under which cosign stores the signatures of a manifest:
    /// <https://github.com/sigstore/cosign/blob/main/specs/SIGNATURE_SPEC.md>.
    fn signature_reference(&self, artifact: &Artifact) -> Reference {
        self.reference_with_tag(format!("{}.sig", artifact.digest().replace(':', "-")))
    }

    async fn signature_manifest(
        &self,
        artifact: &Artifact,
    ) -> Result<Option<OciImageManifest>, RegistryError> {
        let reference = self.signature_reference(artifact);
        let text = match self.manifest(&reference, &MANIFESTS).await {
            Err(RegistryError::Missing) => return Ok(None),
            text => text?,
        };
        let manifest = serde_json::from_slice(&text).map_err(|error| {
            let position = describe_position(&error);
            RegistryError::Malformed(format!("the signature manifest is invalid: {position}"))
        })?;
        Ok(Some(manifest))
    }

    /// Pushes a component to the reference.
    ///
    /// # Errors
    /// See [`RegistryError`].
    pub async fn push(
        &self,
        component: Vec<u8>,
        metadata: &ArtifactMetadata,
    ) -> Result<Artifact, RegistryError> {
        let (artifact, config) = Artifact::build(&component, metadata);
        self.push_blob(config, RESPONSE_TIMEOUT).await?;
        self.push_blob(component, TRANSFER_TIMEOUT).await?;
        let text = artifact.text().to_vec();
        self.push_manifest(&self.reference, text).await?;
        Ok(artifact)
    }

    /// Uploads a blob: <https://github.com/opencontainers/distribution-spec/blob/main/spec.md#pushing-blobs>.
    async fn push_blob(&self, bytes: Vec<u8>, timeout: Duration) -> Result<(), RegistryError> {
        let digest = Digest::of(&bytes).to_string();
        let url = self.transport.url("blobs/uploads/")?;
        let kind = HeaderValue::from_static("application/octet-stream");
        with_timeout(timeout, async {
            let (post, empty) = (Method::POST, bytes::Bytes::new());
            let started = self
                .transport
                .upload(post, url, empty, kind.clone())
                .await?;
            let mut location = Transport::location(&started)?;
            location.query_pairs_mut().append_pair("digest", &digest);
            let upload = self
                .transport
                .upload(Method::PUT, location, bytes.into(), kind);
            upload.await.map(drop)
        })
        .await
    }

    async fn push_manifest(
        &self,
        reference: &Reference,
        text: Vec<u8>,
    ) -> Result<(), RegistryError> {
        let url = self.transport.url(&manifest_path(reference))?;
        let kind = HeaderValue::from_static(OCI_IMAGE_MEDIA_TYPE);
        let upload = self.transport.upload(Method::PUT, url, text.into(), kind);
        with_timeout(RESPONSE_TIMEOUT, upload).await.map(drop)
    }

    /// Signs a pushed manifest, and adds the signature to its existing signatures.
    ///
    /// # Errors
    /// See [`RegistryError`].
    pub async fn sign(&self, artifact: &Artifact, key: &SigningKey) -> Result<(), RegistryError> {
        let Signature {
            payload, signature, ..
        } = key
            .sign(&repository(&self.reference), &artifact.digest())
            .map_err(|error| RegistryError::Refused(error.to_string()))?;
        let existing = self.signature_manifest(artifact).await?;
        let mut layers = existing.map(|manifest| manifest.layers).unwrap_or_default();
        let annotations = BTreeMap::from([(ANNOTATION.to_owned(), signature)]);
        let layer = OciDescriptor {
            annotations: Some(annotations),
            ..descriptor(PAYLOAD, payload.as_bytes())
        };
        self.push_blob(payload.into_bytes(), RESPONSE_TIMEOUT)
            .await?;
        layers.push(layer);
        let layer_digests: Vec<&str> = layers.iter().map(|layer| &*layer.digest).collect();
        let config = serde_json::json!({
            "architecture": "", "os": "", "config": {},
            "rootfs": {"type": "layers", "diff_ids": layer_digests},
        });
        let config = config.to_string().into_bytes();
        let manifest = OciImageManifest {
            media_type: Some(OCI_IMAGE_MEDIA_TYPE.to_owned()),
            config: descriptor(IMAGE_CONFIG_MEDIA_TYPE, &config),
            layers,
            ..OciImageManifest::default()
        };
        self.push_blob(config, RESPONSE_TIMEOUT).await?;
        let text = serde_json::to_vec(&manifest)
            .map_err(|error| RegistryError::Refused(error.to_string()))?;
        self.push_manifest(&self.signature_reference(artifact), text)
            .await
    }
}

/// The signatures fetched so far for a manifest.
struct FetchedSignatures<'s> {
    manifest: String,
    /// The groups of signers. One signer from each group must have signed.
    groups: &'s [&'s [Signer]],
    signatures: Vec<Signature>,
    /// The error that prevented fetching a signature that may exist.
    first_error: Option<RegistryError>,
}

impl FetchedSignatures<'_> {
    fn is_signed(&self) -> bool {
        let mut groups = self.groups.iter();
        groups.all(|signers| is_signed(&self.manifest, &self.signatures, signers))
    }

    /// Handles a signature that the client could not fetch. Skips a corrupt or refused signature, because that failure is permanent.
    /// Records the error for an unavailable signature, because that signature may be the valid one.
    fn record_error(&mut self, error: RegistryError) {
        match error {
            RegistryError::Unavailable(_)
            | RegistryError::ServerError { .. }
            | RegistryError::NotPermitted(_) => {
                self.first_error.get_or_insert(error);
            }
            _ => tracing::debug!(manifest = self.manifest, "skipping a signature: {error}"),
        }
    }
}

/// Returns the manifest's path relative to its repository.
fn manifest_path(reference: &Reference) -> String {
    let tag = reference.tag().unwrap_or("latest");
    format!("manifests/{}", reference.digest().unwrap_or(tag))
}

/// Returns an `Accept` header for these media types.
fn accept_header(types: &[&str]) -> HeaderMap {
    let types = HeaderValue::from_str(&types.join(", ")).ok();
    types.into_iter().map(|types| (ACCEPT, types)).collect()
}

async fn with_timeout<T>(
    timeout: Duration,
    request: impl Future<Output = Result<T, RegistryError>>,
) -> Result<T, RegistryError> {
    let result = tokio::time::timeout(timeout, request).await;
    result.unwrap_or_else(|_| {
        let seconds = timeout.as_secs();
        let message = format!("it has not responded within {seconds} s");
        Err(RegistryError::Unavailable(message))
    })
}
