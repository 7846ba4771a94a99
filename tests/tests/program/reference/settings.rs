//! Generates the settings reference from the JSON Schema of the settings.

use anyhow::Result;
use configurator_tests::program::Program;
use serde_json::Value;

use crate::reference::check_generated;

const MARKERS: [&str; 2] = ["<!-- settings: begin -->\n", "<!-- settings: end -->\n"];

/// The inputs of the page.
struct Reference {
    schema: Value,
    /// The help of `configurator run`.
    help: String,
}

impl Reference {
    /// Returns the definition that a field refers to, or else the field.
    fn resolve<'a>(&'a self, field: &'a Value) -> &'a Value {
        match field["$ref"]
            .as_str()
            .or(field["allOf"][0]["$ref"].as_str())
        {
            Some(reference) => self.schema.pointer(&reference[1..]).unwrap(),
            None => field,
        }
    }

    /// Returns the flag of a setting, or an empty string.
    fn flag(&self, setting: &str) -> String {
        let flag = match setting {
            "etcd.endpoints" => "--etcd-endpoint".to_owned(),
            "cluster_store.enabled" => "--cluster-store".to_owned(),
            "sharding.shards" => "--shards".to_owned(),
            _ => format!("--{}", setting.replace(['.', '_'], "-")),
        };
        match self.help.split_whitespace().any(|word| word == flag) {
            true => format!("`{flag}`"),
            false => String::new(),
        }
    }

    /// Renders the settings of a table, followed by a section for each nested table and each login method.
    fn table(&self, prefix: &str, table: &Value) -> String {
        let mut rows = "\n| setting | flag | default | meaning |\n|---|---|---|---|\n".to_owned();
        let mut sections = String::new();
        let required = table["required"].as_array().cloned().unwrap_or_default();
        for (name, field) in table["properties"].as_object().unwrap() {
            // The heading already names the login method.
            if field["const"].is_string() {
                continue;
            }
            let setting = format!("{prefix}{name}");
            let description = field["description"].as_str().expect(&setting);
            let description = description.replace('\n', " ").replace('|', "\\|");
            let definition = self.resolve(field);
            if definition["properties"].is_object() {
                sections += &format!("\n## {setting}\n\n{description}\n");
                sections += &self.table(&format!("{setting}."), definition);
                continue;
            }
            for variant in definition["oneOf"].as_array().into_iter().flatten() {
                if let Some(method) = variant["properties"]["method"]["const"].as_str() {
                    sections += &format!("\n### The login method `{method}`\n");
                    sections += &self.table(&format!("{setting}."), variant);
                }
            }
            let default = match &field["default"] {
                _ if required.iter().any(|required| required == name) => "required".to_owned(),
                Value::Null => String::new(),
                default => format!("`{default}`").replace('"', ""),
            };
            let flag = self.flag(&setting);
            rows += &format!("| `{setting}` | {flag} | {default} | {description} |\n");
        }
        [rows, sections].concat()
    }
}

#[test]
fn the_documented_settings_match_their_schema() -> Result<()> {
    let reference = Reference {
        schema: serde_json::from_str(&Program::new("schema").arg("Settings").succeeds()?)?,
        help: Program::new("run").arg("--help").succeeds()?,
    };
    let generated = reference.table("", &reference.schema);
    check_generated("docs/reference/settings.md", MARKERS, &generated);
    Ok(())
}
