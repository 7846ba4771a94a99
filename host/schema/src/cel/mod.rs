//! Validation rules in CEL: `x-kubernetes-validations`.
//!
//! A rule cannot hang its host or exhaust its memory. Compilation limits its size and nesting. Evaluation stops when the rules of one
//! object exceed their budget.

use std::sync::{Arc, OnceLock};

use cel::{Context, Env, Program, Value as CelValue, objects::OptionalValue};
use serde_json::Value;

use crate::{
    FieldError, Reason,
    field_error::join_path,
    schema::{Kind, Node},
};

mod check;
mod condition;
mod formats;
mod library;
mod match_condition;
mod meter;
mod program;
mod value;

pub use self::condition::{Condition, ConditionError};
pub use self::match_condition::MatchCondition;
pub(crate) use self::meter::Budget;
use self::{meter::BudgetExceeded, program::MeteredProgram};

/// The maximum length of a rule in bytes.
const RULE_LENGTH_MAX: usize = 4096;

/// The budget for all rules of one object.
const OBJECT_BUDGET: usize = 128 << 20;

/// One rule, compiled.
#[derive(Debug)]
pub(crate) struct Rule {
    source: String,
    program: MeteredProgram,
    message: Option<String>,
    message_expression: Option<MeteredProgram>,
    reason: Reason,
    field_path: Option<String>,
    /// True if the rule compares with the old value. Such a rule runs only if an old value exists.
    transition: bool,
    /// True if `oldSelf` is an optional, so that the rule runs even without an old value.
    optional_old: bool,
}

impl Default for Budget {
    fn default() -> Budget {
        Budget(OBJECT_BUDGET)
    }
}

impl Rule {
    /// Compiles one entry of the `x-kubernetes-validations` of `node`. `root` is true if `node` describes the whole object.
    ///
    /// Error paths are relative to the entry.
    pub(crate) fn compile(entry: &Value, node: &Node, root: bool) -> Result<Rule, Vec<FieldError>> {
        let text = |name: &str| entry.get(name).and_then(Value::as_str).unwrap_or_default();
        let is_set = |name: &str| {
            entry
                .get(name)
                .and_then(Value::as_str)
                .is_some_and(|t| !t.is_empty())
        };
        let (source, message, field_path) =
            (text("rule"), text("message").trim(), text("fieldPath"));
        let mut errors = Vec::new();
        if source.trim().is_empty() {
            errors.push(FieldError::required("rule", "rule is not specified"));
        } else if is_set("message") && message.is_empty() {
            errors.push(FieldError::invalid(
                "message",
                &text("message").into(),
                "must be non-empty if specified",
            ));
        } else if message.contains('\n') {
            errors.push(FieldError::invalid(
                "message",
                &message.into(),
                "must not contain line breaks",
            ));
        } else if source.trim().contains('\n') && message.is_empty() && !is_set("messageExpression")
        {
            errors.push(FieldError::required(
                "message",
                "message must be specified if rule contains line breaks",
            ));
        }
        let reason = match text("reason") {
            "" | "FieldValueInvalid" => Reason::Invalid,
            "FieldValueForbidden" => Reason::Forbidden,
            "FieldValueRequired" => Reason::Required,
            "FieldValueDuplicate" => Reason::Duplicate,
            other => {
                let known = [
                    "FieldValueDuplicate",
                    "FieldValueForbidden",
                    "FieldValueInvalid",
                    "FieldValueRequired",
                ];
                errors.push(FieldError::not_supported("reason", &other.into(), known));
                Reason::Invalid
            }
        };
        if !field_path.is_empty() && !check::path_exists(node, field_path) {
            errors.push(FieldError::invalid(
                "fieldPath",
                &field_path.into(),
                "must be a valid path",
            ));
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        let program = compile("rule", source, node, root)?;
        let transition = program.references().has_variable("oldSelf");
        let optional_old = entry
            .get("optionalOldSelf")
            .and_then(Value::as_bool)
            .unwrap_or(false);
        if entry.get("optionalOldSelf").is_some() && !transition {
            let detail = "may not be set if oldSelf is not used in rule";
            return Err(vec![FieldError::invalid(
                "optionalOldSelf",
                &optional_old.into(),
                detail,
            )]);
        }
        let message_expression = if is_set("messageExpression") {
            Some(compile(
                "messageExpression",
                text("messageExpression"),
                node,
                root,
            )?)
        } else {
            None
        };
        Ok(Rule {
            source: source.trim().to_owned(),
            program: MeteredProgram::of_rule(&program),
            message: (!message.is_empty()).then(|| message.to_owned()),
            message_expression: message_expression.as_ref().map(MeteredProgram::of_rule),
            reason,
            field_path: (!field_path.is_empty())
                .then(|| field_path.trim_start_matches('.').to_owned()),
            transition,
            optional_old,
        })
    }

    /// Returns whether the rule compares with the old value.
    pub(crate) fn is_transition(&self) -> bool {
        self.transition
    }

    /// Evaluates the rule, and returns an error if the value breaks it.
    fn evaluate(
        &self,
        kind: Kind,
        this: &CelValue,
        old: Option<&CelValue>,
        path: &str,
        budget: &mut Budget,
    ) -> Result<Option<FieldError>, BudgetExceeded> {
        let type_name = Value::from(kind.name());
        let mut context = Context::with_env(environment());
        context.add_variable_from_value("self", this.clone());
        if self.transition {
            match old {
                Some(old) if self.optional_old => {
                    let old = CelValue::Opaque(Arc::new(OptionalValue::of(old.clone())));
                    context.add_variable_from_value("oldSelf", old);
                }
                Some(old) => context.add_variable_from_value("oldSelf", old.clone()),
                None if self.optional_old => {
                    let none = CelValue::Opaque(Arc::new(OptionalValue::none()));
                    context.add_variable_from_value("oldSelf", none);
                }
                None => return Ok(None),
            }
        }
        Ok(match self.program.execute(&context, budget)? {
            Ok(CelValue::Bool(true)) => None,
            Ok(CelValue::Bool(false)) => {
                let message = self.failure_message(&context, budget);
                let error_path = match &self.field_path {
                    Some(field) => join_path(path, field),
                    None => path.to_owned(),
                };
                Some(match self.reason {
                    Reason::Forbidden => FieldError::forbidden(error_path, &message),
                    Reason::Required => FieldError::required(error_path, &message),
                    Reason::Duplicate => FieldError::duplicate(error_path, &type_name),
                    // Omit the value, because it may be large and the message already explains the error.
                    _ => FieldError::new(
                        error_path,
                        Reason::Invalid,
                        format!("Invalid value: {message}"),
                    ),
                })
            }
            Ok(other) => {
                let detail = format!(
                    "rule evaluates to {}, must be bool, evaluating rule: {}",
                    other.type_of(),
                    self.source
                );
                Some(FieldError::invalid(path, &type_name, detail))
            }
            Err(error) => Some(FieldError::invalid(
                path,
                &type_name,
                format!("{error} evaluating rule: {}", self.source),
            )),
        })
    }

    /// Returns the message of a failed rule. Uses the fixed message if the expression fails or exceeds the budget.
    fn failure_message(&self, context: &Context<'_, '_>, budget: &mut Budget) -> String {
        if let Some(expression) = &self.message_expression
            && let Ok(Ok(CelValue::String(text))) = expression.execute(context, budget)
            && !text.trim().is_empty()
            && !text.contains('\n')
        {
            return text.trim().to_owned();
        }
        self.message
            .clone()
            .unwrap_or_else(|| format!("failed rule: {}", self.source))
    }
}

impl Node {
    /// Evaluates the rules of `value` and of all its descendants. `old` is the corresponding value before an update, if a matching value
    /// exists.
    pub(crate) fn evaluate(
        &self,
        value: &Value,
        old: Option<&Value>,
        path: &str,
        budget: &mut Budget,
        errors: &mut Vec<FieldError>,
    ) {
        if !self.has_rules || value.is_null() || old == Some(value) || budget.0 == 0 {
            return;
        }
        if !self.rules.is_empty() {
            let root = path.is_empty();
            let this = value::convert(self, value, root);
            let before = old.map(|old| value::convert(self, old, root));
            for rule in &self.rules {
                let Ok(error) = rule.evaluate(self.kind, &this, before.as_ref(), path, budget)
                else {
                    let detail = "validation failed due to running out of cost budget, no further validation rules will be run";
                    errors.push(FieldError::invalid(
                        path,
                        &Value::from(self.kind.name()),
                        detail,
                    ));
                    return;
                };
                errors.extend(error);
            }
        }
        match value {
            Value::Object(map) => {
                for (name, value) in map {
                    if let Some(node) = self.field(name).filter(|n| n.has_rules) {
                        node.evaluate(
                            value,
                            old.and_then(|o| o.get(name)),
                            &join_path(path, name),
                            budget,
                            errors,
                        );
                    }
                }
            }
            Value::Array(items) => {
                let Some(node) = self.items.as_deref().filter(|n| n.has_rules) else {
                    return;
                };
                for (index, item) in items.iter().enumerate() {
                    node.evaluate(
                        item,
                        self.matching_old_item(item, old),
                        &format!("{path}[{index}]"),
                        budget,
                        errors,
                    );
                }
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }
}

fn compile(field: &str, source: &str, node: &Node, root: bool) -> Result<Program, Vec<FieldError>> {
    let compile_error = |detail: String| {
        vec![FieldError::invalid(
            field,
            &source.into(),
            format!("compilation failed: {detail}"),
        )]
    };
    if source.len() > RULE_LENGTH_MAX {
        return Err(vec![FieldError::too_long(field, RULE_LENGTH_MAX as u64)]);
    }
    let program = environment()
        .compile(source)
        .map_err(|e| compile_error(e.to_string()))?;
    check::check(&program, node, root).map_err(compile_error)?;
    Ok(program)
}

/// The functions that rules may call: CEL's own, and the libraries of Kubernetes.
fn environment() -> Arc<Env> {
    static ENVIRONMENT: OnceLock<Arc<Env>> = OnceLock::new();
    ENVIRONMENT
        .get_or_init(|| Arc::new(library::environment()))
        .clone()
}
