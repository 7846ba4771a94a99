//! The modules of a Configurator: the stable module, and a canary for a fraction of the objects. The host can swap the modules while runs
//! are in progress.

pub(crate) mod admitted;
pub mod canary;
pub(crate) mod earlier;
pub(crate) mod hold;
pub(crate) mod last_good;
pub(crate) mod pinned_modules;
pub(crate) mod source_code;
pub(crate) mod stages;
pub(crate) mod tally;
pub(crate) mod version;

use std::sync::Arc;

use configurator_core::canary::health::Symptom;
use configurator_core::canary::{Cohort, Fraction, RunCounts};
use configurator_core::document::Document;
use configurator_core::module::RunModule;
use configurator_core::plan::Failure;
use configurator_core::rollout::steps::Trial;
use configurator_core::run::{DepartedMember, Run, RunEnd, RunMember};
use configurator_guest::module::Module;
use parking_lot::{Mutex, RwLock};

use self::tally::{Suspect, Tally};
use self::version::Version;
use crate::telemetry::cause::canary::is_conclusive;

/// The modules of a Configurator. A run chooses its module once, when it starts, and keeps it.
pub struct Rollout {
    modules: RwLock<Modules>,
    tally: Mutex<Tally>,
}

/// The version of each object.
#[derive(Clone)]
pub(crate) struct Assignment {
    stable: Version,
    pub(crate) canary: Option<(Cohort, Version)>,
    /// See [`earlier`]. The first one that has an object handles it.
    pub(crate) earlier: Vec<(Cohort, Version)>,
}

impl Assignment {
    /// Returns the version that handles all these objects. A batch never mixes versions.
    pub(crate) fn of<'u>(&self, uids: impl Iterator<Item = &'u str> + Clone) -> &Version {
        let mut all = self.canary.iter().chain(&self.earlier);
        all.find(|(cohort, _)| uids.clone().all(|uid| cohort.contains(uid)))
            .map_or(&self.stable, |(_, version)| version)
    }
}

struct Modules {
    running: Assignment,
    /// The digest and the parameters of the previous module, to which a phase may still be pinned.
    previous: Option<(String, Document)>,
    /// The digest of the last canary that the host rolled back.
    rolled_back: Option<String>,
}

impl Rollout {
    /// Creates a rollout with this stable module. `rolled_back` is the digest of the last canary that the host rolled back.
    pub(crate) fn of(
        stable: Version,
        previous: Option<(String, Document)>,
        rolled_back: Option<String>,
    ) -> Self {
        Self {
            modules: RwLock::new(Modules {
                rolled_back: rolled_back.filter(|digest| digest != stable.digest()),
                running: Assignment {
                    stable,
                    canary: None,
                    earlier: Vec::new(),
                },
                previous,
            }),
            tally: Mutex::default(),
        }
    }

    /// Returns the module for a run of these objects that starts now.
    #[must_use]
    pub fn choose(&self, members: &[RunMember]) -> RunModule {
        let uids = members.iter().map(|member| &*member.uid);
        self.modules.read().running.of(uids).handle.clone()
    }

    pub(crate) fn assignment(&self) -> Assignment {
        self.modules.read().running.clone()
    }

    /// Returns how far the revision of a run has come.
    pub(crate) fn trial(&self, module: &RunModule) -> Trial {
        let running = &self.modules.read().running;
        match running.canary.as_ref().filter(|(_, it)| it.is(module)) {
            Some((cohort, _)) if cohort.since.is_none() => Trial::Canary,
            Some((cohort, _)) if cohort.fraction.percent() == 100 => Trial::LastStep,
            Some(_) => Trial::Step,
            None if running.earlier.iter().any(|(_, it)| it.is(module)) => Trial::Step,
            None => Trial::Over,
        }
    }

    /// Gives the module to which a phase of these objects is pinned its own parameters, as far as they are known.
    pub(crate) fn with_own_parameters(
        &self,
        pinned: RunModule,
        members: &[RunMember],
    ) -> RunModule {
        let (chosen, modules) = (self.choose(members), self.modules.read());
        let canary = (modules
            .running
            .canary
            .iter()
            .chain(&modules.running.earlier))
        .map(|(_, canary)| &canary.handle);
        let mut running = [&chosen, &modules.running.stable.handle]
            .into_iter()
            .chain(canary);
        match (
            running.find(|module| module.digest() == pinned.digest()),
            &modules.previous,
        ) {
            (Some(module), _) => module.clone(),
            (None, Some((digest, parameters))) if digest == pinned.digest() => {
                pinned.with_parameters(Some(parameters.clone()))
            }
            (None, _) => pinned,
        }
    }

    /// Returns the module that a run chose, or the stable module as a fallback.
    #[must_use]
    pub fn module_for(&self, module: &RunModule) -> Arc<Module> {
        module.get().unwrap_or_else(|| self.stable())
    }

    /// Returns the stable module, which handles all objects that the canary does not handle.
    #[must_use]
    pub fn stable(&self) -> Arc<Module> {
        let modules = self.modules.read();
        modules.running.stable.module.clone()
    }

    pub(crate) fn stable_version(&self) -> Version {
        self.modules.read().running.stable.clone()
    }

    /// Returns the canary, and the fraction of objects that it handles.
    #[must_use]
    pub fn canary(&self) -> Option<(Fraction, Arc<Module>)> {
        let (cohort, canary) = self.cohort()?;
        Some((cohort.fraction, canary.module))
    }

    pub(crate) fn cohort(&self) -> Option<(Cohort, Version)> {
        self.modules.read().running.canary.clone()
    }

    /// Returns whether this is the canary's module.
    #[must_use]
    pub fn is_canary(&self, module: &RunModule) -> bool {
        let modules = self.modules.read();
        (modules.running.canary.as_ref()).is_some_and(|(_, canary)| canary.is(module))
    }

    /// Returns whether the module with this digest was the last canary that the host rolled back. A phase that is pinned to it continues
    /// with another module.
    #[must_use]
    pub fn is_rolled_back(&self, digest: &str) -> bool {
        let modules = self.modules.read();
        modules.rolled_back.as_deref() == Some(digest)
    }

    /// Makes this module the stable one and ends the canary. All new runs use this module.
    pub(crate) fn make_stable(&self, version: Version) {
        self.update(|modules| {
            (modules.rolled_back).take_if(|rolled_back| rolled_back == version.digest());
            let before = std::mem::replace(&mut modules.running.stable, version);
            if before.digest() != modules.running.stable.digest() {
                modules.previous = (before.handle.parameters().cloned())
                    .map(|parameters| (before.digest().to_owned(), parameters));
            }
            (modules.running.canary, modules.running.earlier) = (None, Vec::new());
        });
    }

    /// Lets objects keep the versions of earlier rollouts. With `ends_canary`, the canary has no other objects from now on.
    pub(crate) fn keep(&self, earlier: Vec<(Cohort, Version)>, ends_canary: bool) {
        self.update(|modules| {
            modules.running.earlier = earlier;
            modules.running.canary.take_if(|_| ends_canary);
        });
    }

    /// Starts a canary. New runs of the objects in `cohort` use this module.
    pub(crate) fn start_cohort(&self, cohort: Cohort, canary: Version) {
        self.update(|modules| {
            (modules.rolled_back).take_if(|rolled_back| rolled_back == canary.digest());
            modules.running.canary = Some((cohort, canary));
        });
    }

    /// Rolls the canary back. Its objects return to what they ran before.
    pub fn roll_back(&self) {
        self.update(|modules| {
            if let Some((_, canary)) = modules.running.canary.take()
                && canary.digest() != modules.running.stable.digest()
            {
                modules.rolled_back = Some(canary.digest().to_owned());
            }
        });
    }

    fn update(&self, change: impl FnOnce(&mut Modules)) {
        let mut modules = self.modules.write();
        change(&mut modules);
        self.tally.lock().reset();
    }

    /// Records the member for whose recreation the run of an object waits, or that there is none.
    pub(crate) fn record_recreation(&self, module: &RunModule, uid: &str, member: Option<String>) {
        let member = member.filter(|_| self.is_canary(module));
        let all = &mut self.tally.lock().awaiting_promotion;
        match member {
            Some(member) => all.insert(uid.to_owned(), member),
            None => all.remove(uid),
        };
    }

    /// Returns the number of objects that wait for the promotion, and the member of one.
    pub(crate) fn awaiting_promotion(&self) -> Option<(usize, String)> {
        let all = &self.tally.lock().awaiting_promotion;
        Some((all.len(), all.values().next()?.clone()))
    }

    /// Returns whether an attempt has failures, and the stable module had each of them too.
    fn repeats_stable_failures(
        stable_failure: impl Fn(&str) -> Option<Box<Symptom>>,
        members: &[RunMember],
        end: &RunEnd,
        departed: &[DepartedMember],
        has_faulty_entry: bool,
    ) -> bool {
        let is_known = |member: &RunMember, symptom: &Symptom| {
            stable_failure(&member.uid).is_some_and(|before| before.resembles(symptom))
        };
        let symptom = end.failure().map(Symptom::of);
        let repeats = match symptom.or(has_faulty_entry.then_some(Symptom::Retrying)) {
            // One broken object fails its batch. Any other failure shows in a half.
            Some(symptom) => members.iter().any(|member| is_known(member, &symptom)),
            None => !departed.is_empty(),
        };
        repeats
            && departed
                .iter()
                .all(|left| is_known(&left.member, &Symptom::of(&left.failure)))
    }

    /// Counts an attempt of the canary that has succeeded, and makes a suspect of one that has failed. `faulty_entry` is the reason if a
    /// server rejects a member as invalid. `stable_failure` returns how the object with a uid has failed on the stable module.
    pub(crate) fn record_attempt(
        &self,
        run: &Run,
        end: &RunEnd,
        departed: &[DepartedMember],
        faulty_entry: Option<String>,
        stable_failure: impl Fn(&str) -> Option<Box<Symptom>>,
    ) {
        let members = run.members();
        let is_excused = |(cohort, _): (Cohort, Version)| {
            members.iter().all(|it| cohort.excused.contains(&it.uid))
        };
        if !self.is_canary(run.module())
            || self.cohort().is_some_and(is_excused)
            || Self::repeats_stable_failures(
                stable_failure,
                members,
                end,
                departed,
                faulty_entry.is_some(),
            )
        {
            return;
        }
        let suspect = |members: &[RunMember], failure: &Failure, is_final: bool| Suspect {
            members: members.to_vec(),
            symptom: Symptom::of(failure),
            error: failure.fault.to_string(),
            faults: u32::from(
                is_conclusive(failure)
                    || is_final && failure.is_caused_by_module && failure.request_name.is_empty(),
            ),
        };
        let is_final = matches!(end, RunEnd::Finished(_));
        let of_departed = departed
            .iter()
            .map(|left| suspect(std::slice::from_ref(&left.member), &left.failure, is_final));
        let mut suspects = Vec::from_iter(of_departed);
        match (end.failure(), faulty_entry) {
            (Some(failure), entry) if !failure.fault.kind.is_outage() => {
                let mut own = suspect(members, failure, is_final);
                own.faults |= u32::from(entry.is_some());
                suspects.push(own);
            }
            (_, Some(error)) => suspects.push(Suspect {
                members: members.to_vec(),
                symptom: Symptom::Retrying,
                error,
                faults: 1,
            }),
            (_, None) => {}
        }
        let mut tally = self.tally.lock();
        if is_final && end.failure().is_none() && suspects.iter().all(|suspect| suspect.faults == 0)
        {
            tally.counts.runs = tally.counts.runs.saturating_add(1);
        }
        suspects
            .into_iter()
            .for_each(|suspect| tally.suspect(suspect));
    }

    /// Returns the first suspects, those with faults first, and the epoch that their verdicts must name.
    pub(crate) fn suspects(&self, limit: usize) -> (u64, Vec<Suspect>) {
        let tally = self.tally.lock();
        let (faulty, others): (Vec<_>, Vec<_>) = tally
            .suspects
            .values()
            .partition(|suspect| suspect.faults > 0);
        (
            tally.epoch,
            faulty
                .into_iter()
                .chain(others)
                .take(limit)
                .cloned()
                .collect(),
        )
    }

    /// Returns the number of suspects whose attempts may yet count as faulty runs.
    pub(crate) fn undecided(&self) -> usize {
        let tally = self.tally.lock();
        tally
            .suspects
            .values()
            .filter(|suspect| suspect.faults > 0)
            .count()
    }

    /// Ends a suspicion. Returns false if its canary has ended.
    pub(crate) fn decide(&self, epoch: u64, uid: &str, is_excused: bool) -> bool {
        let mut tally = self.tally.lock();
        let is_current = tally.epoch == epoch;
        if is_current {
            tally.decide(uid, is_excused);
        }
        is_current
    }

    /// Returns the first objects with a faulty run, each with its error.
    pub(crate) fn faulty(&self) -> Vec<String> {
        let tally = self.tally.lock();
        (tally.faulty.iter())
            .map(|(name, error)| tally::describe(name, error))
            .collect()
    }

    /// Returns the run counts of the canary if it has this digest, and zero counts otherwise.
    #[must_use]
    pub fn canary_runs(&self, digest: &str) -> RunCounts {
        let modules = self.modules.read();
        match &modules.running.canary {
            Some((_, canary)) if canary.digest() == digest => self.tally.lock().counts,
            _ => RunCounts::default(),
        }
    }
}
