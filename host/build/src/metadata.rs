//! Reads the metadata that is embedded in a module.

use wasm_metadata::Payload;

/// The metadata that `configurator build` embeds in a module. A module from another tool may lack all of it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The module's name.
    pub name: Option<String>,
    /// The module's version.
    pub version: Option<String>,
    /// The revision of the module's sources.
    pub revision: Option<String>,
    /// The tools and SDKs that built the module, such as `configurator-sdk (Go) 0.1.0`.
    pub built_with: Vec<String>,
}

/// Reads the metadata of a component.
#[must_use]
pub fn read(component: &[u8]) -> Metadata {
    let Ok(payload) = Payload::from_binary(component) else {
        return Metadata::default();
    };
    let wasm_metadata::Metadata {
        name,
        version,
        revision,
        producers,
        ..
    } = payload.metadata();
    let mut built_with = Vec::new();
    for (_, values) in producers.iter().flat_map(|producers| producers.iter()) {
        for (name, version) in values.iter() {
            built_with.push(format!("{name} {version}").trim_end().to_owned());
        }
    }
    Metadata {
        name: name.clone(),
        version: version.as_ref().map(ToString::to_string),
        revision: revision.as_ref().map(ToString::to_string),
        built_with,
    }
}
