//! The logins for which the host obtains a token, or signs each request.

use percent_encoding::percent_decode_str;

use super::exchange::{Annotations, FirstCredential};
use super::{CaSource, Endpoint, Login, MAX_DECODINGS, signed_url};
use crate::capability::host_of;
use crate::glob;
use crate::request::{HttpRequest, ObjectRef};
use crate::service_account::ServiceAccount;

/// The annotation of a ServiceAccount with its role in AWS.
pub const ROLE_ANNOTATION: &str = "eks.amazonaws.com/role-arn";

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
    /// The subject of the token. Its namespace is empty until an object [completes](super::ObjectFields::account) the endpoint.
    pub account: ServiceAccount,
    /// The only audience of the token.
    pub audience: String,
    /// The names of the account's annotations that the login uses.
    pub annotations: Vec<String>,
}

impl AccountToken {
    /// Returns the value of an annotation, if it passes a check. The text says what passes.
    pub(super) fn annotation<'a>(
        &self,
        annotations: &'a Annotations,
        name: &str,
        (is_valid, valid): (fn(&str) -> bool, &str),
    ) -> Result<&'a str, String> {
        let account = &self.account;
        match annotations.get(name).map(|value| value.trim()) {
            None => Err(format!("the {account} lacks the annotation {name}; add it")),
            Some(value) if is_valid(value) => Ok(value),
            Some(_) => Err(format!(
                "the annotation {name} of the {account} must be {valid}"
            )),
        }
    }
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
    /// A role that the host assumes with those keys.
    pub role: Option<Box<AssumedRole>>,
}

/// A role that the host assumes with other keys.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct AssumedRole {
    /// The Security Token Service.
    pub server: TokenServer,
    /// Its region, which has passed [`is_aws_name`].
    pub region: String,
    /// The ARN of the role.
    pub arn: String,
    /// The external ID.
    pub external_id: Option<String>,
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
    /// The ARN of the role. `None` leaves it to [`ROLE_ANNOTATION`].
    pub role_arn: Option<String>,
    /// The token that the host exchanges.
    pub token: AccountToken,
}

impl WebIdentity {
    /// Returns the ARN of the role for a ServiceAccount with these annotations.
    ///
    /// # Errors
    /// Fails if the annotation is missing or invalid.
    pub fn role_for<'a>(&'a self, annotations: &'a Annotations) -> Result<&'a str, String> {
        match &self.role_arn {
            Some(arn) => Ok(arn),
            None => (self.token).annotation(annotations, ROLE_ANNOTATION, (is_arn, ARN_EXAMPLE)),
        }
    }
}

/// What [`is_arn`] accepts, for messages.
pub const ARN_EXAMPLE: &str = "an ARN such as arn:aws:iam::123456789012:role/backup";

/// Returns whether a text can be the ARN of a role.
#[must_use]
pub fn is_arn(text: &str) -> bool {
    text.starts_with("arn:") && text.len() <= 2048 && text.bytes().all(|it| it.is_ascii_graphic())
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
            Self::Header(header) => Some(&header.secret),
            Self::Exchange(login) => login.secret.as_ref(),
            Self::Basic(secret)
            | Self::SigV4(SigV4 {
                keys: AwsKeys::Secret(secret),
                ..
            }) => Some(secret),
            Self::SigV4(_) => None,
        }
    }

    pub(crate) fn secret_mut(&mut self) -> Option<&mut ObjectRef> {
        match self {
            Self::Header(header) => Some(&mut header.secret),
            Self::Exchange(login) => login.secret.as_mut(),
            Self::Basic(secret)
            | Self::SigV4(SigV4 {
                keys: AwsKeys::Secret(secret),
                ..
            }) => Some(secret),
            Self::SigV4(_) => None,
        }
    }

    /// Returns the region of a signature.
    pub(crate) fn region_mut(&mut self) -> Option<&mut String> {
        match self {
            Self::SigV4(login) => Some(&mut login.region),
            _ => None,
        }
    }

    pub(crate) fn account_mut(&mut self) -> Option<&mut ServiceAccount> {
        match self {
            Self::Exchange(login) => match &mut login.first {
                Some(FirstCredential::Account(token)) => Some(&mut token.account),
                _ => None,
            },
            Self::SigV4(SigV4 {
                keys: AwsKeys::WebIdentity(identity),
                ..
            }) => Some(&mut identity.token.account),
            _ => None,
        }
    }
}

impl SigV4 {
    /// Returns the role that the host assumes with a ServiceAccount's token.
    #[must_use]
    pub fn web_identity(&self) -> Option<&WebIdentity> {
        match &self.keys {
            AwsKeys::WebIdentity(identity) => Some(identity),
            AwsKeys::Secret(_) => None,
        }
    }
}

impl Endpoint {
    /// Returns the servers at which the host logs in, in order.
    pub fn token_servers(&self) -> impl Iterator<Item = &TokenServer> {
        let (steps, signature) = match &self.login {
            Some(Login::Exchange(login)) => (&login.steps[..], None),
            Some(Login::SigV4(login)) => (&[][..], Some(login)),
            _ => (&[][..], None),
        };
        let roles = signature.into_iter().flat_map(|login| {
            let identity = login.web_identity().map(|identity| &identity.server);
            identity
                .into_iter()
                .chain(login.role.as_ref().map(|role| &role.server))
        });
        steps.iter().map(|step| &step.server).chain(roles)
    }

    /// Returns whether the host obtains a token, which may go only to a server that the Configurator fixes.
    #[must_use]
    pub fn has_session(&self) -> bool {
        matches!(self.login, Some(Login::Exchange(_))) || self.token_servers().next().is_some()
    }

    /// Returns the token of a ServiceAccount that the host requests.
    #[must_use]
    pub fn account_token(&self) -> Option<&AccountToken> {
        match self.login.as_ref()? {
            Login::Exchange(login) => login.account_token(),
            Login::SigV4(login) => Some(&login.web_identity()?.token),
            Login::Header(_) | Login::Basic(_) => None,
        }
    }

    /// Returns the ServiceAccount whose tokens the host requests.
    #[must_use]
    pub fn token_account(&self) -> Option<&ServiceAccount> {
        Some(&self.account_token()?.account)
    }

    /// Returns whether that ServiceAccount is in the namespace of each object.
    #[must_use]
    pub fn has_object_account(&self) -> bool {
        self.from_object
            .as_ref()
            .is_some_and(|fields| fields.account)
            || self.choice.as_ref().is_some_and(|choice| choice.account)
    }

    /// Returns that ServiceAccount if the host reads it: for its annotations, or because its existence is the consent of a namespace.
    #[must_use]
    pub fn read_account(&self) -> Option<&ServiceAccount> {
        let token = self.account_token()?;
        (self.has_object_account() || !token.annotations.is_empty()).then_some(&token.account)
    }

    /// Applies the rules of the login to a request for `url`, and returns the URL to send.
    pub(super) fn url_to_send(&self, request: &HttpRequest, url: String) -> Result<String, String> {
        let is_login = |server: &TokenServer| reaches(&url, &server.url, &self.url);
        let checked = match &self.login {
            // The host signs for another service than STS.
            Some(Login::SigV4(login)) => signed_url::of(login, request, &url),
            _ if self.token_servers().any(is_login) => {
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
    // The name of an annotation may have a slash.
    let pieces = token_url.split(['{', '}']).step_by(2);
    let (wanted, token) = (route(url), route(&Vec::from_iter(pieces).join("*")));
    let is_below = |route: &[String]| {
        route.len() >= token.len()
            && token
                .iter()
                .zip(route)
                .all(|(it, other)| glob::matches(it, other))
    };
    is_below(&wanted) && (wanted.len() == token.len() || !is_below(&route(base)))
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
            ("/{a/b}:token", "/other:token", true),
            ("/{a/b}:token", "/other:keys", false),
            ("", "/", true),
            ("", "/users", false),
        ] {
            let found = reaches(&format!("{base}{path}"), &format!("{base}{token}"), base);
            assert_eq!(found, expected, "{token} {path}");
        }
    }
}
