//! The resources of the cloud.

use std::collections::BTreeSet;

/// A private network.
#[derive(Debug, Clone)]
pub struct Network {
    /// The ID.
    pub id: String,
    /// The account that owns the network.
    pub app_id: String,
    /// The region of the network.
    pub region: String,
    /// The subnets of the network.
    pub subnets: Vec<Subnet>,
    /// Addresses that third parties use.
    pub occupied: BTreeSet<String>,
}

/// A subnet of a network.
#[derive(Debug, Clone)]
pub struct Subnet {
    /// The ID.
    pub id: String,
    /// The address range.
    pub cidr: String,
    /// The zone within the region.
    pub zone: String,
}

/// A compute instance.
#[derive(Debug, Clone)]
pub struct Instance {
    /// The ID.
    pub id: String,
    /// The network that it is in.
    pub vpc: String,
    /// The subnet of its first interface.
    pub subnet: String,
    /// True if the instance is running.
    pub is_running: bool,
}

/// A network interface.
#[derive(Debug, Clone)]
pub struct Interface {
    /// The ID.
    pub id: String,
    /// The network that it is in.
    pub vpc: String,
    /// The subnet that it is in.
    pub subnet: String,
    /// The private address.
    pub ip: String,
    /// The instance that the interface is attached to.
    pub instance: Option<String>,
    /// True if the interface was created with the instance and moves with it.
    pub is_first: bool,
}

/// A public address.
#[derive(Debug, Clone)]
pub struct Address {
    /// The ID.
    pub id: String,
    /// The interface that the address is bound to.
    pub interface: Option<String>,
}

impl Network {
    /// Creates `vpc-NAME` with the subnets `NAME-a` and `NAME-b`. All such networks use the same address ranges.
    pub(super) fn with_two_subnets(name: &str) -> Self {
        let subnet = |letter: char, net: u8| Subnet {
            id: format!("{name}-{letter}"),
            cidr: format!("10.0.{net}.0/24"),
            zone: "north-1".into(),
        };
        Self {
            id: format!("vpc-{name}"),
            app_id: super::APP_ID.into(),
            region: "north".into(),
            subnets: vec![subnet('a', 1), subnet('b', 2)],
            occupied: BTreeSet::new(),
        }
    }
}
