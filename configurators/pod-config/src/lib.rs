//! Composes the effective configuration of each Pod.
//!
//! You configure a Pod with annotations `config.configurator.dev/<key>: <value>` on four objects, called *layers*. If several layers have
//! the same key, the later one wins. The order is: the Namespace, the Node (labels, then annotations), the workload, the Pod itself.
//!
//! | phase | handler | does |
//! |---|---|---|
//! | root | [`root`](root::root) | requests the Node, Namespace, workload and stored configuration |
//! | write | [`write-config`](write::write_config) | writes the entry, app-conf (one key per setting), index, secret and ConfigMap |
//! | (deletion) | [`cleanup`](cleanup::cleanup) | requests the entry under the Pod's name |
//! | (deletion) | [`delete-config`](cleanup::delete_config) | deletes the entry, unless a newer Pod with the same name owns it |
//!
//! Every handler is idempotent. The same input yields the same requests. If the layers of a Pod have not changed, a second run writes
//! nothing to the config store and applies an identical ConfigMap.

pub mod cleanup;
pub mod root;
pub mod write;

pub mod config_map;
pub mod layers;
pub mod names;
pub mod owner;
pub mod pod;
pub mod stored;

use configurator_sdk::Handler;

configurator_sdk::module! {
    handlers: [
        Handler::new("root", root::root).description("Requests the Pod's Node, Namespace, workload and stored configuration."),
        Handler::new("write-config", write::write_config).description("Writes the Pod's effective configuration, its secret and its ConfigMap."),
        Handler::new("cleanup", cleanup::cleanup).description("Requests the stored configuration of a deleted Pod."),
        Handler::new("delete-config", cleanup::delete_config).description("Deletes the stored configuration of a deleted Pod."),
    ],
}
