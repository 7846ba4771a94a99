//! The tokens and certificates that a kubeconfig contains, or whose files it names.

use std::path::Path;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use configurator_core::time::Timestamp;
use http::HeaderValue;
use kube::config::AuthInfo;

use crate::error::AccessError;
use crate::objects::text;

/// The proof of a user's identity.
#[derive(Clone, Default)]
pub(crate) struct Credential {
    /// The value of the header `Authorization`.
    pub authorization: Option<HeaderValue>,
    pub identity: Option<Identity>,
    pub expires_at: Option<Timestamp>,
}

/// A client certificate and its key, both in PEM.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Identity {
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
}

impl Credential {
    /// Reads the credential of a user, without a login. An empty field counts as missing.
    pub fn read(user: &AuthInfo) -> Result<Self, AccessError> {
        let user = serde_json::to_value(user).unwrap_or_default();
        let field = |name: &str| text(&user, &format!("/{name}")).to_owned();
        let inline = || bearer(&field("token"), "the kubeconfig");
        let authorization = match (&*field("tokenFile"), &*field("token"), &*field("username")) {
            ("", "", "") => None,
            ("", "", name) => Some(basic(name, &field("password"))?),
            ("", _, _) => Some(inline()?),
            (file, "", _) => Some(read_token(file)?),
            (file, _, _) => Some(read_token(file).or_else(|_| inline())?),
        };
        let identity = Identity::new(
            data_or_file("client-certificate", field)?,
            data_or_file("client-key", field)?,
        )?;
        Ok(Self {
            authorization,
            identity,
            expires_at: None,
        })
    }

    pub fn is_empty(&self) -> bool {
        self.authorization.is_none() && self.identity.is_none()
    }
}

impl Identity {
    pub fn new(
        certificate: Option<Vec<u8>>,
        key: Option<Vec<u8>>,
    ) -> Result<Option<Self>, AccessError> {
        match (certificate, key) {
            (Some(certificate), Some(key)) => Ok(Some(Self { certificate, key })),
            (Some(_), None) => Err(AccessError::new(
                "the client certificate has no key; provide both",
            )),
            (None, _) => Ok(None),
        }
    }
}

/// Returns the content of the field `NAME-data`, or else of the file that the field `NAME` names.
pub(crate) fn data_or_file(
    name: &str,
    field: impl Fn(&str) -> String,
) -> Result<Option<Vec<u8>>, AccessError> {
    let data = field(&format!("{name}-data")).replace(['\r', '\n'], "");
    match (&*data, &*field(name)) {
        ("", "") => Ok(None),
        ("", file) => read_file(Path::new(file)).map(Some),
        (data, _) => BASE64_STANDARD.decode(data).map(Some).map_err(|_| {
            AccessError::new(format!("{name}-data in the kubeconfig is invalid Base64"))
        }),
    }
}

pub(crate) fn read_file(file: &Path) -> Result<Vec<u8>, AccessError> {
    configurator_files::read_utf8(file)
        .map_err(|error| AccessError::caused(format!("cannot read {}", file.display()), &error))
}

fn read_token(file: &str) -> Result<HeaderValue, AccessError> {
    bearer(&String::from_utf8_lossy(&read_file(Path::new(file))?), file)
}

/// Returns the header value for a token. `origin` names the token's source in an error.
pub(crate) fn bearer(token: &str, origin: &str) -> Result<HeaderValue, AccessError> {
    match configurator_files::without_mark(token).trim() {
        "" => Err(AccessError::new(format!(
            "the token from {origin} is empty"
        ))),
        token => sensitive(&format!("Bearer {token}")).ok_or_else(|| {
            AccessError::new(format!(
                "the token from {origin} contains a line break or a control character"
            ))
        }),
    }
}

/// Returns the header value for a name and a password.
pub(crate) fn basic(name: &str, password: &str) -> Result<HeaderValue, AccessError> {
    let encoded = BASE64_STANDARD.encode(format!("{name}:{password}"));
    sensitive(&format!("Basic {encoded}"))
        .ok_or_else(|| AccessError::new("cannot encode the password"))
}

fn sensitive(text: &str) -> Option<HeaderValue> {
    let mut value = HeaderValue::from_bytes(text.as_bytes()).ok()?;
    value.set_sensitive(true);
    Some(value)
}
