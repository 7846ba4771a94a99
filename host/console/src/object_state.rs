//! The one state of an object that every page shows. Its own condition comes first, and what nothing shows is `Unknown`.

use configurator_resource::Configurator;
use configurator_resource::object_set::ObjectSetStatus;

use crate::cause::Finding;
use crate::pages::set_tone;
use crate::problems::Problems;
use crate::queries::conditions::{RunState, may_omit_failures};
use crate::reader::Reader;
use crate::remarks::NOT_READY;
use crate::survey::{UNVERIFIED, health};
use crate::watched::{Object, Summary};
use crate::widgets::{Tone, causes};

pub(crate) struct ObjectState<'a> {
    pub tone: Tone,
    pub title: &'a str,
    pub message: &'a str,
}

/// What the status of a Configurator proves about an object that it does not name.
#[derive(Clone, Copy)]
pub(crate) struct Silence {
    /// True if the object may fail all the same.
    may_fail: bool,
    /// True if it has no failure, and no machine that could say more.
    is_sound: bool,
}

impl Silence {
    pub(crate) fn of(reader: &Reader, configurator: &Configurator, problems: &Problems) -> Self {
        let is_running = matches!(
            health(reader, configurator),
            (Tone::Good | Tone::Waiting, _) | (_, UNVERIFIED)
        ) && problems.iter().all(|(subject, _)| subject.object.is_some());
        let may_fail = may_omit_failures(configurator);
        Self {
            may_fail,
            is_sound: is_running && !may_fail && configurator.spec.machine.is_none(),
        }
    }
}

impl<'a> ObjectState<'a> {
    /// `finding` is the most urgent problem of the object, to which a failure in its own condition has already been added.
    pub(crate) fn of(
        object: &'a Object<Summary>,
        finding: Option<&'a Finding>,
        set: Option<&'a ObjectSetStatus>,
        silence: Silence,
    ) -> Self {
        let own = object.condition.as_ref();
        let open_set = set.filter(|set| !["", "Ready"].contains(&&*set.state));
        let (tone, title, message) = match (finding, &object.state, own, open_set) {
            (Some(it), ..) => (causes::tone(it.cause), it.cause.title(), &*it.message),
            _ if object.is_deleting => (Tone::Active, "Deleting", ""),
            (_, Some(Ok(machine)), ..) if !machine.phase.is_empty() => {
                let tone = match machine.position.is_empty() {
                    true => Tone::Idle,
                    false => Tone::Active,
                };
                (tone, &*machine.phase, &*machine.position)
            }
            (_, Some(Err(reason)), ..) => (Tone::Idle, "State unreadable", &**reason),
            (.., Some(set)) => (set_tone(&set.state), &*set.state, &*set.waiting_for),
            _ if let Some(obstacle) = &object.remarks.obstacle => {
                (Tone::Waiting, NOT_READY, &**obstacle)
            }
            (_, _, Some(own), _) => {
                let tone = match own.state {
                    RunState::Failed | RunState::Retrying => Tone::Bad,
                    RunState::Waiting => Tone::Waiting,
                    RunState::Outdated => Tone::Active,
                    RunState::Ready => Tone::Good,
                };
                (tone, own.state.title(), &*own.message)
            }
            // A set stays ready while the handler of its owner fails.
            _ if set.is_some_and(|set| set.state == "Ready") && !silence.may_fail => {
                (Tone::Good, "Ready", "")
            }
            // A chain stores nothing about an object that succeeds.
            _ if silence.is_sound => (Tone::Good, "No failure", ""),
            _ => (Tone::Idle, "Unknown", ""),
        };
        Self {
            tone,
            title,
            message,
        }
    }
}
