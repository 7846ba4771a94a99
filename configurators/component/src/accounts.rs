//! Plans the credentials of the accounts for which the Component names no Secret.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use configurator_sdk::kubernetes::SECRET;
use configurator_sdk::secretstore::Secret;
use configurator_sdk::{DesiredEntry, DesiredSet, HandlerError, Input, Output, Readiness, Request};
use serde::Deserialize;
use serde_json::json;

use crate::component::Component;
use crate::definition::{DEFINITION, Definition};

#[derive(Deserialize)]
struct Password {
    value: String,
}

/// Plans a password and a Secret for each account that `accountSecrets` omits. The host generates the password in the first run. The Secret
/// stays unready until the next run copies the password into it.
pub fn handle(input: &Input) -> Result<Output, HandlerError> {
    let component: Component = input.object()?;
    let mut accounts = input.arg::<Definition>(DEFINITION)?.system_accounts;
    accounts.retain(|account| !component.spec.account_secrets.contains_key(account));
    let (mut output, mut set) = (Output::new(), DesiredSet::new());
    for account in &accounts {
        let name = component.secret_of(account);
        let stored = Secret::new(format!(
            "components/{}/{name}",
            component.metadata.namespace
        ));
        let Some(result) = input.answer(account) else {
            output = output.read(Request::new(account, stored.get()).catch_error());
            continue;
        };
        let mut data = BTreeMap::from([("username", STANDARD.encode(account))]);
        if let Some(found) = result.found()? {
            data.insert(
                "password",
                STANDARD.encode(serde_json::from_str::<Password>(found)?.value),
            );
        }
        let password = DesiredEntry::new(format!("password {name}"), stored.content());
        let secret = component
            .entry(&SECRET, &name, "data", &json!(data))
            .depends_on(&password.name)
            .ready_when(Readiness::Expression(
                "has(object.data.password)".to_owned(),
            ));
        set = set.with_entries([password, secret]);
    }
    Ok(output.desired(set))
}
