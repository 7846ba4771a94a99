//! Schemas of API objects: validation, defaults, pruning, patches, apply and tables.
//! Every function is pure. It uses no I/O, no clock, and no global state except caches of built-in schemas. A server or an offline
//! validator supplies the objects as [`serde_json::Value`].
//!
//! Start with [`Schema`]. [`builtin`](fn@builtin) returns the schema of a built-in kind, and [`Schema::from_crd`] returns the schema of a
//! custom kind.

pub mod apply;
pub mod builtin;
pub mod cel;
mod default;
pub mod field_error;
pub mod field_set;
mod format;
pub mod labels;
pub mod managed;
mod metadata;
pub mod names;
pub mod openapi;
pub mod patch;
mod pattern;
mod prune;
pub mod quantity;
pub mod schema;
mod structural;
pub mod table;
mod typed;
mod unmarshal;
mod validate;

pub use builtin::{builtin, builtin_defaults, builtin_validate};
pub use field_error::{FieldError, Reason};
pub use field_set::FieldSet;
pub use metadata::{canonicalize_metadata, validate_metadata};
pub use schema::Schema;
