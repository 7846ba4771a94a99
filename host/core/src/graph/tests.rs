//! Tests that apply sets to a small fake server, action by action.

mod histories;
mod members;
mod published;
mod server;
mod sets;
