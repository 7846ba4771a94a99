//! Evaluates the ConfiguratorPolicies of the cluster for each namespace.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::ceiling::Ceiling;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::result::SinkResponse;
use configurator_core::service_account::ServiceAccount;
use configurator_modules::ModulePolicies;
use configurator_resource::policy::ConfiguratorPolicy;
use configurator_resource::{Configurator, Stored};
use configurator_sinks::{Scope, Sink, Sinks};
use futures::StreamExt as _;
use kube::ResourceExt as _;
use kube::api::Api;
use kube::core::{Selector, SelectorExt as _};
use tokio::sync::watch;

use super::Tenancy;
use super::namespaces::{KnownNamespace, NamespaceSet};
use super::quota_usage::QuotaUsage;
use crate::declaration::policy::{Policy, PolicyLimits, Quotas, lower, selector};
use crate::declaration::{self, DeclarationError};
use crate::watching::informers::updates::{self, Update};
use crate::watching::informers::{Watch, relisting_after_denial};

/// The longest wait for the policies when the host loads a Configurator.
const WAIT_TIMEOUT: Duration = Duration::from_secs(5);

/// The effect if no ConfiguratorPolicy selects a namespace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DefaultPolicy {
    /// The Configurators of the namespace do not run.
    Denied,
    /// The Configurators of the namespace run, limited only by the host's policy.
    Allowed,
}

/// The combined policy for the Configurators of a namespace.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct NamespacePolicy {
    /// The uid of the namespace. Empty for ClusterConfigurators, and for an unknown namespace.
    pub(crate) uid: String,
    /// The reason why the namespace's Configurators may not run, if they are denied.
    pub(crate) denied: Option<String>,
    /// True if they are denied only because the host does not know the policies or the namespace.
    pub(crate) is_unknown: bool,
    /// Limits the requests of the Configurators.
    pub(crate) ceiling: Arc<Ceiling>,
    /// Limits the resource usage of the Configurators.
    pub(crate) limits: PolicyLimits,
    /// Limits the modules that the Configurators may run.
    pub(crate) modules: ModulePolicies,
    /// The namespace's share of module CPU time, relative to other namespaces.
    pub(crate) weight: u32,
    /// Limits the combined usage of the namespace's Configurators.
    pub(crate) quotas: Quotas,
    /// The default ServiceAccount.
    pub(crate) service_account: Option<String>,
    policies: Vec<(String, Arc<Policy>)>,
}

impl NamespacePolicy {
    fn of_host(ceiling: Arc<Ceiling>) -> Self {
        Self {
            uid: String::new(),
            denied: None,
            is_unknown: false,
            ceiling,
            limits: PolicyLimits::default(),
            modules: ModulePolicies::default(),
            weight: 1,
            quotas: Quotas::default(),
            service_account: None,
            policies: Vec::new(),
        }
    }

    fn denied(ceiling: Arc<Ceiling>, reason: String) -> Self {
        Self {
            denied: Some(reason),
            ..Self::of_host(ceiling)
        }
    }

    /// Returns the ServiceAccount that a Configurator acts as, or `None` if it acts as the host.
    ///
    /// # Errors
    /// Fails if the Configurator specifies an invalid name.
    pub(crate) fn account_of(
        &self,
        resource: &Configurator,
    ) -> Result<Option<ServiceAccount>, DeclarationError> {
        let mut account = declaration::service_account(resource)?;
        if resource.spec.service_account_name.is_none()
            && let (Some(account), Some(default)) = (&mut account, &self.service_account)
        {
            account.name.clone_from(default);
        }
        Ok(account)
    }

    /// Returns the first policy that forbids this ServiceAccount.
    pub(crate) fn forbids_account(&self, name: &str) -> Option<&str> {
        let forbids = self
            .policies
            .iter()
            .find(|(_, policy)| !policy.allows_account(name));
        forbids.map(|(policy, _)| policy.as_str())
    }

    /// Returns the first policy that does not allow webhooks.
    pub(crate) fn forbids_webhooks(&self) -> Option<&str> {
        let forbids = self.policies.iter().find(|(_, policy)| !policy.webhooks);
        forbids.map(|(name, _)| name.as_str())
    }

    /// Returns whether older Configurators use up the namespace's Configurator quota.
    pub(crate) fn exceeds_configurators(
        &self,
        usage: &QuotaUsage,
        resource: &Configurator,
    ) -> bool {
        let older = || usage.older_configurator_count(&resource.key(), &resource.metadata);
        let quota = self.quotas.configurators;
        quota.is_some_and(|quota| older() >= quota)
    }

    /// Returns the object quota that remains after older Configurators, or `None` if the namespace has no object quota.
    pub(crate) fn remaining_objects(
        &self,
        usage: &QuotaUsage,
        resource: &Configurator,
    ) -> Option<u64> {
        let quota = self.quotas.objects?;
        let older = usage.older_object_count(&resource.key(), &resource.metadata);
        Some(quota.saturating_sub(older))
    }

    /// Checks that the policy allows this operation.
    fn check(&self, operation: &AuthorizedOperation) -> Result<(), Fault> {
        match &self.denied {
            Some(reason) => Err(Fault::new(FaultKind::ResourcePermission, reason.clone())),
            None => operation.check(&self.ceiling),
        }
    }
}

/// A ConfiguratorPolicy after parsing.
#[derive(Debug, Clone)]
enum ParsedPolicy {
    /// A policy that selects these namespaces. If the policy has an error, it denies everything in them.
    Selecting(Selector, Result<Arc<Policy>, String>),
    /// The selector is invalid, so the policy denies everything in all namespaces.
    InvalidSelector(String),
}

/// The combined policies of all namespaces.
#[derive(Debug, Default)]
struct PolicySnapshot {
    /// The reason why the policies are unknown, or `None` if they are known.
    unknown_reason: Option<String>,
    by_namespace: BTreeMap<String, Arc<NamespacePolicy>>,
}

/// Evaluates policies. Clones share the result.
#[derive(Clone)]
pub(crate) struct Policies {
    host: Arc<NamespacePolicy>,
    default_policy: DefaultPolicy,
    snapshot: watch::Sender<Arc<PolicySnapshot>>,
}

impl Policies {
    /// Creates an evaluator that denies everything in all namespaces until the host has listed the policies. `host` is the policy of the
    /// host.
    pub(crate) fn new(host: Ceiling, default_policy: DefaultPolicy) -> Self {
        let unknown_reason = "the ConfiguratorPolicies are not listed yet".to_owned();
        Self {
            host: Arc::new(NamespacePolicy::of_host(Arc::new(host))),
            default_policy,
            snapshot: watch::Sender::new(Arc::new(PolicySnapshot {
                unknown_reason: Some(unknown_reason),
                ..PolicySnapshot::default()
            })),
        }
    }

    /// Returns the current policy for a namespace. An empty namespace stands for ClusterConfigurators, which only the policy of the host
    /// limits.
    pub(crate) fn of(&self, namespace: &str) -> Arc<NamespacePolicy> {
        if namespace.is_empty() {
            return self.host.clone();
        }
        let snapshot = self.snapshot.borrow().clone();
        if let Some(policy) = snapshot.by_namespace.get(namespace) {
            return policy.clone();
        }
        let reason = snapshot
            .unknown_reason
            .clone()
            .unwrap_or_else(|| format!("the namespace {namespace} is unknown"));
        Arc::new(NamespacePolicy {
            is_unknown: true,
            ..NamespacePolicy::denied(self.host.ceiling.clone(), reason)
        })
    }

    /// Waits up to 5 s until the policy for a namespace is known, and returns the current policy.
    pub(crate) async fn wait_for(&self, namespace: &str) -> Arc<NamespacePolicy> {
        let is_known =
            |snapshot: &Arc<PolicySnapshot>| snapshot.by_namespace.contains_key(namespace);
        if !namespace.is_empty() {
            let mut changes = self.snapshot.subscribe();
            let snapshot = tokio::time::timeout(WAIT_TIMEOUT, changes.wait_for(is_known));
            // After a timeout, `of` returns a denial that states the reason.
            let _ = snapshot.await;
        }
        self.of(namespace)
    }

    /// Wraps the sinks, so that they check each request against the current policies when they send it.
    pub(crate) fn enforce(&self, sinks: Sinks) -> Sinks {
        sinks.wrap(|sink| PolicyGuard {
            sink,
            policies: self.clone(),
        })
    }

    /// Subscribes to changes of any policy.
    pub(crate) fn changes(&self) -> PolicyChanges {
        PolicyChanges(self.snapshot.subscribe())
    }

    /// Evaluates the policies for each namespace.
    fn publish(&self, parsed: &BTreeMap<String, ParsedPolicy>, namespaces: &NamespaceSet) {
        let evaluate_namespace = |(name, namespace): (&String, &KnownNamespace)| {
            let policy = NamespacePolicy {
                uid: namespace.uid.clone(),
                ..self.evaluate(name, &namespace.labels, parsed)
            };
            (name.clone(), Arc::new(policy))
        };
        let by_namespace = namespaces.iter().map(evaluate_namespace).collect();
        self.snapshot.send_if_modified(|snapshot| {
            if snapshot.unknown_reason.is_none() && snapshot.by_namespace == by_namespace {
                return false;
            }
            *snapshot = Arc::new(PolicySnapshot {
                unknown_reason: None,
                by_namespace,
            });
            true
        });
    }

    fn evaluate(
        &self,
        namespace: &str,
        labels: &BTreeMap<String, String>,
        parsed: &BTreeMap<String, ParsedPolicy>,
    ) -> NamespacePolicy {
        let host = &self.host.ceiling;
        let mut policies = Vec::new();
        for (name, parsed) in parsed {
            let policy = match parsed {
                ParsedPolicy::Selecting(selector, _) if !selector.matches(labels) => continue,
                ParsedPolicy::Selecting(_, Ok(policy)) => policy.clone(),
                ParsedPolicy::Selecting(_, Err(reason)) | ParsedPolicy::InvalidSelector(reason) => {
                    let reason = format!("the ConfiguratorPolicy {name} is invalid: {reason}");
                    return NamespacePolicy::denied(host.clone(), reason);
                }
            };
            policies.push((name.clone(), policy));
        }
        if policies.is_empty() {
            return match self.default_policy {
                DefaultPolicy::Allowed => NamespacePolicy::of_host(host.clone()),
                DefaultPolicy::Denied => {
                    let reason = format!(
                        "no ConfiguratorPolicy selects the namespace {namespace}: an administrator of the cluster can create one"
                    );
                    NamespacePolicy::denied(host.clone(), reason)
                }
            };
        }
        let mut ceiling = Ceiling::clone(host);
        let mut limits = PolicyLimits::default();
        let mut quotas = Quotas::default();
        let mut weight = None;
        for (name, policy) in &policies {
            let origin = format!("the ConfiguratorPolicy {name}");
            ceiling = ceiling.lowered(&origin, policy.capabilities_in(namespace));
            limits = limits.lowest(policy.limits);
            quotas = quotas.lowest(policy.quotas);
            weight = lower(weight, policy.weight);
        }
        let modules = policies.iter().map(|(_, policy)| policy.modules.clone());
        let modules = modules.collect();
        let mut accounts = policies.iter().map(|(_, policy)| &policy.service_account);
        NamespacePolicy {
            uid: String::new(),
            denied: None,
            is_unknown: false,
            ceiling: Arc::new(ceiling),
            limits,
            modules,
            weight: weight.unwrap_or(1),
            quotas,
            service_account: accounts.find_map(Clone::clone),
            policies,
        }
    }
}

/// A subscription to policy changes.
#[derive(Clone)]
pub(crate) struct PolicyChanges(watch::Receiver<Arc<PolicySnapshot>>);

impl PolicyChanges {
    /// Waits for the next change.
    pub(crate) async fn next(&mut self) {
        if self.0.changed().await.is_err() {
            std::future::pending().await
        }
    }
}

/// Watches the policies, and the namespaces that they select.
pub(crate) async fn run(tenancy: Arc<Tenancy>, client: kube::Client, seed: u64) {
    let Tenancy {
        policies,
        namespaces,
        ..
    } = &*tenancy;
    let events = relisting_after_denial(client.clone(), move |client| {
        Watch::new(Api::<Stored<ConfiguratorPolicy>>::all(client)).events(seed)
    });
    let mut updates = updates::atomic::<_, _, BTreeMap<String, ParsedPolicy>>(events, read_policy);
    let mut namespaces = namespaces.subscribe();
    let mut parsed: Option<BTreeMap<String, ParsedPolicy>> = None;
    let mut has_failed = false;
    loop {
        tokio::select! {
            biased;
            Some(update) = updates.next() => match update {
                Update::Listed(listed) => {
                    has_failed = false;
                    parsed = Some(listed);
                }
                Update::Applied(policy) => {
                    let (name, policy) = read_policy(policy);
                    parsed.get_or_insert_default().insert(name, policy);
                }
                Update::Deleted(policy) => {
                    parsed.get_or_insert_default().remove(&policy.name_any());
                }
                Update::Failed(failure) => {
                    let error = failure.message.as_str();
                    if !std::mem::replace(&mut has_failed, true) {
                        tracing::warn!(error, "the ConfiguratorPolicies cannot be watched; the host retries");
                    }
                    // After a denial, the host would miss changes. After any other error, the watch resumes where it stopped.
                    if failure.is_denial() {
                        parsed = None;
                    }
                    if parsed.is_none() {
                        policies.snapshot.send_modify(|snapshot| {
                            let unknown_reason = format!("the ConfiguratorPolicies cannot be read: {error}");
                            *snapshot = Arc::new(PolicySnapshot { unknown_reason: Some(unknown_reason), ..PolicySnapshot::default() });
                        });
                    }
                }
            },
            Ok(()) = namespaces.changed() => {}
        }
        let all = namespaces.borrow_and_update().clone();
        if let (Some(parsed), Some(all)) = (&parsed, all) {
            policies.publish(parsed, &all);
        }
    }
}

fn read_policy(Stored(policy): Stored<ConfiguratorPolicy>) -> (String, ParsedPolicy) {
    let name = policy.name_any();
    let parsed = match selector(&policy.spec.namespace_selector) {
        Ok(selector) => {
            let checked = declaration::check_readable(&policy)
                .and_then(|()| Policy::check(&name, &policy.spec))
                .map(Arc::new);
            ParsedPolicy::Selecting(selector, checked.map_err(|error| error.to_string()))
        }
        Err(error) => ParsedPolicy::InvalidSelector(error.to_string()),
    };
    if let ParsedPolicy::Selecting(_, Err(reason)) | ParsedPolicy::InvalidSelector(reason) = &parsed
    {
        tracing::warn!(policy = name, "the ConfiguratorPolicy is invalid: {reason}");
    }
    (name, parsed)
}

struct PolicyGuard {
    sink: Arc<dyn Sink>,
    policies: Policies,
}

#[async_trait]
impl Sink for PolicyGuard {
    async fn execute(
        &self,
        operation: &AuthorizedOperation,
        scope: &Scope,
    ) -> Result<SinkResponse, Fault> {
        let namespace = &scope.configurator.namespace;
        // The policy for ClusterConfigurators never changes, so it needs no check here.
        if !namespace.is_empty() {
            self.policies.of(namespace).check(operation)?;
        }
        self.sink.execute(operation, scope).await
    }

    async fn probe(&self) -> Result<(), Fault> {
        self.sink.probe().await
    }
}
