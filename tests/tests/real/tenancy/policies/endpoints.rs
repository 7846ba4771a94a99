//! Every guard applies to the endpoint that a team's object names.

use configurator_tests::endpoint::Endpoint;

use super::*;
use crate::tenancy::grant;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_endpoint_of_an_object_passes_every_guard_on_real_servers() -> Result<()> {
    let plane = ControlPlane::start(&ControlPlaneOptions::API).await?;
    let (open, internal, unlisted) = (
        Endpoint::start().await?,
        Endpoint::start().await?,
        Endpoint::start().await?,
    );
    let options = open.options()?;
    let world = World::start_on(plane.info().servers().await?, |builder| {
        builder.http(options)
    })
    .await?;
    create_team(&world, "team-a", json!({"tenant": "yes"})).await?;
    let mut rules = rules();
    rules["http"] =
        json!([{"hosts": [open.authority(), internal.authority()], "methods": ["GET"]}]);
    world
        .apply(&policy("teams", json!({"capabilities": rules})))
        .await?;
    let mut worker = team_configurator(
        &json!({"requests": [{"name": "r", "http": {"method": "GET", "url": "endpoint://db"}}]}),
    );
    let spec = &mut worker["spec"];
    spec["capabilities"] = json!({"http": [{"hosts": ["127.0.0.1:*"], "methods": ["GET"]}]});
    spec["endpoints"] = json!([{"name": "db", "fromObject": {"url": ".data.url", "secret": ".data.secret"}, "header": {}}]);
    spec["retry"] = json!({"initialDelay": "100ms", "maxDelay": "200ms"});
    world.apply(&worker).await?;
    until_message(&world, "PolicyDenied: spec.endpoints[0]").await?;

    let secrets =
        json!({"apiGroups": [""], "resources": ["secrets"], "names": ["db-*"], "verbs": ["get"]});
    rules["kubernetes"] = json!([rules["kubernetes"][0], secrets]);
    world
        .apply(&policy("teams", json!({"capabilities": rules})))
        .await?;
    let role = json!([{"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["db-a", "db-b", "other"], "verbs": ["get"]}]);
    grant(&world, "team-a", "secrets", "default", role).await?;
    let url = |server: &Endpoint| format!("http://{}", server.authority());
    let all = [&open, &internal, &unlisted].map(url).join(",");
    for (name, urls) in [
        ("db-a", &*all),
        ("db-b", ""),
        ("db-c", &all),
        ("other", &all),
    ] {
        let metadata = json!({"namespace": "team-a", "name": name, "annotations": {"configurator.dev/allowed-urls": urls}});
        world.apply(&json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": {"token": "hunter22"}})).await?;
    }
    let cases = [
        ("allowed", &open, "db-a", ""),
        (
            "consent",
            &open,
            "db-b",
            "db-b does not exist or does not allow",
        ),
        ("role", &open, "db-c", "cannot read the Secret team-a/db-c"),
        ("name", &open, "other", "names: [other]"),
        ("address", &internal, "db-a", "http_internal_hosts"),
        ("host", &unlisted, "db-a", unlisted.authority()),
    ];
    for (name, server, secret, _) in cases {
        let mut database = object(name);
        database["data"] = json!({"url": url(server), "secret": secret});
        world.apply(&database).await?;
    }
    world
        .until("the allowed request", || async {
            Ok(!open.keys().is_empty())
        })
        .await?;
    for (name, _, _, message) in cases {
        world
            .until(name, || async {
                Ok(json!(status(&world).await?).to_string().contains(message))
            })
            .await?;
    }
    assert!(
        until_failed(&world, "host")
            .await?
            .contains("ConfiguratorPolicy teams")
    );
    assert_eq!(
        [&open, &internal, &unlisted].map(|server| server.keys().len()),
        [1, 0, 0]
    );
    world.stop().await
}
