//! Completes an endpoint with the fields of a watched object. The object's author is not trusted, and no message shows a field's value.

use serde_json::Value;

use super::login::is_aws_name;
use super::{CaSource, Endpoint, Login, check_base_url};
use crate::capability::{Capabilities, host_of};
use crate::fault::Fault;
use crate::partition::is_namespace;
use crate::projection::Projection;
use crate::request::ObjectRef;

/// The key with the authorities in a Secret that an object names.
pub(super) const CA_KEY: &str = "ca.crt";
/// The maximum size of a URL, in bytes.
const MAX_URL: usize = 2048;
/// The maximum size of the authorities in an object, in bytes.
const MAX_PEM: usize = 64 << 10;

/// A validated `fromObject`. The endpoint's URL, Secrets and region are empty where these fields supply them.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectFields {
    /// The base URL.
    pub url: Option<FieldPath>,
    /// The name of the Secret with the credentials.
    pub secret: Option<FieldPath>,
    /// The authorities in PEM.
    pub ca: Option<FieldPath>,
    /// The name of the Secret with the authorities.
    pub ca_secret: Option<FieldPath>,
    /// The region of a signature.
    pub region: Option<FieldPath>,
    /// True if the login's ServiceAccount is in the object's namespace.
    pub account: bool,
}

/// The parts of a complete endpoint that an object has chosen.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Choice {
    /// The object's namespace.
    pub namespace: String,
    /// True if the object has chosen the base URL.
    pub url: bool,
    /// True if the object has chosen a Secret with credentials.
    pub secret: bool,
    /// True if the object has chosen the authorities.
    pub ca: bool,
    /// True if the login's ServiceAccount is that of the namespace.
    pub account: bool,
}

/// The path of one field.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct FieldPath {
    text: String,
    path: Projection,
}

impl FieldPath {
    /// Parses a path in the syntax of `watch.fields`.
    ///
    /// # Errors
    /// Fails if the path is invalid or has a wildcard.
    pub fn parse(text: &str) -> Result<Self, String> {
        let path = Projection::parse(&[text]).map_err(|error| error.to_string())?;
        if text.contains('*') {
            return Err("must name one field; replace the `*`".to_owned());
        }
        let text = text.to_owned();
        Ok(Self { text, path })
    }

    /// Returns the field of a value.
    #[must_use]
    pub fn find<'v>(&self, value: &'v Value) -> Option<&'v Value> {
        self.path.first(value)
    }

    /// Reads a field that may be absent, null or blank.
    fn optional<T>(
        &self,
        object: &Value,
        parse: impl FnOnce(&str) -> Result<T, &'static str>,
    ) -> Result<Option<T>, String> {
        let parsed = match self.path.first(object) {
            None | Some(Value::Null) => Ok(None),
            Some(Value::String(text)) => match text.trim_start_matches('\u{feff}').trim() {
                "" => Ok(None),
                text => parse(text).map(Some),
            },
            Some(_) => Err("must be a string"),
        };
        parsed.map_err(|problem| format!("the object's field {} {problem}", self.text))
    }

    fn required<T>(
        &self,
        object: &Value,
        parse: impl FnOnce(&str) -> Result<T, &'static str>,
    ) -> Result<T, String> {
        self.optional(object, parse)?
            .ok_or_else(|| format!("the object's field {} must be set", self.text))
    }
}

impl Capabilities {
    fn endpoint_paths(&self) -> impl Iterator<Item = &Projection> {
        let endpoints = self.endpoints.iter();
        endpoints
            .filter_map(|endpoint| endpoint.from_object.as_ref())
            .flat_map(|all| [&all.url, &all.secret, &all.ca, &all.ca_secret, &all.region])
            .flatten()
            .map(|field| &field.path)
    }

    /// Adds the fields that endpoints read to those of a watch.
    pub fn keep_endpoint_fields(&self, fields: &mut Projection) {
        self.endpoint_paths().for_each(|path| fields.keep(path));
    }

    /// Returns an object's value for each field that endpoints read.
    #[must_use]
    pub fn endpoint_values(&self, object: &Value) -> Vec<Value> {
        let values = self.endpoint_paths().map(|path| path.first(object));
        Vec::from_iter(values.map(|value| value.cloned().unwrap_or_default()))
    }
}

impl Endpoint {
    /// Returns the complete endpoint of an object in this namespace.
    pub(crate) fn resolve(&self, object: &Value, namespace: &str) -> Result<Self, String> {
        let mut endpoint = self.clone();
        let fields = endpoint.from_object.take().unwrap_or_default();
        let secret = |name: &str| secret_in(namespace, name);
        let mut ca = None;
        if let Some(field) = &fields.ca {
            ca = field.optional(object, pem)?;
        }
        if let Some(field) = &fields.ca_secret {
            let named = field.optional(object, |name| match ca {
                Some(_) => Err("is not valid with certificates in the object; remove one of them"),
                None => Ok(CaSource::Secret(secret(name)?, CA_KEY.to_owned())),
            })?;
            ca = ca.or(named);
        }
        endpoint.choice = Some(Choice {
            namespace: namespace.to_owned(),
            url: fields.url.is_some(),
            secret: fields.secret.is_some(),
            ca: ca.is_some(),
            account: fields.account,
        });
        if fields.account
            && let Some(account) = endpoint.login.as_mut().and_then(Login::account_mut)
        {
            if !is_namespace(namespace) {
                return Err("an object without a namespace has no ServiceAccount".to_owned());
            }
            namespace.clone_into(&mut account.namespace);
        }
        endpoint.ca = ca.or(endpoint.ca);
        if let Some(field) = &fields.url {
            let needs_tls = endpoint.ca.is_some() || endpoint.client_certificate.is_some();
            endpoint.url = field.required(object, |url| {
                check_url(url)?;
                match needs_tls && !is_https(url) {
                    true => Err("must use https, because the endpoint has an authority or a client certificate"),
                    false => Ok(url.to_owned()),
                }
            })?;
        }
        if let Some(field) = &fields.secret {
            let named = field.required(object, secret)?;
            let login = endpoint.login.as_mut().and_then(Login::secret_mut);
            let headers = endpoint.headers.iter_mut().map(|header| &mut header.secret);
            let all = login
                .into_iter()
                .chain(headers)
                .chain(&mut endpoint.client_certificate);
            for unset in all.filter(|secret| secret.name.is_empty()) {
                unset.clone_from(&named);
            }
        }
        if let Some(field) = &fields.region
            && let Some(region) = endpoint.login.as_mut().and_then(Login::region_mut)
        {
            *region = field.required(object, |name| match is_aws_name(name) {
                true => Ok(name.to_owned()),
                false => Err("must be a region such as eu-west-1"),
            })?;
        }
        Ok(endpoint)
    }

    /// Returns whether objects name Secrets for the endpoint.
    #[must_use]
    pub fn has_object_secrets(&self) -> bool {
        let fields = self.from_object.as_ref();
        fields.is_some_and(|fields| fields.secret.is_some() || fields.ca_secret.is_some())
    }

    /// Checks that a policy allows reading some Secret that an object could name. Each request checks the actual one.
    pub(super) fn check_object_secrets(&self, rules: &Capabilities) -> Result<(), Fault> {
        if !self.has_object_secrets() {
            return Ok(());
        }
        // A pattern matches itself, so it stands for a name that its rule allows.
        let check = |namespaces: &[String], names: &[String]| {
            let first = |all: &[String]| all.first().map_or("\"*\"", String::as_str).to_owned();
            let namespace = match &*self.configurator.namespace {
                "" => first(namespaces),
                own => own.to_owned(),
            };
            let name = first(names);
            rules.check_reference("secrets", &ObjectRef { namespace, name })
        };
        let mut all = rules.kubernetes.iter();
        match all.any(|rule| check(&rule.namespaces, &rule.names).is_ok()) {
            true => Ok(()),
            false => check(&[], &[]),
        }
    }

    /// Returns the name under which the host waits for the endpoint. Objects share it only if they use the same server and Secrets.
    pub(crate) fn server_name(&self) -> String {
        let name = format!("endpoint {} of {}", self.name, self.configurator);
        let Some(choice) = &self.choice else {
            return name;
        };
        let origin = origin(&self.url);
        let parts = self.secrets().map(|secret| &secret.name).chain([&origin]);
        let digest = crate::digest::digest_of(parts.map(String::as_bytes));
        format!("{name} for {}/{digest}", choice.namespace)
    }
}

/// Checks a base URL from an object or an annotation. Its host is then safe to show, because it cannot be part of a password.
pub(super) fn check_url(url: &str) -> Result<(), &'static str> {
    check_base_url(url)?;
    let is_plain = |byte: u8| byte.is_ascii_graphic() && !b"@*,\"".contains(&byte);
    if url.len() > MAX_URL || !url.bytes().all(is_plain) {
        return Err(
            "must have at most 2048 ASCII characters, and no `@`, `*`, comma or quote; percent-encode them in a path",
        );
    }
    let authority = url.split('/').nth(2).unwrap_or_default();
    let (host, port) = match authority.rsplit_once(':') {
        Some(parts) if !authority.ends_with(']') => parts,
        _ => (authority, "1"),
    };
    let is_host = match host
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'))
    {
        Some(address) => address
            .bytes()
            .all(|byte| byte.is_ascii_hexdigit() || byte == b':'),
        None => host
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"-._".contains(&byte)),
    };
    match is_host && port.parse::<u16>().is_ok() && !port.starts_with(['0', '+']) {
        true => Ok(()),
        false => Err("must have a valid host, and no port or one from 1 to 65535"),
    }
}

fn is_https(url: &str) -> bool {
    origin(url).starts_with("https:")
}

/// Returns the scheme, host and port of a URL, in lower case and without a default port.
pub(super) fn origin(url: &str) -> String {
    let scheme = url.split(':').next().unwrap_or_default();
    format!(
        "{}://{}",
        scheme.to_ascii_lowercase(),
        host_of(url).unwrap_or_default()
    )
}

pub(super) fn has_certificate(text: &str) -> bool {
    text.contains("-----BEGIN CERTIFICATE-----")
}

fn pem(text: &str) -> Result<CaSource, &'static str> {
    match has_certificate(text) && text.len() <= MAX_PEM {
        true => Ok(CaSource::Pem(text.to_owned())),
        false => {
            Err("must contain at most 64 KiB of certificates in PEM format, not encoded in base64")
        }
    }
}

fn secret_in(namespace: &str, name: &str) -> Result<ObjectRef, &'static str> {
    let is_plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-');
    let is_label = |label: &str| !label.is_empty() && label.bytes().all(is_plain);
    if !is_namespace(namespace) || name.len() > 253 || !name.split('.').all(is_label) {
        return Err("must be the name of a Secret in the object's namespace");
    }
    Ok(ObjectRef {
        namespace: namespace.to_owned(),
        name: name.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::endpoint::login::{AwsKeys, SigV4};

    const PEM: &str = "-----BEGIN CERTIFICATE-----";

    fn declared() -> Endpoint {
        let path = |text| FieldPath::parse(text).ok();
        Endpoint {
            ca: Some(CaSource::Pem("fixed".into())),
            login: Some(Login::Basic(ObjectRef::default())),
            client_certificate: secret_in("system", "client").ok(),
            from_object: Some(ObjectFields {
                url: path(".url"),
                secret: path(".secret"),
                ca: path(".ca"),
                ca_secret: path(".caSecret"),
                region: None,
                account: false,
            }),
            ..Endpoint::default()
        }
    }

    #[test]
    fn an_object_fills_only_the_gaps_and_may_omit_the_authority() {
        let object = json!({"url": "\u{feff}https://[::1]:8443/v1\r\n", "secret": "login", "ca": "", "caSecret": null});
        let endpoint = declared().resolve(&object, "shop").unwrap();
        assert_eq!(endpoint.url, "https://[::1]:8443/v1");
        assert_eq!(endpoint.ca, declared().ca);
        let secrets = Vec::from_iter(endpoint.secrets().map(ToString::to_string));
        assert_eq!(secrets, ["shop/login", "system/client"]);
        let other = declared().resolve(&object, "bank").unwrap();
        assert_ne!(endpoint.server_name(), other.server_name());
        let sibling = json!({"url": "https://[::1]:8443/v2/", "secret": "login"});
        let sibling = declared().resolve(&sibling, "shop").unwrap();
        assert_eq!(endpoint.server_name(), sibling.server_name());
        assert!(declared().resolve(&object, "").is_err());
    }

    #[test]
    fn an_invalid_field_is_named_without_its_value() {
        for (field, value) in [
            ("url", json!(null)),
            ("url", json!(["hunter2"])),
            ("url", json!("hunter2.example")),
            ("url", json!("http://hunter2.example")),
            ("url", json!("https://ada:hunter2@a.example")),
            ("url", json!("https://hunter2:12/3@a.example")),
            ("url", json!("https://ada:hunter2")),
            ("url", json!("https://b.example:1.a.example")),
            ("url", json!("https://a.example:0")),
            ("url", json!("https://a.example:1:443")),
            ("url", json!("https://a.example?hunter2")),
            ("url", json!("https://a.example/v1/%2e%2e/admin")),
            ("url", json!("endpoint://other")),
            ("secret", json!(" ")),
            ("secret", json!("bank/hunter2")),
            ("secret", json!("..")),
            ("ca", json!("hunter2")),
            ("ca", json!(PEM.repeat(3000))),
            ("caSecret", json!("both")),
        ] {
            let mut object = json!({"url": "https://a.example", "secret": "login", "ca": PEM});
            object[field] = value;
            let message = declared().resolve(&object, "shop").unwrap_err();
            assert!(
                message.contains(&format!(" .{field} ")) && !message.contains("hunter2"),
                "{message}"
            );
        }
    }

    #[test]
    fn a_region_is_one_name() {
        let signed = |region: &str| {
            let keys = AwsKeys::Secret(ObjectRef::default());
            Some(Login::SigV4(SigV4 {
                region: region.into(),
                service: "s3".into(),
                keys,
                role: None,
            }))
        };
        let mut endpoint = Endpoint {
            login: signed(""),
            ..Endpoint::default()
        };
        endpoint.from_object.get_or_insert_default().region = FieldPath::parse(".region").ok();
        let resolve = |region| endpoint.resolve(&json!({"region": region}), "");
        assert_eq!(resolve("eu-west-1").unwrap().login, signed("eu-west-1"));
        assert!(resolve("eu-west-1/iam").is_err());
    }

    #[test]
    fn a_policy_must_allow_some_secret_in_the_namespace() {
        let mut policy = Capabilities::everything();
        for rule in &mut policy.kubernetes {
            (rule.namespaces, rule.names) = (vec!["sh*".into()], vec!["db-*".into()]);
        }
        for (namespace, expected) in [("", true), ("shop", true), ("bank", false)] {
            let mut endpoint = declared();
            endpoint.configurator.namespace = namespace.into();
            endpoint.client_certificate = None;
            assert_eq!(endpoint.check_secrets(&policy).is_ok(), expected);
        }
    }
}
