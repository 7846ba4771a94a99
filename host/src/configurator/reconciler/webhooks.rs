//! Checks the webhooks of a Configurator, and keeps its entry in the host's registry up to date.

use std::sync::{Arc, OnceLock};

use configurator_cluster::impersonation::acting_as;
use configurator_core::capability::{Capabilities, KubernetesRule};
use configurator_core::configurator::Configurator;
use configurator_core::handler::Accepts;
use configurator_core::request::KubernetesVerb;
use configurator_guest::module::Module;
use configurator_resource as resource;
use configurator_resource::webhooks::WebhooksSpec;
use tokio::sync::{OnceCell, Semaphore, watch};

use super::Reconciler;
use super::account::check_permissions;
use super::check::check;
use super::load::{Earlier, LoadedConfigurator, load};
use crate::configurator::status::{Refusal, WEBHOOK_FAILING};
use crate::declaration::permissions::{Permissions, WatchedResource};
use crate::host_context::HostContext;
use crate::rollout::version::Version;
use crate::telemetry::redaction::Redactor;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::permissions::is_allowed;
use crate::tenancy::policies::NamespacePolicy;
use crate::webhooks::handlers::{Hook, REVIEW_BYTES, WebhookHandlers};
use crate::webhooks::reads::Reads;
use crate::webhooks::registration::Registration;
use crate::webhooks::registry::Entry;
use crate::webhooks::scale_cover::ScaleCover;
use crate::webhooks::{Webhooks, failures, scale};

/// Checks that the host may serve the webhooks, and registers a conversion.
pub(super) async fn prepare(
    host: &HostContext,
    policy: &NamespacePolicy,
    declared: &resource::Configurator,
    configurator: &Configurator,
    watched: &WatchedResource,
    module: &Module,
) -> Result<(), Refusal> {
    let Some(spec) = &declared.spec.webhooks else {
        return Ok(());
    };
    let Some(webhooks) = &host.webhooks else {
        let message = "spec.webhooks: this host serves no webhooks; set webhooks.enabled in the chart's values or in the host's settings";
        return Err(Refusal::new(Reason::WebhooksDisabled, message.to_owned()));
    };
    check_patching(host, policy, declared, configurator, watched).await?;
    check_webhook_handlers(declared, module)?;
    check_subresources(host, spec, configurator, watched)
        .await
        .map_err(|reason| {
            Refusal::temporary(
                Reason::SubresourceUnavailable,
                format!("spec.webhooks: {reason}"),
            )
        })?;
    if spec.convert.is_none() {
        return Ok(());
    }
    let watch = &configurator.watch;
    let refusal = |reason: String| {
        Refusal::temporary(
            Reason::ConversionUnavailable,
            format!("spec.webhooks.convert: {reason}"),
        )
    };
    match webhooks.registry.converter(&watch.group, &watch.kind) {
        Some(other) if other.declared.key() != configurator.key && !other.is_denied => {
            Err(refusal(format!(
                "the ClusterConfigurator {} already converts this kind; remove one of the conversions",
                other.declared.key()
            )))
        }
        Some(own) if own.handlers.is_some() => Ok(()),
        _ => webhooks
            .register_conversion(&format!("{}.{}", watched.plural, watch.group), declared)
            .await
            .map_err(refusal),
    }
}

/// Checks that the kind has the declared subresources, and that the host can review `scale`.
async fn check_subresources(
    host: &HostContext,
    spec: &WebhooksSpec,
    configurator: &Configurator,
    watched: &WatchedResource,
) -> Result<(), String> {
    if spec.covers("status") && !watched.has_status {
        return Err(
            "the watched kind has no subresource status; remove it from subresources".to_owned(),
        );
    }
    if !spec.covers("scale") {
        return Ok(());
    }
    scale::replicas_path(&host.client, &configurator.watch, &watched.plural).await?;
    let client = acting_as(&host.client, configurator.service_account.as_ref());
    let mut permissions = Permissions::default();
    permissions.grant_scaled_objects(configurator, watched);
    for permission in permissions.to_list() {
        if let Ok(false) = is_allowed(&client, &permission).await {
            return Err(format!(
                "scale needs the permission to {permission}; apply the output of `configurator rbac --separate -f FILE`"
            ));
        }
    }
    Ok(())
}

/// Checks that a tenant with a defaulting webhook could also patch the objects. Returns the rule that it needs for that.
pub(super) fn check_write_grant(
    policy: &NamespacePolicy,
    declared: &resource::Configurator,
    configurator: &Configurator,
    watched: &WatchedResource,
) -> Result<Option<KubernetesRule>, Refusal> {
    if configurator.key.namespace.is_empty() || Hook::Default.handler(declared).is_none() {
        return Ok(None);
    }
    let rule = KubernetesRule {
        api_groups: vec![configurator.watch.group.clone()],
        resources: vec![watched.plural.clone()],
        subresources: Vec::new(),
        namespaces: vec![configurator.key.namespace.clone()],
        names: vec!["*".to_owned()],
        verbs: vec![KubernetesVerb::Patch],
        watch: false,
    };
    let needed = Capabilities {
        kubernetes: vec![rule.clone()],
        ..Capabilities::default()
    };
    let own = configurator
        .capabilities
        .first_missing(&needed)
        .map(|missing| (missing, "spec.capabilities"));
    match own.or_else(|| policy.ceiling.first_missing(&needed)) {
        Some((missing, origin)) => Err(Refusal::denied(
            Reason::CapabilityMissing,
            format!(
                "spec.webhooks.default changes objects and needs {missing}, which {origin} does not allow"
            ),
        )),
        None => Ok(Some(rule)),
    }
}

/// Works like [`check_write_grant`], and also checks the ServiceAccount.
pub(super) async fn check_patching(
    host: &HostContext,
    policy: &NamespacePolicy,
    declared: &resource::Configurator,
    configurator: &Configurator,
    watched: &WatchedResource,
) -> Result<(), Refusal> {
    let mut permissions = Permissions::default();
    if let Some(rule) = check_write_grant(policy, declared, configurator, watched)? {
        permissions.grant_capability(
            &configurator.key.to_string(),
            "spec.webhooks.default",
            &rule,
        );
    }
    check_permissions(host, configurator, &permissions).await
}

/// Checks that the main module has the handlers that `spec.webhooks` names.
pub fn check_webhook_handlers(
    declared: &resource::Configurator,
    module: &Module,
) -> Result<(), Refusal> {
    for hook in Hook::ALL {
        let Some(handler) = hook.handler(declared) else {
            continue;
        };
        let (reason, problem) = match module.description().handler(handler) {
            None => (
                Reason::HandlerMissing,
                format!("the module lacks; it has: {}", module.handler_names()),
            ),
            Some(found) if found.accepts == Accepts::Batch => (
                Reason::HandlerMismatch,
                "takes batches; a webhook gets one object".to_owned(),
            ),
            Some(_) => continue,
        };
        return Err(Refusal::new(
            reason,
            format!(
                "spec.webhooks.{} names the handler {handler:?}, which {problem}",
                hook.name()
            ),
        ));
    }
    Ok(())
}

fn with_parameters_of(version: Option<&Version>, configurator: &Configurator) -> Arc<Configurator> {
    let own = version.and_then(|version| version.handle.parameters());
    Arc::new(Configurator {
        parameters: own.unwrap_or(&configurator.parameters).clone(),
        ..configurator.clone()
    })
}

fn reads_of(host: &HostContext, configurator: &Configurator) -> Reads {
    Reads {
        sinks: host.requests.executor.sinks().clone(),
        policies: host.tenancy.policies.clone(),
        responses: host.requests.response_budget.clone(),
        cache: OnceLock::new(),
        slots: Semaphore::new(configurator.concurrency),
        host_client: host.client.clone(),
        client: acting_as(&host.client, configurator.service_account.as_ref()),
        username: OnceCell::new(),
    }
}

impl Reconciler {
    /// Serves the webhooks of a loaded generation. Call this before its worker starts, because a watch may need the conversion.
    pub(super) fn serve_webhooks(
        &mut self,
        declared: &Arc<resource::Configurator>,
        loaded: &LoadedConfigurator,
        stable: Option<&Version>,
    ) {
        self.webhooks = declared.spec.webhooks.is_some().then(|| {
            let stable =
                stable.filter(|stable| check_webhook_handlers(declared, &stable.module).is_ok());
            let module = stable
                .map_or(&loaded.module, |stable| &stable.module)
                .clone();
            let unchanged = self.webhooks.as_ref().filter(|earlier| {
                earlier.module.digest() == module.digest()
                    && earlier.declared.metadata.generation == declared.metadata.generation
            });
            let mut redactor = Redactor::default();
            redactor.learn(&loaded.configurator.secrets);
            Arc::new(WebhookHandlers {
                declared: declared.clone(),
                configurator: with_parameters_of(stable, &loaded.configurator),
                watched: loaded.watched.clone(),
                needs_random_key: self.host.handlers.random_keys.apply_to(&module),
                implies_scale: loaded.scale.0 == ScaleCover::Implied,
                module,
                guest: self.host.handlers.guest.clone(),
                clock: self.host.clock.clone(),
                series: self.series.clone(),
                metrics: self.host.metrics.clone(),
                redactor: Arc::new(redactor),
                background: self.host.handlers.background.clone(),
                review_bytes: Arc::new(Semaphore::new(REVIEW_BYTES)),
                reads: Arc::new(reads_of(&self.host, &loaded.configurator)),
                failures: unchanged
                    .map(|earlier| earlier.failures.clone())
                    .unwrap_or_default(),
            })
        });
        for hook in Hook::ALL {
            if hook.handler(declared).is_some() {
                self.series.webhook_served(hook.name());
            }
        }
        let serving = self
            .host
            .webhooks
            .as_ref()
            .filter(|_| self.webhooks.is_some());
        self.inputs.registration = serving.and_then(Webhooks::registration);
        self.publish_webhooks(false);
    }

    /// Lets the handlers read from the worker's cache. Call this once both belong to one generation, and so to one account.
    pub(super) fn share_cache_with_webhooks(&self) {
        if let (Some(handlers), Some(worker)) = (&self.webhooks, &self.worker) {
            handlers.reads.cache.get_or_init(|| worker.cache.clone());
        }
    }

    /// Copies the state of the webhooks into the status and the metrics.
    pub(super) fn observe_webhooks(&mut self) {
        self.observe_webhook_failures();
        self.observed.unserved = None;
        let (Some(registration), Some(handlers)) = (&self.inputs.registration, &self.webhooks)
        else {
            self.observed.unregistered = None;
            self.observed.unguarded_conversion = None;
            return self.observe_unserved_webhooks();
        };
        let (registration, declared) = (registration.borrow(), &handlers.declared);
        self.observed.unregistered = registration.obstacle(declared);
        self.observed.unguarded_conversion = registration.unguarded_conversion(declared);
        let reasons = registration
            .problems(declared)
            .map(|(reason, error)| (reason, error.is_some()));
        self.series
            .webhook_health(registration.certificate_expiry, &reasons);
    }

    /// Reports the handlers that have failed lately on this host.
    fn observe_webhook_failures(&mut self) {
        let before = self.observed.failing_webhooks.take();
        self.inputs.webhook_failure_end = None;
        let Some(handlers) = &self.webhooks else {
            return;
        };
        let shown = handlers.failures.shown(self.host.clock.now());
        if shown.is_empty() {
            return;
        }
        let describe = |hook: &Hook| failures::describe(*hook, &handlers.declared);
        let message = Vec::from_iter(shown.keys().map(describe)).join("; ");
        let message = format!("{message}; see the host's log");
        if before.as_ref() != Some(&message) {
            self.publish_warning(&handlers.declared, WEBHOOK_FAILING, message.clone());
        }
        self.observed.failing_webhooks = Some(message);
        self.inputs.webhook_failure_end = shown.into_values().min();
    }

    /// Reports what happens to writes if a refusal has left the declared webhooks without handlers.
    fn observe_unserved_webhooks(&mut self) {
        let declared = self.desired.borrow().clone();
        if self.webhooks.is_some()
            || self.observed.refusal.is_none()
            || self.observed.is_deleting
            || declared.spec.webhooks.is_none()
        {
            return self.series.webhook_health(None, &[]);
        }
        self.inputs.registration = self.host.webhooks.as_ref().and_then(Webhooks::registration);
        let unknown = Registration::default();
        let known = self
            .inputs
            .registration
            .as_ref()
            .map(watch::Receiver::borrow);
        let registration = known.as_deref().unwrap_or(&unknown);
        self.observed.unserved = registration.unserved(&declared);
        self.observed.unguarded_conversion = registration.unguarded_conversion(&declared);
        let reason = self
            .observed
            .unserved
            .as_ref()
            .map(|(reason, _)| (*reason, true));
        self.series
            .webhook_health(registration.certificate_expiry, reason.as_slice());
    }

    /// Loads the conversion of a Configurator that was already being deleted when the host started. Removing its finalizers may need it.
    pub(super) async fn load_conversion(&mut self, declared: &Arc<resource::Configurator>) {
        if self.webhooks.is_some() || Hook::Convert.handler(declared).is_none() {
            return;
        }
        let Ok(checked) = check(&self.host, &self.shared_flows(), declared).await else {
            return;
        };
        let earlier = Earlier {
            last: self.observed.stable.as_deref(),
            ..Earlier::default()
        };
        let loaded = load(&self.host, checked, declared, earlier).await;
        if let Ok(loaded) = loaded {
            self.serve_webhooks(declared, &loaded, None);
        }
    }

    /// Follows the stable module, and the cover of `scale`.
    pub(super) fn update_webhooks(&mut self) {
        let implies_scale = self.inputs.diagnosis.scale.0 == ScaleCover::Implied;
        if let Some(handlers) = &mut self.webhooks
            && handlers.implies_scale != implies_scale
        {
            Arc::make_mut(handlers).implies_scale = implies_scale;
        }
        if let Some(handlers) = self.webhooks.clone()
            && let Some(stable) = self.worker.as_ref().map(|worker| &worker.stable)
            && (stable.module.digest() != handlers.module.digest()
                || stable
                    .handle
                    .parameters()
                    .is_some_and(|own| *own != handlers.configurator.parameters))
            && check_webhook_handlers(&handlers.declared, &stable.module).is_ok()
        {
            let module = stable.module.clone();
            let needs_random_key = self.host.handlers.random_keys.apply_to(&module);
            self.webhooks = Some(Arc::new(WebhookHandlers {
                configurator: with_parameters_of(Some(stable), &handlers.configurator),
                module,
                needs_random_key,
                failures: Arc::default(),
                ..WebhookHandlers::clone(&handlers)
            }));
            if self.observed.failing_webhooks.is_some() {
                self.status_reporter.schedule_write();
            }
        }
        self.publish_webhooks(!self.loads.is_idle());
    }

    /// Only a rule that the host has read withdraws webhooks, because writes then pass unchecked.
    fn is_denied_webhooks(&self) -> bool {
        let policy = self
            .host
            .tenancy
            .policies
            .of(&self.desired.borrow().key().namespace);
        let refusal = self.observed.refusal.as_ref();
        let is_refused = refusal.is_some_and(|refusal| refusal.is_denial && !refusal.is_doubt);
        policy.denied.is_some() && !policy.is_unknown
            || policy.forbids_webhooks().is_some()
            || is_refused && !self.grants.covers_leftover()
    }

    pub(super) fn publish_webhooks(&self, is_loading: bool) {
        let Some(webhooks) = &self.host.webhooks else {
            return;
        };
        let declared = self.desired.borrow().clone();
        // The policies may be unknown until the first load has ended.
        let is_unloaded = declared.spec.webhooks.is_some() && self.webhooks.is_none();
        let is_denied = is_unloaded && self.observed.refusal.is_some() && self.is_denied_webhooks();
        let key = declared.key();
        let converts = key.namespace.is_empty() && Hook::Convert.handler(&declared).is_some();
        let is_pending = is_unloaded
            && declared.metadata.deletion_timestamp.is_none()
            && (!is_denied || converts);
        let entry = (is_pending || self.webhooks.is_some()).then(|| Entry {
            declared,
            is_loading: is_loading && !is_denied,
            is_denied,
            handlers: self.webhooks.clone(),
            series: self.series.clone(),
        });
        webhooks.registry.set(&key, entry);
    }

    pub(super) fn remove_webhooks(&self) {
        if let Some(webhooks) = &self.host.webhooks {
            webhooks.registry.set(&self.desired.borrow().key(), None);
        }
    }
}
