//! `configurator store`: export, import and reseal.

mod archives;
mod lost_key;
mod moves;
mod workload;
