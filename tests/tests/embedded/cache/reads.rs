//! Where the answer to a read comes from.

use anyhow::Result;
use configurator_core::request::ObjectRef;
use configurator_host::preview::{PreviewRequest, Subject};
use serde_json::json;

use super::fixture::{Api, Stage, config_map, get, list, object, pass, read, spec};

const NONE: [&str; 0] = [];

#[tokio::test(start_paused = true)]
async fn the_request_overrides_the_default_of_the_configurator() -> Result<()> {
    for (default, cached, is_cached) in [
        (false, None, false),
        (false, Some(true), true),
        (true, None, true),
        (true, Some(false), false),
    ] {
        let requests = [
            read("get", json!({"name": "x", "cached": cached})),
            read("list", json!({"verb": "list", "cached": cached})),
        ];
        let stage = Stage::start(spec(default, false, &requests)).await?;
        stage.put("x", "1").await?;
        assert_eq!(stage.log.watches.take(), NONE);
        assert_eq!(stage.run("a").await?, ["x=1", "x=1"]);
        stage.log.requests.take();
        stage.put("x", "2").await?;
        assert_eq!(stage.run("b").await?, ["x=2", "x=2"]);
        assert_eq!(
            stage.log.requests.take().len(),
            if is_cached { 0 } else { 2 }
        );
        assert_eq!(stage.log.watches.take().is_empty(), !is_cached);
        assert_eq!(
            stage.world.metric_sum("configurator_read_cache_hits", ""),
            if is_cached { 4 } else { 0 }
        );
        assert_eq!(
            stage.condition("reader", "Cached").await?,
            if default { "True AsExpected" } else { "" }
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn cached_lists_equal_those_of_the_server() -> Result<()> {
    let selectors = [
        ("", ""),
        ("v=1", ""),
        ("v!=1", ""),
        ("v in (2,3),v=3", ""),
        ("v=1,w=1", ""),
        ("v>1", ""),
        ("v", "metadata.name!=y"),
        ("v==,=", ""),
        ("", "no=1"),
    ];
    let requests = Vec::from_iter(selectors.iter().enumerate().map(
        |(number, (labels, fields))| {
            read(
                &format!("list-{number}"),
                json!({"verb": "list", "labels": labels, "fields": fields}),
            )
        },
    ));
    let mut results = Vec::new();
    for is_cached in [false, true] {
        let stage = Stage::start(spec(is_cached, false, &requests)).await?;
        for (name, value) in [("z", "1"), ("x", "2"), ("y", "3")] {
            stage.put(name, value).await?;
        }
        results.push(stage.run("a").await?);
        assert_eq!(
            stage.world.metric_sum("configurator_read_cache_hits", ""),
            if is_cached { 7 } else { 0 }
        );
    }
    assert_eq!(results[0].len(), selectors.len());
    assert_eq!(results[0], results[1]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_watch_ends_when_it_has_neither_reads_nor_dependencies() -> Result<()> {
    for dependencies in [false, true] {
        let stage = Stage::start(spec(true, dependencies, &[get("x")])).await?;
        stage.put("x", "1").await?;
        stage.run("a").await?;
        assert_eq!(stage.open_watches(), 1);
        pass(620).await;
        assert_eq!(stage.open_watches(), u64::from(dependencies));
        stage.delete("ServiceAccount", "a").await?;
        pass(620).await;
        stage.log.watches.take();
        pass(620).await;
        assert_eq!(stage.log.watches.take(), NONE);
        assert_eq!(
            stage
                .world
                .metric_sum("configurator_read_cache_memory_bytes", ""),
            0
        );
        assert_eq!(stage.run("b").await?, ["x=1"]);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_run_sees_earlier_writes_that_the_watch_has_not_shown() -> Result<()> {
    let mut spec = spec(true, false, &[list("v=1"), get("x")]);
    spec["parameters"]["root"]["ifNamed"] = json!({
        "create": {"requests": [{"name": "write", "apply": config_map("x", "1")}]},
        "relabel": {"requests": [{"name": "write", "apply": config_map("x", "2"), "declarative": true}]},
        "delete": {"requests": [{"name": "write", "deleteConfigMap": "x"}]},
    });
    let stage = Stage::start(spec).await?;
    assert_eq!(stage.run("a").await?, ["", "ResourceNotFound"]);
    stage.set(Api::Lagging).await;
    stage.put("foreign", "1").await?;
    for (write, expected) in [
        ("create", ["x=1", "x=1"]),
        ("relabel", ["", "x=2"]),
        ("delete", ["", "ResourceNotFound"]),
        ("create-again", ["x=1", "x=1"]),
    ] {
        stage.run(write).await?;
        stage.log.requests.take();
        assert_eq!(
            stage.run(&format!("after-{write}")).await?,
            expected,
            "{write}"
        );
        assert_eq!(stage.log.requests.take(), NONE, "{write}");
    }
    pass(90).await;
    assert_eq!(
        stage.run("b").await?,
        ["foreign=1 x=1", "x=1"],
        "a watch that stays behind answers no more"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cached_absence_is_confirmed_before_a_prune_or_a_deletion() -> Result<()> {
    let keep =
        json!({"desired": {"entries": [{"name": "copy", "object": config_map("copy", "1")}]}});
    let removals = [
        json!({"desired": {"allowEmpty": true}}),
        json!({"requests": [{"name": "delete", "deleteConfigMap": "copy"}]}),
    ];
    for removal in removals {
        let mut spec = spec(true, false, &[get("source")]);
        spec["sets"] = json!({});
        spec["parameters"]["then"] = keep.clone();
        spec["parameters"]["then"]["ifError"] = removal;
        let stage = Stage::start(spec).await?;
        let touch = |value: &str| {
            let mut account = object("ServiceAccount", "default", "a");
            account["metadata"]["labels"] = json!({"v": value});
            stage.apply(account)
        };
        let has_deleted = || {
            stage
                .log
                .requests
                .take()
                .iter()
                .any(|line| line == "DELETE default/configmaps/copy")
        };
        stage.put("source", "1").await?;
        stage.run("a").await?;
        stage.delete("ConfigMap", "source").await?;
        stage.set(Api::Lagging).await;
        stage.put("source", "2").await?;
        touch("1").await?;
        pass(5).await;
        assert_eq!(stage.log.reads.take(), ["ResourceNotFound", "source=2"]);
        assert!(!has_deleted());
        stage.set(Api::Healthy).await;
        stage.delete("ConfigMap", "source").await?;
        touch("2").await?;
        assert!(has_deleted());
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn reads_go_to_the_server_while_the_watch_is_broken_or_forbidden() -> Result<()> {
    for (status, condition) in [(500, "False WatchFailed"), (403, "False WatchForbidden")] {
        let stage = Stage::start(spec(true, false, &[get("x")])).await?;
        stage.put("x", "1").await?;
        stage.run("a").await?;
        stage.set(Api::Refusing(status)).await;
        stage.put("x", "2").await?;
        assert_eq!(stage.run("b").await?, ["x=2"]);
        assert_eq!(stage.condition("reader", "Cached").await?, condition);
        stage.set(Api::Healthy).await;
        pass(120).await;
        stage.log.requests.take();
        assert_eq!(stage.run("c").await?, ["x=2"]);
        assert_eq!(stage.log.requests.take(), NONE);
        assert_eq!(
            stage.condition("reader", "Cached").await?,
            "True AsExpected"
        );
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_tenant_above_its_share_reads_from_the_server_and_leaves_room_for_others() -> Result<()> {
    let stage = Stage::start_with(spec(true, true, &[get("large")]), |builder| {
        builder.read_cache_memory(100_000)
    })
    .await?;
    let padded = |name: &str, value: &str, bytes: usize| {
        let mut object = config_map(name, value);
        object["data"]["padding"] = "x".repeat(bytes).into();
        object
    };
    stage.apply(padded("large", "1", 90_000)).await?;
    stage.apply(padded("small", "1", 30_000)).await?;
    assert_eq!(stage.run("a").await?, ["large=1"]);
    assert_eq!(
        stage.condition("reader", "Cached").await?,
        "False OverBudget"
    );
    stage
        .declare("neighbor", spec(true, false, &[get("small")]))
        .await?;
    assert_eq!(
        stage
            .world
            .metric_sum("configurator_read_cache_hits", "neighbor"),
        1
    );
    stage.apply(padded("large", "2", 90_000)).await?;
    assert_eq!(stage.log.reads.take(), ["small=1", "large=2"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn reading_one_secret_watches_only_that_secret() -> Result<()> {
    let stage = Stage::start(spec(
        true,
        true,
        &[read(
            "get",
            json!({"plural": "secrets", "kind": "Secret", "name": "login"}),
        )],
    ))
    .await?;
    stage.apply(object("Secret", "default", "login")).await?;
    assert_eq!(stage.run("a").await?, ["login="]);
    let watches = stage.log.watches.take();
    assert!(
        matches!(&watches[..], [only] if only.starts_with("default/secrets?") && only.contains("metadata.name%3Dlogin")),
        "{watches:?}"
    );
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn many_reads_share_one_watch_and_keep_their_dependencies() -> Result<()> {
    for (namespaces, most_opened) in [(1, 9), (60, 33)] {
        let stage = Stage::start(spec(true, true, &[get("{name}")])).await?;
        for number in 0..120 {
            let (namespace, name) = (format!("n{}", number % namespaces), format!("o{number}"));
            for object in [
                object("Namespace", "", &namespace),
                object("ConfigMap", &namespace, &name),
                object("ServiceAccount", &namespace, &name),
            ] {
                configurator_tests::world::apply(&stage.client, &object).await?;
            }
        }
        pass(5).await;
        assert_eq!(stage.log.runs.take().len(), 120);
        assert_eq!(
            stage.world.metric_sum("configurator_read_cache_hits", ""),
            120
        );
        assert_eq!(
            (stage.open_watches(), stage.log.watches.take().len()),
            (1, most_opened)
        );
        let mut changed = config_map("o0", "1");
        changed["metadata"]["namespace"] = "n0".into();
        stage.apply(changed).await?;
        assert_eq!(stage.log.runs.take(), ["o0: dependency configmaps n0/o0"]);
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn the_cache_answers_no_read_that_the_capabilities_refuse() -> Result<()> {
    let mut spec = spec(true, false, &[get("{name}")]);
    spec["capabilities"] = json!({"kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "names": ["open-*"], "verbs": ["get"]}]});
    let stage = Stage::start(spec).await?;
    stage.put("closed", "1").await?;
    for number in 0..10 {
        stage.run(&format!("open-{number}")).await?;
    }
    assert_eq!(
        stage.open_watches(),
        1,
        "the cache holds the whole namespace"
    );
    assert_eq!(stage.run("closed").await?, ["ResourcePermission"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_preview_reads_from_the_server_and_leaves_the_cache_alone() -> Result<()> {
    let mut spec = spec(true, true, &[get("x")]);
    spec["parameters"]["root"]["ifNamed"] = json!({"new": {"requests": [get("x"), {"name": "write", "apply": config_map("x", "dry")}]}});
    let stage = Stage::start(spec).await?;
    stage.run("a").await?;
    stage.log.requests.take();
    let subject = Subject::Applied(vec![object("ServiceAccount", "default", "new")]);
    let preview = stage
        .world
        .previewer
        .plan(PreviewRequest::new(
            ObjectRef::cluster_scoped("reader"),
            subject,
        ))
        .await?;
    assert!(json!(preview).to_string().contains("dry"), "{preview:?}");
    assert!(
        stage
            .log
            .requests
            .take()
            .iter()
            .any(|line| line == "GET default/configmaps/x")
    );
    assert_eq!(stage.run("b").await?, ["ResourceNotFound"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn one_name_in_many_namespaces_needs_one_watch_of_that_name() -> Result<()> {
    let stage = Stage::start(spec(true, true, &[get("x")])).await?;
    for number in 0..40 {
        let namespace = format!("n{number}");
        stage.apply(object("Namespace", "", &namespace)).await?;
        stage
            .apply(object("ServiceAccount", &namespace, "a"))
            .await?;
    }
    assert_eq!(stage.open_watches(), 1);
    assert!(
        stage
            .log
            .watches
            .take()
            .iter()
            .all(|watch| watch.contains("metadata.name%3Dx"))
    );
    stage.log.runs.take();
    stage.apply(object("ConfigMap", "n3", "x")).await?;
    assert_eq!(stage.log.runs.take(), ["a: dependency configmaps n3/x"]);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_watch_that_stays_forbidden_is_retried_rarely() -> Result<()> {
    let stage = Stage::start(spec(true, true, &[get("x")])).await?;
    stage.set(Api::Refusing(403)).await;
    stage.run("a").await?;
    pass(900).await;
    stage.log.watches.take();
    pass(900).await;
    let attempts = stage.log.watches.take();
    assert!((1..=8).contains(&attempts.len()), "{attempts:?}");
    stage.set(Api::Healthy).await;
    pass(320).await;
    assert_eq!(
        stage.condition("reader", "Cached").await?,
        "True AsExpected"
    );
    Ok(())
}
