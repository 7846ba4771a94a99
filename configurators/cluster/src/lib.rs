//! Turns a database Cluster into Components, Services, accounts and backup policies.
//!
//! The handlers in [`steps`] form one pipeline. They share data through the pass-through arguments in `context`.

pub mod phase;
pub mod steps;

mod api;
mod context;
mod pattern;
mod refusal;
mod resolution;

use configurator_sdk::Handler;

configurator_sdk::module! {
    handlers: [
        Handler::new("deletion", steps::deletion::handle).description("Declares the termination policy, and deletes Backups under WipeOut."),
        Handler::new("assure-meta", steps::assure_meta::handle).description("Labels the Cluster with its ClusterDefinition."),
        Handler::new("load-references", steps::load_references::handle).description("Reads the definitions and the existing Components."),
        Handler::new("normalization", steps::normalization::handle).description("Resolves the topology, definitions and versions, and expands shardings."),
        Handler::new("shared-accounts", steps::shared_accounts::handle).description("Gives all shards of a sharding the same credentials."),
        Handler::new("placement", steps::placement::handle).description("Assigns the Cluster to Kubernetes contexts, once."),
        Handler::new("services", steps::services::handle).description("Plans the Services of the Cluster."),
        Handler::new("restore", steps::restore::handle).description("Assigns the targets of a Backup to new Components."),
        Handler::new("components", steps::components::handle).description("Plans the Components and their orders."),
        Handler::new("component-status", steps::component_status::handle).description("Summarizes the status of each component and sharding."),
        Handler::new("backup-policy", steps::backup_policy::handle).description("Plans BackupPolicies and BackupSchedules from templates."),
        Handler::new("ownership", steps::ownership::handle).description("Labels every planned object as part of the Cluster."),
        Handler::new("status", steps::status::handle).description("Reports the phase and conditions of the Cluster."),
    ],
}
