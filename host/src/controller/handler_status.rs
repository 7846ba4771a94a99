//! The status fields that the handlers of one object's machine have returned.

use std::sync::{Arc, Mutex};

use configurator_core::fault::Fault;
use serde_json::Value;

use crate::mutex::lock;

/// The status fields of all leaves so far. An apply removes the fields that it omits, so each apply has all of them.
#[derive(Default)]
pub(crate) struct HandlerStatus {
    /// True while the object lacks some of the fields. The lock lets parallel leaves apply one after the other.
    is_deferred: tokio::sync::Mutex<bool>,
    fields: Mutex<Value>,
    /// The answer to the last apply.
    applied: Mutex<Option<Value>>,
}

impl HandlerStatus {
    pub(crate) fn new(fields: Value) -> Arc<Self> {
        Arc::new(Self {
            fields: Mutex::new(fields),
            ..Self::default()
        })
    }

    pub(crate) fn fields(&self) -> Value {
        lock(&self.fields).clone()
    }

    /// Merges `update` into the fields, and leaves the write to the next [`apply`](Self::apply).
    pub(crate) async fn defer(&self, update: &Value) {
        let mut is_deferred = self.is_deferred.lock().await;
        json_patch::merge(&mut lock(&self.fields), update);
        *is_deferred = true;
    }

    /// Writes the fields with `update`, which counts only if the write succeeds. Writes nothing without an update and without deferred fields.
    ///
    /// `write` returns the object, or `None` if it is deleted.
    pub(crate) async fn apply<F>(
        &self,
        update: Option<&Value>,
        write: impl FnOnce(Value) -> F,
    ) -> Result<(), Fault>
    where
        F: Future<Output = Result<Option<Value>, Fault>>,
    {
        let mut is_deferred = self.is_deferred.lock().await;
        if update.is_none() && !*is_deferred {
            return Ok(());
        }
        let mut fields = self.fields();
        if let Some(update) = update {
            json_patch::merge(&mut fields, update);
        }
        let applied = write(fields.clone()).await?;
        *lock(&self.applied) = applied;
        *lock(&self.fields) = fields;
        *is_deferred = false;
        Ok(())
    }

    /// Returns the object as the last write left it. Returns `None` if there was no write since the last call.
    pub(crate) fn take_applied(&self) -> Option<Value> {
        lock(&self.applied).take()
    }
}
