//! The data stored for a Pod between its runs.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, RequestResult, Text};
use serde::{Deserialize, Serialize};

use crate::layers::{Sources, Values};

/// The value of a Pod's entry in the config store, in the form that the handler writes.
#[derive(Debug, Serialize)]
pub struct Value<'a> {
    /// The effective configuration. The handler also stores each setting under its own key, as the Pod's app-conf.
    pub config: Values<'a>,
    /// The [layer](crate::layers) that each key comes from.
    pub from: Sources<'a>,
    /// The index that lists the Pod.
    pub index: &'a str,
}

/// An entry as the config store returns it.
#[derive(Debug, Deserialize)]
pub struct Entry<'a> {
    /// The uid of the Pod that owns the entry.
    #[serde(borrow, default)]
    pub uid: Option<Text<'a>>,
    /// The [`Value`], serialized as JSON.
    #[serde(borrow, default)]
    pub value: Text<'a>,
}

impl<'a> Entry<'a> {
    /// Parses the entry in a result. Returns `None` if the entry does not exist.
    ///
    /// # Errors
    /// Fails if the request failed for a reason other than "not found".
    pub fn of(result: &'a RequestResult) -> Result<Option<Entry<'a>>, HandlerError> {
        result.found()?.map(|_| result.object()).transpose()
    }

    /// Returns whether the entry belongs to the Pod with this uid.
    pub fn belongs_to(&self, uid: &str) -> bool {
        self.uid.as_deref() == Some(uid)
    }

    /// Returns the previous state for the Pod with this uid. For an entry of an older Pod, returns only the index, because replacing
    /// the entry deletes its keys. An entry from another writer yields an empty state, so the handler replaces it.
    pub fn previous(&self, uid: &str) -> PreviousEntry<'_> {
        let mut previous: PreviousEntry<'_> = serde_json::from_str(&self.value).unwrap_or_default();
        if !self.belongs_to(uid) {
            previous.config.clear();
        }
        previous
    }
}

/// The value of an entry, in the form that the handler reads.
#[derive(Debug, Default, Deserialize)]
pub struct PreviousEntry<'a> {
    /// The configuration that was effective.
    #[serde(borrow)]
    pub config: BTreeMap<Text<'a>, Text<'a>>,
    /// The index that listed the Pod.
    #[serde(borrow)]
    pub index: Text<'a>,
}
