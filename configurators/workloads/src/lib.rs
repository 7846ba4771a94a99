//! The workload controllers of Kubernetes, a scheduler and a kubelet, simulated for tests.
//!
//! Each handler is the only step of a pipeline. It reads the related objects, and then returns the requests of one reconcile. It keeps no
//! state outside the API, so you can kill the host at any time. `docs/how-to/testing.md` lists the differences from a real cluster.

mod api;
mod history;
mod reconcile;

mod cron_job;
mod daemon_set;
mod deployment;
mod disruption_budget;
mod endpoints;
mod job;
mod kubelet;
mod node;
mod quota;
mod replica_set;
mod scheduler;
mod stage;
mod stateful_set;
mod volume;
mod volume_claim;

use configurator_sdk::{Accepts, Handler};

configurator_sdk::module! {
    handlers: [
        Handler::new("deployment", deployment::handle).description("Rolls out the ReplicaSets of a Deployment."),
        Handler::new("replica-set", replica_set::handle).description("Maintains the desired number of Pods for a ReplicaSet."),
        Handler::new("replica-set-status", replica_set::report).description("Reports the Pods of a ReplicaSet, and failures to create them."),
        Handler::new("stateful-set", stateful_set::handle).description("Creates, updates and deletes the Pods of a StatefulSet in order."),
        Handler::new("daemon-set", daemon_set::handle).description("Keeps one Pod of a DaemonSet on each eligible Node."),
        Handler::new("job", job::handle).description("Runs the Pods of a Job until it completes or fails."),
        Handler::new("cron-job", cron_job::handle).description("Creates the Jobs of a CronJob on schedule."),
        Handler::new("endpoints", endpoints::handle).description("Publishes the Endpoints and EndpointSlices of a Service."),
        Handler::new("disruption-budget", disruption_budget::handle).description("Reports how many evictions a PodDisruptionBudget allows."),
        Handler::new("quota", quota::handle).description("Counts the Pods for a ResourceQuota."),
        Handler::new("volume-claim", volume_claim::handle).description("Binds a PersistentVolumeClaim to an existing or a new volume."),
        Handler::new("volume", volume::handle).description("Reports the phase of a PersistentVolume, and reclaims it."),
        Handler::new("node", node::handle).description("Makes a new Node ready, and keeps its taints in line with its state."),
        Handler::new("node-deletion", node::delete_pods).description("Deletes the Pods of a deleted Node."),
        Handler::new("scheduler", scheduler::handle).accepts(Accepts::Batch).description("Assigns Pods to Nodes."),
        Handler::new("kubelet", kubelet::handle).description("Reports the status of a Pod as if its containers ran."),
        Handler::new("stage", stage::handle).description("Starts a Configurator for the kind that a KWOK Stage names."),
    ],
}
