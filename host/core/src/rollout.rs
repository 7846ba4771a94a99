//! Decides which revision of a Configurator runs for which objects. A *revision* is the main module with its inline parameters.
//!
//! [`choice`] decides what a load leads to. A revision that starts beside the stable one passes the [`stage`]s of its rollout, of which the
//! first may be a [`rehearsal`]. [`steps`] says which objects each later one takes.

pub mod choice;
pub mod outlook;
pub mod rehearsal;
pub mod stage;
pub mod steps;
