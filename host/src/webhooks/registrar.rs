//! Keeps the certificate, the webhook configurations and the conversions of CustomResourceDefinitions up to date.

use std::sync::Arc;
use std::time::Duration;

use configurator_cluster::objects;
use configurator_cluster::race::Race;
use configurator_tasks::clock::SharedClock;
use futures::{FutureExt as _, StreamExt as _};
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingWebhookConfiguration,
};
use k8s_openapi::api::core::v1::Secret;
use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::CustomResourceDefinition;
use kube::Client;
use kube::api::{Api, ApiResource, DynamicObject, PostParams};
use tokio::sync::watch;
use tower::BoxError;

use super::certificate::{self, Certificate};
use super::conversions::{self, Conversions};
use super::handlers::Hook;
use super::registration::Registration;
use super::registry::{Entries, Registry};
use super::restoration::{LastSeen, Restoration};
use super::route::Route;
use super::trust::Flaw;
use super::{WebhookOptions, configuration};
use crate::shards::{Shards, changed};
use crate::telemetry::events::Publisher;
use crate::watching::informers::Watch;

pub(super) const RESYNC_INTERVAL: Duration = Duration::from_secs(60);
pub(super) const RETRY_DELAY: Duration = Duration::from_secs(5);
/// The shortest time between two passes.
const DEBOUNCE: Duration = Duration::from_millis(200);
/// The time that API servers get to notice a changed CustomResourceDefinition. They do not report when they have.
const PROPAGATION_DELAY: Duration = Duration::from_secs(1);

pub(super) struct Registrar {
    pub(super) options: WebhookOptions,
    pub(super) registry: Registry,
    pub(super) certificate: Certificate,
    pub(super) registration: watch::Sender<Registration>,
    pub(super) client: Client,
    pub(super) clock: SharedClock,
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

    pub(super) async fn run(
        self: Arc<Self>,
        shards: Option<Arc<Shards>>,
        publisher: Publisher,
        seed: u64,
    ) {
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
        let mut conversions = Conversions::new(publisher, seed);
        let mut restoration = Restoration::default();
        loop {
            // Replicas load a change at different times, so only one of them writes the configurations.
            let is_writer = entries.borrow_and_update().is_listed
                && shards
                    .as_ref()
                    .is_none_or(|shards| shards.holds_shard_of("webhooks"));
            let pass = self
                .sync(is_writer, &mut restoration, &mut conversions)
                .await;
            let delay = pass
                .errors()
                .next()
                .map_or(RESYNC_INTERVAL, |_| RETRY_DELAY);
            let remaining = pass
                .certificate_expiry
                .map(|expiry| expiry.since(self.clock.now()));
            let delay = remaining.map_or(delay, |remaining| delay.min(remaining.max(RETRY_DELAY)));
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
                biased;
                Some(_) = events.next() => {}
                () = conversions.changed() => {}
                _ = entries.changed() => {}
                () = changed(shard_changes.as_mut()) => {}
                () = self.clock.sleep(delay) => {}
            }
            while let Some(Some(_)) = events.next().now_or_never() {}
            while conversions.changed().now_or_never().is_some() {}
        }
    }

    pub(super) fn api(&self, hook: Hook) -> Api<DynamicObject> {
        objects::api_for(self.client.clone(), &kind_of(hook), "")
    }

    /// Makes one pass.
    async fn sync(
        &self,
        is_writer: bool,
        restoration: &mut Restoration,
        conversions: &mut Conversions,
    ) -> Registration {
        let entries = self.registry.0.borrow().entries.clone();
        let mut pass = Registration::new(&entries, &self.registration.borrow());
        self.check_certificate(&mut restoration.secret, &mut pass)
            .await;
        let Some(bundle) = self.certificate.bundle().now_or_never() else {
            return pass;
        };
        conversions
            .sync(self, &bundle, &entries, is_writer, &mut pass)
            .await;
        for hook in [Hook::Default, Hook::Validate] {
            let synced = self
                .sync_admission(hook, &bundle, &entries, is_writer, restoration, &mut pass)
                .await;
            pass.failures.extend(synced.err());
        }
        pass.note_overdue(&self.registration.borrow(), self.clock.now());
        pass
    }

    async fn check_certificate(&self, last_seen: &mut LastSeen, pass: &mut Registration) {
        let (name, server_name) = (self.secret_name(), self.options.server_name());
        let presented = self.certificate.recheck(&server_name, self.clock.now());
        let flaw = self
            .sync_certificate(last_seen)
            .await
            .unwrap_or_else(|error| {
                pass.failures
                    .push(match error.downcast_ref::<MissingSecret>() {
                        Some(missing) => missing.to_string(),
                        None => describe("Secret", &name, &*error),
                    });
                presented
            });
        pass.invalid_certificate = flaw.map(|flaw| {
            format!(
                "the certificate for webhooks in the Secret {}/{name} is invalid: {flaw}; issue one for {server_name}, and put its CA into ca.crt",
                self.options.namespace
            )
        });
        pass.certificate_expiry = self.certificate.expiry(self.clock.now());
    }

    fn secret_name(&self) -> String {
        self.options
            .certificate_secret
            .clone()
            .unwrap_or_else(|| self.options.service())
    }

    async fn sync_certificate(&self, last_seen: &mut LastSeen) -> Result<Option<Flaw>, BoxError> {
        let load = |data: &_| {
            self.certificate
                .load(data, &self.options.server_name(), self.clock.now())
        };
        let (api, name) = (
            Api::<Secret>::namespaced(self.client.clone(), &self.options.namespace),
            self.secret_name(),
        );
        if self.options.certificate_secret.is_some() {
            return Ok(load(&api.get(&name).await?.data.unwrap_or_default()));
        }
        let missing = |reason: String| MissingSecret {
            namespace: self.options.namespace.clone(),
            name: name.clone(),
            reason,
        };
        let found = api.get_opt(&name).await?;
        let exists = found.is_some();
        let mut secret = found.unwrap_or_default();
        last_seen.observe(exists, &mut secret.metadata, self.clock.now());
        if last_seen.may_be_uninstalled(self.clock.now()) {
            return Err(missing("the host waits a minute before it tries to create it, so that it does not undo an uninstall".to_owned()).into());
        }
        let data = secret.data.take().unwrap_or_default();
        // A failed rotation must not prevent the use of the current certificate.
        let loaded = load(&data);
        let Some(rotated) =
            certificate::rotated(&data, &self.options.server_name(), self.clock.now())?
        else {
            return Ok(loaded);
        };
        secret.data = Some(rotated);
        secret.metadata.name = Some(name.clone());
        let written = match exists {
            true => api.replace(&name, &PostParams::default(), &secret).await,
            false => match api.create(&PostParams::default(), &secret).await {
                Err(kube::Error::Api(status)) if status.code == 403 => {
                    return Err(missing(status.message).into());
                }
                created => created,
            },
        };
        let secret = match written {
            // Another replica was first.
            Err(error) if Race::of(&error, "secrets").is_some() => api.get(&name).await?,
            written => written?,
        };
        Ok(load(&secret.data.unwrap_or_default()))
    }

    async fn sync_admission(
        &self,
        hook: Hook,
        bundle: &str,
        entries: &Entries,
        is_writer: bool,
        restoration: &mut Restoration,
        pass: &mut Registration,
    ) -> Result<(), String> {
        let (api, resource, name) = (self.api(hook), kind_of(hook), &self.options.name);
        let (kind, now) = (&resource.kind, self.clock.now());
        let found = api
            .get_opt(name)
            .await
            .map_err(|error| describe(kind, name, &error))?;
        let exists = found.is_some();
        let mut object = found.unwrap_or_else(|| DynamicObject::new(name, &resource));
        restoration
            .configuration(hook)
            .observe(exists, &mut object.metadata, now);
        let current = objects::items(&object.data, "/webhooks");
        pass.observe(hook, current);
        // The writer may have loaded the module, or seen a denial.
        if exists && !is_writer {
            pass.kept.retain(|(route, _), _| route.hook != hook);
        }
        let webhooks = configuration::admission(
            &self.options,
            bundle,
            hook,
            entries,
            current,
            &mut pass.kept,
        );
        if let Some(when) = restoration
            .delay_of(hook, now)
            .filter(|_| !webhooks.is_empty())
        {
            return Err(format!(
                "the {kind} {name} was deleted, so writes pass unchecked; the host restores it {when}"
            ));
        }
        // Another replica than the writer may report the status. It learns of the writer's error from a dry run.
        let before = object.clone();
        match pass.write(&api, &mut object, &webhooks, !is_writer).await {
            Ok(()) if is_writer => return Ok(()),
            Ok(()) => {}
            // The change that caused the conflict starts the next pass.
            Err(error) if Race::of(&error, &resource.plural).is_some() => {}
            Err(kube::Error::Api(status)) if status.code == 403 && !exists => {
                return Err(format!(
                    "the {kind} {name} is missing, so writes pass unchecked, and the host needs create and patch on {} {name} to restore it; \
                     run `helm upgrade`, or apply the output of `configurator rbac --webhooks --separate`: {}",
                    resource.plural, status.message
                ));
            }
            Err(error) => return Err(describe(kind, name, &error)),
        }
        pass.compare(&before, &webhooks);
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
        let client = configuration::client_config(&self.options, &bundle, route);
        conversions::register(&self.api(Hook::Convert), definition, &client).await?;
        self.clock.sleep(PROPAGATION_DELAY).await;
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

/// The printed roles do not let the host create its Secret, because RBAC cannot limit `create` to a name.
#[derive(Debug, thiserror::Error)]
#[error(
    "the Secret for webhooks is missing; create it empty with `kubectl -n {namespace} create secret generic {name}`, and the host fills it: {reason}"
)]
struct MissingSecret {
    namespace: String,
    name: String,
    reason: String,
}

fn describe(kind: &str, name: &str, error: &(dyn std::error::Error + 'static)) -> String {
    format!(
        "cannot use the {kind} {name} for webhooks: {}; the host retries, and `configurator rbac --webhooks --separate` prints the permissions that it needs",
        objects::describe_error(error)
    )
}
