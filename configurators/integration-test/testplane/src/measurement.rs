//! The metrics that the host keeps about a Configurator, and the times at which objects become ready.

use configurator_sdk::extension::Extension;
use configurator_sdk::operation::KubernetesVerb;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::conclusion::Stall;
use crate::context::Context;
use crate::selector::Selector;

const EXTENSION: &str = "measurements";

/// The counters and gauges of one Configurator at one time.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Measurement {
    /// The ID of the session. It changes when the host resets the counters.
    pub session: String,
    /// False if the host does not run the Configurator.
    pub is_running: bool,
    /// The requests so far.
    pub requests: Vec<RequestCount>,
    /// The number of objects that wait for a run.
    pub queue_depth: u64,
    /// The CPU time of the whole host.
    pub cpu_millis: u64,
    /// The resident memory of the whole host.
    pub memory_bytes: u64,
}

/// The number of requests of one class.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RequestCount {
    /// The class of the requests.
    #[serde(flatten)]
    pub class: RequestClass,
    /// The number of requests.
    pub count: u64,
}

/// The properties by which the host counts requests.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RequestClass {
    /// The destination of the requests: `kubernetes`, `configstore`, `secretstore` or `http`.
    pub target: String,
    /// The verb, or the HTTP method.
    pub verb: String,
    /// The plural of a Kubernetes resource, with its subresource.
    pub resource: String,
    /// The HTTP status, or 0 without a response.
    pub status: u16,
}

/// The objects that a LoadTest has generated and that have become ready.
#[derive(Debug, Deserialize)]
pub struct ReadyEvents {
    /// The ID of the session. It changes when the host loses events.
    pub session: String,
    /// The events that the test has not received yet, oldest first.
    pub events: Vec<ReadyEvent>,
}

/// The first watch event that shows a revision of an object as ready.
#[derive(Debug, Deserialize)]
pub struct ReadyEvent {
    /// The name of the object.
    pub name: String,
    /// The revision.
    pub revision: u64,
    /// The time of the event, in milliseconds since 1970.
    pub time: i64,
}

impl Measurement {
    /// Returns the requests since an earlier measurement. Returns `None` if the Configurator is not running, or the host has reset the
    /// counters.
    #[must_use]
    pub fn requests_since(&self, earlier: &Self) -> Option<Vec<RequestCount>> {
        let added = self.requests.iter().map(|RequestCount { class, count }| {
            let before = earlier.requests.iter().find(|one| one.class == *class);
            RequestCount {
                class: class.clone(),
                count: count.saturating_sub(before.map_or(0, |one| one.count)),
            }
        });
        (self.is_running && self.session == earlier.session)
            .then(|| added.filter(|one| one.count > 0).collect())
    }
}

impl Context<'_> {
    /// Requests the measurements of a Configurator from the host. `name` names the request.
    ///
    /// # Errors
    /// Returns [`Stall::Pending`] until the response arrives. Fails if the host takes no measurements.
    pub fn measure(&mut self, name: &str, configurator: &str) -> Result<Measurement, Stall> {
        let request = Extension::new(EXTENSION).request("get", configurator);
        self.client.call_extension(name, request)
    }

    /// Asks the host which objects of this test's load have become ready. `cursor` is the number of events that the test has already
    /// received.
    ///
    /// # Errors
    /// Fails like [`measure`](Self::measure).
    pub fn ready_events(
        &mut self,
        name: &str,
        template: &Value,
        ready_when: Option<&str>,
        cursor: usize,
    ) -> Result<ReadyEvents, Stall> {
        let list = (self.client).request(&Selector::of(template), KubernetesVerb::List)?;
        if list.namespace != self.client.namespace {
            return Err(Stall::invalid(
                "the objects of a load must be in the namespace of the test",
            ));
        }
        let body = json!({
            "load": self.uid(),
            "group": list.group,
            "version": list.version,
            "kind": list.kind,
            "plural": list.plural,
            "readyWhen": ready_when,
            "cursor": cursor,
        });
        let request = Extension::new(EXTENSION).request_with("watch", list.namespace, body);
        self.client.call_extension(name, request)
    }

    /// Returns the measurement that `scope` counts requests from. The first call takes this measurement.
    pub(crate) fn baseline(
        &mut self,
        scope: &str,
        configurator: &str,
    ) -> Result<Measurement, Stall> {
        let name = format!("{scope}/baseline/{configurator}");
        let known = self.client.state.baselines.get(&name);
        if let Some(known) = known.and_then(|known| Measurement::deserialize(known).ok()) {
            return Ok(known);
        }
        let measurement = self.measure(&name, configurator)?;
        self.client.state.baselines.insert(name, json!(measurement));
        Ok(measurement)
    }
}
