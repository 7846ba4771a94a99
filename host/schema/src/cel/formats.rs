//! The named formats of Kubernetes, as in `format.dns1123Label().validate(self)`. The value of a format is its name.

use std::sync::Arc;

use cel::{
    Env, Value,
    common::{functions::Function, types::STRING_TYPE},
    objects::OptionalValue,
};

use super::library::{check_added, text, to_result};
use crate::{format, metadata, names};

macro_rules! formats {
    ($($name:literal)*) => {
        &[$(($name, |_| to_result($name.into()))),*]
    };
}

/// The names of the formats, and the functions that return them.
const FORMATS: &[(&str, Function)] = formats! {
    "dns1123Label" "dns1123Subdomain" "dns1035Label" "dns1123LabelPrefix" "dns1123SubdomainPrefix" "dns1035LabelPrefix"
    "qualifiedName" "labelValue" "uri" "uuid" "byte" "date" "datetime"
};

/// Adds the functions of this module to an environment.
pub(super) fn register(env: &mut Env) {
    // Registration fails only for a duplicate name.
    for (name, function) in FORMATS {
        let name = format!("format.{name}");
        check_added(env.add_overload(&name, &name, Vec::new(), *function));
    }
    let named: Function = |args| {
        let name = text(&args, 0)?;
        to_result(optional(is_format(&name).then_some(Value::String(name))))
    };
    let validate: Function = |args| {
        let error = error(&text(&args, 0)?, &text(&args, 1)?);
        to_result(optional(error.map(|error| vec![error].into())))
    };
    check_added(env.add_overload("format.named", "format.named", vec![STRING_TYPE], named));
    check_added(env.add_member_overload(
        "validate",
        "format.validate",
        STRING_TYPE,
        vec![STRING_TYPE],
        validate,
    ));
}

/// Returns whether `format.NAME` is a function.
pub(super) fn is_function(name: &str) -> bool {
    name == "named" || is_format(name)
}

fn is_format(name: &str) -> bool {
    FORMATS.iter().any(|(known, _)| *known == name)
}

/// Returns the reason why a text does not have a format, if any.
fn error(name: &str, text: &str) -> Option<String> {
    // A prefix may end with a dash.
    let suffix = if name.ends_with("Prefix") && text.ends_with('-') {
        "a"
    } else {
        ""
    };
    let text = &format!("{text}{suffix}");
    match name.trim_end_matches("Prefix") {
        "dns1123Label" => metadata::dns_label_error(text),
        "dns1123Subdomain" => metadata::dns_name_error(text),
        "dns1035Label" => metadata::dns_1035_label_error(text),
        "qualifiedName" => names::label_key_error(text),
        "labelValue" => names::label_value_error(text),
        name => (!format::is_valid(name, text)).then(|| format!("invalid {name}")),
    }
}

fn optional(value: Option<Value>) -> Value {
    Value::Opaque(Arc::new(
        value.map_or_else(OptionalValue::none, OptionalValue::of),
    ))
}
