//! Invalid, empty and very large graphs.

use expect_test::{Expect, expect};

use super::{check, groups};
use crate::graph::entry::{Entry, Orders};
use crate::graph::plan::SetState;
use crate::graph::tests::server::{Server, entry, graph};
use crate::graph::{Graph, MAX_DEPENDENCIES};

#[test]
fn an_invalid_graph_is_rejected() {
    let check = |entries: &[&str], orders: &Orders, expected: Expect| {
        let entries = entries.iter().map(|text| entry(text)).collect();
        let error = Graph::new(entries, orders).unwrap_err();
        expected.assert_eq(&error.to_string());
    };
    let no_orders = Orders::default();
    check(
        &["a: b", "b: a"],
        &no_orders,
        expect![[r#"entries depend on one another in a cycle: "a" → "b" → "a""#]],
    );
    check(
        &["a: c"],
        &no_orders,
        expect![[r#""a" depends on "c", but no entry has that name"#]],
    );
    let order = |terminate: &[&str]| Orders {
        terminate: groups(terminate),
        ..Orders::default()
    };
    check(
        &["a", "b"],
        &order(&["a", "c"]),
        expect![[r#"the order `terminate` names "c", but no entry has that name"#]],
    );
    check(
        &["a", "b"],
        &order(&["a b", "a"]),
        expect![[r#"the order `terminate` names "a" twice"#]],
    );
    check(
        &["a", "between: a", "b: between"],
        &order(&["a", "b"]),
        expect![[
            r#"the order `terminate` contradicts the dependencies of entries outside it: "a" → "between" → "b" → "a""#
        ]],
    );
}

#[test]
fn two_entries_for_one_member_are_refused() {
    let twin = Entry {
        name: "twin".to_owned(),
        ..entry("a")
    };
    let error = Graph::new(vec![entry("a"), twin], &Orders::default()).unwrap_err();
    check(
        error.to_string(),
        expect![[r#"the entries "a" and "twin" both describe ConfigMap shop/a"#]],
    );
}

#[test]
fn an_order_cannot_exceed_the_dependency_limit() {
    let side = 1 + MAX_DEPENDENCIES.isqrt();
    let names: Vec<String> = (0..2 * side).map(|number| number.to_string()).collect();
    let entries = names.iter().map(|name| entry(name)).collect();
    let orders = Orders {
        provision: names.chunks(side).map(<[String]>::to_vec).collect(),
        ..Orders::default()
    };
    let error = Graph::new(entries, &orders).unwrap_err();
    check(
        error.to_string(),
        expect![
            "the entries have more than 1000000 dependencies; declare fewer, or put fewer entries into the groups of an order"
        ],
    );
}

#[test]
fn an_empty_set_is_ready() {
    check(
        Server::default().run(&graph(&[])),
        expect![[r#"
        ready
    "#]],
    );
}

#[test]
fn a_chain_of_ten_thousand_entries_is_planned_without_recursion() {
    const ENTRIES: usize = 10_000;
    let texts: Vec<String> = (0..ENTRIES)
        .map(|number| match number {
            0 => "0".to_owned(),
            _ => format!("{number}: {}", number - 1),
        })
        .collect();
    let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
    let graph = graph(&texts);
    let plan = Server::default().plan(&graph);
    assert_eq!(plan.state, SetState::Progressing);
    assert_eq!(
        graph.facts(ENTRIES - 1).and_then(|facts| facts.wave),
        Some(0)
    );
}
