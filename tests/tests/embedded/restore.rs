//! Objects that return from a backup with new uids wait, and continue after `carry_over`.

mod held;
mod unclaimed;

use anyhow::Result;
use configurator_host::internal::restore::{Options, Outcome, carry_over};
use configurator_tests::configurator;
use configurator_tests::endpoint::Endpoint;
use configurator_tests::machine::{Machine, definition, step, steps};
use configurator_tests::world::{Servers, StoreLocation, World, until};
use kube::api::{
    Api, ApiResource, DeleteParams, DynamicObject, GroupVersionKind, ListParams, Patch,
    PatchParams, PostParams,
};
use serde_json::{Value, json};

const MARK: &str = "identity.configurator.dev/things";
const CONFIGURATOR: &str = "ClusterConfigurator";

struct Site {
    servers: Servers,
    endpoint: Endpoint,
}

impl Site {
    async fn new() -> Result<Self> {
        Ok(Self {
            servers: StoreLocation::default().open().await?,
            endpoint: Endpoint::start().await?,
        })
    }

    async fn start(&self) -> Result<World> {
        let options = self.endpoint.options()?;
        World::start_on(self.servers.clone(), |builder| builder.http(options)).await
    }

    /// Runs a host until it has handled the Thing `one`.
    async fn prepare(&self, mut spec: Value) -> Result<()> {
        if spec["watch"].is_null() {
            spec["watch"] = json!({"apiVersion": "example.org/v1", "kind": "Thing"});
            spec["statusConditions"] = json!(true);
        }
        spec["module"] = json!({"file": "scripted.wasm"});
        spec["capabilities"] = json!({
            "kubernetes": [{"apiGroups": ["", "batch"], "resources": ["configmaps", "jobs", "pods"], "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]}],
            "secretstore": [{"names": ["*"], "verbs": ["get", "create", "update", "delete"]}],
            "http": [{"hosts": [self.endpoint.authority()], "methods": ["POST"]}],
        });
        let world = self.start().await?;
        world.apply(&definition("Thing")).await?;
        world.apply(&thing()).await?;
        world.apply(&configurator::of("things", spec)).await?;
        world.settled(&["things"]).await?;
        world.stop().await
    }

    fn post(&self, body: &str) -> Value {
        json!({"requests": [{"name": "send", "http": {"method": "POST", "url": format!("http://{}/", self.endpoint.authority()), "body": body}}]})
    }

    fn set(&self) -> Value {
        let page = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "{name}"}, "data": {"a": "1"}});
        let entries =
            json!([{"name": "page", "object": page}, {"name": "password", "secret": "{name}"}]);
        json!({
            "chain": {"phases": [{"name": "root"}]}, "sets": {"undo": {}},
            "parameters": {"root": {"desired": {"entries": entries, "preTerminate": self.post("bye")["requests"]}}},
        })
    }

    fn flow(&self, location: &str) -> Value {
        let mut charge = step("charge", self.post("charge"));
        charge["once"] = json!(true);
        let serial = [
            charge,
            steps("pause", json!([{"wait": {"signals": ["go"]}}, {}])),
            step("ship", self.post("ship")),
        ];
        json!({"machine": {"state": {"in": location}, "phases": [{"name": "Work", "onDone": "Done", "serial": serial}, {"name": "Done", "terminal": true}]}})
    }

    fn api(&self, kind: &str) -> Api<DynamicObject> {
        let (group, version) = match kind {
            "Thing" => ("example.org", "v1"),
            "ConfigMap" | "Namespace" | "Pod" => ("", "v1"),
            "Job" => ("batch", "v1"),
            _ => ("configurator.dev", "v1alpha1"),
        };
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, kind));
        let namespace = if [CONFIGURATOR, "Namespace"].contains(&kind) {
            ""
        } else {
            "default"
        };
        configurator_cluster::objects::api_for(
            self.servers.cluster.client.clone(),
            &resource,
            namespace,
        )
    }

    async fn all(&self, kind: &str) -> Result<Vec<Value>> {
        let (api, mut all) = (self.api(kind), Vec::new());
        for object in api.list(&ListParams::default()).await? {
            all.extend(
                api.get_opt(&object.metadata.name.unwrap())
                    .await?
                    .map(|object| json!(object)),
            );
        }
        Ok(all)
    }

    async fn patch(&self, kind: &str, name: &str, patch: Value) -> Result<()> {
        self.api(kind)
            .patch(name, &PatchParams::default(), &Patch::Merge(patch))
            .await?;
        Ok(())
    }

    /// Removes all objects of these kinds, and returns them.
    async fn lose(&self, kinds: &[&str]) -> Result<Vec<Value>> {
        let mut backup = Vec::new();
        for kind in kinds {
            for object in self.all(kind).await? {
                let name = object["metadata"]["name"].as_str().unwrap();
                self.patch(kind, name, json!({"metadata": {"finalizers": null}}))
                    .await?;
                self.api(kind)
                    .delete(name, &DeleteParams::default())
                    .await?;
                backup.push(object);
            }
        }
        Ok(backup)
    }

    async fn restore(&self, backup: Vec<Value>) -> Result<()> {
        for mut object in backup {
            object.as_object_mut().unwrap().remove("status");
            let kept = ["name", "namespace", "labels", "annotations", "finalizers"];
            object["metadata"]
                .as_object_mut()
                .unwrap()
                .retain(|name, _| kept.contains(&&**name));
            let api = self.api(object["kind"].as_str().unwrap());
            api.create(&PostParams::default(), &serde_json::from_value(object)?)
                .await?;
        }
        Ok(())
    }

    async fn machine(&self) -> Result<Machine> {
        Machine::of(
            &self.servers.cluster.client,
            "things",
            "example.org/v1",
            "Thing",
            "default",
        )
        .await
    }

    async fn until_reason(&self, name: &str, reason: &str) -> Result<()> {
        self.machine()
            .await?
            .until(name, reason, |thing| {
                thing["status"]["conditions"][0]["reason"] == reason
            })
            .await
    }

    /// Calls `carry_over`, and checks a part of its report.
    async fn carry(&self, expected: &str, decide: impl FnOnce(&mut Options)) -> Result<()> {
        let mut options = Options::default();
        decide(&mut options);
        let Servers {
            cluster,
            config,
            secrets,
            ..
        } = self.servers.clone();
        let report = carry_over(&cluster.client, config, secrets, &options).await?;
        let outcomes: Vec<Outcome> = report
            .objects
            .into_iter()
            .map(|(_, outcome)| outcome)
            .collect();
        assert!(format!("<{outcomes:?}>").contains(expected), "{outcomes:?}");
        Ok(())
    }
}

fn thing() -> Value {
    json!({"apiVersion": "example.org/v1", "kind": "Thing", "metadata": {"name": "one", "namespace": "default"}})
}

fn accept_all(options: &mut Options) {
    options.accept = vec!["*".into()];
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_set_survives_two_restores_without_a_write_to_its_members() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.set()).await?;
    let secrets = &site.servers.secrets;
    let before = (secrets.list().await?, secrets.get("one").await?);
    for _ in 0..2 {
        let late = site.lose(&["ObjectSet", "ConfigMap"]).await?;
        let early = site.lose(&[CONFIGURATOR, "Thing"]).await?;
        let world = site.start().await?;
        site.restore(early).await?;
        site.until_reason("one", "Restored").await?;
        until("the Configurator reports the hold", || async {
            Ok(json!(site.all(CONFIGURATOR).await?)
                .to_string()
                .contains("ObjectsRestored"))
        })
        .await?;
        assert_eq!(world.metric_sum("configurator_objects_restored", ""), 1);
        site.carry("its ObjectSet is missing", |_| {}).await?;
        site.restore(late).await?;
        let members = site.all("ConfigMap").await?;
        site.carry("Carried", |options| options.is_dry_run = true)
            .await?;
        site.carry("Carried", |_| {}).await?;
        site.until_reason("one", "Succeeded").await?;
        site.carry("<[]>", |_| {}).await?;
        assert_eq!(site.all("ConfigMap").await?, members);
        assert_eq!((secrets.list().await?, secrets.get("one").await?), before);
        site.patch("ConfigMap", "one", json!({"data": {"a": "drift"}}))
            .await?;
        until("the watch shows the member", || async {
            Ok(site.api("ConfigMap").get("one").await?.data["data"]["a"] == "1")
        })
        .await?;
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_deletion_of_an_unmarked_restored_owner_waits_for_its_set() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.set()).await?;
    site.patch("Thing", "one", json!({"metadata": {"annotations": null}}))
        .await?;
    site.restore(site.lose(&["ObjectSet", "Thing", CONFIGURATOR]).await?)
        .await?;
    site.api("Thing")
        .delete("one", &DeleteParams::default())
        .await?;
    let world = site.start().await?;
    site.until_reason("one", "Restored").await?;
    world.settled(&["things"]).await?;
    site.carry("Carried", |_| {}).await?;
    until("the owner is gone", || async {
        Ok(site.all("Thing").await?.is_empty())
    })
    .await?;
    assert!(site.all("ObjectSet").await?.is_empty() && !world.has_secret("one").await?);
    assert_eq!(site.endpoint.effects(), ["bye"]);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_missing_secret_or_an_altered_inventory_keeps_the_hold() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.set()).await?;
    site.restore(site.lose(&["Thing"]).await?).await?;
    site.servers.secrets.delete("one").await?;
    site.carry("may get a new value; complete", |_| {}).await?;
    let mut pages = site.lose(&["ObjectSet"]).await?;
    pages[0]["spec"]["members"][0]["name"] = json!("another");
    site.restore(pages).await?;
    site.carry("was altered", accept_all).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn copies_and_recreated_owners_start_as_new_objects() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.set()).await?;
    let world = site.start().await?;
    let mut exported = site.all("Thing").await?;
    site.api("Thing")
        .delete("one", &DeleteParams::default())
        .await?;
    until("the owner is gone", || async {
        Ok(site.all("Thing").await?.is_empty())
    })
    .await?;
    for name in ["one", "copy"] {
        exported[0]["metadata"]["name"] = json!(name);
        site.restore(exported.clone()).await?;
        site.until_reason(name, "Succeeded").await?;
    }
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_continues_from_each_location_and_repeats_no_command() -> Result<()> {
    for location in ["Status", "ConfigMap", "ConfigStore"] {
        let site = Site::new().await?;
        site.prepare(site.flow(location)).await?;
        let status = json!({"status": site.all("Thing").await?[0]["status"]});
        let late = site.lose(&["ConfigMap", "Thing"]).await?;
        site.restore(site.lose(&[CONFIGURATOR]).await?).await?;
        // This host finds records without their object.
        let world = site.start().await?;
        world.settled(&["things"]).await?;
        site.restore(late).await?;
        site.until_reason("one", "Restored").await?;
        site.api("Thing")
            .patch_status("one", &PatchParams::default(), &Patch::Merge(status))
            .await?;
        let machine = site.machine().await?;
        let restart = machine
            .create_command(
                "one",
                "Restart",
                json!({"target": {"kind": "Thing", "name": "one"}}),
            )
            .await?;
        site.carry("Carried([\"machine in the phase Work\"])", |_| {})
            .await?;
        machine
            .command("one", "Signal", json!({"signal": {"name": "go"}}))
            .await?;
        site.until_reason("one", "Succeeded").await?;
        assert!(machine.commands().get_opt(&restart).await?.is_none());
        assert_eq!(site.endpoint.keys().len(), 2, "{location}");
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flow_without_progress_waits_for_a_person() -> Result<()> {
    for (skipped, requests) in [(&["pause", "charge"][..], 2), (&["pause"], 3)] {
        let site = Site::new().await?;
        site.prepare(site.flow("Status")).await?;
        site.restore(site.lose(&["Thing", CONFIGURATOR]).await?)
            .await?;
        let world = site.start().await?;
        site.carry("the last recorded phase is Work", accept_all)
            .await?;
        site.carry("halted", |options| {
            options.phases = vec![("*".into(), "Work".into())]
        })
        .await?;
        let machine = site.machine().await?;
        for node in skipped {
            let skip = json!({"skip": {"node": format!("Work/{node}"), "reason": "done before"}});
            assert_eq!(machine.command("one", "Skip", skip).await?, "done");
        }
        assert_eq!(site.endpoint.keys().len(), 1);
        assert_eq!(machine.command("one", "Resume", json!({})).await?, "done");
        machine.until_phase("one", "Done").await?;
        // A repeated step has its earlier key.
        assert_eq!(site.endpoint.effects(), ["charge", "ship"]);
        assert_eq!(site.endpoint.keys().len(), requests);
        world.stop().await?;
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_edited_mark_gets_no_state_and_can_be_declared_new() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.flow("ConfigStore")).await?;
    let copy = json!(site.all("Thing").await?)
        .to_string()
        .replace("one\"", "two\"");
    site.restore(serde_json::from_str(&copy)?).await?;
    site.carry("is forged", |_| {}).await?;
    site.carry("Waiting(\"the progress", accept_all).await?;
    let world = site.start().await?;
    site.until_reason("two", "Restored").await?;
    site.patch(
        "Thing",
        "two",
        json!({"metadata": {"annotations": {MARK: "new"}}}),
    )
    .await?;
    site.until_reason("two", "Progressing").await?;
    assert_eq!(site.endpoint.effects(), ["charge"; 2]);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_chain_keeps_its_keys_and_cleans_up_only_after_a_real_deletion() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(json!({
        "chain": {"phases": [{"name": "root"}]},
        "deletion": {"by": "Ledger", "phases": [{"name": "gone", "handler": "root"}]},
        "parameters": {"root": site.post("hello"), "gone": site.post("bye")},
    }))
    .await?;
    for kinds in [&["Thing"][..], &["Thing", CONFIGURATOR]] {
        let mut backup = site.lose(kinds).await?;
        backup[0]["metadata"]["labels"] = json!({"velero.io/restore-name": "r"});
        site.restore(backup).await?;
        let world = site.start().await?;
        site.until_reason("one", "Restored").await?;
        world.settled(&["things"]).await?;
        site.carry("Carried", |_| {}).await?;
        site.until_reason("one", "Succeeded").await?;
        assert_eq!(site.endpoint.effects(), ["hello"]);
        world.stop().await?;
    }
    site.lose(&["Thing"]).await?;
    site.restore(vec![thing()]).await?;
    let world = site.start().await?;
    site.until_reason("one", "Succeeded").await?;
    world.settled(&["things"]).await?;
    let mut effects = site.endpoint.effects();
    effects.sort();
    assert_eq!(effects, ["bye", "hello", "hello"]);
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn members_that_the_inventory_lacks_are_taken_in_without_a_write() -> Result<()> {
    let site = Site::new().await?;
    site.prepare(site.set()).await?;
    site.lose(&["ObjectSet"]).await?;
    site.restore(site.lose(&["ConfigMap", "Thing", CONFIGURATOR]).await?)
        .await?;
    let members = async || {
        anyhow::Ok((
            site.all("ConfigMap").await?,
            site.servers.secrets.get("one").await?,
        ))
    };
    let before = members().await?;
    site.carry("Carried", accept_all).await?;
    let world = site.start().await?;
    site.until_reason("one", "Succeeded").await?;
    assert_eq!(members().await?, before);
    assert!(site.all("ObjectSet").await?[0]["spec"]["members"][1]["uid"].is_string());
    world.stop().await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_owner_reference_replaces_no_member_and_repeats_no_job() -> Result<()> {
    restore_without_job(true).await?;
    restore_without_job(false).await
}

async fn restore_without_job(has_seen_completion: bool) -> Result<()> {
    let site = Site::new().await?;
    let metadata = json!({"name": "one", "ownerReferences": [{"apiVersion": "example.org/v1", "kind": "Thing", "name": "one", "uid": "{uid}"}]});
    let pod =
        json!({"restartPolicy": "Never", "containers": [{"name": "main", "image": "migrate"}]});
    let mut spec = site.set();
    spec["parameters"]["root"]["desired"]["preTerminate"] = json!([]);
    spec["parameters"]["root"]["desired"]["entries"] = json!([
        {"name": "page", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata}},
        {"name": "job", "object": {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": {"template": {"spec": pod}}}},
    ]);
    site.prepare(spec).await?;
    let complete =
        Patch::Merge(json!({"status": {"conditions": [{"type": "Complete", "status": "True"}]}}));
    site.api("Job")
        .patch_status("one", &PatchParams::default(), &complete)
        .await?;
    if has_seen_completion {
        let world = site.start().await?;
        site.until_reason("one", "Succeeded").await?;
        world.stop().await?;
    }
    site.lose(&["Job"]).await?;
    site.restore(
        site.lose(&["ConfigMap", "ObjectSet", "Thing", CONFIGURATOR])
            .await?,
    )
    .await?;
    let before = site.api("ConfigMap").get("one").await?.metadata;
    site.carry("Carried", |_| {}).await?;
    let world = site.start().await?;
    site.until_reason("one", "Succeeded").await?;
    let after = site.api("ConfigMap").get("one").await?.metadata;
    assert!(after.uid == before.uid && after.owner_references.is_some());
    assert!(site.all("Job").await?.is_empty());
    world.stop().await
}
