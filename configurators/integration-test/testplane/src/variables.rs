//! Replaces references such as `${bindings.image}` in the strings of a step.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::field_path::to_plain_string;

/// The prefixes that start a reference. Other text, such as `${HOME}` in a shell script, stays unchanged.
const SCOPES: [&str; 5] = ["${bindings.", "${load.", "${matrix.", "${steps.", "${test."];

/// Values by their full names, such as `test.namespace`.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Variables {
    values: BTreeMap<String, Value>,
    /// True if the spec has no reference, so that rendering only copies the template.
    #[serde(skip)]
    is_unused: bool,
}

impl Variables {
    /// Sets the variable `scope.name`.
    pub fn set(&mut self, scope: &str, name: &str, value: impl Into<Value>) {
        self.values.insert(format!("{scope}.{name}"), value.into());
    }

    pub(crate) const fn set_unused(&mut self, is_unused: bool) {
        self.is_unused = is_unused;
    }

    pub(crate) fn get(&self, name: &str) -> Option<&Value> {
        self.values.get(name)
    }

    /// Replaces all references. A string that is exactly one reference takes the type of the variable.
    ///
    /// # Errors
    /// Names a variable that is not set, or a value of the wrong type.
    pub fn render<T: Clone + Serialize + DeserializeOwned>(
        &self,
        template: &T,
    ) -> Result<T, String> {
        if self.is_unused {
            return Ok(template.clone());
        }
        let mut value = serde_json::to_value(template).map_err(|error| error.to_string())?;
        self.replace(&mut value)?;
        serde_json::from_value(value).map_err(|error| error.to_string())
    }

    fn replace(&self, value: &mut Value) -> Result<(), String> {
        match value {
            Value::String(text) if has_reference(text) => *value = self.interpolate(text)?,
            Value::Array(items) => items.iter_mut().try_for_each(|item| self.replace(item))?,
            Value::Object(fields) => {
                let mut values = fields.values_mut();
                values.try_for_each(|field| self.replace(field))?;
            }
            _ => {}
        }
        Ok(())
    }

    fn interpolate(&self, template: &str) -> Result<Value, String> {
        let (mut text, mut rest) = (String::new(), template);
        while let Some(start) = SCOPES.iter().filter_map(|scope| rest.find(scope)).min() {
            let (before, reference) = rest.split_at(start);
            let (name, after) = (reference.trim_start_matches("${").split_once('}'))
                .ok_or_else(|| format!("the reference in {template:?} lacks its closing brace"))?;
            let value = self.values.get(name).ok_or_else(|| {
                let known = Vec::from_iter(self.values.keys().map(String::as_str)).join(", ");
                format!("the variable {name} is not set; known variables: {known}")
            })?;
            if before.is_empty() && after.is_empty() && rest == template {
                return Ok(value.clone());
            }
            text.extend([before, &to_plain_string(value)]);
            rest = after;
        }
        Ok(Value::String(text + rest))
    }
}

/// Returns whether a text refers to a variable.
pub(crate) fn has_reference(text: &str) -> bool {
    SCOPES.iter().any(|scope| text.contains(scope))
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    #[track_caller]
    fn check(template: &str, expected: Expect) {
        let mut variables = Variables::default();
        variables.set("bindings", "size", 3);
        variables.set("bindings", "loop", "${bindings.loop}");
        let rendered = variables.render(&json!([template]));
        expected.assert_eq(&rendered.map_or_else(|error| error, |value| value.to_string()));
    }

    #[test]
    fn only_references_to_known_scopes_are_replaced() {
        check("${bindings.size}", expect!["[3]"]);
        check(
            "${HOME}/${bindings.size}${bindings.size}",
            expect![[r#"["${HOME}/33"]"#]],
        );
        check("a${bindings.loop}", expect![[r#"["a${bindings.loop}"]"#]]);
        check(
            "${steps.a.b}",
            expect![
                "the variable steps.a.b is not set; known variables: bindings.loop, bindings.size"
            ],
        );
        check(
            "${test.name",
            expect![[r#"the reference in "${test.name" lacks its closing brace"#]],
        );
    }
}
