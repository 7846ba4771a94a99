//! A condition over an object of any shape.

use cel::{Context, Program, Value as CelValue};
use serde_json::Value;

use super::{Budget, MeteredProgram, RULE_LENGTH_MAX, check, environment, meter, value};
use crate::schema::any_node;

/// The name of the variable that holds the object.
const OBJECT: &str = "object";
/// The budget of an evaluation on an empty object. It is small, because a handler can attach a condition to each of many objects.
const BASE_BUDGET: usize = 1 << 20;
/// The additional budget for each byte of the object.
const BUDGET_PER_BYTE: usize = 256;
const MAX_BUDGET: usize = 16 << 20;

/// A boolean CEL expression over `object`. It can use the same functions as Kubernetes validation rules.
#[derive(Debug)]
pub struct Condition {
    program: MeteredProgram,
}

/// An error from compiling or evaluating a condition.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ConditionError {
    /// The expression is invalid.
    #[error("the expression cannot be compiled: {0}")]
    Compile(String),
    /// Evaluation failed on this object, for example because a field is missing.
    #[error("the expression failed: {0}")]
    Evaluate(String),
    /// The result is not a bool.
    #[error("the expression returned a {0}, but must return a bool")]
    NotBool(String),
    /// Evaluation read or built too much data. The budget is 1 to 16 MiB, depending on the size of the object.
    #[error(
        "the expression exceeded its cost budget on this object; use fewer nested loops, or read smaller fields"
    )]
    TooCostly,
}

impl Condition {
    /// Compiles an expression.
    ///
    /// # Errors
    /// Fails if the expression is invalid, uses a variable other than `object`, is longer than 4096 bytes, or is nested too deeply.
    pub fn compile(source: &str) -> Result<Self, ConditionError> {
        Self::checked(source, |program| {
            check::check_with_variables(program, &[OBJECT], false)
        })
    }

    pub(super) fn checked(
        source: &str,
        check: impl FnOnce(&Program) -> Result<(), String>,
    ) -> Result<Self, ConditionError> {
        if source.len() > RULE_LENGTH_MAX {
            let message = format!("it is longer than {RULE_LENGTH_MAX} bytes");
            return Err(ConditionError::Compile(message));
        }
        let program = environment()
            .compile(source)
            .map_err(|error| ConditionError::Compile(error.to_string()))?;
        check(&program).map_err(ConditionError::Compile)?;
        Ok(Self {
            program: MeteredProgram::new(&program),
        })
    }

    /// Returns whether the condition holds for this object.
    ///
    /// # Errors
    /// Fails if evaluation fails, does not return a bool, or exceeds its budget.
    pub fn evaluate(&self, object: &Value) -> Result<bool, ConditionError> {
        self.evaluate_with([(OBJECT, object)])
    }

    pub(super) fn evaluate_with<'a>(
        &self,
        variables: impl IntoIterator<Item = (&'a str, &'a Value)>,
    ) -> Result<bool, ConditionError> {
        let (mut context, mut size) = (Context::with_env(environment()), 0);
        for (name, value) in variables {
            let value = value::convert(any_node(), value, false);
            size += meter::size_of(&value);
            context.add_variable_from_value(name, value);
        }
        let budget = size
            .saturating_mul(BUDGET_PER_BYTE)
            .saturating_add(BASE_BUDGET)
            .min(MAX_BUDGET);
        let result = self.program.execute(&context, &mut Budget(budget));
        match result.map_err(|_| ConditionError::TooCostly)? {
            Ok(CelValue::Bool(result)) => Ok(result),
            Ok(other) => Err(ConditionError::NotBool(other.type_of().to_string())),
            Err(error) => Err(ConditionError::Evaluate(error.to_string())),
        }
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::json;

    use super::*;

    #[track_caller]
    fn check(source: &str, expected: Expect) {
        let object = json!({
            "metadata": {"labels": {"app": "web"}},
            "spec": {"class": "large", "nodes": [1, 2]},
            "status": {"class": "small", "nothing": null},
        });
        let result = Condition::compile(source).and_then(|condition| condition.evaluate(&object));
        expected
            .assert_eq(&result.map_or_else(|error| error.to_string(), |value| value.to_string()));
    }

    #[test]
    fn a_condition_returns_a_result_or_an_error() {
        check(
            "object.spec.class != object.status.class",
            expect![["true"]],
        );
        check("object.metadata.labels.app == 'web'", expect![["true"]]);
        check("object.spec.nodes.all(n, n < 2)", expect![["false"]]);
        check("has(object.status.version)", expect![["false"]]);
        check(
            "object.status.version == '1'",
            expect!["the expression failed: No such key: version"],
        );
        check(
            "object.spec.class",
            expect!["the expression returned a string, but must return a bool"],
        );
        check(
            "self.spec",
            expect![
                "the expression cannot be compiled: undeclared reference to 'self' (in container '')"
            ],
        );
        check(
            "object.spec ==",
            expect![[r#"
            the expression cannot be compiled: ERROR: <input>:1:15: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}
            | object.spec ==
            | ..............^"#]],
        );
        check(
            &"!".repeat(5000),
            expect!["the expression cannot be compiled: it is longer than 4096 bytes"],
        );
    }
}
