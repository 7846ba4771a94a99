//! Moves cloud instances from one private network to another. The operation takes minutes, runs under human supervision, and must not start
//! twice.
//!
//! | phase | handlers |
//! |---|---|
//! | Initializing | [`initialize`](initialize::initialize) records what to move |
//! | PreFlight | checks of the [`account`], the [`instance`]s and the [`network`]s, in parallel |
//! | InFlight | [`pause`](pause::pause), [`clone_enis`](clone_enis::clone_enis), [`detach_enis`](detach_enis::detach_enis), [`migrate_instances`](migrate_instances::migrate_instances), [`attach_enis`](attach_enis::attach_enis), [`unbind_eips`](unbind_eips::unbind_eips), [`bind_eips`](bind_eips::bind_eips), one after another |
//!
//! Every handler [queries](cloud::Cloud) the cloud, and evaluates the responses when the host calls it again. A handler applies its changes
//! as one [operation](operations) per object, with an idempotency key, so it can safely repeat a request at any time. Only the public
//! address service does not support such keys, so the step that binds the addresses is marked `once`.

pub mod account;
pub mod attach_enis;
pub mod bind_eips;
pub mod clone_enis;
pub mod detach_enis;
pub mod initialize;
pub mod instance;
pub mod migrate_instances;
pub mod network;
pub mod pause;
pub mod raise_quota;
pub mod unbind_eips;

pub mod check;
pub mod cloud;
pub mod inventory;
pub mod operations;
pub mod plan;
pub mod reasons;
pub mod resource;
pub mod subnets;

use configurator_sdk::Handler;

use self::reasons::record_reason;

configurator_sdk::module! {
    handlers: [
        Handler::new("initialize", |input| record_reason(input, initialize::initialize)).description("Records the instances and subnets to move."),
        Handler::new("prechkSecretAppId", |input| record_reason(input, account::secret_app_id)).description("Checks that the access key belongs to the account."),
        Handler::new("prechkInsStateRunning", |input| record_reason(input, instance::state_running)).description("Checks that all instances exist and are running."),
        Handler::new("prechkInsInSrcVpc", |input| record_reason(input, instance::in_src_vpc)).description("Checks that all instances are in the source network."),
        Handler::new("prechkVpcAppId", |input| record_reason(input, network::vpc_app_id)).description("Checks that both networks belong to the account."),
        Handler::new("prechkCIDR", |input| record_reason(input, network::cidr)).description("Checks that the networks have matching subnets."),
        Handler::new("prechkIPsNotOccupied", |input| record_reason(input, network::ips_not_occupied)).description("Checks that the addresses are free in the target network."),
        Handler::new("pause", |input| record_reason(input, pause::pause)).description("Waits for a person to confirm."),
        Handler::new("cloneENIs", |input| record_reason(input, clone_enis::clone_enis)).description("Creates the network interfaces in the target network."),
        Handler::new("detachENIs", |input| record_reason(input, detach_enis::detach_enis)).description("Detaches the old network interfaces."),
        Handler::new("migrateInstances", |input| record_reason(input, migrate_instances::migrate_instances)).description("Moves the instances."),
        Handler::new("attachENIs", |input| record_reason(input, attach_enis::attach_enis)).description("Attaches the new network interfaces."),
        Handler::new("unbindEIPs", |input| record_reason(input, unbind_eips::unbind_eips)).description("Unbinds the public addresses from the old network interfaces."),
        Handler::new("bindEIPs", |input| record_reason(input, bind_eips::bind_eips)).description("Binds the public addresses to the new network interfaces."),
        Handler::new("raiseQuota", raise_quota::raise_quota).description("Requests a higher quota of network interfaces."),
    ],
}
