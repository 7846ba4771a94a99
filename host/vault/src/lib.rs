//! The secret store on Vault's KV version 2 engine.
//!
//! Every write is a check-and-set. If a response is lost, the call fails, and the next attempt reads the secret to learn the outcome.

mod client;
mod failure;
mod grant;
mod metadata;
mod name;
mod options;
mod session;

use std::collections::BTreeSet;
use std::sync::{Arc, Once};

use async_trait::async_trait;
use configurator_core::document::Document;
use configurator_core::fault::{Fault, FaultKind};
use configurator_sinks::random::random;
use configurator_sinks::secretstore::{
    STATE_KEY, Secret, SecretStore, is_host_secret, version_conflict,
};
use configurator_store::format::{self, FormatError};
use configurator_tasks::clock::{Clock, SystemClock};
use percent_encoding::percent_decode_str;
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;
use tokio::sync::OnceCell;

pub use self::client::VaultError;
use self::client::{Client, Request, VaultResponse};
use self::failure::{ErrorHint, Step, VaultFailure};
pub use self::grant::VaultGrant;
use self::metadata::Metadata;
use self::name::{encode_path, is_path, name_of, path_of};
pub use self::options::{SecretText, VaultAuth, VaultOptions};
use self::session::Sessions;

/// The maximum number of attempts to create a secret that other clients write concurrently.
const MAX_CONFLICTS: u32 = 8;

/// A secret store on Vault's KV version 2 engine.
///
/// The store writes a value as text in the field `json`, so that Vault returns it unchanged. If another client wrote a secret, the value
/// consists of the secret's fields. A deletion hides the current version and does not reset the version numbers.
pub struct VaultSecretStore {
    client: Arc<Client>,
    sessions: Arc<Sessions>,
    mount: String,
    prefix: String,
    /// A marker that the store sets once it has confirmed that the mount is version 2.
    is_mount_checked: OnceCell<()>,
    expiry_warning: Once,
    /// The grants, each with a store that reads its mount.
    grants: Vec<(VaultGrant, Self)>,
    /// True if this store reads the mount of a grant.
    is_grant: bool,
}

/// The result of looking up a name.
enum Lookup {
    /// A secret.
    Secret(Secret, Metadata),
    /// No secret is readable. The metadata describes the last version, if Vault has a record of the name.
    None(Metadata),
}

/// The result of a write with check-and-set.
enum WriteOutcome {
    /// The write succeeded with this version.
    Version(Metadata),
    /// Another client wrote first.
    Conflict(Fault),
}

#[derive(Deserialize)]
struct Data<T> {
    data: Option<T>,
}

#[derive(Deserialize)]
struct StoredSecret<'a> {
    #[serde(borrow)]
    data: &'a RawValue,
    metadata: Metadata,
}

/// The body of a 404. For a deleted secret, it contains the version. For a secret that never existed, it contains an empty error list.
#[derive(Deserialize)]
struct NotFoundBody {
    data: Option<DeletedSecret>,
    errors: Option<Vec<String>>,
}

#[derive(Deserialize)]
struct DeletedSecret {
    metadata: Metadata,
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

/// The field that holds the format version of a secret. The store omits it for version 2, because a host of the first release would
/// take it for a part of the value.
#[derive(Deserialize)]
struct FormatField {
    #[serde(rename = "configurator.dev/format-version")]
    version: String,
}

impl VaultSecretStore {
    /// Creates a store with these options. It contacts no server until the first request.
    ///
    /// TLS uses the process's default cryptographic provider. If the process has none, this installs `ring`.
    ///
    /// # Errors
    /// Fails if an option is invalid, or the store cannot read the CA file.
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
                check_path("auth.mount", mount)?;
                check_credential("secret_id", secret_id.is_some(), secret_id_file.is_some())?;
            }
            VaultAuth::Kubernetes { mount, .. } => check_path("auth.mount", mount)?,
        }
        let seed = u64::from_le_bytes(random::<8>().map_err(VaultError::Random)?);
        let sessions = Sessions::new(client.clone(), options.auth, Arc::new(clock), seed);
        let store_at = |mount: &str, prefix: &str, is_grant: bool| Self {
            sessions: sessions.clone(),
            client: client.clone(),
            mount: mount.trim_matches('/').to_owned(),
            prefix: prefix.to_owned(),
            is_mount_checked: OnceCell::new(),
            expiry_warning: Once::new(),
            grants: Vec::new(),
            is_grant,
        };
        let mut store = store_at(&mount, &prefix, false);
        for grant in options.grants {
            grant.check()?;
            let reader = store_at(grant.mount.as_ref().unwrap_or(&mount), "", true);
            store.grants.push((grant, reader));
        }
        Ok(store)
    }

    /// Returns the store and the path that a granted name stands for.
    fn granted(&self, name: &str) -> Option<(&Self, String)> {
        self.grants
            .iter()
            .find_map(|(grant, reader)| Some((reader, grant.resolve(name)?)))
    }

    /// Looks up the secret with this name.
    async fn read(&self, subject: &str, name: &str) -> Result<Lookup, Fault> {
        self.is_mount_checked
            .get_or_try_init(|| self.check_mount(subject, name))
            .await?;
        let response = self
            .send(subject, &Method::GET, &self.path("data", name), None)
            .await?;
        let failed = |failure: VaultFailure| failure.fault(Step::Request, subject);
        match response.status {
            200 => {
                let stored: Data<StoredSecret<'_>> = response.read().map_err(failed)?;
                let Some(StoredSecret { data, metadata }) = stored.data else {
                    return Err(failed(response.unreadable()));
                };
                // The host's layout does not apply to the secrets of others.
                let value = if self.is_grant {
                    Document::parse(data.get())
                } else {
                    check_format(data).map_err(|error| {
                        Fault::new(FaultKind::ResourceGeneric, format!("{subject}: {error}"))
                    })?;
                    value_of(data)
                };
                self.warn_of_expiry(name, &metadata);
                let secret = Secret {
                    version: metadata.secret_version(),
                    value: value.map_err(|error| {
                        Fault::new(
                            FaultKind::ResourceGeneric,
                            format!("{subject}: the value is {error}"),
                        )
                    })?,
                };
                Ok(Lookup::Secret(secret, metadata))
            }
            404 => match self.confirm_absence(subject, &response)? {
                last if name == STATE_KEY && last.version > 0 => Err(self.hidden_state_key(&last)),
                last => Ok(Lookup::None(last)),
            },
            _ => Err(refusal(subject, &response)),
        }
    }

    fn warn_of_expiry(&self, name: &str, metadata: &Metadata) {
        if metadata.expires() && !self.is_grant {
            self.expiry_warning.call_once(|| {
                tracing::warn!(
                    "Vault will expire the secret {name:?}, and possibly others; {}",
                    self.remedy(name, metadata)
                );
            });
        }
    }

    /// Returns the fault for a state key that Vault no longer returns. Like a wrong mount, this counts as an outage, so the runs resume
    /// when the operator restores the key.
    fn hidden_state_key(&self, last: &Metadata) -> Fault {
        unavailable(format!(
            "the state key has expired or was deleted in Vault, and a new key would invalidate all inventories and machine states; {}. As a last resort, remove its record with `vault kv metadata delete`, and run `configurator store import` or `configurator store reseal`",
            self.remedy(STATE_KEY, last)
        ))
    }

    /// Returns the version that a new secret replaces. Fails if that version has expired, because its value may still be in use. The host
    /// may replace its own histories of sets.
    fn version_to_replace(&self, name: &str, last: &Metadata) -> Result<u64, Fault> {
        if !last.expires() || is_host_secret(name) {
            return Ok(last.version);
        }
        let message = format!(
            "the secret {name:?} has expired in Vault, and its value may still be in use; {}, or use `destroy` instead of `undelete` to allow a new value",
            self.remedy(name, last)
        );
        Err(Fault::new(FaultKind::ResourceGeneric, message))
    }

    /// Describes how an operator restores a version.
    fn remedy(&self, name: &str, metadata: &Metadata) -> String {
        let (mount, version) = (&self.mount, metadata.version);
        let encoded = path_of(&self.prefix, name);
        let path = percent_decode_str(&encoded)
            .decode_utf8_lossy()
            .replace('\'', r"'\''");
        match metadata.destroyed {
            true => {
                format!("version {version} is destroyed, so restore '{mount}/{path}' from a backup")
            }
            false => format!(
                "make sure that `delete_version_after` is 0s on the mount and on the secret, then run `vault kv undelete -mount={mount} -versions={version} '{path}'`"
            ),
        }
    }

    /// Checks that a 404 comes from the KV engine. A 404 from a proxy does not prove that a secret or folder is absent.
    ///
    /// Returns the metadata of a deleted secret, and otherwise version 0.
    fn confirm_absence(&self, subject: &str, response: &VaultResponse) -> Result<Metadata, Fault> {
        if response.error_hint() == ErrorHint::NoHandler {
            return Err(self.no_mount(subject));
        }
        let failed = |failure: VaultFailure| failure.fault(Step::Request, subject);
        let NotFoundBody { data, errors } = response.read().map_err(failed)?;
        match (data, errors) {
            (Some(deleted), _) => Ok(deleted.metadata),
            (None, Some(errors)) if errors.is_empty() => Ok(Metadata::default()),
            (None, _) => Err(failed(response.unreadable())),
        }
    }

    /// Checks that the mount is KV version 2. Version 1 reports a missing secret just as version 2 does, but its writes overwrite existing
    /// secrets. A wrong mount affects the whole host. No object change can fix it, so the store counts as unavailable until the operator
    /// corrects the mount.
    async fn check_mount(&self, subject: &str, name: &str) -> Result<(), Fault> {
        let path = format!("sys/internal/ui/mounts/{}", encode_path(&self.mount));
        let response = self.send(subject, &Method::GET, &path, None).await?;
        let failed = |failure: VaultFailure| failure.fault(Step::Request, subject);
        if response.status == 403 {
            // Vault returns 403 both for a missing mount and for a mount on which the token has no permissions.
            let response = self
                .send(subject, &Method::GET, &self.path("data", name), None)
                .await?;
            return Err(match response.error_hint() {
                ErrorHint::NoHandler => self.no_mount(subject),
                _ if response.is_success() || response.status == 404 => Fault::new(
                    FaultKind::ResourcePermission,
                    format!(
                        "{subject}: cannot look up the Vault engine at {}/: allow reading {path}",
                        self.mount
                    ),
                ),
                _ => refusal(subject, &response),
            });
        }
        if !response.is_success() {
            return Err(refusal(subject, &response));
        }
        let mount: Data<Mount> = response.read().map_err(failed)?;
        let Some(mount) = mount.data else {
            return Err(failed(response.unreadable()));
        };
        if mount.path.trim_end_matches('/') != self.mount {
            return Err(self.no_mount(subject));
        }
        let version = mount.options.and_then(|options| options.version);
        match (mount.engine.as_str(), version.as_deref()) {
            ("kv", Some("2")) => Ok(()),
            ("kv" | "generic", _) => Err(self.unversioned_mount(subject)),
            (engine, _) => Err(self.wrong_mount(format!(
                "{subject}: the engine that Vault has mounted at {}/ is {engine:?}; set `mount` to the path of a KV version 2 engine",
                self.mount
            ))),
        }
    }

    /// Returns the fault for an unusable mount. The mount of a grant must not park the runs that need only the store.
    fn wrong_mount(&self, message: String) -> Fault {
        match self.is_grant {
            true => Fault::new(FaultKind::ResourceGeneric, message + " in `vault.grants`"),
            false => unavailable(message),
        }
    }

    fn no_mount(&self, subject: &str) -> Fault {
        self.wrong_mount(format!(
            "{subject}: Vault has nothing mounted at {mount}/: mount a KV engine of version 2 there with `vault secrets enable -path={mount} kv-v2`, or correct the setting `mount`",
            mount = self.mount
        ))
    }

    fn unversioned_mount(&self, subject: &str) -> Fault {
        self.wrong_mount(format!(
            "{subject}: the KV engine that Vault has mounted at {mount}/ is version 1, which lacks check-and-set: upgrade it with `vault kv enable-versioning {mount}`, or correct the setting `mount`",
            mount = self.mount
        ))
    }

    /// Returns Vault's path for a folder, without the trailing `/`.
    fn folder(&self, folder: &str) -> String {
        self.path("metadata", folder.trim_end_matches('/'))
    }

    /// Writes a value with check-and-set on version `last_version`.
    async fn write(
        &self,
        subject: &str,
        name: &str,
        last_version: u64,
        value: &Document,
    ) -> Result<WriteOutcome, Fault> {
        let body = json!({"options": {"cas": last_version}, "data": {"json": value.as_str()}});
        let path = self.path("data", name);
        let response = self
            .send(subject, &Method::POST, &path, Some(&body.to_string()))
            .await?;
        if response.status == 204 {
            // Only KV version 1 responds with 204, so the mount has changed since the check.
            return Err(self.unversioned_mount(subject));
        }
        let failed = |failure: VaultFailure| failure.fault(Step::Request, subject);
        if response.is_success() {
            let written: Data<Metadata> = response.read().map_err(failed)?;
            return match written.data {
                Some(metadata) => {
                    self.warn_of_expiry(name, &metadata);
                    Ok(WriteOutcome::Version(metadata))
                }
                None => Err(failed(response.unreadable())),
            };
        }
        match response.error_hint() {
            ErrorHint::CheckAndSet => Ok(WriteOutcome::Conflict(failed(response.to_failure()))),
            ErrorHint::NoHandler => Err(self.no_mount(subject)),
            ErrorHint::Upgrading
            | ErrorHint::NoActiveNode
            | ErrorHint::MaxTtlReached
            | ErrorHint::TooLarge
            | ErrorHint::Generic => Err(refusal(subject, &response)),
        }
    }

    async fn keys(&self, subject: &str, folder: &str) -> Result<Vec<String>, Fault> {
        let list = Method::from_bytes(b"LIST")
            .map_err(|error| Fault::new(FaultKind::ResourceGeneric, error.to_string()))?;
        let response = self.send(subject, &list, folder, None).await?;
        match response.status {
            200 => {
                let failed = |failure: VaultFailure| failure.fault(Step::Request, subject);
                let listed: Data<Keys> = response.read().map_err(failed)?;
                let listed = listed.data.ok_or_else(|| failed(response.unreadable()))?;
                Ok(listed.keys)
            }
            404 => self.confirm_absence(subject, &response).map(|_| Vec::new()),
            _ => Err(refusal(subject, &response)),
        }
    }

    fn path(&self, kind: &str, name: &str) -> String {
        let secret_path = path_of(&self.prefix, name);
        format!("{}/{kind}/{secret_path}", encode_path(&self.mount))
    }

    /// Sends a request with the current login. If Vault refuses it, logs in again and resends the request, because the login may have
    /// ended or lack a new policy. This is safe because Vault did not execute the request.
    async fn send(
        &self,
        subject: &str,
        method: &Method,
        path: &str,
        body: Option<&str>,
    ) -> Result<VaultResponse, Fault> {
        let session = self.sessions.current().await?;
        let send = async |session: &session::Session| {
            let request = Request {
                method,
                path,
                token: Some(session.token()),
                credential: None,
                body,
            };
            let response = self.client.send(request).await;
            response.map_err(|failure| failure.fault(Step::Request, subject))
        };
        let response = send(&session).await?;
        if response.status != 403 {
            return Ok(response);
        }
        if !self.sessions.is_superseded(&session) && self.sessions.is_accepted(&session).await? {
            return match self.sessions.after_denial(&session).await {
                Some(newer) => send(&newer).await,
                None => Ok(response),
            };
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
            Lookup::Secret(secret, _) => Ok(Some(secret)),
            Lookup::None(_) => Ok(None),
        }
    }

    fn is_granted(&self, name: &str) -> bool {
        self.granted(name).is_some()
    }

    async fn get_granted(&self, name: &str) -> Result<Option<Secret>, Fault> {
        let Some((reader, path)) = self.granted(name) else {
            return Ok(None);
        };
        if reader.mount == self.mount && grant::is_in_store(&path, &self.prefix) {
            let message = format!(
                "a grant cannot reach {path:?}, which belongs to the host's store; correct `vault.grants`"
            );
            return Err(Fault::new(FaultKind::ResourcePermission, message));
        }
        reader.get(&path).await
    }

    async fn create(&self, name: &str, value: Document) -> Result<(Secret, bool), Fault> {
        let subject = format!("create secret {name:?}");
        let mut conflict = None;
        for _ in 0..MAX_CONFLICTS {
            let last_version = match self.read(&subject, name).await? {
                Lookup::Secret(secret, _) => return Ok((secret, false)),
                Lookup::None(last) => self.version_to_replace(name, &last)?,
            };
            match self.write(&subject, name, last_version, &value).await? {
                WriteOutcome::Version(written) => {
                    return Ok((
                        Secret {
                            version: written.secret_version(),
                            value,
                        },
                        true,
                    ));
                }
                WriteOutcome::Conflict(fault) => conflict = Some(fault),
            }
        }
        Err(conflict.unwrap_or_else(|| Fault::new(FaultKind::ResourceGeneric, subject)))
    }

    async fn update(
        &self,
        name: &str,
        version: u64,
        value: Document,
    ) -> Result<(Secret, bool), Fault> {
        let subject = format!("update secret {name:?}");
        let last_version = match self.read(&subject, name).await? {
            Lookup::Secret(secret, last) if secret.version == version => last.version,
            Lookup::Secret(secret, _) if secret.value == value => return Ok((secret, false)),
            Lookup::Secret(secret, _) => {
                return Err(version_conflict(name, version, secret.version));
            }
            Lookup::None(last) if version == 0 => self.version_to_replace(name, &last)?,
            Lookup::None(_) => return Err(version_conflict(name, version, 0)),
        };
        match self.write(&subject, name, last_version, &value).await? {
            WriteOutcome::Version(written) => Ok((
                Secret {
                    version: written.secret_version(),
                    value,
                },
                true,
            )),
            WriteOutcome::Conflict(fault) => Err(fault),
        }
    }

    async fn delete(&self, name: &str) -> Result<bool, Fault> {
        let subject = format!("delete secret {name:?}");
        let Lookup::Secret(_, Metadata { version, .. }) = self.read(&subject, name).await? else {
            return Ok(false);
        };
        // Delete only this version, to keep a later write by another client.
        let body = json!({"versions": [version]}).to_string();
        let response = self
            .send(
                &subject,
                &Method::POST,
                &self.path("delete", name),
                Some(&body),
            )
            .await?;
        if response.is_success() {
            Ok(true)
        } else {
            Err(refusal(&subject, &response))
        }
    }

    async fn delete_all(&self, folder: &str) -> Result<(), Fault> {
        let subject = format!("delete the secrets below {folder:?}");
        let mut folders = vec![self.folder(folder)];
        while let Some(folder) = folders.pop() {
            for key in self.keys(&subject, &folder).await? {
                let path = format!("{folder}/{}", encode_path(key.trim_end_matches('/')));
                if key.ends_with('/') {
                    folders.push(path);
                    continue;
                }
                // This deletes all versions of the secret.
                let response = self.send(&subject, &Method::DELETE, &path, None).await?;
                if response.status == 404 {
                    self.confirm_absence(&subject, &response)?;
                } else if !response.is_success() {
                    return Err(refusal(&subject, &response));
                }
            }
        }
        Ok(())
    }

    async fn folders(&self, folder: &str) -> Result<BTreeSet<String>, Fault> {
        let subject = format!("list the secrets below {folder:?}");
        let keys = self.keys(&subject, &self.folder(folder)).await?;
        let folders = keys.iter().filter_map(|key| key.strip_suffix('/'));
        Ok(folders.map(str::to_owned).collect())
    }

    async fn list(&self) -> Result<Vec<String>, Fault> {
        let root = format!("{}/metadata/{}", self.mount, self.prefix);
        let root = root.trim_end_matches('/');
        let mut folders = vec![String::new()];
        let mut names = Vec::new();
        while let Some(folder) = folders.pop() {
            let path = format!("{root}/{folder}");
            let subject = format!("list {path}");
            for key in self.keys(&subject, &encode_path(&path)).await? {
                let below = format!("{folder}{key}");
                match key.ends_with('/') {
                    true => folders.push(below),
                    false => names.push(name_of(&below)),
                }
            }
        }
        names.sort();
        Ok(names)
    }

    async fn restore(&self, name: &str, secret: Secret) -> Result<(), Fault> {
        let subject = format!("restore secret {name:?}");
        let stored = match self.read(&subject, name).await? {
            Lookup::Secret(stored, last) if stored.value == secret.value => last,
            Lookup::Secret(_, last) | Lookup::None(last) => match self
                .write(&subject, name, last.version, &secret.value)
                .await?
            {
                WriteOutcome::Version(written) => written,
                WriteOutcome::Conflict(fault) => return Err(fault),
            },
        };
        if stored.secret_version() >= secret.version {
            return Ok(());
        }
        let subject = format!("write the metadata of secret {name:?}");
        let body = json!({"custom_metadata": stored.raised_to(secret.version)}).to_string();
        let path = self.path("metadata", name);
        let response = self
            .send(&subject, &Method::POST, &path, Some(&body))
            .await?;
        match response.is_success() {
            true => Ok(()),
            false => Err(refusal(&subject, &response)),
        }
    }

    async fn probe(&self) -> Result<(), Fault> {
        const SUBJECT: &str = "the secret store";
        let failed = |failure: VaultFailure| failure.fault(Step::Login, SUBJECT);
        self.client.probe().await.map_err(failed)?;
        // The health check does not cover the login, the active node or the storage backend.
        let session = self.sessions.current().await?;
        if !self.sessions.is_accepted(&session).await? {
            self.sessions.forget(&session);
            self.sessions.current().await?;
        }
        match self.check_mount(SUBJECT, "probe").await {
            Err(fault) if fault.kind == FaultKind::SecretstoreUnavailable => Err(fault),
            // Each request reports its own permission errors.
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
fn refusal(subject: &str, response: &VaultResponse) -> Fault {
    let mut fault = response.to_failure().fault(Step::Request, subject);
    if response.status == 403 {
        fault.message += "; allow this request in a Vault policy for the host's token";
    } else if response.error_hint() == ErrorHint::TooLarge {
        fault.message += "; store a smaller value, or raise Vault's limit";
    }
    fault
}

/// Checks the format version among the fields of a secret. The store reads a secret before it changes it, so this also guards writes.
fn check_format(data: &RawValue) -> Result<(), FormatError> {
    match serde_json::from_str(data.get()) {
        Ok(FormatField { version }) => format::check(&version, "the secret"),
        Err(_) => Ok(()),
    }
}

/// Extracts the value from the fields of a secret.
fn value_of(data: &RawValue) -> Result<Document, configurator_core::document::DocumentError> {
    let wrapped = serde_json::from_str::<Field>(data.get())
        .ok()
        .and_then(|field| Document::parse(field.json).ok());
    match wrapped {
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
