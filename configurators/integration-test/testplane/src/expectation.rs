//! Expectations, and their evaluation.

use std::collections::BTreeSet;

use configurator_sdk::http::Http;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::client::Client;
use crate::conclusion::{Conclusion, Stall, Verdict, all, truncate_message};
use crate::context::Context;
use crate::function::{Finding, Function, Quantifier, State};
use crate::resource::without_secret;
use crate::selector::Selector;
use crate::variables::has_reference;

/// A group of expectations. All items of `allOf` must pass. If `anyOf` has items, one of them must pass too.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Expectations {
    /// The expectations that must all pass.
    pub all_of: Vec<Expectation>,
    any_of: Vec<Expectation>,
    /// The forbidden conditions. If one of them passes, the test fails at once.
    pub(crate) never: Vec<Expectation>,
    /// The time within which the expectations must pass.
    pub timeout_seconds: Option<u32>,
    /// The time for which the expectations must keep passing.
    pub(crate) holds_seconds: u32,
}

/// A call of a built-in function, or of a webhook.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Expectation {
    function: String,
    params: Option<Value>,
    webhook: Option<String>,
    /// The objects to check, instead of those of the step.
    resource: Option<Selector>,
    quantifier: Quantifier,
}

/// The outcome of one expectation, as the status shows it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ExpectationResult {
    expect: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    params: Option<Value>,
    passed: bool,
    actual: String,
    message: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    diff: Vec<String>,
}

impl Expectations {
    /// Checks the functions and their parameters. If parameters contain variables, the test checks these parameters when it uses them.
    ///
    /// # Errors
    /// Describes the first error.
    pub fn check(&self) -> Result<(), String> {
        self.iter().try_for_each(Expectation::check)
    }

    fn iter(&self) -> impl Iterator<Item = &Expectation> {
        self.all_of.iter().chain(&self.any_of).chain(&self.never)
    }

    /// Returns the selectors of the expectations that set their own `resource`.
    pub(crate) fn selectors(&self) -> impl Iterator<Item = Selector> {
        self.iter()
            .filter_map(|expectation| expectation.resource.clone())
    }

    /// Takes the measurements that `RequestsMade` counts from, unless `scope` already has them.
    ///
    /// # Errors
    /// Returns [`Stall::Pending`] until the host responds. Fails if the host takes no measurements.
    pub fn start_counting(&self, scope: &str, context: &mut Context<'_>) -> Result<(), Stall> {
        let counting = self.iter().filter(|one| one.function == "RequestsMade");
        let functions =
            counting.filter_map(|one| Function::parse(&one.function, one.params.as_ref()).ok());
        let configurators =
            BTreeSet::from_iter(functions.filter_map(Function::counted_configurator));
        all(configurators
            .iter()
            .map(|name| context.baseline(scope, name)))
        .map(drop)
    }

    /// Returns whether there is nothing to evaluate.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.all_of.is_empty() && self.any_of.is_empty() && self.never.is_empty()
    }

    /// Returns whether the expectations need frequent checks, because a short-lived state can decide their outcome.
    pub(crate) const fn needs_frequent_checks(&self) -> bool {
        self.holds_seconds > 0 || !self.never.is_empty()
    }

    /// Evaluates every expectation once, and replaces `results`. `scope` is unique among the evaluations in progress.
    ///
    /// # Errors
    /// Returns a [`Stall`] unless the expectations pass. Returns [`Stall::Final`] if they can never pass.
    pub fn evaluate(
        &self,
        scope: &str,
        subjects: &[Selector],
        results: &mut Vec<ExpectationResult>,
        context: &mut Context<'_>,
    ) -> Result<(), Stall> {
        let findings = all(self.iter().enumerate().map(|(index, expectation)| {
            let name = format!("{scope}/{index}");
            let finding = expectation.evaluate((scope, &name), subjects, context)?;
            Ok((expectation, finding))
        }));
        if !matches!(findings, Err(Stall::Pending)) {
            context.client.forget(scope);
        }
        let mut findings = findings?;
        let (expected, never) = findings.split_at_mut(self.all_of.len() + self.any_of.len());
        never.iter_mut().for_each(|(_, finding)| finding.forbid());
        let (all_of, any_of) = expected.split_at(self.all_of.len());
        // The outcome is the worst finding among the required expectations and the best alternative.
        let best = any_of.iter().min_by_key(|(_, finding)| finding.state);
        let deciding = all_of.iter().chain(best).chain(&*never).rev();
        let worst = deciding.max_by_key(|(_, finding)| finding.state);
        let outcome = worst.map_or(Ok(()), |(expectation, finding)| {
            expectation.outcome_of(finding)
        });
        *results = findings.into_iter().map(ExpectationResult::of).collect();
        outcome
    }
}

impl Expectation {
    /// Returns the expectation that the objects of the step exist.
    #[must_use]
    pub fn exists() -> Self {
        Self {
            function: "ResourceExists".to_owned(),
            ..Self::default()
        }
    }

    /// Creates an expectation that calls a built-in function on the selected objects.
    pub(crate) fn of(function: &str, params: Value, resource: Selector) -> Self {
        Self {
            function: function.to_owned(),
            params: Some(params),
            resource: Some(resource),
            ..Self::default()
        }
    }

    fn check(&self) -> Result<(), String> {
        self.resource.iter().try_for_each(Selector::check)?;
        if self.webhook.is_some() {
            return Ok(());
        }
        match &self.params {
            Some(params)
                if has_reference(&params.to_string()) && Function::exists(&self.function) =>
            {
                Ok(())
            }
            params => Function::parse(&self.function, params.as_ref()).map(drop),
        }
    }

    fn evaluate(
        &self,
        (scope, name): (&str, &str),
        subjects: &[Selector],
        context: &mut Context<'_>,
    ) -> Result<Finding, Stall> {
        let subjects = self
            .resource
            .as_ref()
            .map_or(subjects, std::slice::from_ref);
        let found = match &self.webhook {
            Some(url) => self.call_webhook(name, url, subjects, &mut context.client),
            None => Function::parse(&self.function, self.params.as_ref())
                .map_err(Stall::invalid)?
                .evaluate((scope, name), subjects, self.quantifier, context),
        };
        match found {
            Err(Stall::Unmet(conclusion)) => Ok(Finding::new(State::Unknown, conclusion.message)),
            found => found,
        }
    }

    /// Posts the function, its parameters and the objects to a webhook. The objects are keyed by `Kind/name`.
    fn call_webhook(
        &self,
        name: &str,
        url: &str,
        subjects: &[Selector],
        client: &mut Client<'_>,
    ) -> Result<Finding, Stall> {
        #[derive(Deserialize)]
        struct WebhookResponse {
            passed: bool,
            #[serde(default)]
            message: String,
        }
        let objects = match client.response(name) {
            Some(_) => Vec::new(),
            None => all(subjects.iter().map(|subject| client.objects(subject)))?.concat(),
        };
        let state = Value::from_iter(objects.into_iter().map(|object| {
            let Selector { kind, name, .. } = Selector::of(&object);
            (format!("{kind}/{name}"), without_secret(object))
        }));
        let body = json!({"function": self.function, "params": self.params, "state": state});
        let post = Http::post(url)
            .only_reads()
            .header("content-type", "application/json");
        let response = client.http(name, post.body(body.to_string()))?;
        Ok(
            match (response.status, serde_json::from_str(&response.text)) {
                (200, Ok(WebhookResponse { passed, message })) => Finding::of(passed, message),
                (200, Err(error)) => Finding::new(
                    State::Unknown,
                    format!("the webhook's response is not {{passed, message}} in JSON: {error}"),
                ),
                (status, _) => Finding::new(
                    State::Unknown,
                    format!("the webhook responded with the status {status}, expected 200"),
                ),
            },
        )
    }

    fn outcome_of(&self, finding: &Finding) -> Result<(), Stall> {
        let message = format!("{}: {}", self.function, finding.message);
        let conclude = |verdict, reason| Conclusion::new(verdict, reason, &message);
        Err(match finding.state {
            State::Passed => return Ok(()),
            State::Unknown => Stall::Unmet(conclude(Verdict::Error, "EvaluationFailed")),
            State::NoData => Stall::Unmet(conclude(Verdict::Inconclusive, "NoData")),
            State::Unmet => Stall::unmet(&message),
            State::Impossible => Stall::Final(conclude(Verdict::Failed, "ExpectationsFailed")),
        })
    }
}

impl ExpectationResult {
    fn of((expectation, finding): (&Expectation, Finding)) -> Self {
        Self {
            expect: expectation.function.clone(),
            params: expectation.params.clone(),
            passed: finding.state == State::Passed,
            actual: truncate_message(&finding.actual),
            message: truncate_message(&finding.message),
            diff: finding.diff,
        }
    }
}
