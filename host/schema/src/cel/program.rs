//! A compiled expression that runs within a budget.

use std::mem::take;

use cel::{
    Context, Program, ResolveResult,
    common::ast::{CallExpr, EntryExpr, Expr, IdedEntryExpr, IdedExpr, LiteralValue, operators},
};

use super::meter::{self, Budget, BudgetExceeded};

/// The cost of evaluating one node of an expression.
const NODE_COST: usize = 8;
/// The variable in which macros such as `map` collect their result.
const ACCUMULATOR: &str = "@result";
/// The functions that wrap a value in an optional.
const OPTIONAL_FUNCTIONS: [&str; 5] = [
    operators::OPT_SELECT,
    operators::OPT_INDEX,
    "of",
    "optional.of",
    "ofNonZeroValue",
];

/// An expression that reports every operand to the [meter].
#[derive(Debug)]
pub(super) struct MeteredProgram(IdedExpr);

impl MeteredProgram {
    /// Inserts calls to the meter into a program. The caller must have checked its nesting depth.
    pub(super) fn new(program: &Program) -> Self {
        Self::rewrite(program, false)
    }

    /// Like [`new`](Self::new), for a rule of a CRD. Its literal patterns have the syntax of Go.
    pub(super) fn of_rule(program: &Program) -> Self {
        Self::rewrite(program, true)
    }

    fn rewrite(program: &Program, has_go_patterns: bool) -> Self {
        let references = program.references();
        let mut rewrite = Rewrite {
            has_optionals: OPTIONAL_FUNCTIONS
                .iter()
                .any(|name| references.has_function(name)),
            has_go_patterns,
            fixed_cost: 0,
        };
        let mut expression = program.expression().clone();
        rewrite.visit(&mut expression);
        Self(expression)
    }

    /// Evaluates the expression, and subtracts its cost from the budget.
    pub(super) fn execute(
        &self,
        context: &Context<'_, '_>,
        budget: &mut Budget,
    ) -> Result<ResolveResult, BudgetExceeded> {
        budget.spend_on(|| context.resolve(&self.0))
    }
}

struct Rewrite {
    /// True if the expression creates optionals. Selecting from an optional copies the selected value.
    has_optionals: bool,
    has_go_patterns: bool,
    /// The cost of the nodes and literals visited so far.
    fixed_cost: usize,
}

impl Rewrite {
    fn visit(&mut self, expression: &mut IdedExpr) {
        self.fixed_cost += NODE_COST;
        match &mut expression.expr {
            Expr::Literal(LiteralValue::String(text)) => self.fixed_cost += text.inner().len(),
            Expr::Literal(LiteralValue::Bytes(bytes)) => self.fixed_cost += bytes.inner().len(),
            Expr::Unspecified | Expr::Literal(_) | Expr::Ident(_) => {}
            Expr::Select(select) => self.container(&mut select.operand),
            Expr::Call(call) => self.call(call),
            Expr::List(list) => list.elements.iter_mut().for_each(|item| self.operand(item)),
            Expr::Map(map) => self.entries(&mut map.entries),
            Expr::Struct(object) => self.entries(&mut object.entries),
            Expr::Comprehension(comprehension) => {
                self.operand(&mut comprehension.accu_init);
                self.operand(&mut comprehension.result);
                self.visit(&mut comprehension.iter_range);
                let before = self.fixed_cost;
                self.visit(&mut comprehension.loop_step);
                // Charge iterations in advance, because `all` and `exists` continue after an error.
                let body = IdedExpr {
                    id: expression.id,
                    expr: Expr::Literal(LiteralValue::UInt(
                        ((self.fixed_cost - before) as u64).into(),
                    )),
                };
                wrap(&mut comprehension.iter_range, meter::RANGE, Some(body));
            }
        }
    }

    fn call(&mut self, call: &mut CallExpr) {
        if self.has_go_patterns
            && matches!(call.func_name.as_str(), "matches" | "find" | "findAll")
            && let Some(Expr::Literal(LiteralValue::String(pattern))) =
                call.args.last_mut().map(|last| &mut last.expr)
        {
            *pattern = crate::pattern::from_go(pattern.inner()).into();
        }
        let is_qualified = super::check::is_qualified(call);
        let target = call.target.as_deref_mut().filter(|_| !is_qualified);
        let mut operands = target.into_iter().chain(&mut call.args);
        let (subject, factor) = match call.func_name.as_str() {
            "matches" | "find" => (meter::SUBJECT, meter::PATTERN),
            "findAll" => (meter::RESCANNED_SUBJECT, meter::PATTERN),
            "format" | "indexOf" | "join" | "lastIndexOf" | "replace" | "split" => {
                (meter::SUBJECT, meter::FACTOR)
            }
            "contains" | "equivalent" | "intersects" if is_qualified => {
                (meter::SUBJECT, meter::FACTOR)
            }
            name => {
                if name == operators::INDEX
                    && let Some(container) = operands.next()
                {
                    self.container(container);
                }
                return operands.for_each(|operand| self.operand(operand));
            }
        };
        for (index, operand) in operands.enumerate() {
            self.visit(operand);
            wrap(operand, if index == 0 { subject } else { factor }, None);
        }
    }

    fn entries(&mut self, entries: &mut [IdedEntryExpr]) {
        for entry in entries {
            match &mut entry.expr {
                EntryExpr::StructField(field) => self.operand(&mut field.value),
                EntryExpr::MapEntry(entry) => {
                    self.operand(&mut entry.key);
                    self.operand(&mut entry.value);
                }
            }
        }
    }

    /// Visits a value of which the expression reads only one field or item.
    fn container(&mut self, container: &mut IdedExpr) {
        match self.has_optionals {
            true => self.operand(container),
            false => self.visit(container),
        }
    }

    /// Visits a value that the expression may read or copy in full.
    fn operand(&mut self, operand: &mut IdedExpr) {
        self.visit(operand);
        // The meter already charges the parts of these expressions. The `cel` crate also needs them unwrapped to build a loop's result in
        // place.
        let is_charged = match &operand.expr {
            Expr::Literal(_) | Expr::List(_) => true,
            Expr::Call(call) => call.args.first().is_some_and(is_accumulator),
            _ => is_accumulator(operand),
        };
        if !is_charged {
            wrap(operand, meter::OPERAND, None);
        }
    }
}

fn is_accumulator(expression: &IdedExpr) -> bool {
    matches!(&expression.expr, Expr::Ident(name) if name == ACCUMULATOR)
}

/// Replaces an expression with a call that takes it as the first argument.
fn wrap(expression: &mut IdedExpr, function: &str, second: Option<IdedExpr>) {
    let first = IdedExpr {
        id: expression.id,
        expr: take(&mut expression.expr),
    };
    expression.expr = Expr::Call(CallExpr {
        func_name: function.to_owned(),
        target: None,
        args: [first].into_iter().chain(second).collect(),
    });
}
