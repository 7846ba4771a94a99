//! The secret store on Vault's KV version 2 engine.
//!
//! Every write is a check-and-set. If a response is lost, the store reads the secret to learn the outcome.

mod client;
mod failure;
mod name;
mod options;
mod session;

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;
use tokio::sync::OnceCell;

pub use self::client::VaultError;
use self::client::{Client, Reply, Request};
use self::failure::{ErrorHint, Step, VaultFailure};
use self::name::{is_path, path_of, plain};
pub use self::options::{SecretText, VaultAuth, VaultOptions};
use configurator_host::clock::{Clock, SystemClock};
use configurator_host::sinks::secretstore::{Secret, SecretStore, other_version, random};

use self::session::Sessions;

/// The maximum number of attempts for a secret that others write concurrently.
const MAX_CONFLICTS: u32 = 8;

/// A secret store on Vault's KV version 2 engine.
///
/// A value is stored as text in the field `json`, so that it is returned unchanged. For a secret that another client wrote, its fields are
/// the value. Deleting hides the current version, and version numbers continue after it.
pub struct VaultSecretStore {
    client: Arc<Client>,
    sessions: Arc<Sessions>,
    mount: String,
    prefix: String,
    /// Set once the mount is confirmed to be version 2.
    is_checked: OnceCell<()>,
}

/// The result of looking up a name.
enum Found {
    /// A secret.
    Secret(Secret),
    /// No secret exists. `last` is the version of the deleted secret, or 0 if the name was never used.
    None { last: u64 },
}

/// The result of a write with check-and-set.
enum Written {
    /// The write succeeded with this version.
    Version(u64),
    /// Another client wrote first.
    Conflict(Fault),
}

#[derive(Deserialize)]
struct Data<T> {
    data: Option<T>,
}

#[derive(Deserialize)]
struct Stored<'a> {
    #[serde(borrow)]
    data: &'a RawValue,
    metadata: Metadata,
}

/// The body of a 404. For a deleted secret, it contains the version. For a secret that never existed, it contains an empty error list.
#[derive(Deserialize)]
struct Absent {
    data: Option<Gone>,
    errors: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct Gone {
    metadata: Metadata,
}

#[derive(Deserialize)]
struct Metadata {
    version: u64,
}

#[derive(Deserialize)]
struct Keys {
    keys: Vec<String>,
}

#[derive(Deserialize)]
struct Mount {
    path: String,
    #[serde(rename = "type")]
    engine: String,
    options: Option<MountOptions>,
}

#[derive(Deserialize)]
struct MountOptions {
    version: Option<String>,
}

/// The field that holds a value.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Field {
    json: String,
}

impl VaultSecretStore {
    /// Creates a store with these options. It contacts no server until the first request.
    ///
    /// TLS uses the process's default cryptographic provider. If the process has none, this installs `ring`.
    ///
    /// # Errors
    /// Fails if an option is invalid, or the CA file cannot be read.
    pub fn new(options: VaultOptions) -> Result<Self, VaultError> {
        Self::with_clock(options, SystemClock)
    }

    /// Creates a store with a custom clock, which schedules login renewals.
    ///
    /// # Errors
    /// See [`new`](Self::new).
    pub fn with_clock(options: VaultOptions, clock: impl Clock) -> Result<Self, VaultError> {
        let client = Arc::new(Client::new(&options)?);
        let mount = options.mount.trim_matches('/').to_owned();
        let prefix = options.prefix.trim_matches('/').to_owned();
        check_path("mount", &mount)?;
        if !prefix.is_empty() {
            check_path("prefix", &prefix)?;
        }
        match &options.auth {
            VaultAuth::Token { token, token_file } => {
                check_credential("token", token.is_some(), token_file.is_some())?;
            }
            VaultAuth::AppRole {
                mount,
                secret_id,
                secret_id_file,
                ..
            } => {
                check_path("mount of the login", mount)?;
                check_credential("secret_id", secret_id.is_some(), secret_id_file.is_some())?;
            }
            VaultAuth::Kubernetes { mount, .. } => check_path("mount of the login", mount)?,
        }
        let seed = u64::from_le_bytes(random::<8>().map_err(VaultError::Random)?);
        Ok(Self {
            sessions: Sessions::new(client.clone(), options.auth, Arc::new(clock), seed),
            client,
            mount,
            prefix,
            is_checked: OnceCell::new(),
        })
    }

    /// Looks up the secret with this name.
    async fn read(&self, what: &str, name: &str) -> Result<Found, Fault> {
        self.is_checked
            .get_or_try_init(|| self.check_mount(what, name))
            .await?;
        let reply = self
            .ask(what, &Method::GET, &self.path("data", name), None)
            .await?;
        let failed = |failure: VaultFailure| failure.fault(Step::Request, what);
        match reply.status {
            200 => {
                let stored: Data<Stored<'_>> = reply.read().map_err(failed)?;
                let Some(Stored { data, metadata }) = stored.data else {
                    return Err(failed(reply.unreadable()));
                };
                Ok(Found::Secret(Secret {
                    version: metadata.version,
                    value: value_of(data).map_err(|error| {
                        Fault::new(
                            FaultKind::ResourceGeneric,
                            format!("{what}: the value is {error}"),
                        )
                    })?,
                }))
            }
            404 if reply.error_hint() == ErrorHint::NoHandler => Err(self.no_mount(what)),
            404 => {
                let absent: Absent = reply.read().map_err(failed)?;
                match absent {
                    Absent {
                        data: Some(gone), ..
                    } => Ok(Found::None {
                        last: gone.metadata.version,
                    }),
                    Absent {
                        errors: Some(errors),
                        ..
                    } if errors.is_empty() => Ok(Found::None { last: 0 }),
                    // The 404 did not come from the KV engine, so it does not prove that the secret is missing.
                    Absent { .. } => Err(failed(reply.unreadable())),
                }
            }
            _ => Err(refusal(what, &reply)),
        }
    }

    /// Checks that the mount is KV version 2. Version 1 responds the same way to a missing name, and overwrites existing secrets. A wrong
    /// mount affects the whole host and no object change can fix it, so the store counts as unavailable until it is corrected.
    async fn check_mount(&self, what: &str, name: &str) -> Result<(), Fault> {
        let path = format!("sys/internal/ui/mounts/{}", plain(&self.mount));
        let reply = self.ask(what, &Method::GET, &path, None).await?;
        let failed = |failure: VaultFailure| failure.fault(Step::Request, what);
        if reply.status == 403 {
            // Vault returns 403 both for a missing mount and for a mount on which the token has no permissions.
            let reply = self
                .ask(what, &Method::GET, &self.path("data", name), None)
                .await?;
            return Err(match reply.error_hint() {
                ErrorHint::NoHandler => self.no_mount(what),
                _ if reply.is_success() || reply.status == 404 => Fault::new(
                    FaultKind::ResourcePermission,
                    format!(
                        "{what}: cannot look up the Vault engine at {}/: allow reading {path}",
                        self.mount
                    ),
                ),
                _ => refusal(what, &reply),
            });
        }
        if !reply.is_success() {
            return Err(refusal(what, &reply));
        }
        let mount: Data<Mount> = reply.read().map_err(failed)?;
        let Some(mount) = mount.data else {
            return Err(failed(reply.unreadable()));
        };
        if mount.path.trim_end_matches('/') != self.mount {
            return Err(self.no_mount(what));
        }
        let version = mount.options.and_then(|options| options.version);
        match (mount.engine.as_str(), version.as_deref()) {
            ("kv", Some("2")) => Ok(()),
            ("kv" | "generic", _) => Err(self.no_versions(what)),
            (engine, _) => Err(unavailable(format!(
                "{what}: the engine that Vault has mounted at {}/ is {engine:?}; a KV engine of version 2 is needed",
                self.mount
            ))),
        }
    }

    fn no_mount(&self, what: &str) -> Fault {
        unavailable(format!(
            "{what}: Vault has nothing mounted at {mount}/: mount a KV engine of version 2 there with `vault secrets enable -path={mount} kv-v2`, or correct the setting `mount`",
            mount = self.mount
        ))
    }

    fn no_versions(&self, what: &str) -> Fault {
        unavailable(format!(
            "{what}: the KV engine that Vault has mounted at {mount}/ is of version 1, which cannot write without overwriting: upgrade it with `vault kv enable-versioning {mount}`, or correct the setting `mount`",
            mount = self.mount
        ))
    }

    /// Returns Vault's path for a folder, without the trailing `/`.
    fn folder(&self, folder: &str) -> String {
        self.path("metadata", folder.trim_end_matches('/'))
    }

    /// Writes a value with check-and-set on version `last`.
    async fn write(
        &self,
        what: &str,
        name: &str,
        last: u64,
        value: &Document,
    ) -> Result<Written, Fault> {
        let body = json!({"options": {"cas": last}, "data": {"json": value.as_str()}});
        let path = self.path("data", name);
        let reply = self
            .ask(what, &Method::POST, &path, Some(&body.to_string()))
            .await?;
        if reply.status == 204 {
            // This response comes from version 1, which has been mounted here since the check.
            return Err(self.no_versions(what));
        }
        let failed = |failure: VaultFailure| failure.fault(Step::Request, what);
        if reply.is_success() {
            let written: Data<Metadata> = reply.read().map_err(failed)?;
            return match written.data {
                Some(Metadata { version }) => Ok(Written::Version(version)),
                None => Err(failed(reply.unreadable())),
            };
        }
        match reply.error_hint() {
            ErrorHint::CheckAndSet => Ok(Written::Conflict(failed(reply.to_failure()))),
            ErrorHint::NoHandler => Err(self.no_mount(what)),
            ErrorHint::Upgrading
            | ErrorHint::NoActiveNode
            | ErrorHint::MaxTtlReached
            | ErrorHint::Unspecific => Err(refusal(what, &reply)),
        }
    }

    async fn list(&self, what: &str, folder: &str) -> Result<Vec<String>, Fault> {
        let list = Method::from_bytes(b"LIST")
            .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
        let reply = self.ask(what, &list, folder, None).await?;
        match reply.status {
            200 => {
                let listed: Data<Keys> = reply
                    .read()
                    .map_err(|failure: VaultFailure| failure.fault(Step::Request, what))?;
                Ok(listed.data.map(|listed| listed.keys).unwrap_or_default())
            }
            404 if reply.error_hint() == ErrorHint::NoHandler => Err(self.no_mount(what)),
            404 => Ok(Vec::new()),
            _ => Err(refusal(what, &reply)),
        }
    }

    fn path(&self, kind: &str, name: &str) -> String {
        let below = path_of(&self.prefix, name);
        format!("{}/{kind}/{below}", plain(&self.mount))
    }

    /// Sends a request with the current login. If Vault refuses it because the login has ended, logs in again and resends it. This is safe
    /// because Vault did not execute the request.
    async fn ask(
        &self,
        what: &str,
        method: &Method,
        path: &str,
        body: Option<&str>,
    ) -> Result<Reply, Fault> {
        let session = self.sessions.current().await?;
        let send = async |session: &session::Session| {
            let request = Request {
                method,
                path,
                token: Some(session.token()),
                body,
            };
            let reply = self.client.send(request).await;
            reply.map_err(|failure| failure.fault(Step::Request, what))
        };
        let reply = send(&session).await?;
        if reply.status != 403 || self.sessions.is_known(&session).await? {
            return Ok(reply);
        }
        tracing::info!("Vault no longer accepts the login; logging in again");
        self.sessions.forget(&session);
        let session = self.sessions.current().await?;
        send(&session).await
    }
}

#[async_trait]
impl SecretStore for VaultSecretStore {
    async fn get(&self, name: &str) -> Result<Option<Secret>, Fault> {
        match self.read(&format!("get secret {name:?}"), name).await? {
            Found::Secret(secret) => Ok(Some(secret)),
            Found::None { .. } => Ok(None),
        }
    }

    async fn create(&self, name: &str, value: Document) -> Result<(Secret, bool), Fault> {
        let what = format!("create secret {name:?}");
        let mut conflict = None;
        for _ in 0..MAX_CONFLICTS {
            let last = match self.read(&what, name).await? {
                Found::Secret(secret) => return Ok((secret, false)),
                Found::None { last } => last,
            };
            match self.write(&what, name, last, &value).await? {
                Written::Version(version) => return Ok((Secret { version, value }, true)),
                Written::Conflict(fault) => conflict = Some(fault),
            }
        }
        Err(conflict.unwrap_or_else(|| Fault::new(FaultKind::ResourceGeneric, what)))
    }

    async fn update(
        &self,
        name: &str,
        version: u64,
        value: Document,
    ) -> Result<(Secret, bool), Fault> {
        let what = format!("update secret {name:?}");
        let last = match self.read(&what, name).await? {
            Found::Secret(secret) if secret.version == version => version,
            Found::Secret(secret) if secret.value == value => return Ok((secret, false)),
            Found::Secret(secret) => return Err(other_version(name, version, secret.version)),
            Found::None { last } if version == 0 => last,
            Found::None { .. } => return Err(other_version(name, version, 0)),
        };
        match self.write(&what, name, last, &value).await? {
            Written::Version(version) => Ok((Secret { version, value }, true)),
            Written::Conflict(fault) => Err(fault),
        }
    }

    async fn delete(&self, name: &str) -> Result<bool, Fault> {
        let what = format!("delete secret {name:?}");
        let Found::Secret(Secret { version, .. }) = self.read(&what, name).await? else {
            return Ok(false);
        };
        // Delete only this version, so that a later write by another client is kept.
        let body = json!({"versions": [version]}).to_string();
        let reply = self
            .ask(
                &what,
                &Method::POST,
                &self.path("delete", name),
                Some(&body),
            )
            .await?;
        if reply.is_success() {
            Ok(true)
        } else {
            Err(refusal(&what, &reply))
        }
    }

    async fn delete_all(&self, folder: &str) -> Result<(), Fault> {
        let what = format!("delete the secrets below {folder:?}");
        let mut folders = vec![self.folder(folder)];
        while let Some(folder) = folders.pop() {
            for key in self.list(&what, &folder).await? {
                let path = format!("{folder}/{}", plain(key.trim_end_matches('/')));
                if key.ends_with('/') {
                    folders.push(path);
                    continue;
                }
                // This deletes all versions of the secret.
                let reply = self.ask(&what, &Method::DELETE, &path, None).await?;
                if !reply.is_success() && reply.status != 404 {
                    return Err(refusal(&what, &reply));
                }
            }
        }
        Ok(())
    }

    async fn folders(&self, folder: &str) -> Result<BTreeSet<String>, Fault> {
        let what = format!("list the secrets below {folder:?}");
        let keys = self.list(&what, &self.folder(folder)).await?;
        let folders = keys.iter().filter_map(|key| key.strip_suffix('/'));
        Ok(folders.map(str::to_owned).collect())
    }

    async fn probe(&self) -> Result<(), Fault> {
        const WHAT: &str = "the secret store";
        let failed = |failure: VaultFailure| failure.fault(Step::Login, WHAT);
        self.client.probe().await.map_err(failed)?;
        // The health check does not cover the login, the active node or the storage backend.
        let session = self.sessions.current().await?;
        if !self.sessions.is_known(&session).await? {
            self.sessions.forget(&session);
            self.sessions.current().await?;
        }
        match self.check_mount(WHAT, "probe").await {
            Err(fault) if fault.kind == FaultKind::SecretstoreUnavailable => Err(fault),
            // Permission errors are reported per request.
            _ => Ok(()),
        }
    }
}

impl Drop for VaultSecretStore {
    fn drop(&mut self) {
        self.sessions.end();
    }
}

fn unavailable(message: String) -> Fault {
    Fault::new(FaultKind::SecretstoreUnavailable, message)
}

/// Returns the fault for an unsuccessful response.
fn refusal(what: &str, reply: &Reply) -> Fault {
    let mut fault = reply.to_failure().fault(Step::Request, what);
    if reply.status == 403 {
        fault.message += "; a policy of the host's token has to allow it";
    }
    fault
}

/// Extracts the value from the fields of a secret.
fn value_of(data: &RawValue) -> Result<Document, configurator_core::document::DocumentError> {
    let ours = serde_json::from_str::<Field>(data.get())
        .ok()
        .and_then(|field| Document::parse(field.json).ok());
    match ours {
        Some(value) => Ok(value),
        None => Document::parse(data.get()),
    }
}

fn check_path(setting: &'static str, path: &str) -> Result<(), VaultError> {
    if is_path(path) {
        Ok(())
    } else {
        Err(VaultError::Path {
            setting,
            path: path.to_owned(),
        })
    }
}

fn check_credential(setting: &'static str, text: bool, file: bool) -> Result<(), VaultError> {
    if text == file {
        Err(VaultError::Credential { setting })
    } else {
        Ok(())
    }
}
