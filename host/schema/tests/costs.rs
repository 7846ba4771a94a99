//! The cost budget of CEL conditions, which handlers supply.

use configurator_schema::cel::{Condition, ConditionError};
use serde_json::json;

fn evaluate(source: &str) -> Result<bool, ConditionError> {
    let object = json!({
        "text": "x".repeat(100_000),
        "numbers": Vec::from_iter(0..2_000),
        "conditions": [{"type": "Ready", "status": "True"}],
    });
    Condition::compile(source)?.evaluate(&object)
}

#[test]
fn expensive_conditions_are_stopped() {
    let chain = |step: &str| format!("['x']{}.size() > 0", step.repeat(40));
    let in_loop = |body: &str| format!("object.numbers.all(n, {body})");
    for source in [
        chain(".map(a, a + a)"),
        chain(".map(a, [a, a])"),
        chain(".map(a, {1: a, 2: a})"),
        chain(".map(a, [optional.of(a), optional.of(a)])"),
        chain(".map(a, strings.quote(a))"),
        chain(".map(a, a + a)") + " || true",
        "[1, 2, 3, 4, 5, 6, 7].all(a, ".repeat(14) + "true" + &")".repeat(14),
        "object.text.split('').all(a, object.text.split('').all(b, true))".into(),
        "object.text.replace('', object.text) != ''".into(),
        "[object.text].all(strings, strings.replace('', strings) != '')".into(),
        "object.numbers.map(n, '').join(object.text) != ''".into(),
        "object.numbers.map(n, object).size() > 0".into(),
        "object.text.findAll('.*y|x').size() > 0".into(),
        "object.text.matches('(x?){900}y')".into(),
        in_loop("object == object"),
        in_loop(r"!'x'.matches(r'\pL{100}')"),
        in_loop(r"'x'.matches(r'(?i)\p{Any}')"),
        format!("[optional.of(object)].all(o, {})", in_loop("has(o.text)")),
    ] {
        assert_eq!(
            evaluate(&source),
            Err(ConditionError::TooCostly),
            "{source}"
        );
    }
}

#[test]
fn ordinary_conditions_fit_the_budget_of_a_large_object() {
    for source in [
        "object.conditions.exists(c, c.type == 'Ready' && c.status.matches('(?i)^true$'))",
        "object.numbers.filter(n, n % 2 == 0).map(n, n + 1).size() == 1000",
        "object.numbers.all(n, object.numbers[n] == n && has(object.text))",
        "object.numbers.exists_one(n, n == 7)",
        "object.text.matches('^x+$') && object.text.split(',').size() == 1",
        "object.?missing.name.orValue('a') == 'a' && !optional.none().hasValue()",
        "object.conditions[?0].optMap(c, c.type).value() == 'Ready'",
        "[0, 1].exists(n, 1 / n == 1) && (object.missing || true)",
        &(["1"; 90].join(" + ") + " == 90"),
    ] {
        assert_eq!(evaluate(source), Ok(true), "{source}");
    }
}

#[test]
fn a_small_object_has_a_small_budget() {
    let source = format!("['x']{}.size() > 0", ".map(a, a + a)".repeat(19));
    assert_eq!(evaluate(&source), Ok(true));
    let on_empty = Condition::compile(&source).unwrap().evaluate(&json!({}));
    assert_eq!(on_empty, Err(ConditionError::TooCostly));
}
