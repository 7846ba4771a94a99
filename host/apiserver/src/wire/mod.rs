//! The API in protobuf, `application/vnd.kubernetes.protobuf`, as typed Go clients read and write it.
//!
//! A table of messages maps JSON fields to protobuf fields.

mod decode;
mod encode;
mod message;

pub(crate) use self::decode::decode;
pub(crate) use self::encode::{encode, encode_event, encode_openapi};

/// The first bytes of each document.
const MAGIC: &[u8] = b"k8s\0";

/// Returns the name of a kind's message in the table.
fn message_name(api_version: &str, kind: &str) -> String {
    // These kinds belong to the API machinery. A client may send `DeleteOptions` with the `apiVersion` of any group.
    match (api_version, kind) {
        (_, "DeleteOptions")
        | ("v1" | "", "Status" | "APIVersions" | "APIGroupList" | "APIGroup" | "APIResourceList")
        | ("meta.k8s.io/v1", "PartialObjectMetadata") => format!("meta.{kind}"),
        _ => format!("{api_version}.{kind}"),
    }
}
