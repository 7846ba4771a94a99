//! Keeps the members of a scenario as the handlers wrote them, so that a real server can judge them too.

use std::collections::BTreeMap;

use configurator_cluster::objects::text;
use configurator_core::authorization::AuthorizedOperation;
use configurator_core::desired::marks;
use parking_lot::Mutex;
use serde_json::Value;

/// Each version of each member that the host has applied, by the member's identity and the digest of its entry.
#[derive(Default)]
pub(super) struct SentMembers(Mutex<BTreeMap<[String; 4], Value>>);

impl SentMembers {
    pub(super) fn record(&self, operation: &AuthorizedOperation) {
        let body = operation.kubernetes().and_then(|call| call.body());
        let Some(body) = body.filter(|body| body.contains(marks::DIGEST)) else {
            return;
        };
        let mut object: Value = serde_json::from_str(body).unwrap_or_default();
        let Some(digest) = marks::annotation(&object, marks::DIGEST) else {
            return;
        };
        let part = |pointer| text(&object, pointer).to_owned();
        let key = [
            part("/kind"),
            part("/metadata/namespace"),
            part("/metadata/name"),
            digest.to_owned(),
        ];
        marks::remove(&mut object);
        if let Some(Value::Object(metadata)) = object.get_mut("metadata") {
            metadata.retain(|name, _| {
                !matches!(&**name, "ownerReferences" | "resourceVersion" | "uid")
            });
        }
        self.0.lock().entry(key).or_insert(object);
    }

    pub(super) fn all(&self) -> Vec<Value> {
        self.0.lock().values().cloned().collect()
    }
}
