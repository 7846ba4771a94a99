//! Writes a webhook configuration, and tracks whose webhooks the cluster has accepted.

use std::collections::{BTreeMap, BTreeSet};

use kube::ResourceExt as _;
use kube::api::{Api, DynamicObject, PostParams};
use serde_json::{Value, json};

use super::configuration::webhook_name;
use super::registry::Entries;
use crate::objects::{self, items};
use crate::resource;

/// The outcome of one pass of the registrar.
#[derive(Default, PartialEq, Eq)]
pub(crate) struct Registration {
    /// The generation whose handlers the pass saw, by the uid of the Configurator.
    generations: BTreeMap<String, Option<i64>>,
    /// The names of the webhooks that are not written yet.
    pending: BTreeSet<String>,
    /// The errors of single webhooks, by name.
    pub(super) refused: BTreeMap<String, String>,
    /// The errors that affect all webhooks.
    pub(super) failures: Vec<String>,
}

impl Registration {
    pub(super) fn new(entries: &Entries) -> Self {
        let loaded = entries.values().filter_map(|entry| entry.handlers.as_ref());
        let generations = loaded.map(|handlers| {
            (
                handlers.declared.uid().unwrap_or_default(),
                handlers.declared.metadata.generation,
            )
        });
        Self {
            generations: generations.collect(),
            ..Self::default()
        }
    }

    /// Returns whether the cluster has the webhooks of this generation, or the error that prevents it.
    pub(crate) fn includes(&self, declared: &resource::Configurator) -> Result<bool, &str> {
        let name = webhook_name(&declared.key());
        if let Some(error) = self.refused.get(&name).or(self.failures.first()) {
            return Err(error.as_str());
        }
        let generation = self.generations.get(&declared.uid().unwrap_or_default());
        Ok(generation == Some(&declared.metadata.generation) && !self.pending.contains(&name))
    }

    pub(super) fn errors(&self) -> impl Iterator<Item = &String> {
        self.failures.iter().chain(self.refused.values())
    }

    /// Notes the `wanted` webhooks that a configuration lacks. Ignores the selectors, because some clusters rewrite them.
    pub(super) fn compare(&mut self, configuration: &DynamicObject, wanted: &[Value]) {
        let current = by_name(items(&configuration.data, "/webhooks"));
        for (name, webhook) in by_name(wanted) {
            let is_same = |other: &Value| {
                ["clientConfig", "rules", "failurePolicy"]
                    .into_iter()
                    .all(|field| other.get(field) == webhook.get(field))
            };
            if !current.get(&name).is_some_and(is_same) {
                self.pending.insert(name);
            }
        }
    }

    /// Writes the `wanted` webhooks. If the cluster refuses them together, writes them one by one, so that no tenant holds up another.
    pub(super) async fn write(
        &mut self,
        api: &Api<DynamicObject>,
        configuration: &mut DynamicObject,
        wanted: &[Value],
    ) -> kube::Result<()> {
        let mut wanted = by_name(wanted);
        match replace(api, configuration, wanted.clone()).await {
            Err(error) if is_refusal(&error) => {}
            written => return written,
        }
        let mut kept = by_name(items(&configuration.data, "/webhooks"));
        kept.retain(|name, _| wanted.contains_key(name));
        replace(api, configuration, kept.clone()).await?;
        wanted.retain(|name, webhook| kept.get(name) != Some(&*webhook));
        for (name, webhook) in wanted {
            let mut webhooks = by_name(items(&configuration.data, "/webhooks"));
            webhooks.insert(name.clone(), webhook);
            match replace(api, configuration, webhooks).await {
                Err(error) if is_refusal(&error) => {
                    let message = format!(
                        "the cluster refuses the webhook {name}; check spec.watch: {}",
                        objects::describe_error(&error)
                    );
                    self.refused.insert(name, message);
                }
                written => written?,
            }
        }
        Ok(())
    }
}

/// Returns whether the content of a configuration may have caused an error. An object that is too large for etcd causes a 500.
fn is_refusal(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status) if matches!(status.code, 400 | 413 | 422 | 500))
}

fn by_name(webhooks: &[Value]) -> BTreeMap<String, Value> {
    webhooks
        .iter()
        .map(|webhook| (objects::text(webhook, "/name").to_owned(), webhook.clone()))
        .collect()
}

/// Replaces the webhooks of a configuration, unless they are the same.
async fn replace(
    api: &Api<DynamicObject>,
    configuration: &mut DynamicObject,
    webhooks: BTreeMap<String, Value>,
) -> kube::Result<()> {
    let webhooks = Vec::from_iter(webhooks.into_values());
    if webhooks == items(&configuration.data, "/webhooks") {
        return Ok(());
    }
    let object = configuration.clone().data(json!({"webhooks": webhooks}));
    *configuration = match object.metadata.resource_version {
        Some(_) => {
            api.replace(&object.name_any(), &PostParams::default(), &object)
                .await?
        }
        None => api.create(&PostParams::default(), &object).await?,
    };
    Ok(())
}
