//! Generated histories of commits, approvals, reverts, rollbacks and restarts, for handlers that take several runs to upgrade an object.
//!
//! - Without an approval, no Deployment restarts or shrinks.
//! - A revision that breaks the objects of a step reaches no later step.
//! - Only a revert or a rollback takes an object back.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

use anyhow::{Result, ensure};
use configurator_cluster::objects::text;
use configurator_console::queries::control;
use configurator_core::request::ObjectRef;
use configurator_host::preview::{PreviewRequest, Subject};
use configurator_tests::world::apply;
use serde_json::{Value, json};

use super::site::{EVERYDAY, Site};
use crate::everyday::DEPLOYMENT;
use crate::everyday::promises::dice::Dice;
use crate::everyday::promises::replay;
use crate::everyday::stage::object;
use crate::sets::scene::CONFIG_MAP;

const HABITS: [&str; 8] = [
    "plain",
    "drains",
    "hashes",
    "waits",
    "requeues",
    "recreates",
    "asks",
    "copies",
];
pub const OWNERS: usize = 6;

/// The numbers rise with each commit that changes them.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Revision {
    pub image: u32,
    pub is_broken: bool,
    pub setting: u32,
    pub replicas: u64,
    pub comment: u32,
}

pub const FIRST: Revision = Revision {
    image: 0,
    is_broken: false,
    setting: 0,
    replicas: 30,
    comment: 0,
};

impl Revision {
    pub fn spec(self) -> Value {
        let image = format!(
            "{}:{}",
            if self.is_broken { "broken" } else { "web" },
            self.image
        );
        json!({
            "module": {"file": EVERYDAY, "rollout": {"rehearse": {}, "canary": {"steps": [1, 50], "duration": "15s"}}},
            "chain": {"phases": [{"name": "upgrade"}]},
            "cache": {"reads": true, "dependencies": true},
            "capabilities": {"http": [{"hosts": ["api.example"], "methods": ["GET"]}]},
            "parameters": {"root": null, "image": image, "setting": self.setting.to_string(), "replicas": self.replicas, "comment": self.comment},
        })
    }
}

pub async fn start(seed: u64, hosts: usize, habits: &[&str]) -> Result<Site> {
    let site = Site::start_with(seed, hosts, &FIRST.spec()).await?;
    for (number, habit) in habits.iter().enumerate() {
        let metadata = json!({"namespace": "shop", "labels": {"owner": "yes"}});
        let fields = json!({"metadata": metadata, "data": {"habit": habit}});
        apply(
            &site.client(),
            &object(CONFIG_MAP, &format!("a{number}"), fields),
        )
        .await?;
    }
    site.pass(if hosts > 1 { 45 } else { 10 }).await?;
    Ok(site)
}

/// Returns the number of the image, the stamp and the replicas of each Deployment.
pub async fn deployments(site: &Site) -> Result<BTreeMap<String, (u32, Option<u32>, u64)>> {
    let all = site.all(DEPLOYMENT).await?.into_iter().map(|(name, web)| {
        let (_, image) = text(&web, "/spec/template/spec/containers/0/image")
            .split_once(':')
            .unwrap();
        let stamp = text(&web, "/spec/template/metadata/annotations/stamp")
            .parse()
            .ok();
        (
            name,
            (
                image.parse().unwrap(),
                stamp,
                web["spec"]["replicas"].as_u64().unwrap(),
            ),
        )
    });
    Ok(all.collect())
}

#[test]
fn only_an_approved_revision_restarts_and_a_broken_one_stops_in_its_step() -> Result<()> {
    for seed in configurator_tiers::seeds(3, 300) {
        let mut log = Vec::new();
        let played = replay::runtime(seed)?.block_on(play(seed, &mut log));
        played.map_err(|error| error.context(format!("the seed {seed}: {log:#?}")))?;
    }
    Ok(())
}

async fn play(seed: u64, log: &mut Vec<String>) -> Result<()> {
    let dice = Dice::new(seed);
    // An owner whose first run shows the restart would hold the revision for all others.
    let common = dice.one_in(2).then(|| dice.pick(&HABITS));
    let habits = Vec::from_iter((0..OWNERS).map(|_| common.unwrap_or_else(|| dice.pick(&HABITS))));
    log.push(format!("{habits:?}"));
    let mut site = start(seed, dice.pick(&[1, 1, 1, 2]), &habits).await?;
    // A handler that drains takes up to a minute to return, too.
    let way_back = if habits.contains(&"drains") { 80 } else { 20 };
    let (mut declared, mut stable, mut approved) = (FIRST, FIRST, vec![FIRST]);
    let (mut last, mut may_return, mut broken_ones) =
        (deployments(&site).await?, 0, BTreeSet::new());
    for turn in 1..=10 {
        let action = dice.pick(&[
            "commit", "commit", "commit", "approve", "approve", "approve", "restart", "revert",
            "rollback",
        ]);
        let action = if turn == 1 { "commit" } else { action };
        match action {
            "commit" => {
                match dice.below(5) {
                    0 => declared.setting = turn,
                    1 => declared.replicas = 30 - u64::from(turn),
                    2 => {}
                    kind => (declared.image, declared.is_broken) = (turn, kind == 3),
                }
                declared.comment = turn;
                match dice.one_in(4) {
                    true => site.restart(Some(&declared.spec())).await?,
                    false => site.declare(&declared.spec()).await?,
                }
                site.unpin().await?;
            }
            "approve" => {
                site.pass(3).await?;
                if (control::approve(&site.client(), &site.configurator().await?, None).await)
                    .is_ok()
                {
                    approved.push(declared);
                }
            }
            "restart" => site.restart(None).await?,
            "revert" => {
                site.declare(&stable.spec()).await?;
                site.unpin().await?;
                (declared, may_return) = (stable, 2);
                site.pass(way_back).await?;
            }
            _ => {
                let _ = control::roll_back(&site.client(), &site.configurator().await?, None).await;
                may_return = 2;
                site.pass(way_back).await?;
            }
        }
        log.push(format!("{action} {declared:?}"));
        broken_ones.extend(declared.is_broken.then_some(declared.image));
        for _ in 0..dice.pick(&[1, 3, 6, 14]) {
            site.pass(4).await?;
            let (now, status) = (deployments(&site).await?, site.status().await?);
            let report = format!("{last:?} became {now:?}: {status}");
            for (name, (image, stamp, replicas)) in &now {
                ensure!(
                    approved.iter().any(|it| it.image == *image),
                    "an image: {report}"
                );
                ensure!(
                    approved.iter().any(|it| it.replicas == *replicas),
                    "replicas: {report}"
                );
                ensure!(
                    approved
                        .iter()
                        .any(|it| stamp.is_none_or(|stamp| stamp == it.setting)),
                    "a stamp: {report}"
                );
                let (before, stamp_before, replicas_before) = last[name];
                let is_forward =
                    (*image >= before && *stamp >= stamp_before) && *replicas <= replicas_before;
                // After a revert, the next commit starts from older numbers.
                ensure!(
                    is_forward || may_return > 0,
                    "{name} has moved back: {report}"
                );
            }
            let broken = now
                .values()
                .filter(|(image, ..)| broken_ones.contains(image))
                .count();
            ensure!(broken <= OWNERS / 2, "{broken} are broken: {report}");
            let is_current = status["observedGeneration"]
                == json!(site.configurator().await?.metadata.generation);
            if is_current && status["rollout"]["stage"] == "Promoted" && may_return == 0 {
                let has_all = now.values().all(|(image, ..)| *image == declared.image);
                ensure!(
                    has_all && !declared.is_broken,
                    "promoted too early: {report}"
                );
                stable = declared;
            }
            last = now;
        }
        if action == "commit" || action == "revert" {
            may_return = 0;
        }
    }
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn the_summary_shows_what_later_runs_do() -> Result<()> {
    let (image, setting) = (
        Revision { image: 1, ..FIRST },
        Revision {
            setting: 1,
            ..FIRST
        },
    );
    let mut wrong = Vec::new();
    let restart = "1 restarts a Deployment (/spec/template/spec/containers/0/image)";
    for (habit, revision, summary) in [
        ("asks", image, restart.to_owned()),
        ("copies", image, restart.to_owned()),
        ("requeues", image, format!("{restart}; 1 updates a ConfigMap (/data/next)")),
        ("waits", image, format!("1 deletes a Job; {restart}; 1 creates a Job; 1 unknown")),
        ("hashes", setting, "1 restarts a Deployment (/spec/template/metadata/annotations/stamp); 1 updates a ConfigMap (/data/setting)".to_owned()),
        ("drains", image, format!("{restart}; 1 updates a ConfigMap (/data/next, …)")),
        ("ticks", image, format!("{restart}; 1 updates a ConfigMap (/data/next, …)")),
        ("polls", image, "1 updates a ConfigMap (/data/next, …); 1 unknown".to_owned()),
        ("idles", image, "1 updates a ConfigMap (/data/next, …); 1 unknown".to_owned()),
        ("sleeps", setting, "1 updates a ConfigMap (/data/setting); 1 unknown".to_owned()),
        ("lists", setting, "1 deletes a Job; 1 updates a ConfigMap (/data/setting); 1 creates a Job; 1 unknown".to_owned()),
        ("versions", setting, "1 restarts a Deployment (/spec/template/metadata/annotations/stamp); 1 updates a ConfigMap (/data/setting)".to_owned()),
        ("expires", setting, "1 updates a ConfigMap (/data/setting); 1 unknown".to_owned()),
        ("renews", image, format!("1 deletes a Job; {restart}; 1 updates a Job (/metadata/labels/next); 1 creates a Job")),
        ("plain", Revision { replicas: 1, ..FIRST }, "1 restarts a Deployment (/spec/replicas)".to_owned()),
    ] {
        let message = summary_of(&[habit], revision).await?;
        if !message.contains(&format!("0 unchanged; {summary}. T")) {
            wrong.push(format!("{habit}: {message}"));
        }
    }
    ensure!(wrong.is_empty(), "{wrong:#?}");
    Ok(())
}

/// Returns the message of a rollout some time after the commit of a revision.
async fn summary_of(habits: &[&str], revision: Revision) -> Result<String> {
    let site = start(0, 1, habits).await?;
    site.pass(60).await?;
    site.declare(&revision.spec()).await?;
    site.pass(10).await?;
    let message = text(&site.status().await?, "/rollout/message").to_owned();
    site.stop().await.map(|()| message)
}

#[tokio::test(start_paused = true)]
async fn an_object_that_reads_what_the_upgrade_of_another_one_changes_is_unknown() -> Result<()> {
    let revision = Revision {
        setting: 1,
        ..FIRST
    };
    let message = summary_of(&["plain", "follows"], revision).await?;
    let summary = "0 unchanged; 1 updates a ConfigMap (/data/setting); 1 unknown";
    ensure!(message.contains(summary), "{message}");
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn both_revisions_share_a_read_and_supplied_files_send_none_unless_asked() -> Result<()> {
    let site = start(0, 1, &["asks"]).await?;
    let take = || site.server.0.swap(0, Ordering::Relaxed);
    take();
    site.declare(&Revision { image: 1, ..FIRST }.spec()).await?;
    site.until("/rollout/stage", "Held").await?;
    assert_eq!(take(), 1);
    let declaration = json!(site.api(crate::everyday::CONFIGURATOR).get("shop").await?);
    for sends_reads in [false, true] {
        let request = PreviewRequest {
            declaration: Some(declaration.clone()),
            sends_reads,
            ..PreviewRequest::new(ObjectRef::cluster_scoped("shop"), Subject::All)
        };
        let plan = site.host().previewer.plan(request).await?;
        let has_restart = plan.writes().any(|it| it.object.starts_with("Deployment"));
        assert_eq!((take(), has_restart), (sends_reads.into(), sends_reads));
    }
    site.stop().await
}

#[tokio::test(start_paused = true)]
async fn the_mark_of_a_request_decides_whether_a_rehearsal_sends_it() -> Result<()> {
    let spec = |revision: Revision| {
        let mut spec = revision.spec();
        spec["capabilities"]["http"][0]["methods"] = json!(["GET", "POST"]);
        spec
    };
    for (habit, count) in [("queries", 1), ("mints", 0)] {
        let site = start(0, 1, &[habit]).await?;
        site.declare(&spec(FIRST)).await?;
        site.pass(30).await?;
        site.server.0.store(0, Ordering::Relaxed);
        site.declare(&spec(Revision { image: 1, ..FIRST })).await?;
        site.until("/rollout/stage", "Held").await?;
        assert_eq!(site.server.0.load(Ordering::Relaxed), count, "{habit}");
        site.stop().await?;
    }
    Ok(())
}
