//! The resources that the cloud API reports.

use serde::Deserialize;

use crate::resource::Spec;

/// The owner of an access key.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Account {
    /// The account ID.
    pub app_id: String,
    /// The identity of the key holder.
    pub uin: String,
}

/// A private network.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Vpc {
    /// The ID of the network.
    pub id: String,
    /// The account that the network belongs to.
    pub app_id: String,
    /// The region of the network.
    pub region: String,
    /// The subnets of the network.
    pub subnets: Vec<Subnet>,
}

/// A subnet of a private network.
#[derive(Debug, Deserialize)]
pub struct Subnet {
    /// The ID of the subnet.
    pub id: String,
    /// The address range of the subnet.
    pub cidr: String,
    /// The zone within the region.
    pub zone: String,
}

/// The response to a query for instances.
#[derive(Debug, Deserialize)]
pub struct Instances {
    /// The matching instances.
    pub instances: Vec<Instance>,
}

/// A virtual machine.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Instance {
    /// The ID of the instance.
    pub id: String,
    /// The state, such as `RUNNING`.
    pub state: String,
    /// The network that the instance is in.
    pub vpc_id: String,
    /// The subnet of the instance's primary interface.
    pub subnet_id: String,
    /// The network interfaces of the instance.
    pub interfaces: Vec<Interface>,
}

/// A network interface.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Interface {
    /// The ID of the interface.
    pub id: String,
    /// The private address of the interface.
    pub ip: String,
    /// The subnet that the interface is in.
    pub subnet_id: String,
    /// True for the primary interface, which the cloud creates and moves together with the instance.
    pub is_first: bool,
    /// The public address that is bound to the interface.
    pub public_address: Option<String>,
}

/// The addresses that are in use in a network.
#[derive(Debug, Deserialize)]
pub struct Addresses {
    /// The private addresses.
    pub addresses: Vec<String>,
}

impl Instance {
    /// Returns whether the instance is running.
    pub fn is_running(&self) -> bool {
        self.state == "RUNNING"
    }

    /// Returns the address of the primary interface.
    pub fn primary_ip(&self) -> Option<&str> {
        let first = self.interfaces.iter().find(|interface| interface.is_first);
        first.map(|interface| interface.ip.as_str())
    }
}

/// Returns the query path for the instances to move.
pub fn instances(spec: &Spec) -> String {
    if spec.instances.is_empty() {
        format!("/instances?vpc={}", spec.src_vpc_id)
    } else {
        format!("/instances?ids={}", spec.instances.join(","))
    }
}

/// Returns the query path for a network.
pub fn vpc(id: &str) -> String {
    format!("/vpcs/{id}")
}
