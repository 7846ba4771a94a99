//! Sends one HTTP write once more, on a person's request.

use configurator_core::request::ObjectRef;

use super::Worker;
use super::events::WorkerEvent;
use super::remains::within_timeout;
use crate::telemetry::events::{HostEvent, Subject};

/// A person's request to send one HTTP write of one object once more, although it has succeeded. The host that has the object answers
/// with an Event about the Configurator, whose action is `time`. A warning means that no run has started.
#[derive(Debug, serde::Serialize, serde::Deserialize)]
pub struct Resend {
    /// The object, as `NAMESPACE/NAME` or `NAME`.
    pub object: String,
    /// The name of the request.
    pub request: String,
    /// A text that tells this request from an earlier one.
    pub time: String,
}

impl Worker {
    /// Starts to look for the write, if this host has the object.
    pub(super) fn check_resend(&mut self, resend: Resend) {
        let key = ObjectRef::parse(&resend.object);
        let uids = Vec::from_iter(self.queue.uids_of(&key).map(str::to_owned));
        if uids.is_empty() {
            return;
        }
        let context = self.parts.context.clone();
        self.lookups.push(Box::pin(async move {
            let read = context.effects.has_write(&uids, &resend.request);
            let found = within_timeout(&context, read).await;
            Some(WorkerEvent::ResendChecked(Box::new(resend), found))
        }));
    }

    /// Runs the object and lets that run repeat the write, if it was found.
    pub(super) fn on_resend(&mut self, resend: &Resend, found: Result<bool, String>) {
        let Resend {
            object,
            request,
            time,
        } = resend;
        let is_warning = found != Ok(true);
        let message = match found {
            Ok(true) => {
                let key = ObjectRef::parse(object);
                for uid in self.queue.uids_of(&key) {
                    self.parts.context.effects.note_resend(uid, request);
                }
                let actions = self.queue.retry_object(&key, self.now());
                self.execute(actions);
                format!("{object} runs, and may send {request:?} once more")
            }
            Ok(false) => format!(
                "{object} has sent no HTTP write with the name {request:?} since its last change; copy the name from its condition or its Events"
            ),
            Err(error) => format!("cannot look for the write {request:?} of {object}: {error}"),
        };
        let configurator = &self.parts.configurator;
        self.parts.context.publisher.publish(HostEvent {
            subject: Subject::configurator(&configurator.key, &configurator.uid),
            is_warning,
            reason: match is_warning {
                true => "ResendRefused".to_owned(),
                false => "ResendStarted".to_owned(),
            },
            action: time.clone(),
            message,
        });
    }
}
