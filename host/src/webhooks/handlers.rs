//! Calls the webhook handlers of a Configurator. A handler can only read and respond.

use std::sync::Arc;
use std::time::Duration;

use configurator_background::work::Background;
use configurator_cluster::objects;
use configurator_core::configurator::Configurator;
use configurator_core::document::Document;
use configurator_core::handler::{HandlerInput, ResourceObject, WatchEvent, WatchedObject};
use configurator_core::request::ObjectRef;
use configurator_core::rounds::is_suspension;
use configurator_core::{field_manager, metric};
use configurator_guest::log::LogSink;
use configurator_guest::module::Module;
use configurator_guest::owner::owner_of;
use configurator_guest::runtime::GuestRuntime;
use configurator_resource as resource;
use configurator_resource::webhooks::AdmissionWebhookSpec;
use configurator_tasks::clock::SharedClock;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use super::failures::{Attempt, Failures};
use super::mutation;
use super::reads::{Reads, Rounds};
use super::verdict::{Response, Verdict, after_failed_read, shortened, texts, verdict_of};
use crate::declaration::permissions::WatchedResource;
use crate::effects::call_mode::CallMode;
use crate::records::seal;
use crate::telemetry::call_report;
use crate::telemetry::metrics::{Metrics, Series};
use crate::telemetry::redaction::{Redacted, Redactor, Source};

/// The argument in which a handler receives the request.
const ARGUMENT: &str = "configurator.dev/webhook";
/// The limit on the bodies of the reviews in progress, for each Configurator.
pub(crate) const REVIEW_BYTES: usize = 32 << 20;
/// The longest time for which an API server waits for any webhook.
pub(super) const MAX_TIMEOUT: Duration = Duration::from_secs(30);

/// The type of a webhook.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Hook {
    Default,
    Validate,
    Convert,
}

impl Hook {
    pub(crate) const ALL: [Self; 3] = [Self::Default, Self::Validate, Self::Convert];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Default => "default",
            Self::Validate => "validate",
            Self::Convert => "convert",
        }
    }

    pub(super) fn admission(
        self,
        declared: &resource::Configurator,
    ) -> Option<&AdmissionWebhookSpec> {
        let webhooks = declared.spec.webhooks.as_ref()?;
        match self {
            Self::Default => webhooks.default.as_ref(),
            Self::Validate => webhooks.validate.as_ref(),
            Self::Convert => None,
        }
    }

    pub(crate) fn handler(self, declared: &resource::Configurator) -> Option<&str> {
        Some(match self {
            Self::Convert => &declared.spec.webhooks.as_ref()?.convert.as_ref()?.handler,
            Self::Default | Self::Validate => &self.admission(declared)?.handler,
        })
    }
}

/// The `request` of an AdmissionReview. Its serialized form is the handler's argument.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(super) struct AdmissionRequest {
    #[serde(skip_serializing)]
    pub(super) uid: String,
    #[serde(skip_serializing)]
    pub(super) object: Option<Document>,
    pub(super) old_object: Option<Document>,
    pub(super) operation: String,
    pub(super) user_info: Option<Document>,
    pub(super) dry_run: bool,
    #[serde(skip_serializing_if = "String::is_empty")]
    pub(super) sub_resource: String,
    #[serde(skip_serializing)]
    pub(super) namespace: String,
    #[serde(skip_serializing)]
    pub(super) name: String,
    #[serde(skip_serializing)]
    pub(super) options: Value,
}

impl AdmissionRequest {
    /// Returns whether the write has the field manager of a Configurator's statuses or machine states. A handler that denied those would
    /// keep the host from reporting an invalid object, or from finishing its deletion.
    pub(super) fn is_status_of(&self, configurator: &ObjectRef) -> bool {
        let manager = objects::text(&self.options, "/fieldManager");
        self.sub_resource == "status"
            && (manager == field_manager::of_status(configurator)
                || manager == field_manager::of_states(configurator))
    }

    /// Returns whether the write has a field manager of the host, and changes only the Configurator's finalizer, its identity mark or
    /// `managedFields`. A handler that denied those would keep the host from tracking an object that predates the handler.
    pub(super) fn is_bookkeeping_of(&self, configurator: &ObjectRef) -> bool {
        let manager = objects::text(&self.options, "/fieldManager");
        let rest = |object: &Option<Document>| {
            let mut object = object.as_ref()?.to_value();
            let metadata = object.get_mut("metadata")?;
            let finalizer = field_manager::finalizer_of(configurator);
            let others = objects::items(metadata, "/finalizers")
                .iter()
                .filter(|name| **name != *finalizer);
            let annotations = json!({configurator_core::restore::annotation(configurator): null});
            let patch = json!({"finalizers": Vec::from_iter(others), "annotations": annotations, "managedFields": null});
            json_patch::merge(metadata, &patch);
            Some(object)
        };
        (manager == field_manager::HOST || manager == field_manager::of_requests(configurator))
            && rest(&self.object).is_some_and(|new| Some(new) == rest(&self.old_object))
    }
}

/// The webhooks of one generation of a Configurator, with one module.
#[derive(Clone)]
pub(crate) struct WebhookHandlers {
    pub(crate) declared: Arc<resource::Configurator>,
    pub(crate) configurator: Arc<Configurator>,
    pub(crate) watched: WatchedResource,
    pub(crate) module: Arc<Module>,
    pub(crate) needs_random_key: bool,
    /// True if the validator gets the writes of `scale`, although it does not list that subresource.
    pub(crate) implies_scale: bool,
    pub(crate) guest: GuestRuntime,
    pub(crate) clock: SharedClock,
    pub(crate) series: Series,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) redactor: Arc<Redactor>,
    pub(crate) background: Background,
    /// The unused part of [`REVIEW_BYTES`].
    pub(crate) review_bytes: Arc<Semaphore>,
    pub(crate) failures: Arc<Failures>,
    pub(crate) reads: Arc<Reads>,
}

impl WebhookHandlers {
    /// Returns whether the updates of a subresource call this handler.
    pub(super) fn covers(&self, hook: Hook, subresource: &str) -> bool {
        (hook.admission(&self.declared)).is_some_and(|spec| spec.covers(subresource))
            || self.implies_scale && hook == Hook::Validate && subresource == "scale"
    }

    pub(super) fn timeout(&self, hook: Hook) -> Duration {
        hook.admission(&self.declared).map_or(MAX_TIMEOUT, |spec| {
            Duration::from_secs(spec.timeout_seconds.into())
        })
    }

    /// Awaits what the host must look up before a call. Its failure counts like that of the handler.
    pub(super) async fn look_up<T>(
        &self,
        hook: Hook,
        lookup: impl Future<Output = Result<T, String>>,
    ) -> Result<T, String> {
        let attempt = Attempt::start(self, hook);
        lookup.await.or_else(|error| {
            let redacted = self.redactor.pass(Err(error));
            self.log_failure(hook, &redacted);
            attempt.finish(Err(redacted.into_inner().err().unwrap_or_default()))
        })
    }

    fn log_failure(&self, hook: Hook, response: &Redacted<Response>) {
        let key = &self.configurator.key;
        if let Err(redacted)
        | Ok(Verdict {
            error: Some(redacted),
            ..
        }) = &**response
        {
            // `simulate` recognizes a failed review by the field `webhook`.
            tracing::warn!(configurator = %key, webhook = hook.name(), "{redacted}");
        }
    }

    /// Calls the defaulting or validating handler.
    pub(super) async fn admit(
        &self,
        mode: &CallMode,
        hook: Hook,
        request: &AdmissionRequest,
    ) -> Result<Verdict, String> {
        let (object, event) = match (&request.object, &request.old_object) {
            (Some(object), None) => (object, WatchEvent::Added),
            (Some(object), Some(_)) => (object, WatchEvent::Modified),
            (None, Some(old)) => (old, WatchEvent::Deleted),
            (None, None) => return Err("the review has no object".to_owned()),
        };
        let mut secrets = Vec::new();
        if self.configurator.watch.group.is_empty() && self.configurator.watch.kind == "Secret" {
            secrets.extend(request.object.iter().chain(&request.old_object).cloned());
        }
        let input = self.input(
            hook,
            &request.uid,
            WatchedObject {
                object: object.clone(),
                event,
            },
            request,
        )?;
        let attempt = Attempt::start(self, hook);
        let reviewed = ObjectRef {
            // The review of a Namespace has its name as the namespace.
            namespace: if self.watched.is_namespaced {
                request.namespace.clone()
            } else {
                String::new()
            },
            name: request.name.clone(),
        };
        let rounds = Rounds::new(self, hook, reviewed);
        let response = self
            .call(mode, hook, input, object.size(), secrets, Some(rounds))
            .await;
        let response = response.into_inner().and_then(|mut verdict| {
            // An API server drops a warning with a control character.
            for warning in &mut verdict.warnings {
                *warning = warning.replace(char::is_control, " ");
            }
            if let Some(changed) = verdict.object.take().filter(|_| verdict.is_allowed()) {
                verdict.object = Some(mutation::defaulted(
                    &object.to_value(),
                    verdict.base.as_ref(),
                    changed,
                )?);
            }
            Ok(verdict)
        });
        match response
            .as_ref()
            .ok()
            .and_then(|verdict| verdict.error.clone())
        {
            Some(error) => attempt.finish(Err(error)).or(response),
            None => attempt.finish(response),
        }
    }

    /// Converts an object to an `apiVersion`.
    pub(super) async fn convert(
        &self,
        mode: &CallMode,
        object: &Document,
        api_version: &str,
    ) -> Result<Value, String> {
        let original = object.to_value();
        if objects::text(&original, "/apiVersion") == api_version {
            return Ok(original);
        }
        let watched = WatchedObject {
            object: object.clone(),
            event: WatchEvent::Resync,
        };
        let input = self.input(
            Hook::Convert,
            objects::text(&original, "/metadata/uid"),
            watched,
            &json!({"desiredAPIVersion": api_version}),
        )?;
        let attempt = Attempt::start(self, Hook::Convert);
        let response = self
            .call(mode, Hook::Convert, input, object.size(), Vec::new(), None)
            .await;
        let name = objects::text(&original, "/metadata/name");
        let converted = response.into_inner().and_then(|verdict| {
            match (
                verdict.denial(&self.configurator.watch, name),
                verdict.object,
            ) {
                (Some(denial), _) => Err(denial.message),
                (None, Some(Value::Object(converted))) => {
                    Ok(mutation::converted(&original, converted, api_version))
                }
                (None, _) => Err("the conversion handler returned no object".to_owned()),
            }
        });
        let key = ObjectRef {
            namespace: objects::text(&original, "/metadata/namespace").to_owned(),
            name: name.to_owned(),
        };
        attempt.finish(
            converted.map_err(|error| format!("cannot convert {key} to {api_version}: {error}")),
        )
    }

    fn input(
        &self,
        hook: Hook,
        id: &str,
        object: WatchedObject,
        argument: &impl Serialize,
    ) -> Result<Arc<HandlerInput>, String> {
        let mut input = HandlerInput::first(hook.name(), ResourceObject::One(object));
        input.pass_through_args.push((
            ARGUMENT.to_owned(),
            Document::of(argument).map_err(|error| error.to_string())?,
        ));
        input
            .context
            .configurator
            .clone_from(&self.configurator.key.name);
        input.context.parameters = self.configurator.parameters.clone();
        input.context.now = self.clock.now();
        // The contract promises a seed below 2^53.
        input.context.seed = objects::hash(id) >> 11;
        input.context.run_id = id.to_owned();
        Ok(Arc::new(input))
    }

    /// Calls a handler until it responds. `secrets` are the Secrets under review. A conversion has no `rounds`.
    async fn call(
        &self,
        mode: &CallMode,
        hook: Hook,
        mut input: Arc<HandlerInput>,
        object_size: usize,
        mut secrets: Vec<Document>,
        mut rounds: Option<Rounds<'_>>,
    ) -> Redacted<Response> {
        let key = &self.configurator.key;
        let handler = hook.handler(&self.declared).unwrap_or_default();
        let mut limits = self.configurator.limits.with_objects([hook.name()]);
        limits.deadline = limits.deadline.min(self.timeout(hook));
        // The output may repeat the object as `base` and as `object`.
        limits.output_size = limits.output_size.saturating_add(2 * object_size as u64);
        let keyed = match self.needs_random_key.then(seal::random).transpose() {
            Ok(key) => key.map(|key| self.guest.with_random_key(key)),
            Err(fault) => return self.redactor.pass(Err(fault.message)),
        };
        let lines = Arc::new(Mutex::new(Vec::new()));
        let held = lines.clone();
        let log: LogSink = Arc::new(move |line| held.lock().push(line));
        let guest = keyed.as_ref().unwrap_or(&self.guest);
        let mut samples = Vec::new();
        let mut verdict = loop {
            // A new call logs the lines of a suspended one again.
            lines.lock().clear();
            let report = mode
                .call(guest, &self.module, handler, &input, limits, log.clone())
                .await;
            call_report::log_trap(&log, &report.result);
            let (outcome, cost) = (call_report::outcome_of(&report.result), report.cost);
            let count = |outcome| self.series.call(outcome, cost.cpu_time, cost.log_dropped);
            let verdict = match (report.result, &mut rounds) {
                (Ok(mut output), Some(rounds)) if is_suspension(&output) => {
                    count(outcome);
 let so_far = output.output.take();
                    match Box::pin(rounds.answer(output, Arc::make_mut(&mut input))).await {
                        Ok(()) => continue,
                        Err(error) => break after_failed_read(hook, so_far, error),
                    }
                }
                (Ok(output), None) if is_suspension(&output) => {
                    Err("a conversion cannot send requests, because even a read may need a conversion; use parameters".to_owned())
                }
                (Ok(mut output), _) => {
                    let requests = &mut output.requests.resource_requests;
                    metric::extract(requests, &mut samples, self.configurator.max_requests);
                    verdict_of(hook, output)
                }
                (Err(fault), _) => Err(fault.to_string()),
            };
            count(if outcome == "ok" && verdict.is_err() {
                "invalid_output"
            } else {
                outcome
            });
            break verdict;
        };
        if let Err(error)
        | Ok(Verdict {
            error: Some(error), ..
        }) = &mut verdict
        {
            *error = format!("the handler {handler:?} failed: {error}");
        }
        let reviews_secret = !secrets.is_empty();
        let (read, sources) = rounds.map(Rounds::into_secrets).unwrap_or_default();
        secrets.extend(read);
        let lines = std::mem::take(&mut *lines.lock());
        let shown = texts(&mut verdict).into_iter().map(|text| text.len());
        let labels = samples.iter().flat_map(|sample| sample.labels.values());
        let shown: usize = shown
            .chain(labels.map(String::len))
            .chain(lines.iter().map(|line| line.to_string().len()))
            .sum();
        // Most reviews show no text, and need not learn the values of their Secret.
        if shown == 0 && samples.is_empty() {
            return self.redactor.pass(verdict);
        }
        // A simulation and an embedded conversion cannot wait for another thread.
        let size = match mode {
            CallMode::Parallel => {
                let sizes = secrets.iter().map(Document::size);
                shown + sizes.chain(sources.iter().map(Source::size)).sum::<usize>()
            }
            CallMode::Inline | CallMode::Charged(_) => 0,
        };
        let (configurator, known) = (key.clone(), self.redactor.clone());
        let metrics = self.metrics.clone();
        let redacting = self
            .redactor
            .run((&self.background, owner_of(&limits)), size, move |_| {
                let mut redactor = known;
                let changed = verdict
                    .iter()
                    .filter(|_| reviews_secret)
                    .filter_map(|verdict| verdict.object.clone());
                for secret in secrets.iter().map(Document::to_value).chain(changed) {
                    Arc::make_mut(&mut redactor).learn_secret(&secret);
                }
                if !sources.is_empty() {
                    Arc::make_mut(&mut redactor).learn_from(&sources);
                }
                if let Some(reported) = metrics.running_handlers_of(&configurator) {
                    for sample in samples {
                        reported.record(redactor.pass(sample));
                    }
                }
                let log = call_report::log_sink(
                    &configurator,
                    &input,
                    redactor.clone(),
                    tracing::Span::none(),
                );
                lines.into_iter().for_each(&*log);
                redactor.pass(verdict).map(shortened)
            });
        let redacted = redacting.await;
        self.log_failure(hook, &redacted);
        redacted
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_own_finalizer_of_the_host_counts_as_bookkeeping() {
        let key = ObjectRef {
            namespace: String::new(),
            name: "web".into(),
        };
        let own = field_manager::finalizer_of(&key);
        for (manager, finalizers, spec, expected) in [
            (field_manager::HOST, ["other", &own], 1, true),
            ("kubectl", ["other", &own], 1, false),
            (field_manager::HOST, ["other", &own], 2, false),
            (field_manager::HOST, ["another", &own], 1, false),
        ] {
            let request = json!({
                "options": {"fieldManager": manager},
                "oldObject": {"metadata": {"finalizers": ["other"]}, "spec": 1},
                "object": {"metadata": {"finalizers": finalizers}, "spec": spec},
            });
            let parsed: AdmissionRequest = serde_json::from_str(&request.to_string()).unwrap();
            assert_eq!(parsed.is_bookkeeping_of(&key), expected, "{request}");
        }
    }
}
