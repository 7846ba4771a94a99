//! Properties that hold for every plan and every set of results.

use super::*;

/// Generates a request and the response of its sink. The caller assigns the names, so that they are unique.
fn request_with_outcome() -> impl Strategy<Value = (Request, Option<FaultKind>)> {
    let group = prop::option::weighted(0.4, prop::sample::select(vec!["g", "h"]));
    let of = prop::option::of(prop::sample::select(vec!["a", "b", "c"]));
    let on_error = prop::option::of(prop::sample::select(vec![
        OnError::Fail,
        OnError::CatchError,
        OnError::DropError,
    ]));
    let fault = prop::option::weighted(0.4, prop::sample::select(FaultKind::ALL.to_vec()));
    (0..4u8, group, of, on_error, any::<bool>(), fault).prop_map(
        |(kind, group, of, on_error, bootstrap_dep, fault)| {
            let request = match kind {
                0 => get("r"),
                1 => apply("r"),
                2 => put("r", "1"),
                _ => secret(SecretVerb::Get, "r"),
            };
            let request = modified(request, |request| {
                request.group_by = group.map(Into::into);
                request.of = of.map(key);
                request.on_error = on_error;
                request.bootstrap_dep = bootstrap_dep;
            });
            (request, fault)
        },
    )
}

fn requests_with_outcomes() -> impl Strategy<Value = Vec<(Request, Option<FaultKind>)>> {
    prop::collection::vec(request_with_outcome(), 0..10).prop_map(|mut settled| {
        for (n, (request, _)) in settled.iter_mut().enumerate() {
            request.name = format!("r{n}");
        }
        settled
    })
}

/// Returns the index in the request list that a result name refers to.
fn position(name: &str) -> usize {
    name.trim_start_matches('r').parse().unwrap()
}

proptest! {
    #[test]
    fn every_result_is_passed_on_once_unless_it_is_dropped_or_its_object_failed(
        settled in requests_with_outcomes(), is_last: bool, is_batch: bool,
    ) {
        let conclusion = concluded(&settled, is_last, is_batch);
        let mut seen: BTreeSet<&str> = BTreeSet::new();
        let mut keys: BTreeSet<&str> = BTreeSet::new();
        for (key, entry) in &conclusion.entries {
            prop_assert!(keys.insert(key), "the key {} twice", key);
            let members = match entry {
                ResultEntry::One(result) => {
                    prop_assert_eq!(key, &result.request_name);
                    std::slice::from_ref(result)
                }
                ResultEntry::Group(members) => {
                    let positions: Vec<usize> =
                        members.iter().map(|member| position(&member.request_name)).collect();
                    prop_assert!(positions.is_sorted(), "{} is out of order: {:?}", key, positions);
                    members.as_slice()
                }
            };
            for member in members {
                let (request, _) = &settled[position(&member.request_name)];
                prop_assert_eq!(request.group_by.as_ref().unwrap_or(&request.name), key);
                prop_assert!(seen.insert(&member.request_name), "{} twice", member.request_name);
            }
        }
        for (request, fault) in &settled {
            let is_charged =
                request.of.as_ref().is_some_and(|of| conclusion.object_failures.contains_key(of));
            let is_dropped = fault.is_some()
                && request.effective_on_error(BatchErrorStrategy::CatchError) == OnError::DropError;
            prop_assert_eq!(seen.contains(&*request.name), !is_charged && !is_dropped);
        }
        let first_member = |key: &String| {
            settled.iter().position(|(request, _)| {
                let is_charged =
                    request.of.as_ref().is_some_and(|of| conclusion.object_failures.contains_key(of));
                !is_charged && request.group_by.as_ref().unwrap_or(&request.name) == key
            })
        };
        let positions: Vec<_> = conclusion.entries.iter().map(|(key, _)| first_member(key)).collect();
        prop_assert!(positions.is_sorted(), "{:?}", positions);
    }

    #[test]
    fn the_conclusion_reports_the_most_severe_uncaught_failure(
        settled in requests_with_outcomes(), is_last: bool, is_batch: bool,
    ) {
        let conclusion = concluded(&settled, is_last, is_batch);
        let uncaught = |request: &Request, fault: FaultKind| {
            fault != FaultKind::NotSent
                && (fault.is_outage() || match request.effective_on_error(BatchErrorStrategy::CatchError) {
                    OnError::Fail => true,
                    OnError::CatchError => is_last,
                    OnError::DropError => false,
                })
        };
        let severity = |kind, reaction| match reaction {
            _ if kind == FaultKind::OutcomeUnknown => 4,
            Reaction::Resend => 0,
            Reaction::Restart => 1,
            Reaction::Park => 2,
            Reaction::Fail => 3,
        };
        let mut common = Vec::new();
        let mut object_failures: BTreeMap<ObjectRef, Vec<u8>> = BTreeMap::new();
        for (request, fault) in &settled {
            let Some(fault) = fault.filter(|fault| uncaught(request, *fault)) else { continue };
            match &request.of {
                Some(of) if is_batch => {
                    object_failures.entry(of.clone()).or_default().push(severity(fault, fault.reaction()));
                }
                _ => common.push(severity(fault, fault.reaction())),
            }
        }
        if common.contains(&4) {
            // No object leaves a batch whose shared request has an unknown outcome.
            object_failures.clear();
        }
        let found = conclusion.failure.as_ref().map(|failure| severity(failure.fault.kind, failure.reaction));
        prop_assert_eq!(found, common.into_iter().max());
        let found: BTreeMap<ObjectRef, u8> = conclusion
            .object_failures
            .iter()
            .map(|(of, failure)| (of.clone(), severity(failure.fault.kind, failure.reaction)))
            .collect();
        let most_severe = object_failures.into_iter().map(|(of, all)| (of, all.into_iter().max().unwrap()));
        prop_assert_eq!(found, most_severe.collect::<BTreeMap<_, _>>());
    }

    #[test]
    fn only_successes_of_the_same_mutation_are_reused(
        before in requests_with_outcomes(), now in requests_with_outcomes(),
    ) {
        let sent: Vec<Request> = before.iter().map(|(request, _)| request.clone()).collect();
        let earlier = unrestricted_plan(requests(sent));
        let results: Vec<RequestResult> = before
            .iter()
            .map(|(request, fault)| match fault {
                None => result_for(request),
                Some(kind) => failed_with(request, *kind),
            })
            .collect();
        let mut kept = EarlierSuccesses::new();
        record_successes(&earlier, &results, &mut kept);
        let everything = Capabilities::everything();
        let requested: Vec<Request> = now.into_iter().map(|(request, _)| request).collect();
        let plan = planned(requests(requested), &kept, &everything, &everything);
        for (n, step) in plan.steps.iter().enumerate() {
            let twin = before.get(n).filter(|(twin, fault)| {
                fault.is_none()
                    && twin.operation == step.request.operation
                    && twin.operation.is_mutating()
            });
            match (&step.action, twin) {
                (PlannedAction::Keep(result), Some((twin, _))) => {
                    prop_assert_eq!(result, &result_for(twin));
                }
                (PlannedAction::Send(_), None) => {}
                (action, twin) => prop_assert!(false, "{:?} for {:?}", action, twin),
            }
        }
    }

    #[test]
    fn waves_contain_every_step_once_and_in_order(settled in requests_with_outcomes()) {
        let requested: Vec<Request> = settled.into_iter().map(|(request, _)| request).collect();
        let plan = unrestricted_plan(requests(requested));
        let waves = plan.waves();
        prop_assert!(waves.len() <= 2);
        prop_assert!(waves.iter().all(|wave| !wave.is_empty() && wave.is_sorted()));
        let is_first = |index: &usize| plan.steps[*index].request.bootstrap_dep;
        let sent: Vec<usize> = waves.concat();
        prop_assert!(sent.is_sorted_by_key(|index| !is_first(index)));
        let all: BTreeSet<usize> = sent.iter().copied().collect();
        prop_assert_eq!(sent.len(), plan.steps.len());
        prop_assert_eq!(all, (0..plan.steps.len()).collect::<BTreeSet<_>>());
    }
}
