//! The spec of an IntegrationTest, and its validation.

use std::collections::{BTreeMap, BTreeSet};
use std::task::Poll;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use testplane::{Conclusion, Context, Expectations, Order, Phase, Steps, TeardownSpec, Verdict};

/// The maximum number of combinations of a matrix.
const MAX_COMBINATIONS: usize = 256;

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Spec {
    pub mode: Order,
    pub steps: Steps,
    /// The final expectations of each round.
    pub expectations: Expectations,
    pub catch: Steps,
    #[serde(flatten)]
    pub teardown: TeardownSpec,
    /// The repeat settings. If `None`, the test runs one round for each combination of the matrix.
    pub repeat: Option<Repeat>,
    matrix: BTreeMap<String, Vec<Value>>,
    /// The reason not to run the test.
    skip: Option<String>,
}

/// The conditions for starting another round. A limit of zero means no limit.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Repeat {
    /// The number of rounds for each combination of the matrix.
    pub count: u32,
    pub max_duration_seconds: u32,
    pub until_failure: bool,
    /// The delay between two rounds, in seconds.
    pub delay_between_rounds: u32,
}

impl Spec {
    /// Returns the number of combinations of the matrix. Returns 1 if the spec has no matrix.
    pub fn combinations(&self) -> usize {
        let sizes = self.matrix.values().map(Vec::len);
        sizes.fold(1, usize::saturating_mul)
    }

    /// Returns a combination of the matrix. The index wraps around after the last one.
    pub fn combination(&self, mut index: usize) -> Map<String, Value> {
        let mut combination = Map::new();
        for (name, values) in self.matrix.iter().rev() {
            let value = index
                .checked_rem(values.len())
                .and_then(|at| values.get(at));
            combination.extend(value.map(|value| (name.clone(), value.clone())));
            index /= values.len().max(1);
        }
        combination
    }

    fn check(&self, context: &Context<'_>) -> Result<(), Conclusion> {
        let [steps, catch, finally] =
            [&self.steps, &self.catch, &self.teardown.finally].map(|list| list.all(context));
        let combinations = self.combinations();
        if !(1..=MAX_COMBINATIONS).contains(&combinations) {
            return Err(Conclusion::invalid(format!(
                "the matrix has {combinations} combinations; it must have 1 to {MAX_COMBINATIONS}"
            )));
        }
        if steps.is_empty() && self.expectations.is_empty() {
            return Err(Conclusion::invalid(
                "the test is empty; add steps or expectations",
            ));
        }
        let mut names = BTreeSet::new();
        for step in steps.iter().chain(&*catch).chain(&*finally) {
            if !names.insert(&step.name) {
                return Err(Conclusion::invalid(format!(
                    "two steps are named {:?}; rename one",
                    step.name
                )));
            }
            step.check()
                .map_err(|error| Conclusion::invalid(error).at(&step.name))?;
        }
        let mut cleanup_steps = catch.iter().chain(&*finally);
        if let Some(step) = cleanup_steps.find(|step| step.fault.is_some()) {
            return Err(Conclusion::invalid(
                "a catch or finally step cannot inject a fault; move it to `steps`",
            )
            .at(&step.name));
        }
        let checked = self.expectations.check();
        checked.map_err(|error| Conclusion::invalid(error).at("expectations"))
    }
}

/// The first phase. It ends a test that is invalid or skipped, before the test writes anything.
#[derive(Default, Serialize, Deserialize)]
pub struct Pending {}

impl Phase for Pending {
    type Spec = Spec;

    fn advance(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<&'static str> {
        Poll::Ready(match (spec.check(context), &spec.skip) {
            (Err(error), _) => context.report_end(&error),
            (Ok(()), Some(reason)) => {
                context.report_end(&Conclusion::new(Verdict::Skipped, "Skipped", reason))
            }
            (Ok(()), None) => "Running",
        })
    }
}
