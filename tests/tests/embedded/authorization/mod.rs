//! Tests generated requests against generated rules. A slow model of the rules predicts which requests the host sends and which parts of
//! the responses are visible. The model shares no code with the host.

mod extension;
mod generate;
mod http;
mod kubernetes;
mod model;
mod rng;
mod server;
mod stores;

use std::sync::Arc;

use configurator_core::authorization::{
    AuthorizationError, AuthorizedOperation, Caller, authorize,
};
use configurator_core::capability::Capabilities;
use configurator_core::ceiling::Ceiling;
use configurator_core::fault::Fault;
use configurator_core::partition::Partition;
use configurator_core::request::Operation;
use configurator_core::service_account::ServiceAccount;
use configurator_sinks::Scope;

use self::rng::Rng;

/// The number of generated requests to the Kubernetes API.
const KUBERNETES_CASES: u64 = 20_000;
/// The number of generated requests to each of the two stores.
const STORE_CASES: u64 = 6_000;
/// The number of generated requests to HTTP endpoints.
const HTTP_CASES: u64 = 3_000;
/// The number of generated requests to extensions.
const EXTENSION_CASES: u64 = 3_000;
/// The rules that must all allow a request.
#[derive(Debug)]
struct Rules {
    /// The rules of the Configurator, the host, and optionally a policy.
    early: Vec<Capabilities>,
    /// The rules of a policy that appears after the host has authorized the request.
    late: Option<Capabilities>,
}

impl Rules {
    fn new(rng: &mut Rng, mut generate: impl FnMut(&mut Rng) -> Capabilities) -> Self {
        let number = 2 + rng.below(2);
        let early = (0..number).map(|_| generate(rng)).collect();
        let late = rng.one_in(2).then(|| generate(rng));
        Self { early, late }
    }

    /// Authorizes an operation, and checks it again as a host does just before it sends the operation.
    fn authorize(
        &self,
        operation: &Operation,
        caller: Caller<'_>,
    ) -> Result<AuthorizedOperation, Fault> {
        let [configurator, host, policies @ ..] = &self.early[..] else {
            panic!("expected the rules of a Configurator and of a host");
        };
        let mut ceiling = Ceiling::of_host(Arc::new(host.clone()));
        for policy in policies {
            ceiling = ceiling.lowered("a policy", Arc::new(policy.clone()));
        }
        let authorized = authorize(operation, caller, configurator, &ceiling)
            .map_err(AuthorizationError::into_fault)?;
        if let Some(late) = &self.late {
            authorized.check(&ceiling.lowered("a late policy", Arc::new(late.clone())))?;
        }
        Ok(authorized)
    }

    /// Returns whether the host sends a request. All rules must allow its verb. If the early rules let the handler see the response, the
    /// late rules must also allow that.
    fn allow<V>(&self, verb: V, get: V, allows: impl Fn(&Capabilities, &V) -> bool) -> bool {
        let early = |verb: &V| self.early.iter().all(|rules| allows(rules, verb));
        let late = |verb: &V| self.late.iter().all(|rules| allows(rules, verb));
        early(&verb) && late(&verb) && (!early(&get) || late(&get))
    }

    /// Returns whether the handler sees the response.
    fn is_visible<V>(&self, get: V, allows: impl Fn(&Capabilities, &V) -> bool) -> bool {
        self.early.iter().all(|rules| allows(rules, &get))
    }
}

/// Picks the sender of a request: a ClusterConfigurator, or a team's Configurator.
fn scope(rng: &mut Rng) -> Scope {
    if rng.one_in(2) {
        return Scope::default();
    }
    let namespace = rng.pick(&["team-a", "shop"]).to_owned();
    Scope {
        partition: Partition::of_namespace(&namespace, "uid-1"),
        service_account: Some(ServiceAccount {
            namespace,
            name: rng.pick(&["default", "robot"]).to_owned(),
        }),
        ..Scope::default()
    }
}

/// Returns the number of cases in this tier.
fn cases(full: u64) -> u64 {
    configurator_tiers::cases(full / 8, full)
}
