//! CEL expressions over one object, over all objects, or over constants.

use std::collections::HashMap;
use std::sync::Arc;

use cel::{Context, Env, ExecutionError, Program, Value as CelValue, extensions};
use serde::Deserialize;
use serde_json::Value;

use super::{Finding, State};

/// The maximum length of an expression, in bytes.
const MAX_LENGTH: usize = 16 << 10;

/// A compiled expression.
#[derive(Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Expression {
    source: String,
    program: Program,
    environment: Arc<Env>,
}

impl TryFrom<String> for Expression {
    type Error = String;

    fn try_from(source: String) -> Result<Self, String> {
        if source.len() > MAX_LENGTH {
            return Err(format!(
                "the expression is longer than {MAX_LENGTH} bytes; split it into several expectations"
            ));
        }
        let mut environment = Env::stdlib();
        for extension in [extensions::strings, extensions::lists] {
            environment
                .add_extension(extension)
                .map_err(|error| error.to_string())?;
        }
        let program = environment
            .compile(&source)
            .map_err(|error| error.to_string())?;
        let environment = Arc::new(environment);
        Ok(Self {
            source,
            program,
            environment,
        })
    }
}

impl Expression {
    pub(super) fn uses(&self, variable: &str) -> bool {
        self.program.references().has_variable(variable)
    }

    /// Evaluates the expression. A missing field may appear later, so it is not an error.
    pub(super) fn evaluate(&self, variable: &str, value: &Value) -> Finding {
        let mut context = Context::with_env(self.environment.clone());
        context.add_variable_from_value(variable, convert(value));
        let source = &self.source;
        match self.program.execute(&context) {
            Ok(CelValue::Bool(holds)) => {
                Finding::of(holds, format!("the expression is {holds}: {source}"))
            }
            Ok(other) => {
                let message = format!(
                    "the expression has type {}, expected bool: {source}",
                    other.type_of()
                );
                Finding::new(State::Unknown, message)
            }
            Err(error @ (ExecutionError::NoSuchKey(_) | ExecutionError::IndexOutOfBounds(_))) => {
                Finding::of(false, format!("{error}, in {source}"))
            }
            Err(error) => Finding::new(State::Unknown, format!("{error}, in {source}")),
        }
    }
}

/// Converts JSON to a CEL value. Whole numbers are signed, as in Kubernetes.
fn convert(value: &Value) -> CelValue {
    match value {
        Value::Null => CelValue::Null,
        Value::Bool(holds) => CelValue::Bool(*holds),
        Value::Number(number) => {
            let float = || CelValue::Float(number.as_f64().unwrap_or(f64::NAN));
            number.as_i64().map_or_else(float, CelValue::Int)
        }
        Value::String(text) => text.as_str().into(),
        Value::Array(items) => Vec::from_iter(items.iter().map(convert)).into(),
        Value::Object(fields) => {
            let fields = fields
                .iter()
                .map(|(name, field)| (name.clone(), convert(field)));
            HashMap::<String, CelValue>::from_iter(fields).into()
        }
    }
}
