//! Plants secrets in every text of an output and of a response, and scans every exit of the host.

mod outputs;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use anyhow::Result;
use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::HandlerOutput;
use configurator_core::request::Operation;
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_core::run::{Call, Run, RunEnd};
use configurator_host::observer::RunObserver;
use configurator_sinks::{Scope, Sink};
use configurator_tests::world::{StoreLocation, World};
use configurator_tests::{configurator, machine};
use kube::api::ListParams;
use serde_json::{Value, json};
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::fmt::format::FmtSpan;
use tracing_subscriber::prelude::*;

use self::outputs::document;

/// The text that every secret contains.
const MARK: &str = "s3cr3t";
/// The secrets of a parameter and of the secret store.
const DECLARED: &str = "s3cr3t0param.s3cr3t0store";
/// Also those of a Secret that the run reads, a Secret that it writes, a login, a header, a command, and a review.
const ALL: &str = "s3cr3t0param.s3cr3t0store.s3cr3t0read.s3cr3t0write.s3cr3t0login.s3cr3t0header.s3cr3t0stdin.s3cr3t0arg.s3cr3t0review";

/// Replaces the output of the phase `Plant`. The name of an object is the index of its output.
struct Planter {
    outputs: Vec<HandlerOutput>,
    /// The objects that have had a run. A batch is empty after its only object has left.
    ended: Mutex<BTreeSet<Option<String>>>,
}

impl RunObserver for Planter {
    fn alter_output(&self, run: &Run, _: &Call, output: &mut HandlerOutput) {
        let index: usize = run.members()[0].key.name.parse().unwrap();
        if let ("Plant", Some(planted)) = (run.phase(), self.outputs.get(index)) {
            *output = planted.clone();
        }
    }

    fn on_run_end(&self, run: &Run, _: &RunEnd) {
        if run.phase() == "Plant" {
            let object = run.members().first().map(|member| member.key.name.clone());
            self.ended.lock().unwrap().insert(object);
        }
    }
}

/// A server with secrets in every field of its responses. As an extension, it refuses every request.
struct Echo;

#[async_trait]
impl Sink for Echo {
    async fn execute(&self, sent: &AuthorizedOperation, _: &Scope) -> Result<SinkResponse, Fault> {
        if let Operation::Extension(request) = sent.operation() {
            return Err(Fault::new(
                FaultKind::ResourcePermission,
                format!("refused {ALL}: {request:?}"),
            ));
        }
        Ok(SinkResponse {
            query_objects: vec![document(json!({ALL: ALL}))],
            http_response: Some(HttpResponse {
                status: 200,
                headers: vec![(ALL.into(), ALL.into())],
                body: json!({"access_token": "s3cr3t0login", ALL: ALL})
                    .to_string()
                    .into(),
            }),
            changed: false,
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

fn secret(name: &str, values: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": "default"}, "stringData": values})
}

fn chain() -> Value {
    json!({"chain": {"phases": [{"name": "Learn", "handler": "root"}, {"name": "Plant", "handler": "root"}]}})
}

fn machine() -> Value {
    json!({"machine": {"phases": [
        {"name": "Learn", "handler": "root", "onDone": "Plant", "onError": "Done"},
        {"name": "Plant", "handler": "root", "onDone": "Done", "onError": "Done"},
        {"name": "Done", "terminal": true},
    ]}})
}

/// Runs the script in the phase `Plant`, for one object or for one per output. Returns the text of all exits.
async fn exits(mut spec: Value, script: Value, outputs: Vec<HandlerOutput>) -> Result<String> {
    let log = tempfile::NamedTempFile::new()?;
    let targets = ["configurator_host", "configurator_sinks", "configurator::"];
    let layer = tracing_subscriber::fmt::layer()
        .with_ansi(false)
        .with_span_events(FmtSpan::CLOSE)
        .with_writer(Arc::new(log.reopen()?));
    let filter = Targets::from_iter(targets.map(|target| (target, LevelFilter::TRACE)));
    let _logging =
        tracing::subscriber::set_default(tracing_subscriber::registry().with(layer).with(filter));

    let count = outputs.len().max(1);
    let has_failures = count > 1 && spec.get("chain").is_some();
    let planter = Arc::new(Planter {
        outputs,
        ended: Mutex::default(),
    });
    let world = World::start_at(&StoreLocation::default(), |builder| {
        builder
            .observer(planter.clone())
            .http_sink(Echo)
            .extension("echo", Echo)
    })
    .await?;
    world.apply(&machine::definition("Widget")).await?;
    let long = Vec::from_iter((0..200).map(|line| format!("{MARK}-{line}"))).join("\n");
    world
        .apply(&secret(
            "parameters",
            json!({"short": "s3cr3t0param", "parameter": long}),
        ))
        .await?;
    world
        .apply(&secret(
            "read",
            json!({"password": "s3cr3t0read\n", "host": "db.example", "mode": "primary"}),
        ))
        .await?;
    world
        .secrets
        .create("stored", document(json!("s3cr3t0store")))
        .await?;
    for index in 0..count {
        let metadata = json!({"name": index.to_string(), "namespace": "default"});
        world
            .apply(&json!({"apiVersion": "example.org/v1", "kind": "Widget", "metadata": metadata}))
            .await?;
    }
    let learn = json!({"requests": [
        {"name": "store", "readSecret": "stored"},
        {"name": "read", "kubernetes": {"version": "v1", "plural": "secrets", "kind": "Secret", "namespace": "default", "name": "read", "verb": "get"}},
        {"name": "write", "kubernetes": {"plural": "secrets", "kind": "Secret", "namespace": "default", "name": "written", "verb": "apply",
            "body": secret("written", json!({"password": "s3cr3t0write"}))}},
        {"name": "exec", "onError": "drop", "extension": {"extension": "configurator.dev/exec", "verb": "create", "target": "default/db-0",
            "body": {"command": ["psql", "--password=s3cr3t0arg"], "stdin": "ALTER ROLE a PASSWORD 's3cr3t0stdin'"}}},
        {"name": "review", "onError": "drop", "kubernetes": {"group": "authentication.k8s.io", "plural": "tokenreviews", "kind": "TokenReview", "verb": "create",
            "body": {"spec": {"token": "s3cr3t0review"}}}},
        {"name": "login", "http": {"method": "GET", "url": "https://api.example/", "headers": {"authorization": "Bearer s3cr3t0header"}}},
    ]});
    let sets = spec.pointer("/chain/batch").is_none().then(|| json!({}));
    json_patch::merge(
        &mut spec,
        &json!({
            "watch": {"apiVersion": "example.org/v1", "kind": "Widget"},
            "module": {"file": "scripted.wasm"},
            "sets": sets,
            "statusConditions": true,
            "retry": {"maxAttempts": 1},
            "parameters": {"Learn": learn, "Plant": script},
            "parametersFrom": [{"secret": {"namespace": "default", "name": "parameters"}}],
            "capabilities": {
                "kubernetes": [
                    {"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["default"], "verbs": ["get", "list", "watch", "apply", "delete"]},
                    {"apiGroups": [""], "resources": ["secrets"], "namespaces": ["default"], "names": ["read"], "verbs": ["get"]},
                    {"apiGroups": [""], "resources": ["secrets"], "namespaces": ["default"], "verbs": ["apply"]},
                    {"apiGroups": ["authentication.k8s.io"], "resources": ["tokenreviews"], "namespaces": ["*"], "verbs": ["create"]},
                ],
                "exec": [{"namespaces": ["default"], "pods": ["db-0"], "programs": ["psql"]}],
                "secretstore": [{"names": ["stored"], "verbs": ["get"]}],
                "http": [{"hosts": ["api.example"], "methods": ["*"]}],
                "extension": [{"extensions": ["echo"], "verbs": ["*"], "targets": ["*"]}],
            },
        }),
    );
    world.apply(&configurator::of("planter", spec)).await?;
    let has_ended = || async { Ok(planter.ended.lock().unwrap().len() >= count) };
    world
        .until("every object has had its run", has_ended)
        .await?;

    let configurators = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    let is_listed = || async {
        Ok(!has_failures
            || configurators.get("planter").await?.data["status"]
                .to_string()
                .contains("[redacted]"))
    };
    world
        .until("the status lists the failures", is_listed)
        .await?;

    let mut kinds = Vec::new();
    for (version, kind, namespace, part) in [
        ("events.k8s.io/v1", "Event", "default", ""),
        ("example.org/v1", "Widget", "default", ""),
        (
            "configurator.dev/v1alpha1",
            "ObjectSet",
            "default",
            "/status",
        ),
        (
            "configurator.dev/v1alpha1",
            "ClusterConfigurator",
            "",
            "/status",
        ),
    ] {
        kinds.push((kind, part, world.objects(version, kind, namespace).await?));
    }
    let mut exits = vec![world.metric(""), format!("{:?}", world.report())];
    let (config, _server) = (world.config.clone(), world.server.clone());
    world.stop().await?;
    for (kind, part, api) in kinds {
        for object in api.list(&ListParams::default()).await? {
            exits.extend(
                json!(object)
                    .pointer(part)
                    .map(|part| format!("{kind} {part}")),
            );
        }
    }
    for (key, mut value) in config.scan("").await? {
        if key.ends_with("/revision/last") {
            let mut record: Value = serde_json::from_str(&value)?;
            // The script in the spec names a password.
            record["revision"]["spec"]["parameters"] = Value::Null;
            value = record.to_string();
        }
        exits.push(format!("{key} {value}"));
    }
    exits.push(std::fs::read_to_string(log.path())?);
    Ok(exits.join("\n"))
}

/// Checks that no exit shows a secret, and that each of the `redacted` texts shares a line with a redaction.
#[track_caller]
fn assert_clean(exits: &str, redacted: &[&str]) {
    let leaks = Vec::from_iter(exits.lines().filter_map(|line| {
        let start = line.floor_char_boundary(line.find(MARK)?.saturating_sub(80));
        Some(format!("{line:.60} … {:.160}", &line[start..]))
    }));
    assert!(
        leaks.is_empty(),
        "{} leaks:\n{}",
        leaks.len(),
        leaks.join("\n")
    );
    for text in redacted {
        let is_reached = |line: &str| line.contains(text) && line.contains("[redacted]");
        assert!(
            exits.lines().any(is_reached),
            "no secret has reached {text:?}"
        );
    }
}

#[tokio::test]
async fn no_field_of_an_output_or_a_response_carries_a_secret_out() -> Result<()> {
    for (spec, is_machine) in [(chain(), false), (machine(), true)] {
        let exits = exits(
            spec,
            json!({"log": "{results}"}),
            outputs::planted(is_machine),
        )
        .await?;
        assert_clean(
            &exits,
            &[
                "Event {",
                "Widget {",
                "ObjectSet {",
                "DeclarativeRequestFailed",
                "configurator_handler_gauge",
                "configurator::guest",
                "request{",
            ],
        );
    }
    Ok(())
}

#[tokio::test]
async fn an_object_that_leaves_its_batch_shows_no_secret() -> Result<()> {
    let mut spec = chain();
    spec["chain"]["batch"] = json!({});
    let request = json!({"name": ALL, "of": "0", "extension": {"extension": "echo", "verb": "set", "target": ALL}});
    assert_clean(
        &exits(spec, json!({"requests": [request]}), Vec::new()).await?,
        &["RunFailed", "Widget {"],
    );
    Ok(())
}

#[tokio::test]
async fn a_webhook_hides_the_repetitive_secret_that_it_reviews() -> Result<()> {
    let (world, value) = (World::start().await?, MARK.repeat(4000));
    let body = json!({"value": 1, "labels": {"label": value}});
    let sample = json!({"extension": "configurator.dev/metrics", "verb": "set", "target": "seen", "body": body});
    let script = json!({"output": {"denied": format!("not {value}")}, "requests": [{"name": "metric", "extension": sample}]});
    let mut guard = configurator::scripted(
        "guard",
        json!({"apiVersion": "v1", "kind": "Secret"}),
        json!({}),
        json!({}),
    );
    guard["spec"]["webhooks"] = json!({"validate": {"handler": "root"}});
    guard["spec"]["parameters"]["validate"] = script;
    world.apply(&guard).await?;
    world.settled(&["guard"]).await?;
    let denial = world
        .apply(&secret("new", json!({"a": value})))
        .await
        .unwrap_err();
    assert_clean(
        &format!("{denial:#}\n{}", world.metric("")),
        &["denied", "gauge_seen"],
    );
    world.stop().await
}

#[tokio::test]
async fn a_cut_through_a_secret_shows_no_part_of_it() -> Result<()> {
    let script = json!({"log": "{parameter} {parameter}", "misbehave": "panic"});
    assert_clean(
        &exits(chain(), script, Vec::new()).await?,
        &["configurator::guest"],
    );
    Ok(())
}

#[tokio::test]
async fn harmless_values_of_a_secret_and_the_data_of_a_machine_stay_intact() -> Result<()> {
    let script = json!({"status": {"at": "primary db.example"}, "data": {"kept": "s3cr3t0read"}, "wait": {"signals": ["go"]}});
    let exits = exits(machine(), script, Vec::new()).await?;
    for text in [
        r#""at":"primary db.example""#,
        "s3cr3t0read",
        "SecretStored",
    ] {
        assert!(exits.contains(text), "{text} is missing from {exits}");
    }
    Ok(())
}
