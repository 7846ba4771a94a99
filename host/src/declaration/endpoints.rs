//! Validates `spec.endpoints`.

mod exchange;
mod login;
mod secret_fields;

use std::sync::Arc;

use configurator_core::endpoint::{
    CaSource, Endpoint, SecretHeader, check_base_url, is_reserved_header,
};
use configurator_core::partition::is_namespace;
use configurator_core::request::ObjectRef;
use configurator_resource::{
    EndpointCaSpec, EndpointHeaderSpec, EndpointSpec, IdempotencyKeysSpec, SecretReference,
};
use http::{HeaderName, Uri};

#[cfg(test)]
pub(crate) use self::login::tests::login_of;
use super::{DeclarationError, invalid_field, namespace};

/// Validates the endpoints of the Configurator `owner`.
pub(super) fn check(
    specs: &[EndpointSpec],
    owner: &ObjectRef,
) -> Result<Vec<Arc<Endpoint>>, DeclarationError> {
    let mut endpoints: Vec<Arc<Endpoint>> = Vec::new();
    for (index, spec) in specs.iter().enumerate() {
        let checked = match endpoints.iter().any(|other| other.name == spec.name) {
            true => Err(invalid_field(
                "name",
                &format!(
                    "two endpoints are named {:?}; names must be unique",
                    spec.name
                ),
            )),
            false => {
                endpoint(spec, owner).and_then(|endpoint| super::from_object::check(spec, endpoint))
            }
        };
        endpoints.push(Arc::new(checked.map_err(|error| {
            invalid_field(
                &format!("spec.endpoints[{index}].{}", error.path),
                &error.message,
            )
        })?));
    }
    Ok(endpoints)
}

fn endpoint(spec: &EndpointSpec, owner: &ObjectRef) -> Result<Endpoint, DeclarationError> {
    if !is_namespace(&spec.name) {
        return Err(invalid_field(
            "name",
            "must have 1 to 63 lower-case letters, digits and inner hyphens",
        ));
    }
    if !spec.url.is_empty() {
        check_url(
            &spec.url,
            spec.ca.is_some() || spec.client_certificate.is_some(),
        )?;
    }
    let login = login::check(spec, owner)?;
    let certificate = spec.client_certificate.as_ref();
    let mut endpoint = Endpoint {
        headers: Vec::new(),
        secret_fields: secret_fields::check(spec)?,
        configurator: owner.clone(),
        name: spec.name.clone(),
        url: spec.url.clone(),
        rate_limit: spec
            .rate_limit
            .as_ref()
            .map(super::rate_limit::check)
            .transpose()?,
        honors_keys: spec.idempotency_keys == Some(IdempotencyKeysSpec::Honored),
        from_object: None,
        choice: None,
        ca: spec.ca.as_ref().map(|spec| ca(spec, owner)).transpose()?,
        login,
        client_certificate: certificate
            .map(|spec| secret("clientCertificate", &spec.secret, owner))
            .transpose()?,
    };
    for (index, spec) in spec.headers.iter().enumerate() {
        let field = format!("headers[{index}]");
        let header = header(&field, spec, owner)?;
        let is_taken = endpoint.is_login_header(&header.name)
            || endpoint
                .headers
                .iter()
                .any(|other| other.name == header.name);
        let problem = "is a header that the endpoint already sets; name another one";
        login::require(!is_taken, &format!("{field}.name"), problem)?;
        endpoint.headers.push(header);
    }
    Ok(endpoint)
}

fn check_url(url: &str, needs_tls: bool) -> Result<(), DeclarationError> {
    check_base_url(url).map_err(|message| invalid_field("url", message))?;
    let url = url
        .parse::<Uri>()
        .map_err(|error| invalid_field("url", &error.to_string()))?;
    let authority = url.authority().map_or("", |authority| authority.as_str());
    let has_port = Some(authority.trim_end_matches(':')) != url.host();
    if has_port && matches!(url.port_u16(), None | Some(0)) {
        return Err(invalid_field("url", "must have a port from 1 to 65535"));
    }
    if url.scheme_str() != Some("https") && needs_tls {
        return Err(invalid_field(
            "url",
            "must use https, because the endpoint has `ca` or `clientCertificate`",
        ));
    }
    Ok(())
}

/// Returns the name of a header for a credential, in lower case.
fn header_name(field: &str, name: &str) -> Result<String, DeclarationError> {
    let name = name.to_ascii_lowercase();
    if name.parse::<HeaderName>().is_err()
        || is_reserved_header(&name)
        || matches!(
            &*name,
            "content-length" | "transfer-encoding" | "idempotency-key"
        )
    {
        return Err(invalid_field(
            field,
            &format!(
                "{name:?} cannot carry a credential; use a header such as Authorization or X-Api-Key"
            ),
        ));
    }
    Ok(name)
}

fn header(
    field: &str,
    spec: &EndpointHeaderSpec,
    owner: &ObjectRef,
) -> Result<SecretHeader, DeclarationError> {
    let name = spec.name.as_deref().unwrap_or("authorization");
    let name = header_name(&format!("{field}.name"), name)?;
    let mut prefix = spec.prefix.clone().unwrap_or_default();
    // YAML drops the space after a scheme without quotes.
    match (&*prefix.to_ascii_lowercase(), &*name) {
        ("bearer", _) | ("basic" | "token" | "apikey", "authorization") => prefix.push(' '),
        _ => {}
    }
    if prefix.contains(char::is_control) {
        return Err(invalid_field(
            &format!("{field}.prefix"),
            "must not contain control characters",
        ));
    }
    Ok(SecretHeader {
        name,
        prefix,
        secret: secret(field, &spec.secret, owner)?,
        key: spec.key.as_deref().unwrap_or("token").to_owned(),
    })
}

fn ca(spec: &EndpointCaSpec, owner: &ObjectRef) -> Result<CaSource, DeclarationError> {
    match (&spec.pem, &spec.secret, spec.key.as_deref()) {
        (Some(pem), None, None) if pem.contains("-----BEGIN CERTIFICATE-----") => {
            Ok(CaSource::Pem(pem.clone()))
        }
        (Some(_), None, None) => Err(invalid_field(
            "ca.pem",
            "must contain certificates in PEM format",
        )),
        (None, Some(reference), key) if !reference.is_unset() => Ok(CaSource::Secret(
            secret("ca", reference, owner)?,
            key.unwrap_or("ca.crt").to_owned(),
        )),
        _ => Err(invalid_field(
            "ca",
            "must have either `pem`, or `secret` with an optional `key`",
        )),
    }
}

fn secret(
    field: &str,
    reference: &SecretReference,
    owner: &ObjectRef,
) -> Result<ObjectRef, DeclarationError> {
    if reference.is_unset() {
        // `fromObject` must fill this gap.
        return Ok(ObjectRef::default());
    }
    object(
        &format!("{field}.secret"),
        &reference.namespace,
        &reference.name,
        owner,
    )
}

/// Validates the reference in `field`, and applies the default namespace.
fn object(
    field: &str,
    namespace: &str,
    name: &str,
    owner: &ObjectRef,
) -> Result<ObjectRef, DeclarationError> {
    let path = format!("{field}.namespace");
    let declared = &match namespace {
        "" => owner.namespace.clone(),
        _ => namespace.to_owned(),
    };
    if !owner.namespace.is_empty() {
        namespace::check(&path, [declared], &owner.namespace)?;
    }
    if !is_namespace(declared) {
        return Err(invalid_field(
            &path,
            "must name a namespace in a ClusterConfigurator",
        ));
    }
    check_name(field, name)?;
    Ok(ObjectRef {
        namespace: declared.clone(),
        name: name.to_owned(),
    })
}

/// The name becomes part of a URL, and must mean the same there as in the policy.
fn check_name(field: &str, name: &str) -> Result<(), DeclarationError> {
    let is_label = |label: &str| {
        !label.is_empty()
            && label
                .bytes()
                .all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-'))
    };
    if !name.split('.').all(is_label) {
        return Err(invalid_field(
            &format!("{field}.name"),
            "must consist of lower-case letters, digits, - and inner dots",
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_scheme_gets_a_space() {
        let owner = ObjectRef {
            namespace: "shop".into(),
            name: "a".into(),
        };
        for (written, sent) in [
            ("Bearer", "Bearer "),
            ("Bearer ", "Bearer "),
            ("key=", "key="),
        ] {
            let spec = serde_json::from_value(json!({"prefix": written, "secret": {"name": "s"}}))
                .unwrap();
            assert!(
                matches!(header("header", &spec, &owner), Ok(SecretHeader { prefix, .. }) if prefix == sent)
            );
        }
    }

    #[test]
    fn an_invalid_endpoint_is_refused_with_its_field() {
        let owner = ObjectRef {
            namespace: "shop".into(),
            name: "a".into(),
        };
        let valid = json!({"name": "a", "url": "https://a.example/v1", "header": {"secret": {"name": "s"}}, "ca": {"secret": {"name": "s"}}});
        for (field, change) in [
            ("name", json!({"name": "a"})),
            ("name", json!({"name": "a/b"})),
            ("url", json!({"url": "https://user:password@a.example"})),
            ("url", json!({"url": "https://a.example?a"})),
            ("url", json!({"url": "http://a.example"})),
            ("url", json!({"url": "https://a.example:251100"})),
            ("url", json!({"url": "https://[::1]:0"})),
            ("basicAuth", json!({"basicAuth": {"secret": {"name": "s"}}})),
            ("header.name", json!({"header": {"name": "Host"}})),
            (
                "headers[0].name",
                json!({"headers": [{"secret": {"name": "s"}}]}),
            ),
            ("headers[].secret", json!({"headers": [{"name": "X-Key"}]})),
            (
                "secretResponseFields",
                json!({"secretResponseFields": ["data["]}),
            ),
            ("header.prefix", json!({"header": {"prefix": "a\n"}})),
            (
                "header.secret.namespace",
                json!({"header": {"secret": {"namespace": "bank"}}}),
            ),
            (
                "ca.secret.name",
                json!({"ca": {"secret": {"name": "s/../t"}}}),
            ),
            ("ca", json!({"ca": {"pem": "x"}})),
            ("ca", json!({"ca": {"secret": {"name": ""}}})),
            ("url", json!({"url": null})),
            ("rateLimit.requests", json!({"rateLimit": {"requests": 0}})),
            (
                "rateLimit.per",
                json!({"rateLimit": {"requests": 1, "per": "-1s"}}),
            ),
            (
                "rateLimit.per",
                json!({"rateLimit": {"requests": 1, "per": "25h"}}),
            ),
            (
                "rateLimit.burst",
                json!({"rateLimit": {"requests": 1, "burst": 0}}),
            ),
            (
                "url",
                json!({"url": "http://a.example", "ca": null, "fromObject": {"ca": ".a"}}),
            ),
            ("header.secret", json!({"header": {"secret": null}})),
            ("clientCertificate.secret", json!({"clientCertificate": {}})),
            ("fromObject.url", json!({"fromObject": {"url": ".a"}})),
            ("fromObject.secret", json!({"fromObject": {"secret": ".a"}})),
            ("fromObject.region", json!({"fromObject": {"region": ".a"}})),
            ("fromObject.ca", json!({"fromObject": {"ca": ".a[*]"}})),
            (
                "fromObject",
                json!({"header": null, "oauth2": {"tokenUrl": "https://a.example", "secret": {"name": "s"}}, "fromObject": {"ca": ".a"}}),
            ),
            ("ca.pem", json!({"ca": {"pem": "x", "secret": null}})),
        ] {
            let mut second = valid.clone();
            second["name"] = json!("b");
            json_patch::merge(&mut second, &change);
            let specs: Vec<EndpointSpec> = serde_json::from_value(json!([valid, second])).unwrap();
            assert_eq!(
                check(&specs, &owner).unwrap_err().path,
                format!("spec.endpoints[1].{field}")
            );
        }
    }
}
