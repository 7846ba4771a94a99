//! Tests of runs that a server refuses, and of unavailable servers.
//!
//! A *suspect* is an object that may slow down others, such as one whose last run failed.

use super::*;

#[test]
fn a_refused_run_resumes_after_its_backoff_and_blocks_no_other_run() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    park_at_store(&mut harness, "a");
    expect![[r#"
        ns/a a-uid: 1 refusals, at 0: ConfigstoreUnavailable
    "#]]
    .assert_eq(&delayed_text(&harness));
    assert_eq!(harness.queue.counts().delayed, 1);
    harness.observe("b", 1).wait(999).wait(1).check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases b:Added after 0 failures
        resume
    "#]]);
    assert_eq!(
        harness.queue.counts().delayed,
        1,
        "the object counts as delayed until a run succeeds"
    );
    harness.succeed("a");
    expect![[""]].assert_eq(&delayed_text(&harness));
    assert_eq!(harness.queue.counts().delayed, 0);
}

#[test]
fn an_unavailable_server_holds_all_runs_of_a_queue_that_relies_on_it() {
    let mut harness = Harness::listed(configurator());
    set_unavailable(
        &mut harness,
        &[SinkName::Configstore, SinkName::Secretstore],
    );
    harness.observe("a", 1).check(expect![[r#"
        start Phases a:Added after 0 failures
    "#]]);
    park_at_store(&mut harness, "a");
    harness.observe("b", 1).wait(60_000).check(expect![[""]]);
    set_unavailable(&mut harness, &[SinkName::Secretstore]);
    harness.wait(1000).check(expect![[r#"
        start Phases b:Added after 0 failures
        resume
    "#]]);
}

#[test]
fn a_server_that_refuses_holds_only_the_runs_that_it_refused() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    park_at_store(&mut harness, "a");
    harness.text.clear();
    let refusing = (
        Server::main(SinkName::Configstore),
        UnavailableReason::Refusing,
    );
    let actions = harness
        .queue
        .set_unavailable([refusing].into(), harness.now);
    harness
        .record(actions)
        .observe("b", 1)
        .wait(60_000)
        .check(expect![[r#"
        start Phases b:Added after 0 failures
    "#]]);
    set_unavailable(&mut harness, &[]);
    harness.wait(1000).check(expect![[r#"
        resume
    "#]]);
}

#[test]
fn refusals_before_an_outage_do_not_make_objects_suspects() {
    let mut declared = configurator();
    declared.concurrency = 2;
    let mut harness = Harness::listed(declared);
    for name in ["a", "b"] {
        harness.observe(name, 1);
        park_at_store(&mut harness, name);
    }
    set_unavailable(&mut harness, &[SinkName::Configstore]);
    harness.wait(120_000);
    set_unavailable(&mut harness, &[]);
    harness.text.clear();
    harness.wait(1000).check(expect![[r#"
        resume
        resume
    "#]]);
}

#[test]
fn the_end_of_an_outage_does_not_shorten_a_backoff() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    park_at_store(&mut harness, "a");
    set_unavailable(&mut harness, &[SinkName::Configstore]);
    set_unavailable(&mut harness, &[]);
    harness.text.clear();
    harness.wait(999).check(expect![[""]]);
    harness.wait(1).check(expect![[r#"
        resume
    "#]]);
}

#[test]
fn a_change_ends_the_wait_of_a_refused_run() {
    let mut harness = Harness::listed(configurator());
    harness.observe("a", 1);
    park_at_store(&mut harness, "a");
    harness.text.clear();
    harness.observe("a", 2).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
    expect![[""]].assert_eq(&delayed_text(&harness));
}

#[test]
fn retry_after_outlasts_a_change_and_a_deletion() {
    let refused = |harness: &mut Harness| {
        harness.observe("a", 1);
        let mut failure = failure(FaultKind::ApiServerUnavailable);
        failure.fault.retry_after = Some(Duration::from_secs(1));
        park(harness, "a", failure);
        harness.text.clear();
    };
    let mut harness = Harness::listed(configurator());
    refused(&mut harness);
    harness.observe("a", 2).wait(999).check(expect![[""]]);
    harness.wait(1).check(expect![[r#"
        start Phases a:Modified after 0 failures
    "#]]);
    let mut harness = Harness::listed(configurator());
    refused(&mut harness);
    harness.gone("a").wait(999).check(expect![[""]]);
    harness.wait(1).check(expect![[r#"
        start Deletion a:Deleted after 0 failures
    "#]]);
}

#[test]
fn a_refused_object_leaves_its_batch_and_consumes_no_attempt() {
    let mut declared = configurator();
    declared.batch = Some(BatchOptions {
        max_size: 2,
        max_delay: Duration::ZERO,
    });
    let mut harness = Harness::listed(declared);
    harness.observe("a", 1).observe("b", 1);
    for refusals in 1..=3 {
        let ticket = harness.ticket_of("a");
        let mut outcome = harness.finished(ticket, Finish::Succeeded);
        let position = outcome
            .members
            .iter()
            .position(|member| member.key == key("a"));
        let member = outcome.members.remove(position.unwrap());
        outcome.departed.push(DepartedMember {
            member,
            failure: failure(FaultKind::ApiServerUnavailable),
        });
        let actions = harness.queue.end(ticket, outcome, harness.now);
        harness.record(actions).wait(10_000);
        assert_eq!(harness.queue.delayed(50)[0].refusals, refusals);
    }
    harness.check(expect![[r#"
        start Phases a:Added b:Added after 0 failures
        start Phases a:Added after 0 failures
        start Phases a:Added after 0 failures
        start Phases a:Added after 0 failures
    "#]]);
}
