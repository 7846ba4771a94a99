//! Counts a peer's requests in the API server's audit log, which omits discovery.

use std::collections::BTreeSet;

use anyhow::Result;
use configurator_tests::controlplane::ConnectionInfo;
use serde::Deserialize;

use crate::real::request_logs::Log;

/// The user agent of the benchmark's own requests.
pub const OWN_AGENT: &str = "benchmark";

#[derive(Default)]
pub struct Requests {
    pub total: usize,
    /// The reads and writes of single objects of the workload.
    pub for_objects: usize,
    /// The requests for Leases, which an idle host sends too.
    pub for_leases: usize,
    /// The resources for which a watch has started.
    pub watched: BTreeSet<String>,
}

pub struct AuditLog(Log);

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Event {
    stage: String,
    verb: String,
    user_agent: String,
    object_ref: Target,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Target {
    resource: String,
    name: String,
}

impl AuditLog {
    /// Opens the log at its end.
    pub fn follow(info: &ConnectionInfo) -> Result<Self> {
        Ok(Self(Log::at_end(&info.kubernetes.audit)?))
    }

    /// Adds the requests since the last call.
    pub fn read_into(&mut self, requests: &mut Requests) -> Result<()> {
        for line in self.0.read()?.lines() {
            let event: Event = serde_json::from_str(line)?;
            let is_watch = event.verb == "watch";
            if event.user_agent == OWN_AGENT || is_watch && event.stage != "ResponseStarted" {
                continue;
            }
            requests.total += 1;
            requests.for_leases += usize::from(event.object_ref.resource == "leases");
            if is_watch {
                requests.watched.insert(event.object_ref.resource);
            } else if event.verb != "list" && super::objects::is_workload(&event.object_ref.name) {
                requests.for_objects += 1;
            }
        }
        Ok(())
    }
}
