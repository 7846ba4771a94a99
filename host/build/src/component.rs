//! Encodes a core module as a component, checks its imports, and embeds its metadata.

use std::path::Path;

use wasm_metadata::{AddMetadata, AddMetadataField, Revision, Source, Version};
use wit_component::{ComponentEncoder, DecodedWasm};
use wit_parser::{Resolve, WorldId, WorldItem};

use crate::error::BuildError;
use crate::getrandom;

/// The logging interface.
const LOG: &str = "configurator:handler/log@0.1.0";
/// The interface through which a straight-line handler reads during a call.
pub(crate) const CACHED_READS: &str = "configurator:handler/cached-reads@0.1.0";
/// The interface that every module exports.
pub(crate) const HANDLER: &str = "configurator:handler/handler@0.1.0";
/// The prefix of the interfaces that language runtimes need. The host grants no access through them.
const WASI: &str = "wasi:";
/// The name of the WASI module that core modules from Go and C import.
const ADAPTER: &str = "wasi_snapshot_preview1";

/// The imports that a module may have besides logging, cached reads and secure random numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Imports {
    /// No other imports.
    Nothing,
    /// The WASI interfaces that the language's runtime needs.
    Wasi,
}

/// The provenance metadata that the build embeds in a component.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The name of the module.
    pub name: String,
    /// The version, if the manifest has one.
    pub version: Option<String>,
    /// The revision of the sources, if they are under version control. Ends in `-dirty` if they have uncommitted changes.
    pub revision: Option<String>,
    /// The URL of the source repository.
    pub source: Option<String>,
    /// The language, and the version of its compiler.
    pub language: (String, String),
    /// The SDK's name and version.
    pub sdk: (String, String),
}

/// Encodes a core module that carries the types of the module contract (`wit/`) as a component, and checks it.
///
/// # Errors
/// Fails if the module does not match the contract, or has a forbidden import.
pub fn encode(core: &[u8], imports: Imports) -> Result<Vec<u8>, String> {
    let mut encoder = ComponentEncoder::default();
    encoder.validate(true);
    if imports == Imports::Wasi {
        let adapter =
            wasi_preview1_component_adapter_provider::WASI_SNAPSHOT_PREVIEW1_REACTOR_ADAPTER;
        encoder
            .adapter(ADAPTER, adapter)
            .map_err(|error| format!("{error:#}"))?;
    } else {
        getrandom::link(&mut encoder, core)?;
    }
    let component = encoder
        .module(core)
        .and_then(ComponentEncoder::encode)
        .map_err(|error| format!("the core module does not match the contract: {error:#}"))?;
    check(&component, imports)?;
    Ok(component)
}

/// Checks that a component exports handlers, and imports only logging and the allowed interfaces.
///
/// # Errors
/// Fails if the check does not pass. The message names the forbidden imports or the missing export.
pub fn check(component: &[u8], imports: Imports) -> Result<(), String> {
    match wit_component::decode(component).map_err(|error| format!("{error:#}"))? {
        DecodedWasm::Component(resolve, world) => check_world(&resolve, world, imports),
        DecodedWasm::WitPackage(..) => {
            Err("it is a WIT package, which has types but no code".to_owned())
        }
    }
}

fn check_world(resolve: &Resolve, world: WorldId, allowed: Imports) -> Result<(), String> {
    let Some(world) = resolve.worlds.get(world) else {
        return Err("the component has no world".to_owned());
    };
    let mut forbidden = Vec::new();
    for (key, item) in &world.imports {
        let name = resolve.name_world_key(key);
        match item {
            WorldItem::Type { .. } => {}
            // An interface without functions only names types.
            WorldItem::Interface { id, .. } => {
                let is_wasi = allowed == Imports::Wasi && name.starts_with(WASI);
                let interface = resolve.interfaces.get(*id);
                if name != LOG
                    && name != CACHED_READS
                    && name != getrandom::INTERFACE
                    && !is_wasi
                    && interface.is_some_and(|interface| !interface.functions.is_empty())
                {
                    forbidden.push(name);
                }
            }
            WorldItem::Function(_) => forbidden.push(name),
        }
    }
    if !forbidden.is_empty() {
        let forbidden = forbidden.join(", ");
        return Err(format!(
            "it imports {forbidden}, but a module may import only {LOG} and {CACHED_READS}: find and remove the dependency that needs the import"
        ));
    }
    let mut exports = world.exports.keys();
    match exports.any(|key| resolve.name_world_key(key) == HANDLER) {
        true => Ok(()),
        false => Err(format!(
            "it does not export {HANDLER}: declare its handlers as described in the SDK documentation"
        )),
    }
}

impl Metadata {
    /// Returns the component with this metadata embedded.
    ///
    /// # Errors
    /// Fails if the input is not a component, or a value is invalid as metadata.
    pub fn embed(&self, component: &[u8]) -> Result<Vec<u8>, String> {
        let describe =
            |error: &dyn std::fmt::Display| format!("cannot write its metadata: {error:#}");
        let mut add = AddMetadata::default();
        add.name = AddMetadataField::Set(self.name.clone());
        add.language = vec![self.language.clone()];
        add.processed_by = vec![(
            "configurator".to_owned(),
            env!("CARGO_PKG_VERSION").to_owned(),
        )];
        add.sdk = vec![self.sdk.clone()];
        if let Some(version) = &self.version {
            add.version = AddMetadataField::Set(Version::new(version.clone()));
        }
        if let Some(revision) = &self.revision {
            add.revision = AddMetadataField::Set(Revision::new(revision.clone()));
        }
        if let Some(source) = &self.source {
            let source = Source::new(source).map_err(|error| describe(&error))?;
            add.source = AddMetadataField::Set(source);
        }
        add.to_wasm(component).map_err(|error| describe(&error))
    }
}

/// Writes a component to a temporary file and renames it, so that a host that reloads the file never sees a partial write. Leaves an
/// existing identical file untouched.
///
/// # Errors
/// Fails if it cannot write the file.
pub fn write(path: &Path, bytes: &[u8]) -> Result<(), BuildError> {
    if read(path).is_ok_and(|old| old == bytes) {
        return Ok(());
    }
    configurator_files::write(path, bytes).map_err(BuildError::file("write", path))
}

/// Reads a file that a compiler or an earlier build wrote.
pub(crate) fn read(path: &Path) -> Result<Vec<u8>, BuildError> {
    const MAX_BYTES: u64 = 1 << 30;
    configurator_files::read(path, MAX_BYTES).map_err(BuildError::file("read", path))
}

#[cfg(test)]
mod tests {
    use expect_test::{Expect, expect};

    use super::*;

    fn verdict(world: &str, imports: Imports) -> String {
        let text = format!(
            "package configurator:handler@0.1.0;
             interface types {{ type json = string; }}
             interface log {{ log: func(message: string); }}
             interface files {{ open: func(path: string); }}
             interface handler {{ use types.{{json}}; handle: func(input: json); }}
             world module {{ {world} }}"
        );
        let mut resolve = Resolve::default();
        let package = resolve.push_str("test.wit", &text).unwrap();
        let world = resolve.select_world(&[package], Some("module")).unwrap();
        match check_world(&resolve, world, imports) {
            Ok(()) => "fits".to_owned(),
            Err(error) => error,
        }
    }

    fn check(world: &str, expected: Expect) {
        expected.assert_eq(&verdict(world, Imports::Nothing));
    }

    #[test]
    fn a_module_imports_logging_and_types_only() {
        check("import log; import types; export handler;", expect!["fits"]);
        check("export handler;", expect!["fits"]);
        check(
            "import files; import log; export handler;",
            expect![
                "it imports configurator:handler/files@0.1.0, but a module may import only configurator:handler/log@0.1.0 and configurator:handler/cached-reads@0.1.0: find and remove the dependency that needs the import"
            ],
        );
        check(
            "import now: func() -> u64; export handler;",
            expect![
                "it imports now, but a module may import only configurator:handler/log@0.1.0 and configurator:handler/cached-reads@0.1.0: find and remove the dependency that needs the import"
            ],
        );
    }

    #[test]
    fn a_module_without_handlers_is_refused() {
        check(
            "import log;",
            expect![
                "it does not export configurator:handler/handler@0.1.0: declare its handlers as described in the SDK documentation"
            ],
        );
    }

    #[test]
    fn invalid_or_empty_wasm_is_refused() {
        assert!(encode(b"hello", Imports::Nothing).is_err());
        let empty = b"\0asm\x01\0\0\0";
        assert!(encode(empty, Imports::Nothing).is_err(), "no handlers");
    }
}
