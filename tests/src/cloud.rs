//! A small fake cloud with the HTTP API that `configurators/move-to-vpc` expects: accounts, private networks, instances with network
//! interfaces, and public addresses.
//!
//! Changes are asynchronous operations that clients poll until they finish. A request repeated with the same `Idempotency-Key` takes effect
//! once. The exception is the older service for public addresses, which executes every request. The cloud throttles, enforces quotas and
//! completes some operations only partially, as configured in [`CloudOptions`].

mod network;
mod service;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::Result;
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tokio::task::JoinHandle;

pub use network::{Address, Instance, Interface, Network, Subnet};

/// The account that everything belongs to.
pub const APP_ID: &str = "1250000001";
/// The account's identity.
pub const UIN: &str = "100000000001";
/// The ID of the account's access key.
pub const SECRET_ID: &str = "AKID-of-the-test";
/// The secret of the access key.
pub const SECRET_KEY: &str = "the-key-that-nobody-may-see";

/// The configurable behavior of the cloud.
#[derive(Debug, Clone)]
pub struct CloudOptions {
    /// The duration of an operation.
    pub latency: Duration,
    /// The throttling interval, in requests. With a value of n, the cloud refuses every nth request with status 429. Set this to 0 to
    /// disable throttling.
    pub throttle_every: usize,
    /// The number of times that attaching several interfaces stops halfway.
    pub partial_attachments: usize,
    /// The maximum number of interfaces, excluding each instance's first interface.
    pub quota: usize,
}

impl Default for CloudOptions {
    fn default() -> Self {
        Self {
            latency: Duration::from_millis(20),
            throttle_every: 0,
            partial_attachments: 0,
            quota: 100,
        }
    }
}

/// A running cloud. It outlives host restarts.
pub struct Cloud {
    /// The base URL, such as `http://127.0.0.1:4711`.
    pub url: String,
    /// The host and port, as used in capabilities and settings.
    pub host: String,
    state: Arc<Mutex<State>>,
    serving: JoinHandle<()>,
}

/// The state of the cloud.
struct State {
    options: CloudOptions,
    vpcs: BTreeMap<String, Network>,
    instances: BTreeMap<String, Instance>,
    interfaces: BTreeMap<String, Interface>,
    addresses: BTreeMap<String, Address>,
    operations: BTreeMap<String, Operation>,
    /// The responses sent so far, by idempotency key.
    responses: BTreeMap<String, (u16, Value)>,
    /// The changes that took effect, in order.
    effects: Vec<String>,
    requests: usize,
    operation_count: usize,
}

/// An asynchronous change.
struct Operation {
    due: Instant,
    duration: Duration,
    /// The result of the operation, or the reason it failed.
    result: Result<Value, Refusal>,
}

/// The reason the cloud refuses a request.
#[derive(Debug, Clone)]
struct Refusal {
    status: u16,
    code: &'static str,
    message: String,
}

impl Cloud {
    /// Starts a cloud with the networks `vpc-old` and `vpc-new`, each with two subnets. `vpc-old` contains `instances` instances, each with
    /// a second interface that has a public address.
    ///
    /// # Errors
    /// Fails if no port is free.
    pub async fn start(instances: usize, options: CloudOptions) -> Result<Self> {
        Self::start_with_hook(instances, options, |_, _| true).await
    }

    /// Starts a cloud like [`start`](Self::start), but calls `hook` twice per request: with `true` before the request takes effect, and
    /// with `false` afterward. If `hook` returns false, the cloud aborts the connection.
    ///
    /// # Errors
    /// Fails in the same cases as [`start`](Self::start).
    pub async fn start_with_hook(
        instances: usize,
        options: CloudOptions,
        hook: impl Fn(&str, bool) -> bool + Send + Sync + 'static,
    ) -> Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let host = listener.local_addr()?.to_string();
        let state = Arc::new(Mutex::new(State::new(instances, options)));
        let serving = tokio::spawn(service::serve(listener, state.clone(), Arc::new(hook)));
        Ok(Self {
            url: format!("http://{host}"),
            host,
            state,
            serving,
        })
    }

    /// Returns one line per instance, ordered by ID: its network, then its interfaces with their addresses.
    #[must_use]
    pub fn instances(&self) -> Vec<String> {
        let state = self.state();
        let instances = state.instances.values();
        let line = |instance: &Instance| {
            let mut line = format!("{}: {}", instance.id, instance.vpc);
            for interface in state.interfaces.values() {
                if interface.instance.as_deref() == Some(&instance.id) {
                    let public = state
                        .addresses
                        .values()
                        .find(|address| address.interface.as_deref() == Some(&interface.id));
                    let public = public.map(|address| format!(" ({})", address.id));
                    line += &format!(", {}{}", interface.ip, public.unwrap_or_default());
                }
            }
            line
        };
        instances.map(line).collect()
    }

    /// Returns the changes that took effect, in order.
    #[must_use]
    pub fn effects(&self) -> Vec<String> {
        self.state().effects.clone()
    }

    /// Returns the number of requests so far.
    #[must_use]
    pub fn requests(&self) -> usize {
        self.state().requests
    }

    /// Changes the behavior of the cloud.
    pub fn update_options(&self, change: impl FnOnce(&mut CloudOptions)) {
        change(&mut self.state().options);
    }

    /// Changes an instance.
    ///
    /// # Panics
    /// Panics if the instance does not exist.
    pub fn change(&self, instance: &str, change: impl FnOnce(&mut Instance)) {
        change(
            self.state()
                .instances
                .get_mut(instance)
                .expect("no such instance"),
        );
    }

    /// Assigns all networks to this account.
    pub fn assign_networks_to(&self, app_id: &str) {
        for network in self.state().vpcs.values_mut() {
            app_id.clone_into(&mut network.app_id);
        }
    }

    /// Marks an address of a network as used by a third party.
    ///
    /// # Panics
    /// Panics if the network does not exist.
    pub fn occupy(&self, vpc: &str, ip: &str) {
        let mut state = self.state();
        let network = state.vpcs.get_mut(vpc).expect("no such network");
        network.occupied.insert(ip.to_owned());
    }

    /// Releases an address that a third party used.
    pub fn free(&self, vpc: &str, ip: &str) {
        if let Some(network) = self.state().vpcs.get_mut(vpc) {
            network.occupied.remove(ip);
        }
    }

    /// Binds a public address manually, as a person would in the console.
    ///
    /// # Panics
    /// Panics if the address does not exist, or no interface has this private address.
    pub fn bind_manually(&self, address: &str, ip: &str) {
        let mut state = self.state();
        let interface = state
            .interfaces
            .values()
            .find(|interface| interface.ip == ip && interface.vpc == "vpc-new")
            .map(|interface| interface.id.clone());
        let address = state.addresses.get_mut(address).expect("no such address");
        address.interface = Some(interface.expect("no such interface"));
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Cloud {
    fn drop(&mut self) {
        self.serving.abort();
    }
}

impl State {
    fn new(instances: usize, options: CloudOptions) -> Self {
        let mut state = Self {
            options,
            vpcs: BTreeMap::new(),
            instances: BTreeMap::new(),
            interfaces: BTreeMap::new(),
            addresses: BTreeMap::new(),
            operations: BTreeMap::new(),
            responses: BTreeMap::new(),
            effects: Vec::new(),
            requests: 0,
            operation_count: 0,
        };
        for name in ["old", "new"] {
            let network = Network::with_two_subnets(name);
            state.vpcs.insert(network.id.clone(), network);
        }
        for number in 1..=instances {
            state.add_instance(number);
        }
        state
    }

    fn add_instance(&mut self, number: usize) {
        let instance = Instance {
            id: format!("ins-{number}"),
            vpc: "vpc-old".into(),
            subnet: "old-a".into(),
            is_running: true,
        };
        for (kind, subnet, net) in [("first", "old-a", 1), ("second", "old-b", 2)] {
            let interface = Interface {
                id: format!("eni-{number}-{kind}"),
                vpc: "vpc-old".into(),
                subnet: subnet.into(),
                ip: format!("10.0.{net}.{}", 10 + number),
                instance: Some(instance.id.clone()),
                is_first: kind == "first",
            };
            self.interfaces.insert(interface.id.clone(), interface);
        }
        let address = Address {
            id: format!("eip-{number}"),
            interface: Some(format!("eni-{number}-second")),
        };
        self.addresses.insert(address.id.clone(), address);
        self.instances.insert(instance.id.clone(), instance);
    }

    /// Returns the addresses of a network that are in use.
    fn used_addresses(&self, vpc: &str) -> BTreeSet<String> {
        let third_party = self
            .vpcs
            .get(vpc)
            .map(|network| network.occupied.clone())
            .unwrap_or_default();
        let assigned = self
            .interfaces
            .values()
            .filter(|interface| interface.vpc == vpc)
            .map(|interface| interface.ip.clone());
        third_party.into_iter().chain(assigned).collect()
    }

    /// Starts an operation that finishes with `result`.
    fn start_operation(&mut self, result: Result<Value, Refusal>) -> Value {
        self.operation_count += 1;
        let id = format!("op-{}", self.operation_count);
        let duration = self.options.latency;
        let operation = Operation {
            due: Instant::now() + duration,
            duration,
            result,
        };
        self.operations.insert(id.clone(), operation);
        json!({"operation": id})
    }
}

impl Refusal {
    fn new(status: u16, code: &'static str, message: impl Into<String>) -> Self {
        Self {
            status,
            code,
            message: message.into(),
        }
    }

    fn body(&self) -> Value {
        json!({"code": self.code, "message": self.message})
    }
}
