//! Decides which actions a page offers, and executes them. A form succeeds only while its page would still offer the same action.

use std::time::Duration;

use configurator_cluster::objects;
use configurator_core::companion::companion_namespace;
use configurator_core::fault::FaultKind;
use configurator_core::machine::phase::PhaseKind;
use configurator_core::machine::state::State;
use configurator_core::request::ObjectRef;
use configurator_resource::command::{Command, CommandPhase};
use configurator_resource::{Configurator, kind_of};
use k8s_openapi::api::authorization::v1::ResourceAttributes;
use kube::api::ApiResource;
use serde_json::json;
use tokio::time::timeout;

use crate::queries::machines::{awaits_approval, leaves};
use crate::queries::{commands, control};
use crate::reader::Reader;
use crate::route::{Query, Route};
use crate::watched::{Object, Watched};
use crate::{Error, resends};

/// The time to wait for a host to respond to a Command.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// The outcome of a Command to which no host has responded.
const PENDING: &str = "pending";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Retry,
    Suspend,
    Resume,
    RollBack,
    Approve,
    Cancel,
    Skip,
}

impl Action {
    /// Returns the name in forms and URLs. For a Command, it is also the subresource that RBAC grants.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Retry => "retry",
            Self::Suspend => "suspend",
            Self::Resume => "resume",
            Self::RollBack => "rollback",
            Self::Approve => "approve",
            Self::Cancel => "cancel",
            Self::Skip => "skip",
        }
    }

    /// Returns the text of the button. For a Command, it is also the verb.
    pub(crate) const fn label(self) -> &'static str {
        match self {
            Self::Retry => "Retry",
            Self::Suspend => "Suspend",
            Self::Resume => "Resume",
            Self::RollBack => "Roll back",
            Self::Approve => "Approve",
            Self::Cancel => "Cancel",
            Self::Skip => "Skip",
        }
    }
}

/// Returns the message for an outcome of [`execute`].
pub(crate) fn describe_outcome(outcome: &str) -> Option<&'static str> {
    Some(match outcome {
        "retry" => "Retry requested.",
        "suspend" => "Suspended. No new runs start.",
        "resume" => "Resumed.",
        "rollback" => "Rolled back. To follow the source again, remove spec.module.digest.",
        "approve" => "Approved.",
        "cancel" => "Canceled. You can resume the work later.",
        "skip" => "Skipped. Resume to continue the work.",
        PENDING => "The Command was created. It takes effect when a host processes it.",
        _ => return None,
    })
}

/// An action that fits the current state, and that the user may take.
pub(crate) struct Offer {
    pub action: Action,
    /// A hash of what the action applies to, so that an outdated page cannot approve a later step or pin another module.
    pub subject: u64,
    /// The question that the user must confirm first.
    pub question: Option<String>,
}

pub(crate) async fn for_configurator(reader: &Reader, configurator: &Configurator) -> Vec<Offer> {
    let key = configurator.key();
    let mut patching = permission("patch", kind_of(&key), &key.namespace);
    patching.name = Some(key.name);
    if !is_allowed(reader, patching).await {
        return Vec::new();
    }
    let offer = |action, question: Option<String>| Offer {
        action,
        subject: objects::hash((&configurator.metadata.uid, &question)),
        question,
    };
    let mut offers = match configurator.spec.suspend {
        true => vec![offer(Action::Resume, None)],
        false => vec![
            offer(Action::Retry, retry_question(configurator)),
            offer(Action::Suspend, None),
        ],
    };
    if let Some(rollout) = control::held_rollout(configurator) {
        let summary = (rollout.rehearsal.as_ref())
            .map(|rehearsal| rehearsal.summary())
            .unwrap_or_default();
        let question = match rollout.held_step {
            Some(_) if rollout.step == rollout.steps => format!("Promote {}?", rollout.revision),
            Some(step) => format!("Start step {step} of {}?", rollout.revision),
            None => format!("Roll out {}? {summary}.", rollout.revision),
        };
        offers.push(offer(Action::Approve, Some(question)));
    }
    if let Ok((digest, revision)) = control::rollback_target(configurator, None) {
        let parameters = revision
            .map(|name| format!(", with the parameters of {name}"))
            .unwrap_or_default();
        offers.push(offer(
            Action::RollBack,
            Some(format!(
                "Pin all objects to the module {digest}{parameters}?"
            )),
        ));
    }
    offers
}

fn retry_question(configurator: &Configurator) -> Option<String> {
    let failures = configurator.status.as_ref()?.failures.iter();
    let unknown = failures.filter(|failure| failure.kind == FaultKind::OutcomeUnknown.name());
    let requests =
        Vec::from_iter(unknown.map(|failure| format!("{} for {}", failure.request, failure.name)));
    (!requests.is_empty()).then(|| {
        format!(
            "Send these requests again? They may have taken effect: {}.",
            requests.join(", ")
        )
    })
}

pub(crate) async fn for_object(
    reader: &Reader,
    watched: &Watched<'_>,
    object: &Object<State>,
) -> Vec<Offer> {
    let creating = permission(
        "create",
        ApiResource::erase::<Command>(&()),
        companion_namespace(&object.key.namespace),
    );
    let mut offers = Vec::new();
    for offer in fitting_commands(watched, object) {
        let verb = ResourceAttributes {
            subresource: Some(offer.action.name().to_owned()),
            ..creating.clone()
        };
        if is_allowed(reader, creating.clone()).await && is_allowed(reader, verb).await {
            offers.push(offer);
        }
    }
    offers
}

/// Returns the Commands that the machine would accept. If only the host can read the state, returns all that need no step.
fn fitting_commands(watched: &Watched<'_>, object: &Object<State>) -> Vec<Offer> {
    let Some(mode) = &watched.mode else {
        return Vec::new();
    };
    let subject = objects::hash(&object.uid);
    let mut approve = Offer {
        action: Action::Approve,
        subject,
        question: None,
    };
    let mut resume = Offer {
        action: Action::Resume,
        subject,
        question: Some(resends::UNREADABLE.to_owned()),
    };
    let cancel = Offer {
        action: Action::Cancel,
        subject,
        question: Some(format!("Cancel the work in progress on {}?", object.key)),
    };
    let Some(state) = object.readable_state() else {
        return vec![approve, resume, cancel];
    };
    let waiting = leaves(state, &state.phase)
        .into_iter()
        .filter(|(_, node)| awaits_approval(node));
    let waiting = Vec::from_iter(waiting.map(|(path, node)| (path, node.start_time)));
    approve.subject = objects::hash((subject, &waiting));
    resume.question = resends::question(&mode.machine, state);
    // A confirmation covers one interruption. Each Command changes this list.
    resume.subject = objects::hash((subject, &resume.question, state.visit, &state.commands));
    let skip = resends::unknown_steps(state)
        .next()
        .map(|(path, node)| Offer {
            action: Action::Skip,
            subject: objects::hash((subject, &path, node.end_time)),
            question: Some(format!(
                "Mark {} as done? Confirm only if its requests took effect.",
                resends::describe(&path, node)
            )),
        });
    let is_active = mode
        .machine
        .phase(&state.phase)
        .is_some_and(|phase| matches!(phase.kind, PhaseKind::Active { .. }));
    let is_in_progress = is_active && !state.is_halted;
    let offers = [
        (!waiting.is_empty()).then_some(approve),
        skip,
        (!is_in_progress && state.unfinished.is_some()).then_some(resume),
        is_in_progress.then_some(cancel),
    ];
    offers.into_iter().flatten().collect()
}

fn permission(verb: &str, resource: ApiResource, namespace: &str) -> ResourceAttributes {
    ResourceAttributes {
        verb: Some(verb.to_owned()),
        group: Some(resource.group),
        resource: Some(resource.plural),
        namespace: Some(namespace.to_owned()),
        ..ResourceAttributes::default()
    }
}

async fn is_allowed(reader: &Reader, permission: ResourceAttributes) -> bool {
    let app = &reader.app;
    !app.options.is_snapshot && reader.outage.is_none() && app.cluster.allows(permission).await
}

/// Executes the action of a form, and returns the name of its outcome.
pub(crate) async fn execute(reader: &Reader, form: &Query) -> Result<&'static str, Error> {
    match &reader.route {
        Route::Configurator(key) => change(reader, reader.configurator(key)?, form).await,
        Route::Object(key, object) => send_command(reader, key, object, form).await,
        _ => Err(not_offered()),
    }
}

async fn change(
    reader: &Reader,
    configurator: &Configurator,
    form: &Query,
) -> Result<&'static str, Error> {
    let client = &reader.app.options.client;
    let action = chosen(&for_configurator(reader, configurator).await, form)?;
    match action {
        Action::Retry => control::retry(client, configurator).await?,
        Action::Suspend | Action::Resume => {
            control::set_suspended(client, configurator, action == Action::Suspend).await?
        }
        Action::RollBack => drop(control::roll_back(client, configurator, None).await?),
        Action::Approve => drop(control::approve(client, configurator, None).await?),
        Action::Cancel | Action::Skip => return Err(not_offered()),
    }
    Ok(action.name())
}

async fn send_command(
    reader: &Reader,
    configurator: &ObjectRef,
    key: &ObjectRef,
    form: &Query,
) -> Result<&'static str, Error> {
    let client = &reader.app.options.client;
    let watched = Watched::of(reader, reader.configurator(configurator)?)
        .await
        .ok_or_else(not_offered)?;
    let object = watched.get(key).await.ok_or_else(not_offered)?;
    let action = chosen(&for_object(reader, &watched, &object).await, form)?;
    let target = commands::Target {
        configurator,
        resource: &watched.resource,
        key,
        uid: &object.uid,
    };
    let reason = match form.get("reason") {
        "" => "its outcome was unknown",
        reason => reason,
    };
    let state = object.readable_state().filter(|_| action == Action::Skip);
    let step = state.and_then(|state| resends::unknown_steps(state).next());
    let skip = step.map(|(path, _)| json!({"node": path, "reason": reason}));
    let spec = json!({"verb": action.label(), "skip": skip});
    let command = commands::create(client, &target, None, spec).await?;
    match timeout(RESPONSE_TIMEOUT, commands::response(client, &command)).await {
        Ok(Ok(status)) if status.phase == Some(CommandPhase::Done) => Ok(action.name()),
        Ok(Ok(status)) => Err(Error::conflict(format!(
            "The host refused the Command: {}",
            status.message
        ))),
        // The Command exists, even if the user may not watch it.
        Ok(Err(_)) | Err(_) => Ok(PENDING),
    }
}

fn chosen(offers: &[Offer], form: &Query) -> Result<Action, Error> {
    let is_chosen = |offer: &&Offer| {
        offer.action.name() == form.get("action")
            && form.get("subject").parse() == Ok(offer.subject)
    };
    offers
        .iter()
        .find(is_chosen)
        .map(|offer| offer.action)
        .ok_or_else(not_offered)
}

fn not_offered() -> Error {
    Error::conflict(
        "Nothing was changed. The state has changed since the page was loaded, or you may not take this action.",
    )
}
