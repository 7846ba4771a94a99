//! The spec of a LoadTest, and its validation.

use std::task::Poll;

use serde::{Deserialize, Serialize};
use testplane::{Conclusion, Context, Phase, Resource, TeardownSpec};

use crate::checks::CheckSpec;
use crate::injection::Injection;
use crate::load_spec::LoadSpec;
use crate::target::TargetSpec;

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Spec {
    pub target: TargetSpec,
    pub workload: Workload,
    pub load: Option<LoadSpec>,
    expectations: Option<CheckSpec>,
    /// Another name for `expectations`.
    pub health_check: Option<CheckSpec>,
    /// The duration of the test. If zero, the test runs until its load is over. If it also has no load, it runs until it fails or a user
    /// cancels it.
    pub duration_seconds: u32,
    #[serde(flatten)]
    pub teardown: TeardownSpec,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Workload {
    pub env_injection: Vec<Injection>,
    pub resources: Vec<Resource>,
}

impl Spec {
    /// Returns the periodic check.
    pub fn periodic_check(&self) -> CheckSpec {
        let given = self.health_check.as_ref().or(self.expectations.as_ref());
        given.cloned().unwrap_or_default()
    }

    fn check(&self, context: &Context<'_>) -> Result<(), Conclusion> {
        let locate = |location: &str, checked: Result<(), String>| {
            checked.map_err(|error| Conclusion::invalid(error).at(location))
        };
        locate("target", self.target.step().check())?;
        locate(
            "workload",
            self.workload.resources.iter().try_for_each(Resource::check),
        )?;
        locate("load", self.load.iter().try_for_each(LoadSpec::check))?;
        match (&self.expectations, &self.health_check) {
            (Some(_), Some(_)) => {
                return Err(Conclusion::invalid(
                    "healthCheck is another name for expectations; set only one of them",
                ));
            }
            (Some(check), None) => locate("expectations", check.expectations.check())?,
            (None, Some(check)) => locate("healthCheck", check.expectations.check())?,
            (None, None) => {}
        }
        let finally = self.teardown.finally.all(context);
        finally
            .iter()
            .try_for_each(|step| locate(&step.name, step.check()))
    }
}

/// The first phase. It ends an invalid test before the test writes anything.
#[derive(Default, Serialize, Deserialize)]
pub struct Pending {}

impl Phase for Pending {
    type Spec = Spec;

    fn advance(&mut self, spec: &Spec, context: &mut Context<'_>) -> Poll<&'static str> {
        if let Err(error) = spec.check(context) {
            return Poll::Ready(context.report_end(&error));
        }
        context.report_start();
        Poll::Ready("Initializing")
    }
}
