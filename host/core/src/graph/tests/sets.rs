//! Tests that follow a set step by step, from its first plan to its last.

mod creation;
mod deletion;
mod graphs;
mod ownership;
mod pruning;
mod readiness;
mod updates;

use expect_test::{Expect, expect};

use crate::graph::Graph;
use crate::graph::entry::{Entry, Orders};
use crate::graph::observation::{Rejection, RejectionKind};

#[expect(
    clippy::needless_pass_by_value,
    reason = "callers pass `expect!` values"
)]
#[track_caller]
fn check(actual: String, expected: Expect) {
    expected.assert_eq(&actual);
}

fn graph_of(entries: Vec<Entry>) -> Graph {
    Graph::new(entries, &Orders::default()).unwrap()
}

fn groups(groups: &[&str]) -> Vec<Vec<String>> {
    let words = |group: &&str| group.split_whitespace().map(str::to_owned).collect();
    groups.iter().map(words).collect()
}

fn rejection(kind: RejectionKind) -> Rejection {
    Rejection {
        kind,
        message: "the server says no".to_owned(),
    }
}
