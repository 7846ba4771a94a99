//! Decides whether a write would leave an object as it is, including its managed fields.
//!
//! The functions are pure, and return false in doubt. They assume that admission treats a repeated write as it treated the first one.

mod builtin;
mod custom;

use configurator_cluster::objects::{items, text};
use configurator_core::field_manager;
use configurator_core::kubernetes_call::KubernetesCall;
use configurator_core::request::{KubernetesVerb, ObjectRef, PatchType};
use configurator_schema::FieldSet;
use serde_json::Value;

/// A server-side apply.
#[derive(Debug, Clone, Copy)]
pub struct Apply<'a> {
    /// The field manager.
    pub manager: &'a str,
    /// `status`, or empty for the object itself.
    pub subresource: &'a str,
    /// The applied configuration.
    pub body: &'a Value,
}

impl Apply<'_> {
    /// Returns true if the manager already owns exactly the fields of the body in `live`, and they have the values of the body.
    #[must_use]
    pub fn changes_nothing(self, live: &Value) -> bool {
        let (true, Some(owned)) = (is_decidable(self.body, live), self.owned_fields(live)) else {
            return false;
        };
        let Some(content) = content_of(self.body, live) else {
            return false;
        };
        let mut names = content.as_object().into_iter().flatten();
        if !self.subresource.is_empty() && names.any(|(name, _)| name != "status") {
            return false;
        }
        if self.precedes_another_apply(live) && !contains(live, self.body) {
            return false;
        }
        match builtin::Kind::of(live) {
            Some(kind) => kind.is_unchanged(self, content, live, &owned),
            None => custom::is_unchanged(&content, live, &owned),
        }
    }

    /// Returns whether the manager's entry would move if it got a new time. A server sorts the entries by time, and renews the time for a
    /// body that it has to normalize. It ignores the new time only if the order stays the same.
    fn precedes_another_apply(self, live: &Value) -> bool {
        let entries = items(live, "/metadata/managedFields").iter();
        let mut later = entries.skip_while(|entry| !self.is_own(entry)).skip(1);
        later.any(|entry| text(entry, "/operation") == "Apply")
    }

    fn is_own(self, entry: &Value) -> bool {
        text(entry, "/manager") == self.manager
            && text(entry, "/operation") == "Apply"
            && text(entry, "/subresource") == self.subresource
    }

    /// Returns the fields of the manager's last apply, or `None` if they are unreadable or belong to another API version.
    fn owned_fields(self, object: &Value) -> Option<FieldSet> {
        let mut entries = items(object, "/metadata/managedFields").iter();
        match entries.find(|entry| self.is_own(entry)) {
            None => Some(FieldSet::default()),
            Some(entry) if entry.get("apiVersion") != object.get("apiVersion") => None,
            Some(entry) => FieldSet::from_value(entry.get("fieldsV1")?).ok(),
        }
    }
}

/// Returns whether a call is an apply or a status write that [`changes_nothing`] can judge.
pub(crate) fn may_skip(call: &KubernetesCall) -> bool {
    let request = call.request();
    match (request.verb, request.subresource.as_deref()) {
        (KubernetesVerb::Apply, None | Some("status")) => true,
        (KubernetesVerb::Patch, Some("status")) => request.patch_type != PatchType::Json,
        _ => false,
    }
}

/// Returns true if a request of this Configurator's handlers would not change the object with this JSON text.
pub(crate) fn changes_nothing(call: &KubernetesCall, configurator: &ObjectRef, live: &str) -> bool {
    let parse = |json: &str| serde_json::from_str::<Value>(json).ok();
    let body = call.body().filter(|_| may_skip(call)).and_then(parse);
    let (Some(body), Some(live)) = (body, parse(live)) else {
        return false;
    };
    let request = call.request();
    if request.verb == KubernetesVerb::Patch {
        // A patch takes over only the fields that it changes. The directives of a strategic merge patch count as changes.
        let mut patched = live.clone();
        json_patch::merge(&mut patched, &body);
        return is_decidable(&body, &live) && live.get("status").is_some() && patched == live;
    }
    let apply = Apply {
        manager: &field_manager::of_requests(configurator),
        subresource: request.subresource.as_deref().unwrap_or_default(),
        body: &body,
    };
    apply.changes_nothing(&live)
}

/// Returns whether a copy of the object can answer a write. Only the server can check a resource version, and any write can complete a
/// deletion.
fn is_decidable(body: &Value, live: &Value) -> bool {
    text(body, "/metadata/resourceVersion").is_empty()
        && text(live, "/metadata/deletionTimestamp").is_empty()
}

/// Returns whether `live` has every value of `body`, in the same spelling and order.
fn contains(live: &Value, body: &Value) -> bool {
    match (live, body) {
        (Value::Object(live), Value::Object(body)) => body
            .iter()
            .all(|(name, field)| live.get(name).is_some_and(|live| contains(live, field))),
        (Value::Array(live), Value::Array(body)) => {
            let mut rest = live.iter();
            body.iter()
                .all(|item| rest.any(|live| contains(live, item)))
        }
        _ => live == body,
    }
}

/// Returns a body without the fields that identify its object, which no manager owns. Returns `None` if they identify another object.
fn content_of(body: &Value, live: &Value) -> Option<Value> {
    let mut content = body.as_object()?.clone();
    for name in ["apiVersion", "kind"] {
        if content.remove(name)? != *live.get(name)? {
            return None;
        }
    }
    let metadata = content.get_mut("metadata")?.as_object_mut()?;
    for name in ["name", "namespace", "uid", "creationTimestamp"] {
        let given = metadata.remove(name).filter(|value| !value.is_null());
        if given.is_some() && given.as_ref() != live.get("metadata")?.get(name) {
            return None;
        }
    }
    if metadata.is_empty() {
        content.remove("metadata");
    }
    Some(content.into())
}
