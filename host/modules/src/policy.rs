//! Policies that limit which modules may run, regardless of what Configurators specify.

use std::fmt;
use std::sync::Arc;

use configurator_resource::ModuleSpec;
use serde::Deserialize;

#[cfg(feature = "oci")]
use super::oci::Signer;

/// A placeholder. Without registry support, the host never verifies signatures.
#[cfg(not(feature = "oci"))]
type Signer = String;

/// The origin of a policy.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub enum PolicyOwner {
    /// The policy of the host's operator.
    #[default]
    Host,
    /// The ConfiguratorPolicy of this name.
    Resource(String),
}

impl fmt::Display for PolicyOwner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Host => f.write_str("the host's policy"),
            Self::Resource(name) => write!(f, "the ConfiguratorPolicy {name}"),
        }
    }
}

/// The modules that one policy allows: the `modules` section of a host's policy or of a ConfiguratorPolicy.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ModulePolicy {
    #[serde(skip)]
    owner: PolicyOwner,
    /// The registries or repositories that the host may pull modules from. Use `ghcr.io/our-team/greeter` for one repository, or
    /// `ghcr.io/our-team/*` for everything under a path. If you omit the list, the policy allows all registries.
    registries: Option<Vec<String>>,
    /// Public keys in PEM. If you list any keys, every module that is not a file needs a signature from one of them.
    #[serde(default)]
    signers: Vec<Signer>,
    /// Allows or forbids source code. If you omit it, a policy that restricts registries forbids source code.
    source: Option<bool>,
}

/// A violation of a module policy.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    /// The repository is not in the allowed list.
    #[error("{policy} allows no modules from {repository}: modules.registries lists {listed}")]
    Registry {
        /// The violated policy.
        policy: PolicyOwner,
        /// The registry and repository of the module.
        repository: String,
        /// The allowed registries and repositories.
        listed: String,
    },
    /// The source names an object that the policy does not allow reading.
    #[error("{field}: the policy of this host has {missing}")]
    Reference {
        /// The field that names the object, relative to the module's spec.
        field: &'static str,
        /// The rule that is missing.
        missing: String,
    },
    /// The module has no signature from a listed signer.
    #[error("{policy} requires modules to be signed by one of modules.signers: {reason}")]
    Unsigned {
        /// The violated policy.
        policy: PolicyOwner,
        /// The details of the missing signature.
        reason: String,
    },
    /// The module is source code, which the policy forbids.
    #[error("{policy} allows no source code as a module: {reason}")]
    SourceCode {
        /// The violated policy.
        policy: PolicyOwner,
        /// The field that forbids it, and what to do.
        reason: &'static str,
    },
}

impl PolicyError {
    /// Returns the owner of the violated policy.
    #[must_use]
    pub const fn owner(&self) -> &PolicyOwner {
        match self {
            Self::Registry { policy, .. }
            | Self::Unsigned { policy, .. }
            | Self::SourceCode { policy, .. } => policy,
            Self::Reference { .. } => &PolicyOwner::Host,
        }
    }
}

impl ModulePolicy {
    /// Creates the module policy of a ConfiguratorPolicy.
    ///
    /// # Errors
    /// Fails if a signer is not a public key in PEM. The message gives the reason.
    pub fn of_resource(
        name: &str,
        registries: Option<Vec<String>>,
        signers: &[String],
    ) -> Result<Self, String> {
        let signers = signers.iter().cloned().map(Signer::try_from);
        let signers: Result<Vec<Signer>, _> = signers.collect();
        Ok(Self {
            owner: PolicyOwner::Resource(name.to_owned()),
            registries,
            signers: signers.map_err(|error| error.to_string())?,
            source: None,
        })
    }

    /// Sets `modules.source`.
    #[must_use]
    pub const fn with_source(mut self, is_allowed: Option<bool>) -> Self {
        self.source = is_allowed;
        self
    }

    pub(crate) fn check_source_code(&self) -> Result<(), PolicyError> {
        let reason = match (self.source, &self.registries) {
            _ if !self.signers.is_empty() => {
                "it has modules.signers; build the module, and push it with a signature"
            }
            (Some(false), _) => "modules.source is false; use a built module",
            (None, Some(_)) => {
                "it has modules.registries; use a built module, or set `modules.source: true` in the policy"
            }
            (Some(true), _) | (None, None) => return Ok(()),
        };
        Err(PolicyError::SourceCode {
            policy: self.owner.clone(),
            reason,
        })
    }

    /// Checks that the host may pull modules from this repository. The name includes the registry, as in `ghcr.io/our-team/greeter`.
    ///
    /// # Errors
    /// Fails if the policy does not allow the repository.
    pub(crate) fn check_repository(&self, repository: &str) -> Result<(), PolicyError> {
        let Some(listed) = &self.registries else {
            return Ok(());
        };
        // Match whole path segments, not just a string prefix.
        let allows = |pattern: &String| match pattern.strip_suffix("/*") {
            Some(prefix) => repository
                .strip_prefix(prefix)
                .is_some_and(|rest| rest.starts_with('/')),
            None => repository == pattern,
        };
        if listed.iter().any(allows) {
            return Ok(());
        }
        Err(PolicyError::Registry {
            policy: self.owner.clone(),
            repository: repository.to_owned(),
            listed: match &**listed {
                [] => "none".to_owned(),
                listed => listed.join(", "),
            },
        })
    }

    /// Returns the trusted signers. If the list is empty, the policy requires no signature.
    #[cfg(feature = "oci")]
    #[must_use]
    pub fn signers(&self) -> &[Signer] {
        &self.signers
    }

    /// Creates the error for a module without a valid signature.
    pub(crate) fn unsigned(&self, reason: impl Into<String>) -> PolicyError {
        PolicyError::Unsigned {
            policy: self.owner.clone(),
            reason: reason.into(),
        }
    }

    /// Checks that a module from a source without signatures may run.
    ///
    /// # Errors
    /// Fails if the policy requires a signature and the module is not a file.
    pub fn check_unsigned(&self, module: &ModuleSpec) -> Result<(), PolicyError> {
        if self.signers.is_empty() || module.file.is_some() {
            return Ok(());
        }
        Err(self.unsigned(
            "a module in a ConfigMap has no signature; push it to a registry, or ask the operator to add it to the host's module folder",
        ))
    }
}

/// Policies that must all allow a module.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ModulePolicies(Vec<Arc<ModulePolicy>>);

impl FromIterator<Arc<ModulePolicy>> for ModulePolicies {
    fn from_iter<I: IntoIterator<Item = Arc<ModulePolicy>>>(policies: I) -> Self {
        Self(policies.into_iter().collect())
    }
}

impl ModulePolicies {
    /// Returns these policies with `policy` added.
    #[must_use]
    pub fn and(&self, policy: &Arc<ModulePolicy>) -> Self {
        self.iter().chain([policy]).cloned().collect()
    }

    /// Iterates over the policies.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<ModulePolicy>> {
        self.0.iter()
    }

    /// Calls [`ModulePolicy::check_unsigned`] on each policy.
    ///
    /// # Errors
    /// Fails with the error of the first policy that rejects the module.
    pub fn check_unsigned(&self, module: &ModuleSpec) -> Result<(), PolicyError> {
        self.iter()
            .try_for_each(|policy| policy.check_unsigned(module))
    }

    /// Checks that a module may be source code, wherever it comes from.
    ///
    /// # Errors
    /// Fails with the error of the first policy that forbids source code.
    pub fn check_source_code(&self) -> Result<(), PolicyError> {
        self.iter()
            .try_for_each(|policy| policy.check_source_code())
    }
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn check(registries: Option<&[&str]>, repository: &str, expected: Expect) {
        let policy = ModulePolicy {
            registries: registries.map(|list| list.iter().map(ToString::to_string).collect()),
            ..ModulePolicy::default()
        };
        let checked = policy.check_repository(repository);
        let text = checked.map_or_else(|error| error.to_string(), |()| "allowed".to_owned());
        expected.assert_eq(&text);
    }

    #[test]
    fn without_a_list_every_registry_is_allowed() {
        check(None, "docker.io/library/greeter", expect!["allowed"]);
    }

    #[test]
    fn a_list_allows_exact_repositories_and_wildcard_paths() {
        let list: Option<&[&str]> = Some(&["ghcr.io/team/*", "example.com/one"]);
        check(list, "ghcr.io/team/greeter", expect!["allowed"]);
        check(list, "ghcr.io/team/deep/greeter", expect!["allowed"]);
        check(list, "example.com/one", expect!["allowed"]);
        for other in ["example.com/one-more", "ghcr.io/teams/greeter"] {
            let policy = ModulePolicy {
                registries: list.map(|list| list.iter().map(ToString::to_string).collect()),
                ..ModulePolicy::default()
            };
            assert!(policy.check_repository(other).is_err(), "{other}");
        }
    }

    #[test]
    #[cfg(feature = "oci")]
    fn a_policy_that_confines_modules_forbids_source_code() {
        let signer = [include_str!("oci/testdata/cosign.pub").to_owned()];
        for (registries, signers, expected) in [
            (None, &[][..], [true, true, false]),
            (Some(vec![]), &[], [false, true, false]),
            (Some(vec!["a/*".to_owned()]), &[], [false, true, false]),
            (None, &signer, [false; 3]),
        ] {
            let policy = ModulePolicy::of_resource("p", registries, signers).unwrap();
            let allows = |source| {
                policy
                    .clone()
                    .with_source(source)
                    .check_source_code()
                    .is_ok()
            };
            assert_eq!(
                [None, Some(true), Some(false)].map(allows),
                expected,
                "{policy:?}"
            );
        }
    }

    #[test]
    fn an_empty_list_allows_nothing() {
        check(
            Some(&[]),
            "ghcr.io/team/greeter",
            expect![
                "the host's policy allows no modules from ghcr.io/team/greeter: modules.registries lists none"
            ],
        );
    }
}
