//! A match condition of an admission webhook.

use cel::common::ast::{Expr, LiteralValue, operators};
use serde_json::Value;

use super::{Condition, ConditionError, check};

const VARIABLES: [&str; 3] = ["object", "oldObject", "request"];

/// A boolean CEL expression over `object`, `oldObject` and `request`.
#[derive(Debug)]
pub struct MatchCondition(Condition);

impl MatchCondition {
    /// Compiles an expression. A restricted one cannot build maps, or nest loops.
    ///
    /// # Errors
    /// Fails like [`Condition::compile`], and if the result is plainly not of the type bool.
    pub fn compile(source: &str, is_restricted: bool) -> Result<Self, ConditionError> {
        let checked = Condition::checked(source, |program| {
            check::check_with_variables(program, &VARIABLES, is_restricted)?;
            // An API server does not know the types of an object's fields.
            match &program.expression().expr {
                Expr::Select(select) if select.test || select.field == "dryRun" => Ok(()),
                Expr::Call(call) if call.func_name != operators::INDEX => Ok(()),
                Expr::Comprehension(_) | Expr::Literal(LiteralValue::Boolean(_)) => Ok(()),
                _ => {
                    Err("it must have the type bool; compare the value, as in `== true`".to_owned())
                }
            }
        });
        checked.map(Self)
    }

    /// Returns whether the condition holds for the values of `object`, `oldObject` and `request`.
    ///
    /// # Errors
    /// Fails like [`Condition::evaluate`].
    pub fn evaluate(&self, values: &[Value; 3]) -> Result<bool, ConditionError> {
        self.0.evaluate_with(VARIABLES.into_iter().zip(values))
    }
}
