//! The queries and changes that the console shares with the commands, so that both show and do the same.

pub mod commands;
pub mod conditions;
pub mod control;
pub mod events;
pub mod hosts;
pub mod machines;
pub mod plans;
pub mod sets;
