//! Records what handlers do to the world after each step of a scenario, for golden files. Reads, rounds and runs that only repeat
//! themselves leave no trace, and neither does the order among different objects.

use std::collections::{BTreeMap, HashMap};

use configurator_core::fault::FaultKind;
use configurator_core::handler::{CallFault, HandlerOutput, Outcome};
use configurator_core::plan::{Plan, PlannedAction};
use configurator_core::request::{KubernetesVerb, ObjectRef, Operation};
use configurator_core::result::RequestResult;
use configurator_core::rounds::is_suspension;
use configurator_core::run::{Call, Finish, Run, RunEnd};
use configurator_host::internal::redaction::Redactor;
use serde_json::{Map, Value, json};

use crate::changes::changes;
use crate::diagnosis::FailedCall;
use crate::scenario::{ObjectName, Step};
use crate::view;

/// The maximum number of failed calls to keep.
const MAX_FAILED_CALLS: usize = 1000;

/// A watched object or a batch, and its Configurator.
type Subject = (String, ObjectRef);

#[derive(Default)]
pub(crate) struct Effects {
    /// The title of each step, and the effects that followed it.
    steps: Vec<(String, BTreeMap<Subject, Vec<Value>>)>,
    /// The last effect on each target, with the number of its step.
    last: HashMap<(Subject, String), (usize, String, Value)>,
    pub(crate) failed_calls: Vec<FailedCall>,
}

/// The cases in which the file shows an effect that equals the last one on its target.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Repeat {
    Never,
    OncePerStep,
    Always,
}

impl Effects {
    /// Starts the effects of a step, or those of the initial state.
    pub(crate) fn begin(&mut self, step: Option<&Step>) {
        self.steps.push((
            step.map_or_else(|| "start".to_owned(), title),
            BTreeMap::new(),
        ));
    }

    pub(crate) fn after_call(
        &mut self,
        run: &Run,
        call: &Call,
        result: &Result<HandlerOutput, CallFault>,
    ) {
        let output = match result {
            Ok(output) if is_suspension(output) => return,
            Ok(output) => output,
            Err(CallFault::Handler(error)) => return self.fail(run, call, &error.message, true),
            Err(fault) => return self.fail(run, call, &fault.to_string(), false),
        };
        let context = &call.input.context;
        let step = run.pipeline_step().map_or("", |step| &step.name);
        let mut state = |of: Option<&ObjectRef>, label: &str, value| {
            // Each handler of a run has its own part of the state.
            let target = format!(
                "{label} {:?} {} {} {step}",
                run.chain(),
                context.phase,
                context.node
            );
            self.add(run, of, target, (label.to_owned(), value), Repeat::Never);
        };
        if let Some(set) = &output.desired {
            state(None, "set", view::desired_by_name(run, set));
        }
        let mut fields = Map::new();
        view::add_output_fields(output, &mut fields);
        fields.retain(|name, _| !matches!(name.as_str(), "data" | "failed" | "stop"));
        for (name, value) in fields {
            state(None, &name, value);
        }
        for status in &output.statuses {
            self.add(
                run,
                status.of.as_ref(),
                "status".into(),
                ("status".into(), status.status.to_value()),
                Repeat::Never,
            );
        }
        for event in &output.events {
            self.note(
                run,
                event.of.as_ref(),
                "event",
                &format!("{}: {}", event.reason, event.message),
            );
        }
        if let Outcome::Failed(error) = &output.outcome {
            self.fail(run, call, &error.message, true);
        }
    }

    pub(crate) fn after_requests(&mut self, run: &Run, plan: &Plan, results: &[RequestResult]) {
        for (step, result) in plan.steps.iter().zip(results) {
            let request = &step.request;
            if !step.is_effect() && !matches!(step.action, PlannedAction::Refuse(_)) {
                continue;
            }
            let (label, value) = view::effect(run, request);
            if let Some(fault) = &result.error {
                // A command that fails may still have had its effect.
                if let (
                    Operation::Exec(_),
                    FaultKind::OutcomeUnknown | FaultKind::ResourceMutation,
                ) = (&request.operation, fault.kind)
                {
                    let label = format!("{label} ({})", fault.kind.name());
                    self.add(
                        run,
                        request.of.as_ref(),
                        label.clone(),
                        (label, value),
                        Repeat::OncePerStep,
                    );
                    continue;
                }
                self.note(
                    run,
                    request.of.as_ref(),
                    &format!("cannot {label}"),
                    fault.kind.name(),
                );
                continue;
            }
            let repeat = match &request.operation {
                Operation::Kubernetes(target)
                    if target.verb == KubernetesVerb::Create && target.name.is_empty() =>
                {
                    Repeat::Always
                }
                Operation::Http(_) | Operation::Extension(_) | Operation::Exec(_) => Repeat::Always,
                _ => Repeat::OncePerStep,
            };
            let target = label
                .split_once(' ')
                .map_or(&*label, |(_, target)| target)
                .to_owned();
            self.add(run, request.of.as_ref(), target, (label, value), repeat);
        }
    }

    pub(crate) fn on_run_end(&mut self, run: &Run, end: &RunEnd) {
        if let RunEnd::Finished(Finish::Failed { failure, .. }) = end {
            let fault = failure.fault.to_string();
            self.note(
                run,
                None,
                "failed permanently",
                fault.lines().next().unwrap_or_default(),
            );
        }
    }

    fn fail(&mut self, run: &Run, call: &Call, message: &str, has_returned: bool) {
        let message = message.lines().next().unwrap_or_default();
        self.note(run, None, "error", message);
        let failed = FailedCall {
            handler: call.handler.clone(),
            object: run
                .members()
                .first()
                .map(|member| member.key.to_string())
                .unwrap_or_default(),
            message: message.to_owned(),
            has_returned,
        };
        if self.failed_calls.len() < MAX_FAILED_CALLS && !self.failed_calls.contains(&failed) {
            self.failed_calls.push(failed);
        }
    }

    fn note(&mut self, run: &Run, of: Option<&ObjectRef>, label: &str, text: &str) {
        self.add(
            run,
            of,
            format!("{label} {text}"),
            (label.to_owned(), text.into()),
            Repeat::OncePerStep,
        );
    }

    fn add(
        &mut self,
        run: &Run,
        of: Option<&ObjectRef>,
        target: String,
        (label, mut value): (String, Value),
        repeat: Repeat,
    ) {
        let configurator = run.configurator();
        let kind = &configurator.watch.kind;
        let members = Vec::from_iter(
            run.members()
                .iter()
                .filter(|member| of.is_none_or(|key| *key == member.key)),
        );
        let keys = Vec::from_iter(members.iter().map(|member| member.key.to_string()));
        let subject = (
            format!("{kind} {}", keys.join(", ")),
            configurator.key.clone(),
        );
        for member in members {
            replace(
                &mut value,
                &member.uid,
                &format!("uid-of({kind} {})", member.key),
            );
        }
        let number = self.steps.len();
        let last = self.last.insert(
            (subject.clone(), target),
            (number, label.clone(), value.clone()),
        );
        let effect = match last.filter(|(_, last_label, _)| *last_label == label) {
            Some((step, _, last))
                if last == value
                    && (repeat == Repeat::Never
                        || (repeat == Repeat::OncePerStep && step == number)) =>
            {
                return;
            }
            // A reader needs the whole of each different command.
            Some((_, _, last)) if label.starts_with("exec ") && last != value => {
                json!({label: value})
            }
            Some((_, _, last)) if last.is_object() && value.is_object() => {
                abbreviated(&label, &last, &value)
            }
            _ if value.is_null() => label.into(),
            _ => json!({label: value}),
        };
        let mut redactor = Redactor::default();
        redactor.learn(run.secrets());
        if let Some((_, subjects)) = self.steps.last_mut() {
            subjects
                .entry(subject)
                .or_default()
                .push(redactor.redact_value(effect));
        }
    }

    /// Returns the steps that had effects.
    pub(crate) fn to_value(&self) -> Value {
        let steps = self
            .steps
            .iter()
            .filter(|(_, subjects)| !subjects.is_empty());
        let step = |(title, subjects): &(String, BTreeMap<Subject, Vec<Value>>)| {
            let mut counts = HashMap::<_, usize>::new();
            subjects
                .keys()
                .for_each(|(object, _)| *counts.entry(object).or_default() += 1);
            let subjects =
                subjects.iter().map(
                    |((object, configurator), effects)| match counts.get(object) {
                        Some(1) => (object.clone(), json!(effects)),
                        _ => (format!("{object} by {configurator}"), json!(effects)),
                    },
                );
            json!({format!("after {title}"): Map::from_iter(subjects)})
        };
        steps.map(step).collect()
    }
}

/// Shows an effect by its differences from the last one on its target.
fn abbreviated(label: &str, last: &Value, value: &Value) -> Value {
    let fields = changes(last, value).into_iter().map(|change| {
        (
            change.path,
            change.new.unwrap_or_else(|| "(removed)".into()),
        )
    });
    match Map::from_iter(fields) {
        fields if fields.is_empty() => format!("{label}, as before").into(),
        fields if fields.contains_key("") => json!({label: value}),
        fields => json!({format!("{label}, changed"): fields}),
    }
}

/// Replaces each string that equals `old`.
fn replace(value: &mut Value, old: &str, new: &str) {
    match value {
        Value::String(text) if text == old && !old.is_empty() => new.clone_into(text),
        Value::Array(items) => items.iter_mut().for_each(|item| replace(item, old, new)),
        Value::Object(fields) => fields
            .values_mut()
            .for_each(|field| replace(field, old, new)),
        _ => {}
    }
}

fn title(step: &Step) -> String {
    let (
        verb,
        ObjectName {
            kind,
            namespace,
            name,
            ..
        },
    ) = match step {
        Step::Apply(object) => ("apply", ObjectName::of(object)),
        Step::Status(object) => ("status", ObjectName::of(object)),
        Step::Delete(name) => ("delete", name.clone()),
        Step::Scale(scaling) => ("scale", scaling.object()),
        Step::Denied { .. } | Step::Refused(_) => return "denied".to_owned(),
        Step::Expect(_) => return "expect".to_owned(),
        Step::Config(_) => return "config".to_owned(),
        Step::Secrets(_) => return "secrets".to_owned(),
        Step::Wait(span) => return format!("wait {span}"),
        Step::Restart { .. } => return "restart".to_owned(),
    };
    format!("{verb} {kind} {}", ObjectRef { namespace, name })
        .trim_end()
        .to_owned()
}
