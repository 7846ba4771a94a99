//! Reads and watches the text of `spec.module.source`.

pub(crate) mod history;

use std::collections::BTreeMap;

use configurator_cluster::objects;
use configurator_core::request::ObjectRef;
use configurator_guest::bytes::ModuleBytes;
use configurator_modules::source_code::{encode_declared, text_in, text_in_manifest};
use configurator_resource::{ConfiguratorSpec, SourceConfigMapSpec, SourceSpec};
use futures::future::{BoxFuture, select_all};
use futures::{FutureExt as _, StreamExt as _};
use k8s_openapi::api::core::v1::ConfigMap;
use kube::{Api, Client};
use serde_json::Value;

use crate::telemetry::report::reason::Reason;
use crate::telemetry::report::verdicts::Refusal;
use crate::watching::informers::Watch;
use crate::watching::informers::updates::{self, Update};

/// The used keys of one ConfigMap, each with its text or the reason why it has none.
type Texts = Vec<(SourceConfigMapSpec, Result<String, String>)>;

/// The source code in a Configurator's ConfigMaps, as one load has read it.
pub(crate) struct SourceTexts(BTreeMap<ObjectRef, Texts>);

impl SourceTexts {
    /// Reads each ConfigMap once, so that the modules in it change together. A missing one is an error of [`module`](Self::module).
    pub(crate) async fn read(client: &Client, spec: &ConfiguratorSpec) -> Result<Self, Refusal> {
        let mut wanted = BTreeMap::<ObjectRef, Vec<SourceConfigMapSpec>>::new();
        for location in spec
            .all_modules()
            .filter_map(|module| module.spec.source_config_map())
        {
            wanted
                .entry(location.object())
                .or_default()
                .push(location.clone());
        }
        let mut read = BTreeMap::new();
        for (key, locations) in wanted {
            let api = Api::<ConfigMap>::namespaced(client.clone(), &key.namespace);
            let map = api.get_opt(&key.name).await.map_err(|error| {
                let error = objects::describe_error(&error);
                let message =
                    format!("the ConfigMap {key} cannot be read; the host retries: {error}");
                Refusal::temporary(Reason::ModuleNotFound, message)
            })?;
            let texts = locations
                .iter()
                .map(|location| (location.clone(), text_in(map.as_ref(), location)));
            read.insert(key, texts.collect());
        }
        Ok(Self(read))
    }

    /// Takes the texts from a manifest instead, for a preview. Returns false unless the manifest is one of the ConfigMaps.
    pub(crate) fn assume(&mut self, manifest: &Value) -> bool {
        let mut is_used = false;
        for (location, text) in self.0.values_mut().flatten() {
            if let Some(assumed) = text_in_manifest(manifest, location) {
                (*text, is_used) = (assumed, true);
            }
        }
        is_used
    }

    /// Returns the module of the declared text, or the reason why the text is missing.
    pub(crate) fn module(&self, source: &SourceSpec) -> Result<ModuleBytes, String> {
        let mut texts = self.0.values().flatten();
        let text = match texts.find(|(location, _)| source.config_map.as_ref() == Some(location)) {
            Some((_, text)) => text.as_deref().map_err(String::clone)?,
            None => source.inline.as_deref().unwrap_or_default(),
        };
        Ok(encode_declared(source, text))
    }

    /// Returns a future that ends when a text differs from the one that was read. Returns `None` if there is no ConfigMap.
    pub(crate) fn edited(&self, client: &Client, seed: u64) -> Option<BoxFuture<'static, ()>> {
        let watches = self.0.clone().into_iter();
        let watches =
            watches.map(|(key, texts)| until_edited(client.clone(), key, texts, seed).boxed());
        (!self.0.is_empty()).then(|| select_all(watches).map(drop).boxed())
    }
}

/// Watches one ConfigMap. While the watch fails, reads the ConfigMap after each attempt, so that no edit goes unnoticed.
async fn until_edited(client: Client, key: ObjectRef, texts: Texts, seed: u64) {
    let api = Api::<ConfigMap>::namespaced(client, &key.namespace);
    let watch = Watch::new(api.clone()).fields(&objects::name_selector(&key.name));
    let mut updates = updates::atomic::<_, _, Vec<_>>(watch.events(seed), std::convert::identity);
    let mut has_warned = false;
    while let Some(update) = updates.next().await {
        let map = match update {
            Update::Listed(mut maps) => maps.pop(),
            Update::Applied(map) => Some(map),
            Update::Deleted(_) => None,
            Update::Failed(error) => {
                if error.is_denial() && !std::mem::replace(&mut has_warned, true) {
                    tracing::warn!(config_map = %key, "edits of this source code take effect late; grant list and watch on the ConfigMap, as `configurator rbac` does");
                }
                match api.get_opt(&key.name).await {
                    Ok(map) => map,
                    // The next load reports the missing permission.
                    Err(kube::Error::Api(status)) if status.code == 403 => return,
                    Err(_) => continue,
                }
            }
        };
        if texts
            .iter()
            .any(|(location, text)| text_in(map.as_ref(), location) != *text)
        {
            return;
        }
    }
}
