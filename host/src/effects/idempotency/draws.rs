//! Notices that a server has a password which its run is about to lose.
//!
//! A handler may look for a user, draw a password, send it, and store it. If its attempt ends before the last of these, the retry finds the
//! user, skips the write, and draws another password. So the record of a write that has a drawn value says so until that value is stored.

use std::collections::BTreeMap;

use configurator_core::effect::only_reads;
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::HandlerOutput;
use configurator_core::request::Operation;
use configurator_core::result::RequestResult;
use configurator_core::rounds::is_suspension;
use configurator_core::run::Run;
use configurator_core::time::Timestamp;
use configurator_core::trigger::Trigger;
use configurator_sinks::configstore::Fence;
use serde::{Deserialize, Serialize};

use super::writes::{WriteRecord, record_name};
use super::{Effects, RunEffects};
use crate::telemetry::redaction::{MIN_LENGTH, differences, secret_values};

/// The state of a drawn value that a write has taken to its server, and that nothing else may have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum Unsaved {
    Sent,
    /// A retry has lost it, and the host has asked a person at this time.
    Lost(Timestamp),
}

/// Where the drawn values of one attempt go.
#[derive(Default)]
pub(crate) struct Draws {
    /// The HTTP writes that have one, by the names of their records.
    sent: BTreeMap<String, SentDraw>,
    stored: Vec<StoredDraw>,
}

struct SentDraw {
    /// The URL and the body.
    text: String,
    /// True once the handler has returned all that it stores.
    is_decided: bool,
}

/// A value for a Secret or the secret store.
struct StoredDraw {
    /// The name of its request, or `None` for an entry.
    request: Option<String>,
    /// Its parts that depend on a draw.
    words: Vec<String>,
    is_saved: bool,
}

impl StoredDraw {
    fn is_in(&self, write: &SentDraw) -> bool {
        self.words.iter().any(|word| write.text.contains(word))
    }
}

/// Returns the name of each HTTP write, with its URL and its body.
fn http_writes(output: &HandlerOutput) -> BTreeMap<&str, String> {
    let requests = output.requests.resource_requests.iter();
    let writes = requests.filter_map(|request| match &request.operation {
        Operation::Http(http) if !only_reads(&request.operation) => {
            let body = String::from_utf8_lossy(http.body.as_deref().unwrap_or_default());
            Some((&*request.name, format!("{} {body}", http.url)))
        }
        _ => None,
    });
    writes.collect()
}

impl Draws {
    /// Compares the output of a call with the `other` one that it has with other numbers.
    pub(crate) fn note_output(&mut self, phase: &str, live: &HandlerOutput, other: &HandlerOutput) {
        let other_writes = http_writes(other);
        for (name, text) in http_writes(live) {
            if other_writes.get(name) != Some(&text) {
                let is_decided = false;
                (self.sent).insert(record_name(phase, name), SentDraw { text, is_decided });
            }
        }
        let others = Vec::from_iter(secret_values(other).into_iter().map(|(_, value)| value));
        let other_text = others.join("\n");
        for (request, value) in secret_values(live) {
            if !others.contains(&value) {
                let words = differences(&value, &other_text).into_iter();
                self.stored.push(StoredDraw {
                    request: request.map(str::to_owned),
                    words: Vec::from_iter(
                        (words.filter(|it| it.len() >= MIN_LENGTH)).map(str::to_owned),
                    ),
                    is_saved: false,
                });
            }
        }
        for write in self.sent.values_mut() {
            write.is_decided |= !is_suspension(live);
        }
    }

    /// Takes the results of the requests in the latest output.
    pub(crate) fn note_results(&mut self, results: &[RequestResult]) {
        for stored in &mut self.stored {
            stored.is_saved |= (results.iter())
                .any(|it| it.error.is_none() && Some(&it.request_name) == stored.request.as_ref());
        }
    }

    /// Notes that the secrets of the object's set exist.
    pub(crate) fn note_members(&mut self) {
        for stored in &mut self.stored {
            stored.is_saved |= stored.request.is_none();
        }
    }

    pub(crate) fn has_sent(&self) -> bool {
        !self.sent.is_empty()
    }

    pub(super) fn is_in_write(&self, record: &str) -> bool {
        self.sent.contains_key(record)
    }

    /// Returns whether the attempt stores a drawn value that it sends to no server.
    pub(crate) fn stores_unsent(&self) -> bool {
        (self.stored.iter()).any(|stored| !self.sent.values().any(|write| stored.is_in(write)))
    }

    /// Returns the records of the writes whose drawn values are stored, or need not be, like the id of a request.
    fn safe_writes(&self) -> impl Iterator<Item = &String> {
        self.sent.iter().filter_map(|(record, write)| {
            let mut copies = self.stored.iter().filter(|it| it.is_in(write)).peekable();
            let is_safe = match copies.peek() {
                Some(_) => copies.any(|copy| copy.is_saved),
                None => write.is_decided,
            };
            is_safe.then_some(record)
        })
    }
}

impl Effects {
    /// Checks an attempt that [stores a drawn value without sending it](Draws::stores_unsent).
    ///
    /// # Errors
    /// Fails if the attempt has skipped a write whose drawn value is unsaved, until a person retries. Also fails if the store does.
    pub(crate) async fn check_draws(
        &self,
        run: &Run,
        known: &mut RunEffects,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let mut is_lost = false;
        for member in run.members() {
            let scope = Trigger::of(run, member, &[]).scope;
            let prefix = format!("{}{}/{scope}/", self.prefix, member.uid);
            for (key, text) in self.scan(&member.uid, &prefix).await? {
                let is_repeated =
                    (key.strip_prefix(&prefix)).is_some_and(|name| known.draws.is_in_write(name));
                let Some(mut record) = WriteRecord::at(&key, &text).filter(|_| !is_repeated) else {
                    continue;
                };
                match record.unsaved {
                    Some(Unsaved::Sent) => {
                        (record.unsaved, is_lost) = (Some(Unsaved::Lost(self.clock.now())), true);
                        self.remember(&member.uid, |it| it.unwritten.insert(key, record.text()));
                    }
                    Some(Unsaved::Lost(since)) => {
                        is_lost |= self.retried_at(&member.uid) < Some(since);
                    }
                    None => {}
                }
            }
        }
        if !is_lost {
            return Ok(());
        }
        for member in run.members() {
            known.objects.entry(member.uid.clone()).or_default();
        }
        self.write(Vec::new(), known, fences).await?;
        let message = "an earlier attempt has sent a random value to a server, and ended before it had stored it. This attempt skips that request, and would store another value. Delete what the request has created, then run `configurator retry`. To prevent this, store a password before you send it";
        Err(Fault::new(FaultKind::OutcomeUnknown, message))
    }

    /// Ends the mark of each write whose drawn value is safe. If the store fails, the object's next write takes that along.
    pub(crate) async fn end_draws(&self, known: &mut RunEffects, fences: &[Fence]) {
        let mut changes = Vec::new();
        for name in known.draws.safe_writes() {
            for (uid, object) in &known.objects {
                let key = format!("{}{name}", object.prefix);
                let record =
                    (object.entries.get(&key)).and_then(|text| WriteRecord::at(&key, text));
                if let Some(mut record) = record {
                    record.unsaved = None;
                    changes.push((uid.clone(), key, record.text()));
                }
            }
        }
        for (uid, key, text) in changes {
            self.set_later((&uid, &key), text, known);
        }
        if let Err(fault) = self.write(Vec::new(), known, fences).await {
            tracing::warn!(target: "configurator_host::idempotency", %fault, "the host could not note that a random value is stored; after a restart, the object may wait for a person");
        }
    }
}
