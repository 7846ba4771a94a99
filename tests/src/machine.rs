//! Test helpers to inspect objects as they move through the phases of a machine.

use std::fmt::Write as _;

use anyhow::{Context as _, Result};
use configurator_cluster::objects;
use configurator_resource::command::{Command, CommandPhase};
use kube::api::{Api, DynamicObject, PostParams};
use kube::{Client, ResourceExt as _};
use serde_json::{Value, json};

use crate::world::until;

/// Returns the CRD of an `example.org/v1` kind in which machines store their states.
#[must_use]
pub fn definition(kind: &str) -> Value {
    let singular = kind.to_lowercase();
    let plural = format!("{singular}s");
    let any = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    json!({
        "apiVersion": "apiextensions.k8s.io/v1",
        "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{plural}.example.org")},
        "spec": {
            "group": "example.org",
            "scope": "Namespaced",
            "names": {"plural": plural, "singular": singular, "kind": kind},
            "versions": [{
                "name": "v1", "served": true, "storage": true,
                "subresources": {"status": {}},
                "schema": {"openAPIV3Schema": {
                    "type": "object",
                    "properties": {"spec": any, "status": any},
                }},
            }],
        },
    })
}

/// The objects of one kind in one namespace. Each object stores its machine state in its status.
#[derive(Clone)]
pub struct Machine {
    /// The objects.
    pub api: Api<DynamicObject>,
    client: Client,
    configurator: String,
    kind: String,
    namespace: String,
    phase_pointer: &'static str,
}

impl Machine {
    /// Returns the objects that this Configurator watches.
    ///
    /// # Errors
    /// Fails if the API has no such kind.
    pub async fn of(
        client: &Client,
        configurator: &str,
        api_version: &str,
        kind: &str,
        namespace: &str,
    ) -> Result<Self> {
        Ok(Self {
            api: objects::api(client, api_version, kind, namespace).await?,
            client: client.clone(),
            configurator: configurator.to_owned(),
            kind: kind.to_owned(),
            namespace: namespace.to_owned(),
            phase_pointer: "/status/phase",
        })
    }

    /// Sets the JSON pointer to the objects' phase.
    #[must_use]
    pub fn with_phase_pointer(self, phase_pointer: &'static str) -> Self {
        Self {
            phase_pointer,
            ..self
        }
    }

    /// Returns the object.
    ///
    /// # Errors
    /// Fails if the object does not exist.
    pub async fn get(&self, name: &str) -> Result<Value> {
        Ok(serde_json::to_value(self.api.get(name).await?)?)
    }

    /// Returns the object's phase.
    ///
    /// # Errors
    /// Fails if the object does not exist.
    pub async fn phase(&self, name: &str) -> Result<String> {
        Ok(text(&self.get(name).await?, self.phase_pointer))
    }

    /// Waits until the object is in this phase.
    ///
    /// # Errors
    /// Fails on timeout. The error shows the object's state.
    pub async fn until_phase(&self, name: &str, phase: &str) -> Result<()> {
        self.until(name, phase, |object| {
            text(object, self.phase_pointer) == phase
        })
        .await
    }

    /// Waits until `condition` returns true for the object.
    ///
    /// # Errors
    /// Fails on timeout. The error shows the object's state.
    pub async fn until(
        &self,
        name: &str,
        description: &str,
        condition: impl Fn(&Value) -> bool,
    ) -> Result<()> {
        match until(description, || async {
            Ok(condition(&self.get(name).await?))
        })
        .await
        {
            Ok(()) => Ok(()),
            Err(error) => Err(error.context(self.rendered(name).await?)),
        }
    }

    /// Renders the phase and the state of each node, one per line.
    ///
    /// # Errors
    /// Fails if the object does not exist.
    pub async fn rendered(&self, name: &str) -> Result<String> {
        let object = self.get(name).await?;
        let mut rendered = format!("{}\n", text(&object, self.phase_pointer));
        render_nodes(object.pointer("/status/state"), 1, &mut rendered);
        Ok(rendered)
    }

    /// Creates a Command for the object and returns its outcome.
    ///
    /// # Errors
    /// Fails if creating the Command fails, or if the Command gets no outcome.
    pub async fn command(&self, name: &str, verb: &str, extra_spec: Value) -> Result<String> {
        let command_name = self.create_command(name, verb, extra_spec).await?;
        let has_outcome = || async { Ok(self.command_outcome(&command_name).await?.is_some()) };
        until("the Command has an outcome", has_outcome).await?;
        self.command_outcome(&command_name)
            .await?
            .context("the Command has no outcome")
    }

    /// Returns the outcome of a Command once the host has executed or refused it.
    ///
    /// # Errors
    /// Fails if the Command does not exist.
    pub async fn command_outcome(&self, command_name: &str) -> Result<Option<String>> {
        let status = self.commands().get(command_name).await?.status;
        let status = status.unwrap_or_default();
        Ok(match status.phase {
            None | Some(CommandPhase::Pending) => None,
            Some(CommandPhase::Done) => Some("done".to_owned()),
            Some(CommandPhase::Refused) => Some(format!("refused: {}", status.message)),
        })
    }

    /// Returns the Commands of the namespace.
    #[must_use]
    pub fn commands(&self) -> Api<Command> {
        Api::namespaced(self.client.clone(), &self.namespace)
    }

    /// Creates a Command for the object and returns its name.
    ///
    /// # Errors
    /// Fails if the object does not exist, or if creating the Command fails.
    pub async fn create_command(
        &self,
        name: &str,
        verb: &str,
        extra_spec: Value,
    ) -> Result<String> {
        let uid = self.api.get(name).await?.uid().context("no uid")?;
        let mut spec = json!({
            "configurator": {"kind": "ClusterConfigurator", "name": self.configurator},
            "target": {"kind": self.kind, "name": name, "uid": uid},
            "verb": verb,
            "requestedBy": "ann",
        });
        if let (Value::Object(spec), Value::Object(extra_spec)) = (&mut spec, extra_spec) {
            spec.extend(extra_spec);
        }
        let command: Command = serde_json::from_value(json!({
            "apiVersion": "configurator.dev/v1alpha1",
            "kind": "Command",
            "metadata": {"generateName": "order-", "namespace": self.namespace},
            "spec": spec,
        }))?;
        let commands = self.commands();
        let created = commands.create(&PostParams::default(), &command).await?;
        Ok(created.name_any())
    }
}

/// Returns the string at this JSON pointer, or an empty string if it is missing.
#[must_use]
pub fn text(object: &Value, pointer: &str) -> String {
    let found = object.pointer(pointer).and_then(Value::as_str);
    found.unwrap_or_default().to_owned()
}

fn render_nodes(nodes: Option<&Value>, depth: usize, rendered: &mut String) {
    for (name, node) in nodes.and_then(Value::as_object).into_iter().flatten() {
        let flag = |field: &str| node.get(field) == Some(&Value::Bool(true));
        let mark = match (flag("done"), flag("failed"), node.get("skipped")) {
            (_, _, Some(_)) => "skipped",
            (true, false, _) => "done",
            (_, true, _) if flag("fatal") => "fatal",
            (_, true, _) => "failed",
            _ if node.get("startTime").is_some() => "begun",
            _ => "not begun",
        };
        let _ = write!(rendered, "{}{name}: {mark}", "  ".repeat(depth));
        for field in [
            "error",
            "guidance",
            "skipped",
            "progress",
            "details",
            "view",
            "description",
        ] {
            if let Some(value) = node.get(field) {
                let _ = write!(rendered, ", {field} {value}");
            }
        }
        rendered.push('\n');
        render_nodes(node.get("state"), depth + 1, rendered);
    }
}

/// Returns a step with this name that runs a script of the module `scripted`.
#[must_use]
pub fn step(name: &str, script: Value) -> Value {
    json!({"name": name, "handler": "root", "parameters": {"script": script}})
}

/// Returns a [`step`] with one script for each time that the machine enters the step.
#[must_use]
pub fn steps(name: &str, scripts: Value) -> Value {
    json!({"name": name, "handler": "root", "parameters": {"scripts": scripts}})
}

/// Returns a step that writes a plain key.
#[must_use]
pub fn put(name: &str, value: &str) -> Value {
    step(
        name,
        json!({"requests": [{"name": "put", "put": {"key": name, "value": value}}]}),
    )
}
