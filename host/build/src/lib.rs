//! Builds handler modules by compiling sources in any supported language to a component.
//!
//! A module's folder has the manifest of its language ([`Language::of`]). `Build::run` finds and runs the compilers, or reports the command
//! that installs them. It encodes their output as a component, and checks that the component exports handlers and imports only what the
//! host offers. Finally, it embeds provenance metadata.
//!
//! The crate installs nothing, calls no handler, and keeps generated code out of a module's sources.

//!
//! Without the feature `languages`, the crate has only what this workspace needs to build its own modules: the Rust toolchain and the
//! encoding of components.

#[cfg(feature = "languages")]
pub mod builtin;
pub mod component;
pub mod error;
#[cfg(feature = "languages")]
pub mod installation;
pub mod language;
#[cfg(feature = "languages")]
mod link;
pub mod metadata;
#[cfg(feature = "languages")]
pub mod module;
pub mod rust_toolchain;
#[cfg(feature = "languages")]
pub mod scaffold;
#[cfg(feature = "languages")]
pub mod sources;
#[cfg(feature = "languages")]
pub mod template;

#[cfg(feature = "languages")]
mod c;
#[cfg(feature = "languages")]
#[cfg(feature = "languages")]
mod contract;
mod getrandom;
#[cfg(feature = "languages")]
mod git;
#[cfg(feature = "languages")]
mod go;
#[cfg(feature = "languages")]
mod interpreter;
#[cfg(feature = "languages")]
mod javascript;
#[cfg(feature = "languages")]
mod module_file;
#[cfg(feature = "languages")]
mod name;
mod output;
#[cfg(feature = "languages")]
mod preinitialize;
#[cfg(feature = "languages")]
mod python;
#[cfg(feature = "languages")]
mod rust;
#[cfg(feature = "languages")]
mod sdk;
#[cfg(feature = "languages")]
mod segments;
#[cfg(feature = "languages")]
mod tool;
#[cfg(feature = "languages")]
mod typescript;
#[cfg(feature = "languages")]
mod venv;

#[cfg(feature = "languages")]
pub use c::Manifest as CManifest;
pub use error::BuildError;
pub use language::Language;
#[cfg(feature = "languages")]
pub use module::{Build, BuiltModule, Progress, Tools};
#[cfg(feature = "languages")]
pub use scaffold::Scaffold;
#[cfg(feature = "languages")]
pub use template::Template;
