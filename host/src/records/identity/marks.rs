//! Writes and verifies [identity marks](configurator_core::restore).

use std::collections::HashMap;
use std::num::NonZeroU64;
use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects::hash;
use configurator_core::configurator::Configurator;
use configurator_core::fault::Fault;
use configurator_core::field_manager;
use configurator_core::request::ObjectRef;
use configurator_core::restore::{self, Identity, Mark};
use configurator_core::time::Timestamp;
use kube::api::{Api, DynamicObject, Patch, PatchParams};
use parking_lot::Mutex;
use serde_json::json;

use super::Origins;
use crate::records::seal::HostKey;

/// The time for which the host writes no mark in a namespace after a refusal.
const REFUSAL_BACKOFF: Duration = Duration::from_mins(5);

/// The marks of one Configurator.
pub(crate) struct Marks {
    pub(crate) annotation: String,
    /// `None` if the marks have no seal.
    key: Option<Arc<HostKey>>,
    origins: Arc<Origins>,
    /// The end of the backoff, by namespace.
    refused: Mutex<HashMap<String, Timestamp>>,
}

impl Marks {
    pub(crate) fn new(
        configurator: &Configurator,
        key: Arc<HostKey>,
        origins: Arc<Origins>,
    ) -> Self {
        Self {
            annotation: restore::annotation(&configurator.key),
            key: restore::is_sealed(configurator).then_some(key),
            origins,
            refused: Mutex::default(),
        }
    }

    /// Returns the mark that an object should have.
    pub(crate) async fn text(&self, object: &ObjectRef, uid: &str) -> Result<String, Fault> {
        let is_carried = self.origins.get(uid).is_some();
        self.text_for(object, self.origins.current(uid), is_carried)
            .await
    }

    pub(crate) async fn text_for(
        &self,
        object: &ObjectRef,
        identity: Identity,
        is_carried: bool,
    ) -> Result<String, Fault> {
        let mut mark = Mark {
            object: object.clone(),
            identity,
            is_carried,
            seal: String::new(),
        };
        if let Some(key) = &self.key {
            mark.seal = key
                .get()
                .await?
                .seal(&[b"identity", self.sealed_text(&mark).as_bytes()]);
        }
        Ok(mark.to_string())
    }

    /// Returns whether a host wrote this mark for a Configurator of this name.
    pub(crate) async fn verify(&self, mark: &Mark) -> Result<bool, Fault> {
        let Some(key) = &self.key else {
            return Ok(true);
        };
        Ok(key.get().await?.verify(
            &[b"identity", self.sealed_text(mark).as_bytes()],
            &mark.seal,
        ))
    }

    fn sealed_text(&self, mark: &Mark) -> String {
        let unsealed = Mark {
            seal: String::new(),
            ..mark.clone()
        };
        format!("{}={unsealed}", self.annotation)
    }

    /// Returns the mark to write, unless the object has it or the API has just refused one. `seen` is the [digest](Self::digest) of its
    /// annotation.
    pub(crate) async fn due(
        &self,
        object: &ObjectRef,
        uid: &str,
        seen: Option<NonZeroU64>,
        now: Timestamp,
    ) -> Result<Option<String>, Fault> {
        if self
            .refused
            .lock()
            .get(&object.namespace)
            .is_some_and(|end| now < *end)
        {
            return Ok(None);
        }
        let text = self.text(object, uid).await?;
        Ok((seen != Self::digest(&text)).then_some(text))
    }

    /// Writes a mark, and returns the object's resource version.
    pub(crate) async fn write(
        &self,
        api: &Api<DynamicObject>,
        name: &str,
        uid: &str,
        text: &str,
    ) -> kube::Result<String> {
        let patch = json!({"metadata": {"uid": uid, "annotations": {&self.annotation: text}}});
        let params = PatchParams {
            field_manager: Some(field_manager::HOST.to_owned()),
            ..PatchParams::default()
        };
        let written = api
            .patch_metadata(name, &params, &Patch::Merge(&patch))
            .await?;
        Ok(written.metadata.resource_version.unwrap_or_default())
    }

    /// Returns the digest of an annotation, or `None` if it is empty.
    pub(crate) fn digest(text: &str) -> Option<NonZeroU64> {
        (!text.is_empty()).then(|| NonZeroU64::new(hash(text)).unwrap_or(NonZeroU64::MIN))
    }

    /// Starts the backoff, and returns whether this is the worker's first refusal.
    pub(crate) fn record_refusal(&self, namespace: &str, now: Timestamp) -> bool {
        let mut refused = self.refused.lock();
        let is_first = refused.is_empty();
        refused.retain(|_, end| now < *end);
        refused.insert(namespace.to_owned(), now.after(REFUSAL_BACKOFF));
        is_first
    }
}
