//! Counts the cost of an evaluation while it runs.
//!
//! The unit is one byte of data that the expression reads or builds. The meter converts other work to this unit, so one budget limits both
//! time and memory. The CEL library has no such limit, so [`MeteredProgram`](super::program::MeteredProgram) passes operands through the
//! functions of this module. Their names start with `@`, which source text cannot contain.

use std::cell::Cell;

use cel::{
    Env, ExecutionError, Value,
    common::{functions::Function, types::DYN_TYPE, value::CowVal},
    objects::{Key, OptionalValue},
};
use regex::RegexBuilder;

use super::library::check_added;

/// Charges the size of an operand.
pub(super) const OPERAND: &str = "@operand";
/// Charges the range of a loop. The second argument is the cost of the body, which the meter charges for each iteration.
pub(super) const RANGE: &str = "@range";
/// Charges a subject: the first operand of a function such as `replace`, whose cost is the product of the sizes of its operands.
pub(super) const SUBJECT: &str = "@subject";
/// Charges a subject that the function may scan again from each position.
pub(super) const RESCANNED_SUBJECT: &str = "@rescannedSubject";
/// Charges a factor: an argument that multiplies the cost of a subject.
pub(super) const FACTOR: &str = "@factor";
/// Charges the compilation of a regular expression. Its compiled size multiplies the cost of a subject.
pub(super) const PATTERN: &str = "@pattern";

/// The size of a value without its text and its items.
const VALUE_SIZE: usize = 32;
/// The size classes of compiled regular expressions, in bytes. The meter charges a pattern for each class up to the first that it fits.
const PATTERN_SIZES: [usize; 5] = [2 << 10, 16 << 10, 128 << 10, 1 << 20, 10 << 20];
/// The divisor for the cost of matching. Each byte of the subject costs the size of the compiled pattern divided by this number.
const PATTERN_SIZE_PER_UNIT: usize = 64;
/// The cost of each byte of a pattern that ignores case. Folding one character class can visit all of Unicode.
const CASE_FOLDING_COST: usize = 32 << 10;

/// The cost that evaluations may still incur.
#[derive(Debug)]
pub(crate) struct Budget(pub(super) usize);

/// An evaluation exceeded its budget.
#[derive(Debug)]
pub(super) struct BudgetExceeded;

/// The state of one evaluation.
#[derive(Clone, Copy, Default)]
struct Meter {
    /// The remaining budget. It is zero once the budget is exceeded.
    remaining: usize,
    /// The size of the largest subject so far. The meter multiplies each factor by this size and each subject by `largest_factor`, so the
    /// evaluation order of operands is irrelevant.
    largest_subject: usize,
    largest_factor: usize,
}

thread_local! {
    /// The current meter. It is thread-local because the library takes plain function pointers, which cannot carry it.
    static METER: Cell<Meter> = Cell::default();
}

impl Budget {
    /// Runs an evaluation, and subtracts its cost.
    ///
    /// # Errors
    /// Fails if the budget is exceeded, even if the expression ignored that error, as `x || true` does.
    pub(super) fn spend_on<T>(
        &mut self,
        evaluate: impl FnOnce() -> T,
    ) -> Result<T, BudgetExceeded> {
        METER.set(Meter {
            remaining: self.0,
            ..Meter::default()
        });
        let result = evaluate();
        self.0 = METER.take().remaining;
        (self.0 > 0).then_some(result).ok_or(BudgetExceeded)
    }
}

impl Meter {
    fn charge(&mut self, cost: usize) {
        self.remaining = self.remaining.saturating_sub(cost);
    }

    fn charge_subject(&mut self, size: usize) {
        self.largest_subject = self.largest_subject.max(size);
        self.charge(size.saturating_mul(self.largest_factor));
    }

    fn charge_factor(&mut self, size: usize) {
        self.largest_factor = self.largest_factor.max(size);
        self.charge(size.saturating_mul(self.largest_subject));
    }

    fn charge_pattern(&mut self, pattern: &Value) {
        let Value::String(pattern) = pattern else {
            return;
        };
        let folding = usize::from(ignores_case(pattern)) * CASE_FOLDING_COST;
        let parsing = pattern.len().saturating_mul(pattern.len() + folding);
        for size in PATTERN_SIZES {
            self.charge(parsing.saturating_add(size));
            if self.remaining == 0 {
                return;
            }
            let compiled = RegexBuilder::new(pattern).size_limit(size).build();
            if !matches!(compiled, Err(regex::Error::CompiledTooBig(_))) {
                return self.charge_factor(size / PATTERN_SIZE_PER_UNIT);
            }
        }
    }
}

/// Adds the functions of this module to an environment.
pub(super) fn register(env: &mut Env) {
    let functions: [(&str, Function); 5] = [
        (OPERAND, |args| charge_argument(args, |_, _| {})),
        (SUBJECT, |args| {
            charge_argument(args, |meter, value| meter.charge_subject(size_of(value)))
        }),
        (RESCANNED_SUBJECT, |args| {
            charge_argument(args, |meter, value| {
                meter.charge_subject(size_of(value).saturating_pow(2) / VALUE_SIZE)
            })
        }),
        (FACTOR, |args| {
            charge_argument(args, |meter, value| meter.charge_factor(size_of(value)))
        }),
        (PATTERN, |args| charge_argument(args, Meter::charge_pattern)),
    ];
    for (name, function) in functions {
        check_added(env.add_overload(name, name, vec![DYN_TYPE], function));
    }
    check_added(env.add_overload(RANGE, RANGE, vec![DYN_TYPE, DYN_TYPE], range));
}

fn range<'b, 'v>(mut args: Vec<CowVal<'b, 'v>>) -> Result<CowVal<'b, 'v>, ExecutionError> {
    let Some(Ok(Value::UInt(body))) = args.pop().map(|cost| Value::try_from(cost.as_ref())) else {
        return Err(ExecutionError::missing_argument_or_target());
    };
    charge_argument(args, |meter, range| {
        let iterations = match range {
            Value::List(items) => items.len(),
            Value::Map(entries) => entries.map.len(),
            _ => 0,
        };
        meter.charge(iterations.saturating_mul(body.try_into().unwrap_or(usize::MAX)));
    })
}

/// Returns the only argument, after charging its size and the cost that `surcharge` adds.
fn charge_argument<'b, 'v>(
    mut args: Vec<CowVal<'b, 'v>>,
    surcharge: impl FnOnce(&mut Meter, &Value),
) -> Result<CowVal<'b, 'v>, ExecutionError> {
    let operand = args
        .pop()
        .ok_or_else(ExecutionError::missing_argument_or_target)?;
    let mut meter = METER.get();
    if meter.remaining > 0 {
        let value = Value::try_from(operand.as_ref())?;
        meter.charge(size_of(&value));
        surcharge(&mut meter, &value);
        METER.set(meter);
    }
    match meter.remaining {
        0 => Err(ExecutionError::function_error(
            OPERAND,
            "the cost budget is exceeded",
        )),
        _ => Ok(operand),
    }
}

/// Returns the approximate memory of a value, in bytes.
pub(super) fn size_of(value: &Value) -> usize {
    let entry_size = |(key, value): (&Key, &Value)| match key {
        Key::String(key) => key.len() + size_of(value),
        _ => size_of(value),
    };
    let content = match value {
        Value::String(text) => text.len(),
        Value::Bytes(bytes) => bytes.len(),
        Value::List(items) => items.iter().map(size_of).sum(),
        Value::Map(entries) => entries.map.iter().map(entry_size).sum(),
        Value::Opaque(opaque) => {
            let optional = opaque.downcast_ref::<OptionalValue>();
            optional.and_then(OptionalValue::value).map_or(0, size_of)
        }
        _ => 0,
    };
    VALUE_SIZE + content
}

/// Returns whether a pattern may set the flag `i`. The flag `x` counts too, because it allows spaces and comments between flags.
fn ignores_case(pattern: &str) -> bool {
    pattern.split("(?").skip(1).any(|group| {
        let mut flags = group.chars().take_while(char::is_ascii_alphabetic);
        flags.any(|flag| matches!(flag, 'i' | 'x'))
    })
}
