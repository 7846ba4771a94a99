//! Validation rules for workloads, such as Deployments and Jobs, and for autoscalers.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{
    defaults::items,
    pod_rules,
    rules::{Report, list, text},
};
use crate::{FieldError, metadata};

impl Report {
    pub(super) fn workload(&mut self, kind: &str, spec: &Value, old: Option<&Value>) {
        self.not_negative(spec, "replicas", "spec");
        self.not_negative(spec, "minReadySeconds", "spec");
        self.not_negative(spec, "revisionHistoryLimit", "spec");
        self.not_negative(spec, "progressDeadlineSeconds", "spec");
        let seconds = |name: &str| spec.get(name).and_then(Value::as_i64);
        if kind == "Deployment"
            && let Some(deadline) = seconds("progressDeadlineSeconds")
            && deadline <= seconds("minReadySeconds").unwrap_or(0)
        {
            self.invalid(
                "spec.progressDeadlineSeconds",
                &deadline.into(),
                "must be greater than minReadySeconds",
            );
        }
        let strategy = spec.get("strategy").unwrap_or(&Value::Null);
        if kind == "Deployment"
            && text(strategy, "type") == "Recreate"
            && strategy.get("rollingUpdate").is_some()
        {
            self.errors.push(FieldError::forbidden(
                "spec.strategy.rollingUpdate",
                "may not be specified when strategy `type` is 'Recreate'",
            ));
        }
        match kind {
            "Deployment" => self.one_of(
                spec.get("strategy").unwrap_or(&Value::Null),
                "type",
                "spec.strategy",
                &["Recreate", "RollingUpdate"],
            ),
            "StatefulSet" | "DaemonSet" => {
                self.one_of(
                    spec.get("updateStrategy").unwrap_or(&Value::Null),
                    "type",
                    "spec.updateStrategy",
                    &["OnDelete", "RollingUpdate"],
                );
            }
            _ => {}
        }
        self.one_of(
            spec,
            "podManagementPolicy",
            "spec",
            &["OrderedReady", "Parallel"],
        );
        self.matching_selector(kind, spec);
        let template = spec.get("template").unwrap_or(&Value::Null);
        let claims = list(spec, "volumeClaimTemplates");
        let completed = (kind == "StatefulSet").then(|| stateful_template(template, claims));
        self.template(
            completed.as_ref().unwrap_or(template),
            "spec.template",
            &["Always"],
        );
        let Some(old) = old else {
            for (index, claim) in claims.iter().enumerate() {
                let path = format!("spec.volumeClaimTemplates[{index}].spec");
                self.claim(claim.get("spec").unwrap_or(&Value::Null), None, &path);
            }
            return;
        };
        if kind == "StatefulSet" {
            let immutable_part = |s: &Value| {
                let mut s = s.clone();
                if let Value::Object(map) = &mut s {
                    for name in [
                        "replicas",
                        "ordinals",
                        "template",
                        "updateStrategy",
                        "revisionHistoryLimit",
                        "persistentVolumeClaimRetentionPolicy",
                        "minReadySeconds",
                    ] {
                        map.remove(name);
                    }
                }
                s
            };
            if immutable_part(spec) != immutable_part(old) {
                self.errors.push(FieldError::forbidden(
                    "spec",
                    "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', \
                     'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
                ));
            }
        } else {
            self.immutable(spec.get("selector"), old.get("selector"), "spec.selector");
        }
    }

    /// Validates a ReplicationController. Its selector is a plain map and may change.
    pub(super) fn replication_controller(&mut self, spec: &Value) {
        let mut spec = spec.clone();
        if let Some(selector) = spec.get_mut("selector") {
            *selector = json!({"matchLabels": selector});
        }
        self.workload("ReplicationController", &spec, None);
    }

    fn matching_selector(&mut self, kind: &str, spec: &Value) {
        let Some(selector) = spec.get("selector") else {
            if kind != "DaemonSet" {
                self.required("spec.selector", "");
            }
            self.selector_mismatch(spec);
            return;
        };
        self.selector(selector, "spec.selector");
        let map = selector.get("matchLabels").and_then(Value::as_object);
        if map.is_none_or(serde_json::Map::is_empty)
            && list(selector, "matchExpressions").is_empty()
        {
            self.invalid(
                "spec.selector",
                selector,
                format!("empty selector is invalid for {}", kind.to_lowercase()),
            );
            return;
        }
        let labels = spec
            .pointer("/template/metadata/labels")
            .cloned()
            .unwrap_or_else(|| json!({}));
        if !selects(selector, &labels) {
            self.selector_mismatch(spec);
        }
    }

    fn selector_mismatch(&mut self, spec: &Value) {
        let labels = spec
            .pointer("/template/metadata/labels")
            .unwrap_or(&Value::Null);
        self.invalid(
            "spec.template.metadata.labels",
            labels,
            "`selector` does not match template `labels`",
        );
    }

    pub(super) fn selector(&mut self, selector: &Value, path: &str) {
        self.selector_labels(selector.get("matchLabels"), &format!("{path}.matchLabels"));
        for (index, rule) in list(selector, "matchExpressions").iter().enumerate() {
            let path = format!("{path}.matchExpressions[{index}]");
            self.table(super::field_tables::EXPRESSION, rule, &path);
            let values = list(rule, "values").len();
            match text(rule, "operator") {
                "In" | "NotIn" if values == 0 => {
                    self.required(
                        format!("{path}.values"),
                        "must be specified when `operator` is 'In' or 'NotIn'",
                    );
                }
                "Exists" | "DoesNotExist" if values > 0 => self.errors.push(FieldError::forbidden(
                    format!("{path}.values"),
                    "may not be specified when `operator` is 'Exists' or 'DoesNotExist'",
                )),
                "In" | "NotIn" | "Exists" | "DoesNotExist" => {}
                _ => self.invalid(
                    format!("{path}.operator"),
                    rule.get("operator").unwrap_or(&"".into()),
                    "not a valid selector operator",
                ),
            }
        }
    }

    fn template(&mut self, template: &Value, path: &str, restart: &[&str]) {
        metadata::validate_labels(
            template.pointer("/metadata/labels"),
            &format!("{path}.metadata.labels"),
            &mut self.errors,
        );
        self.table(super::field_tables::TEMPLATE, template, path);
        let spec = template.get("spec").unwrap_or(&Value::Null);
        let path = format!("{path}.spec");
        pod_rules::spec(self, spec, &path);
        if let Some(policy) = spec.get("restartPolicy")
            && ["Always", "Never", "OnFailure"].contains(&policy.as_str().unwrap_or_default())
            && !policy.as_str().is_some_and(|p| restart.contains(&p))
        {
            let policy_path = format!("{path}.restartPolicy");
            self.errors.push(match restart {
                // `Always` is the default for all Pod templates, so it counts as unset here.
                ["OnFailure", "Never"] if policy == "Always" => {
                    FieldError::required(policy_path, "valid values: \"OnFailure\", \"Never\"")
                }
                _ => FieldError::not_supported(policy_path, policy, restart.iter().copied()),
            });
        }
    }

    pub(super) fn job(&mut self, spec: &Value, old_job: Option<&Value>, path: &str) {
        for name in [
            "parallelism",
            "completions",
            "activeDeadlineSeconds",
            "backoffLimit",
            "ttlSecondsAfterFinished",
        ] {
            self.not_negative(spec, name, path);
        }
        self.template(
            spec.get("template").unwrap_or(&Value::Null),
            &format!("{path}.template"),
            &["OnFailure", "Never"],
        );
        if let Some(old_job) = old_job
            && let Some(old) = old_job.get("spec")
        {
            if !is_idle(old_job) || fixed_while_idle(spec) != fixed_while_idle(old) {
                self.immutable(
                    spec.get("template"),
                    old.get("template"),
                    &format!("{path}.template"),
                );
            }
            for name in ["selector", "completionMode", "podFailurePolicy"] {
                self.immutable(spec.get(name), old.get(name), &format!("{path}.{name}"));
            }
            if text(spec, "completionMode") != "Indexed" {
                self.immutable(
                    spec.get("completions"),
                    old.get("completions"),
                    &format!("{path}.completions"),
                );
            }
        }
    }

    pub(super) fn cron_job(&mut self, spec: &Value) {
        let schedule = text(spec, "schedule");
        let fields: Vec<&str> = schedule.split_whitespace().collect();
        if schedule.is_empty() {
            self.required("spec.schedule", "");
        } else if !schedule.starts_with('@') && fields.len() != 5 {
            let detail = format!(
                "expected exactly 5 fields, found {}: [{}]",
                fields.len(),
                fields.join(" ")
            );
            self.invalid("spec.schedule", &schedule.into(), detail);
        }
        self.one_of(
            spec,
            "concurrencyPolicy",
            "spec",
            &["Allow", "Forbid", "Replace"],
        );
        self.not_negative(spec, "successfulJobsHistoryLimit", "spec");
        self.not_negative(spec, "failedJobsHistoryLimit", "spec");
        self.job(
            spec.pointer("/jobTemplate/spec").unwrap_or(&Value::Null),
            None,
            "spec.jobTemplate.spec",
        );
    }

    pub(super) fn autoscaler(&mut self, spec: &Value) {
        let number = |name: &str| spec.get(name).and_then(Value::as_i64);
        let (min, max) = (
            number("minReplicas").unwrap_or(1),
            number("maxReplicas").unwrap_or(0),
        );
        if min < 1 {
            self.invalid(
                "spec.minReplicas",
                &min.into(),
                "must be greater than or equal to 1",
            );
        }
        if max < 1 {
            self.invalid("spec.maxReplicas", &max.into(), "must be greater than 0");
        } else if max < min {
            self.invalid(
                "spec.maxReplicas",
                &max.into(),
                "must be greater than or equal to `minReplicas`",
            );
        }
        for name in ["kind", "name"] {
            if text(spec.get("scaleTargetRef").unwrap_or(&Value::Null), name).is_empty() {
                self.required(format!("spec.scaleTargetRef.{name}"), "");
            }
        }
    }
}

/// Returns the template of a StatefulSet as its controller uses it. Each claim becomes a volume, and replaces a volume of the same name.
/// The controller also overwrites the host name and the subdomain.
fn stateful_template(template: &Value, claims: &[Value]) -> Value {
    let names: BTreeSet<&str> = claims
        .iter()
        .map(|claim| text(claim.get("metadata").unwrap_or(&Value::Null), "name"))
        .collect();
    let claimed = names
        .iter()
        .map(|name| json!({"name": name, "persistentVolumeClaim": {"claimName": name}}));
    let declared = list(template.get("spec").unwrap_or(&Value::Null), "volumes")
        .iter()
        .filter(|volume| !names.contains(text(volume, "name")));
    let mut completed = template.clone();
    if let Some(Value::Object(spec)) = completed.get_mut("spec") {
        spec.insert(
            "volumes".to_owned(),
            claimed.chain(declared.cloned()).collect(),
        );
        spec.remove("hostname");
        spec.remove("subdomain");
    }
    completed
}

/// Returns whether a Job is suspended and runs no Pods.
fn is_idle(job: &Value) -> bool {
    let status = job.get("status").unwrap_or(&Value::Null);
    let has_stopped = list(status, "conditions").iter().any(|condition| {
        text(condition, "type") == "Suspended" && text(condition, "status") == "True"
    });
    job.pointer("/spec/suspend") == Some(&Value::Bool(true))
        && (has_stopped || status.get("startTime").is_none())
        && status.get("active").is_none()
}

/// Returns the part of a Job's template that is immutable even while the Job is idle: all but its metadata, placement and resources.
fn fixed_while_idle(job_spec: &Value) -> Option<Value> {
    let mut spec = job_spec.pointer("/template/spec")?.clone();
    for field in ["containers", "initContainers"] {
        for container in items(&mut spec, field).filter_map(Value::as_object_mut) {
            container.remove("resources");
        }
    }
    let fields = spec.as_object_mut()?;
    pod_rules::remove_node_selection(fields);
    fields.remove("tolerations");
    fields.remove("schedulingGates");
    Some(spec)
}

/// Returns whether a label selector matches the labels.
fn selects(selector: &Value, labels: &Value) -> bool {
    let pairs = selector.get("matchLabels").and_then(Value::as_object);
    pairs
        .into_iter()
        .flatten()
        .all(|(k, v)| labels.get(k) == Some(v))
        && list(selector, "matchExpressions").iter().all(|rule| {
            let value = labels.get(text(rule, "key"));
            let is_listed = || value.is_some_and(|v| list(rule, "values").contains(v));
            match text(rule, "operator") {
                "In" => is_listed(),
                "NotIn" => !is_listed(),
                "Exists" => value.is_some(),
                "DoesNotExist" => value.is_none(),
                _ => true,
            }
        })
}
