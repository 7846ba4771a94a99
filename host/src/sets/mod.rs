//! Reconciles the members of each owner with the desired set that a handler returned. The host writes the members in dependency order, and
//! keeps an inventory of them.
//!
//! A *set* consists of the objects, keys and secrets (its *members*) that should exist for one watched object (its *owner*). An *entry*
//! describes one member.
//!
//! [`configurator_core::graph`] decides which actions may run, and this module executes them. The host reconciles a set within a run of its
//! owner ([`set_run`]). The run waits while members are not ready. Between runs, [`registry`] holds the sets, applies the member events
//! from [`watches`], and reports which owners need another run.
//!
//! # The modules by job
//!
//! - **Run a set.** `set_run` is the entry point of a run, and `context` holds its inputs. `compile`, `digests` and `permissions` check the
//!   returned set. `turn` is the loop: it asks `planning` for actions, starts them through `window`, and gives their results to `recorder`.
//!   `outcome` says how the attempt ends. `preview` does the same for a plan.
//! - **Write members.** `actions` executes an action with `requests`. `updates`, `dry_runs`, `refusals` and `recreation` handle an update
//!   that a plain apply cannot make. `release` and `owner_references` change the ties between a member and its set. `stores` handles keys
//!   and secrets.
//! - **Store a set.** `inventory` has the list of members, and `storage` reads and writes it for a run. `expectations` and `policy` are
//!   parts of it. `undo` keeps earlier revisions, and `restored` takes in members from a backup.
//! - **Hold sets in memory.** `registry` has all sets of a Configurator. Each is `live`, or only an `idle` summary. `snapshot` is what a
//!   set keeps of a member, and `member_index` finds the sets that list an object.
//! - **Watch and read.** `watches`, `watched_kinds` and `subscription` deliver the events of members. `member_cache` keeps their objects,
//!   and `member_reads` answers a handler's reads. `owner`, `kinds` and `surroundings` look up the owner and the rest of the cluster.
//! - **Detect drift.** `applied` and `imprint` tell whether a member has changed, and `corrections` backs off repeated repairs.
//!   `inspection` and `findings` examine a set that no handler maintains.
//! - **Wait for members.** `waits` ends hopeless waits. `pod_causes` and `workload_pods` find out why a workload is not ready. `jobs` and
//!   `failed_jobs` remember how Jobs have ended. `transient` handles steps such as a migration Job.
//! - **Prune and delete.** `drains`, `containers` and `contents` hold back a deletion that could lose work or data. `farewell` and `claims`
//!   prepare that of a member with data, and `left` remembers the data that stays.
//!   `pre_terminate` sends requests before the members go. `abandonment` and `leftovers` leave members behind. `namespaces` handles owners
//!   that are Namespaces.
//! - **Report.** `status` and `states` make the status, and `readiness` answers a rollout. `events` and `drift_events` publish Events, and
//!   `faults` builds errors.
//!
//! # The states of a set
//!
//! A set is `Progressing` until all its entries are ready and its prunes are done. It is then `Ready`. When its owner is deleted, it is
//! `Deleting` until the members and the inventory are gone. The other states say why the host has stopped:
//!
//! - It needs a fix or a decision: `Failed` and `Unconfirmed`.
//! - A user has told it to stop: `Suspended` and `Kept`.
//! - No handler maintains the set: `Drifted` and `Untended`.
//!
//! [`states`] defines each state, and those of a member.

mod abandonment;
mod actions;
mod applied;
mod claims;
mod compile;
mod containers;
mod contents;
mod context;
mod corrections;
mod digests;
mod drains;
mod drift_events;
mod dry_runs;
mod events;
mod expectations;
mod failed_jobs;
mod farewell;
mod faults;
mod findings;
mod idle;
mod imprint;
mod inspection;
mod inventory;
mod job_expiry;
mod jobs;
mod kinds;
mod left;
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
mod records;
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
pub(crate) use self::set_run::{Deleting, Moment, Reply, SetRun};
pub(crate) use self::stores::{Stores, moved_mark, poll};
pub(crate) use self::surroundings::Surroundings;
pub(crate) use self::undo::{history_name, open_history};
pub(crate) use self::watches::{MemberEvent, MemberWatches, WatchOptions};

/// Returns the paths of an entry that the host does not correct. The host validated them earlier.
fn ignored_paths(entry: &DesiredEntry) -> Projection {
    Projection::parse(&entry.ignored_paths).unwrap_or_default()
}

/// Returns whether the policy `DoNotTerminate` holds up the deletion of a set's owner.
pub(crate) fn refuses_termination(set: &configurator_resource::object_set::ObjectSet) -> bool {
    set.status.as_ref().and_then(states::State::of) == Some(states::State::Kept)
}

/// Returns whether a Helm chart is the module of a run.
fn is_chart(run: &configurator_core::run::Run) -> bool {
    let module = run.module().get::<configurator_guest::module::Module>();
    module.is_some_and(|module| module.chart().is_some())
}
