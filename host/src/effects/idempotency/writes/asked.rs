//! Decides about one HTTP write, from what is stored about the last write of its name.

use configurator_core::effect::renewal::{self, Renewal};
use configurator_core::effect::{
    self, Decision, Doubt, Intention, LastWrite, Outcome, Repetition, Stored,
};
use configurator_core::fault::Fault;
use configurator_core::layers::Write;
use configurator_core::plan::{PlannedAction, PlannedStep};
use configurator_core::request::{HttpRequest, Operation, SinkName};
use configurator_core::result::{HttpResponse, RequestResult};
use configurator_core::run::Run;
use configurator_core::time::Timestamp;
use configurator_sinks::cipher::Cipher;
use serde::de::DeserializeOwned;

use super::{
    Answer, KeyedPlan, LeavingWrite, Place, WriteRecord, members_of, seal, uses_up_answers,
};
use crate::effects::idempotency::ObjectEffects;
use crate::effects::idempotency::renewals::{Change, Fallback};
use crate::records::seal::StateKey;

/// The header that carries the key.
const HEADER: &str = "idempotency-key";
/// The headers that are no part of an intention. A credential may expire, and the length follows from the body.
const INCIDENTAL: [&str; 4] = [
    "authorization",
    "content-length",
    "cookie",
    "proxy-authorization",
];

/// One write of a plan, with all that the rule needs.
pub(super) struct AskedWrite<'a> {
    pub(super) run: &'a Run,
    pub(super) step: &'a PlannedStep,
    pub(super) request: &'a HttpRequest,
    pub(super) repetition: Repetition,
    /// The answer that the run has kept from an earlier attempt. `step` would then send the request again.
    pub(super) kept: Option<&'a RequestResult>,
    /// True if a person has just asked to send it again.
    pub(super) is_requested: bool,
    pub(super) place: Place,
    pub(super) basis: String,
    pub(super) state_key: &'a StateKey,
    pub(super) cipher: &'a Cipher,
}

impl AskedWrite<'_> {
    /// Decides about the write, and adds what must be stored to `writes`. Returns the step that replaces it, if any.
    pub(super) fn answer(
        self,
        (index, uid): (usize, &str),
        object: &mut ObjectEffects,
        (now, retried_at): (Timestamp, Option<Timestamp>),
        keyed: &mut KeyedPlan,
        writes: &mut Vec<Write>,
    ) -> Result<Option<PlannedStep>, Fault> {
        let (step, name) = (self.step, &self.step.request.name);
        self.adopt_renamed(object, writes);
        if self.is_requested {
            self.mark_requested(object);
            keyed.renewals.confirm(&self.place.record);
        }
        let before =
            [&self.place.request, &self.place.record].map(|key| object.entries.get(key).cloned());
        let [sealed_request, text] = &before;
        let stored: Option<HttpRequest> = self.open(sealed_request.as_deref());
        let stored = stored.map(|stored| self.with_current_headers(stored));
        let last = (text
            .as_ref()
            .and_then(|text| WriteRecord::at(&self.place.record, text)))
        .or_else(|| {
            stored
                .as_ref()
                .map(|stored| self.record_of_earlier_release(stored))
        });
        if self.kept.is_some()
            && last
                .as_ref()
                .is_none_or(|last| last.renewal.is_none() || last.is_open())
        {
            return Ok(None);
        }
        let mut record = self.record(self.request, 0);
        let mut replaced = None;
        let mut change = Some(Change {
            name: name.clone(),
            endpoint: self.endpoint(),
            counts_if_unsure: true,
            may_be_old: last.is_none() && self.is_left_to_handler(),
        });
        if let Some(mut last) = last {
            let stored =
                stored.filter(|stored| self.key_of(stored, last.last.generation) == last.key);
            let answer: Option<Answer> = self.open(last.answer.as_deref());
            let has = Stored {
                has_request: stored.is_some(),
                has_answer: answer.is_some(),
                has_lost_answer: answer.is_none() && last.answer.is_some(),
                has_moved: last.base.is_some() && last.base != record.base,
            };
            // Another server does not know the key.
            let repetition = match has.has_moved && !renewal::is_idempotent(&self.request.method) {
                true if self.repetition == Repetition::Keyed => Repetition::Never,
                _ => self.repetition,
            };
            if has.has_moved && has.has_answer {
                object.superseded.insert(self.place.record.clone());
            }
            keyed.is_redacted |= answer.as_ref().is_some_and(|(_, is_redacted)| *is_redacted);
            let answer = (self.kept.cloned()).or_else(|| Some(result_of(name, answer?.0, now)));
            let retried_at = if self.is_requested {
                Some(now)
            } else {
                retried_at
            };
            let unrenewed = match self.kept {
                Some(_) => Decision::Keep,
                None if self.is_left_to_handler() && !has.has_moved => {
                    Decision::Send(last.last.generation)
                }
                None => effect::decide(
                    &record.last.intention,
                    repetition,
                    (&last.last, has),
                    retried_at,
                ),
            };
            let decision = self.renewed((index, unrenewed), &last, answer.as_ref(), keyed);
            self.note_doubts(index, decision, &last, keyed);
            let with_action = |action| {
                Ok(Some(PlannedStep {
                    action,
                    ..step.clone()
                }))
            };
            match (decision, stored, answer) {
                (Decision::Send(generation), ..) => record = self.record(self.request, generation),
                (Decision::StandIn, Some(stored), _) => {
                    record = self.record(&stored, last.last.generation);
                    replaced = Some(stored);
                }
                (Decision::Keep, _, Some(answer)) => {
                    return with_action(PlannedAction::Keep(answer));
                }
                _ => {
                    if !matches!(last.last.outcome, Outcome::Held(_)) {
                        (last.last.outcome, last.is_guarded) = (Outcome::Held(now), true);
                    }
                    writes.extend(object.set(&self.place.record, last.text()));
                    return with_action(PlannedAction::Refuse(effect::held(
                        name,
                        &step.request.operation,
                    )));
                }
            }
            if record.last.intention.request == last.last.intention.request {
                let is_pending = last.is_change && last.last.outcome != Outcome::Succeeded;
                change = change.filter(|_| is_pending).map(|change| Change {
                    counts_if_unsure: matches!(last.last.outcome, Outcome::Refused(_)),
                    ..change
                });
            }
        }
        if object.superseded.remove(&self.place.record) && uses_up_answers(self.run) {
            keyed.doubts.push((index, Doubt::Superseded));
        }
        record.is_change = change.is_some();
        if !has_own_key(self.request) {
            keyed.keys.insert(name.clone(), record.key.clone());
        }
        if step.request.is_declarative {
            // The background resends it from memory, and reports its outcome itself.
            record.last.outcome = Outcome::Succeeded;
            writes.extend(object.set(&self.place.record, record.text()));
            return Ok(None);
        }
        if replaced.is_none() && !self.is_left_to_handler() {
            // The headers may hold a credential that expires.
            let request = HttpRequest {
                headers: Vec::new(),
                ..self.request.clone()
            };
            let sealed = seal(self.cipher, &self.place.purpose, &request)?;
            writes.extend(object.set(&self.place.request, sealed));
        }
        writes.extend(object.set(&self.place.record, record.text()));
        let replaced =
            replaced.map(|stored| self.run.with_operation(step, Operation::Http(stored)));
        let is_keyed = self.repetition == Repetition::Keyed && !self.is_left_to_handler();
        keyed.leaving.push(LeavingWrite {
            keeps_answer: record.is_guarded
                || is_keyed && !renewal::is_idempotent(&self.request.method),
            name: name.clone(),
            uid: uid.to_owned(),
            place: self.place,
            record,
            before,
            change,
            copies: Vec::new(),
        });
        Ok(replaced.or_else(|| self.kept.map(|_| step.clone())))
    }

    /// Returns whether the handler's own key guards the write. Its record then serves only for renewals.
    fn is_left_to_handler(&self) -> bool {
        self.repetition != Repetition::Never && has_own_key(self.request)
    }

    fn endpoint(&self) -> String {
        let endpoint = renewal::endpoint_of(&self.request.url);
        self.state_key.seal(&[b"endpoint", endpoint.as_bytes()])
    }

    fn base(&self) -> Option<String> {
        let PlannedAction::Send(sent) = &self.step.action else {
            return None;
        };
        let url = &sent.endpoint()?.endpoint.url;
        Some(self.state_key.seal(&[b"base", url.as_bytes()]))
    }

    /// Renews the write for a person. The mark returns with its record if this attempt cannot send the write.
    fn mark_requested(&self, object: &mut ObjectEffects) {
        let key = &self.place.record;
        if let Some(mut record) = object
            .entries
            .get(key)
            .and_then(|text| WriteRecord::at(key, text))
        {
            record.renewal = Some(Renewal::Requested);
            object.set(key, record.text());
        }
    }

    /// Applies the renewal of the last write to a decision.
    fn renewed(
        &self,
        (index, unrenewed): (usize, Decision),
        last: &WriteRecord,
        answer: Option<&RequestResult>,
        keyed: &mut KeyedPlan,
    ) -> Decision {
        let Some(renewal) = &last.renewal else {
            return unrenewed;
        };
        let decision = Renewal::overrule(unrenewed, &last.last);
        let is_uncertain = keyed.renewals.is_uncertain(&self.place.record);
        let otherwise = match (unrenewed, answer) {
            _ if decision == unrenewed => return decision,
            (Decision::Keep, Some(answer)) => Fallback::Answer(Box::new(answer.clone())),
            (Decision::Send(_), _) if self.is_left_to_handler() => return unrenewed,
            (Decision::Send(generation), _) => Fallback::Key(
                (!has_own_key(self.request)).then(|| self.key_of(self.request, generation)),
            ),
            // The answer is lost, so only a renewal that is certain lets the write leave.
            _ if is_uncertain => return unrenewed,
            _ => Fallback::Key(None),
        };
        let explanation = renewal.explanation(
            &self.request.method,
            (unrenewed, self.repetition),
            &last.last,
        );
        let condition = if is_uncertain {
            ", unless that one fails"
        } else {
            ""
        };
        keyed
            .repeated
            .extend(explanation.map(|text| (index, text + condition)));
        keyed
            .renewals
            .depend((&self.step.request.name, &self.place.record), otherwise);
        decision
    }

    /// Notes what a decision leaves in doubt.
    fn note_doubts(
        &self,
        index: usize,
        decision: Decision,
        last: &WriteRecord,
        keyed: &mut KeyedPlan,
    ) {
        if self.is_left_to_handler() {
            return;
        }
        let is_missed = self.run.has_looked()
            && (self.request.method == "POST" || self.basis != last.last.intention.basis);
        let is_replay = decision.is_replay(self.repetition, &last.last);
        let is_outdated = is_replay && matches!(last.renewal, Some(Renewal::After(_)));
        let doubt = Doubt::of(decision, self.repetition, &last.last, is_missed);
        let doubt = doubt.or(is_outdated.then_some(Doubt::Outdated));
        keyed.doubts.extend(doubt.map(|doubt| (index, doubt)));
        if is_replay && last.last.outcome == Outcome::Succeeded {
            keyed.replayed.insert(self.step.request.name.clone());
        }
    }

    /// Moves a record that holds the same request back under another name to the name of this write.
    fn adopt_renamed(&self, object: &mut ObjectEffects, writes: &mut Vec<Write>) {
        if self.repetition != Repetition::Never || object.entries.contains_key(&self.place.record) {
            return;
        }
        let content = self.content_of(self.request);
        let is_same = |record: WriteRecord| record.holds_back() && record.content == content;
        let renamed = (object.entries.iter())
            .find(|(key, text)| WriteRecord::at(key, text).is_some_and(is_same));
        if let Some((key, text)) = renamed.map(|(key, text)| (key.clone(), text.clone())) {
            writes.extend(object.set(&self.place.record, Some(text)));
            writes.extend(object.set(&key, None));
        }
    }

    fn content_of(&self, request: &HttpRequest) -> String {
        let (method, url) = (request.method.as_bytes(), request.url.as_bytes());
        (self.state_key).seal(&[
            b"content",
            method,
            url,
            request.body.as_deref().unwrap_or_default(),
        ])
    }

    /// Returns the record of a request that is about to leave.
    fn record(&self, request: &HttpRequest, generation: u32) -> WriteRecord {
        let headers = request
            .headers
            .iter()
            .map(|(name, value)| (name.to_ascii_lowercase(), value));
        let mut headers =
            Vec::from_iter(headers.filter(|(name, _)| !INCIDENTAL.contains(&&**name)));
        headers.sort();
        let first_key = self.key_of(request, 0);
        let headers = headers
            .iter()
            .flat_map(|(name, value)| [name.as_bytes(), value.as_bytes()]);
        let parts = Vec::from_iter(
            [b"request", first_key.as_bytes()]
                .into_iter()
                .chain(headers),
        );
        let intention = Intention {
            request: self.state_key.seal(&parts),
            basis: self.basis.clone(),
        };
        WriteRecord {
            last: LastWrite {
                intention,
                generation,
                outcome: Outcome::Unknown,
            },
            key: self.key_of(request, generation),
            content: self.content_of(request),
            is_guarded: self.repetition == Repetition::Never,
            is_reported: self.is_left_to_handler(),
            answer: None,
            endpoint: Some(self.endpoint()),
            base: self.base(),
            name: Some(super::name_digest(&self.step.request.name)),
            follows_look_up: request.method == "POST" && self.run.has_looked(),
            is_shared: members_of(self.step, self.run).len() > 1,
            is_change: false,
            renewal: None,
        }
    }

    /// An earlier release has stored only the request, so its basis is known only if the run reads nothing.
    fn record_of_earlier_release(&self, stored: &HttpRequest) -> WriteRecord {
        let mut record = self.record(stored, 0);
        if self.run.has_answers() {
            record.last.intention.basis.clear();
        }
        record
    }

    /// The key of generation 0 is the one that all releases derive.
    fn key_of(&self, request: &HttpRequest, generation: u32) -> String {
        let (body, later) = (
            request.body.as_deref().unwrap_or_default(),
            generation.to_be_bytes(),
        );
        let parts = [HEADER, &self.place.purpose, &request.method, &request.url].map(str::as_bytes);
        let later = (generation > 0).then_some(&later[..]);
        (self.state_key).seal(&Vec::from_iter(
            parts.into_iter().chain([body]).chain(later),
        ))
    }

    /// Returns a stored request with the headers of the request that the handler has just returned.
    fn with_current_headers(&self, stored: HttpRequest) -> HttpRequest {
        let mut headers = self.request.headers.clone();
        headers.retain(|(name, _)| !name.eq_ignore_ascii_case("content-length"));
        HttpRequest { headers, ..stored }
    }

    /// Returns `None` if the text was sealed for another cause or with another key.
    fn open<T: DeserializeOwned>(&self, sealed: Option<&str>) -> Option<T> {
        serde_json::from_slice(&self.cipher.open(&self.place.purpose, sealed?)?).ok()
    }
}

fn has_own_key(request: &HttpRequest) -> bool {
    (request.headers.iter()).any(|(name, _)| name.eq_ignore_ascii_case(HEADER))
}

fn result_of(name: &str, response: HttpResponse, now: Timestamp) -> RequestResult {
    RequestResult {
        request_name: name.to_owned(),
        sink: SinkName::Http,
        is_declarative: false,
        query_objects: Vec::new(),
        created: now,
        finished: Some(now),
        error: None,
        http_response: Some(response),
    }
}
