//! Validates `secretResponseFields`, and knows where the secret managers put their values.

use configurator_core::projection::Projection;
use configurator_resource::EndpointSpec;

use super::{DeclarationError, invalid_field};

pub(super) fn check(spec: &EndpointSpec) -> Result<Vec<String>, DeclarationError> {
    let own = match spec.secret_response_fields.as_deref() {
        Some([]) => return Ok(Vec::new()),
        own => own.unwrap_or_default(),
    };
    Projection::parse(own)
        .map_err(|error| invalid_field("secretResponseFields", &error.to_string()))?;
    // A mistake in a path must not uncover what the host knows to be secret.
    let known = of_service(spec).iter().map(ToString::to_string);
    Ok(known.chain(own.iter().cloned()).collect())
}

fn of_service(spec: &EndpointSpec) -> &'static [&'static str] {
    let is_google = |service: &str| spec.google.is_some() && spec.url.contains(service);
    match spec.sigv4.as_ref().map(|login| &*login.service) {
        Some("secretsmanager") => &[
            ".SecretString",
            ".SecretBinary",
            ".SecretValues[*].SecretString",
            ".SecretValues[*].SecretBinary",
        ],
        Some("ssm") => &[".Parameter.Value", ".Parameters[*].Value"],
        Some("kms") => &[".Plaintext", ".PrivateKeyPlaintext"],
        _ if spec.vault.is_some() => &[".data"],
        _ if is_google("secretmanager") => &[".payload.data"],
        _ if is_google("cloudkms") => &[".plaintext"],
        _ if (spec.azure.as_ref()).is_some_and(|login| login.scope.contains("://vault.")) => {
            &[".value"]
        }
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_adds_to_the_known_fields_and_an_empty_one_drops_them() {
        for (list, expected) in [
            ("null", &[".data"][..]),
            ("[.a]", &[".data", ".a"]),
            ("[]", &[]),
        ] {
            let spec = format!("{{name: a, vault: {{}}, secretResponseFields: {list}}}");
            assert_eq!(
                check(&configurator_yaml::from_str(&spec).unwrap()).unwrap(),
                expected
            );
        }
    }
}
