//! Test support: a host on embedded stores, and real servers.

pub mod applications;
pub mod cloud;
pub mod configurator;
pub mod controlplane;
pub mod crash_points;
pub mod crashing_host;
pub mod endpoint;
pub mod fake_module_source;
pub mod gate;
pub mod guests;
pub mod intercepted;
pub mod machine;
pub mod operator;
pub mod pipeline_plan;
pub mod poison;
pub mod polling;
pub mod program;
pub mod proxy;
pub mod recording_config_store;
pub mod registry;
pub mod run_recorder;
pub mod shell;
pub mod tutorial;
pub mod unlimited;
pub mod workloads;
pub mod world;
