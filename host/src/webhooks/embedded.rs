//! Lets an embedded API call the handlers, and selects the writes as a cluster does.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_apiserver::{Admission, WebhookError, Webhooks};
use configurator_cluster::objects::{items, text};
use configurator_core::document::Document;
use configurator_resource::webhooks::{
    AdmissionWebhookSpec, FailurePolicySpec, ReinvocationPolicySpec,
};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use serde_json::{Value, json};
use tokio::runtime::{Handle, RuntimeFlavor};

use super::configuration::{scale_webhook_name, webhook_name};
use super::handlers::{AdmissionRequest, Hook, WebhookHandlers};
use super::matching::{NAME_LABEL, hold, labels, matches, namespace_selector};
use super::registry::{Registry, not_running};
use super::scale;
use crate::effects::call_mode::CallMode;

const UNFINISHED: &str = "the call did not finish";

impl Webhooks for Registry {
    fn admits(&self, group: &str, kind: &str) -> bool {
        !self.of_kind(group, kind).is_empty()
    }

    fn admits_subresource(&self, group: &str, kind: &str, subresource: &str) -> bool {
        let all = self.of_kind(group, kind);
        (all.iter()).any(|it| {
            Hook::ALL
                .into_iter()
                .any(|hook| it.covers(hook, subresource))
        })
    }

    fn admit<'a>(
        &'a self,
        write: &'a mut Admission<'_>,
    ) -> BoxFuture<'a, Result<(), WebhookError>> {
        Box::pin(self.review_all(write))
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
            inline(handlers.convert(&CallMode::Inline, &document(object)?, api_version))
                .now_or_never()
                .ok_or(UNFINISHED)??;
        timer.finish(true);
        Ok(Some(converted))
    }
}

/// The effect of a webhook that lets a write pass.
enum Reviewed {
    Skipped,
    Unchanged,
    Changed,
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

    /// Calls each webhook, and then those with `IfNeeded` whose object another one has changed since.
    async fn review_all(&self, write: &mut Admission<'_>) -> Result<(), WebhookError> {
        let hook = if write.is_mutating {
            Hook::Default
        } else {
            Hook::Validate
        };
        let all = self.of_kind(write.group, write.kind);
        let (mut current, mut outdated) = (BTreeSet::new(), BTreeSet::new());
        for is_first in [true, false] {
            for (index, handlers) in all.iter().enumerate() {
                let Some(spec) = hook.admission(&handlers.declared) else {
                    continue;
                };
                let is_covered = (write.subresource).is_none_or(|name| handlers.covers(hook, name));
                if !(is_first || outdated.contains(&index))
                    || !is_covered
                    || !selects(handlers, spec, write)
                {
                    continue;
                }
                match self.review(handlers, hook, spec, write).await {
                    Ok(Reviewed::Skipped) => continue,
                    Ok(Reviewed::Changed) => outdated.append(&mut current),
                    Ok(Reviewed::Unchanged) => {}
                    Err(WebhookError::Failed(_))
                        if spec.failure_policy == FailurePolicySpec::Ignore => {}
                    Err(error) => return Err(error),
                }
                if spec.reinvocation_policy == Some(ReinvocationPolicySpec::IfNeeded) {
                    current.insert(index);
                }
            }
        }
        Ok(())
    }

    /// Calls a handler if its match conditions hold, and applies its verdict.
    async fn review(
        &self,
        handlers: &WebhookHandlers,
        hook: Hook,
        spec: &AdmissionWebhookSpec,
        write: &mut Admission<'_>,
    ) -> Result<Reviewed, WebhookError> {
        let key = &handlers.configurator.key;
        let name = match write.subresource {
            Some("scale") => scale_webhook_name(key),
            _ => webhook_name(key),
        };
        let failed = |error: String| {
            WebhookError::Failed(format!("failed calling webhook {name:?}: {error}"))
        };
        let request = self.request(handlers, write).map_err(failed)?;
        let conditions = &spec.match_conditions;
        let is_matched = conditions.is_empty()
            || hold(conditions, &variables(handlers, write, &request)).map_err(failed)?;
        if !is_matched || request.is_status_of(key) {
            return Ok(Reviewed::Skipped);
        }
        let timer = handlers.series.start_review(hook.name(), &handlers.clock);
        let mut verdict = inline(handlers.admit(&CallMode::Inline, hook, &request))
            .await
            .map_err(failed)?;
        if write.subresource == Some("scale") && verdict.object.is_some() {
            let (client, watch) = (&handlers.reads.host_client, &handlers.configurator.watch);
            let path = scale::replicas_path(client, watch, &handlers.watched.plural).await;
            scale::warn_of_dropped_changes(&mut verdict, &request, &path.map_err(failed)?);
        }
        timer.finish(verdict.is_allowed());
        write.warnings.append(&mut verdict.warnings);
        if let Some(denial) = verdict.denial(&handlers.configurator.watch, &request.name) {
            let message = format!(
                "admission webhook {name:?} denied the request: {}",
                denial.message
            );
            return Err(match denial.details {
                Some(details) => WebhookError::Invalid { message, details },
                None => WebhookError::Denied(message),
            });
        }
        if let (Some(object), Some(changed)) = (write.object.as_deref_mut(), verdict.object) {
            let changed = self
                .in_version(&changed, text(object, "/apiVersion"))
                .map_err(failed)?;
            if std::mem::replace(object, changed) != *object {
                return Ok(Reviewed::Changed);
            }
        }
        Ok(Reviewed::Unchanged)
    }

    /// Returns the request of a write, with the objects in the watched version.
    fn request(
        &self,
        handlers: &WebhookHandlers,
        write: &Admission<'_>,
    ) -> Result<AdmissionRequest, String> {
        let watched = |object: &Value| {
            document(&self.in_version(object, &handlers.declared.spec.watch.api_version)?)
        };
        Ok(AdmissionRequest {
            uid: field(write, "/metadata/uid").to_owned(),
            object: write.object.as_deref().map(watched).transpose()?,
            old_object: write.old.map(watched).transpose()?,
            operation: write.operation().to_owned(),
            user_info: Some(document(
                &json!({"username": "system:admin", "groups": ["system:masters"]}),
            )?),
            dry_run: write.is_dry_run,
            sub_resource: write.subresource.unwrap_or_default().to_owned(),
            namespace: write
                .namespace
                .as_ref()
                .map_or("", |found| text(found, "/metadata/name"))
                .to_owned(),
            name: field(write, "/metadata/name").to_owned(),
            options: write
                .field_manager
                .map_or(json!({}), |name| json!({"fieldManager": name})),
        })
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

/// Runs calls in [`CallMode::Inline`]. The other tasks of this thread move to another one, if there is one.
async fn inline<F: Future>(calls: F) -> F::Output {
    let mut calls = Box::pin(calls);
    let flavor = Handle::try_current().map(|runtime| runtime.runtime_flavor());
    std::future::poll_fn(|context| match flavor {
        Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(|| calls.poll_unpin(context)),
        _ => calls.poll_unpin(context),
    })
    .await
}

fn field<'w>(write: &'w Admission<'_>, pointer: &str) -> &'w str {
    write
        .object
        .as_deref()
        .or(write.old)
        .map_or("", |object| text(object, pointer))
}

/// Returns `object`, `oldObject` and `request` for match conditions.
fn variables(
    handlers: &WebhookHandlers,
    write: &Admission<'_>,
    request: &AdmissionRequest,
) -> [Value; 3] {
    let kind =
        |version: &str| json!({"group": write.group, "version": version, "kind": write.kind});
    let resource = |version: &str| json!({"group": write.group, "version": version, "resource": handlers.watched.plural});
    let watched = &handlers.configurator.watch.version;
    let sent = field(write, "/apiVersion")
        .rsplit('/')
        .next()
        .unwrap_or_default();
    let mut attributes = json!({
        "kind": kind(watched), "resource": resource(watched), "subResource": request.sub_resource,
        "requestKind": kind(sent), "requestResource": resource(sent), "requestSubResource": request.sub_resource,
        "name": request.name, "namespace": request.namespace, "operation": request.operation,
        "userInfo": request.user_info, "dryRun": request.dry_run, "options": request.options,
    });
    // A cluster omits empty texts, and an expression that reads one fails.
    if let Value::Object(fields) = &mut attributes {
        fields.retain(|_, value| value.as_str() != Some(""));
    }
    [json!(request.object), json!(request.old_object), attributes]
}

fn selects(handlers: &WebhookHandlers, spec: &AdmissionWebhookSpec, write: &Admission<'_>) -> bool {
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
        && spec
            .operations
            .iter()
            .any(|operation| operation.name() == write.operation())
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
