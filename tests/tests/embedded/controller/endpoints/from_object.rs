//! Endpoints whose URL, Secret and authority come from the watched object.

use configurator_tests::configurator::make_machine;

use super::*;

/// Returns a Configurator that watches none of the fields that its endpoint reads.
fn caller(server: &Server, target: &str) -> Value {
    let mut caller = server.caller(&[target], "fail");
    let spec = &mut caller["spec"];
    let fields = json!({"url": ".data.url", "secret": ".data.secret", "ca": ".data.ca"});
    spec["endpoints"] =
        json!([{"name": "db", "fromObject": fields, "header": {}, "clientCertificate": {}}]);
    spec["watch"]["fields"] = json!([".data.other"]);
    spec["retry"] = json!({"initialDelay": "100ms", "maxDelay": "200ms"});
    caller
}

fn database(server: &Server, name: &str, secret: &str) -> Value {
    let mut database = object(name);
    database["data"] = json!({"url": format!("https://{}/{name}", server.address), "secret": secret, "ca": server.ca});
    database
}

/// Returns the Secret `user-USER`, which allows this path.
fn secret(server: &Server, user: usize, path: &str) -> Value {
    let mut secret = server.secret(user);
    secret["metadata"]["name"] = json!(format!("user-{user}"));
    secret["metadata"]["annotations"] =
        json!({"configurator.dev/allowed-urls": format!("https://{}/{path}", server.address)});
    secret
}

async fn until_status(world: &World, part: &str) -> Result<()> {
    let api = world
        .objects("configurator.dev/v1alpha1", "ClusterConfigurator", "")
        .await?;
    world
        .until(part, || async {
            Ok(api.get("caller").await?.data["status"]
                .to_string()
                .contains(part))
        })
        .await
}

async fn until_request(world: &World, server: &Server, line: &str) -> Result<()> {
    world
        .until(line, || async {
            Ok(server.requests.borrow().iter().any(|found| found == line))
        })
        .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_credential_goes_only_where_and_while_its_owner_allows_it() -> Result<()> {
    let server = Server::start().await?;
    let world = server.world().await?;
    // After a 401, the host reads the Secret again within a second.
    let mut caller = caller(&server, "db/401");
    caller["spec"]["parameters"]["store"]["againAfterMs"] = json!(200);
    let mut forged = database(&server, "a", "user-1");
    forged["metadata"]["name"] = json!("forged");
    forged["data"]["ca"] = json!(format!("{}{}", server.ca, server.users[0].cert.pem()));
    for object in [
        secret(&server, 0, "a"),
        secret(&server, 1, "a"),
        database(&server, "a", "user-0"),
        database(&server, "ab", "user-1"),
        forged,
        caller,
    ] {
        world.apply(&object).await?;
    }
    until_status(
        &world,
        "user-1 does not exist or does not allow the base URL",
    )
    .await?;
    until_status(&world, "does not allow the object's certificate authority").await?;
    assert_eq!(results(&world).await?, ["/a/401 [redacted] Some(0)"]);
    assert!(
        server
            .requests
            .borrow()
            .iter()
            .all(|line| line == "/a/401 hunter22-0 Some(0)")
    );
    world.apply(&secret(&server, 1, "ab")).await?;
    world.apply(&secret(&server, 0, "withdrawn")).await?;
    until_request(&world, &server, "/ab/401 hunter22-1 Some(1)").await?;
    until_status(
        &world,
        "user-0 does not exist or does not allow the base URL",
    )
    .await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_machine_waits_until_its_object_is_corrected() -> Result<()> {
    let server = Server::start().await?;
    let world = server.world().await?;
    let mut caller = caller(&server, "db/200");
    let script = caller["spec"]["parameters"]["root"].take();
    make_machine(&mut caller, script);
    for object in [
        secret(&server, 0, ""),
        object("a"),
        database(&server, "b", "typo"),
        caller,
    ] {
        world.apply(&object).await?;
    }
    until_status(&world, "field .data.url must be set").await?;
    until_status(&world, "default/typo does not exist").await?;
    for name in ["a", "b"] {
        world.apply(&database(&server, name, "user-0")).await?;
        until_request(&world, &server, &format!("/{name}/200 hunter22-0 Some(0)")).await?;
    }
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_field_that_the_configurator_writes_starts_a_run() -> Result<()> {
    let server = Server::start().await?;
    let world = server.world().await?;
    let mut caller = caller(&server, "db/200");
    let mut completed = database(&server, "a", "user-0");
    completed["metadata"] = json!({"namespace": "default", "name": "a"});
    let scripts = &mut caller["spec"]["parameters"];
    scripts["root"]["requests"][0]["onError"] = json!("catch");
    scripts["store"] = json!({"requests": [{"name": "complete", "apply": completed}]});
    for object in [secret(&server, 0, ""), object("a"), caller] {
        world.apply(&object).await?;
    }
    until_request(&world, &server, "/a/200 hunter22-0 Some(0)").await?;
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_scoped_kind_cannot_name_a_secret() -> Result<()> {
    let (server, world) = (Server::start().await?, World::start().await?);
    let mut caller = caller(&server, "db/200");
    caller["spec"]["watch"]["kind"] = json!("Namespace");
    world.apply(&caller).await?;
    until_status(&world, "have no namespace for a Secret").await?;
    world.stop().await
}
