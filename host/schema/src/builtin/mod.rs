//! The built-in kinds.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, OnceLock, PoisonError},
};

use serde_json::{Map, Value};

use crate::Schema;

mod api_service_rules;
mod convert;
mod defaults;
mod definition_rules;
mod definition_schema;
mod field_rules;
mod field_tables;
pub(crate) mod kinds;
mod lists;
mod pod_defaults;
mod pod_rules;
mod rules;
mod update_rules;
mod workload_rules;

pub use defaults::builtin_defaults;
pub use rules::builtin_validate;

/// Returns the schema of a built-in kind, or `None` if the kind is unknown.
///
/// The first call builds and caches the schema. Kinds reuse the parts that they have in common.
pub fn builtin(group: &str, version: &str, kind: &str) -> Option<Arc<Schema>> {
    static SCHEMAS: OnceLock<Mutex<HashMap<usize, Arc<Schema>>>> = OnceLock::new();
    let (index, entry) = kinds::find(group, version, kind)?;
    let schemas = SCHEMAS.get_or_init(Mutex::default);
    let mut schemas = schemas.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(schema) = schemas.get(&index) {
        return Some(schema.clone());
    }
    let definitions = entry.definitions();
    let schema = Arc::new(Schema {
        root: convert::node(entry.definition, &definitions),
        builtin: true,
    });
    schemas.insert(index, schema.clone());
    Some(schema)
}

/// The schema of `metadata`, which all kinds share.
pub(crate) fn object_meta() -> Arc<crate::schema::Node> {
    static META: OnceLock<Arc<crate::schema::Node>> = OnceLock::new();
    META.get_or_init(|| {
        let definitions =
            kinds::definitions_of::<k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta>();
        convert::node(kinds::OBJECT_META, &definitions)
    })
    .clone()
}

/// Adds the merge rules of lists and maps, which the generated definitions lack.
pub(crate) fn annotate(definitions: &mut Map<String, Value>) {
    convert::annotate(definitions);
}
