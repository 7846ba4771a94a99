//! Handlers that misbehave or exceed a limit.

use anyhow::{Context as _, Result};
use configurator_resource::ClusterConfigurator;
use configurator_tests::world::World;
use expect_test::{Expect, expect};
use kube::api::Api;
use serde_json::json;

use crate::controller::fixture::{has_key, object, put, scripted, until_reason};

/// Returns the failure of an object whose handler misbehaves as `misbehavior` specifies. Checks that another Configurator still handles the
/// object.
async fn misbehave(misbehavior: &str) -> Result<String> {
    let world = World::start().await?;
    let mut configurator = scripted("bad", json!({"misbehave": misbehavior}));
    configurator["spec"]["retry"] = json!({"maxAttempts": 1});
    configurator["spec"]["limits"] = json!({"memory": "64Mi", "outputSize": "8Mi"});
    // On a busy computer, a short deadline would end the other misbehaviors before they reach their own limits.
    if misbehavior == "loop" {
        configurator["spec"]["limits"]["deadline"] = json!("300ms");
    }
    world.apply(&object("web")).await?;
    world.apply(&configurator).await?;
    world
        .apply(&scripted(
            "good",
            json!({"requests": [put("made", "made-{name}")]}),
        ))
        .await?;
    world.settled(&["bad", "good"]).await?;
    assert!(
        has_key(&world, "basic/made-web").await?,
        "its neighbor is handled"
    );
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    let failures = || async {
        Ok::<_, anyhow::Error>(api.get("bad").await?.status.unwrap_or_default().failures)
    };
    world
        .until("the object fails permanently", || async {
            Ok(!failures().await?.is_empty())
        })
        .await?;
    let failure = failures().await?.remove(0);
    world.stop().await?;
    Ok(format!("{}: {}", failure.kind, failure.message))
}

async fn check(misbehavior: &str, expected: Expect) -> Result<()> {
    let message = misbehave(misbehavior)
        .await
        .with_context(|| misbehavior.to_owned())?;
    let message = message.lines().next().unwrap_or_default();
    // The amount used differs between runs. On a busy machine, a loop reaches the wall time limit before the CPU time limit.
    let message = message.split(": it used").next().unwrap_or_default();
    let message = message.split(": it took").next().unwrap_or_default();
    expected.assert_eq(message);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_misbehaving_handler_is_reported_and_affects_nothing_else() -> Result<()> {
    check("panic", expect!["RetryExceedLimit: still failing after 1 attempt: the handler trapped: wasm trap: wasm `unreachable` instruction executed"]).await?;
    check("loop", expect!["RetryExceedLimit: still failing after 1 attempt: the handler exceeded its deadline of 300ms"]).await?;
    check("recurse", expect!["RetryExceedLimit: still failing after 1 attempt: the handler's stack overflowed: too many nested calls"]).await?;
    check("allocate", expect!["RetryExceedLimit: still failing after 1 attempt: the handler exceeded its memory limit of 67108864 bytes: it asked for 67436544 bytes of memory in total"]).await?;
    check("largeOutput", expect!["ResourceGeneric: the output has 34603008 bytes or more; limits.outputSize allows 8388608"]).await?;
    check("largeStatus", expect!["ResourceGeneric: a status has 1000014 bytes; the host's setting max_status_size allows 65536"]).await?;
    check(
        "sameNames",
        expect![[r#"ResourceGeneric: the output is invalid: two requests are named "twice""#]],
    )
    .await?;
    check("invalidJson", expect!["ResourceGeneric: the output is invalid: statuses: status is not well-formed JSON: EOF while parsing a value at line 1 column 10"]).await?;
    check("deepJson", expect!["ResourceGeneric: the output is invalid: statuses: status is nested more than 100 levels deep (at byte 100)"]).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn statuses_of_several_phases_are_limited_together() -> Result<()> {
    let world = World::start().await?;
    let part = "x".repeat(40_000);
    let mut configurator = scripted("large", json!({"status": {"message": part}}));
    configurator["spec"]["watch"]["kind"] = json!("Pod");
    configurator["spec"]["chain"]["phases"] =
        json!([{"name": "root"}, {"name": "second", "handler": "root"}]);
    configurator["spec"]["parameters"]["second"] = json!({"status": {"reason": part}});
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "web", "namespace": "default", "labels": {"handled": "yes"}},
        "spec": {"containers": [{"name": "main", "image": "main"}]},
    });
    world.apply(&pod).await?;
    world.apply(&configurator).await?;
    let api: Api<ClusterConfigurator> = Api::all(world.client.clone());
    let failures = || async {
        let status = api.get("large").await?.status.unwrap_or_default();
        Ok::<_, anyhow::Error>(status.failures)
    };
    world
        .until("the object fails permanently", || async {
            Ok(!failures().await?.is_empty())
        })
        .await?;
    expect![
        "the status of default/web has 80026 bytes; the host's setting max_status_size allows 65536"
    ]
    .assert_eq(&failures().await?.remove(0).message);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn events_are_published_although_their_status_is_refused_permanently() -> Result<()> {
    let world = World::start().await?;
    let mut configurator = scripted(
        "refused",
        json!({"status": {"unknown": 1}, "event": "hello"}),
    );
    configurator["spec"]["watch"]["kind"] = json!("Namespace");
    configurator["spec"]["retry"] = json!({"maxAttempts": 2, "initialDelay": "10ms"});
    world
        .apply_yaml(
            "{apiVersion: v1, kind: Namespace, metadata: {name: a, labels: {handled: 'yes'}}}",
        )
        .await?;
    world.apply(&configurator).await?;
    until_reason(&world, "refused", "Degraded", "ObjectsFailed").await?;
    let events = world
        .objects("events.k8s.io/v1", "Event", "default")
        .await?;
    world
        .until("the Event", || async {
            let events = events.list(&Default::default()).await?;
            Ok(events
                .iter()
                .any(|event| event.data["reason"] == "Scripted"))
        })
        .await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn excess_log_lines_are_dropped_and_the_run_continues() -> Result<()> {
    let world = World::start().await?;
    world.apply(&object("web")).await?;
    world
        .apply(&scripted("loud", json!({"misbehave": "floodLog"})))
        .await?;
    world.settled(&["loud"]).await?;
    let dropped = world.metric("configurator_guest_log_lines_dropped_total");
    assert!(!dropped.ends_with(" 0") && !dropped.is_empty(), "{dropped}");
    world.stop().await
}
