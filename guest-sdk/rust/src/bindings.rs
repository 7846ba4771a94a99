//! The bindings that `wit-bindgen` generates from the contract. `cargo xtask generate` rewrites them.
//!
//! The crate re-exports the types at its root and in `operation`, and adds builders and accessors to them.
#![allow(
    missing_docs,
    unsafe_code,
    clippy::all,
    clippy::unwrap_used,
    clippy::panic,
    clippy::indexing_slicing,
    clippy::allow_attributes_without_reason,
    reason = "generated"
)]

include!("bindings/generated.rs");
