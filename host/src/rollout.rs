//! The modules of a Configurator: the stable module, and a canary for a fraction of the objects. The host can swap the modules while runs
//! are in progress.

pub(crate) mod admitted;
pub mod canary;
pub(crate) mod hold;
pub(crate) mod last_good;
pub(crate) mod pinned_modules;
pub(crate) mod source_code;

use std::collections::BTreeMap;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use configurator_core::canary::health::Symptom;
use configurator_core::canary::{Fraction, RunCounts};
use configurator_core::module::RunModule;
use configurator_core::run::{DepartedMember, Finish, Run, RunEnd, RunMember};
use configurator_guest::module::Module;
use parking_lot::{Mutex, MutexGuard, RwLock};

use crate::telemetry::cause::canary::is_conclusive;

/// The modules of a Configurator. A run chooses its module once, when it starts, and keeps it.
pub struct Rollout {
    modules: RwLock<Modules>,
    /// The finished runs of the canary.
    canary_runs: Mutex<RunCounts>,
    /// The objects whose run on the canary waits for the promotion, by uid. Each has a member that the host must recreate.
    awaiting_promotion: Mutex<BTreeMap<String, String>>,
}

// These traits are part of the released API. Each locked value is valid after every single assignment, so a panic cannot corrupt it.
impl UnwindSafe for Rollout {}
impl RefUnwindSafe for Rollout {}

#[derive(Clone)]
struct Modules {
    stable: ModuleHandle,
    canary: Option<(Fraction, ModuleHandle)>,
    /// The digest of the last canary that the host rolled back.
    rolled_back: Option<String>,
}

#[derive(Clone)]
struct ModuleHandle {
    module: Arc<Module>,
    handle: RunModule,
}

impl Rollout {
    /// Creates a rollout with this stable module. `rolled_back` is the digest of the last canary that the host rolled back.
    #[must_use]
    pub fn new(module: Arc<Module>, rolled_back: Option<String>) -> Self {
        Self {
            modules: RwLock::new(Modules {
                stable: ModuleHandle::new(module),
                canary: None,
                rolled_back,
            }),
            canary_runs: Mutex::default(),
            awaiting_promotion: Mutex::default(),
        }
    }

    /// Returns the module for a run of these objects that starts now. The canary handles a batch only if it handles each object in it.
    #[must_use]
    pub fn choose(&self, members: &[RunMember]) -> RunModule {
        let modules = self.modules.read();
        match &modules.canary {
            Some((fraction, canary))
                if members.iter().all(|member| fraction.contains(&member.uid)) =>
            {
                canary.handle.clone()
            }
            _ => modules.stable.handle.clone(),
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
        modules.stable.module.clone()
    }

    /// Returns the canary, and the fraction of objects that it handles.
    #[must_use]
    pub fn canary(&self) -> Option<(Fraction, Arc<Module>)> {
        let modules = self.modules.read();
        let (fraction, canary) = modules.canary.as_ref()?;
        Some((*fraction, canary.module.clone()))
    }

    /// Returns whether this is the canary's module.
    #[must_use]
    pub fn is_canary(&self, module: &RunModule) -> bool {
        let modules = self.modules.read();
        let canary = modules.canary.as_ref();
        canary.is_some_and(|(_, canary)| canary.handle.digest() == module.digest())
    }

    /// Returns whether the module with this digest was the last canary that the host rolled back. A phase that is pinned to it continues
    /// with another module.
    #[must_use]
    pub fn is_rolled_back(&self, digest: &str) -> bool {
        let modules = self.modules.read();
        modules.rolled_back.as_deref() == Some(digest)
    }

    /// Makes this module the stable one and ends the canary. All new runs use this module.
    pub fn swap(&self, module: Arc<Module>) {
        self.update(|modules| {
            modules.stable = ModuleHandle::new(module);
            modules.canary = None;
            let digest = modules.stable.handle.digest();
            modules
                .rolled_back
                .take_if(|rolled_back| rolled_back == digest);
        });
    }

    /// Starts a canary. New runs of the objects in `fraction` use this module.
    pub fn start_canary(&self, fraction: Fraction, module: Arc<Module>) {
        self.update(|modules| {
            let canary = ModuleHandle::new(module);
            let digest = canary.handle.digest();
            modules
                .rolled_back
                .take_if(|rolled_back| rolled_back == digest);
            modules.canary = Some((fraction, canary));
        });
    }

    /// Rolls the canary back. All new runs use the stable module.
    pub fn roll_back(&self) {
        self.update(|modules| {
            if let Some((_, canary)) = modules.canary.take() {
                modules.rolled_back = Some(canary.handle.digest().to_owned());
            }
        });
    }

    fn update(&self, change: impl FnOnce(&mut Modules)) {
        change(&mut self.modules.write());
        *self.runs() = RunCounts::default();
        self.awaiting_promotion.lock().clear();
    }

    /// Records the member for whose recreation the run of an object waits, or that there is none.
    pub(crate) fn record_recreation(&self, module: &RunModule, uid: &str, member: Option<String>) {
        let member = member.filter(|_| self.is_canary(module));
        let mut all = self.awaiting_promotion.lock();
        match member {
            Some(member) => all.insert(uid.to_owned(), member),
            None => all.remove(uid),
        };
    }

    /// Returns the number of objects that wait for the promotion, and the member of one.
    pub(crate) fn awaiting_promotion(&self) -> Option<(usize, String)> {
        let all = self.awaiting_promotion.lock();
        Some((all.len(), all.values().next()?.clone()))
    }

    /// Counts a finished run if it used the canary.
    pub fn record(&self, module: &RunModule, finish: &Finish, departed: &[DepartedMember]) {
        let modules = self.modules.read();
        if modules.is_canary(module.digest()) {
            let mut runs = self.runs();
            runs.record(finish, departed);
        }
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

    /// Counts an attempt of the canary that has finished its run, or has a [conclusive](is_conclusive) failure. `stable_failure` returns
    /// how the object with a uid has failed on the stable module.
    pub(crate) fn record_attempt(
        &self,
        run: &Run,
        end: &RunEnd,
        departed: &[DepartedMember],
        has_faulty_entry: bool,
        stable_failure: impl Fn(&str) -> Option<Box<Symptom>>,
    ) {
        let (module, members) = (run.module(), run.members());
        if Self::repeats_stable_failures(stable_failure, members, end, departed, has_faulty_entry) {
            return;
        }
        let mut failures = departed
            .iter()
            .map(|departed| &departed.failure)
            .chain(end.failure());
        if has_faulty_entry || failures.any(is_conclusive) {
            let modules = self.modules.read();
            if modules.is_canary(module.digest()) {
                let mut counts = self.runs();
                counts.runs = counts.runs.saturating_add(1);
                counts.faults = counts.faults.saturating_add(1);
            }
        } else if let RunEnd::Finished(finish) = end {
            self.record(module, finish, departed);
        }
    }

    /// Returns the run counts of the canary if it has this digest, and zero counts otherwise.
    #[must_use]
    pub fn canary_runs(&self, digest: &str) -> RunCounts {
        let modules = self.modules.read();
        match modules.is_canary(digest) {
            true => *self.runs(),
            false => RunCounts::default(),
        }
    }

    fn runs(&self) -> MutexGuard<'_, RunCounts> {
        self.canary_runs.lock()
    }
}

impl Modules {
    fn is_canary(&self, digest: &str) -> bool {
        let canary = self.canary.as_ref();
        canary.is_some_and(|(_, canary)| canary.handle.digest() == digest)
    }
}

impl ModuleHandle {
    fn new(module: Arc<Module>) -> Self {
        Self {
            handle: RunModule::new(&module.digest().to_string(), module.clone()),
            module,
        }
    }
}
