//! The properties that the fuzz targets check.
//!
//! The crate includes the source files of most parsers, because they are private, and because instrumenting a whole server takes long.

#![allow(
    dead_code,
    unused_imports,
    reason = "the targets use only a part of each included file"
)]

pub mod properties;

#[path = "../../../host/schema/src/field_set.rs"]
mod field_set;
#[path = "../../../host/apiserver/src/field_terms.rs"]
mod field_terms;
#[path = "../../../host/apiserver/src/json.rs"]
mod json;
#[path = "../../../host/schema/src/table/jsonpath.rs"]
mod jsonpath;
#[path = "../../../host/schema/src/labels.rs"]
mod labels;
#[path = "../../../host/schema/src/names.rs"]
mod names;
#[path = "../../../host/schema/src/quantity.rs"]
mod quantity;
#[path = "../../../host/apiserver/src/stored_labels.rs"]
mod stored_labels;
#[path = "../../../host/apiserver/src/wire/mod.rs"]
mod wire;
