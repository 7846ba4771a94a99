//! Precedences: the pairs of changes that every run on the real cluster shows in the same order.

use std::collections::{BTreeMap, BTreeSet};

/// Maps each change to the changes that follow it. A repeated change gets a number. For example, the second `web-0 ready` of a step is
/// `web-0 ready #2`.
pub type Precedences = BTreeMap<String, BTreeSet<String>>;

/// Returns the precedences of one run. Only changes of the same kind are comparable, because each kind has its own watch.
pub fn of(changes: &[String]) -> Precedences {
    let is_replica_set_change = |change: &str| change.contains('=');
    let mut precedences = Precedences::new();
    for (index, change) in changes.iter().enumerate() {
        let name = match changes[..=index]
            .iter()
            .filter(|other| *other == change)
            .count()
        {
            1 => change.clone(),
            number => format!("{change} #{number}"),
        };
        for (earlier, later) in &mut precedences {
            if is_replica_set_change(earlier) == is_replica_set_change(change) {
                later.insert(name.clone());
            }
        }
        precedences.insert(name, BTreeSet::new());
    }
    precedences
}

fn precedes(precedences: &Precedences, earlier: &str, later: &str) -> bool {
    precedences
        .get(earlier)
        .is_some_and(|successors| successors.contains(later))
}

/// Returns the precedences that all runs show, except those that follow by transitivity.
pub fn common(runs: &[Precedences]) -> Precedences {
    let holds = |earlier: &str, later: &str| runs.iter().all(|run| precedes(run, earlier, later));
    let mut common = runs[0].clone();
    common.retain(|earlier, successors| {
        let is_implied = |later: &str| {
            runs[0]
                .keys()
                .any(|middle| holds(earlier, middle) && holds(middle, later))
        };
        successors.retain(|later| holds(earlier, later) && !is_implied(later));
        !successors.is_empty()
    });
    common
}

/// Returns the expected precedences that a run does not show.
pub fn violated(expected: &Precedences, run: &Precedences) -> Vec<String> {
    let pairs = expected
        .iter()
        .flat_map(|(earlier, successors)| successors.iter().map(move |later| (earlier, later)));
    pairs
        .filter(|(earlier, later)| !precedes(run, earlier, later))
        .map(|(earlier, later)| format!("{earlier} < {later}"))
        .collect()
}

#[test]
fn only_precedences_common_to_all_runs_are_required() {
    let run = |text: &str| of(&Vec::from_iter(text.chars().map(String::from)));
    let expected = common(&[run("abca"), run("acbxa")]);
    assert!(violated(&expected, &run("yacba")).is_empty());
    assert_eq!(violated(&expected, &run("baac")), ["a < b", "c < a #2"]);
}
