//! Limits that operators and administrators set for Configurators. Together, these limits form the *ceiling*.

use std::sync::Arc;

use crate::capability::Capabilities;
use crate::fault::{Fault, FaultKind};

/// The policy of the host, and the policies for a namespace.
/// All of them must allow a request, in addition to the rules of the Configurator.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ceiling {
    layers: Vec<Layer>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Layer {
    /// The name of the rules in messages, such as `the policy of this host`.
    rules_name: String,
    rules: Arc<Capabilities>,
}

impl Ceiling {
    /// Creates a ceiling from the policy of a host.
    #[must_use]
    pub fn of_host(rules: Arc<Capabilities>) -> Self {
        let rules_name = "the policy of this host".to_owned();
        Self {
            layers: vec![Layer { rules_name, rules }],
        }
    }

    /// Creates a ceiling that allows everything, for a host without a policy.
    #[must_use]
    pub fn unlimited() -> Self {
        Self::of_host(Arc::new(Capabilities::everything()))
    }

    /// Lowers the ceiling by these rules. `rules_name` names them in messages.
    #[must_use]
    pub fn lowered(mut self, rules_name: &str, rules: Arc<Capabilities>) -> Self {
        let rules_name = rules_name.to_owned();
        self.layers.push(Layer { rules_name, rules });
        self
    }

    /// Runs a check against all rules. The message of a fault names the rules that failed the check.
    ///
    /// # Errors
    /// Fails if `check` fails for any layer.
    pub fn check(&self, check: impl Fn(&Capabilities) -> Result<(), Fault>) -> Result<(), Fault> {
        let mut layers = self.layers.iter();
        layers.try_for_each(|layer| {
            check(&layer.rules).map_err(|fault| with_rules_name(&layer.rules_name, fault))
        })
    }

    /// Returns a rule of `required` that the ceiling does not allow, and the name of the rules that deny it. Returns `None` if the ceiling
    /// allows everything.
    #[must_use]
    pub fn first_missing(&self, required: &Capabilities) -> Option<(String, &str)> {
        self.layers.iter().find_map(|layer| {
            let rule = layer.rules.first_missing(required)?;
            Some((rule, layer.rules_name.as_str()))
        })
    }
}

/// Adds the name of the denying rules to a fault's message.
pub(crate) fn with_rules_name(rules_name: &str, fault: Fault) -> Fault {
    let message = match fault.kind {
        FaultKind::ResourcePermission => format!("{rules_name} has {}", fault.message),
        _ => fault.message,
    };
    Fault { message, ..fault }
}
