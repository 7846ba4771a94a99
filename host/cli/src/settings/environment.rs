//! Reads settings from the environment. The type of the setting decides what a value means, so `007` is a number only for a numeric one.

use std::cell::LazyCell;

use configurator_cluster::objects::items;
use figment::Figment;
use figment::providers::{Env, Serialized};
use figment::value::Value;
use schemars::generate::SchemaSettings;

use super::{Settings, names};

/// Adds the variables to `settings`. `ignored` holds names in lowercase, without the prefix.
pub fn merge(mut settings: Figment, ignored: &[String]) -> Figment {
    let schema = LazyCell::new(schema);
    for (name, text) in Env::prefixed(names::PREFIX).iter() {
        let name = name.as_str().to_owned();
        if names::is_for_settings(&name) && !ignored.contains(&name) {
            let setting = name.replace("__", ".");
            settings = settings.merge(Serialized::default(
                &setting,
                value(&schema, &setting, configurator_files::without_mark(&text)),
            ));
        }
    }
    settings
}

fn schema() -> serde_json::Value {
    let options = SchemaSettings::draft07().with(|options| options.inline_subschemas = true);
    options
        .into_generator()
        .into_root_schema_for::<Settings>()
        .to_value()
}

fn value(schema: &serde_json::Value, setting: &str, text: &str) -> Value {
    let path = Vec::from_iter(setting.split('.'));
    let Ok(guess) = text.parse::<Value>();
    match &guess {
        Value::Array(_, entries) if allows(schema, &path, "array") => {
            if entries.iter().all(|entry| entry.as_str().is_some()) {
                return guess;
            }
            let entries = text.trim().trim_matches(['[', ']']).split_terminator(',');
            Vec::from_iter(entries.map(as_text)).into()
        }
        _ if allows(schema, &path, "string") => as_text(text),
        _ => guess,
    }
}

/// Returns the text without the whitespace or the double quotes around it.
fn as_text(text: &str) -> Value {
    match text.parse() {
        Ok(unquoted @ Value::String(..)) => unquoted,
        _ => text.trim().into(),
    }
}

/// Returns whether the schema allows this JSON type at the path.
fn allows(schema: &serde_json::Value, path: &[&str], kind: &str) -> bool {
    let is_allowed = match path.split_first() {
        Some((name, rest)) => schema
            .pointer(&format!("/properties/{name}"))
            .is_some_and(|field| allows(field, rest, kind)),
        None => items(schema, "/type")
            .iter()
            .chain(schema.get("type"))
            .any(|allowed| allowed == kind),
    };
    let mut alternatives = ["/anyOf", "/oneOf", "/allOf"]
        .into_iter()
        .flat_map(|keyword| items(schema, keyword));
    is_allowed || alternatives.any(|alternative| allows(alternative, path, kind))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_setting_decides_the_type_of_a_variable() {
        let schema = schema();
        let read = |setting, text| json!(value(&schema, setting, text));
        for setting in [
            "etcd.password",
            "data_dir",
            "vault.auth.secret_id",
            "sharding.name",
        ] {
            for text in [
                "007", "1.50", "true", "[a]", "{a=1}", "'a'", "a,b", "-1", "",
            ] {
                assert_eq!(read(setting, text), text, "{setting}");
            }
            assert_eq!(read(setting, "\" 007\"\n"), " 007");
        }
        assert_eq!(read("namespaces", "007"), "007");
        assert_eq!(
            read("namespaces", "[007, \"a\", true]"),
            json!(["007", "a", "true"])
        );
        assert_eq!(read("vault.timeout_seconds", "007"), 7);
        assert_eq!(read("in_cluster", "true"), true);
    }
}
