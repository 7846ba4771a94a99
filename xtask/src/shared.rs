//! The files that `xtask` shares with `configurator-build`. Depending on that crate would compile the WebAssembly tools a second time,
//! because `xtask` has a build of its own.
#![allow(
    dead_code,
    unexpected_cfgs,
    reason = "the other crate uses the rest, and has the feature"
)]

#[path = "../../host/build/src/error.rs"]
pub mod error;
#[path = "../../host/build/src/language.rs"]
pub mod language;
#[path = "../../host/build/src/output.rs"]
pub mod output;
#[path = "../../host/build/src/rust_toolchain.rs"]
pub mod rust_toolchain;
