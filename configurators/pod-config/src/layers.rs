//! The configuration layers, and the effective configuration that results from them. A *layer* holds the settings of a Namespace, Node,
//! workload or Pod.

use std::collections::BTreeMap;
use std::fmt;

use configurator_sdk::{HandlerError, RequestResult, Text};
use serde::de::{Deserializer, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Serialize, Serializer};

/// The key prefix that marks an annotation or label as configuration.
pub const PREFIX: &str = "config.configurator.dev/";

/// The maximum number of keys per Pod. One transaction writes all keys.
pub const MAX_KEYS: usize = 96;

/// The configuration in one map of annotations or labels, with the prefix removed. The layer omits keys without the prefix.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Layer<'a>(Vec<(Text<'a>, Text<'a>)>);

impl<'de: 'a, 'a> Deserialize<'de> for Layer<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Layer<'a>, D::Error> {
        struct LayerVisitor;

        impl<'de> Visitor<'de> for LayerVisitor {
            type Value = Layer<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a map of strings")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Layer<'de>, A::Error> {
                let mut layer = Vec::new();
                while let Some(key) = map.next_key::<Text<'de>>()? {
                    match key.strip_prefix(PREFIX) {
                        Some(key) if !key.is_empty() => layer.push((key, map.next_value()?)),
                        _ => {
                            map.next_value::<IgnoredAny>()?;
                        }
                    }
                }
                Ok(Layer(layer))
            }
        }

        deserializer.deserialize_map(LayerVisitor)
    }
}

/// The layer that provides the value of a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Source {
    /// The annotations of the Namespace.
    Namespace,
    /// The labels or annotations of the Node.
    Node,
    /// The annotations of the workload.
    Workload,
    /// The annotations of the Pod.
    Pod,
}

/// An object that may carry a layer: a Node, a Namespace or a workload.
#[derive(Debug, Default, Deserialize)]
pub struct LayerSource<'a> {
    #[serde(borrow, default)]
    metadata: LayerSourceMetadata<'a>,
}

#[derive(Debug, Default, Deserialize)]
struct LayerSourceMetadata<'a> {
    #[serde(borrow, default)]
    labels: Option<Layer<'a>>,
    #[serde(borrow, default)]
    annotations: Option<Layer<'a>>,
}

impl<'a> LayerSource<'a> {
    /// Parses the object in a result. Returns empty layers if the object is absent, or the root phase did not request it.
    ///
    /// # Errors
    /// Fails if the request failed for a reason other than "not found", or the response is not a Kubernetes object.
    pub fn of(result: Option<&'a RequestResult>) -> Result<LayerSource<'a>, HandlerError> {
        let Some(result) = result else {
            return Ok(LayerSource::default());
        };
        match result.found()? {
            Some(_) => result.object(),
            None => Ok(LayerSource::default()),
        }
    }
}

/// The effective configuration. It holds the value and the source layer of each key.
#[derive(Debug, Default)]
pub struct EffectiveConfig<'a> {
    keys: BTreeMap<&'a str, (&'a str, Source)>,
}

impl<'a> EffectiveConfig<'a> {
    /// Composes the layers.
    ///
    /// # Errors
    /// Fails fatally if there are more than [`MAX_KEYS`] keys.
    pub fn compose(
        namespace: &'a LayerSource<'_>,
        node: &'a LayerSource<'_>,
        workload: &'a LayerSource<'_>,
        pod: Option<&'a Layer<'_>>,
    ) -> Result<EffectiveConfig<'a>, HandlerError> {
        let mut effective = EffectiveConfig::default();
        effective.add(namespace.metadata.annotations.as_ref(), Source::Namespace);
        effective.add(node.metadata.labels.as_ref(), Source::Node);
        effective.add(node.metadata.annotations.as_ref(), Source::Node);
        effective.add(workload.metadata.annotations.as_ref(), Source::Workload);
        effective.add(pod, Source::Pod);
        let found = effective.keys.len();
        if found > MAX_KEYS {
            return Err(HandlerError::fatal(format!(
                "the Pod and its layers have {found} keys `{PREFIX}…`; the limit is {MAX_KEYS}; remove some keys"
            )));
        }
        Ok(effective)
    }

    fn add(&mut self, layer: Option<&'a Layer<'_>>, source: Source) {
        for (key, value) in layer.map(|layer| layer.0.as_slice()).unwrap_or_default() {
            self.keys.insert(key, (value, source));
        }
    }

    /// Returns the keys with their values and layers, sorted by key.
    pub fn iter(&self) -> impl Iterator<Item = (&'a str, &'a str, Source)> + Clone {
        self.keys
            .iter()
            .map(|(key, (value, source))| (*key, *value, *source))
    }

    /// Returns whether the key exists.
    pub fn has(&self, key: &str) -> bool {
        self.keys.contains_key(key)
    }

    /// Returns a serializable map from keys to values.
    pub fn values(&self) -> Values<'_> {
        Values(self)
    }

    /// Returns a serializable map from keys to their source layers.
    pub fn sources(&self) -> Sources<'_> {
        Sources(self)
    }
}

/// The map that [`EffectiveConfig::values`] returns.
#[derive(Clone, Copy, Debug)]
pub struct Values<'a>(&'a EffectiveConfig<'a>);

impl Serialize for Values<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(key, value, _)| (key, value)))
    }
}

/// The map that [`EffectiveConfig::sources`] returns.
#[derive(Clone, Copy, Debug)]
pub struct Sources<'a>(&'a EffectiveConfig<'a>);

impl Serialize for Sources<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(key, _, source)| (key, source)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn layer_source(text: &str) -> LayerSource<'_> {
        serde_json::from_str(text).unwrap()
    }

    #[test]
    fn the_later_layer_wins() {
        let namespace = layer_source(
            r#"{"metadata":{"annotations":{"config.configurator.dev/a":"1","config.configurator.dev/b":"1"},
                "labels":{"config.configurator.dev/ignored":"1"}}}"#,
        );
        let node = layer_source(
            r#"{"metadata":{"labels":{"config.configurator.dev/b":"2","config.configurator.dev/c":"2"},
                "annotations":{"config.configurator.dev/c":"3"}}}"#,
        );
        let workload = layer_source(
            r#"{"metadata":{"annotations":{"config.configurator.dev/d":"4","other/d":"x"}}}"#,
        );
        let pod: Layer<'_> = serde_json::from_str(r#"{"config.configurator.dev/d":"5"}"#).unwrap();
        let effective = EffectiveConfig::compose(&namespace, &node, &workload, Some(&pod)).unwrap();
        assert_eq!(
            json!({"values": effective.values(), "sources": effective.sources()}),
            json!({
                "values": {"a": "1", "b": "2", "c": "3", "d": "5"},
                "sources": {"a": "namespace", "b": "node", "c": "node", "d": "pod"},
            })
        );
    }

    #[test]
    fn an_object_without_metadata_has_no_layers() {
        for text in [
            "{}",
            r#"{"metadata":{}}"#,
            r#"{"metadata":{"annotations":null,"labels":null}}"#,
        ] {
            let none = LayerSource::default();
            let object = layer_source(text);
            assert_eq!(
                EffectiveConfig::compose(&object, &none, &none, None)
                    .unwrap()
                    .iter()
                    .count(),
                0
            );
        }
    }

    #[test]
    fn escapes_in_keys_and_values_are_read() {
        let pod: Layer<'_> =
            serde_json::from_str(r#"{"config.configurator.dev\/a":"x\ny"}"#).unwrap();
        let none = LayerSource::default();
        let effective = EffectiveConfig::compose(&none, &none, &none, Some(&pod)).unwrap();
        assert_eq!(json!(effective.values()), json!({"a": "x\ny"}));
    }

    #[test]
    fn too_many_keys_are_refused() {
        let annotations: BTreeMap<String, &str> =
            (0..97).map(|i| (format!("{PREFIX}k{i}"), "v")).collect();
        let text = json!(annotations).to_string();
        let pod: Layer<'_> = serde_json::from_str(&text).unwrap();
        let none = LayerSource::default();
        let error = EffectiveConfig::compose(&none, &none, &none, Some(&pod)).unwrap_err();
        assert!(error.fatal);
        expect_test::expect![[r#"the Pod and its layers have 97 keys `config.configurator.dev/…`; the limit is 96; remove some keys"#]].assert_eq(&error.message);
    }
}
