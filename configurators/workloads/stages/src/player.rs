//! Chooses the next Stage for an object, waits for the Stage's delay, and turns the Stage's actions into requests.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

use configurator_sdk::kubernetes::{PatchType, Resource};
use configurator_sdk::{EventType, HandlerError, Input, Operation, Output, Request};
use jiff::Timestamp;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::Result;
use crate::action::{Action, Method, Write};
use crate::expression::field;
use crate::stage::Stage;
use crate::template::{Renderer, cluster_functions};

const STAGE: Resource = Resource::new("kwok.x-k8s.io", "v1alpha1", "stages", "Stage");
/// The annotation of an object that waits for a Stage. Its value is the name of the Stage, a space, and the time at which it is due.
const PENDING: &str = "workloads.configurator.dev/stage";

#[derive(Deserialize)]
struct Parameters {
    /// The plurals of custom resources, by `Kind.group`.
    plurals: BTreeMap<String, String>,
}

struct Player {
    object: Value,
    parameters: Parameters,
    now: Timestamp,
    random: u64,
}

pub fn handle(input: &Input) -> std::result::Result<Output, HandlerError> {
    let Some(stages) = input.answer("stages") else {
        return Ok(Output::new().read(Request::new("stages", STAGE.list(""))));
    };
    let fatal = |error: &dyn std::fmt::Display| HandlerError::fatal(error.to_string());
    let now: Timestamp = input.context.now.parse().map_err(|error| fatal(&error))?;
    // Hash the time too, because the seed stays the same while only the player changes the object.
    let mut hasher = DefaultHasher::new();
    (input.context.seed, now).hash(&mut hasher);
    let player = Player {
        object: input.object()?,
        parameters: input.parameters()?,
        now,
        random: hasher.finish(),
    };
    player
        .next(&stages.objects()?)
        .map_err(|error| fatal(&error))
}

/// Adds the name of a Stage to an error.
fn with_stage_name<T>(name: &str, work: impl FnOnce() -> Result<T>) -> Result<T> {
    work().map_err(|error| format!("Stage {name}: {error}").into())
}

impl Player {
    fn next(&self, resources: &[Value]) -> Result<Output> {
        let reference =
            json!({"apiGroup": self.object.get("apiVersion"), "kind": self.object.get("kind")});
        let mut matching = Vec::new();
        for resource in resources
            .iter()
            .filter(|stage| stage.pointer("/spec/resourceRef") == Some(&reference))
        {
            let name = field(resource, "/metadata/name");
            with_stage_name(name, || {
                let stage = Stage::deserialize(resource.get("spec").unwrap_or_default())?;
                if stage.matches(&self.object)? {
                    matching.push((name, u64::from(stage.weight(&self.object)?), stage));
                }
                Ok(())
            })?;
        }
        let pending = field(
            &self.object,
            &format!("/metadata/annotations/{}", PENDING.replace('/', "~1")),
        )
        .split_once(' ');
        let output = Output::new()
            .serial()
            .with_requests(pending.map(|_| self.annotate(None)));
        if let Some((name, due)) = pending
            && let Some((.., stage)) = matching.iter().find(|(other, ..)| *other == name)
            && let Ok(due) = due.parse::<Timestamp>()
        {
            return match due > self.now {
                true => Ok(Output::new().again_after(self.now.duration_until(due).unsigned_abs())),
                false => with_stage_name(name, || self.play(stage, output)),
            };
        }
        let Some((name, _, stage)) = self.choose(&matching) else {
            return Ok(output);
        };
        with_stage_name(name, || {
            let [shortest, longest] = stage.delay(&self.object, self.now)?;
            let delay =
                shortest + (longest - shortest).mul_f64((self.random >> 48) as f64 / 65536.0);
            match delay.is_zero() {
                true => self.play(stage, output),
                false => Ok(Output::new().request(
                    self.annotate(Some(format!("{name} {}", self.now.checked_add(delay)?))),
                )),
            }
        })
    }

    /// Chooses a Stage at random, by weight. If no Stage has a weight, all are equally likely.
    fn choose<'a>(&self, stages: &'a [(&'a str, u64, Stage)]) -> Option<&'a (&'a str, u64, Stage)> {
        let base_weight = u64::from(stages.iter().all(|(_, weight, _)| *weight == 0));
        let ticket = self.random.checked_rem(
            stages
                .iter()
                .map(|(_, weight, _)| weight + base_weight)
                .sum(),
        )?;
        let mut sum = 0;
        stages.iter().find(|(_, weight, _)| {
            sum += weight + base_weight;
            ticket < sum
        })
    }

    fn play(&self, stage: &Stage, mut output: Output) -> Result<Output> {
        let renderer = Renderer {
            object: &self.object,
            cluster_functions: cluster_functions(self.now),
        };
        for (number, action) in stage.actions(&renderer)?.into_iter().enumerate() {
            let operation = match action {
                Action::Event(event) => {
                    let kind = if event.kind == "Warning" {
                        EventType::Warning
                    } else {
                        EventType::Normal
                    };
                    output = output.event(kind, event.reason, event.message);
                    continue;
                }
                Action::Delete => self
                    .resource_of(&self.object)
                    .delete(key_of(&self.object))
                    .uid(field(&self.object, "/metadata/uid"))
                    .into(),
                Action::Patch(write) => self.write(&self.object, &write),
                Action::Apply(write) => self.write(&write.body, &write),
            };
            output.push(Request::new(format!("step-{number}"), operation));
        }
        Ok(output)
    }

    fn annotate(&self, pending: Option<String>) -> Request {
        let patch = json!({"metadata": {"annotations": {PENDING: pending}}});
        Request::new(
            "annotate",
            self.resource_of(&self.object)
                .patch(key_of(&self.object), patch),
        )
    }

    fn write(&self, target: &Value, write: &Write) -> Operation {
        let resource = self.resource_of(target);
        let patch = |kind| {
            resource
                .patch(key_of(target), &write.body)
                .patch_type(kind)
                .into()
        };
        let mut operation = match write.method {
            Method::Json => patch(PatchType::JsonPatch),
            Method::Merge => patch(PatchType::Merge),
            Method::Strategic => patch(PatchType::Strategic),
            Method::Apply => resource.apply(key_of(target), &write.body).force().into(),
        };
        if let Operation::Kubernetes(request) = &mut operation {
            request.subresource = Some(write.subresource.clone()).filter(|name| !name.is_empty());
        }
        operation
    }

    fn resource_of(&self, object: &Value) -> Resource {
        let (api_version, kind) = (field(object, "/apiVersion"), field(object, "/kind"));
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        let custom = self.parameters.plurals.get(&format!("{kind}.{group}"));
        let plural = custom.cloned().unwrap_or_else(|| plural_of(kind));
        // The leak is harmless, because the instance of the module ends with this call.
        let [group, version, plural, kind] =
            [group, version, &plural, kind].map(|name| &*name.to_owned().leak());
        Resource::new(group, version, plural, kind)
    }
}

fn key_of(object: &Value) -> (&str, &str) {
    (
        field(object, "/metadata/namespace"),
        field(object, "/metadata/name"),
    )
}

/// Returns the plural of a built-in kind.
fn plural_of(kind: &str) -> String {
    let name = kind.to_lowercase();
    match name.strip_suffix('y') {
        Some(stem) => format!("{stem}ies"),
        None if name == "endpoints" => name,
        None if name.ends_with('s') => format!("{name}es"),
        None => format!("{name}s"),
    }
}
