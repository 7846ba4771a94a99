//! Validates `spec.watch` and converts it to a [`Watch`].

use std::time::Duration;

use configurator_core::configurator::Watch;
use configurator_core::handler::WatchEvent;
use configurator_core::projection::Projection;
use configurator_core::related::{RelatedKind, Relation};
use configurator_resource::{EventSpec, RelatedSpec, RelationSpec, WatchSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::{GroupVersionKind, Selector};

use super::{DeclarationError, check_duration, invalid_field};

/// The shortest `interval` of a related kind. It limits the run rate of a handler that changes a related object in every run.
const MIN_INTERVAL: Duration = Duration::from_millis(10);

/// Checks `spec.watch`.
pub(super) fn watch(spec: &WatchSpec) -> Result<Watch, DeclarationError> {
    let GroupVersionKind {
        group,
        version,
        kind,
    } = spec.group_version_kind().ok_or_else(|| {
        invalid_field(
            "spec.watch.apiVersion",
            "must be `VERSION` or `GROUP/VERSION`",
        )
    })?;
    if kind.is_empty() {
        return Err(invalid_field("spec.watch.kind", "must not be empty"));
    }
    let resync = check_duration("spec.watch.resyncPeriod", spec.resync_period)?;
    // The queue tracks one listing per namespace, so a second watch would make the namespace appear empty.
    let mut namespaces = spec.namespaces.clone();
    namespaces.sort();
    namespaces.dedup();
    Ok(Watch {
        group,
        version,
        kind,
        namespaces,
        exclude_namespaces: spec.exclude_namespaces.clone(),
        namespace_selector: selector("spec.watch.namespaceSelector", &spec.namespace_selector)?
            .to_string(),
        label_selector: selector("spec.watch.labelSelector", &spec.label_selector)?.to_string(),
        field_selector: spec.field_selector.clone(),
        events: spec
            .events
            .iter()
            .map(|event| match event {
                EventSpec::Added => WatchEvent::Added,
                EventSpec::Modified => WatchEvent::Modified,
                EventSpec::Deleted => WatchEvent::Deleted,
            })
            .collect(),
        resync_period: (!resync.is_zero()).then_some(resync),
        schedule: spec
            .schedule
            .as_ref()
            .map(super::schedule::check)
            .transpose()?,
        fields: Projection::parse(&spec.fields)
            .map_err(|error| invalid_field("spec.watch.fields", &error.to_string()))?,
        related: spec
            .related
            .iter()
            .enumerate()
            .map(related)
            .collect::<Result<_, _>>()?,
    })
}

fn related((index, spec): (usize, &RelatedSpec)) -> Result<RelatedKind, DeclarationError> {
    let path = |field: &str| format!("spec.watch.related[{index}].{field}");
    let GroupVersionKind {
        group,
        version,
        kind,
    } = spec.group_version_kind().ok_or_else(|| {
        invalid_field(&path("apiVersion"), "must be `VERSION` or `GROUP/VERSION`")
    })?;
    let interval = check_duration(&path("interval"), spec.interval)?;
    if interval < MIN_INTERVAL {
        return Err(invalid_field(
            &path("interval"),
            &format!("must be at least {MIN_INTERVAL:?}"),
        ));
    }
    let relation = match spec.relation {
        RelationSpec::Owned => Relation::Owned,
        RelationSpec::Adoptable => Relation::Adoptable,
        RelationSpec::SameName => Relation::SameName,
        RelationSpec::Any => Relation::Any,
    };
    let labels = spec.label_selector.clone().unwrap_or_default();
    Ok(RelatedKind {
        group,
        version,
        kind,
        label_selector: selector(&path("labelSelector"), &labels)?.to_string(),
        relation,
        interval,
    })
}

/// Validates a selector. Keys and values must not contain the characters that separate expressions in `kubectl get --selector` syntax.
pub(super) fn selector(path: &str, spec: &LabelSelector) -> Result<Selector, DeclarationError> {
    let labels = spec.match_labels.iter().flatten();
    let labels = labels.flat_map(|(key, value)| [key, value]);
    let expressions = spec.match_expressions.iter().flatten();
    for expression in expressions.clone() {
        let is_set = matches!(expression.operator.as_str(), "In" | "NotIn");
        if !is_set && !matches!(expression.operator.as_str(), "Exists" | "DoesNotExist") {
            let message = format!(
                "{:?} is not an operator: use In, NotIn, Exists or DoesNotExist",
                expression.operator
            );
            return Err(invalid_field(path, &message));
        }
        let has_values = expression
            .values
            .as_ref()
            .is_some_and(|values| !values.is_empty());
        if is_set && !has_values {
            let message = format!(
                "the operator {} for the key {:?} needs values",
                expression.operator, expression.key
            );
            return Err(invalid_field(path, &message));
        }
    }
    let expressions = expressions.flat_map(|requirement| {
        std::iter::once(&requirement.key).chain(requirement.values.iter().flatten())
    });
    let is_label = |text: &str| {
        text.chars()
            .all(|letter| letter.is_ascii_alphanumeric() || "-_./".contains(letter))
    };
    if let Some(text) = labels.chain(expressions).find(|text| !is_label(text)) {
        let message = format!("{text:?} is not a valid label key or value");
        return Err(invalid_field(path, &message));
    }
    Selector::try_from(spec.clone()).map_err(|error| invalid_field(path, &error.to_string()))
}
