//! Translates JMESPath, including chainsaw's variables and arithmetic, to CEL.
//!
//! The translator covers the common subset of the language and rejects the rest. Logical operators accept only booleans.

use anyhow::{Context as _, bail, ensure};
use serde_json::{Value, json};

use super::scope::Scope;

/// The binary operators, from lowest to highest precedence. Their syntax is the same in both languages.
const OPERATORS: [&[&str]; 5] = [
    &["||"],
    &["&&"],
    &["==", "!=", "<=", ">=", "<", ">"],
    &["+", "-"],
    &["*"],
];
/// The maximum nesting depth of an expression.
const MAX_DEPTH: usize = 16;
/// The maximum size of a translation, in bytes. Translations can grow quickly because some operators repeat their operands.
const MAX_LENGTH: usize = 1 << 20;

/// Translates an expression. `current` is the CEL expression that replaces `@`.
pub fn translate(source: &str, current: &str, scope: &Scope) -> anyhow::Result<String> {
    let mut parser = Parser {
        rest: source,
        scope,
        depth: scope.depth,
    };
    let cel = parser.pipe(current).and_then(|cel| {
        ensure!(
            parser.rest.trim().is_empty(),
            "unsupported syntax at {:?}",
            parser.rest
        );
        Ok(cel)
    });
    cel.with_context(|| format!("cannot convert the expression {source:?}"))
}

/// Returns a CEL expression that selects a field. It evaluates to null if the field is absent.
fn field(parent: &str, name: &str) -> String {
    let parent = parent.strip_suffix(".orValue(null)").unwrap_or(parent);
    format!("{parent}[?{}].orValue(null)", json!(name))
}

struct Parser<'a> {
    rest: &'a str,
    scope: &'a Scope,
    /// The current nesting depth. The translator also uses it to number filter variables.
    depth: usize,
}

impl<'a> Parser<'a> {
    fn eat(&mut self, token: &str) -> bool {
        let rest = self.rest.trim_start().strip_prefix(token);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    fn expect(&mut self, token: &str) -> anyhow::Result<()> {
        ensure!(self.eat(token), "expected {token} at {:?}", self.rest);
        Ok(())
    }

    /// Consumes the text up to the closing quote.
    fn quoted(&mut self, quote: char) -> anyhow::Result<&'a str> {
        let (text, rest) = self
            .rest
            .split_once(quote)
            .with_context(|| format!("{quote} is not closed"))?;
        ensure!(!text.ends_with('\\'), "escaped quotes are unsupported");
        self.rest = rest;
        Ok(text)
    }

    fn name(&mut self) -> anyhow::Result<&'a str> {
        if self.eat("\"") {
            return self.quoted('"');
        }
        let rest = self.rest.trim_start();
        let (name, rest) = rest.split_at(
            rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_')
                .unwrap_or(rest.len()),
        );
        ensure!(!name.is_empty(), "unsupported syntax at {rest:?}");
        self.rest = rest;
        Ok(name)
    }

    fn pipe(&mut self, current: &str) -> anyhow::Result<String> {
        self.depth += 1;
        ensure!(self.depth <= MAX_DEPTH, "it is nested too deeply");
        let mut cel = self.binary(0, current)?;
        while self.eat("|") {
            ensure!(cel.len() < MAX_LENGTH, "it is too long");
            cel = self.binary(0, &cel)?;
        }
        self.depth -= 1;
        Ok(cel)
    }

    fn binary(&mut self, level: usize, current: &str) -> anyhow::Result<String> {
        let Some(operators) = OPERATORS.get(level) else {
            let negations = std::iter::from_fn(|| self.eat("!").then_some('!')).collect::<String>();
            let cel = self.path(current)?;
            return Ok(if negations.is_empty() {
                cel
            } else {
                format!("({negations}{cel})")
            });
        };
        let mut cel = self.binary(level + 1, current)?;
        while let Some(operator) = operators.iter().find(|operator| self.eat(operator)) {
            cel = format!("({cel} {operator} {})", self.binary(level + 1, current)?);
        }
        Ok(cel)
    }

    /// Translates an operand with the fields, indexes and filters after it.
    fn path(&mut self, current: &str) -> anyhow::Result<String> {
        let mut cel = self.operand(current)?;
        let item = format!("item{}", self.depth);
        // After a filter, fields apply to each item.
        let mut projects = false;
        loop {
            if self.eat("[?") {
                cel = format!("{cel}.filter({item}, {})", self.pipe(&item)?);
                projects = self.expect("]").map(|()| true)?;
            } else if self.eat("[*]") {
                projects = true;
            } else if !projects && self.eat("[") {
                let index: usize = self
                    .name()?
                    .parse()
                    .context("an index must be a whole number")?;
                self.expect("]")?;
                cel = format!("{cel}[{index}]");
            } else if !self.eat(".") {
                return Ok(cel);
            } else if projects {
                cel = format!(
                    "{cel}.map({item}, {}).filter({item}, {item} != null)",
                    field(&item, self.name()?)
                );
            } else {
                cel = field(&cel, self.name()?);
            }
        }
    }

    fn operand(&mut self, current: &str) -> anyhow::Result<String> {
        let selects =
            |rest: &str| rest.starts_with(|c: char| c.is_ascii_digit() || matches!(c, '?' | '*'));
        Ok(
            if self.eat("@")
                || self
                    .rest
                    .trim_start()
                    .strip_prefix('[')
                    .is_some_and(selects)
            {
                current.to_owned()
            } else if self.eat("$") {
                self.scope.variable(self.name()?)?
            } else if self.eat("'") {
                json!(self.quoted('\'')?).to_string()
            } else if self.eat("`") {
                format!("({})", serde_json::from_str::<Value>(self.quoted('`')?)?)
            } else if self.eat("(") {
                let cel = self.pipe(current)?;
                self.expect(")").map(|()| cel)?
            } else if self.eat("[") {
                format!("[{}]", self.list("]", current)?.join(", "))
            } else {
                match (self.name()?, self.eat("(")) {
                    (name, true) => call(name, &self.list(")", current)?)?,
                    (name, false) => field(current, name),
                }
            },
        )
    }

    fn list(&mut self, end: &str, current: &str) -> anyhow::Result<Vec<String>> {
        let mut items = vec![self.pipe(current)?];
        while self.eat(",") {
            items.push(self.pipe(current)?);
        }
        self.expect(end).map(|()| items)
    }
}

fn call(name: &str, arguments: &[String]) -> anyhow::Result<String> {
    Ok(match (name, arguments) {
        ("length", [value]) => format!("size({value})"),
        ("to_string", [value]) => format!("string({value})"),
        ("to_number", [value]) => format!("double({value})"),
        ("to_upper", [text]) => format!("{text}.upperAscii()"),
        ("to_lower", [text]) => format!("{text}.lowerAscii()"),
        ("trim_space", [text]) => format!("{text}.trim()"),
        ("starts_with", [text, start]) => format!("{text}.startsWith({start})"),
        ("ends_with", [text, end]) => format!("{text}.endsWith({end})"),
        ("join", [separator, list]) => format!("{list}.join({separator})"),
        ("concat", [first, second]) => format!("({first} + {second})"),
        ("contains", [container, part]) if container.len() < MAX_LENGTH => {
            format!(
                "(type({container}) == string ? {container}.contains({part}) : {part} in {container})"
            )
        }
        _ => bail!("the function {name} is unsupported"),
    })
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::super::scope::evaluate;
    use super::*;

    #[track_caller]
    fn check(source: &str, expected: Expect) {
        let object =
            json!({"a": {"b": 1}, "ports": [{"name": "web", "port": 80}, {"name": "admin"}]});
        let mut scope = Scope::default();
        scope.set("n", &json!(2));
        let value = translate(source, &object.to_string(), &scope).and_then(|cel| evaluate(&cel));
        expected.assert_eq(&value.map_or_else(
            |error| error.root_cause().to_string(),
            |value| value.to_string(),
        ));
    }

    #[test]
    fn a_translation_has_the_value_that_jmespath_defines() {
        check("a.b + $n * `3`", expect!["7"]);
        check("[a.x, x.y.z, \"a\".b]", expect!["[null,null,1]"]);
        check("ports[?name == 'web'].port | [0]", expect!["80"]);
        check("ports[*].port", expect!["[80]"]);
        check("ports[1].name", expect![[r#""admin""#]]);
        check(
            "!(length(ports) > `2`) && (a.x != null || contains(ports[*].name, 'web'))",
            expect!["true"],
        );
        check(
            "join('-', [to_upper('a'), to_string($n)])",
            expect![[r#""A-2""#]],
        );
        check("contains('abc', 'd')", expect!["false"]);
    }

    #[test]
    fn unsupported_or_malformed_expressions_are_refused() {
        check("sort(ports)", expect!["the function sort is unsupported"]);
        check("ports[]", expect![[r#"unsupported syntax at "]""#]]);
        check("$other", expect!["the binding $other is not set"]);
        check("'open", expect!["' is not closed"]);
        check(&"(".repeat(100), expect!["it is nested too deeply"]);
    }
}
