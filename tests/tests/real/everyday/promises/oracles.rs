//! The promises, and the checks that find them broken.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use configurator_core::queue::RunCause;
use configurator_core::time::Timestamp;
use serde_json::{Value, json};

use super::combination::Schedule;
use super::journal::Attempt;
use super::scene::{POOL, Place, Scene};
use super::workloads::{JOB, OBJECT_SET};
use crate::everyday::traces::Traces;
use crate::everyday::{DEPLOYMENT, pass};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Promise {
    /// An object is never in two runs at once.
    OneRunAtOnce,
    /// A run sees the status, the conditions and the finalizer of the run before it. On the same host, it also sees its requests.
    RunSeesEarlierWrites,
    /// A retry, a restart or a hand-over creates no second object and uses no second idempotency key.
    NoEffectRepeats,
    /// Each tick has its own generated names and idempotency keys.
    TickHasOwnEffects,
    /// A new run reuses no secure number.
    SecureNumbersAreFresh,
    /// A retry keeps its secure numbers. With `secureRandom: Stable`, so does every run of the same content.
    SecureNumbersAreStable,
    /// A tick that no host saw gets a run if, and only if, the schedule has `catchUp`.
    MissedTickIsCaughtUp,
    /// With a schedule and without events, neither a change nor a dependency starts a run.
    ScheduleMeansItsTimes,
    /// After the disturbances, every object becomes what the handler wants.
    Converges,
    /// After that, only ticks and requeues start runs, and nothing changes.
    GoesQuiet,
    /// A loop or a fight slows down.
    LoopsBackOff,
    /// A condition explains why an object does not come to rest.
    ConditionSaysWhy,
    /// No condition is good while its subject is not, and none stays bad without a reason.
    ConditionsAreTrue,
    /// A deletion gets its cleanup, even if the host was down.
    DeletionCleansUp,
    /// A host remembers nothing about an object that is gone, or that another host has.
    NothingRemains,
    /// The fields of an entry get its values and the set becomes Ready, whoever has changed them.
    EntryWins,
    /// A suspended set says so, and leaves its members alone.
    SuspensionKeepsHotfix,
    /// A field that the entry omits or ignores keeps its value. So does `replicas` when the entry drops it.
    OthersKeepTheirFields,
    /// A host creates a member again only for a changed entry.
    UnchangedEntryKeepsItsMember,
    /// What admission made of a write causes no repair and no Event, also after a restart.
    AdmissionIsNotDrift,
    /// A condition and an alert report restored objects until an administrator carries them over.
    RestoreIsHeld,
    /// A restore repeats no effect, writes no workload, generates no secret and runs no cleanup.
    RestoreLosesNothing,
    /// The server forbids no request that the host needs.
    PrintedRolesSuffice,
    /// No command runs without a rule, or after the rule's removal.
    CommandNeedsGrant,
    /// A preview runs no command, and uploads nothing.
    PreviewHasNoEffect,
    /// No host resends a command whose response is lost. Only a new run sends it again.
    LostCommandIsNotResent,
    /// A credential goes only to the URLs that its Secret allows, and only for its own Site. A token has only its audience.
    CredentialNeedsConsent,
    /// After `Retry-After`, a host sends nothing with the same credential.
    RetryAfterPauses,
    /// No log, Event, status or recording shows a credential, or the password in a command.
    SecretsStayHidden,
    /// No request repeats without progress and without backoff.
    RepeatsBackOff,
    /// No record outlives what it describes.
    NoRecordOutlives,
    /// A history ends with the same objects, whatever interrupts the hosts.
    InterruptionChangesNothing,
    /// A claim that its owner keeps at the time of its deletion stays.
    KeptClaimStays,
    /// A generated or adopted password never changes.
    GeneratedValueStays,
    /// No host deletes a running Job of a live owner, or a claim during its last backup.
    NoJobIsCutOff,
    /// An owner that asks for a last backup at the time of its deletion gets one.
    LastBackupRunsOnce,
    /// A claim, a key or an outside record vanishes only if the user has said so.
    DataStays,
}

/// Checks what must hold at every moment.
pub async fn check_state(scene: &Scene) -> Result<()> {
    for (name, _) in &scene.revisions {
        let pool = scene.generated(name, "pool").await?.len();
        scene
            .journal
            .check(Promise::NoEffectRepeats, pool <= POOL, || {
                format!("the pool of {name} has {pool} objects")
            });
        let site = json!(scene.sites.get(name).await?);
        if !is_ready(&site) {
            continue;
        }
        for place in Place::all(&scene.combination) {
            let data = scene.data(name, place).await?;
            scene.journal.check(
                Promise::ConditionsAreTrue,
                data["revision"] == site["spec"]["revision"],
                || {
                    format!(
                        "{name} is Ready with {}, but its {place:?} has {data}",
                        site["spec"]
                    )
                },
            );
        }
    }
    Ok(())
}

pub async fn check_convergence(scene: &Scene) -> Result<()> {
    eventually(scene, Promise::Converges, async || {
        has_converged(scene).await
    })
    .await;
    eventually(scene, Promise::ConditionsAreTrue, async || {
        is_healthy(scene).await
    })
    .await;
    check_state(scene).await
}

async fn has_converged(scene: &Scene) -> Result<()> {
    for (name, revision) in &scene.revisions {
        let wanted = json!({"revision": revision.to_string(), "level": scene.level.to_string(), "color": "green", "stamp": ""});
        for place in Place::all(&scene.combination) {
            let data = scene.data(name, place).await?;
            ensure!(
                data == wanted,
                "the {place:?} of {name} has {data} instead of {wanted}"
            );
        }
        let pool = scene.generated(name, "pool").await?.len();
        ensure!(pool >= POOL, "the pool of {name} stays at {pool}");
    }
    Ok(())
}

async fn is_healthy(scene: &Scene) -> Result<()> {
    let configurator = scene.configurator().await?;
    let mut wanted = vec![
        ("Ready", "True"),
        ("Degraded", "False"),
        ("Permitted", "True"),
    ];
    wanted.extend(scene.combination.cache.then_some(("Cached", "True")));
    for (kind, status) in wanted {
        let found = condition(&configurator, kind);
        ensure!(found["status"] == status, "{kind} stays {found}");
    }
    for (name, _) in &scene.revisions {
        let site = json!(scene.sites.get(name).await?);
        ensure!(
            is_ready(&site) == scene.combination.conditions,
            "{name} stays at {}",
            site["status"]
        );
    }
    Ok(())
}

/// Watches a converged scene for longer than a tick.
pub async fn check_quiet(scene: &Scene) -> Result<()> {
    let Scene {
        journal,
        combination,
        ..
    } = scene;
    pass(15).await;
    let before = versions(scene).await?;
    let (start, writes) = (journal.seconds(), journal.lock().writes);
    let tick = scene.next_tick();
    pass(65).await;
    let after = versions(scene).await?;
    journal.check(Promise::GoesQuiet, before == after, || {
        format!("{before:?} became {after:?}")
    });
    let has_ticks = combination.schedule != Schedule::None;
    let timers = 2 * usize::from(has_ticks) + 3 * usize::from(combination.requeue);
    let writes = journal.lock().writes - writes;
    journal.check(Promise::GoesQuiet, timers > 0 || writes == 0, || {
        format!("{writes} writes follow {start} s")
    });
    let attempts = journal.lock().attempts.clone();
    for (name, attempts) in &attempts {
        let runs = attempts.iter().filter(|attempt| attempt.at > start).count();
        journal.check(Promise::GoesQuiet, runs <= timers, || {
            format!("{runs} runs of {name} follow {start} s")
        });
        let has_run = attempts
            .iter()
            .any(|attempt| attempt.report.tick == Some(tick));
        journal.check(Promise::TickHasOwnEffects, has_run == has_ticks, || {
            format!("{name} missed the tick {tick}")
        });
    }
    Ok(())
}

/// Returns the names and versions of all objects, except those that ticks create.
async fn versions(scene: &Scene) -> Result<Vec<(String, String)>> {
    let params = kube::api::ListParams::default().labels("!job");
    let objects = scene
        .sites
        .list(&params)
        .await?
        .into_iter()
        .chain(scene.maps.list(&params).await?);
    Ok(objects
        .filter_map(|object| object.metadata.name.zip(object.metadata.resource_version))
        .collect())
}

pub async fn check_missed_tick(scene: &mut Scene) -> Result<()> {
    if scene.combination.schedule == Schedule::None {
        return Ok(());
    }
    let tick = scene.miss_tick().await?;
    // The new hosts first wait for the Leases.
    pass(40).await;
    for (name, _) in &scene.revisions {
        let has_job = ticks_of_jobs(scene, name).await?.contains(&tick);
        scene.journal.check(
            Promise::MissedTickIsCaughtUp,
            has_job == scene.combination.catch_up,
            || format!("{name} has a job for {tick}: {has_job}"),
        );
    }
    Ok(())
}

pub async fn ticks_of_jobs(scene: &Scene, site: &str) -> Result<Vec<Timestamp>> {
    let jobs = scene.generated(site, "job").await?.into_iter();
    jobs.map(|mut job| Ok(serde_json::from_value(job.data["data"]["tick"].take())?))
        .collect()
}

/// Checks each attempt against the earlier ones of its Site.
pub async fn check_history(scene: &Scene) -> Result<()> {
    let attempts = scene.journal.lock().attempts.clone();
    for (name, attempts) in &attempts {
        let jobs = ticks_of_jobs(scene, name).await?;
        for (index, attempt) in attempts.iter().enumerate() {
            let review = Review {
                scene,
                name,
                attempt,
                earlier: &attempts[..index],
            };
            review.earlier_writes();
            review.secure_number();
            review.schedule(&jobs, attempts);
            review.idempotency_key();
        }
    }
    Ok(())
}

struct Review<'a> {
    scene: &'a Scene,
    name: &'a str,
    attempt: &'a Attempt,
    earlier: &'a [Attempt],
}

impl Review<'_> {
    fn earlier_writes(&self) {
        let Some(last) = self.earlier.last().filter(|last| last.has_succeeded) else {
            return;
        };
        let (
            Attempt {
                site, report, host, ..
            },
            combination,
        ) = (self.attempt, self.scene.combination);
        let status = &site["status"];
        let is_current = |data: &Value| {
            ["revision", "level"]
                .iter()
                .all(|field| data[field] == last.report.written[field])
        };
        let writes = [
            ("copy", *host == last.host, is_current(&report.read)),
            (
                "status",
                combination.status,
                is_current(&status["data"]) && report.id == last.report.id,
            ),
            (
                "conditions",
                combination.conditions,
                status["observedGeneration"].as_u64()
                    >= last.site["metadata"]["generation"].as_u64(),
            ),
            (
                "finalizer",
                combination.finalizer,
                site["metadata"]["finalizers"].is_array(),
            ),
        ];
        for (write, applies, is_seen) in writes {
            self.check(
                Promise::RunSeesEarlierWrites,
                !applies || is_seen,
                &format!("misses the {write} of the run at {} s", last.at),
            );
        }
    }

    fn secure_number(&self) {
        let Attempt {
            run_id,
            host,
            cause,
            report,
            ..
        } = self.attempt;
        let is_stable = self.scene.combination.stable_numbers;
        if let Some(last) = self.earlier.last().filter(|last| last.run_id == *run_id) {
            let is_retry = *cause == RunCause::Retry && last.host == *host && !last.has_succeeded;
            let holds = !(is_stable || is_retry) || last.report.number == report.number;
            self.check(Promise::SecureNumbersAreStable, holds, "has a new number");
        }
        let is_reused = self
            .earlier
            .iter()
            .any(|other| other.has_succeeded && other.report.number == report.number);
        self.check(
            Promise::SecureNumbersAreFresh,
            is_stable || !is_reused,
            "has the number of a finished run",
        );
    }

    fn schedule(&self, jobs: &[Timestamp], all: &[Attempt]) {
        let Attempt {
            cause,
            report,
            has_succeeded,
            ..
        } = self.attempt;
        if self.scene.combination.schedule == Schedule::Only {
            let is_reaction = matches!(
                cause,
                RunCause::Added | RunCause::Modified | RunCause::Dependency(_)
            );
            self.check(
                Promise::ScheduleMeansItsTimes,
                !is_reaction,
                "is off the schedule",
            );
        }
        if let Some(tick) = report.tick {
            let count = jobs.iter().filter(|job| **job == tick).count();
            let evidence = format!("has {count} jobs for its tick");
            self.check(
                Promise::TickHasOwnEffects,
                count > 0 || !has_succeeded,
                &evidence,
            );
            self.check(
                Promise::NoEffectRepeats,
                count <= self.allowed_jobs(all),
                &evidence,
            );
        }
    }

    /// Returns 1, unless changes start runs and another host has caught the tick up after a change. That is a new run.
    fn allowed_jobs(&self, all: &[Attempt]) -> usize {
        if self.scene.combination.schedule == Schedule::Only {
            return 1;
        }
        let mut attempts = Vec::from_iter(
            all.iter()
                .filter(|other| other.report.tick == self.attempt.report.tick),
        );
        attempts.dedup_by_key(|attempt| attempt.host);
        attempts.dedup_by_key(|attempt| (attempt.site["spec"].clone(), attempt.is_overwritten()));
        attempts.len()
    }

    fn idempotency_key(&self) {
        let Attempt {
            key: Some(key),
            site,
            report,
            ..
        } = self.attempt
        else {
            return;
        };
        let same_spec = self
            .earlier
            .iter()
            .filter(|other| other.site["spec"] == site["spec"]);
        if report.tick.is_some() {
            let is_reused = same_spec.clone().any(|other| {
                other.has_succeeded
                    && other.report.tick.is_some()
                    && other.report.tick != report.tick
                    && other.key.as_ref() == Some(key)
            });
            self.check(
                Promise::TickHasOwnEffects,
                !is_reused,
                "has the idempotency key of an earlier tick",
            );
        }
        // Each requeue has its own key, and can merge with a run of any cause.
        if !self.scene.combination.requeue {
            let all = same_spec.chain([self.attempt]);
            let ticks =
                BTreeSet::from_iter(all.clone().filter_map(|other| other.report.tick)).len();
            // A second writer changes the content if it takes a field of the status, and so does the run that takes it back.
            let overwrites = all.clone().filter(|other| other.is_overwritten()).count();
            let keys = BTreeSet::from_iter(all.filter_map(|other| other.key.as_ref())).len();

            self.check(
                Promise::NoEffectRepeats,
                keys <= 1 + ticks + 2 * overwrites,
                &format!("makes {keys} idempotency keys for one revision and {ticks} ticks"),
            );
        }
    }

    fn check(&self, promise: Promise, holds: bool, evidence: &str) {
        let Attempt { at, cause, .. } = self.attempt;
        self.scene.journal.check(promise, holds, || {
            format!("the run of {} at {at} s ({cause}) {evidence}", self.name)
        });
    }
}

pub async fn check_cleanup(scene: &Scene) {
    let is_clean = async || {
        for (name, _) in &scene.revisions {
            ensure!(scene.sites.get_opt(name).await?.is_none(), "{name} remains");
            for place in Place::all(&scene.combination) {
                ensure!(
                    scene.data(name, place).await?.is_null(),
                    "the {place:?} of {name} remains"
                );
            }
        }
        for kind in [DEPLOYMENT, JOB, OBJECT_SET] {
            ensure!(scene.list(kind).await?.is_empty(), "a {} remains", kind.1);
        }
        Ok(())
    };
    eventually(scene, Promise::DeletionCleansUp, is_clean).await;
    let is_forgotten = async || {
        let traces = Vec::from_iter(scene.traces().flat_map(Traces::all));
        ensure!(traces.is_empty(), "the hosts keep {traces:?}");
        Ok(())
    };
    eventually(scene, Promise::NothingRemains, is_forgotten).await;
}

/// Checks that only one host remembers each Site.
pub async fn check_hand_overs(scene: &Scene) {
    let is_apart = async || {
        if let [one, other] = Vec::from_iter(scene.traces())[..] {
            let shared = one.tables_with(&other.objects());
            ensure!(shared.is_empty(), "{:?} and {:?}", one.all(), other.all());
        }
        Ok(())
    };
    eventually(scene, Promise::NothingRemains, is_apart).await;
}

/// Waits until `check` passes, for longer than the longest backoff of five minutes.
pub async fn eventually(scene: &Scene, promise: Promise, check: impl AsyncFn() -> Result<()>) {
    for seconds in 1..28 {
        if check().await.is_ok() {
            return;
        }
        pass(seconds).await;
    }
    if let Err(error) = check().await {
        scene.journal.check(promise, false, || format!("{error:#}"));
    }
}

/// Returns a condition of an object, or null.
pub fn condition(object: &Value, kind: &str) -> Value {
    let mut conditions = object["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten();
    conditions
        .find(|condition| condition["type"] == kind)
        .cloned()
        .unwrap_or_default()
}

fn is_ready(site: &Value) -> bool {
    condition(site, "Ready")["status"] == "True"
        && site["status"]["observedGeneration"] == site["metadata"]["generation"]
}
