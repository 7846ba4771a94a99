//! Machines: phases, trees and flows on a host, with persisted states.

mod checkpoints;
mod control;
mod failures;
mod flows;
mod lineage;
mod metrics;
mod phases;
mod records;
mod requesters;
mod restarts;
mod stores;
mod things;
mod trust;
mod waits;
