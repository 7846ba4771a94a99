//! A decoded object keeps the depth limit, and survives encoding and decoding.

use serde_json::Value;

use super::{depth, has_float};
use crate::wire::{decode, encode};

/// A limit that short inputs can exceed.
const MAX_DEPTH: usize = 10;
/// Kinds that together have every type of field.
const KINDS: [(&str, &str); 5] = [
    ("v1", "Pod"),
    ("v1", "Secret"),
    ("v1", "Event"),
    ("authorization.k8s.io/v1", "SubjectAccessReview"),
    ("apiextensions.k8s.io/v1", "JSONSchemaProps"),
];

/// Checks an input as a whole body, as JSON to encode, and as the message of each kind.
pub fn check(input: &[u8]) {
    check_body(input);
    if let Ok(Some(body)) = encode(input) {
        check_body(&body);
    }
    for (api_version, kind) in KINDS {
        let header = [field(1, api_version.as_bytes()), field(2, kind.as_bytes())].concat();
        check_body(&[b"k8s\0".to_vec(), field(1, &header), field(2, input)].concat());
    }
}

fn check_body(body: &[u8]) {
    let Ok(object) = decode(body, MAX_DEPTH) else {
        return;
    };
    assert!(depth(&object) <= MAX_DEPTH);
    // The first round drops null items, and the messages that contain nothing else.
    let object = round_trip(&object);
    if !has_float(&object) {
        assert_eq!(round_trip(&object), object);
    }
}

fn round_trip(object: &Value) -> Value {
    let body = encode(object.to_string().as_bytes()).unwrap().unwrap();
    decode(&body, 2 * MAX_DEPTH).unwrap()
}

/// Encodes a field of less than 16 KiB.
fn field(number: u8, bytes: &[u8]) -> Vec<u8> {
    let head = [
        number << 3 | 2,
        bytes.len() as u8 | 0x80,
        (bytes.len() >> 7) as u8,
    ];
    [&head[..], bytes].concat()
}
