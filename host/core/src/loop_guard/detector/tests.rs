use std::time::Duration;

use serde_json::{Value, json};

use super::*;
use crate::fixtures::{at, key, member};
use crate::handler::ResourceObject;
use crate::request::SinkName;
use crate::result::{HttpResponse, RequestResult};

/// A server, and Configurators that each run the object `a` whenever the test says so.
#[derive(Default)]
struct World {
    objects: BTreeMap<String, Value>,
    detectors: BTreeMap<&'static str, LoopDetector>,
    lineage: Lineage,
    version: u64,
    now: Timestamp,
    cause: Option<RunCause>,
    /// A further document in the result of each run.
    reading: Option<Value>,
    response: Option<HttpResponse>,
    /// True if the objects are members, which the runs do not read.
    has_members: bool,
}

impl World {
    /// Sets a field such as `x.spec.size`, and returns the body and the object.
    fn set(&mut self, manager: &str, field: &str, value: Value) -> (Value, Document) {
        let [name, part, field] = Vec::from_iter(field.split('.'))[..] else {
            panic!("{field}")
        };
        self.version += 1;
        let (object, uid) = (
            self.objects.entry(name.into()).or_default(),
            member(name).uid,
        );
        object[part][field] = value.clone();
        let fields = json!({format!("f:{part}"): {format!("f:{field}"): {}}});
        let mut owned = object["metadata"]["managedFields"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        owned.retain(|entry| entry["fieldsV1"] != fields);
        owned.push(json!({"manager": manager, "fieldsV1": fields}));
        object["metadata"] = json!({"uid": uid, "resourceVersion": self.version.to_string(), "managedFields": owned});
        let object = Document::of(object).unwrap();
        for detector in self.detectors.values_mut() {
            detector.on_event(
                &uid,
                self.version,
                self.has_members,
                || Some(object.clone()),
                self.now,
            );
        }
        (json!({part: {field: value}}), object)
    }

    /// Plays a run that lists all objects and sets a field. Returns the description if the guard would throttle.
    fn run(&mut self, configurator: &'static str, write: Option<(&str, Value)>) -> Option<String> {
        let mut input = HandlerInput::first("root", ResourceObject::Batch(Vec::new()));
        let result = RequestResult {
            request_name: "all".into(),
            sink: SinkName::Kubernetes,
            is_declarative: false,
            query_objects: self
                .objects
                .values()
                .filter(|_| !self.has_members)
                .chain(&self.reading)
                .map(|object| Document::of(object).unwrap())
                .collect(),
            created: at(0),
            finished: None,
            error: None,
            http_response: self.response.clone(),
        };
        input
            .request_results
            .push(("all".into(), ResultEntry::One(result)));
        let detector = self
            .detectors
            .entry(configurator)
            .or_insert_with(|| LoopDetector::new(&key(configurator)));
        detector.begin(
            &member("a"),
            self.cause.as_ref().or(Some(&RunCause::Related)),
            self.now,
        );
        detector.on_call(&key("a"), &input);
        let written = write.map(|(field, value)| {
            (
                field.split('.').next().unwrap(),
                self.set("own", field, value),
            )
        });
        let detector = self.detectors.get_mut(configurator).unwrap();
        if let Some((target, (body, response))) = written {
            let write = || TracedWrite {
                target: target.into(),
                subresource: String::new(),
                body: Some(body),
                response: response.as_str().into(),
            };
            detector.on_write(&key("a"), write, self.now);
        }
        detector.exchange(&key("a"), &mut self.lineage);
        let (repeats, finding) = detector.end(&key("a"), self.now)?;
        finding
            .filter(|_| repeats.held_until() > self.now)
            .map(|finding| finding.to_string())
    }
}

/// Plays rounds until one is throttled.
fn first_finding(
    rounds: u32,
    mut round: impl FnMut(&mut World, u32) -> Option<String>,
) -> Option<String> {
    let mut world = World::default();
    (0..rounds).find_map(|number| round(&mut world, number))
}

#[test]
fn a_run_that_rewrites_what_it_reads_loops() {
    let found = first_finding(10, |world, n| {
        world.run("c", Some(("a.status.at", json!(n))))
    });
    assert_eq!(
        found.unwrap(),
        "each run changes status.at of a, and this Configurator's own write starts the next run"
    );
}

#[test]
fn a_fight_continues_through_news_and_through_runs_without_writes() {
    let found = first_finding(10, |world, n| {
        world.now = world.now.after(Duration::from_secs(15));
        world.set("scaler", "x.spec.size", json!(n + 2));
        let found = world.run("c", Some(("x.spec.size", json!(1))));
        world.set("other", "y.spec.size", json!(n));
        world.run("c", None);
        found
    });
    assert_eq!(
        found.unwrap(),
        "the field manager \"scaler\" changes spec.size of x, and each run changes it back"
    );
}

#[test]
fn two_configurators_that_answer_each_other_loop() {
    let found = first_finding(12, |world, n| {
        world.run("ping", Some(("x.spec.n", json!(n))));
        world.run("pong", Some(("y.spec.n", json!(n))))
    });
    assert_eq!(
        found.unwrap(),
        "each run changes spec.n of y, and then the field manager \"cfgr/ns/ping\" changes spec.n"
    );
}

#[test]
fn siblings_on_another_host_do_not_hide_a_loop() {
    let found = first_finding(12, |world, n| {
        world.set("own", "b.status.at", json!(n));
        world.run("c", Some(("a.status.at", json!(n))))
    });
    assert!(found.is_some());
}

#[test]
fn a_status_that_follows_the_spec_is_news_only_in_a_rollout() {
    for (value, loops) in [
        ((|n| json!(n)) as fn(u32) -> Value, false),
        (|n| json!(format!("at {n}")), true),
    ] {
        let found = first_finding(50, |world, n| {
            world.set("controller", "x.status.observed", json!(n));
            world.run("c", Some(("x.spec.field", value(n))))
        });
        assert_eq!(found.is_some(), loops, "{found:?}");
    }
}

#[test]
fn copies_of_a_busy_source_do_not_loop() {
    for (source, pause) in [("x.spec.n", 0), ("a.spec.n", 0), ("a.status.heartbeat", 5)] {
        let found = first_finding(50, |world, n| {
            world.now = world.now.after(Duration::from_secs(pause));
            world.set("source", source, json!(n));
            world.run("c", Some(("a.status.copy", json!(n))))
        });
        assert_eq!(found, None, "{source}");
    }
}

#[test]
fn an_endless_exchange_of_statuses_and_edits_loops() {
    let found = first_finding(120, |world, n| {
        world.set("editor", "a.spec.n", json!(n));
        world.run("c", Some(("a.status.n", json!(n))))
    });
    assert!(
        found
            .unwrap()
            .ends_with("the field manager \"editor\" changes spec.n")
    );
}

#[test]
fn a_poll_does_not_loop_and_neither_does_its_reader() {
    let found = first_finding(50, |world, n| {
        world.cause = Some(RunCause::Requeue);
        let polled = world.run("poller", Some(("x.status.at", json!(n))));
        world.cause = None;
        polled.or(world.run("reader", Some(("y.status.at", json!(n)))))
    });
    assert_eq!(found, None);
}

#[test]
fn one_creation_per_run_loops_only_after_a_hundred() {
    let create =
        |world: &mut World, n: u32| world.run("c", Some((&format!("x{n}.spec.n"), json!(1))));
    assert_eq!(first_finding(100, create), None);
    assert!(
        first_finding(120, create)
            .unwrap()
            .starts_with("each run writes another object")
    );
}

#[test]
fn a_written_reading_loops_only_after_a_hundred_runs() {
    let sources: [fn(&mut World, u32); 4] = [
        |world, n| world.reading = Some(json!({"exitCode": 0, "stdout": n})),
        |world, n| world.reading = Some(json!({"log": n})),
        |world, n| {
            world.reading =
                Some(json!({"metadata": {}, "status": {"user": {"uid": n.to_string()}}}))
        },
        |world, n| {
            world.response = Some(HttpResponse {
                status: 200,
                headers: Vec::new(),
                body: n.to_string().into(),
            })
        },
    ];
    for source in sources {
        for (cause, field) in [
            (RunCause::Member, "x.data.v"),
            (RunCause::Dependency("x".into()), "x.data.v"),
            (RunCause::Dependency("a".into()), "a.status.v"),
        ] {
            let round = |world: &mut World, n: u32| {
                source(world, n);
                world.has_members = cause == RunCause::Member;
                world.cause = Some(if n % 30 == 29 {
                    RunCause::Resync
                } else {
                    cause.clone()
                });
                world.run("c", Some((field, json!(n))))
            };
            assert_eq!(first_finding(100, round), None, "{cause}");
            assert!(first_finding(120, round).is_some(), "{cause}");
        }
    }
}

#[test]
fn two_configurators_that_exchange_readings_loop() {
    let found = first_finding(120, |world, n| {
        world.reading = Some(json!({"stdout": n}));
        world.run("ping", Some(("x.spec.n", json!(n))));
        world.run("pong", Some(("y.spec.n", json!(n))))
    });
    assert!(found.is_some());
}

#[test]
fn readings_do_not_loop_with_a_requeue_with_news_or_if_the_writes_settle() {
    let reliefs: [fn(&mut World, u32); 3] = [
        |world, _| world.cause = Some(RunCause::Requeue),
        |world, n| drop(world.set("source", "y.spec.n", json!(n))),
        |world, _| drop(world.run("c", None)),
    ];
    for (index, relief) in reliefs.into_iter().enumerate() {
        let found = first_finding(250, |world, n| {
            if n % 50 == 49 {
                relief(world, n);
            }
            world.reading = Some(json!({"stdout": n}));
            world.run("c", Some(("x.data.v", json!(n))))
        });
        assert_eq!(found, None, "{index}");
    }
}

#[test]
fn a_calm_object_costs_no_memory() {
    let mut world = World::default();
    for n in 0..5 {
        world.run("c", Some(("a.status.at", json!(n))));
    }
    let detector = world.detectors.get_mut("c").unwrap();
    detector.sweep(at(30_000));
    assert!(detector.next_sweep().is_none() && detector.texts.sightings.is_empty());
}
