//! Tests of deleted objects and finalizers.

use super::*;

#[test]
fn a_deletion_waits_for_the_run_and_has_phases_of_its_own() {
    Harness::listed(configurator())
        .observe("a", 1)
        .gone("a")
        .check(expect![[r#"
            start Phases a:Added after 0 failures
        "#]])
        .succeed("a")
        .succeed("a")
        .check(expect![[r#"
            start Deletion a:Deleted after 0 failures
            forget a-uid
        "#]]);
}

#[test]
fn a_new_uid_under_an_old_name_is_a_deletion_then_an_addition() {
    Harness::listed(configurator())
        .observe("a", 1)
        .succeed("a")
        .observe_with_uid("a", "other", 1)
        .succeed("a")
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            start Deletion a:Deleted after 0 failures
            forget a-uid
            start Phases a:Added after 0 failures
        "#]]);
}

#[test]
fn a_recorded_object_missing_from_the_listing_counts_as_deleted() {
    let mut harness = Harness::new(configurator());
    harness.queue.list("");
    harness.observe("a", 1);
    let recorded = vec![
        (key("a"), "a-uid".to_owned()),
        (key("b"), "b-uid".to_owned()),
    ];
    let actions = harness.queue.listed("", recorded, true, harness.now);
    harness.record(actions).check(expect![[r#"
        start Phases a:Added after 0 failures
        start Deletion b:Deleted after 0 failures
    "#]]);
    harness.succeed("b").succeed("a").check(expect![[r#"
        forget b-uid
        bootstrapped, 0 failed
    "#]]);
}

#[test]
fn a_relist_detects_missed_deletions() {
    let mut harness = Harness::listed(configurator());
    harness
        .observe("a", 1)
        .observe("b", 1)
        .succeed("a")
        .succeed("b");
    harness.queue.list("");
    harness.observe("a", 1);
    harness.text.clear();
    let actions = harness.queue.listed("", Vec::new(), true, harness.now);
    harness.record(actions).check(expect![[r#"
        start Deletion b:Deleted after 0 failures
    "#]]);
}

#[test]
fn without_deletion_phases_a_deletion_is_forgotten_at_once() {
    let mut plain = configurator();
    plain.deletion.phases.clear();
    Harness::listed(plain)
        .observe("a", 1)
        .succeed("a")
        .gone("a")
        .check(expect![[r#"
        start Phases a:Added after 0 failures
        forget a-uid
    "#]]);
}

#[test]
fn a_deletion_runs_the_phases_if_deleted_is_a_watched_event() {
    let mut plain = configurator();
    plain.deletion.phases.clear();
    plain.watch.events.push(WatchEvent::Deleted);
    Harness::listed(plain)
        .observe("a", 1)
        .succeed("a")
        .gone("a")
        .succeed("a")
        .check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases a:Deleted after 0 failures
        forget a-uid
    "#]]);
}

/// Observes the object `a` while it waits for the finalizer.
fn observe_deleting(harness: &mut Harness, uid: &str) {
    let observed = ObjectObservation {
        key: key("a"),
        uid: uid.into(),
        version: Some(2),
        content: content(2),
        object: Document::empty_object(),
        deleting_since: Some(harness.now),
        appeared_at: None,
    };
    let actions = harness.queue.observe(observed, None, harness.now);
    harness.record(actions);
}

#[test]
fn a_finalizer_holds_the_object_and_is_released_when_overdue() {
    let mut with_finalizer = configurator();
    with_finalizer.deletion.detection = DeletionDetection::Finalizer;
    with_finalizer.suspend = true;
    let mut harness = Harness::listed(with_finalizer.clone());
    observe_deleting(harness.observe("a", 1), "a-uid");
    harness.succeed("a").gone("a").check(expect![[r#"
        start Deletion a:Deleted after 0 failures
        forget a-uid
        forget a-uid
    "#]]);
    let mut harness = Harness::listed(with_finalizer.clone());
    observe_deleting(harness.observe("a", 1), "a-uid");
    harness
        .end("a", restart(1))
        .wait(600_000)
        .check(expect![[r#"
        start Deletion a:Deleted after 0 failures
        release a-uid
    "#]]);
    // With desired sets, the object waits without a timeout for the deletion of its members.
    with_finalizer.sets = Some(Box::new(set_options()));
    let mut harness = Harness::listed(with_finalizer);
    observe_deleting(harness.observe("a", 1), "a-uid");
    harness
        .end("a", restart(1))
        .wait(600_000)
        .check(expect![[r#"
        start Deletion a:Deleted after 0 failures
        start Deletion a:Deleted after 1 failures
    "#]]);
}

#[test]
fn the_timeout_of_a_deletion_does_not_release_a_later_object_with_the_same_name() {
    let mut with_finalizer = configurator();
    with_finalizer.deletion.detection = DeletionDetection::Finalizer;
    let mut harness = Harness::listed(with_finalizer);
    observe_deleting(&mut harness, "a-uid");
    harness.succeed("a").gone("a").wait(599_000);
    observe_deleting(&mut harness, "later-uid");
    harness.text.clear();
    harness.wait(1_000).check(expect![""]);
    harness.wait(599_000).check(expect![[r#"
        release later-uid
    "#]]);
}

#[test]
fn a_retry_or_resync_after_a_failed_deletion_runs_the_deletion_again() {
    let mut with_finalizer = configurator();
    with_finalizer.deletion.detection = DeletionDetection::Finalizer;
    with_finalizer.watch.resync_period = Some(Duration::from_secs(10));
    let failed = || Finish::Failed {
        failure: failure(FaultKind::ResourceGeneric),
        failures: 1,
    };
    let mut harness = Harness::listed(with_finalizer);
    observe_deleting(&mut harness, "a-uid");
    harness.end("a", failed()).text.clear();
    harness.wait(20_000).check(expect![[r#"
        start Deletion a:Deleted after 0 failures
    "#]]);
    harness.end("a", failed()).text.clear();
    let actions = harness.queue.retry_failed(harness.now);
    harness.record(actions).check(expect![[r#"
        start Deletion a:Deleted after 0 failures
    "#]]);
}

#[test]
fn a_new_module_runs_a_failed_cleanup_again() {
    for detection in [DeletionDetection::Finalizer, DeletionDetection::Ledger] {
        let mut configurator = configurator();
        configurator.deletion.detection = detection;
        let mut harness = Harness::listed(configurator);
        if detection == DeletionDetection::Finalizer {
            observe_deleting(&mut harness, "a-uid");
        } else {
            harness.observe("a", 1).succeed("a").gone("a");
        }
        let failure = failure(FaultKind::ResourceGeneric);
        harness
            .end(
                "a",
                Finish::Failed {
                    failure,
                    failures: 1,
                },
            )
            .text
            .clear();
        let actions = harness.queue.rerun_matching(|_| false, harness.now);
        assert!(actions.is_empty());
        let actions = harness.queue.rerun_matching(|_| true, harness.now);
        harness.record(actions).check(expect![[r#"
            start Deletion a:Deleted after 0 failures
        "#]]);
    }
}

#[test]
fn a_retry_repeats_the_cleanup_of_an_object_that_is_gone_unless_it_is_selected_again() {
    for (kind, wait) in [
        (FaultKind::OutcomeUnknown, 600_000),
        (FaultKind::RetryExceedLimit, 0),
    ] {
        let failed = || Finish::Failed {
            failure: failure(kind),
            failures: 1,
        };
        let mut harness = Harness::listed(configurator());
        harness.observe("a", 1).succeed("a").gone("a");
        harness.end("a", failed()).text.clear();
        assert_eq!(harness.wait(wait).text, "");
        let actions = harness.queue.retry_failed(harness.now);
        assert_eq!(
            harness.record(actions).text,
            "start Deletion a:Deleted after 0 failures\n"
        );
        harness.end("a", failed()).observe("a", 2).text.clear();
        let actions = harness.queue.retry_failed(harness.now);
        assert!(
            !harness
                .record(actions)
                .succeed("a")
                .text
                .contains("Deletion")
        );
    }
}

#[test]
fn a_deletion_that_needs_no_run_leaves_no_state() {
    let mut plain = configurator();
    plain.deletion.phases.clear();
    let mut harness = Harness::listed(plain);
    harness.observe("a", 1).succeed("a").gone("a");
    harness.queue.list("");
    let recorded = vec![(key("b"), "b-uid".into())];
    harness.queue.listed("", recorded, true, harness.now);
    assert_eq!(harness.queue.objects.len(), 0);
}

#[test]
fn a_deletion_ends_a_hot_loop() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    for echo in 0..=u64::from(crate::loop_guard::ALLOWED_ECHOES) {
        let ticket = harness.ticket_of("a");
        let mut outcome = harness.finished(ticket, Finish::Succeeded);
        outcome.has_written = true;
        let actions = harness.queue.end(ticket, outcome, harness.now);
        harness.record(actions).text.clear();
        harness.observe("a", echo + 2);
    }
    harness.gone("a").check(expect![[r#"
        loop ns/a: true
        loop ns/a: false
        start Deletion a:Deleted after 0 failures
    "#]]);
}

/// Returns a queue in which the cleanup after `a` has failed, and another object has taken the name.
fn with_waiting_successor(configurator: Configurator) -> Harness {
    let failed = Finish::Failed {
        failure: failure(FaultKind::RetryExceedLimit),
        failures: 1,
    };
    let mut harness = Harness::listed(configurator);
    harness.observe("a", 1).succeed("a").gone("a");
    harness.end("a", failed).text.clear();
    harness.observe_with_uid("a", "other", 1);
    harness
}

#[test]
fn a_failed_cleanup_holds_its_name_until_it_succeeds_or_is_dismissed() {
    let mut harness = with_waiting_successor(configurator());
    harness.observe_with_uid("a", "other", 2).check(expect![""]);
    assert!(harness.queue.is_settled() && harness.queue.counts().failed == 1);
    harness.wait(10_000).succeed("a").check(expect![[r#"
        start Deletion a:Deleted after 0 failures
        forget a-uid
        recover ns/a
        start Phases a:Added after 0 failures
    "#]]);

    let mut harness = with_waiting_successor(configurator());
    harness.queue.dismiss(&key("a"));
    let actions = harness.queue.resume_name(&key("a"), harness.now);
    harness
        .record(actions)
        .succeed("a")
        .wait(600_000)
        .check(expect![[r#"
        start Phases a:Added after 0 failures
    "#]]);
}

#[test]
fn a_failed_run_for_the_event_deleted_holds_no_name() {
    let mut plain = configurator();
    plain.deletion.phases.clear();
    plain.watch.events.push(WatchEvent::Deleted);
    with_waiting_successor(plain).check(expect![[r#"
        forget a-uid
        start Phases a:Added after 0 failures
    "#]]);
}

#[test]
fn a_retry_survives_a_cleanup_that_a_listing_reveals_during_the_run() {
    let mut harness = Harness::new(configurator());
    harness.queue.list("");
    harness.observe("a", 1);
    let recorded = vec![(key("a"), "earlier".to_owned())];
    harness.queue.listed("", recorded, true, harness.now);
    harness.end("a", restart(1)).text.clear();
    harness.wait(600_000).succeed("a").check(expect![[r#"
        start Deletion a:Deleted after 0 failures
        forget earlier
        start Phases a:Added after 1 failures
    "#]]);
}

#[test]
fn an_event_without_a_change_does_not_repeat_a_failed_cleanup() {
    let mut with_finalizer = configurator();
    with_finalizer.deletion.detection = DeletionDetection::Finalizer;
    let failed = Finish::Failed {
        failure: failure(FaultKind::RetryExceedLimit),
        failures: 1,
    };
    let mut harness = Harness::listed(with_finalizer);
    observe_deleting(&mut harness, "a-uid");
    harness.end("a", failed).text.clear();
    observe_deleting(&mut harness, "a-uid");
    harness.check(expect![""]);
    harness.wait(10_000).check(expect![[r#"
        start Deletion a:Deleted after 0 failures
    "#]]);
}

#[test]
fn an_object_that_is_selected_again_during_its_cleanup_runs_afterwards() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1).succeed("a").gone("a").text.clear();
    harness.observe("a", 1).succeed("a").succeed("a").gone("a");
    harness.check(expect![[r#"
        forget a-uid
        start Phases a:Added after 0 failures
        start Deletion a:Deleted after 0 failures
    "#]]);
}
