//! Typical controllers, to compare the host with other frameworks. `set` returns a desired set. The others have a phase that reads and a
//! phase that writes.
//! `template` also has a straight-line handler, which the folders `template-LANGUAGE` repeat in other languages.
//!
//! No request asks for the cache, so the Configurator decides whether reads are cached.

use std::collections::BTreeMap;

use configurator_sdk::{Handler, reconciler};
use serde::Deserialize;

mod reloader;
mod set;
mod template;

configurator_sdk::module! {
    handlers: [
        Handler::new("read-template", template::read).description("Reads the template that a ConfigMap names."),
        Handler::new("render", template::render).description("Applies a ConfigMap with the rendered template."),
        reconciler!("reconcile", template::reconcile).description("Reads templates and applies the result."),
        reconciler!("app", set::reconcile).description("Returns the three members of an App."),
        Handler::new("read-configs", reloader::read).description("Reads the ConfigMaps that a Deployment mounts."),
        Handler::new("reload", reloader::reload).description("Rolls a Deployment out if its ConfigMaps changed."),
    ],
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Metadata {
    namespace: String,
    name: String,
    uid: String,
    annotations: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct ConfigMap {
    metadata: Metadata,
    #[serde(default)]
    data: BTreeMap<String, String>,
}

impl ConfigMap {
    fn get(&self, key: &str) -> &str {
        self.data.get(key).map_or("", String::as_str)
    }
}
