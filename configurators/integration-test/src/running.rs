//! Runs the rounds of a test (its passes through the steps), and keeps their history.

use std::collections::VecDeque;
use std::task::{Poll, ready};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use testplane::{Conclusion, Context, Failure, Millis, Phase, Verdict, seconds};

use crate::round::Round;
use crate::spec::Spec;

/// The number of rounds that the status shows.
const HISTORY: usize = 10;
/// The shortest wait between two rounds. It keeps a test without a limit from busy-looping.
const MIN_DELAY: Millis = 100;

#[derive(Default, Serialize, Deserialize)]
pub struct Running {
    round: Option<Round>,
    next_round: Millis,
    history: VecDeque<Value>,
    stats: Stats,
    /// The most severe failure so far. Among equally severe failures, the first one wins.
    failure: Option<Conclusion>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Stats {
    total_rounds: usize,
    succeeded_rounds: usize,
    failed_rounds: usize,
    flaky_rounds: usize,
}

impl Phase for Running {
    type Spec = Spec;

    fn advance(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<&'static str> {
        loop {
            if !context.clock().has_reached(self.next_round) {
                return Poll::Pending;
            }
            let number = self.stats.total_rounds + 1;
            let round = self
                .round
                .get_or_insert_with(|| start(number, spec, context));
            let failure = ready!(round.advance(spec, context));
            self.record(spec, failure, context);
            let delay = spec.repeat.as_ref().map_or(0, |r| r.delay_between_rounds);
            self.next_round = context.clock().now() + seconds(delay).max(MIN_DELAY);
            if self.is_finished(spec) {
                return Poll::Ready(context.report_end(&self.conclusion()));
            }
        }
    }
}

/// Starts the round with this number, which counts from 1.
fn start(number: usize, spec: &Spec, context: &mut Context<'_>) -> Round {
    if number == 1 {
        context.report_start();
        context.set_status("completedRounds", 0);
    }
    context.set_status("currentRound", number);
    context.variables().set("test", "round", number);
    for (name, value) in spec.combination(number - 1) {
        context.variables().set("matrix", &name, value);
    }
    Round::start(context)
}

impl Running {
    /// Ends the current round.
    fn record(&mut self, spec: &Spec, failure: Option<Failure>, context: &mut Context<'_>) {
        let round = self.round.take().unwrap_or_default();
        let stats = &mut self.stats;
        let matrix = spec.combination(stats.total_rounds);
        stats.total_rounds += 1;
        stats.succeeded_rounds += usize::from(failure.is_none());
        stats.failed_rounds += usize::from(failure.is_some());
        stats.flaky_rounds += usize::from(round.steps.is_flaky());
        self.history.push_back(json!({
            "round": stats.total_rounds,
            "matrix": matrix,
            "startedAt": round.started_at,
            "finishedAt": context.clock().timestamp(),
            "durationSeconds": (context.clock().now() - round.started) / 1_000,
            "succeeded": failure.is_none(),
            "failedStep": failure.as_ref().map_or("", |failure| &failure.step),
            "stepCount": spec.steps.count(),
            "succeededSteps": round.steps.passed(),
        }));
        self.history
            .drain(..self.history.len().saturating_sub(HISTORY));
        context.set_status("roundHistory", &self.history);
        context.set_status("completedRounds", stats.total_rounds);
        context.set_status("flaky", stats.flaky_rounds > 0);
        context.set_status("aggregateStats", &stats);
        if let Some(Failure { conclusion, .. }) = failure
            && Some(conclusion.verdict) > self.failure.as_ref().map(|worst| worst.verdict)
        {
            self.failure = Some(match spec.repeat.is_some() || !matrix.is_empty() {
                true => conclusion.at(&format!("round {}", stats.total_rounds)),
                false => conclusion,
            });
        }
    }

    fn is_finished(&self, spec: &Spec) -> bool {
        let passes = self.stats.total_rounds / spec.combinations().max(1);
        let is_invalid = (self.failure.as_ref()).is_some_and(|f| f.reason == "InvalidSpec");
        is_invalid
            || spec.repeat.as_ref().map_or(passes >= 1, |repeat| {
                (repeat.count > 0 && passes >= repeat.count as usize)
                    || (repeat.max_duration_seconds > 0
                        && self.next_round >= seconds(repeat.max_duration_seconds))
                    || (repeat.until_failure && self.failure.is_some())
            })
    }

    fn conclusion(&self) -> Conclusion {
        let passed = |reason, message| Conclusion::new(Verdict::Passed, reason, message);
        match (&self.failure, self.stats.flaky_rounds) {
            (Some(failure), _) => failure.clone(),
            (None, 0) => passed("Succeeded", "all steps passed"),
            (None, _) => passed("Flaky", "all steps passed, but some only after a retry"),
        }
    }
}
