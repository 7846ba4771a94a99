//! Determines what to move.

use std::collections::BTreeMap;

use configurator_sdk::{HandlerError, Input, Output};
use serde_json::{Value, json};

use crate::cloud::{Cloud, QueryOutcome};
use crate::inventory::{self, Account, Instances, Vpc};
use crate::subnets::matching;

/// Records in the status the account's identity, the instances to move, and the mapping from source subnets to target subnets.
///
/// # Errors
/// Fails if a network does not exist, or the handler finds no instance to move.
pub fn initialize(input: &Input) -> Result<Output, HandlerError> {
    let cloud = Cloud::of(input)?;
    let spec = &cloud.spec;
    let queries = [
        "/account".to_owned(),
        inventory::vpc(&spec.src_vpc_id),
        inventory::vpc(&spec.dst_vpc_id),
        inventory::instances(spec),
    ];
    let [account, from, to, instances] = match cloud.query(&queries)? {
        QueryOutcome::Pending(output) => return Ok(*output),
        QueryOutcome::Ready(responses) => responses,
    };
    let account: Account = account.read()?;
    let (from, to): (Vpc, Vpc) = (from.read()?, to.read()?);
    let Instances { instances } = instances.read()?;
    if instances.is_empty() {
        let message = format!(
            "found no instance to move in {}; check spec.srcVpcId and spec.instances",
            spec.src_vpc_id
        );
        return Err(HandlerError::fatal(message));
    }
    let instances = instances.iter().map(|instance| {
        let details =
            json!({"state": "Pending", "vpcId": instance.vpc_id, "ip": instance.primary_ip()});
        (instance.id.as_str(), details)
    });
    let instances: BTreeMap<&str, Value> = instances.collect();
    let pairs = matching(&from, &to, spec.keep_ips);
    let subnets = from.subnets.iter().map(|subnet| {
        let new = pairs.get(subnet.id.as_str()).copied().flatten();
        let details = json!({"cidr": subnet.cidr, "zone": subnet.zone, "dstSubnetId": new});
        (subnet.id.as_str(), details)
    });
    let subnets: BTreeMap<&str, Value> = subnets.collect();
    Ok(Output::new().status(json!({
        "uin": account.uin,
        "instances": instances,
        "subnets": subnets,
        "confirmed": false,
    })))
}
