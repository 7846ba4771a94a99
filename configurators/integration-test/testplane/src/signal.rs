//! A step that controls the machine of an object through a Command.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::context::Context;
use crate::expectation::Expectation;
use crate::resource::{Action, Resource};
use crate::selector::Selector;
use crate::step::Step;

/// An abbreviated spec of a Command.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Signal {
    configurator: String,
    target: Selector,
    verb: String,
    name: Option<String>,
    data: Option<Value>,
    requested_by: Option<String>,
}

impl Signal {
    pub(crate) fn check(&self) -> Result<(), String> {
        match (self.verb.as_str(), &self.name) {
            ("Signal", None) => Err("a signal needs a name".to_owned()),
            _ => self.target.check(),
        }
    }

    /// Expands the signal into a step that creates the Command and waits until it is done. The step's expectations apply to the target.
    pub(crate) fn expand(self, step: &mut Step, digest: u64, context: &Context<'_>) {
        let (kind, name) = match self.configurator.split_once('/') {
            Some((_, name)) => ("Configurator", name),
            None => ("ClusterConfigurator", self.configurator.as_str()),
        };
        let account = || {
            format!(
                "system:serviceaccount:{}:testplane",
                context.client.namespace
            )
        };
        let Selector {
            api_version,
            kind: target_kind,
            name: target_name,
            ..
        } = &self.target;
        let mut spec = json!({
            "configurator": {"kind": kind, "name": name},
            "target": {"apiVersion": api_version, "kind": target_kind, "name": target_name},
            "verb": self.verb,
            "requestedBy": self.requested_by.unwrap_or_else(account),
        });
        if let Some(name) = self.name {
            spec["signal"] = json!({"name": name, "data": self.data});
        }
        let command = json!({
            "apiVersion": "configurator.dev/v1alpha1",
            "kind": "Command",
            "metadata": {"name": format!("test-{digest:016x}")},
            "spec": spec,
        });
        let expect = |function, params| Expectation::of(function, params, Selector::of(&command));
        let ready = &mut step.ready_condition;
        ready.all_of.push(expect(
            "FieldEquals",
            json!({"path": "status.phase", "value": "Done"}),
        ));
        let refusal = json!({"path": "$[?@.phase == 'Refused'].message"});
        ready.never.push(expect("JSONPath", refusal));
        step.subjects = vec![self.target];
        step.resource = Some(Resource {
            manifest: Some(command),
            selector: None,
            action: Action::Create,
        });
    }
}
