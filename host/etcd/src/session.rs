//! A login at one member of etcd.

use std::path::Path;

use etcd_client::{Channel, Client, ConnectOptions, KvClient};
use futures::StreamExt as _;
use futures::stream::FuturesUnordered;

use crate::channel;
use crate::credentials::Credentials;
use crate::errors::{Cause, RequestError};
use crate::options::EtcdOptions;

/// The maximum response size, in bytes.
pub const MAX_RESPONSE_SIZE: usize = 64 << 20;

/// A client, and the credentials with which it connected.
pub struct Session {
    pub client: KvClient,
    pub credentials: Credentials,
}

impl Session {
    /// Reads the credentials, and logs in at the member that responds first.
    pub async fn open(
        options: &EtcdOptions,
        password_file: Option<&Path>,
    ) -> Result<Self, RequestError> {
        let credentials = Credentials::read(options, password_file).await?;
        let channels = channel::to_members(options, &credentials)?;
        let mut client = first_available(channels, &options.prefix).await?;
        match client.update_user(credentials.user.clone()).await {
            // An operator gives the clients their passwords first, and enables authentication afterwards.
            Err(etcd_client::Error::GRpcStatus(status))
                if status.message().contains("authentication is not enabled") => {}
            login => login?,
        }
        let client = client
            .kv_client()
            .max_decoding_message_size(MAX_RESPONSE_SIZE);
        Ok(Self {
            client,
            credentials,
        })
    }
}

/// Returns a client for the first member that is available. Otherwise returns the errors of all members.
async fn first_available(channels: Vec<Channel>, prefix: &str) -> Result<Client, RequestError> {
    let mut probes = FuturesUnordered::new();
    for channel in channels {
        probes.push(probe(channel, format!("{prefix}probe")));
    }
    let mut errors = Vec::new();
    while let Some(probed) = probes.next().await {
        match probed {
            Ok(client) => return Ok(client),
            Err(error) => errors.push(error),
        }
    }
    Err(RequestError::combine(errors))
}

/// Checks that a member responds and has a quorum. A request for a login also proves that.
async fn probe(channel: Channel, key: String) -> Result<Client, RequestError> {
    // A member that is cut off from the others refuses requests immediately.
    let options = ConnectOptions::new().with_require_leader(true);
    let mut client = Client::from_channel(channel, Some(options)).await?;
    match client.get(key, None).await.map_err(RequestError::from) {
        Err(error) if matches!(error.cause, Cause::Member | Cause::Other) => Err(error),
        _ => Ok(client),
    }
}
