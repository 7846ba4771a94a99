//! `Retry-After`, rate limits and links of endpoints, in virtual time.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::Result;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::result::{HttpResponse, SinkResponse};
use configurator_host::call_mode::CallMode;
use configurator_sinks::{Scope, Sink};
use configurator_tasks::clock::VirtualClock;
use configurator_tests::machine::{definition, step};
use configurator_tests::world::{StoreLocation, World};
use kube::api::{DeleteParams, ListParams};
use serde_json::{Value, json};
use tokio::time::{Instant, sleep};

use crate::controller::fixture::{config_maps, object, scripted};

const BASE: &str = "https://api.example/v1/";

/// Replaces the HTTP sink. A path such as `429-60` gets that status and `Retry-After`. With the query `?first`, only the first request does.
#[derive(Clone, Default)]
struct Server(Arc<Mutex<Vec<(Instant, String)>>>);

#[async_trait::async_trait]
impl Sink for Server {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        _: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let path = operation.endpoint().unwrap().url.replace(BASE, "");
        let mut all = self.0.lock().unwrap();
        let script = match path.strip_suffix("?first") {
            Some(_) if all.iter().any(|(_, earlier)| *earlier == path) => "",
            script => script.unwrap_or(&path),
        };
        all.push((Instant::now(), path.clone()));
        let (status, wait) = script.split_once('-').unwrap_or(("200", ""));
        let response = HttpResponse {
            status: status.parse().unwrap(),
            headers: vec![("retry-after".into(), wait.into())],
            body: br#"{"access_token": "hunter22"}"#.to_vec(),
        };
        Ok(SinkResponse {
            http_response: Some(response),
            ..SinkResponse::default()
        })
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}

impl Server {
    async fn start(configurator: &Value) -> Result<(Self, World)> {
        let server = Self::default();
        let clock = VirtualClock::starting_at("2026-01-01T00:00:00Z".parse()?);
        let world = World::start_at(&StoreLocation::default(), |builder| {
            builder
                .clock(clock)
                .call_mode(CallMode::Inline)
                .max_retry_after(Duration::from_secs(100))
                .http_sink(server.clone())
        })
        .await?;
        world.apply(&definition("Thing")).await?;
        world.apply(configurator).await?;
        sleep(Duration::from_secs(1)).await;
        Ok((server, world))
    }

    /// Lets ten minutes pass, and returns each request with its second.
    async fn requests(&self) -> String {
        sleep(Duration::from_mins(10)).await;
        let all = self.0.lock().unwrap();
        let lines = all
            .iter()
            .map(|(at, path)| format!("{:.0} {path}", (*at - all[0].0).as_secs_f64()));
        Vec::from_iter(lines).join(", ")
    }
}

fn get(target: &str) -> Value {
    json!({"name": target, "http": {"method": "GET", "url": format!("endpoint://{target}")}})
}

/// Returns a Configurator with one slot. Objects whose names start with `other` use another endpoint.
fn caller(requests: &[Value], rate_limit: Option<Value>) -> Value {
    let other = json!({"other": {"requests": [get("other/{name}")]}});
    let mut caller = scripted(
        "caller",
        json!({"serial": true, "requests": requests, "ifNamed": other}),
    );
    let spec = &mut caller["spec"];
    spec["concurrency"] = json!(1);
    spec["watch"]["resyncPeriod"] = json!("0s");
    spec["capabilities"]["http"] = json!([{"hosts": ["api.example"], "methods": ["GET"]}]);
    spec["endpoints"] = json!([{"name": "api", "url": BASE}, {"name": "other", "url": BASE}]);
    if let Some(limit) = rate_limit {
        spec["endpoints"][0]["rateLimit"] = limit;
    }
    caller
}

async fn create(world: &World, names: &[&str]) -> Result<()> {
    for name in names {
        world.apply(&object(name)).await?;
        sleep(Duration::from_millis(50)).await;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn retry_after_pauses_all_objects_but_no_other_endpoint() -> Result<()> {
    for (first, expected) in [
        ("429-60", "0 other, 60 a"),
        ("503-99999", "0 other, 100 a"),
        ("403-2", "1 other, 2 a"),
        ("202-60", "0 a, 0 other"),
    ] {
        let request = get("api/{name}");
        let (server, world) = Server::start(&caller(&[request], None)).await?;
        create(&world, &[first, "a", "other"]).await?;
        assert_eq!(server.requests().await, format!("0 {first}, {expected}"));
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_rate_limit_spaces_the_requests_after_a_burst_and_after_a_pause() -> Result<()> {
    for (burst, names, expected) in [
        (2, ["a", "b", "c", "d"], "0 a, 0 b, 1 c, 2 d"),
        (1, ["a", "429-4", "c", "d"], "0 a, 1 429-4, 5 c, 6 d"),
    ] {
        let mut caller = caller(
            &[get("api/{name}")],
            Some(json!({"requests": 1, "burst": burst})),
        );
        caller["spec"]["concurrency"] = json!(8);
        let (server, world) = Server::start(&caller).await?;
        create(&world, &names).await?;
        // The two requests that wait for the pause may go in either order.
        assert_eq!(
            server.requests().await.replace('d', "c"),
            expected.replace('d', "c")
        );
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn under_a_slow_limit_a_run_gets_all_its_pages_and_the_next_frees_its_slot() -> Result<()> {
    let mut outside = get("api@/v2/a");
    outside["onError"] = json!("catch");
    let pages = [get("api/{name}"), outside, get("api@/v1/{name}?2")];
    let (server, world) =
        Server::start(&caller(&pages, Some(json!({"requests": 1, "per": "1m"})))).await?;
    create(&world, &["a", "b"]).await?;
    sleep(Duration::from_secs(70)).await;
    create(&world, &["other"]).await?;
    let status = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?
        .get("caller")
        .await?
        .data["status"]
        .take();
    assert!(
        status["delayed"].to_string().contains("rateLimit"),
        "{status}"
    );
    assert_eq!(
        server.requests().await,
        "0 a, 60 a?2, 70 other, 120 b, 180 b?2"
    );
    world.stop().await
}

/// Returns a machine whose leaf with `once` posts to these paths in order.
fn once(paths: &[&str], rate_limit: Option<Value>) -> Value {
    let post = |path| json!({"name": path, "http": {"method": "POST", "url": format!("endpoint://api/{path}")}});
    let mut leaf = step(
        "call",
        json!({"serial": true, "requests": Vec::from_iter(paths.iter().map(post))}),
    );
    leaf["once"] = json!(true);
    let mut caller = caller(&[], rate_limit);
    let spec = &mut caller["spec"];
    spec["concurrency"] = json!(2);
    spec["capabilities"]["http"][0]["methods"] = json!(["POST"]);
    spec["watch"] = json!({"apiVersion": "example.org/v1", "kind": "Thing"});
    spec["parameters"] = json!({});
    spec.as_object_mut().unwrap().remove("chain");
    spec["machine"] = json!({"phases": [
        {"name": "Work", "onDone": "Done", "serial": [leaf]},
        {"name": "Done", "terminal": true},
    ]});
    caller
}

#[tokio::test(start_paused = true)]
async fn a_leaf_with_once_waits_instead_of_ending_as_unknown() -> Result<()> {
    let caller = once(&["{name}", "b"], Some(json!({"requests": 1, "per": "90s"})));
    let (server, world) = Server::start(&caller).await?;
    for name in ["429-60", "a"] {
        let metadata = json!({"namespace": "default", "name": name});
        world
            .apply(&json!({"apiVersion": "example.org/v1", "kind": "Thing", "metadata": metadata}))
            .await?;
        sleep(Duration::from_secs(1)).await;
    }
    // The refusal ends the first step, and the second waits for its turns.
    assert_eq!(server.requests().await, "0 429-60, 90 a, 180 b");
    world.stop().await
}

#[tokio::test]
async fn a_leaf_with_once_waits_for_its_login() -> Result<()> {
    let mut caller = once(&["a"], None);
    let metadata = json!({"namespace": "default", "name": "a"});
    caller["spec"]["endpoints"][0]["oauth2"] =
        json!({"tokenUrl": format!("{BASE}503-0"), "secret": metadata});
    let (server, world) = Server::start(&caller).await?;
    for object in [
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"client_id": "a", "client_secret": "b"}}),
        json!({"apiVersion": "example.org/v1", "kind": "Thing", "metadata": metadata}),
    ] {
        world.apply(&object).await?;
    }
    let count = |wanted: &str| {
        server
            .0
            .lock()
            .unwrap()
            .iter()
            .filter(|(_, path)| path == wanted)
            .count()
    };
    world
        .until("a second login", || async { Ok(count("503-0") > 1) })
        .await?;
    assert_eq!(count("a"), 0);
    caller["spec"]["endpoints"][0]["oauth2"]["tokenUrl"] = json!(format!("{BASE}token"));
    world.apply(&caller).await?;
    world
        .until("the request", || async { Ok(count("a") == 1) })
        .await?;
    world.stop().await
}

fn declarative(method: &str, path: &str) -> Value {
    json!({"name": path, "declarative": true, "http": {"method": method, "url": format!("endpoint://api/{path}")}})
}

/// Returns the ends of the reasons of all Events about declarative requests.
async fn reports(world: &World) -> Result<String> {
    let events = world
        .objects("events.k8s.io/v1", "Event", "default")
        .await?
        .list(&ListParams::default())
        .await?;
    let reasons = events.iter().filter_map(|event| {
        event.data["reason"]
            .as_str()?
            .strip_prefix("DeclarativeRequest")
    });
    let mut reasons = Vec::from_iter(reasons);
    reasons.sort_unstable();
    Ok(reasons.join(" "))
}

#[tokio::test(start_paused = true)]
async fn a_declarative_request_retries_a_refusal_and_reports_other_errors() -> Result<()> {
    for (method, path, requests, events) in [
        (
            "PUT",
            "429-60?first",
            "0 429-60?first, 60 429-60?first",
            "Delayed",
        ),
        ("PUT", "500-60", "0 500-60", "Failed"),
        ("PUT", "404-", "0 404-", "Failed"),
        ("DELETE", "404-", "0 404-", ""),
        ("PUT", "secret", "", "Delayed"),
    ] {
        let mut caller = caller(&[declarative(method, path)], None);
        caller["spec"]["capabilities"]["http"][0]["methods"] = json!([method]);
        if path == "secret" {
            caller["spec"]["endpoints"][0]["basicAuth"] =
                json!({"secret": {"namespace": "default", "name": "missing"}});
        }
        let (server, world) = Server::start(&caller).await?;
        create(&world, &["a"]).await?;
        assert_eq!(server.requests().await, requests);
        assert_eq!(reports(&world).await?, events, "{method} {path}");
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_declarative_write_reports_the_answer_of_a_gateway_as_unknown() -> Result<()> {
    for (path, expected) in [("502-?first", 1), ("500-?first", 0)] {
        let mut caller = caller(&[declarative("POST", path)], None);
        caller["spec"]["capabilities"]["http"][0]["methods"] = json!(["POST"]);
        let (server, world) = Server::start(&caller).await?;
        create(&world, &["a"]).await?;
        server.requests().await;
        let events = world.objects("events.k8s.io/v1", "Event", "default");
        let events = events.await?.list(&ListParams::default()).await?;
        let unknown = (events.iter()).filter(|event| event.data["reason"] == "OutcomeUnknown");
        assert_eq!(unknown.count(), expected, "{path}");
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_cleanup_sends_its_declarative_request_last_and_before_the_finalizer_goes() -> Result<()>
{
    let slow = json!({"requests": 1, "per": "1m"});
    for (put, delete, on_error, limit, requests, events) in [
        (
            "429-60",
            "gone",
            None,
            None,
            "0 429-60, 60 gone",
            "Delayed Dropped",
        ),
        ("put", "500-", None, Some(&slow), "0 put, 60 500-", "Failed"),
        (
            "put",
            "gone",
            Some("catch"),
            Some(&slow),
            "0 put, 60 gone",
            "",
        ),
        (
            "put",
            "429-60?first",
            None,
            None,
            "0 put, 0 429-60?first, 60 429-60?first",
            "",
        ),
    ] {
        let mut caller = caller(&[declarative("PUT", put)], limit.cloned());
        let mut delete = declarative("DELETE", delete);
        delete["onError"] = json!(on_error);
        let spec = &mut caller["spec"];
        spec["capabilities"]["http"][0]["methods"] = json!(["PUT", "DELETE"]);
        spec["deletion"] =
            json!({"by": "Finalizer", "phases": [{"name": "clean", "handler": "root"}]});
        spec["parameters"]["clean"] = json!({"requests": [delete]});
        let (server, world) = Server::start(&caller).await?;
        create(&world, &["a"]).await?;
        let objects = config_maps(&world).await?;
        objects.delete("a", &DeleteParams::default()).await?;
        sleep(Duration::from_secs(50)).await;
        assert!(objects.get_opt("a").await?.is_some(), "{requests}");
        assert_eq!(server.requests().await, requests);
        assert!(objects.get_opt("a").await?.is_none(), "{requests}");
        assert_eq!(reports(&world).await?, events, "{requests}");
        world.stop().await?;
    }
    Ok(())
}
