//! The secret store: its trait, implementations and sink.
//!
//! A *partition* is the part of a store that belongs to the Configurators of one namespace, or to all ClusterConfigurators.

mod embedded;
mod format_1;
mod kubernetes;
mod sealing_key;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::partition::Partition;
use configurator_core::request::{Operation, SecretRequest, SecretVerb, SinkName};
use configurator_core::result::SinkResponse;
use serde::Serialize;
use serde_json::value::RawValue;

pub use self::embedded::{EmbeddedSecretStore, OpenSecretsError};
pub use self::kubernetes::KubernetesSecretStore;
pub use self::sealing_key::{KeyError, SealingKey};
use super::partitions::{NoPartitions, Partitions, partition};
use super::{Scope, Sink, misrouted};
use crate::blobs::StoreWatch;
use crate::random::random;

/// The timeout for one attempt, if the request sets none.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);
/// The number of random bytes in a secret that the host generates.
const GENERATED_BYTES: usize = 32;
/// The maximum length of a secret's name, in bytes.
const MAX_NAME: usize = 512;
/// The maximum size of a secret's value, in bytes.
const MAX_VALUE: usize = 1 << 20;

/// The name of the key with which the host seals its state. No request can access it.
pub const STATE_KEY: &str = "configurator.dev/state-key";

/// Returns whether a secret belongs to the host itself. No request can access such a secret.
pub fn is_host_secret(name: &str) -> bool {
    configurator_core::partition::strip_partition(name).starts_with("configurator.dev/")
}

/// A secret as it is stored.
#[derive(Clone, PartialEq)]
pub struct Secret {
    /// The version. It is at least 1 and increases with each new value under this name, even across deletions.
    pub version: u64,
    /// The value.
    pub value: Document,
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Secret {{ version: {}, value: … }}", self.version)
    }
}

/// A store for secrets.
///
/// # Guarantees
/// - If two callers create a secret concurrently, both get the value that the first one wrote. Only an update overwrites a secret. If two
///   updates target the same version, one wins.
/// - An acknowledged write survives a crash.
/// - The store never overwrites a secret that is damaged or has expired, unless it is the history of a set.
/// - Reading [`STATE_KEY`] fails if the store has a record of the key but cannot return it, even after a deletion. The host would otherwise
///   create a new key.
#[async_trait]
pub trait SecretStore: Send + Sync + 'static {
    /// Returns the secret with this name.
    async fn get(&self, name: &str) -> Result<Option<Secret>, Fault>;

    /// Creates the secret unless it exists. Returns the stored secret, and whether this call created it.
    async fn create(&self, name: &str, value: Document) -> Result<(Secret, bool), Fault>;

    /// Replaces the value of the secret if the secret has this version. Version 0 means that the secret does not exist. Returns the stored
    /// secret, and whether this call changed it. If the secret already has the value, the update succeeds regardless of the version, so it
    /// is safe to repeat.
    ///
    /// # Errors
    /// Fails with [`FaultKind::ResourceConflict`] if both the stored version and the stored value differ.
    async fn update(
        &self,
        name: &str,
        version: u64,
        value: Document,
    ) -> Result<(Secret, bool), Fault>;

    /// Removes the secret, and returns whether it existed. A missing secret is not an error.
    async fn delete(&self, name: &str) -> Result<bool, Fault>;

    /// Removes every secret whose name starts with `folder`, which must end with `/`. After a failure, some secrets may remain.
    async fn delete_all(&self, folder: &str) -> Result<(), Fault>;

    /// Returns the names of the direct subfolders of `folder`, which must end with `/`. Omits secrets that are directly in `folder`.
    async fn folders(&self, folder: &str) -> Result<BTreeSet<String>, Fault>;

    /// Returns the names of all secrets in all partitions, in order. The list may include deleted secrets. Only commands need it.
    async fn list(&self) -> Result<Vec<String>, Fault> {
        Err(generic(
            "this secret store cannot list its secrets".to_owned(),
        ))
    }

    /// Stores a secret with its version, in place of any other value. The store chooses a higher version if the name may have had this one
    /// before. It writes nothing if it has the value with at least this version. Only commands need it.
    async fn restore(&self, name: &str, _secret: Secret) -> Result<(), Fault> {
        Err(generic(format!(
            "this secret store cannot restore the secret {name:?} with its version"
        )))
    }

    /// Keeps a copy of [`STATE_KEY`] that survives a restore into a store with another key. Only a store that is restored entry by entry
    /// needs one. A wrapper must forward this method and [`state_key_copies`](Self::state_key_copies).
    async fn copy_state_key(&self) -> Result<(), Fault> {
        Ok(())
    }

    /// Returns the copies of [`STATE_KEY`] that a restore has delivered, or all copies if the key is missing.
    async fn state_key_copies(&self) -> Result<Vec<Document>, Fault> {
        Ok(Vec::new())
    }

    /// Returns whether the operator has mapped this name to an existing secret outside the store, which requests may only read. A wrapper
    /// must forward this method and [`get_granted`](Self::get_granted). All other methods ignore grants.
    fn is_granted(&self, _name: &str) -> bool {
        false
    }

    /// Returns the secret that a [granted](Self::is_granted) name stands for.
    async fn get_granted(&self, _name: &str) -> Result<Option<Secret>, Fault> {
        Ok(None)
    }

    /// Returns whether the store keeps data in [Secrets that the host must hide](configurator_cluster::reserved_secrets) from Configurators.
    /// A wrapper must forward this method.
    fn is_in_cluster(&self) -> bool {
        false
    }

    /// Returns the watch of a store in the cluster. If a wrapper does not forward this method, the host polls the store.
    fn cluster_watch(&self) -> Option<&StoreWatch> {
        None
    }

    /// Checks that the store is reachable.
    async fn probe(&self) -> Result<(), Fault>;
}

/// A store that the program chooses at run time.
#[async_trait]
impl SecretStore for Arc<dyn SecretStore> {
    async fn get(&self, name: &str) -> Result<Option<Secret>, Fault> {
        (**self).get(name).await
    }

    async fn create(&self, name: &str, value: Document) -> Result<(Secret, bool), Fault> {
        (**self).create(name, value).await
    }

    async fn update(
        &self,
        name: &str,
        version: u64,
        value: Document,
    ) -> Result<(Secret, bool), Fault> {
        (**self).update(name, version, value).await
    }

    async fn delete(&self, name: &str) -> Result<bool, Fault> {
        (**self).delete(name).await
    }

    async fn delete_all(&self, folder: &str) -> Result<(), Fault> {
        (**self).delete_all(folder).await
    }

    async fn folders(&self, folder: &str) -> Result<BTreeSet<String>, Fault> {
        (**self).folders(folder).await
    }

    async fn list(&self) -> Result<Vec<String>, Fault> {
        (**self).list().await
    }

    async fn restore(&self, name: &str, secret: Secret) -> Result<(), Fault> {
        (**self).restore(name, secret).await
    }

    async fn copy_state_key(&self) -> Result<(), Fault> {
        (**self).copy_state_key().await
    }

    async fn state_key_copies(&self) -> Result<Vec<Document>, Fault> {
        (**self).state_key_copies().await
    }

    fn is_granted(&self, name: &str) -> bool {
        (**self).is_granted(name)
    }

    async fn get_granted(&self, name: &str) -> Result<Option<Secret>, Fault> {
        (**self).get_granted(name).await
    }

    fn is_in_cluster(&self) -> bool {
        (**self).is_in_cluster()
    }

    fn cluster_watch(&self) -> Option<&StoreWatch> {
        (**self).cluster_watch()
    }

    async fn probe(&self) -> Result<(), Fault> {
        (**self).probe().await
    }
}

/// The sink for a [`SecretStore`].
pub struct SecretstoreSink {
    store: Arc<dyn SecretStore>,
    generator: Arc<dyn SecretGenerator>,
    partitions: Arc<dyn Partitions>,
}

/// Generates the values of secrets that a request asks the host to create.
pub trait SecretGenerator: Send + Sync + 'static {
    /// Returns a value for a new secret.
    ///
    /// # Errors
    /// Fails if no source of randomness is available.
    fn generate(&self, name: &str) -> Result<Document, Fault>;
}

/// A generator that returns 32 random bytes from the operating system, as a JSON string in URL-safe Base64.
#[derive(Debug, Default, Clone, Copy)]
pub struct RandomSecrets;

impl SecretGenerator for RandomSecrets {
    fn generate(&self, _: &str) -> Result<Document, Fault> {
        let bytes = random::<GENERATED_BYTES>().map_err(|error| generic(error.to_string()))?;
        Document::of(&URL_SAFE_NO_PAD.encode(bytes)).map_err(|error| generic(error.to_string()))
    }
}

impl SecretstoreSink {
    /// Creates a sink for this store.
    #[must_use]
    pub fn new(store: Arc<dyn SecretStore>, generator: Arc<dyn SecretGenerator>) -> Self {
        Self {
            store,
            generator,
            partitions: Arc::new(NoPartitions),
        }
    }

    /// Sets the lookup for partitions. Without it, the sink refuses a request that names a partition.
    #[must_use]
    pub fn partitions(self, partitions: Arc<dyn Partitions>) -> Self {
        Self { partitions, ..self }
    }

    async fn run(
        &self,
        partition: &Partition,
        request: &SecretRequest,
    ) -> Result<SinkResponse, Fault> {
        let name = request.name.as_str();
        let stored = partition.secret(name);
        if name.len() > MAX_NAME {
            return Err(generic(format!(
                "the name of a secret has {} bytes; the limit is {MAX_NAME}",
                name.len()
            )));
        }
        let is_granted = self.store.is_granted(&stored);
        match request.verb {
            SecretVerb::Get => {
                let found = match is_granted {
                    true => self.store.as_ref().get_granted(&stored).await?,
                    false => self.store.as_ref().get(&stored).await?,
                };
                let secret = found.ok_or_else(|| {
                    Fault::new(
                        FaultKind::ResourceNotFound,
                        format!("the secret store has no {name:?}"),
                    )
                })?;
                to_response(name, &secret, false)
            }
            _ if is_granted => Err(Fault::new(
                FaultKind::ResourcePermission,
                format!(
                    "the operator grants only read access to the secret {name:?}; write to another folder"
                ),
            )),
            SecretVerb::Create => {
                // The store checks whether the secret exists. Checking here too would cost a second request.
                let value = self.value(request)?;
                let (secret, changed) = self.store.as_ref().create(&stored, value).await?;
                to_response(name, &secret, changed)
            }
            SecretVerb::Update => {
                let value = self.value(request)?;
                let version = request.version.unwrap_or_default();
                let updating = self.store.as_ref().update(&stored, version, value);
                let (secret, changed) = updating.await?;
                to_response(name, &secret, changed)
            }
            SecretVerb::Delete => {
                let changed = self.store.as_ref().delete(&stored).await?;
                Ok(SinkResponse {
                    changed,
                    ..SinkResponse::default()
                })
            }
        }
    }

    /// Returns the value that a request sets, or generates one.
    fn value(&self, request: &SecretRequest) -> Result<Document, Fault> {
        let name = request.name.as_str();
        match &request.value {
            Some(value) if value.size() > MAX_VALUE => Err(generic(format!(
                "the value of the secret {name:?} has {} bytes; the limit is {MAX_VALUE}",
                value.size()
            ))),
            Some(value) => Ok(value.clone()),
            None => self.generator.generate(name),
        }
    }
}

#[async_trait]
impl Sink for SecretstoreSink {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let Operation::Secret(request) = operation.operation() else {
            return Err(misrouted(operation, SinkName::Secretstore));
        };
        let timeout = scope.timeout.unwrap_or(DEFAULT_TIMEOUT);
        let running = async {
            let named = request.partition.as_deref();
            let partition = partition(&*self.partitions, named, &scope.partition).await?;
            self.run(&partition, request).await
        };
        tokio::time::timeout(timeout, running)
            .await
            .unwrap_or_else(|_| {
                Err(Fault::new(
                    FaultKind::SecretstoreUnavailable,
                    format!("the secret store: no response within {timeout:?}"),
                ))
            })
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.store.as_ref().probe().await
    }
}

fn to_response(name: &str, secret: &Secret, changed: bool) -> Result<SinkResponse, Fault> {
    #[derive(Serialize)]
    struct View<'a> {
        name: &'a str,
        version: u64,
        value: &'a RawValue,
    }
    let value: &RawValue =
        serde_json::from_str(secret.value.as_str()).map_err(|error| generic(error.to_string()))?;
    let text = serde_json::to_string(&View {
        name,
        version: secret.version,
        value,
    })
    .map_err(|error| generic(error.to_string()))?;
    let document = Document::parse(text).map_err(|error| generic(error.to_string()))?;
    Ok(SinkResponse {
        query_objects: vec![document],
        changed,
        http_response: None,
    })
}

/// Returns the fault for an update whose version differs from the stored one. Version `0` means that the secret does not exist.
pub fn version_conflict(name: &str, expected: u64, stored: u64) -> Fault {
    let stored = match stored {
        0 => "the secret store has no such secret".to_owned(),
        version => format!("the secret store has version {version}"),
    };
    Fault::new(
        FaultKind::ResourceConflict,
        format!("the secret {name:?} cannot be updated from version {expected}, because {stored}"),
    )
}

fn generic(message: String) -> Fault {
    Fault::new(FaultKind::ResourceGeneric, message)
}
