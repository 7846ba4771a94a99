//! The steps of the pipeline. `configurator.yaml` defines their order.

pub mod assure_meta;
pub mod backup_policy;
pub mod component_status;
pub mod components;
pub mod deletion;
pub mod load_references;
pub mod normalization;
pub mod ownership;
pub mod placement;
pub mod restore;
pub mod services;
pub mod shared_accounts;
pub mod status;
