//! Plays drawn histories with Helm and with the host, and compares what happens.
//!
//! Each exception is a row in the guide's table of differences, and its comment starts with "Row".

mod chart;
mod player;
mod witness;

use std::fs;

use anyhow::{Context as _, Result, ensure};
use futures::{StreamExt as _, stream};
use serde_json::json;

use self::chart::{Case, Object, Step};
use self::player::Player;
use self::witness::{Change, Witness, existing};
use super::scene::Scene;

const RUNS: &str = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: runs.example.org}, spec: {
  group: example.org, scope: Namespaced, names: {kind: Run, plural: runs},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_runs_what_helm_runs_and_nothing_else() -> Result<()> {
    let cases = Vec::from_iter(configurator_tiers::seeds(4, 100).map(Case::draw));
    let chart = tempfile::tempdir()?;
    fs::create_dir(chart.path().join("templates"))?;
    fs::write(
        chart.path().join("Chart.yaml"),
        "{apiVersion: v2, name: shop, version: 1.0.0}",
    )?;
    fs::write(chart.path().join("values.yaml"), "{case: '', tag: ''}")?;
    for case in &cases {
        fs::write(
            chart.path().join(format!("templates/{}.yaml", case.seed)),
            case.template(),
        )?;
    }
    let mut scene = Scene::new(chart.path().to_owned(), |cluster, configurator| {
            cluster.kubectl("create -f -", RUNS);
            cluster.kubectl("wait --for=condition=Established crd --all", "");
            let rules = configurator["spec"]["capabilities"]["kubernetes"].as_array_mut().unwrap();
            for (group, resources) in [("", &["configmaps", "secrets", "pods", "services", "persistentvolumeclaims"][..]), ("batch", &["jobs"]), ("example.org", &["runs"])] {
                rules.push(json!({"apiGroups": [group], "resources": resources, "namespaces": ["*"], "verbs": ["get", "apply", "delete", "watch"]}));
            }
            Ok(())
        })
        .await?;
    scene.infrastructure.hold_jobs(true);
    let witness = Witness::start(&scene.cluster.client).await?;
    let played = stream::iter(&cases).map(async |case| {
        let error = compare(&scene, &witness, case).await.err()?;
        // The live Jobs and Pods show whether the host has missed the end of a deletion.
        let admin = &scene.cluster.info.kubernetes.kubeconfig;
        let listing = format!("get jobs,pods -n host-{} -o yaml", case.seed);
        let (Ok(tasks) | Err(tasks)) = scene.cluster.kubectl_as(admin, &listing, "");
        Some(format!(
            "seed {}: {error:#}\n{:?}\n{:#?}\n{tasks}",
            case.seed,
            case.steps,
            Vec::from_iter(case.objects.iter().map(|object| format!("{object:?}")))
        ))
    });
    let differences: Vec<Option<String>> = played.buffer_unordered(6).collect().await;
    scene.stop("TERM")?;
    let differences = Vec::from_iter(differences.into_iter().flatten());
    ensure!(differences.is_empty(), "{}", differences.join("\n\n"));
    Ok(())
}

async fn compare(scene: &Scene, witness: &Witness, case: &Case) -> Result<()> {
    let mut helm = Player::new(scene, witness, case, "helm").await?;
    let mut host = Player::new(scene, witness, case, "host").await?;
    host.has_host = !case.steps.contains(&Step::MoveIn);
    for (number, step) in case.steps.iter().enumerate() {
        host.has_host |= *step == Step::MoveIn;
        let starts = [&helm, &host].map(|player| witness.changes(&player.namespace).len());
        let context = || format!("step {number}, {step:?}");
        futures::try_join!(helm.play(step), host.play(step)).with_context(context)?;
        let changes = [&helm, &host].map(|player| witness.changes(&player.namespace));
        let [theirs, ours] = [0, 1].map(|side| Outcome {
            case,
            step,
            changes: &changes[side],
            start: starts[side],
        });
        let mut expected = (theirs.actions(), theirs.remains());
        let mut found = (ours.actions(), ours.remains());
        // Row: a Secret stays with data.
        if case.objects.iter().any(Object::may_leave_data) {
            found.1.retain(|(object, line)| {
                !object.is_some_and(|it| it.kind == chart::Kind::Secret && !it.is_hook())
                    || expected.1.iter().any(|(_, own)| own == line)
            });
        }
        // Row: a finished hook that is a Job or a Pod goes earlier.
        expected.1.retain(|(object, line)| {
            !object.is_some_and(|object| object.is_hook() && object.is_task())
                || found.1.iter().any(|(_, own)| own == line)
        });
        let [expected, found] = [expected, found].map(|(mut lines, remains)| {
            let mut remains = Vec::from_iter(remains.into_iter().map(|(_, line)| line));
            remains.dedup_by(|one, other| one == other && one.contains("Job"));
            // Row: the host prunes after the hooks have succeeded.
            if !matches!(step, Step::Install(Some(_)) | Step::Upgrade(Some(_))) {
                lines.extend(remains);
            }
            lines.join("\n") + "\n"
        });
        let difference = similar::TextDiff::from_lines(&expected, &found);
        ensure!(
            expected == found,
            "{}:\n{}",
            context(),
            difference.unified_diff().header("Helm", "the host")
        );
        if host.has_host {
            ours.check_stable_values().with_context(context)?;
        }
    }
    Ok(())
}

/// The changes of a namespace until the end of a step.
struct Outcome<'a> {
    case: &'a Case,
    step: &'a Step,
    changes: &'a [Change],
    /// The number of changes before the step.
    start: usize,
}

impl<'a> Outcome<'a> {
    fn object(&self, change: &Change) -> Option<&'a Object> {
        self.case
            .objects
            .iter()
            .find(|object| object.name == change.drawn)
    }

    /// Describes an object without the texts that are random.
    fn describe(&self, change: &Change) -> String {
        let value = match self.object(change).filter(|object| object.varies()) {
            None => &change.value,
            // Row: other generated values stay. A deletion starts no revision.
            Some(object)
                if !(object.is_hook() && object.acts()) || *self.step == Step::Uninstall =>
            {
                "any"
            }
            Some(_)
                if self.changes[..self.start]
                    .iter()
                    .any(|old| old.drawn == change.drawn && old.value == change.value) =>
            {
                "an old value"
            }
            Some(_) => "a new value",
        };
        format!("{:?} {} with {value}", change.kind, change.drawn)
    }

    /// Returns the hooks that the step has created, in order and with what each has found. The other creations follow.
    fn actions(&self) -> Vec<String> {
        let (mut hooks, mut others) = (Vec::new(), Vec::new());
        for (at, change) in self.changes.iter().enumerate().skip(self.start) {
            let earlier = &self.changes[..at];
            // Row: the host updates Secrets, ConfigMaps and claims in place.
            let Some(object) = self
                .object(change)
                .filter(|object| object.acts() && !earlier.iter().any(|old| old.uid == change.uid))
            else {
                continue;
            };
            if !object.is_hook() {
                others.push(format!("creates {}", self.describe(change)));
                continue;
            }
            let found =
                existing(earlier)
                    .into_iter()
                    .filter_map(|other| match self.object(other) {
                        Some(object) if !object.is_hook() => None,
                        Some(_) if other.is_running => {
                            Some(format!("the unfinished {}", other.drawn))
                        }
                        Some(object) if object.acts() => None,
                        Some(_) | None => Some(self.describe(other)),
                    });
            hooks.push(format!(
                "runs {}, which finds {:?}",
                self.describe(change),
                Vec::from_iter(found)
            ));
        }
        others.sort();
        [hooks, others].concat()
    }

    fn remains(&self) -> Vec<(Option<&'a Object>, String)> {
        let all = existing(self.changes).into_iter();
        let mut all = Vec::from_iter(all.map(|change| {
            (
                self.object(change),
                format!("leaves {}", self.describe(change)),
            )
        }));
        all.sort_by(|one, other| one.1.cmp(&other.1));
        all
    }

    /// Checks what the rows promise instead: the host replaces no object with data, and none of its generated values.
    fn check_stable_values(&self) -> Result<()> {
        let before = existing(&self.changes[..self.start]);
        for now in existing(self.changes) {
            let object = self.object(now).filter(|object| {
                !(object.acts() || object.is_hook() && object.goes_after_success())
            });
            if let (Some(object), Some(old)) =
                (object, before.iter().find(|old| old.name == now.name))
            {
                let is_kept = !object.varies()
                    || object.kind == chart::Kind::PersistentVolumeClaim
                    || old.value == now.value;
                ensure!(old.uid == now.uid && is_kept, "{old:?} has become {now:?}");
            }
        }
        Ok(())
    }
}
