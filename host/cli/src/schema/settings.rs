//! Handwritten schemas for the settings whose types cannot derive `JsonSchema`.

use schemars::{Schema, SchemaGenerator, json_schema};
use serde_json::{Value, json};

/// Returns the schema of a list that may also be written as one string with separators.
pub fn list(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": ["array", "string"], "items": {"type": "string"}})
}

/// Returns the schema of the table `[vault]`.
pub fn vault(generator: &mut SchemaGenerator) -> Schema {
    let mut addresses = list(generator);
    let description = "The addresses of the nodes. The first reachable address is used.";
    addresses.insert("description".to_owned(), Value::from(description));
    json_schema!({
        "type": "object",
        "required": ["auth"],
        "oneOf": [{"required": ["addresses"]}, {"required": ["address"]}],
        "properties": {
            "addresses": addresses,
            "address": addresses,
            "namespace": string("The Vault namespace, if the server uses namespaces."),
            "mount": string("The mount path of the KV version 2 engine. Default: `secret`."),
            "prefix": string("The prefix of every name under the mount."),
            "ca": string("The CA for the servers' certificates, in PEM. Default: the system's CAs."),
            "timeout_seconds": {
                "description": "The timeout for one request to a node, in seconds. Default: 10.",
                "type": "integer",
                "minimum": 0,
            },
            "auth": {"description": "How to log in.", "oneOf": login_methods()},
        },
    })
}

fn login_methods() -> Vec<Value> {
    let mount = string("The mount path of the auth method. Default: the name of the method.");
    let token = json!({
        "method": {"const": "token"},
        "token": string("The token."),
        "token_file": string("The file with the token, as Vault Agent writes it."),
    });
    let approle = json!({
        "method": {"const": "approle"},
        "mount": mount,
        "role_id": string("The role ID."),
        "secret_id": string("The secret ID."),
        "secret_id_file": string("The file that holds the secret ID."),
    });
    let kubernetes = json!({
        "method": {"const": "kubernetes"},
        "mount": mount,
        "role": string("The role."),
        "jwt_file": string("The file with the service account's token."),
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
