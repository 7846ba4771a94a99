//! Tests of objects that leave a batch, and of batches that are split.

use super::*;

/// Returns a `put`, a status and an Event for each remaining object, all named after that object.
fn output_for_each(call: &Call, remaining: &[&str]) -> HandlerOutput {
    let ResourceObject::Batch(objects) = &call.input.resource_object else {
        panic!("expected a batch")
    };
    assert_eq!(objects.len(), remaining.len());
    HandlerOutput {
        statuses: remaining
            .iter()
            .map(|name| StatusUpdate {
                of: Some(key(name)),
                status: document(&format!("{{{name:?}: 1}}")),
            })
            .collect(),
        events: remaining
            .iter()
            .map(|name| Event {
                of: Some(key(name)),
                ..event(name)
            })
            .collect(),
        ..with_requests(
            remaining
                .iter()
                .map(|name| of(put(name, "1"), name))
                .collect::<Vec<_>>(),
        )
    }
}

#[test]
fn an_object_that_fails_leaves_its_batch_and_the_others_continue() {
    let handler = |call: &Call| {
        Ok(match call.handler.as_str() {
            "root" => output_for_each(call, &["a", "b", "c"]),
            _ => output_for_each(call, &["a", "c"]),
        })
    };
    let mut harness = Harness::new(in_batches(configurator()), &["a", "b", "c"], handler)
        .failing(&[("b", &[FaultKind::ResourcePermission])]);
    harness.check(expect![[r#"
        root (attempt 1)
          a
          b: ResourcePermission
          c
        ns/b leaves, b: ResourcePermission
        write (attempt 1) a:ok c:ok
          a
          c
        succeeded
    "#]]);
    assert_eq!(harness.departed.len(), 1);
    assert_eq!(harness.departed[0].member.uid, "b-uid");
    assert!(
        harness.run.take_departed().is_empty(),
        "departed objects are returned only once"
    );
    assert_eq!(
        harness.statuses(),
        [r#"{"a": 1}"#, r#"{"c": 1}"#, r#"{"a": 1}"#, r#"{"c": 1}"#]
    );
    assert_eq!(harness.events(), ["a", "c", "a", "c"]);
}

#[test]
fn a_batch_finishes_when_all_objects_have_left() {
    let handler = |call: &Call| Ok(output_for_each(call, &["a", "b"]));
    let mut harness = Harness::new(in_batches(configurator()), &["a", "b"], handler).failing(&[
        ("a", &[FaultKind::ResourceConflict]),
        ("b", &[FaultKind::ResourceMutation]),
    ]);
    harness.check(expect![[r#"
        root (attempt 1)
          a: ResourceConflict
          b: ResourceMutation
        ns/a leaves, a: ResourceConflict
        ns/b leaves, b: ResourceMutation
        succeeded
    "#]]);
    assert!(harness.run.members().is_empty());
    assert_eq!((harness.statuses().len(), harness.events().len()), (0, 0));
}

#[test]
fn a_temporarily_refused_object_leaves_its_batch_and_the_others_continue() {
    let handler = |call: &Call| {
        Ok(match call.handler.as_str() {
            "root" => output_for_each(call, &["a", "b"]),
            _ => empty_output(),
        })
    };
    let mut harness = Harness::new(in_batches(configurator()), &["a", "b"], handler)
        .failing(&[("b", &[FaultKind::ConfigstoreUnavailable])]);
    harness.check(expect![[r#"
        root (attempt 1)
          a
          b: ConfigstoreUnavailable
        ns/b leaves, b: ConfigstoreUnavailable
        write (attempt 1) a:ok
        succeeded
    "#]]);
}

#[test]
fn a_batch_waits_as_a_whole_if_all_objects_are_temporarily_refused() {
    let handler = |call: &Call| {
        Ok(match call.handler.as_str() {
            "root" => output_for_each(call, &["a", "b"]),
            _ => empty_output(),
        })
    };
    let mut harness = Harness::new(in_batches(configurator()), &["a", "b"], handler).failing(&[
        ("a", &[FaultKind::ConfigstoreUnavailable]),
        ("b", &[FaultKind::ConfigstoreUnavailable]),
    ]);
    harness.check(expect![[r#"
        root (attempt 1)
          a: ConfigstoreUnavailable
          b: ConfigstoreUnavailable
        park at configstore for 575 ms, a: ConfigstoreUnavailable
        root (attempt 1)
          a
          b
        write (attempt 1) a:ok b:ok
        succeeded
    "#]]);
    assert!(harness.departed.is_empty());
}

#[test]
fn an_unattributed_failure_splits_the_batch() {
    let shared = |_: &Call| Ok(with_requests([of(put("a", "1"), "a"), put("shared", "1")]));
    for kind in [
        FaultKind::ResourceMutation,
        FaultKind::ResourceConflict,
        FaultKind::ResourceGeneric,
    ] {
        let script: &[(&str, &[FaultKind])] = &[("shared", &[kind])];
        let mut batch =
            Harness::new(in_batches(configurator()), &["a", "b"], shared).failing(script);
        assert!(matches!(batch.run_to_end(), Finish::Split { .. }));
        assert_eq!((batch.run.members().len(), batch.run.failures()), (2, 0));

        let mut alone = Harness::new(in_batches(phases(&["root"])), &["a"], shared).failing(script);
        assert!(!matches!(alone.run_to_end(), Finish::Split { .. }));
        assert_eq!(
            alone.run.failures(),
            1,
            "a batch of one follows the rules of one object"
        );
    }
}

#[test]
fn the_last_object_of_a_batch_is_retried_like_a_single_object() {
    let handler = |call: &Call| {
        let ResourceObject::Batch(objects) = &call.input.resource_object else {
            panic!("expected a batch")
        };
        let a = (objects.len() == 2).then(|| of(put("a", "1"), "a"));
        Ok(with_requests(
            a.into_iter()
                .chain([of(put("b", "1"), "b"), put("shared", "1")])
                .collect::<Vec<_>>(),
        ))
    };
    let mut harness = Harness::new(in_batches(phases(&["root"])), &["a", "b"], handler).failing(&[
        ("a", &[FaultKind::ResourceMutation]),
        ("shared", &[FaultKind::ResourceMutation]),
    ]);
    harness.check(expect![[r#"
        root (attempt 1)
          a: ResourceMutation
          b
          shared: ResourceMutation
        ns/a leaves, a: ResourceMutation
        resend after 575 ms, shared: ResourceMutation
        root again (attempt 2)
          keep b
          shared
        succeeded
    "#]]);
}

#[test]
fn an_object_whose_requests_were_not_sent_is_retried() {
    let handler = |call: &Call| Ok(serial(output_for_each(call, &["a", "b", "c"])));
    let mut harness = Harness::new(in_batches(configurator()), &["a", "b", "c"], handler)
        .failing(&[("b", &[FaultKind::ResourceMutation])]);
    harness.check(expect![[r#"
        root (attempt 1)
          a
          b: ResourceMutation
          c: NotSent
        ns/b leaves, b: ResourceMutation
        split, b: ResourceMutation
    "#]]);
    let remaining: Vec<&str> = harness
        .run
        .members()
        .iter()
        .map(|it| it.key.name.as_str())
        .collect();
    assert_eq!(remaining, ["a", "c"]);
    assert_eq!((harness.statuses().len(), harness.events().len()), (0, 0));
}

#[test]
fn the_other_objects_continue_if_all_their_requests_were_sent() {
    let handler = |call: &Call| {
        Ok(match call.handler.as_str() {
            "root" => serial(with_requests([
                of(put("b", "1"), "b"),
                of(put("a", "1"), "a"),
                of(put("a2", "1"), "a"),
            ])),
            _ => empty_output(),
        })
    };
    let mut harness = Harness::new(in_batches(configurator()), &["a", "b"], handler)
        .failing(&[("a", &[FaultKind::ResourceMutation])]);
    harness.check(expect![[r#"
        root (attempt 1)
          b
          a: ResourceMutation
          a2: NotSent
        ns/a leaves, a: ResourceMutation
        write (attempt 1) b:ok
        succeeded
    "#]]);
}

#[test]
fn a_batch_is_retried_without_the_object_whose_request_is_forbidden() {
    let mut start = start(in_batches(configurator()), &["a", "b"]);
    Arc::make_mut(&mut start.configurator)
        .capabilities
        .secretstore
        .clear();
    let handler = |_: &Call| {
        Ok(with_requests([
            of(secret(SecretVerb::Get, "s"), "a"),
            of(put("b", "1"), "b"),
        ]))
    };
    Harness::of(start, handler).check(expect![[r#"
        root (attempt 1)
        ns/a leaves, s: ResourcePermission
        split, s: ResourcePermission
    "#]]);
}

#[test]
fn splitting_a_batch_isolates_the_failing_object() {
    let names: Vec<String> = (0..100).map(|n| format!("m{n:02}")).collect();
    let mut waiting = vec![names.clone()];
    let (mut done, mut failed, mut runs) = (Vec::new(), Vec::new(), 0);
    while let Some(batch) = waiting.pop() {
        runs += 1;
        let members: Vec<&str> = batch.iter().map(String::as_str).collect();
        let has_culprit = members.contains(&"m37");
        let mut harness = Harness::new(in_batches(configurator()), &members, |_| {
            if has_culprit {
                Err(CallFault::Trap {
                    message: "m37".into(),
                })
            } else {
                Ok(empty_output())
            }
        });
        match harness.run_to_end() {
            Finish::Split { .. } => {
                let (left, right) = batch.split_at(batch.len() / 2);
                waiting.extend([left.to_vec(), right.to_vec()]);
            }
            Finish::Succeeded => done.extend(batch),
            _ => failed.extend(batch),
        }
    }
    assert_eq!(failed, ["m37"]);
    assert_eq!(done.len(), 99);
    assert!(runs <= 2 * 7 + 1, "{runs} runs for a batch of 100");
}
