//! Tests of generated names.

use super::*;
use crate::fixtures::{kubernetes, result_for};
use crate::plan::PlannedAction;
use crate::request::{KubernetesVerb, Operation};

/// Plays a run that reads these names in its first phase and nothing in its second. Returns the name that its third phase generates.
fn generated(read: &[&str], period: Option<Timestamp>) -> String {
    generated_with(
        read,
        RunOrigin {
            period,
            ..RunOrigin::default()
        },
    )
}

fn generated_with(read: &[&str], origin: RunOrigin) -> String {
    let (mut run, _) = Run::start(start(phases(&["root", "next", "last"]), &["a"]), at(0));
    run.set_origins([origin]);
    run.on_call(Ok(with_requests([get("pods")])), at(0));
    let mut result = result_for(&get("pods"));
    result.query_objects = read
        .iter()
        .map(|name| Document::of(&serde_json::json!({"metadata": {"name": name}})).unwrap())
        .collect();
    run.on_results(vec![result], at(0));
    run.on_call(Ok(empty_output()), at(0));
    let mut create = kubernetes(KubernetesVerb::Create, "");
    create.body = Some(document(r#"{"metadata":{"generateName":"pod-"}}"#));
    let request = modified(get("pod"), |request| {
        request.operation = Operation::Kubernetes(create)
    });
    let Step::Execute(plan) = run.on_call(Ok(with_requests([request])), at(0)) else {
        panic!("no plan")
    };
    let PlannedAction::Send(sent) = &plan.steps[0].action else {
        panic!("{plan:?}")
    };
    sent.kubernetes().unwrap().request().name.clone()
}

#[test]
fn a_name_changes_only_with_the_tick_or_when_a_read_has_returned_it() {
    let first = generated(&[], None);
    let second = generated(&[&first], None);
    assert_eq!(generated(&[&second, "other"], None), first);
    let names = [
        generated(&[&first, &second], None),
        generated(&[], Some(at(1))),
        generated(&[], Some(at(2))),
        first,
        second,
    ];
    assert_eq!(BTreeSet::from(names).len(), 5);
}

#[test]
fn the_retry_of_a_tick_keeps_its_name_although_it_reads_that_object() {
    let tick = RunOrigin {
        trigger: RunTrigger::Tick { time: at(1) },
        period: Some(at(1)),
        ..RunOrigin::default()
    };
    let first = generated_with(&[], tick.clone());
    assert_eq!(generated_with(&[&first], tick), first);
}
