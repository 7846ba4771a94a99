//! The status fields that the handlers of one object's machine have returned.

use std::sync::{Arc, Mutex};

use configurator_core::fault::Fault;
use kube::api::DynamicObject;
use serde_json::Value;

use crate::mutex::lock;

/// The status fields of all leaves so far. An apply removes the fields that it omits, so each apply has all of them.
#[derive(Default)]
pub(crate) struct HandlerStatus {
    /// Lets parallel leaves apply one after the other.
    applying: tokio::sync::Mutex<()>,
    fields: Mutex<Value>,
    /// The answer to the last apply.
    applied: Mutex<Option<DynamicObject>>,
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

    /// Merges `update` into the fields, if `apply` succeeds in writing them. `apply` returns the object, or `None` if it is deleted.
    pub(crate) async fn update<F>(
        &self,
        update: &Value,
        apply: impl FnOnce(Value) -> F,
    ) -> Result<(), Fault>
    where
        F: Future<Output = Result<Option<DynamicObject>, Fault>>,
    {
        let _alone = self.applying.lock().await;
        let mut fields = self.fields();
        json_patch::merge(&mut fields, update);
        let applied = apply(fields.clone()).await?;
        *lock(&self.applied) = applied;
        *lock(&self.fields) = fields;
        Ok(())
    }

    /// Returns the object as the last apply left it. Returns `None` if there was no apply since the last call.
    pub(crate) fn take_applied(&self) -> Option<DynamicObject> {
        lock(&self.applied).take()
    }
}
