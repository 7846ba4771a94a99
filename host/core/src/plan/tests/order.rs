//! Tests of the order in which the host sends requests.

use super::*;

#[test]
fn bootstrap_dependencies_are_sent_first() {
    let first = |name: &str| modified(get(name), |request| request.bootstrap_dep = true);
    let check = |requested: Vec<Request>, waves: &[&[usize]]| {
        assert_eq!(unrestricted_plan(requests(requested)).waves(), waves);
    };
    check(vec![], &[]);
    check(vec![get("a"), get("b")], &[&[0, 1]]);
    check(vec![first("a"), first("b")], &[&[0, 1]]);
    check(
        vec![get("a"), first("b"), get("c"), first("d")],
        &[&[1, 3], &[0, 2]],
    );
}

#[test]
fn only_the_serial_strategy_gives_a_serial_plan() {
    for strategy in [ExecuteStrategy::Serial, ExecuteStrategy::Parallel] {
        let plan = unrestricted_plan(Requests {
            execute_strategy: strategy,
            ..requests([get("a")])
        });
        assert_eq!(plan.is_serial, strategy == ExecuteStrategy::Serial);
    }
}
