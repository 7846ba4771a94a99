//! Tests `deploy/` and `configurator rbac`: their output, whether a real cluster accepts it, and whether it is sufficient.
//!
//! `cargo xtask ci` installs Helm. kubectl must be on the PATH.

mod accounts;
mod chart;
pub mod cluster;
mod cluster_only;
pub mod example;
mod kustomize;
mod least_privilege;
mod logins;
mod node;
mod one_file;
mod operators;
mod postgres;
mod production;
mod rbac;
mod released_roles;
mod releases;
