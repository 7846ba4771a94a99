//! The objects that a step writes or reads.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::selector::Selector;

/// A manifest that a step writes, or a selector of objects that it only reads.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Resource {
    /// One object, a `List`, or an array of objects.
    pub manifest: Option<Value>,
    pub(crate) selector: Option<Selector>,
    pub(crate) action: Action,
}

/// The write that a step makes for each object of its manifest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Action {
    /// Uses server-side apply, with force.
    #[default]
    Apply,
    /// Applies an object that is absent, and sends a merge patch to one that exists.
    ApplyOrPatch,
    Create,
    /// Replaces the whole object, but keeps its owners.
    Replace,
    /// Sends the object as a merge patch.
    Patch,
    /// Sets `spec.replicas` through the subresource `scale`.
    Scale,
    Delete,
}

impl Resource {
    /// Returns the objects of the manifest, with nested lists flattened.
    #[must_use]
    pub fn objects(&self) -> Vec<&Value> {
        let mut objects = Vec::new();
        let mut rest = Vec::from_iter(&self.manifest);
        while let Some(value) = rest.pop() {
            let is_list = value["kind"].as_str().is_some_and(|k| k.ends_with("List"));
            let list = value.get("items").filter(|_| is_list).unwrap_or(value);
            match list.as_array() {
                Some(items) => rest.extend(items.iter().rev()),
                None => objects.push(value),
            }
        }
        objects
    }

    /// Returns the selectors of all objects that expectations check by default.
    #[must_use]
    pub fn subjects(&self) -> Vec<Selector> {
        let written = self.objects().into_iter().map(Selector::of);
        written.chain(self.selector.clone()).collect()
    }

    /// Checks the rules that the schema of the CustomResourceDefinition cannot express.
    ///
    /// # Errors
    /// Describes the first error.
    pub fn check(&self) -> Result<(), String> {
        match (&self.manifest, &self.selector) {
            (Some(_), None) if self.objects().is_empty() => Err("the manifest is empty".into()),
            (Some(_), None) => self.objects().into_iter().try_for_each(|object| {
                let has_name = Selector::of(object).check().is_ok();
                match self.action {
                    _ if !has_name => Err("each object needs apiVersion, kind and metadata.name"),
                    Action::Scale if object["spec"]["replicas"].is_null() => {
                        Err("the action Scale needs spec.replicas")
                    }
                    _ => Ok(()),
                }
                .map_err(str::to_owned)
            }),
            (None, Some(selector)) if self.action == Action::Apply => selector.check(),
            (None, Some(_)) => Err("a selector only reads; an action needs a manifest".into()),
            _ => Err("a resource needs exactly one of manifest and selector".into()),
        }
    }
}

/// Reduces a Secret to its name, because its annotations may hold a copy of its data. Other objects stay as they are.
pub(crate) fn without_secret(object: Value) -> Value {
    match object["kind"] == "Secret" {
        true => {
            json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": object["metadata"]["name"]}})
        }
        false => object,
    }
}
