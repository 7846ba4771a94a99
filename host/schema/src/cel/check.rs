//! Checks that the names in a rule exist, and limits its nesting.

use cel::{
    Program,
    common::ast::{CallExpr, EntryExpr, Expr, IdedExpr},
};

use super::value::escape;
use crate::schema::{Kind, Node};

/// The maximum nesting depth of an expression. Evaluation is recursive, so the check rejects deeper expressions.
const DEPTH_MAX: usize = 120;
const RESTRICTED_DEPTH_MAX: usize = 24;

/// The functions that rules may call, in addition to the operators.
const FUNCTIONS: &[&str] = &[
    "add",
    "all",
    "asApproximateFloat",
    "asInteger",
    "bool",
    "bytes",
    "charAt",
    "compareTo",
    "contains",
    "containsCIDR",
    "containsIP",
    "cidr",
    "double",
    "duration",
    "dyn",
    "endsWith",
    "exists",
    "exists_one",
    "family",
    "find",
    "findAll",
    "format",
    "getDate",
    "getDayOfMonth",
    "getDayOfWeek",
    "getDayOfYear",
    "getEscapedPath",
    "getFullYear",
    "getHost",
    "getHostname",
    "getHours",
    "getMilliseconds",
    "getMinutes",
    "getMonth",
    "getPort",
    "getQuery",
    "getScheme",
    "getSeconds",
    "has",
    "hasValue",
    "indexOf",
    "int",
    "ip",
    "isCIDR",
    "isGlobalUnicast",
    "isGreaterThan",
    "isIP",
    "isInteger",
    "isLessThan",
    "isLinkLocalMulticast",
    "isLinkLocalUnicast",
    "isLoopback",
    "isQuantity",
    "isSorted",
    "isURL",
    "isUnspecified",
    "join",
    "lastIndexOf",
    "lowerAscii",
    "masked",
    "matches",
    "max",
    "min",
    "optFlatMap",
    "optMap",
    "or",
    "orValue",
    "prefixLength",
    "quantity",
    "replace",
    "reverse",
    "sign",
    "size",
    "split",
    "startsWith",
    "string",
    "sub",
    "substring",
    "sum",
    "timestamp",
    "trim",
    "type",
    "uint",
    "upperAscii",
    "validate",
    "url",
    "value",
];

/// Returns whether the function of a call has a namespace, as in `optional.of(x)`.
pub(super) fn is_qualified(call: &CallExpr) -> bool {
    let namespace = match call.target.as_ref().map(|target| &target.expr) {
        Some(Expr::Ident(namespace)) => namespace,
        Some(_) => return false,
        // Macros such as `optMap` expand to calls with the whole name.
        None => return call.func_name.starts_with("optional."),
    };
    match (namespace.as_str(), call.func_name.as_str()) {
        ("optional", "none" | "of" | "ofNonZeroValue")
        | ("strings", "quote")
        | ("ip", "isCanonical") => true,
        // A variable named `sets` has a `contains` with one argument.
        ("sets", "contains" | "equivalent" | "intersects") => call.args.len() == 2,
        ("format", name) => super::formats::is_function(name),
        _ => false,
    }
}

/// Checks the names in a rule against the schema.
pub(super) fn check(program: &Program, node: &Node, root: bool) -> Result<(), String> {
    let mut check = Check {
        root: root.then_some(std::ptr::from_ref(node)),
        scopes: Vec::new(),
        is_restricted: false,
    };
    check.scopes.push(("self", Some(node)));
    check.scopes.push(("oldSelf", Some(node)));
    check.visit(program.expression(), 0).map(drop)
}

/// Checks the names in an expression over variables of unknown types.
pub(super) fn check_with_variables(
    program: &Program,
    variables: &[&str],
    is_restricted: bool,
) -> Result<(), String> {
    let mut check = Check {
        root: None,
        scopes: variables.iter().map(|name| (*name, None)).collect(),
        is_restricted,
    };
    check.visit(program.expression(), 0).map(drop)
}

/// Returns whether a `fieldPath` such as `.spec.x['y']` names a declared field.
pub(super) fn path_exists(node: &Node, path: &str) -> bool {
    let Ok(steps) = crate::table::jsonpath::names(path) else {
        return false;
    };
    let mut current = node;
    for step in &steps {
        match current.field(step) {
            Some(next) => current = next,
            None => return false,
        }
    }
    !steps.is_empty()
}

struct Check<'a> {
    root: Option<*const Node>,
    /// The variables in scope, innermost last, each with its schema if known.
    scopes: Vec<(&'a str, Option<&'a Node>)>,
    /// True to refuse what can make an API server slow. Each map literal can double the size of the types that it checks.
    is_restricted: bool,
}

impl<'a> Check<'a> {
    /// Checks an expression, and returns the schema of its result if known.
    fn visit(&mut self, expr: &'a IdedExpr, depth: usize) -> Result<Option<&'a Node>, String> {
        let limit = if self.is_restricted {
            RESTRICTED_DEPTH_MAX
        } else {
            DEPTH_MAX
        };
        if depth > limit {
            return Err(format!("the expression nests deeper than {limit} levels"));
        }
        match &expr.expr {
            Expr::Map(map) if self.is_restricted && !map.entries.is_empty() => {
                Err("it builds a map, which only a ClusterConfigurator may do".to_owned())
            }
            Expr::Comprehension(inner)
                if self.is_restricted
                    && self.scopes.iter().any(|(name, _)| *name == inner.accu_var) =>
            {
                Err("it nests loops, which only a ClusterConfigurator may do".to_owned())
            }
            Expr::Unspecified | Expr::Literal(_) => Ok(None),
            Expr::Ident(name) => self.variable(name),
            Expr::Select(select) => match self.visit(&select.operand, depth + 1)? {
                Some(node) => self.select(node, &select.field),
                None => Ok(None),
            },
            Expr::Call(call) => {
                let is_qualified = is_qualified(call);
                if !is_qualified {
                    self.function(&call.func_name)?;
                }
                let target = match &call.target {
                    Some(target) if !is_qualified => self.visit(target, depth + 1)?,
                    _ => None,
                };
                let mut first = None;
                for (index, arg) in call.args.iter().enumerate() {
                    let found = self.visit(arg, depth + 1)?;
                    if index == 0 {
                        first = found;
                    }
                }
                Ok(match call.func_name.as_str() {
                    "_[_]" => first.and_then(element),
                    // A filter returns the same type as its range.
                    "filter" => target,
                    _ => None,
                })
            }
            Expr::List(list) => {
                for element in &list.elements {
                    self.visit(element, depth + 1)?;
                }
                Ok(None)
            }
            Expr::Map(map) => {
                self.entries(map.entries.iter().map(|e| &e.expr), depth)?;
                Ok(None)
            }
            Expr::Struct(object) => {
                self.entries(object.entries.iter().map(|e| &e.expr), depth)?;
                Ok(None)
            }
            Expr::Comprehension(inner) => {
                let range = self.visit(&inner.iter_range, depth + 1)?;
                self.visit(&inner.accu_init, depth + 1)?;
                let before = self.scopes.len();
                // A loop over a map runs over its keys.
                let item = range.filter(|n| n.kind == Kind::Array).map(Node::item);
                self.scopes.push((&inner.iter_var, item));
                if let Some(second) = &inner.iter_var2 {
                    self.scopes.push((second, None));
                }
                self.scopes.push((&inner.accu_var, None));
                self.visit(&inner.loop_cond, depth + 1)?;
                self.visit(&inner.loop_step, depth + 1)?;
                self.visit(&inner.result, depth + 1)?;
                self.scopes.truncate(before);
                Ok(None)
            }
        }
    }

    fn entries(
        &mut self,
        entries: impl Iterator<Item = &'a EntryExpr>,
        depth: usize,
    ) -> Result<(), String> {
        for entry in entries {
            match entry {
                EntryExpr::StructField(field) => {
                    self.visit(&field.value, depth + 1)?;
                }
                EntryExpr::MapEntry(entry) => {
                    self.visit(&entry.key, depth + 1)?;
                    self.visit(&entry.value, depth + 1)?;
                }
            }
        }
        Ok(())
    }

    fn variable(&self, name: &str) -> Result<Option<&'a Node>, String> {
        const TYPES: [&str; 12] = [
            "int",
            "uint",
            "double",
            "bool",
            "string",
            "bytes",
            "list",
            "map",
            "null_type",
            "type",
            "optional",
            "dyn",
        ];
        if let Some((_, node)) = self.scopes.iter().rev().find(|(n, _)| *n == name) {
            return Ok(*node);
        }
        if TYPES.contains(&name) || name.starts_with(['@', '#', '_']) {
            return Ok(None);
        }
        Err(format!(
            "undeclared reference to '{name}' (in container '')"
        ))
    }

    fn function(&self, name: &str) -> Result<(), String> {
        if name.starts_with(|c: char| c.is_ascii_alphabetic()) && !FUNCTIONS.contains(&name) {
            return Err(format!(
                "undeclared reference to '{name}' (in container '')"
            ));
        }
        Ok(())
    }

    fn select(&self, node: &'a Node, field: &str) -> Result<Option<&'a Node>, String> {
        if node.kind != Kind::Object {
            return match node.kind {
                Kind::Any | Kind::Array | Kind::IntOrString => Ok(None),
                kind => Err(format!(
                    "type '{}' does not support field selection",
                    kind.name()
                )),
            };
        }
        if let Some((name, inner)) = node.properties.iter().find(|(name, inner)| {
            escape(name) == field
                || **name == *field && !matches!(inner.kind, Kind::Object | Kind::Array)
        }) {
            let hidden = self.root == Some(std::ptr::from_ref(node)) && name.as_ref() == "metadata";
            return Ok((!hidden).then_some(inner.as_ref()));
        }
        if let Some(inner) = &node.additional {
            return Ok(Some(inner));
        }
        if node.preserve_unknown || node.embedded {
            return Ok(None);
        }
        Err(format!("undefined field '{field}'"))
    }
}

/// Returns the schema of the result of indexing a list or map.
fn element(node: &Node) -> Option<&Node> {
    match node.kind {
        Kind::Array => Some(node.item()),
        Kind::Object => node.additional.as_deref(),
        _ => None,
    }
}
