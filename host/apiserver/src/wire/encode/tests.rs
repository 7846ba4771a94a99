use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::wire::decode;

/// The maximum nesting depth of a generated message.
const MAX_DEPTH: usize = 4;

/// Encodes an object and decodes it again.
fn round_trip(value: &Value) -> Value {
    let encoded = encode(value.to_string().as_bytes()).unwrap();
    decode(&encoded.expect("a known kind"), 100).unwrap()
}

/// Fills the named protobuf message with random values. Each random choice consumes one byte of `rng`.
fn random_message(
    name: &str,
    levels: usize,
    rng: &mut impl Iterator<Item = u8>,
) -> Map<String, Value> {
    let mut object = Map::new();
    for field in message::table().fields(name).expect("a known message") {
        if field.name == "." {
            if let Scalar::Message(inner) = &field.scalar {
                object.extend(random_message(inner, levels, rng));
            }
            continue;
        }
        let is_set = rng.next().is_some_and(|byte| byte % 3 == 0);
        let Some(value) = is_set
            .then(|| random_value(&field.scalar, levels, rng))
            .flatten()
        else {
            continue;
        };
        let value = match field.shape {
            Shape::One => value,
            Shape::List => json!([value]),
            Shape::Map => json!({"key": value}),
        };
        object.insert(field.name.clone(), value);
    }
    object
}

/// Generates a nonzero value.
fn random_value(
    scalar: &Scalar,
    levels: usize,
    rng: &mut impl Iterator<Item = u8>,
) -> Option<Value> {
    let byte = rng.next()?;
    let number = i64::from(byte) + 1;
    let mut schema = || -> Option<Value> {
        let fields = random_message(message::SCHEMA, levels.checked_sub(1)?, rng);
        (!fields.is_empty()).then(|| fields.into())
    };
    Some(match scalar {
        Scalar::Text => json!(format!("text {number}")),
        Scalar::Boolean => json!(true),
        Scalar::Integer if byte % 2 == 0 => json!(number << 40),
        Scalar::Integer => json!(-number),
        Scalar::Float => json!(number as f64 / 4.0),
        Scalar::Bytes => json!(STANDARD.encode([byte, 0xff])),
        Scalar::Message(name) => {
            let fields = random_message(name, levels.checked_sub(1)?, rng);
            (!fields.is_empty()).then(|| fields.into())?
        }
        Scalar::Time => json!(format!("2026-11-29T17:00:{:02}Z", byte % 60)),
        Scalar::MicroTime => json!(format!("2026-11-29T17:00:{:02}.000250Z", byte % 60)),
        Scalar::Quantity => json!(format!("{number}Mi")),
        Scalar::IntOrString if byte % 2 == 0 => json!(number),
        Scalar::IntOrString => json!(format!("{number}%")),
        Scalar::Raw => json!({"a": [number, "é"]}),
        Scalar::Strings => json!(["one", format!("{number}")]),
        Scalar::Schemas if byte % 2 == 0 => json!([schema()?]),
        Scalar::SchemaOrTexts if byte % 2 == 0 => json!(["one", "two"]),
        Scalar::SchemaOrBoolean if byte % 2 == 0 => json!(byte % 4 == 0),
        Scalar::Schemas | Scalar::SchemaOrTexts | Scalar::SchemaOrBoolean => schema()?,
        // These occur only in OpenAPI documents, which clients do not send.
        Scalar::Yaml | Scalar::Parameter => return None,
    })
}

proptest! {
    #[test]
    fn every_built_in_kind_round_trips(
        kind in 0..crate::builtin::resources().len(),
        rng in prop::collection::vec(any::<u8>(), 0..2000),
    ) {
        let resource = &crate::builtin::resources()[kind];
        let (api_version, kind) = (resource.api_version(), resource.kind.clone());
        let name = message_name(&api_version, &kind);
        let mut object = random_message(&name, MAX_DEPTH, &mut rng.into_iter());
        object.insert("apiVersion".into(), api_version.into());
        object.insert("kind".into(), kind.into());
        let object = Value::Object(object);
        prop_assert_eq!(round_trip(&object), object);
    }
}

#[test]
fn a_config_map_is_written_as_go_writes_it() {
    let map = json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"k": "v"}, "immutable": true});
    let encoded = encode(map.to_string().as_bytes()).unwrap().unwrap();
    let expected = [
        b"k8s\0".as_slice(),
        b"\x0a\x0f\x0a\x02v1\x12\x09ConfigMap",
        b"\x12\x0f\x0a\x03\x0a\x01a\x12\x06\x0a\x01k\x12\x01v\x20\x01",
        b"\x1a\x00\x22\x00",
    ];
    assert_eq!(encoded, expected.concat());
}

#[test]
fn a_list_has_its_metadata_and_items() {
    let list = json!({
        "kind": "ConfigMapList", "apiVersion": "v1", "metadata": {"resourceVersion": "7", "remainingItemCount": 0},
        "items": [{"metadata": {"name": "a"}}, {"metadata": {"name": "b"}}],
    });
    let encoded = encode(list.to_string().as_bytes()).unwrap().unwrap();
    let expected = [
        b"k8s\0\x0a\x13\x0a\x02v1\x12\x0dConfigMapList".as_slice(),
        b"\x12\x15\x0a\x05\x12\x017\x20\x00\x12\x05\x0a\x03\x0a\x01a\x12\x05\x0a\x03\x0a\x01b",
        b"\x1a\x00\x22\x00",
    ];
    assert_eq!(encoded, expected.concat());
}

#[test]
fn a_watch_event_is_encoded_as_a_frame() {
    let line = json!({"type": "ADDED", "object": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}}});
    let frame = encode_event(line.to_string().as_bytes()).unwrap().unwrap();
    let (length, event) = frame.split_at(4);
    assert_eq!(
        u32::from_be_bytes(length.try_into().unwrap()) as usize,
        event.len()
    );
    let object = encode(line["object"].to_string().as_bytes())
        .unwrap()
        .unwrap();
    assert!(event.starts_with(b"\x0a\x05ADDED\x12"));
    assert!(event.ends_with(&object));
}

#[test]
fn api_machinery_kinds_round_trip() {
    for document in [
        json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "code": 404, "details": {"name": "a", "causes": [{"field": "f"}]}}),
        json!({"kind": "APIGroupList", "apiVersion": "v1", "groups": [{"name": "apps"}]}),
        json!({"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "v1", "resources": [{"name": "pods", "verbs": ["get"]}]}),
        json!({"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": {"name": "a"}}),
    ] {
        let mut expected = document.clone();
        // An empty message is indistinguishable from an absent one.
        if document["metadata"] == json!({}) {
            expected.as_object_mut().unwrap().remove("metadata");
        }
        assert_eq!(round_trip(&document), expected);
    }
}

#[test]
fn an_unknown_kind_stays_json() {
    for document in [
        json!({"kind": "Table", "apiVersion": "meta.k8s.io/v1", "rows": []}),
        json!({"kind": "Thing", "apiVersion": "example.com/v1"}),
        json!({"kind": "ThingList", "apiVersion": "example.com/v1", "items": [{}]}),
    ] {
        assert_eq!(encode(document.to_string().as_bytes()).unwrap(), None);
    }
    assert!(encode(b"[]").is_err());
    assert!(encode(b"{\"kind\":").is_err());
}

#[test]
fn each_part_of_an_openapi_document_is_encoded() {
    let document = json!({
        "swagger": "2.0",
        "paths": {"/a": {"get": {"parameters": [{"in": "path", "name": "n"}], "x-a": {"b": 1}}}},
        "definitions": {"D": {"type": "object", "properties": {"p": {"type": "array", "items": {"$ref": "#/definitions/E"}}}}},
    });
    let expected = [
        b"\x0a\x032.0".as_slice(),
        b"\x42\x2d\x12\x2b\x0a\x02/a\x12\x25\x12\x23",
        b"\x42\x0f\x0a\x0d\x12\x0b\x22\x09\x12\x04path\x22\x01n",
        b"\x6a\x10\x0a\x03x-a\x12\x09\x12\x07{\"b\":1}",
        b"\x4a",
    ];
    let written = encode_openapi(document.as_object().unwrap());
    assert!(written.starts_with(&expected.concat()), "{written:?}");
}
