//! Modules from OCI registries and from ConfigMaps. The tests use a real registry and a mock.

mod config_maps;
mod copies;
mod fixture;
mod guard;
mod hosted;
mod last_good;
mod logins;
pub mod mock_registry;
mod policies;
mod program;
mod signatures;
mod storm;
mod tags;
mod tools;
