//! Validates a ConfiguratorPolicy.

use std::sync::Arc;
use std::time::Duration;

use configurator_core::capability::Capabilities;
use configurator_core::configurator::Configurator;
use configurator_core::glob;
use configurator_modules::ModulePolicy;
use configurator_resource::policy::{ConfiguratorPolicySpec, ModulePolicySpec, PolicyLimitsSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use kube::core::Selector;

use super::namespace::check_account_name;
use super::{
    DeclarationError, capabilities, check_bytes, check_count, check_duration, format_bytes,
    invalid_field, watch,
};

/// A validated ConfiguratorPolicy.
#[derive(Debug, Clone, PartialEq)]
pub struct Policy {
    /// The ServiceAccount for Configurators that do not specify one.
    pub service_account: Option<String>,
    /// Name patterns of the allowed ServiceAccounts.
    pub service_accounts: Vec<String>,
    /// The allowed capabilities. Rules without namespaces apply to the Configurator's namespace.
    pub capabilities: Arc<Capabilities>,
    /// The upper bounds for each Configurator's limits.
    pub limits: PolicyLimits,
    /// The rules for which modules Configurators may run.
    pub modules: Arc<ModulePolicy>,
    /// The namespace's share of module CPU time, relative to other namespaces. `None` means 1.
    pub weight: Option<u32>,
    /// The limits on the combined usage of all Configurators in a namespace.
    pub quotas: Quotas,
    /// True if Configurators may have webhooks.
    pub webhooks: bool,
}

/// The limits on the combined usage of all Configurators in a namespace. `None` means unlimited.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Quotas {
    /// The maximum number of running Configurators.
    pub configurators: Option<usize>,
    /// The maximum number of watched objects.
    pub objects: Option<u64>,
    /// The maximum number of runs started per second.
    pub runs_per_second: Option<u32>,
}

impl Quotas {
    /// Returns the lower value of each quota.
    #[must_use]
    pub fn lowest(self, other: Self) -> Self {
        Self {
            configurators: lower(self.configurators, other.configurators),
            objects: lower(self.objects, other.objects),
            runs_per_second: lower(self.runs_per_second, other.runs_per_second),
        }
    }
}

/// Returns the lower of two optional limits.
pub(crate) fn lower<T: Ord>(first: Option<T>, second: Option<T>) -> Option<T> {
    match (first, second) {
        (Some(first), Some(second)) => Some(first.min(second)),
        (first, second) => first.or(second),
    }
}

/// The highest values that a Configurator may set. `None` means unlimited.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PolicyLimits {
    memory: Option<u64>,
    deadline: Option<Duration>,
    concurrency: Option<usize>,
}

impl PolicyLimits {
    /// Returns the lower value of each limit.
    #[must_use]
    pub fn lowest(self, other: Self) -> Self {
        Self {
            memory: lower(self.memory, other.memory),
            deadline: lower(self.deadline, other.deadline),
            concurrency: lower(self.concurrency, other.concurrency),
        }
    }

    /// Checks the limits of a Configurator.
    ///
    /// # Errors
    /// Fails on the first limit that exceeds the policy.
    pub fn check(&self, configurator: &Configurator) -> Result<(), DeclarationError> {
        let limits = &configurator.limits;
        let exceeds = |path: &str, value: String, max: String| {
            let message = format!(
                "is {value}, but the ConfiguratorPolicies of the namespace allow at most {max}"
            );
            Err(invalid_field(path, &message))
        };
        match self {
            Self {
                memory: Some(max), ..
            } if limits.memory > *max => exceeds(
                "spec.limits.memory",
                format_bytes(limits.memory),
                format_bytes(*max),
            ),
            Self {
                deadline: Some(max),
                ..
            } if limits.deadline > *max => exceeds(
                "spec.limits.deadline",
                format!("{:?}", limits.deadline),
                format!("{max:?}"),
            ),
            Self {
                concurrency: Some(max),
                ..
            } if configurator.concurrency > *max => exceeds(
                "spec.concurrency",
                configurator.concurrency.to_string(),
                max.to_string(),
            ),
            Self { .. } => Ok(()),
        }
    }
}

impl Policy {
    /// Validates a ConfiguratorPolicy.
    ///
    /// # Errors
    /// Returns the first validation error.
    pub fn check(name: &str, spec: &ConfiguratorPolicySpec) -> Result<Self, DeclarationError> {
        if let Some(account) = &spec.service_account_name {
            check_account_name(account)?;
        }
        let PolicyLimitsSpec {
            memory,
            deadline,
            concurrency,
        } = &spec.limits;
        let memory = memory.as_ref();
        let limits = PolicyLimits {
            memory: memory
                .map(|memory| check_bytes("spec.limits.memory", memory))
                .transpose()?,
            deadline: deadline
                .map(|deadline| check_duration("spec.limits.deadline", deadline))
                .transpose()?,
            concurrency: concurrency
                .map(|concurrency| check_count("spec.limits.concurrency", concurrency))
                .transpose()?,
        };
        for (path, number) in [
            ("spec.weight", spec.weight),
            ("spec.quotas.runsPerSecond", spec.quotas.runs_per_second),
        ] {
            number.map(|number| check_count(path, number)).transpose()?;
        }
        let ModulePolicySpec {
            registries,
            signers,
            source,
        } = &spec.modules;
        let modules = ModulePolicy::of_resource(name, registries.clone(), signers);
        let modules = modules.map_err(|error| invalid_field("spec.modules.signers", &error))?;
        Ok(Self {
            service_account: spec.service_account_name.clone(),
            service_accounts: spec.service_accounts.clone(),
            capabilities: Arc::new(capabilities(&spec.capabilities)?),
            limits,
            modules: Arc::new(modules.with_source(*source)),
            weight: spec.weight,
            webhooks: spec.webhooks,
            quotas: Quotas {
                configurators: spec
                    .quotas
                    .configurators
                    .map(|max| usize::try_from(max).unwrap_or(usize::MAX)),
                objects: spec.quotas.objects,
                runs_per_second: spec.quotas.runs_per_second,
            },
        })
    }

    /// Returns the capabilities allowed for a Configurator in this namespace.
    #[must_use]
    pub(crate) fn capabilities_in(&self, namespace: &str) -> Arc<Capabilities> {
        let every_rule_names_namespaces = |rules: &Capabilities| {
            rules
                .kubernetes
                .iter()
                .all(|rule| !rule.namespaces.is_empty())
                && rules.exec.iter().all(|rule| !rule.namespaces.is_empty())
        };
        if every_rule_names_namespaces(&self.capabilities) {
            return self.capabilities.clone();
        }
        let mut rules = Capabilities::clone(&self.capabilities);
        let kubernetes = rules.kubernetes.iter_mut().map(|rule| &mut rule.namespaces);
        let exec = rules.exec.iter_mut().map(|rule| &mut rule.namespaces);
        for namespaces in kubernetes.chain(exec) {
            if namespaces.is_empty() {
                namespaces.push(namespace.to_owned());
            }
        }
        Arc::new(rules)
    }

    /// Returns whether a Configurator may act as the ServiceAccount with this name.
    #[must_use]
    pub(crate) fn allows_account(&self, name: &str) -> bool {
        self.service_accounts
            .iter()
            .any(|pattern| glob::matches(pattern, name))
    }
}

/// Checks the selector of a policy.
///
/// # Errors
/// Fails if an expression has an unknown operator, lacks values, or contains an invalid label key or value.
pub fn selector(spec: &LabelSelector) -> Result<Selector, DeclarationError> {
    watch::selector("spec.namespaceSelector", spec)
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};
    use serde_json::{Value, json};

    use super::*;

    fn check(spec: Value, expected: Expect) {
        let spec: ConfiguratorPolicySpec = serde_json::from_value(spec).unwrap();
        let checked =
            selector(&spec.namespace_selector).and_then(|_| Policy::check("teams", &spec));
        let actual = checked.map_or_else(|error| error.to_string(), |_| "valid".to_owned());
        expected.assert_eq(&actual);
    }

    #[test]
    fn a_policy_with_an_error_is_refused() {
        check(json!({}), expect!["valid"]);
        // Without values, the selector would match no namespace, so the policy would limit nothing.
        let expressions = json!([{"key": "tenant", "operator": "In"}]);
        check(
            json!({"namespaceSelector": {"matchExpressions": expressions}}),
            expect![[
                r#"spec.namespaceSelector: the operator In for the key "tenant" needs values"#
            ]],
        );
        check(
            json!({"serviceAccountName": "kube:admin"}),
            expect![[
                r#"spec.serviceAccountName: "kube:admin" is not a valid ServiceAccount name: use up to 253 lower-case letters, digits, - and ."#
            ]],
        );
        check(
            json!({"modules": {"signers": ["nobody"]}}),
            expect![[
                r#"spec.modules.signers: a signer must be a public key in PEM, which begins with -----BEGIN PUBLIC KEY-----"#
            ]],
        );
        check(
            json!({"weight": 0}),
            expect!["spec.weight: must be at least 1"],
        );
        check(
            json!({"limits": {"memory": "much"}}),
            expect![[r#"spec.limits.memory: "much" is not a number of bytes such as 64Mi"#]],
        );
    }
}
