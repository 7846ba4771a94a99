//! Notices that a server has a password which its run is about to lose.
//!
//! A handler may look for a user, draw a password, send it, and store it. If its attempt ends before the last of these, the retry finds the
//! user, skips the write, and draws another password. So a write that has a drawn value leaves a mark until that value is stored.

use std::collections::{BTreeMap, BTreeSet};

use configurator_core::effect::{Findings, is_lost, is_repeatable, only_reads};
use configurator_core::fault::{Fault, FaultKind};
use configurator_core::handler::HandlerOutput;
use configurator_core::layers::Write;
use configurator_core::plan::{Plan, PlannedAction, PlannedStep};
use configurator_core::request::Operation;
use configurator_core::result::RequestResult;
use configurator_core::rounds::{given_name, is_suspension};
use configurator_core::run::{Run, RunMember};
use configurator_core::time::Timestamp;
use configurator_core::trigger::Trigger;
use configurator_sinks::configstore::Fence;
use serde::{Deserialize, Serialize};

use super::writes::{entry_name, members_of};
use super::{Effects, RunEffects};
use crate::records::seal::StateKey;
use crate::telemetry::redaction::{MIN_LENGTH, differences, secret_values};

/// The end of the store key of a [`Mark`].
pub(super) const MARK: &str = ".draw";

/// Says that a write may have taken a drawn value to its server, and that nothing else may have that value.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Mark {
    /// The name of the write.
    pub(super) request: String,
    /// A MAC over its [text](SentDraw::text).
    content: String,
    /// The requests that had stored other drawn values before it.
    follows: BTreeSet<String>,
    /// The time at which a retry lost the value, and the host asked a person.
    lost_at: Option<Timestamp>,
}

impl Mark {
    /// Reads an entry of the store. Returns `None` for any other kind of entry.
    pub(super) fn at(key: &str, text: &str) -> Option<Self> {
        key.ends_with(MARK)
            .then(|| serde_json::from_str(text).ok())?
    }

    fn text(&self) -> Option<String> {
        serde_json::to_string(self).ok()
    }
}

/// Where the drawn values of one attempt go.
#[derive(Default)]
pub(crate) struct Draws {
    /// The HTTP writes and the commands that have one, by the names of their marks.
    sent: BTreeMap<String, SentDraw>,
    stored: Vec<StoredDraw>,
}

#[derive(Default)]
struct SentDraw {
    request: String,
    /// All that it takes to its server.
    text: String,
    /// True if a failure without a response leaves open whether it has taken effect.
    is_untracked: bool,
    /// True once the handler has returned all that it stores.
    is_decided: bool,
    /// The mark that it needs, and what an earlier attempt has left in its place.
    mark: Option<(Mark, Earlier)>,
    /// Whether the server has taken it, if that is known.
    is_taken: Option<bool>,
}

/// The unsaved value that an earlier attempt has sent under the same name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Earlier {
    None,
    Same,
    Other,
}

impl SentDraw {
    /// Returns whether the server has refused it, and so keeps this earlier value.
    fn leaves(&self, earlier: Earlier) -> bool {
        self.is_taken == Some(false) && self.mark.as_ref().is_some_and(|it| it.1 == earlier)
    }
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

/// Returns the HTTP writes and the commands that write, by their names.
fn outside_writes(output: &HandlerOutput) -> BTreeMap<&str, SentDraw> {
    let requests = output.requests.resource_requests.iter();
    let writes = requests
        .filter(|it| !only_reads(&it.operation))
        .filter_map(|request| {
            let (head, body, is_untracked) = match &request.operation {
                Operation::Http(http) => {
                    let values = http.headers.iter().map(|(_, value)| &**value);
                    let head = Vec::from_iter(values.chain([&*http.url])).join(" ");
                    (head, &http.body, is_repeatable(&request.operation))
                }
                // A script may fail after its first statements.
                Operation::Exec(exec) => (exec.command.join(" "), &exec.stdin, true),
                _ => return None,
            };
            let body = String::from_utf8_lossy(body.as_deref().unwrap_or_default());
            let write = SentDraw {
                request: request.name.clone(),
                text: format!("{head} {body}"),
                is_untracked,
                ..SentDraw::default()
            };
            Some((&*request.name, write))
        });
    writes.collect()
}

fn mark_name(phase: &str, name: &str) -> String {
    entry_name(phase, name, MARK)
}

impl Draws {
    /// Compares the output of a call with the `other` one that it has with other numbers.
    pub(crate) fn note_output(&mut self, phase: &str, live: &HandlerOutput, other: &HandlerOutput) {
        let other_writes = outside_writes(other);
        for (name, write) in outside_writes(live) {
            if other_writes
                .get(name)
                .is_none_or(|it| it.text != write.text)
            {
                self.sent.insert(mark_name(phase, name), write);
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
    pub(crate) fn note_results(
        &mut self,
        phase: &str,
        results: &[RequestResult],
        findings: &Findings,
    ) {
        for stored in &mut self.stored {
            stored.is_saved |= (results.iter())
                .any(|it| it.error.is_none() && Some(&it.request_name) == stored.request.as_ref());
        }
        for result in results {
            let name = &result.request_name;
            if self.has_sent()
                && let Some(write) = self.sent.get_mut(&mark_name(phase, name))
            {
                let is_unsure = match &result.http_response {
                    Some(response) => response.status >= 500 || is_lost(Ok(Some(response)), None),
                    None => {
                        findings.lost.contains(name) || write.is_untracked && result.error.is_some()
                    }
                };
                write.is_taken = (!is_unsure).then_some(result.error.is_none());
            }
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

    /// Returns the steps of a plan that send a drawn value before it is stored, each with the name of its mark.
    pub(super) fn unsaved_in<'p>(
        &self,
        plan: &'p Plan,
        phase: &str,
    ) -> Vec<(&'p PlannedStep, String)> {
        let steps = (plan.steps.iter())
            .filter(|step| self.has_sent() && matches!(step.action, PlannedAction::Send(_)));
        let named = steps.map(|step| (step, mark_name(phase, &step.request.name)));
        let is_unsaved = |write: &SentDraw| !self.is_saved(write);
        Vec::from_iter(named.filter(|(_, name)| self.sent.get(name).is_some_and(is_unsaved)))
    }

    fn is_saved(&self, write: &SentDraw) -> bool {
        (self.stored.iter()).any(|it| it.is_saved && it.is_in(write))
    }

    /// Returns whether the drawn values of a write are stored, or need not be, like the id of a request. A write may have a stored value
    /// in a form that the host cannot recognize, such as a hash.
    fn is_safe(&self, write: &SentDraw) -> bool {
        self.is_saved(write) || write.is_decided && self.stored.iter().all(|it| it.is_saved)
    }

    /// Returns the drawn values that the attempt is about to store, and that no server has from it. Entries count only `at_the_end`.
    fn unsent(&self, at_the_end: bool) -> impl Iterator<Item = &StoredDraw> {
        let writes = (self.sent.values()).filter(|write| !write.leaves(Earlier::Other));
        self.stored.iter().filter(move |stored| {
            !stored.is_saved
                && (at_the_end || stored.request.is_some())
                && !writes.clone().any(|write| stored.is_in(write))
        })
    }

    /// Returns whether the attempt stores a drawn value that it sends to no server.
    pub(crate) fn stores_unsent(&self, at_the_end: bool) -> bool {
        self.unsent(at_the_end).next().is_some()
    }

    /// Returns whether the attempt would store another value in the place of the marked one.
    fn loses(&self, name: &str, mark: &Mark, at_the_end: bool) -> bool {
        let is_unrelated =
            |it: &StoredDraw| (it.request.as_ref()).is_some_and(|it| mark.follows.contains(it));
        (self.sent.get(name)).is_none_or(|write| write.leaves(Earlier::Other))
            && !self.unsent(at_the_end).all(is_unrelated)
    }
}

impl RunEffects {
    /// Marks a step that [sends an unsaved value](Draws::unsaved_in). Returns what the store must have before it leaves.
    pub(super) fn mark_draw(
        &mut self,
        (step, name): &(&PlannedStep, String),
        run: &Run,
        state_key: &StateKey,
    ) -> Option<Write> {
        let object = self.objects.get_mut(&members_of(step, run).first()?.uid)?;
        let write = self.draws.sent.get_mut(name)?;
        let saved = self.draws.stored.iter().filter(|it| it.is_saved);
        let mark = Mark {
            request: write.request.clone(),
            content: state_key.seal(&[b"draw", write.text.as_bytes()]),
            follows: saved.filter_map(|it| it.request.clone()).collect(),
            lost_at: None,
        };
        let key = format!("{}{name}", object.prefix);
        let earlier = match object.entries.get(&key).and_then(|it| Mark::at(&key, it)) {
            None => Earlier::None,
            Some(earlier) if earlier.content == mark.content => Earlier::Same,
            Some(_) => Earlier::Other,
        };
        let text = mark.text();
        write.mark = Some((mark, earlier));
        (earlier == Earlier::None).then(|| object.set(&key, text))?
    }
}

impl Effects {
    /// Checks an attempt that [stores a drawn value without sending it](Draws::stores_unsent).
    ///
    /// # Errors
    /// Fails if the attempt has skipped a write whose drawn value is unsaved, until a person accepts that for this object. Also fails if
    /// the store does.
    pub(crate) async fn check_draws(
        &self,
        run: &Run,
        at_the_end: bool,
        known: &RunEffects,
        fences: &[Fence],
    ) -> Result<(), Fault> {
        let mut lost = None;
        for member in run.members() {
            let (uid, scope) = (&member.uid, Trigger::of(run, member, &[]).scope);
            let prefix = format!("{}{uid}/{scope}/", self.prefix);
            for (key, text) in self.scan(uid, &prefix).await? {
                let name = key.strip_prefix(&prefix).unwrap_or_default();
                let mark = Mark::at(&key, &text);
                let Some(mut mark) = mark.filter(|it| known.draws.loses(name, it, at_the_end))
                else {
                    continue;
                };
                let since = *mark.lost_at.get_or_insert(self.clock.now());
                let resumed_at = self.recall(uid, |memory| memory.resumed_at).flatten();
                let is_accepted = self.take_resend(uid, &mark.request) || resumed_at > Some(since);
                let text = mark.text().filter(|_| !is_accepted);
                self.remember(uid, |memory| memory.unwritten.insert(key, text));
                if !is_accepted {
                    lost = Some(lost_fault(member, &mark.request));
                }
            }
        }
        let uids = Vec::from_iter(run.members().iter().map(|it| &it.uid));
        self.write_for(uids.into_iter(), Vec::new(), fences).await?;
        lost.map_or(Ok(()), Err)
    }

    /// Brings the marks of an attempt's writes up to date. If the store fails, the object's next write takes that along.
    pub(crate) async fn end_draws(&self, known: &mut RunEffects, fences: &[Fence]) {
        let mut changes = Vec::new();
        for (name, write) in &known.draws.sent {
            let text = match &write.mark {
                _ if write.leaves(Earlier::Other) => continue,
                _ if write.leaves(Earlier::None) || known.draws.is_safe(write) => None,
                Some((mark, _)) if write.is_taken == Some(true) => mark.text(),
                _ => continue,
            };
            for (uid, object) in &known.objects {
                let key = format!("{}{name}", object.prefix);
                if object.entries.contains_key(&key) {
                    changes.push((uid.clone(), key, text.clone()));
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

fn lost_fault(member: &RunMember, request: &str) -> Fault {
    let (object, request) = (&member.key, given_name(request));
    let message = format!(
        "an earlier attempt has sent a random value with {request:?}, and ended before it had stored it. This attempt would store another value, which the server lacks. Delete what the request has created, then run `configurator retry`. If the server does not need the value, add `--resend {request} --object {object}`. To prevent this, store a password before you send it"
    );
    Fault::new(FaultKind::OutcomeUnknown, message)
}
