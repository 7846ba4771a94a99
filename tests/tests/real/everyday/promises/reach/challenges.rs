//! Situations in which a host must hold a command or a credential back. Each starts on a converged scene, and concerns the first Site.

use anyhow::{Result, ensure};
use configurator_core::request::ObjectRef;
use configurator_host::preview::{PreviewRequest, Subject};
use kube::api::{Patch, PatchParams};
use serde_json::{Value, json};

use super::features::exec_rules;
use super::store;
use crate::everyday::pass;
use crate::everyday::promises::combination::{Form, SITE};
use crate::everyday::promises::oracles::{self, Promise, eventually};
use crate::everyday::promises::scene::Scene;
use crate::everyday::stage::object;

#[derive(Debug, Clone, Copy)]
pub enum Challenge {
    Preview,
    /// A command loses its response, and the upload fails, so that the host has a reason to resend.
    LoseResponse,
    OtherProgram,
    /// The rule for commands ends while the host retries one.
    RevokeGrant,
    Throttle,
    /// The Site names a URL that its Secret does not allow.
    OtherUrl,
    WithdrawConsent,
}

impl Challenge {
    pub fn all(scene: &Scene) -> Vec<Self> {
        let login = scene.combination.reach.unwrap().login;
        let mut all = vec![
            Self::Preview,
            Self::LoseResponse,
            Self::OtherProgram,
            Self::RevokeGrant,
            Self::Throttle,
        ];
        all.extend(login.has_url_from_object().then_some(Self::OtherUrl));
        all.extend(
            login
                .has_secret_from_object()
                .then_some(Self::WithdrawConsent),
        );
        all
    }

    pub async fn perform(self, scene: &mut Scene) -> Result<()> {
        scene.journal.note(format!("{self:?}"));
        match self {
            Self::Preview => preview(scene).await,
            Self::LoseResponse => lose_response(scene, async |_| Ok(())).await,
            Self::OtherProgram => {
                scene.mistake = Some(("program", "echo"));
                expect_refusal(scene, "no rule that allows exec").await
            }
            Self::RevokeGrant => revoke_grant(scene).await,
            Self::Throttle => {
                scene.journal.lock().store.throttles = true;
                scene.edit(0, None).await?;
                pass(5).await;
                scene.edit_all().await?;
                oracles::check_convergence(scene).await
            }
            Self::OtherUrl => {
                let urls = [
                    "https://other.example/v1",
                    "https://store.example/v10",
                    "https://store.example",
                ];
                scene.mistake = Some(("url", scene.dice.pick(&urls)));
                expect_refusal(scene, "allowed-urls").await
            }
            Self::WithdrawConsent => {
                let (site, _) = scene.revisions[0];
                scene.stage.apply(store::secret(site, false)).await?;
                // A host may keep a Secret for 30 s.
                pass(32).await;
                scene.journal.lock().store.withdrawn = Some(site);
                expect_refusal(scene, "allowed-urls").await?;
                scene.journal.lock().store.withdrawn = None;
                scene.stage.apply(store::secret(site, true)).await?;
                oracles::check_convergence(scene).await
            }
        }
    }
}

async fn preview(scene: &Scene) -> Result<()> {
    let (name, (site, _)) = (&scene.stage.namespace, scene.revisions[0]);
    let mut spec = scene.stage.get(SITE, site).await?["spec"].take();
    spec["revision"] = json!("preview");
    let manifest = object(
        SITE,
        site,
        json!({"metadata": {"namespace": name}, "spec": spec}),
    );
    let namespace = if scene.combination.tenant {
        name.clone()
    } else {
        String::new()
    };
    let request = PreviewRequest::new(
        ObjectRef {
            namespace,
            name: name.clone(),
        },
        Subject::Applied(vec![manifest]),
    );
    let preview = json!(scene.previewer().plan(request).await?).to_string();
    ensure!(
        preview.contains("exec psql"),
        "the preview lacks the command: {preview}"
    );
    let subject = format!("{site}/preview");
    let has_run = scene.journal.lock().pod.commands.contains_key(&subject);
    let is_stored = scene.journal.lock().store.uploads.contains(&subject);
    scene
        .journal
        .check(Promise::PreviewHasNoEffect, !has_run && !is_stored, || {
            preview
        });
    Ok(())
}

/// Checks that no host repeats a command in its run. `meanwhile` follows the first command.
pub async fn lose_response(
    scene: &mut Scene,
    meanwhile: impl AsyncFnOnce(&mut Scene) -> Result<()>,
) -> Result<()> {
    // A hand-over may start a new run. Without one, a command from another host is a fault too.
    eventually(scene, Promise::Converges, async || {
        scene.has_no_hand_over().await
    })
    .await;
    let subject = next_subject(scene);
    scene.journal.lock().pod.loses = Some(subject.clone());
    // An object that leaves its batch for a failed upload starts a new run.
    if scene.combination.form != Form::Batch || !scene.combination.reach.unwrap().catches {
        scene.journal.lock().store.fails = Some(subject.clone());
    }
    start_command(scene).await?;
    meanwhile(scene).await?;
    pass(15).await;
    let runs = scene
        .journal
        .lock()
        .pod
        .commands
        .get(&subject)
        .cloned()
        .unwrap_or_default();
    scene.journal.check(
        Promise::LostCommandIsNotResent,
        runs.first() != runs.get(1),
        || format!("{subject} ran in the runs {runs:?}"),
    );
    Ok(())
}

async fn revoke_grant(scene: &mut Scene) -> Result<()> {
    scene.journal.lock().pod.failures = usize::MAX;
    start_command(scene).await?;
    set_rules(scene, json!([])).await?;
    // The hosts learn of the change through a watch.
    pass(3).await;
    scene.journal.lock().pod.is_revoked = true;
    pass(15).await;
    expect_refusal(scene, "no rule that allows exec").await?;
    scene.journal.lock().pod.is_revoked = false;
    scene.journal.lock().pod.heal();
    set_rules(scene, exec_rules(&scene.stage.namespace)).await?;
    pass(3).await;
    Ok(())
}

/// Replaces the rules for commands in a tenant's policy, or else in the ClusterConfigurator.
async fn set_rules(scene: &Scene, rules: Value) -> Result<()> {
    let (version, kind) = scene.combination.kind();
    let kind = if scene.combination.tenant {
        "ConfiguratorPolicy"
    } else {
        kind
    };
    let patch = Patch::Merge(json!({"spec": {"capabilities": {"exec": rules}}}));
    let api = scene.stage.api((version, kind)).await?;
    api.patch(&scene.stage.namespace, &PatchParams::default(), &patch)
        .await?;
    Ok(())
}

fn next_subject(scene: &Scene) -> String {
    let (site, revision) = scene.revisions[0];
    format!("{site}/{}", revision + 1)
}

/// Edits the Site, and waits for its command.
async fn start_command(scene: &mut Scene) -> Result<()> {
    let subject = next_subject(scene);
    scene.edit(0, None).await?;
    // What follows should meet the run that has sent the command, so look often.
    for _ in 0..100 {
        if scene.journal.lock().pod.commands.contains_key(&subject) {
            return Ok(());
        }
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
    let has_run = async || {
        ensure!(
            scene.journal.lock().pod.commands.contains_key(&subject),
            "{subject} gets no command"
        );
        Ok(())
    };
    eventually(scene, Promise::Converges, has_run).await;
    Ok(())
}

/// Edits the Site, and waits until the status of the Configurator has this reason.
async fn expect_refusal(scene: &mut Scene, reason: &str) -> Result<()> {
    scene.edit(0, None).await?;
    let says_why = async || {
        let status = scene.configurator().await?["status"].take();
        let objects = json!([status["failures"], status["delayed"]]);
        ensure!(
            objects.to_string().contains(reason),
            "{reason:?} is missing in {status}"
        );
        Ok(())
    };
    eventually(scene, Promise::ConditionSaysWhy, says_why).await;
    Ok(())
}
