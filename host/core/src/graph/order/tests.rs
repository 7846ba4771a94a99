use std::collections::BTreeSet;

use expect_test::{Expect, expect};
use proptest::prelude::*;

use super::*;

/// Orders nodes given as text. `a: b c` is a node named `a` that depends on `b` and `c`.
fn order(nodes: &[&str]) -> Result<(Vec<String>, Order), OrderError> {
    let nodes: Vec<(String, Vec<String>)> = nodes
        .iter()
        .map(|text| {
            let (name, depends_on) = text.split_once(':').unwrap_or((text, ""));
            let depends_on = depends_on.split_whitespace().map(str::to_owned);
            (name.to_owned(), depends_on.collect())
        })
        .collect();
    let order = Order::of(
        nodes
            .iter()
            .map(|(name, depends_on)| Node { name, depends_on }),
    )?;
    Ok((nodes.into_iter().map(|(name, _)| name).collect(), order))
}

#[track_caller]
fn check(nodes: &[&str], expected: Expect) {
    let text = match order(nodes) {
        Err(error) => error.to_string(),
        Ok((names, order)) => {
            let labels = |indexes: &[usize]| {
                let labels: Vec<&str> =
                    indexes.iter().map(|index| names[*index].as_str()).collect();
                labels.join(" ")
            };
            let waves = |waves: Vec<Vec<usize>>| {
                let waves: Vec<String> = waves.iter().map(|wave| labels(wave)).collect();
                waves.join(" | ")
            };
            format!(
                "{}\ncreated: {}\ndeleted: {}",
                labels(order.sorted()),
                waves(order.waves()),
                waves(order.deletion_waves())
            )
        }
    };
    expected.assert_eq(&text);
}

#[test]
fn a_cycle_is_reported_with_its_path() {
    check(
        &["before", "a: before b", "b: c", "c: a", "behind: a"],
        expect![[r#"entries depend on one another in a cycle: "a" → "b" → "c" → "a""#]],
    );
    check(
        &["a: a"],
        expect![[r#"entries depend on one another in a cycle: "a" → "a""#]],
    );
}

#[test]
fn an_unknown_node_name_is_reported() {
    check(
        &["a", "b: a c"],
        expect![[r#""b" depends on "c", but no entry has that name"#]],
    );
    check(
        &["a", "b", "a: b"],
        expect![[r#"two entries have the name "a""#]],
    );
}

#[test]
fn empty_graphs_several_roots_and_duplicate_edges_can_be_ordered() {
    check(
        &[],
        expect![[r#"

        created: 
        deleted: "#]],
    );
    check(
        &["c", "b", "a"],
        expect![[r#"
        c b a
        created: c b a
        deleted: c b a"#]],
    );
    check(
        &["b: a a", "a"],
        expect![[r#"
        a b
        created: a | b
        deleted: b | a"#]],
    );
}

/// These edges allow only one order, and it matches the graph walk of KubeBlocks.
#[test]
fn a_graph_with_a_unique_order_is_sorted_as_in_kubeblocks() {
    check(
        &[
            "0: 6 1 5",
            "1: 5",
            "2: 3 0",
            "3: 5 0",
            "4",
            "5: 4",
            "6: 4 9",
            "7: 6 2",
            "8: 7",
            "9: 12 10 11",
            "10: 1",
            "11: 12",
            "12: 10",
        ],
        expect![[r#"
            4 5 1 10 12 11 9 6 0 3 2 7 8
            created: 4 | 5 | 1 | 10 | 12 | 11 | 9 | 6 | 0 | 3 | 2 | 7 | 8
            deleted: 8 | 7 | 2 | 3 | 0 | 6 | 9 | 11 | 12 | 10 | 1 | 5 | 4"#]],
    );
}

/// The expected orders are the results of kro's sorts when it receives the nodes in name order.
#[test]
fn ties_are_broken_as_in_kro() {
    check(
        &["A: F B", "B: F", "C", "D", "E", "F"],
        expect![[r#"
        C D E F B A
        created: C D E F | B | A
        deleted: A C D E | B | F"#]],
    );
    check(
        &["A: B C", "B: D", "C: D", "D", "E: F A", "F"],
        expect![[r#"
            D B C A F E
            created: D F | B C | A | E
            deleted: E | A F | B C | D"#]],
    );
    // The deletion layers of kro.
    check(
        &["A", "B: A", "C: A", "D: B C"],
        expect![[r#"
        A B C D
        created: A | B C | D
        deleted: D | B C | A"#]],
    );
    check(
        &["A", "B: A", "C: A", "D: B", "E"],
        expect![[r#"
        A B C D E
        created: A E | B C | D
        deleted: C D E | B | A"#]],
    );
}

/// Generates the dependencies of up to 60 nodes: on any nodes, only on earlier nodes, or only on later nodes.
fn nodes() -> impl Strategy<Value = Vec<Vec<usize>>> {
    let sizes = (0..60_usize, 0..3_u8);
    sizes.prop_flat_map(|(count, kind)| {
        let dependencies = prop::collection::btree_set(0..count.max(1), 0..4);
        prop::collection::vec(dependencies, count).prop_map(move |all| {
            let all = all.into_iter().enumerate();
            all.map(|(index, mut node_dependencies)| {
                match kind {
                    0 => {}
                    1 => node_dependencies.retain(|dependency| *dependency < index),
                    _ => node_dependencies.retain(|dependency| *dependency > index),
                }
                node_dependencies.into_iter().collect()
            })
            .collect()
        })
    })
}

/// Returns whether there is a cycle. Repeatedly removes nodes without remaining dependencies and checks whether any nodes are left.
fn has_cycle(dependencies: &[Vec<usize>]) -> bool {
    let mut remaining: BTreeSet<usize> = (0..dependencies.len()).collect();
    loop {
        let is_unblocked = |index: &&usize| {
            dependencies[**index]
                .iter()
                .all(|it| !remaining.contains(it))
        };
        let Some(next) = remaining.iter().find(is_unblocked).copied() else {
            return !remaining.is_empty();
        };
        remaining.remove(&next);
    }
}

proptest! {
    #[test]
    fn every_node_appears_once_and_after_its_dependencies(all in nodes()) {
        match Order::of_indexes(&all) {
            Err(path) => {
                prop_assert!(has_cycle(&all));
                let next = path.iter().cycle().skip(1);
                for (index, next) in path.iter().zip(next) {
                    prop_assert!(all[*index].contains(next));
                }
                let distinct: BTreeSet<&usize> = path.iter().collect();
                prop_assert_eq!(distinct.len(), path.len());
            }
            Ok(order) => {
                prop_assert!(!has_cycle(&all));
                let created: Vec<usize> = order.waves().concat();
                let mut deleted: Vec<usize> = order.deletion_waves().concat();
                deleted.reverse();
                for sequence in [order.sorted(), &created, &deleted] {
                    let position = |index: usize| sequence.iter().position(|it| *it == index).unwrap();
                    prop_assert_eq!(sequence.len(), all.len());
                    for (index, node_dependencies) in all.iter().enumerate() {
                        for dependency in node_dependencies {
                            prop_assert!(position(*dependency) < position(index));
                        }
                    }
                }
            }
        }
    }
}
