//! Lets an embedded API call the handlers, and selects the writes as a cluster does.

use std::collections::BTreeMap;
use std::sync::Arc;

use configurator_apiserver::{Admission, WebhookError, Webhooks};
use configurator_core::document::Document;
use futures::FutureExt as _;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::{Selector, SelectorExt as _};
use serde::Deserialize as _;
use serde_json::{Value, json};
use tokio::runtime::{Handle, RuntimeFlavor};

use super::configuration::webhook_name;
use super::handlers::{AdmissionRequest, Hook, Verdict, WebhookHandlers};
use super::matching::{NAME_LABEL, namespace_selector};
use super::registry::{Registry, not_running};
use crate::call_mode::CallMode;
use crate::objects::{items, text};
use crate::resource::webhooks::FailurePolicySpec;

impl Webhooks for Registry {
    fn admits(&self, group: &str, kind: &str) -> bool {
        !self.of_kind(group, kind).is_empty()
    }

    fn admit(&self, write: &mut Admission<'_>) -> Result<(), WebhookError> {
        let hook = if write.is_mutating {
            Hook::Default
        } else {
            Hook::Validate
        };
        for handlers in self.of_kind(write.group, write.kind) {
            let Some(spec) = hook.admission(&handlers.declared) else {
                continue;
            };
            if spec
                .operations
                .iter()
                .all(|operation| operation.name() != write.operation())
                || !selects(&handlers, write)
            {
                continue;
            }
            let name = webhook_name(&handlers.configurator.key);
            let timer = handlers.series.start_review(hook.name(), &handlers.clock);
            let verdict = match self.review(&handlers, hook, write) {
                Ok(verdict) => verdict,
                Err(_) if spec.failure_policy == FailurePolicySpec::Ignore => continue,
                Err(error) => {
                    return Err(WebhookError::Failed(format!(
                        "failed calling webhook {name:?}: {error}"
                    )));
                }
            };
            timer.finish(verdict.denied.is_none());
            write.warnings.extend(verdict.warnings);
            if let Some(message) = verdict.denied {
                return Err(WebhookError::Denied(format!(
                    "admission webhook {name:?} denied the request: {message}"
                )));
            }
            if let (Some(object), Some(changed)) = (write.object.as_deref_mut(), verdict.object) {
                *object = changed;
            }
        }
        Ok(())
    }

    fn convert(&self, object: &Value, api_version: &str) -> Result<Option<Value>, String> {
        let group = api_version.split_once('/').map_or("", |(group, _)| group);
        let Some(entry) = self.converter(group, text(object, "/kind")) else {
            return Ok(None);
        };
        let handlers = entry
            .handlers
            .ok_or_else(|| not_running(&entry.declared.key()))?;
        let timer = handlers
            .series
            .start_review(Hook::Convert.name(), &handlers.clock);
        let converted =
            run_inline(handlers.convert(&CallMode::Inline, &document(object)?, api_version))?;
        timer.finish(true);
        Ok(Some(converted))
    }
}

impl Registry {
    fn of_kind(&self, group: &str, kind: &str) -> Vec<Arc<WebhookHandlers>> {
        let state = self.0.borrow();
        let all = state
            .entries
            .values()
            .filter_map(|entry| entry.handlers.as_ref());
        let mut found = Vec::from_iter(
            all.filter(|handlers| {
                handlers.configurator.watch.group == group
                    && handlers.configurator.watch.kind == kind
            })
            .cloned(),
        );
        // A cluster calls them in this order.
        found.sort_by_cached_key(|handlers| webhook_name(&handlers.configurator.key));
        found
    }

    /// Calls a handler with the objects in its watched version.
    fn review(
        &self,
        handlers: &WebhookHandlers,
        hook: Hook,
        write: &Admission<'_>,
    ) -> Result<Verdict, String> {
        let watched = |object: &Value| {
            document(&self.in_version(object, &handlers.declared.spec.watch.api_version)?)
        };
        let object = write.object.as_deref();
        let request = AdmissionRequest {
            uid: object
                .or(write.old)
                .map_or("", |object| text(object, "/metadata/uid"))
                .to_owned(),
            object: object.map(watched).transpose()?,
            old_object: write.old.map(watched).transpose()?,
            operation: write.operation().to_owned(),
            user_info: Some(document(
                &json!({"username": "system:admin", "groups": ["system:masters"]}),
            )?),
            dry_run: write.is_dry_run,
        };
        let mut verdict = run_inline(handlers.admit(&CallMode::Inline, hook, &request))?;
        if let (Some(changed), Some(object)) = (&mut verdict.object, object) {
            *changed = self.in_version(changed, text(object, "/apiVersion"))?;
        }
        Ok(verdict)
    }

    fn in_version(&self, object: &Value, api_version: &str) -> Result<Value, String> {
        let mut object = self
            .convert(object, api_version)?
            .unwrap_or_else(|| object.clone());
        json_patch::merge(&mut object, &json!({"apiVersion": api_version}));
        Ok(object)
    }
}

fn document(value: &Value) -> Result<Document, String> {
    Document::of(value).map_err(|error| error.to_string())
}

/// Runs a call in [`CallMode::Inline`], which never waits. The other tasks of this thread move to another one, if there is one.
fn run_inline<T>(call: impl Future<Output = Result<T, String>>) -> Result<T, String> {
    let run = || {
        call.now_or_never()
            .unwrap_or_else(|| Err("the call did not finish".to_owned()))
    };
    match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
        Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(run),
        _ => run(),
    }
}

fn selects(handlers: &WebhookHandlers, write: &Admission<'_>) -> bool {
    let labels = |object: &Value| {
        object
            .pointer("/metadata/labels")
            .and_then(|labels| BTreeMap::<String, String>::deserialize(labels).ok())
            .unwrap_or_default()
    };
    let matches = |selector: LabelSelector, labels: BTreeMap<String, String>| {
        Selector::try_from(selector).is_ok_and(|selector| selector.matches(&labels))
    };
    let is_in_namespace = write.namespace.as_ref().is_none_or(|namespace| {
        let name = text(namespace, "/metadata/name");
        let mut labels = labels(namespace);
        labels.insert(NAME_LABEL.to_owned(), name.to_owned());
        let is_excluded =
            handlers.watched.is_namespaced && handlers.configurator.watch.excludes(name);
        !is_excluded && matches(namespace_selector(handlers, &[]), labels)
    });
    let object = write.object.as_deref();
    is_in_namespace
        && object.into_iter().chain(write.old).any(|object| {
            matches(
                handlers.declared.spec.watch.label_selector.clone(),
                labels(object),
            )
        })
        && !object
            .zip(write.old)
            .is_some_and(|(object, old)| removes_finalizers(object, old))
}

/// Evaluates `matching::REMOVES_FINALIZERS`.
fn removes_finalizers(object: &Value, old: &Value) -> bool {
    let (kept, before) = (
        items(object, "/metadata/finalizers"),
        items(old, "/metadata/finalizers"),
    );
    if kept.len() >= before.len() || !kept.iter().all(|finalizer| before.contains(finalizer)) {
        return false;
    }
    let mut fields = [object, old]
        .into_iter()
        .filter_map(Value::as_object)
        .flat_map(|fields| fields.keys());
    let is_unchanged = fields.all(|name| {
        matches!(name.as_str(), "apiVersion" | "metadata") || object.get(name) == old.get(name)
    }) && [
        "/metadata/labels",
        "/metadata/annotations",
        "/metadata/ownerReferences",
    ]
    .iter()
    .all(|field| object.pointer(field) == old.pointer(field));
    let grace = old
        .pointer("/metadata/deletionGracePeriodSeconds")
        .and_then(Value::as_i64);
    is_unchanged
        || kept.is_empty()
            && old.pointer("/metadata/deletionTimestamp").is_some()
            && grace.unwrap_or(0) == 0
            && text(old, "/kind") != "Namespace"
}
