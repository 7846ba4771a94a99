//! Decides when the host may send each request of a plan with the strategy `graph`.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::graph::order::Order;

/// The state of one step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StepState {
    /// The host has not sent the step.
    Unsent,
    /// The step succeeded, and the host may send its dependents.
    Ready,
    /// The step's object is not ready or does not exist, so its dependents must wait.
    Unready,
    /// The step failed.
    Failed,
    /// The host cannot send the step, because the step with this index failed.
    BlockedBy(usize),
}

/// A scheduler that releases steps as their dependencies become ready. It identifies steps by index. If several steps can start, the lowest
/// index comes first.
#[derive(Debug)]
pub struct Dispatch<'a> {
    order: &'a Order,
    states: Vec<StepState>,
    /// The number of unready dependencies of each step.
    missing: Vec<usize>,
    sendable: BinaryHeap<Reverse<usize>>,
}

impl<'a> Dispatch<'a> {
    /// Creates a scheduler in which all steps are unsent.
    #[must_use]
    pub fn new(order: &'a Order) -> Self {
        let count = order.sorted().len();
        let missing: Vec<usize> = (0..count)
            .map(|index| order.dependencies(index).len())
            .collect();
        let sendable = missing.iter().enumerate();
        let sendable = sendable.filter(|(_, missing)| **missing == 0);
        Self {
            order,
            states: vec![StepState::Unsent; count],
            sendable: sendable.map(|(index, _)| Reverse(index)).collect(),
            missing,
        }
    }

    /// Returns a step that the host may send, and returns each step only once. Returns `None` if no step can start until another ends.
    pub(crate) fn next_index(&mut self) -> Option<usize> {
        self.sendable.pop().map(|Reverse(index)| index)
    }

    /// Records the result of a step. If the step failed, blocks its direct and indirect dependents.
    pub fn end(&mut self, index: usize, state: StepState) {
        if let Some(known) = self.states.get_mut(index) {
            *known = state;
        }
        match state {
            StepState::Ready => {
                for dependent in self.order.dependents(index) {
                    let Some(missing) = self.missing.get_mut(*dependent) else {
                        continue;
                    };
                    *missing -= 1;
                    if *missing == 0 {
                        self.sendable.push(Reverse(*dependent));
                    }
                }
            }
            StepState::Failed => self.block_dependents(index),
            StepState::Unsent | StepState::Unready | StepState::BlockedBy(_) => {}
        }
    }

    fn block_dependents(&mut self, culprit: usize) {
        let mut stack = vec![culprit];
        while let Some(index) = stack.pop() {
            for dependent in self.order.dependents(index) {
                let Some(state) = self.states.get_mut(*dependent) else {
                    continue;
                };
                if *state == StepState::Unsent {
                    *state = StepState::BlockedBy(culprit);
                    stack.push(*dependent);
                }
            }
        }
    }

    /// Returns the state of each step.
    #[must_use]
    pub fn states(&self) -> &[StepState] {
        &self.states
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;
    use crate::graph::order::Node;

    /// Runs a graph in which the edge `a>b` means that b depends on a. Steps end as ready unless `ends` gives another state. Each expected
    /// line lists the steps that the scheduler released together.
    #[track_caller]
    fn check(names: &str, edges: &str, ends: &[(&str, StepState)], expected: Expect) {
        let names: Vec<&str> = names.split(' ').collect();
        let depends_on: Vec<Vec<String>> = names
            .iter()
            .map(|name| {
                let edges = edges.split(' ').filter_map(|edge| edge.split_once('>'));
                let incoming = edges.filter(|(_, to)| to == name);
                incoming.map(|(from, _)| from.to_owned()).collect()
            })
            .collect();
        let nodes = names.iter().zip(&depends_on);
        let order = Order::of(nodes.map(|(name, depends_on)| Node { name, depends_on })).unwrap();
        let mut dispatch = Dispatch::new(&order);
        let mut text = String::new();
        loop {
            let sent: Vec<usize> = std::iter::from_fn(|| dispatch.next_index()).collect();
            if sent.is_empty() {
                break;
            }
            let line: Vec<&str> = sent.iter().map(|index| names[*index]).collect();
            text.push_str(&format!("{}\n", line.join(" ")));
            for index in sent {
                let end = ends.iter().find(|(name, _)| *name == names[index]);
                dispatch.end(index, end.map_or(StepState::Ready, |(_, state)| *state));
            }
        }
        for (name, state) in names.iter().zip(dispatch.states()) {
            match state {
                StepState::BlockedBy(culprit) => {
                    text.push_str(&format!("{name} is blocked by {}\n", names[*culprit]));
                }
                StepState::Ready => {}
                state => text.push_str(&format!("{name}: {state:?}\n")),
            }
        }
        expected.assert_eq(&text);
    }

    #[test]
    fn each_step_is_sent_once_after_its_dependencies() {
        check(
            "d b c a e",
            "a>b a>c b>d c>d",
            &[],
            expect![[r#"
                a e
                b c
                d
            "#]],
        );
    }

    #[test]
    fn dependents_of_an_unready_step_wait() {
        check(
            "a b c d",
            "a>b b>c",
            &[("b", StepState::Unready)],
            expect![[r#"
                a d
                b
                b: Unready
                c: Unsent
            "#]],
        );
    }

    #[test]
    fn a_failure_blocks_only_its_dependents() {
        check(
            "a b c d e f",
            "a>b b>c d>c a>e",
            &[("b", StepState::Failed)],
            expect![[r#"
                a d f
                b e
                b: Failed
                c is blocked by b
            "#]],
        );
    }

    #[test]
    fn a_step_blocked_by_two_failures_names_the_first() {
        check(
            "a b c",
            "a>c b>c",
            &[("a", StepState::Failed), ("b", StepState::Failed)],
            expect![[r#"
                a b
                a: Failed
                b: Failed
                c is blocked by a
            "#]],
        );
    }
}
