//! An Account, and what belongs to it.

use configurator_sdk::kubernetes::SECRET;
use configurator_sdk::secretstore::Secret;
use configurator_sdk::{Output, Request};
use serde::Deserialize;
use serde_json::json;

#[derive(Deserialize)]
pub struct Account {
    metadata: Metadata,
    pub spec: Spec,
}

#[derive(Deserialize)]
struct Metadata {
    namespace: String,
    name: String,
    uid: String,
}

#[derive(Deserialize)]
pub struct Spec {
    pub role: String,
}

/// A user, as the API returns it.
#[derive(Deserialize)]
pub struct User {
    pub id: u64,
    pub role: String,
}

/// A password, as the secret store returns it.
#[derive(Deserialize)]
pub struct Password {
    pub value: String,
}

impl Account {
    /// Returns the URL of the user. The host adds the base URL and the token.
    pub fn url(&self) -> String {
        format!("endpoint://users/{}", self.metadata.name)
    }

    /// Returns the place of the password in the secret store. `create` generates it once.
    pub fn password(&self) -> Secret {
        Secret::new(format!("accounts/{}", self.metadata.uid))
    }

    /// Returns an output that puts the password into a Secret, which Kubernetes deletes with the Account.
    pub fn publish(&self, password: &str) -> Output {
        let Metadata { name, uid, .. } = &self.metadata;
        let secret = json!({
            "metadata": {"ownerReferences": [{"apiVersion": "example.com/v1", "kind": "Account", "name": name, "uid": uid}]},
            "stringData": {"password": password},
        });
        let location = (&*self.metadata.namespace, &*format!("{name}-password"));
        Output::new().request(Request::new("secret", SECRET.apply(location, secret)))
    }
}
