//! Properties of every run, tested with random scripts.

use super::*;

/// One request of a random script.
#[derive(Debug, Clone)]
struct ScriptedRequest {
    operation: u8,
    changes: bool,
    of: Option<usize>,
    on_error: Option<OnError>,
    group: bool,
    bootstrap: bool,
    faults: Vec<FaultKind>,
}

/// One phase of a random script: the faults of its first calls, and the requests that it returns afterward.
#[derive(Debug, Clone)]
struct ScriptedPhase {
    call_faults: Vec<CallFault>,
    serial: bool,
    drops: bool,
    requests: Vec<ScriptedRequest>,
}

fn scripted_request() -> impl Strategy<Value = ScriptedRequest> {
    let on_error = prop::option::of(prop::sample::select(vec![
        OnError::Fail,
        OnError::CatchError,
        OnError::DropError,
    ]));
    // A sink never reports that a request was not sent.
    let kinds = FaultKind::ALL
        .into_iter()
        .filter(|kind| *kind != FaultKind::NotSent);
    // Favor retryable faults, because scripts would otherwise end early.
    let retryable = kinds.clone().filter(|kind| kind.is_retryable());
    let kinds: Vec<FaultKind> = kinds.chain(retryable.clone()).chain(retryable).collect();
    let faults = prop::collection::vec(prop::sample::select(kinds), 0..4);
    (
        0..5u8,
        any::<bool>(),
        prop::option::of(0..3usize),
        on_error,
        any::<(bool, bool)>(),
        faults,
    )
        .prop_map(
            |(operation, changes, of, on_error, (group, bootstrap), faults)| ScriptedRequest {
                operation,
                changes,
                of,
                on_error,
                group,
                bootstrap,
                faults,
            },
        )
}

fn scripted_phase() -> impl Strategy<Value = ScriptedPhase> {
    let call_fault = prop::sample::select(vec![
        CallFault::Handler(handler_error(false, None)),
        CallFault::Trap {
            message: "unreachable".into(),
        },
        CallFault::Handler(handler_error(true, None)),
    ]);
    let call_faults = prop_oneof![
        4 => Just(Vec::new()),
        1 => prop::collection::vec(call_fault, 1..3),
    ];
    let requests = prop::collection::vec(scripted_request(), 0..5);
    (call_faults, any::<(bool, bool)>(), requests).prop_map(
        |(call_faults, (serial, drops), requests)| ScriptedPhase {
            call_faults,
            serial,
            drops,
            requests,
        },
    )
}

impl ScriptedPhase {
    /// Returns the output for the remaining objects. Request names encode their position, so they are unique.
    fn output(&self, position: usize, call: usize, remaining: &[ObjectRef]) -> HandlerOutput {
        let request = |(n, scripted): (usize, &ScriptedRequest)| {
            let name = format!("p{position}r{n}");
            let value = if scripted.changes {
                call.to_string()
            } else {
                "1".into()
            };
            let request = match scripted.operation {
                0 => get(&name),
                1 => apply(&name),
                2 => put(&name, &value),
                3 => post(&name),
                _ => secret(SecretVerb::Get, &name),
            };
            modified(request, |request| {
                let object = scripted.of.map(|n| key(["a", "b", "c"][n]));
                request.of = object.filter(|object| remaining.contains(object));
                request.on_error = scripted.on_error;
                request.group_by = scripted.group.then(|| "group".into());
                request.bootstrap_dep = scripted.bootstrap;
            })
        };
        let mut output = with_requests(
            self.requests
                .iter()
                .enumerate()
                .map(request)
                .collect::<Vec<_>>(),
        );
        if self.serial {
            output = serial(output);
        }
        if self.drops {
            output.requests.batch_error_strategy = BatchErrorStrategy::DropError;
        }
        output
    }

    fn faults(&self) -> usize {
        self.call_faults.len()
            + self
                .requests
                .iter()
                .map(|it| it.faults.len())
                .sum::<usize>()
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1000))]

    /// The harness asserts the invariants of a run at every step.
    #[test]
    fn every_run_ends_and_does_nothing_twice(
        script in prop::collection::vec(scripted_phase(), 1..4),
        is_batch: bool,
        max_attempts in 1..6u32,
    ) {
        let names: &[&str] = if is_batch { &["a", "b", "c"] } else { &["a"] };
        let phase_names: Vec<String> = (0..script.len()).map(|n| format!("p{n}")).collect();
        let mut configurator = phases(&phase_names.iter().map(String::as_str).collect::<Vec<_>>());
        configurator.retry.max_attempts = max_attempts;
        if is_batch {
            configurator = in_batches(configurator);
        }
        let mut pending = script.clone();
        let mut calls = 0;
        let remaining = std::cell::RefCell::new(Vec::new());
        let mut harness = Harness::new(configurator, names, |call| {
            calls += 1;
            let position: usize = call.handler[1..].parse().unwrap();
            let phase = &mut pending[position];
            if phase.call_faults.is_empty() {
                Ok(phase.output(position, calls, &remaining.borrow()))
            } else {
                Err(phase.call_faults.remove(0))
            }
        });
        for (position, phase) in script.iter().enumerate() {
            for (n, request) in phase.requests.iter().enumerate() {
                let faults = request.faults.iter().map(|kind| Fault::new(*kind, "it failed"));
                harness.sinks.faults.insert(format!("p{position}r{n}"), faults.collect());
            }
        }
        // After the first call of a phase, each further call follows a fault. A call takes at most three steps.
        let faults: usize = script.iter().map(ScriptedPhase::faults).sum();
        let bound = 3 * (script.len() + faults) + 1;
        let mut finish = None;
        for _ in 0..bound {
            *remaining.borrow_mut() = harness.run.members().iter().map(|it| it.key.clone()).collect();
            finish = harness.advance();
            if finish.is_some() {
                break;
            }
        }
        let Some(finish) = finish else {
            return Err(TestCaseError::fail(format!("not finished after {bound} steps:\n{}", harness.text)));
        };
        let accounted = harness.run.members().len() + harness.departed.len();
        prop_assert_eq!(accounted, names.len(), "an object is lost:\n{}", harness.text);
        prop_assert!(harness.run.failures() <= max_attempts);
        match finish {
            Finish::Split { .. } => prop_assert!(is_batch),
            Finish::Restart { attempts, .. } => prop_assert!(attempts.failures < max_attempts),
            Finish::Failed { failures, .. } => prop_assert!(failures <= max_attempts),
            Finish::Succeeded | Finish::Idle { .. } => {}
        }
        if !is_batch {
            prop_assert!(harness.departed.is_empty());
        }
    }
}
