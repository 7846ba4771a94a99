//! The bindings that `wit-bindgen` generates from the contract.
//!
//! The crate re-exports the types at its root under shorter names, and adds builders and accessors to them.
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

wit_bindgen::generate!({
    world: "configurator",
    path: "wit",
    pub_export_macro: true,
    default_bindings_module: "configurator_sdk::bindings",
    generate_all,
    additional_derives: [PartialEq, Eq],
});
