//! The logins for which the host obtains a token, or signs each request.

use std::collections::BTreeMap;

use percent_encoding::percent_decode_str;

use super::{CaSource, Endpoint, Login, MAX_DECODINGS, signed_url};
use crate::capability::host_of;
use crate::request::{HttpRequest, ObjectRef};
use crate::service_account::ServiceAccount;

/// A login with the client credentials of OAuth 2.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct OAuth2 {
    /// The server that issues access tokens.
    pub server: TokenServer,
    /// The Secret with `client_id` and `client_secret`.
    pub secret: ObjectRef,
    /// The scopes to request.
    pub scopes: Vec<String>,
    /// Further parameters of the token request.
    pub parameters: BTreeMap<String, String>,
    /// True if the client authenticates in the body instead of a header.
    pub authenticates_in_body: bool,
}

/// A server that issues access tokens or temporary keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct TokenServer {
    /// The URL to which the host posts.
    pub url: String,
    /// The authorities to trust instead of the system's.
    pub ca: Option<CaSource>,
}

/// A token of a ServiceAccount.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct AccountToken {
    /// The subject of the token.
    pub account: ServiceAccount,
    /// The only audience of the token.
    pub audience: String,
}

/// A login with AWS Signature Version 4.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SigV4 {
    /// The region, which has passed [`is_aws_name`].
    pub region: String,
    /// The signing name of the service, which has passed [`is_aws_name`].
    pub service: String,
    /// The source of the keys.
    pub keys: AwsKeys,
}

/// The source of the keys for [`SigV4`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum AwsKeys {
    /// A Secret with `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and optionally `AWS_SESSION_TOKEN`.
    Secret(ObjectRef),
    /// A role that the host assumes.
    WebIdentity(Box<WebIdentity>),
}

/// A role that the host assumes with the token of a ServiceAccount.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct WebIdentity {
    /// The Security Token Service.
    pub server: TokenServer,
    /// The ARN of the role.
    pub role_arn: String,
    /// The token that the host exchanges.
    pub token: AccountToken,
}

impl SigV4 {
    /// Returns whether the service follows the rules of S3, where a path is the key of an object.
    #[must_use]
    pub fn is_s3(&self) -> bool {
        matches!(
            &*self.service,
            "s3" | "s3express" | "s3-outposts" | "s3-object-lambda"
        )
    }
}

/// Returns whether a text can be the name of a region or a service in a signature.
#[must_use]
pub fn is_aws_name(name: &str) -> bool {
    (1..=63).contains(&name.len())
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
}

impl Login {
    /// Returns the Secret with the credential.
    #[must_use]
    pub fn secret(&self) -> Option<&ObjectRef> {
        match self {
            Self::Header { secret, .. }
            | Self::Basic(secret)
            | Self::OAuth2(OAuth2 { secret, .. })
            | Self::SigV4(SigV4 {
                keys: AwsKeys::Secret(secret),
                ..
            }) => Some(secret),
            Self::ServiceAccountToken(_) | Self::SigV4(_) => None,
        }
    }

    pub(crate) fn secret_mut(&mut self) -> Option<&mut ObjectRef> {
        match self {
            Self::Header { secret, .. }
            | Self::Basic(secret)
            | Self::OAuth2(OAuth2 { secret, .. })
            | Self::SigV4(SigV4 {
                keys: AwsKeys::Secret(secret),
                ..
            }) => Some(secret),
            Self::ServiceAccountToken(_) | Self::SigV4(_) => None,
        }
    }

    /// Returns the region of a signature.
    pub(crate) fn region_mut(&mut self) -> Option<&mut String> {
        match self {
            Self::SigV4(login) => Some(&mut login.region),
            _ => None,
        }
    }

    fn web_identity(&self) -> Option<&WebIdentity> {
        match self {
            Self::SigV4(SigV4 {
                keys: AwsKeys::WebIdentity(identity),
                ..
            }) => Some(identity),
            _ => None,
        }
    }

    fn token_server(&self) -> Option<&TokenServer> {
        match self {
            Self::OAuth2(login) => Some(&login.server),
            _ => Some(&self.web_identity()?.server),
        }
    }

    /// Returns the URL at which the host logs in.
    #[must_use]
    pub(crate) fn token_url(&self) -> Option<&str> {
        Some(&self.token_server()?.url)
    }

    /// Returns whether the host obtains a token, which may go only to a server that the Configurator fixes.
    #[must_use]
    pub fn needs_fixed_server(&self) -> bool {
        matches!(self, Self::ServiceAccountToken(_)) || self.token_server().is_some()
    }
}

impl Endpoint {
    /// Returns the server at which the host logs in.
    #[must_use]
    pub fn token_server(&self) -> Option<&TokenServer> {
        self.login.as_ref()?.token_server()
    }

    /// Returns the ServiceAccount whose tokens the host requests.
    #[must_use]
    pub fn token_account(&self) -> Option<&ServiceAccount> {
        match self.login.as_ref()? {
            Login::ServiceAccountToken(token) => Some(&token.account),
            login => Some(&login.web_identity()?.token.account),
        }
    }

    /// Returns the Secret with the authorities of the token server.
    pub(super) fn token_ca_secret(&self) -> Option<&ObjectRef> {
        match self.token_server()?.ca.as_ref()? {
            CaSource::Secret(secret, _) => Some(secret),
            CaSource::Pem(_) => None,
        }
    }

    /// Applies the rules of the login to a request for `url`, and returns the URL to send.
    pub(super) fn url_to_send(&self, request: &HttpRequest, url: String) -> Result<String, String> {
        let checked = match &self.login {
            Some(Login::SigV4(login)) => signed_url::of(login, request, &url),
            Some(Login::OAuth2(login)) if reaches(&url, &login.server.url, &self.url) => {
                Err("cannot go to its token URL, because only the host logs in; remove the request")
            }
            _ => Ok(url),
        };
        checked.map_err(|reason| format!("a request to the endpoint {} {reason}", self.name))
    }
}

/// Returns whether a lenient server may route `url` like `token_url`.
fn reaches(url: &str, token_url: &str, base: &str) -> bool {
    if host_of(url) != host_of(token_url) {
        return false;
    }
    let (wanted, token) = (route(url), route(token_url));
    wanted == token || (wanted.starts_with(&token) && !route(base).starts_with(&token))
}

/// Returns the segments of a URL's path, without the differences that some servers ignore.
fn route(url: &str) -> Vec<String> {
    let url = url.split(['?', '#']).next().unwrap_or_default();
    let mut path = url.splitn(4, '/').nth(3).unwrap_or_default().to_owned();
    for _ in 0..MAX_DECODINGS {
        path = percent_decode_str(&path).decode_utf8_lossy().to_lowercase();
    }
    path.split(['/', '\\'])
        .filter_map(|segment| segment.split([';', '?', '#']).next())
        .map(|segment| segment.trim().trim_end_matches(".json").to_owned())
        .filter(|segment| !matches!(&**segment, "" | "."))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_spelling_of_the_token_url_is_recognized() {
        let base = "https://a.example";
        for (token, path, expected) in [
            ("/oauth/token", "/oauth/token?a=b", true),
            ("/oauth/token?p=1", ":443//OAuth/./%2574oken;a/", true),
            ("/oauth/token", "/oauth%2Ftoken.json", true),
            ("/oauth/token", "/oauth/token/more", true),
            ("/oauth/token", "/oauth/tokens", false),
            ("/oauth/token", "?next=/oauth/token", false),
            (":8443/token", "/token", false),
            ("", "/", true),
            ("", "/users", false),
        ] {
            let found = reaches(&format!("{base}{path}"), &format!("{base}{token}"), base);
            assert_eq!(found, expected, "{token} {path}");
        }
    }
}
