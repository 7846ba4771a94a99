//! Checks a Configurator against the policies for its namespace.

use configurator_core::configurator::Configurator;
use configurator_resource as resource;

use crate::configurator::status::Refusal;
use crate::telemetry::report::reason::Reason;
use crate::tenancy::policies::NamespacePolicy;

/// Checks the Configurator against the policies for its namespace, and sets its ServiceAccount and its weight.
pub(super) fn check_policy(
    policy: &NamespacePolicy,
    configurator: &mut Configurator,
    resource: &resource::Configurator,
) -> Result<(), Refusal> {
    let denied = |message: String| Refusal::denied(Reason::PolicyDenied, message);
    if let Some(reason) = &policy.denied {
        return Err(Refusal {
            is_doubt: policy.is_unknown,
            ..denied(reason.clone())
        });
    }
    configurator.service_account = policy
        .account_of(resource)
        .map_err(|error| Refusal::new(Reason::Invalid, error.to_string()))?;
    if let Some(account) = &configurator.service_account
        && let Some(name) = policy.forbids_account(&account.name)
    {
        return Err(denied(format!(
            "the ConfiguratorPolicy {name} does not let Configurators act as the {account}: set spec.serviceAccountName to another one"
        )));
    }
    if resource.spec.webhooks.is_some()
        && let Some(name) = policy.forbids_webhooks()
    {
        return Err(denied(format!(
            "the ConfiguratorPolicy {name} does not allow webhooks: remove spec.webhooks, or set `webhooks: true` in the policy"
        )));
    }
    configurator.limits.weight = policy.weight;
    let limits = policy.limits.check(configurator);
    limits.map_err(|error| denied(error.to_string()))?;
    for (index, endpoint) in configurator.capabilities.endpoints.iter().enumerate() {
        policy
            .ceiling
            .check(|rules| endpoint.check_secrets(rules))
            .map_err(|fault| denied(format!("spec.endpoints[{index}]: {}", fault.message)))?;
    }
    for module in resource.spec.all_modules() {
        for (_, plural, object) in module.spec.references() {
            policy
                .ceiling
                .check(|rules| rules.check_reference(plural, &object))
                .map_err(|fault| denied(format!("{}: {}", module.path(), fault.message)))?;
        }
    }
    Ok(())
}
