//! Checks of the instances.

use configurator_sdk::{HandlerError, Input, Output};

use crate::check::check;
use crate::inventory::{self, Instance, Instances};
use crate::resource::Spec;

/// Checks that all named instances exist, and that all instances to move are running.
///
/// # Errors
/// Fails fatally if an instance is missing or not running.
pub fn state_running(input: &Input) -> Result<Output, HandlerError> {
    check_instances(input, |spec, found| {
        let is_absent = |id: &&String| !found.iter().any(|instance| instance.id == **id);
        let absent = spec.instances.iter().filter(is_absent).map(String::as_str);
        let stopped = found.iter().filter(|instance| !instance.is_running());
        let stopped = stopped.map(|instance| instance.id.as_str());
        let absent: Vec<&str> = absent.collect();
        let stopped: Vec<&str> = stopped.collect();
        match (absent.as_slice(), stopped.as_slice()) {
            ([], []) => None,
            ([], stopped) => Some(format!("instances not running: {}", stopped.join(", "))),
            (absent, []) => Some(format!("instances not found: {}", absent.join(", "))),
            (absent, stopped) => Some(format!(
                "instances not found: {}; not running: {}",
                absent.join(", "),
                stopped.join(", ")
            )),
        }
    })
}

/// Checks that all instances are in the source network.
///
/// # Errors
/// Fails fatally if an instance is in another network.
pub fn in_src_vpc(input: &Input) -> Result<Output, HandlerError> {
    check_instances(input, |spec, found| {
        let elsewhere = found
            .iter()
            .filter(|instance| instance.vpc_id != spec.src_vpc_id);
        let elsewhere = elsewhere.map(|instance| {
            format!(
                "the instance {} is in {}, outside the source network",
                instance.id, instance.vpc_id
            )
        });
        let elsewhere: Vec<String> = elsewhere.collect();
        (!elsewhere.is_empty()).then(|| elsewhere.join(", "))
    })
}

fn check_instances(
    input: &Input,
    find_problem: impl Fn(&Spec, &[Instance]) -> Option<String>,
) -> Result<Output, HandlerError> {
    let queries = |spec: &Spec| [inventory::instances(spec)];
    check(input, queries, |spec, [found]| {
        let Instances { instances } = found.read()?;
        Ok(find_problem(spec, &instances))
    })
}
