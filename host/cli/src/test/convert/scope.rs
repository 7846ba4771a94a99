//! Chainsaw bindings and templates, which the converter evaluates.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context as _, anyhow, bail};
use cel::{Context, Env, extensions};
use configurator_cluster::objects::text;
use serde_json::Value;

use super::{assertion, fields, jmespath};

#[derive(Clone, Default)]
pub struct Scope {
    /// The CEL expression of each binding, by name.
    variables: BTreeMap<String, String>,
    /// True if expressions without a prefix are CEL. Otherwise they are JMESPath.
    is_cel: bool,
    /// The number of loops that enclose this scope.
    pub depth: usize,
}

impl Scope {
    pub fn set(&mut self, name: &str, value: &Value) {
        self.set_expression(name, format!("({value})"));
    }

    pub fn set_expression(&mut self, name: &str, cel: String) {
        self.variables.insert(name.to_owned(), cel);
    }

    pub fn variable(&self, name: &str) -> anyhow::Result<String> {
        self.variables
            .get(name)
            .cloned()
            .with_context(|| format!("the binding ${name} is not set"))
    }

    /// Returns the scope inside a test, a step or an operation, which can have `compiler` and `bindings`.
    pub fn inside(&self, holder: &Value) -> anyhow::Result<Self> {
        let mut scope = self.clone();
        if let Some(compiler) = holder.get("compiler") {
            scope.is_cel = compiler == "cel";
        }
        for binding in fields::list(holder, "bindings")? {
            fields::check(binding, "a binding", "compiler name value")?;
            let rendered = scope.inside(binding)?.render(binding)?;
            scope.set(
                text(&rendered, "/name"),
                rendered.get("value").unwrap_or(&Value::Null),
            );
        }
        Ok(scope)
    }

    /// Translates a text in parentheses to CEL. Returns `None` for any other text.
    pub fn translate(&self, text: &str, current: &str) -> Option<anyhow::Result<String>> {
        let source = enclosed(text, '(', ')')?.trim();
        let (is_cel, source) = match (source.strip_prefix("cel;"), source.strip_prefix("jp;")) {
            (Some(source), _) => (true, source),
            (_, Some(source)) => (false, source),
            _ => (self.is_cel, source),
        };
        Some(match is_cel {
            true => self.resolve_bindings(source.trim(), current),
            false => jmespath::translate(source, current, self),
        })
    }

    /// Substitutes the bindings into a CEL expression. Chainsaw calls the current value `object`.
    fn resolve_bindings(&self, source: &str, current: &str) -> anyhow::Result<String> {
        let mut parts = source.split("bindings.resolve(");
        let mut cel = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let Some((name, rest)) = part.split_once(')') else {
                bail!("cannot convert the expression {source:?}");
            };
            cel.extend([&self.variable(name.trim_matches(['"', '\'', ' ']))?, rest]);
        }
        Ok(match source.contains("object") && current != "object" {
            true => format!("[{current}].map(object, {cel})[0]"),
            false => format!("({cel})"),
        })
    }

    /// Replaces each expression in a template with its value.
    pub fn render(&self, template: &Value) -> anyhow::Result<Value> {
        self.replace(template, &|_, value| value)
    }

    /// Replaces the expressions in an assertion that do not depend on the object.
    pub fn render_constants(&self, assertion: &Value) -> anyhow::Result<Value> {
        self.replace(assertion, &|source, value| {
            Ok(value.map_or_else(|_| source.clone(), |value| assertion::escape(&value)))
        })
    }

    fn replace(
        &self,
        template: &Value,
        choose: &impl Fn(&Value, anyhow::Result<Value>) -> anyhow::Result<Value>,
    ) -> anyhow::Result<Value> {
        match template {
            Value::String(text) => match self.translate(text, "object") {
                Some(cel) => choose(template, cel.and_then(|cel| evaluate(&cel))),
                None => Ok(template.clone()),
            },
            Value::Array(items) => items
                .iter()
                .map(|item| self.replace(item, choose))
                .collect(),
            Value::Object(fields) => {
                let replace =
                    |(name, field): (&String, _)| Ok((name.clone(), self.replace(field, choose)?));
                fields.iter().map(replace).collect()
            }
            _ => Ok(template.clone()),
        }
    }
}

/// Returns the text between two delimiters. Chainsaw recognizes them only around a single line that is not empty.
pub fn enclosed(text: &str, start: char, end: char) -> Option<&str> {
    let inner = text.strip_prefix(start)?.strip_suffix(end)?;
    (!inner.is_empty() && !inner.contains('\n')).then_some(inner)
}

/// Evaluates a CEL expression that has no variables.
pub fn evaluate(cel: &str) -> anyhow::Result<Value> {
    let mut environment = Env::stdlib();
    environment.add_extension(extensions::strings)?;
    let failed = |error: &dyn std::fmt::Display| anyhow!("cannot evaluate {cel}: {error}");
    let program = environment.compile(cel).map_err(|error| failed(&error))?;
    let value = program.execute(&Context::with_env(Arc::new(environment)));
    value
        .map_err(|error| failed(&error))?
        .json()
        .map_err(|error| failed(&error))
}
