//! Creates the network interfaces in the target network.

use configurator_sdk::{HandlerError, Input, Output};
use serde::Deserialize;
use serde_json::{Value, json};

use crate::cloud::{Cloud, QueryOutcome};
use crate::inventory::{self, Instance, Instances, Vpc};
use crate::operations::{Job, Notes, StepOutcome, execute};
use crate::plan::{Move, Plan, Replacement};
use crate::subnets::matching;

/// Plans the move, and creates an interface in the target network for each secondary interface of an instance. The plan is the output of
/// the step.
///
/// # Errors
/// Fails if the handler cannot create the plan. See also [`execute`].
pub fn clone_enis(input: &Input) -> Result<Output, HandlerError> {
    let cloud = Cloud::of(input)?;
    let mut notes = Notes::of(input)?;
    let plan = match notes.plan.take() {
        Some(plan) => plan,
        None => match build_plan(&cloud)? {
            Ok(plan) => plan,
            Err(pending) => return Ok(*pending),
        },
    };
    let jobs = plan.replacements().map(|item| Job {
        object: item.old.clone(),
        path: "/interfaces".to_owned(),
        body: json!({"subnetId": item.subnet, "ip": item.ip}),
    });
    let jobs: Vec<Job> = jobs.collect();
    notes.plan = Some(plan.clone());
    let (created, output) = match execute(&cloud, notes, &jobs)? {
        StepOutcome::Pending(output) => return Ok(*output),
        StepOutcome::Done { results, output } => (results, output),
    };
    #[derive(Deserialize)]
    struct CreatedInterface {
        id: String,
        ip: String,
    }
    let mut plan = plan;
    let replacements = plan.moves.iter_mut().flat_map(|item| &mut item.interfaces);
    for item in replacements {
        let created = created.get(&item.old).cloned().unwrap_or_default();
        let CreatedInterface { id, ip } = serde_json::from_value(created)?;
        item.new = Some(id);
        item.ip = Some(ip);
    }
    let states = plan.moves.iter().map(|item| {
        let interfaces = item.interfaces.iter().map(|item| {
            let details =
                json!({"new": item.new, "ip": item.ip, "publicAddress": item.public_address});
            (item.old.clone(), details)
        });
        let interfaces: serde_json::Map<String, Value> = interfaces.collect();
        (
            item.instance.clone(),
            json!({"state": "Cloned", "interfaces": interfaces}),
        )
    });
    let states: serde_json::Map<String, Value> = states.collect();
    Ok(output
        .status(json!({ "instances": states }))
        .output(serde_json::to_string(&plan)?))
}

/// Returns the plan, or an output that requests the data needed for the plan.
fn build_plan(cloud: &Cloud<'_>) -> Result<Result<Plan, Box<Output>>, HandlerError> {
    let spec = &cloud.spec;
    let queries = [
        inventory::vpc(&spec.src_vpc_id),
        inventory::vpc(&spec.dst_vpc_id),
        inventory::instances(spec),
    ];
    let [from, to, instances] = match cloud.query(&queries)? {
        QueryOutcome::Pending(output) => return Ok(Err(output)),
        QueryOutcome::Ready(responses) => responses,
    };
    let (from, to): (Vpc, Vpc) = (from.read()?, to.read()?);
    let Instances { instances } = instances.read()?;
    let pairs = matching(&from, &to, spec.keep_ips);
    let target_subnet = |subnet: &str| {
        let new = pairs.get(subnet).copied().flatten();
        new.map(str::to_owned).ok_or_else(|| {
            HandlerError::fatal(format!(
                "no subnet of {} matches {subnet}; create one",
                to.id
            ))
        })
    };
    let plan_move = |instance: &Instance| {
        let secondary = instance
            .interfaces
            .iter()
            .filter(|interface| !interface.is_first);
        let interfaces = secondary.map(|interface| {
            Ok(Replacement {
                old: interface.id.clone(),
                subnet: target_subnet(&interface.subnet_id)?,
                ip: spec.keep_ips.then(|| interface.ip.clone()),
                new: None,
                public_address: interface.public_address.clone(),
            })
        });
        Ok(Move {
            instance: instance.id.clone(),
            subnet: target_subnet(&instance.subnet_id)?,
            ip: instance
                .primary_ip()
                .filter(|_| spec.keep_ips)
                .map(str::to_owned),
            interfaces: interfaces.collect::<Result<_, HandlerError>>()?,
        })
    };
    let in_source = instances
        .iter()
        .filter(|instance| instance.vpc_id == from.id);
    let moves = in_source
        .map(plan_move)
        .collect::<Result<_, HandlerError>>()?;
    Ok(Ok(Plan { moves }))
}
