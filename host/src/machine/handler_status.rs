//! The status fields that the handlers of one object's machine have returned.

use std::sync::Arc;

use configurator_core::fault::Fault;
use parking_lot::Mutex;
use serde_json::Value;

use crate::telemetry::redaction::Redacted;

/// The status fields that all handlers have returned so far. An apply removes the fields that it omits, so each apply must contain all
/// fields.
#[derive(Default)]
pub(crate) struct HandlerStatus {
    /// The fields that the API has accepted.
    fields: Mutex<Value>,
    /// The fields including pending updates. The lock serializes the applies of parallel handlers.
    deferred: tokio::sync::Mutex<Option<Value>>,
    /// The response to the last apply.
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
        self.fields.lock().clone()
    }

    /// Defers an update to the next [`apply`](Self::apply).
    pub(crate) async fn defer(&self, update: &Redacted<Value>) {
        let mut deferred = self.deferred.lock().await;
        json_patch::merge(deferred.get_or_insert_with(|| self.fields()), update);
    }

    /// Writes the deferred updates and `update`, if there are any. If the API rejects them, drops all of them. Deferred updates survive an
    /// outage.
    ///
    /// `write` returns the object, or `None` if it is deleted.
    pub(crate) async fn apply<F>(
        &self,
        update: Option<&Redacted<Value>>,
        write: impl FnOnce(Redacted<Value>) -> F,
    ) -> Result<(), Fault>
    where
        F: Future<Output = Result<Option<Value>, Fault>>,
    {
        let mut deferred = self.deferred.lock().await;
        if update.is_none() && deferred.is_none() {
            return Ok(());
        }
        let mut fields = deferred.clone().unwrap_or_else(|| self.fields());
        if let Some(update) = update {
            json_patch::merge(&mut fields, update);
        }
        let written = write(Redacted::outside_run(fields.clone())).await;
        if !written.as_ref().is_err_and(|fault| fault.kind.is_outage()) {
            *deferred = None;
        }
        *self.applied.lock() = written?;
        *self.fields.lock() = fields;
        Ok(())
    }

    /// Returns whether [`take_applied`](Self::take_applied) would return an object that passes a test.
    pub(crate) fn has_applied(&self, test: impl FnOnce(&Value) -> bool) -> bool {
        self.applied.lock().as_ref().is_some_and(test)
    }

    /// Returns the object as the last write left it. Returns `None` if there was no write since the last call.
    pub(crate) fn take_applied(&self) -> Option<Value> {
        self.applied.lock().take()
    }
}
