//! Rules of CustomResourceDefinitions.

use std::collections::HashSet;

use serde_json::Value;

use super::rules::{Report, list, text};
use crate::{FieldError, Reason, Schema, metadata, table::Table};

/// Validates the names and versions of a CRD, and the schema and columns of each version.
pub(super) fn validate(report: &mut Report, object: &Value, old: Option<&Value>) {
    let spec = object.get("spec").unwrap_or(&Value::Null);
    let group = text(spec, "group");
    if group.is_empty() {
        report.required("spec.group", "");
    } else if let Some(detail) = metadata::dns_name_error(group) {
        report.invalid("spec.group", &group.into(), detail);
    } else if !group.contains('.') {
        report.invalid(
            "spec.group",
            &group.into(),
            "should be a domain with at least one dot",
        );
    }
    protected_group(report, object, group);
    if text(spec, "scope").is_empty() {
        report.required("spec.scope", "");
    }
    report.one_of(spec, "scope", "spec", &["Cluster", "Namespaced"]);
    if spec.get("preserveUnknownFields") == Some(&Value::Bool(true)) {
        report.invalid(
            "spec.preserveUnknownFields",
            &Value::Bool(true),
            "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead",
        );
    }
    let names = spec.get("names").unwrap_or(&Value::Null);
    for field in ["plural", "singular", "kind", "listKind"] {
        let name = text(names, field);
        if name.is_empty() {
            report.required(format!("spec.names.{field}"), "");
            continue;
        }
        // The names in URLs are lower-case.
        let error = if matches!(field, "plural" | "singular") {
            metadata::dns_1035_label_error(name)
        } else {
            metadata::dns_1035_label_error(&name.to_lowercase())
                .map(|detail| format!("may have mixed case, but should otherwise match: {detail}"))
        };
        if let Some(detail) = error {
            report.invalid(format!("spec.names.{field}"), &name.into(), detail);
        }
    }
    for field in ["shortNames", "categories"] {
        for (index, name) in list(names, field).iter().enumerate() {
            if let Some(detail) = metadata::dns_1035_label_error(name.as_str().unwrap_or_default())
            {
                report.invalid(format!("spec.names.{field}[{index}]"), name, detail);
            }
        }
    }
    let expected_name = format!("{}.{group}", text(names, "plural"));
    let name = object
        .pointer("/metadata/name")
        .cloned()
        .unwrap_or_default();
    if old.is_none() && name.as_str() != Some(&expected_name) {
        report.invalid(
            "metadata.name",
            &name,
            "must be spec.names.plural+\".\"+spec.group",
        );
    }
    conversion(report, spec.get("conversion").unwrap_or(&Value::Null));
    // Stored versions stay valid, so that a stricter rule never blocks the removal of a finalizer.
    if old.is_none_or(|old| old.pointer("/spec/versions") != spec.get("versions")) {
        versions(report, spec);
    }
    stored_versions(report, object, spec);
}

/// Requires the approval annotation for groups that are reserved for Kubernetes.
fn protected_group(report: &mut Report, object: &Value, group: &str) {
    let is_protected = ["k8s.io", "kubernetes.io"]
        .iter()
        .any(|domain| group == *domain || group.ends_with(&format!(".{domain}")));
    let approved = object
        .pointer("/metadata/annotations/api-approved.kubernetes.io")
        .is_some();
    if is_protected && !approved {
        report.required(
            "metadata.annotations[api-approved.kubernetes.io]",
            "protected groups must have approval annotation \"api-approved.kubernetes.io\", see \
             https://github.com/kubernetes/enhancements/pull/1111",
        );
    }
}

fn conversion(report: &mut Report, conversion: &Value) {
    report.one_of(
        conversion,
        "strategy",
        "spec.conversion",
        &["None", "Webhook"],
    );
    if text(conversion, "strategy") != "Webhook" {
        return;
    }
    if conversion.pointer("/webhook/clientConfig").is_none() {
        report.required(
            "spec.conversion.webhookClientConfig",
            "required when strategy is set to Webhook",
        );
    }
    let versions = conversion.pointer("/webhook/conversionReviewVersions");
    if versions.and_then(Value::as_array).is_none_or(Vec::is_empty) {
        report.required("spec.conversion.conversionReviewVersions", "");
    }
}

/// Checks that every version in which objects may be stored is still defined.
fn stored_versions(report: &mut Report, object: &Value, spec: &Value) {
    let is_defined = |name: &str| {
        list(spec, "versions")
            .iter()
            .any(|v| text(v, "name") == name)
    };
    let stored = object.pointer("/status/storedVersions");
    for (index, name) in stored
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
        .enumerate()
    {
        let text = name.as_str().unwrap_or_default();
        if !is_defined(text) {
            report.invalid(
                format!("status.storedVersions[{index}]"),
                name,
                format!(
                    "missing from spec.versions; {text} was previously a storage version, and must remain in spec.versions until a \
                     storage migration ensures no data remains persisted in {text} and removes {text} from status.storedVersions"
                ),
            );
        }
    }
}

/// The field paths for the errors of a version. If a part, such as the schema, is identical in all versions, its errors
/// appear directly under `spec`.
struct ErrorPaths {
    schema: String,
    columns: String,
    has_shared_columns: bool,
    subresources: String,
    selectable: String,
}

impl ErrorPaths {
    fn of(versions: &[Value], index: usize) -> Self {
        let is_shared = |pointer: &str| {
            let mut all = versions.iter().map(|version| version.pointer(pointer));
            let first = all.next();
            all.all(|other| Some(other) == first)
        };
        let path_of = |pointer: &str, shared_field: &str, version_field: &str| {
            if is_shared(pointer) {
                format!("spec.{shared_field}")
            } else {
                format!("spec.versions[{index}].{version_field}")
            }
        };
        Self {
            schema: path_of(
                "/schema",
                "validation.openAPIV3Schema",
                "schema.openAPIV3Schema",
            ),
            columns: path_of("/additionalPrinterColumns", "", ""),
            has_shared_columns: is_shared("/additionalPrinterColumns"),
            subresources: path_of("/subresources", "subresources", "subresources"),
            selectable: path_of("/selectableFields", "selectableFields", "selectableFields"),
        }
    }
}

fn versions(report: &mut Report, spec: &Value) {
    let versions = list(spec, "versions");
    let mut seen = HashSet::new();
    let mut errors = Vec::new();
    for (index, version) in versions.iter().enumerate() {
        let path = format!("spec.versions[{index}]");
        let paths = ErrorPaths::of(versions, index);
        let name = text(version, "name");
        if let Some(detail) = metadata::dns_1035_label_error(name) {
            errors.push(FieldError::invalid(
                format!("{path}.name"),
                &name.into(),
                &detail,
            ));
            if index == 0 {
                errors.push(FieldError::invalid("spec.version", &name.into(), detail));
            }
        }
        if !seen.insert(name) {
            errors.push(FieldError::duplicate(format!("{path}.name"), &name.into()));
        }
        match version.pointer("/schema/openAPIV3Schema") {
            None => errors.push(FieldError::required(
                format!("{path}.schema.openAPIV3Schema"),
                "",
            )),
            Some(schema) => {
                errors.extend(
                    super::definition_schema::type_error(schema)
                        .map(|error| error.with_prefix(&paths.schema)),
                );
                if let Err(problems) = Schema::from_crd(schema) {
                    errors.extend(
                        problems
                            .into_iter()
                            .map(|problem| problem.with_prefix(&paths.schema)),
                    );
                }
                selectable_fields(version, schema, &paths.selectable, &mut errors);
            }
        }
        if let Err(problems) = Table::from_crd(version.get("additionalPrinterColumns")) {
            errors.extend(problems.into_iter().map(|problem| {
                let mut problem = problem.with_prefix(paths.columns.trim_end_matches('.'));
                if paths.has_shared_columns {
                    // In `spec.additionalPrinterColumns`, Kubernetes spells this field `JSONPath`.
                    problem.path = problem.path.replace(".jsonPath", ".JSONPath");
                }
                problem
            }));
        }
        if let Some(scale) = version.pointer("/subresources/scale") {
            scale_paths(scale, &format!("{}.scale", paths.subresources), &mut errors);
        }
    }
    // An error in a part that all versions share occurs once per version, so remove duplicates.
    let mut distinct: Vec<FieldError> = Vec::new();
    for error in errors {
        if !distinct.contains(&error) {
            distinct.push(error);
        }
    }
    report.errors.extend(distinct);
    let count_marked = |field: &str| {
        versions
            .iter()
            .filter(|version| version.get(field) == Some(&Value::Bool(true)))
            .count()
    };
    let names: Value = match versions {
        [] => Value::Null,
        all => all.iter().map(|v| text(v, "name")).collect(),
    };
    if count_marked("storage") != 1 {
        report.invalid(
            "spec.versions",
            &names,
            "must have exactly one version marked as storage version",
        );
    }
    if count_marked("storage") == 0 {
        report.invalid(
            "status.storedVersions",
            &Value::Null,
            "must have at least one stored version",
        );
    }
}

fn scale_paths(scale: &Value, parent_path: &str, errors: &mut Vec<FieldError>) {
    for (field, roots, allowed_roots) in [
        ("specReplicasPath", &[".spec."][..], ".spec"),
        ("statusReplicasPath", &[".status."], ".status"),
        (
            "labelSelectorPath",
            &[".spec.", ".status."],
            "either .spec or .status",
        ),
    ] {
        let path = text(scale, field);
        if path.is_empty() {
            if field != "labelSelectorPath" {
                errors.push(FieldError::required(format!("{parent_path}.{field}"), ""));
            }
        } else if !path.starts_with('.') {
            errors.push(FieldError::invalid(
                format!("{parent_path}.{field}"),
                &path.into(),
                "must be a simple json path starting with .",
            ));
        } else if !roots.iter().any(|root| path.starts_with(root)) {
            errors.push(FieldError::invalid(
                format!("{parent_path}.{field}"),
                &path.into(),
                format!("should be a json path under {allowed_roots}"),
            ));
        }
    }
}

fn selectable_fields(
    version: &Value,
    schema: &Value,
    error_path: &str,
    errors: &mut Vec<FieldError>,
) {
    for (index, field) in list(version, "selectableFields").iter().enumerate() {
        let path = text(field, "jsonPath");
        let error_path = format!("{error_path}[{index}].jsonPath");
        if path.is_empty() {
            errors.push(FieldError::required(error_path, ""));
            continue;
        }
        let refuse = |detail: &str| {
            FieldError::new(
                error_path.clone(),
                Reason::Invalid,
                format!("Invalid value: {path:?}: {detail}"),
            )
        };
        let Some(names) = path.strip_prefix('.') else {
            errors.push(refuse(&format!(
                "is an invalid path: expected [ or . but got: {path}"
            )));
            continue;
        };
        let found = names.split('.').try_fold(schema, |schema, name| {
            schema.get("properties").and_then(|all| all.get(name))
        });
        match found.map(|schema| text(schema, "type")) {
            None => errors.push(refuse("is an invalid path: does not refer to a valid field")),
            Some("string" | "integer" | "boolean") => {}
            Some(_) => errors.push(refuse("must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.")),
        }
    }
}
