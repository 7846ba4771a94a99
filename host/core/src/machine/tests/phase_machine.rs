//! The test cases from the document on which the phase machine is based, with the original phase names and expectations.

use super::*;

const INITIALIZE: &str = "初始化";
const PRECHECK: &str = "资源预检";
const MIGRATE: &str = "资源迁移";
const SUCCESS: &str = "迁移成功";
const PREFAILED: &str = "预检失败";
const FAILED: &str = "迁移失败";

fn resource(precheck: Option<Node>, migrate: Option<Node>) -> Machine {
    let mut machine = machine(vec![
        active(INITIALIZE, Some(leaf(INITIALIZE)), PRECHECK, PREFAILED),
        active(PRECHECK, precheck, MIGRATE, PREFAILED),
        active(MIGRATE, migrate, SUCCESS, FAILED),
        terminal(PREFAILED),
        terminal(FAILED),
        terminal(SUCCESS),
    ]);
    machine.requeue_after = Duration::from_secs(5);
    machine
}

/// Ends every entry with the result from `respond` until the phase is terminal. Handlers that a test does not name succeed.
fn reconcile(machine: Machine, mut respond: impl FnMut(&Entry) -> EntryResult) -> Harness {
    let mut harness = Harness::started(machine);
    for _ in 0..1000 {
        let kind = &harness.machine.phase(&harness.state.phase).unwrap().kind;
        if matches!(kind, PhaseKind::Terminal) {
            return harness;
        }
        match harness.running.first_key_value() {
            Some((path, entry)) => {
                let (path, end) = (path.clone(), respond(entry));
                harness.end(&path, end);
            }
            None => harness.advance(5),
        }
    }
    panic!(
        "the machine does not reach a terminal phase: {}",
        harness.log
    );
}

fn all_done(_: &Entry) -> EntryResult {
    ended_with(Outcome::Done)
}

fn prechecks() -> Node {
    let network = vec![leaf("私有网络预检"), leaf("子网预检")];
    parallel(
        PRECHECK,
        vec![
            leaf("实例预检"),
            parallel("网络预检", network),
            leaf("存储预检"),
        ],
    )
}

#[test]
fn a_precheck_without_a_handler_ends_in_prefailed() {
    let harness = reconcile(resource(None, None), all_done);
    assert_eq!(harness.state.phase, PREFAILED);
    let initialize = harness.node(INITIALIZE);
    assert!(initialize.done);
    assert!(!initialize.failed);
    let precheck = harness.node(PRECHECK);
    assert!(precheck.done);
    assert!(precheck.failed);
    assert!(precheck.fatal);
    assert_eq!(precheck.error().unwrap(), "no handler");
}

#[test]
fn an_empty_precheck_composite_ends_in_prefailed() {
    let harness = reconcile(resource(Some(serial(PRECHECK, Vec::new())), None), all_done);
    assert_eq!(harness.state.phase, PREFAILED);
    let precheck = harness.node(PRECHECK);
    assert!(precheck.done);
    assert!(precheck.failed);
    assert!(precheck.fatal);
    assert_eq!(precheck.error().unwrap(), "invalid composite handler");
}

#[test]
fn a_parallel_precheck_composite_passes() {
    let harness = reconcile(resource(Some(prechecks()), None), all_done);
    assert!(harness.node(INITIALIZE).done);
    assert!(!harness.node(INITIALIZE).failed);
    assert!(harness.node(PRECHECK).done);
    assert!(!harness.node(PRECHECK).failed);
    // The migration phase has no handler.
    assert_eq!(harness.state.phase, FAILED);
}

#[test]
fn an_empty_migration_composite_ends_in_failed() {
    let migrate = serial(MIGRATE, Vec::new());
    let harness = reconcile(resource(Some(prechecks()), Some(migrate)), all_done);
    assert_eq!(harness.state.phase, FAILED);
    assert!(harness.node(INITIALIZE).done);
    assert!(!harness.node(INITIALIZE).failed);
    assert!(harness.node(PRECHECK).done);
    assert!(!harness.node(PRECHECK).failed);
}

fn migrations() -> Node {
    serial(
        MIGRATE,
        vec![leaf("实例迁移"), leaf("存储迁移"), leaf("网络迁移")],
    )
}

#[test]
fn a_serial_composite_succeeds() {
    let harness = reconcile(resource(Some(prechecks()), Some(migrations())), all_done);
    for phase in [INITIALIZE, PRECHECK, MIGRATE] {
        assert!(harness.node(phase).done, "{phase}");
        assert!(!harness.node(phase).failed, "{phase}");
    }
    assert_eq!(harness.state.phase, SUCCESS);
}

#[test]
fn a_serial_composite_fails_when_one_of_its_components_does() {
    let machine = resource(Some(prechecks()), Some(migrations()));
    let harness = reconcile(machine, |entry| {
        match entry.handler.names().next().unwrap().name {
            // In the original document, any error other than a network error is fatal.
            "存储迁移" => failed("failed to migrate storage", true),
            _ => ended_with(Outcome::Done),
        }
    });
    assert!(harness.node(MIGRATE).failed);
    assert!(!harness.node("资源迁移/实例迁移").failed);
    let storage = harness.node("资源迁移/存储迁移");
    assert!(storage.failed);
    assert!(storage.fatal);
    assert!(storage.done, "a fatal error means done and failed");
    let network = harness.node("资源迁移/网络迁移");
    assert!(!network.failed);
    assert!(!network.done);
    assert_eq!(network.start_time, None, "it was never started");
    assert_eq!(harness.state.phase, FAILED);
}

#[test]
fn a_handler_receives_its_last_state() {
    let children = ["容器迁移", "实例迁移", "存储迁移", "网络迁移"];
    let migrate = serial(MIGRATE, children.into_iter().map(leaf).collect());
    let mut entered = Vec::new();
    let harness = reconcile(resource(Some(prechecks()), Some(migrate)), |entry| {
        if children.contains(&entry.handler.names().next().unwrap().name) {
            entered.extend(entry.handler.names().map(|handler| handler.name.to_owned()));
        }
        let last = entry.last.clone().unwrap_or_default();
        match entry.handler.names().next().unwrap().name {
            "容器迁移" => {
                assert!(!last.done);
                ended_with(Outcome::Done)
            }
            "实例迁移" if last.start_time.is_none() => ended_with(Outcome::Again(None)),
            "存储迁移" if last.failed => {
                assert!(!last.fatal);
                failed("failed to migrate storage", true)
            }
            // A network error is never fatal.
            "存储迁移" => failed("connection closed", false),
            _ => ended_with(Outcome::Done),
        }
    });
    assert!(harness.node(MIGRATE).failed);
    let container = harness.node("资源迁移/容器迁移");
    assert!(container.done);
    assert!(!container.failed);
    assert!(!harness.node("资源迁移/实例迁移").failed);
    let storage = harness.node("资源迁移/存储迁移");
    assert!(storage.failed);
    assert!(storage.fatal);
    let network = harness.node("资源迁移/网络迁移");
    assert!(!network.failed);
    assert!(!network.done);
    assert_eq!(network.start_time, None);
    // The machine does not enter completed leaves again.
    assert_eq!(
        entered,
        ["容器迁移", "实例迁移", "实例迁移", "存储迁移", "存储迁移"]
    );
}
