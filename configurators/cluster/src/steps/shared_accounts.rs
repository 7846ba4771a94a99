//! Gives all shards of a sharding the same credentials.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_sdk::secretstore::Secret;
use configurator_sdk::{DesiredEntry, DesiredSet, HandlerError, Input, Output, Readiness, Request};
use serde::Deserialize;
use serde_json::json;

use crate::api::cluster::Cluster;
use crate::context::{GROUPS, Group, is_first_call, read_result};
use crate::refusal::run_and_report;

/// Plans the credentials of each shared account without a user-provided Secret. They consist of a generated password in the secret store,
/// and a Secret that holds this password.
///
/// The first run cannot read the password yet. The Secret stays unready and blocks the shards until the next run.
///
/// # Errors
/// Fails if the Cluster is malformed. The outcome is `failed` when the secret store refuses a read.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    run_and_report(input, plan)
}

fn plan(input: &Input, cluster: &Cluster) -> Result<Output, HandlerError> {
    let mut groups: Vec<Group> = input.arg(GROUPS)?;
    let mut accounts = Vec::new();
    for group in &mut groups {
        for user in &group.shared_accounts {
            if !group.spec.account_secrets.contains_key(user) {
                let account = Account::new(cluster, &group.name, user);
                group
                    .spec
                    .account_secrets
                    .insert(user.clone(), account.secret.clone());
                group.depends_on.push(account.entry());
                accounts.push(account);
            }
        }
    }
    let mut output = Output::new();
    if is_first_call(input) {
        return Ok(accounts
            .iter()
            .map(Account::read)
            .fold(output, Output::read));
    }
    let mut set = DesiredSet::new();
    for account in &accounts {
        let found = read_result(input, &account.secret)?.found()?;
        let password: Option<Password> = found.map(serde_json::from_str).transpose()?;
        if password.is_none() {
            output = output.again_after(Duration::from_secs(1));
        }
        set = set.with_entries(account.entries(password));
    }
    output.desired(set).pass(GROUPS, &groups)
}

#[derive(Deserialize)]
struct Password {
    value: String,
}

struct Account {
    user: String,
    /// The name of the Kubernetes Secret.
    secret: String,
    /// The name of the password in the secret store.
    stored_as: String,
}

impl Account {
    fn new(cluster: &Cluster, sharding: &str, user: &str) -> Self {
        let secret = cluster.child(&format!("{sharding}-account-{user}"));
        Self {
            user: user.to_owned(),
            stored_as: format!("clusters/{}/{secret}", cluster.metadata.namespace),
            secret,
        }
    }

    fn entry(&self) -> String {
        format!("Secret {}", self.secret)
    }

    fn read(&self) -> Request {
        Request::new(&self.secret, Secret::new(&self.stored_as).get()).catch_error()
    }

    fn entries(&self, password: Option<Password>) -> [DesiredEntry; 2] {
        let mut data = BTreeMap::from([("username", STANDARD.encode(&self.user))]);
        data.extend(password.map(|password| ("password", STANDARD.encode(password.value))));
        let object = json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": self.secret}, "data": data});
        let stored = DesiredEntry::new(
            format!("password {}", self.secret),
            Secret::new(&self.stored_as).content(),
        );
        let secret = DesiredEntry::new(self.entry(), object)
            .depends_on(&stored.name)
            .ready_when(Readiness::Expression(
                "has(object.data.password)".to_owned(),
            ));
        [stored, secret]
    }
}
