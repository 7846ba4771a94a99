//! Checks of the networks.

use configurator_sdk::{HandlerError, Input, Output};

use crate::check::check;
use crate::inventory::{self, Addresses, Instances, Vpc};
use crate::resource::{MoveToVpc, Spec};
use crate::subnets::matching;

/// Checks that both networks exist, belong to the account, and are in the region.
///
/// # Errors
/// Fails fatally if a network does not meet these conditions.
pub fn vpc_app_id(input: &Input) -> Result<Output, HandlerError> {
    check(input, vpc_queries, |spec, responses| {
        for (response, id) in responses
            .into_iter()
            .zip([&spec.src_vpc_id, &spec.dst_vpc_id])
        {
            let Some(vpc) = response.found::<Vpc>()? else {
                return Ok(Some(format!(
                    "the network {id} does not exist; correct its ID in the spec"
                )));
            };
            if vpc.app_id != spec.app_id {
                return Ok(Some(format!(
                    "{id} belongs to the account {}; use a network of the account in spec.appId",
                    vpc.app_id
                )));
            }
            if vpc.region != spec.region {
                return Ok(Some(format!(
                    "{id} is in the region {}, but spec.region is {}",
                    vpc.region, spec.region
                )));
            }
        }
        Ok(None)
    })
}

/// Checks that each subnet of the source network has a matching subnet in the target network.
///
/// # Errors
/// Fails fatally if a subnet has no match.
pub fn cidr(input: &Input) -> Result<Output, HandlerError> {
    check(input, vpc_queries, |spec, [from, to]| {
        let (from, to): (Vpc, Vpc) = (from.read()?, to.read()?);
        let pairs = matching(&from, &to, spec.keep_ips);
        let unmatched = from
            .subnets
            .iter()
            .filter(|subnet| pairs.get(subnet.id.as_str()).copied().flatten().is_none());
        let unmatched =
            unmatched.map(|subnet| format!("{} ({}, {})", subnet.id, subnet.cidr, subnet.zone));
        let unmatched: Vec<String> = unmatched.collect();
        Ok((!unmatched.is_empty()).then(|| {
            let needs = match spec.keep_ips {
                true => "in the same zone and with the same addresses",
                false => "in the same zone",
            };
            format!(
                "{} has no subnet {needs} as {}",
                to.id,
                unmatched.join(", ")
            )
        }))
    })
}

/// Checks that the addresses to keep are free in the target network. Passes at once if the move does not keep addresses.
///
/// # Errors
/// Fails fatally if an address is in use.
pub fn ips_not_occupied(input: &Input) -> Result<Output, HandlerError> {
    if !MoveToVpc::of(input)?.spec.keep_ips {
        return Ok(Output::new());
    }
    let queries = |spec: &Spec| {
        let taken = format!("/vpcs/{}/addresses", spec.dst_vpc_id);
        [inventory::instances(spec), taken]
    };
    check(input, queries, |_, [instances, taken]| {
        let Instances { instances } = instances.read()?;
        let Addresses { addresses } = taken.read()?;
        let interfaces = instances.iter().flat_map(|instance| &instance.interfaces);
        let taken = interfaces
            .map(|interface| interface.ip.as_str())
            .filter(|ip| addresses.iter().any(|taken| taken == ip));
        let taken: Vec<&str> = taken.collect();
        Ok((!taken.is_empty()).then(|| {
            format!(
                "the target network already uses {}; \
                release these addresses, or set spec.keepIps to false",
                taken.join(", ")
            )
        }))
    })
}

fn vpc_queries(spec: &Spec) -> [String; 2] {
    [&spec.src_vpc_id, &spec.dst_vpc_id].map(|id| inventory::vpc(id))
}
