//! Recognizes the documents that the host has reduced to their identity, because no rule grants `get`.

use serde::de::value::Error;
use serde::de::{Error as _, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use crate::{HandlerError, RequestResult, RequestSink};

/// The fields that hold the content of a document.
const CONTENT: [&str; 5] = ["value", "spec", "status", "data", "binaryData"];
const IDENTITY: [&str; 4] = ["name", "namespace", "uid", "resourceVersion"];

/// Fails if a document lacks content that its reader expects. `fields` is `None` for a reader that takes any document.
pub(crate) fn check(
    result: &RequestResult,
    text: &str,
    fields: Option<&[&str]>,
) -> Result<(), HandlerError> {
    // Most documents need no parsing.
    if result.request_name.starts_with("read#")
        || fields.is_some_and(|fields| !fields.iter().any(|field| CONTENT.contains(field)))
        || text.contains(r#""creationTimestamp":"#)
        || text.contains(r#""value":"#)
    {
        return Ok(());
    }
    let document: Value = serde_json::from_str(text).unwrap_or_default();
    let at = |pointer| document.pointer(pointer).and_then(Value::as_str);
    let is_secret = at("/kind") == Some("Secret");
    let rule = match result.request_sink {
        RequestSink::Secretstore => {
            at("/name").map(|name| format!("secretstore: {{names: [{name}]"))
        }
        // The response to a deletion has the same shape, so only a reader that names the value fails.
        RequestSink::Configstore if fields.is_some() => {
            at("/key").map(|key| format!("configstore: {{prefixes: [{key}]"))
        }
        // A type for the whole object is the usual way to read its uid.
        RequestSink::Kubernetes
            if is_secret || fields.is_some_and(|fields| !fields.contains(&"metadata")) =>
        {
            kubernetes_rule(&document)
        }
        _ => None,
    };
    rule.map_or(Ok(()), |rule| {
        Err(HandlerError::fatal(format!(
            "the content of the result `{}` is withheld: a write returns it only if spec.capabilities allows {rule}, verbs: [get]}}",
            result.request_name
        )))
    })
}

/// Returns the start of the rule for an object that has only its identity.
fn kubernetes_rule(object: &Value) -> Option<String> {
    let at = |pointer| object.pointer(pointer).and_then(Value::as_str);
    let (kind, name) = (at("/kind")?, at("/metadata/name")?);
    let (group, _) = at("/apiVersion")?.split_once('/').unwrap_or_default();
    let metadata = object.get("metadata")?.as_object()?;
    let is_identity = object.as_object()?.len() == 3
        && metadata.keys().all(|key| IDENTITY.contains(&key.as_str()))
        && (kind == "Secret"
            || metadata.contains_key("uid") && metadata.contains_key("resourceVersion"));
    let plural = plural(group, kind);
    let scope = at("/metadata/namespace")
        .map(|namespace| format!("namespaces: [{namespace}], "))
        .unwrap_or_default();
    is_identity.then(|| {
        format!(
            "kubernetes: {{apiGroups: [\"{group}\"], resources: [{plural}], {scope}names: [{name}]"
        )
    })
}

/// Returns the plural of a built-in kind. A CRD may choose any plural.
fn plural(group: &str, kind: &str) -> String {
    if group.contains('.') && !group.ends_with(".k8s.io") {
        return format!("<plural of {kind}>");
    }
    let word = kind.to_ascii_lowercase();
    match word.strip_suffix('y') {
        Some(stem) if !stem.ends_with('a') => format!("{stem}ies"),
        _ if word == "endpoints" => word.clone(),
        _ if word.ends_with('s') => format!("{word}es"),
        _ => format!("{word}s"),
    }
}

/// Returns the fields of `T`, if it is a struct.
pub(crate) fn fields_of<'a, T: Deserialize<'a>>() -> Option<&'static [&'static str]> {
    let mut probe = Probe(None);
    drop(T::deserialize(&mut probe));
    probe.0
}

/// A deserializer that notes the fields that a type asks for, and provides none.
struct Probe(Option<&'static [&'static str]>);

impl<'de> Deserializer<'de> for &mut Probe {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom(""))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.0 = Some(fields);
        self.deserialize_any(visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct newtype_struct seq tuple
        tuple_struct map enum identifier ignored_any
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::cluster::FakeCluster;
    use crate::configstore::Basic;
    use crate::kubernetes::POD;
    use crate::secretstore::Secret;

    #[test]
    fn withheld_content_names_its_rule_and_the_identity_stays_readable() -> Result<(), HandlerError>
    {
        #[derive(Deserialize)]
        struct Version {
            version: u64,
        }
        #[derive(Deserialize, Debug)]
        struct Content {
            #[serde(rename = "status")]
            _status: Option<Value>,
        }
        #[derive(Deserialize)]
        struct Whole {
            metadata: Value,
            #[serde(rename = "spec")]
            _spec: Option<Value>,
        }
        let cluster = FakeCluster::new().write_only().build();
        let secret = cluster.send("a", Secret::new("db").create())?;
        let key = cluster.send("b", Basic::new("zone").put("1"))?;
        let pod = cluster.send("c", POD.apply(("shop", "web"), json!({"spec": {}})))?;
        for (error, rule) in [
            (
                secret.object::<Value>().unwrap_err(),
                "secretstore: {names: [db], verbs: [get]}",
            ),
            (
                key.objects::<Content>().unwrap_err(),
                "configstore: {prefixes: [zone], verbs: [get]}",
            ),
            (
                pod.object::<Content>().unwrap_err(),
                "[pods], namespaces: [shop], names: [web], verbs: [get]}",
            ),
        ] {
            assert!(error.fatal && error.message.ends_with(rule), "{error}");
        }
        let deleted =
            RequestResult::answered("d", RequestSink::Configstore, [json!({"key": "zone"})]);
        assert_eq!(deleted.object::<Value>()?["key"], "zone");
        assert_eq!(secret.object::<Version>()?.version, 1);
        assert_eq!(pod.object::<Whole>()?.metadata["uid"], "uid");
        assert_eq!(pod.object::<Value>()?["metadata"]["name"], "web");
        Ok(())
    }
}
