//! What people and other controllers do to the workloads of a set.

use anyhow::{Result, ensure};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::dice::Dice;
use super::disturbances::Disturbance;
use super::oracles::{Promise, eventually};
use super::scene::Scene;
use super::workloads::{self, JOB, MIGRATION, OBJECT_SET, Scaling, WEB, container};
use crate::everyday::stage::object;
use crate::everyday::{DEPLOYMENT, pass};

#[derive(Debug, Clone, Copy)]
enum Intervention {
    /// Someone changes a field of the entry, and leaves a note in a field that it omits.
    Hotfix(Edit, Guard, Option<Release>),
    /// An autoscaler writes through the subresource `scale`.
    Scale(Option<Release>),
    /// An injector adds a container.
    Inject(Option<Release>),
}

#[derive(Debug, Clone, Copy)]
enum Edit {
    PatchImage,
    ApplyImage,
    RemoveVariable,
    /// The variable gets a `valueFrom`, beside which the entry's `value` is invalid.
    RedirectVariable,
}

/// The means that keeps the hosts from reverting a hotfix before the release.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Guard {
    None,
    Suspension,
    StoppedHosts,
}

#[derive(Debug, Clone, Copy)]
enum Release {
    Image,
    Variable,
    /// The Job changes with the image, if its entry allows that.
    Migration,
    DropReplicas,
}

/// Performs some interventions amid disturbances.
pub async fn play(scene: &mut Scene) -> Result<()> {
    workloads::check(scene).await?;
    check_restart(scene).await?;
    for _ in 0..4 {
        Disturbance::draw(&scene.dice).perform(scene).await?;
        Intervention::draw(&scene.dice).perform(scene).await?;
        workloads::check(scene).await?;
    }
    scene.calm().await
}

/// Suspends the set for a hotfix, and then publishes a release.
pub async fn hotfix(scene: &mut Scene) -> Result<()> {
    Intervention::Hotfix(Edit::PatchImage, Guard::Suspension, Some(Release::Image))
        .perform(scene)
        .await
}

impl Intervention {
    fn draw(dice: &Dice) -> Self {
        let release = dice.pick(&[
            Release::Image,
            Release::Variable,
            Release::Migration,
            Release::DropReplicas,
        ]);
        let release = (!dice.one_in(4)).then_some(release);
        match dice.below(4) {
            0 => Self::Scale(release),
            1 => Self::Inject(release),
            _ => Self::Hotfix(
                dice.pick(&[
                    Edit::PatchImage,
                    Edit::ApplyImage,
                    Edit::RemoveVariable,
                    Edit::RedirectVariable,
                ]),
                dice.pick(&[Guard::None, Guard::Suspension, Guard::StoppedHosts]),
                release,
            ),
        }
    }

    async fn perform(self, scene: &mut Scene) -> Result<()> {
        let unknown = format!("tool-{}", scene.dice.below(1000));
        let manager = scene.dice.pick(&[
            "kubectl-edit",
            "kubectl",
            "helm",
            "Mozilla",
            &unknown,
            &unknown,
        ]);
        scene.journal.note(format!("{self:?} by {manager}"));
        let (api, params) = (
            scene.stage.api(DEPLOYMENT).await?,
            PatchParams::apply(manager),
        );
        match self {
            Self::Hotfix(edit, guard, release) => {
                guard.begin(scene).await?;
                let fixed = edit.perform(scene, manager).await?;
                publish(scene, release).await?;
                if guard == Guard::Suspension {
                    pass(5).await;
                    let found = container(&json!(api.get(WEB).await?), "main");
                    scene
                        .journal
                        .check(Promise::SuspensionKeepsHotfix, found == fixed, || {
                            format!("{fixed} became {found}")
                        });
                    suspend(scene, None).await?;
                }
                scene.start_hosts().await
            }
            Self::Scale(release) => {
                let replicas = 3 + scene.dice.below(3);
                api.patch_scale(
                    WEB,
                    &params,
                    &Patch::Merge(json!({"spec": {"replicas": replicas}})),
                )
                .await?;
                if scene.workloads.scaling == Scaling::Set {
                    scene.workloads.has_drifted = true;
                    // A release that drops the field would race with its repair.
                    workloads::check(scene).await?;
                } else {
                    scene.workloads.replicas = replicas;
                }
                publish(scene, release).await
            }
            Self::Inject(release) => {
                let patch = template(json!({"name": "sidecar", "image": "sidecar:1"}));
                api.patch(WEB, &params, &Patch::Strategic(patch)).await?;
                scene.workloads.has_sidecar = true;
                publish(scene, release).await
            }
        }
    }
}

impl Edit {
    /// Returns the edited container.
    async fn perform(self, scene: &mut Scene, manager: &str) -> Result<Value> {
        let source = json!({"fieldRef": {"fieldPath": "metadata.name"}});
        let mut patch = template(match self {
            Self::PatchImage | Self::ApplyImage => json!({"name": "main", "image": "web:hotfix"}),
            Self::RemoveVariable => json!({"name": "main", "env": null}),
            Self::RedirectVariable => {
                json!({"name": "main", "env": [{"name": "MODE", "value": null, "valueFrom": source}]})
            }
        });
        let note = scene.journal.seconds().to_string();
        patch["spec"]["template"]["metadata"] = json!({"annotations": {manager: note}});
        scene.workloads.annotations.insert(manager.into(), note);
        scene.workloads.has_drifted = true;
        let (params, patch) = match self {
            Self::ApplyImage => (
                PatchParams::apply(manager).force(),
                Patch::Apply(object(DEPLOYMENT, WEB, patch)),
            ),
            _ => (PatchParams::apply(manager), Patch::Strategic(patch)),
        };
        let api = scene.stage.api(DEPLOYMENT).await?;
        Ok(container(
            &json!(api.patch(WEB, &params, &patch).await?),
            "main",
        ))
    }
}

impl Guard {
    async fn begin(self, scene: &mut Scene) -> Result<()> {
        match self {
            Self::None => {}
            Self::StoppedHosts => scene.kill_hosts().await?,
            Self::Suspension => {
                suspend(scene, Some("true")).await?;
                let is_suspended = async || {
                    let status = scene.list(OBJECT_SET).await?[0]["status"].take();
                    ensure!(status["state"] == "Suspended", "the set stays at {status}");
                    Ok(())
                };
                eventually(scene, Promise::SuspensionKeepsHotfix, is_suspended).await;
            }
        }
        Ok(())
    }
}

async fn suspend(scene: &Scene, value: Option<&str>) -> Result<()> {
    let patch =
        Patch::Merge(json!({"metadata": {"annotations": {"configurator.dev/suspend-set": value}}}));
    scene
        .sites
        .patch(scene.revisions[0].0, &PatchParams::default(), &patch)
        .await?;
    Ok(())
}

async fn publish(scene: &mut Scene, release: Option<Release>) -> Result<()> {
    scene.dice.pause(&[0, 0, 30, 2000]).await;
    let workloads = &mut scene.workloads;
    match release {
        None => return Ok(()),
        Some(Release::Image) => workloads.image += 1,
        Some(Release::Variable) => workloads.mode += 1,
        Some(Release::Migration) => {
            workloads.image += 1;
            workloads.migration += usize::from(workloads.recreates);
        }
        Some(Release::DropReplicas) => workloads.scaling = Scaling::Omitted,
    }
    scene.edit(0, None).await
}

/// Checks that neither a restart nor a label makes a host write a workload that is at rest.
async fn check_restart(scene: &mut Scene) -> Result<()> {
    scene
        .journal
        .note("the hosts restart, and the workloads get labels".into());
    let earlier = scene.journal.lock().workload_writes.len();
    scene.kill_hosts().await?;
    for label in ["while-down", "while-up"] {
        for (kind, name) in [(DEPLOYMENT, WEB), (JOB, MIGRATION)] {
            let patch = Patch::Merge(json!({"metadata": {"labels": {label: "yes"}}}));
            if scene.dice.one_in(2) {
                scene
                    .stage
                    .api(kind)
                    .await?
                    .patch(name, &PatchParams::apply("kubectl-label"), &patch)
                    .await?;
            }
        }
        scene.start_hosts().await?;
        // The new revision shows when a host has looked at the set again.
        scene.edit(0, None).await?;
        workloads::check(scene).await?;
    }
    let writes = scene.journal.lock().workload_writes[earlier..].to_vec();
    scene
        .journal
        .check(Promise::AdmissionIsNotDrift, writes.is_empty(), || {
            format!("the hosts wrote {writes:?}")
        });
    Ok(())
}

fn template(container: Value) -> Value {
    json!({"spec": {"template": {"spec": {"containers": [container]}}}})
}
