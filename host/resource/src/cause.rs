//! The cause of a failure or a delay, as a status reports it.

use std::borrow::Cow;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

/// A group of faults with one remedy.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Cause {
    /// A handler failed, exceeded a limit or returned an invalid output.
    Handler,
    /// A request failed for none of the other causes.
    Request,
    /// A server, the capabilities or a policy forbid a request.
    Permission,
    /// A ResourceQuota refuses a request.
    Quota,
    /// The config store or the secret store is unavailable.
    Store,
    /// Another server is unavailable.
    Server,
    /// A `once` request got no response.
    UnknownOutcome,
    /// A step of a machine failed.
    Step,
    /// A member of a set failed.
    Member,
    /// The host holds the object after a restore.
    Restored,
    /// A cause of a later release.
    #[serde(untagged)]
    Other(String),
}

/// The schema admits any string, so that a later host can report a new cause before you upgrade the CRDs.
impl JsonSchema for Cause {
    fn schema_name() -> Cow<'static, str> {
        "Cause".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string"})
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn known_and_unknown_causes_keep_their_names() {
        for (name, cause) in [("Quota", Cause::Quota), ("New", Cause::Other("New".into()))] {
            assert_eq!(Cause::deserialize(json!(name)).unwrap(), cause);
            assert_eq!(json!(cause), name);
        }
    }
}
