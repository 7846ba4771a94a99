//! Runs database clusters on shared storage. A cluster has one read-write Pod, several read-only Pods, and a manager that tracks them all.
//!
//! The stable phases are *Init*, *Running* and *Interrupt*. No flow runs in them. A difference between the desired and the observed state
//! leads to an unstable phase, whose flow brings the cluster back to *Running*:
//!
//! | phase | when | flow |
//! |---|---|---|
//! | Creating | [`check_install`](check_install::check_install) | [`init_meta`](init_meta::init_meta), [`prepare_storage`](prepare_storage::prepare_storage), [`create_rw_pod`](create_pods::create_rw_pod), [`create_ro_pods`](create_pods::create_ro_pods), [`create_cluster_manager`](create_cluster_manager::create_cluster_manager), [`add_to_cluster_manager`](add_to_cluster_manager::add_to_cluster_manager), [`update_running_status`](update_running_status::update_running_status) |
//! | ModifyClass | the spec has another class | the flow RebuildPods, `update_running_status` |
//! | Upgrading | [`check_upgrade`](check_upgrade::check_upgrade) | [`check_version`](check_version::check_version), RebuildPods, `update_running_status` |
//! | Expanding | the spec has more storage or another number of read-only Pods | [`plan`](plan::plan), [`expand_storage`](expand_storage::expand_storage), `create_ro_pods`, [`remove_ro_pods`](remove_ro_pods::remove_ro_pods), `add_to_cluster_manager`, `update_running_status` |
//!
//! RebuildPods runs `plan`, [`rebuild_ro_pods`](rebuild_pods::rebuild_ro_pods), [`rebuild_rw_pod`](rebuild_pods::rebuild_rw_pod),
//! `add_to_cluster_manager`. The first step of a flow records the flow's target state. If the object changes while a flow runs, the next
//! flow applies that change.

pub mod add_to_cluster_manager;
pub mod check_install;
pub mod check_upgrade;
pub mod check_version;
pub mod cleanup;
pub mod create_cluster_manager;
pub mod create_pods;
pub mod expand_storage;
pub mod init_meta;
pub mod plan;
pub mod prepare_storage;
pub mod rebuild_pods;
pub mod recreate_pod;
pub mod remove_ro_pods;
pub mod update_running_status;

pub mod cluster;
pub mod ensure;
pub mod field;
pub mod pod;

use configurator_sdk::Handler;

configurator_sdk::module! {
    handlers: [
        Handler::new("checkInstall", check_install::check_install).description("Checks whether the cluster is new."),
        Handler::new("checkUpgrade", check_upgrade::check_upgrade).description("Checks whether the spec requests another version."),
        Handler::new("workflow_shared.InitMeta", init_meta::init_meta).description("Plans the new cluster, and creates its password and settings."),
        Handler::new("workflow_shared.PrepareStorage", prepare_storage::prepare_storage).description("Creates the storage, and waits for it."),
        Handler::new("workflow_shared.CreateRwPod", create_pods::create_rw_pod).description("Creates the read-write Pod, and waits for it."),
        Handler::new("workflow_shared.CreateRoPods", create_pods::create_ro_pods).description("Creates the read-only Pods, and waits for them."),
        Handler::new("workflow_shared.CreateClusterManager", create_cluster_manager::create_cluster_manager).description("Creates the cluster's manager, and waits for it."),
        Handler::new("workflow_shared.AddToClusterManager", add_to_cluster_manager::add_to_cluster_manager).description("Publishes the list of Pods for the manager, and creates the Services."),
        Handler::new("workflow_shared.UpdateRunningStatus", update_running_status::update_running_status).description("Writes the current state of the cluster to the status."),
        Handler::new("workflow_shared.Plan", plan::plan).description("Plans a change."),
        Handler::new("workflow_shared.CheckVersion", check_version::check_version).description("Checks that the new version is not a downgrade."),
        Handler::new("workflow_shared.RebuildRoPods", rebuild_pods::rebuild_ro_pods).description("Recreates the read-only Pods one at a time."),
        Handler::new("workflow_shared.RebuildRwPod", rebuild_pods::rebuild_rw_pod).description("Recreates the read-write Pod."),
        Handler::new("workflow_shared.ExpandStorage", expand_storage::expand_storage).description("Requests more storage, and waits for it."),
        Handler::new("workflow_shared.RemoveRoPods", remove_ro_pods::remove_ro_pods).description("Deletes the surplus read-only Pods."),
        Handler::new("recreatePod", recreate_pod::recreate_pod).description("Deletes failed Pods, so that their step creates them again."),
        Handler::new("cleanup", cleanup::cleanup).description("Deletes the password of a deleted cluster."),
    ],
}
