//! The events and the weight of a hook.

use serde::{Deserialize, Serialize};

use super::annotation;
use crate::object::Object;

/// A hook of an installation or an upgrade.
#[derive(Debug, Clone, Copy)]
pub(super) struct Hook {
    pub(super) install: Option<Phase>,
    pub(super) upgrade: Option<Phase>,
    pub(super) weight: i64,
    /// True if Helm would run the hook both before and after one event. Its phase is then `Pre`.
    pub(super) is_repeated: bool,
}

/// The time of a hook, relative to the ordinary objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Pre,
    Post,
}

/// The meaning of a revision for its release.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Event {
    Install,
    Upgrade,
    /// The release exists without a record, so the revision may be new or not. Only changed tasks run.
    Takeover,
}

impl Hook {
    /// Reads the annotations. As in Helm, an invalid weight is zero.
    pub(super) fn of(object: &Object) -> Option<Self> {
        let events = annotation(object, "helm.sh/hook")?;
        let has = |name: &str| {
            events
                .split(',')
                .any(|event| event.trim().eq_ignore_ascii_case(name))
        };
        let install = (has("pre-install"), has("post-install"));
        let upgrade = (has("pre-upgrade"), has("post-upgrade"));
        let phase =
            |(pre, post): (bool, bool)| pre.then_some(Phase::Pre).or(post.then_some(Phase::Post));
        let weight = annotation(object, "helm.sh/hook-weight").and_then(|text| text.parse().ok());
        phase(install).or(phase(upgrade)).map(|_| Self {
            install: phase(install),
            upgrade: phase(upgrade),
            weight: weight.unwrap_or(0),
            is_repeated: [install, upgrade].contains(&(true, true)),
        })
    }

    /// Returns the phase for this event, or else for the other one.
    pub(super) fn phase(self, event: Event) -> Option<Phase> {
        match event {
            Event::Install => self.install.or(self.upgrade),
            Event::Upgrade | Event::Takeover => self.upgrade.or(self.install),
        }
    }
}
