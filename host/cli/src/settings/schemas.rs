//! Handwritten schemas for the settings whose types cannot derive `JsonSchema`.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};

/// Returns the schema of a list that users may also write as one string with separators.
pub fn list(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": ["array", "string"], "items": {"type": "string"}})
}

/// Returns the schema of the table `[vault]`.
pub fn vault(generator: &mut SchemaGenerator) -> Schema {
    let mut addresses = list(generator);
    let description = "The Vault nodes, or a proxy in front of them, as a list or a comma-separated string. The host uses the first reachable address.";
    addresses.insert("description".to_owned(), Value::from(description));
    let mut alias = list(generator);
    alias.insert(
        "description".to_owned(),
        Value::from("An alias of `addresses`. Set exactly one of the two."),
    );
    json_schema!({
        "type": "object",
        "required": ["auth"],
        "oneOf": [{"required": ["addresses"]}, {"required": ["address"]}],
        "properties": {
            "addresses": addresses,
            "address": alias,
            "namespace": string("The namespace that the host sends as `X-Vault-Namespace` with the login and every request. Vault's community edition ignores it."),
            "mount": string("The mount path of the KV version 2 engine. It may contain slashes. Default: `secret`."),
            "prefix": string("The prefix of every name under the mount. Clusters that share a mount each need their own prefix, unless they should share secrets."),
            "ca": string("The PEM file with the servers' CA. The host trusts no other CA, and notices when the file changes. Default: the system's CAs."),
            "timeout_seconds": {
                "description": "The timeout for one request to a node, in seconds. Connecting may take at most 5 seconds of this time. Default: 10.",
                "type": "integer",
                "minimum": 0,
            },
            "grants": grants(),
            "auth": {"description": "The login settings. `method` is `token`, `approle` or `kubernetes`.", "oneOf": login_methods()},
        },
    })
}

fn grants() -> Value {
    json!({
        "description": "Existing folders that namespaces may read. The first grant that covers a name applies.",
        "type": "array",
        "items": {
            "type": "object",
            "required": ["name", "path", "namespaces"],
            "properties": {
                "name": string("The name of the folder for handlers. They read `PATH/db` as the secret `NAME/db`."),
                "mount": string("The mount path of a KV version 2 engine. Default: `vault.mount`."),
                "path": string("The folder below the mount. `{namespace}` stands for the name of the namespace."),
                "namespaces": {"description": "The namespaces that get the folder. `*` matches any number of characters.", "type": "array", "items": {"type": "string"}},
            },
        },
    })
}

fn login_methods() -> Vec<Value> {
    let mount = string("The mount path of the login method. Default: the name of the method.");
    let token = json!({
        "method": {"const": "token"},
        "token": string("The token. Set this or `token_file`."),
        "token_file": string("The file with the token, as Vault Agent writes it."),
    });
    let approle = json!({
        "method": {"const": "approle"},
        "mount": mount,
        "role_id": string("The role ID."),
        "secret_id": string("The secret ID. Set this or `secret_id_file`."),
        "secret_id_file": string("The file that holds the secret ID."),
    });
    let kubernetes = json!({
        "method": {"const": "kubernetes"},
        "mount": mount,
        "role": string("The role."),
        "jwt_file": string("The file with the service account's token. Default: `/var/run/secrets/kubernetes.io/serviceaccount/token`."),
    });
    vec![
        json!({"type": "object", "required": ["method"], "properties": token}),
        json!({"type": "object", "required": ["method", "role_id"], "properties": approle}),
        json!({"type": "object", "required": ["method", "role"], "properties": kubernetes}),
    ]
}

fn string(description: &str) -> Value {
    json!({"type": "string", "description": description})
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use configurator_vault::{VaultAuth, VaultOptions};
    use serde::de::DeserializeOwned;

    use super::*;

    /// Returns the valid names that the deserializer lists when it rejects the name `?` in this document.
    fn expected_names<T: DeserializeOwned>(document: Value) -> BTreeSet<String> {
        let error = serde_json::from_value::<T>(document).err().unwrap();
        let message = error.to_string();
        let quoted = message.split('`').skip(3).step_by(2);
        quoted.map(str::to_owned).collect()
    }

    fn fields(schema: &Value) -> BTreeSet<String> {
        let fields = schema["properties"].as_object().unwrap();
        fields.keys().cloned().collect()
    }

    #[test]
    fn the_vault_schema_has_the_fields_that_the_host_reads() {
        let schema = vault(&mut SchemaGenerator::default()).to_value();
        let expected = expected_names::<VaultOptions>(json!({"?": 1}));
        assert_eq!(fields(&schema), expected);
        let mut methods = BTreeSet::new();
        for login in login_methods() {
            let method = login["properties"]["method"]["const"].as_str().unwrap();
            let mut expected = expected_names::<VaultAuth>(json!({"method": method, "?": 1}));
            expected.insert("method".to_owned());
            assert_eq!(fields(&login), expected);
            methods.insert(method.to_owned());
        }
        assert_eq!(methods, expected_names::<VaultAuth>(json!({"method": "?"})));
    }
}
