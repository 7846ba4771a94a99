//! Detects whether the API server verifies the requester of a Command.

use std::fmt::Debug;
use std::time::Duration;

use configurator_core::time::Timestamp;
use configurator_resource::admission::{commands_binding, commands_policy};
use configurator_resource::command::{Command, RequesterStatus};
use configurator_tasks::clock::SharedClock;
use k8s_openapi::api::admissionregistration::v1::{
    ValidatingAdmissionPolicy, ValidatingAdmissionPolicyBinding,
};
use kube::api::{Api, ListParams};
use kube::{Client, Resource, ResourceExt as _};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Mutex;

/// The time for which the host caches the result of a check.
const CACHE_TTL: Duration = Duration::from_secs(10);
/// The timeout for the check. After a timeout, requesters count as unverified.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The time for a new policy to reach all API servers.
const PROPAGATION_DELAY: Duration = Duration::from_secs(10);

/// Detects whether the admission policy for Commands is installed.
pub(crate) struct Requesters {
    client: Client,
    clock: SharedClock,
    cached: Mutex<Option<CachedCheck>>,
}

#[derive(Clone, Copy)]
struct CachedCheck {
    checked_at: Timestamp,
    /// The time when the policy was installed, or `None` if it is missing.
    installed_at: Option<Timestamp>,
}

impl Requesters {
    pub(crate) fn new(client: Client, clock: SharedClock) -> Self {
        Self {
            client,
            clock,
            cached: Mutex::new(None),
        }
    }

    /// Returns whether the API server verified the requester of the Command. A result that a host already wrote to the Command's status
    /// takes precedence.
    pub(crate) async fn is_verified(&self, command: &Command) -> bool {
        let status = command.status.as_ref();
        if let Some(recorded) = status.and_then(|status| status.requester) {
            return recorded == RequesterStatus::Verified;
        }
        let created = command
            .creation_timestamp()
            .and_then(|time| timestamp(&time));
        let installed_at = self.installed_since().await;
        installed_at
            .zip(created)
            .is_some_and(|(installed_at, created)| installed_at.after(PROPAGATION_DELAY) <= created)
    }

    async fn installed_since(&self) -> Option<Timestamp> {
        let mut cached = self.cached.lock().await;
        let now = self.clock.now();
        if let Some(cached) = *cached
            && cached.checked_at.after(CACHE_TTL) > now
        {
            return cached.installed_at;
        }
        let installed_at = tokio::time::timeout(TIMEOUT, self.query()).await;
        let installed_at = installed_at.unwrap_or_default();
        *cached = Some(CachedCheck {
            checked_at: now,
            installed_at,
        });
        installed_at
    }

    /// Returns the earliest time at which both the expected policy and its binding existed. The policy may have any name.
    async fn query(&self) -> Option<Timestamp> {
        let expected = commands_policy();
        let policies = self.list_all::<ValidatingAdmissionPolicy>().await?;
        let bindings = self.list_all::<ValidatingAdmissionPolicyBinding>().await?;
        let policies = policies
            .iter()
            .filter(|policy| is_same(&policy.spec, &expected));
        let install_times = policies.filter_map(|policy| {
            let expected = commands_binding(&policy.name);
            let bindings = bindings
                .iter()
                .filter(|binding| is_same(&binding.spec, &expected));
            let bound = bindings.map(|binding| binding.created).min()?;
            Some(policy.created.max(bound))
        });
        install_times.min()
    }

    /// Returns all objects of a kind that are not being deleted, or `None` if the listing fails.
    async fn list_all<K>(&self) -> Option<Vec<AdmissionObject>>
    where
        K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Serialize,
    {
        let api: Api<K> = Api::all(self.client.clone());
        let listed = api.list(&ListParams::default()).await;
        let listed = listed.inspect_err(|error| {
            tracing::debug!(%error, "the admission policies cannot be listed, so the requesters of Commands are shown as unverified");
        });
        let stored = listed.ok()?.items.into_iter().filter_map(|object| {
            let is_deleted = object.meta().deletion_timestamp.is_some();
            let created = timestamp(&object.creation_timestamp()?)?;
            let name = object.name_any();
            let mut object = serde_json::to_value(object).ok()?;
            let spec = object.get_mut("spec")?.take();
            (!is_deleted).then_some(AdmissionObject {
                name,
                created,
                spec,
            })
        });
        Some(stored.collect())
    }
}

/// A stored policy or binding.
struct AdmissionObject {
    name: String,
    created: Timestamp,
    spec: Value,
}

fn timestamp(time: &k8s_openapi::apimachinery::pkg::apis::meta::v1::Time) -> Option<Timestamp> {
    time.0.to_string().parse().ok()
}

/// Returns whether a stored value equals the expected one. Ignores the defaults that an API server adds. Any other extra field counts as a
/// difference, because it may weaken the policy.
fn is_same(stored: &Value, expected: &Value) -> bool {
    match (stored, expected) {
        (Value::Object(stored), Value::Object(expected)) => {
            expected.keys().all(|name| stored.contains_key(name))
                && stored.iter().all(|(name, value)| match expected.get(name) {
                    Some(expected) => is_same(value, expected),
                    None => is_default(name, value),
                })
        }
        (Value::Array(stored), Value::Array(expected)) => {
            let mut pairs = stored.iter().zip(expected);
            stored.len() == expected.len()
                && pairs.all(|(stored, expected)| is_same(stored, expected))
        }
        _ => stored == expected,
    }
}

/// Returns whether this field is a default that the API server adds.
fn is_default(name: &str, value: &Value) -> bool {
    match (name, value) {
        ("matchPolicy", value) => value == "Equivalent",
        ("scope", value) => value == "*",
        ("namespaceSelector" | "objectSelector", Value::Object(selector)) => selector.is_empty(),
        _ => value.is_null(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_manifests_match_the_expected_policy() {
        let manifests = include_str!("../../../deploy/kustomize/base/commands.yaml");
        let manifests: Vec<Value> = configurator_yaml::from_multiple(manifests).unwrap();
        let name = manifests[0]["metadata"]["name"].as_str().unwrap();
        assert!(is_same(&manifests[0]["spec"], &commands_policy()));
        assert!(is_same(&manifests[1]["spec"], &commands_binding(name)));
    }

    #[test]
    fn a_weaker_policy_does_not_match() {
        let policy = commands_policy();
        let mut served = policy.clone();
        served["matchConstraints"]["matchPolicy"] = "Equivalent".into();
        served["matchConstraints"]["resourceRules"][0]["scope"] = "*".into();
        assert!(is_same(&served, &policy));
        for (pointer, weaker) in [
            ("/failurePolicy", json!("Ignore")),
            ("/validations", json!([])),
            ("/validations/0/expression", json!("true")),
            ("/matchConstraints/resourceRules/0/resources", json!([])),
        ] {
            let mut served = served.clone();
            *served.pointer_mut(pointer).unwrap() = weaker;
            assert!(!is_same(&served, &policy), "{pointer}");
        }
        served["matchConditions"] = json!([{"name": "never", "expression": "false"}]);
        assert!(!is_same(&served, &policy));
    }
}
