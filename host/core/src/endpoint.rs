//! Named HTTP endpoints. A handler addresses one as `endpoint://NAME/PATH`, and the host adds the base URL and the credentials.

mod consent;
pub mod exchange;
mod from_object;
pub(crate) mod link;
pub mod login;
mod rate_limit;
pub mod secret_fields;
mod signed_url;

use std::sync::Arc;

use percent_encoding::percent_decode_str;

pub use self::consent::SecretFacts;
pub use self::from_object::{Choice, FieldPath, ObjectFields};
pub use self::rate_limit::RateLimit;
use crate::capability::{Capabilities, host_of};
use crate::fault::Fault;
use crate::request::{HttpRequest, ObjectRef};
use crate::text::quoted;

/// The start of a URL that names an endpoint.
pub(crate) const SCHEME: &str = "endpoint://";
/// The maximum number of times that a path is decoded in search of `..`. Each proxy on the way may decode it once.
const MAX_DECODINGS: usize = 4;
/// Headers with which a server or its proxy would change the target or the method, drop the credential, or encode an echo of it.
const RESERVED_HEADERS: [&str; 16] = [
    "accept-charset",
    "accept-encoding",
    "connection",
    "forwarded",
    "host",
    "te",
    "upgrade",
    "x-forwarded-host",
    "x-forwarded-prefix",
    "x-forwarded-uri",
    "x-http-method",
    "x-http-method-override",
    "x-method-override",
    "x-original-uri",
    "x-original-url",
    "x-rewrite-url",
];

/// A validated entry of `spec.endpoints`. It refers to Secrets, and holds none of their values.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Endpoint {
    /// The Configurator that declares the endpoint.
    pub configurator: ObjectRef,
    /// The name.
    pub name: String,
    /// The base URL, which has passed [`check_base_url`].
    pub url: String,
    /// The authorities to trust instead of the system's.
    pub ca: Option<CaSource>,
    /// The credential that the host sends in a header.
    pub login: Option<Login>,
    /// Further headers with credentials.
    pub headers: Vec<SecretHeader>,
    /// The Secret with `tls.crt` and `tls.key`.
    pub client_certificate: Option<ObjectRef>,
    /// The paths of the secrets in a successful response.
    pub secret_fields: Vec<String>,
    /// The rate at which the host may send requests.
    pub rate_limit: Option<RateLimit>,
    /// True if the server is declared to honor idempotency keys.
    pub honors_keys: bool,
    /// The fields of an object that complete the endpoint. The endpoint of an [`EndpointCall`] is complete, and has none.
    pub from_object: Option<ObjectFields>,
    /// The choices of the object that has completed the endpoint.
    pub choice: Option<Choice>,
}

/// The source of certificate authorities.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum CaSource {
    /// Certificates in PEM.
    Pem(String),
    /// A Secret, and its key with the certificates.
    Secret(ObjectRef, String),
}

/// A header with a value from a Secret.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SecretHeader {
    /// The name of the header, in lower case.
    pub name: String,
    /// The text before the value.
    pub prefix: String,
    /// The Secret.
    pub secret: ObjectRef,
    /// The key of the value.
    pub key: String,
}

/// A credential in a header.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Login {
    /// A header with a value from a Secret.
    Header(SecretHeader),
    /// Basic authentication, with `username` and `password` from this Secret.
    Basic(ObjectRef),
    /// A token that the host obtains.
    Exchange(Box<exchange::Exchange>),
    /// A signature of each request.
    SigV4(login::SigV4),
}

impl Endpoint {
    /// Returns the Secrets that the host reads for the endpoint. A Secret may occur several times.
    pub fn secrets(&self) -> impl Iterator<Item = &ObjectRef> {
        let authorities = self
            .token_servers()
            .map(|server| &server.ca)
            .chain([&self.ca]);
        let authorities = authorities.filter_map(|ca| match ca {
            Some(CaSource::Secret(secret, _)) => Some(secret),
            Some(CaSource::Pem(_)) | None => None,
        });
        (self.credentials().chain(authorities)).filter(|secret| !secret.name.is_empty())
    }

    /// Returns the Secrets with credentials. One that an object has yet to name is empty.
    pub fn credentials(&self) -> impl Iterator<Item = &ObjectRef> {
        let login = self.login.as_ref().and_then(Login::secret).into_iter();
        let headers = self.headers.iter().map(|header| &header.secret);
        login.chain(headers).chain(&self.client_certificate)
    }

    /// Checks that the rules of a policy allow reading the endpoint's Secrets, and requesting its ServiceAccount token.
    ///
    /// # Errors
    /// Fails like [`Capabilities::check_reference`].
    pub fn check_secrets(&self, rules: &Capabilities) -> Result<(), Fault> {
        self.check_object_secrets(rules)?;
        rules.check_token_account(self)?;
        self.secrets()
            .try_for_each(|secret| rules.check_reference("secrets", secret))
    }

    /// Returns whether the login sets a header.
    #[must_use]
    pub fn is_login_header(&self, header: &str) -> bool {
        let own = match &self.login {
            None => return false,
            Some(Login::SigV4(_)) => {
                return signed_url::RESERVED_HEADERS.contains(&&*normalized(header));
            }
            Some(Login::Header(own)) => Some(&*own.name),
            Some(Login::Exchange(login)) => login.header.as_deref(),
            Some(Login::Basic(_)) => None,
        };
        normalized(header) == normalized(own.unwrap_or("authorization"))
    }

    fn reserves(&self, header: &str, value: &str) -> bool {
        let header = normalized(header);
        let is_credential = self.is_login_header(&header)
            || header == "authorization" && self.login.is_some()
            || self.headers.iter().any(|it| header == normalized(&it.name));
        // Byte ranges would return an echoed credential in pieces. Some APIs use other ranges for paging.
        let is_byte_range = header.ends_with("range")
            && header != "content-range"
            && value.to_ascii_lowercase().contains("bytes");
        is_credential || is_byte_range || is_reserved_header(&header)
    }
}

/// The target of a request to an endpoint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndpointCall {
    /// The endpoint.
    pub endpoint: Arc<Endpoint>,
    /// The URL to request, which is at or below the base URL.
    pub url: String,
}

impl EndpointCall {
    /// Resolves the URL of a request. Returns `None` for an ordinary URL, and a message for an invalid request.
    pub(crate) fn prepare(
        request: &HttpRequest,
        endpoints: &[Arc<Endpoint>],
    ) -> Result<Option<Self>, String> {
        let Some(target) = request.url.strip_prefix(SCHEME) else {
            return Ok(None);
        };
        let (name, rest) = target.split_at(target.find(['/', '?', '#']).unwrap_or(target.len()));
        let Some(endpoint) = endpoints.iter().find(|endpoint| endpoint.name == name) else {
            // The part before an `@` may be a password.
            let name = if name.contains('@') {
                "with `@` in its name".to_owned()
            } else {
                quoted(name)
            };
            return Err(format!(
                "spec.endpoints has no endpoint {name}; declare it, or correct the URL"
            ));
        };
        if endpoint.from_object.is_some() {
            return Err(format!(
                "the endpoint {name} has `fromObject` or `SameAsObject`, so only the run of an object can use it"
            ));
        }
        // The client would drop a fragment, and so address something else.
        if rest.contains('#') {
            return Err(format!(
                "a request to the endpoint {name} cannot have a fragment; write `#` as `%23`"
            ));
        }
        if !stays_below(rest.split('?').next().unwrap_or_default()) {
            return Err(format!(
                "the path could leave the base URL of the endpoint {name}; it must be UTF-8 without `..` segments and control characters, even after decoding"
            ));
        }
        if matches!(&*request.method, "CONNECT" | "TRACE" | "TRACK") {
            return Err(format!(
                "a request to the endpoint {name} cannot use the method {}",
                request.method
            ));
        }
        if let Some((header, _)) = request
            .headers
            .iter()
            .find(|(header, value)| endpoint.reserves(header, value))
        {
            return Err(format!(
                "a request to the endpoint {name} cannot set the header {}; remove the header",
                quoted(header)
            ));
        }
        let base = match rest.starts_with('/') {
            true => endpoint.url.trim_end_matches('/'),
            false => &endpoint.url,
        };
        Ok(Some(Self {
            endpoint: endpoint.clone(),
            url: endpoint.url_to_send(request, format!("{base}{rest}"))?,
        }))
    }
}

/// Checks the base URL of an endpoint.
///
/// # Errors
/// Fails with a message that omits the URL.
pub fn check_base_url(url: &str) -> Result<(), &'static str> {
    if host_of(url).is_none() {
        return Err("must use http or https, have a host, and contain no credentials");
    }
    match url.contains(['?', '#', '\\', ' ']) || !stays_below(url) {
        true => Err("must have no query, fragment, space, backslash or `..` segment"),
        false => Ok(()),
    }
}

/// Returns whether neither a handler nor a declaration may set this header for an endpoint.
#[must_use]
pub fn is_reserved_header(name: &str) -> bool {
    RESERVED_HEADERS.contains(&&*normalized(name))
}

/// Normalizes the name of a header. Servers that follow CGI take `_` for `-`, and some also `.`.
fn normalized(header: &str) -> String {
    header.to_ascii_lowercase().replace(['_', '.'], "-")
}

/// Returns whether no common server reads a segment of the path as `..`.
fn stays_below(path: &str) -> bool {
    let mut path = path.to_owned();
    for count in 0..MAX_DECODINGS {
        let Some(decoded) = decoded(&path, count > 0) else {
            return false;
        };
        if decoded == path {
            // URL parsers drop tabs and trailing spaces, and servlet containers drop the part after `;`.
            let mut segments = path.split(['/', '\\', ';', '?', '#']);
            return !segments.any(|segment| segment.trim() == "..");
        }
        path = decoded;
    }
    false
}

/// Decodes a path once. A repeated decoding makes a stray byte of a literal `%`, as in `50%25ab`. The result omits such a byte, as a
/// lenient server may, unless it could end the path or start an overlong form of `.` or `/`.
fn decoded(path: &str, is_repeated: bool) -> Option<String> {
    let bytes = Vec::from_iter(percent_decode_str(path));
    if !is_repeated {
        return String::from_utf8(bytes)
            .ok()
            .filter(|text| !text.contains(char::is_control));
    }
    let is_overlong = |pair: &[u8]| {
        matches!(
            pair,
            [0xc0 | 0xc1, _] | [0xe0 | 0xf0 | 0xf8 | 0xfc, 0x80 | 0x81]
        )
    };
    let text = String::from_iter(bytes.utf8_chunks().map(|chunk| chunk.valid()));
    let is_safe = !bytes.windows(2).any(is_overlong) && !text.contains(['\0', '\r', '\n']);
    is_safe.then(|| text.replace(char::is_control, ""))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::authorization::{AuthorizationError, AuthorizedOperation, Caller, authorize};
    use crate::ceiling::Ceiling;
    use crate::request::Operation;

    fn rules(namespace: &str) -> Capabilities {
        let key = ObjectRef {
            namespace: namespace.into(),
            name: "a".into(),
        };
        let endpoint = Endpoint {
            configurator: key.clone(),
            name: "api".into(),
            url: "https://api.example/v1/".into(),
            login: Some(Login::Header(SecretHeader {
                name: "x-key".into(),
                prefix: String::new(),
                secret: key,
                key: "token".into(),
            })),
            ..Endpoint::default()
        };
        Capabilities {
            endpoints: vec![Arc::new(endpoint)],
            ..Capabilities::everything()
        }
    }

    fn request(method: &str, rest: &str, (name, value): (&str, &str)) -> Operation {
        Operation::Http(HttpRequest {
            method: method.into(),
            url: format!("endpoint://api{rest}"),
            headers: vec![(name.into(), value.into())],
            body: None,
        })
    }

    fn get(rest: &str) -> Operation {
        request("GET", rest, ("range", "items=0-9"))
    }

    fn check(
        operation: &Operation,
        rules: &Capabilities,
    ) -> Result<AuthorizedOperation, AuthorizationError> {
        authorize(operation, Caller::default(), rules, &Ceiling::unlimited())
    }

    #[test]
    fn a_path_is_appended_to_the_base_url() {
        assert!(check(&get("/C#-team"), &rules("shop")).is_err());
        for (rest, expected) in [
            ("", ""),
            ("?a=../b", "?a=../b"),
            ("/a%2Fb/c..d", "a%2Fb/c..d"),
            ("//other.example", "/other.example"),
            ("@https://api.example/v1/a?page=2", "a?page=2"),
            ("/100%25", "100%25"),
            ("/tags/50%25ab", "tags/50%25ab"),
            ("/5%2510/%25face", "5%2510/%25face"),
        ] {
            let authorized = check(&get(rest), &rules("shop")).unwrap();
            assert_eq!(
                authorized.endpoint().unwrap().url,
                format!("https://api.example/v1/{expected}")
            );
        }
    }

    #[test]
    fn a_request_cannot_leave_the_base_url_or_replace_a_header_of_the_host() {
        let paths = [
            "/..",
            "/a/../../b",
            "/%2e%2E/b",
            "/..%2fb",
            "/%252e%252e/b",
            "/%2525252e%2525252e",
            "/..\\b",
            "/..;a/b",
            "/.\t./b",
            "/.. ",
            "/..%00",
            "/%c0%ae%c0%ae",
            "/%25c0%25ae%25c0%25ae",
            "/%25e0%2580%25ae.",
            "/.%25ff.",
            "/.%2509.",
            "/..%2500a",
            "/%25ab/%252e%252e",
            "/..?a",
            "2",
            ":1/",
            ":a@other.example",
            "\\..",
        ];
        let headers = [
            "Host",
            "X-Key",
            "x_key",
            "Authorization",
            "Connection",
            "X-Original-URL",
            "Accept-Encoding",
            "Range",
        ];
        let headers = headers.map(|name| request("GET", "/", (name, "Bytes=0-1")));
        for operation in
            paths
                .map(get)
                .into_iter()
                .chain(headers)
                .chain([request("TRACE", "/", ("a", "b"))])
        {
            assert!(
                matches!(
                    check(&operation, &rules("shop")),
                    Err(AuthorizationError::Invalid(_))
                ),
                "{operation:?}"
            );
        }
    }

    #[test]
    fn the_rules_must_allow_the_host_and_the_policy_also_the_secret() {
        let without_http = Capabilities {
            http: Vec::new(),
            ..rules("shop")
        };
        let without_secrets = Capabilities {
            kubernetes: Vec::new(),
            ..rules("shop")
        };
        assert!(check(&get("/"), &without_http).is_err());
        let authorized = check(&get("/"), &without_secrets).unwrap();
        assert_eq!(authorized.check(&Ceiling::unlimited()), Ok(()));
        for (policy, missing) in [
            (without_http, "hosts: [api.example]"),
            (without_secrets, "resources: [secrets]"),
        ] {
            let ceiling = Ceiling::of_host(Arc::new(policy));
            assert!(
                authorized
                    .check(&ceiling)
                    .unwrap_err()
                    .message
                    .contains(missing)
            );
            assert!(authorize(&get("/"), Caller::default(), &rules("shop"), &ceiling).is_err());
        }
    }

    #[test]
    fn the_endpoints_of_two_configurators_are_parked_separately() {
        let server = |namespace| check(&get("/"), &rules(namespace)).unwrap().server();
        assert_ne!(server("shop"), server("bank"));
    }
}
