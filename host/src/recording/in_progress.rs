//! A recording in progress. The host knows all secrets of a run only when the recording ends.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use configurator_core::desired::PipelinePlan;
use configurator_core::document::Document;
use configurator_core::handler::{CallFault, CallLimits, HandlerInput, HandlerOutput};
use configurator_core::result::RequestResult;
use configurator_guest::log::no_log;
use configurator_guest::module::Module;
use configurator_guest::runtime::GuestRuntime;
use configurator_tasks::mutex::lock;
use futures::FutureExt as _;

use super::charts::ReleaseSecrets;
use super::parts::{self, Part};
use super::placeholder::{Placeholders, ReplaceError, Replacer};
use super::recorder::Recorder;
use super::{RecordedCall, Recording, masks, random_values, result_as_json, stored_result};
use crate::effects::call_mode::CallMode;

/// The maximum number of calls per recording. Pipelines can make thousands in one run, and each call keeps its input and output in memory.
const MAX_CALLS: usize = 128;

/// The original calls of a run, with their modules and secrets. They stay in memory until the run ends, because a value that a call saw may
/// later turn out to be secret.
pub(crate) struct RecordingInProgress<M> {
    recorder: Arc<Recorder>,
    placeholders: Placeholders,
    /// The responses of the secret store from before the first call, and the notes of the run's redactor.
    known: Vec<Document>,
    recording: Recording,
    calls: Vec<OriginalCall<M>>,
}

struct OriginalCall<M> {
    handler: String,
    module: M,
    digest: Option<String>,
    input: Arc<HandlerInput>,
    result: Result<HandlerOutput, CallFault>,
    results: Vec<RequestResult>,
    /// True if the call had a key for secure random numbers. A replay has only the seed.
    is_keyed: bool,
    /// The result of the same call without the key, if that result differs.
    seeded_result: Option<Result<HandlerOutput, CallFault>>,
}

impl<M: Clone + Send + 'static> RecordingInProgress<M> {
    pub(super) fn new(recorder: Arc<Recorder>, key: [u8; 32], recording: Recording) -> Self {
        Self {
            recorder,
            placeholders: Placeholders::new(key),
            known: Vec::new(),
            recording,
            calls: Vec::new(),
        }
    }

    /// Keeps earlier responses from the secret store, or notes of the redactor. Their placeholders take too long to derive on an async thread.
    pub(crate) fn learn<'a>(&mut self, responses: impl IntoIterator<Item = &'a Document>) {
        self.known.extend(responses.into_iter().cloned());
    }

    /// Returns whether the recording cannot hold another call.
    pub(crate) fn is_full(&self) -> bool {
        self.calls.len() >= MAX_CALLS
    }

    /// Adds a call. `digest` is set if the call's module is one of `spec.modules`.
    pub(crate) fn add_call(
        &mut self,
        handler: &str,
        module: &M,
        digest: Option<&str>,
        input: &Arc<HandlerInput>,
        result: &Result<HandlerOutput, CallFault>,
    ) {
        self.calls.push(OriginalCall {
            handler: handler.to_owned(),
            module: module.clone(),
            digest: digest.map(str::to_owned),
            input: input.clone(),
            result: result.clone(),
            results: Vec::new(),
            is_keyed: false,
            seeded_result: None,
        });
    }

    /// Records that the last call had a key for secure random numbers.
    pub(crate) fn mark_keyed(&mut self) {
        if let Some(call) = self.calls.last_mut() {
            call.is_keyed = true;
        }
    }

    /// Records the request results of the last call.
    pub(crate) fn results(&mut self, results: &[RequestResult]) {
        if let Some(call) = self.calls.last_mut() {
            call.results = results.to_vec();
        }
    }

    /// Ends the recording and replaces all secrets with placeholders. Returns `None` if the run called no handler, or if replacing a secret
    /// fails.
    pub(crate) async fn end(self, end: &str) -> Option<EndedRecording<M>> {
        if self.calls.is_empty() {
            return None;
        }
        let (configurator, run) = (
            self.recording.configurator.clone(),
            self.recording.run.clone(),
        );
        let end = end.to_owned();
        // Parsing and serializing the documents would block the runtime.
        let cleaned = tokio::task::spawn_blocking(move || self.replace_secrets(end));
        match cleaned.await.unwrap_or(Err(ReplaceError)) {
            Ok(ended) => Some(ended),
            Err(error) => {
                tracing::warn!(%configurator, run, "a run is not recorded: {error}");
                None
            }
        }
    }

    /// Collects the random values of these calls and of the answers to their writes, and those of earlier calls for the same objects.
    fn learn_random_values(&mut self) -> Result<(), ReplaceError> {
        let (recent, uids) = (&self.recorder.random_values, &self.recording.uids);
        let mut all: Vec<Document> = uids.iter().flat_map(|uid| lock(recent).of(uid)).collect();
        for call in &self.calls {
            let mut values = BTreeSet::new();
            if let Some(seeded) = &call.seeded_result {
                let (live, seeded) = (result_as_json(&call.result), result_as_json(seeded));
                values.extend(random_values::find(&live, &seeded));
            }
            if let Ok(output) = &call.result {
                // A name or a uid that the call has received is no news.
                let mut answered = super::answers::credentials(output, &call.results);
                if !answered.is_empty() {
                    let received = serde_json::to_string(&call.input.resource_object);
                    let received = received.map_err(|_| ReplaceError)?;
                    answered.retain(|text| !received.contains(text));
                }
                values.extend(answered);
            }
            if !values.is_empty() {
                let values = Document::of(&values).map_err(|_| ReplaceError)?;
                lock(recent).add(uids, &values);
                all.push(values);
            }
        }
        // The objects of a batch share their values.
        all.sort_by(|left, right| left.as_str().cmp(right.as_str()));
        all.dedup();
        for values in &mut all {
            self.placeholders.learn(&Part::Secret(values));
        }
        Ok(())
    }

    fn replace_secrets(mut self, end: String) -> Result<EndedRecording<M>, ReplaceError> {
        let mut release = ReleaseSecrets::default();
        for call in &self.calls {
            if let Ok(output) = &call.result {
                release.observe(&call.handler, output, &call.results);
            }
        }
        if release.are_unknown() {
            return Err(ReplaceError);
        }
        self.placeholders.learn_responses(&self.known);
        let mut inputs = Vec::new();
        for call in &mut self.calls {
            let mut input = HandlerInput::clone(&call.input);
            let parts = parts::of_input(&mut input)
                .into_iter()
                .chain(parts::of_results(&mut call.results))
                .chain(parts::of_call_result(&mut call.result));
            parts.for_each(|part| self.placeholders.learn(&part));
            inputs.push(input);
        }
        self.learn_random_values()?;
        self.placeholders.learn_notes(&self.known);
        let replacer = self.placeholders.into_replacer();
        let mut waiting = VecDeque::new();
        let mut recording = self.recording;
        for (index, (mut call, mut input)) in self.calls.into_iter().zip(inputs).enumerate() {
            for part in parts::of_input(&mut input) {
                replacer.replace(part)?;
            }
            for part in parts::of_results(&mut call.results) {
                replacer.replace(part)?;
            }
            let has_placeholders = repeated_plan_source(&recording.calls, &input).is_some()
                || call.seeded_result.is_some()
                || input != *call.input
                || is_in_result(&replacer, &mut call.result);
            let result = match has_placeholders {
                false => call.result,
                true => {
                    // Change the seed, so that a replay cannot reproduce the handler's random values.
                    input.context.seed = replacer.seed(input.context.seed);
                    waiting.push_back((index, call.module));
                    Err(CallFault::Host {
                        message: "the host could not repeat the call".into(),
                    })
                }
            };
            recording.calls.push(RecordedCall {
                handler: call.handler,
                module: call.digest,
                input,
                result,
                results: call.results,
                has_placeholders,
            });
        }
        recording.end = end;
        Ok(EndedRecording {
            recorder: self.recorder,
            replacer,
            recording,
            waiting,
            replaced: Ok(()),
        })
    }
}

impl RecordingInProgress<Arc<Module>> {
    /// Writes the recording now, or adds the write to the recorder's backlog.
    pub(crate) async fn finish(self, end: &'static str, guest: GuestRuntime, mode: CallMode) {
        let recorder = self.recorder.clone();
        recorder
            .schedule(self.write(end, guest, mode).boxed())
            .await;
    }

    /// Writes the recording. First repeats each call that had a random key without the key, and each call that involved secrets with
    /// placeholders. Each repeated call has a fresh instance.
    async fn write(mut self, end: &'static str, guest: GuestRuntime, mode: CallMode) {
        let limits = CallLimits {
            instance_calls: 1,
            ..self.recording.limits
        };
        for call in &mut self.calls {
            if call.is_keyed {
                let (module, handler, input) = (&call.module, &call.handler, &call.input);
                let seeded = mode
                    .call(&guest, module, handler, input, limits, no_log())
                    .await
                    .result;
                call.seeded_result = (seeded != call.result).then_some(seeded);
            }
        }
        let Some(mut ended) = self.end(end).await else {
            return;
        };
        while let Some(RepeatCall {
            index,
            handler,
            module,
            input,
        }) = ended.next_call()
        {
            let report = mode
                .call(&guest, &module, &handler, &input, limits, no_log())
                .await;
            ended.set_result(index, report.result);
        }
        ended.save().await;
    }
}

/// Returns the previous call if the host repeats that call with placeholders and `input` contains the plan that the call edited. That plan
/// may hold values derived from a secret. A search cannot find such values, so the recording rebuilds the plan.
fn repeated_plan_source<'a>(
    earlier: &'a [RecordedCall],
    input: &HandlerInput,
) -> Option<&'a RecordedCall> {
    let has_edits = *input.plan.as_ref()? != PipelinePlan::default();
    earlier
        .last()
        .filter(|call| has_edits && call.has_placeholders)
}

/// Returns whether a handler's result contains a secret. The input of a command counts as one.
fn is_in_result(replacer: &Replacer, result: &mut Result<HandlerOutput, CallFault>) -> bool {
    if let Ok(output) = result {
        let mut parts = parts::of_output(output).into_iter();
        // Check bodies directly, because JSON encodes binary bodies as numbers.
        if parts.any(|part| match part {
            Part::Body(body) => replacer.has_secret(body),
            other => matches!(other, Part::Stdin(_)),
        }) {
            return true;
        }
    }
    serde_json::to_value(result).map_or(true, |value| replacer.has_secret_in_value(&value))
}

/// A recording that has ended. The host must repeat the calls that involved secrets, with placeholders. The recording keeps the repeated
/// calls, which replay like any other call and do not depend on the secrets.
pub(crate) struct EndedRecording<M> {
    recorder: Arc<Recorder>,
    replacer: Replacer,
    recording: Recording,
    waiting: VecDeque<(usize, M)>,
    /// Whether the secrets in the plans of the repeated calls could be replaced.
    replaced: Result<(), ReplaceError>,
}

/// A call that the host must repeat with placeholders.
pub(crate) struct RepeatCall<M> {
    pub(crate) index: usize,
    pub(crate) handler: String,
    pub(crate) module: M,
    pub(crate) input: Arc<HandlerInput>,
}

impl<M: Send + 'static> EndedRecording<M> {
    /// Returns the next call to repeat.
    pub(crate) fn next_call(&mut self) -> Option<RepeatCall<M>> {
        let (index, module) = self.waiting.pop_front()?;
        let (call, earlier) = self.recording.calls.get_mut(..=index)?.split_last_mut()?;
        if let Some(editor) = repeated_plan_source(earlier, &call.input) {
            let edit = stored_result(&editor.input, editor.result.clone()).unwrap_or_default();
            call.input.plan = editor.input.plan.clone().map(|plan| plan.edited_by(edit));
            let mut parts = call.input.plan.iter_mut().flat_map(parts::of_plan);
            self.replaced =
                (self.replaced).and(parts.try_for_each(|part| self.replacer.replace(part)));
        }
        Some(RepeatCall {
            index,
            handler: call.handler.clone(),
            module,
            input: Arc::new(call.input.clone()),
        })
    }

    /// Records the result of a repeated call.
    pub(crate) fn set_result(&mut self, index: usize, result: Result<HandlerOutput, CallFault>) {
        if let Some(call) = self.recording.calls.get_mut(index) {
            call.result = result;
        }
        super::read_names::follow_repeated_call(
            self.recording.calls.get_mut(index..).unwrap_or_default(),
        );
    }

    /// Writes the recording.
    pub(crate) async fn save(mut self) {
        let written = tokio::task::spawn_blocking(move || match self.seal() {
            Ok(()) => self.recorder.save(&self.recording),
            Err(error) => {
                let Recording {
                    configurator, run, ..
                } = &self.recording;
                tracing::warn!(%configurator, run, "a run is not recorded: {error}");
            }
        });
        let _ = written.await;
    }

    /// Gives the calls their stored form.
    fn seal(&mut self) -> Result<(), ReplaceError> {
        self.replaced?;
        if has_secret_names(&self.replacer, &mut self.recording.calls) {
            return Err(ReplaceError);
        }
        let Recording {
            calls, computed, ..
        } = &mut self.recording;
        *computed = masks::find_computed(calls, &self.replacer);
        masks::seal(calls, computed)
    }
}

/// Returns whether a module chose a name that contains a secret. The recorder never replaces names, because handlers look up results by
/// name. A name that the call with placeholders also produces does not count as secret.
fn has_secret_names(replacer: &Replacer, calls: &mut [RecordedCall]) -> bool {
    let mut known = BTreeSet::new();
    for call in &mut *calls {
        let parts = parts::of_call_result(&mut call.result);
        known.extend(parts.into_iter().filter_map(name_of).map(str::to_owned));
    }
    calls.iter_mut().any(|call| {
        let parts = parts::of_input(&mut call.input).into_iter();
        let mut names = parts
            .chain(parts::of_results(&mut call.results))
            .filter_map(name_of);
        names.any(|name| replacer.has_secret(name) && !known.contains(name))
    })
}

fn name_of(part: Part<'_>) -> Option<&str> {
    match part {
        Part::Name(name) => Some(name),
        Part::Document(_)
        | Part::SecretResponse(_)
        | Part::Secret(_)
        | Part::KubernetesSecret(_)
        | Part::Output(_)
        | Part::Stdin(_)
        | Part::Text(_)
        | Part::SecretBody(..)
        | Part::Body(_) => None,
    }
}

#[cfg(test)]
mod tests;
