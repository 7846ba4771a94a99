//! A preview matches its execution. The tests generate changes, plan and execute them, and compare the results.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use configurator_core::backoff::mix;
use configurator_core::desired::{marks, released};
use configurator_host::preview::{ChangeAction, Preview, PreviewRequest, Subject};
use configurator_tiers::{cases, seed};
use kube::ResourceExt as _;
use kube::api::ListParams;
use serde_json::{Value, json};

use crate::sets::scene::{Scene, on_both};

/// The number of swaps of the module.
const MODULE_ROUNDS: usize = 3;
const OBJECTS: u64 = 6;
const OWNERS: [&str; 3] = ["one", "two", "three"];

/// The generated objects, by their name in a preview.
type Snapshot = BTreeMap<String, Value>;

struct Generator(u64);

impl Generator {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 = mix(self.0);
        self.0 % limit
    }

    fn texts(&mut self, keys: [&str; 2]) -> Value {
        keys.into_iter()
            .filter_map(|key| Some((key, self.below(3).checked_sub(1)?.to_string())))
            .collect()
    }

    /// Returns a ConfigMap or a PodTemplate. The PodTemplate covers defaulted fields and a list that is merged by key.
    fn object(&mut self, name: &str, index: u64) -> Value {
        let metadata = json!({"name": name, "labels": {"generated": "yes"}, "annotations": self.texts(["a.example/b", "c"])});
        let containers = Vec::from_iter((0..=self.below(2)).map(
            |number| json!({"name": format!("c{number}"), "image": format!("i:{}", self.below(2))}),
        ));
        match index % 3 {
            0 => {
                json!({"apiVersion": "v1", "kind": "PodTemplate", "metadata": metadata, "template": {"spec": {"containers": containers}}})
            }
            _ => {
                json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": self.texts(["x", "y"])})
            }
        }
    }

    /// Generates a set. Each set has a new marker member. Once that member exists and the set is ready, the host has executed this set.
    fn set(&mut self, owner: &str, round: usize) -> Value {
        let marker = format!("{owner}-round-{round}");
        let on_delete = (self.below(4) == 0).then_some("retain");
        let mut entries = vec![
            json!({"name": "round", "object": self.object(&marker, 1), "onDelete": on_delete}),
        ];
        for index in 0..OBJECTS {
            if self.below(4) > 0 {
                let after = entries[self.below(entries.len() as u64) as usize]["name"].clone();
                entries.push(json!({"name": format!("m{index}"), "object": self.object(&format!("{owner}-m{index}"), index), "dependsOn": [after]}));
            }
        }
        json!({"entries": entries})
    }

    fn requests(&mut self, namespace: &str) -> Value {
        let requests = (0..OBJECTS).map(|index| {
            let name = format!("{{name}}-r{index}");
            let body = self.object(&name, index);
            let plural = format!("{}s", body["kind"].as_str().unwrap().to_lowercase());
            // An object uses either apply or create and patch, because an apply conflicts with the fields of a create.
            let verbs = if index % 2 == 0 { ["apply", "apply", "delete"] } else { ["create", "patch", "delete"] };
            let request = json!({"verb": verbs[self.below(3) as usize], "plural": plural, "kind": body["kind"], "namespace": namespace, "name": name, "body": body});
            json!({"name": format!("r{index}"), "kubernetes": request, "onError": "drop"})
        });
        requests.collect()
    }
}

async fn snapshot(scene: &Scene) -> Result<Snapshot> {
    let mut objects = Snapshot::new();
    for kind in ["ConfigMap", "PodTemplate"] {
        for object in scene
            .api("v1", kind)
            .await?
            .list(&ListParams::default().labels("generated"))
            .await?
        {
            objects.insert(
                format!("{kind} {}/{}", scene.name, object.name_any()),
                json!(object),
            );
        }
    }
    Ok(objects)
}

fn flatten(path: String, value: &Value, leaves: &mut BTreeMap<String, Value>) {
    match value {
        Value::Object(fields) => fields.iter().for_each(|(name, value)| {
            flatten(format!("{path}/{}", name.replace('/', "~1")), value, leaves)
        }),
        Value::Array(items) => items
            .iter()
            .enumerate()
            .for_each(|(index, value)| flatten(format!("{path}/{index}"), value, leaves)),
        _ if path == "/apiVersion" || path == "/kind" => {}
        _ => drop(leaves.insert(path, value.clone())),
    }
}

/// Returns the leaf fields of each object, except the fields that a plan omits.
fn contents(snapshot: &Snapshot) -> BTreeMap<String, BTreeMap<String, Value>> {
    let content = |(name, mut object): (String, Value)| {
        marks::remove(&mut object);
        released::remove_sealed(&mut object);
        object["metadata"]
            .as_object_mut()
            .unwrap()
            .retain(|name, _| {
                ["name", "namespace", "labels", "annotations"].contains(&name.as_str())
            });
        let mut leaves = BTreeMap::new();
        flatten(String::new(), &object, &mut leaves);
        (name, leaves)
    };
    snapshot.clone().into_iter().map(content).collect()
}

/// Checks that applying the preview to `before` gives `after`.
fn compare(preview: &Preview, before: &Snapshot, after: &Snapshot) -> Result<()> {
    let mut expected = contents(before);
    for change in preview.writes() {
        let name = &change.object;
        ensure!(change.approximate.is_none(), "{change:?}");
        ensure!(
            before.contains_key(name) != (change.action == ChangeAction::Create),
            "{change:?}"
        );
        let leaves = expected.entry(name.clone()).or_default();
        for field in &change.fields {
            ensure!(
                before
                    .get(name)
                    .and_then(|object| object.pointer(&field.path))
                    == field.before.as_ref(),
                "{field:?}"
            );
            leaves.retain(|path, _| !format!("{path}/").starts_with(&format!("{}/", field.path)));
            field
                .after
                .iter()
                .for_each(|value| flatten(field.path.clone(), value, leaves));
        }
        match change.action {
            ChangeAction::Delete => drop(expected.remove(name)),
            ChangeAction::Release => ensure!(marks::set_of(&after[name]).is_none(), "{change:?}"),
            _ => {}
        }
    }
    assert_eq!(expected, contents(after), "{preview:#?}");
    Ok(())
}

async fn check(
    scene: &Scene,
    request: PreviewRequest,
    execute: impl Future<Output = Result<()>>,
) -> Result<()> {
    let before = snapshot(scene).await?;
    let preview = scene.world.previewer.plan(request).await?;
    ensure!(!preview.has_errors(), "{preview:#?}");
    assert_eq!(snapshot(scene).await?, before, "the preview must not write");
    execute.await?;
    compare(&preview, &before, &snapshot(scene).await?).with_context(|| format!("{preview:#?}"))
}

/// Waits until the host has executed the set of this round. The previous round's member leaves the inventory only after all entries are
/// ready.
async fn until_executed(scene: &Scene, owner: &str, round: usize) -> Result<()> {
    let marker = format!("{owner}-round-{round}");
    scene
        .world
        .until(&marker, || async {
            let members = scene
                .object_set(owner)
                .await?
                .map(|set| set.spec.members)
                .unwrap_or_default();
            Ok(members.iter().any(|member| member.name == marker)
                && members
                    .iter()
                    .all(|member| member.uid.is_some() && member.removed_in.is_none()))
        })
        .await
}

fn allow_everything(object: &mut Value) {
    object["spec"]["sets"]["maxPrunePercent"] = json!(100);
    object["spec"]["capabilities"]["kubernetes"][0]["verbs"] =
        json!(["get", "apply", "create", "patch", "delete", "watch"]);
}

async fn check_owner_changes(scene: Scene) -> Result<()> {
    let mut generator = Generator(seed());
    scene.configure(allow_everything).await?;
    scene.owner_of_set("web", generator.set("web", 0)).await?;
    until_executed(&scene, "web", 0).await?;
    for round in 1..=cases(8, 40) {
        let owner = scene.manifest("web", &generator.set("web", round));
        check(
            &scene,
            scene.request(Subject::Applied(vec![owner.clone()])),
            async {
                scene.world.apply(&owner).await?;
                until_executed(&scene, "web", round).await
            },
        )
        .await?;
    }
    check(
        &scene,
        scene.request(Subject::Deleted(vec![scene.key("web")])),
        async {
            scene.delete_owner("web").await?;
            scene.until_gone("web").await
        },
    )
    .await?;
    scene.world.stop().await
}

async fn check_declaration_changes(scene: Scene) -> Result<()> {
    let mut generator = Generator(seed());
    scene
        .configure(|object| object["spec"]["parameters"]["root"] = json!({}))
        .await?;
    for owner in OWNERS {
        scene.owner(owner, json!([])).await?;
    }
    for round in 0..cases(3, 8) {
        let declaration = scene.declaration(|object| {
            allow_everything(object);
            object["spec"]["parameters"]["root"] = json!({"requests": generator.requests(&scene.name), "desired": generator.set("{name}", round)});
        });
        let request = PreviewRequest {
            declaration: Some(declaration.clone()),
            ..scene.request(Subject::All)
        };
        check(&scene, request, async {
            scene.world.apply(&declaration).await?;
            for owner in OWNERS {
                until_executed(&scene, owner, round).await?;
            }
            Ok(())
        })
        .await?;
    }
    scene.world.stop().await
}

/// The module `nothing` returns no set, so the members stay until the next swap.
async fn check_module_swaps(scene: Scene) -> Result<()> {
    let mut generator = Generator(seed());
    let module = configurator_tests::guests::scripted();
    for round in 0..MODULE_ROUNDS {
        scene
            .configure(|object| {
                allow_everything(object);
                object["spec"]["module"]["file"] = json!("nothing.wasm");
            })
            .await?;
        scene
            .owner_of_set("web", generator.set("web", round))
            .await?;
        check(
            &scene,
            PreviewRequest {
                module: Some(module.clone()),
                ..scene.request(Subject::All)
            },
            async {
                scene.configure(allow_everything).await?;
                until_executed(&scene, "web", round).await
            },
        )
        .await?;
    }
    scene.world.stop().await
}

on_both!(changed_owners_are_executed_as_planned, check_owner_changes);
on_both!(
    changed_declarations_are_executed_as_planned,
    check_declaration_changes
);
on_both!(new_modules_are_executed_as_planned, check_module_swaps);
