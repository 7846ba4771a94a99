//! The faults that steps inject. The host ends a fault unless the test renews the fault's lease (its time to live).

use std::task::Poll;

use configurator_sdk::extension::Extension;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};

use crate::client::digest;
use crate::clock::Millis;
use crate::conclusion::{Conclusion, Stall, Verdict, all};
use crate::context::Context;
use crate::sequence::Failure;

/// The wait between two renewals. A lease lasts three times as long.
const RENEWAL_INTERVAL: Millis = 10_000;
/// The name prefix of the requests that renew and clear faults.
const SCOPE: &str = "faults";

/// The spec of a fault.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FaultSpec {
    configurators: Vec<String>,
    /// All other fields, which the host interprets.
    #[serde(flatten)]
    rule: Map<String, Value>,
}

/// The faults of the current round.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Faults {
    injected: Vec<InjectedFault>,
    next_renewal: Millis,
    are_cleared: bool,
}

impl Faults {
    /// Schedules the renewal for now. The leases keep expiring while a test is paused.
    pub(crate) const fn renew_now(&mut self) {
        self.next_renewal = 0;
    }
}

/// A fault for one Configurator.
#[derive(Debug, Clone, Serialize, Deserialize)]
struct InjectedFault {
    step: String,
    configurator: String,
    id: String,
    rule: Map<String, Value>,
    hits: u64,
}

#[derive(Deserialize)]
struct FaultResponse {
    hits: u64,
}

impl InjectedFault {
    fn send(&self, scope: &str, verb: &str, context: &mut Context<'_>) -> Result<u64, Stall> {
        let body = json!({"id": self.id, "rule": self.rule});
        let request = Extension::new("faults").request_with(verb, &self.configurator, body);
        let name = format!("{scope}/{verb}-{}", self.id);
        Ok(context
            .client
            .call_extension::<FaultResponse>(&name, request)?
            .hits)
    }
}

impl Context<'_> {
    /// Injects the fault of a step. `scope` is the prefix of the request names.
    pub(crate) fn inject(
        &mut self,
        scope: &str,
        step: &str,
        spec: &FaultSpec,
    ) -> Result<(), Stall> {
        let faults = Vec::from_iter(spec.configurators.iter().map(|configurator| InjectedFault {
            step: step.to_owned(),
            configurator: configurator.clone(),
            id: format!("{:016x}", digest(&(self.step_digest(scope), configurator))),
            rule: spec.rule.clone(),
            hits: 0,
        }));
        all(faults.iter().map(|fault| fault.send(scope, "inject", self)))?;
        self.client.forget(scope);
        let Faults {
            injected,
            next_renewal,
            ..
        } = &mut self.shared.faults;
        if injected.is_empty() {
            *next_renewal = self.shared.clock.now() + RENEWAL_INTERVAL;
        }
        // A retry of the step injects the same fault.
        injected.retain(|fault| fault.step != step);
        injected.extend(faults);
        Ok(())
    }

    /// Renews the leases if the renewal is due.
    pub(crate) fn renew_faults(&mut self) {
        let faults = &self.shared.faults;
        let is_active = !faults.injected.is_empty() && !faults.are_cleared;
        if is_active
            && self.shared.clock.has_reached(faults.next_renewal)
            && self.send_for_faults("inject").is_ready()
        {
            let next = self.shared.clock.now() + RENEWAL_INTERVAL;
            self.shared.faults.next_renewal = next;
            self.shared.clock.has_reached(next);
        }
    }

    /// Ends all faults. Returns a failure if a fault has affected no request, because the test then proves nothing about that fault.
    pub fn clear_faults(&mut self) -> Poll<Option<Failure>> {
        if !self.shared.faults.are_cleared && !self.shared.faults.injected.is_empty() {
            std::task::ready!(self.send_for_faults("clear"));
            self.shared.faults.are_cleared = true;
        }
        let injected = &self.shared.faults.injected;
        let has_hit = |step: &str| injected.iter().any(|one| one.step == step && one.hits > 0);
        let idle = injected.iter().find(|fault| !has_hit(&fault.step));
        Poll::Ready(idle.map(|fault| {
            let message =
                "the fault has hit no request; check its `configurators`, `match` and `after`";
            Failure::new(
                &fault.step,
                Conclusion::new(Verdict::Inconclusive, "FaultNotHit", message),
            )
        }))
    }

    /// Forgets the faults of the previous round.
    pub fn reset_faults(&mut self) {
        self.shared.faults = Faults::default();
        self.set_status("faults", ());
    }

    /// Sends one request for each fault, and reports the hits. If a request fails, the fault ends when its lease expires.
    fn send_for_faults(&mut self, verb: &str) -> Poll<()> {
        let mut faults = self.shared.faults.injected.clone();
        let responses = Vec::from_iter(faults.iter().map(|fault| fault.send(SCOPE, verb, self)));
        if responses.contains(&Err(Stall::Pending)) {
            return Poll::Pending;
        }
        self.client.forget(SCOPE);
        for (fault, hits) in faults.iter_mut().zip(responses) {
            fault.hits = fault.hits.max(hits.unwrap_or_default());
        }
        let statuses = faults.iter().map(|fault| {
            json!({"step": fault.step, "configurator": fault.configurator, "hits": fault.hits})
        });
        self.set_status("faults", Vec::from_iter(statuses));
        self.shared.faults.injected = faults;
        Poll::Ready(())
    }
}
