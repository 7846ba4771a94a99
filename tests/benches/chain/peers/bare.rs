//! The controllers of `tests/modules/peers` on kube-rs, with live reads. The template controller watches only its inputs.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::StreamExt as _;
use k8s_openapi::api::apps::v1::Deployment;
use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::{Api, Patch, PatchParams};
use kube::runtime::controller::{Action, Config, Controller};
use kube::runtime::reflector::ObjectRef;
use kube::runtime::watcher;
use kube::{Client, ResourceExt as _};
use serde_json::json;

use super::CONCURRENCY;
use super::objects::{ANNOTATION, sha256};
use super::workload::Workload;

struct Context {
    client: Client,
    /// The Deployments that mount each ConfigMap.
    users: Mutex<HashMap<ObjectRef<ConfigMap>, HashSet<ObjectRef<Deployment>>>>,
}

/// Runs the controller that the variable `WORKLOAD` names, until a signal ends the process.
pub async fn run() -> anyhow::Result<()> {
    let workload: Workload = std::env::var("WORKLOAD")?.parse()?;
    let client = Client::try_from(kube::Config::from_kubeconfig(&Default::default()).await?)?;
    let config_maps = Api::<ConfigMap>::all(client.clone());
    let deployments = Api::<Deployment>::all(client.clone());
    let context = Arc::new(Context {
        client,
        users: Mutex::default(),
    });
    let config = Config::default().concurrency(CONCURRENCY);
    match workload {
        Workload::Template => {
            Controller::new(config_maps, watcher::Config::default().labels("role=input"))
                .with_config(config)
                .run(render, retry, context)
                .for_each(|_| async {})
                .await;
        }
        Workload::Reloader => {
            let index = context.clone();
            let users = move |changed: ConfigMap| {
                let users = index.users.lock().unwrap();
                users
                    .get(&ObjectRef::from_obj(&changed))
                    .cloned()
                    .unwrap_or_default()
            };
            Controller::new(deployments, watcher::Config::default())
                .with_config(config)
                .watches(config_maps, watcher::Config::default(), users)
                .run(reload, retry, context)
                .for_each(|_| async {})
                .await;
        }
        Workload::FiveReads | Workload::Twenty | Workload::Set => {
            anyhow::bail!("kube-rs does not take part in {}", workload.name())
        }
    }
    Ok(())
}

async fn render(input: Arc<ConfigMap>, context: Arc<Context>) -> kube::Result<Action> {
    let api = Api::<ConfigMap>::namespaced(context.client.clone(), &input.namespace().unwrap());
    let data = input.data.as_ref().unwrap();
    let template = api.get(&data["template"]).await?.data.unwrap();
    let name = format!("{}-output", input.name_any());
    let owner = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": input.name_any(), "uid": input.uid(), "controller": true});
    let output = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": name, "labels": {"role": "output"}, "ownerReferences": [owner]},
        "data": {"text": template["text"].replace("{value}", &data["value"])},
    });
    api.patch(
        &name,
        &PatchParams::apply("kube-rs").force(),
        &Patch::Apply(output),
    )
    .await?;
    Ok(Action::await_change())
}

async fn reload(deployment: Arc<Deployment>, context: Arc<Context>) -> kube::Result<Action> {
    let namespace = deployment.namespace().unwrap();
    let api = Api::<ConfigMap>::namespaced(context.client.clone(), &namespace);
    let template = &deployment.spec.template;
    let mut lines = String::new();
    for volume in template
        .spec
        .as_ref()
        .unwrap()
        .volumes
        .as_deref()
        .unwrap_or_default()
    {
        let Some(source) = &volume.config_map else {
            continue;
        };
        let (key, user) = (
            ObjectRef::new(&source.name).within(&namespace),
            ObjectRef::from_obj(&*deployment),
        );
        context
            .users
            .lock()
            .unwrap()
            .entry(key)
            .or_default()
            .insert(user);
        let found = api.get_opt(&source.name).await?;
        for (key, value) in found.and_then(|found| found.data).unwrap_or_default() {
            lines += &format!("{key}={value}\n");
        }
    }
    let digest = sha256(&lines);
    let metadata = template.metadata.as_ref();
    if metadata.and_then(|metadata| metadata.annotations.as_ref()?.get(ANNOTATION)) != Some(&digest)
    {
        let patch =
            json!({"spec": {"template": {"metadata": {"annotations": {ANNOTATION: digest}}}}});
        Api::<Deployment>::namespaced(context.client.clone(), &namespace)
            .patch(
                &deployment.name_any(),
                &PatchParams::default(),
                &Patch::Merge(patch),
            )
            .await?;
    }
    Ok(Action::await_change())
}

fn retry<K>(_: Arc<K>, error: &kube::Error, _: Arc<Context>) -> Action {
    eprintln!("{error}");
    Action::requeue(Duration::from_secs(1))
}
