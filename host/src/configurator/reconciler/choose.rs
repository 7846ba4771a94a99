//! Gathers the facts from which [the core chooses](configurator_core::rollout::choice) how a loaded generation starts, and gives each module
//! its own parameters.

use std::collections::BTreeSet;
use std::sync::Arc;

use configurator_core::rollout::choice::{Stable, Start, Strategy};
use configurator_guest::module::Module;
use configurator_resource::{
    Configurator, ConfiguratorStatus, RolledBackStatus, RolloutStatus, StageStatus,
};
use kube::ResourceExt as _;

use super::handlers::check_handlers;
use super::load::{LoadedConfigurator, predecessor_missing};
use super::{Reconciler, pin};
use crate::configurator::status::Refusal;
use crate::rollout::canary::{self, ROLLBACK_REVISION_ANNOTATION};
use crate::rollout::earlier::EarlierRevision;
use crate::rollout::last_good::Record;
use crate::rollout::version::{Identity, Inline, Version, merged, revision_of};
use crate::telemetry::report::reason::Reason;

/// The number of parameters that a condition names.
const MAX_NAMED: usize = 10;

/// What a loaded generation leads to.
pub(super) struct Choice {
    pub(super) start: Start,
    pub(super) loaded: Version,
    pub(super) identity: Identity,
    /// The version of the objects that the loaded one does not handle, if there are such objects.
    pub(super) stable: Option<Version>,
    /// The start of the status of a rollout.
    pub(super) rollout: RolloutStatus,
    pub(super) rejection: Option<RolledBackStatus>,
}

impl Choice {
    /// Returns why the generation cannot run, if it cannot.
    pub(super) fn refusal(&self, declared: &Configurator) -> Option<Refusal> {
        let (name, key) = (self.identity.name(), declared.key());
        match self.start {
            Start::AtOnce | Start::Gradually | Start::Rejected => None,
            Start::RejectedAlone => {
                let reason = "no known module has the handlers that the Configurator names";
                Some(predecessor_missing(
                    declared,
                    &self.identity.digest,
                    "was rolled back",
                    reason,
                ))
            }
            Start::Unrehearsed => Some(Refusal::temporary(
                Reason::PredecessorMissing,
                format!(
                    "the revision {name} cannot start gradually, because the stable one cannot run beside it: it lacks a handler or a capability of this spec, or its parameters are not stored. Check it with `configurator plan -f FILE`. To give it to all objects at once, run `configurator rollout approve {key} {}`",
                    self.rollout.approval()
                ),
            )),
        }
    }
}

impl Reconciler {
    /// Chooses how a loaded generation starts. Changes nothing but `loaded`, which gets its stable module and the parameters of a pin.
    pub(super) fn choose(
        &self,
        declared: &Configurator,
        mut loaded: LoadedConfigurator,
    ) -> Result<(LoadedConfigurator, Choice), Refusal> {
        let (spec, newest) = (
            &declared.spec.module.rollout,
            Arc::new(declared.spec.parameters.clone()),
        );
        let sourced = loaded.sourced.clone();
        let version_of = |module: Arc<Module>, inline: Option<Inline>| {
            let parameters = merged(&sourced, inline.as_ref().unwrap_or(&newest))?;
            Ok(Version::new(module, inline, Some(parameters)))
        };
        let inline = match pin::is_earlier(declared, &loaded) {
            true => self.parameters_of_pin(declared, &loaded, &newest),
            false => Some(newest.clone()),
        };
        let version = version_of(loaded.module.clone(), inline)?;
        let inline = version.inline.as_ref().unwrap_or(&newest);
        if *inline != newest {
            loaded.configurator.parameters = merged(&sourced, inline)?;
            let message = || {
                "spec.module.digest pins an earlier revision, so the declared parameters do not apply".to_owned()
            };
            loaded.hidden.get_or_insert_with(message);
        }
        let identity = Identity::new(declared, version.digest(), inline);
        let stable = self
            .stable_module(&mut loaded)
            .filter(|_| canary::is_gradual(declared));
        let stable = stable.map(|module| {
            // The status may show that nobody has edited the parameters.
            let name = revision_of(&module.digest().to_string(), &newest);
            let shown = (self.observed.revision == Some(name)).then(|| newest.clone());
            version_of(module, self.rollouts.own.stable.clone().or(shown))
        });
        let stable = stable.transpose()?;
        let from = (stable.as_ref()).map(|stable| {
            Identity::new(
                declared,
                stable.digest(),
                stable.inline.as_ref().unwrap_or(&newest),
            )
        });
        let rollout = RolloutStatus {
            revision: identity.name().to_owned(),
            module_digest: identity.digest.clone(),
            from: from
                .as_ref()
                .map(Identity::name)
                .unwrap_or_default()
                .to_owned(),
            attempt: identity.attempt,
            ..RolloutStatus::default()
        };
        let is_promoted = (self.rollouts.stored_for(&rollout))
            .is_some_and(|stored| stored.stage == StageStatus::Promoted);
        let ceiling = Some(&*self.admission.policy().ceiling);
        let fits =
            |module: &Module| check_handlers(&loaded.configurator, ceiling, None, module).is_ok();
        let known = Vec::from_iter(self.rollouts.revisions().chain(loaded.earlier.clone()));
        let kept = self.rollouts.stages().beside(&identity);
        let is_kept = |known: &&EarlierRevision| kept.iter().any(|it| it.revision == known.name);
        let class = match &stable {
            None => Stable::None,
            Some(stable)
                if stable.inline.is_none()
                    && spec.rehearse.is_some()
                    && self.observed.revision.is_some() =>
            {
                Stable::Lost
            }
            Some(_) if rollout.from == rollout.revision || is_promoted => Stable::Same,
            Some(stable) if !fits(&stable.module) => Stable::Unfit,
            Some(_) if !(known.iter().filter(is_kept)).all(|it| fits(&it.module)) => Stable::Unfit,
            Some(_) => Stable::Other,
        };
        let is_approved = spec.approved == Some(rollout.approval());
        let strategy = match &spec.rehearse {
            _ if !canary::is_gradual(declared) => Strategy::AtOnce,
            None => Strategy::Canary { is_approved },
            Some(_) => Strategy::Rehearsed { is_approved },
        };
        let mut rejections = self
            .observed
            .rolled_back
            .iter()
            .chain(&self.last_good.rejected);
        let rejection = rejections
            .find(|rejected| identity.is_rejected_by(rejected))
            .cloned();
        let start = Start::of(strategy, class, rejection.is_some());
        let stable = stable.filter(|_| matches!(start, Start::Gradually | Start::Rejected));
        loaded.stable = stable.as_ref().map(|stable| stable.module.clone());
        let choice = Choice {
            start,
            loaded: version,
            identity,
            stable,
            rollout,
            rejection,
        };
        Ok((loaded, choice))
    }

    /// Returns the module that has run last.
    fn stable_module(&self, loaded: &mut LoadedConfigurator) -> Option<Arc<Module>> {
        let running = self.worker.as_ref().map(|worker| worker.stable().clone());
        let is_same = self.observed.stable == Some(loaded.module.digest().to_string());
        (running.or_else(|| loaded.stable.take()))
            .or_else(|| is_same.then(|| loaded.module.clone()))
    }

    /// Returns the parameters with which a pinned module has run, or `None` if they are unknown.
    fn parameters_of_pin(
        &self,
        declared: &Configurator,
        loaded: &LoadedConfigurator,
        newest: &Inline,
    ) -> Option<Inline> {
        let (digest, own) = (loaded.module.digest().to_string(), &self.rollouts.own);
        let known = [
            (&self.observed.stable, &own.stable),
            (&self.observed.previous, &own.previous),
        ];
        let known = Vec::from_iter(
            known
                .into_iter()
                .filter(|(other, _)| other.as_ref() == Some(&digest))
                .map(|(_, inline)| inline),
        );
        let wanted = declared
            .annotations()
            .get(ROLLBACK_REVISION_ANNOTATION)
            .filter(|_| canary::is_rollback(declared));
        let mut named = known
            .iter()
            .copied()
            .flatten()
            .filter(|inline| Some(&revision_of(&digest, inline)) == wanted);
        match (named.next(), known.first()) {
            (Some(inline), _) => Some(inline.clone()),
            (None, Some(inline)) => (*inline).clone(),
            // The pin names the declared module, which has never run for all objects.
            (None, None) => loaded.hidden.is_none().then(|| newest.clone()),
        }
    }

    /// Takes the parameters that this host does not know from a record.
    pub(super) fn learn_parameters(
        &mut self,
        record: &Record,
        status: Option<&ConfiguratorStatus>,
    ) {
        let (own, observed) = (&mut self.rollouts.own, &self.observed);
        let stored = |digest: &Option<String>, name: &Option<String>| {
            record.parameters_of((digest.as_ref()?, name.as_deref()), status)
        };
        if self.worker.is_none() && own.stable.is_none() {
            own.stable = stored(&observed.stable, &observed.revision);
        }
        if own.previous.is_none() {
            own.previous = stored(&observed.previous, &observed.previous_revision);
        }
    }

    /// Notes the version that the objects outside a canary get from now on.
    pub(super) fn note_stable(
        &mut self,
        declared: &Configurator,
        generation: i64,
        stable: &Version,
    ) {
        let (own, observed) = (&mut self.rollouts.own, &mut self.observed);
        let (digest, is_rehearsed) = (
            stable.digest().to_owned(),
            declared.spec.module.rollout.rehearse.is_some(),
        );
        let before = observed.stable.replace(digest.clone());
        let inline = std::mem::replace(&mut own.stable, stable.inline.clone());
        let name = |digest: &Option<String>, inline: &Option<Inline>| {
            Some(revision_of(digest.as_ref()?, inline.as_ref()?))
        };
        let name_before = name(&before, &inline).or(observed.revision.take());
        observed.revision = name(&observed.stable, &own.stable).filter(|_| is_rehearsed);
        let is_other_revision = (name_before.as_ref().zip(observed.revision.as_ref()))
            .is_some_and(|(before, now)| before != now);
        if before.as_ref().is_some_and(|before| *before != digest) || is_other_revision {
            (observed.previous, observed.previous_revision, own.previous) =
                (before, name_before, inline);
        }
        observed.previous_revision.take_if(|_| !is_rehearsed);
        observed.running = Some((generation, digest.clone()));
        observed.has_stages = declared.spec.module.rollout.is_staged();
        observed.kept_parameters = kept_parameters(declared, stable);
        // Only a module with other parameters than the declared ones needs an entry.
        let shared = stable
            .inline
            .clone()
            .filter(|_| observed.kept_parameters.is_some());
        (self.host.stable_parameters).set(
            &declared.uid().unwrap_or_default(),
            shared.map(|inline| (digest, inline)),
        );
    }
}

/// Returns the reason and the message, if the stable module has other parameters than the declared ones, or not its own.
fn kept_parameters(declared: &Configurator, stable: &Version) -> Option<(&'static str, String)> {
    let (digest, newest) = (stable.digest(), &declared.spec.parameters);
    let Some(own) = &stable.inline else {
        let message = format!(
            "the parameters of the earlier module {digest} are not stored, so it gets those of spec.parameters"
        );
        return Some(("ParametersUnknown", message));
    };
    let names = BTreeSet::from_iter(
        own.keys()
            .chain(newest.keys())
            .filter(|name| own.get(*name) != newest.get(*name)),
    );
    let mut named = Vec::from_iter(names.iter().take(MAX_NAMED).map(|name| name.as_str()));
    named.extend((names.len() > MAX_NAMED).then_some("…"));
    let message = format!(
        "the running module {digest} keeps its own parameters, which differ from spec.parameters in: {}",
        named.join(", ")
    );
    (!names.is_empty()).then_some(("ParametersKept", message))
}
