//! Sites with an account on an outside server, which is slow, loses responses, and may or may not honor idempotency keys.
//!
//! When a Site is ready, the server holds what its handler last asked for, exactly once, or an Event has said that it may not. A server never
//! gets a duplicate, unless it is declared to honor keys.

mod cleanups;
mod passwords;
mod renewals;
mod server;
mod writes;

use anyhow::{Result, ensure};
use base64::prelude::{BASE64_STANDARD, Engine as _};
use configurator_cluster::objects::{self, items};
use configurator_host::shards::Sharding;
use configurator_tests::configurator;
use configurator_tests::world::{World, apply};
use kube::api::{Api, DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use serde_json::{Value, json};

use self::server::{Server, TOKEN, Trouble};
use crate::everyday::promises::dice::Dice;
use crate::everyday::promises::{SITE, definition, replay};
use crate::everyday::stage::{Stage, object};
use crate::everyday::{CONFIGURATOR, pass};
use crate::sets::previewing::merged;
use crate::sets::scene::CONFIG_MAP;

const NAMESPACE: &str = "shop";
const SECRET: (&str, &str) = ("v1", "Secret");

#[test]
fn a_ready_site_agrees_with_the_server() -> Result<()> {
    for seed in configurator_tiers::seeds(6, 300) {
        let played = replay::runtime(seed)?.block_on(play(seed));
        played.map_err(|error| error.context(format!("the seed {seed}")))?;
    }
    Ok(())
}

async fn play(seed: u64) -> Result<()> {
    let dice = Dice::new(seed);
    // Six consecutive seeds have all declarations, with one host and with two.
    let keys = [json!("Ignored"), json!("Honored"), Value::Null][(seed % 3) as usize].clone();
    let hosts: &[&str] = if seed.is_multiple_of(2) {
        &[""]
    } else {
        &["a", "b"]
    };
    let mut scene = Scene::start(keys.clone(), json!({}), hosts).await?;
    let sites = ["ada", "bob", "cy"];
    let mut text = 0;
    // Without lost responses, no Event excuses a difference.
    let is_definite = dice.one_in(2);
    scene.set_source(text).await?;
    for step in 0..12 {
        let troubles = [
            Trouble::Rejected,
            Trouble::FailsLater,
            Trouble::Large(dice.pick(&[1, 100_000, 2_000_000])),
            Trouble::Error,
            Trouble::Down,
            Trouble::Status(dice.pick(&[301, 307, 401, 404, 409])),
            Trouble::Slow(40),
            Trouble::Slow(3),
            Trouble::LostResponse,
            Trouble::LostRequest,
            Trouble::Unclear(dice.pick(&[302, 408, 504])),
            Trouble::Overloaded,
        ];
        scene.expect(&[dice.pick(&troubles[..if is_definite { 6 } else { troubles.len() }])]);
        scene.server.state().ping = dice.pick(&[None, Some(Trouble::Error), Some(Trouble::Down)]);
        match dice.below(5) {
            // Each Site arrives in troubled times.
            draw if step < sites.len() || draw == 0 => {
                let look_up = dice.pick(&["Get", "MarkedPost"]);
                let spec = json!({"lookUp": look_up, "hasTime": dice.one_in(2), "source": "source", "reload": "Sent", "skipsEqual": dice.one_in(2)});
                scene.site(sites[step % sites.len()], spec).await?;
            }
            1 => scene.restart(dice.one_in(2)).await?,
            _ => {
                // The texts recur, so that a request may equal an earlier one.
                text = dice.below(3);
                scene.set_source(text).await?;
            }
        }
        dice.pause(&[0, 30, 2_000, 9_000, 50_000]).await;
        if dice.one_in(4) {
            scene.restart(true).await?;
        }
    }
    scene.server.state().troubles.clear();
    scene.server.state().ping = None;
    pass(300).await;
    // The server is quiet, so a person can safely release what waits.
    scene.retry().await?;
    pass(400).await;
    for site in sites {
        if scene
            .condition(site)
            .await?
            .contains(r#"--resend \"create"#)
        {
            scene.resend(site, "create").await?;
            pass(120).await;
        }
        // A write may have started to wait for a person since the last retry.
        scene.retry().await?;
        pass(120).await;
        let (users, warnings) = (
            scene.server.users(site),
            scene.events("OutcomeUnknown", site).await?,
        );
        let has_warning = |request: &str| warnings.iter().any(|message| message.contains(request));
        let setting = scene.server.state().settings.get(site).cloned();
        let log = Vec::from_iter(
            scene
                .server
                .state()
                .log
                .iter()
                .map(|(line, key, _)| format!("{line} {key:.4}")),
        );
        let condition = scene.condition(site).await?;
        let report = format!(
            "{keys} {site}: {condition}, {users} users, {setting:?} for {text}, {warnings:#?} {log:?}"
        );
        ensure!(condition.starts_with("Ready"), "{report}");
        ensure!(
            users == 1 || users > 1 && keys == "Honored" && has_warning("create"),
            "{report}"
        );
        ensure!(
            setting == Some(text.to_string())
                || has_warning("setting")
                || has_warning("arrives late"),
            "{report}"
        );
        let live = scene.server.state().live.get(site).cloned();
        let is_excused = has_warning("may have taken effect") || has_warning("arrives late");
        ensure!(
            live == Some(text.to_string()) || is_excused,
            "the server runs {live:?}; {report}"
        );
    }
    Ok(())
}

struct Scene {
    stage: Stage,
    server: Server,
    names: &'static [&'static str],
    hosts: Vec<World>,
    starts: u32,
}

impl Scene {
    /// Starts a host for each name. `keys` is what the endpoint states, and `changes` a merge patch for the Configurator's spec.
    async fn start(keys: Value, changes: Value, names: &'static [&'static str]) -> Result<Self> {
        let stage = Stage::open(None, NAMESPACE).await?;
        let server = Server::default();
        server.state().honors_keys = keys == "Honored";
        let header = json!({"secret": {"name": "api", "namespace": NAMESPACE}});
        let mut endpoint = json!({"name": "api", "url": "https://api.example", "header": header});
        json_patch::merge(&mut endpoint, &json!({"idempotencyKeys": keys}));
        let maps = json!({"apiGroups": [""], "resources": ["configmaps"], "namespaces": ["*"], "verbs": ["get"]});
        let spec = json!({
            "watch": {"apiVersion": SITE.0, "kind": SITE.1},
            "module": {"file": "everyday.wasm"},
            "chain": {"phases": [{"name": "account"}]},
            "statusConditions": true,
            "cache": {"reads": true, "dependencies": true},
            "endpoints": [endpoint],
            "capabilities": {"http": [{"hosts": ["*.example"], "methods": ["*"]}], "kubernetes": [maps]},
        });
        let namespace = object(("v1", "Namespace"), NAMESPACE, json!({}));
        for object in [
            definition(),
            namespace,
            configurator::of("sites", merged(spec, changes)),
        ] {
            apply(&stage.client, &object).await?;
        }
        stage
            .apply(object(
                SECRET,
                "api",
                json!({"data": {"token": BASE64_STANDARD.encode(TOKEN)}}),
            ))
            .await?;
        let mut scene = Self {
            stage,
            server,
            names,
            hosts: Vec::new(),
            starts: 0,
        };
        scene.restart(false).await?;
        pass(40).await;
        Ok(scene)
    }

    /// Ends the oldest host, and starts those that are missing.
    async fn restart(&mut self, is_killed: bool) -> Result<()> {
        match (self.hosts.is_empty(), is_killed) {
            (true, _) => {}
            (false, true) => self.hosts.remove(0).kill().await?,
            (false, false) => self.hosts.remove(0).stop().await?,
        }
        while self.hosts.len() < self.names.len() {
            let name = self.names[self.starts as usize % self.names.len()];
            self.starts += 1;
            let host = self.stage.start_host(|builder| {
                let builder = builder
                    .client(self.stage.client.clone())
                    .http_sink(self.server.clone())
                    .incarnation(self.starts);
                let server = self.server.clone();
                let builder = builder.decorate_sinks(|mut sinks| {
                    let inner = sinks.kubernetes;
                    sinks.kubernetes = std::sync::Arc::new(server::Cluster { server, inner });
                    sinks
                });
                match name {
                    "" => builder,
                    name => builder.sharding(Sharding {
                        shards: 2,
                        ..Sharding::new("default", name)
                    }),
                }
            });
            let host = host.await?;
            self.hosts.push(host);
        }
        Ok(())
    }

    fn expect(&self, troubles: &[Trouble]) {
        self.server.state().troubles.extend(troubles);
    }

    async fn site(&self, name: &str, spec: Value) -> Result<()> {
        self.stage
            .apply(object(SITE, name, json!({"spec": spec})))
            .await
    }

    async fn set_source(&self, text: usize) -> Result<()> {
        self.stage
            .apply(object(
                CONFIG_MAP,
                "source",
                json!({"data": {"text": text.to_string()}}),
            ))
            .await
    }

    async fn delete(&self, kind: (&str, &str), name: &str) -> Result<()> {
        self.stage
            .api(kind)
            .await?
            .delete(name, &DeleteParams::background())
            .await?;
        Ok(())
    }

    async fn retry(&self) -> Result<()> {
        self.annotate("configurator.dev/retry", self.stage.now().to_string())
            .await
    }

    async fn resend(&self, site: &str, request: &str) -> Result<()> {
        let resend = json!({"object": format!("{NAMESPACE}/{site}"), "request": request, "time": self.stage.now().to_string()});
        self.annotate("configurator.dev/resend", resend.to_string())
            .await
    }

    async fn annotate(&self, name: &str, value: String) -> Result<()> {
        let patch = json!({"metadata": {"annotations": {name: value}}});
        let api = self.stage.api(CONFIGURATOR).await?;
        api.patch("sites", &PatchParams::default(), &Patch::Merge(patch))
            .await?;
        Ok(())
    }

    /// Returns the type and the message of the Site's conditions that are true.
    async fn condition(&self, name: &str) -> Result<String> {
        let site = self.stage.get(SITE, name).await?;
        let conditions = items(&site, "/status/conditions")
            .iter()
            .filter(|one| one["status"] == "True");
        Ok(conditions
            .map(|one| format!("{} {}", objects::text(one, "/type"), one["message"]))
            .collect())
    }

    async fn is_ready(&self, name: &str) -> Result<bool> {
        Ok(self.condition(name).await?.starts_with("Ready"))
    }

    /// Returns the messages of the Events with this reason about the object with this name.
    async fn events(&self, reason: &str, name: &str) -> Result<Vec<String>> {
        let kind = kube::api::ApiResource::erase::<k8s_openapi::api::core::v1::Event>(&());
        let api = Api::<DynamicObject>::all_with(self.stage.client.clone(), &kind);
        let events = api
            .list(&ListParams::default())
            .await?
            .items
            .into_iter()
            .map(|event| event.data);
        let events = events
            .filter(|event| event["reason"] == reason && event["involvedObject"]["name"] == name);
        Ok(events.map(|event| event["message"].to_string()).collect())
    }
}
