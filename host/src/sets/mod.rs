//! Reconciles the members of each owner with the desired set that a handler returned. The host writes the members in dependency order, and
//! keeps an inventory of them.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member.
//!
//! [`configurator_core::graph`] decides which actions may run, and this module executes them. The host reconciles a set within a run of its
//! owner ([`set_run`]). The run waits while members are not ready. Between runs, [`registry`] holds the sets, applies the member events
//! from [`watches`], and reports which owners need another run. [`stores`] handles members in the config store and the secret store.

mod abandonment;
mod actions;
mod applied;
mod compile;
mod containers;
mod contents;
mod context;
mod continuity;
mod corrections;
mod digests;
mod drains;
mod drift_events;
mod dry_runs;
mod events;
mod expectations;
mod failed_jobs;
mod faults;
mod findings;
mod idle;
mod imprint;
mod inspection;
mod inventory;
mod jobs;
mod kinds;
mod leftovers;
mod live;
mod member_cache;
mod member_index;
mod member_reads;
mod namespaces;
mod outcome;
mod owner;
mod owner_references;
mod permissions;
mod planning;
pub(crate) mod pod_causes;
mod policy;
mod pre_terminate;
mod preview;
pub(crate) mod readiness;
mod recorder;
mod recreation;
mod refusals;
mod registry;
mod release;
mod requests;
mod restored;
mod set_run;
mod snapshot;
mod states;
mod status;
mod storage;
mod stores;
mod subscription;
mod surroundings;
mod transient;
mod turn;
mod undo;
mod updates;
mod waits;
mod watched_kinds;
mod watches;
mod window;
mod workload_pods;

use configurator_core::desired::DesiredEntry;
use configurator_core::projection::Projection;

pub(crate) use self::context::SetContext;
pub(crate) use self::findings::Unattended;
pub(crate) use self::idle::summarize;
pub(crate) use self::inventory::kept;
pub(crate) use self::inventory::{
    FINALIZER as INVENTORY_FINALIZER, InventoryStore, RefusedInventory, RestoredInventory,
    origin_of,
};
pub(crate) use self::kinds::ServedKinds;
pub(crate) use self::member_reads::{AnsweredReads, MissedMember};
pub(crate) use self::registry::Sets;
pub(crate) use self::set_run::{Deleting, Reply, SetRun};
pub(crate) use self::stores::{Stores, moved_mark, poll};
pub(crate) use self::surroundings::Surroundings;
pub(crate) use self::undo::{history_name, open_history};
pub(crate) use self::watches::{MemberEvent, MemberWatches, WatchOptions};

/// Returns the paths of an entry that the host does not correct. The host validated them earlier.
fn ignored_paths(entry: &DesiredEntry) -> Projection {
    Projection::parse(&entry.ignored_paths).unwrap_or_default()
}

/// Returns whether the policy `DoNotTerminate` holds up the deletion of a set's owner.
pub(crate) fn refuses_termination(set: &crate::resource::object_set::ObjectSet) -> bool {
    set.status.as_ref().and_then(states::State::of) == Some(states::State::Kept)
}

/// Returns whether a Helm chart is the module of a run.
fn is_chart(run: &configurator_core::run::Run) -> bool {
    let module = run.module().get::<configurator_guest::module::Module>();
    module.is_some_and(|module| module.chart().is_some())
}
