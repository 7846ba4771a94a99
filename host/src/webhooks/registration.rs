//! Writes a webhook configuration, and tracks whose webhooks the cluster has accepted.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use configurator_cluster::objects::{self, items};
use configurator_core::field_manager;
use configurator_core::time::Timestamp;
use configurator_resource as resource;
use kube::ResourceExt as _;
use kube::api::{Api, DynamicObject, PatchParams, PostParams};
use serde_json::{Value, json};

use super::configuration::{scale_webhook_name, webhook_name};
use super::handlers::Hook;
use super::registry::Entries;
use super::restoration::descriptive_metadata;
use super::route::Route;

/// The annotation without which AKS adds selectors to each webhook, which the hosts would remove again.
const AKS_OPT_OUT: &str = "admissions.enforcer/disabled";

/// The time that the writing replica gets to register a webhook.
const PENDING_TIMEOUT: Duration = Duration::from_secs(50);

/// The admission webhooks of the Configurators without a loaded module, as the host found them, by route and name.
pub(super) type Kept = BTreeMap<(Route, String), Value>;

/// The outcome of one pass of the registrar.
#[derive(Default, PartialEq, Eq)]
pub(crate) struct Registration {
    /// The generation whose handlers the pass saw, by the uid of the Configurator.
    generations: BTreeMap<String, Option<i64>>,
    /// The names of the webhooks that are not written yet.
    pub(super) pending: BTreeSet<String>,
    pending_since: BTreeMap<String, Timestamp>,
    /// The errors of single webhooks, by name.
    pub(super) refused: BTreeMap<String, String>,
    /// The errors that affect all webhooks.
    pub(super) failures: Vec<String>,
    /// The reason why an API server refuses the certificate.
    pub(super) invalid_certificate: Option<String>,
    pub(crate) certificate_expiry: Option<Timestamp>,
    /// The reasons and messages of the warnings about conversions, by the name of the webhook.
    pub(super) unguarded: BTreeMap<String, (&'static str, String)>,
    /// The errors of conversions without a loaded module. They do not affect the generation that runs.
    pub(super) unloaded_errors: Vec<String>,
    pub(super) kept: Kept,
    /// The names of the registered webhooks whose failure refuses a write. A type is absent if the pass could not read it.
    pub(super) blocking: BTreeMap<Hook, BTreeSet<String>>,
}

impl Registration {
    pub(super) fn new(entries: &Entries, last: &Self) -> Self {
        let mut kept = last.kept.clone();
        kept.retain(|(route, _), _| {
            entries.get(&route.key).is_some_and(|entry| {
                entry.handlers.is_none()
                    && entry.has(route.hook)
                    && Route::new(route.hook, &entry.declared) == *route
            })
        });
        let loaded = entries.values().filter_map(|entry| entry.handlers.as_ref());
        let generations = loaded.map(|handlers| {
            (
                handlers.declared.uid().unwrap_or_default(),
                handlers.declared.metadata.generation,
            )
        });
        Self {
            generations: generations.collect(),
            kept,
            ..Self::default()
        }
    }

    /// Returns each reason for which the cluster can fail to call a Configurator's webhooks, with the error if it applies.
    pub(crate) fn problems(
        &self,
        declared: &resource::Configurator,
    ) -> [(&'static str, Option<&String>); 2] {
        let refused = names(declared).find_map(|name| self.refused.get(&name));
        [
            ("CertificateInvalid", self.invalid_certificate.as_ref()),
            ("RegistrationFailed", refused.or(self.failures.first())),
        ]
    }

    /// Returns the reason and the message, while the cluster may not call the webhooks of this generation.
    pub(crate) fn obstacle(
        &self,
        declared: &resource::Configurator,
    ) -> Option<(&'static str, String)> {
        let generation = self.generations.get(&declared.uid().unwrap_or_default());
        let is_pending = generation != Some(&declared.metadata.generation)
            || names(declared).any(|name| self.pending.contains(&name));
        self.problems(declared)
            .into_iter()
            .find_map(|(reason, error)| Some((reason, error?.clone())))
            .or_else(|| {
                is_pending.then(|| {
                    (
                        "Registering",
                        "the hosts are registering the webhooks".to_owned(),
                    )
                })
            })
    }

    /// Returns the reason and the message for a Configurator of whose webhooks the host serves none.
    pub(crate) fn unserved(
        &self,
        declared: &resource::Configurator,
    ) -> Option<(&'static str, String)> {
        let name = webhook_name(&declared.key());
        let (mut reason, mut effects) = ("WritesFail", Vec::new());
        for hook in Hook::ALL
            .into_iter()
            .filter(|hook| hook.handler(declared).is_some())
        {
            let blocks = self.blocking.get(&hook).map(|names| names.contains(&name));
            let effect = match (hook, blocks) {
                (Hook::Convert, Some(true)) => "requests for other versions fail",
                (Hook::Convert, _) => "writes can lose fields unless the CRD names a webhook",
                (_, Some(true)) => "writes fail",
                (_, Some(false)) => "writes pass unchecked",
                (_, None) => "writes pass unchecked unless another host has registered it",
            };
            effects.push(format!("without {}, {effect}", hook.name()));
            if blocks != Some(true) {
                reason = "WritesUnchecked";
            }
        }
        let message = format!(
            "the host serves none of spec.webhooks: {}",
            effects.join("; ")
        );
        (!effects.is_empty()).then_some((reason, message))
    }

    /// Notes the webhooks that a configuration has.
    pub(super) fn observe(&mut self, hook: Hook, current: &[Value]) {
        let blocking = current
            .iter()
            .filter(|webhook| objects::text(webhook, "/failurePolicy") == "Fail");
        let names = blocking.map(|webhook| objects::text(webhook, "/name").to_owned());
        self.blocking.insert(hook, names.collect());
    }

    pub(crate) fn unguarded_conversion(
        &self,
        declared: &resource::Configurator,
    ) -> Option<(&'static str, String)> {
        self.unguarded.get(&webhook_name(&declared.key())).cloned()
    }

    pub(super) fn errors(&self) -> impl Iterator<Item = &String> {
        self.failures
            .iter()
            .chain(&self.invalid_certificate)
            .chain(self.refused.values())
            .chain(&self.unloaded_errors)
    }

    /// Notes the `wanted` webhooks that a configuration lacks. Ignores the selectors, because some clusters rewrite them.
    pub(super) fn compare(&mut self, configuration: &DynamicObject, wanted: &[Value]) {
        let current = by_name(items(&configuration.data, "/webhooks"));
        for (name, webhook) in by_name(wanted) {
            let is_same = |other: &Value| {
                [
                    "clientConfig",
                    "rules",
                    "failurePolicy",
                    "matchConditions",
                    "reinvocationPolicy",
                ]
                .into_iter()
                .all(|field| other.get(field) == webhook.get(field))
            };
            if !current.get(&name).is_some_and(is_same) {
                self.pending.insert(name);
            }
        }
    }

    /// Reports the webhooks that stay pending. The host that writes the configuration may run another generation, or another release.
    pub(super) fn note_overdue(&mut self, last: &Self, now: Timestamp) {
        for name in &self.pending {
            let since = last.pending_since.get(name).copied().unwrap_or(now);
            self.pending_since.insert(name.clone(), since);
            if now.since(since) >= PENDING_TIMEOUT {
                self.refused.entry(name.clone()).or_insert_with(|| {
                    format!("the host that writes the configuration has not registered the webhook {name} as declared, so writes may pass unchecked; upgrade all hosts, and check that each has loaded the Configurator")
                });
            }
        }
    }

    /// Writes the `wanted` webhooks. If the cluster refuses them together, writes them one by one, so that no tenant holds up another.
    pub(super) async fn write(
        &mut self,
        api: &Api<DynamicObject>,
        configuration: &mut DynamicObject,
        wanted: &[Value],
        dry_run: bool,
    ) -> kube::Result<()> {
        let mut wanted = by_name(wanted);
        match replace(api, configuration, wanted.clone(), dry_run).await {
            Err(error) if is_refusal(&error) => {}
            written => return written,
        }
        let mut kept = by_name(items(&configuration.data, "/webhooks"));
        kept.retain(|name, _| wanted.contains_key(name));
        replace(api, configuration, kept.clone(), dry_run).await?;
        wanted.retain(|name, webhook| kept.get(name) != Some(&*webhook));
        for (name, webhook) in wanted {
            let mut webhooks = by_name(items(&configuration.data, "/webhooks"));
            webhooks.insert(name.clone(), webhook);
            match replace(api, configuration, webhooks, dry_run).await {
                Err(error) if is_refusal(&error) => {
                    let message = format!(
                        "the cluster refuses the webhook {name}; check spec.watch and matchConditions: {}",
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

fn names(declared: &resource::Configurator) -> impl Iterator<Item = String> {
    let key = declared.key();
    [webhook_name(&key), scale_webhook_name(&key)].into_iter()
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
    dry_run: bool,
) -> kube::Result<()> {
    let webhooks = Vec::from_iter(webhooks.into_values());
    if webhooks == items(&configuration.data, "/webhooks") {
        return Ok(());
    }
    let mut object = configuration.clone().data(json!({"webhooks": webhooks}));
    object
        .annotations_mut()
        .entry(AKS_OPT_OUT.to_owned())
        .or_insert_with(|| "true".to_owned());
    let (name, params) = (
        object.name_any(),
        PostParams {
            dry_run,
            ..PostParams::default()
        },
    );
    *configuration = match object.metadata.resource_version {
        Some(_) => api.replace(&name, &params, &object).await?,
        None => match api.create(&params, &object).await {
            // A rule with `resourceNames` allows a creation only through an apply.
            Err(kube::Error::Api(status)) if status.code == 403 => {
                object.metadata = descriptive_metadata(&object.metadata);
                let params = PatchParams {
                    dry_run,
                    ..PatchParams::apply(field_manager::HOST)
                };
                api.patch(&name, &params, &objects::apply_patch(&object))
                    .await?
            }
            created => created?,
        },
    };
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_webhook_that_the_writer_keeps_registering_without_its_conditions_is_an_error() {
        let wanted = [json!({"name": "a", "matchConditions": [{"name": "b"}]})];
        let bare = [json!({"name": "a"})];
        let mut last = Registration::default();
        for (seconds, written, errors) in [
            (0, &bare, 0),
            (30, &bare, 0),
            (60, &bare, 1),
            (61, &wanted, 0),
            (62, &bare, 0),
        ] {
            let configuration =
                serde_json::from_value(json!({"metadata": {}, "webhooks": written})).unwrap();
            let mut pass = Registration::default();
            pass.compare(&configuration, &wanted);
            pass.note_overdue(&last, Timestamp::from_millis(seconds * 1000));
            assert_eq!(pass.errors().count(), errors, "at {seconds}");
            last = pass;
        }
    }
}
