//! The steps of a Stage, and the actions that they yield for an object.

use serde::Deserialize;
use serde_json::{Value, json};

use crate::Result;
use crate::expression::field;
use crate::template::Renderer;

/// An entry of `steps`, or the value of `next`.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct Step {
    event: Option<Event>,
    finalizers: Option<Finalizers>,
    delete: bool,
    apply: Option<Patch>,
    patch: Option<Patch>,
    patches: Vec<Patch>,
    status_template: Option<String>,
    status_subresource: Option<String>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
pub struct Event {
    #[serde(rename = "type")]
    pub kind: String,
    pub reason: String,
    pub message: String,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Finalizers {
    add: Vec<Finalizer>,
    remove: Vec<Finalizer>,
    empty: bool,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Finalizer {
    value: Value,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase", deny_unknown_fields)]
struct Patch {
    subresource: String,
    root: String,
    template: String,
    #[serde(rename = "type")]
    method: Option<Method>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Method {
    Json,
    Merge,
    Strategic,
    Apply,
}

pub enum Action {
    Event(Event),
    Delete,
    /// Writes to the matched object.
    Patch(Write),
    /// Writes to the object that the body names.
    Apply(Write),
}

pub struct Write {
    pub method: Method,
    pub subresource: String,
    pub body: Value,
}

impl Step {
    pub fn actions(&self, renderer: &Renderer) -> Result<Vec<Action>> {
        let mut actions = Vec::from_iter(self.event.clone().map(Action::Event));
        actions.extend(
            self.finalizers
                .as_ref()
                .map(|finalizers| Action::Patch(finalizers.edit(renderer.object))),
        );
        if self.delete {
            actions.push(Action::Delete);
            return Ok(actions);
        }
        if let Some(apply) = &self.apply {
            actions.push(Action::Apply(apply.render(renderer, Method::Apply)?));
        }
        let status = self.status_template.clone().map(|template| Patch {
            subresource: self
                .status_subresource
                .clone()
                .unwrap_or_else(|| "status".to_owned()),
            root: "status".to_owned(),
            template,
            method: None,
        });
        for patch in self.patch.iter().chain(&self.patches).chain(&status) {
            actions.push(Action::Patch(patch.render(renderer, Method::Merge)?));
        }
        Ok(actions)
    }
}

impl Finalizers {
    fn edit(&self, object: &Value) -> Write {
        let old = object
            .pointer("/metadata/finalizers")
            .and_then(Value::as_array);
        let mut finalizers = old.cloned().unwrap_or_default();
        finalizers
            .retain(|name| !self.empty && self.remove.iter().all(|removed| removed.value != *name));
        for Finalizer { value } in &self.add {
            if !finalizers.contains(value) {
                finalizers.push(value.clone());
            }
        }
        Write {
            method: Method::Merge,
            subresource: String::new(),
            body: json!({"metadata": {"finalizers": finalizers}}),
        }
    }
}

impl Patch {
    fn render(&self, renderer: &Renderer, default: Method) -> Result<Write> {
        let method = self.method.unwrap_or(default);
        let mut body = renderer.render(&self.template)?;
        match (self.root.as_str(), method) {
            ("", _) => {}
            (root, Method::Json) => {
                let operations = body.as_array_mut().into_iter().flatten();
                for path in operations.filter_map(|operation| operation.get_mut("path")) {
                    *path = json!(format!("/{root}{}", field(path, "")));
                }
            }
            (root, _) => body = json!({root: body}),
        }
        Ok(Write {
            method,
            subresource: self.subresource.clone(),
            body,
        })
    }
}
