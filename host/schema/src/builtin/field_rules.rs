//! Checks fields against the [tables](super::field_tables) of formats, ranges and allowed values.

use serde_json::Value;

use super::rules::{Report, list, text};
use crate::field_error::join_path;
use crate::{FieldError, format, metadata, names};

/// The rules for the fields below one value. In a path, `*` stands for all items of a list, and `a|b` for either field.
pub(super) type Table = &'static [(&'static str, Rule)];

/// A rule for one field. All but [`Required`](Self::Required) accept a missing field and an empty text.
pub(super) enum Rule {
    /// The field has a value, if its parent exists.
    Required,
    OneOf(&'static [&'static str]),
    /// An inclusive range.
    Range(i64, i64),
    /// Returns the problem of a text.
    Text(fn(&str) -> Option<String>),
    /// Returns the problem of any value.
    Value(fn(&Value) -> Option<String>),
    /// The value has exactly one of these fields.
    ExactlyOne(&'static [&'static str]),
    /// If the first holds for the value, it must not have the field. The last text gives the reason.
    Forbids(fn(&Value) -> bool, &'static str, &'static str),
    /// If the first holds for the value, it must have the field. The last text gives the reason.
    Needs(fn(&Value) -> bool, &'static str, &'static str),
    Selector,
    Below(Table),
}

impl Report {
    /// Applies a table to a value. A field that already has an error gets no second one.
    pub(super) fn table(&mut self, table: Table, value: &Value, path: &str) {
        for (pattern, rule) in table {
            self.follow(pattern, rule, value, path);
        }
    }

    fn follow(&mut self, pattern: &str, rule: &Rule, value: &Value, path: &str) {
        let (step, rest) = pattern.split_once('.').unwrap_or((pattern, ""));
        match step {
            "" => self.apply(rule, value, path),
            "*" => {
                for (index, item) in value.as_array().into_iter().flatten().enumerate() {
                    self.follow(rest, rule, item, &format!("{path}[{index}]"));
                }
            }
            _ => {
                for name in step.split('|') {
                    match value.get(name).filter(|inner| !is_empty(inner)) {
                        Some(inner) => self.follow(rest, rule, inner, &join_path(path, name)),
                        None if rest.is_empty() && matches!(rule, Rule::Required) => {
                            self.add_first(FieldError::required(join_path(path, name), ""));
                        }
                        None => {}
                    }
                }
            }
        }
    }

    fn apply(&mut self, rule: &Rule, value: &Value, path: &str) {
        let has = |name: &str| value.get(name).is_some_and(|inner| !is_empty(inner));
        let invalid = |detail: String| FieldError::invalid(path, value, detail);
        let error = match rule {
            Rule::Required => None,
            Rule::OneOf(allowed) => (value.as_str())
                .filter(|given| !allowed.contains(given))
                .map(|_| FieldError::not_supported(path, value, allowed.iter().copied())),
            Rule::Range(min, max) => range_error(value, *min, *max).map(invalid),
            Rule::Text(check) => value.as_str().and_then(check).map(invalid),
            Rule::Value(check) => check(value).map(invalid),
            Rule::ExactlyOne(fields) => {
                (fields.iter().filter(|name| has(name)).count() != 1).then(|| {
                    let detail = format!("must specify exactly one of: `{}`", fields.join("`, `"));
                    FieldError::invalid(path, &"".into(), detail)
                })
            }
            Rule::Forbids(applies, field, reason) => (has(field) && applies(value))
                .then(|| FieldError::forbidden(join_path(path, field), reason)),
            Rule::Needs(applies, field, reason) => (!has(field) && applies(value))
                .then(|| FieldError::required(join_path(path, field), reason)),
            Rule::Selector => return self.selector(value, path),
            Rule::Below(table) => return self.table(table, value, path),
        };
        if let Some(error) = error {
            self.add_first(error);
        }
    }

    fn add_first(&mut self, error: FieldError) {
        if !self.errors.iter().any(|known| known.path == error.path) {
            self.errors.push(error);
        }
    }
}

fn is_empty(value: &Value) -> bool {
    value.is_null() || value == "" || value.as_array().is_some_and(Vec::is_empty)
}

fn range_error(value: &Value, min: i64, max: i64) -> Option<String> {
    value
        .as_i64()
        .filter(|given| !(min..=max).contains(given))?;
    Some(match max {
        i64::MAX => format!("must be greater than or equal to {min}"),
        _ => format!("must be between {min} and {max}, inclusive"),
    })
}

fn unless(holds: bool, detail: &str) -> Option<String> {
    (!holds).then(|| detail.to_owned())
}

pub(super) fn port_name(name: &str) -> Option<String> {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    unless(name.len() <= 15, "must be no more than 15 characters")
        .or_else(|| {
            unless(
                name.bytes().all(is_allowed),
                "must contain only alpha-numeric characters (a-z, 0-9), and hyphens (-)",
            )
        })
        .or_else(|| {
            unless(
                name.bytes().any(|byte| byte.is_ascii_lowercase()),
                "must contain at least one letter (a-z)",
            )
        })
        .or_else(|| unless(!name.contains("--"), "must not contain consecutive hyphens"))
        .or_else(|| {
            unless(
                name.trim_matches('-') == name,
                "must not begin or end with a hyphen",
            )
        })
}

pub(super) fn port(value: &Value) -> Option<String> {
    value
        .as_str()
        .map_or_else(|| range_error(value, 1, 65535), port_name)
}

pub(super) fn file_mode(value: &Value) -> Option<String> {
    range_error(value, 0, 0o777)
        .map(|_| "must be a number between 0 and 0777 (octal), both inclusive".to_owned())
}

pub(super) fn count_or_percent(value: &Value) -> Option<String> {
    let Some(given) = value.as_str() else {
        return range_error(value, 0, i64::MAX);
    };
    unless(
        percent(given).is_some(),
        "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for validation is '[0-9]+%')",
    )
}

/// Checks a count, or a percentage of a whole.
pub(super) fn share(value: &Value) -> Option<String> {
    let given = value.as_str().and_then(percent);
    count_or_percent(value).or_else(|| {
        unless(
            given.is_none_or(|given| given <= 100),
            "must not be greater than 100%",
        )
    })
}

fn percent(text: &str) -> Option<u64> {
    let digits = text.strip_suffix('%')?;
    digits.parse().ok().filter(|_| !digits.starts_with('+'))
}

pub(super) fn is_zero(value: Option<&Value>) -> bool {
    value.is_none_or(|value| value == 0 || value.as_str().and_then(percent) == Some(0))
}

pub(super) fn no_backsteps(path: &str) -> Option<String> {
    unless(
        !path.split('/').any(|part| part == ".."),
        "must not contain '..'",
    )
}

pub(super) fn relative_path(path: &str) -> Option<String> {
    unless(!path.starts_with('/'), "must be a relative path").or_else(|| no_backsteps(path))
}

pub(super) fn absolute_path(path: &str) -> Option<String> {
    unless(path.starts_with('/'), "must be an absolute path")
}

pub(super) fn address(text: &str) -> Option<String> {
    // The server still accepts leading zeros.
    let is_legacy =
        text.split('.').count() == 4 && text.split('.').all(|part| part.parse::<u8>().is_ok());
    unless(
        is_legacy || format::is_valid("ipv4", text) || format::is_valid("ipv6", text),
        "must be a valid IP address, (e.g. 10.9.8.7 or 2001:db8::ffff)",
    )
}

pub(super) fn network(text: &str) -> Option<String> {
    unless(
        format::is_valid("cidr", text.trim()),
        "must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)",
    )
}

pub(super) fn host(name: &str) -> Option<String> {
    metadata::dns_name_error(name.strip_prefix("*.").unwrap_or(name))
}

pub(super) fn header_name(name: &str) -> Option<String> {
    unless(
        name.bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-'),
        "a valid HTTP header must consist of alphanumeric characters or '-'",
    )
}

/// Checks the `fieldPath` of a variable.
pub(super) fn variable_field(path: &str) -> Option<String> {
    let fields = [
        "spec.host",
        "spec.nodeName",
        "spec.serviceAccountName",
        "status.hostIP",
        "status.hostIPs",
        "status.podIP",
        "status.podIPs",
    ];
    pod_field(path, &fields)
}

/// Checks the `fieldPath` of a file.
pub(super) fn file_field(path: &str) -> Option<String> {
    pod_field(path, &["metadata.annotations", "metadata.labels"])
}

fn pod_field(path: &str, others: &[&str]) -> Option<String> {
    let key_in = |map: &str| {
        path.strip_prefix(map)?
            .strip_prefix("['")?
            .strip_suffix("']")
    };
    if let Some(key) = key_in("metadata.labels") {
        return names::label_key_error(key);
    }
    if let Some(key) = key_in("metadata.annotations") {
        return names::label_key_error(&key.to_lowercase());
    }
    let is_known = matches!(
        path,
        "metadata.name" | "metadata.namespace" | "metadata.uid"
    ) || others.contains(&path);
    (!is_known).then(|| format!("error converting fieldPath: field label not supported: {path}"))
}

fn is_standard_resource(name: &str) -> bool {
    matches!(name, "cpu" | "memory" | "ephemeral-storage") || name.starts_with("hugepages-")
}

pub(super) fn resource_field(path: &str) -> Option<String> {
    let name = path
        .strip_prefix("limits.")
        .or_else(|| path.strip_prefix("requests."));
    unless(
        name.is_some_and(is_standard_resource),
        "must be a limit or a request of cpu, memory, ephemeral-storage or hugepages, such as limits.cpu",
    )
}

/// Checks the names in `limits` or `requests`.
pub(super) fn resource_names(quantities: &Value) -> Option<String> {
    quantities.as_object()?.keys().find_map(|name| {
        let is_known = name.contains('/') || is_standard_resource(name);
        names::label_key_error(name).or_else(|| {
            (!is_known).then(|| format!("{name} must be a standard resource for containers"))
        })
    })
}

pub(super) fn annotation_keys(annotations: &Value) -> Option<String> {
    let mut keys = annotations.as_object()?.keys();
    keys.find_map(|key| names::label_key_error(&key.to_lowercase()))
}

pub(super) fn ingress_path(rule: &Value) -> Option<String> {
    let path = text(rule, "path");
    match text(rule, "pathType") {
        "Exact" | "Prefix" => {}
        "ImplementationSpecific" if !path.is_empty() => return absolute_path(path),
        _ => return None,
    }
    let inner = ["//", "/./", "/../", "%2f", "%2F"]
        .into_iter()
        .find(|part| path.contains(part));
    let end = ["/..", "/."].into_iter().find(|end| path.ends_with(end));
    inner
        .map(|part| format!("the path must not contain '{part}'"))
        .or(end.map(|end| format!("the path cannot end with '{end}'")))
}

/// Checks the values of the five fields of a cron schedule.
pub(super) fn schedule(schedule: &str) -> Option<String> {
    const MONTHS: [&str; 12] = [
        "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
    ];
    const DAYS: [&str; 7] = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
    if let Some(name) = schedule.strip_prefix('@') {
        let is_known = matches!(
            name,
            "yearly" | "annually" | "monthly" | "weekly" | "daily" | "midnight" | "hourly"
        ) || name.starts_with("every ");
        return (!is_known).then(|| format!("unrecognized descriptor: {schedule}"));
    }
    let fields: [(usize, usize, &[&str]); 5] = [
        (0, 59, &[]),
        (0, 23, &[]),
        (1, 31, &[]),
        (1, 12, &MONTHS),
        (0, 6, &DAYS),
    ];
    schedule
        .split_whitespace()
        .zip(fields)
        .find_map(|(field, (min, max, names))| {
            let number = |text: &str| {
                let named = names
                    .iter()
                    .position(|name| name.eq_ignore_ascii_case(text));
                named
                    .map(|index| index + min)
                    .or_else(|| text.parse().ok())
                    .filter(|number| (min..=max).contains(number))
            };
            let is_valid = |part: &str| {
                let (range, step) = part.split_once('/').unwrap_or((part, "1"));
                let (first, last) = range.split_once('-').unwrap_or((range, range));
                step.parse::<u32>().is_ok_and(|step| step > 0)
                    && (matches!(first, "*" | "?")
                        || number(first)
                            .zip(number(last))
                            .is_some_and(|(first, last)| first <= last))
            };
            let wrong = field
                .split(',')
                .find(|part| !part.is_empty() && !is_valid(part))?;
            Some(format!(
                "{wrong} is not a value or a range from {min} to {max}"
            ))
        })
}

pub(super) fn time_zone(name: &str) -> Option<String> {
    let zones = jiff::tz::db();
    let is_known = zones.is_definitively_empty()
        || zones
            .get(name)
            .is_ok_and(|zone| zone.iana_name() == Some(name));
    (!is_known).then(|| format!("unknown time zone {name}"))
}

/// Checks that an expression of a node selector has as many values as its operator takes.
pub(super) fn operands(expression: &Value) -> Option<String> {
    match (
        text(expression, "operator"),
        list(expression, "values").len(),
    ) {
        ("In" | "NotIn", 0) => {
            Some("`values` must be specified when `operator` is 'In' or 'NotIn'".to_owned())
        }
        ("Exists" | "DoesNotExist", 1..) => Some(
            "`values` may not be specified when `operator` is 'Exists' or 'DoesNotExist'"
                .to_owned(),
        ),
        ("Gt" | "Lt", 0 | 2..) => {
            Some("`values` must be a single value when `operator` is 'Lt' or 'Gt'".to_owned())
        }
        _ => None,
    }
}
