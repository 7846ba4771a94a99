//! The web console: pages about Configurators, their objects, runs and plans, served on loopback to one user.
//!
//! A request passes `guard`, and becomes a `route`. A page asks a `reader` for data, which comes from `mirror`s: watched copies that
//! start on first use. `live` renders an open page again when a mirror changes. Every request to the cluster uses the user's own client.
//!
//! The console keeps no content of watched objects. Like the commands, it shows a status as healthy only if the core's `evidence` finds
//! that it still holds.

mod actions;
mod cause;
mod cluster;
mod error;
mod foreign_fields;
mod guard;
mod hidden_flows;
mod live;
mod mirror;
mod missing_rules;
mod object_state;
mod options;
mod pages;
mod problems;
pub mod queries;
mod reader;
mod remarks;
mod resends;
mod route;
mod server;
mod survey;
mod watched;
mod widgets;

pub use self::error::Error;
pub use self::options::{Options, Planner};
pub use self::server::Console;
