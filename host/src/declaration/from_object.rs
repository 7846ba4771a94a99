//! Validates the `fromObject` of an endpoint.
//!
//! A URL, Secret or region comes from either the Configurator or the object. With a default, a host or a CRD that predates `fromObject`
//! would silently use that default for every object.

use configurator_core::endpoint::{Endpoint, FieldPath, Login, ObjectFields};
use configurator_resource::EndpointSpec;

use super::{DeclarationError, invalid_field};

/// Adds the object's fields to an endpoint, and checks that they fill exactly its gaps.
pub(super) fn check(
    spec: &EndpointSpec,
    mut endpoint: Endpoint,
) -> Result<Endpoint, DeclarationError> {
    let paths = spec.from_object.clone().unwrap_or_default();
    let parse = |name: &str, path: Option<String>| {
        let parsed = path.as_deref().map(FieldPath::parse).transpose();
        parsed.map_err(|message| invalid_field(&format!("fromObject.{name}"), &message))
    };
    let fields = ObjectFields {
        url: parse("url", paths.url)?,
        secret: parse("secret", paths.secret)?,
        ca: parse("ca", paths.ca)?,
        ca_secret: parse("caSecret", paths.ca_secret)?,
        region: parse("region", paths.region)?,
        account: endpoint
            .token_account()
            .is_some_and(|it| it.namespace.is_empty()),
    };
    let lacks_region =
        matches!(&endpoint.login, Some(Login::SigV4(login)) if login.region.is_empty());
    for (name, field, gap) in [
        ("url", &fields.url, spec.url.is_empty().then_some("url")),
        (
            "secret",
            &fields.secret,
            missing_secret(&endpoint).as_deref(),
        ),
        (
            "region",
            &fields.region,
            lacks_region.then_some("sigv4.region"),
        ),
    ] {
        let path = format!("fromObject.{name}");
        match (field, gap) {
            (None, Some(gap)) => {
                return Err(invalid_field(
                    gap,
                    &format!("is missing; set it, or set `{path}`"),
                ));
            }
            (Some(_), None) => {
                let message = format!(
                    "is unused, because no part of the endpoint lacks a `{name}`; remove this field or the fixed `{name}`"
                );
                return Err(invalid_field(&path, &message));
            }
            _ => {}
        }
    }
    let has_ca = fields.ca.is_some() || fields.ca_secret.is_some();
    if has_ca && spec.url.to_ascii_lowercase().starts_with("http:") {
        return Err(invalid_field(
            "url",
            "must use https, because `fromObject` has `ca` or `caSecret`",
        ));
    }
    if (has_ca || fields.url.is_some()) && endpoint.has_session() {
        return Err(invalid_field(
            "fromObject",
            "cannot have `url`, `ca` or `caSecret` with a login that obtains tokens, because those go only to a server that the Configurator fixes",
        ));
    }
    endpoint.from_object = (fields != ObjectFields::default()).then_some(fields);
    Ok(endpoint)
}

/// Returns the field of the first credential that names no Secret.
fn missing_secret(endpoint: &Endpoint) -> Option<String> {
    let login = endpoint.login.as_ref();
    let field = match login {
        Some(Login::Header(_)) => "header",
        Some(Login::Exchange(login)) => login.field,
        Some(Login::SigV4(_)) => "sigv4",
        _ => "basicAuth",
    };
    let headers = endpoint
        .headers
        .iter()
        .map(|it| ("headers[]", Some(&it.secret)));
    [
        (field, login.and_then(Login::secret)),
        ("clientCertificate", endpoint.client_certificate.as_ref()),
    ]
    .into_iter()
    .chain(headers)
    .find_map(|(field, secret)| secret?.name.is_empty().then(|| format!("{field}.secret")))
}
