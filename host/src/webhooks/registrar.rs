//! Keeps the certificate, the webhook configurations and the conversions of CustomResourceDefinitions up to date.

use std::sync::Arc;
use std::time::Duration;

use futures::{FutureExt as _, StreamExt as _};
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingWebhookConfiguration,
};
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject, PostParams};
use serde_json::{Value, json};
use tokio::sync::watch;
use tower::BoxError;

use super::certificate::{self, Certificate};
use super::handlers::Hook;
use super::registration::Registration;
use super::registry::{Entries, Registry};
use super::route::Route;
use super::{WebhookOptions, configuration};
use crate::clock::SharedClock;
use crate::informers::Watch;
use crate::objects;
use crate::shards::{Shards, changed};

const RESYNC_INTERVAL: Duration = Duration::from_secs(60);
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The shortest time between two passes.
const DEBOUNCE: Duration = Duration::from_millis(200);
/// The time that API servers get to notice a changed CustomResourceDefinition. They do not report when they have.
const PROPAGATION_DELAY: Duration = Duration::from_secs(1);

pub(super) struct Registrar {
    pub(super) options: WebhookOptions,
    pub(super) registry: Registry,
    pub(super) certificate: Certificate,
    pub(super) registration: watch::Sender<Registration>,
    client: Client,
    clock: SharedClock,
}

impl Registrar {
    pub(super) fn new(
        options: WebhookOptions,
        registry: Registry,
        client: Client,
        clock: SharedClock,
    ) -> Self {
        Self {
            options,
            registry,
            certificate: Certificate::default(),
            registration: watch::Sender::default(),
            client,
            clock,
        }
    }

    pub(super) async fn run(self: Arc<Self>, shards: Option<Arc<Shards>>, seed: u64) {
        let watch = |kind: ApiResource, namespace: &str, name: &str| {
            Watch::new(objects::api_for(self.client.clone(), &kind, namespace))
                .fields(&objects::name_selector(name))
                .events(seed)
        };
        let mut events = futures::stream::select_all([
            watch(
                ApiResource::erase::<Secret>(&()),
                &self.options.namespace,
                &self.secret_name(),
            ),
            watch(kind_of(Hook::Default), "", &self.options.name),
            watch(kind_of(Hook::Validate), "", &self.options.name),
        ]);
        let mut entries = self.registry.0.subscribe();
        let mut shard_changes = shards.as_ref().map(|shards| shards.changes());
        loop {
            // Replicas load a change at different times, so only one of them writes the configurations.
            let is_writer = entries.borrow_and_update().is_listed
                && shards
                    .as_ref()
                    .is_none_or(|shards| shards.holds_shard_of("webhooks"));
            let pass = self.sync(is_writer).await;
            let delay = pass
                .errors()
                .next()
                .map_or(RESYNC_INTERVAL, |_| RETRY_DELAY);
            self.registration.send_if_modified(|last| {
                for error in pass
                    .errors()
                    .filter(|error| last.errors().all(|known| known != *error))
                {
                    tracing::warn!("{error}");
                }
                let has_changed = *last != pass;
                *last = pass;
                has_changed
            });
            self.clock.sleep(DEBOUNCE).await;
            tokio::select! {
                Some(_) = events.next() => {}
                _ = entries.changed() => {}
                () = changed(shard_changes.as_mut()) => {}
                () = self.clock.sleep(delay) => {}
            }
            while let Some(Some(_)) = events.next().now_or_never() {}
        }
    }

    /// Makes one pass. A replica that is not the writer only compares the configurations.
    async fn sync(&self, is_writer: bool) -> Registration {
        let entries = self.registry.0.borrow().entries.clone();
        let mut pass = Registration::new(&entries);
        if let Err(error) = self.sync_certificate().await {
            pass.failures
                .push(describe("Secret", &self.secret_name(), &*error));
        }
        let Some(bundle) = self.certificate.bundle().now_or_never() else {
            return pass;
        };
        for hook in [Hook::Default, Hook::Validate] {
            if let Err(error) = self
                .sync_admission(hook, &bundle, &entries, is_writer, &mut pass)
                .await
            {
                pass.failures
                    .push(describe(&kind_of(hook).kind, &self.options.name, &error));
            }
        }
        if is_writer {
            for (definition, route) in self.conversions(entries) {
                if let Err(error) = self.sync_conversion(&definition, &route, &bundle).await {
                    pass.refused
                        .insert(configuration::webhook_name(&route.key), error);
                }
            }
        }
        pass
    }

    /// Returns the name of each converted CustomResourceDefinition, with its webhook.
    fn conversions(&self, entries: Entries) -> Vec<(String, Route)> {
        let conversions = entries.into_iter().filter_map(|(key, entry)| {
            let handlers = entry.handlers?;
            let watch = &handlers.configurator.watch;
            let converter = self.registry.converter(&watch.group, &watch.kind)?;
            (converter.declared.key() == key).then(|| {
                (
                    format!("{}.{}", handlers.watched.plural, watch.group),
                    Route::new(Hook::Convert, &handlers.declared),
                )
            })
        });
        conversions.collect()
    }

    fn secret_name(&self) -> String {
        self.options
            .certificate_secret
            .clone()
            .unwrap_or_else(|| self.options.service())
    }

    async fn sync_certificate(&self) -> Result<(), BoxError> {
        let (api, name) = (
            Api::<Secret>::namespaced(self.client.clone(), &self.options.namespace),
            self.secret_name(),
        );
        if self.options.certificate_secret.is_some() {
            return self
                .certificate
                .load(&api.get(&name).await?.data.unwrap_or_default());
        }
        let mut secret = api.get_opt(&name).await?.unwrap_or_default();
        let data = secret.data.take().unwrap_or_default();
        // A failed rotation must not prevent the use of the current certificate.
        let loaded = self.certificate.load(&data);
        let Some(rotated) =
            certificate::rotated(&data, &self.options.server_name(), self.clock.now())?
        else {
            return loaded;
        };
        secret.data = Some(rotated);
        let written = match secret.metadata.name.replace(name.clone()) {
            Some(_) => api.replace(&name, &PostParams::default(), &secret).await,
            None => api.create(&PostParams::default(), &secret).await,
        };
        let secret = match written {
            // Another replica was first.
            Err(kube::Error::Api(status)) if status.code == 409 => api.get(&name).await?,
            written => written?,
        };
        self.certificate.load(&secret.data.unwrap_or_default())
    }

    async fn sync_admission(
        &self,
        hook: Hook,
        bundle: &str,
        entries: &Entries,
        is_writer: bool,
        pass: &mut Registration,
    ) -> kube::Result<()> {
        let (kind, name) = (kind_of(hook), &self.options.name);
        let api = objects::api_for(self.client.clone(), &kind, "");
        let mut object = api
            .get_opt(name)
            .await?
            .unwrap_or_else(|| DynamicObject::new(name, &kind));
        let current = objects::items(&object.data, "/webhooks");
        let webhooks = configuration::admission(&self.options, bundle, hook, entries, current);
        if is_writer {
            match pass.write(&api, &mut object, &webhooks).await {
                // The change that caused the conflict starts the next pass.
                Err(kube::Error::Api(status)) if status.code == 409 => {}
                written => return written,
            }
        }
        pass.compare(&object, &webhooks);
        Ok(())
    }

    /// Registers a conversion before the first watch of its kind, which would otherwise receive unconverted objects.
    pub(super) async fn prepare_conversion(
        &self,
        definition: &str,
        route: &Route,
    ) -> Result<(), String> {
        let bundle = tokio::time::timeout(RETRY_DELAY, self.certificate.bundle()).await;
        let bundle = bundle.map_err(|_| {
            format!(
                "the host has no certificate yet; check the Secret {} and the host's log",
                self.secret_name()
            )
        })?;
        self.sync_conversion(definition, route, &bundle).await?;
        self.clock.sleep(PROPAGATION_DELAY).await;
        Ok(())
    }

    async fn sync_conversion(
        &self,
        definition: &str,
        route: &Route,
        bundle: &str,
    ) -> Result<(), String> {
        let kind = kind_of(Hook::Convert);
        let api = objects::api_for(self.client.clone(), &kind, "");
        let failed = |error: kube::Error| describe(&kind.kind, definition, &error);
        let current = objects::get_json::<Value>(&api, definition)
            .await
            .map_err(failed)?;
        let current = current.ok_or_else(|| format!("there is no CustomResourceDefinition {definition}; only custom resources can be converted"))?;
        let conversion = configuration::conversion(&self.options, bundle, route);
        if current.pointer("/spec/conversion") != Some(&conversion) {
            let patch = json!([{"op": "add", "path": "/spec/conversion", "value": conversion}]);
            objects::json_patch(&api, definition, &patch)
                .await
                .map_err(failed)?;
        }
        Ok(())
    }
}

/// Returns the kind of the object that registers a webhook.
pub(super) fn kind_of(hook: Hook) -> ApiResource {
    match hook {
        Hook::Default => ApiResource::erase::<MutatingWebhookConfiguration>(&()),
        Hook::Validate => ApiResource::erase::<ValidatingWebhookConfiguration>(&()),
        Hook::Convert => ApiResource::erase::<CustomResourceDefinition>(&()),
    }
}

fn describe(kind: &str, name: &str, error: &(dyn std::error::Error + 'static)) -> String {
    format!(
        "cannot use the {kind} {name} for webhooks: {}; the host retries, and `configurator rbac --webhooks` prints the permissions that it needs",
        objects::describe_error(error)
    )
}
