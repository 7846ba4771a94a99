//! Nothing of an object remains on a host after a hand-over, a deletion, a lost finalizer or a restore.
//!
//! Each Site reads a ConfigMap and waits for a slow endpoint, so that some are in a run when they leave. Others have failed.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::fault::Fault;
use configurator_core::result::SinkResponse;
use configurator_host::shards::Sharding;
use configurator_sinks::{Scope, Sink};
use configurator_tests::world::{World, apply};
use kube::ResourceExt as _;
use kube::api::{DeleteParams, DynamicObject, ListParams, Patch, PatchParams};
use serde_json::{Value, json};

use super::promises::{SITE, definition};
use super::stage::{Stage, object};
use super::traces::Traces;
use super::{CONFIGURATOR, pass};
use crate::savings::tap::Tap;
use crate::sets::scene::CONFIG_MAP;

const NAMESPACE: &str = "default";
const OBJECT_SET: (&str, &str) = ("configurator.dev/v1alpha1", "ObjectSet");

#[derive(Clone, Copy, PartialEq)]
enum Form {
    Chain,
    Set,
    Machine,
}

macro_rules! for_each_form {
    ($($test:ident),*) => {$(
        mod $test {
            use super::Form;

            #[tokio::test(start_paused = true)]
            async fn of_a_chain() -> anyhow::Result<()> {
                super::$test(Form::Chain).await
            }

            #[tokio::test(start_paused = true)]
            async fn of_a_set() -> anyhow::Result<()> {
                super::$test(Form::Set).await
            }

            #[tokio::test(start_paused = true)]
            async fn of_a_machine() -> anyhow::Result<()> {
                super::$test(Form::Machine).await
            }
        }
    )*};
}

for_each_form!(
    a_hand_over_leaves_nothing,
    a_deletion_leaves_nothing,
    a_lost_finalizer_leaves_nothing,
    a_restore_leaves_nothing
);

async fn a_hand_over_leaves_nothing(form: Form) -> Result<()> {
    let scene = Scene::start(form, json!({})).await?;
    let (other, _host) = scene.start_host("b").await?;
    pass(60).await;
    let moved = other.objects();
    ensure!(!moved.is_empty(), "the second host has no object");
    scene.check_forgotten(&moved)?;
    ensure!(
        !scene.traces.all().is_empty(),
        "the first host has no object"
    );
    Ok(())
}

async fn a_deletion_leaves_nothing(form: Form) -> Result<()> {
    let scene = Scene::start(form, json!({})).await?;
    let objects = scene.traces.objects();
    scene.delete_all(SITE).await?;
    pass(60).await;
    ensure!(scene.list(SITE).await?.is_empty(), "a Site remains");
    scene.check_forgotten(&objects)
}

async fn a_lost_finalizer_leaves_nothing(form: Form) -> Result<()> {
    let cleanup = json!({"fail": {"message": "the cleanup fails"}});
    let scene = Scene::start(form, json!({"parameters": {"gone": cleanup}})).await?;
    let objects = scene.traces.objects();
    scene.delete_all(SITE).await?;
    pass(60).await;
    ensure!(scene.list(SITE).await?.len() == 8, "a cleanup succeeded");
    scene.remove_finalizers(SITE).await?;
    if form == Form::Set {
        // The cleanup continues as long as the inventory exists.
        scene.remove_finalizers(OBJECT_SET).await?;
        scene.delete_all(OBJECT_SET).await?;
    }
    pass(600).await;
    scene.check_forgotten(&objects)
}

async fn a_restore_leaves_nothing(form: Form) -> Result<()> {
    let scene = Scene::start(form, json!({})).await?;
    let objects = scene.traces.objects();
    // The host misses the replacement, as it does if someone restores the cluster under it.
    scene.tap.faults.send_modify(|faults| faults.lagging = !0);
    let sites = scene.list(SITE).await?;
    scene.remove_finalizers(SITE).await?;
    scene.delete_all(SITE).await?;
    for site in sites {
        let metadata = json!({
            "labels": {"velero.io/restore-name": "nightly"},
            "annotations": site.annotations(),
            "finalizers": site.finalizers(),
        });
        let site = object(SITE, &site.name_any(), json!({"metadata": metadata}));
        scene.stage.apply(site).await?;
    }
    scene.tap.faults.send_modify(|faults| {
        (faults.lagging, faults.expiries) = (0, 1);
    });
    pass(60).await;
    let held = scene.host.metric_sum("configurator_objects_restored", "");
    ensure!(held == 8, "the host holds {held} Sites");
    scene.check_forgotten(&objects)
}

struct Scene {
    stage: Stage,
    tap: Tap,
    /// The first host, and its traces.
    host: World,
    traces: Traces,
}

impl Scene {
    /// Starts a host with eight Sites, and checks that it has remembered them. `changes` is a merge patch for the Configurator's spec.
    async fn start(form: Form, changes: Value) -> Result<Self> {
        let (stage, tap) = (Stage::open(None, NAMESPACE).await?, Tap::default());
        apply(&stage.client, &definition()).await?;
        apply(&stage.client, &configurator(form, &changes)).await?;
        stage.apply(object(CONFIG_MAP, "source", json!({}))).await?;
        let (traces, host) = start_host(&stage, &tap, "a").await?;
        for number in 0..4 {
            for name in [format!("busy-{number}"), format!("failing-{number}")] {
                stage.apply(object(SITE, &name, json!({}))).await?;
            }
        }
        pass(40).await;
        let tables = traces.tables_with(&traces.objects());
        let own: &[&str] = match form {
            Form::Chain => &["reads", "failures"],
            Form::Set => &["reads", "sets"],
            Form::Machine => &["awaited"],
        };
        for table in ["records", "queue"].iter().chain(own) {
            ensure!(tables.contains(table), "no {table} in {:?}", traces.all());
        }
        Ok(Self {
            stage,
            tap,
            host,
            traces,
        })
    }

    async fn start_host(&self, name: &str) -> Result<(Traces, World)> {
        start_host(&self.stage, &self.tap, name).await
    }

    async fn list(&self, kind: (&str, &str)) -> Result<Vec<DynamicObject>> {
        let api = self.stage.api(kind).await?;
        Ok(api.list(&ListParams::default()).await?.items)
    }

    async fn delete_all(&self, kind: (&str, &str)) -> Result<()> {
        let (api, params) = (self.stage.api(kind).await?, DeleteParams::background());
        api.delete_collection(&params, &ListParams::default())
            .await?;
        Ok(())
    }

    async fn remove_finalizers(&self, kind: (&str, &str)) -> Result<()> {
        let patch = Patch::Merge(json!({"metadata": {"finalizers": null}}));
        let (api, params) = (self.stage.api(kind).await?, PatchParams::default());
        for object in self.list(kind).await? {
            api.patch(&object.name_any(), &params, &patch).await?;
        }
        Ok(())
    }

    fn check_forgotten(&self, objects: &BTreeSet<String>) -> Result<()> {
        let tables = self.traces.tables_with(objects);
        ensure!(tables.is_empty(), "{tables:?} in {:?}", self.traces.all());
        Ok(())
    }
}

async fn start_host(stage: &Stage, tap: &Tap, name: &str) -> Result<(Traces, World)> {
    let traces = Traces::default();
    let sharding = Sharding {
        shards: 2,
        ..Sharding::new(NAMESPACE, name)
    };
    let host = stage.start_host(|builder| {
        builder
            .client(tap.in_front_of(stage.client.clone()))
            .observer(traces.clone())
            .http_sink(SlowEndpoint)
            .sharding(sharding)
            .incarnation(1)
    });
    let host = host.await?;
    Ok((traces, host))
}

fn configurator(form: Form, changes: &Value) -> Value {
    let read = json!({"name": "read", "getConfigMap": "source"});
    let bill = json!({"name": "bill", "http": {"method": "POST", "url": "https://billing.example/{name}"}});
    let mut work = json!({"requests": [read, bill], "status": {"seen": true}});
    let mut spec = json!({
        "watch": {"apiVersion": SITE.0, "kind": SITE.1},
        "module": {"file": "scripted.wasm"},
        "cache": {"reads": true, "dependencies": true},
        "statusConditions": true,
        "retry": {"maxAttempts": 2},
        "deletion": {"by": "Finalizer", "phases": [{"name": "gone", "handler": "root"}]},
        "capabilities": {
            "kubernetes": [{"apiGroups": [""], "resources": ["configmaps"], "namespaces": [NAMESPACE], "verbs": ["get", "apply", "delete", "watch"]}],
            "http": [{"hosts": ["billing.example"], "methods": ["POST"]}],
        },
    });
    let mut failing = work.clone();
    let missing = json!({"name": "missing", "getConfigMap": "missing"});
    failing["requests"].as_array_mut().unwrap().push(missing);
    if form == Form::Machine {
        let phases = json!([{"name": "Work", "handler": "root", "onDone": "Done"}, {"name": "Done", "stable": true}]);
        spec["machine"] = json!({"phases": phases});
        work["wait"] = json!({"afterMs": 1000, "configMaps": ["source"]});
    } else {
        spec["chain"] = json!({"phases": [{"name": "Work", "handler": "root"}]});
        work["againAfterMs"] = json!(1000);
    }
    if form == Form::Set {
        spec["sets"] = json!({});
        let member = object(CONFIG_MAP, "{name}-member", json!({}));
        work["desired"] = json!({"entries": [{"name": "member", "object": member}]});
    }
    work["ifNamed"] = json!({"failing": failing});
    spec["parameters"] = json!({"Work": work, "gone": {}});
    json_patch::merge(&mut spec, changes);
    object(CONFIGURATOR, "sites", json!({"spec": spec}))
}

struct SlowEndpoint;

#[async_trait]
impl Sink for SlowEndpoint {
    async fn execute(&self, _: &AuthorizedOperation, _: &Scope) -> Result<SinkResponse, Fault> {
        pass(4).await;
        Ok(SinkResponse::default())
    }

    async fn probe(&self) -> Result<(), Fault> {
        Ok(())
    }
}
