//! Stored resources, which may contain values that this version cannot read, because another version's CRD admitted them.
//!
//! Such a resource must not fail a list or a watch, and the host must still write its status and release it when it is deleted.

use std::borrow::Cow;

use kube::api::ObjectMeta;
use kube::{Resource, ResourceExt};
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer};
use serde_json::{Value, json};

use crate::reading::{path_of, remove};
use crate::{Configurator, ConfiguratorSpec};

/// The annotation that holds the error, in memory only. An API server refuses this key, so nobody can forge the annotation, or store a
/// partly read resource.
const UNREADABLE: &str = "unreadable spec";
/// The number of unreadable fields after which the reader drops the whole spec or status.
const MAX_DROPPED_FIELDS: usize = 16;

/// A resource without its unreadable fields. Call [`spec_error`] before you act on its spec.
#[derive(Debug, Clone)]
pub struct Stored<K>(pub K);

/// Returns the first field of the spec that [`Stored`] could not read, and the reason.
#[must_use]
pub fn spec_error(resource: &impl ResourceExt) -> Option<&str> {
    resource.annotations().get(UNREADABLE).map(String::as_str)
}

impl Configurator {
    /// Replaces the spec, forgets its [error](spec_error), and returns the earlier spec.
    pub fn replace_spec(&mut self, spec: ConfiguratorSpec) -> ConfiguratorSpec {
        self.annotations_mut().remove(UNREADABLE);
        std::mem::replace(&mut self.spec, spec)
    }
}

impl<'de, K: Resource<DynamicType = ()> + DeserializeOwned> Deserialize<'de> for Stored<K> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        read(Value::deserialize(input)?)
            .map(Self)
            .map_err(D::Error::custom)
    }
}

fn read<K: Resource<DynamicType = ()> + DeserializeOwned>(mut object: Value) -> Result<K, String> {
    configurator_core::unreported::remove(&mut object);
    let mut first_error = match &*K::kind(&()) {
        "Configurator" | "ClusterConfigurator" => crate::short_form::expand(&mut object).err(),
        _ => None,
    };
    // The last attempts drop the spec, drop the status, and read the rest.
    for attempt in 0..MAX_DROPPED_FIELDS + 3 {
        let error = match serde_path_to_error::deserialize::<_, K>(&object) {
            Ok(mut resource) => {
                if let Some(error) = first_error {
                    resource
                        .annotations_mut()
                        .insert(UNREADABLE.to_owned(), error);
                }
                return Ok(resource);
            }
            Err(error) => error,
        };
        let mut path = path_of(&error);
        if path.first().is_none_or(|part| part != "status") {
            first_error.get_or_insert_with(|| error.to_string());
        }
        if attempt >= MAX_DROPPED_FIELDS {
            path.truncate(1);
        }
        remove(&mut object, &path);
        restore_required_fields(&K::kind(&()), &mut object);
    }
    Err(first_error.unwrap_or_default())
}

/// Gives a placeholder to each missing field that the spec of this kind requires.
fn restore_required_fields(kind: &str, object: &mut Value) {
    let placeholders = match kind {
        "Configurator" | "ClusterConfigurator" => vec![
            ("watch", json!({"apiVersion": "", "kind": ""})),
            ("module", json!({})),
        ],
        "Command" => vec![
            ("configurator", json!({"name": ""})),
            ("target", json!({"kind": "", "name": ""})),
            ("verb", json!("Signal")),
            ("requestedBy", json!("")),
        ],
        _ => Vec::new(),
    };
    if let Value::Object(fields) = object
        && let Value::Object(spec) = fields.entry("spec").or_insert_with(|| json!({}))
    {
        for (name, placeholder) in placeholders {
            spec.entry(name).or_insert(placeholder);
        }
    }
}

impl<K: Resource> Resource for Stored<K> {
    type DynamicType = K::DynamicType;
    type Scope = K::Scope;

    fn kind(dynamic: &Self::DynamicType) -> Cow<'_, str> {
        K::kind(dynamic)
    }

    fn group(dynamic: &Self::DynamicType) -> Cow<'_, str> {
        K::group(dynamic)
    }

    fn version(dynamic: &Self::DynamicType) -> Cow<'_, str> {
        K::version(dynamic)
    }

    fn plural(dynamic: &Self::DynamicType) -> Cow<'_, str> {
        K::plural(dynamic)
    }

    fn meta(&self) -> &ObjectMeta {
        self.0.meta()
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        self.0.meta_mut()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stored(spec: &Value, status: &Value) -> Configurator {
        read(json!({"metadata": {"name": "a"}, "spec": spec, "status": status})).unwrap()
    }

    #[test]
    fn only_unreadable_fields_are_dropped() {
        let mut spec = json!({"watch": {"apiVersion": "v1", "kind": "Pod"}, "module": {}});
        assert_eq!(spec_error(&stored(&spec, &json!({"mode": "New"}))), None);
        spec["watch"]["events"] = json!(["Added", "New"]);
        spec["watch"]["resyncPeriod"] = json!("1d");
        let resource = stored(&spec, &Value::Null);
        assert_eq!(resource.spec.watch.kind, "Pod");
        assert!(
            spec_error(&resource)
                .unwrap()
                .starts_with("spec.watch.events[1]: ")
        );
    }

    #[test]
    fn any_spec_yields_a_resource() {
        let phases = vec![json!({"name": "a", "timeout": "1d"}); 64];
        for spec in [json!(1), json!({}), json!({"machine": {"phases": phases}})] {
            assert!(spec_error(&stored(&spec, &json!(1))).is_some(), "{spec}");
        }
    }
}
