//! A team's commands in Pods, through a real API server and KWOK.

use std::time::Duration;

use anyhow::{Context as _, Result};
use configurator_core::request::ObjectRef;
use configurator_host::host::HostBuilder;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_host::shards::Sharding;
use configurator_resource::get;
use configurator_tests::configurator;
use configurator_tests::container::{Container, start_pod};
use configurator_tests::controlplane::{ControlPlane, ControlPlaneOptions, ServerAction};
use configurator_tests::world::World;
use serde_json::{Value, json};

use super::scopes::set_scope;
use super::{create_team, grant};

struct Stage {
    world: World,
    main: Container,
    plane: ControlPlane,
}

fn key() -> ObjectRef {
    ObjectRef {
        namespace: "team-a".into(),
        name: "runner".into(),
    }
}

fn object(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": "team-a", "labels": {"handled": "yes"}}})
}

fn exec(target: &str, body: Value) -> Value {
    json!({"requests": [{"name": "run", "extension": {"extension": "configurator.dev/exec", "verb": "create", "target": target, "body": body}}]})
}

fn shell(script: &str, stdin: Option<&str>) -> Value {
    exec(
        "team-a/db",
        json!({"container": "main", "command": ["sh", "-c", script, "sh", "", "a b&+;é"], "stdin": stdin}),
    )
}

impl Stage {
    /// Starts a Configurator that has a script for each prefix of a name.
    async fn start(
        scripts: Value,
        change: impl FnOnce(HostBuilder) -> HostBuilder,
    ) -> Result<Self> {
        let plane = ControlPlane::start(&ControlPlaneOptions {
            kwok: true,
            ..ControlPlaneOptions::API
        })
        .await?;
        let world = World::start_on(plane.info().servers().await?, change).await?;
        create_team(&world, "team-a", json!({})).await?;
        let [main, _] = start_pod(plane.info(), "team-a", "db", ["main", "side"]).await?;
        let role = json!([{"apiGroups": [""], "resources": ["pods/exec"], "resourceNames": ["db", "gone"], "verbs": ["create", "get"]}]);
        grant(&world, "team-a", "exec", "default", role).await?;
        let watch = json!({"apiVersion": "v1", "kind": "ConfigMap", "labelSelector": {"matchLabels": {"handled": "yes"}}});
        let rules = json!({"exec": [{"pods": ["db", "gone", "closed"], "programs": ["*"]}]});
        let mut runner =
            configurator::scripted("runner", watch, json!({"ifNamed": scripts}), rules);
        runner["spec"]["retry"] = json!({"maxAttempts": 1});
        set_scope(&mut runner, Some("team-a"));
        let stage = Self { world, main, plane };
        stage
            .allow(json!([{"pods": ["*"], "programs": ["sh", "absent"]}]))
            .await?;
        stage.world.apply(&runner).await?;
        Ok(stage)
    }

    async fn allow(&self, exec: Value) -> Result<()> {
        let policy = json!({
            "apiVersion": "configurator.dev/v1alpha1", "kind": "ConfiguratorPolicy", "metadata": {"name": "teams"},
            "spec": {"namespaceSelector": {}, "capabilities": {
                "kubernetes": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["watch"]}],
                "extension": [{"extensions": ["*"], "targets": ["*"], "verbs": ["*"]}],
                "exec": exec,
            }},
        });
        self.world.apply(&policy).await
    }

    async fn status(&self) -> Result<Value> {
        Ok(json!(
            get(&self.world.client, &key())
                .await?
                .context("no Configurator")?
                .status
        ))
    }

    async fn fails(&self, name: &str, parts: [&str; 2]) -> Result<()> {
        self.world.apply(&object(name)).await?;
        let failure = || async {
            let status = self.status().await?;
            let mut failures = status["failures"].as_array().into_iter().flatten();
            anyhow::Ok(
                failures
                    .find(|failure| failure["name"] == name)
                    .map(Value::to_string),
            )
        };
        self.world
            .until(name, || async { Ok(failure().await?.is_some()) })
            .await?;
        let failure = failure().await?.context("no failure")?;
        assert!(
            parts.iter().all(|part| failure.contains(part)) && !failure.contains("hidden"),
            "{failure}"
        );
        Ok(())
    }

    async fn writes(&self, name: &str, text: &str) -> Result<()> {
        self.world.apply(&object(name)).await?;
        let file = self.main.folder().join(name);
        self.world
            .until(name, || async {
                Ok(std::fs::read_to_string(&file).is_ok_and(|found| found == text))
            })
            .await
    }
}

/// Returns a script whose command runs until its control plane is removed, but for at most two minutes.
fn endless(stdin: Option<&str>) -> Value {
    shell(
        "echo started >> {name}; for i in $(seq 120); do [ -e {name} ] && sleep 1; done",
        stdin,
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_team_runs_only_permitted_commands_on_real_servers() -> Result<()> {
    let plain = |target, container: Option<&str>, program| {
        exec(
            target,
            json!({"container": container, "command": [program, "hidden"]}),
        )
    };
    let main = Some("main");
    let failing = [
        (
            "arguments",
            shell("printf '<%s>' \"$@\" >&2; exit 3", None),
            ["exit code 3", "<><a b&+;é>"],
        ),
        (
            "echo",
            shell("cat >&2; exit 4", Some("hidden")),
            ["ResourceMutation", "exit code 4"],
        ),
        (
            "pod",
            plain("team-a/gone", main, "sh"),
            ["ResourceNotFound", "did not start"],
        ),
        (
            "ambiguous",
            plain("team-a/db", None, "sh"),
            ["ResourceGeneric", "[main side]"],
        ),
        (
            "container",
            plain("team-a/db", Some("x"), "sh"),
            ["ResourceGeneric", "not valid"],
        ),
        (
            "program",
            plain("team-a/db", main, "absent"),
            ["ResourceGeneric", "did not start"],
        ),
        (
            "role",
            plain("team-a/closed", main, "sh"),
            ["ResourcePermission", "team-a:default"],
        ),
        (
            "policy",
            plain("team-a/db", main, "cat"),
            ["ResourcePermission", "ConfiguratorPolicy"],
        ),
        (
            "neighbor",
            plain("team-b/db", main, "sh"),
            ["ResourcePermission", "outside team-a"],
        ),
    ];
    let mut scripts = json!({"write": shell("cat >> {name} # hidden", Some("input")), "endless": endless(None), "fed": endless(Some("input"))});
    for (name, script, _) in &failing {
        scripts[name] = script.clone();
    }
    let stage = Stage::start(scripts, |builder| builder).await?;
    stage.writes("write", "input").await?;
    futures::future::try_join_all(failing.map(|(name, _, parts)| stage.fails(name, parts))).await?;
    let shows = |part: &'static str| {
        let stage = &stage;
        stage.world.until(part, move || async move {
            Ok(stage.status().await?.to_string().contains(part))
        })
    };
    shows("create pods/exec closed in team-a").await?;

    let request = PreviewRequest::new(key(), Subject::Applied(vec![object("write-plan")]));
    let preview = format!("{:?}", stage.world.previewer.plan(request).await?);
    assert!(
        preview.contains("exec sh in team-a/db (main)")
            && preview.contains("NoDryRun")
            && !preview.contains("hidden"),
        "{preview}"
    );
    assert!(!stage.main.folder().join("write-plan").exists());

    stage.writes("endless", "started\n").await?;
    stage.writes("fed", "started\n").await?;
    stage.plane.command(ServerAction::Kill, "kubelet").await?;
    tokio::try_join!(
        stage.fails("endless", ["OutcomeUnknown", "may have run"]),
        stage.fails("fed", ["OutcomeUnknown", "may have run"]),
        stage.fails("endless-down", ["ResourceMutation", "did not start"]),
        stage.fails("write-down", ["ResourceMutation", "did not start"]),
    )?;

    stage.allow(json!([])).await?;
    stage
        .fails(
            "write-lowered",
            ["ResourcePermission", "no rule that allows exec"],
        )
        .await?;
    stage.world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_outlasts_a_lease_but_not_a_handover_on_real_servers() -> Result<()> {
    let sharding = Sharding {
        shards: 1,
        lease: Duration::from_secs(6),
        ..Sharding::new("default", "host")
    };
    let mut scripts = json!({"slow": shell("sleep 4; exit 5", None), "endless": endless(None)});
    scripts["endless"]["requests"][0]["timeoutMs"] = json!(600_000);
    let stage = Stage::start(scripts, |builder| {
        builder.sharding(sharding).grace(Duration::from_secs(600))
    })
    .await?;
    stage
        .fails("slow", ["ResourceMutation", "exit code 5"])
        .await?;
    stage.writes("endless", "started\n").await?;
    tokio::time::timeout(stage.world.wait_timeout, stage.world.stop()).await?
}
