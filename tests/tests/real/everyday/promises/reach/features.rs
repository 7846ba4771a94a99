//! The drawn options of the command and of the endpoint, and their manifests.

use serde_json::{Value, json};

use super::pod::PROGRAM;
use super::store::{AUDIENCE, BASE_URL, TOKEN_URL};
use crate::everyday::promises::dice::Dice;

#[derive(Debug, Clone, Copy)]
pub struct Reach {
    pub login: Login,
    /// True if the handler catches the faults of its command.
    pub catches: bool,
    has_rate_limit: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Login {
    Header,
    SigV4,
    OAuth2,
    AccountToken,
    WebIdentity,
}

impl Login {
    pub fn has_url_from_object(self) -> bool {
        matches!(self, Self::Header | Self::SigV4)
    }

    pub fn has_secret_from_object(self) -> bool {
        self.has_url_from_object() || self == Self::OAuth2
    }
}

impl Reach {
    /// Five consecutive seeds have all logins.
    pub fn draw(seed: u64) -> Self {
        let dice = Dice::new(seed ^ (1 << 63));
        let logins = [
            Login::Header,
            Login::SigV4,
            Login::OAuth2,
            Login::AccountToken,
            Login::WebIdentity,
        ];
        Self {
            login: logins[(seed % 5) as usize],
            catches: dice.one_in(2),
            has_rate_limit: dice.one_in(3),
        }
    }

    /// Returns the field `spec.reach` of a Site.
    pub fn of_site(self, site: &str) -> Value {
        json!({"program": PROGRAM, "catches": self.catches, "url": BASE_URL, "secret": format!("store-{site}")})
    }

    /// Adds the endpoint and the rules to the spec of a Configurator. The rule for HTTP leaves it to the Secrets to restrict the servers.
    pub fn extend(self, spec: &mut Value, namespace: &str) {
        let mut endpoints = vec![self.endpoint(namespace)];
        endpoints.extend(spec["endpoints"].get(0).cloned());
        spec["endpoints"] = endpoints.into();
        let hosts = ["billing", "store", "id", "other"].map(|name| format!("{name}.example"));
        spec["capabilities"]["http"] = json!([{"hosts": hosts, "methods": ["POST", "PUT"]}]);
        spec["capabilities"]["exec"] = exec_rules(namespace);
    }

    fn endpoint(self, namespace: &str) -> Value {
        let account = json!({"namespace": namespace, "name": "keeper"});
        let role = "arn:aws:iam::123456789012:role/store";
        let identity = json!({"roleArn": role, "serviceAccount": account, "audience": AUDIENCE, "stsUrl": TOKEN_URL});
        let mut endpoint = match self.login {
            Login::Header => json!({"header": {}}),
            Login::SigV4 => json!({"sigv4": {"region": "us-east-1", "service": "s3"}}),
            Login::OAuth2 => {
                json!({"oauth2": {"tokenUrl": TOKEN_URL, "clientAuthentication": "Body"}})
            }
            Login::AccountToken => {
                json!({"serviceAccountToken": {"serviceAccount": account, "audience": AUDIENCE}})
            }
            Login::WebIdentity => {
                json!({"sigv4": {"region": "us-east-1", "service": "s3", "webIdentity": identity}})
            }
        };
        endpoint["name"] = json!("store");
        match self.login.has_url_from_object() {
            true => endpoint["fromObject"]["url"] = json!(".spec.reach.url"),
            false => endpoint["url"] = json!(BASE_URL),
        }
        if self.login.has_secret_from_object() {
            endpoint["fromObject"]["secret"] = json!(".spec.reach.secret");
        }
        if self.has_rate_limit {
            endpoint["rateLimit"] = json!({"requests": 1, "per": "2s"});
        }
        endpoint
    }
}

pub fn exec_rules(namespace: &str) -> Value {
    json!([{"namespaces": [namespace], "pods": ["db"], "programs": [PROGRAM]}])
}
