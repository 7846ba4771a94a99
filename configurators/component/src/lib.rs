//! Runs a Component of a database Cluster as a StatefulSet, with Services, ConfigMaps and Secrets.

mod accounts;
mod component;
mod definition;
mod phase;
mod status;
mod workload;

use configurator_sdk::Handler;

configurator_sdk::module! {
    handlers: [
        Handler::new("definition", definition::handle).description("Reads the ComponentDefinition, with the images of the service version."),
        Handler::new("accounts", accounts::handle).description("Plans a generated password and a Secret for each account that has none."),
        Handler::new("workload", workload::handle).description("Plans the StatefulSet, its Services and its ConfigMaps."),
        Handler::new("status", status::handle).description("Reports the phase, and replaces the failing Pods of an old revision."),
        Handler::new("deleting", status::deleting).description("Reports the phase Deleting."),
    ],
}
