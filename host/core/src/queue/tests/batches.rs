//! Tests of how batches fill and split.

use super::*;

#[test]
fn batches_fill_by_size_and_by_delay() {
    let mut batched = configurator();
    batched.batch = Some(BatchOptions {
        max_size: 2,
        max_delay: Duration::from_millis(200),
    });
    Harness::listed(batched)
        .observe("a", 1)
        .observe("b", 1)
        .observe("c", 1)
        .check(expect![[r#"
            start Phases a:Added b:Added after 0 failures
        "#]])
        .wait(199)
        .check(expect![""])
        .wait(1)
        .check(expect![[r#"
            start Phases c:Added after 0 failures
        "#]]);
}

#[test]
fn a_failed_batch_is_halved_until_the_failing_object_runs_alone() {
    let mut batched = configurator();
    batched.concurrency = 1;
    batched.batch = Some(BatchOptions {
        max_size: 4,
        max_delay: Duration::from_millis(200),
    });
    let split = || Finish::Split {
        failure: failure(FaultKind::ResourceGeneric),
    };
    let mut harness = Harness::listed(batched);
    harness
        .observe("a", 1)
        .observe("b", 1)
        .observe("c", 1)
        .observe("d", 1);
    harness
        .end("a", split())
        .end("a", split())
        .succeed("a")
        .end("b", restart(1))
        .succeed("c");
    harness.check(expect![[r#"
        start Phases a:Added b:Added c:Added d:Added after 0 failures
        start Phases a:Added b:Added after 0 failures
        start Phases a:Added after 0 failures
        start Phases b:Added after 0 failures
        start Phases c:Added d:Added after 0 failures
    "#]]);
    harness.wait(1000).check(expect![[r#"
        start Phases b:Added after 1 failures
    "#]]);
}

#[test]
fn a_failed_object_is_batched_separately_until_it_succeeds() {
    let mut declared = configurator();
    declared.batch = Some(BatchOptions {
        max_size: 2,
        max_delay: Duration::ZERO,
    });
    let mut harness = Harness::listed(declared);
    let failure = failure(FaultKind::ResourceGeneric);
    harness.observe("bad", 1).wait(0).end(
        "bad",
        Finish::Failed {
            failure,
            failures: 1,
        },
    );
    harness.text.clear();
    harness
        .observe("bad", 2)
        .observe("good", 1)
        .wait(0)
        .check(expect![[r#"
            start Phases bad:Modified after 0 failures
            start Phases good:Added after 0 failures
        "#]]);
    harness.succeed("bad").succeed("good");
    harness.text.clear();
    harness
        .observe("bad", 3)
        .observe("good", 2)
        .wait(0)
        .check(expect![[r#"
            start Phases bad:Modified good:Modified after 0 failures
        "#]]);
}
