//! What tells a run apart from other runs of the same content.

use serde::{Deserialize, Serialize};

use super::Run;
use crate::content::ContentDigest;
use crate::request::ObjectKey;
use crate::time::Timestamp;

/// The reason for a run, as its handlers see it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "camelCase")]
#[non_exhaustive]
pub enum RunTrigger {
    /// The object was added, modified or deleted.
    #[default]
    Change,
    /// A time of `watch.schedule` has arrived.
    Tick {
        /// The scheduled time.
        time: Timestamp,
    },
    /// A dependency, a related object or a member has changed.
    Dependency {
        /// The object, if the host knows it. The name is empty if the host knows only the list that has changed.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        object: Option<Box<ObjectKey>>,
    },
    /// The last run has asked for this one.
    Requeue,
    /// Any other reason, such as the resync period or a new module.
    Resync,
}

/// The origin of one object's run. The retries of the run have the same origin.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RunOrigin {
    /// The reason for the run.
    pub trigger: RunTrigger,
    /// A number that no other run of this object has had in the same queue.
    pub serial: u64,
    /// The number of directly preceding runs with the same content. Unlike `serial`, it does not depend on other objects.
    pub repeats: u32,
    /// The latest tick that the object has lived through, whatever has started this run.
    pub(crate) period: Option<Timestamp>,
    /// The same for the inquiry of a deletion, whose own run has no period.
    pub(crate) lived_through: Option<Timestamp>,
    /// The content at the first attempt of a tick, if the object has changed since.
    pub(crate) first_content: Option<ContentDigest>,
    /// The end of the latest attempt that failed with a conflict.
    pub(crate) conflicted_at: Option<Timestamp>,
}

impl RunOrigin {
    /// Returns the origin of a planned run at a tick.
    #[must_use]
    pub fn of_tick(time: Timestamp) -> Self {
        Self {
            trigger: RunTrigger::Tick { time },
            period: Some(time),
            ..Self::default()
        }
    }

    /// Returns the latest tick that the object has lived through, whatever has started this run.
    #[must_use]
    pub const fn last_tick(&self) -> Option<Timestamp> {
        self.period
    }
}

impl Run {
    /// Returns the origin for each of the [members](Self::members), in their order.
    pub fn origins(&self) -> impl Iterator<Item = RunOrigin> {
        let members = self.members.iter();
        members.map(|member| self.origins.get(&member.uid).cloned().unwrap_or_default())
    }

    /// Sets the origin for each of the [members](Self::members), in their order.
    pub fn set_origins(&mut self, origins: impl IntoIterator<Item = RunOrigin>) {
        let uids = self.members.iter().map(|member| member.uid.clone());
        self.origins = uids.zip(origins).collect();
    }
}
