//! Queries of an object in jq or CEL.

use jaq_core::data::JustLut;
use jaq_core::load::{Arena, File, Loader};
use jaq_core::{Compiler, Ctx, Vars};
use jaq_json::Val;
use serde::Deserialize;
use serde_json::Value;

use crate::Result;

/// A query, in any of the forms that KWOK accepts. In a selector it also has an operator.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct Expression {
    cel: Option<Box<Expression>>,
    jq: Option<Box<Expression>>,
    #[serde(alias = "key", alias = "expressionFrom")]
    expression: String,
    operator: Operator,
    values: Vec<String>,
}

#[derive(Clone, Copy, Default, Deserialize)]
enum Operator {
    In,
    NotIn,
    #[default]
    Exists,
    DoesNotExist,
}

impl Expression {
    /// Returns the results that are not null, as text. A query that fails for this object has no results. A query that does not compile is
    /// an error.
    pub fn evaluate(&self, object: &Value) -> Result<Vec<String>> {
        let results = match &self.cel {
            Some(source) => Vec::from_iter(cel(&source.expression, object)?),
            None => jq(&self.jq.as_deref().unwrap_or(self).expression, object)?,
        };
        Ok(results
            .iter()
            .filter(|value| !value.is_null())
            .map(text_of)
            .collect())
    }

    pub fn matches(&self, object: &Value) -> Result<bool> {
        let results = self.evaluate(object)?;
        let Self {
            operator, values, ..
        } = self.jq.as_deref().unwrap_or(self);
        let is_listed = results.iter().any(|result| values.contains(result));
        Ok(match operator {
            _ if self.cel.is_some() => results == ["true"],
            Operator::In => is_listed,
            Operator::NotIn => !is_listed,
            Operator::Exists => !results.is_empty(),
            Operator::DoesNotExist => results.is_empty(),
        })
    }
}

/// Returns a string without quotes, and any other value as JSON.
pub fn text_of(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

/// Returns the string at a JSON pointer, or an empty string if the pointer finds no string.
pub fn field<'a>(object: &'a Value, pointer: &str) -> &'a str {
    object
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

fn cel(source: &str, object: &Value) -> Result<Option<Value>> {
    let program = cel::Program::compile(source)
        .map_err(|error| format!("invalid CEL expression: {error}"))?;
    let mut context = cel::Context::default();
    context.add_variable("self", object)?;
    Ok(program
        .execute(&context)
        .ok()
        .and_then(|result| result.json().ok()))
}

fn jq(code: &str, object: &Value) -> Result<Vec<Value>> {
    let invalid = || format!("invalid jq query {code:?}");
    let loader = Loader::new(
        jaq_core::defs()
            .chain(jaq_std::defs())
            .chain(jaq_json::defs()),
    );
    let arena = Arena::default();
    let modules = loader
        .load(&arena, File { code, path: () })
        .map_err(|_| invalid())?;
    let functions = jaq_core::funs()
        .chain(jaq_std::funs())
        .chain(jaq_json::funs());
    let filter = Compiler::default()
        .with_funs(functions)
        .compile(modules)
        .map_err(|_| invalid())?;
    let input = jaq_json::read::parse_single(object.to_string().as_bytes())
        .map_err(|error| error.to_string())?;
    let results = filter
        .id
        .run((Ctx::<JustLut<Val>>::new(&filter.lut, Vars::new([])), input));
    Ok(results
        .map_while(|result| serde_json::from_str(&result.ok()?.to_string()).ok())
        .collect())
}
