//! Tests of switching to a new module, either for all objects or as a canary for a fraction of them.

use super::*;
use crate::canary::Fraction;
use crate::canary::health::Symptom;

/// The canary percentage. Among the objects `a` to `h`, it selects `c`, `d`, `e` and `h`.
const PERCENT: u8 = 40;

impl Harness {
    fn rerun_matching(&mut self) -> &mut Self {
        let actions = self.queue.rerun_matching(|_| true, self.now);
        self.record(actions)
    }

    fn start_canary(&mut self, percent: u8) -> &mut Self {
        let canary = Fraction::new(percent);
        self.queue.set_cohort(Some(canary.into()), self.now);
        let actions = self
            .queue
            .rerun_matching(|uid| canary.contains(uid), self.now);
        self.record(actions)
    }

    fn canary_counts(&self) -> (u32, u32) {
        let counts = self.queue.canary_objects().unwrap();
        (counts.total, counts.awaited)
    }
}

fn only_added() -> Configurator {
    let mut only_added = configurator();
    only_added.watch.events = vec![WatchEvent::Added];
    only_added
}

fn batched(max_size: usize) -> Configurator {
    let mut batched = configurator();
    batched.concurrency = 1;
    batched.batch = Some(BatchOptions {
        max_size,
        max_delay: Duration::from_millis(200),
    });
    batched
}

#[test]
fn a_module_change_gives_each_object_exactly_one_more_run() {
    Harness::listed(configurator())
        .observe("a", 1)
        .succeed("a")
        .observe("b", 1)
        .observe("c", 1)
        .observe("d", 1)
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            start Phases b:Added after 0 failures
            start Phases c:Added after 0 failures
        "#]])
        .rerun_matching()
        .check(expect![""])
        // The queued object starts after the module change, so that run counts as its additional run.
        .succeed("b")
        .succeed("c")
        .succeed("d")
        .succeed("a")
        .succeed("b")
        .succeed("c")
        .check(expect![[r#"
            start Phases d:Added after 0 failures
            start Phases a:Resync after 0 failures
            start Phases b:Resync after 0 failures
            start Phases c:Resync after 0 failures
        "#]]);
}

#[test]
fn a_requested_rerun_survives_a_change_that_starts_no_run() {
    let fail = || Finish::Failed {
        failure: failure(FaultKind::ResourcePermission),
        failures: 1,
    };
    for end in [Finish::Succeeded, fail()] {
        let mut harness = Harness::listed(only_added());
        harness.observe("a", 1).observe("a", 2).rerun_matching();
        harness.text.clear();
        harness.end("a", end);
        assert!(harness.text.contains("start Phases a:Resync"));
    }
}

#[test]
fn a_retry_survives_a_change_that_starts_no_run() {
    Harness::listed(only_added())
        .observe("a", 1)
        .observe("a", 2)
        .end("a", restart(1))
        .wait(1000)
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            start Phases a:Added after 1 failures
        "#]]);
}

#[test]
fn an_object_that_reverts_during_a_run_runs_again() {
    Harness::listed(configurator())
        .observe("a", 1)
        .succeed("a")
        .observe("a", 2)
        .observe("a", 1)
        .succeed("a")
        .check(expect![[r#"
            start Phases a:Added after 0 failures
            start Phases a:Modified after 0 failures
            start Phases a:Modified after 0 failures
        "#]]);
}

#[test]
fn batches_that_wait_are_split_when_a_canary_starts() {
    let mut harness = Harness::listed(batched(2));
    // One batch is running, two are full, and one is open.
    for name in ["a", "b", "c", "f", "d", "g", "e"] {
        harness.observe(name, 1);
    }
    harness.check(expect![[r#"
        start Phases a:Added b:Added after 0 failures
    "#]]);
    harness
        .start_canary(PERCENT)
        .succeed("a")
        .succeed("c")
        .succeed("f")
        .succeed("d")
        .succeed("g")
        .wait(200)
        .check(expect![[r#"
            start Phases c:Added after 0 failures
            start Phases f:Added after 0 failures
            start Phases d:Added after 0 failures
            start Phases g:Added after 0 failures
            start Phases e:Added after 0 failures
        "#]]);
}

#[test]
fn a_batch_that_is_halved_is_split_when_a_canary_starts() {
    let mut harness = Harness::listed(batched(4));
    // The canary handles one object of each half.
    harness
        .observe("a", 1)
        .observe("c", 1)
        .observe("d", 1)
        .observe("f", 1);
    harness.start_canary(PERCENT);
    harness.text.clear();
    let split = Finish::Split {
        failure: failure(FaultKind::ResourceGeneric),
    };
    harness.end("a", split);
    for name in ["a", "c", "f"] {
        harness.succeed(name);
    }
    harness.check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases c:Added after 0 failures
        start Phases f:Added after 0 failures
        start Phases d:Added after 0 failures
    "#]]);
}

#[test]
fn a_canary_waits_until_each_of_its_objects_has_finished_a_run() {
    let mut harness = Harness::listed(configurator());
    harness
        .observe("a", 1)
        .succeed("a")
        .observe("c", 1)
        .observe("d", 1);
    assert_eq!(harness.queue.canary_objects(), None);
    harness.start_canary(PERCENT);
    assert_eq!(harness.canary_counts(), (2, 2));
    // The runs in progress use the previous module.
    harness.succeed("c").succeed("d");
    assert_eq!(harness.canary_counts(), (2, 2));
    harness.succeed("c").end("d", restart(1));
    assert_eq!(harness.canary_counts(), (2, 1));
    harness.wait(1000).succeed("d");
    assert_eq!(harness.canary_counts(), (2, 0));
    // The canary waits for the run of a new object, but not for the second run of an object.
    harness.observe("c", 2).observe("e", 1);
    assert_eq!(harness.canary_counts(), (3, 1));
    harness.gone("e");
    assert_eq!(harness.canary_counts(), (2, 0));
    harness.queue.set_cohort(None, harness.now);
    assert_eq!(harness.queue.canary_objects(), None);
}

#[test]
fn a_canary_tells_new_failures_from_earlier_ones() {
    let note = |harness: &mut Harness, name: &str, kind: Option<FaultKind>| {
        let uid = harness.queue.known(&key(name)).unwrap().0.to_owned();
        let symptom = kind.map(|kind| Symptom::of(&failure(kind)));
        harness.queue.note_health(&key(name), &uid, symptom);
        let health = harness.queue.canary_health();
        (health.regressed, health.broken, health.unexplained)
    };
    let (lost, down) = (
        Some(FaultKind::OutcomeUnknown),
        Some(FaultKind::ConfigstoreUnavailable),
    );
    let mut harness = Harness::listed(configurator());
    harness.observe("c", 1).succeed("c").observe("d", 1);
    note(&mut harness, "c", None);
    note(&mut harness, "d", down);
    park_at_store(&mut harness, "d");
    harness.start_canary(PERCENT);
    assert_eq!(harness.canary_counts(), (2, 1));
    assert_eq!(note(&mut harness, "c", lost), (1, 1, 0));
    // The next canary is compared with the stable module too.
    harness.start_canary(PERCENT);
    assert_eq!(note(&mut harness, "c", lost), (1, 1, 0));
    assert_eq!(note(&mut harness, "d", lost), (1, 0, 1));
    assert_eq!(note(&mut harness, "d", down), (1, 1, 0));
    assert_eq!(note(&mut harness, "d", None), (1, 0, 0));
    assert_eq!(note(&mut harness, "d", down), (2, 0, 0));
}

#[test]
fn a_canary_does_not_wait_for_an_object_without_a_run() {
    let mut only_modified = configurator();
    only_modified.watch.events = vec![WatchEvent::Modified];
    let mut harness = Harness::listed(only_modified);
    harness.start_canary(PERCENT).observe("c", 1);
    assert_eq!(harness.canary_counts(), (1, 0));
}

/// The previous module's set, or the objects that it requested, may never become ready.
#[test]
fn a_run_that_waits_for_objects_restarts_with_the_new_module() {
    let unready = || Pause::Unready {
        after: Duration::from_secs(1),
        reason: "a is not ready".to_owned(),
    };
    let mut harness = Harness::listed(configurator());
    harness
        .observe("a", 1)
        .observe("b", 1)
        .observe("c", 1)
        .observe("d", 1);
    await_members(&mut harness, "a", None);
    pause(&mut harness, "b", unready());
    harness.rerun_matching();
    // The new module arrived during this run.
    await_members(&mut harness, "c", None);
    harness.succeed("d");
    await_members(&mut harness, "a", None);
    let actions = harness.queue.rerun_waiting(|_| true, harness.now);
    harness.record(actions).succeed("b").check(expect![[r#"
        start Phases a:Added after 0 failures
        start Phases b:Added after 0 failures
        start Phases c:Added after 0 failures
        start Phases d:Added after 0 failures
        start Phases a:Resync after 0 failures
        start Phases b:Resync after 0 failures
        start Phases c:Resync after 0 failures
        start Phases a:Resync after 0 failures
    "#]]);
}
