//! Lists the fields of a manifest that do not apply as written. The API server fills in defaults, so a field that has its default value
//! counts as unset.

mod capabilities;

use std::time::Duration;

use configurator_core::ceiling::Ceiling;
use configurator_core::configurator::Configurator;
use configurator_resource::machine::{ErrorActionSpec, NodeRetrySpec, StatePlaceSpec, StateSpec};
use configurator_resource::{
    self as resource, ConfiguratorSpec, DeletionBySpec, DeletionSpec, EventSpec,
    InstancePolicySpec, LimitsSpec, RetrySpec,
};

use crate::declaration::permissions::WatchedResource;
use crate::rollout::canary::is_rollback;

/// The maximum number of fields that the condition names.
const MAX_NAMED: usize = 24;
/// The default of `oci.interval`.
const OCI_INTERVAL: Duration = Duration::from_mins(5);

/// The running generation, and its circumstances on this host.
pub(super) struct Facts<'a> {
    pub(super) spec: &'a ConfiguratorSpec,
    pub(super) configurator: &'a Configurator,
    pub(super) watched: &'a WatchedResource,
    pub(super) ceiling: &'a Ceiling,
    pub(super) can_record: bool,
    /// The namespaces whose writes never reach a webhook.
    pub(super) exempt_namespaces: &'a [String],
    /// The names of the parameters that each entry of `spec.parametersFrom` provides.
    pub(super) sourced: &'a [Vec<String>],
}

/// Fields, each with the reason why it does not apply.
#[derive(Clone, Default)]
pub(super) struct Overrides {
    /// The fields that the host, a policy or a command overrides.
    overridden: Vec<String>,
    /// The fields that the rest of the manifest leaves without effect.
    ignored: Vec<String>,
}

impl Overrides {
    pub(super) fn of(facts: &Facts<'_>) -> Self {
        let mut found = Self::default();
        found.check_calls(facts);
        found.check_modules(facts.spec);
        found.check_watch(facts);
        found.check_deletion(facts);
        found.check_machine(facts.spec);
        found.check_webhooks(facts);
        found.check_parameters(facts);
        capabilities::check(&mut found, facts);
        found
    }

    /// Adds a warning about writes that bypass the validator.
    pub(super) fn with_bypass(mut self, warning: Option<&str>) -> Self {
        if let Some(warning) = warning {
            self.overridden(true, "spec.webhooks.validate", warning);
        }
        self
    }

    /// Adds the effects of commands on the newest version of the resource. `is_suspended` describes the running generation, if the host
    /// has refused the newest one.
    pub(super) fn with_commands(
        mut self,
        newest: &resource::Configurator,
        is_suspended: Option<bool>,
    ) -> Self {
        self.overridden(is_rollback(newest), "spec.module", "`configurator rollback` has pinned the module, so its source and rollout do not apply (remove spec.module.digest to end that)");
        self.overridden(
            is_suspended == Some(false) && newest.spec.suspend,
            "spec.suspend",
            "an earlier generation keeps starting runs until the newest one can run",
        );
        self.overridden(
            is_suspended == Some(true) && !newest.spec.suspend,
            "spec.suspend",
            "an earlier generation stays suspended until the newest one can run",
        );
        self
    }

    /// Returns the reason and the message of the condition, or `None` if every field applies.
    pub(super) fn condition(self) -> Option<(&'static str, String)> {
        let reason = if self.overridden.is_empty() {
            "FieldsIgnored"
        } else {
            "FieldsOverridden"
        };
        let mut named = [self.overridden, self.ignored].concat();
        if let Some(more @ 1..) = named.len().checked_sub(MAX_NAMED) {
            named.truncate(MAX_NAMED);
            named.push(format!("{more} more"));
        }
        (!named.is_empty()).then(|| (reason, named.join("; ")))
    }

    fn overridden(&mut self, holds: bool, field: &str, why: &str) {
        self.overridden
            .extend(holds.then(|| format!("{field}: {why}")));
    }

    fn ignored(&mut self, holds: bool, field: &str, why: &str) {
        self.ignored
            .extend(holds.then(|| format!("{field}: {why}")));
    }

    fn check_calls(&mut self, facts: &Facts<'_>) {
        let Facts {
            spec, configurator, ..
        } = facts;
        self.overridden(
            spec.record == Some(true) && !facts.can_record,
            "spec.record",
            "the host has no folder for recordings (start it with --data-dir or --record)",
        );
        self.overridden(
            configurator.limits.memory > 1 << 32,
            "spec.limits.memory",
            "a module can address at most 4Gi",
        );
        let (reuses, calls) = (
            spec.instance_policy == InstancePolicySpec::Reuse,
            spec.limits.instance_calls,
        );
        self.ignored(
            !reuses && calls > 1 && calls != LimitsSpec::default().instance_calls,
            "spec.limits.instanceCalls",
            "needs `instancePolicy: Reuse`",
        );
        self.ignored(
            reuses && calls == 1,
            "spec.instancePolicy",
            "spec.limits.instanceCalls is 1",
        );
        self.ignored(
            spec.retry.initial_delay != RetrySpec::default().initial_delay
                && spec.retry.initial_delay > spec.retry.max_delay,
            "spec.retry.initialDelay",
            "spec.retry.maxDelay is shorter",
        );
        for key in spec.modules.keys() {
            let is_used = configurator
                .handlers()
                .any(|(_, handler)| handler.module == Some(key));
            self.ignored(
                !is_used,
                &format!("spec.modules.{key}"),
                "no step uses this module",
            );
        }
    }

    fn check_modules(&mut self, spec: &ConfiguratorSpec) {
        let pulled = || {
            spec.all_modules()
                .filter_map(|module| Some((module, module.spec.oci.as_ref()?)))
        };
        let polled = pulled()
            .map(|(_, oci)| oci.interval())
            .fold(Duration::from_secs(1), Duration::max);
        for (module, oci) in pulled().filter(|(_, oci)| oci.interval() != OCI_INTERVAL) {
            let field = format!("{}.oci.interval", module.path());
            let is_pinned = module.spec.digest.is_some() || oci.reference.contains('@');
            self.ignored(is_pinned, &field, "a digest pins the module");
            self.ignored(
                !is_pinned && oci.interval() < polled,
                &field,
                &format!("the host polls all modules together, every {polled:?}"),
            );
        }
    }

    fn check_watch(&mut self, facts: &Facts<'_>) {
        let Facts {
            spec,
            configurator,
            watched,
            ..
        } = facts;
        let watch = &configurator.watch;
        for (field, names) in [
            ("spec.watch.namespaces", &watch.namespaces),
            ("spec.watch.excludeNamespaces", &watch.exclude_namespaces),
        ] {
            self.ignored(
                !watched.is_namespaced && !names.is_empty(),
                field,
                "the watched kind is cluster-scoped",
            );
        }
        if let Some(name) = watch.namespaces.iter().find(|name| watch.excludes(name)) {
            self.ignored(
                watched.is_namespaced,
                "spec.watch.namespaces",
                &format!("spec.watch.excludeNamespaces excludes {name}"),
            );
        }
        self.ignored(
            spec.status_conditions && !watched.has_status,
            "spec.statusConditions",
            "the watched kind has no status subresource",
        );
    }

    fn check_deletion(&mut self, facts: &Facts<'_>) {
        let spec = facts.spec;
        for (field, warning) in spec.ledger_warnings() {
            self.ignored(true, &field, warning);
        }
        // The CRD of an earlier release has stored 10m as the default.
        if spec.deletion.timeout != DeletionSpec::default().timeout
            && spec.deletion.timeout != Duration::from_mins(10)
        {
            let field = "spec.deletion.timeout";
            self.ignored(
                spec.sets.is_some(),
                field,
                "the deletion of a set never times out",
            );
            self.ignored(
                spec.sets.is_none() && spec.deletion.by == DeletionBySpec::Ledger,
                field,
                "needs `by: Finalizer`",
            );
        }
        self.ignored(
            spec.watch.events.contains(&EventSpec::Deleted)
                && facts.configurator.handles_deletion(),
            "spec.watch.events",
            "with spec.deletion.phases or spec.sets, `Deleted` does not run the other phases",
        );
    }

    fn check_machine(&mut self, spec: &ConfiguratorSpec) {
        let Some(machine) = &spec.machine else { return };
        self.ignored(
            spec.retry.max_attempts != RetrySpec::default().max_attempts,
            "spec.retry.maxAttempts",
            "the steps of a machine follow their own retry.threshold",
        );
        if let Some(state) = machine
            .state
            .as_ref()
            .filter(|state| state.place != StatePlaceSpec::Status)
        {
            let default = StateSpec::default();
            for (field, is_set) in [
                ("phasePath", state.phase_path != default.phase_path),
                ("statePath", state.state_path != default.state_path),
                ("mementoPath", state.memento_path != default.memento_path),
            ] {
                self.ignored(
                    is_set,
                    &format!("spec.machine.state.{field}"),
                    "needs `in: Status`",
                );
            }
        }
        for (index, phase) in machine
            .phases
            .iter()
            .enumerate()
            .filter(|(_, phase)| phase.stable || phase.terminal)
        {
            for (field, is_set) in [
                ("timeout", phase.timeout.is_some()),
                ("retry", phase.retry != NodeRetrySpec::default()),
                ("once", phase.once),
            ] {
                self.ignored(
                    is_set,
                    &format!("spec.machine.phases[{index}].{field}"),
                    "a stable or terminal phase has no steps",
                );
            }
        }
        for (code, policy) in &machine.error_codes {
            self.ignored(
                policy.attempts.is_some() && policy.action == ErrorActionSpec::Manual,
                &format!("spec.machine.errorCodes.{code}.attempts"),
                "needs `action: Remediate`",
            );
        }
    }

    fn check_webhooks(&mut self, facts: &Facts<'_>) {
        let Some(webhooks) = &facts.spec.webhooks else {
            return;
        };
        let Configurator { watch, limits, .. } = facts.configurator;
        for (field, webhook) in [
            ("spec.webhooks.default", &webhooks.default),
            ("spec.webhooks.validate", &webhooks.validate),
        ] {
            let Some(webhook) = webhook else { continue };
            for name in facts.exempt_namespaces {
                self.overridden(
                    facts.watched.is_namespaced && watch.namespaces.contains(name),
                    field,
                    &format!("the host exempts the namespace {name} from webhooks"),
                );
            }
            self.ignored(
                !watch.field_selector.is_empty(),
                "spec.watch.fieldSelector",
                &format!("does not apply to {field}"),
            );
            self.ignored(
                limits.deadline > Duration::from_secs(webhook.timeout_seconds.into()),
                "spec.limits.deadline",
                &format!("{field}.timeoutSeconds ends the calls of that webhook earlier"),
            );
        }
    }

    fn check_parameters(&mut self, facts: &Facts<'_>) {
        let mut taken = std::collections::BTreeMap::from_iter(
            facts.spec.parameters.keys().map(|name| (name, None)),
        );
        for (index, names) in facts.sourced.iter().enumerate().rev() {
            let field = format!("spec.parametersFrom[{index}]");
            self.ignored(names.is_empty(), &field, "the source is missing or empty");
            if let Some((name, winner)) =
                names.iter().find_map(|name| Some((name, taken.get(name)?)))
            {
                let winner = winner.map_or_else(
                    || "spec.parameters".to_owned(),
                    |later: usize| format!("spec.parametersFrom[{later}]"),
                );
                self.ignored(true, &field, &format!("{winner} overrides {name:?}"));
            }
            taken.extend(names.iter().map(|name| (name, Some(index))));
        }
    }
}

#[cfg(test)]
mod tests;
